//! The parts of logins that AWS, Azure and Google share: metadata services, token files and signed JWTs.
//!
//! No error here contains a token, or a parser's message about one.

use std::{
    path::Path,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use base64::{Engine, prelude::BASE64_URL_SAFE_NO_PAD};
use drivers::{DriverError, ErrorKind};
use http::Method;
use jiff::Timestamp;
use reqwest::Url;
use ring::{
    rand::SystemRandom,
    signature::{RsaEncoding, RsaKeyPair},
};
use rustls::pki_types::{PrivatePkcs1KeyDer, PrivatePkcs8KeyDer, pem::PemObject};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::Value;
use tokio::{io::AsyncReadExt, sync::OnceCell};

use crate::{
    Credentials, InputError, Kind, Options, Secret,
    http::{Http, Request, Response},
};

/// The address at which AWS, Azure and Google each serve a machine's metadata.
const DEFAULT_METADATA_URL: &str = "http://169.254.169.254";
/// Timeout for reading a token file, and the limit on its size.
const FILE_TIMEOUT: Duration = Duration::from_secs(5);
const FILE_BYTES_MAX: u64 = 64 << 10;

/// Encodes a login as JSON in the field [`Credentials::LOGIN`]. Its secrets are in no other field, so they cannot be
/// taken for a permanent key of another identity.
pub(crate) fn to_field(login: &impl Serialize) -> (String, Secret) {
    (Credentials::LOGIN.to_owned(), Secret::new(serde_json::to_string(login).unwrap_or_default()))
}

/// Decodes the field that [`to_field`] wrote. None for a permanent key.
pub(crate) fn from_field<T: DeserializeOwned>(
    credentials: &Credentials,
) -> Result<Option<T>, DriverError> {
    let text = credentials.field(Credentials::LOGIN);
    if text.is_empty() {
        return Ok(None);
    }
    serde_json::from_str(text).map(Some).map_err(|_| {
        let message = "this version does not know the provider's way to log in; upgrade the node";
        DriverError::new(ErrorKind::Permanent, message)
    })
}

/// The metadata service of the node's machine.
pub(crate) struct Metadata {
    kind: Kind,
    region: String,
    url: String,
    /// Created on first use, since most logins need none.
    http: OnceCell<Http>,
}

impl Metadata {
    pub(crate) fn new(kind: Kind, region: &str, options: &Options) -> Metadata {
        let url = options.metadata_address.as_deref().unwrap_or(DEFAULT_METADATA_URL).to_owned();
        Metadata { kind, region: region.to_owned(), url, http: OnceCell::new() }
    }

    /// Sends a request with the header that the service demands, and returns a successful response.
    pub(crate) async fn send(
        &self,
        method: Method,
        path: &str,
        (header, value): (&'static str, &str),
    ) -> Result<Response, DriverError> {
        let failed = |kind, reason: &str| {
            let remedy =
                "give this node's machine a role in this cloud, or set `rents = false` on the node";
            DriverError::new(kind, format!("metadata service: {reason}; {remedy}"))
        };
        let create = || async { Http::for_metadata(self.kind, &self.region) };
        let http = self.http.get_or_try_init(create).await?;
        let mut headers = vec![(header, value.to_owned())];
        if method == Method::PUT {
            headers.push(("content-length", "0".to_owned()));
        }
        let (call, url, body) = ("get-metadata", format!("{}{path}", self.url), Vec::new());
        let response =
            http.send(Request { call, method, url, headers, body, mutates: false }).await;
        let response = response.map_err(|error| failed(error.kind, &error.message))?;
        let kind = match response.status {
            200 => return Ok(response),
            400..=404 => ErrorKind::Auth,
            _ => ErrorKind::Transient,
        };
        let body: Value = serde_json::from_slice(&response.body).unwrap_or_default();
        let words = body["error_description"].as_str().unwrap_or("no credentials");
        Err(failed(kind, &format!("it returned {}: {words}", response.status)))
    }
}

/// Reads a JWT from a file on this node, or from its JSON field `field`. Another program replaces the file, so each
/// login reads it. Any other content is refused, so that credentials cannot make the node send its own keys.
pub(crate) async fn read_token_file(
    path: &str,
    field: Option<&str>,
) -> Result<Secret, DriverError> {
    let failed = |reason: &str| {
        let remedy = "each node that rents needs a current token there";
        let message = format!("cannot use the token file {path} on this node: {reason}; {remedy}");
        DriverError::new(ErrorKind::Auth, message)
    };
    let read = async {
        // Opening a FIFO would block.
        if !tokio::fs::metadata(path).await?.is_file() {
            return Err(std::io::Error::other("it is not a regular file"));
        }
        let (file, mut text) = (tokio::fs::File::open(path).await?, String::new());
        file.take(FILE_BYTES_MAX).read_to_string(&mut text).await?;
        Ok(text)
    };
    let text = tokio::time::timeout(FILE_TIMEOUT, read).await;
    let text = text.map_err(|_| failed("reading it timed out"))?;
    let text = text.map_err(|error| failed(&error.to_string()))?;
    let json: Value = serde_json::from_str(&text).unwrap_or_default();
    let token = field.map_or(text.as_str(), |field| json[field].as_str().unwrap_or_default());
    let token = token.trim();
    if is_jwt(token) { Ok(Secret::new(token)) } else { Err(failed("it holds no JWT")) }
}

fn is_jwt(text: &str) -> bool {
    let parts: Vec<_> = text.split('.').map(|part| BASE64_URL_SAFE_NO_PAD.decode(part)).collect();
    let [Ok(header), Ok(_), Ok(_)] = &parts[..] else { return false };
    serde_json::from_slice::<Value>(header).is_ok_and(|header| header["alg"].is_string())
}

/// Checks the path of a token file in the credentials' field `name`.
pub(crate) fn check_token_path(name: &str, path: &str) -> Result<String, InputError> {
    if Path::new(path).is_absolute() {
        return Ok(path.to_owned());
    }
    Err(InputError(format!("{name} must be an absolute path: the nodes read the file")))
}

/// Removes a secret from an error, in case the cloud has quoted it.
pub(crate) fn redact(error: DriverError, secret: &Secret) -> DriverError {
    // Shorter texts occur in messages by chance.
    if secret.reveal().len() < 16 {
        return error;
    }
    DriverError::new(error.kind, error.message.replace(secret.reveal(), "(secret)"))
}

/// Parses a JSON response that holds a token.
pub(crate) fn parse_token<T: DeserializeOwned>(response: &Response) -> Result<T, DriverError> {
    serde_json::from_slice(&response.body).map_err(|_| no_token())
}

pub(crate) fn no_token() -> DriverError {
    let message = "the response to the login has no token; check the provider's endpoints";
    DriverError::new(ErrorKind::Transient, message)
}

/// Returns the time from `now` until `expiry`, which is in RFC 3339.
pub(crate) fn lifetime_until(expiry: &str, now: SystemTime) -> Result<Duration, DriverError> {
    let expiry: Timestamp = expiry.parse().map_err(|_| no_token())?;
    let expiry_s = u64::try_from(expiry.as_second()).unwrap_or_default();
    Ok(Duration::from_secs(expiry_s.saturating_sub(unix_s(now))))
}

/// Encodes a form or a query string.
pub(crate) fn encode_form(form: &[(&str, &str)]) -> String {
    let encoded = Url::parse_with_params("https://form", form);
    encoded.ok().and_then(|url| url.query().map(str::to_owned)).unwrap_or_default()
}

/// Builds a request to an OAuth token endpoint.
pub(crate) fn token_request(url: String, form: &[(&str, &str)]) -> Request {
    Request {
        call: "create-token",
        method: Method::POST,
        url,
        headers: vec![("content-type", "application/x-www-form-urlencoded".to_owned())],
        body: encode_form(form).into_bytes(),
        mutates: false,
    }
}

/// Parses the first unencrypted RSA key in a PEM text.
pub(crate) fn key_pair(pem: &str) -> Option<RsaKeyPair> {
    if let Ok(der) = PrivatePkcs8KeyDer::from_pem_slice(pem.as_bytes()) {
        return RsaKeyPair::from_pkcs8(der.secret_pkcs8_der()).ok();
    }
    let der = PrivatePkcs1KeyDer::from_pem_slice(pem.as_bytes()).ok()?;
    RsaKeyPair::from_der(der.secret_pkcs1_der()).ok()
}

/// Signs a JWT with the key in `pem`. `padding` must match the header's `alg`.
pub(crate) fn sign_jwt(
    pem: &str,
    padding: &'static dyn RsaEncoding,
    header_and_claims: [Value; 2],
) -> Result<Secret, DriverError> {
    let failed = || {
        let message = "the private key cannot sign: give the provider new credentials";
        DriverError::new(ErrorKind::Auth, message)
    };
    let text = header_and_claims.map(|it| BASE64_URL_SAFE_NO_PAD.encode(it.to_string())).join(".");
    let key = key_pair(pem).ok_or_else(failed)?;
    let mut signature = vec![0; key.public().modulus_len()];
    key.sign(padding, &SystemRandom::new(), text.as_bytes(), &mut signature)
        .map_err(|_| failed())?;
    Ok(Secret::new(format!("{text}.{}", BASE64_URL_SAFE_NO_PAD.encode(signature))))
}

pub(crate) fn unix_s(time: SystemTime) -> u64 {
    time.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn token_file_must_hold_a_jwt() {
        let jwt = "eyJhbGciOiJSUzI1NiJ9.e30.c2ln";
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("token").display().to_string();
        for (content, field, is_read) in [
            (format!("{jwt}\n"), None, true),
            (format!(r#"{{"id_token": "{jwt}"}}"#), Some("id_token"), true),
            (jwt.to_owned(), Some("id_token"), false),
            (r#"{"id_token": "hidden"}"#.to_owned(), Some("id_token"), false),
            ("hidden.hidden.hidden".to_owned(), None, false),
            (String::new(), None, false),
        ] {
            std::fs::write(&path, &content).unwrap();
            match read_token_file(&path, field).await {
                Ok(token) => assert!(is_read && token.reveal() == jwt, "{content}"),
                Err(error) => assert!(!is_read && !error.message.contains("hidden"), "{error}"),
            }
        }
        let error = read_token_file(directory.path().to_str().unwrap(), None).await.unwrap_err();
        assert!(error.message.contains("not a regular file"), "{error}");
    }
}
