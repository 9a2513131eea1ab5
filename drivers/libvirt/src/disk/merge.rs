//! Merges layers that no snapshot needs into their backing layers while the guest runs.
//!
//! ```text
//!  1. QEMU copies          0 ◄─ 4      the guest writes 4, which hides what is copied into 0
//!  2. pause the guest                  both have the same content
//!  3. QEMU pivots to 0     0    4      a start after a crash uses 4, which is safe: the guest has written nothing since
//!  4. remove 4             0
//!  5. resume the guest                 it writes to the highest layer again
//! ```

use std::{
    path::Path,
    time::{Duration, Instant},
};

use domain::{disk::Layer, id::VmId, instance::ObservedState};
use drivers::{DriverError, ErrorKind};
use virt::domain::Domain;

use crate::{
    background::Recheck,
    context::LiveDisks,
    disk::{
        encryption::is_layer,
        freeze::thaw,
        in_use::{in_use_error, is_shared_with_clone, lock_if_unused},
        layer::{LayerCleanup, LayerStack, LayeredDisk, split_path},
        reconcile::sync,
        snapshot::top_and_target,
    },
    guest::process::Process,
    host::CallContext,
    libvirt::{
        apparmor,
        block_graph::BlockGraph,
        block_job,
        live::{self, AttachedDisk},
        observe,
    },
    record::{HoldReason, MergeWork, Record},
    store::{disk::Disk, path::DiskPath},
};

/// Time that QEMU gets to close a file after a pivot.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

impl CallContext {
    /// Performs the next cleanup step on a VM's layers. Runs under the instance's lock and never waits long.
    pub(crate) fn clean_up_layers(&self, id: VmId) -> Result<Recheck, DriverError> {
        let Some(mut record) = self.records.read(id)? else { return Ok(Recheck::Never) };
        self.live_disks().resume_held_guest(id, &mut record)?;
        if record.held.is_some() {
            return Ok(Recheck::Later);
        }
        let Some(mut stacks) = record.stacks.clone() else { return Ok(Recheck::Never) };
        // Merging has to wait during a migration. It also needs the disk paths of the driver's own definition, which an
        // adopted guest does not have until its next start.
        if record.sending || record.receiving || record.runs_as_adopted() {
            return Ok(Recheck::Later);
        }
        let mut next = Recheck::Never;
        for disk in stacks.disks.extract_if(.., |disk| disk.layered().is_none()) {
            let (kept, horizon) =
                (disk.kept_layers(&stacks.kept), stacks.horizon.unwrap_or_default());
            next = next.min(self.stores().store(&disk)?.tidy(&disk, &kept, horizon)?);
        }
        Ok(if stacks.disks.is_empty() {
            next
        } else {
            next.min(self.merge(id, &mut record, &stacks)?)
        })
    }

    /// See [`drivers::Driver::layers`].
    pub(crate) fn count_layers(&self, id: VmId) -> Result<u32, DriverError> {
        let attached = live::disks(&self.libvirt().require_domain(id)?)?;

        let mut layers = 0;
        for top in
            attached.iter().filter_map(|disk| disk.file.as_path()).filter(|top| is_layer(top))
        {
            let disk = Disk::from_first_file(split_path(top).0);
            layers = layers.max(disk.stack()?.layers().count());
        }
        Ok(u32::try_from(layers).unwrap_or(u32::MAX))
    }

    fn merge(
        &self,
        id: VmId,
        record: &mut Record,
        stacks: &MergeWork,
    ) -> Result<Recheck, DriverError> {
        if self.merges().must_merges_wait(id, stacks)? {
            return Ok(Recheck::Later);
        }
        match self.inspect(id, record)? {
            ObservedState::Running => self.live_disks().merge_live(id, record, stacks),
            ObservedState::Ready | ObservedState::Stopped(_) => {
                self.merges().merge_offline(id, stacks)
            }
            ObservedState::Paused | ObservedState::Incoming | ObservedState::Arrived => {
                Ok(Recheck::Later)
            }
            ObservedState::Absent => Ok(Recheck::Never),
        }
    }
}

impl LiveDisks<'_> {
    fn merge_live(
        &self,
        id: VmId,
        record: &mut Record,
        stacks: &MergeWork,
    ) -> Result<Recheck, DriverError> {
        let domain = self.libvirt.require_domain(id)?;
        // A crash of the driver can leave links to removed SAN volumes. Drop them first.
        self.stores.refresh_volumes(&domain)?;
        self.repair_layers(id, record, &domain)?;
        let attached = live::disks(&domain)?;
        let mut next = Recheck::Never;
        for disk in &stacks.disks {
            let Some((top, target)) = top_and_target(&attached, disk) else { continue };
            let disk = &disk.require_layered()?;
            let kept = disk.kept_layers(&stacks.kept);
            self.remove_blank_layers(record, disk, top, |layer| !kept.contains(&layer))?;
            let stack = disk.stack()?;
            if stack.top() != Some(top) {
                // A higher layer exists that the guest has not been switched to yet.
                next = Recheck::Later;
                continue;
            }
            match block_job::merge_job(&domain, &target)? {
                Some(job) if job.is_active_commit && job.is_in_sync => {
                    record.held = Some(HoldReason::MergePivot(disk.file(top)));
                    self.records.write(id, record)?;
                    self.resume_held_guest(id, record)?;
                    return Ok(Recheck::Soon);
                }
                Some(_) => return Ok(Recheck::Soon),
                None => {}
            }
            let Some(guest_disk) = attached.iter().find(|it| it.target == target) else { continue };
            match self.merge_disk(id, record, (&domain, guest_disk), (disk, &stack, top), &kept)? {
                Recheck::Soon => return Ok(Recheck::Soon),
                Recheck::Later => next = Recheck::Later,
                Recheck::Never => {}
            }
        }
        Ok(next)
    }

    /// Removes a disk's unused layers, or else starts one merge.
    fn merge_disk(
        &self,
        id: VmId,
        record: &Record,
        (domain, attached): (&Domain, &AttachedDisk),
        (disk, stack, top): (&LayeredDisk, &LayerStack, Layer),
        kept: &[Layer],
    ) -> Result<Recheck, DriverError> {
        let mut next = Recheck::Never;
        let mut merge = None;
        for step in stack.cleanup_steps(kept, |layer| is_shared_with_clone(&disk.file(layer))) {
            match step {
                LayerCleanup::Remove(layer) => {
                    // The layer may just have been merged, so sync its base first.
                    stack.below(layer).map_or(Ok(()), |below| sync(&disk.file(below)))?;
                    self.remove_unused_layer(record, &disk.file(layer))?;
                    next = Recheck::Soon;
                }
                // QEMU merges only layers that it has open. After a move from Ceph, it has none below the copied one.
                LayerCleanup::Merge { top: merged, base, above } => {
                    let is_in_chain = stack
                        .chain(top)
                        .take(attached.backing_indexes.len())
                        .any(|layer| layer == merged);
                    merge = merge.or(is_in_chain.then_some((merged, base, above)));
                }
            }
        }
        if let (Recheck::Never, Some((merged, base, above))) = (next, merge) {
            let (upper, lower) = (disk.file(merged), disk.file(base));
            self.stores.layers(&lower.as_path().into())?.prepare_merge(&upper, &lower)?;

            // QEMU also writes the name of the new backing file into the layer above.
            let written: Vec<_> =
                above.into_iter().chain([base]).map(|layer| disk.file(layer)).collect();
            apparmor::lift_denials(id, &written)?;

            block_job::start_merge(domain, &attached.target, (&upper, &lower), merged == top)
                .map_err(apparmor::explain)?;
            self.background.record_merge_start(id, &upper);
            return Ok(Recheck::Soon);
        }
        let is_blocked_by_clone =
            next == Recheck::Never && !stack.cleanup_steps(kept, |_| false).is_empty();
        Ok(if is_blocked_by_clone { Recheck::Later } else { next })
    }

    /// Finishes the step for which the driver paused or froze a guest, and resumes it, even if an earlier driver
    /// process began the step. A frozen guest stays frozen while its agent is disconnected.
    pub(crate) fn resume_held_guest(
        &self,
        id: VmId,
        record: &mut Record,
    ) -> Result<(), DriverError> {
        let Some(held) = record.held.clone() else { return Ok(()) };
        let domain = self.libvirt.find_domain(id)?;
        let is_active = domain.as_ref().map_or(Ok(false), Domain::is_active);
        // A guest that has ended needs nothing: its layers are valid as they are.
        if let Some(domain) = domain
            && is_active.map_err(|error| self.libvirt.failed(&error))?
        {
            match held {
                HoldReason::Frozen if !self.libvirt.has_agent(&domain)? => return Ok(()),
                HoldReason::Frozen if !thaw(&domain) => {
                    let message = "the guest agent failed to thaw the file systems";
                    return Err(DriverError::new(ErrorKind::Transient, message));
                }
                HoldReason::Frozen => {}
                HoldReason::Stream if self.transfers.is_streaming(id) => return Ok(()),
                HoldReason::Stream => self.undo_stream(&domain)?,
                HoldReason::Memory(disks, layer) => self.abandon_saving(&domain, &disks, layer)?,
                HoldReason::MergePivot(file) => self.finish_merge_pivot(record, &domain, &file)?,
                HoldReason::Snapshot(snapshot) => {
                    return self.finish_snapshot(id, record, &domain, &snapshot);
                }
                HoldReason::Repair(repair) => self.finish_repair(&domain, &repair)?,
                HoldReason::CopyPivot(finish_merge_pivot) => {
                    self.finish_copy_pivot(record, &domain, &finish_merge_pivot)?
                }
            }
        }
        record.held = None;
        self.records.write(id, record)
    }

    /// Pivots the guest to the backing layer if that is in sync, and removes the old top layer `file`. Wherever an
    /// earlier attempt stopped, the guest stays paused until the layer that it no longer writes is removed.
    fn finish_merge_pivot(
        &self,
        record: &Record,
        domain: &Domain,
        file: &Path,
    ) -> Result<(), DriverError> {
        let failed = |error| self.libvirt.failed(&error);
        if !observe::is_paused(domain).map_err(failed)? {
            domain.suspend().map_err(failed)?;
        }
        let writes = |disk: &AttachedDisk| disk.file.as_path() == Some(file);
        if let Some(disk) = live::disks(domain)?.into_iter().find(writes)
            && block_job::merge_job(domain, &disk.target)?.is_some()
            && let Err(error) = block_job::pivot_or_cancel(domain, &disk.target, true)
        {
            tracing::info!(file = %file.display(), %error, "the pivot failed; restarting the merge");
            block_job::cancel_merge(domain, &disk.target)?;
        }
        // QEMU's open files show which layer it writes. libvirt may not know yet.
        let is_open = || record.process.is_some_and(|process| process.has_open(file));
        let is_guest_layer =
            live::disks(domain)?.iter().any(writes) && is_open() && !close_if_unused(domain, file)?;
        if !is_guest_layer {
            let started = Instant::now();
            while is_open() && started.elapsed() < CLOSE_TIMEOUT {
                std::thread::sleep(CLOSE_TIMEOUT / 200);
            }
            self.remove_unused_layer(record, file)?;
        }
        domain.resume().map(drop).map_err(failed)
    }

    /// Removes a layer that no guest has open, here or on another host.
    pub(crate) fn remove_unused_layer(
        &self,
        record: &Record,
        file: &Path,
    ) -> Result<(), DriverError> {
        if record.process.is_some_and(|process| process.has_open(file)) {
            return Err(in_use_error(file.display()));
        }
        // LVM refuses to remove a volume that is open.
        let location = DiskPath::from(file);
        let lock = location.as_file().map(lock_if_unused).transpose()?;
        if matches!(lock, Some(None)) {
            return Ok(());
        }
        // In a pool, another host may start the VM as soon as the local guest has ended, but not before.
        if self.files.is_pooled(&location) && !record.process.is_some_and(Process::is_alive) {
            return Err(in_use_error(file.display()));
        }
        self.stores.layers(&location)?.remove_layer(file)
    }
}

/// Closes a layer unless it is QEMU's top one, and returns whether it is closed. If libvirtd dies at the end of a
/// pivot, the old top stays open and libvirt keeps listing it, although the guest writes to the layer below.
fn close_if_unused(domain: &Domain, file: &Path) -> Result<bool, DriverError> {
    let graph = BlockGraph::read(domain)?;
    match graph.file(&file.into()) {
        Some(open) if open.is_top() => Ok(false),
        Some(open) => graph.close(open).map(|()| true),
        None => Ok(true),
    }
}
