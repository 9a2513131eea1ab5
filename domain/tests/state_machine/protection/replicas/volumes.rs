//! The volumes of replicas, and the old host as the next replica's.

use novacron_domain::{disk::DiskPlace, id::HostId, vm::why_unknown};

use super::{failovers::failed_over, *};
use crate::compute::duplicate::after_restore;

pub(super) fn add_volume(world: &mut World, number: u128) {
    volume(world, number, None).unwrap();
    attach(world, number, 1).unwrap();
    run_hosts(world);
}

fn remove_volume(world: &mut World) {
    detach(world, 1).unwrap();
    run_hosts(world);
}

fn attach_again(world: &mut World) {
    remove_volume(world);
    attach(world, 1, 1).unwrap();
    run_hosts(world);
}

pub(super) fn grow(world: &mut World, number: u128) -> Result<Outcome, Rejected> {
    let size_mib = world.state.volumes.get(&id(number)).map(|it| it.size_mib + 1);
    let update =
        VolumeCommand::Update { volume: id(number), size_mib, delete_with_vm: None, etag: None };
    send(world, Command::Volume(update))
}

pub(super) fn delete(world: &mut World, number: u128) -> Result<Outcome, Rejected> {
    send(world, Command::Volume(VolumeCommand::Delete { volume: id(number), etag: None }))
}

/// `replicated()` with volume 1 in the replica.
fn with_volume() -> World {
    let mut world = replicated();
    add_volume(&mut world, 1);
    update(&mut world, 2);
    world
}

/// The hosts with unused files of volumes, and whether these become orphaned disks.
fn unused(world: &World) -> Vec<(HostId, bool)> {
    row(world).unused_volumes.iter().map(|it| (it.host, it.is_kept(&world.state))).collect()
}

fn release_all(world: &mut World) {
    for files in row(world).unused_volumes.clone() {
        command(world, ReplicaCommand::Released(id(1), files)).unwrap();
    }
}

type Change = fn(&mut World);

#[test]
fn volume_is_sent_in_full_once_for_each_attachment() {
    // A change; whether each transfer of a volume begins with an empty disk, and the copies that are removed then.
    let cases: [(Change, &[bool], usize); 6] = [
        (|_| {}, &[false], 0),
        (|world| drop((grow(world, 1), run_hosts(world))), &[false], 0),
        (|world| add_volume(world, 2), &[false, true], 0),
        (remove_volume, &[], 1),
        (attach_again, &[true], 1),
        (
            |world| {
                take_snapshot(world, "s");
                attach_again(world)
            },
            &[true, false],
            1,
        ),
    ];
    for (change, expected, removed) in cases {
        let mut world = with_volume();
        change(&mut world);
        let lacks_volume = expected.contains(&true);
        assert_eq!(state_and_age(&world).0 == ReplicaState::Copying, lacks_volume);
        assert_eq!(world.state.is_replica_due(vm(&world), id(2)), lacks_volume);
        let goal = begin(&mut world, 2);
        let transfers = row(&world).transfers_to(&world.state, id(2));
        let volumes = transfers.iter().filter(|it| it.volume.is_some());
        assert_eq!(volumes.map(|it| it.since == Layer::FIRST).collect::<Vec<_>>(), expected);
        assert_eq!(unused(&world), []);
        complete(&mut world, goal);
        assert_eq!(unused(&world), vec![(id(2), false); removed]);
    }
}

#[test]
fn volume_that_is_detached_during_an_update_leaves_it() {
    let mut world = replicated();
    add_volume(&mut world, 1);
    begin(&mut world, 2);
    detach(&mut world, 1).unwrap();
    assert!(row(&world).transfers_to(&world.state, id(2)).iter().all(|it| it.volume.is_none()));
    assert_eq!(unused(&world), [(id(2), false)]);
    assert_eq!(unused(&after_restore(world)), [(id(2), true)], "it may be in use by now");
}

#[test]
fn failover_moves_the_volumes_that_the_replica_has_and_leaves_the_others() {
    // A change after the last update; whether a user must accept, the hosts of the volumes, those with orphaned disks.
    let cases: [(Change, bool, &[u128], &[u128]); 8] = [
        (|_| {}, false, &[2], &[1]),
        (|world| drop(grow(world, 1)), false, &[2], &[1]),
        (|world| add_volume(world, 2), true, &[2, 1], &[1]),
        (|world| drop((volume(world, 2, None), attach(world, 2, 1))), true, &[2, 1], &[1]),
        (attach_again, true, &[1], &[2]),
        (remove_volume, false, &[1], &[2]),
        (|world| drop(detach(world, 1)), false, &[1], &[2]),
        (
            |world| {
                remove_volume(world);
                drop(delete(world, 1))
            },
            false,
            &[1],
            &[],
        ),
    ];
    for (case, (change, waits, places, orphans)) in cases.into_iter().enumerate() {
        let mut world = with_volume();
        change(&mut world);
        lose(&mut world, 1);
        confirm_dead(&mut world, 1);
        assert_eq!(fail_over(&mut world), !waits, "{case}");
        if waits {
            let message = why_unknown(&world.state, vm(&world)).unwrap();
            assert!(message.contains("would stay on the lost host"), "{message}");
            command(&mut world, ReplicaCommand::Accept(id(1))).unwrap();
            assert!(fail_over(&mut world), "{case}");
            let message = &world.state.operations[&vm(&world).operation.unwrap()].message;
            assert!(message.contains("is detached, and stays on that host"), "{message}");
        }
        assert_eq!(run_hosts(&mut world), [Action::Prepare, Action::Start], "{case}");
        assert_eq!(vm(&world).operation, None, "{case}");
        let found = world.state.volumes.values().map(|it| (it.place, it.attached.is_some()));
        let expected = places.iter().map(|host| (Some(DiskPlace::Host(id(*host))), *host == 2));
        assert!(found.eq(expected), "{case}");
        let kept = unused(&world).into_iter().filter(|it| it.1).map(|it| it.0);
        assert!(kept.eq(orphans.iter().map(|host| id(*host))), "{case}");
    }
}

#[test]
fn rescue_has_the_volumes_once_they_are_orphaned() {
    let mut world = failed_over(with_volume());
    run_hosts(&mut world);
    assert_eq!(world.state.rescue_transfers(id(1)), None);
    release_all(&mut world);
    add_volume(&mut world, 2);
    let (transfers, _) = world.state.rescue_transfers(id(1)).unwrap();
    assert!(transfers.iter().map(|it| it.volume).eq([None, Some(id(1))]));
    complete(&mut world, transfers[0].goal);
    assert_eq!(world.state.snapshots_of(id(1)).next().unwrap().volumes, [(id(1), name("data1"))]);
}

#[test]
fn first_copy_waits_for_the_old_host_for_a_while() {
    let cases: [(Change, bool); 5] = [
        (|_| {}, true),
        (|world| reboot(world, 1), true),
        (|world| (0..3).for_each(|_| lose(world, 1)), false),
        (|world| command(world, ReplicaCommand::Update(id(1))).unwrap(), false),
        (
            |world| {
                reboot(world, 1);
                set_opt_ins(world, 1, &CAPABLE[..2])
            },
            false,
        ),
    ];
    for (case, (change, waits)) in cases.into_iter().enumerate() {
        let mut world = failed_over(with_volume());
        run_hosts(&mut world);
        change(&mut world);
        assert_eq!(world.state.awaits_old_host(vm(&world)), waits, "{case}");
    }
}

#[test]
fn older_drivers_get_neither_volumes_nor_reuse() {
    for older in [0, 1, 2] {
        let mut world = with_policy(Failover::Restart);
        if older > 0 {
            set_opt_ins(&mut world, older, &CAPABLE[..2]);
        }
        begin(&mut world, 2);
        assert_eq!(row(&world).transfers_to(&world.state, id(2))[0].reuse, older == 0);
        volume(&mut world, 1, None).unwrap();
        assert_eq!(attach(&mut world, 1, 1).is_ok(), older != 1);
        let host = &world.state.hosts[&id(2)];
        assert_eq!(world.state.can_receive_replica(vm(&world), host), older != 2);
    }
}
