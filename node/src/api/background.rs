//! Lets a request wait for the cluster's own snapshots, checkpoints and backups, which a user cannot foresee
//! (docs/adr/0078-requests-wait-for-background-work.md).

use std::time::Duration;

use domain::rejected::Reason;
use tokio::time::Instant;
use tonic::Status;

use super::{call, errors};

/// The reasons of the refusals that background work can cause.
pub(super) const REASONS: [Reason; 3] = [Reason::VmBusy, Reason::VmState, Reason::BackupState];

/// The longest wait of one request. It is shorter than the timeout of each of NovaCron's clients.
const WAIT_MAX: Duration = Duration::from_secs(10);

/// The time for which the current request may still wait. It starts with the first pause.
#[derive(Default)]
pub(super) struct BackgroundWait {
    deadline: Option<Instant>,
}

impl BackgroundWait {
    /// Sleeps until the next attempt is due. Returns `false` at once if the time is up.
    pub(super) async fn pause(&mut self) -> bool {
        let deadline = *self.deadline.get_or_insert_with(|| Instant::now() + limit());
        if Instant::now() >= deadline {
            return false;
        }

        let next = Instant::now() + Duration::from_millis(fastrand::u64(50..150));
        tokio::time::sleep_until(next.min(deadline)).await;
        true
    }
}

/// Whether background work may have caused a refusal. Only a dry run can tell, since the leader's response has no mark.
pub(super) fn may_have_caused(refusal: &Status) -> bool {
    REASONS.iter().any(|reason| errors::has_reason(refusal, *reason))
}

/// Leaves half of the caller's timeout for the response. A timeout, unlike a refusal, would leave the outcome unknown.
fn limit() -> Duration {
    let timeout = call::current().and_then(|call| call.facts().timeout);
    timeout.map_or(WAIT_MAX, |timeout| WAIT_MAX.min(timeout / 2))
}
