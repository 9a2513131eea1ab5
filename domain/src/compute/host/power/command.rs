//! Commands that let a host sleep and wake it, and nodes' reports about that.

use serde::{Deserialize, Serialize};

use super::Wakeability;
use crate::{Fence, id::OperationId, resource::Facts};

/// A command about one host's power.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum PowerCommand {
    /// Drains the host, tests its wake program, and then lets it sleep.
    Sleep {
        /// The id for the drain.
        operation: OperationId,
    },
    /// An admin wakes the host, or keeps it from falling asleep.
    Wake,
    /// An admin requests a run of the wake program while the host is on.
    Test,
    /// The leader wakes a host on standby, for this reason.
    WakeFor(String),
    /// The report of the host's node on whether it has a program that powers the machine off.
    OffProgram(bool),
    /// The leader's report on whether it could wake the host.
    Wakeability(Wakeability),
    /// The leader has tested the wake program.
    Tested {
        /// The host's [`test_ms`](super::Power::test_ms), which identifies the test.
        requested_ms: u64,
        /// The error, if the program failed.
        failure: Option<String>,
    },
    /// The leader has given up running the wake program.
    WakeFailed {
        /// The host's [`since_ms`](super::Power::since_ms), which identifies the attempt.
        requested_ms: u64,
        /// The last error.
        failure: String,
    },
    /// The host's node gives up the lease with this fence, and any further lease in this boot, in order to power off.
    PoweringOff(Fence),
    /// The host's node cannot power it off. Carries the fence of its last lease, and the error.
    OffFailed(Fence, String),
}

impl PowerCommand {
    pub(crate) fn facts(&self) -> Facts {
        match self {
            PowerCommand::Sleep { .. } | PowerCommand::Wake | PowerCommand::Test => Facts::ADMIN,
            PowerCommand::WakeFor(_)
            | PowerCommand::OffProgram(_)
            | PowerCommand::Wakeability(_)
            | PowerCommand::Tested { .. }
            | PowerCommand::WakeFailed { .. }
            | PowerCommand::PoweringOff(_)
            | PowerCommand::OffFailed(..) => Facts::NODE,
        }
    }
}
