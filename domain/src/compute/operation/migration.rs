//! The kind `migrate`: moves a VM to another host, with its guest if that is running or paused.
//!
//! | step | goal | undo | done when | why in this order |
//! |---|---|---|---|---|
//! | reserve | a second instance on the target | release it | it is placed | capacity first: nothing has changed yet |
//! | prepare | disks and a definition on the target | release it | the target reports its endpoint | nothing is sent until it can be received |
//! | copy | memory and disks are copied; the target is paused | abort | the source ended, with evidence, and the guest has arrived | the guest keeps running meanwhile |
//! | switch | the target is the active instance | none: the point of no return | the entry itself | one log entry decides which instance may run |
//! | validate | the guest works on the target | migrate back, if the policy says so | its vCPUs make progress, and its agent responds if it did before | before the source's disks are removed |
//! | retire | the source is released | none: retried until done | it is removed | its disks were the current copy until the switch |
//!
//! A stopped VM is copied with a guest that never runs. Nothing is validated, and that guest is ended before the
//! source is released.
//!
//! Before the switch, a failure, a cancel or the deadline rolls the migration back. After it, the migration can only
//! complete. Migrating back repeats the same steps in the other direction, after the old source instance is removed.

use serde::{Deserialize, Serialize};

use super::{Operation, Status};
use crate::{id::HostId, name::Name, variants::variants};

/// The steps of a migration, in order. The switch is not a step: it is the entry between copy and validate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "snake_case")]
pub enum Step {
    /// A target host is chosen.
    Reserve,
    /// The target prepares to receive the guest.
    Prepare,
    /// The guest is copied, and runs at the source.
    Copy,
    /// The guest runs on the target, which checks that it responds.
    Validate,
    /// The source instance is removed.
    Retire,
}

variants!(Step: as_str, ALL);

impl Step {
    /// Whether the guest's instance has been switched: nothing can be undone any more.
    #[must_use]
    pub const fn is_past_switch(self) -> bool {
        match self {
            Step::Reserve | Step::Prepare | Step::Copy => false,
            Step::Validate | Step::Retire => true,
        }
    }
}

/// Parameters for copying a guest, from a migration policy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CopyPolicy {
    /// Bandwidth limit, MiB/s; 0 for none.
    pub bandwidth_mib_s: u32,
    /// Longest pause of the guest at the end of the copy, milliseconds.
    pub downtime_ms: u32,
    /// Whether a guest that writes faster than can be copied is slowed down.
    pub auto_converge: bool,
    /// Number of parallel connections for its memory.
    pub connections: u8,
    /// Rounds without progress after which the copy counts as stalled.
    pub rounds_max: u32,
    /// The longest pause allowed once the copy has stalled, milliseconds. 0: abort instead.
    pub stalled_downtime_ms: u32,
}

impl Default for CopyPolicy {
    fn default() -> CopyPolicy {
        CopyPolicy {
            bandwidth_mib_s: 0,
            downtime_ms: 300,
            auto_converge: true,
            connections: 1,
            rounds_max: 20,
            stalled_downtime_ms: 0,
        }
    }
}

/// Overrides of the copy policy for one migration.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct CopyOverrides {
    /// See [`CopyPolicy::bandwidth_mib_s`].
    pub bandwidth_mib_s: Option<u32>,
    /// See [`CopyPolicy::downtime_ms`].
    pub downtime_ms: Option<u32>,
    /// See [`CopyPolicy::auto_converge`].
    pub auto_converge: Option<bool>,
}

impl CopyOverrides {
    /// Applies the overrides to `policy`.
    #[must_use]
    pub fn apply_to(self, policy: CopyPolicy) -> CopyPolicy {
        CopyPolicy {
            bandwidth_mib_s: self.bandwidth_mib_s.unwrap_or(policy.bandwidth_mib_s),
            downtime_ms: self.downtime_ms.unwrap_or(policy.downtime_ms),
            auto_converge: self.auto_converge.unwrap_or(policy.auto_converge),
            ..policy
        }
    }
}

/// The policy for a guest that does not respond on the target.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "snake_case")]
pub enum OnNoResponse {
    /// It stays and is checked again. If it never responds, the migration becomes stuck.
    #[default]
    Stay,
    /// It is migrated back to the source.
    Return,
}

variants!(OnNoResponse: as_str, ALL);

/// The options of a migration.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct MigrationOptions {
    /// How the guest is copied.
    pub copy: CopyPolicy,
    /// Time limit from when it gets a worker, milliseconds. `None`: the setting `migration-deadline-ms`.
    pub deadline_ms: Option<u64>,
    /// Extra time for each GiB of memory and disks, milliseconds. `None`: the setting `migration-deadline-ms-per-gib`.
    pub deadline_ms_per_gib: Option<u64>,
    /// The policy for a guest that does not respond on the target.
    #[serde(rename = "when_silent")]
    pub on_no_response: OnNoResponse,
}

/// The progress of a copy, as the source's driver last reported it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Progress {
    /// Total memory and disk data to copy, bytes. It grows as the guest writes.
    pub total_bytes: u64,
    /// Data left to copy, bytes.
    pub remaining_bytes: u64,
    /// The guest's write rate, bytes/s.
    pub dirty_bytes_s: u64,
    /// Rounds over the guest's memory.
    pub rounds: u32,
    /// Expected pause of the guest if it were switched now, milliseconds.
    pub downtime_ms: u32,
    /// Longest allowed pause, milliseconds: as requested, or more if the copy has stalled.
    pub downtime_max_ms: u32,
}

/// The fields of an operation that only migrations have.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Migration {
    /// The target host, if the caller named one.
    pub to: Option<HostId>,
    /// Its copy policy and deadlines.
    #[serde(rename = "terms")]
    pub options: MigrationOptions,
    /// The policy that these options come from, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub policy: Option<Name>,
    /// The migration's current step.
    pub step: Step,
    /// `None` until the source reports progress.
    #[serde(default)]
    pub progress: Option<Progress>,
    /// Whether the guest's agent responded on the source. If so, it must also respond on the target.
    #[serde(rename = "agent", default, skip_serializing_if = "std::ops::Not::not")]
    pub agent_responded: bool,
    /// The VM's home host before the migration; see [`Vm::home`](crate::vm::Vm::home).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub home: Option<HostId>,
    /// The host to which the guest is migrating back, because it did not respond on the target.
    #[serde(rename = "way_back", default, skip_serializing_if = "Option::is_none")]
    pub back_to: Option<HostId>,
    /// Whether its rollback has missed a deadline.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_overdue: bool,
}

impl Operation {
    /// Whether it is a migration whose rollback does not end.
    #[must_use]
    pub fn is_rollback_overdue(&self) -> bool {
        self.status == Status::RollingBack
            && self.migration.as_ref().is_some_and(|it| it.is_overdue)
    }
}

impl Migration {
    /// Creates a migration that has not started.
    #[must_use]
    pub fn new(to: Option<HostId>, options: MigrationOptions, policy: Option<Name>) -> Migration {
        Migration {
            to,
            options,
            policy,
            step: Step::Reserve,
            progress: None,
            agent_responded: false,
            home: None,
            back_to: None,
            is_overdue: false,
        }
    }
}
