//! Strays: after a restore, a host may have an instance of a VM that moved there after the backup, and that the state
//! has on another host.
//!
//! An instance is a VM's guest and disks on one host. The backup has VM 1 on host 1, and host 2 has the stray. Host 2
//! can `Claim` it as the VM's instance, `Keep` it untouched, or end it and orphan its disks (`ReleaseKeepingDisks`).
//! `with_running_vms` takes `(vm, host)` pairs.

use novacron_domain::{
    envelope::Command,
    host::HostCommand,
    instance::{Action, EndReason, InstanceCommand, ObservedState, StrayAction, StrayReport},
    limit::HOST_INSPECTION_MS,
    vm::{Phase, VmSpec},
};

use crate::{
    compute::{
        disks::{next_action, report, with_running_spec, with_running_vms},
        duplicate::after_restore,
    },
    world::{World, id, spec},
};

const STOPPED: ObservedState = ObservedState::Stopped(EndReason::Shutdown);

/// Host 2 reports that it has VM 1.
fn report_stray(world: &mut World, observed: ObservedState) {
    let (host, fence) = (id(2), world.state.hosts[&id(2)].fence);
    let found = StrayReport { vm: id(1), instance: id(900), host, fence, observed, starts: 1 };
    world.apply_as_node(Command::Instance(InstanceCommand::ClaimStrays(vec![found]))).unwrap();
}

/// Advances the time while these hosts renew their leases.
fn tick_renewing(world: &mut World, hosts: &[u128], ms: u64) {
    for _ in 0..ms.div_ceil(10_000) {
        let rows = hosts.iter().map(|host| (id(*host), world.state.hosts[&id(*host)].fence));
        world.apply_as_node(Command::Host(HostCommand::Renew(rows.collect()))).unwrap();
        world.tick(10_000);
    }
}

/// The state of host 1 after the restore. The backup has the VM running there.
#[derive(Clone, Copy, Debug)]
enum OldHost {
    Unreported,
    Reported(ObservedState),
    Lost,
    ConfirmedDead,
}

#[test]
fn stray_is_orphaned_only_if_the_placed_instance_was_reported() {
    use OldHost::{ConfirmedDead, Lost, Reported, Unreported};
    use StrayAction::{Claim, Keep, ReleaseKeepingDisks};
    let strays = [ObservedState::Running, STOPPED, ObservedState::Ready, ObservedState::Arrived];
    // Host 1's state, and host 2's action for each of the four `strays`. `Ready` has disks but no guest; `Arrived` was
    // received by a migration but not resumed.
    for (old, expected) in [
        (Unreported, [Keep, Keep, Keep, Keep]),
        (Reported(ObservedState::Absent), [Claim, Claim, Keep, Keep]),
        (Reported(STOPPED), [Claim, Keep, Keep, ReleaseKeepingDisks]),
        (
            Reported(ObservedState::Running),
            [ReleaseKeepingDisks, ReleaseKeepingDisks, ReleaseKeepingDisks, ReleaseKeepingDisks],
        ),
        (Lost, [Claim, Keep, Keep, Keep]),
        (ConfirmedDead, [Claim, Claim, Keep, Keep]),
    ] {
        for (stray, expected) in strays.into_iter().zip(expected) {
            let mut world = after_restore(with_running_vms(&[(1, 1)]));
            match old {
                Unreported => {}
                Reported(observed) => report(&mut world, id(1), observed, 0),
                Lost | ConfirmedDead => tick_renewing(&mut world, &[2, 3], HOST_INSPECTION_MS),
            }
            if matches!(old, ConfirmedDead) {
                let confirm = HostCommand::ConfirmDead { host: id(1), boot: id(1) };
                world.apply_as_admin(Command::Host(confirm)).unwrap();
            }
            assert_eq!(world.state.stray_action(id(1), stray), expected, "{old:?}, {stray:?}");
            // The state machine decides the same, whatever the host proposes.
            report_stray(&mut world, stray);
            let has_moved = world.state.instance_of(id(1)).unwrap().host == id(2);
            assert_eq!(has_moved, expected == Claim, "{old:?}, {stray:?}");
        }
    }
}

#[test]
fn a_guest_that_was_migrated_after_the_backup_keeps_running() {
    // According to the backup, the second VM fills host 2.
    let large = VmSpec { memory_mib: 1024, ..spec() };
    let mut world = after_restore(with_running_spec(&[(1, 1), (2, 2)], &large));
    report(&mut world, id(1), ObservedState::Absent, 0);
    report_stray(&mut world, ObservedState::Running);
    report(&mut world, id(1), ObservedState::Running, 0);
    tick_renewing(&mut world, &[1, 2, 3], HOST_INSPECTION_MS);
    let vm = &world.state.vms[&id(1)];
    assert_eq!(world.state.host_of(vm).unwrap().id, id(2));
    assert_eq!((world.state.phase(vm), next_action(&world, 1)), (Phase::Running, Action::Idle));
    // Host 1 keeps its old instance as orphaned disks.
    assert_eq!(world.state.stray_action(id(1), STOPPED), StrayAction::ReleaseKeepingDisks);
}

#[test]
fn without_a_restore_no_stray_replaces_an_instance() {
    let mut world = with_running_vms(&[(1, 1)]);
    report(&mut world, id(1), ObservedState::Absent, 0);
    report_stray(&mut world, ObservedState::Running);
    assert_eq!(world.state.instance_of(id(1)).unwrap().host, id(1));
}
