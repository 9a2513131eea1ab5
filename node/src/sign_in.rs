//! The OpenID Connect client: the authorization code flow for browsers, and the device flow for the CLI.
//!
//! ```text
//!  browser ─ begin ─► provider's page ─► back with a code ─ finish ──────────┐
//!                                                                            ├─► ID token ─► User
//!  CLI ───── begin_device ─► the user confirms a code ◄─── polling ──────────┘
//! ```
//!
//! Nodes never accept an ID token from the user; they fetch it from the provider.

mod configuration;
mod groups;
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

pub(crate) use self::groups::Groups;
use self::{
    configuration::{CACHE_TTL, Configuration, ConfigurationCache, REFETCH_AGE_MIN},
    http::JsonResponse,
    token::{ExpectedClaims, TokenError, verify_token},
};

/// The cluster's OAuth client at a provider.
pub(crate) struct Client<'a> {
    pub(crate) issuer: &'a Issuer,
    /// Its client secret, if it has one.
    pub(crate) secret: Option<String>,
}

/// The random values of one browser sign-in.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct SignInSecrets {
    /// Returned in the redirect; prevents CSRF.
    pub(crate) state: String,
    /// Returned in the ID token; prevents replay.
    pub(crate) nonce: String,
    /// The PKCE verifier, sent to redeem the code. Until then the provider has only its hash.
    pub(crate) verifier: String,
}

/// A user whom the provider has authenticated.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct User {
    pub(crate) subject: String,
    /// Display name: user name, email, name or subject, whichever comes first.
    pub(crate) display_name: String,
    pub(crate) groups: Groups,
    /// SHA-256 of the ID token.
    pub(crate) token_sha256: Digest,
}

/// A device authorization response (RFC 8628).
#[derive(Debug, Deserialize)]
pub(crate) struct DeviceAuthorization {
    pub(crate) device_code: String,
    pub(crate) user_code: String,
    pub(crate) verification_uri: String,
    #[serde(default)]
    pub(crate) verification_uri_complete: String,
    pub(crate) expires_in: u32,
    #[serde(default = "interval")]
    pub(crate) interval: u32,
}

impl DeviceAuthorization {
    /// Parses the response. Google calls the address `verification_url`.
    fn read(mut fields: Map<String, Value>) -> Result<DeviceAuthorization, String> {
        if let Some(address) = fields.remove("verification_url") {
            fields.entry("verification_uri").or_insert(address);
        }
        let read = serde_json::from_value(Value::Object(fields));
        read.map_err(|error| format!("sent an invalid response: {error}"))
    }
}

/// Default polling interval, seconds.
const fn interval() -> u32 {
    5
}

/// The result of polling the device flow.
#[derive(Debug)]
pub(crate) enum DevicePoll {
    /// The code is not confirmed yet.
    Pending,
    /// Still pending, and the client must poll less often.
    SlowDown,
    /// This user has confirmed it.
    Confirmed(User),
}

/// Why a sign-in failed.
#[derive(Debug)]
pub(crate) enum SignInError {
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
struct ErrorResponse {
    error: String,
    #[serde(default)]
    error_description: String,
}

impl ErrorResponse {
    fn message(self) -> String {
        let ErrorResponse { error, error_description } = self;
        let text = format!("the identity provider says {error} {error_description}");
        domain::limit::truncate_to(text.trim_end(), 300)
    }
}

/// Returns the issuer identifier that the provider at this URL publishes.
pub(crate) async fn discover_issuer(url: &str) -> Result<String, String> {
    Ok(Configuration::fetch(url).await?.issuer)
}

/// Runs sign-in flows, and caches the providers' configurations.
#[derive(Default)]
pub(crate) struct SignInFlows(ConfigurationCache);

impl SignInFlows {
    /// Returns the authorization URL, from which the browser returns to `redirect`.
    pub(crate) async fn begin(
        &self,
        client: &Client<'_>,
        redirect: &str,
        secrets: &SignInSecrets,
    ) -> Result<String, SignInError> {
        let configuration = self.configuration(client).await?;
        let challenge = Digest::sha256(secrets.verifier.as_bytes());
        let challenge = URL_SAFE_NO_PAD.encode(challenge.as_bytes());
        let mut url = Url::parse(&configuration.authorization_endpoint)
            .map_err(|error| SignInError::Provider(error.to_string()))?;
        url.query_pairs_mut().extend_pairs([
            ("response_type", "code"),
            ("client_id", &client.issuer.client_id),
            ("redirect_uri", redirect),
            ("scope", &scope(client.issuer)),
            ("state", &secrets.state),
            ("nonce", &secrets.nonce),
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
        secrets: &SignInSecrets,
        code: &str,
    ) -> Result<User, SignInError> {
        let configuration = self.configuration(client).await?;
        let form = [
            ("grant_type", "authorization_code"),
            ("code", code),
            ("redirect_uri", redirect),
            ("code_verifier", &secrets.verifier),
        ];
        let url = &configuration.token_endpoint;
        let response = post_form(&configuration, client, url, &form, ClientAuth::Basic).await?;
        if !response.is_success() {
            return Err(SignInError::Refused(failure(&response)?.message()));
        }
        self.identify(&configuration, client, &response, Some(&secrets.nonce)).await
    }

    /// Requests a code for the user to confirm.
    pub(crate) async fn begin_device(
        &self,
        client: &Client<'_>,
    ) -> Result<DeviceAuthorization, SignInError> {
        let configuration = self.configuration(client).await?;
        let Some(endpoint) = &configuration.device_authorization_endpoint else {
            let reason = "the identity provider lacks the device flow, which the CLI needs; use the dashboard";
            return Err(SignInError::Refused(reason.to_owned()));
        };
        let scope = scope(client.issuer);
        // Entra ID and Dex read the client only from the form.
        let (form, order) = ([("scope", scope.as_str())], [ClientAuth::Form, ClientAuth::Basic]);
        let response = post_device_form(&configuration, client, endpoint, &form, order).await?;
        if !response.is_success() {
            return Err(SignInError::Refused(failure(&response)?.message()));
        }
        response.read().and_then(DeviceAuthorization::read).map_err(SignInError::Provider)
    }

    /// Polls whether the user has confirmed the code.
    pub(crate) async fn poll_device(
        &self,
        client: &Client<'_>,
        device_code: &str,
    ) -> Result<DevicePoll, SignInError> {
        let configuration = self.configuration(client).await?;
        let grant_type = "urn:ietf:params:oauth:grant-type:device_code";
        let form = [("grant_type", grant_type), ("device_code", device_code)];
        let (url, order) = (&configuration.token_endpoint, [ClientAuth::Basic, ClientAuth::Form]);
        let response = post_device_form(&configuration, client, url, &form, order).await?;
        if response.is_success() {
            let user = self.identify(&configuration, client, &response, None).await?;
            return Ok(DevicePoll::Confirmed(user));
        }
        let failure = failure(&response)?;
        match failure.error.as_str() {
            "authorization_pending" => Ok(DevicePoll::Pending),
            "slow_down" => Ok(DevicePoll::SlowDown),
            _ => Err(SignInError::Refused(failure.message())),
        }
    }

    async fn configuration(
        &self,
        client: &Client<'_>,
    ) -> Result<std::sync::Arc<Configuration>, SignInError> {
        self.0.get(&client.issuer.url, CACHE_TTL).await.map_err(SignInError::Provider)
    }

    /// Verifies the ID token in a response, and returns its user.
    async fn identify(
        &self,
        configuration: &Configuration,
        client: &Client<'_>,
        response: &JsonResponse,
        nonce: Option<&str>,
    ) -> Result<User, SignInError> {
        let tokens: Tokens = response.read().map_err(SignInError::Provider)?;
        let Issuer { url, client_id, groups_claim, .. } = client.issuer;
        let expected = ExpectedClaims { issuer: url, client_id, nonce };
        let mut checked = verify_token(&tokens.id_token, &configuration.keys, &expected);
        if matches!(checked, Err(TokenError::UnknownKey)) {
            let newer = self.0.get(url, REFETCH_AGE_MIN).await.map_err(SignInError::Provider)?;
            checked = verify_token(&tokens.id_token, &newer.keys, &expected);
        }
        let claims = checked.map_err(|refusal| {
            let reason = match refusal {
                TokenError::UnknownKey => "is signed with a key that the provider does not publish",
                TokenError::Invalid(ref reason) => reason,
            };
            SignInError::Refused(format!("the ID token {reason}"))
        })?;
        let groups = Groups::of(configuration, &claims, &tokens.access_token, groups_claim).await?;
        let names = ["preferred_username", "email", "name"].into_iter();
        let display_name = names.filter_map(|name| claims.other_claims.get(name)?.as_str()).next();
        Ok(User {
            display_name: display_name.unwrap_or(&claims.sub).to_owned(),
            token_sha256: Digest::sha256(tokens.id_token.as_bytes()),
            groups,
            subject: claims.sub,
        })
    }
}

fn scope(issuer: &Issuer) -> String {
    format!("openid {}", issuer.scopes).trim_end().to_owned()
}

fn failure(response: &JsonResponse) -> Result<ErrorResponse, SignInError> {
    response.read().map_err(SignInError::Provider)
}

/// How the client's credentials are sent. Okta and Authelia refuse a request that has them in both places.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ClientAuth {
    Basic,
    Form,
}

/// Posts a form with the client's credentials: in the form, unless there is a secret and both `auth` and the provider
/// allow basic authentication.
async fn post_form(
    configuration: &Configuration,
    client: &Client<'_>,
    url: &str,
    form: &[(&str, &str)],
    auth: ClientAuth,
) -> Result<JsonResponse, SignInError> {
    let id = client.issuer.client_id.as_str();
    let mut form = form.to_vec();
    let login = client.secret.as_deref().map(|secret| (id, secret));
    let login =
        login.filter(|_| auth == ClientAuth::Basic && !configuration.takes_secret_in_form());
    if login.is_none() {
        form.push(("client_id", id));
        form.extend(client.secret.as_deref().map(|secret| ("client_secret", secret)));
    }
    http::post(url, &form, login).await.map_err(SignInError::Provider)
}

/// Posts a form of the device flow. If the provider refuses the client, tries the second way to send its credentials:
/// discovery lists the ways of the provider, not the one of this client and endpoint.
async fn post_device_form(
    configuration: &Configuration,
    client: &Client<'_>,
    url: &str,
    form: &[(&str, &str)],
    [first, second]: [ClientAuth; 2],
) -> Result<JsonResponse, SignInError> {
    let refuses_client = |response: &JsonResponse| {
        let errors = ["invalid_client", "invalid_request", "unauthorized_client"];
        failure(response).is_ok_and(|failure| errors.contains(&failure.error.as_str()))
    };
    let response = post_form(configuration, client, url, form, first).await?;
    let has_choice = client.secret.is_some() && !configuration.takes_secret_in_form();
    if !(has_choice && refuses_client(&response)) {
        return Ok(response);
    }
    let retried = post_form(configuration, client, url, form, second).await?;
    // If both are refused, the form's refusal names the cause: the other may only miss the `client_id`.
    Ok(if first == ClientAuth::Form && refuses_client(&retried) { response } else { retried })
}
