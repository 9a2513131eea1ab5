//! Issues tokens as the vendors' login services do, and refuses API requests whose token has expired.

use std::{collections::BTreeMap, time::Duration};

use base64::{Engine, prelude::BASE64_URL_SAFE_NO_PAD};
use ring::signature::{RSA_PSS_2048_8192_SHA256, RsaKeyPair, UnparsedPublicKey};
use rustls::pki_types::{PrivatePkcs8KeyDer, pem::PemObject};
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::vendor_api::{GOOGLE_KEY, accept, aws_refusal, is_launch};

const LIFETIME: Duration = Duration::from_secs(3600);
/// The SHA-256 of `certificate.txt`, from OpenSSL.
const THUMBPRINT: &str = "uqcdwu1uuYX6MNdmpFhC-BOAajRGAs2mh43RS9bJaTA=";

#[derive(Default)]
pub struct Issuer {
    /// The service whose tokens the API accepts.
    pub trusted: &'static str,
    /// The only federated token that is valid.
    pub federated_token: String,
    /// Makes all tokens expire when the next request for a machine arrives.
    pub expires_at_next_launch: bool,
    /// The expiry of each token. Its name begins with its service.
    pub tokens: BTreeMap<String, Instant>,
    pub refusals: usize,
    pub launches: usize,
}

/// Returns the key of `certificate.txt`.
pub fn private_key() -> String {
    serde_json::from_str::<Value>(GOOGLE_KEY).unwrap()["private_key"].as_str().unwrap().to_owned()
}

fn is_signed_with_certificate(request: &str) -> bool {
    let Some((_, jwt)) = request.split_once("client_assertion=") else { return false };
    let decode = |part: &str| BASE64_URL_SAFE_NO_PAD.decode(part).unwrap();
    let (text, signature) = jwt.rsplit_once('.').unwrap();
    let header: Value = serde_json::from_slice(&decode(text.split('.').next().unwrap())).unwrap();
    let der = PrivatePkcs8KeyDer::from_pem_slice(private_key().as_bytes()).unwrap();
    let key = RsaKeyPair::from_pkcs8(der.secret_pkcs8_der()).unwrap();
    let public = UnparsedPublicKey::new(&RSA_PSS_2048_8192_SHA256, key.public());
    header == json!({ "alg": "PS256", "typ": "JWT", "x5t#S256": THUMBPRINT })
        && public.verify(text.as_bytes(), &decode(signature)).is_ok()
}

impl Issuer {
    pub fn respond(&mut self, request: &str) -> (u16, String) {
        if let Some(response) = self.log_in(request) {
            return (200, response);
        }
        if is_launch(request) && std::mem::take(&mut self.expires_at_next_launch) {
            self.tokens.values_mut().for_each(|expiry| *expiry = Instant::now());
        }
        if self.has_token_of(self.trusted, request) {
            self.launches += usize::from(is_launch(request));
            return accept(request);
        }
        self.refusals += 1;
        match request.contains("Action=") {
            true => aws_refusal(400, "RequestExpired", "Request has expired."),
            false => (401, String::new()),
        }
    }

    fn has_token_of(&self, service: &str, request: &str) -> bool {
        let mut valid = self.tokens.iter().filter(|(_, expiry)| Instant::now() < **expiry);
        valid.any(|(token, _)| token.starts_with(service) && request.contains(token.as_str()))
    }

    /// Responds to a request of a login, if it is one and has the proof that the service demands.
    fn log_in(&mut self, request: &str) -> Option<String> {
        let has = |part: &str| request.contains(part);
        let is_federated = has(&format!("={}", self.federated_token));
        let (has_session, is_google) =
            (has("metadata-token: session"), has("metadata-flavor: Google"));
        let service = if has("PUT /latest/api/token") && has("token-ttl-seconds: ") {
            return Some("session".to_owned());
        } else if has("/security-credentials/\n") && has_session {
            return Some("node".to_owned());
        } else if has("/project/project-id") && is_google {
            return Some("shop-1".to_owned());
        } else if (has("/security-credentials/node") && has_session)
            || (has("/service-accounts/default/token") && is_google)
            || (has("/metadata/identity/oauth2/token?api-version=") && has("metadata: true"))
        {
            "metadata"
        } else if has("=AssumeRole&") || has(":generateAccessToken") {
            let sources = ["metadata", "oauth", "federation"];
            let is_known = sources.iter().any(|it| self.has_token_of(it, request));
            (is_known || has("Credential=AKIA1/")).then_some("role")?
        } else if is_federated {
            "federation"
        } else if has("&assertion=")
            || has("client_secret=s")
            || is_signed_with_certificate(request)
        {
            "oauth"
        } else {
            return None;
        };
        let token = format!("{service}-{}-token", self.tokens.len());
        self.tokens.insert(token.clone(), Instant::now() + LIFETIME);
        Some(issued(request, &token))
    }
}

/// Returns a token in the format of the service that was asked.
fn issued(request: &str, token: &str) -> String {
    let expiry = (jiff::Timestamp::now() + LIFETIME).strftime("%Y-%m-%dT%H:%M:%SZ").to_string();
    if let Some((_, rest)) = request.split_once("Action=") {
        let action = rest.split('&').next().unwrap();
        return format!(
            "<{action}Response><{action}Result><Credentials><AccessKeyId>ASIA1</AccessKeyId>\
             <SecretAccessKey>s</SecretAccessKey><SessionToken>{token}</SessionToken><Expiration>{expiry}</Expiration>\
             </Credentials></{action}Result></{action}Response>"
        );
    }
    let response = if request.contains("/security-credentials/") {
        json!({ "AccessKeyId": "ASIA1", "SecretAccessKey": "s", "Token": token, "Expiration": expiry })
    } else if request.contains(":generateAccessToken") {
        json!({ "accessToken": token, "expireTime": expiry })
    } else if request.contains("/metadata/identity/") {
        json!({ "access_token": token, "expires_in": "3600" })
    } else {
        json!({ "access_token": token, "expires_in": 3600 })
    };
    response.to_string()
}
