//! Moves a volume, or all of a VM's own disks, to another pool or back to the host.
//!
//! ```text
//!  1. copy the read-only layers as files     0 ◄─ 4       0 ◄─ 4?      a marker says that the copy is behind
//!  2. QEMU mirrors the top layer             0 ◄─ 4 ════▶ 0 ◄─ 4?
//!  3. in sync; the log allows the pivot
//!  4. pause the guest                        both have the same content
//!  5. QEMU writes only to the copy           0    4       0 ◄─ 4?      a start now uses the old copy, which is equal
//!  6. remove the marker                      0    4       0 ◄─ 4       the new copy is current
//!  7. resume the guest, report to the log
//! ```
//!
//! For a stopped guest, all layers are copied as files, and steps 4 to 7 only remove the marker. Each disk pivots
//! separately.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use domain::{
    disk::{Errand, Whose},
    instance::{Ended, Observed},
    operation::Progress,
};
use drivers::{DriverError, ErrorKind, Order};
use virt::domain::Domain;

use crate::{
    calls::Kind,
    disk::{
        self,
        arrange::sync,
        copy::{Copying, Found, Key, Part},
        layer::{self, Disk},
        mark,
        mirror::Guest,
        volume,
    },
    host::{Inner, LibvirtHost, lock},
    libvirt::error::io,
    record::Record,
};

/// How long a call waits for file copies before it returns their progress. Most files are small.
const PATIENCE: Duration = Duration::from_secs(2);

/// The next step of a move.
pub(crate) enum Next {
    /// All disks are at the destination.
    Done,
    /// The move is in progress.
    Wait(Progress),
    /// These files must be copied first.
    Copy(Found, Vec<Part>),
}

/// The VM whose disks move.
struct Owner<'a> {
    order: &'a Order,
    record: Record,
    /// The domain, if the guest is running or paused.
    guest: Option<Domain>,
}

impl Owner<'_> {
    fn found(&self) -> Found {
        Found { runs: self.guest.is_some(), starts: self.record.starts }
    }
}

impl LibvirtHost {
    /// Advances a move and returns its progress. `None` when all disks are complete and current at the destination.
    pub(crate) async fn relocate(
        &self,
        errand: &Errand,
        order: Option<&Order>,
    ) -> Result<Option<Progress>, DriverError> {
        loop {
            let (wanted, of) = (errand.clone(), order.cloned());
            let look = move |inner: &Inner| inner.next_of_move(&wanted, of.as_ref());
            let next = match errand.vm {
                Some(vm) => self.on_instance(vm, look).await?,
                None => self.call(Kind::Act, None, look).await?,
            };
            let copying = match next {
                Next::Done => return Ok(None),
                Next::Wait(progress) => return Ok(Some(progress)),
                Next::Copy(found, parts) => self.begin_copying(errand, found, parts),
            };
            if !copying.ends_within(PATIENCE).await {
                return Ok(Some(copying.progress()));
            }
        }
    }

    /// Starts a copy, or returns the one that a concurrent call has started.
    fn begin_copying(&self, errand: &Errand, found: Found, parts: Vec<Part>) -> Arc<Copying> {
        let key = key(errand);
        let mut copies = lock(&self.host.copies);
        if let Some(copying) = copies.get(&key) {
            return copying.clone();
        }
        let copying = Copying::new(found);
        copies.insert(key, copying.clone());
        let (host, fence, told) = (self.clone(), errand.fence, copying.clone());
        tokio::spawn(async move {
            let of = told.clone();
            let copy = move |inner: &Inner| inner.copy_layers(&parts, fence, &of);
            told.end(host.call(Kind::Send, None, copy).await);
        });
        copying
    }
}

fn key(errand: &Errand) -> Key {
    (errand.to.of, errand.to.copy)
}

impl Inner {
    fn next_of_move(&self, errand: &Errand, order: Option<&Order>) -> Result<Next, DriverError> {
        let mut owner = order.map(|order| self.owner(order)).transpose()?;
        let parts = self.parts_to_move(errand, order)?;
        let found = owner.as_ref().map(Owner::found).unwrap_or_default();
        let copying = self.copied(key(errand), found);
        let next = match (copying, &mut owner) {
            _ if parts.is_empty() => Ok(Next::Done),
            (Ok(Some(copying)), _) if copying.ended().is_none() => {
                return Ok(Next::Wait(copying.progress()));
            }
            (Err(error), _) => Err(error),
            (Ok(copying), Some(Owner { record, guest: Some(domain), .. })) => {
                let guest = Guest { record, domain, found };
                self.move_guest(errand, guest, parts, copying.as_deref())
            }
            (Ok(None), _) => Ok(Next::Copy(found, parts)),
            (Ok(Some(copying)), owner) => {
                self.settle_at_rest(errand, owner.as_ref(), &parts, &copying)
            }
        };
        // After a failure, the next call starts over.
        if matches!(next, Ok(Next::Done) | Err(_)) {
            lock(&self.copies).remove(&key(errand));
        }
        next
    }

    /// Returns the running or finished copy. If the guest was started or stopped since, a running copy is cancelled and
    /// a finished one is discarded.
    fn copied(&self, key: Key, found: Found) -> Result<Option<Arc<Copying>>, DriverError> {
        let Some(copying) = lock(&self.copies).get(&key).cloned() else { return Ok(None) };
        match copying.ended() {
            Some(_) if copying.found != found => {
                lock(&self.copies).remove(&key);
                Ok(None)
            }
            Some(Err(error)) => Err(error),
            Some(Ok(())) => Ok(Some(copying)),
            None => {
                if copying.found != found {
                    copying.call_off();
                }
                Ok(Some(copying))
            }
        }
    }

    /// The disks that have not moved yet.
    fn parts_to_move(
        &self,
        errand: &Errand,
        order: Option<&Order>,
    ) -> Result<Vec<Part>, DriverError> {
        let (from, to) = (self.files_directory(&errand.from)?, self.files_directory(&errand.to)?);
        let disks = match (errand.from.of, order) {
            (Whose::Vm(_), Some(order)) => disk::own(order, &from),
            (Whose::Vm(_) | Whose::Volume(_), _) => vec![Disk::own(from.join(volume::FIRST))],
        };
        let mut parts = Vec::new();
        for from in disks {
            let to = from.within(&to);
            if mark::counts(&to, errand.fence)? {
                continue;
            }
            if from.first.try_exists().map_err(io("the disk"))? {
                parts.push(Part { from, to, written: None });
            } else if errand.made {
                return Err(layer::missing(&from.first));
            }
        }
        Ok(parts)
    }

    /// Claims the VM whose disks move, and stops merging its layers for the duration of the move.
    fn owner<'a>(&self, order: &'a Order) -> Result<Owner<'a>, DriverError> {
        let conflict = |message: &str| Err(DriverError::new(ErrorKind::Conflict, message));
        let mut record = self.records.claim(order.vm, order.fence)?;
        let runs = match self.inspect(order.vm, &mut record)? {
            Observed::Running | Observed::Paused => true,
            Observed::Ready
            | Observed::Stopped(Ended::Shutdown | Ended::Killed | Ended::Crashed) => false,
            Observed::Absent
            | Observed::Incoming
            | Observed::Arrived
            | Observed::Stopped(Ended::Migrated) => {
                return conflict("the VM's disks are not on this host, or are being migrated");
            }
        };
        if record.at_rest || runs && record.sending {
            return conflict("the VM is being migrated");
        }
        if record.stacks.take().is_some() {
            self.records.write(order.vm, &record)?;
        }
        self.stop_merging(order.vm)?;
        let guest = if runs { Some(self.existing(order.vm)?) } else { None };
        if let Some(domain) = &guest {
            self.repair_layers(order.vm, &mut record, domain)?;
        }
        Ok(Owner { order, record, guest })
    }

    /// Completes the move of disks that no guest writes, after all layers have been copied.
    fn settle_at_rest(
        &self,
        errand: &Errand,
        owner: Option<&Owner<'_>>,
        parts: &[Part],
        copying: &Copying,
    ) -> Result<Next, DriverError> {
        if owner.is_some() && !errand.pivots {
            return Ok(Next::Wait(copying.progress()));
        }
        if let (Some(owner), Whose::Vm(_)) = (owner, errand.to.of) {
            self.copy_nvram(owner.order, errand)?;
        }
        parts.iter().try_for_each(|part| mark::clear(&part.to, errand.fence))?;
        Ok(Next::Done)
    }

    /// Copies the UEFI variable store, which is kept with the disks if they are in a pool.
    fn copy_nvram(&self, order: &Order, errand: &Errand) -> Result<(), DriverError> {
        let directory = self.directory(order.vm);
        let Some(from) = self.nvram(order, &directory)?.filter(|file| file.exists()) else {
            return Ok(());
        };
        let to = match &errand.to.pool {
            Some(_) => self.files_directory(&errand.to)?,
            None => directory,
        };
        let to = to.join(from.file_name().unwrap_or_default());
        std::fs::copy(&from, &to).map_err(io("the VM's UEFI variables"))?;
        self.own_if_pooled(&to)?;
        sync(&to)
    }

    /// Cancels the copies of a VM's disks and waits for them to end. QEMU cannot open a disk that is being copied.
    pub(crate) fn stop_copying(&self, order: &Order) -> Result<(), DriverError> {
        const PATIENCE: Duration = Duration::from_secs(10);
        const LOOK: Duration = Duration::from_millis(20);
        let is_its = |of: Whose| match of {
            Whose::Vm(vm) => vm == order.vm,
            Whose::Volume(id) => order.disks.volumes.iter().any(|it| it.volume == id),
        };
        // Do not hold the lock while waiting.
        let copies: Vec<Arc<Copying>> = {
            let copies = lock(&self.copies);
            copies.iter().filter(|(key, _)| is_its(key.0)).map(|(_, it)| it.clone()).collect()
        };
        let begun = Instant::now();
        while !copies.iter().all(|copying| copying.call_off()) {
            if begun.elapsed() > PATIENCE {
                let message = "timed out cancelling the copy of the VM's disks";
                return Err(DriverError::new(ErrorKind::Transient, message));
            }
            std::thread::sleep(LOOK);
        }
        Ok(())
    }

    /// Cancels a copy before its files are removed. Fails until the copy has ended.
    pub(crate) fn call_off_copy(&self, key: Key) -> Result<(), DriverError> {
        let Some(copying) = lock(&self.copies).get(&key).cloned() else { return Ok(()) };
        if !copying.call_off() {
            let message = "the disk is still being copied";
            return Err(DriverError::new(ErrorKind::Transient, message));
        }
        lock(&self.copies).remove(&key);
        Ok(())
    }
}
