//! Migrations to and from rented machines. `Migration::advance` does what the nodes and the disk agents do.

use novacron_domain::{
    State,
    alert::AlertState,
    cloud_migration::{
        BootDisk, CloudCommand, CloudMigration, CloudReport, KEPT_FOR_EVER, Options, Place, Step,
        Target,
    },
    host::Host,
    image::{File, FileKind, ImageCommand},
    network::{LinkCommand, LinkReport, MovableNic},
    operation::{Operation, OperationCommand},
    remote::RemoteCommand,
    rental::RentalPolicy,
    schedule::{Schedule, VmScheduleCommand},
    vm::{Desired, SpecPatch},
    vm_group::HealthCheck,
};

use crate::{
    compute::{
        rental::{ZONE, grant_default_zone},
        undelete::set_opt_ins,
    },
    networking::networks::commands::{
        create_firewall, create_network, labels, next_report, vm_spec, with_prefix,
    },
    protection::backups::*,
    sample::{networks::link, remote::cloud_options},
};

const DISK: BootDisk = BootDisk { size_bytes: 8 << 20, is_uefi: false, has_both_loaders: false };

#[derive(Clone)]
struct Migration {
    world: World,
    id: OperationId,
}

fn to_cloud() -> Options {
    let rent = RentalPolicy {
        price_max_micros_per_hour: 30_000,
        provider: Some(name("cloud")),
        ..RentalPolicy::default()
    };
    Options { to: Place::Cloud(rent), ..to_own() }
}

fn to_own() -> Options {
    Options { check: Some(HealthCheck::Tcp { port: 22 }), ..cloud_options() }
}

/// A cluster with a provider, whose VM `vm1` runs on an own host.
fn at_home() -> World {
    at_home_with(None)
}

/// `nics` are as for [`vm_spec`], on the network `lab`.
fn at_home_with(nics: Option<&str>) -> World {
    use Capability::{Backup, MigrateLayers, Networks, Replicas};

    let mut world = cluster_with(&[], &spec());
    let networks = nics.map(|_| Networks);
    let opt_ins: Vec<_> = [Backup, Replicas, MigrateLayers].into_iter().chain(networks).collect();
    set_opt_ins(&mut world, 1, &opt_ins);
    world.add_provider();
    grant_default_zone(&mut world);
    let files = vec![File { kind: FileKind::Qcow2, sha256: Digest::ZERO, size_bytes: 1 }];
    let (image, origin) = (id(2), "test".into());
    let create = ImageCommand::Create {
        image,
        name: name("disk"),
        project: None,
        files,
        disk_mib: 8,
        origin,
        holder: Some(1),
        os: Default::default(),
    };
    send(&mut world, Command::Image(create)).unwrap();

    let mut spec = VmSpec::new(name("disk"), 1, 64);
    if let Some(VmSpec { nics, publish, .. }) = nics.map(vm_spec) {
        let host = id(1);
        let report = Box::new(LinkReport { dials: true, ..link(1) });
        let fence = world.state.hosts[&host].fence;
        world.apply_as_node(Command::Link(LinkCommand::Report { host, fence, report })).unwrap();
        send(&mut world, create_network("lab", with_prefix("10.200.0.0/24"))).unwrap();
        spec = VmSpec { nics, publish, ..spec };
    }
    add_running_vms(world, &[(1, 1)], &spec)
}

fn on_network() -> World {
    at_home_with(Some("lab publish:8080:80"))
}

fn with_nic(options: Options) -> Options {
    Options { keeps_nic: true, ..options }
}

fn rented_on_network() -> World {
    let mut migration =
        Migration::begin(on_network(), with_nic(Options { keep_s: 0, ..to_cloud() }));
    migration.finish();
    migration.world
}

/// The same, with the VM on a rented machine.
fn rented() -> World {
    let mut migration = Migration::begin(at_home(), Options { keep_s: 0, ..to_cloud() });
    migration.finish();
    migration.world
}

impl Migration {
    fn begin(mut world: World, options: Options) -> Migration {
        let (vm, id) = (world.state.vm_named(&name("default"), &name("vm1")).unwrap().id, new_id());
        let begin = CloudCommand::Begin {
            vm,
            options: options.into(),
            operation: id,
            target: (new_id(), new_id()),
        };
        send(&mut world, Command::CloudMigration(begin)).unwrap();
        Migration { world, id }
    }

    fn row(&self) -> Option<Arc<CloudMigration>> {
        self.world
            .state
            .cloud_migrations
            .get(&self.id)
            .filter(|it| !matches!(it.step, Step::Keep(..)))
            .cloned()
    }

    fn operation(&self) -> &Operation {
        &self.world.state.operations[&self.id]
    }

    fn report(&mut self, report: CloudReport) {
        send(&mut self.world, Command::CloudMigration(CloudCommand::Report(self.id, report)))
            .unwrap();
    }

    fn run_hosts(&mut self) {
        let unplaced =
            self.world.state.unplaced().find(|vm| vm.spec.rent.is_some()).map(|vm| vm.id);
        unplaced.into_iter().for_each(|vm| place(&mut self.world, vm, ZONE));
        run_hosts(&mut self.world);
    }

    /// Takes one step. It fails if both guests could run.
    fn advance(&mut self) {
        let Some(row) = self.row() else { return };
        let is_on = |vm| self.world.state.instance_of(vm).is_some_and(|it| it.phase.is_in_memory());
        assert!(row.options.is_test || row.step.is_before_boot() || !is_on(row.source), "{row:?}");
        self.run_hosts();
        let (round, receiver) = (row.rounds.number, row.options.to.rent().map(|_| (7, DISK)));
        self.report(match row.step {
            Step::Prepare => CloudReport::Prepared(DISK),
            Step::Connect => CloudReport::Attached { previous: 0, job: 1, receiver },
            Step::Copy | Step::Final => {
                CloudReport::Copied { job: 1, round, changed_bytes: 1, sent_bytes: 1 }
            }
            Step::Stop => CloudReport::Halted,
            Step::Boot => CloudReport::Committed,
            Step::Check => CloudReport::Healthy,
            Step::Wait | Step::PowerOff | Step::Return(_) | Step::Keep(..) => return,
        });
    }

    fn finish(&mut self) {
        (0..12).for_each(|_| self.advance());
        jump(&mut self.world, 0);
        pass(&mut self.world, 10_000);
        self.run_hosts();
    }

    /// The NIC of the active VM, and whether it has a tunnel.
    fn nic(&self) -> (Option<MovableNic>, bool) {
        let state = &self.world.state;
        let vm = state.vm_named(&name("default"), &name("vm1")).unwrap();
        (state.movable_nic(vm), state.instance_of(vm.id).unwrap().tunnel.is_some())
    }

    fn vms(&self) -> Vec<String> {
        let state = &self.world.state;
        let vms = state.vms.values().map(|vm| {
            format!("{} {} {}", vm.name, state.phase(vm).as_str(), state.host_of(vm).unwrap().name)
        });
        std::collections::BTreeSet::from_iter(vms).into_iter().collect()
    }
}

#[test]
fn source_is_kept_as_a_passive_vm_until_its_time_is_over() {
    for (world, options, expected) in [
        (at_home(), to_cloud(), &["vm1 running z11", "vm1-before-cloud passive h1"][..]),
        (rented(), to_cloud(), &["vm1 running z11", "vm1-before-cloud passive z11"]),
        (rented(), to_own(), &["vm1 running h1", "vm1-before-own passive z11"]),
        (at_home(), Options { is_test: true, ..to_cloud() }, &["vm1 running h1"]),
    ] {
        let mut migration = Migration::begin(world, options);
        let source = migration.row().unwrap().source;
        migration.finish();
        assert_eq!(migration.vms(), expected, "{:?}", migration.operation());
        assert_eq!(migration.operation().status, Status::Done);
        assert!(
            send(&mut migration.world, Command::Remote(RemoteCommand::Activate(source))).is_err()
        );
        pass(&mut migration.world, 60_000);
        migration.finish();
        assert_eq!(migration.vms(), expected[..1]);
        assert!(migration.world.state.cloud_migrations.is_empty());
    }
}

#[test]
fn fault_at_any_step_leaves_the_source_running() {
    let faults: [fn(&mut Migration, VmId) -> Option<()>; 3] = [
        |it, _| {
            send(&mut it.world, Command::Operation(OperationCommand::Cancel { operation: it.id }))
                .map(drop)
                .ok()
        },
        |it, _| {
            let step = it.row()?.step.clone();
            while it.row().is_some_and(|row| row.step == step) {
                assert!(it.world.now_ms < 2 * HOUR_MS, "{step:?} has no timeout");
                pass(&mut it.world, MINUTE_MS);
            }
            Some(())
        },
        // The provider takes the target back.
        |it, target| {
            let row = it.world.state.instance_of(target).filter(|it| it.phase.has_disks())?;
            let report = Report::new(row.id, row.fence, ObservedState::Absent);
            send(&mut it.world, Command::Instance(InstanceCommand::Report(vec![report])))
                .map(drop)
                .ok()
        },
    ];
    for (world, options) in [
        (at_home(), to_cloud()),
        (rented(), to_cloud()),
        (rented(), to_own()),
        (on_network(), with_nic(to_cloud())),
        (rented_on_network(), with_nic(to_cloud())),
        (rented_on_network(), with_nic(to_own())),
    ] {
        let mut healthy = Migration::begin(world, options);
        let before = healthy.vms().remove(0);
        let nic = healthy.nic();
        while let Some(row) = healthy.row() {
            for (number, fault) in faults.iter().enumerate() {
                let mut migration = healthy.clone();
                let Some(()) = fault(&mut migration, row.target) else { continue };
                migration.finish();
                let (vms, operation) = (migration.vms(), migration.operation());
                let case = format!("fault {number} at {:?}: {vms:?}, {operation:?}", row.step);
                assert!(vms[0] == before && operation.status == Status::RolledBack, "{case}");
                assert_eq!(migration.world.state.vms[&row.source].name, row.name, "{case}");
                assert_eq!(migration.nic(), nic, "{case}");
                // A target that has booted may have data.
                assert_eq!(vms.len(), if row.step.is_before_boot() { 1 } else { 2 }, "{case}");
            }
            healthy.advance();
        }
    }
}

#[test]
fn successor_keeps_the_nic_and_a_rented_guest_its_keys() {
    for (world, options) in [
        (on_network(), to_cloud()),
        (rented_on_network(), to_cloud()),
        (rented_on_network(), to_own()),
    ] {
        let is_rented = options.to.rent().is_some();
        let mut migration = Migration::begin(world, with_nic(options));
        let row = migration.row().unwrap();
        let (nic, had_tunnel) = migration.nic();
        let keys_of = |state: &State, vm| state.key_label(state.instance_of(vm).unwrap());
        let old_keys = keys_of(&migration.world.state, row.source);
        let installed_keys = migration.world.state.target_key_label(&row);

        migration.finish();

        let state = &migration.world.state;
        assert!(nic.is_some());
        assert_eq!(migration.nic(), (nic, is_rented), "{:?}", migration.operation());
        assert_eq!([row.source, row.target].map(|vm| keys_of(state, vm)), [None, installed_keys]);
        assert_eq!(installed_keys == old_keys, had_tunnel && is_rented);
    }
}

#[test]
fn old_vm_gets_its_nic_back_unless_another_vm_has_the_address() {
    for is_taken in [false, true] {
        let mut migration = Migration::begin(on_network(), with_nic(to_cloud()));
        let row = migration.row().unwrap();
        let address = migration.world.state.vms[&row.source].addresses[0].ipv4;
        migration.finish();

        let delete =
            VmCommand::Delete { vm: row.target, etag: None, operation: new_id(), now: true };
        send(&mut migration.world, Command::Vm(delete)).unwrap();
        migration.run_hosts();
        let mut world = migration.world;
        if is_taken {
            let mut spec = vm_spec("lab");
            spec.nics[0].address = Some(address);
            world = add_running_vms(world, &[(2, 1)], &spec);
        }

        let activated = send(&mut world, Command::Remote(RemoteCommand::Activate(row.source)));

        let refusal = activated.err().map(|it| it.message);
        assert_eq!(refusal.is_some_and(|it| it.contains("needs its NIC back")), is_taken);
        let old = &world.state.vms[&row.source];
        assert_eq!(old.addresses[0].ipv4 == address, !is_taken);
        assert!(old.spec.publish.is_empty(), "its port may have been closed since");
    }
}

/// Returns a cluster whose VM has migrated and was stopped at its target, and the migration's row.
fn stopped_at_target(world: World, options: Options) -> (World, Arc<CloudMigration>) {
    let mut migration = Migration::begin(world, options);
    let row = migration.row().unwrap();
    migration.finish();

    let stop = VmCommand::Stop { vm: row.target, force: true, operation: new_id() };
    send(&mut migration.world, Command::Vm(stop)).unwrap();
    migration.run_hosts();
    (migration.world, row)
}

fn activate(world: &mut World, vm: VmId) {
    send(world, Command::Remote(RemoteCommand::Activate(vm))).unwrap();
}

fn delete(world: &mut World, vm: VmId) -> Result<(), Reason> {
    let delete = VmCommand::Delete { vm, etag: None, operation: new_id(), now: false };
    send(world, Command::Vm(delete)).map(drop).map_err(|it| it.reason)
}

fn change_spec(world: &mut World, vm: VmId, change: impl FnOnce(&mut VmSpec)) {
    let mut spec = VmSpec::clone(&world.state.vms[&vm].spec);
    change(&mut spec);
    let patch = Box::new(SpecPatch { full_spec: Some(Box::new(spec)), ..SpecPatch::default() });
    send(world, Command::Vm(VmCommand::Update { vm, patch, etag: None })).unwrap();
}

#[test]
fn ports_return_only_from_a_successor_with_the_same_firewalls() {
    for has_new_firewall in [false, true] {
        let (mut world, row) = stopped_at_target(on_network(), with_nic(to_cloud()));
        send(&mut world, create_firewall("strict", "to:app=db 5432")).unwrap();
        if has_new_firewall {
            change_spec(&mut world, row.target, |spec| spec.labels = labels("app=db"));
        }

        activate(&mut world, row.source);

        let ports = [row.source, row.target].map(|vm| world.state.vms[&vm].spec.publish.len());
        assert_eq!(ports, if has_new_firewall { [0, 1] } else { [1, 0] });
    }
}

#[test]
fn activation_ends_the_schedule_of_the_successor() {
    let (mut world, row) = stopped_at_target(at_home(), to_cloud());
    let schedule = Schedule::parse("sat 7-8", "", FIRST_WALL_MS).ok();
    send(&mut world, Command::VmSchedule(VmScheduleCommand::Set { vm: row.target, schedule }))
        .unwrap();

    activate(&mut world, row.source);

    let schedules = [row.source, row.target].map(|vm| world.state.vms[&vm].schedule.is_some());
    assert_eq!(schedules, [false, false]);
}

#[test]
fn successor_that_was_deleted_while_running_is_undeleted_as_stopped() {
    use Capability::{Backup, MigrateLayers, Replicas, Undelete};

    for is_released in [false, true] {
        let mut migration = Migration::begin(rented(), to_own());
        let row = migration.row().unwrap();
        migration.finish();
        let world = &mut migration.world;
        set_opt_ins(world, 1, &[Backup, Replicas, MigrateLayers, Undelete]);
        delete(world, row.target).unwrap();
        let release = |world: &mut World| {
            while let Some(report) =
                world.state.instance_of(row.target).and_then(|it| next_report(&world.state, it))
            {
                send(world, report).unwrap();
            }
        };

        if is_released {
            release(world);
        }
        activate(world, row.source);
        release(world);

        assert_eq!(
            world.state.deleted_vms[&row.target].vm.desired,
            Desired::Stopped,
            "{is_released}"
        );
    }
}

#[test]
fn newer_disk_no_longer_expires_once_an_older_one_is_activated() {
    let mut first = Migration::begin(at_home(), to_cloud());
    let oldest = first.row().unwrap().source;
    first.finish();
    let (mut world, newer) = stopped_at_target(first.world, to_own());

    activate(&mut world, oldest);
    pass(&mut world, 2 * MINUTE_MS);
    jump(&mut world, 0);
    pass(&mut world, 10_000);

    let row = &world.state.cloud_migrations[&newer.id];
    assert_eq!((&row.step, row.relatives[0]), (&Step::Keep(newer.source, KEPT_FOR_EVER), oldest));
    assert!(!world.state.vms[&newer.source].deleting);
}

#[test]
fn unreachable_successor_does_not_start_again() {
    let mut migration = Migration::begin(rented(), to_own());
    let row = migration.row().unwrap();
    migration.finish();
    migration.world.tick(30_000);

    activate(&mut migration.world, row.source);

    assert_eq!(migration.world.state.vms[&row.target].desired, Desired::Stopped);
}

#[test]
fn second_activation_is_refused_while_any_later_vm_runs() {
    let mut first = Migration::begin(at_home(), to_cloud());
    let oldest = first.row().unwrap().source;
    first.finish();
    let (mut world, newer) = stopped_at_target(first.world, to_own());
    activate(&mut world, oldest);
    send(&mut world, Command::Vm(VmCommand::Start { vm: newer.target, operation: new_id() }))
        .unwrap();
    run_hosts(&mut world);

    let activated = send(&mut world, Command::Remote(RemoteCommand::Activate(newer.source)));

    assert!(activated.unwrap_err().message.contains("VM vm1 has replaced"));
}

#[test]
fn guest_is_known_after_the_vm_in_between_is_deleted() {
    let mut first = Migration::begin(at_home(), to_cloud());
    let oldest = first.row().unwrap().source;
    first.finish();
    let (mut world, newer) = stopped_at_target(first.world, to_own());

    activate(&mut world, newer.source);
    delete(&mut world, newer.source).unwrap();
    send(&mut world, Command::Vm(VmCommand::Rename { vm: newer.target, name: name("www") }))
        .unwrap();
    send(&mut world, Command::Vm(VmCommand::Start { vm: newer.target, operation: new_id() }))
        .unwrap();
    run_hosts(&mut world);

    let activated = send(&mut world, Command::Remote(RemoteCommand::Activate(oldest)));
    assert!(activated.unwrap_err().message.contains("VM www has replaced"));
}

#[test]
fn last_copy_is_retained_at_its_deletion() {
    use Capability::{Backup, MigrateLayers, Replicas, Undelete};
    let (mut world, row) = stopped_at_target(at_home(), to_cloud());
    set_opt_ins(&mut world, 1, &[Backup, Replicas, MigrateLayers, Undelete]);
    delete(&mut world, row.target).unwrap();

    let start =
        send(&mut world, Command::Vm(VmCommand::Start { vm: row.source, operation: new_id() }));
    assert!(start.unwrap_err().message.contains("vm activate vm1-before-cloud"));
    delete(&mut world, row.source).unwrap();

    let deleted = &world.state.vms[&row.source];
    assert!(
        deleted.retention.is_some()
            && deleted.passive().is_none()
            && deleted.desired != Desired::Running
    );
}

#[test]
fn old_end_deletes_no_kept_vm() {
    for is_removed in [false, true] {
        let mut world = at_home();
        let end = world.state.last_wall_ms + HOUR_MS;
        change_spec(&mut world, id(1), |spec| spec.until_wall_ms = Some(end));
        let (mut world, row) = stopped_at_target(world, Options { keep_s: 86_400, ..to_cloud() });

        if is_removed {
            change_spec(&mut world, row.target, |spec| spec.until_wall_ms = None);
        } else {
            pass(&mut world, HOUR_MS);
            activate(&mut world, row.source);
        }

        assert_eq!(world.state.vms[&row.source].spec.until_wall_ms, None, "{is_removed}");
    }
}

#[test]
fn protection_holds_for_the_last_copy() {
    let mut world = at_home();
    change_spec(&mut world, id(1), |spec| spec.deletion_protection = true);
    let (mut world, row) = stopped_at_target(world, to_cloud());
    assert_eq!(delete(&mut world.clone(), row.source), Ok(()));

    change_spec(&mut world, row.target, |spec| spec.deletion_protection = false);
    delete(&mut world, row.target).unwrap();

    assert_eq!(delete(&mut world, row.source), Err(Reason::DeletionProtected));
}

#[test]
fn image_without_bytes_boots_only_on_simulated_hosts() {
    for (driver, is_accepted) in [("simulator", true), ("libvirt", false)] {
        let mut world = rented();
        let image = name("empty");
        let origin = "test".into();
        let create = ImageCommand::Create {
            image: id(3),
            name: image.clone(),
            project: None,
            files: Vec::new(),
            disk_mib: 0,
            origin,
            holder: None,
            os: Default::default(),
        };
        send(&mut world, Command::Image(create)).unwrap();
        let host = Host { driver: name(driver), ..Host::clone(&world.state.hosts[&id(1)]) };
        world.state.hosts.insert(host.id, host.into());
        let vm = world.state.vm_named(&name("default"), &name("vm1")).unwrap();

        let wanted = Target { to: &Place::Own(None), image: Some(&image), keeps_nic: false };
        let refusal = world.state.estimate(vm, wanted).err().map(|it| it.message);

        assert_eq!(refusal.is_none(), is_accepted, "{refusal:?}");
        assert!(refusal.is_none_or(|it| it.contains("has no bootable disk")));
    }
}

#[test]
fn successor_is_known_by_its_id_and_not_by_its_name() {
    let mut first = Migration::begin(at_home(), to_cloud());
    let oldest = first.row().unwrap().source;
    first.finish();
    let mut second = Migration::begin(first.world, to_own());
    let newest = second.row().unwrap().target;
    second.finish();

    let rename = VmCommand::Rename { vm: newest, name: name("other") };
    send(&mut second.world, Command::Vm(rename)).unwrap();
    let activated = send(&mut second.world, Command::Remote(RemoteCommand::Activate(oldest)));
    assert!(activated.unwrap_err().message.contains("VM other has replaced"));

    // The successor is lost, and a stranger takes the name.
    let delete = VmCommand::Delete { vm: newest, etag: None, operation: new_id(), now: true };
    send(&mut second.world, Command::Vm(delete)).unwrap();
    second.run_hosts();
    second.world = add_running_vms(second.world, &[(2, 1)], &spec());
    let rename = VmCommand::Rename { vm: id(2), name: name("vm1") };
    send(&mut second.world, Command::Vm(rename)).unwrap();
    pass(&mut second.world, 2 * MINUTE_MS);
    second.finish();

    assert_eq!(second.vms().len(), 3, "{:?}", second.vms());
}

#[test]
fn tunnel_that_stays_down_raises_an_alert() {
    let mut world = rented_on_network();
    let summary = |state: &State| {
        let rule = name("vm-tunnel-down");
        let firing = state.alerts_of(&rule).find(|it| it.state == AlertState::Firing);
        firing.map(|alert| state.alert_summary(alert))
    };

    pass(&mut world, 5 * MINUTE_MS);
    assert_eq!(summary(&world.state), None);
    pass(&mut world, 6 * MINUTE_MS);

    let summary = summary(&world.state).unwrap();
    assert!(summary.contains("cut off") && summary.contains("has not reported"), "{summary}");
}

#[test]
fn cut_over_waits_for_short_rounds_and_for_its_time() {
    let at_wall_ms = FIRST_WALL_MS + HOUR_MS;
    for (options, seconds, step, message) in [
        (to_cloud(), &[100, 30][..], Some(Step::Copy), "the rounds are getting shorter"),
        (to_cloud(), &[100, 30, 30], Some(Step::Stop), "the last round will take about as long"),
        (to_cloud(), &[100, 90], None, "the rounds are not getting shorter"),
        (Options { at_wall_ms, ..to_cloud() }, &[0], Some(Step::Wait), "waiting for the time"),
        (Options { at_wall_ms, ..to_cloud() }, &[0, 600], Some(Step::Wait), "round 2"),
        (
            Options { at_wall_ms, ..to_cloud() },
            &[0, 600, 600, 600, 600, 600, 600],
            Some(Step::Stop),
            "round 7",
        ),
    ] {
        let mut migration = Migration::begin(at_home(), options);
        for seconds in [0, 0].iter().chain(seconds) {
            pass(&mut migration.world, seconds * 1_000);
            migration.advance();
        }
        assert_eq!(migration.row().map(|it| it.step.clone()), step, "{seconds:?}");
        assert!(migration.operation().message.contains(message), "{:?}", migration.operation());
    }
}

#[test]
fn guest_needs_a_loader_for_the_firmware_of_its_target() {
    let (uefi, both) =
        (BootDisk { is_uefi: true, ..DISK }, BootDisk { has_both_loaders: true, ..DISK });
    // The guest's disk, the provider's word, the machine's firmware, whether it is rented, and the remedy.
    for (disk, is_target_uefi, is_uefi, is_rented, remedy) in [
        (DISK, Some(false), false, true, None),
        (DISK, Some(true), true, false, Some("--firmware uefi")),
        (uefi, Some(false), false, false, Some("--firmware bios")),
        (DISK, None, true, true, Some("--firmware uefi")),
        (DISK, Some(false), true, true, Some("--firmware uefi")),
        (both, Some(true), true, true, None),
        (BootDisk { is_uefi: true, ..both }, None, false, true, None),
    ] {
        let mut migration = Migration::begin(at_home(), Options { is_target_uefi, ..to_cloud() });
        migration.report(CloudReport::Prepared(disk));
        assert_eq!(migration.world.state.vms.len() == 2, is_rented, "{disk:?}");
        migration.run_hosts();
        let receiver = Some((7, BootDisk { is_uefi, ..DISK }));
        migration.report(CloudReport::Attached { previous: 0, job: 1, receiver });
        migration.finish();
        let Operation { status, message, .. } = migration.operation();
        assert_eq!(*status == Status::Done, remedy.is_none(), "{disk:?}: {message}");
        assert!(message.contains(remedy.unwrap_or_default()), "{message}");
    }
}

#[test]
fn end_of_the_vm_cancels_its_migration_at_any_step() {
    for (mut world, options) in
        [(at_home(), to_cloud()), (rented(), to_cloud()), (rented(), to_own())]
    {
        let vm = world.state.vm_named(&name("default"), &name("vm1")).unwrap().clone();
        let end = world.state.last_wall_ms + 20_000;
        let full_spec =
            Some(Box::new(VmSpec { until_wall_ms: Some(end), ..VmSpec::clone(&vm.spec) }));
        let patch = Box::new(SpecPatch { full_spec, ..SpecPatch::default() });
        send(&mut world, Command::Vm(VmCommand::Update { vm: vm.id, patch, etag: None })).unwrap();
        let late = Options { at_wall_ms: end, ..options.clone() }.into();
        let begin = CloudCommand::Begin {
            vm: vm.id,
            options: late,
            operation: new_id(),
            target: (new_id(), new_id()),
        };
        let refusal = send(&mut world, Command::CloudMigration(begin)).unwrap_err();
        assert!(refusal.message.contains("before the VM's end"), "{refusal}");
        let mut healthy = Migration::begin(world, options);
        while let Some(row) = healthy.row() {
            let mut migration = healthy.clone();
            pass(&mut migration.world, 30_000);
            assert_eq!(
                migration.operation().message,
                "the VM has reached its end",
                "{:?}",
                row.step
            );
            let expired = migration.world.state.expired_vms().map(|vm| (vm.id, new_id())).collect();
            send(&mut migration.world, Command::Vm(VmCommand::Expire(expired))).unwrap();
            run_hosts(&mut migration.world);
            let state = &migration.world.state;
            assert_eq!((state.vms.len(), state.charges.len()), (0, 0), "{:?}", row.step);
            healthy.advance();
        }
    }
}
