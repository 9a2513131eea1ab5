//! Downloads files to the user's machine, from where they are uploaded to the cluster. So no node ever connects to an
//! address that a request names.

use std::{io::Write, net::IpAddr, time::Duration};

use anyhow::{Context, Result, bail};
use reqwest::redirect::{Action, Attempt, Policy};
use tempfile::NamedTempFile;

use crate::progress::TransferBar;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(15);
/// The longest wait for the next chunk.
const READ_TIMEOUT: Duration = Duration::from_secs(60);

/// The size limit for a text, such as a checksum list.
const TEXT_BYTES_MAX: usize = 4 << 20;

/// Downloads a URL to a temporary file.
pub(crate) async fn to_file(url: &str) -> Result<NamedTempFile> {
    let mut response = get(url, Policy::default()).await?;
    let mut file = NamedTempFile::new().context("cannot create a temporary file")?;
    let transfer = TransferBar::start(&format!("downloading {url}"), response.content_length());
    while let Some(chunk) =
        response.chunk().await.with_context(|| format!("the download of {url} was interrupted"))?
    {
        file.write_all(&chunk).context("cannot write the temporary file; is TMPDIR full?")?;
        transfer.advance(chunk.len() as u64);
    }
    file.flush()?;
    Ok(file)
}

/// Whether a download could be tampered with: the URL has no TLS and is not a loopback address.
pub(crate) fn is_insecure(url: &str) -> bool {
    let parsed = reqwest::Url::parse(url).ok();
    let host = parsed.as_ref().and_then(reqwest::Url::host_str).unwrap_or_default();
    let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
    let is_loopback = host == "localhost" || address.is_ok_and(|address| address.is_loopback());
    !is_loopback && !url.starts_with("https://")
}

/// Follows a redirect only if its target cannot be tampered with.
fn secure_redirect(attempt: Attempt<'_>) -> Action {
    const REDIRECTS_MAX: usize = 10;
    if attempt.previous().len() > REDIRECTS_MAX {
        attempt.error("too many redirects")
    } else if is_insecure(attempt.url().as_str()) {
        attempt.error("it redirects to an address without TLS")
    } else {
        attempt.follow()
    }
}

/// Downloads a checksum list. Other downloads are verified with it, so redirects must be safe.
pub(crate) async fn text(url: &str) -> Result<String> {
    let (mut response, mut text) = (get(url, Policy::custom(secure_redirect)).await?, Vec::new());
    while let Some(chunk) =
        response.chunk().await.with_context(|| format!("the download of {url} was interrupted"))?
    {
        text.extend_from_slice(&chunk);
        if text.len() > TEXT_BYTES_MAX {
            bail!("{url} is not a list of checksums: it has more than {TEXT_BYTES_MAX} bytes");
        }
    }
    crate::text::decode(&text).with_context(|| format!("{url} is not a list of checksums"))
}

async fn get(url: &str, redirects: Policy) -> Result<reqwest::Response> {
    plumbing::tls::install_provider();
    let client = reqwest::Client::builder()
        .connect_timeout(CONNECT_TIMEOUT)
        .read_timeout(READ_TIMEOUT)
        // Never follow a redirect from https to http.
        .https_only(url.starts_with("https://"))
        .redirect(redirects)
        .user_agent(concat!("novacron/", env!("CARGO_PKG_VERSION")))
        .build()?;
    let response =
        client.get(url).send().await.with_context(|| format!("cannot download {url}"))?;
    if !response.status().is_success() {
        bail!("cannot download {url}: the server returned {}", response.status());
    }
    Ok(response)
}
