//! Invitations. The admin passes on a secret that works once, so neither the admin nor a mailbox has the credential's own.

use super::Credential;
use crate::{
    Draft, State,
    id::{CredentialId, Digest},
    rejected::{Reason, Rejected},
    table::Resource,
};

impl Credential {
    /// Whether its invitation has not been accepted.
    #[must_use]
    pub const fn is_invitation(&self) -> bool {
        self.invited_until_wall_ms > 0
    }
}

impl State {
    /// The credential whose invitation has this hash, if that can still be accepted.
    #[must_use]
    pub fn invitation(
        &self,
        id: CredentialId,
        sha256: Digest,
        wall_ms: u64,
    ) -> Option<&Credential> {
        let row = self.credentials.get(&id)?;

        // A restore ends all invitations, since the lost part of the log can contain their acceptance.
        let is_open = wall_ms < row.invited_until_wall_ms && row.revision.epoch() == self.epoch;
        (is_open && row.secret_sha256 == sha256 && row.is_valid(wall_ms)).then_some(&**row)
    }
}

/// The refusal for an invitation that is unknown, used or expired.
#[must_use]
pub fn unknown_invitation_error() -> Rejected {
    let message = "the invitation was used already, or has ended; ask your admin to revoke it and to invite you again";
    Rejected::new(Reason::Unauthenticated, message)
}

pub(super) fn accept(
    draft: &mut Draft,
    id: CredentialId,
    invitation_sha256: Digest,
    secret_sha256: Digest,
) -> Result<(), Rejected> {
    let row = draft.state().invitation(id, invitation_sha256, draft.wall_ms());
    let row = row.cloned().ok_or_else(unknown_invitation_error)?;

    draft.put(Credential { secret_sha256, invited_until_wall_ms: 0, ..row });
    draft.reply_object(Credential::KIND, id);
    Ok(())
}
