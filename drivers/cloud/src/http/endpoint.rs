//! Restricts API endpoints: they need TLS unless on loopback, and must not be at a metadata service's address.

use std::net::{IpAddr, SocketAddr};

use drivers::{DriverError, ErrorKind};
use percent_encoding::percent_decode_str;
use reqwest::{
    Url,
    dns::{Addrs, Name, Resolve, Resolving},
};

use crate::{InputError, Proxy};

const LOCALHOST: &str = "localhost";

/// Checks that requests with credentials may be sent to this URL. Host names are resolved and checked later, on
/// connecting.
///
/// # Errors
/// If the URL is malformed, contains credentials, has a link-local address, or lacks TLS and is not on loopback.
pub fn check_endpoint(url: &str) -> Result<(), InputError> {
    let refused = |reason: &str| Err(InputError(format!("endpoint: {reason}")));
    let Ok(parsed) = Url::parse(url) else {
        return refused("not a URL; write it as https://HOST/PATH");
    };
    if !parsed.username().is_empty() || parsed.password().is_some() {
        return refused("it contains a user or a password; put them into the credentials");
    }
    let host = parsed.host_str().unwrap_or_default();
    let address = ip_address(&parsed);
    if address.is_some_and(is_forbidden) {
        return refused("link-local addresses are not allowed; use the address of the cloud's API");
    }
    let is_local = host == LOCALHOST || address.is_some_and(is_loopback);
    match parsed.scheme() {
        "https" => Ok(()),
        "http" if is_local => Ok(()),
        "http" => refused("credentials would go over the network in clear text; use https://"),
        _ => refused("it must begin with https://"),
    }
}

/// Checks the URL of a metadata service. It has no TLS, so it must be on the node's own machine or link.
pub(crate) fn check_metadata_address(url: &str) -> Result<(), String> {
    let is_valid = Url::parse(url).is_ok_and(|url| {
        let is_near = ip_address(&url).is_some_and(|it| is_loopback(it) || is_forbidden(it));
        let has_user = !url.username().is_empty() || url.password().is_some();
        url.scheme() == "http" && !has_user && (is_near || url.host_str() == Some(LOCALHOST))
    });
    let remedy = "a metadata service is at http://ADDRESS, with a link-local or loopback address";
    if is_valid { Ok(()) } else { Err(remedy.to_owned()) }
}

/// Parses the URL of a proxy. The error never repeats it, since it may contain a password.
pub(crate) fn check_proxy(url: &str) -> Result<Url, String> {
    let parsed = Url::parse(url).ok().filter(|url| matches!(url.scheme(), "http" | "https"));
    let parsed = parsed.ok_or("write it as http://HOST:PORT or http://USER@HOST:PORT")?;
    if parsed.password().is_some() {
        return Err("it contains a password; give that with --proxy-password-file".to_owned());
    }
    if ip_address(&parsed).is_some_and(is_forbidden) {
        return Err("link-local addresses are not allowed".to_owned());
    }
    Ok(parsed)
}

/// Configures a proxy for `https://` alone. TLS hides the credentials from the proxy, and rules out metadata services,
/// which lack it.
pub(super) fn tunnel(proxy: &Proxy) -> Result<reqwest::Proxy, DriverError> {
    let tunnel = reqwest::Proxy::https(proxy.url.clone()).map_err(|error| {
        DriverError::new(ErrorKind::Permanent, format!("option proxy: {}", error.without_url()))
    })?;
    let user = percent_decode_str(proxy.url.username()).decode_utf8_lossy();
    Ok(if user.is_empty() { tunnel } else { tunnel.basic_auth(&user, proxy.password.reveal()) })
}

fn ip_address(url: &Url) -> Option<IpAddr> {
    url.host_str()?.trim_matches(['[', ']']).parse().ok()
}

fn is_loopback(address: IpAddr) -> bool {
    address.to_canonical().is_loopback()
}

/// Whether the address is link-local or in AWS's `fd00:ec2::/32`. Metadata services hand out a machine's credentials
/// there.
fn is_forbidden(address: IpAddr) -> bool {
    match address.to_canonical() {
        IpAddr::V4(address) => address.is_link_local(),
        IpAddr::V6(address) => {
            address.is_unicast_link_local() || address.segments()[..2] == [0xfd00, 0x0ec2]
        }
    }
}

/// Whether a name may resolve to this address. `localhost` is allowed without TLS, so it must be loopback.
fn may_resolve_to(name: &str, address: IpAddr) -> bool {
    !is_forbidden(address) && (name != LOCALHOST || is_loopback(address))
}

/// A DNS resolver that drops forbidden addresses.
pub struct Resolver;

impl Resolve for Resolver {
    fn resolve(&self, name: Name) -> Resolving {
        Box::pin(async move {
            let name = name.as_str();
            let found = tokio::net::lookup_host((name, 0)).await?;
            let kept: Vec<SocketAddr> =
                found.filter(|address| may_resolve_to(name, address.ip())).collect();
            if kept.is_empty() {
                return Err(format!(
                    "{name} resolves to no address that is allowed for a cloud's API"
                )
                .into());
            }
            Ok(Box::new(kept.into_iter()) as Addrs)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Only parses strings: no DNS lookups or connections.
    #[test]
    fn endpoint_needs_tls_unless_on_loopback() {
        let check = |url: &str, problem: Option<&str>| {
            let found = check_endpoint(url).err().map(|problem| problem.0);
            let is_right = match (&found, problem) {
                (Some(found), Some(part)) => {
                    found.starts_with("endpoint: ") && found.contains(part)
                }
                (found, problem) => found.is_none() && problem.is_none(),
            };
            assert!(is_right, "{url}: {found:?}");
        };
        for url in [
            "https://ec2.eu-central-1.amazonaws.com/",
            "https://192.168.7.1:5000/v3",
            "https://[2001:db8::1]/v3?limit=1000",
            "https://[fd12::1]/",
            "https://localhost/",
            "http://localhost:5000/v3",
            "http://127.0.0.1:5000/v3",
            "http://127.1/",
            "http://[::1]:5000/",
            "http://[::ffff:127.0.0.1]/",
        ] {
            check(url, None);
        }
        for (url, problem) in [
            ("http://cloud.example/v3", "clear text"),
            ("http://192.168.7.1/", "clear text"),
            ("http://localhost.example/", "clear text"),
            ("http://127.0.0.1.example/", "clear text"),
            ("http://0.0.0.0/", "clear text"),
            ("http://[::]/", "clear text"),
            ("https://169.254.10.20/", "link-local"),
            ("http://169.254.10.20/", "link-local"),
            // The same address as one number, in hexadecimal and in octal digits.
            ("https://2851998228/", "link-local"),
            ("https://0xa9fe0a14/", "link-local"),
            ("https://0251.0376.10.20/", "link-local"),
            ("https://[fe80::1]/", "link-local"),
            ("https://[::ffff:169.254.10.20]/", "link-local"),
            ("https://[fd00:ec2::1]/", "link-local"),
            ("https://user@cloud.example/", "user"),
            ("https://:password@cloud.example/", "user"),
            ("http://localhost@cloud.example/", "user"),
            ("ftp://cloud.example/", "https://"),
            ("file:///etc/passwd", "https://"),
            ("cloud.example", "not a URL"),
            ("https://", "not a URL"),
            ("", "not a URL"),
        ] {
            check(url, Some(problem));
        }
    }

    #[test]
    fn forbidden_resolved_addresses_are_dropped() {
        for (name, address, may) in [
            ("cloud.example", "192.0.2.1", true),
            ("cloud.example", "10.0.0.1", true),
            ("cloud.example", "169.254.10.20", false),
            ("cloud.example", "fe80::1", false),
            ("cloud.example", "::ffff:169.254.10.20", false),
            ("localhost", "127.0.0.1", true),
            ("localhost", "::1", true),
            ("localhost", "192.0.2.1", false),
        ] {
            assert_eq!(may_resolve_to(name, address.parse().unwrap()), may, "{name} {address}");
        }
    }
}
