//! Fencing: decides whether the guests of an unreachable host are known to have ended.
//!
//! Being unreachable proves nothing, because a partitioned host keeps running. Only [`Evidence`] proves that guests
//! have ended, and its kinds differ in scope. The guard, a process on the host that kills guests when the lease is not
//! renewed, ends only the guests that may fail over. A powered-off machine runs no guests at all.

use serde::{Deserialize, Serialize};

use super::Host;
use crate::{
    Draft, Fence, State,
    id::{BootId, HostId},
    instance::Instance,
    migration,
    principal::Principal,
    reconcile::{Recheck, reconcile},
    rejected::{Reason, Rejected},
    setting::Key,
    variants::variants,
};

/// The mechanism that ends a host's guests when its lease is not renewed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum Fencing {
    /// None: the guests keep running.
    #[default]
    None,
    /// The guard, a separate process on the host. It has been verified to work, and its deadline is before the lease
    /// expires.
    Guard,
    /// The guard and a watchdog. If the guard hangs, the watchdog resets the machine before the lease expires.
    Watchdog,
}

variants!(Fencing: as_str);

impl Fencing {
    /// The setting that decides whether an expired lease counts as evidence with this mechanism. `None` without a
    /// mechanism.
    const fn trust_setting(self) -> Option<Key> {
        match self {
            Fencing::None => None,
            Fencing::Guard => Some(Key::FailoverByGuard),
            Fencing::Watchdog => Some(Key::FailoverByWatchdog),
        }
    }
}

impl State {
    /// Whether an expired lease proves that the protected guests of a host with this mechanism have ended.
    #[must_use]
    pub fn trusts(&self, fencing: Fencing) -> bool {
        fencing.trust_setting().is_some_and(|key| self.setting(key) == 1)
    }
}

/// Proof that guests of a lost host have ended, weakest first. Code relies on the order: anything above `Guard` means
/// that the machine is powered off.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum Evidence {
    /// The lease has expired. Before that, the host's guard ended its guests or its watchdog reset the machine.
    Guard,
    /// A fencing agent cut the host's power and verified that it is off.
    Agent,
    /// An admin confirmed that the host is off.
    Person,
}

variants!(Evidence: as_str);

impl Evidence {
    /// Whether it proves that this instance's guest has ended. A guard does not end guests that cannot fail over.
    #[must_use]
    pub const fn covers(self, instance: &Instance) -> bool {
        match self {
            Evidence::Guard => instance.guarded,
            Evidence::Agent | Evidence::Person => true,
        }
    }
}

/// Returns the host, if `fence` is that of its latest lease and the command comes from the host's node.
pub(crate) fn host_of_caller(draft: &Draft, id: HostId, fence: Fence) -> Result<Host, Rejected> {
    let host = host_with_fence(draft, id, fence)?;
    if matches!(*draft.principal(), Principal::Node(node) if node == host.node) {
        return Ok(host);
    }
    Err(Rejected::new(Reason::Fenced, "another node controls the host"))
}

/// Records that a fencing agent has verified that a host is off. `fence` is that of the host's lease when the agent was
/// started. The report is refused if a new lease was granted since.
pub(super) fn record_powered_off(
    draft: &mut Draft,
    id: HostId,
    boot: BootId,
    fence: Fence,
) -> Result<(), Rejected> {
    let host = host_with_fence(draft, id, fence)?;
    if host.boot() != Some(boot) {
        return Err(Rejected::new(Reason::Fenced, "the host has rebooted since"));
    }
    super::mark_unreachable(draft, id);
    reconcile(draft);
    record_evidence(draft, id, Evidence::Agent);
    draft.recheck(Recheck::Pools);
    Ok(())
}

/// Returns the host, if `fence` is that of its latest lease.
fn host_with_fence(draft: &Draft, id: HostId, fence: Fence) -> Result<Host, Rejected> {
    let host = draft.state().hosts.get(&id).ok_or_else(|| Rejected::not_found("host", id))?;
    if host.fence != fence {
        return Err(Rejected::new(Reason::Fenced, "the host was given a new lease since"));
    }
    Ok(Host::clone(host))
}

/// Records an admin's confirmation that a lost or absent host is off.
pub(super) fn confirm_dead(draft: &mut Draft, id: HostId, boot: BootId) -> Result<(), Rejected> {
    let state = draft.state();
    let host = state.hosts.get(&id).ok_or_else(|| Rejected::not_found("host", id))?;
    let Some(machine) = host.machine() else {
        let message =
            format!("host {} is rented; its VMs run even if no node drives it", host.name);
        return Err(Rejected::new(Reason::HostUnfit, message));
    };
    let is_absent = state.absence_left_ms(id).is_some();
    if machine.boot != boot {
        let message = format!("host {} has rebooted; check its state again", host.name);
        return Err(Rejected::new(Reason::HostUnfit, message));
    }
    if host.is_guest_state_known() && !is_absent {
        let message = state.not_lost_yet(host).unwrap_or_else(|| {
            let status = host.status.as_str();
            format!("host {} is {status}; only a lost host can be confirmed dead", host.name)
        });
        return Err(Rejected::new(Reason::HostUnfit, message));
    }
    if is_absent {
        // The host announced that it would return, so it still has a lease. Revoke that first.
        super::mark_unreachable(draft, id);
        draft.recheck(Recheck::Pools);
        reconcile(draft);
    }
    record_evidence(draft, id, Evidence::Person);
    draft.reply_object("host", id);
    Ok(())
}

/// Records an expired lease as evidence, if the host had a guard or watchdog and the settings trust it.
pub(super) fn lease_expired(draft: &mut Draft, id: HostId) {
    let state = draft.state();
    let Some(host) = state.hosts.get(&id) else { return };
    if state.trusts(host.fencing()) {
        record_evidence(draft, id, Evidence::Guard);
    }
}

/// Records that the guests covered by `evidence` have ended. If the machine is off, the rechecks that follow remove the
/// instances of VMs that are being deleted. Other instances stay, because their disks may be intact.
fn record_evidence(draft: &mut Draft, id: HostId, evidence: Evidence) {
    let Some(host) = draft.state().hosts.get(&id) else { return };
    let host = host.with_machine(|machine| {
        machine.fencing_evidence = machine.fencing_evidence.max(Some(evidence))
    });
    draft.put(host);
}

/// Updates the migrations and rechecks the VMs of a host whose guests are known to have ended.
pub(crate) fn guests_ended(draft: &mut Draft, id: HostId) {
    let Some(evidence) = draft.state().hosts.get(&id).and_then(|host| host.fencing_evidence())
    else {
        return;
    };
    migration::host_ended(draft, id, evidence);
    let vms: Vec<_> = draft.state().instances_on(id).map(|instance| instance.vm).collect();
    vms.into_iter().for_each(|vm| draft.recheck(Recheck::Vm(vm)));
}
