//! Sign-in at an identity provider. Each step may reach another node, so the client carries the state between steps,
//! encrypted.

use cloud::check_endpoint;
use domain::{
    issuer::Issuer,
    name::Name,
    rejected::{Reason, Rejected},
};
use http::HeaderMap;
use proto::{convert, v1};
use raft_store::View;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use tonic::{Code, Status};

use crate::{
    api::{Api, auth, caller_store::CallerIdentity, errors, secret::random_secret},
    clock::wall_ms,
    sealing::Sealer,
    sign_in::{Client, DeviceAuthorization, DevicePoll, SignInError, SignInSecrets},
};

/// Encryption contexts, which bind the state to one sign-in flow.
const BROWSER: &str = "browser";
const DEVICE: &str = "device";

/// State of the browser flow, kept in a cookie while the browser is at the provider.
#[derive(Serialize, Deserialize)]
struct PendingSignIn {
    issuer: Name,
    project: Option<Name>,
    redirect: String,
    proof: SignInSecrets,
    until_ms: u64,
}

/// State of the device flow, kept by the CLI while the user confirms the code.
#[derive(Serialize, Deserialize)]
struct PendingDeviceSignIn {
    issuer: Name,
    project: Option<Name>,
    device_code: String,
    until_ms: u64,
}

fn to_status(problem: SignInError) -> Status {
    match problem {
        SignInError::Provider(reason) => {
            let message = format!("the identity provider does not respond as expected: {reason}");
            errors::status(Code::FailedPrecondition, &message, "ISSUER_UNREACHABLE")
        }
        SignInError::Refused(reason) => errors::unauthenticated(&reason),
    }
}

/// An empty text gives `None`.
fn read_project(text: &str) -> Result<Option<Name>, Status> {
    let name = (!text.is_empty()).then(|| convert::name("project", text));
    name.transpose().map_err(errors::rejected)
}

fn expired_error() -> Status {
    errors::unauthenticated("this sign-in has expired, or was started elsewhere; sign in again")
}

impl Api {
    /// Starts the browser flow. Returns the issuer's authorization URL and the cookie's value.
    pub(super) async fn start_browser_flow(
        &self,
        message: v1::BeginSignInRequest,
    ) -> Result<(String, String), Status> {
        let origin = message.origin.trim_end_matches('/');
        let is_origin = reqwest::Url::parse(origin)
            .is_ok_and(|url| url.origin().ascii_serialization() == origin);
        if !is_origin || check_endpoint(origin).is_err() {
            let reason = "must be the page's origin, such as https://n1:7400";
            return Err(errors::rejected(convert::invalid("origin", reason)));
        }
        let project = read_project(&message.project)?;
        let (view, issuer) = self.store.issuer(&message.issuer).await?;
        let client = self.oauth_client(&view, &issuer)?;
        let [state, nonce, verifier] = std::array::from_fn(|_| random_secret());
        let proof = SignInSecrets { state, nonce, verifier };
        let redirect = format!("{origin}/signed-in");
        let url = self.sign_ins.begin(&client, &redirect, &proof).await.map_err(to_status)?;
        let until_ms = wall_ms() + auth::SIGN_IN_TIMEOUT_S * 1_000;
        let pending =
            PendingSignIn { issuer: issuer.name.clone(), project, redirect, proof, until_ms };
        Ok((url, self.seal_state(&pending, BROWSER)?))
    }

    /// Completes the browser flow and opens a session.
    pub(super) async fn finish_browser_flow(
        &self,
        headers: &HeaderMap,
        message: &v1::FinishSignInRequest,
    ) -> Result<(CallerIdentity, String), Status> {
        let pending: Option<PendingSignIn> =
            auth::sign_in_state(headers).and_then(|text| self.open_state(text, BROWSER));
        let pending = pending.filter(|pending| wall_ms() < pending.until_ms);
        let pending = pending
            .filter(|pending| pending.proof.state == message.state)
            .ok_or_else(expired_error)?;
        let (view, issuer) = self.store.issuer(pending.issuer.as_str()).await?;
        let client = self.oauth_client(&view, &issuer)?;
        let user = self.sign_ins.finish(&client, &pending.redirect, &pending.proof, &message.code);
        let user = user.await.map_err(to_status)?;
        let (caller, _) = self.store.create_user_credential(&issuer, user, pending.project).await?;
        self.store.open_session(&caller).await
    }

    /// Starts the device flow: requests a code for the user to confirm.
    pub(super) async fn start_device_flow(
        &self,
        message: v1::BeginDeviceSignInRequest,
    ) -> Result<v1::BeginDeviceSignInResponse, Status> {
        let project = read_project(&message.project)?;
        let (view, issuer) = self.store.issuer(&message.issuer).await?;
        let client = self.oauth_client(&view, &issuer)?;
        let DeviceAuthorization {
            device_code,
            user_code,
            verification_uri: url,
            verification_uri_complete: complete_url,
            expires_in: expires_in_seconds,
            interval: interval_seconds,
        } = self.sign_ins.begin_device(&client).await.map_err(to_status)?;
        let until_ms = wall_ms() + u64::from(expires_in_seconds) * 1_000;
        let pending =
            PendingDeviceSignIn { issuer: issuer.name.clone(), project, device_code, until_ms };
        Ok(v1::BeginDeviceSignInResponse {
            url,
            user_code,
            complete_url,
            interval_seconds,
            expires_in_seconds,
            ticket: self.seal_state(&pending, DEVICE)?,
        })
    }

    /// Polls the device flow, and creates a credential once the user has confirmed the code.
    pub(super) async fn poll_device_flow(
        &self,
        ticket: &str,
    ) -> Result<v1::FinishDeviceSignInResponse, Status> {
        let pending: Option<PendingDeviceSignIn> = self.open_state(ticket, DEVICE);
        let pending = pending.filter(|it| wall_ms() < it.until_ms).ok_or_else(expired_error)?;
        let (view, issuer) = self.store.issuer(pending.issuer.as_str()).await?;
        let client = self.oauth_client(&view, &issuer)?;
        let poll = self.sign_ins.poll_device(&client, &pending.device_code).await;
        let response = |status: &str, bearer, session| {
            let status = status.to_owned();
            Ok(v1::FinishDeviceSignInResponse { status, bearer, session })
        };
        match poll.map_err(to_status)? {
            DevicePoll::Pending => response("pending", String::new(), None),
            DevicePoll::SlowDown => response("slow_down", String::new(), None),
            DevicePoll::Confirmed(user) => {
                let (caller, bearer) =
                    self.store.create_user_credential(&issuer, user, pending.project).await?;
                let (credential, _) = self.store.identity_of(&caller)?;
                let session = convert::session::session(&credential, None);
                response("done", bearer, Some(session))
            }
        }
    }

    /// Returns the cluster's OAuth client at an issuer, with its secret decrypted.
    fn oauth_client<'a>(&self, view: &View, issuer: &'a Issuer) -> Result<Client<'a>, Status> {
        let locked = |reason| errors::rejected(Rejected::new(Reason::SecretsLocked, reason));
        let Some(secret) = &issuer.client_secret else {
            return Ok(Client { issuer, secret: None });
        };
        let binding = Issuer::secret_context(&issuer.name);
        let secret = Sealer::new(&self.files.authority).open(&view.state, secret, &binding);
        let secret = String::from_utf8_lossy(&secret.map_err(locked)?).into_owned();
        Ok(Client { issuer, secret: Some(secret) })
    }

    fn seal_state(&self, state: &impl Serialize, purpose: &str) -> Result<String, Status> {
        let text =
            serde_json::to_vec(state).map_err(|error| Status::internal(error.to_string()))?;
        Ok(Sealer::new(&self.files.authority).seal_token(&text, purpose))
    }

    fn open_state<T: DeserializeOwned>(&self, text: &str, purpose: &str) -> Option<T> {
        let text = Sealer::new(&self.files.authority).open_token(text, purpose)?;
        serde_json::from_slice(&text).ok()
    }
}
