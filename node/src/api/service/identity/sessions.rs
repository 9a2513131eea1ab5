//! Browser sessions, and the caller's identity.

mod sign_ins;

use domain::{
    credential::CredentialCommand,
    envelope::Command,
    rejected::{Reason, Rejected},
    session::SessionCommand,
};
use proto::{convert, v1, v1::sessions_server::Sessions};
use tonic::{Request, Response, Status, metadata::MetadataValue};

use crate::api::{Api, Reply, auth, errors};

/// Builds a response that sets a cookie.
fn with_cookie<T>(message: T, cookie: String) -> Reply<T> {
    let mut response = Response::new(message);
    let cookie = MetadataValue::try_from(cookie);
    let cookie = cookie.map_err(|error| Status::internal(error.to_string()))?;
    response.metadata_mut().insert("set-cookie", cookie);
    Ok(response)
}

impl Sessions for Api {
    async fn create_session(
        &self,
        request: Request<v1::CreateSessionRequest>,
    ) -> Reply<v1::Session> {
        // A pasted secret may end with a newline.
        let ((credential, session), secret) =
            self.store.sign_in(request.get_ref().secret.trim()).await?;
        let session = convert::session::session(&credential, session.as_deref());
        with_cookie(session, auth::session_cookie(Some(&secret)))
    }

    async fn accept_invitation(
        &self,
        request: Request<v1::AcceptInvitationRequest>,
    ) -> Reply<v1::AcceptInvitationResponse> {
        let bearer = self.store.accept_invitation(request.get_ref().invitation.trim()).await?;
        let ((credential, session), secret) = self.store.sign_in(&bearer).await?;

        let access = cli::Access {
            endpoints: self.store.endpoints(),
            fixed_endpoints: false,
            authority: self.files.authority.client_pem(),
            server_name: raft_store::identity::cluster_name(self.files.node.cluster),
            bearer: bearer.clone(),
            project: credential.scope.project().map(ToString::to_string),
        };
        let access_file = serde_json::to_string_pretty(&access)
            .map_err(|error| Status::internal(error.to_string()))?;

        let session = Some(convert::session::session(&credential, session.as_deref()));
        with_cookie(
            v1::AcceptInvitationResponse { bearer, access_file, session },
            auth::session_cookie(Some(&secret)),
        )
    }

    async fn get_session(&self, _: Request<v1::GetSessionRequest>) -> Reply<v1::Session> {
        let (credential, session) = self.store.identity()?;
        Ok(Response::new(convert::session::session(&credential, session.as_deref())))
    }

    async fn delete_session(
        &self,
        _: Request<v1::DeleteSessionRequest>,
    ) -> Reply<v1::DeleteSessionResponse> {
        let command = match (auth::caller()?.session, self.store.identity()?) {
            (Some(session), _) => Command::Session(SessionCommand::End { session }),
            (None, (row, _)) if row.login.is_some() => {
                Command::Credential(CredentialCommand::SignOut { credential: row.id })
            }
            (None, _) => {
                let message = "this request uses a credential, not a session; revoke it with `RevokeCredential`";
                return Err(errors::rejected(Rejected::new(Reason::NotFound, message)));
            }
        };
        self.store.propose(None, command).await?;
        with_cookie(v1::DeleteSessionResponse {}, auth::session_cookie(None))
    }

    async fn create_session_code(
        &self,
        _: Request<v1::CreateSessionCodeRequest>,
    ) -> Reply<v1::SessionCode> {
        let ((_, session), code) = self.store.create_sign_in_code().await?;
        let expires_at = session.map(|session| convert::format_time(session.ends_wall_ms));
        Ok(Response::new(v1::SessionCode { code, expires_at: expires_at.unwrap_or_default() }))
    }

    async fn list_sign_ins(
        &self,
        _: Request<v1::ListSignInsRequest>,
    ) -> Reply<v1::ListSignInsResponse> {
        Ok(Response::new(v1::ListSignInsResponse { issuers: self.store.issuers() }))
    }

    async fn begin_sign_in(
        &self,
        request: Request<v1::BeginSignInRequest>,
    ) -> Reply<v1::BeginSignInResponse> {
        let (url, state) = self.start_browser_flow(request.into_inner()).await?;
        with_cookie(v1::BeginSignInResponse { url }, auth::sign_in_cookie(&state))
    }

    async fn finish_sign_in(
        &self,
        request: Request<v1::FinishSignInRequest>,
    ) -> Reply<v1::Session> {
        let headers = request.metadata().clone().into_headers();
        let ((credential, session), secret) =
            self.finish_browser_flow(&headers, request.get_ref()).await?;
        let session = convert::session::session(&credential, session.as_deref());
        with_cookie(session, auth::session_cookie(Some(&secret)))
    }

    async fn begin_device_sign_in(
        &self,
        request: Request<v1::BeginDeviceSignInRequest>,
    ) -> Reply<v1::BeginDeviceSignInResponse> {
        Ok(Response::new(self.start_device_flow(request.into_inner()).await?))
    }

    async fn finish_device_sign_in(
        &self,
        request: Request<v1::FinishDeviceSignInRequest>,
    ) -> Reply<v1::FinishDeviceSignInResponse> {
        Ok(Response::new(self.poll_device_flow(&request.get_ref().ticket).await?))
    }
}
