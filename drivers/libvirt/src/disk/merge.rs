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

use domain::{disk::Layer, id::VmId, instance::Observed};
use drivers::{DriverError, ErrorKind};
use virt::domain::Domain;

use crate::{
    background::Next,
    disk::{
        arrange::{remove, sync},
        freeze::thaw,
        in_use::{in_use, is_linked, lock},
        layer::{Disk, Stack, Tidy},
        snapshot::written,
    },
    guest::process::Process,
    host::Inner,
    libvirt::{
        block_graph::BlockGraph,
        block_job,
        live::{self, Attached},
        observe,
    },
    record::{Held, Record, Stacks},
};

/// Time that QEMU gets to close a file after a pivot.
const CLOSING: Duration = Duration::from_secs(1);

impl Inner {
    /// Performs the next cleanup step on a VM's layers. Runs under the instance's lock and never waits long.
    pub(crate) fn tidy(&self, id: VmId) -> Result<Next, DriverError> {
        let Some(mut record) = self.records.read(id)? else { return Ok(Next::Never) };
        self.let_go(id, &mut record)?;
        if record.held.is_some() {
            return Ok(Next::Later);
        }
        let Some(stacks) = record.stacks.clone() else { return Ok(Next::Never) };
        // Merging needs the disk paths of the driver's own definition, which an adopted guest does not have yet.
        if record.sending || record.receiving || record.runs_as_adopted() {
            return Ok(Next::Later);
        }
        match self.inspect(id, &mut record)? {
            Observed::Running => self.merge_live(id, &mut record, &stacks),
            Observed::Ready | Observed::Stopped(_) => self.merge_at_rest(id, &stacks),
            Observed::Paused | Observed::Incoming | Observed::Arrived => Ok(Next::Later),
            Observed::Absent => Ok(Next::Never),
        }
    }

    fn merge_live(
        &self,
        id: VmId,
        record: &mut Record,
        stacks: &Stacks,
    ) -> Result<Next, DriverError> {
        let domain = self.existing(id)?;
        self.repair_layers(id, record, &domain)?;
        let attached = live::disks(&domain)?;
        let mut next = Next::Never;
        for disk in &stacks.disks {
            let Some((top, target)) = written(&attached, disk) else { continue };
            let kept = disk.kept(&stacks.kept);
            self.remove_unwritten(record, disk, top, |layer| !kept.contains(&layer))?;
            let stack = disk.stack()?;
            if stack.top() != Some(top) {
                // A higher layer exists that the guest has not been switched to yet.
                next = Next::Later;
                continue;
            }
            match block_job::of(&domain, &target)? {
                Some(job) if job.is_active && job.is_in_step => {
                    record.held = Some(Held::Still(disk.file(top)));
                    self.records.write(id, record)?;
                    self.let_go(id, record)?;
                    return Ok(Next::Soon);
                }
                Some(_) => return Ok(Next::Soon),
                None => {}
            }
            match self.merge_disk(record, (&domain, &target), (disk, &stack, top), &kept)? {
                Next::Soon => return Ok(Next::Soon),
                Next::Later => next = Next::Later,
                Next::Never => {}
            }
        }
        Ok(next)
    }

    /// Removes a disk's unused layers, or else starts one merge.
    fn merge_disk(
        &self,
        record: &Record,
        (domain, target): (&Domain, &str),
        (disk, stack, top): (&Disk, &Stack, Layer),
        kept: &[Layer],
    ) -> Result<Next, DriverError> {
        let mut next = Next::Never;
        let mut merge = None;
        for step in stack.tidy(kept, |layer| is_linked(&disk.file(layer))) {
            match step {
                Tidy::Remove(layer) => {
                    // The layer may just have been merged, so sync its base first.
                    stack.below(layer).map_or(Ok(()), |below| sync(&disk.file(below)))?;
                    self.remove_unused(record, &disk.file(layer))?;
                    next = Next::Soon;
                }
                // Layers outside the guest's backing chain are merged only when the guest is stopped.
                Tidy::Merge { top: merged, base, .. } => {
                    let is_read = stack.chain(top).any(|layer| layer == merged);
                    merge = merge.or(is_read.then_some((merged, base)));
                }
            }
        }
        if let (Next::Never, Some((merged, base))) = (next, merge) {
            let (upper, lower) = (disk.file(merged), disk.file(base));
            block_job::merge(domain, target, (&upper, &lower), merged == top)?;
            return Ok(Next::Soon);
        }
        let waits = next == Next::Never && !stack.tidy(kept, |_| false).is_empty();
        Ok(if waits { Next::Later } else { next })
    }

    /// Finishes the step for which the driver paused or froze a guest, and resumes it, even if an earlier driver
    /// process began the step. A frozen guest stays frozen while its agent is disconnected.
    pub(crate) fn let_go(&self, id: VmId, record: &mut Record) -> Result<(), DriverError> {
        let Some(held) = record.held.clone() else { return Ok(()) };
        let domain = self.find(id)?;
        let is_active = domain.as_ref().map_or(Ok(false), Domain::is_active);
        // A guest that has ended needs nothing: its layers are valid as they are.
        if let Some(domain) = domain
            && is_active.map_err(|error| self.failed(&error))?
        {
            match held {
                Held::Frozen if !self.listens(&domain)? => return Ok(()),
                Held::Frozen if !thaw(&domain) => {
                    let message = "the guest agent failed to thaw the file systems";
                    return Err(DriverError::new(ErrorKind::Transient, message));
                }
                Held::Frozen => {}
                Held::Still(file) => self.pivot(record, &domain, &file)?,
                Held::Repair(repair) => self.finish_repair(&domain, &repair)?,
                Held::Crossing(crossing) => self.finish_crossing(record, &domain, &crossing)?,
            }
        }
        record.held = None;
        self.records.write(id, record)
    }

    /// Pivots the guest to the backing layer if that is in sync, and removes the old top layer `file`. Wherever an
    /// earlier attempt stopped, the guest stays paused until the layer that it no longer writes is removed.
    fn pivot(&self, record: &Record, domain: &Domain, file: &Path) -> Result<(), DriverError> {
        let failed = |error| self.failed(&error);
        if !observe::is_still(domain).map_err(failed)? {
            domain.suspend().map_err(failed)?;
        }
        let writes = |disk: &Attached| disk.file == file;
        if let Some(disk) = live::disks(domain)?.into_iter().find(writes)
            && block_job::of(domain, &disk.target)?.is_some()
            && let Err(error) = block_job::end(domain, &disk.target, true)
        {
            tracing::info!(file = %file.display(), %error, "the pivot failed; restarting the merge");
            block_job::stop(domain, &disk.target)?;
        }
        // QEMU's open files show which layer it writes. libvirt may not know yet.
        let is_open = || record.process.is_some_and(|process| process.has_open(file));
        let is_written =
            live::disks(domain)?.iter().any(writes) && is_open() && !close_if_unused(domain, file)?;
        if !is_written {
            let begun = Instant::now();
            while is_open() && begun.elapsed() < CLOSING {
                std::thread::sleep(CLOSING / 200);
            }
            self.remove_unused(record, file)?;
        }
        domain.resume().map(drop).map_err(failed)
    }

    /// Removes a layer that no guest has open, here or on another host.
    pub(crate) fn remove_unused(&self, record: &Record, file: &Path) -> Result<(), DriverError> {
        if record.process.is_some_and(|process| process.has_open(file)) {
            return Err(in_use(file));
        }
        let Some(_lock) = lock(file)? else { return Ok(()) };
        // In a pool, another host may start the VM as soon as the local guest has ended, but not before.
        if self.is_pooled(file) && !record.process.is_some_and(Process::is_alive) {
            return Err(in_use(file));
        }
        remove(file)
    }
}

/// Closes a layer unless it is QEMU's top one, and returns whether it is closed. If libvirtd dies at the end of a pivot, the
/// old top stays open and libvirt keeps listing it, although the guest writes to the layer below.
fn close_if_unused(domain: &Domain, file: &Path) -> Result<bool, DriverError> {
    let graph = BlockGraph::read(domain)?;
    match graph.file(file) {
        Some(open) if open.is_top() => Ok(false),
        Some(open) => graph.close(open).map(|()| true),
        None => Ok(true),
    }
}
