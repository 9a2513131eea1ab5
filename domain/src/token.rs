//! Join tokens: short-lived, single-use secrets with which a machine becomes a node.

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Revision, State,
    id::{Digest, NodeId, TokenId},
    limit,
    name::Name,
    rejected::{Reason, Rejected},
    resource::{Facts, ResourceCommand},
    table::Resource,
};

/// A join token. Only the hash of its secret is kept.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct JoinToken {
    /// Minted by the proposer.
    pub id: TokenId,
    /// SHA-256 of its secret.
    pub secret_sha256: Digest,
    /// The one node name it admits, if it is scoped to one.
    #[serde(default)]
    pub node: Option<Name>,
    /// Expiry: wall time, Unix milliseconds.
    pub expires_wall_ms: u64,
    /// The node that used it.
    #[serde(default)]
    pub used_by: Option<NodeId>,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// A command about a join token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum TokenCommand {
    /// Create a token. Its secret never enters the log.
    Create {
        /// The new token's id.
        token: TokenId,
        /// SHA-256 of its secret.
        secret_sha256: Digest,
        /// The one node name it admits.
        node: Option<Name>,
        /// Expiry: wall time, Unix milliseconds.
        expires_wall_ms: u64,
    },
    /// Revoke a token.
    Revoke {
        /// The token.
        token: TokenId,
    },
}

impl Resource for JoinToken {
    type Key = TokenId;
    const KIND: &'static str = "token";

    fn key(&self) -> TokenId {
        self.id
    }
    fn name(&self) -> &str {
        self.node.as_ref().map_or("", Name::as_str)
    }
    fn project(&self) -> Option<&Name> {
        None
    }
    fn text_bytes(&self) -> usize {
        0
    }
}

impl ResourceCommand for TokenCommand {
    fn facts(&self) -> Facts {
        match self {
            TokenCommand::Create { .. } => Facts::ADMIN.grows(),
            TokenCommand::Revoke { .. } => Facts::ADMIN,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        match self {
            TokenCommand::Create { token, secret_sha256, node, expires_wall_ms } => {
                sweep(draft);
                draft.ensure_below_limit(
                    "join tokens",
                    draft.state().tokens.len(),
                    limit::TOKENS_MAX,
                )?;
                draft.put(JoinToken {
                    id: token,
                    secret_sha256,
                    node,
                    expires_wall_ms,
                    used_by: None,
                    revision: Revision::ZERO,
                });
                draft.reply_object(JoinToken::KIND, token);
            }
            TokenCommand::Revoke { token } => {
                if !draft.state().tokens.contains_key(&token) {
                    return Err(Rejected::not_found(JoinToken::KIND, token));
                }
                draft.delete::<JoinToken>(token);
                draft.reply_object(JoinToken::KIND, token);
            }
        }
        Ok(())
    }
}

/// Marks a token as used by a node.
pub(crate) fn mark_used(draft: &mut Draft, id: TokenId, by: NodeId) {
    if let Some(token) = draft.state().tokens.get(&id) {
        let token = JoinToken { used_by: Some(by), ..JoinToken::clone(token) };
        draft.put(token);
    }
}

/// Deletes tokens that expired more than a day ago. Until then a failed join gets the precise reason.
fn sweep(draft: &mut Draft) {
    const KEPT_MS: u64 = 24 * 3600 * 1000;
    let wall_ms = draft.wall_ms();
    let tokens = draft.state().tokens.values();
    let old: Vec<TokenId> = tokens
        .filter(|t| t.expires_wall_ms.saturating_add(KEPT_MS) < wall_ms)
        .map(|t| t.id)
        .collect();
    old.into_iter().for_each(|id| draft.delete::<JoinToken>(id));
}

/// Finds the token with this secret and checks that it may admit a node called `name` now.
///
/// # Errors
/// [`Reason::TokenUnknown`], [`Reason::TokenExpired`] or [`Reason::TokenScope`]. A used token is not an error here: the
/// caller must check whether the same machine used it.
pub fn verify(
    state: &State,
    secret_sha256: Digest,
    name: &Name,
    wall_ms: u64,
) -> Result<JoinToken, Rejected> {
    let token = state.tokens.values().find(|token| token.secret_sha256 == secret_sha256);
    let Some(token) = token else {
        let message = "this cluster does not know the join token: it was revoked, or it belongs to \
                       another cluster; create a new one with `novacron token create`";
        return Err(Rejected::new(Reason::TokenUnknown, message));
    };
    if token.used_by.is_none() && wall_ms >= token.expires_wall_ms {
        let message = format!(
            "the join token expired {} s ago by this cluster's clock; create a new one, or compare the clocks of \
             both machines if it is new",
            (wall_ms - token.expires_wall_ms) / 1000
        );
        return Err(Rejected::new(Reason::TokenExpired, message));
    }
    if let Some(scope) = &token.node
        && scope != name
    {
        let message = format!("the join token is for a node named {scope}, not {name}");
        return Err(Rejected::new(Reason::TokenScope, message));
    }
    Ok(JoinToken::clone(token))
}
