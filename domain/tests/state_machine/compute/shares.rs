//! A project at its limits leaves capacity for the others.
//!
//! A project's share is 10 % of a table's or queue's limit. Projects `red` and `blue` each have an admin and a running
//! VM, with ids 50 and 51 (`RED.1`, `BLUE.1`). Credential 1 is the cluster's admin. The last argument of `report` is
//! the number of disk changes that the host has completed.

use std::sync::Arc;

use novacron_domain::{
    Applier,
    credential::{Credential, CredentialCommand},
    envelope::Command,
    event::Change,
    host::{HostCommand, Schedule},
    id::Digest,
    image::{Image, ImageCommand},
    instance::{Failure, InstanceCommand, ObservedState, Report},
    limit,
    operation::CopyOverrides,
    principal::{Principal, Role},
    project::ProjectCommand,
    rejected::Reason,
    scope::Scope,
    setting::{Key, SettingCommand},
    snapshot::{Snapshot, SnapshotCommand},
    table::Row,
    vm::{BatchAction, Vm, VmCommand, VmSpec},
    volume::{Volume, VolumeCommand},
};

use crate::{
    compute::disks::{attach, place, report, volume, with_running_vms},
    world::{World, apply_as, id, name, spec, with_rows},
};

/// A project's name, and the number of both its admin's credential and its VM.
const RED: (&str, u128) = ("red", 50);
const BLUE: (&str, u128) = ("blue", 51);

fn create_vm(n: u128, project: &str, spec: VmSpec) -> Command {
    let (vm, project, name, operation) = (id(n), name(project), name(&format!("vm{n}")), id(n));
    Command::Vm(VmCommand::Create { vm, project, name, spec: spec.into(), start: true, operation })
}

fn create_credential(n: u128, project: &str) -> Command {
    Command::Credential(CredentialCommand::Create {
        credential: id(n),
        name: name(&format!("c{n}")),
        role: Role::Admin,
        scope: Scope::Project(name(project)),
        secret_sha256: Digest::sha256(&n.to_le_bytes()),
        expires_wall_ms: 0,
        only: None,
        is_invitation: false,
    })
}

fn create_volume(n: u128, project: &str) -> Command {
    let (volume, project, name) = (id(n), name(project), name(&format!("v{n}")));
    let (size_mib, pool, delete_with_vm) = (100, None, true);
    Command::Volume(VolumeCommand::Create {
        volume,
        project,
        name,
        size_mib,
        pool,
        delete_with_vm,
        encrypt: false,
    })
}

fn run_vm(world: &mut World, n: u128, project: &str, host: u128) {
    world.apply_as_admin(create_vm(n, project, spec())).unwrap();
    place(world, id(n), host);
    report(world, id(n), ObservedState::Running, 0);
}

/// A cluster with both projects. Each has a running VM on host 1.
fn world() -> World {
    let mut world = World::new();
    for (project, n) in [RED, BLUE] {
        world
            .apply_as_admin(Command::Project(ProjectCommand::Create { name: name(project) }))
            .unwrap();
        world.apply_as_admin(create_credential(n, project)).unwrap();
        run_vm(&mut world, n, project, 1);
    }
    world
}

fn set_setting(world: &mut World, key: Key, value: u64) {
    world.apply_as_admin(Command::Setting(SettingCommand::Set { key, value })).unwrap();
}

/// A copy of a row under another key and name.
fn copy_row(row: &Change, n: u128) -> Change {
    fn put<R: novacron_domain::table::Resource>(row: R) -> Row<R> {
        Row::Put(Arc::new(row))
    }
    let name = name(&format!("copy{n}"));
    match row {
        Change::Vm(Row::Put(it)) => {
            Change::Vm(put(Vm { id: id(n), name, operation: None, ..Vm::clone(it) }))
        }
        Change::Volume(Row::Put(it)) => {
            Change::Volume(put(Volume { id: id(n), name, ..Volume::clone(it) }))
        }
        Change::Snapshot(Row::Put(it)) => {
            Change::Snapshot(put(Snapshot { vm: id(n), ..Snapshot::clone(it) }))
        }
        Change::Image(Row::Put(it)) => {
            Change::Image(put(Image { id: id(n), name, ..Image::clone(it) }))
        }
        Change::Credential(Row::Put(it)) => {
            Change::Credential(put(Credential { id: id(n), name, ..Credential::clone(it) }))
        }
        _ => panic!("cannot copy {row:?}"),
    }
}

#[test]
fn one_project_fills_only_its_share_of_a_table() {
    type Create = fn(u128, (&str, u128)) -> Command;
    // The kind of row, the cluster's limit for it, and the command that creates row `n` in a project.
    let tables: [(&str, usize, Create); 5] = [
        ("vm", limit::VMS_MAX, |n, (project, _)| create_vm(n, project, spec())),
        ("volume", limit::VOLUMES_MAX, |n, (project, _)| create_volume(n, project)),
        ("credential", limit::CREDENTIALS_MAX, |n, (project, _)| create_credential(n, project)),
        ("snapshot", limit::SNAPSHOTS_MAX, |n, (_, vm)| {
            let (vm, name, operation) = (id(vm), name(&format!("s{n}")), id(n));
            Command::Snapshot(SnapshotCommand::Create { vm, name, must_freeze: false, operation })
        }),
        ("image", limit::IMAGES_MAX, |n, (project, _)| {
            Command::Image(ImageCommand::Create {
                image: id(n),
                name: name(&format!("i{n}")),
                project: Some(name(project)),
                files: Vec::new(),
                disk_mib: 0,
                origin: String::new(),
                holder: None,
                os: Default::default(),
            })
        }),
    ];
    for (kind, max, create) in tables {
        let mut world = world();
        world.apply(Principal::Credential(id(RED.1)), None, create(100, RED)).reply.unwrap();
        report(&mut world, id(RED.1), ObservedState::Running, 1);
        let belongs_to_red =
            |row: &Change| row.kind() == kind && row.project() == Some(&name(RED.0));
        // Fills red's share with copies of one of its rows, which is faster than commands.
        let template = world.state.rows().find(belongs_to_red).unwrap();
        let share = max * limit::PROJECT_SHARE_PERCENT / 100;
        let copies = (1_000_000..).take(share).map(|n| copy_row(&template, n));
        let mut applier = Applier::new(with_rows(&world.state, copies));
        let refused = apply_as(&mut applier, RED.1, create(101, RED)).unwrap_err();
        assert_eq!(refused.reason, Reason::QuotaExceeded, "{kind}: {refused}");
        apply_as(&mut applier, BLUE.1, create(102, BLUE)).unwrap();
        // An admin of the cluster may exceed the share.
        apply_as(&mut applier, 1, create(103, RED)).unwrap();
    }
}

#[test]
fn group_of_a_project_creates_members_only_within_its_share() {
    use novacron_domain::vm_group::{Rules, VmGroupCommand};
    let state = world().state;
    let template = Change::Vm(Row::Put(state.vms[&id(RED.1)].clone()));
    let share = limit::VMS_MAX * limit::PROJECT_SHARE_PERCENT / 100;
    // With red's running VM, two more fit.
    let copies = (1_000_000..).take(share - 3).map(|n| copy_row(&template, n));
    let (mut applier, mut ids) =
        (Applier::new(with_rows(&state, copies)), (500..).map(|n| (id(n), id(n))));
    // An admin of the cluster may exceed the share.
    for (author, members, problem) in
        [(RED.1, 2, "the most its own credentials"), (1, 3, "are starting")]
    {
        let (group, project, name) = (id(author), name(RED.0), name(&format!("g{author}")));
        let (template, rules) = (spec().into(), Rules::new(3, 3).into());
        let create = VmGroupCommand::Create { group, project, name, template, rules };
        apply_as(&mut applier, author, Command::VmGroup(create)).unwrap();
        let row = applier.state().vm_groups[&group].clone();
        let scale =
            applier.state().next_step(&row, 3).unwrap().command(&row, || ids.next().unwrap());
        apply_as(&mut applier, 1, scale).unwrap();
        assert_eq!(applier.state().group_members(group).count(), members);
        assert!(applier.state().group_problem(&row).unwrap().contains(problem));
    }
}

#[test]
fn queue_filled_by_one_project_still_accepts_other_projects_and_host_drains() {
    let mut world = world();
    set_setting(&mut world, Key::MigrationsQueuedMax, 3);
    (1..=3).for_each(|n| run_vm(&mut world, n, RED.0, 2));
    run_vm(&mut world, 4, BLUE.0, 2);
    let migrate = |world: &mut World, vm: u128| {
        let (overrides, to, operation) = (CopyOverrides::default(), None, id(100 + vm));
        let migrate = VmCommand::Migrate { vm: id(vm), to, overrides, priority: 0, operation };
        world.apply_as_admin(Command::Vm(migrate)).err().map(|refused| refused.reason)
    };
    let full = Some(Reason::QueueFull);
    // Red fills the queue of 3, and its fourth migration is refused. Blue still gets its share of one, but no more.
    let replies = [1, 2, 3, RED.1, BLUE.1, 4].map(|vm| migrate(&mut world, vm));
    assert_eq!(replies, [None, None, None, full, None, full]);

    // Draining host 1 migrates red's VM (operation 72) although the queue is full.
    let (host, schedule, operation) = (id(1), Schedule::Draining, Some(id(71)));
    world
        .apply_as_admin(Command::Host(HostCommand::Schedule { host, schedule, operation }))
        .unwrap();
    world
        .apply_as_node(Command::Instance(InstanceCommand::Evacuate(vec![(id(RED.1), id(72))])))
        .unwrap();
    assert_eq!(world.state.vms[&id(RED.1)].operation, Some(id(72)));
}

#[test]
fn a_batch_of_large_vms_leaves_watchers_time_to_read_recent_events() {
    let mut world = world();
    let user_data = "x".repeat(limit::USER_DATA_BYTES_MAX).into();
    let network_config = "x".repeat(limit::NETWORK_CONFIG_BYTES_MAX);
    world
        .apply_as_admin(create_vm(1, RED.0, VmSpec { user_data, network_config, ..spec() }))
        .unwrap();
    let template = Change::Vm(Row::Put(world.state.vms[&id(1)].clone()));
    let vms = || (1_000_000..).take(limit::BATCH_MAX);
    let mut applier = Applier::new(with_rows(&world.state, vms().map(|n| copy_row(&template, n))));
    let seen = world.state.events.iter().next().unwrap().revision;
    let batch = |applier: &mut Applier, round: u128| {
        let vms = vms().map(|n| (id(n), id(round * 10_000_000 + n))).collect();
        let (operation, project) = (id(60 + round), Some(name(RED.0)));
        let batch = VmCommand::Batch { operation, project, action: BatchAction::Kill, vms };
        apply_as(applier, RED.1, Command::Vm(batch)).unwrap();
    };
    batch(&mut applier, 1);
    apply_as(&mut applier, BLUE.1, create_volume(1, BLUE.0)).unwrap();
    // A watcher at the oldest event can still continue: the burst has evicted nothing that it needs.
    assert!(applier.state().events.after(seen).is_ok());

    // The event buffer stays bounded, during a burst and after it.
    let event_bytes = |applier: &Applier| -> usize {
        applier.state().events.iter().map(|event| event.weight_bytes()).sum()
    };
    (2..=5).for_each(|round| batch(&mut applier, round));
    // The newest event always stays, so let it be a small one.
    apply_as(&mut applier, BLUE.1, create_volume(3, BLUE.0)).unwrap();
    assert!(event_bytes(&applier) <= limit::EVENT_BURST_BYTES_MAX);
    let mut state = applier.finish();
    state.now_ms += limit::EVENT_GRACE_MS;

    // The protocol, the volume to create, and whether the burst is dropped. Volume 1 exists, so it brings no event.
    for (protocol_version, volume, is_dropped) in [(7, 2, true), (7, 1, false), (8, 1, true)] {
        let mut state = state.clone();
        state.protocol_version = protocol_version;
        let mut applier = Applier::new(state);
        let reply = apply_as(&mut applier, BLUE.1, create_volume(volume, BLUE.0));

        assert_eq!(reply.is_ok(), volume == 2);
        let is_small = event_bytes(&applier) <= limit::EVENT_BYTES_MAX;
        assert_eq!(is_small, is_dropped, "protocol {protocol_version}, volume {volume}");
    }
}

/// Each attempt to attach a volume that keeps failing leaves a stuck operation.
#[test]
fn the_number_of_stuck_operations_is_limited() {
    let mut world = with_running_vms(&[(1, 1)]);
    set_setting(&mut world, Key::OperationRetries, 0);
    volume(&mut world, 1, None).unwrap();
    attach(&mut world, 1, 1).unwrap();
    let mut applier = Applier::new(world.state);
    for n in (5_000_000..).take(limit::OPERATIONS_KEPT_MAX + 100) {
        let row = applier.state().instance_of(id(1)).unwrap().clone();
        let failure = Some(Failure { permanent: false, message: "no".into(), refused: false });
        let seen = Report::new(row.id, row.fence, ObservedState::Running);
        let failed = InstanceCommand::Report(vec![Report { starts: row.starts, failure, ..seen }]);
        apply_as(&mut applier, 1, Command::Instance(failed)).unwrap();
        let attach = VolumeCommand::Attach { volume: id(1), vm: id(1), operation: id(n) };
        apply_as(&mut applier, 1, Command::Volume(attach)).unwrap();
    }
    let kept = applier.state().operations.len();
    assert!(kept <= limit::OPERATIONS_KEPT_MAX + 2, "{kept} operations are kept");
}

#[test]
fn a_new_project_does_not_inherit_the_volumes_of_a_deleted_one() {
    let mut world = world();
    world.apply_as_admin(create_volume(1, RED.0)).unwrap();
    attach(&mut world, 1, RED.1).unwrap();
    report(&mut world, id(RED.1), ObservedState::Running, 1);
    let delete = VmCommand::Delete { vm: id(RED.1), etag: None, operation: id(9), now: false };
    world.apply_as_admin(Command::Vm(delete)).unwrap();
    report(&mut world, id(RED.1), ObservedState::Absent, 1);
    world
        .apply_as_admin(Command::Credential(CredentialCommand::Revoke { credential: id(RED.1) }))
        .unwrap();
    world.apply_as_admin(Command::Project(ProjectCommand::Delete { name: name(RED.0) })).unwrap();
    world.apply_as_admin(Command::Project(ProjectCommand::Create { name: name(RED.0) })).unwrap();
    assert_eq!(world.state.usage_of(&name(RED.0)).disk_mib, 0);
    assert_eq!(world.state.files_to_remove(id(1)).count(), 1, "its files are still removed");
}
