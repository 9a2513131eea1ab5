//! Well-known images: where distributions publish them and their checksums.

use std::path::Path;

use anyhow::{Context, Result, anyhow, bail};
use clap::Args;
use serde::Deserialize;
use serde_json::json;

use super::{
    LocalFile, Source,
    checksum::{Checksum, ChecksumMismatch, file_name},
    download::{self, is_insecure},
    is_url,
};
use crate::{
    exit::Exit,
    output::{Column, Output, at, column, wide},
};

/// The catalogue. The file documents its fields.
const CATALOGUE: &str = include_str!("catalogue.toml");
/// How many names to suggest for an unknown one.
const SUGGESTIONS: usize = 3;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Catalogue {
    image: Vec<PublishedImage>,
}

/// An image that a distribution publishes.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct PublishedImage {
    name: String,
    #[serde(default)]
    codename: String,
    base: String,
    file: String,
    sums: String,
    #[serde(default)]
    user: String,
}

/// Mirrors to use instead of the distributions' servers.
#[derive(Args, Clone, Debug, Default)]
pub struct Mirrors {
    /// Download well-known images from this mirror. It has the same folders as the distribution's server; `image
    /// catalogue` shows them. DISTRIBUTION=URL sets the mirror of one distribution; separate several with commas.
    #[arg(
        long = "mirror",
        env = "NOVACRON_IMAGE_MIRROR",
        value_name = "[DISTRIBUTION=]URL",
        value_delimiter = ','
    )]
    mirrors: Vec<String>,
}

impl Mirrors {
    /// Returns the mirrors for a command that has no such option.
    pub(crate) fn of_environment() -> Mirrors {
        let list = std::env::var("NOVACRON_IMAGE_MIRROR").unwrap_or_default();
        Mirrors { mirrors: list.split_terminator(',').map(str::to_owned).collect() }
    }
}

const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    column("USER", |row| at(row, "user")),
    column("URL", |row| at(row, "url")),
    wide("CHECKSUMS", |row| at(row, "checksums")),
];

/// Shows all well-known images. This needs no cluster.
pub(crate) fn show(output: &Output, mirrors: &Mirrors) -> Result<()> {
    let row = |image: &PublishedImage| {
        json!({
            "name": image.name, "user": image.user, "url": image.url(), "checksums": image.sums_url(),
        })
    };
    output.rows(&all_images(mirrors)?.iter().map(row).collect::<Vec<_>>(), COLUMNS)
}

/// Returns all well-known images, with mirrors applied.
fn all_images(mirrors: &Mirrors) -> Result<Vec<PublishedImage>> {
    let catalogue: Catalogue =
        toml::from_str(CATALOGUE).context("cannot read the image catalogue")?;
    let mut images = catalogue.image;
    for mirror in mirrors.mirrors.iter().map(|mirror| mirror.trim()) {
        let (distribution, url) = match mirror.split_once('=') {
            Some((distribution, url)) if !distribution.contains('/') => {
                (Some(distribution.trim()), url.trim())
            }
            Some(_) | None => (None, mirror),
        };
        if mirror.is_empty() {
            continue;
        }
        if !is_url(url) {
            bail!("--mirror: {mirror:?} has no URL; give one such as debian=https://HOST/FOLDER");
        }
        let mut known = false;
        for image in &mut images {
            if distribution.is_none_or(|name| name.eq_ignore_ascii_case(image.distribution())) {
                url.trim_end_matches('/').clone_into(&mut image.base);
                known = true;
            }
        }
        if !known {
            bail!(
                "--mirror: there is no distribution {:?}; `novacron image catalogue` shows all",
                distribution.unwrap_or_default()
            );
        }
    }
    Ok(images)
}

/// Finds an image by a name such as `debian:13`, `Debian 13`, `debian/trixie` or `debian`.
///
/// # Errors
/// If there is none. The message suggests similar names.
pub(crate) fn find(name: &str, mirrors: &Mirrors) -> Result<PublishedImage> {
    let images = all_images(mirrors)?;
    let query = name.to_lowercase();
    let is_end = |letter: char| !letter.is_ascii_alphanumeric() && letter != '.';
    let mut words = query.split(is_end).filter(|word| !word.is_empty());
    let distribution = words.next().unwrap_or_default();
    let words: Vec<&str> = words.collect();
    let is_match = |image: &&PublishedImage| {
        let version = image.name.split(':').nth(1).unwrap_or_default();
        image.distribution() == distribution
            && words.iter().all(|word| *word == version || *word == image.codename)
    };
    if let Some(image) = images.iter().find(is_match) {
        return Ok(image.clone());
    }
    if is_url(name) || Path::new(name).exists() {
        bail!("--from takes a well-known name, such as debian:13; give {name} with --disk");
    }
    let similarity = |image: &PublishedImage| {
        let like = |word: &str| strsim::jaro_winkler(&query, word);
        like(&image.name).max(like(&image.codename))
    };
    let mut nearest: Vec<&PublishedImage> = images.iter().collect();
    nearest.sort_by(|one, other| similarity(other).total_cmp(&similarity(one)));
    let names: Vec<&str> =
        nearest.iter().take(SUGGESTIONS).map(|image| image.name.as_str()).collect();
    let names = names.join(", ");
    Err(Exit::NotFound(format!(
        "--from: there is no well-known image {name:?}; the nearest are {names}; `novacron image catalogue` shows all"
    ))
    .into())
}

impl PublishedImage {
    fn distribution(&self) -> &str {
        self.name.split(':').next().unwrap_or_default()
    }

    /// The image's default name in a cluster.
    pub(crate) fn default_name(&self) -> String {
        self.name.replace([':', '.'], "-")
    }

    pub(crate) fn url(&self) -> String {
        format!("{}/{}", self.base, self.file)
    }

    fn sums_url(&self) -> String {
        let folder = self.file.trim_end_matches(file_name(&self.file));
        format!("{}/{folder}{}", self.base, self.sums)
    }

    /// Downloads the disk and verifies it with the given checksum, or else the published one. Also returns its origin:
    /// name, URL and checksum.
    pub(crate) async fn fetch(&self, given: Option<Checksum>) -> Result<(LocalFile, String)> {
        if given.is_none() && is_insecure(&self.base) {
            bail!(
                "--mirror: {} works without TLS, so the image and its checksum could be forged: use https, or give the \
                 checksum with --checksum",
                self.base
            );
        }
        let mut may_retry = given.is_none();
        loop {
            let sum = match &given {
                Some(sum) => sum.clone(),
                None => self.published_sum().await?,
            };
            let source = Source::new(None, self.url());
            match source.fetch(Some(sum.clone())).await {
                // A new build may have been published between the two downloads.
                Err(error) if may_retry && error.is::<ChecksumMismatch>() => may_retry = false,
                Err(error) if given.is_none() && error.is::<ChecksumMismatch>() => {
                    return Err(error.context(format!(
                        "{} does not match {}; if a new build is being published, try again later",
                        self.name,
                        self.sums_url()
                    )));
                }
                got => return Ok((got?, format!("{} {} {sum}", self.name, self.url()))),
            }
        }
    }

    async fn published_sum(&self) -> Result<Checksum> {
        let url = self.sums_url();
        let text = download::text(&url).await;
        let is_offline = |error: &anyhow::Error| {
            error
                .downcast_ref::<reqwest::Error>()
                .is_some_and(|it| it.is_connect() || it.is_timeout())
        };
        let text = match text {
            Err(error) if is_offline(&error) => {
                let server = url.split('/').nth(2).unwrap_or(&url);
                let advice = "check this machine's connection, or use another --mirror";
                return Err(error.context(format!("cannot reach {server}; {advice}")));
            }
            text => text,
        };
        let sum = text.and_then(|text| {
            Checksum::find_in(&text, file_name(&self.file)).map_err(|why| anyhow!("{url} {why}"))
        });
        sum.with_context(|| {
            format!(
                "{} has no published checksum; give one with --checksum, or use another --mirror",
                self.name
            )
        })
    }
}

#[cfg(test)]
mod tests;
