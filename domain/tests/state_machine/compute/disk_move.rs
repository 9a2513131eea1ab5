//! Moves of disks between hosts and pools. At every step exactly one copy is current and has all written data. A
//! running guest pivots (switches) to the new copy once that has caught up.
//!
//! The cluster has the hosts 1 to 3, and VM 1 runs on host 1. Copies are numbered; the original is copy 0. Each change
//! to a VM's disks, including the permission to pivot, raises `vm.changes`. The last argument of `report` is the count
//! that the host has completed. `tick(600_000)` expires all leases, and `grant(n)` brings host n back.

use std::collections::{BTreeMap, BTreeSet};

use novacron_domain::{
    disk::{Copies, CopyReport, CopyTask, DiskOwner},
    envelope::Command,
    host::HostCommand,
    id::OperationId,
    instance::{Action, EndReason, Failure, InstanceCommand, ObservedState, Report},
    operation::{OperationCommand, Progress, Status},
    rejected::{Reason, Rejected},
    state::NewEpoch,
    vm::{Disk, Failover, Firmware, SpecPatch, VmCommand, VmSpec},
    volume::VolumeCommand,
};
use proptest::prelude::*;

use crate::{
    compute::disks::{attach, detach, report, volume, with_running_spec, with_running_vms},
    world::{World, grant, id, name, spec},
};

/// Volume 1, as the owner of disk files.
const VOLUME: fn() -> DiskOwner = || DiskOwner::Volume(id(1));
/// VM 1, as the owner of its own disks.
const DISKS: fn() -> DiskOwner = || DiskOwner::Vm(id(1));

const STOPPED: ObservedState = ObservedState::Stopped(EndReason::Killed);

/// Gives all hosts the pools `a`, `b` and `c`.
fn pools(world: &mut World) {
    for host in 1..=3 {
        let (host, fence) = (id(host), world.state.hosts[&id(host)].fence);
        let pools = [("a", 7), ("b", 8), ("c", 9)].map(|(pool, n)| (name(pool), id(n)));
        let pools = HostCommand::Pools { host, fence, pools: pools.into() };
        world.apply_as_node(Command::Host(pools)).unwrap();
    }
}

/// A cluster with a volume that is attached to a VM on host 1.
fn world() -> World {
    let mut world = with_running_vms(&[(1, 1)]);
    pools(&mut world);
    volume(&mut world, 1, None).unwrap();
    attach(&mut world, 1, 1).unwrap();
    report(&mut world, id(1), ObservedState::Running, 1);
    world
}

/// Requests a move to a pool, or to the host if `to` is `None`.
fn move_to(world: &mut World, owner: DiskOwner, to: Option<&str>) -> Result<OperationId, Rejected> {
    let (operation, pool) = (id(1_000 + u128::from(world.state.index)), to.map(name));
    let command = match owner {
        DiskOwner::Volume(volume) => {
            Command::Volume(VolumeCommand::Move { volume, pool, operation, encrypt: false })
        }
        DiskOwner::Vm(vm) => {
            Command::Vm(VmCommand::MoveDisks { vm, pool, operation, encrypt: false })
        }
    };
    world.apply_as_admin(command).map(|_| operation)
}

fn copies(world: &World, owner: DiskOwner) -> &Copies {
    match owner {
        DiskOwner::Volume(volume) => &world.state.volumes[&volume].copies,
        DiskOwner::Vm(vm) => &world.state.vms[&vm].copies,
    }
}

/// Reports the progress or result of the copy with the number `copy`.
fn copied(world: &mut World, owner: DiskOwner, copy: u64, copied: CopyReport) {
    let message = VolumeCommand::Copied { owner, copy, copied };
    world.apply_as_node(Command::Volume(message)).unwrap();
}

/// The copy that some host should work on now, if any.
fn copy_task(world: &World) -> Option<CopyTask> {
    (1..=3).flat_map(|host| world.state.files_to_copy(id(host))).next()
}

/// The unused copies that hosts should delete, as (owner, copy number).
fn copies_to_remove(world: &World) -> Vec<(DiskOwner, u64)> {
    let hosts = (1..=3).flat_map(|host| world.state.files_to_remove(id(host)));
    hosts.map(|files| (files.owner, files.copy)).collect()
}

/// Reports that the host has completed the pending disk changes or the deletion of VM 1.
fn complete_changes(world: &mut World) {
    let Some(row) = world.state.instance_of(id(1)).cloned() else { return };
    let (changes, deleting) = (world.state.vms[&id(1)].changes, world.state.vms[&id(1)].deleting);
    let observed = match row.phase.is_in_memory() {
        _ if deleting => ObservedState::Absent,
        true => ObservedState::Running,
        false => STOPPED,
    };
    if world.state.is_reachable(&row) && (row.changes < changes || deleting) {
        report(world, id(1), observed, changes);
    }
}

/// Runs a move until the guest may pivot to the new copy. Returns the copy's number.
fn run_until_pivot(world: &mut World, owner: DiskOwner, to: Option<&str>) -> u64 {
    move_to(world, owner, to).unwrap();
    let copy = copy_task(world).unwrap().to.copy;
    copied(world, owner, copy, CopyReport::InProgress(Progress::default()));
    complete_changes(world);
    copy
}

fn refused(result: Result<OperationId, Rejected>, reason: Reason, expected_text: &str) {
    let refused = result.unwrap_err();
    assert_eq!(refused.reason, reason, "{refused}");
    assert!(refused.message.contains(expected_text), "{refused}");
}

#[test]
fn detached_volume_moves_once_its_copy_is_complete() {
    let mut world = world();
    detach(&mut world, 1).unwrap();
    report(&mut world, id(1), ObservedState::Running, 2);
    refused(move_to(&mut world, VOLUME(), Some("none")), Reason::Invalid, "no host has pool none");
    refused(move_to(&mut world, VOLUME(), None), Reason::Invalid, "not in a pool");
    let operation = move_to(&mut world, VOLUME(), Some("a")).unwrap();
    refused(move_to(&mut world, VOLUME(), Some("b")), Reason::VolumeInUse, "is being moved");
    refused(attach(&mut world, 1, 1), Reason::VolumeInUse, "is being moved");
    let copy = copy_task(&world).unwrap().to.copy;
    assert_eq!(world.state.files_to_copy(id(1)).count(), 1, "its files are on that host");
    let progress = Progress { total_bytes: 9, remaining_bytes: 4, ..Progress::default() };
    copied(&mut world, VOLUME(), copy, CopyReport::InProgress(progress));
    assert_eq!(world.state.operations[&operation].progress, Some(progress));
    world.tick(5_000);
    copied(&mut world, VOLUME(), copy, CopyReport::Complete);
    assert_eq!(world.state.operations[&operation].status, Status::Done);
    assert_eq!(copies(&world, VOLUME()).current, copy);
    // The original is now unused, and the volume no longer counts against host 1.
    assert_eq!((copy_task(&world), copies_to_remove(&world)), (None, vec![(VOLUME(), 0)]));
    assert_eq!(world.state.allocated_on(id(1)).disk_mib, 0);
    refused(move_to(&mut world, VOLUME(), Some("a")), Reason::Invalid, "already");
    refused(move_to(&mut world, VOLUME(), None), Reason::VmState, "attach it first");

    // After too many failures the move is rolled back.
    let operation = move_to(&mut world, VOLUME(), Some("b")).unwrap();
    let second = copy_task(&world).unwrap().to.copy;
    // An operation survives 10 failures by default.
    for _ in 0..=10 {
        copied(&mut world, VOLUME(), second, CopyReport::Failed("full".to_owned()));
    }
    assert_eq!(world.state.operations[&operation].status, Status::RolledBack);
    assert_eq!(copies(&world, VOLUME()).current, copy);
    assert_eq!(copies_to_remove(&world), [(VOLUME(), 0), (VOLUME(), second)]);
}

#[test]
fn disks_move_while_their_vm_runs() {
    for owner in [VOLUME(), DISKS()] {
        let mut world = world();
        let pool_of = |world: &World| match owner {
            DiskOwner::Volume(volume) => world.state.volumes[&volume].pool.clone(),
            DiskOwner::Vm(vm) => world.state.vms[&vm].spec.pool.clone(),
        };
        for to in [Some("a"), None] {
            let operation = move_to(&mut world, owner, to).unwrap();
            let stop = VmCommand::Stop { vm: id(1), force: false, operation: id(9) };
            let stopped = world.apply_as_admin(Command::Vm(stop)).map(|_| operation);
            refused(stopped, Reason::VmBusy, "is busy with operation");
            assert_eq!(
                world.state.next_action(world.state.instance_of(id(1)).unwrap()),
                Action::Idle
            );
            let first = copy_task(&world).unwrap();
            assert!(!first.may_pivot && first.vm == Some(id(1)));
            copied(&mut world, owner, first.to.copy, CopyReport::InProgress(Progress::default()));
            assert_eq!(copy_task(&world), None, "the host must first learn that it may pivot");
            complete_changes(&mut world);
            assert!(copy_task(&world).unwrap().may_pivot);
            // Only the host knows which copy is current, so the move cannot be cancelled.
            let cancel = Command::Operation(OperationCommand::Cancel { operation });
            assert_eq!(world.apply_as_admin(cancel).unwrap_err().reason, Reason::NotCancellable);
            let disks = world.state.disks_of(&world.state.vms[&id(1)]);
            assert!(disks.may_have_pivoted());
            copied(&mut world, owner, first.to.copy, CopyReport::Complete);
            assert_eq!(pool_of(&world), to.map(name));
            assert_eq!(world.state.operations[&operation].status, Status::Running);
            complete_changes(&mut world);
            assert_eq!(world.state.operations[&operation].status, Status::Done);
            assert!(!world.state.disks_of(&world.state.vms[&id(1)]).may_have_pivoted());
            assert_eq!(world.state.instance_of(id(1)).unwrap().spec, world.state.vms[&id(1)].spec);
        }
    }
}

/// Until the move is complete, only the host knows which copy is current.
#[test]
fn new_move_is_refused_until_the_superseded_one_is_complete() {
    let mut world = world();
    move_to(&mut world, DISKS(), Some("a")).unwrap();
    let copy = copy_task(&world).unwrap().to.copy;
    copied(&mut world, DISKS(), copy, CopyReport::InProgress(Progress::default()));
    let stop = VmCommand::Stop { vm: id(1), force: true, operation: id(9) };
    world.apply_as_admin(Command::Vm(stop)).unwrap();
    let changes = world.state.vms[&id(1)].changes;
    report(&mut world, id(1), STOPPED, changes);
    for owner in [DISKS(), VOLUME()] {
        refused(move_to(&mut world, owner, Some("b")), Reason::VmBusy, "are still being moved");
    }
    copied(&mut world, DISKS(), copy, CopyReport::Complete);
    complete_changes(&mut world);
    assert_eq!(copies(&world, DISKS()).current, copy);
    move_to(&mut world, DISKS(), Some("b")).unwrap();
}

#[test]
fn invalid_or_cancelled_move_leaves_the_disks_in_place() {
    let mut world = world();
    refused(move_to(&mut world, DISKS(), None), Reason::Invalid, "on its host already");
    refused(
        move_to(&mut world, DISKS(), Some("none")),
        Reason::HostUnfit,
        "does not have pool none",
    );
    let operation = move_to(&mut world, DISKS(), Some("a")).unwrap();
    let cancel = Command::Operation(OperationCommand::Cancel { operation });
    world.apply_as_admin(cancel).unwrap();
    let removable = copies(&world, DISKS()).unused[0].copy;
    assert_eq!((copy_task(&world), copies_to_remove(&world)), (None, vec![(DISKS(), removable)]));
    assert_eq!(world.state.vms[&id(1)].spec.pool, None);
    // `Failover::Restart` needs all disks in a pool.
    complete_changes(&mut world);
    move_to(&mut world, DISKS(), Some("a")).unwrap();
    let copy = copy_task(&world).unwrap().to.copy;
    copied(&mut world, DISKS(), copy, CopyReport::Complete);
    complete_changes(&mut world);
    let patch = SpecPatch { failover: Some(Failover::Restart), ..SpecPatch::default() };
    let update = VmCommand::Update { vm: id(1), patch: Box::new(patch), etag: None };
    refused(
        world.apply_as_admin(Command::Vm(update)).map(|_| id(1)),
        Reason::VmState,
        "its volume data1 is on its host",
    );
    let row: &VmSpec = &world.state.vms[&id(1)].spec;
    assert_eq!(row.pool, Some(name("a")));
}

/// A backup does not show whether the guest pivoted afterwards, so neither copy may be removed.
#[test]
fn copy_that_may_be_current_survives_a_recovery() {
    for owner in [VOLUME(), DISKS()] {
        let mut world = world();
        move_to(&mut world, owner, Some("a")).unwrap();
        let copy = copy_task(&world).unwrap().to.copy;
        // A recovery continues from this state with one node, in a new epoch.
        let node = (*world.state.nodes[&1]).clone();
        let recovery = NewEpoch { node, epoch: 2, credentials: Vec::new(), tokens: Vec::new() };
        world.state = world.state.with_single_member(recovery, 1);
        assert_eq!(copies_to_remove(&world), []);
        let moving = copies(&world, owner).moving.as_ref().unwrap();
        assert!(moving.may_pivot && moving.to.copy == copy);
    }
}

#[test]
fn a_vm_that_is_rebuilt_has_no_disks_left_to_move() {
    let mut world = with_running_vms(&[(1, 1)]);
    pools(&mut world);
    let moving = move_to(&mut world, DISKS(), Some("a")).unwrap();
    let copy = copy_task(&world).unwrap().to.copy;
    copied(&mut world, DISKS(), copy, CopyReport::InProgress(Progress::default()));
    let patch = SpecPatch { failover: Some(Failover::Rebuild), ..SpecPatch::default() };
    let update = VmCommand::Update { vm: id(1), patch: Box::new(patch), etag: None };
    let updated = world.apply_as_admin(Command::Vm(update.clone())).map(|_| id(1));
    refused(updated, Reason::VmState, "are being moved to a pool");
    world.tick(600_000);
    [2, 3].into_iter().for_each(|host| drop(world.apply_as_node(grant(host)).unwrap()));
    let confirm = HostCommand::ConfirmDead { host: id(1), boot: id(1) };
    world.apply_as_admin(Command::Host(confirm)).unwrap();
    world.apply_as_admin(Command::Vm(update)).unwrap();
    let failover: OperationId = id(9);
    let elsewhere = InstanceCommand::FailOver(vec![(id(1), failover)]);
    world.apply_as_node(Command::Instance(elsewhere)).unwrap();
    assert_eq!(world.state.operations[&moving].status, Status::RolledBack);
    assert_eq!(world.state.vms[&id(1)].operation, Some(failover));
    let failover = &world.state.operations[&failover];
    assert!(!failover.status.is_final() && failover.message.contains("recreated"), "{failover:?}");
    assert_eq!(*copies(&world, DISKS()), Copies::default());
}

/// Loses the host permanently when its guest may already have pivoted, then deletes the VM.
/// `from` and `to` are pools; `None` is the host.
fn volume_of_dead_host(from: Option<&str>, to: Option<&str>) -> World {
    let mut world = world();
    if from.is_some() {
        let copy = run_until_pivot(&mut world, VOLUME(), from);
        copied(&mut world, VOLUME(), copy, CopyReport::Complete);
        complete_changes(&mut world);
    }
    run_until_pivot(&mut world, VOLUME(), to);
    world.tick(600_000);
    [2, 3].into_iter().for_each(|host| drop(world.apply_as_node(grant(host)).unwrap()));
    refused(move_to(&mut world, VOLUME(), Some("c")), Reason::VolumeInUse, "once the host is back");
    let confirm = HostCommand::ConfirmDead { host: id(1), boot: id(1) };
    world.apply_as_admin(Command::Host(confirm)).unwrap();
    let delete = VmCommand::Delete { vm: id(1), etag: None, operation: id(9), now: false };
    world.apply_as_admin(Command::Vm(delete)).unwrap();
    assert!(world.state.vms.is_empty());
    world
}

#[test]
fn volume_survives_the_loss_of_its_host_during_a_move() {
    let remove = || Command::Host(HostCommand::Remove { host: id(1) });
    let end = |world: &mut World| {
        if let Some(task) = copy_task(world) {
            copied(world, VOLUME(), task.to.copy, CopyReport::Complete);
        }
    };
    // The move's source and destination (`None`: the host), and the pool that has the volume in the end.
    for (from, to, final_pool) in
        [(None, Some("a"), "a"), (Some("a"), Some("b"), "b"), (Some("a"), None, "a")]
    {
        let mut world = volume_of_dead_host(from, to);
        end(&mut world);
        world.apply_as_admin(remove()).unwrap();
        end(&mut world);
        assert_eq!(
            world.state.volumes[&id(1)].pool,
            Some(name(final_pool)),
            "from {from:?} to {to:?}"
        );
        move_to(&mut world, VOLUME(), Some("c")).unwrap();

        // The volume can also be deleted instead.
        let mut world = volume_of_dead_host(from, to);
        let delete = VolumeCommand::Delete { volume: id(1), etag: None };
        world.apply_as_admin(Command::Volume(delete)).unwrap();
        assert_eq!(copy_task(&world), None);
        world.apply_as_admin(remove()).unwrap();
        let removable = copies_to_remove(&world);
        world.apply_as_node(Command::Volume(VolumeCommand::Removed(removable))).unwrap();
        assert!(world.state.volumes.is_empty(), "from {from:?} to {to:?}");
    }
}

/// Other hosts cannot restart a VM whose disks have moved to its host.
#[test]
fn restart_failover_is_refused_while_disks_leave_their_pool() {
    let mut world = world();
    detach(&mut world, 1).unwrap();
    complete_changes(&mut world);
    move_to(&mut world, DISKS(), Some("a")).unwrap();
    let copy = copy_task(&world).unwrap().to.copy;
    copied(&mut world, DISKS(), copy, CopyReport::Complete);
    complete_changes(&mut world);
    move_to(&mut world, DISKS(), None).unwrap();
    let patch = SpecPatch { failover: Some(Failover::Restart), ..SpecPatch::default() };
    let update = VmCommand::Update { vm: id(1), patch: Box::new(patch), etag: None };
    let updated = world.apply_as_admin(Command::Vm(update)).map(|_| id(1));
    refused(updated, Reason::VmState, "are being moved to its host");
}

fn stop(world: &mut World) {
    let stop = VmCommand::Stop { vm: id(1), force: true, operation: id(9) };
    world.apply_as_admin(Command::Vm(stop)).unwrap();
    let changes = world.state.vms[&id(1)].changes;
    report(world, id(1), STOPPED, changes);
}

#[test]
fn moving_disks_are_counted_once() {
    let mut world =
        with_running_spec(&[(1, 1)], &VmSpec { disks: vec![Disk { size_mib: 100 }], ..spec() });
    pools(&mut world);
    stop(&mut world);
    // The destination (`None`: the host), and the space allocated on the host afterwards.
    for (to, on_host_mib) in [(Some("a"), 0), (None, 100)] {
        let check = |world: &World| {
            assert_eq!(world.state.usage_of(&name("default")).disk_mib, 100, "to {to:?}");
        };
        let copy = run_until_pivot(&mut world, DISKS(), to);
        check(&world);
        copied(&mut world, DISKS(), copy, CopyReport::Complete);
        check(&world);
        complete_changes(&mut world);
        check(&world);
        assert_eq!(world.state.allocated_on(id(1)).disk_mib, on_host_mib);
    }
}

/// The guest may start during the copy, and its firmware's writes would be lost.
#[test]
fn disks_of_a_uefi_vm_move_only_while_it_is_stopped() {
    let mut world = with_running_spec(&[(1, 1)], &VmSpec { firmware: Firmware::Uefi, ..spec() });
    pools(&mut world);
    for seen in [ObservedState::Running, ObservedState::Stopped(EndReason::Crashed)] {
        report(&mut world, id(1), seen, 0);
        let moved = move_to(&mut world, DISKS(), Some("a"));
        refused(moved, Reason::VmState, "stop the VM first");
    }
    stop(&mut world);
    move_to(&mut world, DISKS(), Some("a")).unwrap();
}

/// The copy would wait for the failing change, with no visible reason.
#[test]
fn disks_do_not_move_while_a_change_of_them_fails() {
    let mut world = world();
    volume(&mut world, 2, None).unwrap();
    attach(&mut world, 2, 1).unwrap();
    // One failure more than the 10 that an operation survives.
    for _ in 0..=10 {
        let row = world.state.instance_of(id(1)).unwrap().clone();
        let failure = Failure { permanent: false, message: "no room".into(), refused: false };
        let seen = Report::new(row.id, row.fence, ObservedState::Running);
        let report = Report { starts: row.starts, failure: Some(failure), ..seen };
        world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
    }
    for owner in [VOLUME(), DISKS()] {
        refused(move_to(&mut world, owner, Some("a")), Reason::VmState, "keeps failing: no room");
    }
    complete_changes(&mut world);
    move_to(&mut world, DISKS(), Some("a")).unwrap();
}

/// A model of the copies on the hosts.
#[derive(Default)]
struct CopiesModel {
    /// The number of the last write in each copy.
    last_writes: BTreeMap<u64, u32>,
    /// The copies that lag behind their source.
    lagging: BTreeSet<u64>,
    latest_write: u32,
}

impl CopiesModel {
    /// The current copy: the one that the host would start the guest with.
    fn current(&self, world: &World, owner: DiskOwner) -> u64 {
        let moving = copies(world, owner).moving.as_ref().filter(|moving| moving.may_pivot);
        let is_ready =
            |copy: &u64| self.last_writes.contains_key(copy) && !self.lagging.contains(copy);
        moving.map(|moving| moving.to.copy).filter(is_ready).unwrap_or(copies(world, owner).current)
    }

    /// Acts as a host that works on a copy, and returns its report. `has_source`: whether the host has the source
    /// files.
    fn copy_step(&mut self, copy_task: &CopyTask, has_source: bool) -> CopyReport {
        let copy = copy_task.to.copy;
        if self.last_writes.contains_key(&copy) && !self.lagging.contains(&copy) {
            return CopyReport::Complete;
        }
        if !has_source {
            return CopyReport::Failed("missing".to_owned());
        }
        self.last_writes.insert(copy, self.last_writes[&copy_task.from.copy]);
        if copy_task.vm.is_some() && !copy_task.may_pivot {
            self.lagging.insert(copy);
            return CopyReport::InProgress(Progress::default());
        }
        self.lagging.remove(&copy);
        CopyReport::Complete
    }
}

proptest! {
    #![proptest_config(crate::cases::config(128))]

    /// Guests write, stop and start. Hosts copy and remove files, are lost, return, and report late. The current copy
    /// always has the last write.
    #[test]
    fn moves_never_lose_a_write(
        moves_vm_disks in any::<bool>(), attached in any::<bool>(),
        steps in prop::collection::vec((0_u8..10, 0_usize..4), 1..80),
    ) {
        let owner = if moves_vm_disks { DISKS() } else { VOLUME() };
        let mut world = world();
        if !attached && !moves_vm_disks {
            detach(&mut world, 1).unwrap();
            report(&mut world, id(1), ObservedState::Running, 2);
        }
        let mut disks = CopiesModel { last_writes: [(0, 0)].into(), ..CopiesModel::default() };
        let mut delayed_reports = Vec::new();
        for (verb, variant) in steps {
            let moving = copy_task(&world);
            match (verb, moving) {
                // A user requests a move.
                (0, _) => drop(move_to(&mut world, owner, [Some("a"), Some("b"), Some("c"), None][variant])),
                // A host continues the copy and reports at once or later.
                (1 | 2, Some(task)) => {
                    let is_first = world.state.files_to_copy(id(1)).next().is_some();
                    let has_source = task.from.pool.is_some() || is_first;
                    let message = (task.to.copy, disks.copy_step(&task, has_source));
                    if verb == 1 { copied(&mut world, owner, message.0, message.1) } else { delayed_reports.push(message) }
                }
                // A delayed report arrives.
                (3, _) if !delayed_reports.is_empty() => {
                    let (copy, message) = delayed_reports.remove(0);
                    copied(&mut world, owner, copy, message);
                }
                // A user tries to cancel the move.
                (4, _) => {
                    let Some(moving) = copies(&world, owner).moving.clone() else { continue };
                    let cancel = OperationCommand::Cancel { operation: moving.operation };
                    drop(world.apply_as_admin(Command::Operation(cancel)));
                }
                // The hosts delete the unused copies.
                (5, _) => {
                    let removable = copies_to_remove(&world);
                    disks.last_writes.retain(|copy, _| !removable.contains(&(owner, *copy)));
                    world.apply_as_node(Command::Volume(VolumeCommand::Removed(removable))).unwrap();
                }
                // The VM's host may return later than the others.
                (6, _) => {
                    world.tick(600_000);
                    let back = if variant == 0 { 2..=3 } else { 1..=3 };
                    back.for_each(|host| drop(world.apply_as_node(grant(host)).unwrap()));
                }
                // The guest writes to the current copy.
                (7, _) if moves_vm_disks || world.state.volumes[&id(1)].attached.is_some() => {
                    disks.latest_write += 1;
                    let current = disks.current(&world, owner);
                    disks.last_writes.insert(current, disks.latest_write);
                }
                // The guest stops or starts, even during a move.
                (8, _) => {
                    let Some(row) = world.state.instance_of(id(1)).cloned() else { continue };
                    let (vm, operation) = (id(1), id(1_000 + u128::from(world.state.index)));
                    let (power, seen) = match row.phase.is_in_memory() {
                        true => (VmCommand::Stop { vm, force: true, operation }, STOPPED),
                        false => (VmCommand::Start { vm, operation }, ObservedState::Running),
                    };
                    if world.apply_as_admin(Command::Vm(power)).is_ok() && world.state.is_reachable(&row) {
                        report(&mut world, vm, seen, row.changes);
                    }
                }
                // A user deletes the volume's VM.
                (9, _) if !moves_vm_disks && variant == 0 => {
                    let operation = id(1_000 + u128::from(world.state.index));
                    let delete = VmCommand::Delete { vm: id(1), etag: None, operation, now: false };
                    drop(world.apply_as_admin(Command::Vm(delete)));
                }
                _ => {}
            }
            complete_changes(&mut world);
            let current = disks.current(&world, owner);
            prop_assert_eq!(disks.last_writes.get(&current), Some(&disks.latest_write), "copy {}", current);
            prop_assert!(!copies_to_remove(&world).contains(&(owner, current)));
            prop_assert!(copy_task(&world).is_none_or(|task| task.to.copy != copies(&world, owner).current));
        }
    }
}
