//! AWS' Signature Version 4, for requests whose parameters are all in the body.
//!
//! `reqsign-aws-v4` signs only with the machine's clock, and these requests need AWS's time.

use jiff::Timestamp;
use reqwest::Url;
use ring::{digest, hmac};

use super::credentials::{ACCESS_KEY_FIELD, SECRET_KEY_FIELD, SESSION_TOKEN_FIELD};
use crate::Credentials;

pub(super) type Headers = Vec<(&'static str, String)>;

/// Returns the headers of a request of the query API.
pub(super) fn form_headers() -> Headers {
    vec![("content-type", "application/x-www-form-urlencoded; charset=utf-8".to_owned())]
}

/// The credentials and scope of a signature.
pub(super) struct Signer<'a> {
    pub credentials: &'a Credentials,
    pub region: &'a str,
    pub service: &'static str,
}

impl Signer<'_> {
    /// Returns the headers of a POST of `body` to `url`: `headers`, and a signature made at the time `at`.
    pub fn sign(&self, url: &Url, mut headers: Headers, body: &str, at: Timestamp) -> Headers {
        let time = at.strftime("%Y%m%dT%H%M%SZ").to_string();
        headers.push(("x-amz-date", time.clone()));
        let token = self.credentials.field(SESSION_TOKEN_FIELD);
        if !token.is_empty() {
            headers.push(("x-amz-security-token", token.to_owned()));
        }
        let mut signed = headers.clone();
        signed.push(("host", host(url)));
        signed.sort_unstable();
        let names: Vec<&str> = signed.iter().map(|(name, _)| *name).collect();
        let names = names.join(";");
        let lines = signed.iter().map(|(name, value)| format!("{name}:{value}\n"));
        let (lines, hash) = (lines.collect::<String>(), sha256_hex(body));
        let request = format!("POST\n{}\n\n{lines}\n{names}\n{hash}", url.path());
        let scope = format!("{}/{}/{}/aws4_request", &time[..8], self.region, self.service);
        let text = format!("AWS4-HMAC-SHA256\n{time}\n{scope}\n{}", sha256_hex(&request));
        let key = self.credentials.field(ACCESS_KEY_FIELD);
        let signature = self.signature(&scope, &text);
        let authorization = format!(
            "AWS4-HMAC-SHA256 Credential={key}/{scope}, SignedHeaders={names}, Signature={signature}"
        );
        headers.push(("authorization", authorization));
        headers
    }

    /// Signs `text` with a key derived for the scope.
    fn signature(&self, scope: &str, text: &str) -> String {
        let start = format!("AWS4{}", self.credentials.field(SECRET_KEY_FIELD)).into_bytes();
        let signed = scope.split('/').chain([text]).fold(start, |key, part| {
            let key = hmac::Key::new(hmac::HMAC_SHA256, &key);
            hmac::sign(&key, part.as_bytes()).as_ref().to_vec()
        });
        hex::encode(signed)
    }
}

/// Returns the `Host` header, with the port unless it is the scheme's default.
fn host(url: &Url) -> String {
    let host = url.host_str().unwrap_or_default();
    url.port().map_or_else(|| host.to_owned(), |port| format!("{host}:{port}"))
}

fn sha256_hex(text: &str) -> String {
    hex::encode(digest::digest(&digest::SHA256, text.as_bytes()))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::Secret;

    /// A request and its signature, which botocore has computed.
    #[derive(serde::Deserialize)]
    struct TestVector {
        fields: BTreeMap<String, String>,
        region: String,
        service: String,
        url: String,
        body: String,
        at: String,
        headers: BTreeMap<String, String>,
    }

    #[test]
    fn signs_as_botocore_does() {
        let vectors: Vec<TestVector> =
            serde_json::from_str(include_str!("signatures.json")).unwrap();
        for vector in vectors {
            let fields = vector.fields.iter();
            let fields = fields.map(|(name, value)| (name.clone(), Secret::new(value))).collect();
            let credentials = Credentials { fields, ..Credentials::default() };
            let service = if vector.service == "sts" { "sts" } else { "ec2" };
            let signer = Signer { credentials: &credentials, region: &vector.region, service };
            let url = vector.url.parse().unwrap();
            let at = vector.at.parse().unwrap();
            let headers = signer.sign(&url, form_headers(), &vector.body, at).into_iter();
            let headers: BTreeMap<_, _> =
                headers.map(|(name, value)| (name.to_owned(), value)).collect();
            assert_eq!(headers, vector.headers, "{}", vector.url);
        }
    }
}
