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
        list::{Lazy, page},
        visible::Visible,
    },
    sealing::Sealer,
    sign_in,
};

fn known<'a>(seen: &'a Visible, text: &str) -> Result<&'a Issuer, Refused> {
    let state = seen.whole()?;
    let found = Name::new(text).ok().and_then(|name| state.issuers.get(&name));
    found.map(|row| &**row).ok_or_else(|| not_found("issuer", text).into())
}

/// Returns a keyed hash that replaces the secret in the request's digest.
fn mark(sealer: &Sealer, secret: &str) -> String {
    URL_SAFE_NO_PAD.encode(sealer.mark(secret.as_bytes()))
}

#[tonic::async_trait]
impl Issuers for Api {
    async fn create_issuer(&self, mut request: Request<v1::CreateIssuerRequest>) -> Reply {
        let message = request.get_mut();
        let sealer = Sealer::new(&self.files.authority);
        let secret = std::mem::take(&mut message.client_secret);
        message.client_secret = mark(&sealer, &secret);
        // A retry is answered without asking the provider again.
        if let Some(before) = self.answered_before(message).await? {
            return Ok(before);
        }
        let name = convert::name("name", &message.name).map_err(errors::rejected)?;
        let url = sign_in::name_at(&message.url).await;
        let url = url.map_err(|why| errors::rejected(convert::invalid("url", why)))?;
        let groups_claim = match message.groups_claim.as_str() {
            "" => "groups".to_owned(),
            claim => claim.to_owned(),
        };
        self.change(request, |message, seen, _| {
            let bound = Issuer::secret_of(&name);
            let seal = || sealer.seal(seen.whole()?, secret.as_bytes(), &bound);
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
        Ok(Response::new(convert::issuer::issuer(known(&view, &message.issuer)?)))
    }

    async fn list_issuers(
        &self,
        request: Request<v1::ListIssuersRequest>,
    ) -> Reply<v1::ListIssuersResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let rows = view.whole()?.issuers.values();
        let rows = rows.map(|row| Lazy::new(&row.name, || convert::issuer::issuer(row)));
        let (issuers, next_page_token) = page(message.page, "novacron.v1.Issuer", "", rows)?;
        let revision = view.revision();
        Ok(Response::new(v1::ListIssuersResponse { issuers, next_page_token, revision }))
    }

    async fn update_issuer(&self, mut request: Request<v1::UpdateIssuerRequest>) -> Reply {
        let message = request.get_mut();
        let sealer = Sealer::new(&self.files.authority);
        let secret = message.client_secret.take();
        message.client_secret = secret.as_ref().map(|secret| mark(&sealer, secret));
        self.change(request, |message, seen, _| {
            let old = known(seen, &message.issuer)?;
            let client_secret = match secret.as_deref() {
                None => old.client_secret.clone(),
                Some("") => None,
                Some(secret) => {
                    let bound = Issuer::secret_of(&old.name);
                    Some(sealer.seal(seen.whole()?, secret.as_bytes(), &bound)?)
                }
            };
            let or =
                |new: &Option<String>, old: &String| new.clone().unwrap_or_else(|| old.clone());
            Ok(Command::Issuer(IssuerCommand::Update(Box::new(Issuer {
                client_id: or(&message.client_id, &old.client_id),
                client_secret,
                groups_claim: or(&message.groups_claim, &old.groups_claim),
                scopes: or(&message.scopes, &old.scopes),
                revision: etag(message.etag).unwrap_or(old.revision),
                ..old.clone()
            }))))
        })
        .await
    }

    async fn delete_issuer(&self, request: Request<v1::DeleteIssuerRequest>) -> Reply {
        self.change(request, |message, seen, _| {
            let name = known(seen, &message.issuer)?.name.clone();
            Ok(Command::Issuer(IssuerCommand::Delete { name }))
        })
        .await
    }
}
