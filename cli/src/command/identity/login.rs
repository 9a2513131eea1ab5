//! `novacron login` and `logout`: the OAuth device flow. The user confirms a code in any browser, and the new
//! credential is stored in the access file.

use std::time::Duration;

use anyhow::{Result, bail, ensure};
use clap::Args;
use client::{
    Client, Code, Error,
    v1::{self, sessions_client::SessionsClient},
};
use tokio::time::{Instant, sleep};

use crate::{Session, output::plain};

/// How to sign in.
#[derive(Args, Clone, Debug)]
pub struct Login {
    /// The issuer to sign in with. Needed only if there are several.
    issuer: Option<String>,
    /// The only project to get a role in. Default: the whole cluster or, if you have no role in it, your project.
    #[arg(short, long, value_name = "NAME", default_value = "", hide_default_value = true)]
    project: String,
}

/// Added to the polling interval on `slow_down` (RFC 8628).
const SLOW_DOWN_STEP: Duration = Duration::from_secs(5);

/// Calls a method of the sessions service.
macro_rules! query {
    ($client:expr, $method:ident, $request:expr) => {
        $client.call($request, async |channel, request| {
            SessionsClient::new(channel).$method(request).await
        })
    };
}

pub(crate) async fn login(session: &Session, login: Login) -> Result<()> {
    ensure_replaceable(session).await?;
    // Sign in without a credential: the one in the file may have expired.
    let client = session.client.on_behalf_of("", None)?;
    let issuer = choose_issuer(&client, login.issuer).await?;
    let begin = v1::BeginDeviceSignInRequest { issuer, project: login.project };
    let sign_in = query!(client, begin_device_sign_in, begin).await?;
    let (url, code) = (plain(&sign_in.url), plain(&sign_in.user_code));
    eprintln!("To sign in, open {url} in a browser and enter the code {code}");
    if !sign_in.complete_url.is_empty() {
        eprintln!("or open {}", plain(&sign_in.complete_url));
    }
    eprintln!("Confirm it only if you have started this command yourself.");
    let (bearer, signed_in) = await_confirmation(&client, sign_in).await?;
    let project = Some(signed_in.project.clone()).filter(|project| !project.is_empty());
    session.access.replace_bearer(&bearer, project)?;
    let scope = match signed_in.project.as_str() {
        "" => "the whole cluster".to_owned(),
        project => format!("project {project}"),
    };
    let text = format!(
        "signed in as {}, with the role {} in {scope}, until {}",
        signed_in.credential, signed_in.role, signed_in.expires_at
    );
    session.report(&text, signed_in)
}

/// Refuses to overwrite a valid credential that did not come from a sign-in: its secret was shown only once.
async fn ensure_replaceable(session: &Session) -> Result<()> {
    if session.access.read()?.bearer.is_empty() {
        return Ok(());
    }
    match query!(session.client, get_session, v1::GetSessionRequest {}).await {
        Ok(current) => ensure!(
            !current.issuer.is_empty(),
            "the access file has the credential {}, which signing in would overwrite; use another one: `novacron issuer access \
             people.json`, then `novacron context add NAME people.json`",
            current.credential
        ),
        Err(Error::Refused(status)) if status.code() == Code::Unauthenticated => {}
        Err(error) => return Err(error.into()),
    }
    Ok(())
}

async fn choose_issuer(client: &Client, given: Option<String>) -> Result<String> {
    if let Some(given) = given {
        return Ok(given);
    }
    let issuers = query!(client, list_sign_ins, v1::ListSignInsRequest {}).await?.issuers;
    match issuers.as_slice() {
        [] => bail!(
            "nobody can sign in to this cluster yet; an admin adds an issuer with `novacron issuer create`"
        ),
        [one] => Ok(one.clone()),
        several => {
            bail!("choose an issuer: `novacron login NAME` with one of {}", several.join(", "))
        }
    }
}

/// Polls until the user has confirmed the code. The interval doubles while the issuer is unreachable.
async fn await_confirmation(
    client: &Client,
    sign_in: v1::BeginDeviceSignInResponse,
) -> Result<(String, v1::Session)> {
    let deadline = Instant::now() + Duration::from_secs(sign_in.expires_in_seconds.into());
    let mut interval = Duration::from_secs(sign_in.interval_seconds.max(1).into());
    let mut last_error = None;
    while Instant::now() + interval < deadline {
        sleep(interval).await;
        let request = v1::FinishDeviceSignInRequest { ticket: sign_in.ticket.clone() };
        let response = match query!(client, finish_device_sign_in, request).await {
            Err(error) if error.reason() == "ISSUER_UNREACHABLE" => {
                interval *= 2;
                last_error = Some(error);
                continue;
            }
            response => response?,
        };
        last_error = None;
        match response.status.as_str() {
            "slow_down" => interval += SLOW_DOWN_STEP,
            "done" => return Ok((response.bearer, response.session.unwrap_or_default())),
            _ => {}
        }
    }
    if let Some(error) = last_error {
        return Err(error.into());
    }
    bail!("the code was not entered in time; run `novacron login` again")
}

pub(crate) async fn logout(session: &Session) -> Result<()> {
    ensure!(!session.access.read()?.bearer.is_empty(), "you are not signed in");
    query!(session.client, delete_session, v1::DeleteSessionRequest {}).await?;
    session.access.replace_bearer("", None)?;
    session.report("signed out", v1::DeleteSessionResponse {})
}
