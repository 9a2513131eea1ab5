//! Volumes and snapshots: no VM gets a disk that another may still write to, and snapshots keep their data. A disk is a
//! chain of copy-on-write layers, and the guest writes to the newest. A snapshot begins a new layer; its data is the
//! content below that layer. A rollback begins another layer on that content, and keeps the replaced data as the
//! snapshot `replaced-N`. Each requested disk change raises `vm.changes`, and is complete once the host reports that
//! count (the last argument of `report`). `World::new()` has the hosts 1 to 3 and image 1 (`tiny`). Each resource has
//! its own ids, so `id(1)` may be a VM, a volume or a host.

use std::{assert_matches, collections::BTreeMap};

use novacron_domain::{
    disk::{DesiredDisks, DiskOwner, DiskPlace as Lies, Layer},
    envelope::Command,
    host::{Capability, HostCommand},
    id::{OperationId, VmId},
    image::ImageCommand,
    instance::{Action, EndReason, InstanceCommand, ObservedState, PlacementProposal, Report},
    limit,
    operation::Status,
    rejected::{Reason, Rejected},
    snapshot::SnapshotCommand,
    vm::{Desired, Disk, Failover, SpecPatch, VmCommand, VmSpec},
    volume::VolumeCommand,
};
use proptest::prelude::*;

use crate::world::{World, id, name, spec};

/// Creates VM `n`, named `vm{n}`, with operation 100 + n. It should run, but has no host yet.
pub fn create(world: &mut World, n: u128, spec: VmSpec) {
    let (project, object_name) = (name("default"), name(&format!("vm{n}")));
    let (vm, operation) = (id(n), id(100 + n));
    let create = VmCommand::Create {
        vm,
        project,
        name: object_name,
        spec: spec.into(),
        start: true,
        operation,
    };
    world.apply_as_admin(Command::Vm(create)).unwrap();
}

/// Proposes a host for the VM. An unsuitable host is ignored without an error.
pub fn place(world: &mut World, vm: VmId, host: u128) {
    let place =
        PlacementProposal { vm, instance: id(300 + u128::from(world.state.index)), host: id(host) };
    world.apply_as_node(Command::Instance(InstanceCommand::Place(vec![place]))).unwrap();
}

/// Reports the VM's observed state and the number of disk changes that its host has completed.
pub fn report(world: &mut World, vm: VmId, observed: ObservedState, changes: u32) {
    let row = world.state.instance_of(vm).unwrap().clone();
    let starts = row.starts + u32::from(observed == ObservedState::Running && row.starts == 0);
    let report = Report { starts, changes, ..Report::new(row.id, row.fence, observed) };
    world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
}

/// A cluster with running VMs, given as `(vm, host)`.
pub fn with_running_vms(vms: &[(u128, u128)]) -> World {
    with_running_spec(vms, &spec())
}

/// Like `with_running_vms`, with this spec.
pub fn with_running_spec(vms: &[(u128, u128)], spec: &VmSpec) -> World {
    add_running_vms(World::new(), vms, spec)
}

/// Like `with_running_spec`, in an existing cluster.
pub fn add_running_vms(mut world: World, vms: &[(u128, u128)], spec: &VmSpec) -> World {
    for (vm, host) in vms {
        create(&mut world, *vm, spec.clone());
        place(&mut world, id(*vm), *host);
        report(&mut world, id(*vm), ObservedState::Ready, 0);
        report(&mut world, id(*vm), ObservedState::Running, 0);
    }
    world
}

/// Creates volume `n` of 10 MiB, named `data{n}`. Volumes with `n` above 5 are deleted with their VM.
pub fn volume(world: &mut World, n: u128, pool: Option<&str>) -> Result<(), Rejected> {
    let (volume, pool) = (id(n), pool.map(name));
    let (project, name) = (name("default"), name(&format!("data{n}")));
    let create = VolumeCommand::Create {
        volume,
        project,
        name,
        size_mib: 10,
        pool,
        delete_with_vm: n > 5,
        encrypt: false,
    };
    world.apply_as_admin(Command::Volume(create)).map(drop)
}

pub fn attach(world: &mut World, volume: u128, vm: u128) -> Result<OperationId, Rejected> {
    // The log index makes the id unique.
    let operation = id(1_000 + u128::from(world.state.index));
    let attach = VolumeCommand::Attach { volume: id(volume), vm: id(vm), operation };
    world.apply_as_admin(Command::Volume(attach)).map(|_| operation)
}

pub fn detach(world: &mut World, volume: u128) -> Result<OperationId, Rejected> {
    let operation = id(1_000 + u128::from(world.state.index));
    let detach = VolumeCommand::Detach { volume: id(volume), operation };
    world.apply_as_admin(Command::Volume(detach)).map(|_| operation)
}

/// The action that the VM's host should take next.
pub fn next_action(world: &World, vm: u128) -> Action {
    world.state.next_action(world.state.instance_of(id(vm)).unwrap())
}

fn disks(world: &World, vm: u128) -> DesiredDisks {
    world.state.disks_of(&world.state.vms[&id(vm)])
}

#[test]
fn volume_is_free_once_its_guest_has_released_it() {
    let mut world = with_running_vms(&[(1, 1), (2, 1), (3, 2)]);
    volume(&mut world, 1, None).unwrap();
    assert_eq!(world.state.allocated_on(id(1)).disk_mib, 0, "the volume is not on a host yet");
    let operation = attach(&mut world, 1, 1).unwrap();
    assert_eq!(world.state.volumes[&id(1)].place, Some(Lies::Host(id(1))));
    assert_eq!(world.state.allocated_on(id(1)).disk_mib, 10);
    assert_eq!(next_action(&world, 1), Action::Reconfigure);
    assert!(!disks(&world, 1).volumes[0].created);
    assert_eq!(attach(&mut world, 1, 2).unwrap_err().reason, Reason::VolumeInUse);
    report(&mut world, id(1), ObservedState::Running, 1);
    assert_eq!(world.state.operations[&operation].status, Status::Done);
    assert_eq!(next_action(&world, 1), Action::Idle);
    assert!(disks(&world, 1).volumes[0].created, "the volume is not created again");

    let before = world.state.instance_of(id(1)).unwrap().fence;
    let operation = detach(&mut world, 1).unwrap();
    // The fence rises, and drivers refuse calls with a lower one.
    assert!(world.state.instance_of(id(1)).unwrap().fence > before, "late calls are refused");
    assert!(disks(&world, 1).volumes.is_empty());
    // The guest has not released the volume yet.
    report(&mut world, id(1), ObservedState::Running, 1);
    assert_eq!(attach(&mut world, 1, 2).unwrap_err().reason, Reason::VolumeInUse);
    assert_eq!(world.state.operations[&operation].status, Status::Running);
    report(&mut world, id(1), ObservedState::Running, 2);
    assert_eq!(world.state.operations[&operation].status, Status::Done);
    // The volume is on host 1, so a VM on host 2 cannot attach it.
    assert_eq!(attach(&mut world, 1, 3).unwrap_err().reason, Reason::HostUnfit);
    attach(&mut world, 1, 2).unwrap();
}

#[test]
fn volume_on_a_lost_host_stays_attached_until_confirm_dead() {
    let mut world = with_running_vms(&[(1, 1)]);
    volume(&mut world, 1, None).unwrap();
    attach(&mut world, 1, 1).unwrap();
    report(&mut world, id(1), ObservedState::Running, 1);
    // The host's lease expires.
    world.tick(600_000);
    assert!(!world.state.hosts[&id(1)].is_reachable());
    let operation = detach(&mut world, 1).unwrap();
    assert!(world.state.volumes[&id(1)].attached.is_some(), "the guest may still write");
    let confirm = HostCommand::ConfirmDead { host: id(1), boot: id(1) };
    world.apply_as_admin(Command::Host(confirm)).unwrap();
    assert_eq!(world.state.operations[&operation].status, Status::Done);
    assert_eq!(world.state.volumes[&id(1)].attached, None);
    // With the volume detached, the VM may be set to rebuild on another host.
    let patch = SpecPatch { failover: Some(Failover::Rebuild), ..SpecPatch::default() };
    let update = VmCommand::Update { vm: id(1), patch: Box::new(patch), etag: None };
    world.apply_as_admin(Command::Vm(update)).unwrap();
}

#[test]
fn volumes_outlive_their_vm_unless_marked_for_deletion_with_it() {
    let mut world = with_running_vms(&[(1, 1)]);
    // Only volume 6 is marked for deletion with its VM.
    for n in [1, 6] {
        volume(&mut world, n, None).unwrap();
        attach(&mut world, n, 1).unwrap();
        let changes = world.state.vms[&id(1)].changes;
        report(&mut world, id(1), ObservedState::Running, changes);
    }
    let delete = VmCommand::Delete { vm: id(1), etag: None, operation: id(9), now: false };
    world.apply_as_admin(Command::Vm(delete)).unwrap();
    report(&mut world, id(1), ObservedState::Absent, 2);
    assert!(world.state.vms.is_empty());
    let (kept, deleting) = (&world.state.volumes[&id(1)], &world.state.volumes[&id(6)]);
    assert_eq!((kept.attached, kept.deleting), (None, false));
    assert!(deleting.deleting);
    let to_remove = |world: &World, host| world.state.files_to_remove(id(host)).count();
    // Host 1 has one volume's files to remove, host 2 none.
    assert_eq!((to_remove(&world, 1), to_remove(&world, 2)), (1, 0));
    // The name is free at once, the space only after the files are removed.
    assert!(world.state.volume_named(&name("default"), &name("data6")).is_none());
    assert_eq!(world.state.allocated_on(id(1)).disk_mib, 20);
    // The host reports copy 0, the original files, of both volumes as removed. That is ignored for volume 1.
    let removed = VolumeCommand::Removed([1, 6].map(|n| (DiskOwner::Volume(id(n)), 0)).into());
    world.apply_as_node(Command::Volume(removed)).unwrap();
    assert_eq!(world.state.volumes.keys().copied().collect::<Vec<_>>(), [id(1)]);
    assert_eq!(world.state.allocated_on(id(1)).disk_mib, 10);
}

#[test]
fn invalid_volume_commands_are_refused_with_advice() {
    let mut world = with_running_vms(&[(1, 1), (2, 2)]);
    let check = |refused: Rejected, reason: Reason, expected_text: &str| {
        assert_eq!(refused.reason, reason, "{refused}");
        assert!(refused.message.contains(expected_text), "{refused}");
    };
    check(volume(&mut world, 1, Some("fast")).unwrap_err(), Reason::Invalid, "no host has pool");
    let fence = world.state.hosts[&id(1)].fence;
    // Host 1 gets pool 7 under the name `fast`.
    let pools = [(name("fast"), id(7))].into();
    world.apply_as_node(Command::Host(HostCommand::Pools { host: id(1), fence, pools })).unwrap();
    volume(&mut world, 1, Some("fast")).unwrap();
    check(volume(&mut world, 1, Some("fast")).unwrap_err(), Reason::NameTaken, "another name");
    check(attach(&mut world, 1, 2).unwrap_err(), Reason::HostUnfit, "does not have pool fast");
    // A second detach succeeds.
    detach(&mut world, 1).unwrap();
    attach(&mut world, 1, 1).unwrap();
    assert_eq!(world.state.volumes[&id(1)].place, Some(Lies::Pool(id(7))));
    let delete = VolumeCommand::Delete { volume: id(1), etag: None };
    let refused = world.apply_as_admin(Command::Volume(delete)).unwrap_err();
    check(refused, Reason::VolumeInUse, "attached to VM vm1; detach it first");
    let smaller = VolumeCommand::Update {
        volume: id(1),
        size_mib: Some(9),
        delete_with_vm: None,
        etag: None,
    };
    let refused = world.apply_as_admin(Command::Volume(smaller)).unwrap_err();
    check(refused, Reason::Invalid, "never shrinks");

    // The second VM's host supports neither volumes nor snapshots.
    let (fence, lacks) = (world.state.hosts[&id(2)].fence, [Capability::Disks].into());
    world
        .apply_as_node(Command::Host(HostCommand::Capabilities { host: id(2), fence, lacks }))
        .unwrap();
    check(snapshot(&mut world, 2, "a").unwrap_err(), Reason::HostUnfit, "nor take snapshots");
}

#[test]
fn disks_grow_and_never_shrink() {
    let with = |size_mib| VmSpec { disks: vec![Disk { size_mib }], ..spec() };
    let mut world = World::new();
    create(&mut world, 1, with(10));
    place(&mut world, id(1), 1);
    report(&mut world, id(1), ObservedState::Running, 0);
    let update = |world: &mut World, size_mib| {
        let patch = SpecPatch { full_spec: Some(Box::new(with(size_mib))), ..SpecPatch::default() };
        let update = VmCommand::Update { vm: id(1), patch: Box::new(patch), etag: None };
        world.apply_as_admin(Command::Vm(update)).map(drop)
    };
    update(&mut world, 100).unwrap();
    assert_eq!(world.state.allocated_on(id(1)).disk_mib, 100);
    assert_eq!(next_action(&world, 1), Action::Reconfigure);
    report(&mut world, id(1), ObservedState::Running, 1);
    assert_eq!(*world.state.instance_of(id(1)).unwrap().spec, with(100));
    let refused = update(&mut world, 99).unwrap_err();
    assert!(refused.message.contains("never shrinks"), "{refused}");
}

pub fn snapshot(world: &mut World, vm: u128, object_name: &str) -> Result<OperationId, Rejected> {
    let operation = id(1_000 + u128::from(world.state.index));
    let (vm, name) = (id(vm), name(object_name));
    let create = SnapshotCommand::Create { vm, name, must_freeze: false, operation };
    world.apply_as_admin(Command::Snapshot(create)).map(|_| operation)
}

pub fn roll_back(world: &mut World, vm: u128, object_name: &str) -> Result<OperationId, Rejected> {
    let operation = id(1_000 + u128::from(world.state.index));
    let rollback_command =
        SnapshotCommand::RollBack { vm: id(vm), name: name(object_name), operation };
    world.apply_as_admin(Command::Snapshot(rollback_command)).map(|_| operation)
}

#[test]
fn rollback_kills_the_guest_and_keeps_the_replaced_data_for_a_day() {
    let mut world = with_running_vms(&[(1, 1)]);
    snapshot(&mut world, 1, "before").unwrap();
    assert_eq!(roll_back(&mut world, 1, "before").unwrap_err().reason, Reason::VmBusy);
    report(&mut world, id(1), ObservedState::Running, 1);
    assert!(world.state.snapshots[&(id(1), name("before"))].taken);
    let operation = roll_back(&mut world, 1, "before").unwrap();
    assert_eq!(next_action(&world, 1), Action::Kill);
    report(&mut world, id(1), ObservedState::Stopped(EndReason::Killed), 1);
    assert_eq!(world.state.vms[&id(1)].desired, Desired::Running);
    assert_eq!(next_action(&world, 1), Action::Start, "the guest restarts without a delay");
    let desired = disks(&world, 1);
    let rollback = desired.rollback.unwrap();
    // The kept layers are those of `before`, which is the rollback's target, and of `replaced-1`.
    assert_eq!((desired.kept_layers.len(), rollback.to), (2, desired.kept_layers[0]));
    assert!(rollback.layer > desired.kept_layers[1], "the newest layer is the one that is written");
    report(&mut world, id(1), ObservedState::Running, 2);
    assert_eq!(world.state.operations[&operation].status, Status::Done);
    assert_eq!(disks(&world, 1).rollback, None);
    assert!(world.state.snapshots.contains_key(&(id(1), name("replaced-1"))));
    world.tick(limit::REPLACED_DISKS_RETENTION_MS + 1);
    let left: Vec<_> = world.state.snapshots.keys().map(|(_, name)| name.to_string()).collect();
    assert_eq!(left, ["before"]);
}

/// A broken guest may crash at every start, with a longer restart delay each time.
#[test]
fn rollback_skips_the_restart_delay() {
    let mut world = with_running_vms(&[(1, 1)]);
    snapshot(&mut world, 1, "before").unwrap();
    report(&mut world, id(1), ObservedState::Running, 1);
    report(&mut world, id(1), ObservedState::Stopped(EndReason::Crashed), 1);
    assert_matches!(next_action(&world, 1), Action::Wait(_));
    roll_back(&mut world, 1, "before").unwrap();
    assert_eq!(next_action(&world, 1), Action::Start);
}

#[test]
fn snapshot_cannot_be_deleted_until_its_clone_is_created() {
    let mut world = with_running_vms(&[(1, 1)]);
    snapshot(&mut world, 1, "gold").unwrap();
    report(&mut world, id(1), ObservedState::Running, 1);
    let clone = |spec: VmSpec| VmCommand::Clone {
        vm: id(2),
        snapshot: (id(1), name("gold")),
        project: name("default"),
        name: name("copy"),
        spec: spec.into(),
        start: true,
        operation: id(50),
    };
    let rebuilt = VmSpec { failover: Failover::Rebuild, ..spec() };
    let refused = world.apply_as_admin(Command::Vm(clone(rebuilt))).unwrap_err();
    assert!(refused.message.contains("spec.failover"), "{refused}");
    // After the snapshot, the project gets its own image with the same name.
    let (image, object_name, project) = (id(2), name("tiny"), Some(name("default")));
    world
        .apply_as_admin(Command::Image(ImageCommand::Create {
            image,
            name: object_name,
            project,
            files: Vec::new(),
            disk_mib: 0,
            origin: String::new(),
            holder: None,
            os: Default::default(),
        }))
        .unwrap();
    world.apply_as_admin(Command::Vm(clone(spec()))).unwrap();
    // The clone keeps its source's image. Until it has its disks, neither the snapshot nor the source can be deleted.
    assert_eq!(world.state.vms[&id(2)].image, id(1));
    let delete = || Command::Snapshot(SnapshotCommand::Delete { vm: id(1), name: name("gold") });
    assert_eq!(world.apply_as_admin(delete()).unwrap_err().reason, Reason::VmBusy);
    let remove = VmCommand::Delete { vm: id(1), etag: None, operation: id(51), now: false };
    assert_eq!(world.apply_as_admin(Command::Vm(remove)).unwrap_err().reason, Reason::VmBusy);
    place(&mut world, id(2), 2);
    assert!(world.state.instance_of(id(2)).is_none(), "its disks are on the first host");
    place(&mut world, id(2), 1);
    assert_eq!(disks(&world, 2).origin.unwrap().vm, id(1));
    report(&mut world, id(2), ObservedState::Ready, 0);
    world.apply_as_admin(delete()).unwrap();
}

/// A model of a disk's chain of copy-on-write layers: for each layer, its backing layer and the last value written to
/// it.
#[derive(Default)]
struct LayerChain(BTreeMap<Layer, (Option<Layer>, Option<u32>)>);

impl LayerChain {
    fn top(&self) -> Layer {
        *self.0.keys().next_back().unwrap()
    }

    /// The value that a read at this layer returns: its own, or else that of the layers below.
    fn content(&self, layer: Layer) -> Option<u32> {
        let (backing, written) = self.0[&layer];
        written.or_else(|| backing.and_then(|backing| self.content(backing)))
    }

    fn write(&mut self, number: u32) {
        let top = self.top();
        self.0.get_mut(&top).unwrap().1 = Some(number);
    }

    /// Applies the desired disk state, as `drivers::Reconfigure` specifies.
    fn reconfigure(&mut self, desired: &DesiredDisks) {
        for layer in &desired.kept_layers {
            if *layer > self.top() {
                self.0.insert(*layer, (Some(self.top()), None));
            }
        }
        if let Some(rollback) = desired.rollback {
            let backing = self.0[&rollback.to].0;
            self.0.entry(rollback.layer).or_insert((backing, None));
            return;
        }
        while self.merge(desired) {}
    }

    /// Merges one layer into its backing layer, or drops an unused one. Returns whether anything changed.
    fn merge(&mut self, desired: &DesiredDisks) -> bool {
        let top = self.top();
        let count_overlays = |chain: &LayerChain, layer| {
            chain.0.iter().filter(|(_, (backing, _))| *backing == Some(layer)).count()
        };
        for (layer, (backing, written)) in self.0.clone() {
            if desired.kept_layers.contains(&layer) {
                continue;
            }
            if layer != top && count_overlays(self, layer) == 0 {
                self.0.remove(&layer);
                return true;
            }
            let Some(backing) = backing else { continue };
            let next = self.0.keys().rev().nth(1) == Some(&backing);
            if count_overlays(self, backing) == 1 && (layer != top || next) {
                let backing_entry = self.0.get_mut(&backing).unwrap();
                backing_entry.1 = written.or(backing_entry.1);
                self.0.remove(&layer);
                for row in self.0.values_mut().filter(|(it, _)| *it == Some(layer)) {
                    row.0 = Some(backing);
                }
                return true;
            }
        }
        false
    }
}

proptest! {
    #![proptest_config(crate::cases::config(64))]

    /// After any sequence of snapshots, rollbacks, deletions and merges, each snapshot has the data from when it was
    /// taken, and the guest reads what it wrote last.
    #[test]
    fn snapshots_keep_their_data(steps in prop::collection::vec((0_u8..4, 0_usize..4), 1..40)) {
        let mut world = with_running_vms(&[(1, 1)]);
        let mut chain = LayerChain([(Layer::FIRST, (None, None))].into());
        // The value that the guest should read, and the value that each snapshot should have, by name.
        let (mut current, mut kept) = (None, BTreeMap::new());
        for (number, (verb, which)) in (1..).zip(steps) {
            let object_name = format!("s{number}");
            let names: Vec<String> = kept.keys().cloned().collect();
            let chosen = names.get(which % names.len().max(1)).cloned();
            // 0: the guest writes. 1: take a snapshot. 2: roll back to the chosen one. 3: delete it.
            match (verb, chosen) {
                (0, _) => {
                    chain.write(number);
                    current = Some(number);
                }
                (1, _) if snapshot(&mut world, 1, &object_name).is_ok() => drop(kept.insert(object_name, current)),
                (2, Some(old)) if roll_back(&mut world, 1, &old).is_ok() => {
                    let replaced = world.state.snapshots_of(id(1)).max_by_key(|row| row.layer);
                    kept.insert(replaced.unwrap().name.to_string(), current);
                    current = kept[&old];
                    report(&mut world, id(1), ObservedState::Stopped(EndReason::Killed), 0);
                }
                (3, Some(old)) => {
                    let (vm, name) = (id(1), name(&old));
                    world.apply_as_admin(Command::Snapshot(SnapshotCommand::Delete { vm, name })).unwrap();
                    kept.remove(&old);
                }
                _ => {}
            }
            let desired = disks(&world, 1);
            chain.reconfigure(&desired);
            report(&mut world, id(1), ObservedState::Running, desired.changes);
            // The rollback is complete, so the remaining layers can be merged.
            chain.reconfigure(&disks(&world, 1));
            prop_assert_eq!(chain.content(chain.top()), current);
            for row in world.state.snapshots_of(id(1)) {
                let backing = chain.0[&row.layer].0.unwrap();
                prop_assert_eq!(chain.content(backing), kept[row.name.as_str()], "{}", row.name);
            }
            // Merging keeps the number of layers proportional to the number of snapshots.
            prop_assert!(chain.0.len() <= 3 * kept.len() + 3, "{:?} for {:?}", chain.0, desired);
        }
    }
}
