//! Join tokens.

use domain::{
    envelope::Command,
    id::{Digest, TokenId},
    token::TokenCommand,
};
use proto::{convert, v1, v1::tokens_server::Tokens};
use raft_store::identity;
use tonic::{Request, Response, Status};

use crate::{
    api::{
        Api, Reply,
        change::new_id,
        errors,
        list::{LazyRow, page},
        secret::{JoinSecret, random_secret},
    },
    clock::wall_ms,
};

const TOKEN_TTL_DEFAULT_S: u32 = 15 * 60;
const TOKEN_TTL_MAX_S: u32 = 24 * 3600;

impl Tokens for Api {
    async fn create_token(
        &self,
        request: Request<v1::CreateTokenRequest>,
    ) -> Reply<v1::CreateTokenResponse> {
        let message = request.get_ref();
        let node = match message.node.as_str() {
            "" => None,
            name => Some(convert::name("node", name).map_err(errors::rejected)?),
        };
        let ttl_s = match message.ttl_seconds {
            0 => TOKEN_TTL_DEFAULT_S,
            seconds if seconds <= TOKEN_TTL_MAX_S => seconds,
            _ => {
                let message = format!("must be at most {TOKEN_TTL_MAX_S}");
                return Err(errors::rejected(convert::invalid("ttl_seconds", message)));
            }
        };
        let (id, secret): (TokenId, _) = (new_id(), random_secret());
        let expires_wall_ms = wall_ms() + u64::from(ttl_s) * 1_000;
        let created = self.change(request, |_, _, _| {
            Ok(Command::Token(TokenCommand::Create {
                token: id,
                secret_sha256: Digest::sha256(secret.as_bytes()),
                node: node.clone(),
                expires_wall_ms,
            }))
        });
        let outcome = created.await?.into_inner();
        let is_new = outcome.object == id.to_string();
        let token = if is_new { self.join_secret(secret)? } else { String::new() };
        Ok(Response::new(v1::CreateTokenResponse { outcome: Some(outcome), token }))
    }

    async fn list_tokens(
        &self,
        request: Request<v1::ListTokensRequest>,
    ) -> Reply<v1::ListTokensResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let (rows, now) = (view.full_state()?.tokens.values(), wall_ms());
        let rows = rows.map(|row| LazyRow::new(row.id, move || convert::token::token(row, now)));
        let (tokens, next_page_token) = page(message.page, "novacron.v1.Token", "", rows)?;
        let revision = view.revision();
        Ok(Response::new(v1::ListTokensResponse { tokens, next_page_token, revision }))
    }

    async fn revoke_token(&self, request: Request<v1::RevokeTokenRequest>) -> Reply {
        let token: TokenId =
            convert::id("token", &request.get_ref().token).map_err(errors::rejected)?;
        self.change(request, |_, _, _| Ok(Command::Token(TokenCommand::Revoke { token }))).await
    }
}

impl Api {
    /// Formats the token for `novacron join`, with the API addresses of all nodes.
    fn join_secret(&self, secret: String) -> Result<String, Status> {
        let ca_pin = identity::pin(self.files.authority.keys().current.certificate_pem())
            .map_err(|error| Status::internal(error.to_string()))?;
        let view = self.store.latest()?;
        let addresses = view
            .nodes()
            .filter(|node| !view.is_node_asleep(node.id))
            .map(|node| node.api_address.clone());
        Ok(JoinSecret { ca_pin, addresses: addresses.collect(), secret }.to_string())
    }
}
