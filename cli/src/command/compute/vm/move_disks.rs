//! `vm move-disks`.

use anyhow::Result;
use client::v1::{self, vms_client::VmsClient};

use super::{Target, look_up};
use crate::{Session, change, command::compute::volume, progress::Done};

/// Moves the disks that a VM was created with, and names its volumes that stay elsewhere.
pub(super) async fn run(
    session: &Session,
    target: &Target,
    to: &volume::Destination,
) -> Result<()> {
    let vm = look_up(session, &target.project, &target.vm).await?;
    let volumes = volume::list_all(session, &target.project).await?;
    let pool = to.pool(vm.spec.as_ref().map_or("", |spec| &spec.pool));
    let is_left = |it: &v1::Volume| !to.stays() && it.pool != pool || to.encrypt && !it.encrypt;
    let staying: Vec<_> = volumes.iter().filter(|it| it.vm == vm.name && is_left(it)).collect();
    let request = v1::MoveVmDisksRequest {
        mutation: None,
        project: target.project.clone(),
        vm: target.vm.clone(),
        pool,
        encrypt: to.encrypt,
    };
    let outcome = change!(session, VmsClient, move_vm_disks, request).await?;
    for volume in staying {
        let done = if to.encrypt && !volume.encrypt { "encrypted" } else { "moved" };
        eprintln!("warning: volume {} is not {done}; use `novacron volume move`", volume.name);
    }
    let object = format!("disks of VM {}", target.label);
    session.finish_as(Done { object: &object, verb: &to.result() }, &outcome).await
}
