//! Recoveries and rehearsals. The lost site has hosts 1 to 3, and host 4 is new.

use novacron_domain::{
    Revision,
    backup::Manifest,
    backup_store::{ClusterBackup, Job, Report as Fact},
    host::{self, Evidence, Host},
    node::Far,
    project::Project,
    provider::ProviderCommand,
    recovery::{Checks, NewRecovery, Progress, Recovery, RecoveryCommand, RecoveryRequest, Step},
    region::Offer,
    rental::RentalPolicy,
    restore::RestoreCommand,
    state::NewEpoch,
    vm::{BridgeName, Desired, Failover, Vm, awaits_failover},
    vm_group::HealthCheck,
};

use crate::{
    compute::{
        disks::{attach, detach, volume},
        undelete::{delete, set_opt_ins, undelete},
    },
    networking::networks::commands::{create_network, with_prefix},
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

fn new_manifest(world: &mut World, vm: u128) -> Manifest {
    let backup = back_up_vm(world, vm);
    Manifest::clone(&world.state.backups[&backup].manifest)
}

fn find(world: &mut World, manifests: &[Manifest]) {
    let backups = manifests.iter().map(|manifest| (manifest.clone(), 1)).collect();
    send(world, Command::Backup(BackupCommand::Found { store: name("vault"), backups })).unwrap();
}

/// A cluster with these VMs on host 1, numbered from 1. Each has a backup.
fn site(specs: &[VmSpec]) -> World {
    let mut world = cluster_with(&[], &vm_spec());
    let has = [
        Capability::Backup,
        Capability::MigrateLayers,
        Capability::ListDisks,
        Capability::Undelete,
    ];
    set_opt_ins(&mut world, 1, &has);

    for (vm, spec) in (1..).zip(specs) {
        world = add_running_vms(world, &[(vm, 1)], spec);
        back_up_vm(&mut world, vm);
    }
    world
}

/// Restores the cluster, and lets its scan find these backups.
fn restored(world: World, found: &[Manifest]) -> World {
    let epoch = world.state.epoch + 1;
    restored_into(epoch, world, found)
}

fn restored_into(epoch: u16, mut world: World, found: &[Manifest]) -> World {
    let node = (*world.state.nodes[&1]).clone();
    let epoch = NewEpoch { node, epoch, credentials: Vec::new(), tokens: Vec::new() };
    world.state = world.state.with_single_member(epoch, 1);

    find(&mut world, found);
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
    let report = host.bridge_report(Some([].into())).unwrap();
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
    let mut world = with_new_host(restored(saved, &[new_manifest(&mut lost, 2)]));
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
        let refusal =
            begin(&mut world, RecoveryRequest { is_rehearsal: true, ..request() }).unwrap_err();
        assert!(refusal.message.starts_with("no store gets backups of the cluster"));

        add_store(&mut world, NewStore { cluster_backups: true, ..new_store("other") });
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
        let [note] = &last(&world).notes[..] else { panic!("{:?}", last(&world).notes) };
        assert!(note.contains("a recovery also needs store other"), "{note}");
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
fn site_that_wakes_up_and_its_successor_do_not_trust_each_others_backups() {
    let mut lost = site(&[vm_spec()]);
    let mut world = with_new_host(restored(lost.clone(), &[]));
    recover(&mut world);

    let of_successor = new_manifest(&mut world, 1);
    pass(&mut lost, MINUTE_MS);
    let of_lost = new_manifest(&mut lost, 1);

    for (world, manifest) in [(&mut lost, of_successor), (&mut world, of_lost)] {
        let id = manifest.id;
        find(world, &[manifest]);

        let state = &world.state;
        assert!(state.backups[&id].is_foreign);
        assert!(state.is_store_on_hold(&state.backup_stores[&name("vault")]));
    }
}

#[test]
fn state_of_an_old_drill_is_refused() {
    let saved = site(&[vm_spec()]);
    let later = Revision::from_u64(saved.state.revision().as_u64() + 1);
    let mut world = with_new_host(restored(saved, &[]));
    assert!(world.state.plan_recovery(request().into()).is_ok());

    let newer = ClusterBackup {
        id: new_id(),
        taken_wall_ms: FIRST_WALL_MS,
        is_foreign: false,
        state: CopyState::Complete,
        revision: later,
    };
    let report = Fact::ClusterBackups(vec![newer]);
    send(&mut world, Command::BackupStore(StoreCommand::Record { store: name("vault"), report }))
        .unwrap();

    assert_eq!(begin(&mut world, request()).unwrap_err().reason, Reason::PlanStale);
    begin(&mut world, RecoveryRequest { ignores_newer_state: true, ..request() }).unwrap();
}

#[test]
fn vm_that_was_undeleted_after_the_clusters_backup_comes_back() {
    let mut saved = site(&[vm_spec()]);
    delete(&mut saved, 1, false);

    let mut lost = saved.clone();
    undelete(&mut lost, None).unwrap();
    run_hosts(&mut lost);

    let mut world = with_new_host(restored(saved, &[new_manifest(&mut lost, 1)]));
    assert_eq!(recover(&mut world), [id(1)]);
    assert!(world.state.deleted_vms.is_empty());
}

#[test]
fn plan_names_a_missing_network_with_its_prefix() {
    let saved = site(&[]);
    let mut lost = add_running_vms(saved.clone(), &[(1, 1)], &vm_spec());

    let mut manifest = new_manifest(&mut lost, 1);
    Arc::make_mut(&mut manifest.spec).nics = vec![Nic::on(Network::Named(name("lan")))];
    manifest.addresses = vec!["10.7.0.9".parse().unwrap()];

    let mut world = with_new_host(restored(saved, &[manifest]));
    let planned = |world: &World| results(&world.state.plan_recovery(request().into()).unwrap());
    assert!(
        planned(&world)[0].contains("network create lan --project default --prefix 10.7.0.0/24")
    );

    send(&mut world, create_network("lan", with_prefix("10.7.0.0/24"))).unwrap();
    assert_eq!(planned(&world), ["waiting"]);
}

#[test]
fn replaced_vm_gives_its_name_to_the_newer_one_and_stays_stopped() {
    let saved = site(&[vm_spec()]);
    let mut lost = add_running_vms(saved.clone(), &[(2, 1)], &vm_spec());
    let manifest = Manifest { name: name("vm1"), ..new_manifest(&mut lost, 2) };

    let mut world = with_new_host(restored(saved, &[manifest]));
    recover(&mut world);
    assert_eq!(results(last(&world)), ["up", "stopped"]);

    let vms = [1, 2].map(|vm| &world.state.vms[&id(vm)]);
    assert_eq!(vms.map(|vm| (vm.name.as_str(), vm.spec.nics.len())), [("vm1-old", 0), ("vm1", 1)]);
}

#[test]
fn volume_that_was_attached_after_the_clusters_backup_keeps_its_id() {
    let mut saved = site(&[vm_spec()]);
    volume(&mut saved, 1, None).unwrap();

    let mut lost = saved.clone();
    attach(&mut lost, 1, 1).unwrap();
    run_hosts(&mut lost);

    let mut world = with_new_host(restored(saved, &[new_manifest(&mut lost, 1)]));
    recover(&mut world);

    let volumes = world.state.volumes.values();
    let volumes: Vec<_> =
        volumes.map(|it| (it.id, it.name.as_str(), it.attached.is_some())).collect();
    assert_eq!(volumes, [(id(1), "data1", true)]);
}

#[test]
fn silent_host_is_named_with_its_remedy() {
    let mut world = site(&[vm_spec()]);
    for _ in 0..12 {
        world.tick(10_000);
    }

    let plan = world.state.plan_recovery(request().into()).unwrap();
    assert!(results(&plan)[0].contains("`novacron host confirm-dead h1`"), "{plan:?}");
}

#[test]
fn state_of_a_drill_is_refused_if_the_original_has_run_since() {
    let mut original = site(&[vm_spec()]);
    let mut drill = with_new_host(restored(original.clone(), &[]));
    recover(&mut drill);
    pass(&mut original, MINUTE_MS);

    let found = [new_manifest(&mut original, 1)];

    let from_its_backup = restored(drill.clone(), &found);
    find(&mut drill, &found);
    for world in [drill, from_its_backup] {
        let refusal = world.state.plan_recovery(request().into()).unwrap_err();
        assert!(refusal.message.contains("two runs of this cluster"), "{}", refusal.message);
    }
}

#[test]
fn backup_of_a_drill_is_not_chosen_after_a_second_fire() {
    let saved = site(&[vm_spec()]);
    let own = *saved.state.backups.keys().next().unwrap();
    let mut drill = with_new_host(restored(saved.clone(), &[]));
    recover(&mut drill);

    let first = restored_into(3, saved, &[new_manifest(&mut drill, 1)]);
    let world = with_new_host(restored(first, &[]));
    let plan = world
        .state
        .plan_recovery(RecoveryRequest { ignores_newer_state: true, ..request() }.into());
    assert_eq!(plan.unwrap().vms[0].backup.unwrap().0, own);
}

#[test]
fn newer_vm_is_not_forgotten_in_a_second_fire_and_stays_stopped() {
    let saved = site(&[]);
    let mut lost = add_running_vms(saved.clone(), &[(1, 1)], &vm_spec());
    send(&mut lost, kill_vm(id(1))).unwrap();
    run_hosts(&mut lost);

    let first = restored(saved, &[new_manifest(&mut lost, 1)]);
    let mut world = with_new_host(restored(first, &[]));
    recover(&mut world);
    assert_eq!(results(last(&world)), ["stopped"]);
}

#[test]
fn vms_that_have_swapped_their_names_keep_the_new_ones() {
    let saved = site(&[vm_spec(), vm_spec()]);
    let mut lost = saved.clone();
    let found = [(1, "vm2"), (2, "vm1")]
        .map(|(vm, new)| Manifest { name: name(new), ..new_manifest(&mut lost, vm) });

    let mut world = with_new_host(restored(saved, &found));
    recover(&mut world);
    assert_eq!([1, 2].map(|vm| world.state.vms[&id(vm)].name.as_str()), ["vm2", "vm1"]);
}

#[test]
fn newest_backup_of_a_moved_volume_gets_its_id_and_name() {
    for (from, to) in [(1, 2), (2, 1)] {
        let mut saved = site(&[vm_spec(), vm_spec()]);
        volume(&mut saved, 1, None).unwrap();
        attach(&mut saved, 1, from).unwrap();
        run_hosts(&mut saved);
        back_up_vm(&mut saved, from);

        let mut lost = saved.clone();
        detach(&mut lost, 1).unwrap();
        run_hosts(&mut lost);
        attach(&mut lost, 1, to).unwrap();
        run_hosts(&mut lost);

        let mut world = with_new_host(restored(saved, &[new_manifest(&mut lost, to)]));
        recover(&mut world);

        let row = &world.state.volumes[&id(1)];
        assert_eq!((row.name.as_str(), row.attached.unwrap().vm), ("data1", id(to)));
        assert_eq!(results(last(&world)), ["up", "up"]);
    }
}

#[test]
fn vm_that_has_moved_to_a_far_host_is_not_restored_beside_itself() {
    let saved = site(&[vm_spec()]);
    let mut lost = saved.clone();
    let mut node = (*lost.state.nodes[&1]).clone();
    node.far = Some(Far::default());
    lost.state.nodes.insert(1, node.into());

    let manifest = new_manifest(&mut lost, 1);
    assert_eq!(manifest.far_host, Some(name("h1")));

    let manifest = Manifest { far_host: Some(name("aws-1")), ..manifest };
    let mut world = with_new_host(restored(saved, &[manifest]));
    assert_eq!(recover(&mut world), []);
    assert!(
        results(last(&world))[0].starts_with("failed: its guest may run on the far host aws-1")
    );
}

#[test]
fn vm_that_a_user_has_restored_does_not_run_twice() {
    let saved = site(&[]);
    let mut lost = add_running_vms(saved.clone(), &[(1, 1)], &vm_spec());
    let manifest = new_manifest(&mut lost, 1);
    let backup = manifest.id;

    let mut world = with_new_host(restored(saved, &[manifest]));
    send(&mut world, restores::restore(backup, restores::new_vm("default", vm_spec()))).unwrap();
    (0..5).for_each(|_| drop(step(&mut world, NEW_HOST)));

    assert_eq!(recover(&mut world), []);
    assert!(results(last(&world))[0].starts_with("skipped: its restored copy copy runs"));
}

#[test]
fn vm_of_a_successor_without_a_backup_of_the_cluster_is_named() {
    let saved = site(&[]);
    let mut successor = with_new_host(restored(saved.clone(), &[]));
    successor = add_running_vms(successor, &[(1, NEW_HOST)], &vm_spec());

    let world = restored_into(3, saved, &[new_manifest(&mut successor, 1)]);
    let request = RecoveryRequest { ignores_newer_state: true, ..request() };
    let plan = world.state.plan_recovery(request.into()).unwrap();
    assert!(results(&plan)[0].contains("`novacron store assign vault default`"), "{plan:?}");
}

#[test]
fn vm_that_is_deleted_after_the_restore_stays_away() {
    let saved = site(&[vm_spec()]);
    let mut world = with_new_host(restored(saved.clone(), &[new_manifest(&mut saved.clone(), 1)]));

    send(&mut world, delete_vm(id(1))).unwrap();
    send(&mut world, Command::Host(HostCommand::ConfirmDead { host: id(1), boot: id(1) })).unwrap();
    assert!(world.state.vms.is_empty());
    assert_eq!(recover(&mut world), []);
}

#[test]
fn cluster_is_backed_up_when_a_recovery_would_get_a_vm_wrong() {
    fn set_far(world: &mut World, far: Option<Far>) {
        let node = novacron_domain::node::Node { far, ..(*world.state.nodes[&1]).clone() };
        world.state.nodes.insert(1, node.into());
    }
    fn record_cluster_backup(world: &mut World) {
        let mut store = (*world.state.backup_stores[&name("vault")]).clone();
        store.cluster_backups = true;
        store.records.cluster_backups = vec![ClusterBackup {
            id: id(1),
            taken_wall_ms: world.state.last_wall_ms,
            is_foreign: false,
            state: CopyState::Complete,
            revision: world.state.revision(),
        }];
        world.state.backup_stores.insert(name("vault"), store.into());
    }
    fn jobs(world: &mut World) -> Vec<Job> {
        (0..12).for_each(|_| drop(step(world, 1)));
        run_scheduler(world, &mut Scheduler::default(), |it| matches!(it, Command::BackupStore(_)));

        let pending = world.state.backup_stores[&name("vault")].job.map(|it| it.job);
        if pending.is_some() {
            finish_job(world, "vault");
            record_cluster_backup(world);
        }
        Vec::from_iter(pending)
    }

    let mut world = site(&[vm_spec()]);
    world = add_running_vms(world, &[(2, 1)], &vm_spec());
    world = add_running_vms(world, &[(3, 1)], &VmSpec { failover: Failover::Rebuild, ..vm_spec() });
    record_cluster_backup(&mut world);

    // A change, and whether a backup follows. VM 3 comes from its image.
    type Change = fn(&mut World);
    let table: [(Change, bool); 8] = [
        (|_| (), true),
        (|world| set_far(world, Some(Far::default())), true),
        (|world| set_far(world, None), true),
        (|world| _ = delete(world, 1, false), true),
        (|world| _ = send(world, kill_vm(id(2))), false),
        (|world| _ = send(world, kill_vm(id(3))), true),
        (|world| _ = send(world, delete_vm(id(2))), true),
        (|world| _ = delete(world, 3, false), true),
    ];
    for (row, (change, is_due)) in table.into_iter().enumerate() {
        change(&mut world);
        let expected = Vec::from_iter(is_due.then_some(Job::ClusterBackup));
        assert_eq!([jobs(&mut world), jobs(&mut world)], [expected, Vec::new()], "row {row}");
    }
}

#[test]
fn vm_without_data_that_needs_the_lost_site_fails_in_the_plan() {
    let bridge = Nic::on(Network::Bridge(BridgeName::new("br0").unwrap()));
    let spec = VmSpec { failover: Failover::Rebuild, nics: vec![bridge], ..vm_spec() };
    let world = with_new_host(restored(cluster_with(&[(1, 1)], &spec), &[]));

    let plan = world.state.plan_recovery(request().into()).unwrap();
    assert!(
        results(&plan)[0].starts_with("failed: it comes from its image, and can run only if"),
        "{plan:?}"
    );
}

fn rebuilt() -> VmSpec {
    VmSpec { failover: Failover::Rebuild, ..vm_spec() }
}

fn fails_over(world: &World) -> bool {
    awaits_failover(&world.state, &world.state.vms[&id(1)])
}

#[test]
fn vm_without_data_waits_for_its_turn_and_its_project() {
    let mut world = with_new_host(restored(cluster_with(&[(1, 1)], &rebuilt()), &[]));
    (0..6).for_each(|_| drop(step(&mut world, NEW_HOST)));

    let other =
        Project { name: name("blog"), ..Project::clone(&world.state.projects[&name("default")]) };
    world.state.projects.insert(name("blog"), other.into());
    begin(&mut world, RecoveryRequest { projects: vec![name("blog")], ..request() }).unwrap();
    run_until(&mut world, NEW_HOST, Step::Ended);
    assert!(!fails_over(&world));

    begin(&mut world, request()).unwrap();
    run_until(&mut world, NEW_HOST, Step::Restoring);
    assert!(!fails_over(&world));

    step(&mut world, NEW_HOST);
    assert!(fails_over(&world));
}

#[test]
fn vm_that_has_gained_data_after_the_clusters_backup_is_restored() {
    let saved = cluster_with(&[(1, 1)], &rebuilt());
    let mut lost = saved.clone();
    let vm = Vm { spec: vm_spec().into(), ..Vm::clone(&lost.state.vms[&id(1)]) };
    lost.state.vms.insert(id(1), vm.into());

    let first = restored(saved, &[new_manifest(&mut lost, 1)]);
    let after_second_fire = restored(first.clone(), &[]);

    for mut world in [first, after_second_fire].map(with_new_host) {
        (0..6).for_each(|_| drop(step(&mut world, NEW_HOST)));
        for host in world.state.hosts_of_lost_site().cloned().collect::<Vec<_>>() {
            let dead = HostCommand::ConfirmDead { host: host.id, boot: host.boot().unwrap() };
            send(&mut world, Command::Host(dead)).unwrap();
        }
        assert!(!fails_over(&world));

        assert_eq!(recover(&mut world), [id(1)]);
        assert_eq!(world.state.vms[&id(1)].spec.failover, Failover::Stay);
    }
}

#[test]
fn plan_names_the_far_host_for_which_a_vm_without_data_waits() {
    let mut world = restored(cluster_with(&[(1, 1)], &rebuilt()), &[]);
    let mut host = Host::clone(&world.state.hosts[&id(2)]);
    let host::Kind::Machine(machine) = &mut host.kind else { unreachable!() };
    machine.was_far = true;
    world.state.hosts.insert(id(2), host.into());

    let plan = with_new_host(world).state.plan_recovery(request().into()).unwrap();
    assert!(results(&plan)[0].starts_with("failed: its guest may run on host h2"), "{plan:?}");
}

#[test]
fn vm_that_may_rent_has_its_price_in_the_plan_and_rents_nothing_after_a_cancel() {
    let mut world = with_new_host(restored(cluster_with(&[(1, 1)], &rebuilt()), &[]));
    let mut vm = Vm::clone(&world.state.vms[&id(1)]);
    Arc::make_mut(&mut vm.spec).rent =
        Some(RentalPolicy { price_max_micros_per_hour: 10_000, ..RentalPolicy::default() });
    world.state.vms.insert(id(1), vm.into());
    (0..6).for_each(|_| drop(step(&mut world, NEW_HOST)));

    begin(&mut world, request()).unwrap();
    assert!(last(&world).vms[0].changes[0].starts_with("it rents a machine for up to"));

    send(&mut world, Command::Recovery(RecoveryCommand::Cancel { number: 1 })).unwrap();
    assert!(!fails_over(&world));
}

#[test]
fn vm_that_got_its_host_after_the_clusters_backup_is_restored() {
    let mut saved = site(&[]);
    crate::compute::disks::create(&mut saved, 1, vm_spec());

    let mut lost = saved.clone();
    place(&mut lost, id(1), 1);
    run_hosts(&mut lost);

    let mut world = with_new_host(restored(saved, &[new_manifest(&mut lost, 1)]));
    let state = &world.state;
    let refusal =
        novacron_domain::disk::disk_refusal(state, &state.vms[&id(1)], &state.hosts[&id(NEW_HOST)]);
    assert!(refusal.unwrap().contains("the data of its backup"));

    begin(&mut world, request()).unwrap();
    while last(&world).vms[0].progress == Progress::Waiting {
        let leases = vec![(id(NEW_HOST), world.state.hosts[&id(NEW_HOST)].fence)];
        send(&mut world, Command::Host(HostCommand::Renew(leases.into_iter().collect()))).unwrap();
        world.tick(10_000);
    }
    assert_eq!(run_until(&mut world, NEW_HOST, Step::Ended), [id(1)]);
    assert_eq!(results(last(&world)), ["up"]);
}
