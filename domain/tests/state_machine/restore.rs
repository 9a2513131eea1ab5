//! Strays: after a restore, a host may have an instance of a VM that moved there after the backup, and that the state
//! has on another host.

use novacron_domain::{
    envelope::Command,
    host::HostCommand,
    instance::{Action, Ended, InstanceCommand, Observed, StrayAction, StrayReport},
    limit::HOST_INSPECTION_MS,
    vm::{Phase, VmSpec},
};

use crate::{
    disks::{action, report, running, running_as},
    duplicate::restored,
    world::{World, id, spec},
};

const STOPPED: Observed = Observed::Stopped(Ended::Shutdown);

/// Host 2 reports that it has VM 1.
fn claim(world: &mut World, observed: Observed) {
    let (host, fence) = (id(2), world.state.hosts[&id(2)].fence);
    let found = StrayReport { vm: id(1), instance: id(900), host, fence, observed, starts: 1 };
    world.node(Command::Instance(InstanceCommand::ClaimStrays(vec![found]))).unwrap();
}

/// Advances the time while these hosts renew their leases.
fn wait(world: &mut World, hosts: &[u128], ms: u64) {
    for _ in 0..ms.div_ceil(10_000) {
        let rows = hosts.iter().map(|host| (id(*host), world.state.hosts[&id(*host)].fence));
        world.node(Command::Host(HostCommand::Renew(rows.collect()))).unwrap();
        world.tick(10_000);
    }
}

/// The state of host 1 after the restore. The backup has the VM running there.
#[derive(Clone, Copy, Debug)]
enum OldHost {
    Nothing,
    Reported(Observed),
    Lost,
    ConfirmedDead,
}

#[test]
fn stray_is_orphaned_only_if_the_placed_instance_was_reported() {
    use OldHost::{ConfirmedDead, Lost, Nothing, Reported};
    use StrayAction::{Claim, Keep, ReleaseKeepingDisks};
    let strays = [Observed::Running, STOPPED, Observed::Ready, Observed::Arrived];
    for (old, expected) in [
        (Nothing, [Keep, Keep, Keep, Keep]),
        (Reported(Observed::Absent), [Claim, Claim, Keep, Keep]),
        (Reported(STOPPED), [Claim, Keep, Keep, ReleaseKeepingDisks]),
        (
            Reported(Observed::Running),
            [ReleaseKeepingDisks, ReleaseKeepingDisks, ReleaseKeepingDisks, ReleaseKeepingDisks],
        ),
        (Lost, [Claim, Keep, Keep, Keep]),
        (ConfirmedDead, [Claim, Claim, Keep, Keep]),
    ] {
        for (stray, expected) in strays.into_iter().zip(expected) {
            let mut world = restored(running(&[(1, 1)]));
            match old {
                Nothing => {}
                Reported(observed) => report(&mut world, id(1), observed, 0),
                Lost | ConfirmedDead => wait(&mut world, &[2, 3], HOST_INSPECTION_MS),
            }
            if matches!(old, ConfirmedDead) {
                let confirm = HostCommand::ConfirmDead { host: id(1), boot: id(1) };
                world.admin(Command::Host(confirm)).unwrap();
            }
            assert_eq!(world.state.stray_action(id(1), stray), expected, "{old:?}, {stray:?}");
            // The state machine decides the same, whatever the host proposes.
            claim(&mut world, stray);
            let has_moved = world.state.instance_of(id(1)).unwrap().host == id(2);
            assert_eq!(has_moved, expected == Claim, "{old:?}, {stray:?}");
        }
    }
}

#[test]
fn a_guest_that_was_migrated_after_the_backup_keeps_running() {
    // According to the backup, the second VM fills host 2.
    let large = VmSpec { memory_mib: 1024, ..spec() };
    let mut world = restored(running_as(&[(1, 1), (2, 2)], &large));
    report(&mut world, id(1), Observed::Absent, 0);
    claim(&mut world, Observed::Running);
    report(&mut world, id(1), Observed::Running, 0);
    wait(&mut world, &[1, 2, 3], HOST_INSPECTION_MS);
    let vm = &world.state.vms[&id(1)];
    assert_eq!(world.state.host_of(vm).unwrap().id, id(2));
    assert_eq!((world.state.phase(vm), action(&world, 1)), (Phase::Running, Action::Idle));
    // Host 1 keeps its old instance as orphaned disks.
    assert_eq!(world.state.stray_action(id(1), STOPPED), StrayAction::ReleaseKeepingDisks);
}

#[test]
fn without_a_restore_no_stray_replaces_an_instance() {
    let mut world = running(&[(1, 1)]);
    report(&mut world, id(1), Observed::Absent, 0);
    claim(&mut world, Observed::Running);
    assert_eq!(world.state.instance_of(id(1)).unwrap().host, id(1));
}
