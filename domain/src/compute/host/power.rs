//! Hosts that sleep: they are powered off until the cluster needs them.
//!
//! ```text
//!         Sleep              PoweringOff            Wake             grant to a new boot
//!  Awake ───────▶ Emptying ──────────────▶ Asleep ───────▶ Waking ───────────────────────▶ Awake
//!    ▲───────────────┘ cancelled              ▲──────────────┘ failed
//! ```
//!
//! Only the host's own node powers its machine off, and only after `PoweringOff` is committed. That boot never gets a
//! lease again, so a power-off cannot hit a guest, however late it comes.

mod command;
mod decide;
mod refusal;

pub use command::PowerCommand;
pub(super) use decide::decide;
pub(crate) use decide::{begin_sleep, expire_power_changes, wake};

use imbl::OrdSet;
use serde::{Deserialize, Serialize};

use super::{Host, Schedule};
use crate::{
    State,
    id::{BootId, HostId, NodeId},
    table::shift,
};

/// A machine's power state, and its programs. Times are lease time (the cluster's clock), milliseconds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Power {
    /// Whether its node has a program that powers it off.
    pub has_off_program: bool,
    /// The leader's report.
    pub wakeability: Wakeability,
    /// The current phase.
    pub phase: PowerPhase,
    /// When the phase began. 0: it was always awake.
    pub since_ms: u64,
    /// Why it was woken, or did not fall asleep. Empty otherwise.
    pub reason: String,
    /// When a test of its wake program was requested, until the leader reports the result.
    pub test_ms: Option<u64>,
    /// The last failure to power it off or on. While there is one, the cluster does neither by itself.
    pub failure: Option<String>,
}

/// Whether the leader could wake a host, and do without its node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Wakeability {
    /// The leader has no wake program for it.
    #[default]
    NoProgram,
    /// Its node votes, or is about to.
    Voter,
    /// The leader has a wake program, and its node does not vote.
    Wakeable,
}

/// The steps of falling asleep and waking.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum PowerPhase {
    /// It should be on.
    #[default]
    Awake,
    /// It is being drained, and then sleeps.
    Emptying {
        /// Its schedule before the drain, which it gets back afterwards.
        schedule: Schedule,
        /// Since when it has been empty, with a tested wake program.
        empty_since_ms: Option<u64>,
    },
    /// It is off, or about to be.
    Asleep,
    /// The leader runs its wake program.
    Waking,
}

impl Power {
    pub(super) fn is_default(&self) -> bool {
        *self == Power::default()
    }

    /// The phase in the API.
    #[must_use]
    pub const fn as_str(&self) -> &'static str {
        match self.phase {
            PowerPhase::Awake if self.test_ms.is_some() => "testing",
            PowerPhase::Awake => "awake",
            PowerPhase::Emptying { .. } => "emptying",
            PowerPhase::Asleep => "asleep",
            PowerPhase::Waking => "waking",
        }
    }

    /// Begins a phase. A pending test is dropped.
    pub(super) fn enter(&mut self, phase: PowerPhase, now_ms: u64, reason: &str) {
        (self.phase, self.since_ms, self.test_ms) = (phase, now_ms, None);
        self.reason = crate::limit::truncate(reason);
    }

    /// Returns the state of a host that no longer counts as asleep: it has a new lease, or is lost.
    pub(super) fn after_sleep(&self, now_ms: u64) -> Power {
        match self.phase {
            PowerPhase::Awake | PowerPhase::Emptying { .. } => self.clone(),
            PowerPhase::Asleep | PowerPhase::Waking => {
                Power { phase: PowerPhase::Awake, since_ms: now_ms, failure: None, ..self.clone() }
            }
        }
    }
}

impl Host {
    /// The host's power state. A zone is always awake.
    #[must_use]
    pub fn power(&self) -> &Power {
        static ALWAYS_AWAKE: Power = Power {
            has_off_program: false,
            wakeability: Wakeability::NoProgram,
            phase: PowerPhase::Awake,
            since_ms: 0,
            reason: String::new(),
            test_ms: None,
            failure: None,
        };
        self.machine().map_or(&ALWAYS_AWAKE, |machine| &machine.power)
    }

    /// Whether it is being drained in order to sleep.
    #[must_use]
    pub fn is_emptying(&self) -> bool {
        matches!(self.power().phase, PowerPhase::Emptying { .. })
    }

    /// Whether the leader is waking it.
    #[must_use]
    pub fn is_waking(&self) -> bool {
        self.power().phase == PowerPhase::Waking
    }

    /// Whether it has come back from sleep within the last ten seconds.
    #[must_use]
    pub fn has_just_woken(&self, now_ms: u64) -> bool {
        let Power { phase, since_ms, .. } = *self.power();
        phase == PowerPhase::Awake && since_ms > 0 && now_ms < since_ms + 10_000
    }

    /// Whether the cluster may count on it: it is not awake, has not failed, and would take VMs if it were woken.
    #[must_use]
    pub fn is_on_standby(&self) -> bool {
        let schedule = match self.power().phase {
            PowerPhase::Awake => return false,
            PowerPhase::Emptying { schedule, .. } => schedule,
            PowerPhase::Asleep | PowerPhase::Waking => self.schedule,
        };
        schedule == Schedule::Open && self.power().failure.is_none()
    }
}

/// The indexes of hosts' power states.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct PowerIndex {
    /// Hosts that are not awake, by node.
    not_awake: OrdSet<(NodeId, HostId)>,
    /// Hosts that are being emptied, woken or tested.
    changing: OrdSet<HostId>,
    asleep: OrdSet<HostId>,
}

impl PowerIndex {
    pub(super) fn update(&mut self, old: Option<&Host>, new: Option<&Host>) {
        let not_awake =
            |host: &Host| (host.power().phase != PowerPhase::Awake).then_some((host.node, host.id));
        shift(&mut self.not_awake, old.and_then(not_awake), new.and_then(not_awake));
        let changing = |host: &Host| {
            let is_tested = host.power().test_ms.is_some();
            (host.is_emptying() || host.is_waking() || is_tested).then_some(host.id)
        };
        shift(&mut self.changing, old.and_then(changing), new.and_then(changing));
        let asleep = |host: &Host| host.is_asleep().then_some(host.id);
        shift(&mut self.asleep, old.and_then(asleep), new.and_then(asleep));
    }
}

impl State {
    /// The hosts that sleep, or are being emptied for it.
    pub fn hosts_not_awake(&self) -> impl Iterator<Item = &Host> {
        self.indexes.power.not_awake.iter().filter_map(|(_, id)| Some(&**self.hosts.get(id)?))
    }

    /// The hosts that are being emptied for sleep, woken or tested.
    pub fn hosts_changing_power(&self) -> impl Iterator<Item = &Host> {
        self.indexes.power.changing.iter().filter_map(|id| Some(&**self.hosts.get(id)?))
    }

    fn hosts_not_awake_on(&self, node: NodeId) -> impl Iterator<Item = &Host> {
        let entries = self.indexes.power.not_awake.range((node, HostId::nil())..);
        let entries = entries.take_while(move |(other, _)| *other == node);
        entries.filter_map(|(_, id)| Some(&**self.hosts.get(id)?))
    }

    /// Whether a node's machine sleeps.
    #[must_use]
    pub fn is_node_asleep(&self, node: NodeId) -> bool {
        self.hosts_not_awake_on(node).any(Host::is_asleep)
    }

    /// Whether a node's machine neither sleeps nor is about to.
    #[must_use]
    pub fn stays_awake(&self, node: NodeId) -> bool {
        self.hosts_not_awake_on(node).next().is_none()
    }

    /// The members whose machines do not sleep.
    pub fn awake_nodes(&self) -> impl Iterator<Item = NodeId> {
        self.nodes.keys().copied().filter(|node| !self.is_node_asleep(*node))
    }

    /// Counts [`State::awake_nodes`] without reading them: a sleeping node has exactly one sleeping host.
    pub(crate) fn awake_node_count(&self) -> usize {
        self.nodes.len().saturating_sub(self.indexes.power.asleep.len())
    }

    /// Whether this boot of a node's machine may power off at any moment. If so, it gets no lease for any host.
    #[must_use]
    pub fn is_powering_off(&self, node: NodeId, boot: BootId) -> bool {
        self.hosts_not_awake_on(node).any(|host| host.is_asleep() && host.boot() == Some(boot))
    }
}
