//! A mock OpenID Connect provider on localhost. The test decides who signs in.
//!
//! It serves discovery, keys, the browser flow (`authorize`) and the device flow (`confirm`), and signs ID tokens with
//! the claims that the test gives. Its only client is `novacron`, with the password `SECRET`.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard},
    time::{SystemTime, UNIX_EPOCH},
};

use axum::{
    Json, Router,
    extract::State,
    routing::{get, post},
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use domain::id::Digest;
use http::{HeaderMap, StatusCode};
use reqwest::Url;
use ring::{
    rand::SystemRandom,
    signature::{Ed25519KeyPair, KeyPair as _},
};
use serde_json::{Value, json};
use tokio::{net::TcpListener, task::JoinHandle};

pub const SECRET: &str = "s3cret-of-novacron";
const DEVICE: &str = "device-1";

pub struct MockIssuer {
    pub url: String,
    inner: Arc<Mutex<Inner>>,
    server: JoinHandle<()>,
}

struct Inner {
    url: String,
    key: Ed25519KeyPair,
    /// The key's id, which grows with each rotation.
    key_id: usize,
    /// For each authorization code, the token's claims and the PKCE challenge.
    codes: BTreeMap<String, (Value, String)>,
    /// The claims of the user who confirmed the device.
    device_claims: Option<Value>,
    key_requests: usize,
    /// Whether the next token request fails with 502.
    fails_next: bool,
}

fn new_key() -> Ed25519KeyPair {
    let pair = Ed25519KeyPair::generate_pkcs8(&SystemRandom::new()).unwrap();
    Ed25519KeyPair::from_pkcs8(pair.as_ref()).unwrap()
}

type Shared = State<Arc<Mutex<Inner>>>;

impl MockIssuer {
    pub async fn start() -> MockIssuer {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let inner = Arc::new(Mutex::new(Inner {
            url: url.clone(),
            key: new_key(),
            key_id: 1,
            codes: BTreeMap::new(),
            device_claims: None,
            key_requests: 0,
            fails_next: false,
        }));
        let router = Router::new()
            .route("/.well-known/openid-configuration", get(configuration))
            .route("/keys", get(keys))
            .route("/device", post(device))
            .route("/token", post(token))
            .route("/userinfo", get(async || StatusCode::SERVICE_UNAVAILABLE))
            .with_state(inner.clone());
        let server = tokio::spawn(async { axum::serve(listener, router).await.unwrap() });
        MockIssuer { url, inner, server }
    }

    fn inner(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap()
    }

    /// Signs in a user whose browser was redirected to this URL. Returns the `code` and `state` of the callback.
    pub fn authorize(&self, address: &str, mut claims: Value) -> Value {
        let query: BTreeMap<String, String> =
            Url::parse(address).unwrap().query_pairs().into_owned().collect();
        assert!(address.starts_with(&format!("{}/authorize?", self.url)), "{address}");
        assert_eq!(query["code_challenge_method"], "S256");
        assert_eq!(query["scope"], "openid profile");
        if claims["nonce"].is_null() {
            claims["nonce"] = query["nonce"].clone().into();
        }
        let mut inner = self.inner();
        let code = format!("code-{}", inner.codes.len());
        inner.codes.insert(code.clone(), (claims, query["code_challenge"].clone()));
        json!({"code": code, "state": query["state"]})
    }

    /// Confirms the device as the user with these claims.
    pub fn confirm(&self, claims: Value) {
        self.inner().device_claims = Some(claims);
    }

    /// Makes the next token request fail with 502, as if at a proxy.
    pub fn fail_next_request(&self) {
        self.inner().fails_next = true;
    }

    pub fn replace_key(&self) {
        let mut inner = self.inner();
        (inner.key, inner.key_id) = (new_key(), inner.key_id + 1);
    }

    pub fn key_requests(&self) -> usize {
        self.inner().key_requests
    }

    pub fn stop(&self) {
        self.server.abort();
    }
}

async fn configuration(State(inner): Shared) -> Json<Value> {
    let url = inner.lock().unwrap().url.clone();
    Json(json!({
        "issuer": url,
        "authorization_endpoint": format!("{url}/authorize"),
        "token_endpoint": format!("{url}/token"),
        "jwks_uri": format!("{url}/keys"),
        "userinfo_endpoint": format!("{url}/userinfo"),
        "device_authorization_endpoint": format!("{url}/device"),
    }))
}

async fn keys(State(inner): Shared) -> Json<Value> {
    let mut inner = inner.lock().unwrap();
    inner.key_requests += 1;
    let x = URL_SAFE_NO_PAD.encode(inner.key.public_key().as_ref());
    let key = json!({"kid": inner.key_id.to_string(), "kty": "OKP", "crv": "Ed25519", "x": x});
    // A key of an unknown type must be ignored.
    Json(json!({"keys": [{"kty": "moon", "kid": 7}, key]}))
}

/// Like Entra ID and Dex, it reads the client only from the form. Like Okta, it refuses credentials in two places.
async fn device(headers: HeaderMap, body: String) -> (StatusCode, Json<Value>) {
    let has_client = body.contains(&format!("client_id=novacron&client_secret={SECRET}"));
    if !has_client || headers.contains_key("authorization") {
        return refusal("invalid_request");
    }
    let response = json!({
        "device_code": DEVICE, "user_code": "ABCD-EFGH", "verification_uri": "https://id.example/device",
        "expires_in": 60, "interval": 1,
    });
    (StatusCode::OK, Json(response))
}

async fn token(
    State(inner): Shared,
    headers: HeaderMap,
    body: String,
) -> (StatusCode, Json<Value>) {
    let form = Url::parse(&format!("http://form/?{body}")).unwrap();
    let form: BTreeMap<String, String> = form.query_pairs().into_owned().collect();
    let mut inner = inner.lock().unwrap();
    if std::mem::take(&mut inner.fails_next) {
        return (StatusCode::BAD_GATEWAY, Json(Value::Null));
    }
    if !is_client(&headers) {
        return refusal("invalid_client");
    }
    let claims = match form["grant_type"].as_str() {
        "authorization_code" => {
            let found = inner.codes.remove(&form["code"]);
            let challenge = Digest::sha256(form["code_verifier"].as_bytes());
            let challenge = URL_SAFE_NO_PAD.encode(challenge.as_bytes());
            found.filter(|(_, hash)| *hash == challenge).map(|(claims, _)| claims)
        }
        "urn:ietf:params:oauth:grant-type:device_code" if form["device_code"] == DEVICE => {
            let Some(claims) = inner.device_claims.take() else {
                return refusal("authorization_pending");
            };
            Some(claims)
        }
        _ => None,
    };
    let Some(claims) = claims else { return refusal("invalid_grant") };
    // With an access token, the client may call the userinfo endpoint, which always fails.
    let access_token = claims["access_token"].as_str().unwrap_or_default().to_owned();
    let tokens = json!({"id_token": inner.sign(claims), "access_token": access_token, "token_type": "Bearer"});
    (StatusCode::OK, Json(tokens))
}

fn refusal(error: &str) -> (StatusCode, Json<Value>) {
    (StatusCode::BAD_REQUEST, Json(json!({"error": error})))
}

fn is_client(headers: &HeaderMap) -> bool {
    let login = base64::engine::general_purpose::STANDARD.encode(format!("novacron:{SECRET}"));
    headers.get("authorization").is_some_and(|value| value == &format!("Basic {login}"))
}

impl Inner {
    fn sign(&self, claims: Value) -> String {
        let now_s = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs();
        let mut all = json!({"iss": self.url, "aud": "novacron", "iat": now_s, "exp": now_s + 60});
        all.as_object_mut().unwrap().extend(claims.as_object().unwrap().clone());
        let header = json!({"alg": "EdDSA", "kid": self.key_id.to_string()});
        let parts = [header, all].map(|part| URL_SAFE_NO_PAD.encode(part.to_string()));
        let message = parts.join(".");
        let signature = URL_SAFE_NO_PAD.encode(self.key.sign(message.as_bytes()));
        format!("{message}.{signature}")
    }
}
