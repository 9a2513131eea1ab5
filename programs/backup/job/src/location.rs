//! The address of a store, written as for restic.

use std::{fmt, net::Ipv6Addr, path::PathBuf, str::FromStr};

use crate::StoreSecret;

const FORMS: &str =
    "must be an absolute directory, s3:https://HOST/BUCKET[/PREFIX] or sftp:USER@HOST:/DIRECTORY";
const SFTP_FORMS: &str = "must be sftp:USER@HOST:/DIRECTORY or sftp://USER@HOST:PORT//DIRECTORY";
const CREDENTIALS: &str = "must not contain credentials: give them separately";
const SSH_PORT: u16 = 22;

/// The address of a store. [`fmt::Display`] gives its canonical form, which restic accepts too.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Location {
    /// `/mnt/backups`: a directory, local or on NFS.
    Directory(PathBuf),
    /// `s3:https://host[:port]/bucket[/prefix]`, or `s3:host/bucket[/prefix]`.
    S3 {
        /// `https://host[:port]` or `http://host[:port]`, without the scheme's default port.
        endpoint: String,
        /// The bucket, which must exist.
        bucket: String,
        /// Without a slash at either end. Empty for the whole bucket.
        prefix: String,
    },
    /// `sftp:user@host:/path`, or `sftp://user@host[:port]//path`.
    Sftp {
        /// The account on the server.
        user: String,
        /// A name or an address. An IPv6 address has no brackets.
        host: String,
        /// The TCP port.
        port: u16,
        /// The directory, absolute.
        path: String,
    },
}

impl Location {
    /// Finds a field of `secret` that this kind of store needs and that is empty. Returns the field's name, and a message
    /// that continues it.
    pub fn missing_secret(&self, secret: &StoreSecret) -> Option<(&'static str, String)> {
        let mut needed = vec![("password", &secret.password, "to encrypt the backups")];
        match self {
            Location::Directory(_) => {}
            Location::S3 { .. } => needed.extend([
                ("access_key_id", &secret.access_key_id, "for S3"),
                ("secret_access_key", &secret.secret_access_key, "for S3"),
            ]),
            Location::Sftp { .. } => needed.extend([
                ("ssh_key", &secret.ssh_key, "for SFTP: a private key without a passphrase"),
                (
                    "ssh_host_keys",
                    &secret.ssh_host_keys,
                    "for SFTP: the server's public keys, as `ssh-keyscan` prints them",
                ),
            ]),
        }
        let (field, _, purpose) = needed.into_iter().find(|(_, value, _)| value.is_empty())?;
        Some((field, format!("is required {purpose}")))
    }
}

impl FromStr for Location {
    /// A message for users that continues the name of the field, such as "must be …". It never repeats the address, which
    /// may contain a password.
    type Err = String;

    fn from_str(text: &str) -> Result<Location, String> {
        let location = if text.chars().any(char::is_control) {
            Err("must not contain control characters")
        } else if let Some(rest) = text.strip_prefix("s3:") {
            s3(rest)
        } else if let Some(rest) = text.strip_prefix("sftp:") {
            sftp(rest)
        } else if text.starts_with('/') {
            directory(text).map(|path| Location::Directory(path.into()))
        } else {
            Err(FORMS)
        };
        location.map_err(String::from)
    }
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Location::Directory(path) => write!(f, "{}", path.display()),
            Location::S3 { endpoint, bucket, prefix } if prefix.is_empty() => {
                write!(f, "s3:{endpoint}/{bucket}")
            }
            Location::S3 { endpoint, bucket, prefix } => {
                write!(f, "s3:{endpoint}/{bucket}/{prefix}")
            }
            Location::Sftp { user, host, port, path } => {
                if *port == SSH_PORT && !host.contains(':') {
                    write!(f, "sftp:{user}@{host}:{path}")
                } else {
                    write!(f, "sftp://{user}@{}:{port}/{path}", bracketed(host))
                }
            }
        }
    }
}

fn s3(text: &str) -> Result<Location, &'static str> {
    let (scheme, default_port, rest) = match text.split_once("://") {
        Some(("https", rest)) => ("https", 443, rest),
        Some(("http", rest)) => ("http", 80, rest),
        Some(_) => return Err("must begin with s3:https:// or s3:http://"),
        None => ("https", 443, text),
    };
    if rest.contains(['@', '?']) {
        return Err(CREDENTIALS);
    }
    let (authority, path) = rest.split_once('/').unwrap_or((rest, ""));
    let (host, port) = host_and_port(authority)?;
    let path = normalized(path)?;
    let (bucket, prefix) = path.split_once('/').unwrap_or((&path, ""));
    if !is_name(bucket) {
        return Err("must name a bucket, as in s3:https://HOST/BUCKET");
    }
    let port = port.filter(|port| *port != default_port).map(|port| format!(":{port}"));
    let endpoint = format!("{scheme}://{}{}", bracketed(&host), port.unwrap_or_default());
    Ok(Location::S3 { endpoint, bucket: bucket.into(), prefix: prefix.into() })
}

fn sftp(text: &str) -> Result<Location, &'static str> {
    let url = text.strip_prefix("//");
    let (user, rest) = url.unwrap_or(text).split_once('@').ok_or(SFTP_FORMS)?;
    if user.contains(':') {
        return Err(CREDENTIALS);
    }
    if !is_name(user) {
        return Err(
            "must have a user of letters, digits, `.`, `_` and `-`, not beginning with `-`",
        );
    }
    let (authority, path) =
        rest.split_once(if url.is_some() { '/' } else { ':' }).ok_or(SFTP_FORMS)?;
    let (host, port) = host_and_port(authority)?;
    if !path.starts_with('/') {
        return Err("must have an absolute directory, as in sftp:USER@HOST:/DIRECTORY or \
                    sftp://USER@HOST:PORT//DIRECTORY");
    }
    let port = port.unwrap_or(SSH_PORT);
    Ok(Location::Sftp { user: user.into(), host, port, path: directory(path)? })
}

fn host_and_port(authority: &str) -> Result<(String, Option<u16>), &'static str> {
    let (host, port) = match authority.rsplit_once(':') {
        Some((host, port)) if !authority.ends_with(']') => {
            let port = port.parse().ok().filter(|port| *port != 0);
            (host, Some(port.ok_or("must have a port from 1 to 65535")?))
        }
        _ => (authority, None),
    };
    let ipv6 = host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
    match ipv6.map(Ipv6Addr::from_str) {
        Some(Ok(address)) => Ok((address.to_string(), port)),
        None if is_name(host) => Ok((host.to_ascii_lowercase(), port)),
        _ => Err("must have a host name or an IP address, not beginning with `-`"),
    }
}

/// ssh would take a name that begins with `-` for an option.
fn is_name(text: &str) -> bool {
    text.starts_with(|first: char| first.is_ascii_alphanumeric() || first == '_')
        && text.chars().all(|c| c.is_ascii_alphanumeric() || "._-".contains(c))
}

fn bracketed(host: &str) -> String {
    if host.contains(':') { format!("[{host}]") } else { host.into() }
}

fn directory(path: &str) -> Result<String, &'static str> {
    Ok(format!("/{}", normalized(path)?))
}

fn normalized(path: &str) -> Result<String, &'static str> {
    let parts: Vec<&str> = path.split('/').filter(|part| !matches!(*part, "" | ".")).collect();
    if parts.contains(&"..") { Err("must not contain `..`") } else { Ok(parts.join("/")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_have_a_canonical_form() {
        for (text, canonical) in [
            ("/mnt//backups/./", "/mnt/backups"),
            ("s3:S3.example.com/bucket", "s3:https://s3.example.com/bucket"),
            ("s3:https://host:443/bucket/a/b/", "s3:https://host/bucket/a/b"),
            ("s3:http://[::1]:9000/bucket", "s3:http://[::1]:9000/bucket"),
            ("sftp:me@host:/srv/a@b/", "sftp:me@host:/srv/a@b"),
            ("sftp://me@host//srv", "sftp:me@host:/srv"),
            ("sftp://me@host:2222//srv", "sftp://me@host:2222//srv"),
            ("sftp://me@[::1]//srv", "sftp://me@[::1]:22//srv"),
        ] {
            let location: Location = text.parse().unwrap();
            assert_eq!(location.to_string(), canonical);
            assert_eq!(canonical.parse(), Ok(location));
        }
    }

    #[test]
    fn bad_addresses_are_refused_with_the_reason() {
        for (text, reason) in [
            ("", "absolute directory"),
            ("backups", "absolute directory"),
            ("rest:https://host/", "absolute directory"),
            ("/mnt/../etc", "`..`"),
            ("/mnt/a\nb", "control"),
            ("s3:https://host", "bucket"),
            ("s3:ftp://host/bucket", "s3:https://"),
            ("s3:https://key:hun/ter2@host/bucket", "credentials"),
            ("s3:https://host:0/bucket", "port"),
            ("sftp:host:/srv", "USER@HOST"),
            ("sftp:me@host:srv", "absolute directory"),
            ("sftp://me@host:22/srv", "absolute directory"),
            ("sftp://me:hunter2@host//srv", "credentials"),
            ("sftp:-v@host:/srv", "user"),
            ("sftp:me@-v:/srv", "host name"),
        ] {
            let error = text.parse::<Location>().unwrap_err();
            assert!(error.contains(reason) && !error.contains("ter2"), "{text}: {error}");
        }
    }

    #[test]
    fn the_first_missing_credential_is_named() {
        let password = StoreSecret { password: "p".into(), ..StoreSecret::default() };
        let key = StoreSecret { ssh_key: "k".into(), ..password.clone() };
        for (text, secret, field) in [
            ("/mnt", &StoreSecret::default(), Some("password")),
            ("/mnt", &password, None),
            ("s3:host/bucket", &key, Some("access_key_id")),
            ("sftp:me@host:/srv", &key, Some("ssh_host_keys")),
        ] {
            let missing = text.parse::<Location>().unwrap().missing_secret(secret);
            assert_eq!(missing.map(|(field, _)| field), field, "{text}");
        }
    }
}
