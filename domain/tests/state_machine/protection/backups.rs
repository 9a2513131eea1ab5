//! Backups, stores, policies and restores, and the fixture that their tests share.
//!
//! `cluster()` has the store `vault` and the running VM 1 on host 1, with one disk and one NIC. `run_hosts` does what
//! hosts and the planner would do, except uploads and restores, which the tests report themselves.

mod background;
mod boot_tests;
mod formats;
mod identity;
mod many_vms;
mod networks;
mod object_lock;
mod records;
mod renames;
pub(crate) mod restores;
mod retention;
mod schedule;
mod status;
mod stores;
mod uploads;

pub(crate) use std::sync::{
    Arc,
    atomic::{AtomicU64, Ordering},
};

pub(crate) use newtype_uuid::{GenericUuid, TypedUuid, TypedUuidKind};
pub(crate) use novacron_domain::{
    backup::{BackupCommand, CopyState, TestOptions},
    backup_policy::{BackupPolicyCommand, Retention, Rules, Scheduler},
    backup_store::{NewStore, StoreCommand},
    credential::CredentialCommand,
    data_key::DataKeyCommand,
    envelope::{Command, Outcome},
    host::{Capability, HostCommand},
    id::{BackupId, Digest, OperationId, VmId},
    instance::{Action, EndReason, InstanceCommand, ObservedState, Phase, Report},
    node::{HealthReport, NodeCommand, ReportedCondition},
    operation::Status,
    principal::{Access, Principal, Role},
    project::{Offers, ProjectCommand, Quota},
    rejected::{Reason, Rejected},
    scope::Scope,
    sealed::Sealed,
    snapshot::{Snapshot, SnapshotCommand},
    vm::{Disk, Network, Nic, VmCommand, VmSpec},
};
pub(crate) use proptest::{
    strategy::{Strategy, ValueTree},
    test_runner::TestRunner,
};
pub(crate) use uuid::Uuid;

pub(crate) use crate::{
    compute::disks::{add_running_vms, place},
    world::{FIRST_WALL_MS, World, health, id, name, spec},
};

pub(crate) const MINUTE_MS: u64 = 60_000;
pub(crate) const HOUR_MS: u64 = 60 * MINUTE_MS;
pub(crate) const DAY_MS: u64 = 24 * HOUR_MS;

pub(crate) fn new_uuid() -> Uuid {
    static NEXT: AtomicU64 = AtomicU64::new(1);
    // The scheduler takes its jitter from the lower half.
    Uuid::from_u64_pair(NEXT.fetch_add(1, Ordering::Relaxed), 0)
}

pub(crate) fn new_id<K: TypedUuidKind>() -> TypedUuid<K> {
    TypedUuid::from_untyped_uuid(new_uuid())
}

/// Applies a command as node 1 or as the admin, whichever may send it.
pub(crate) fn send(world: &mut World, command: Command) -> Result<Outcome, Rejected> {
    match command.access() {
        Access::Node => world.apply_as_node(command),
        _ => world.apply_as_admin(command),
    }
}

/// Applies a command as an operator of this project, and creates the project if it is missing.
pub(crate) fn send_as_member(
    world: &mut World,
    project: &str,
    command: Command,
) -> Result<Outcome, Reason> {
    let _ = send(world, Command::Project(ProjectCommand::Create { name: name(project) }));
    let (credential, index) = (new_id(), world.state.index);
    let create = CredentialCommand::Create {
        credential,
        name: name(&format!("member-{index}")),
        role: Role::Operator,
        scope: Scope::Project(name(project)),
        secret_sha256: Digest::sha256(&index.to_be_bytes()),
        expires_wall_ms: 0,
        only: None,
        is_invitation: false,
    };
    send(world, Command::Credential(create)).unwrap();
    world.apply(Principal::Credential(credential), None, command).reply.map_err(|it| it.reason)
}

pub(crate) fn vm_spec() -> VmSpec {
    let (disks, nics) = (vec![Disk { size_mib: 7 }], vec![Nic::on(Network::Nat)]);
    VmSpec { memory_mib: 64, disks, nics, ..spec() }
}

pub(crate) fn cluster() -> World {
    cluster_with(&[(1, 1)], &vm_spec())
}

/// Like `cluster`, with these `(vm, host)` pairs and this spec.
pub(crate) fn cluster_with(vms: &[(u128, u128)], spec: &VmSpec) -> World {
    let mut world = World::new();
    let (by_authority, by_recovery) = (vec![1], vec![2]);
    let key = DataKeyCommand::Create { version: 1, by_authority, by_recovery, resealed: None };
    send(&mut world, Command::DataKey(key)).unwrap();
    for host in [1, 2, 3].map(id) {
        let has = [Capability::Backup, Capability::MigrateLayers].into();
        let fence = world.state.hosts[&host].fence;
        send(&mut world, Command::Host(HostCommand::OptIns { host, fence, has })).unwrap();
    }
    add_store(&mut world, new_store("vault"));
    add_running_vms(world, vms, spec)
}

pub(crate) fn new_store(store: &str) -> NewStore {
    NewStore {
        name: name(store),
        url: format!("/srv/{store}"),
        repository: store.to_owned(),
        is_empty: true,
        secret: Sealed { key: 1, bytes: vec![7; 40] },
        append_only: false,
        labels: Default::default(),
        cluster_backups: false,
        operation: new_id(),
        max_uploads: 0,
        object_lock: None,
        as_of_wall_ms: None,
    }
}

pub(crate) fn add_store(world: &mut World, new: NewStore) {
    let store = new.name.clone();
    send(world, Command::BackupStore(StoreCommand::Create(Box::new(new)))).unwrap();
    finish_job(world, store.as_str());
}

pub(crate) fn finish_job(world: &mut World, store: &str) {
    let operation = world.state.backup_stores[&name(store)].job.unwrap().operation;
    let (store, message) = (name(store), String::new());
    let done = StoreCommand::JobDone { store, operation, message, usage: None };
    send(world, Command::BackupStore(done)).unwrap();
}

/// Daily backups to `vault`.
pub(crate) fn daily() -> Rules {
    Rules {
        paused: false,
        keep_deleted_s: 0,
        store: Some(name("vault")),
        copy_to: None,
        every_s: 86_400,
        hours: None,
        time_zone: String::new(),
        keep: Retention::BACKUPS,
        skip_disks: Default::default(),
        bandwidth_mib_s: 0,
        must_freeze: false,
        max_age_s: 2 * 86_400,
        test_every_s: 0,
        replica: false,
        test: TestOptions::default(),
    }
}

/// Sets the policy `all`, which applies to every VM.
pub(crate) fn set_policy(world: &mut World, rules: Rules) {
    let (name, labels, rules) = (name("all"), Default::default(), Box::new(rules));
    let set = BackupPolicyCommand::Set { name, project: None, labels, rules };
    send(world, Command::BackupPolicy(set)).unwrap();
}

pub(crate) fn update_project(world: &mut World, quota: Option<Quota>, offers: Option<Offers>) {
    let update = ProjectCommand::Update {
        name: name("default"),
        quota,
        offers: offers.map(Box::new),
        isolated: None,
        etag: None,
        budget_micros: Default::default(),
        cost_label: Default::default(),
        description: None,
        advice: None,
        requires_encryption: None,
        device_quota: Default::default(),
        disk_limits: None,
    };
    send(world, Command::Project(update)).unwrap();
}

/// Performs the hosts' actions until none is left, and returns them. New VMs are placed on host 1.
pub(crate) fn run_hosts(world: &mut World) -> Vec<Action> {
    let mut actions = Vec::new();
    for vm in world.state.unplaced().map(|vm| vm.id).collect::<Vec<_>>() {
        place(world, vm, 1);
    }
    loop {
        let next = world.state.instances.values().find_map(|row| {
            let action = world.state.next_action(row);
            let observed = match (action, row.phase) {
                (Action::Prepare, _) | (Action::Reconfigure, Phase::Ready) => ObservedState::Ready,
                (Action::Start | Action::Resume, _) | (Action::Reconfigure, Phase::Running) => {
                    ObservedState::Running
                }
                (Action::Kill | Action::Shutdown { .. } | Action::Reconfigure, _) => {
                    ObservedState::Stopped(EndReason::Killed)
                }
                (Action::Release, _) => ObservedState::Absent,
                _ => return None,
            };
            let wanted = world.state.vms[&row.vm].changes;
            let report = Report {
                changes: if action == Action::Kill { row.changes } else { wanted },
                starts: row.starts + u32::from(action == Action::Start),
                released: action == Action::Release,
                ..Report::new(row.id, row.fence, observed)
            };
            Some((action, report))
        });
        let Some((action, report)) = next else { return actions };
        send(world, Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
        actions.push(action);
        assert!(actions.len() < 100, "{actions:?}");
    }
}

/// Runs seeded random walks, and returns the first violation that one of them finds.
pub(crate) fn first_violation<S: Strategy>(
    cases: u32,
    events: &S,
    walk: impl Fn(S::Value) -> Result<(), String>,
) -> Option<String> {
    let mut runner = TestRunner::deterministic();
    (0..cases).find_map(|_| walk(events.new_tree(&mut runner).unwrap().current()).err())
}

/// Advances the time in ticks while all hosts renew their leases.
pub(crate) fn pass(world: &mut World, ms: u64) {
    for _ in 0..ms.div_ceil(10_000) {
        let hosts = world.state.hosts.values().map(|host| (host.id, host.fence)).collect();
        send(world, Command::Host(HostCommand::Renew(hosts))).unwrap();
        world.tick(10_000);
    }
}

/// Parses a time in UTC, such as `2026-01-05T22:00`.
pub(crate) fn wall_ms(time: &str) -> u64 {
    format!("{time}Z").parse::<jiff::Timestamp>().unwrap().as_millisecond().unsigned_abs()
}

/// Sets the node's clock, which may go back. There is no tick, so no lease expires.
pub(crate) fn set_clock(world: &mut World, wall_ms: u64) {
    world.now_ms = wall_ms - FIRST_WALL_MS;
    let condition = Some(ReportedCondition {
        slowest_sync_ms: 0,
        certificate_until_wall_ms: u64::MAX,
        wall_ms,
    });
    let report = Box::new(HealthReport { condition, ..health(1) });
    send(world, Command::Node(NodeCommand::Report(report))).unwrap();
}

pub(crate) fn jump(world: &mut World, ms: u64) {
    set_clock(world, FIRST_WALL_MS + world.now_ms + ms);
}

pub(crate) fn create_backup(vm: u128, store: Option<&str>) -> Command {
    let (backup, operations, store) = (new_id(), [new_id(), new_id()], store.map(name));
    Command::Backup(BackupCommand::Create {
        backup,
        vm: id(vm),
        store,
        must_freeze: false,
        operations,
    })
}

/// Begins a backup of VM 1, by its policy if it has one. Returns the backup and its operation.
pub(crate) fn begin_backup(world: &mut World) -> (BackupId, OperationId) {
    let (backup, vm, operations) = (new_id(), id(1), [new_id(), new_id()]);
    let command = match world.state.backup_policy_of(&world.state.vms[&vm]) {
        Some(_) => Command::Backup(BackupCommand::CreateByPolicy { backup, vm, operations }),
        None => create_backup(1, Some("vault")),
    };
    let outcome = send(world, command).unwrap();
    (outcome.object.parse().unwrap(), outcome.operation.unwrap())
}

pub(crate) fn report_upload(world: &mut World, backup: BackupId) {
    let uploaded = BackupCommand::Uploaded { backup, added_bytes: 5, read_bytes: 6 };
    send(world, Command::Backup(uploaded)).unwrap();
}

/// Makes a complete backup of VM 1, and lets the snapshots of earlier ones expire.
pub(crate) fn back_up(world: &mut World) -> BackupId {
    let (backup, _) = begin_backup(world);
    run_hosts(world);
    report_upload(world, backup);
    delete_released_snapshots(world);
    backup
}

/// Does what the next tick would, without letting leases expire.
pub(crate) fn delete_released_snapshots(world: &mut World) {
    let is_released = |row: &&Arc<Snapshot>| row.purpose.is_some() && row.until_ms > 0;
    for row in world.state.snapshots.values().filter(is_released).cloned().collect::<Vec<_>>() {
        let (vm, name) = (row.vm, row.name.clone());
        let delete = SnapshotCommand::Delete { vm, name };
        send(world, Command::Snapshot(delete)).unwrap();
        run_hosts(world);
    }
}

pub(crate) fn fail(world: &mut World, operation: OperationId) {
    let failed = BackupCommand::Failed { operation, message: "the store is full".to_owned() };
    send(world, Command::Backup(failed)).unwrap();
}

pub(crate) fn mark_damaged(world: &mut World, backup: BackupId) {
    let checked =
        BackupCommand::Checked { store: name("vault"), backups: vec![backup], damaged: true };
    send(world, Command::Backup(checked)).unwrap();
}

pub(crate) fn delete_vm(vm: VmId) -> Command {
    Command::Vm(VmCommand::Delete { vm, etag: None, operation: new_id(), now: true })
}

pub(crate) fn kill_vm(vm: VmId) -> Command {
    Command::Vm(VmCommand::Stop { vm, force: true, operation: new_id() })
}

pub(crate) fn status_of(world: &World, operation: OperationId) -> Status {
    world.state.operations[&operation].status
}

/// A backup's state in each store, by the store's name.
pub(crate) fn copies(world: &World, backup: BackupId) -> Vec<CopyState> {
    world.state.backups[&backup].copies.values().copied().collect()
}

/// Applies the scheduler's commands for which `is_wanted` returns true, and returns their outcomes.
pub(crate) fn run_scheduler(
    world: &mut World,
    scheduler: &mut Scheduler,
    is_wanted: fn(&Command) -> bool,
) -> Vec<Outcome> {
    let commands = scheduler.plan(&world.state, new_uuid).into_iter().filter(is_wanted);
    commands.map(|command| send(world, command).unwrap()).collect()
}
