//! What follows from what has changed: the one step after the rules of a command.
//!
//! A rule writes what was asked or seen into its own noun's rows, and nothing else. What it wants of others' rows it says
//! as a `Consequence`. Each row that is written says what is to be looked at again, and this goes on until nothing
//! follows. Looks have a fixed order, so every node gets the same.
//!
//! ```text
//!  command ─► rule ─► own rows, consequences ─► rows ─► looks ─► rows ─► … ─► nothing more ─► workers are handed out
//! ```
//!
//! A command with many rows, such as the reports of a node, is as many small commands: each is followed by itself.

mod consequence;

use std::collections::BTreeSet;

pub(crate) use consequence::Consequence;

use crate::{
    Draft, Feature, host,
    id::{HostId, VmId},
    operation, vm,
};

/// Something that may have consequences. The least goes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Look {
    /// A host became reachable or unreachable, or was taken up again.
    Heard(HostId),
    /// It became known that guests of a host have ended.
    Ended(HostId),
    /// The VM has an instance on another host, or an operation that was not under way: can that be worked on?
    Place(VmId),
    /// The VM, its instances or its operation have changed.
    Vm(VmId),
    /// Hosts or pools came or went: disks may be removable that were not.
    Pools,
}

/// What is still to be looked at.
pub type Looks = BTreeSet<Look>;

/// More looks than that in a row mean two rules that undo each other.
const LOOKS_MAX: usize = 10_000_000;

/// Does what rules have said, then goes over what was touched until nothing follows.
///
/// # Panics
/// When there is no end: the command is then refused as a bug, on every node alike.
pub(crate) fn follow(draft: &mut Draft) {
    draft.step(|draft| {
        while let Some(next) = draft.next_consequence() {
            next.carry_out(draft);
        }
        look_again(draft);
    });
}

fn look_again(draft: &mut Draft) {
    for _ in 0..LOOKS_MAX {
        match draft.next_look() {
            Some(Look::Heard(host)) => host::heard(draft, host),
            Some(Look::Ended(host)) => host::guests_ended(draft, host),
            Some(Look::Pools) => vm::clear_pools(draft),
            Some(Look::Place(vm)) => operation::begin(draft, vm),
            Some(Look::Vm(vm)) => {
                settle(draft, vm);
                if !draft.state().has(Feature::EagerRechecks) {
                    // Protocol 4 takes one step of a migration for each report.
                    draft.overlook(Look::Vm(vm));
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
    let (goes, has_changes) = (vm.deleting, vm::disks_are_changed(vm));
    if goes {
        host::forget_instances(draft, id);
    }
    if goes || has_changes {
        vm::settle_disks(draft, id);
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
