//! Volumes and snapshots.

use actors::ImageFiles;
use domain::{
    disk::DiskId,
    id::{HostId, VolumeId},
    name::Name,
    rejected::{Reason, Rejected},
    snapshot::Snapshot,
    vm::Vm,
    volume::Volume,
};
use drivers::LaunchSpec;
use proto::{convert, v1};

use super::CallerView;
use crate::api::{change::not_found, errors::Refused, find_by_id_or_name};

impl CallerView {
    /// A volume by its name in a project, or by its id.
    pub(in crate::api) fn volume(&self, project: &str, text: &str) -> Result<&Volume, Refused> {
        let project = self.project(project)?;
        let volumes = &self.state().volumes;
        let found = find_by_id_or_name(
            text,
            |id: VolumeId| {
                volumes.get(&id).filter(|row| row.project == project && row.retention.is_none())
            },
            |name| self.state().volume_named(&project, &name),
        );
        found.map(|row| &**row).ok_or_else(|| self.not_found_in(&project, "volume", text))
    }

    /// Refuses a volume whose VM has deletion protection.
    pub(in crate::api) fn ensure_unprotected(&self, volume: &Volume) -> Result<(), Refused> {
        let vm = volume.attached.and_then(|attachment| self.vm_by_id(attachment.vm));
        let Some(vm) = vm.filter(|vm| vm.spec.deletion_protection) else { return Ok(()) };

        let message = format!(
            "volume {} is attached to VM {}, which is protected; update that with `--deletion-protection false` first",
            volume.name, vm.name
        );
        Err(Rejected::new(Reason::DeletionProtected, message).into())
    }

    /// A project's volumes, ordered by name and beginning at `first`.
    pub(in crate::api) fn volumes_from(
        &self,
        project: &Name,
        first: Option<Name>,
    ) -> impl Iterator<Item = &Volume> {
        let rows =
            self.state().volumes_from(project, first.unwrap_or_else(Name::first)).map(|row| &**row);
        rows.filter(|row| self.sees_row(*row))
    }

    pub(in crate::api) fn show_volume(&self, row: &Volume) -> v1::Volume {
        convert::volume::volume(self.state(), row)
    }

    /// A project's volumes that can be brought back, by name and then oldest first.
    pub(in crate::api) fn deleted_volumes(&self, project: &Name) -> Vec<&Volume> {
        let rows = self.state().deleted_volumes_in(project).map(|row| &**row);
        rows.filter(|row| self.sees_row(*row)).collect()
    }

    /// A deleted volume by its id, or the one with this name that was deleted last.
    pub(in crate::api) fn deleted_volume(
        &self,
        project: &str,
        text: &str,
    ) -> Result<&Volume, Refused> {
        let project = self.project(project)?;
        let rows = self.deleted_volumes(&project);

        let by_id = rows.iter().find(|row| text.parse().ok() == Some(row.id));
        let found = by_id.or_else(|| rows.iter().rfind(|row| row.name.as_str() == text));
        found.copied().ok_or_else(|| self.not_found_in(&project, "deleted volume", text))
    }

    pub(in crate::api) fn show_deleted_volume(&self, row: &Volume) -> v1::DeletedVolume {
        convert::volume::deleted_volume(self.state(), row)
    }

    /// A VM's replica. `None` if it neither has nor needs one.
    pub(in crate::api) fn show_replica(&self, vm: &Vm) -> Option<v1::Replica> {
        convert::backup_policy::replica(self.state(), vm)
    }

    /// A snapshot of a VM, by its name.
    pub(in crate::api) fn snapshot(&self, vm: &Vm, text: &str) -> Result<&Snapshot, Refused> {
        let name = convert::name("snapshot", text)?;
        let found = self.state().snapshots.get(&(vm.id, name));
        found.map(|row| &**row).ok_or_else(|| not_found("snapshot", text).into())
    }

    /// A VM's snapshots, ordered by name.
    pub(in crate::api) fn snapshots(&self, vm: &Vm) -> impl Iterator<Item = &Snapshot> {
        self.state().snapshots_of(vm.id).map(|row| &**row)
    }

    /// A disk of a snapshot by its name, with its size in MiB. An empty name is the root disk's.
    pub(in crate::api) fn disk_of_snapshot(
        &self,
        vm: &Vm,
        row: &Snapshot,
        name: &str,
    ) -> Result<(DiskId, u32), Refused> {
        let own = match name.parse() {
            Ok(DiskId::Data(at)) => {
                row.spec.disks.get(usize::from(at)).map(|it| (DiskId::Data(at), it.size_mib))
            }
            _ if name.is_empty() || name == "root" => {
                Some((DiskId::Root, row.spec.root_disk_mib.max(vm.image_disk_mib)))
            }
            Ok(DiskId::Root | DiskId::Volume(_)) | Err(_) => None,
        };

        // The host reads only the volumes that the VM has now.
        let volume = || {
            let mut volumes = self
                .state()
                .volumes_of(vm.id)
                .filter(|it| row.volumes.iter().any(|(id, _)| *id == it.id));
            let found = volumes
                .find(|it| it.name.as_str() == name || DiskId::Volume(it.id).to_string() == name)?;
            Some((DiskId::Volume(found.id), found.size_mib))
        };
        Ok(own.or_else(volume).ok_or_else(|| {
            convert::invalid("disk", "names no disk of the snapshot that the VM has now")
        })?)
    }

    /// Checks that a VM's root disk can become an image with this name. Returns whether that disk has any content.
    pub(in crate::api) fn check_capture(&self, vm: &Vm, name: &Name) -> Result<bool, Refused> {
        let state = self.state();
        let namesake =
            state.image_in(&vm.project, name).filter(|it| it.project.is_some() && !it.retired);
        if namesake.is_some() {
            return Err(Rejected::new(
                Reason::NameTaken,
                format!("image {name} exists already; choose another name"),
            )
            .into());
        }

        let base = state.images.get(&vm.image);
        if base.is_some_and(|image| image.is_kernel()) {
            let message = format!("VM {} boots from a kernel, which is not on its disk", vm.name);
            return Err(Rejected::new(Reason::VmState, message).into());
        }

        // The VMs of simulated hosts may have no disk at all.
        Ok(base.is_some_and(|image| !image.files.is_empty()) || !vm.disk_origin().has_image())
    }

    /// A snapshot as the caller may see it.
    pub(in crate::api) fn show_snapshot(&self, row: &Snapshot) -> v1::Snapshot {
        let mut shown = convert::snapshot::snapshot(self.state(), row);
        shown.hidden = self.redact_spec(shown.spec.as_mut(), "spec");
        shown
    }

    /// Returns the host that can read a snapshot, and what its driver needs for that.
    pub(in crate::api) fn readable(
        &self,
        row: &Snapshot,
        images: &ImageFiles,
    ) -> Result<(HostId, LaunchSpec), Refused> {
        let state = self.state();
        state.ensure_intact(row)?;
        let instance = state.instance_of(row.vm).filter(|_| row.taken);
        let found =
            instance.and_then(|it| Some((it.host, actors::local_launch_spec(state, it, images)?)));
        let message = || format!("snapshot {} is not ready, or its VM has no host", row.name);
        Ok(found.ok_or_else(|| Rejected::new(Reason::VmState, message()))?)
    }
}
