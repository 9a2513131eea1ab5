//! Changes the disks and NICs of an existing instance.
//!
//! Each step checks the current state and does only what is missing, so an interrupted call can be repeated.

use async_trait::async_trait;
use domain::{
    disk::{Errand, Files},
    instance::{Ended, Observed},
    operation::Progress,
};
use drivers::{DriverError, ErrorKind, Order, Reconfigure};
use virt::{domain::Domain, sys};

use crate::{
    calls::Kind,
    disk::{
        self,
        arrange::Wanted,
        layer,
        snapshot::written,
        volume::{self, Device, serial},
    },
    host::{Inner, LibvirtHost},
    libvirt::{block_job, live},
    record::Record,
};

impl Inner {
    fn reconfigure(&self, order: &Order) -> Result<(), DriverError> {
        let conflict = |message: &str| Err(DriverError::new(ErrorKind::Conflict, message));
        let mut record = self.records.claim(order.vm, order.fence)?;
        // A detached volume may go to another VM although this call fails. Its layers must not be merged for this VM then.
        if record.stacks.take().is_some() {
            self.records.write(order.vm, &record)?;
        }
        if self.find(order.vm)?.is_none() {
            self.stop_merging(order.vm)?;
        }
        let domain = self.existing(order.vm)?;
        match self.inspect(order.vm, &mut record)? {
            seen @ (Observed::Running | Observed::Paused) => {
                if order.disks.rollback.is_some() {
                    return conflict("the guest must be stopped before its disks are rolled back");
                }
                if record.sending {
                    return conflict("the guest is being migrated");
                }
                self.change(order, &mut record, &domain, seen == Observed::Running)?;
            }
            Observed::Incoming | Observed::Arrived => {
                return conflict("the guest has only just arrived; resume it first");
            }
            Observed::Stopped(Ended::Migrated) => return conflict("the guest has been migrated"),
            Observed::Absent | Observed::Ready | Observed::Stopped(_) => {
                if record.at_rest {
                    return conflict("its disks are being copied to another host");
                }
                self.stop_merging(order.vm)?;
                for plugged in &order.disks.volumes {
                    self.ensure_volume(order, plugged)?;
                }
                self.arrange(order)?;
                self.redefine(order, &domain);
            }
        }
        self.note_changes(order, &mut record)?;
        self.records.write(order.vm, &record)
    }

    /// Redefines a stopped guest whose disks have changed. The next start would do that too, but a migration may come
    /// first.
    fn redefine(&self, order: &Order, domain: &Domain) {
        let define = || {
            if has(&live::disks(domain)?, &self.wanted(order)?) {
                return Ok(());
            }
            self.define(order, &self.parts(order, true)?).map(drop)
        };
        if let Err(error) = define() {
            tracing::info!(vm = %order.vm, %error, "cannot update the definition's disks; the next start will");
        }
    }

    /// Records that the changes in `order` are complete.
    pub(crate) fn note_changes(
        &self,
        order: &Order,
        record: &mut Record,
    ) -> Result<(), DriverError> {
        record.changes = order.disks.changes;
        // Disks of a clone, and those that came from a pool, hold data before the first start.
        record.blank &= order.disks.origin.is_none() && order.disks.copy == 0;
        self.note_stacks(order, record)
    }

    /// Reconfigures a running or paused guest.
    fn change(
        &self,
        order: &Order,
        record: &mut Record,
        domain: &Domain,
        runs: bool,
    ) -> Result<(), DriverError> {
        // Record this first: even after a crash, a snapshot layer that exists on one disk must not be merged before it
        // exists on the others.
        self.note_stacks(order, record)?;
        self.records.write(order.vm, record)?;
        self.repair_layers(order.vm, record, domain)?;
        if !order.disks.may_move() {
            // A move was cancelled.
            self.stop_mirrors(domain)?;
        }
        // A volume that the guest does not release must not block the other changes.
        let released = self.detach(order, record, domain);
        self.attach(order, domain)?;
        self.begin_layers(order, record, domain, runs)?;
        self.grow(order, domain)?;
        let changed = self.change_cards(order, record, domain);
        released.and(changed)
    }

    fn detach(&self, order: &Order, record: &Record, domain: &Domain) -> Result<(), DriverError> {
        let stay: Vec<String> =
            order.disks.volumes.iter().map(|plugged| serial(plugged.volume)).collect();
        let mut released = Ok(());
        for disk in live::disks(domain)? {
            let serial = disk.serial.filter(|it| volume::is_one(&disk.file) && !stay.contains(it));
            let Some(serial) = serial else { continue };
            block_job::stop(domain, &disk.target)?;
            let source = self.source(disk.file.clone())?;
            let device = Device::new(serial.clone(), disk.target, source, false).text()?;
            let is_there = || {
                let has = |disk: &live::Attached| disk.serial.as_ref() == Some(&serial);
                Ok(live::disks(domain)?.iter().any(has)
                    || record.process.is_some_and(|process| process.has_open(&disk.file)))
            };
            released =
                released.and(self.unplug(domain, &device, &format!("volume {serial}"), is_there));
        }
        released
    }

    fn attach(&self, order: &Order, domain: &Domain) -> Result<(), DriverError> {
        for plugged in &order.disks.volumes {
            let attached = live::disks(domain)?;
            let number = serial(plugged.volume);
            if attached.iter().any(|disk| disk.serial.as_ref() == Some(&number)) {
                continue;
            }
            let file = self.ensure_volume(order, plugged)?.written()?;
            disk::grow(&file, plugged.size_mib)?;
            let is_free = |name: &String| !attached.iter().any(|disk| disk.target == *name);
            let target = volume::targets().find(is_free).ok_or_else(|| {
                DriverError::new(ErrorKind::Permanent, "the guest has too many volumes")
            })?;
            let device = Device::new(number, target, self.source(file)?, plugged.pool.is_some());
            self.plug(domain, &device.text()?)?;
        }
        Ok(())
    }

    /// Grows disks. Checks the size first, because libvirt would also shrink a disk and cut off its data.
    fn grow(&self, order: &Order, domain: &Domain) -> Result<(), DriverError> {
        let failed = |error| self.failed(&error);
        let attached = live::disks(domain)?;
        for wanted in self.wanted(order)? {
            let Some((_, target)) = written(&attached, &wanted.disk) else { continue };
            let bytes = u64::from(wanted.size_mib) << 20;
            if domain.block_info(&target, 0).map_err(failed)?.capacity < bytes {
                block_job::stop(domain, &target)?;
                let grown = domain.block_resize(&target, bytes, sys::VIR_DOMAIN_BLOCK_RESIZE_BYTES);
                grown.map_err(failed)?;
            }
        }
        Ok(())
    }
}

/// Whether a definition has all wanted disks and no other volume, which another VM may be using by now.
fn has(attached: &[live::Attached], wanted: &[Wanted]) -> bool {
    let is_wanted = |disk: &live::Attached| {
        let first = layer::of(&disk.file).0;
        wanted.iter().any(|wanted| wanted.disk.first == first)
    };
    wanted.iter().all(|wanted| written(attached, &wanted.disk).is_some())
        && attached.iter().all(|disk| !volume::is_one(&disk.file) || is_wanted(disk))
}

#[async_trait]
impl Reconfigure for LibvirtHost {
    async fn reconfigure(&self, order: &Order) -> Result<(), DriverError> {
        let order = order.clone();
        self.on_instance(order.vm, move |inner| inner.reconfigure(&order)).await
    }

    async fn remove_volume(&self, files: &Files) -> Result<(), DriverError> {
        let files = files.clone();
        self.call(Kind::Act, None, move |inner| inner.remove_copy(&files)).await
    }

    async fn copy_volume(
        &self,
        errand: &Errand,
        order: Option<&Order>,
    ) -> Result<Option<Progress>, DriverError> {
        self.relocate(errand, order).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::layer::Disk;

    #[test]
    fn a_definition_has_all_disks_that_are_wanted_and_no_other_volume() {
        let (root, data) = ("/vm/root.qcow2", "/state/volumes/1/disk.qcow2");
        let check = |attached: &[&str], wanted: &[&str], is_so: bool| {
            let attached = attached.iter().zip(volume::targets()).map(|(file, target)| {
                let (file, serial, mirror, below) = (file.into(), None, None, Vec::new());
                live::Attached { target, file, serial, is_written: true, mirror, below }
            });
            let wanted =
                wanted.iter().map(|file| Wanted { disk: Disk::own(file.into()), size_mib: 1 });
            let (attached, wanted): (Vec<_>, Vec<_>) = (attached.collect(), wanted.collect());
            assert_eq!(has(&attached, &wanted), is_so, "{attached:?}");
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
