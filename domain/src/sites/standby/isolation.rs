//! A rehearsal starts the copies themselves. Their NICs are on private networks until their guests have ended, and the
//! disks are back at the checkpoint.

use std::{net::Ipv4Addr, sync::Arc};

use serde::{Deserialize, Serialize};

use super::Standby;
use crate::{
    Draft,
    id::VmId,
    instance::Phase,
    name::Name,
    network::{self, NAT, Previous},
    reconcile::Effect,
    rejected::{Reason, Rejected},
    remote::{self, Content},
    table::Resource,
    vm::{Desired, Network, Vm, VmSpec},
};

/// A VM's network settings, saved during a rehearsal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Isolation {
    /// Its spec, with the real networks and its published ports.
    pub spec: Arc<VmSpec>,
    /// The VM's addresses on the real networks.
    pub addresses: Vec<Ipv4Addr>,
    /// Whether the rehearsal is over, and the guest is being killed.
    pub is_ending: bool,
}

impl Vm {
    /// Set while a rehearsal has its NICs on private networks.
    #[must_use]
    pub fn isolation(&self) -> Option<&Isolation> {
        self.remote.as_ref()?.isolation.as_ref()
    }

    /// Whether its guest may start: it is active, in a rehearsal, or the target of a cloud migration.
    pub(crate) fn may_start(&self) -> bool {
        self.isolation().map_or(self.passive().is_none(), |it| !it.is_ending)
            || self.cloud_role() == Some(crate::cloud_migration::Role::Target)
    }
}

/// Refuses a VM that a failover has taken out of a rehearsal, until it is back on its networks.
pub(crate) fn ensure_connected(vm: &Vm) -> Result<(), Rejected> {
    let message = || format!("VM {} is still leaving a rehearsal; try again later", vm.name);
    vm.isolation().map_or(Ok(()), |_| Err(Rejected::new(Reason::VmBusy, message())))
}

/// Moves a copy's NICs to private networks, and loads its newest checkpoint.
pub(super) fn isolate(draft: &mut Draft, row: &mut Standby, old: &Vm) -> Result<(), String> {
    let checkpoint = draft.state().newest_checkpoint(old.id).cloned().ok_or("it has no copy")?;
    if old.is_in_transit() || old.operation.is_some() {
        return Err("its copy is migrating".to_owned());
    }
    // The rollback would discard what the guest has written here.
    if old.passive().is_some_and(|it| it.content == Content::Own) {
        return Err("its copy has not been updated since the VM left this cluster".to_owned());
    }
    let mut spec = VmSpec { publish: [].into(), ..VmSpec::clone(&old.spec) };
    for nic in &mut spec.nics {
        nic.network =
            Network::Named(rehearsal_network(draft, row, &nic.network).map_err(|it| it.message)?);
    }
    let addresses: Vec<_> = old.addresses.iter().map(|it| it.ipv4).collect();
    let vm = connected(draft, old, spec, &addresses).map_err(|it| it.message)?;
    let state = draft.state();
    if let Some(lack) =
        state.host_of(&vm).and_then(|host| network::network_refusal(state, &vm, host))
    {
        return Err(format!("it cannot be isolated on a host {lack}"));
    }
    let isolation = Isolation { spec: old.spec.clone(), addresses, is_ending: false };
    remote::load_checkpoint(
        draft,
        &vm.with_remote(|it| it.isolation = Some(isolation)),
        &checkpoint,
    );
    Ok(())
}

/// Returns the private network that replaces this one, and creates it if it is missing.
fn rehearsal_network(
    draft: &mut Draft,
    row: &mut Standby,
    original: &Network,
) -> Result<Name, Rejected> {
    let (state, key) = (draft.state(), |name: &Name| (row.project.clone(), name.clone()));
    let is_private = |name: &Name| state.networks.get(&key(name)).is_some_and(|it| it.private);
    if let Some((_, twin)) = row.twins.iter().find(|(it, twin)| it == original && is_private(twin))
    {
        return Ok(twin.clone());
    }
    let name = match original {
        Network::Nat => Name::new(NAT).ok(),
        Network::Named(name) => Some(name.clone()),
        Network::Bridge(_) => None,
    };
    let network = name.as_ref().and_then(|name| state.networks.get(&key(name))).cloned();
    let wanted = format!("rehearsal-{}", name.as_ref().map_or("bridge", Name::as_str));
    let twin = Name::unused(&wanted, |name| state.networks.contains_key(&key(name)));
    network::add_private_copy(draft, key(&twin), network.as_deref())?;
    row.twins.push((original.clone(), twin.clone()));
    Ok(twin)
}

/// Returns the VM with another spec. Its NICs keep their MAC addresses, and get these IP addresses if they are free.
fn connected(
    draft: &mut Draft,
    vm: &Vm,
    spec: VmSpec,
    addresses: &[Ipv4Addr],
) -> Result<Vm, Rejected> {
    let mut vm = Vm { spec: Arc::new(spec), ..vm.clone() };
    network::assign(draft, &mut vm, Previous::Backup(addresses))?;
    Ok(vm)
}

/// Kills the guests of a project's rehearsal, and discards what they have written.
pub(super) fn end_all(draft: &mut Draft, project: &Name) {
    let is_isolated = |vm: &&Arc<Vm>| vm.isolation().is_some_and(|it| !it.is_ending);
    for old in draft.state().vms_in(project).filter(is_isolated).cloned().collect::<Vec<_>>() {
        let vm = old
            .with_remote(|remote| remote.isolation.iter_mut().for_each(|it| it.is_ending = true));
        let vm = Vm { desired: Desired::Killed, ..vm };
        // After a restore, a failover may be missing from the log.
        let is_known = old.passive().is_some_and(|it| it.content != Content::Unknown);
        match draft.state().newest_checkpoint(vm.id).filter(|_| is_known).cloned() {
            Some(checkpoint) => remote::load_checkpoint(draft, &vm, &checkpoint),
            None => draft.put(vm),
        }
    }
}

/// Gives a VM its networks back, once the rehearsal's guest has ended.
pub(super) fn reconcile(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let Some(old) = state.vms.get(&id).cloned() else { return };
    let Some(isolation) = old.isolation().filter(|it| it.is_ending) else { return };
    if state.idle_instance(&old).is_none() {
        return;
    }
    let mut spec = VmSpec::clone(&isolation.spec);
    network::drop_unavailable(draft, &old, &mut spec);
    // If a network was deleted meanwhile, the VM stays on the private one, and the next round reports that.
    let vm = connected(draft, &old, spec, &isolation.addresses).unwrap_or_else(|_| Vm::clone(&old));
    draft.put(Vm { desired: Desired::Stopped, ..vm.with_remote(|remote| remote.isolation = None) });
    draft.add_effect(Effect::Reconfigure(id, None));
}

/// Retries the failed instances of copies. No user can, and a failed one takes neither a rollback nor an update.
pub(super) fn retry_failed(draft: &mut Draft, project: &Name) {
    const RETRY_MS: u64 = 10_000;
    let (state, now_ms) = (draft.state(), draft.state().now_ms);
    let is_due = |vm: &&Arc<Vm>| {
        !vm.may_start()
            && now_ms >= vm.desired_since_ms + RETRY_MS
            && state.instance_of(vm.id).is_some_and(|it| it.phase == Phase::Failed)
    };
    for vm in state.vms_in(project).filter(is_due).cloned().collect::<Vec<_>>() {
        draft.put(Vm { desired_since_ms: now_ms, ..Vm::clone(&vm) });
        draft.add_effect(Effect::RetryInstance(vm.id));
    }
}

pub(super) fn remove_unused_twins(draft: &mut Draft, project: &Name) {
    let Some(old) = draft.state().standbys.get(project).filter(|it| !it.twins.is_empty()).cloned()
    else {
        return;
    };
    let mut row = Standby::clone(&old);
    row.twins.retain(|(_, twin)| {
        let state = draft.state();
        let network = state.networks.get(&(project.clone(), twin.clone())).filter(|it| it.private);
        let Some(network) = network.cloned() else { return false };
        let is_used = state.vms_on_network(&network).next().is_some();
        if !is_used {
            draft.delete::<network::Network>(network.key());
        }
        is_used
    });
    if row != *old {
        draft.put(row);
    }
}
