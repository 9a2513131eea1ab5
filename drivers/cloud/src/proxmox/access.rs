//! Parses Proxmox VE credentials: an API token, the cluster's address, and the trusted certificates.
//!
//! Proxmox VE has no credentials file. Each part is recognized by its form, anywhere in the text that the user saved,
//! such as the output of `pveum user token add` and the cluster's `pve-root-ca.pem`.

use std::collections::BTreeSet;

use domain::id::Digest;
use reqwest::Url;
use uuid::Uuid;

use crate::{Credentials, InputError, Secret, authorities};

/// The field with the token: `USER@REALM!TOKENID=UUID`.
pub(super) const TOKEN_FIELD: &str = "token";
/// The field with the CA certificates, each DER in Base64.
pub(super) const AUTHORITIES_FIELD: &str = "authorities";
/// The field with the fingerprints of the servers' certificates.
pub(super) const FINGERPRINTS_FIELD: &str = "fingerprints";

/// Parses any text that contains a token.
pub(crate) fn read(text: &str, profile: &str) -> Result<Credentials, InputError> {
    if !profile.is_empty() {
        return Err(InputError("the file has no profiles; leave out the profile".to_owned()));
    }
    let authorities = authorities::from_pem(text).ok_or_else(|| {
        InputError(
            "a certificate in the file is damaged; copy /etc/pve/pve-root-ca.pem again".into(),
        )
    })?;
    let words: BTreeSet<&str> = text.split(is_separator).collect();
    let all =
        |predicate: fn(&str) -> bool| words.iter().copied().filter(move |word| predicate(word));
    let name = only(all(is_token_id), "the id of an API token, such as novacron@pve!rent")?;
    let uuid = only(all(is_uuid), "the secret of the API token, a UUID")?;
    let fingerprints: Vec<String> =
        words.iter().filter_map(|word| parse_fingerprint(word)).map(|it| it.to_string()).collect();
    let fields = [
        (TOKEN_FIELD, format!("{name}={uuid}")),
        (AUTHORITIES_FIELD, authorities),
        (FINGERPRINTS_FIELD, fingerprints.join(" ")),
    ];
    Ok(Credentials {
        endpoint: all(|word| word.starts_with("https://")).next().map(str::to_owned),
        region: None,
        fields: fields.map(|(name, value)| (name.to_owned(), Secret::new(value))).into(),
    })
}

/// Whether a character separates words in plain text, tables, JSON or assignments.
fn is_separator(ch: char) -> bool {
    ch.is_whitespace() || "=,;|│\"'{}".contains(ch)
}

fn is_token_id(word: &str) -> bool {
    let parts = word.split_once('!').and_then(|(user, id)| Some((user.split_once('@')?, id)));
    parts.is_some_and(|((user, realm), id)| ![user, realm, id].contains(&""))
}

fn is_uuid(word: &str) -> bool {
    word.len() == 36 && Uuid::try_parse(word).is_ok()
}

/// Reads `AA:BB:…`, as Proxmox VE shows it.
fn parse_fingerprint(word: &str) -> Option<Digest> {
    let has_colons = word.len() == 95 && word.split(':').all(|byte| byte.len() == 2);
    has_colons.then(|| Digest::from_hex(&word.replace(':', ""))).flatten()
}

fn only<'a>(mut found: impl Iterator<Item = &'a str>, what: &str) -> Result<&'a str, InputError> {
    match (found.next(), found.next()) {
        (Some(only), None) => Ok(only),
        (None, _) => Err(InputError(format!("the file lacks {what}"))),
        (Some(_), Some(_)) => Err(InputError(format!("the file has more than one of {what}"))),
    }
}

/// Returns the API's origin, from any URL of the web interface.
pub(super) fn origin(endpoint: &str) -> Result<String, InputError> {
    if endpoint.is_empty() {
        let message = "endpoint: name the address of a node, such as https://pve1.example:8006";
        return Err(InputError(message.to_owned()));
    }
    crate::check_endpoint(endpoint)?;
    let url = Url::parse(endpoint).map_err(|error| InputError(format!("endpoint: {error}")))?;
    Ok(url.origin().ascii_serialization())
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: &str = "01234567-89ab-cdef-0123-456789abcdef";
    const TABLE: &str = "┌──────────────┬──────────┐\n│ key          │ value    │\n╞══════════════╪══════════╡\n│ full-tokenid │ novacron@pve!rent │\n├──────────────┼──────────┤\n│ info         │ {\"privsep\":\"0\"} │\n│ value        │ ID │\n└──────────────┴──────────┘\n";

    fn check(text: &str, expected: Result<&str, &str>) {
        let text = text.replace("ID", ID);
        match (read(&text, ""), expected) {
            (Ok(found), Ok(endpoint)) => {
                assert_eq!(found.field(TOKEN_FIELD), format!("novacron@pve!rent={ID}"), "{text}");
                assert_eq!(found.endpoint.unwrap_or_default(), endpoint, "{text}");
            }
            (Err(InputError(problem)), Err(expected)) => {
                assert!(problem.contains(expected) && !problem.contains(ID), "{problem}: {text}");
            }
            (found, expected) => panic!("{found:?}, not {expected:?}, for {text}"),
        }
    }

    #[test]
    fn a_token_is_found_however_it_was_saved() {
        check("novacron@pve!rent=ID", Ok(""));
        check("PVEAPIToken=novacron@pve!rent=ID\n", Ok(""));
        check(TABLE, Ok(""));
        check(
            r#"{"full-tokenid":"novacron@pve!rent","info":{"privsep":"0"},"value":"ID"}"#,
            Ok(""),
        );
        let both = "export PROXMOX_VE_ENDPOINT='https://pve1.example:8006/'\nexport PROXMOX_VE_API_TOKEN='novacron@pve!rent=ID'";
        check(both, Ok("https://pve1.example:8006/"));
        check("novacron@pve!rent", Err("lacks the secret"));
        check("ID", Err("lacks the id"));
        check("novacron@pve!rent=ID\nann@pve!other", Err("more than one of the id"));
        check("root@pam:password", Err("lacks the id"));
        let damaged =
            "novacron@pve!rent=ID\n-----BEGIN CERTIFICATE-----\n!!\n-----END CERTIFICATE-----\n";
        check(damaged, Err("pve-root-ca.pem again"));
    }

    #[test]
    fn a_fingerprint_is_read_as_it_is_shown() {
        let shown = ["AB"; 32].join(":");
        let read = read(&format!("novacron@pve!rent={ID} {shown}"), "").unwrap();
        assert_eq!(read.field(FINGERPRINTS_FIELD), "ab".repeat(32));
    }

    #[test]
    fn api_origin_is_taken_from_a_browser_url() {
        for (endpoint, expected) in [
            ("https://pve1.example:8006", Some("https://pve1.example:8006")),
            ("https://pve1.example:8006/#v1:0:18:4", Some("https://pve1.example:8006")),
            ("https://[2001:db8::1]:8006/api2/json", Some("https://[2001:db8::1]:8006")),
            ("http://pve1.example:8006", None),
            ("pve1", None),
            ("", None),
        ] {
            assert_eq!(origin(endpoint).ok().as_deref(), expected, "{endpoint}");
        }
    }
}
