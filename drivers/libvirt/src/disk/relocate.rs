//! Disks go to another pool, or back to their host: a volume, or all that a VM was made with.
//!
//! ```text
//!  1. what nobody writes is copied as files       0 ◄─ 4       0 ◄─ 4?      a mark says that the copy is behind
//!  2. QEMU copies what the guest writes           0 ◄─ 4 ════▶ 0 ◄─ 4?
//!  3. nothing remains; the log lets the copy take the place
//!  4. the guest stands still                      both say the same
//!  5. QEMU writes to the copy alone               0    4       0 ◄─ 4?      whoever starts now takes the old one, which is as good
//!  6. the mark goes                               0    4       0 ◄─ 4       from now on the copy
//!  7. the guest goes on, and the log is told
//! ```
//!
//! Of a guest at rest all layers are copied as files, and of step 4 to 7 only the mark is left. Each disk goes by itself.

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

/// How long an answer waits for files: most are small.
const PATIENCE: Duration = Duration::from_secs(2);

/// What is next.
pub(crate) enum Next {
    /// All disks are where they are to be.
    Done,
    /// It is under way.
    Wait(Progress),
    /// These files come first.
    Copy(Found, Vec<Part>),
}

/// The VM whose disks move.
struct Owner<'a> {
    order: &'a Order,
    record: Record,
    /// Its guest, if it has one.
    guest: Option<Domain>,
}

impl Owner<'_> {
    fn found(&self) -> Found {
        Found { runs: self.guest.is_some(), starts: self.record.starts }
    }
}

impl LibvirtHost {
    /// Does the next thing, or looks how far that is. Done when all disks are whole where they go, and used there.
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

    /// Begins, unless somebody was quicker.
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
        // Whoever comes after a failure begins anew.
        if matches!(next, Ok(Next::Done) | Err(_)) {
            lock(&self.copies).remove(&key(errand));
        }
        next
    }

    /// The copying that is under way, or was, and has found the guest as it is now.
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

    /// The disks that are not yet where they go.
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

    /// Claims the VM whose disks move, and has its layers stay as they are until then.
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
                return conflict("the VM's disks are not here, or are just coming or going");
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

    /// All layers are copied of disks that nobody writes.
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

    /// What UEFI remembers lies with the disks in a pool.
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
        std::fs::copy(&from, &to).map_err(io("what the VM's UEFI remembers"))?;
        self.own_if_pooled(&to)?;
        sync(&to)
    }

    /// Ends the copying of a VM's disks, and waits for that: QEMU opens none that are read so.
    pub(crate) fn stop_copying(&self, order: &Order) -> Result<(), DriverError> {
        const PATIENCE: Duration = Duration::from_secs(10);
        const LOOK: Duration = Duration::from_millis(20);
        let is_its = |of: Whose| match of {
            Whose::Vm(vm) => vm == order.vm,
            Whose::Volume(id) => order.disks.volumes.iter().any(|it| it.volume == id),
        };
        // The lock is not kept while we wait.
        let copies: Vec<Arc<Copying>> = {
            let copies = lock(&self.copies);
            copies.iter().filter(|(key, _)| is_its(key.0)).map(|(_, it)| it.clone()).collect()
        };
        let begun = Instant::now();
        while !copies.iter().all(|copying| copying.call_off()) {
            if begun.elapsed() > PATIENCE {
                let message = "the copying of the VM's disks does not stop";
                return Err(DriverError::new(ErrorKind::Transient, message));
            }
            std::thread::sleep(LOOK);
        }
        Ok(())
    }

    /// Has a copying end, before its files are removed.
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
