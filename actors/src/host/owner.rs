//! Checks that a host's disks belong to it before the node takes over the host. Disks left by another cluster or host
//! must not be touched, and an unmounted file system looks like an empty one.

use std::collections::BTreeSet;

use domain::{
    State,
    id::VmId,
    instance::{Instance, Phase, Role},
};
use drivers::{Owner, Ownership};
use raft_store::Consistency;

use super::{HostState, LocalHost, instance::with_timeout};

/// The result of checking the ownership marker of a host's disks.
#[derive(Debug, PartialEq, Eq)]
enum OwnerCheck {
    /// The disks belong to this host.
    Ours,
    /// They belong to this host, but the marker must still be written.
    NeedsMarker(Owner),
    /// They belong to another host or cluster, or the owner is unknown.
    NotOurs(String),
}

/// The evidence from one VM on whether the host's file system is mounted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum DiskPresence {
    /// Its disks exist, so the file system is mounted.
    Present,
    /// Its guest may have written to its disks, but they are missing.
    Missing,
    /// No evidence: its disks are in a pool, were never written to, or are being removed.
    Unknown,
}

/// Classifies one VM. `is_leaving`: it is being deleted or moved. `present`: the driver has it.
fn presence(phase: Phase, is_leaving: bool, present: bool) -> DiskPresence {
    let written = match phase {
        Phase::Running | Phase::Paused | Phase::Stopped => true,
        Phase::Reserved | Phase::Ready | Phase::Failed | Phase::Arrived | Phase::Yielded => false,
    };
    match (written, present, is_leaving) {
        // Unwritten disks prove nothing: the driver may have created them while the file system was unmounted.
        (false, _, _) => DiskPresence::Unknown,
        (true, true, _) => DiskPresence::Present,
        // Its disks may have been deleted before the node could report it.
        (true, false, true) => DiskPresence::Unknown,
        (true, false, false) => DiskPresence::Missing,
    }
}

fn presence_of(state: &State, instance: &Instance, present: &BTreeSet<VmId>) -> DiskPresence {
    let Some(vm) = state.vms.get(&instance.vm).filter(|vm| vm.spec.pool.is_none()) else {
        return DiskPresence::Unknown;
    };
    presence(instance.phase, vm.deleting || instance.role != Role::Active, present.contains(&vm.id))
}

/// Returns the number of VMs with missing disks, if there are any and no VM's disks exist.
fn count_if_all_missing(presences: impl Iterator<Item = DiskPresence>) -> Option<usize> {
    let mut missing = 0;
    for presence in presences {
        match presence {
            DiskPresence::Present => return None,
            DiskPresence::Missing => missing += 1,
            DiskPresence::Unknown => {}
        }
    }
    (missing > 0).then_some(missing)
}

/// Like `count_if_all_missing`, for a host whose driver has the VMs in `present`.
fn count_missing_on(state: &State, host: &LocalHost, present: &BTreeSet<VmId>) -> Option<usize> {
    count_if_all_missing(
        state.instances_on(host.id).map(|instance| presence_of(state, instance, present)),
    )
}

fn check_owner(
    state: &State,
    host: &LocalHost,
    ownership: Ownership,
    present: &BTreeSet<VmId>,
) -> OwnerCheck {
    let name = &host.name;
    let Some(cluster) = &state.cluster else {
        return OwnerCheck::NotOurs("the cluster is not initialized yet".to_owned());
    };
    let ours = Owner { cluster: cluster.id, host: host.id };
    match ownership {
        Ownership::Stateless => return OwnerCheck::Ours,
        Ownership::Marked(owner) if owner == ours => return OwnerCheck::Ours,
        Ownership::Marked(other) if other.cluster != ours.cluster => {
            return OwnerCheck::NotOurs(format!(
                "its disks belong to another cluster, {}. Stop the node, then take them over with `novacron node \
                 adopt-host {name}` or delete them with `novacron node empty-host {name}`",
                other.cluster
            ));
        }
        Ownership::Marked(other) => {
            let known = state.hosts.get(&other.host).map(|row| row.name.to_string());
            return OwnerCheck::NotOurs(format!(
                "its disks belong to host {} of this cluster. If this host replaces that one, stop the node and run \
                 `novacron node adopt-host {name}`",
                known.unwrap_or_else(|| other.host.to_string())
            ));
        }
        Ownership::Unmarked => {}
    }
    if let Some(count) = count_missing_on(state, host, present) {
        return OwnerCheck::NotOurs(format!(
            "the disks of all its {count} VMs are missing. Check that their file system is mounted. If they are lost \
             for good, stop the node and run `novacron node adopt-host {name}`"
        ));
    }
    if state.hosts.contains_key(&host.id) || present.is_empty() {
        return OwnerCheck::NeedsMarker(ours);
    }
    // A host that was renamed, or whose machine was replaced, has the VMs of a known host.
    let previous_host =
        present.iter().find_map(|vm| state.hosts.get(&state.instance_of(*vm)?.host));
    let hint = match previous_host {
        Some(host) => format!("They seem to belong to host {}: use --id {}", host.name, host.id),
        None => "If they belong to no host of this cluster, use --id new".to_owned(),
    };
    OwnerCheck::NotOurs(format!(
        "it has {} VMs, and no record of the host that they belong to. Stop the node and run `novacron node \
         adopt-host {name} --id ID`. {hint}",
        present.len()
    ))
}

impl HostState {
    /// Verifies that the disks on the host belong to it, and writes the marker if it is missing.
    ///
    /// # Errors
    /// A message for admins, if they do not or it cannot be determined.
    pub(super) async fn verify_owner(
        &self,
        state: &State,
        ownership: Ownership,
    ) -> Result<(), String> {
        let host = &self.context.host;
        let result = if ownership == Ownership::Unmarked {
            let newest = self.context.store.read(Consistency::Linearizable).await;
            let newest = newest.map_err(|error| error.to_string())?;
            let seen =
                with_timeout(host.driver.observe_all()).await.map_err(|error| error.to_string())?;
            let present = seen.instances.iter().map(|seen| seen.vm).chain(seen.errors.into_keys());
            check_owner(&newest.state, host, ownership, &present.collect())
        } else {
            check_owner(state, host, ownership, &BTreeSet::new())
        };
        match result {
            OwnerCheck::Ours => Ok(()),
            OwnerCheck::NotOurs(reason) => Err(reason),
            OwnerCheck::NeedsMarker(owner) => {
                with_timeout(host.driver.set_owner(&owner)).await.map_err(|error| error.to_string())
            }
        }
    }

    /// Whether the file system with the host's disks has disappeared. If so, a missing instance does not prove that its
    /// guest has ended.
    pub(super) async fn has_lost_disks(&self, state: &State, present: &BTreeSet<VmId>) -> bool {
        let host = &self.context.host;
        if count_missing_on(state, host, present).is_none() {
            return false;
        }
        let inventory = with_timeout(host.driver.inventory()).await;
        inventory.is_ok_and(|inventory| inventory.ownership == Ownership::Unmarked)
    }
}

#[cfg(test)]
mod tests {
    use super::{
        DiskPresence::{Missing, Present, Unknown},
        *,
    };

    #[test]
    fn disks_count_as_lost_only_if_no_vm_is_found() {
        let check = |presences: &[DiskPresence], expected| {
            assert_eq!(count_if_all_missing(presences.iter().copied()), expected, "{presences:?}");
        };
        check(&[], None);
        check(&[Unknown], None);
        check(&[Missing, Unknown, Missing], Some(2));
        check(&[Missing, Present], None);
    }

    #[test]
    fn vm_being_removed_does_not_count_as_missing() {
        let check = |phase, is_leaving, present, expected| {
            assert_eq!(
                presence(phase, is_leaving, present),
                expected,
                "{phase:?} {is_leaving} {present}"
            );
        };
        check(Phase::Running, false, false, Missing);
        check(Phase::Running, true, false, Unknown);
        check(Phase::Stopped, true, true, Present);
        check(Phase::Ready, false, true, Unknown);
    }
}
