//! Recoveries and rehearsals. The lost site has hosts 1 to 3, and host 4 is new.

use novacron_domain::{
    backup::Manifest,
    backup_store::Job,
    host::Evidence,
    node::Far,
    provider::ProviderCommand,
    recovery::{Checks, NewRecovery, Progress, Recovery, RecoveryCommand, RecoveryRequest, Step},
    region::Offer,
    restore::RestoreCommand,
    state::NewEpoch,
    vm::{BridgeName, Desired, Failover},
    vm_group::HealthCheck,
};

use crate::{
    compute::{
        disks::{attach, volume},
        undelete::set_opt_ins,
    },
    protection::backups::*,
    sample::recoveries::{cloud, request},
    world::grant,
};

const NEW_HOST: u128 = 4;

fn back_up_vm(world: &mut World, vm: u128) -> BackupId {
    let backup = send(world, create_backup(vm, Some("vault"))).unwrap().object.parse().unwrap();
    run_hosts(world);
    report_upload(world, backup);
    backup
}

/// A cluster with these VMs on host 1, numbered from 1. Each has a backup.
fn site(specs: &[VmSpec]) -> World {
    let mut world = cluster_with(&[], &vm_spec());
    for (vm, spec) in (1..).zip(specs) {
        world = add_running_vms(world, &[(vm, 1)], spec);
        back_up_vm(&mut world, vm);
    }
    world
}

/// Restores the cluster, and lets its scan find these backups.
fn restored(mut world: World, found: &[Manifest]) -> World {
    let node = (*world.state.nodes[&1]).clone();
    let epoch = NewEpoch { node, epoch: 2, credentials: Vec::new(), tokens: Vec::new() };
    world.state = world.state.with_single_member(epoch, 1);

    let backups = found.iter().map(|manifest| (manifest.clone(), 1)).collect();
    send(&mut world, Command::Backup(BackupCommand::Found { store: name("vault"), backups }))
        .unwrap();
    run_scheduler(&mut world, &mut Scheduler::default(), |it| {
        matches!(it, Command::BackupStore(_))
    });
    assert_eq!(world.state.backup_stores[&name("vault")].job.unwrap().job, Job::Scan);
    finish_job(&mut world, "vault");
    world
}

fn with_new_host(mut world: World) -> World {
    world.apply_as_node(grant(NEW_HOST)).unwrap();
    set_opt_ins(&mut world, NEW_HOST, &[Capability::Backup, Capability::MigrateLayers]);

    let host = &world.state.hosts[&id(NEW_HOST)];
    let report = host.bridge_report(&world.state, Some([].into())).unwrap();
    send(&mut world, Command::Host(report)).unwrap();
    world
}

fn begin(world: &mut World, request: RecoveryRequest) -> Result<Outcome, Rejected> {
    let new =
        NewRecovery { request: request.into(), hosts: Vec::new(), price_max_micros_per_hour: None };
    send(world, Command::Recovery(RecoveryCommand::Begin(Box::new(new))))
}

fn last(world: &World) -> &Recovery {
    world.state.recoveries.values().next_back().unwrap()
}

/// Lets 10 s pass, in which the planner and `host` do their work. Returns the VMs whose disks were written.
fn step(world: &mut World, host: u128) -> Vec<VmId> {
    let reachable = world.state.hosts.values().filter(|it| it.is_reachable());
    let leases = reachable.map(|it| (it.id, it.fence)).collect();
    send(world, Command::Host(HostCommand::Renew(leases))).unwrap();
    world.tick(10_000);

    for vm in world.state.unplaced().map(|vm| vm.id).collect::<Vec<_>>() {
        place(world, vm, host);
    }
    run_hosts(world);

    let tasks = world.state.restore_tasks(id(host));
    for task in &tasks {
        let done = RestoreCommand::Done {
            vm: task.vm,
            operation: task.restore.operation,
            fence: task.fence,
        };
        send(world, Command::Restore(done)).unwrap();
    }
    run_hosts(world);
    tasks.iter().map(|task| task.vm).collect()
}

/// Runs until the last recovery has reached a step. Returns the VMs in the order of their restores.
fn run_until(world: &mut World, host: u128, goal: Step) -> Vec<VmId> {
    let mut restored = Vec::new();
    for _ in 0..100 {
        if last(world).step >= goal {
            return restored;
        }
        restored.extend(step(world, host));
    }
    panic!("it does not end: {:?}", last(world));
}

fn recover(world: &mut World) -> Vec<VmId> {
    begin(world, request()).unwrap();
    run_until(world, NEW_HOST, Step::Ended)
}

fn results(row: &Recovery) -> Vec<String> {
    let text = |progress: &Progress| match progress {
        Progress::Skipped(reason) | Progress::Failed(reason) => {
            format!("{}: {reason}", <&str>::from(progress))
        }
        _ => <&str>::from(progress).to_owned(),
    };
    row.vms.iter().map(|vm| text(&vm.progress)).collect()
}

#[test]
fn vm_comes_back_under_its_id_with_its_volume() {
    let mut world = cluster_with(&[(1, 1)], &VmSpec { deletion_protection: true, ..vm_spec() });
    for n in [1, 2] {
        volume(&mut world, n, None).unwrap();
        attach(&mut world, n, 1).unwrap();
        run_hosts(&mut world);
        if n == 1 {
            back_up_vm(&mut world, 1);
        }
    }
    let before = world.state.vms[&id(1)].clone();

    let mut world = with_new_host(restored(world, &[]));
    assert_eq!(recover(&mut world), [id(1)]);
    assert_eq!(results(last(&world)), ["up"]);
    assert_eq!(
        last(&world).vms[0].changes,
        ["its volume data2 is not in the backup, and is detached"]
    );

    let state = &world.state;
    let vm = &state.vms[&id(1)];
    assert_eq!((&vm.name, &vm.spec, &vm.macs), (&before.name, &before.spec, &before.macs));
    assert_eq!((vm.first_id(), &vm.first_name), (None, &None));
    assert_eq!(state.instance_of(id(1)).unwrap().host, id(NEW_HOST));
    assert_eq!(state.hosts[&id(1)].fencing_evidence(), Some(Evidence::Person));

    // The old files have the number 0.
    let volumes: Vec<_> = state
        .volumes_of(id(1))
        .map(|it| (it.id, it.name.as_str(), it.copies.current > 0))
        .collect();
    assert_eq!(volumes, [(id(1), "data1", true)]);
    assert!(!state.volumes[&id(2)].deleting);

    assert_eq!(recover(&mut world), [], "a repetition restores nothing");
}

#[test]
fn vms_are_restored_by_priority_and_after_those_that_they_need() {
    let specs = [
        VmSpec { failover_priority: 90, failover_after: vec![name("vm2")], ..vm_spec() },
        VmSpec { failover_priority: 10, ..vm_spec() },
        VmSpec { failover_priority: 60, ..vm_spec() },
    ];
    let mut world = with_new_host(restored(site(&specs), &[]));

    assert_eq!(recover(&mut world), [3, 2, 1].map(id));
}

#[test]
fn vms_that_wait_for_each_other_come_back() {
    let after = |vm| VmSpec { failover_after: vec![name(vm)], ..vm_spec() };
    let mut world = with_new_host(restored(site(&[after("vm2"), after("vm1")]), &[]));

    recover(&mut world);
    assert_eq!(results(last(&world)), ["up", "up"]);
}

#[test]
fn vm_gives_up_only_what_the_lost_site_had() {
    let bridge = Nic::on(Network::Bridge(BridgeName::new("br0").unwrap()));
    let cases = [
        (vm_spec(), ""),
        (VmSpec { host: Some(name("h1")), ..vm_spec() }, "it is not pinned to host h1"),
        (
            VmSpec { nics: vec![bridge], ..vm_spec() },
            "its NIC is on nat, and not on bridge br0; it needs DHCP",
        ),
        (VmSpec { until_wall_ms: Some(FIRST_WALL_MS + DAY_MS), ..vm_spec() }, "it has no end"),
    ];

    for (spec, change) in cases {
        let mut world = with_new_host(restored(site(&[spec]), &[]));
        let planned = world.state.plan_recovery(request().into()).unwrap();
        recover(&mut world);

        assert_eq!(results(last(&world)), ["up"], "{change}");
        assert_eq!([&planned, last(&world)].map(|it| it.vms[0].changes.join("; ")), [change; 2]);
        assert_eq!(*world.state.vms[&id(1)].spec, vm_spec(), "{change}");
    }
}

#[test]
fn each_vm_that_stays_lost_has_its_reason() {
    let exempt =
        VmSpec { labels: [("no-backup".parse().unwrap(), "cache".to_owned())].into(), ..vm_spec() };
    let mut world = add_running_vms(site(&[vm_spec()]), &[(2, 2)], &vm_spec());
    world = add_running_vms(world, &[(3, 3)], &exempt);
    send(&mut world, kill_vm(id(1))).unwrap();
    run_hosts(&mut world);

    let mut world = with_new_host(restored(world, &[]));
    recover(&mut world);

    let expected = [
        "stopped",
        "failed: it has no backup in store vault",
        "skipped: it has the label no-backup, and so no backup",
    ];
    assert_eq!(results(last(&world)), expected);
    assert_eq!(world.state.instance_of(id(2)).unwrap().host, id(2));
}

#[test]
fn far_host_is_not_taken_for_dead() {
    let mut world = site(&[vm_spec()]);
    let mut node = (*world.state.nodes[&1]).clone();
    node.far = Some(Far::default());
    world.state.nodes.insert(1, node.into());

    let mut world = with_new_host(restored(world, &[]));
    assert_eq!(recover(&mut world), []);
    assert!(results(last(&world))[0].starts_with("failed: its guest may run on host h1"));
    assert_eq!(world.state.hosts[&id(1)].fencing_evidence(), None);

    send(&mut world, Command::Host(HostCommand::ConfirmDead { host: id(1), boot: id(1) })).unwrap();
    assert_eq!(recover(&mut world), [id(1)]);
}

#[test]
fn host_that_is_back_keeps_its_vms() {
    let mut world = with_new_host(restored(site(&[vm_spec()]), &[]));
    world.apply_as_node(grant(1)).unwrap();

    assert_eq!(recover(&mut world), []);
    assert_eq!(world.state.hosts[&id(1)].fencing_evidence(), None);
}

#[test]
fn newer_vm_comes_back_once_and_a_deleted_one_does_not() {
    let mut saved = site(&[vm_spec()]);
    send(&mut saved, delete_vm(id(1))).unwrap();
    run_hosts(&mut saved);

    let mut lost = add_running_vms(saved.clone(), &[(2, 1)], &vm_spec());
    let backup = back_up_vm(&mut lost, 2);
    let mut world =
        with_new_host(restored(saved, &[Manifest::clone(&lost.state.backups[&backup].manifest)]));
    assert_eq!(recover(&mut world), [id(2)]);

    send(&mut world, delete_vm(id(2))).unwrap();
    run_hosts(&mut world);
    assert_eq!(recover(&mut world), []);
}

#[test]
fn failed_restore_is_retried_by_the_next_recovery() {
    let mut world = with_new_host(restored(site(&[vm_spec()]), &[]));
    begin(&mut world, request()).unwrap();
    run_until(&mut world, NEW_HOST, Step::Restoring);
    world.tick(1_000);
    place(&mut world, id(1), NEW_HOST);
    run_hosts(&mut world);

    let operation = world.state.vms[&id(1)].operation.unwrap();
    fail(&mut world, operation);
    run_until(&mut world, NEW_HOST, Step::Ended);
    assert_eq!(results(last(&world)), ["failed: the store is full"]);

    assert_eq!(recover(&mut world), [id(1)]);
    assert_eq!(results(last(&world)), ["up"]);
}

#[test]
fn vm_is_up_only_when_its_check_passes() {
    let checks = Checks { default: Some(HealthCheck::Agent), by_name: [].into(), timeout_s: 60 };

    for (problem, expected) in
        [(None, "up"), (Some("no agent"), "failed: it was not up within 60 s: no agent")]
    {
        let mut world = with_new_host(restored(site(&[vm_spec()]), &[]));
        begin(&mut world, RecoveryRequest { checks: checks.clone(), ..request() }).unwrap();
        while last(&world).due_checks().next().is_none() {
            step(&mut world, NEW_HOST);
        }

        let checked =
            RecoveryCommand::Checked { vm: id(1), starts: 1, problem: problem.map(str::to_owned) };
        send(&mut world, Command::Recovery(checked)).unwrap();
        run_until(&mut world, NEW_HOST, Step::Ended);
        assert_eq!(results(last(&world)), [expected]);
    }
}

#[test]
fn rehearsal_changes_no_vm_and_leaves_nothing_wherever_it_is_cancelled() {
    for cancel_after in [Some(0), Some(1), Some(2), Some(3), None] {
        let mut world =
            site(&[vm_spec(), VmSpec { failover_after: vec![name("vm1")], ..vm_spec() }]);
        pass(&mut world, MINUTE_MS);
        run_hosts(&mut world);
        let before = world.state.clone();

        begin(&mut world, RecoveryRequest { is_rehearsal: true, ..request() }).unwrap();
        if let Some(steps) = cancel_after {
            (0..steps).for_each(|_| drop(step(&mut world, 2)));
            send(&mut world, Command::Recovery(RecoveryCommand::Cancel { number: 1 })).unwrap();
        }
        let copies = run_until(&mut world, 2, Step::Ended);

        let after = &world.state;
        assert_eq!(
            (&after.vms, &after.instances, &after.projects),
            (&before.vms, &before.instances, &before.projects)
        );
        assert_eq!(last(&world).notes, [""; 0]);
        if cancel_after.is_none() {
            assert_eq!((copies.len(), results(last(&world))), (2, vec!["up".to_owned(); 2]));
        }
    }
}

#[test]
fn cheapest_machines_that_hold_the_vms_are_planned() {
    let offer = |vcpus: u32, price| Offer {
        price_micros_per_hour: price,
        machine_type: format!("m{vcpus}"),
        vcpus,
        memory_mib: vcpus * 2_048,
        shared_cpu: false,
        arm: false,
        spot_price_micros_per_hour: 0,
        disk_mib: 0,
    };

    // The memory of three VMs in the backups, MiB. The provider allows 0.20/h.
    for (memory_mib, expected) in [
        (128, Ok((3, "m1"))),
        (2_000, Ok((1, "m4"))),
        (6_000, Err("--vcpus-max 16 --price-max 0.24/h")),
        (9_000, Err("whose largest has 1 vCPUs and 9000 MiB")),
    ] {
        let mut world = site(&[vm_spec(), vm_spec(), vm_spec()]);
        world.add_provider();
        let offers = vec![offer(1, 10_000), offer(2, 40_000), offer(4, 80_000)];
        let offers = ProviderCommand::Offers {
            provider: id(1),
            region: "north".to_owned(),
            offers,
            priced_wall_ms: 2,
            tariff: Default::default(),
        };
        send(&mut world, Command::Provider(offers)).unwrap();

        let mut state = restored(world, &[]).state;
        for vm in state.vms.values().cloned().collect::<Vec<_>>() {
            let mut vm = Arc::unwrap_or_clone(vm);
            Arc::make_mut(&mut vm.spec).memory_mib = memory_mib;
            state.vms.insert(vm.id, vm.into());
        }

        let plan =
            state.plan_recovery(RecoveryRequest { cloud: Some(cloud()), ..request() }.into());
        match (plan.map(|it| it.machines.unwrap()), expected) {
            (Ok(it), Ok(expected)) => {
                assert_eq!((it.count, &*it.machine_type), expected, "{memory_mib}")
            }
            (Err(refusal), Err(part)) => {
                assert!(refusal.message.contains(part), "{}", refusal.message)
            }
            (found, _) => panic!("{memory_mib}: {found:?}"),
        }
    }
}

#[test]
fn vm_without_data_is_left_to_its_failover() {
    let world = cluster_with(&[(1, 1)], &VmSpec { failover: Failover::Rebuild, ..vm_spec() });
    let world = with_new_host(restored(world, &[]));

    let plan = world.state.plan_recovery(request().into()).unwrap();
    assert_eq!((results(&plan), plan.vms[0].backup), (vec!["waiting".to_owned()], None));
    assert_eq!(world.state.vms[&id(1)].desired, Desired::Running);
}

#[test]
fn lost_site_holds_its_store_when_it_finds_a_backup_of_its_successor() {
    let mut lost = site(&[vm_spec()]);
    let mut world = with_new_host(restored(lost.clone(), &[]));
    recover(&mut world);
    let backup = back_up_vm(&mut world, 1);

    let backups = vec![(Manifest::clone(&world.state.backups[&backup].manifest), 1)];
    send(&mut lost, Command::Backup(BackupCommand::Found { store: name("vault"), backups }))
        .unwrap();
    assert!(lost.state.is_store_on_hold(&lost.state.backup_stores[&name("vault")]));
}
