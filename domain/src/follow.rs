//! What follows from what has changed: the one step after the rules of a command.
//!
//! A rule writes what was asked or seen into its own noun's rows, and nothing else. What it wants of others' rows it says
//! as a `Consequence`. Each row that is written queues rechecks, and these run until nothing
//! follows. Rechecks have a fixed order, so every node gets the same.
//!
//! ```text
//!  command ─► rule ─► own rows, consequences ─► rows ─► rechecks ─► rows ─► … ─► nothing more ─► workers are handed out
//! ```
//!
//! A command with many rows, such as the reports of a node, is as many small commands: each is followed by itself.

mod consequence;

use std::collections::BTreeSet;

pub(crate) use consequence::Consequence;

use crate::{
    Draft, Feature, disk, host,
    id::{HostId, VmId},
    operation, vm,
};

/// The key of something to evaluate again after a change. The least runs first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Recheck {
    /// A host became reachable or unreachable, or was taken up again.
    HostReachability(HostId),
    /// It became known that guests of a host have ended.
    Ended(HostId),
    /// The VM has an instance on another host, or an operation that was not under way: can that be worked on?
    Place(VmId),
    /// The VM, its instances or its operation have changed.
    Vm(VmId),
    /// Hosts or pools came or went: disks may be removable that were not.
    Pools,
}

/// The pending rechecks, in order.
pub type RecheckQueue = BTreeSet<Recheck>;

/// More rechecks than this in a row mean that two handlers undo each other.
const RECHECKS_MAX: usize = 10_000_000;

/// Does what rules have said, then goes over what was touched until nothing follows.
///
/// # Panics
/// When there is no end: the command is then refused as a bug, on every node alike.
pub(crate) fn follow(draft: &mut Draft) {
    draft.step(|draft| {
        while let Some(next) = draft.next_consequence() {
            next.carry_out(draft);
        }
        run_rechecks(draft);
    });
}

fn run_rechecks(draft: &mut Draft) {
    for _ in 0..RECHECKS_MAX {
        match draft.next_recheck() {
            Some(Recheck::HostReachability(host)) => host::heard(draft, host),
            Some(Recheck::Ended(host)) => host::guests_ended(draft, host),
            Some(Recheck::Pools) => disk::protocol5::clear_all(draft),
            Some(Recheck::Place(vm)) => operation::begin(draft, vm),
            Some(Recheck::Vm(vm)) => {
                settle(draft, vm);
                if !draft.state().has(Feature::EagerRechecks) {
                    // Protocol 4 takes one step of a migration for each report.
                    draft.cancel_recheck(Recheck::Vm(vm));
                }
            }
            None => return,
        }
    }
    unreachable!("consequences without end");
}

/// Most VMs have nothing to settle, and each look at a table takes time.
fn settle(draft: &mut Draft, id: VmId) {
    let Some(vm) = draft.state().vms.get(&id) else { return };
    let (goes, has_changes) = (vm.deleting, vm.has_disk_changes());
    if goes {
        vm::continue_deletion(draft, id);
    }
    if goes || has_changes {
        disk::reconcile(draft, id);
    }
    operation::settle(draft, id);
}

#[cfg(test)]
mod tests {
    use crate::{Draft, State, name::Name, principal::Principal, project::Project};

    #[test]
    #[cfg(debug_assertions)]
    #[should_panic(expected = "say it as a consequence")]
    fn a_rule_writes_no_row_of_another_noun() {
        let mut draft = Draft::new(State::default(), Principal::Founder, 0);
        draft.ruled(&["vm"], |draft| draft.put(Project::new(Name::default_project(), false)));
    }
}
