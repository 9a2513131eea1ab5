//! Credentials of users and service accounts.

use domain::{
    credential::{CredentialCommand, Emergency},
    envelope::Command,
    id::{CredentialId, Digest},
    principal::Role,
};
use proto::{Method, convert, v1, v1::credentials_server::Credentials};
use tonic::{Request, Response};

use crate::{
    api::{
        Api, Reply,
        caller_store::credential_name,
        change::new_id,
        errors,
        list::{LazyRow, page},
        secret::{format_bearer, format_invitation, random_secret},
    },
    clock::wall_ms,
    emergency,
};

const CREDENTIAL_TTL_DEFAULT_S: u32 = 90 * 24 * 3600;

impl Credentials for Api {
    async fn create_credential(
        &self,
        request: Request<v1::CreateCredentialRequest>,
    ) -> Reply<v1::CreateCredentialResponse> {
        let message = request.get_ref();
        let name = convert::name("name", &message.name).map_err(errors::rejected)?;
        let rights =
            convert::credential::read_rights(&message.role, &message.only, &message.labels);
        let (role, only) = rights.map_err(errors::rejected)?;
        let ttl_s = match message.ttl_seconds {
            0 => CREDENTIAL_TTL_DEFAULT_S,
            seconds => seconds,
        };
        let (id, secret): (CredentialId, _) = (new_id(), random_secret());
        let expires_wall_ms =
            if message.replaces_initial { 0 } else { wall_ms() + u64::from(ttl_s) * 1_000 };
        let may_replace = message.replaces_initial
            && role == Role::Admin
            && only.is_none()
            && message.project.is_empty()
            && message.ttl_seconds == 0
            && !message.invite
            && self.store.identity()?.0.is_initial();

        let is_invitation = message.invite;
        let created = self.change(request, |message, view, _| {
            if message.replaces_initial && !may_replace {
                let rule = "needs the credential of `novacron init`, the role admin, and no project, limit or expiry";
                return Err(convert::invalid("replaces_initial", rule));
            }

            let project = if may_replace { convert::WHOLE_CLUSTER } else { &message.project };
            Ok(Command::Credential(CredentialCommand::Create {
                credential: id,
                name: name.clone(),
                role,
                only: only.clone(),
                scope: view.chosen_scope(project)?,
                secret_sha256: Digest::sha256(secret.as_bytes()),
                expires_wall_ms,
                is_invitation: message.invite,
            }))
        });
        let outcome = created.await?.into_inner();
        // A retry returns the first request's credential, whose secret is no longer known.
        let is_new = outcome.object == id.to_string();
        let mut response =
            v1::CreateCredentialResponse { outcome: Some(outcome), ..Default::default() };

        if is_new && is_invitation {
            let view = self.store.latest()?;
            let address = view.node(self.store.node()).map_or("", |node| &node.api_address);
            response.link =
                format!("https://{address}/#invitation={}", format_invitation(id, &secret));
        } else if is_new {
            response.bearer = format_bearer(id, &secret);
        }
        Ok(Response::new(response))
    }

    async fn create_emergency_credential(
        &self,
        request: Request<v1::CreateEmergencyCredentialRequest>,
    ) -> Reply<v1::CreateCredentialResponse> {
        let reason = emergency::reason(&self.files.authority, &request.get_ref().proof);
        let reason = reason.map_err(errors::unauthenticated)?;
        let (credential, secret): (CredentialId, _) = (new_id(), random_secret());
        let name = credential_name("emergency", credential)?;
        let secret_sha256 = Digest::sha256(secret.as_bytes());
        tracing::warn!(reason, %credential, "emergency access was requested");
        let emergency = Emergency { credential, name, reason, secret_sha256 };
        let outcome =
            self.store.propose_as_node(CredentialCommand::Emergency(Box::new(emergency))).await?;
        let (outcome, bearer) = (Some(outcome.into()), format_bearer(credential, &secret));
        Ok(Response::new(v1::CreateCredentialResponse { outcome, bearer, link: String::new() }))
    }

    async fn check_credential(
        &self,
        request: Request<v1::CheckCredentialRequest>,
    ) -> Reply<v1::CheckCredentialResponse> {
        let (view, message) = (self.view(None).await?, request.into_inner());
        let row = view.credential(&message.project, &message.credential)?;
        let unknown = || convert::invalid("call", "is not a call; name one such as Vms/RebootVm");
        let method = Method::named(&message.call).ok_or_else(unknown).map_err(errors::rejected)?;
        let vm = match message.vm.split_once('/') {
            _ if message.vm.is_empty() => None,
            Some((project, name)) => Some(view.vm(project, name)?),
            None => Some(view.vm(row.scope.project().map_or("", |it| it.as_str()), &message.vm)?),
        };
        let verdict = view.check_credential(row, method, vm);
        let (allowed, reason) = (verdict.is_ok(), verdict.unwrap_or_else(|reason| reason));
        Ok(Response::new(v1::CheckCredentialResponse { allowed, reason }))
    }

    async fn get_credential(
        &self,
        request: Request<v1::GetCredentialRequest>,
    ) -> Reply<v1::Credential> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let row = view.credential(&message.project, &message.credential)?;
        Ok(Response::new(convert::credential::credential(row)))
    }

    async fn list_credentials(
        &self,
        request: Request<v1::ListCredentialsRequest>,
    ) -> Reply<v1::ListCredentialsResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let rows = view
            .credentials()
            .map(|row| LazyRow::new(row.id, || convert::credential::credential(row)));
        let (credentials, next_page_token) =
            page(message.page, "novacron.v1.Credential", "", rows)?;
        let revision = view.revision();
        Ok(Response::new(v1::ListCredentialsResponse { credentials, next_page_token, revision }))
    }

    async fn revoke_credential(&self, request: Request<v1::RevokeCredentialRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let row = view.credential(&message.project, &message.credential)?;
            Ok(Command::Credential(CredentialCommand::Revoke { credential: row.id }))
        })
        .await
    }
}
