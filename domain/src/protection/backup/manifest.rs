//! The description of a backup. Stores hold it as JSON, and every later version must be able to read it.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::Ipv4Addr,
    sync::Arc,
};

use serde::{Deserialize, Serialize};

use crate::{
    Revision, State,
    disk::{DiskId, Layer},
    id::{BackupId, ClusterId, VmId, VolumeId},
    image::{self, FileKind, Image},
    name::Name,
    released,
    vm::{Desired, Mac, Vm, VmSpec},
    volume::Volume,
    weekly::Schedule,
};

/// Everything about a VM that a restore needs besides the data.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manifest {
    /// The backup's id.
    pub id: BackupId,
    /// The VM's id.
    pub vm: VmId,
    /// The VM's project.
    pub project: Name,
    /// The VM's name.
    pub name: Name,
    /// The policy that made the backup, and may expire it. `None`: a user made it, and only a user deletes it.
    pub policy: Option<Name>,
    /// When its snapshot was requested, Unix milliseconds.
    pub taken_wall_ms: u64,
    /// The layer of its snapshot.
    pub layer: Layer,
    /// Whether the guest's file systems were frozen for the snapshot.
    pub frozen: bool,
    /// The VM's spec.
    pub spec: Arc<VmSpec>,
    /// The MAC addresses of its NICs.
    pub macs: Vec<Mac>,
    /// The IPv4 addresses of its NICs on networks that span hosts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub addresses: Vec<Ipv4Addr>,
    /// See [`Vm::seeded`].
    pub seeded: bool,
    /// See [`Vm::adopted`].
    pub adopted: bool,
    /// The VM's image. The backup has its files.
    pub image: ImageManifest,
    /// The volumes in the backup, in the order of attachment.
    pub volumes: Vec<VolumeManifest>,
    /// The disks in `spec` that the policy left out.
    pub skipped: BTreeSet<DiskId>,
    /// See [`Vm::first_id`]. This and the following fields exist since protocol 7.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_id: Option<VmId>,
    /// See [`Vm::first_name`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_name: Option<Name>,
    /// The image of the VM's last rebuild. The backup does not have its files.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rebuilt_from: Option<ImageManifest>,
    /// The cluster and the project that made it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owner: Option<Owner>,
    /// The VM's schedule. A restore names it, but does not set it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub schedule: Option<Schedule>,
    /// The external address that led to the VM. A restore names it, but does not attach it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external_address: Option<Name>,
    /// Whether the guest was meant to run. This and the next field exist since protocol 8.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub was_on: Option<bool>,
    /// The VM's host, if that was far. It outlives the site.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub far_host: Option<Name>,
}

/// Identifies a project. Its name does not, since other clusters and later projects can have it too.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Owner {
    /// The project's cluster.
    pub cluster: ClusterId,
    /// See [`Project::created_revision`](crate::project::Project::created_revision).
    pub project: Revision,
}

impl Owner {
    pub(super) fn of(state: &State, project: &Name) -> Option<Owner> {
        let (cluster, project) = (state.cluster.as_ref()?.id, state.projects.get(project)?);
        Some(Owner { cluster, project: project.created_revision })
    }
}

/// The image of a VM that was backed up.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImageManifest {
    /// See [`Image::files`].
    pub files: Vec<image::File>,
    /// See [`Image::disk_mib`].
    pub disk_mib: u32,
}

/// A volume in a backup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VolumeManifest {
    /// See [`Volume::id`].
    pub id: VolumeId,
    /// See [`Volume::name`].
    pub name: Name,
    /// See [`Volume::size_mib`].
    pub size_mib: u32,
    /// See [`Volume::pool`].
    pub pool: Option<Name>,
    /// See [`Volume::delete_with_vm`].
    pub delete_with_vm: bool,
    /// See [`Volume::encrypt`].
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub encrypt: bool,
    /// See [`Volume::serial_id`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_id: Option<VolumeId>,
}

impl Manifest {
    /// Describes a VM as it is now, without the disks and volumes that `skip` names. Time and layer are not set.
    pub(super) fn of(state: &State, id: BackupId, vm: &Vm, skip: &BTreeSet<Name>) -> Manifest {
        let image = state.images.get(&vm.image);
        let spec = vm.spec_for_copy(state);
        // After a rebuild the spec names another image than the one whose files the backup has.
        let spec = match image.filter(|image| image.name != vm.spec.image) {
            Some(image) => Arc::new(VmSpec { image: image.name.clone(), ..VmSpec::clone(&spec) }),
            None => spec,
        };
        let attached = state.disks_of(vm).volumes.into_iter();
        let volumes = attached.filter_map(|attached| state.volumes.get(&attached.volume));
        let volumes = volumes.filter(|row| !row.read_only && !skip.contains(&row.name));
        let rebuilt_from = vm.rebuilt_from.and_then(|id| state.images.get(&id));
        let manifest = Manifest {
            id,
            vm: vm.id,
            project: vm.project.clone(),
            name: vm.name.clone(),
            policy: None,
            taken_wall_ms: 0,
            layer: Layer::FIRST,
            frozen: false,
            spec,
            macs: vm.nic_macs(),
            addresses: vm.addresses.iter().map(|address| address.ipv4).collect(),
            seeded: vm.seeded,
            adopted: !vm.disk_origin().has_image(),
            image: ImageManifest::of(image.map(Arc::as_ref)),
            volumes: volumes.map(|row| VolumeManifest::of(row)).collect(),
            skipped: skip.iter().filter_map(|name| name.as_str().parse().ok()).collect(),
            first_id: vm.first_id(),
            first_name: vm.first_name.clone(),
            rebuilt_from: rebuilt_from.map(|image| ImageManifest::of(Some(image))),
            owner: Owner::of(state, &vm.project),
            schedule: crate::hooks::running_times(vm),
            external_address: state.external_address_of(vm.id).map(|it| it.name.clone()),
            was_on: Some(matches!(vm.desired, Desired::Running | Desired::Paused)),
            far_host: state
                .host_of(vm)
                .filter(|host| state.far_of(host).is_some())
                .map(|host| host.name.clone()),
        };
        released::protocol7::manifest_for(state, manifest)
    }

    /// The disks in the backup, with their sizes in MiB.
    #[must_use]
    pub fn disks(&self) -> BTreeMap<DiskId, u32> {
        let is_disk = |file: &image::File| matches!(file.kind, FileKind::Qcow2 | FileKind::Raw);
        let has_root = self.adopted || self.image.files.iter().any(is_disk);
        let root = has_root.then_some((DiskId::Root, self.root_mib()));
        let data = (0..).zip(&self.spec.disks).map(|(at, disk)| (DiskId::Data(at), disk.size_mib));
        let volumes = self.volumes.iter().map(|it| (DiskId::Volume(it.id), it.size_mib));
        let all = root.into_iter().chain(data).chain(volumes);
        all.filter(|(disk, _)| !self.skipped.contains(disk)).collect()
    }

    /// The size of the root disk, MiB.
    pub(crate) fn root_mib(&self) -> u32 {
        self.spec.root_disk_mib.max(self.image.disk_mib)
    }

    /// The name by which users know a disk: `root`, `disk-0`, or the name of a volume.
    #[must_use]
    pub fn disk_name(&self, disk: DiskId) -> String {
        let volume = self.volumes.iter().find(|volume| DiskId::Volume(volume.id) == disk);
        volume.map_or_else(|| disk.to_string(), |volume| volume.name.to_string())
    }

    /// The default spec of a new VM from this backup. Drops what tied the original to a host, a date or a provider.
    #[must_use]
    pub fn spec_for_restore(&self, with_network: bool) -> VmSpec {
        let mut spec = VmSpec::clone(&self.spec);
        (spec.host, spec.rent, spec.until_wall_ms) = (None, None, None);
        spec.deletion_protection = false;
        if !with_network {
            spec.nics.clear();
            spec.publish.clear();
            spec.network_config.clear();
        }
        spec
    }
}

impl ImageManifest {
    pub(crate) fn of(image: Option<&Image>) -> ImageManifest {
        ImageManifest {
            files: image.map(|image| image.files.clone()).unwrap_or_default(),
            disk_mib: image.map_or(0, |image| image.disk_mib),
        }
    }

    /// Whether the image has the same files.
    pub(crate) fn describes(&self, image: &Image) -> bool {
        self.files.len() == image.files.len()
            && image.files.iter().all(|it| self.files.contains(it))
    }
}

impl VolumeManifest {
    pub(crate) fn of(volume: &Volume) -> VolumeManifest {
        VolumeManifest {
            id: volume.id,
            name: volume.name.clone(),
            size_mib: volume.size_mib,
            pool: volume.pool.clone(),
            delete_with_vm: volume.delete_with_vm,
            encrypt: volume.encrypt,
            first_id: volume.serial_id(),
        }
    }
}
