//! Alerts. An alert exists for each subject that meets the condition of an alert rule.
//!
//! ```text
//!  (no row) ──▶ Pending ──▶ Firing ──▶ Resolved ──▶ (no row, an hour later)
//!      ▲           │           ▲           │
//!      └───────────┘           └── Pending ┘
//! ```
//!
//! Rules read only the state, so alerts are derived from the log: every node evaluates the rules at a tick, with the
//! same result. Notifications are sent by operations of the kind `notify`, which the leader proposes.

mod command;
mod decide;
mod default_rules;
mod evaluate;
mod notification;
mod reading;
mod rule;
mod sample;
mod signal;
mod silence;
mod summary;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

pub use command::AlertCommand;
pub(crate) use default_rules::add_default_rules;
pub use evaluate::Trend;
#[doc(hidden)]
pub use evaluate::evict_resolved;
pub(crate) use evaluate::{evaluate, forget_project};
pub use notification::Notification;
pub(crate) use notification::notification_ended;
pub use reading::Reading;
pub use rule::{Rule, RuleCondition, Severity};
pub use signal::Signal;
pub use silence::Silence;

use crate::{
    Revision, State,
    id::{CredentialId, HostId, NodeId, OperationId, PoolId, ProviderId, VmGroupId, VmId},
    limit,
    name::Name,
    operation::Class,
    principal::Principal,
    table::{Resource, RowId, identify},
    variants::variants,
};

/// The state of one alert rule for one subject.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Alert {
    /// The name of the rule that raised it.
    pub rule: Name,
    /// The object that the alert is about.
    #[serde(rename = "of")]
    pub subject: Subject,
    /// The project, if the alert is about it or about one of its VMs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub project: Option<Name>,
    /// The subject's display name. It is kept after the subject is deleted.
    pub name: String,
    /// Pending, firing or resolved.
    pub state: AlertState,
    /// The rule's severity at the time the alert began to fire.
    pub severity: Severity,
    /// The signal's value when the alert last became pending or firing. `None` if the signal was absent.
    pub value: Option<i64>,
    /// Lease time (the cluster's clock) of its last change of state, milliseconds.
    pub since_ms: u64,
    /// When the rule's condition became true: wall time, Unix milliseconds.
    pub began_wall_ms: u64,
    /// When it began to fire: wall time, Unix milliseconds. 0 until then.
    pub fired_wall_ms: u64,
    /// When it was resolved: wall time, Unix milliseconds. 0 until then.
    pub resolved_wall_ms: u64,
    /// The principal that acknowledged it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub acknowledged: Option<Principal>,
    /// The state that receivers were last notified of.
    #[serde(rename = "told", default)]
    pub notified: NotifiedState,
    /// The `notify` operation that is sending it.
    #[serde(rename = "notice", default, skip_serializing_if = "Option::is_none")]
    pub notification: Option<OperationId>,
    /// Earliest retry of a failed notification: lease time, milliseconds.
    #[serde(rename = "untold_until_ms", default)]
    pub notify_not_before_ms: u64,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// The stage of an alert's life cycle.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum AlertState {
    /// The condition holds, but not yet for the rule's `for_ms`.
    Pending,
    /// The condition has held for at least the rule's `for_ms`.
    Firing,
    /// The condition no longer holds.
    Resolved,
}

variants!(AlertState: as_str);

/// The state of an alert as its receivers know it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum NotifiedState {
    /// No receiver was notified that it fires, or all were notified that it is resolved.
    #[default]
    Nothing,
    /// Some receivers may have been notified that it fires.
    #[strum(serialize = "perhaps")]
    #[serde(rename = "perhaps")]
    Uncertain,
    /// All receivers were notified that it fires.
    Firing,
}

variants!(NotifiedState: as_str);

/// The object that an alert is about.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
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
    /// A provider.
    Provider(ProviderId),
    /// A storage pool.
    Pool(PoolId),
    /// A project.
    Project(Name),
    /// A backup store.
    Store(Name),
    /// A credential.
    Credential(CredentialId),
    /// A VM group.
    VmGroup(VmGroupId),
}

impl Subject {
    /// The subject's kind, as shown in the API and in notifications.
    #[must_use]
    pub const fn kind(&self) -> &'static str {
        match self {
            Subject::Cluster => "cluster",
            Subject::Node(_) => "node",
            Subject::Host(_) => "host",
            Subject::Vm(_) => "vm",
            Subject::Queue(_) => "queue",
            Subject::Provider(_) => "provider",
            Subject::Pool(_) => "pool",
            Subject::Project(_) => "project",
            Subject::Store(_) => "store",
            Subject::Credential(_) => "credential",
            Subject::VmGroup(_) => "vm-group",
        }
    }
}

/// Identifies an alert: the name of its rule, and its subject.
pub type AlertKey = (Name, Subject);

impl RowId for Subject {
    fn text(&self) -> String {
        let kind = self.kind();
        match self {
            Subject::Cluster => kind.to_owned(),
            Subject::Node(id) => format!("{kind}/{id}"),
            Subject::Host(id) => format!("{kind}/{id}"),
            Subject::Vm(id) => format!("{kind}/{id}"),
            Subject::Queue(class) => format!("{kind}/{}", class.as_str()),
            Subject::Provider(id) => format!("{kind}/{id}"),
            Subject::Credential(id) => format!("{kind}/{id}"),
            Subject::VmGroup(id) => format!("{kind}/{id}"),
            Subject::Pool(id) => format!("{kind}/{id}"),
            Subject::Project(name) | Subject::Store(name) => format!("{kind}/{name}"),
        }
    }
}

impl Resource for Alert {
    identify! {
        "alert", |row| key: AlertKey = (row.rule.clone(), row.subject.clone()),
        name: &row.name, project: row.project.as_ref()
    }

    // An alert resolves by itself, so it does not block the deletion of its project.
    const BLOCKS_PROJECT_DELETION: bool = false;

    fn text_bytes(&self) -> usize {
        0
    }
}

/// The leader's latest report about the voters.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct VoterHealth {
    /// The number of unreachable voters.
    #[serde(rename = "silent")]
    pub unreachable: u32,
    /// Failure tolerance: how many more voters can fail before the quorum is lost.
    #[serde(rename = "losable")]
    pub failure_tolerance: u32,
    /// The reachable voters, if some voters are unreachable and the failure tolerance is 0. Empty otherwise.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub needed: BTreeSet<NodeId>,
}

impl Alert {
    /// Whether a notification is due: receivers do not know the current state, none is being sent, the retry delay has
    /// passed, and no silence applies.
    #[must_use]
    pub fn needs_notification(&self, state: &State, wall_ms: u64) -> bool {
        let is_outdated = match self.state {
            AlertState::Pending => false,
            AlertState::Firing => self.notified != NotifiedState::Firing,
            AlertState::Resolved => self.notified != NotifiedState::Nothing,
        };
        is_outdated
            && self.notification.is_none()
            && self.notify_not_before_ms <= state.now_ms
            && state.silence_of(self, wall_ms).is_none()
    }

    /// Whether the alert has been resolved for long enough to be deleted.
    fn is_expired(&self, now_ms: u64) -> bool {
        let retention_ms = match self.notified {
            NotifiedState::Nothing => limit::ALERT_RETENTION_MS,
            NotifiedState::Uncertain | NotifiedState::Firing => {
                limit::ALERT_UNNOTIFIED_RETENTION_MS
            }
        };
        self.state == AlertState::Resolved
            && self.notification.is_none()
            && self.since_ms + retention_ms <= now_ms
    }
}
