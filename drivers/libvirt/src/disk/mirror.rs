//! Mirrors the layers that a running guest writes, then pauses the guest briefly and pivots it to the copies.

use std::{
    path::{Path, PathBuf},
    process::Command,
    sync::atomic::Ordering,
    time::{Duration, Instant},
};

use domain::{
    disk::{Errand, Layer},
    operation::Progress,
};
use drivers::{DriverError, ErrorKind};
use serde::{Deserialize, Serialize};
use virt::domain::Domain;

use crate::{
    disk::{
        self,
        arrange::sync,
        copy::{Copying, Found, Part},
        layer::{self, Disk},
        mark, qcow2,
        relocate::Next,
        snapshot::{without, written},
        volume::Device,
    },
    host::Inner,
    libvirt::{
        block_job,
        error::io,
        live::{self, Attached},
        observe,
    },
    record::{Held, Record},
};

/// Time that QEMU gets to close a file after a pivot.
const CLOSING: Duration = Duration::from_secs(1);

/// A pivot from a guest's top layer to its copy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Crossing {
    from: PathBuf,
    to: PathBuf,
    /// Whether to resume the guest afterwards. False if it was already paused.
    goes_on: bool,
}

impl Crossing {
    pub(crate) const fn goes_on(&self) -> bool {
        self.goes_on
    }
}

/// A guest whose disks move.
pub(crate) struct Guest<'a> {
    pub(crate) record: &'a mut Record,
    pub(crate) domain: &'a Domain,
    pub(crate) found: Found,
}

impl Inner {
    /// Performs the next step of moving a running guest's disks.
    pub(crate) fn move_guest(
        &self,
        errand: &Errand,
        guest: Guest<'_>,
        mut parts: Vec<Part>,
        copying: Option<&Copying>,
    ) -> Result<Next, DriverError> {
        let attached = live::disks(guest.domain)?;
        let mut disks = Vec::new();
        for part in &mut parts {
            let found = written(&attached, &part.from);
            let (top, target) = found.ok_or_else(|| without(&part.from))?;
            part.written = Some(top);
            let disk = attached.iter().find(|disk| disk.target == target);
            disks.extend(disk.map(|disk| (disk, top)));
        }
        let is_mirrored = |(part, (disk, top)): (&Part, &(&Attached, Layer))| {
            disk.mirror.as_ref().is_some_and(|mirror| mirror.file == part.to.file(*top))
        };
        if parts.iter().zip(&disks).all(is_mirrored) {
            let progress = mirrored(guest.domain, &disks, copying)?;
            if progress.remaining_bytes > 0 || !errand.pivots {
                return Ok(Next::Wait(progress));
            }
            return self.cross(errand, guest, &parts);
        }
        for (disk, _) in &disks {
            block_job::stop(guest.domain, &disk.target)?;
            block_job::end_any(guest.domain, &disk.target)?;
        }
        let Some(copying) = copying else { return Ok(Next::Copy(guest.found, parts)) };
        if copying.is_mirrored.swap(true, Ordering::Relaxed) {
            let message =
                "QEMU aborted the disk copy; check the free space at the destination";
            return Err(DriverError::new(ErrorKind::Transient, message));
        }
        for (part, (disk, top)) in parts.iter().zip(&disks) {
            self.mirror(guest.domain, part, disk, *top)?;
        }
        let copied = copying.progress();
        Ok(Next::Wait(Progress { remaining_bytes: 1, ..copied }))
    }

    /// Starts a block copy job: QEMU copies the layer, and then writes to both files.
    fn mirror(
        &self,
        domain: &Domain,
        part: &Part,
        disk: &Attached,
        top: Layer,
    ) -> Result<(), DriverError> {
        let (from, to) = (part.from.file(top), part.to.file(top));
        let below = part.from.stack()?.below(top);
        let opened = std::fs::File::open(&from).map_err(io("the VM's disk"))?;
        let size_bytes = qcow2::size_bytes(&opened).map_err(io("the VM's disk"))?;
        let mut create = Command::new("qemu-img");
        create.args(["create", "-q", "-f", "qcow2"]);
        if let Some(below) = below {
            create.args(["-F", "qcow2", "-b", &part.to.name(below)]);
        }
        create.arg(&to).arg(size_bytes.to_string());
        disk::run(create)?;
        self.own_if_pooled(&to)?;
        sync(to.parent().unwrap_or(&to))?;
        let is_pooled = self.is_pooled(&to);
        let device = Device::new(String::new(), disk.target.clone(), self.source(to)?, is_pooled);
        block_job::copy(domain, &disk.target, &device.text()?, below.is_some())
    }

    /// Switches the guest to the copied disks one by one, pausing it for each.
    fn cross(
        &self,
        errand: &Errand,
        guest: Guest<'_>,
        parts: &[Part],
    ) -> Result<Next, DriverError> {
        let Guest { record, domain, .. } = guest;
        let Some(vm) = errand.vm else { return Ok(Next::Done) };
        for Part { from, to, written } in parts {
            let top = written.unwrap_or_default();
            let goes_on = !observe::is_still(domain).map_err(|error| self.failed(&error))?;
            let crossing = Crossing { from: from.file(top), to: to.file(top), goes_on };
            record.held = Some(Held::Crossing(crossing));
            self.records.write(vm, record)?;
            self.chores.add(vm);
            self.let_go(vm, record)?;
            if !mark::counts(to, record.fence)? {
                let message = "QEMU did not switch to the copy of the disk";
                return Err(DriverError::new(ErrorKind::Transient, message));
            }
        }
        Ok(Next::Done)
    }

    /// Pivots the guest to the copy if that is in sync. Wherever an earlier attempt stopped, the guest stays paused
    /// until it is certain which copy is current.
    pub(crate) fn finish_crossing(
        &self,
        record: &Record,
        domain: &Domain,
        crossing: &Crossing,
    ) -> Result<(), DriverError> {
        let failed = |error| self.failed(&error);
        let runs = !observe::is_still(domain).map_err(failed)?;
        if runs {
            domain.suspend().map_err(failed)?;
        }
        let is_it =
            |disk: &Attached| disk.mirror.as_ref().is_some_and(|mirror| mirror.file == crossing.to);
        if let Some(disk) = live::disks(domain)?.into_iter().find(is_it)
            && let Err(error) = block_job::end(domain, &disk.target, true)
        {
            tracing::info!(file = %crossing.to.display(), %error, "the pivot failed; restarting the disk copy");
            block_job::end(domain, &disk.target, false)?;
        }
        // QEMU's open files show which copy it writes. libvirt may not know yet.
        let is_open = |file: &Path| record.process.is_some_and(|process| process.has_open(file));
        let begun = Instant::now();
        while is_open(&crossing.from) && is_open(&crossing.to) && begun.elapsed() < CLOSING {
            std::thread::sleep(CLOSING / 200);
        }
        let copy = Disk::own(layer::of(&crossing.to).0);
        match (is_open(&crossing.from), is_open(&crossing.to)) {
            (true, false) => {}
            (false, true) if mark::counts(&copy, record.fence)? => {}
            (false, true) => mark::clear(&copy, record.fence)?,
            (true, true) | (false, false) => {
                let message = "QEMU is still switching to the copy of a disk";
                return Err(DriverError::new(ErrorKind::Transient, message));
            }
        }
        if runs || crossing.goes_on {
            domain.resume().map_err(failed)?;
        }
        Ok(())
    }

    /// Cancels the mirror jobs of a guest's disks.
    pub(crate) fn stop_mirrors(&self, domain: &Domain) -> Result<(), DriverError> {
        for disk in live::disks(domain)?.iter().filter(|disk| disk.mirror.is_some()) {
            block_job::end(domain, &disk.target, false)?;
        }
        Ok(())
    }
}

/// Combined progress of all mirror jobs. No bytes remain once every mirror is in sync.
fn mirrored(
    domain: &Domain,
    disks: &[(&Attached, Layer)],
    copying: Option<&Copying>,
) -> Result<Progress, DriverError> {
    let (mut total_bytes, mut remaining_bytes) = (0, 0);
    for (disk, _) in disks {
        let (done, all) = block_job::progress(domain, &disk.target)?;
        total_bytes += all;
        if !disk.mirror.as_ref().is_some_and(|mirror| mirror.is_ready) {
            remaining_bytes += all.saturating_sub(done).max(1);
        }
    }
    let copied = copying.map(Copying::progress).unwrap_or_default();
    let total_bytes = total_bytes + copied.total_bytes;
    Ok(Progress { total_bytes, remaining_bytes, ..copied })
}
