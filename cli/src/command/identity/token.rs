//! Join tokens.

use anyhow::Result;
use clap::Subcommand;
use client::v1::{self, tokens_client::TokensClient};

use super::credential::ensure_secret;
use crate::{
    Session, all_pages, call, change,
    output::{Column, at, column},
    when,
};

/// Subcommands for join tokens.
#[derive(Clone, Debug, Subcommand)]
pub enum TokenVerb {
    /// Create a join token, and print the command to run on the new node. The token is shown only once.
    Create {
        /// Admit only a node with this name.
        #[arg(long, value_name = "NAME", default_value = "")]
        node: String,
        /// How long the token is valid: seconds, or with a unit as in 2h; 0 for 15 minutes.
        #[arg(long, value_name = "TIME", default_value = "0", value_parser = when::seconds)]
        ttl: u32,
    },
    /// List join tokens, without their secrets.
    List,
    /// Revoke a join token.
    Revoke {
        /// The id of the token.
        id: String,
    },
}

const COLUMNS: &[Column] = &[
    column("ID", |row| at(row, "id")),
    column("NODE", |row| at(row, "node")),
    column("STATUS", |row| at(row, "status")),
    column("EXPIRES", |row| at(row, "expiresAt")),
];

pub(crate) async fn run(session: &Session, verb: TokenVerb) -> Result<()> {
    match verb {
        TokenVerb::Create { node, ttl } => {
            let mutation = session.mutation(false).await?;
            let request = v1::CreateTokenRequest { mutation, node, ttl_seconds: ttl };
            let response = call!(session, TokensClient, create_token, request).await?;
            ensure_secret("token", &response.token)?;
            if session.output.is_structured() {
                return session.report("", response);
            }
            eprintln!("Run this on the new machine. It works only once:");
            println!("novacron join {}", response.token);
            Ok(())
        }
        TokenVerb::List => {
            let request = v1::ListTokensRequest::default();
            let (mut rows, _) = all_pages!(session, TokensClient, list_tokens, request, tokens);
            if session.output.is_table() {
                rows.sort_by_cached_key(|token| token.expires_at.parse::<jiff::Timestamp>().ok());
            }
            session.output.rows(&rows, COLUMNS)
        }
        TokenVerb::Revoke { id } => {
            let what = format!("token {id} revoked");
            let request = v1::RevokeTokenRequest { mutation: None, token: id };
            let outcome = change!(session, TokensClient, revoke_token, request).await?;
            session.finish(&what, Some(outcome)).await
        }
    }
}
