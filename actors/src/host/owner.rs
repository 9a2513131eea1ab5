//! Checks that a host's disks belong to it before the node takes over the host. Disks left by another cluster or host
//! must not be touched, and an unmounted file system looks like an empty one.

use std::collections::BTreeSet;

use domain::{
    State,
    id::VmId,
    instance::{Instance, Phase, Role},
};
use drivers::{ErrorKind, Owner, Ownership};
use raft_store::Consistency;

use super::{HostState, LocalHost, instance::within};

/// The result of checking the ownership marker of a host's disks.
#[derive(Debug, PartialEq, Eq)]
enum Verdict {
    /// The disks belong to this host.
    Ours,
    /// They belong to this host, but the marker must still be written.
    Mark(Owner),
    /// They belong to another host or cluster, or the owner is unknown.
    NotOurs(String),
}

/// The evidence from one VM on whether the host's file system is mounted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Trace {
    /// Its disks exist, so the file system is mounted.
    There,
    /// Its guest may have written to its disks, but they are missing.
    Missing,
    /// No evidence: its disks are in a pool, were never written to, or are being removed.
    Nothing,
}

/// Classifies one VM. `goes`: it is being deleted or moved. `there`: the driver has it.
fn trace(phase: Phase, goes: bool, there: bool) -> Trace {
    let written = match phase {
        Phase::Running | Phase::Paused | Phase::Stopped => true,
        Phase::Reserved | Phase::Ready | Phase::Failed | Phase::Arrived | Phase::Yielded => false,
    };
    match (written, there, goes) {
        // It may have been prepared after the file system was unmounted.
        (false, _, _) => Trace::Nothing,
        (true, true, _) => Trace::There,
        // Its disks may have been deleted before the node could report it.
        (true, false, true) => Trace::Nothing,
        (true, false, false) => Trace::Missing,
    }
}

fn trace_of(state: &State, instance: &Instance, there: &BTreeSet<VmId>) -> Trace {
    let Some(vm) = state.vms.get(&instance.vm).filter(|vm| vm.spec.pool.is_none()) else {
        return Trace::Nothing;
    };
    trace(instance.phase, vm.deleting || instance.role != Role::Active, there.contains(&vm.id))
}

/// Returns the number of VMs with missing disks, if there are any and no VM's disks exist.
fn all_gone(traces: impl Iterator<Item = Trace>) -> Option<usize> {
    let mut missing = 0;
    for trace in traces {
        match trace {
            Trace::There => return None,
            Trace::Missing => missing += 1,
            Trace::Nothing => {}
        }
    }
    (missing > 0).then_some(missing)
}

/// Like `all_gone`, for a host whose driver has the VMs in `there`.
fn all_gone_from(state: &State, host: &LocalHost, there: &BTreeSet<VmId>) -> Option<usize> {
    all_gone(state.instances_on(host.id).map(|instance| trace_of(state, instance, there)))
}

fn judge(state: &State, host: &LocalHost, owned: Ownership, there: &BTreeSet<VmId>) -> Verdict {
    let name = &host.name;
    let Some(cluster) = &state.cluster else {
        return Verdict::NotOurs("the cluster is not initialized yet".to_owned());
    };
    let ours = Owner { cluster: cluster.id, host: host.id };
    match owned {
        Ownership::Nothing => return Verdict::Ours,
        Ownership::Marked(owner) if owner == ours => return Verdict::Ours,
        Ownership::Marked(other) if other.cluster != ours.cluster => {
            return Verdict::NotOurs(format!(
                "its disks belong to another cluster, {}. Stop the node, then take them over with `novacron node \
                 adopt-host {name}` or delete them with `novacron node empty-host {name}`",
                other.cluster
            ));
        }
        Ownership::Marked(other) => {
            let known = state.hosts.get(&other.host).map(|row| row.name.to_string());
            return Verdict::NotOurs(format!(
                "its disks belong to host {} of this cluster. If this host replaces that one, stop the node and run \
                 `novacron node adopt-host {name}`",
                known.unwrap_or_else(|| other.host.to_string())
            ));
        }
        Ownership::Unmarked => {}
    }
    if let Some(count) = all_gone_from(state, host, there) {
        return Verdict::NotOurs(format!(
            "the disks of all its {count} VMs are missing. Check that their file system is mounted. If they are lost \
             for good, stop the node and run `novacron node adopt-host {name}`"
        ));
    }
    if state.hosts.contains_key(&host.id) || there.is_empty() {
        return Verdict::Mark(ours);
    }
    // A host that was renamed, or whose machine was replaced, has the VMs of a known host.
    let before = there.iter().find_map(|vm| state.hosts.get(&state.instance_of(*vm)?.host));
    let whose = match before {
        Some(host) => format!("They seem to belong to host {}: use --id {}", host.name, host.id),
        None => "If they belong to no host of this cluster, use --id new".to_owned(),
    };
    Verdict::NotOurs(format!(
        "it has {} VMs, and no record of the host that they belong to. Stop the node and run `novacron node \
         adopt-host {name} --id ID`. {whose}",
        there.len()
    ))
}

impl HostState {
    /// Verifies that the disks on the host belong to it, and writes the marker if it is missing.
    ///
    /// # Errors
    /// A message for admins, if they do not or it cannot be determined.
    pub(super) async fn own(&self, state: &State, owned: Ownership) -> Result<(), String> {
        let host = &self.tools.host;
        let verdict = if owned == Ownership::Unmarked {
            let newest = self.tools.store.read(Consistency::Linearizable).await;
            let newest = newest.map_err(|error| error.to_string())?;
            let seen =
                within(host.driver.observe_all()).await.map_err(|error| error.to_string())?;
            let there = seen.instances.iter().map(|seen| seen.vm).chain(seen.unseen.into_keys());
            judge(&newest.state, host, owned, &there.collect())
        } else {
            judge(state, host, owned, &BTreeSet::new())
        };
        match verdict {
            Verdict::Ours => Ok(()),
            Verdict::NotOurs(why) => Err(why),
            Verdict::Mark(owner) => match within(host.driver.own(&owner)).await {
                // Older drivers do not support markers.
                Err(error) if error.kind != ErrorKind::Protocol => Err(error.to_string()),
                Ok(()) | Err(_) => Ok(()),
            },
        }
    }

    /// Whether the file system with the host's disks has disappeared. If so, a missing instance does not prove that its
    /// guest has ended.
    pub(super) async fn has_lost_disks(&self, state: &State, there: &BTreeSet<VmId>) -> bool {
        let host = &self.tools.host;
        if all_gone_from(state, host, there).is_none() {
            return false;
        }
        let inventory = within(host.driver.inventory()).await;
        inventory.is_ok_and(|inventory| inventory.ownership == Ownership::Unmarked)
    }
}

#[cfg(test)]
mod tests {
    use super::{
        Trace::{Missing, Nothing, There},
        *,
    };

    #[test]
    fn disks_count_as_lost_only_if_no_vm_is_found() {
        let check = |traces: &[Trace], expected| {
            assert_eq!(all_gone(traces.iter().copied()), expected, "{traces:?}");
        };
        check(&[], None);
        check(&[Nothing], None);
        check(&[Missing, Nothing, Missing], Some(2));
        check(&[Missing, There], None);
    }

    #[test]
    fn vm_being_removed_does_not_count_as_missing() {
        let check = |phase, goes, there, expected| {
            assert_eq!(trace(phase, goes, there), expected, "{phase:?} {goes} {there}");
        };
        check(Phase::Running, false, false, Missing);
        check(Phase::Running, true, false, Nothing);
        check(Phase::Stopped, true, true, There);
        check(Phase::Ready, false, true, Nothing);
    }
}
