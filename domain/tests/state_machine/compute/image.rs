//! The disk size of an image, and its effect on VMs and on their hosts' capacity.
//!
//! `World::new()` has the hosts 1 to 3, each with 1,024 MiB of memory and 10,000 MiB of disk. The tests add image 2
//! (`boot`). A VM whose `root_disk_mib` is 0 takes the size of the image's disk.

use novacron_domain::{
    envelope::Command,
    id::Digest,
    image::{File, FileKind, ImageCommand},
    instance::{InstanceCommand, PlacementProposal},
    rejected::Rejected,
    vm::{SpecPatch, VmCommand, VmSpec},
};

use crate::world::{World, id, name, spec};

/// A cluster with an image whose disk has this size. 0: not measured yet.
fn world(disk_mib: u32) -> World {
    let mut world = World::new();
    let image = ImageCommand::Create {
        image: id(2),
        name: name("boot"),
        project: None,
        files: vec![File { kind: FileKind::Qcow2, sha256: Digest::sha256(b"b"), size_bytes: 1 }],
        disk_mib,
        origin: String::new(),
        holder: Some(1),
        os: Default::default(),
    };
    world.apply_as_admin(Command::Image(image)).unwrap();
    world
}

fn create(world: &mut World, n: u128, root_disk_mib: u32) -> Result<(), Rejected> {
    let spec = VmSpec { image: name("boot"), memory_mib: 16, root_disk_mib, ..spec() };
    let create = VmCommand::Create {
        vm: id(n),
        project: name("default"),
        name: name(&format!("vm{n}")),
        spec: spec.into(),
        start: true,
        operation: id(n),
    };
    world.apply_as_admin(Command::Vm(create)).map(drop)
}

/// Proposes to place the VM on host 1 and returns whether it was accepted.
fn place(world: &mut World, n: u128) -> bool {
    let row = PlacementProposal { vm: id(n), instance: id(n), host: id(1) };
    world.apply_as_node(Command::Instance(InstanceCommand::Place(vec![row]))).unwrap();
    world.state.instance_of(id(n)).is_some()
}

fn disk_used(world: &World) -> u64 {
    world.state.allocated_on(id(1)).disk_mib
}

#[test]
fn root_disk_smaller_than_the_image_is_refused() {
    let mut world = world(48);
    // The root disk's size, and whether the VM is accepted.
    for (n, (root_disk_mib, fits)) in (1..).zip([(0, true), (48, true), (90, true), (47, false)]) {
        let created = create(&mut world, n, root_disk_mib);
        assert_eq!(created.is_ok(), fits, "{root_disk_mib}: {created:?}");
        if let Err(rejected) = created {
            let text = rejected.to_string();
            assert!(text.contains("is 47 MiB") && text.contains("48 MiB"), "{text}");
        }
    }
}

/// Each test host has 10,000 MiB of disk.
#[test]
fn image_disk_size_counts_against_host_capacity() {
    let mut world = world(6_000);
    create(&mut world, 1, 0).unwrap();
    create(&mut world, 2, 0).unwrap();
    assert!(place(&mut world, 1));
    assert_eq!(disk_used(&world), 6_000);
    assert!(!place(&mut world, 2), "the host has too little disk space");
}

#[test]
fn existing_vms_are_recounted_when_their_image_is_measured() {
    let mut world = world(0);
    for n in 1..=300 {
        // The last VM has an explicit size, so it is already counted.
        create(&mut world, n, if n == 300 { 100 } else { 0 }).unwrap();
    }
    assert!(place(&mut world, 1) && place(&mut world, 2));
    assert_eq!(disk_used(&world), 0);
    let measured = ImageCommand::Measured { image: id(2), disk_mib: 6_000 };
    // Each entry updates a limited number of VMs. Once all are updated, it has no effect.
    // The image gets its size only with the second entry, which updates the last VMs.
    for image_disk_mib in [0, 6_000, 6_000] {
        world.apply_as_node(Command::Image(measured.clone())).unwrap();
        assert_eq!(world.state.images[&id(2)].disk_mib, image_disk_mib);
    }
    let recounted_vms =
        world.state.vms.values().filter(|vm| vm.required_capacity().disk_mib == 6_000).count();
    // All VMs but the last have the image's size, and two of them are on host 1.
    assert_eq!((recounted_vms, disk_used(&world)), (299, 12_000));
    // The disk is now overcommitted: no new VM is placed, but existing VMs can still be updated.
    assert!(!place(&mut world, 3));
    let mut update = |patch: SpecPatch| {
        let update = VmCommand::Update { vm: id(1), patch: Box::new(patch), etag: None };
        world.apply_as_admin(Command::Vm(update))
    };
    update(SpecPatch { memory_mib: Some(32), ..SpecPatch::default() }).unwrap();
    let refused = update(SpecPatch { memory_mib: Some(4_096), ..SpecPatch::default() });
    assert!(refused.unwrap_err().message.contains("enough free memory"));
}
