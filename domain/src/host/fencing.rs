//! Whether the guests of a host that is not heard of are known to have ended, and how.
//!
//! Silence proves nothing: a host that is cut off runs on. What proves that its guests ended is
//! [`Evidence`], and each kind covers what it covers: a guard ends the guests that may be started
//! elsewhere, and no others; a machine without power runs none.

use serde::{Deserialize, Serialize};

use super::Host;
use crate::{
    Draft, Fence,
    follow::{Recheck, follow},
    id::{BootId, HostId},
    instance::Instance,
    migration,
    principal::Principal,
    rejected::{Reason, Rejected},
    setting::Key,
    variants::variants,
};

/// What ends a host's guests when the host cannot renew its lease.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum Fencing {
    /// Nothing: they run on.
    #[default]
    None,
    /// The guard, a process of its own on the host. It was seen to work, and has a deadline that lies
    /// before the end of the lease.
    Guard,
    /// The guard and a watchdog, which resets the machine before the end of the lease when the guard stands
    /// still.
    Watchdog,
}

variants!(Fencing: as_str);

impl Fencing {
    /// The setting that says whether a lapsed lease proves anything where this ends the guests; none where
    /// nothing does.
    const fn counts_by(self) -> Option<Key> {
        match self {
            Fencing::None => None,
            Fencing::Guard => Some(Key::FailoverByGuard),
            Fencing::Watchdog => Some(Key::FailoverByWatchdog),
        }
    }
}

/// How it is known that guests of a lost host have ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum Evidence {
    /// The lease lapsed, and the host's guard ends its guests before that, or its watchdog resets it.
    Guard,
    /// A fencing agent cut the host's power and read it back as off.
    Agent,
    /// A person has seen that the host is off.
    Person,
}

variants!(Evidence: as_str);

impl Evidence {
    /// Whether it proves the end of this instance's guest. A guard spares guests that are to stay.
    #[must_use]
    pub const fn covers(self, instance: &Instance) -> bool {
        match self {
            Evidence::Guard => instance.guarded,
            Evidence::Agent | Evidence::Person => true,
        }
    }
}

/// The host, if the node that drives it under this lease speaks of it.
pub(crate) fn driven(draft: &Draft, id: HostId, fence: Fence) -> Result<Host, Rejected> {
    let host = held(draft, id, fence)?;
    if matches!(*draft.principal(), Principal::Node(node) if node == host.node) {
        return Ok(host);
    }
    Err(Rejected::new(Reason::Fenced, "another node controls the host"))
}

/// A fencing agent has read the power of a host back as off. `fence` is that of the lease which the
/// host held when the agent was sent: whoever has taken the host up since is not meant.
pub(super) fn powered_off(
    draft: &mut Draft,
    id: HostId,
    boot: BootId,
    fence: Fence,
) -> Result<(), Rejected> {
    let host = held(draft, id, fence)?;
    if host.boot() != Some(boot) {
        return Err(Rejected::new(Reason::Fenced, "the host has rebooted since"));
    }
    super::lose(draft, id);
    follow(draft);
    end(draft, id, Evidence::Agent);
    draft.recheck(Recheck::Pools);
    Ok(())
}

/// The host, if its last lease is the one meant.
fn held(draft: &Draft, id: HostId, fence: Fence) -> Result<Host, Rejected> {
    let host = draft.state().hosts.get(&id).ok_or_else(|| Rejected::not_found("host", id))?;
    if host.fence != fence {
        return Err(Rejected::new(Reason::Fenced, "the host was given a new lease since"));
    }
    Ok(Host::clone(host))
}

/// A person says that a host which is lost, or away, is off.
pub(super) fn confirm_dead(draft: &mut Draft, id: HostId, boot: BootId) -> Result<(), Rejected> {
    let state = draft.state();
    let host = state.hosts.get(&id).ok_or_else(|| Rejected::not_found("host", id))?;
    let Some(machine) = host.machine() else {
        let message =
            format!("host {} is rented; its VMs run even if no node drives it", host.name);
        return Err(Rejected::new(Reason::HostUnfit, message));
    };
    let is_away = state.away_for_ms(id).is_some();
    if (host.knows_its_guests() && !is_away) || machine.boot != boot {
        let message =
            format!("host {} is reachable again or has rebooted; check its state again", host.name);
        return Err(Rejected::new(Reason::HostUnfit, message));
    }
    if is_away {
        // It was to come back, and will not.
        super::lose(draft, id);
        draft.recheck(Recheck::Pools);
        follow(draft);
    }
    end(draft, id, Evidence::Person);
    draft.reply_object("host", id);
    Ok(())
}

/// What the lapse of a host's lease proves.
pub(super) fn lapsed(draft: &mut Draft, id: HostId) {
    let state = draft.state();
    let Some(host) = state.hosts.get(&id) else { return };
    if host.fencing().counts_by().is_some_and(|key| state.setting(key) == 1) {
        end(draft, id, Evidence::Guard);
    }
}

/// It is known that the guests which `evidence` covers have ended. Instances of VMs that are on their way
/// out are gone with a machine that is off; the others stay where they are: their disks may be good.
fn end(draft: &mut Draft, id: HostId, evidence: Evidence) {
    let Some(host) = draft.state().hosts.get(&id) else { return };
    let host = host.with(|machine| machine.ended = machine.ended.max(Some(evidence)));
    draft.put(host);
}

/// Guests have ended with their host, and with them what they were to migrations.
pub(crate) fn guests_ended(draft: &mut Draft, id: HostId) {
    let Some(evidence) = draft.state().hosts.get(&id).and_then(|host| host.ended()) else { return };
    migration::host_ended(draft, id, evidence);
    let vms: Vec<_> = draft.state().instances_on(id).map(|instance| instance.vm).collect();
    vms.into_iter().for_each(|vm| draft.recheck(Recheck::Vm(vm)));
}
