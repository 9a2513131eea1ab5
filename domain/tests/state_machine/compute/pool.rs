//! Storage pools: hosts' reports of free space, and the limit on allocations.
//!
//! A pool is storage that several hosts share. Here it has id 7, the name `fast` and 100 GiB. Disks are
//! thin-provisioned, so a pool can be overcommitted, by default to 200 %. The space left to allocate is the smaller of
//! `size * overcommit - allocated` and `free * overcommit`. The cluster has hosts 1 to 3.

use novacron_domain::{
    alert::AlertState,
    envelope::Command,
    host::{DiskUsage, FileSystemUsage, HostCommand},
    id::PoolId,
    instance::{Action, Failure, InstanceCommand, ObservedState, PlacementProposal, Report},
    limit,
    rejected::{Reason, Rejected},
    setting::{Key, SettingCommand},
    vm::{Disk, Phase, SpecPatch, VmCommand, VmSpec},
    volume::VolumeCommand,
};

use crate::world::{World, id, name, spec};

/// MiB per GiB.
const GIB: u64 = 1_024;

/// Reports that the host has this pool under the name `fast`.
fn report_pool(world: &mut World, host: u128, pool: u128) {
    let (host, fence) = (id(host), world.state.hosts[&id(host)].fence);
    let pools = [(name("fast"), id(pool))].into();
    world.apply_as_node(Command::Host(HostCommand::Pools { host, fence, pools })).unwrap();
}

/// A report in which the host's own disk and pool 7 each have 100 GiB, with this much free.
fn space_with(free_mib: u64) -> DiskUsage {
    let free_space = FileSystemUsage { size_mib: 100 * GIB, free_mib };
    DiskUsage {
        disk: Some(free_space),
        pools: [(id(7), free_space)].into(),
        states: Default::default(),
    }
}

/// Reports the host's free space if it has changed enough, and returns whether it did.
fn report_space(world: &mut World, host: u128, free_mib: u64) -> bool {
    let row = world.state.hosts[&id(host)].clone();
    let space = world.state.usage_to_report(&row, space_with(free_mib));
    let has_changed = !space.is_empty();
    if has_changed {
        let entry = HostCommand::Space { host: row.id, fence: row.fence, space };
        world.apply_as_node(Command::Host(entry)).unwrap();
    }
    has_changed
}

#[test]
fn hosts_report_only_changes_and_one_report_per_pool_is_kept() {
    let mut world = World::new();
    let pool: PoolId = id(7);
    report_pool(&mut world, 1, 7);
    report_pool(&mut world, 2, 7);
    // Free space is reported when it is unknown or has changed by 2 % of the size.
    assert!(report_space(&mut world, 1, 90 * GIB));
    assert!(report_space(&mut world, 2, 90 * GIB), "only this host can report its own disk");
    assert!(
        !report_space(&mut world, 1, 90 * GIB) && !report_space(&mut world, 2, 89 * GIB),
        "the change is too small to report"
    );
    assert!(report_space(&mut world, 2, 50 * GIB));
    let has_report = |world: &World, host| {
        world.state.hosts[&id(host)].space().unwrap().pools.contains_key(&pool)
    };
    assert_eq!((has_report(&world, 1), has_report(&world, 2)), (false, true));
    assert_eq!(world.state.pool_usage(pool).unwrap().used_percent(), 50);
    // When the reporting host loses the pool, its free space is unknown until another host reports.
    report_pool(&mut world, 2, 8);
    assert_eq!(world.state.pool_usage(pool), None);
    assert!(report_space(&mut world, 1, 50 * GIB));

    // Two different pools have the same name.
    let pools = world.state.pools();
    let entry: Vec<_> = pools.iter().map(|pool| (pool.id, pool.hosts.len())).collect();
    assert_eq!(entry, [(id(7), 1), (id(8), 1)]);
    assert!(pools.iter().all(|pool| pool.same_name.len() == 1));
}

fn volume(world: &mut World, n: u128, gib: u64) -> Result<(), Rejected> {
    let size_mib = u32::try_from(gib * GIB).unwrap();
    let create = VolumeCommand::Create {
        volume: id(n),
        project: name("default"),
        name: name(&format!("data{n}")),
        size_mib,
        pool: Some(name("fast")),
        delete_with_vm: false,
        encrypt: false,
    };
    world.apply_as_admin(Command::Volume(create)).map(drop)
}

fn resize(world: &mut World, n: u128, gib: u64) -> Result<(), Rejected> {
    let size_mib = Some(u32::try_from(gib * GIB).unwrap());
    let update =
        VolumeCommand::Update { volume: id(n), size_mib, delete_with_vm: None, etag: None };
    world.apply_as_admin(Command::Volume(update)).map(drop)
}

fn vm(world: &mut World, n: u128, gib: u64) -> Result<(), Rejected> {
    let disks = vec![Disk { size_mib: u32::try_from(gib * GIB).unwrap() }];
    let spec = VmSpec { pool: Some(name("fast")), disks, ..spec() };
    let create = VmCommand::Create {
        vm: id(n),
        project: name("default"),
        name: name(&format!("vm{n}")),
        spec: spec.into(),
        start: true,
        operation: id(100 + n),
    };
    world.apply_as_admin(Command::Vm(create)).map(drop)
}

#[test]
fn full_pool_refuses_growth_and_keeps_existing_disks() {
    let mut world = World::new();
    report_pool(&mut world, 1, 7);
    let allocated = |world: &World| world.state.pools()[0].allocated_mib / GIB;
    let set_overcommit = |world: &mut World, value| {
        let key = Key::PoolOvercommitPercent;
        world.apply_as_admin(Command::Setting(SettingCommand::Set { key, value })).unwrap();
    };
    let refused = |result: Result<(), Rejected>, expected_text: &str| {
        let refused = result.unwrap_err();
        assert_eq!(refused.reason, Reason::PoolFull, "{refused}");
        assert!(refused.message.contains(expected_text), "{refused}");
    };
    volume(&mut world, 1, 900).unwrap();
    assert_eq!(allocated(&world), 900, "the pool's size is not known yet");
    let delete = VolumeCommand::Delete { volume: id(1), etag: None };
    world.apply_as_admin(Command::Volume(delete)).unwrap();
    assert_eq!(allocated(&world), 0);

    report_space(&mut world, 1, 80 * GIB);
    volume(&mut world, 2, 100).unwrap();
    vm(&mut world, 3, 60).unwrap();
    assert_eq!(allocated(&world), 160);
    // 200 GiB may be allocated, so 40 GiB (40,960 MiB) are left. Each request needs 41 GiB more.
    refused(volume(&mut world, 4, 41), "room for 40960 MiB more");
    refused(resize(&mut world, 2, 141), "needs 41984 MiB");
    refused(vm(&mut world, 4, 41), "pool fast");
    // The disks are counted once, before and after placement.
    let place = PlacementProposal { vm: id(3), instance: id(9), host: id(1) };
    world.apply_as_node(Command::Instance(InstanceCommand::Place(vec![place]))).unwrap();
    assert_eq!((allocated(&world), world.state.vms[&id(3)].pool), (160, Some(id(7))));
    assert_eq!(world.state.allocated_on(id(1)).disk_mib, 0, "disks in a pool use no host disk");
    assert_eq!(world.state.usage_of(&name("default")).disk_mib, 160 * GIB);

    set_overcommit(&mut world, 100);
    let grow_vm_disk = |world: &mut World, gib: u64| {
        let mut whole = VmSpec::clone(&world.state.vms[&id(3)].spec);
        whole.disks[0].size_mib = u32::try_from(gib * GIB).unwrap();
        let patch = SpecPatch { full_spec: Some(Box::new(whole)), ..SpecPatch::default() };
        let update = VmCommand::Update { vm: id(3), patch: Box::new(patch), etag: None };
        world.apply_as_admin(Command::Vm(update)).map(drop)
    };
    // The 160 GiB now exceed the limit of 100. They stay, but cannot grow.
    refused(resize(&mut world, 2, 101), "room for 0 MiB");
    resize(&mut world, 2, 100).unwrap();
    set_overcommit(&mut world, 1_000);
    // Data that others wrote to the pool also reduces its free space.
    report_space(&mut world, 1, GIB);
    // 1 GiB free at 1,000 % allows 10 GiB per request.
    refused(volume(&mut world, 4, 11), "room for 10240 MiB");
    volume(&mut world, 4, 10).unwrap();
    report(&mut world, ObservedState::Running, None);
    refused(grow_vm_disk(&mut world, 71), "room for 10240 MiB");
    grow_vm_disk(&mut world, 70).unwrap();
}

/// Reports the observed state of VM 3.
fn report(world: &mut World, observed: ObservedState, reason: Option<&str>) {
    let row = world.state.instance_of(id(3)).unwrap();
    let failure = reason.map(|reason| Failure {
        permanent: false,
        message: reason.to_owned(),
        refused: false,
    });
    let report = Report { failure, starts: 1, ..Report::new(row.id, row.fence, observed) };
    world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
}

#[test]
fn guest_paused_by_a_full_disk_raises_an_alert_and_resumes() {
    let mut world = World::new();
    report_pool(&mut world, 1, 7);
    vm(&mut world, 3, 1).unwrap();
    let place = PlacementProposal { vm: id(3), instance: id(9), host: id(1) };
    world.apply_as_node(Command::Instance(InstanceCommand::Place(vec![place]))).unwrap();
    report(&mut world, ObservedState::Running, None);
    let reason = "the guest is paused: no space is left for its disks";
    let next = |world: &World| world.state.next_action(world.state.instance_of(id(3)).unwrap());
    let is_vm_down_firing = |world: &World| {
        let rule = name("vm-down");
        let mut alerts = world.state.alerts_of(&rule);
        alerts.any(|alert| alert.state == AlertState::Firing)
    };
    // The guest is resumed with growing delays, and pauses again each time.
    for _ in 0..12 {
        report(&mut world, ObservedState::Paused, Some(reason));
        let row = world.state.instance_of(id(3)).unwrap();
        assert_eq!(row.failure.as_deref(), Some(reason));
        assert_eq!(world.state.phase(&world.state.vms[&id(3)]), Phase::Paused);
        let Action::Wait(until_ms) = next(&world) else { panic!("{:?}", next(&world)) };
        assert!(until_ms <= world.now_ms + limit::RESTART_DELAY_MS_MAX);
        while world.now_ms < until_ms {
            world.tick(5_000);
            let (host, fence) = (id(1), world.state.hosts[&id(1)].fence);
            world.apply_as_node(Command::Host(HostCommand::Renew(vec![(host, fence)]))).unwrap();
        }
        assert_eq!(next(&world), Action::Resume);
    }
    assert!(is_vm_down_firing(&world));
    report(&mut world, ObservedState::Running, None);
    world.tick(5_000);
    assert!(!is_vm_down_firing(&world));
    assert_eq!(next(&world), Action::Idle);
}

#[test]
fn full_disks_raise_alerts() {
    let mut world = World::new();
    report_pool(&mut world, 1, 7);
    let firing_alerts = |world: &World, rule: &str| {
        let rule = name(rule);
        let alerts = world.state.alerts_of(&rule);
        let firing = alerts.filter(|alert| alert.state == AlertState::Firing);
        firing.map(|alert| (alert.name.clone(), alert.value)).collect::<Vec<_>>()
    };
    // Free GiB of 100, and the pool and the host for which an alert fires. Its value is the used share, 90 %.
    for (free_gib, pool, disk) in
        [(50, None, None), (10, Some("fast"), Some("h1")), (60, None, None)]
    {
        // The host is lost during these ticks, but its last report still counts.
        report_space(&mut world, 1, free_gib * GIB);
        world.tick(5_000);
        world.tick(300_000);
        let expected = |name: Option<&str>| {
            name.map(|name| (name.to_owned(), Some(90))).into_iter().collect::<Vec<_>>()
        };
        assert_eq!(firing_alerts(&world, "pool-filling"), expected(pool), "{free_gib}");
        assert_eq!(firing_alerts(&world, "host-disk-filling"), expected(disk), "{free_gib}");
        world.apply_as_node(crate::world::grant(1)).unwrap();
    }
}

#[test]
fn full_pool_is_reported_and_alerts_however_small_the_change() {
    let mut world = World::new();
    report_pool(&mut world, 1, 7);
    for free_mib in [1, 0, 1] {
        assert!(report_space(&mut world, 1, free_mib));
        world.tick(5_000);

        let rule = name("pool-full");
        let is_firing = world.state.alerts_of(&rule).any(|alert| alert.state == AlertState::Firing);
        assert_eq!(is_firing, free_mib == 0);
    }
}

#[test]
fn silent_pool_is_reported_once_by_each_host() {
    use novacron_domain::pool::{PoolKind, PoolState};
    let mut world = World::new();
    (1..=2).for_each(|host| report_pool(&mut world, host, 7));
    for (host, is_silent, is_news, silent_for) in [
        (1, false, true, &[][..]),
        (1, false, false, &[]),
        (2, true, true, &[2]),
        (1, true, true, &[1, 2]),
        (2, false, true, &[1]),
    ] {
        let (row, states) = (
            world.state.hosts[&id(host)].clone(),
            [(id(7), PoolState { kind: PoolKind::Ceph, is_silent })].into(),
        );
        let space = world.state.usage_to_report(&row, DiskUsage { states, ..DiskUsage::default() });
        assert_eq!(!space.is_empty(), is_news);
        world
            .apply_as_node(Command::Host(HostCommand::Space {
                host: row.id,
                fence: row.fence,
                space,
            }))
            .unwrap();
        let pool = world.state.pools().remove(0);
        assert_eq!(
            (pool.kind, pool.silent_for),
            (PoolKind::Ceph, silent_for.iter().map(|host| id(*host)).collect())
        );
    }
}

#[test]
fn pool_on_a_san_is_not_overcommitted() {
    use novacron_domain::pool::{PoolKind, PoolState};
    for (kind, gib, fits) in
        [(PoolKind::Ceph, 120, true), (PoolKind::Lvm, 60, true), (PoolKind::Lvm, 61, false)]
    {
        let mut world = World::new();
        report_pool(&mut world, 1, 7);
        let (host, fence) = (id(1), world.state.hosts[&id(1)].fence);
        let states = [(id(7), PoolState { kind, is_silent: false })].into();
        let space = DiskUsage { states, ..space_with(60 * GIB) };
        world.apply_as_node(Command::Host(HostCommand::Space { host, fence, space })).unwrap();
        assert_eq!(volume(&mut world, 1, gib).is_ok(), fits, "{gib} GiB on {kind:?}");
    }
}
