//! Exchanges a JWT, signed with a service account's key, for an access token (RFC 7523).

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use base64::{Engine, prelude::BASE64_URL_SAFE_NO_PAD};
use drivers::{DriverError, ErrorKind};
use http::Method;
use ring::{
    rand::SystemRandom,
    signature::{RSA_PKCS1_SHA256, RsaKeyPair},
};
use rustls::pki_types::{PrivatePkcs8KeyDer, pem::PemObject};
use serde::Deserialize;
use serde_json::json;

use super::credentials::{EMAIL_FIELD, KEY_ID, PRIVATE_KEY_FIELD, TOKEN_URI};
use crate::{
    Credentials, Secret,
    http::{Http, Request, Response},
};

/// The OAuth scope. The service account's roles limit it further.
const SCOPE: &str = "https://www.googleapis.com/auth/compute";
/// The JWT's audience, regardless of the token endpoint.
const AUDIENCE: &str = "https://oauth2.googleapis.com/token";
/// The longest JWT lifetime that Google accepts, seconds.
const JWT_LIFETIME_S: u64 = 3600;

#[derive(Deserialize)]
struct TokenResponse {
    access_token: String,
    expires_in: u64,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ErrorResponse {
    error: String,
    error_description: String,
}

/// Fetches a token, and returns it with its lifetime.
pub(super) async fn fetch_token(
    http: &Http,
    credentials: &Credentials,
) -> Result<(Duration, Secret), DriverError> {
    let jwt = jwt(credentials, http.now()).ok_or_else(|| {
        let message = "private_key cannot sign: give the provider a new key";
        DriverError::new(ErrorKind::Auth, message)
    })?;
    let grant = "urn%3Aietf%3Aparams%3Aoauth%3Agrant-type%3Ajwt-bearer";
    let response = http
        .send(Request {
            call: "create-token",
            method: Method::POST,
            url: credentials.field(TOKEN_URI).to_owned(),
            headers: vec![("content-type", "application/x-www-form-urlencoded".to_owned())],
            body: format!("grant_type={grant}&assertion={jwt}").into_bytes(),
            mutates: false,
        })
        .await?;
    if response.status >= 300 {
        return Err(classify(&response));
    }
    let issued: TokenResponse = serde_json::from_slice(&response.body)
        .map_err(|error| response.to_error(false, &[], "", &format!("no token ({error})")))?;
    Ok((Duration::from_secs(issued.expires_in), Secret::new(issued.access_token)))
}

/// Google refuses a deleted key with 400, as RFC 6749 specifies.
fn classify(response: &Response) -> DriverError {
    let error_body: ErrorResponse = serde_json::from_slice(&response.body).unwrap_or_default();
    let codes = [
        ("invalid_grant", ErrorKind::Auth),
        ("invalid_client", ErrorKind::Auth),
        ("unauthorized_client", ErrorKind::Auth),
    ];
    response.to_error(false, &codes, &error_body.error, &error_body.error_description)
}

/// Builds and signs the JWT.
fn jwt(credentials: &Credentials, now: SystemTime) -> Option<String> {
    let now_s = now.duration_since(UNIX_EPOCH).ok()?.as_secs();
    let header = json!({ "alg": "RS256", "typ": "JWT", "kid": credentials.field(KEY_ID) });
    let claims = json!({
        "iss": credentials.field(EMAIL_FIELD),
        "scope": SCOPE,
        "aud": AUDIENCE,
        "iat": now_s,
        "exp": now_s + JWT_LIFETIME_S,
    });
    let [header, claims] =
        [header, claims].map(|part| BASE64_URL_SAFE_NO_PAD.encode(part.to_string()));
    let text = format!("{header}.{claims}");
    let key = key_pair(credentials.field(PRIVATE_KEY_FIELD))?;
    let mut signature = vec![0; key.public().modulus_len()];
    key.sign(&RSA_PKCS1_SHA256, &SystemRandom::new(), text.as_bytes(), &mut signature).ok()?;
    Some(format!("{text}.{}", BASE64_URL_SAFE_NO_PAD.encode(signature)))
}

/// Parses the PEM private key from Google's file.
pub(super) fn key_pair(pem: &str) -> Option<RsaKeyPair> {
    let der = PrivatePkcs8KeyDer::from_pem_slice(pem.as_bytes()).ok()?;
    RsaKeyPair::from_pkcs8(der.secret_pkcs8_der()).ok()
}

#[cfg(test)]
mod tests {
    use ring::signature::{RSA_PKCS1_2048_8192_SHA256, UnparsedPublicKey};
    use serde_json::Value;

    use super::*;

    /// The fields are those that google-auth 2.63.7 sends.
    #[test]
    fn jwt_has_the_expected_claims_and_a_valid_signature() {
        let credentials = super::super::read(include_str!("tests/key.json"), "").unwrap();
        let now = UNIX_EPOCH + Duration::from_secs(1_800_000_000);
        let jwt = jwt(&credentials, now).unwrap();
        let (text, signature) = jwt.rsplit_once('.').unwrap();
        let decode = |part: &str| BASE64_URL_SAFE_NO_PAD.decode(part).unwrap();
        let parts = text.split('.').map(|part| serde_json::from_slice(&decode(part)).unwrap());
        let expected = [
            json!({ "alg": "RS256", "typ": "JWT", "kid": "0123456789abcdef" }),
            json!({
                "iss": "novacron@shop-1.iam.gserviceaccount.com",
                "scope": "https://www.googleapis.com/auth/compute",
                "aud": "https://oauth2.googleapis.com/token",
                "iat": 1_800_000_000,
                "exp": 1_800_003_600,
            }),
        ];
        assert_eq!(parts.collect::<Vec<Value>>(), expected);
        let key = key_pair(credentials.field(PRIVATE_KEY_FIELD)).unwrap();
        let public = UnparsedPublicKey::new(&RSA_PKCS1_2048_8192_SHA256, key.public());
        public.verify(text.as_bytes(), &decode(signature)).unwrap();
    }
}
