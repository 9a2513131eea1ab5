//! Alerts: what a rule says must not be so, and is.
//!
//! ```text
//!  (no row) ──▶ Pending ──▶ Firing ──▶ Resolved ──▶ (no row, an hour later)
//!      ▲           │           ▲           │
//!      └───────────┘           └── Pending ┘
//! ```
//!
//! Everything that rules look at is in the state, so the alerts follow from the log: at a tick every node looks, and
//! all see the same. People are told by operations of the kind `notify`, which the leader proposes.

mod command;
mod decide;
mod evaluate;
mod notice;
mod rule;
mod signal;
mod silence;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

pub use command::AlertCommand;
pub use evaluate::Trend;
pub(crate) use evaluate::{evaluate, forget_project};
pub use notice::Notice;
pub(crate) use notice::ended;
pub use rule::{Rule, Severity, Test};
pub use signal::Signal;
pub use silence::Silence;

use crate::{
    Revision, State,
    id::{HostId, NodeId, OperationId, PoolId, ProviderId, VmId},
    limit,
    name::Name,
    operation::Class,
    principal::Principal,
    table::{Resource, RowId},
    variants::variants,
};

/// An alert.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Alert {
    /// Which rule says so.
    pub rule: Name,
    /// Of what.
    pub of: Subject,
    /// Its project, when it is of a VM.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub project: Option<Name>,
    /// What people call what it is of; it outlives what it names.
    pub name: String,
    /// How far it is.
    pub state: AlertState,
    /// How bad it is, as the rule said when it began to fire.
    pub severity: Severity,
    /// What the rule looked at, when its state changed last; none when there was nothing to look at.
    pub value: Option<i64>,
    /// Lease time of its last change of state, milliseconds.
    pub since_ms: u64,
    /// Wall time since when the rule's test holds, Unix milliseconds.
    pub began_wall_ms: u64,
    /// Wall time since when it fires, Unix milliseconds; 0 before.
    pub fired_wall_ms: u64,
    /// Wall time of its end, Unix milliseconds; 0 before.
    pub resolved_wall_ms: u64,
    /// Who knows of it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub acknowledged: Option<Principal>,
    /// What people were told.
    #[serde(default)]
    pub told: Told,
    /// The operation that tells them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub notice: Option<OperationId>,
    /// Lease time before which they are not tried to be told again, milliseconds.
    #[serde(default)]
    pub untold_until_ms: u64,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// How far an alert is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum AlertState {
    /// It is so, and not yet for as long as the rule says.
    Pending,
    /// It is so.
    Firing,
    /// It is so no more.
    Resolved,
}

variants!(AlertState: as_str);

/// What people believe of an alert.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum Told {
    /// Nobody was told that it fires, or all were told that it is over.
    #[default]
    Nothing,
    /// Somebody may have been told that it fires.
    Perhaps,
    /// All were told that it fires.
    Firing,
}

variants!(Told: as_str);

/// What an alert is of.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Subject {
    /// The cluster.
    Cluster,
    /// A node.
    Node(NodeId),
    /// A host.
    Host(HostId),
    /// A VM.
    Vm(VmId),
    /// A queue.
    Queue(Class),
    /// A provider. Known since protocol 5, as the signals that find one.
    Provider(ProviderId),
    /// A storage pool. Known since protocol 5.
    Pool(PoolId),
}

impl Subject {
    /// The noun, as the API and receivers are told.
    #[must_use]
    pub const fn noun(self) -> &'static str {
        match self {
            Subject::Cluster => "cluster",
            Subject::Node(_) => "node",
            Subject::Host(_) => "host",
            Subject::Vm(_) => "vm",
            Subject::Queue(_) => "queue",
            Subject::Provider(_) => "provider",
            Subject::Pool(_) => "pool",
        }
    }
}

/// Names an alert: its rule and what it is of.
pub type AlertKey = (Name, Subject);

impl RowId for Subject {
    fn text(&self) -> String {
        let noun = self.noun();
        match *self {
            Subject::Cluster => noun.to_owned(),
            Subject::Node(id) => format!("{noun}/{id}"),
            Subject::Host(id) => format!("{noun}/{id}"),
            Subject::Vm(id) => format!("{noun}/{id}"),
            Subject::Queue(class) => format!("{noun}/{}", class.as_str()),
            Subject::Provider(id) => format!("{noun}/{id}"),
            Subject::Pool(id) => format!("{noun}/{id}"),
        }
    }
}

impl Resource for Alert {
    type Key = AlertKey;
    const KIND: &'static str = "alert";
    // It ends by itself.
    const KEEPS_PROJECT: bool = false;

    fn key(&self) -> AlertKey {
        (self.rule.clone(), self.of)
    }
    fn name(&self) -> &str {
        &self.name
    }
    fn project(&self) -> Option<&Name> {
        self.project.as_ref()
    }
    fn text_bytes(&self) -> usize {
        0
    }
}

/// What the leader said of the voters last.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Voters {
    /// Those that are not heard of.
    pub silent: u32,
    /// How many more may be lost before nothing can be decided.
    pub losable: u32,
    /// Those that are heard of, while others are not and no more may be lost.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub needed: BTreeSet<NodeId>,
}

impl Alert {
    /// Whether people do not know yet what is so, and may be told now.
    #[must_use]
    pub fn is_news(&self, state: &State, wall_ms: u64) -> bool {
        let differs = match self.state {
            AlertState::Pending => false,
            AlertState::Firing => self.told != Told::Firing,
            AlertState::Resolved => self.told != Told::Nothing,
        };
        differs
            && self.notice.is_none()
            && self.untold_until_ms <= state.now_ms
            && state.silence_of(self, wall_ms).is_none()
    }

    /// Whether it says the same as if it were forgotten.
    fn is_over(&self, now_ms: u64) -> bool {
        let kept_ms = match self.told {
            Told::Nothing => limit::ALERT_KEPT_MS,
            Told::Perhaps | Told::Firing => limit::ALERT_UNTOLD_KEPT_MS,
        };
        self.state == AlertState::Resolved
            && self.notice.is_none()
            && self.since_ms + kept_ms <= now_ms
    }
}
