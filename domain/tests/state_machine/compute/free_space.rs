//! Disks on a host grow only into the free space that the host has reported.
//!
//! VM 1 runs on host 1 with a disk of 100 MiB. The volumes 1 (attached) and 2 (not attached) have 10 MiB each.

use novacron_domain::{
    envelope::Command,
    host::{DiskUsage, FileSystemUsage, HostCommand},
    instance::{InstanceCommand, ObservedState, PlacementProposal},
    rejected::{Reason, Rejected},
    vm::{Disk, SpecPatch, VmCommand, VmSpec},
    volume::VolumeCommand,
};

use crate::{
    compute::disks::{attach, create, report, volume},
    world::{World, id, spec},
};

fn with_disk(size_mib: u32) -> VmSpec {
    VmSpec { disks: vec![Disk { size_mib }], ..spec() }
}

/// Requests 10 MiB more on the host, in one of three ways.
fn grow(world: &mut World, target: &str) -> Result<(), Rejected> {
    let command = match target {
        "VM disk" => {
            let patch =
                SpecPatch { full_spec: Some(Box::new(with_disk(110))), ..SpecPatch::default() };
            Command::Vm(VmCommand::Update { vm: id(1), patch: Box::new(patch), etag: None })
        }
        "volume" => Command::Volume(VolumeCommand::Update {
            volume: id(1),
            size_mib: Some(20),
            delete_with_vm: None,
            etag: None,
        }),
        _ => return attach(world, 2, 1).map(drop),
    };
    world.apply_as_admin(command).map(drop)
}

#[test]
fn growth_beyond_the_free_space_is_refused() {
    for target in ["VM disk", "volume", "new volume"] {
        // The protocol, the reported free space, and whether 10 MiB more are accepted. The check came with protocol 6.
        for (protocol, free_mib, fits) in [(6, 10, true), (6, 9, false), (5, 9, true)] {
            let mut world = World::at_protocol(protocol);
            create(&mut world, 1, with_disk(100));
            let place = PlacementProposal { vm: id(1), instance: id(1), host: id(1) };
            world.apply_as_node(Command::Instance(InstanceCommand::Place(vec![place]))).unwrap();
            report(&mut world, id(1), ObservedState::Running, 0);
            volume(&mut world, 1, None).unwrap();
            volume(&mut world, 2, None).unwrap();
            attach(&mut world, 1, 1).unwrap();
            report(&mut world, id(1), ObservedState::Running, 1);

            let (host, fence) = (id(1), world.state.hosts[&id(1)].fence);
            let disk = Some(FileSystemUsage { size_mib: 10_000, free_mib });
            let space = DiskUsage { disk, ..DiskUsage::default() };
            world.apply_as_node(Command::Host(HostCommand::Space { host, fence, space })).unwrap();
            let refusal = grow(&mut world, target).err().map(|rejected| rejected.reason);
            assert_eq!(
                refusal,
                (!fits).then_some(Reason::HostUnfit),
                "{target} {protocol} {free_mib}"
            );
        }
    }
}
