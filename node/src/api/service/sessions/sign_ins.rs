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
    api::{Api, auth, errors, gate::Own, secret::fresh_secret},
    clock::wall_ms,
    sealing::Sealer,
    sign_in::{Client, Confirmed, Device, Problem, Proof},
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
    proof: Proof,
    until_ms: u64,
}

/// State of the device flow, kept by the CLI while the user confirms the code.
#[derive(Serialize, Deserialize)]
struct Waiting {
    issuer: Name,
    project: Option<Name>,
    device_code: String,
    until_ms: u64,
}

fn refused(problem: Problem) -> Status {
    match problem {
        Problem::Provider(why) => {
            let message = format!("the identity provider does not respond as expected: {why}");
            errors::status(Code::FailedPrecondition, &message, "ISSUER_UNREACHABLE")
        }
        Problem::Refused(why) => errors::unauthenticated(&why),
    }
}

/// An empty text gives `None`.
fn read_project(text: &str) -> Result<Option<Name>, Status> {
    let name = (!text.is_empty()).then(|| convert::name("project", text));
    name.transpose().map_err(errors::rejected)
}

fn expired() -> Status {
    errors::unauthenticated("this sign-in has expired, or was started elsewhere; sign in again")
}

impl Api {
    /// Starts the browser flow. Returns the issuer's authorization URL and the cookie's value.
    pub(super) async fn send_away(
        &self,
        message: v1::BeginSignInRequest,
    ) -> Result<(String, String), Status> {
        let origin = message.origin.trim_end_matches('/');
        let is_origin = reqwest::Url::parse(origin)
            .is_ok_and(|url| url.origin().ascii_serialization() == origin);
        if !is_origin || check_endpoint(origin).is_err() {
            let why = "must be the page's origin, such as https://n1:7400";
            return Err(errors::rejected(convert::invalid("origin", why)));
        }
        let project = read_project(&message.project)?;
        let (view, issuer) = self.gate.issuer(&message.issuer).await?;
        let client = self.client(&view, &issuer)?;
        let [state, nonce, verifier] = std::array::from_fn(|_| fresh_secret());
        let proof = Proof { state, nonce, verifier };
        let redirect = format!("{origin}/signed-in");
        let url = self.sign_ins.begin(&client, &redirect, &proof).await.map_err(refused)?;
        let until_ms = wall_ms() + auth::AWAY_S * 1_000;
        let away =
            PendingSignIn { issuer: issuer.name.clone(), project, redirect, proof, until_ms };
        Ok((url, self.lend(&away, BROWSER)?))
    }

    /// Completes the browser flow and opens a session.
    pub(super) async fn take_back(
        &self,
        headers: &HeaderMap,
        message: &v1::FinishSignInRequest,
    ) -> Result<(Own, String), Status> {
        let away: Option<PendingSignIn> =
            auth::away(headers).and_then(|text| self.lent(text, BROWSER));
        let away = away.filter(|away| wall_ms() < away.until_ms);
        let away = away.filter(|away| away.proof.state == message.state).ok_or_else(expired)?;
        let (view, issuer) = self.gate.issuer(away.issuer.as_str()).await?;
        let client = self.client(&view, &issuer)?;
        let person = self.sign_ins.finish(&client, &away.redirect, &away.proof, &message.code);
        let person = person.await.map_err(refused)?;
        let (caller, _) = self.gate.admit(&issuer, person, away.project).await?;
        self.gate.open_session(&caller).await
    }

    /// Starts the device flow: requests a code for the user to confirm.
    pub(super) async fn make_code(
        &self,
        message: v1::BeginDeviceSignInRequest,
    ) -> Result<v1::BeginDeviceSignInResponse, Status> {
        let project = read_project(&message.project)?;
        let (view, issuer) = self.gate.issuer(&message.issuer).await?;
        let client = self.client(&view, &issuer)?;
        let Device {
            device_code,
            user_code,
            verification_uri: url,
            verification_uri_complete: complete_url,
            expires_in: expires_in_seconds,
            interval: interval_seconds,
        } = self.sign_ins.begin_device(&client).await.map_err(refused)?;
        let until_ms = wall_ms() + u64::from(expires_in_seconds) * 1_000;
        let waiting = Waiting { issuer: issuer.name.clone(), project, device_code, until_ms };
        Ok(v1::BeginDeviceSignInResponse {
            url,
            user_code,
            complete_url,
            interval_seconds,
            expires_in_seconds,
            ticket: self.lend(&waiting, DEVICE)?,
        })
    }

    /// Polls the device flow, and creates a credential once the user has confirmed the code.
    pub(super) async fn look_at_code(
        &self,
        ticket: &str,
    ) -> Result<v1::FinishDeviceSignInResponse, Status> {
        let waiting: Option<Waiting> = self.lent(ticket, DEVICE);
        let waiting = waiting.filter(|it| wall_ms() < it.until_ms).ok_or_else(expired)?;
        let (view, issuer) = self.gate.issuer(waiting.issuer.as_str()).await?;
        let client = self.client(&view, &issuer)?;
        let confirmed = self.sign_ins.finish_device(&client, &waiting.device_code).await;
        let answer = |status: &str, bearer, session| {
            let status = status.to_owned();
            Ok(v1::FinishDeviceSignInResponse { status, bearer, session })
        };
        match confirmed.map_err(refused)? {
            Confirmed::Pending => answer("pending", String::new(), None),
            Confirmed::SlowDown => answer("slow_down", String::new(), None),
            Confirmed::By(person) => {
                let (caller, bearer) = self.gate.admit(&issuer, person, waiting.project).await?;
                let (credential, _) = self.gate.own_of(&caller)?;
                let session = convert::session::session(&credential, None);
                answer("done", bearer, Some(session))
            }
        }
    }

    /// Returns the cluster's OAuth client at an issuer, with its secret decrypted.
    fn client<'a>(&self, view: &View, issuer: &'a Issuer) -> Result<Client<'a>, Status> {
        let locked = |why| errors::rejected(Rejected::new(Reason::SecretsLocked, why));
        let Some(secret) = &issuer.client_secret else {
            return Ok(Client { issuer, secret: None });
        };
        let bound = Issuer::secret_of(&issuer.name);
        let secret = Sealer::new(&self.files.authority).open(&view.state, secret, &bound);
        let secret = String::from_utf8_lossy(&secret.map_err(locked)?).into_owned();
        Ok(Client { issuer, secret: Some(secret) })
    }

    fn lend(&self, what: &impl Serialize, purpose: &str) -> Result<String, Status> {
        let text = serde_json::to_vec(what).map_err(|error| Status::internal(error.to_string()))?;
        Ok(Sealer::new(&self.files.authority).lend(&text, purpose))
    }

    fn lent<T: DeserializeOwned>(&self, text: &str, purpose: &str) -> Option<T> {
        let text = Sealer::new(&self.files.authority).take_back(text, purpose)?;
        serde_json::from_slice(&text).ok()
    }
}
