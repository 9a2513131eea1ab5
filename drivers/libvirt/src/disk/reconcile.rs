//! Reconciles a VM's disks with the desired state while no guest has them open.
//!
//! Each step completes one file before giving it its final name, and the next step starts from the files that exist. So
//! a call after a crash resumes where the last one stopped.

use std::path::{Path, PathBuf};

use domain::{
    disk::{AttachedVolume, DiskFiles, Layer},
    image::FileKind,
};
use drivers::{DriverError, ErrorKind, LaunchSpec};

use crate::{
    disk::{
        self,
        layer::{self, Disk},
        marker, rebuild,
        volume::{self, DiskDevice},
    },
    host::CallContext,
    libvirt::error::io,
    record::{MergeWork, Record},
};

/// Longest backing chain. Every layer adds a lookup to reads. It has room for all snapshots and the layers of clones.
const LAYERS_MAX: usize = 48;

/// A disk and its desired size.
pub(crate) struct DesiredDisk {
    pub(crate) disk: Disk,
    /// Disks only grow. 0 for a read-only volume, which keeps its size.
    pub(crate) size_mib: u32,
}

impl CallContext {
    /// The directory of the VM's own disks.
    pub(crate) fn disk_directory(&self, launch: &LaunchSpec) -> Result<PathBuf, DriverError> {
        let on_host = || self.own_directory(launch.vm, launch.disks.copy);
        Ok(self.pools.directory(launch)?.unwrap_or_else(on_host))
    }

    /// The current copy of each of the VM's own disks.
    pub(crate) fn own_disks(&self, launch: &LaunchSpec) -> Result<Vec<Disk>, DriverError> {
        let own = disk::own_disks(launch, &self.disk_directory(launch)?).into_iter();
        own.map(|disk| self.current_copy(launch, disk, launch.disks.pivot_target.as_ref()))
            .collect()
    }

    /// Returns the current copy of a disk: the one in `copy` if the disk has already moved there, else `disk`.
    pub(crate) fn current_copy(
        &self,
        launch: &LaunchSpec,
        disk: Disk,
        copy: Option<&DiskFiles>,
    ) -> Result<Disk, DriverError> {
        let Some(copy) = copy else { return Ok(disk) };
        let copy = disk.in_directory(&self.files_directory(copy)?);
        Ok(if marker::is_current(&copy, launch.fence)? { copy } else { disk })
    }

    /// All disks of the VM: its own, then its volumes.
    pub(crate) fn desired_disks(
        &self,
        launch: &LaunchSpec,
    ) -> Result<Vec<DesiredDisk>, DriverError> {
        let root_mib = disk::has_root_disk(launch).then_some(launch.spec.root_disk_mib);
        let sizes = root_mib.into_iter().chain(launch.spec.disks.iter().map(|disk| disk.size_mib));
        let own = self.own_disks(launch)?.into_iter().zip(sizes);
        let mut desired_disks: Vec<DesiredDisk> =
            own.map(|(disk, size_mib)| DesiredDisk { disk, size_mib }).collect();
        for attachment in &launch.disks.volumes {
            desired_disks.push(DesiredDisk {
                disk: self.volume(launch, attachment)?,
                size_mib: if attachment.read_only { 0 } else { attachment.size_mib },
            });
        }
        Ok(desired_disks)
    }

    /// Creates missing disks. Returns the top layers of the VM's own disks, and its volumes. If `offline`, also
    /// reconciles layers and sizes with `launch`.
    pub(crate) fn ensure_disks(
        &self,
        launch: &LaunchSpec,
        base: Option<(&Path, FileKind)>,
        offline: bool,
    ) -> Result<(Vec<PathBuf>, Vec<DiskDevice>), DriverError> {
        let disk_directory = self.disk_directory(launch)?;
        if offline {
            self.stop_merging(launch.vm)?;
            self.stop_copying(launch)?;
            self.clone_disks(launch)?;
        }
        match launch.spec.pool {
            Some(_) => disk::ensure_in_pool(launch, &disk_directory, base)?,
            None => disk::ensure_on_host(launch, &disk_directory, base, offline)?,
        }
        let own = self.own_disks(launch)?;
        own.iter().try_for_each(|disk| self.chown_if_pooled(&disk.first))?;
        for attachment in &launch.disks.volumes {
            self.ensure_volume(launch, attachment)?;
        }
        if offline {
            self.reconcile_offline(launch)?;
        }
        let device = |(attachment, target): (&AttachedVolume, String)| {
            let source = self.source(self.volume(launch, attachment)?.top_file()?)?;
            let is_pooled = attachment.pool.is_some();
            let device = DiskDevice::new(attachment.serial(), target, source, is_pooled);
            Ok(device.read_only(attachment.read_only))
        };
        let volumes = launch.disks.volumes.iter().zip(volume::target_names()).map(device);
        let top_files = own.iter().map(Disk::top_file).collect::<Result<Vec<_>, _>>()?;
        // The definition assumes that all disks are where the cluster's state says, but one may already have moved.
        let is_qemu_owned = |file: &&PathBuf| launch.spec.pool.is_some() || self.is_pooled(file);
        top_files.iter().filter(is_qemu_owned).try_for_each(|file| self.chown_to_qemu(file))?;
        Ok((top_files, volumes.collect::<Result<_, DriverError>>()?))
    }

    /// Reconciles the disks of a stopped guest with `launch`: creates snapshot layers, rolls back and resizes.
    pub(crate) fn reconcile_offline(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        let rollback = launch.disks.rollback;
        for (position, DesiredDisk { disk, size_mib }) in (0..).zip(self.desired_disks(launch)?) {
            let is_rebuilt = position == 0
                && disk::has_root_disk(launch)
                && rollback.is_some_and(|rollback| rollback.image.is_some());
            let missing = || layer::missing_disk_error(&disk.first);
            let mut top = disk.stack()?.top().ok_or_else(missing)?;
            let kept = launch
                .disks
                .kept_layers
                .iter()
                .filter(|it| disk.is_in_snapshot(**it))
                .map(|it| (*it, None));
            let rollback = rollback.filter(|rollback| disk.is_in_snapshot(rollback.to));
            let mut new_layers: Vec<(Layer, Option<Layer>)> =
                kept.chain(rollback.map(|rollback| (rollback.layer, Some(rollback.to)))).collect();
            new_layers.sort_unstable();
            for (layer, to) in new_layers {
                if layer <= top {
                    continue;
                }
                let backing = match to {
                    None => disk.lowest_equal(top, &disk.kept_layers(&launch.disks.kept_layers))?,
                    Some(to) => match disk.stack()?.below(to) {
                        Some(below) => below,
                        // The disk was attached after the snapshot and is not rolled back.
                        None => continue,
                    },
                };
                // Skip the limit during a rollback: no layers are merged until it has finished.
                if launch.disks.rollback.is_none() {
                    check_layer_limit(&disk, backing)?;
                }
                if is_rebuilt && to.is_some() {
                    rebuild::create_layer(launch, &disk.file(backing), &disk.file(layer))?;
                    self.chown_if_pooled(&disk.file(layer))?;
                } else {
                    self.create_layer(launch, &disk, layer, backing)?;
                }
                if to.is_none() && backing != top {
                    remove_synced(&disk.file(top))?;
                }
                top = layer;
            }
            disk::grow(&disk.top_file()?, size_mib)?;
        }
        Ok(())
    }

    /// Creates `layer` on top of `backing`.
    pub(crate) fn create_layer(
        &self,
        launch: &LaunchSpec,
        disk: &Disk,
        layer: Layer,
        backing: Layer,
    ) -> Result<(), DriverError> {
        let file = disk.file(layer);
        disk::create_layer(launch, &disk.file(backing), &file)?;
        self.chown_if_pooled(&file)
    }

    /// Stores in `record` which disks have layers that may be merged, now or later, and schedules the background merge.
    /// The caller writes the record.
    pub(crate) fn record_merge_work(
        &self,
        launch: &LaunchSpec,
        record: &mut Record,
    ) -> Result<(), DriverError> {
        let mut disks = self.own_disks(launch)?;
        for attachment in launch.disks.volumes.iter().filter(|it| !it.read_only) {
            disks.push(self.volume(launch, attachment)?);
        }
        let mut has_layers = false;
        for disk in &disks {
            has_layers |= disk.stack()?.top() > Some(Layer::FIRST);
        }
        let can_merge =
            has_layers && launch.disks.rollback.is_none() && !launch.disks.may_have_pivoted();
        let kept = launch.disks.kept_layers.clone();
        record.stacks = can_merge.then_some(MergeWork { kept, disks });
        if can_merge {
            self.background.add(launch.vm);
        }
        Ok(())
    }
}

/// Fails if the chain under `top` already has `LAYERS_MAX` layers.
pub(crate) fn check_layer_limit(disk: &Disk, top: Layer) -> Result<(), DriverError> {
    if disk.stack()?.chain(top).count() < LAYERS_MAX {
        return Ok(());
    }
    let message = format!(
        "the disk {} has the maximum of {LAYERS_MAX} layers; wait until some are merged, which needs a running \
         guest if the disk is in a pool, or delete snapshots",
        disk.first.display()
    );
    Err(DriverError::new(ErrorKind::Transient, message))
}

/// Removes a file and syncs its directory.
pub(crate) fn remove_synced(file: &Path) -> Result<(), DriverError> {
    match std::fs::remove_file(file) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(io("an unused layer")(error)),
        Ok(()) => sync(file.parent().unwrap_or(file)),
    }
}

/// Syncs a file or directory, so that it survives a power loss.
pub(crate) fn sync(path: &Path) -> Result<(), DriverError> {
    let synced = std::fs::File::open(path).and_then(|file| file.sync_all());
    synced.map_err(io("the VM's disk"))
}
