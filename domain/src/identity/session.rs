//! Browser sessions. A session acts for a credential, but has its own secret, of which only the hash is stored.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Revision, State,
    id::{CredentialId, Digest},
    limit::{
        SESSION_CODE_TTL_MS, SESSION_IDLE_MS, SESSION_RENEW_INTERVAL_MS,
        SESSIONS_PER_CREDENTIAL_MAX,
    },
    principal::Principal,
    rejected::{Reason, Rejected},
    resource::{Facts, ResourceCommand},
    scope::CommandScope,
    table::{Resource, RowId, identify},
};

/// The key of a session: its credential, and the SHA-256 of its secret.
pub type SessionKey = (CredentialId, Digest);

/// A session. It allows what its credential does, and ends with it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Session {
    /// See [`SessionKey`].
    pub key: SessionKey,
    /// Whether it is a one-time code, which can only open a session. The CLI passes such a code to a browser.
    pub is_code: bool,
    /// When it was opened, Unix milliseconds.
    pub opened_wall_ms: u64,
    /// When it ends unless it is used, Unix milliseconds.
    pub ends_wall_ms: u64,
    /// The entry that changed it last.
    pub revision: Revision,
}

impl Session {
    /// Whether a use at this wall time should renew it. Renewals are spaced out so that not every request writes to the
    /// log.
    #[must_use]
    pub const fn needs_renewal(&self, wall_ms: u64) -> bool {
        self.ends_wall_ms < wall_ms + SESSION_IDLE_MS - SESSION_RENEW_INTERVAL_MS
    }
}

/// A command about a session. Only the session's own credential may send it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum SessionCommand {
    /// Create a one-time code.
    Invite {
        /// The code.
        session: SessionKey,
    },
    /// Open a session.
    Open {
        /// The new session.
        session: SessionKey,
        /// SHA-256 of the code that was presented instead of the credential. This consumes the code.
        code: Option<Digest>,
    },
    /// Extend it, because it is in use.
    Renew {
        /// The session.
        session: SessionKey,
    },
    /// End it.
    End {
        /// The session.
        session: SessionKey,
    },
}

impl SessionCommand {
    const fn session(&self) -> &SessionKey {
        match self {
            SessionCommand::Invite { session }
            | SessionCommand::Open { session, .. }
            | SessionCommand::Renew { session }
            | SessionCommand::End { session } => session,
        }
    }
}

impl RowId for SessionKey {
    /// Leaves out the hash, which is of no use to readers.
    fn text(&self) -> String {
        self.0.to_string()
    }
}

impl Resource for Session {
    // A session's project is that of its credential.
    identify! { "session", |row| key: SessionKey = row.key, name: "", project: None }

    // It ends with its credential.
    const BLOCKS_PROJECT_DELETION: bool = false;

    fn text_bytes(&self) -> usize {
        0
    }
}

impl State {
    /// Finds an unexpired session, or an unused code if `is_code`, at this wall time.
    #[must_use]
    pub fn session(&self, key: &SessionKey, is_code: bool, wall_ms: u64) -> Option<&Arc<Session>> {
        let found = self.sessions.get(key);
        found.filter(|row| row.is_code == is_code && wall_ms < row.ends_wall_ms)
    }
}

impl ResourceCommand for SessionCommand {
    fn facts(&self) -> Facts {
        // Not marked with `grows`, which would refuse them while a disk is full: users must sign in to see what fills
        // it.
        Facts::VIEWER
    }

    fn scope(&self, state: &State) -> CommandScope {
        let (credential, _) = self.session();
        let row = state.credentials.get(credential);
        CommandScope::object(Session::KIND, credential, row.and_then(|row| row.project()))
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        let (credential, _) = *self.session();
        if *draft.principal() != Principal::Credential(credential) {
            let message = "only the credential that owns a session may change it";
            return Err(Rejected::new(Reason::PermissionDenied, message));
        }
        draft.reply_object(Session::KIND, credential);
        let wall_ms = draft.wall_ms();
        match self {
            SessionCommand::Invite { session } => create_session(draft, session, true),
            SessionCommand::Open { session, code } => {
                if let Some(code) = code {
                    let code = (credential, code);
                    if draft.state().session(&code, true, wall_ms).is_none() {
                        return Err(unknown_code_error());
                    }
                    draft.delete::<Session>(code);
                }
                create_session(draft, session, false);
            }
            SessionCommand::Renew { session } => {
                let row = draft.state().session(&session, false, wall_ms);
                if let Some(row) = row.filter(|row| row.needs_renewal(wall_ms)) {
                    let ends_wall_ms = wall_ms + SESSION_IDLE_MS;
                    draft.put(Session { ends_wall_ms, ..Session::clone(row) });
                }
            }
            SessionCommand::End { session } => {
                if draft.state().sessions.contains_key(&session) {
                    draft.delete::<Session>(session);
                }
            }
        }
        Ok(())
    }
}

/// The refusal for a code that is unknown, used or expired.
#[must_use]
pub fn unknown_code_error() -> Rejected {
    let message = "the code was used already, or is too old; `novacron dashboard` makes a new one";
    Rejected::new(Reason::Unauthenticated, message)
}

fn create_session(draft: &mut Draft, key: SessionKey, is_code: bool) {
    delete_expired(draft);
    let of_credential = |state: &State| {
        let rows = state.sessions.range((key.0, Digest::ZERO)..);
        let rows = rows.take_while(|((owner, _), _)| *owner == key.0);
        rows.map(|(key, row)| (row.ends_wall_ms, *key)).collect::<Vec<_>>()
    };
    let own = of_credential(draft.state());
    // At the limit, evict the session that expires first, so that idle sessions cannot block a sign-in.
    if own.len() >= SESSIONS_PER_CREDENTIAL_MAX
        && let Some((_, oldest)) = own.into_iter().min()
    {
        draft.delete::<Session>(oldest);
    }
    let opened_wall_ms = draft.wall_ms();
    let ttl_ms = if is_code { SESSION_CODE_TTL_MS } else { SESSION_IDLE_MS };
    let ends_wall_ms = opened_wall_ms + ttl_ms;
    draft.put(Session { key, is_code, opened_wall_ms, ends_wall_ms, revision: Revision::ZERO });
}

/// Deletes sessions that have expired, or whose credential is no longer valid.
fn delete_expired(draft: &mut Draft) {
    let (state, wall_ms) = (draft.state(), draft.wall_ms());
    let is_valid = |(credential, _): &SessionKey| {
        state.credentials.get(credential).is_some_and(|row| row.is_valid(wall_ms))
    };
    let ended = state.sessions.iter();
    let ended = ended.filter(|(key, row)| row.ends_wall_ms <= wall_ms || !is_valid(key));
    let ended: Vec<SessionKey> = ended.map(|(key, _)| *key).collect();
    ended.into_iter().for_each(|key| draft.delete::<Session>(key));
}
