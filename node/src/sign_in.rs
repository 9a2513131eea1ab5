//! The OpenID Connect client: the authorization code flow for browsers, and the device flow for the CLI.
//!
//! ```text
//!  browser ─ begin ─► provider's page ─► back with a code ─ finish ──────────┐
//!                                                                            ├─► ID token ─► Person
//!  command ─ begin_device ─► the user confirms a code ◄─ finish_device ──────┘
//! ```
//!
//! Nodes never accept an ID token from the user; they fetch it from the provider.

mod configuration;
mod http;
mod signature;
#[cfg(test)]
mod tests;
mod token;

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use domain::{id::Digest, issuer::Issuer};
use reqwest::Url;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use self::{
    configuration::{AGE_MAX, AGE_MIN, Configuration, Configurations},
    http::Answer,
    token::{Claims, Expected, Refusal, check},
};

/// The cluster's OAuth client at a provider.
pub(crate) struct Client<'a> {
    pub(crate) issuer: &'a Issuer,
    /// Its client secret, if it has one.
    pub(crate) secret: Option<String>,
}

/// The random values of one browser sign-in.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Proof {
    /// Returned in the redirect; prevents CSRF.
    pub(crate) state: String,
    /// Returned in the ID token; prevents replay.
    pub(crate) nonce: String,
    /// The PKCE verifier, sent to redeem the code. Until then the provider has only its hash.
    pub(crate) verifier: String,
}

/// A user whom the provider has authenticated.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Person {
    pub(crate) subject: String,
    /// Display name: user name, email, name or subject, whichever comes first.
    pub(crate) called: String,
    pub(crate) groups: Vec<String>,
    /// SHA-256 of the ID token.
    pub(crate) token_sha256: Digest,
}

/// A device authorization response (RFC 8628).
#[derive(Debug, Deserialize)]
pub(crate) struct Device {
    pub(crate) device_code: String,
    pub(crate) user_code: String,
    pub(crate) verification_uri: String,
    #[serde(default)]
    pub(crate) verification_uri_complete: String,
    pub(crate) expires_in: u32,
    #[serde(default = "interval")]
    pub(crate) interval: u32,
}

impl Device {
    /// Parses the response. Google calls the address `verification_url`.
    fn read(mut told: Map<String, Value>) -> Result<Device, String> {
        if let Some(address) = told.remove("verification_url") {
            told.entry("verification_uri").or_insert(address);
        }
        let read = serde_json::from_value(Value::Object(told));
        read.map_err(|error| format!("sent an invalid response: {error}"))
    }
}

/// Default polling interval, seconds.
const fn interval() -> u32 {
    5
}

/// The result of polling the device flow.
#[derive(Debug)]
pub(crate) enum Confirmed {
    /// The code is not confirmed yet.
    Pending,
    /// Still pending, and the client must poll less often.
    SlowDown,
    /// This user has confirmed it.
    By(Person),
}

/// Why a sign-in failed.
#[derive(Debug)]
pub(crate) enum Problem {
    /// The provider is unreachable or its response is invalid.
    Provider(String),
    /// The provider refused, or its token was rejected.
    Refused(String),
}

#[derive(Deserialize)]
struct Tokens {
    id_token: String,
    #[serde(default)]
    access_token: String,
}

#[derive(Deserialize)]
struct Failure {
    error: String,
    #[serde(default)]
    error_description: String,
}

impl Failure {
    fn words(self) -> String {
        let Failure { error, error_description } = self;
        let text = format!("the identity provider says {error} {error_description}");
        domain::limit::clip_to(text.trim_end(), 300)
    }
}

/// Returns the issuer identifier that the provider at this URL publishes.
pub(crate) async fn name_at(url: &str) -> Result<String, String> {
    Ok(Configuration::read(url).await?.issuer)
}

/// Runs sign-in flows, and caches the providers' configurations.
#[derive(Default)]
pub(crate) struct SignIns(Configurations);

impl SignIns {
    /// Returns the authorization URL, from which the browser returns to `redirect`.
    pub(crate) async fn begin(
        &self,
        client: &Client<'_>,
        redirect: &str,
        proof: &Proof,
    ) -> Result<String, Problem> {
        let known = self.known(client).await?;
        let challenge = Digest::sha256(proof.verifier.as_bytes());
        let challenge = URL_SAFE_NO_PAD.encode(challenge.as_bytes());
        let mut url = Url::parse(&known.authorization_endpoint)
            .map_err(|error| Problem::Provider(error.to_string()))?;
        url.query_pairs_mut().extend_pairs([
            ("response_type", "code"),
            ("client_id", &client.issuer.client_id),
            ("redirect_uri", redirect),
            ("scope", &scope(client.issuer)),
            ("state", &proof.state),
            ("nonce", &proof.nonce),
            ("code_challenge", &challenge),
            ("code_challenge_method", "S256"),
        ]);
        Ok(url.into())
    }

    /// Exchanges the browser's code for an ID token, and returns its user.
    pub(crate) async fn finish(
        &self,
        client: &Client<'_>,
        redirect: &str,
        proof: &Proof,
        code: &str,
    ) -> Result<Person, Problem> {
        let known = self.known(client).await?;
        let form = [
            ("grant_type", "authorization_code"),
            ("code", code),
            ("redirect_uri", redirect),
            ("code_verifier", &proof.verifier),
        ];
        let answer = ask(&known, client, &known.token_endpoint, &form).await?;
        if !answer.is_success() {
            return Err(Problem::Refused(failure(&answer)?.words()));
        }
        self.identify(&known, client, &answer, Some(&proof.nonce)).await
    }

    /// Requests a code for the user to confirm.
    pub(crate) async fn begin_device(&self, client: &Client<'_>) -> Result<Device, Problem> {
        let known = self.known(client).await?;
        let Some(endpoint) = &known.device_authorization_endpoint else {
            let why = "the identity provider lacks the device flow, which the CLI needs; use the dashboard";
            return Err(Problem::Refused(why.to_owned()));
        };
        let answer = ask(&known, client, endpoint, &[("scope", &scope(client.issuer))]).await?;
        if !answer.is_success() {
            return Err(Problem::Refused(failure(&answer)?.words()));
        }
        answer.read().and_then(Device::read).map_err(Problem::Provider)
    }

    /// Polls whether the user has confirmed the code.
    pub(crate) async fn finish_device(
        &self,
        client: &Client<'_>,
        device_code: &str,
    ) -> Result<Confirmed, Problem> {
        let known = self.known(client).await?;
        let grant_type = "urn:ietf:params:oauth:grant-type:device_code";
        let form = [("grant_type", grant_type), ("device_code", device_code)];
        let answer = ask(&known, client, &known.token_endpoint, &form).await?;
        if answer.is_success() {
            let person = self.identify(&known, client, &answer, None).await?;
            return Ok(Confirmed::By(person));
        }
        let failure = failure(&answer)?;
        match failure.error.as_str() {
            "authorization_pending" => Ok(Confirmed::Pending),
            "slow_down" => Ok(Confirmed::SlowDown),
            _ => Err(Problem::Refused(failure.words())),
        }
    }

    async fn known(&self, client: &Client<'_>) -> Result<std::sync::Arc<Configuration>, Problem> {
        self.0.get(&client.issuer.url, AGE_MAX).await.map_err(Problem::Provider)
    }

    /// Verifies the ID token in a response, and returns its user.
    async fn identify(
        &self,
        known: &Configuration,
        client: &Client<'_>,
        answer: &Answer,
        nonce: Option<&str>,
    ) -> Result<Person, Problem> {
        let tokens: Tokens = answer.read().map_err(Problem::Provider)?;
        let Issuer { url, client_id, groups_claim, .. } = client.issuer;
        let expected = Expected { issuer: url, client_id, nonce };
        let mut checked = check(&tokens.id_token, &known.keys, &expected);
        if matches!(checked, Err(Refusal::UnknownKey)) {
            let newer = self.0.get(url, AGE_MIN).await.map_err(Problem::Provider)?;
            checked = check(&tokens.id_token, &newer.keys, &expected);
        }
        let claims = checked.map_err(|refusal| {
            let why = match refusal {
                Refusal::UnknownKey => "is signed with a key that the provider does not publish",
                Refusal::Wrong(ref why) => why,
            };
            Problem::Refused(format!("the ID token {why}"))
        })?;
        let groups = match Claims::groups(&claims.others, groups_claim) {
            Some(groups) => groups,
            None => asked_groups(known, &claims.sub, &tokens.access_token, groups_claim).await?,
        };
        let names = ["preferred_username", "email", "name"].into_iter();
        let called = names.filter_map(|name| claims.others.get(name)?.as_str()).next();
        Ok(Person {
            called: called.unwrap_or(&claims.sub).to_owned(),
            token_sha256: Digest::sha256(tokens.id_token.as_bytes()),
            groups,
            subject: claims.sub,
        })
    }
}

/// Fetches the groups from the userinfo endpoint; some providers omit them from the token.
async fn asked_groups(
    known: &Configuration,
    subject: &str,
    access_token: &str,
    claim: &str,
) -> Result<Vec<String>, Problem> {
    let Some(url) = known.userinfo_endpoint.as_ref().filter(|_| !access_token.is_empty()) else {
        return Ok(Vec::new());
    };
    let told: Map<String, Value> =
        http::get(url, Some(access_token)).await.map_err(Problem::Provider)?;
    if told.get("sub").and_then(Value::as_str) != Some(subject) {
        return Err(Problem::Provider(format!("{url} returned another user")));
    }
    Ok(Claims::groups(&told, claim).unwrap_or_default())
}

fn scope(issuer: &Issuer) -> String {
    format!("openid {}", issuer.scopes).trim_end().to_owned()
}

fn failure(answer: &Answer) -> Result<Failure, Problem> {
    answer.read().map_err(Problem::Provider)
}

/// Posts a form with the client's credentials.
async fn ask(
    known: &Configuration,
    client: &Client<'_>,
    url: &str,
    form: &[(&str, &str)],
) -> Result<Answer, Problem> {
    let id = client.issuer.client_id.as_str();
    let mut form = form.to_vec();
    let login = client.secret.as_deref().map(|secret| (id, secret));
    let login = login.filter(|_| !known.takes_secret_in_form());
    if login.is_none() {
        form.push(("client_id", id));
        form.extend(client.secret.as_deref().map(|secret| ("client_secret", secret)));
    }
    http::post(url, &form, login).await.map_err(Problem::Provider)
}
