//! Samples of the commands about orphans.

use novacron_domain::{
    Fence,
    disk::{DiskFiles, DiskId, DiskOwner, DiskPlace},
    envelope::Command,
    orphan::{FoundCopy, FoundDisk, OrphanAdoption, OrphanCommand, VmRequest},
};

use crate::world::{id, name, spec};

/// A complete copy on a host, with one disk of 10 MiB.
pub fn found(owner: DiskOwner, copy: u64) -> FoundCopy {
    let id = match owner {
        DiskOwner::Vm(_) => DiskId::Data(0),
        DiskOwner::Volume(id) => DiskId::Volume(id),
    };
    FoundCopy {
        disks: vec![FoundDisk { id, size_mib: 10, is_complete: true }],
        ..FoundCopy::empty(DiskFiles { owner, copy, pool: None })
    }
}

/// Adopts a copy on host 1 under the name `found`.
pub fn adopt(found: FoundCopy, owner: DiskOwner) -> Command {
    let request =
        VmRequest { spec: spec().into(), start: true, instance: id(904), operation: id(903) };
    let vm = matches!(owner, DiskOwner::Vm(_)).then_some(request);
    let adoption = OrphanAdoption {
        host: id(1),
        found,
        owner,
        project: name("default"),
        name: name("found"),
        vm,
    };
    Command::Orphan(OrphanCommand::Adopt(Box::new(adoption)))
}

pub fn commands() -> [Command; 2] {
    let volume = DiskOwner::Volume(id(5));
    let compare = OrphanCommand::Compare {
        host: id(1),
        fence: Fence::new(1, 2),
        place: DiskPlace::Host(id(1)),
        copies: vec![found(volume, 7)],
        is_last: true,
    };
    [Command::Orphan(compare), adopt(found(volume, 7), volume)]
}
