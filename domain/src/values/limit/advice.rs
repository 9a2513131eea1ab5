//! The limits of advice and savings. Durations are wall time in milliseconds, unless they say otherwise.

use crate::time::{DAY_MS, HOUR_MS};

/// Changes in one plan.
pub const ADVICE_PROPOSED_MAX: usize = 10_000;
/// Rows of advice. Beyond this the oldest ended ones are deleted early.
pub const ADVICE_MAX: usize = 50_000;
/// Changes that run at one time. Giving a short VM its size back is never refused for this.
pub const ADVICE_RUNNING_MAX: usize = 1_024;
/// Changes that run in one project before its policy and its scheduled advice wait.
pub const ADVICE_PARALLEL_MAX: usize = 16;
/// Bytes in the reason or the runner-up of advice.
pub const ADVICE_TEXT_BYTES_MAX: usize = 256;
/// How long ended and dismissed advice is kept. So long a change can be undone.
pub const ADVICE_KEPT_MS: u64 = 30 * DAY_MS;
/// How long a VM or host gets no advice after a change.
pub const ADVICE_REST_MS: u64 = 7 * DAY_MS;
/// Undone changes after which a project's policy pauses.
pub const ADVICE_UNDONE_MAX: u64 = 2;
/// How long a change may wait for its first step: lease time.
pub const ADVICE_WAIT_MS: u64 = 10 * 60_000;
/// How long a short VM may wait for the capacity to get its size back, and a host to become empty: lease time.
pub const ADVICE_LONG_WAIT_MS: u64 = DAY_MS;
/// How long a VM stays where it is after rebalancing has moved it, or has failed to.
pub const REBALANCE_REST_MS: u64 = 4 * HOUR_MS;
/// Days of usage without which no VM is made smaller.
pub const NEEDS_DAYS_MIN: u32 = 7;
/// How long a saving accrues, and how long it is kept after its end.
pub const SAVING_MS: u64 = 365 * DAY_MS;
/// Ended savings. Beyond this the oldest are deleted.
pub const SAVINGS_ENDED_MAX: usize = 10_000;
/// Commitments in the cluster.
pub const COMMITMENTS_MAX: usize = 1_000;
/// vCPUs of one commitment.
pub const COMMITMENT_VCPUS_MAX: u32 = 1_000_000;
/// Years until the end of a commitment.
pub const COMMITMENT_YEARS_MAX: u64 = 10;
