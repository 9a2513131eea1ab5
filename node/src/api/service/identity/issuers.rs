//! Issuers: identity providers with which users sign in.

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use domain::{
    Revision,
    envelope::Command,
    issuer::{Issuer, IssuerCommand},
    name::Name,
};
use proto::{convert, v1, v1::issuers_server::Issuers};
use tonic::{Request, Response};

use crate::{
    api::{
        Api, Reply,
        change::{etag, not_found},
        errors::{self, Refused},
        list::{LazyRow, page},
        mask,
        visible::CallerView,
    },
    sealing::Sealer,
    sign_in,
};

fn find_issuer<'a>(view: &'a CallerView, text: &str) -> Result<&'a Issuer, Refused> {
    let state = view.full_state()?;
    let found = Name::new(text).ok().and_then(|name| state.issuers.get(&name));
    found.map(|row| &**row).ok_or_else(|| not_found("issuer", text).into())
}

/// Returns a keyed hash that replaces the secret in the request's digest.
fn secret_digest(sealer: &Sealer, secret: &str) -> String {
    URL_SAFE_NO_PAD.encode(sealer.keyed_hash(secret.as_bytes()))
}

impl Issuers for Api {
    async fn create_issuer(&self, mut request: Request<v1::CreateIssuerRequest>) -> Reply {
        let message = request.get_mut();
        let sealer = Sealer::new(&self.files.authority);
        let secret = std::mem::take(&mut message.client_secret);
        message.client_secret = secret_digest(&sealer, &secret);
        // A retry is answered without asking the provider again.
        if let Some(previous) = self.previous_response(message).await? {
            return Ok(previous);
        }
        let name = convert::name("name", &message.name).map_err(errors::rejected)?;
        let url = sign_in::discover_issuer(&message.url).await;
        let url = url.map_err(|reason| errors::rejected(convert::invalid("url", reason)))?;
        let groups_claim = match message.groups_claim.as_str() {
            "" => "groups".to_owned(),
            claim => claim.to_owned(),
        };
        self.change(request, |message, view, _| {
            let binding = Issuer::secret_context(&name);
            let seal = || sealer.seal(view.full_state()?, secret.as_bytes(), &binding);
            Ok(Command::Issuer(IssuerCommand::Create(Box::new(Issuer {
                name: name.clone(),
                url: url.clone(),
                client_id: message.client_id.clone(),
                client_secret: (!secret.is_empty()).then(seal).transpose()?,
                groups_claim: groups_claim.clone(),
                scopes: message.scopes.clone().unwrap_or_else(|| "profile".to_owned()),
                revision: Revision::ZERO,
            }))))
        })
        .await
    }

    async fn get_issuer(&self, request: Request<v1::GetIssuerRequest>) -> Reply<v1::Issuer> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        Ok(Response::new(convert::issuer::issuer(find_issuer(&view, &message.issuer)?)))
    }

    async fn list_issuers(
        &self,
        request: Request<v1::ListIssuersRequest>,
    ) -> Reply<v1::ListIssuersResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let rows = view.full_state()?.issuers.values();
        let rows = rows.map(|row| LazyRow::new(&row.name, || convert::issuer::issuer(row)));
        let (issuers, next_page_token) = page(message.page, "novacron.v1.Issuer", "", rows)?;
        let revision = view.revision();
        Ok(Response::new(v1::ListIssuersResponse { issuers, next_page_token, revision }))
    }

    async fn update_issuer(&self, mut request: Request<v1::UpdateIssuerRequest>) -> Reply {
        mask::keep_named(request.get_mut(), &["issuer"])?;
        let message = request.get_mut();
        let sealer = Sealer::new(&self.files.authority);
        let secret = message.client_secret.take();
        message.client_secret = secret.as_ref().map(|secret| secret_digest(&sealer, secret));
        self.change(request, |message, view, _| {
            let old = find_issuer(view, &message.issuer)?;
            let client_secret = match secret.as_deref() {
                None => old.client_secret.clone(),
                Some("") => None,
                Some(secret) => {
                    let binding = Issuer::secret_context(&old.name);
                    Some(sealer.seal(view.full_state()?, secret.as_bytes(), &binding)?)
                }
            };
            let new_or_old =
                |new: &Option<String>, old: &String| new.clone().unwrap_or_else(|| old.clone());
            Ok(Command::Issuer(IssuerCommand::Update(Box::new(Issuer {
                client_id: new_or_old(&message.client_id, &old.client_id),
                client_secret,
                groups_claim: new_or_old(&message.groups_claim, &old.groups_claim),
                scopes: new_or_old(&message.scopes, &old.scopes),
                revision: etag(message.etag).unwrap_or(old.revision),
                ..old.clone()
            }))))
        })
        .await
    }

    async fn delete_issuer(&self, request: Request<v1::DeleteIssuerRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let name = find_issuer(view, &message.issuer)?.name.clone();
            Ok(Command::Issuer(IssuerCommand::Delete { name }))
        })
        .await
    }
}
