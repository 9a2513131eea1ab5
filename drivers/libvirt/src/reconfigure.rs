//! Changes the disks, CDs, NICs, USB devices and size of an existing instance.
//!
//! Each step checks the current state and does only what is missing, so an interrupted call can be repeated.

use async_trait::async_trait;
use domain::{
    disk::{CopyTask, DiskFiles, DiskOwner, Layer, MemoryUse},
    instance::{EndReason, ObservedState},
    operation::Progress,
};
use drivers::{DriverError, ErrorKind, LaunchSpec, Reconfigure};
use virt::{domain::Domain, sys};

use crate::{
    context::{Disks, LiveDisks},
    disk::{
        device::{DiskDevice, has_direct_io},
        reconcile::DesiredDisk,
        snapshot::top_and_target,
        volume,
    },
    guest::hotplug::Size,
    host::{CallContext, LibvirtHost},
    libvirt::{block_job, live},
    network::nics,
    record::{HoldReason, Record},
    store::clients::Opened,
};

impl CallContext {
    fn reconfigure(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        let conflict = |message: &str| Err(DriverError::new(ErrorKind::Conflict, message));
        let mut record = self.records.claim(launch.vm, launch.fence)?;
        // Stop merging layers first. Even if this call fails, a volume that it detaches may go to another VM, and must
        // then not be merged for this one.
        if record.stacks.take().is_some() {
            self.records.write(launch.vm, &record)?;
        }
        if self.libvirt().find_domain(launch.vm)?.is_none() {
            self.merges().stop_merging(launch.vm)?;
        }
        let domain = self.libvirt().require_domain(launch.vm)?;
        if !record.sending && !record.receiving {
            self.stores().allow_preemption(launch);
        }
        match self.inspect(launch.vm, &mut record)? {
            seen @ (ObservedState::Running | ObservedState::Paused) => {
                if launch.disks.rollback.is_some() {
                    return conflict("the guest must be stopped before its disks are rolled back");
                }
                if record.sending || record.held == Some(HoldReason::Stream) {
                    return conflict("the guest is being migrated");
                }
                self.reconfigure_live(
                    launch,
                    &mut record,
                    &domain,
                    seen == ObservedState::Running,
                )?;
            }
            // QEMU opens the disks for writing only when the guest is resumed, so nothing can be changed before. But
            // the changes that the source has made came with the guest.
            ObservedState::Arrived if self.is_up_to_date(launch, &domain)? => {}
            ObservedState::Incoming | ObservedState::Arrived => {
                return conflict("the guest has only just arrived; resume it first");
            }
            ObservedState::Stopped(EndReason::Migrated) => {
                return conflict("the guest has been migrated");
            }
            ObservedState::Absent | ObservedState::Ready | ObservedState::Stopped(_) => {
                if record.offline {
                    return conflict("its disks are being copied to another host");
                }
                self.merges().stop_merging(launch.vm)?;
                for attachment in &launch.disks.volumes {
                    self.disks().ensure_volume(launch, attachment)?;
                }
                self.disks().reconcile_offline(launch)?;
                self.devices.free_surplus(launch.vm, &launch.spec.devices)?;
                self.redefine(launch, &domain);
            }
        }
        self.disks().record_changes(launch, &mut record)?;
        if launch.disks.memory.as_ref().is_some_and(|task| task.purpose == MemoryUse::Suspend) {
            // QEMU has released the disks of such a guest, and would abort in a merge.
            record.stacks = None;
        }
        self.records.write(launch.vm, &record)
    }

    /// Whether the guest's disks, CDs, NICs and size need no change.
    fn is_up_to_date(&self, launch: &LaunchSpec, domain: &Domain) -> Result<bool, DriverError> {
        let (attached, desired) = (live::disks(domain)?, self.stores().desired_disks(launch)?);
        for DesiredDisk { disk, size_mib, .. } in &desired {
            let Some((top, _)) = self.live_disks().guest_top(&attached, disk)? else {
                return Ok(false);
            };
            let mut layers = launch.disks.kept_layers.iter();
            if layers.any(|layer| *layer > top && disk.is_in_snapshot(*layer))
                || self.stores().store(disk)?.size(disk)? < u64::from(*size_mib) << 20
            {
                return Ok(false);
            }
        }
        Ok(launch.disks.rollback.is_none()
            && matches_desired_disks(&attached, &desired)
            && nics::are_as_desired(launch, domain)?
            && Size::of(domain)?.covers(launch)
            && self.libvirt().outdated_drives(launch, domain)?.is_empty())
    }

    /// Redefines a stopped guest whose disks have changed. The next start would do that too, but a migration may come
    /// first.
    fn redefine(&self, launch: &LaunchSpec, domain: &Domain) {
        let define = || {
            if matches_desired_disks(&live::disks(domain)?, &self.stores().desired_disks(launch)?) {
                return Ok(());
            }
            self.define(launch, &self.instance_files(launch, true)?).map(drop)
        };
        if let Err(error) = define() {
            tracing::info!(vm = %launch.vm, %error, "cannot update the definition's disks; the next start will");
        }
    }

    /// Reconfigures a running or paused guest.
    fn reconfigure_live(
        &self,
        launch: &LaunchSpec,
        record: &mut Record,
        domain: &Domain,
        is_running: bool,
    ) -> Result<(), DriverError> {
        // Record this first: even after a crash, a snapshot layer that exists on one disk must not be merged before it
        // exists on the others.
        self.disks().record_merge_work(launch, record)?;
        self.records.write(launch.vm, record)?;
        if matches!(record.held, Some(HoldReason::Snapshot(_))) {
            self.live_disks().resume_held_guest(launch.vm, record)?;
        }
        self.live_disks().repair_layers(launch.vm, record, domain)?;
        if !launch.disks.may_have_pivoted() {
            // A move was cancelled.
            self.live_disks().stop_mirrors(domain)?;
        }
        // A volume that the guest does not release must not block the other changes.
        let detached = self.live_disks().detach_volumes(launch, record, domain);
        self.live_disks().attach_volumes(launch, domain)?;
        self.firmware().sync_firmware(launch, false)?;
        let saving = launch.disks.memory.as_ref().filter(|task| task.purpose != MemoryUse::Wake);
        let until = saving.map_or(Layer::NEVER, |task| task.layer);
        self.live_disks().take_snapshots(launch, record, domain, (is_running, until))?;
        self.live_disks().grow_disks(launch, domain)?;
        let changed = self.nics().reconcile_nics(launch, record, domain);
        detached
            .and(changed)
            .and(self.libvirt().change_media(launch, domain))
            .and(self.reconcile_usb(launch, domain))
            .and(self.grow_guest(launch, record, domain))?;

        // Last, so that the memory is that of the guest as the spec describes it.
        let Some(task) = saving else { return Ok(()) };
        if is_running {
            self.live_disks().save_memory(launch, record, domain, task)?;
        }
        self.live_disks().take_snapshots(launch, record, domain, (false, Layer::NEVER))
    }
}

impl Disks<'_> {
    /// Records that the changes in `launch` are complete.
    pub(crate) fn record_changes(
        &self,
        launch: &LaunchSpec,
        record: &mut Record,
    ) -> Result<(), DriverError> {
        record.changes = launch.disks.changes;
        // Disks of a clone, and those that came from a pool, hold data before the first start.
        if launch.disks.origin.is_some() || launch.disks.copy != 0 {
            record.mark_written();
        }
        self.record_merge_work(launch, record)
    }
}

impl LiveDisks<'_> {
    fn detach_volumes(
        &self,
        launch: &LaunchSpec,
        record: &Record,
        domain: &Domain,
    ) -> Result<(), DriverError> {
        let desired_serials: Vec<String> =
            launch.disks.volumes.iter().map(|attachment| attachment.serial()).collect();
        let mut detached = Ok(());
        for disk in live::disks(domain)? {
            let serial =
                disk.serial.filter(|it| disk.file.is_volume() && !desired_serials.contains(it));
            let Some(serial) = serial else { continue };
            let location = disk.file.to_string();
            if launch.disks.unclaimed_volumes.iter().any(|id| location.contains(&id.to_string())) {
                continue;
            }

            block_job::cancel_merge(domain, &disk.target)?;
            let source = self.stores.source(disk.file.clone())?;
            let device =
                DiskDevice::new(disk.target, source).with_serial(serial.clone()).to_xml()?;
            let is_attached = || {
                let has_serial = |disk: &live::AttachedDisk| disk.serial.as_ref() == Some(&serial);
                Ok(live::disks(domain)?.iter().any(has_serial)
                    || record
                        .process
                        .zip(disk.file.as_path())
                        .is_some_and(|(process, path)| process.has_open(path)))
            };
            detached = detached.and(self.libvirt.unplug(
                domain,
                &device,
                &format!("volume {serial}"),
                is_attached,
            ));
        }
        detached
    }

    fn attach_volumes(&self, launch: &LaunchSpec, domain: &Domain) -> Result<(), DriverError> {
        for attachment in &launch.disks.volumes {
            let attached = live::disks(domain)?;
            let volume_serial = attachment.serial();
            if let Some(disk) =
                attached.iter().find(|disk| disk.serial.as_ref() == Some(&volume_serial))
            {
                self.stores.record_qemu(std::slice::from_ref(&disk.file), Opened::Earlier)?;
                continue;
            }
            let disk = self.disks.ensure_volume(launch, attachment)?;
            self.stores.check_no_unknown_guest(launch, attachment)?;
            self.stores.exclude(launch, std::slice::from_ref(&disk), false)?;
            if !attachment.read_only {
                self.stores.store(&disk)?.grow(&disk, attachment.size_mib)?;
            }
            let is_free = |name: &String| !attached.iter().any(|disk| disk.target == *name);
            let target = volume::target_names().find(is_free).ok_or_else(|| {
                DriverError::new(ErrorKind::Permanent, "the guest has too many volumes")
            })?;
            self.stores
                .check_key(&disk, attachment.key.filter(|_| attachment.pivot_target.is_none()))?;
            let mut device = self.stores.volume_device(launch, attachment, target)?;
            if live::machine(domain)?.has_io_thread() {
                device = device.tuned(disk.first.as_path().is_some_and(has_direct_io));
            }
            self.libvirt.plug(domain, &device.to_xml()?)?;
            self.stores.record_qemu(&[self.stores.written(&disk)?], Opened::Now)?;
        }
        Ok(())
    }

    /// Grows disks. Checks the size first, because libvirt would also shrink a disk and cut off its data.
    fn grow_disks(&self, launch: &LaunchSpec, domain: &Domain) -> Result<(), DriverError> {
        let failed = |error| self.libvirt.failed(&error);
        let attached = live::disks(domain)?;
        for desired in self.stores.desired_disks(launch)? {
            let Some((_, target)) = top_and_target(&attached, &desired.disk) else { continue };
            let bytes = u64::from(desired.size_mib) << 20;
            if domain.block_info(&target, 0).map_err(failed)?.capacity < bytes {
                block_job::cancel_merge(domain, &target)?;
                let grown = domain.block_resize(&target, bytes, sys::VIR_DOMAIN_BLOCK_RESIZE_BYTES);
                grown.map_err(failed)?;
            }
        }
        Ok(())
    }
}

/// Whether a definition has all desired disks and no other volume, which another VM may be using by now.
fn matches_desired_disks(attached: &[live::AttachedDisk], desired: &[DesiredDisk]) -> bool {
    let is_wanted = |disk: &live::AttachedDisk| {
        let first = disk.file.split_layer().0;
        desired.iter().any(|desired| desired.disk.first == first)
    };
    desired.iter().all(|desired| top_and_target(attached, &desired.disk).is_some())
        && attached.iter().all(|disk| !disk.file.is_volume() || is_wanted(disk))
}

#[async_trait]
impl Reconfigure for LibvirtHost {
    fn rebuilds(&self) -> bool {
        true
    }

    async fn reconfigure(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        self.with_disks(launch, CallContext::reconfigure).await
    }

    async fn remove_volume(&self, files: &DiskFiles) -> Result<(), DriverError> {
        if let (DiskOwner::Vm(vm), copy, None) = (files.owner, files.copy, &files.pool)
            && self.run_read_only(move |ctx| ctx.files().is_retained(vm)).await?
        {
            self.with_lock(vm, move |ctx| ctx.remove_retained(vm, copy)).await?;
        }
        let removal = self.host.removals.begin(files)?;
        let kind = self.change_in(files.pool.iter().map(|(name, _)| name));
        self.call(kind, None, move |ctx| ctx.disks().remove_copy(removal.files())).await
    }

    async fn copy_volume(
        &self,
        task: &CopyTask,
        launch: Option<&LaunchSpec>,
    ) -> Result<Option<Progress>, DriverError> {
        self.relocate(task, launch).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::disk::Disk;

    #[test]
    fn definition_matches_only_with_all_desired_disks_and_no_other_volume() {
        let (root, data) = ("/vm/root.qcow2", "/state/volumes/1/disk.qcow2");
        let check = |attached: &[&str], desired: &[&str], expected: bool| {
            let attached = attached.iter().zip(volume::target_names()).map(|(file, target)| {
                let (file, serial, mirror, backing_indexes) =
                    ((*file).into(), None, None, Vec::new());
                live::AttachedDisk {
                    target,
                    file,
                    serial,
                    is_writable: true,
                    mirror,
                    backing_indexes,
                }
            });
            let desired = desired.iter().map(|file| DesiredDisk {
                disk: Disk::from_first_file((*file).into()),
                size_mib: 1,
                key: None,
            });
            let (attached, desired): (Vec<_>, Vec<_>) = (attached.collect(), desired.collect());
            assert_eq!(matches_desired_disks(&attached, &desired), expected, "{attached:?}");
        };
        check(&[root, data], &[root, data], true);
        check(&["/vm/root.4.qcow2", "/state/volumes/1/disk.9.qcow2"], &[root, data], true);
        check(&[root], &[root, data], false);
        check(&[root, data], &[root], false);
        check(&[root, "/state/volumes/1.7/disk.qcow2"], &[root, data], false);
        // The seed and disks attached outside NovaCron are ignored.
        check(&[root, "/vm/seed.iso", "/srv/other.qcow2"], &[root], true);
    }
}
