//! Hardware version 2, the baseline CPU, CDs and devices.

use novacron_domain::{
    device::{Stock, device_refusal, keeps_device_reserve},
    envelope::Command,
    host::{Capability, HostCommand},
    id::Digest,
    image::{File, FileKind, ImageCommand},
    project::ProjectCommand,
    setting::{Key, SettingCommand},
    vm::{
        CPU_BASELINE, Cpus, Disk, Failover, HardwareVersion, Import, Os, SpecPatch, VmCommand,
        VmSpec, platform_refusal,
    },
};

use crate::{
    compute::disks::{add_running_vms, create},
    world::{World, id, name, spec},
};

/// Hosts 1 and 2 have version 2 and two `gpu` each, and only host 1 has AVX-512. Image 2 is the CD `setup`.
fn world() -> World {
    let mut world = World::new();
    for (n, features, machine_types) in
        [(1, "GenuineIntel aes avx512f", "7.2 10.0"), (2, "GenuineIntel aes", "7.2")]
    {
        let (host, fence) = (id(n), world.state.hosts[&id(n)].fence);
        let cpus = Cpus {
            own: features.to_owned(),
            models: ["x86-64-v2".to_owned()].into(),
            features: features.split(' ').map(str::to_owned).collect(),
            machine_types: machine_types.split(' ').map(|it| format!("pc-q35-{it}")).collect(),
            ..Cpus::UNKNOWN
        };
        let has = [Capability::Hardware].into();
        for command in
            [HostCommand::OptIns { host, fence, has }, HostCommand::Cpus { host, fence, cpus }]
        {
            world.apply_as_node(Command::Host(command)).unwrap();
        }
        report_devices(&mut world, n, Stock { units: 2, ..Stock::default() });
    }
    let quota = ProjectCommand::Update {
        name: name("default"),
        quota: None,
        offers: None,
        isolated: None,
        etag: None,
        budget_micros: Default::default(),
        cost_label: Default::default(),
        description: None,
        advice: None,
        requires_encryption: None,
        device_quota: [(name("gpu"), 4)].into(),
        disk_limits: None,
    };
    let cd = ImageCommand::Create {
        image: id(2),
        name: name("setup"),
        project: Some(name("default")),
        files: vec![File { kind: FileKind::Iso, sha256: Digest::sha256(b"cd"), size_bytes: 1 }],
        disk_mib: 0,
        origin: "test".into(),
        holder: Some(1),
        os: Os::Linux,
    };
    for command in [Command::Project(quota), Command::Image(cd)] {
        world.apply_as_admin(command).unwrap();
    }
    world
}

fn report_devices(world: &mut World, n: u128, stock: Stock) {
    let (host, fence) = (id(n), world.state.hosts[&id(n)].fence);
    let devices = [(name("gpu"), stock)].into();
    world.apply_as_node(Command::Host(HostCommand::Devices { host, fence, devices })).unwrap();
}

fn with_gpus(count: u32) -> VmSpec {
    VmSpec { devices: [(name("gpu"), count)].into(), ..spec() }
}

fn with_cd(image: &str) -> VmSpec {
    VmSpec { cdroms: vec![Some(name(image))], ..spec() }
}

fn new_vm(spec: VmSpec) -> Command {
    let (project, name, spec) = (name("default"), name("new"), spec.into());
    Command::Vm(VmCommand::Create {
        vm: id(9),
        project,
        name,
        spec,
        start: true,
        operation: id(90),
    })
}

fn update(patch: SpecPatch) -> Command {
    Command::Vm(VmCommand::Update { vm: id(1), patch: patch.into(), etag: None })
}

/// An empty `expected` means that the command is accepted.
#[track_caller]
fn check(world: &World, command: Command, expected: &str) {
    let refusal =
        world.clone().apply_as_admin(command).err().map(|it| it.message).unwrap_or_default();
    assert!(
        refusal.contains(expected) && refusal.is_empty() == expected.is_empty(),
        "{expected}: {refusal}"
    );
}

#[test]
fn new_vms_are_checked() {
    let world = world();
    let empty = VmSpec { image: name("empty"), root_disk_mib: 64, ..with_cd("setup") };
    for (spec, expected) in [
        (VmSpec { hardware_version: HardwareVersion::V2, ..spec() }, ""),
        (VmSpec { cpu: CPU_BASELINE.to_owned(), ..spec() }, ""),
        (empty, ""),
        (with_cd("none-such"), "none-such"),
        (with_cd("tiny"), "spec.cdroms"),
        (with_gpus(4), ""),
        (with_gpus(5), "--device gpu=5"),
        (VmSpec { unattend: "<unattend/>".to_owned(), ..spec() }, "only for Windows"),
        (VmSpec { os: Os::Windows, time_zone: "../etc".to_owned(), ..spec() }, "not a time zone"),
    ] {
        check(&world, new_vm(spec), expected);
    }
}

#[test]
fn images_of_another_project_do_not_exist() {
    let mut world = world();
    world.apply_as_admin(Command::Project(ProjectCommand::Create { name: name("other") })).unwrap();
    let (vm, project, operation) = (id(9), name("other"), id(90));
    let import = Import {
        vm,
        project: project.clone(),
        name: name("new"),
        spec: VmSpec { disks: vec![Disk { size_mib: 8 }], ..spec() }.into(),
        disks: Vec::new(),
        images: vec![name("setup")],
        start: true,
        operation,
    };
    let create = VmCommand::Create {
        vm,
        project,
        name: name("new"),
        spec: with_cd("setup").into(),
        start: true,
        operation,
    };
    for command in [create, VmCommand::Import(import.into())] {
        check(&world, Command::Vm(command), "no image setup");
    }
}

#[test]
fn running_guests_refuse_what_would_break_them() {
    let running = |spec| add_running_vms(world(), &[(1, 1)], &spec);
    let (vm, operation) = (id(1), id(50));
    let migrate =
        VmCommand::Migrate { vm, to: None, overrides: Default::default(), priority: 0, operation };
    let local = VmSpec { tpm: true, ..spec() };
    let raised = VmSpec {
        hardware_version: HardwareVersion::V2,
        failover: Failover::Restart,
        ..local.clone()
    };
    let raise = SpecPatch { full_spec: Some(raised.into()), ..SpecPatch::default() };
    for (spec, command, expected) in [
        (with_gpus(1), Command::Vm(migrate), "only while it is stopped"),
        (with_cd("setup"), Command::Image(ImageCommand::Delete { image: id(2) }), "eject it"),
        (with_cd("setup"), Command::Vm(VmCommand::Rescue { vm, operation }), "boots the kernel"),
        (spec(), Command::Vm(VmCommand::Rescue { vm, operation }), "has no CD"),
        (local, update(raise), "start it with hardware version 2"),
    ] {
        check(&running(spec), command, expected);
    }
}

#[test]
fn devices_are_counted_and_cleaned_between_projects() {
    let mut world = add_running_vms(world(), &[(1, 1)], &with_gpus(1));
    create(&mut world, 2, with_gpus(2));
    let refusal = |world: &World, host| {
        let state = &world.state;
        device_refusal(state, &state.vms[&id(2)], &state.hosts[&id(host)], &[]).unwrap_or_default()
    };
    assert_eq!(
        [1, 2, 3].map(|host| refusal(&world, host)),
        ["without a free device gpu", "", "without device gpu"]
    );
    let own = world.state.device_owner(&name("default"));
    for (owner, expected) in [(&*own, ""), ("other@1", "where a device gpu must be cleaned first")]
    {
        report_devices(
            &mut world,
            2,
            Stock { units: 2, used_by: [(owner.to_owned(), 1)].into(), is_usb: false },
        );
        assert_eq!(refusal(&world, 2), expected);
    }
}

#[test]
fn reserve_keeps_devices_for_a_failover() {
    for (failover, wanted, expected) in
        [(Failover::Stay, 2, true), (Failover::Rebuild, 1, true), (Failover::Rebuild, 2, false)]
    {
        let mut world = world();
        create(&mut world, 1, VmSpec { failover, ..with_gpus(1) });
        create(&mut world, 2, with_gpus(wanted));
        let state = &world.state;
        let keeps = keeps_device_reserve(
            state,
            &state.vms[&id(2)],
            &state.hosts[&id(2)],
            &[(id(1), id(1))],
        );
        assert_eq!(keeps, expected, "{failover:?} {wanted}");
    }
}

#[test]
fn reserve_counts_a_used_device_only_for_its_last_project() {
    let mut world = world();
    create(&mut world, 1, VmSpec { failover: Failover::Rebuild, ..with_gpus(2) });
    let own = world.state.device_owner(&name("default"));
    for (owner, expected) in [(&*own, true), ("other@1", false)] {
        let used_by = [(owner.to_owned(), 1)].into();
        report_devices(&mut world, 2, Stock { units: 2, used_by, is_usb: false });
        let state = &world.state;
        let keeps = keeps_device_reserve(state, &state.vms[&id(1)], &state.hosts[&id(1)], &[]);
        assert_eq!(keeps, expected, "{owner}");
    }
}

#[test]
fn host_with_the_only_spare_device_must_stay_on() {
    for (failover, expected) in [(Failover::Stay, [true, true]), (Failover::Rebuild, [false, true])]
    {
        let mut world = add_running_vms(world(), &[(1, 1)], &VmSpec { failover, ..with_gpus(1) });
        let reserve = SettingCommand::Set { key: Key::FailoverReserve, value: 1 };
        world.apply_as_admin(Command::Setting(reserve)).unwrap();
        let state = &world.state;
        assert_eq!(
            [2, 3].map(|host| state.keeps_reserve_without(&state.hosts[&id(host)])),
            expected
        );
    }
}

#[test]
fn device_is_held_while_the_spec_or_the_guest_has_it() {
    for (at_start, later, expected) in [(spec(), with_gpus(2), 2), (with_gpus(1), spec(), 1)] {
        let mut world = add_running_vms(world(), &[(1, 1)], &at_start);
        let patch = SpecPatch { full_spec: Some(later.into()), ..SpecPatch::default() };
        world.apply_as_admin(update(patch)).unwrap();
        assert_eq!(world.state.devices_allocated(id(1), &name("gpu")), expected);
        assert_eq!(world.state.device_usage(&name("default"))[&name("gpu")], expected);
    }
}

#[test]
fn guest_gets_what_all_its_hosts_have() {
    let common =
        VmSpec { hardware_version: HardwareVersion::V2, cpu: CPU_BASELINE.to_owned(), ..spec() };
    let pinned = VmSpec { host: Some(name("h1")), ..common.clone() };
    for (spec, machine_type, has_avx512, refusal) in [
        (common, "pc-q35-7.2", false, None),
        (pinned, "pc-q35-10.0", true, Some("without machine type pc-q35-10.0")),
    ] {
        let state = add_running_vms(world(), &[(1, 1)], &spec).state;
        let platform = state.instance_of(id(1)).unwrap().platform.clone().unwrap();
        assert_eq!(
            (&*platform.machine_type, platform.shows("avx512f")),
            (machine_type, has_avx512)
        );
        assert_eq!(
            platform_refusal(&state, &state.vms[&id(1)], &state.hosts[&id(2)]).as_deref(),
            refusal
        );
    }
    let state = world().state;
    assert_eq!(state.baseline_loss(&state.hosts[&id(2)]), ["avx512f"]);
}
