//! The disks that a VM is to have, and how they become so while no guest has them open.
//!
//! Each step makes one file whole before it has its name, and the next one begins with what the files say. So whoever comes
//! after a crash goes on where it was.

use std::path::{Path, PathBuf};

use domain::{
    disk::{Files, Layer, Plugged},
    image::Part,
};
use drivers::{DriverError, ErrorKind, Order};

use crate::{
    disk::{
        self,
        layer::{self, Disk},
        mark,
        volume::{self, Device, serial},
    },
    host::Inner,
    libvirt::error::io,
    record::{Record, Stacks},
};

/// Most layers that a guest reads through: each is one more place to look for what was written.
const LAYERS_MAX: usize = 32;

/// A disk as an order wants it.
pub(crate) struct Wanted {
    pub(crate) disk: Disk,
    /// It only grows.
    pub(crate) size_mib: u32,
}

impl Inner {
    /// Where the disks lie that a VM was made with.
    pub(crate) fn place(&self, order: &Order) -> Result<PathBuf, DriverError> {
        let on_host = || self.own_directory(order.vm, order.disks.copy);
        Ok(self.pools.directory(order)?.unwrap_or_else(on_host))
    }

    /// The disks that a VM was made with, each where it counts.
    pub(crate) fn own_disks(&self, order: &Order) -> Result<Vec<Disk>, DriverError> {
        let own = disk::own(order, &self.place(order)?).into_iter();
        own.map(|disk| self.that_counts(order, disk, order.disks.may_count.as_ref())).collect()
    }

    /// A disk where it counts, if it may have moved.
    pub(crate) fn that_counts(
        &self,
        order: &Order,
        disk: Disk,
        copy: Option<&Files>,
    ) -> Result<Disk, DriverError> {
        let Some(copy) = copy else { return Ok(disk) };
        let copy = disk.within(&self.files_directory(copy)?);
        Ok(if mark::counts(&copy, order.fence)? { copy } else { disk })
    }

    /// All disks of the VM: its own, then its volumes.
    pub(crate) fn wanted(&self, order: &Order) -> Result<Vec<Wanted>, DriverError> {
        let root_mib = disk::has_root(order).then_some(order.spec.root_disk_mib);
        let sizes = root_mib.into_iter().chain(order.spec.disks.iter().map(|disk| disk.size_mib));
        let own = self.own_disks(order)?.into_iter().zip(sizes);
        let mut wanted: Vec<Wanted> =
            own.map(|(disk, size_mib)| Wanted { disk, size_mib }).collect();
        for plugged in &order.disks.volumes {
            wanted.push(Wanted { disk: self.volume(order, plugged)?, size_mib: plugged.size_mib });
        }
        Ok(wanted)
    }

    /// Makes the disks that are missing; the answer is what the guest is to write, and its volumes. Disks of a guest at rest are
    /// brought in line with the order.
    pub(crate) fn disks(
        &self,
        order: &Order,
        base: Option<(&Path, Part)>,
        at_rest: bool,
    ) -> Result<(Vec<PathBuf>, Vec<Device>), DriverError> {
        let place = self.place(order)?;
        if at_rest {
            self.stop_merging(order.vm)?;
            self.stop_copying(order)?;
            self.take_over(order)?;
        }
        match order.spec.pool {
            Some(_) => disk::ensure_in_pool(order, &place, base)?,
            None => disk::ensure(order, &place, base, at_rest)?,
        }
        let own = self.own_disks(order)?;
        own.iter().try_for_each(|disk| self.own_if_pooled(&disk.first))?;
        for plugged in &order.disks.volumes {
            self.ensure_volume(order, plugged)?;
        }
        if at_rest {
            self.arrange(order)?;
        }
        let device = |(plugged, target): (&Plugged, String)| {
            let source = self.source(self.volume(order, plugged)?.written()?)?;
            Ok(Device::new(serial(plugged.volume), target, source, plugged.pool.is_some()))
        };
        let volumes = order.disks.volumes.iter().zip(volume::targets()).map(device);
        let written = own.iter().map(Disk::written).collect::<Result<Vec<_>, _>>()?;
        // The definition says of all what holds where the log has them, and one may have moved already.
        let is_qemus = |file: &&PathBuf| order.spec.pool.is_some() || self.is_pooled(file);
        written.iter().filter(is_qemus).try_for_each(|file| self.give_to_qemu(file))?;
        Ok((written, volumes.collect::<Result<_, DriverError>>()?))
    }

    /// Brings the disks of a guest at rest in line with the order: layers that are to begin, a way back, sizes.
    pub(crate) fn arrange(&self, order: &Order) -> Result<(), DriverError> {
        let back = order.disks.rollback;
        for Wanted { disk, size_mib } in self.wanted(order)? {
            let missing = || layer::missing(&disk.first);
            let mut top = disk.stack()?.top().ok_or_else(missing)?;
            let kept = order.disks.kept.iter().filter(|it| disk.is_in(**it)).map(|it| (*it, None));
            let back = back.filter(|back| disk.is_in(back.to));
            let mut begun: Vec<(Layer, Option<Layer>)> =
                kept.chain(back.map(|back| (back.layer, Some(back.to)))).collect();
            begun.sort_unstable();
            for (layer, to) in begun {
                if layer <= top {
                    continue;
                }
                let on = match to {
                    None => top,
                    Some(to) => match disk.stack()?.below(to) {
                        Some(below) => below,
                        // It was attached later, and stays as it is.
                        None => continue,
                    },
                };
                // Nothing is merged before the way back is gone.
                if order.disks.rollback.is_none() {
                    may_grow(&disk, top)?;
                }
                self.begin(order, &disk, layer, on)?;
                top = layer;
            }
            disk::grow(&disk.written()?, size_mib)?;
        }
        Ok(())
    }

    /// Begins a layer of a disk.
    pub(crate) fn begin(
        &self,
        order: &Order,
        disk: &Disk,
        layer: Layer,
        on: Layer,
    ) -> Result<(), DriverError> {
        let file = disk.file(layer);
        disk::begin(order, &disk.file(on), &file)?;
        self.own_if_pooled(&file)
    }

    /// Notes which disks have layers that may be merged, now or later.
    pub(crate) fn note_stacks(
        &self,
        order: &Order,
        record: &mut Record,
    ) -> Result<(), DriverError> {
        let disks: Vec<Disk> = self.wanted(order)?.into_iter().map(|wanted| wanted.disk).collect();
        let mut has_layers = false;
        for disk in &disks {
            has_layers |= disk.stack()?.top() > Some(Layer::FIRST);
        }
        let is_settled = has_layers && order.disks.rollback.is_none() && !order.disks.may_move();
        let kept = order.disks.kept.clone();
        record.stacks = is_settled.then_some(Stacks { kept, disks });
        if is_settled {
            self.chores.add(order.vm);
        }
        Ok(())
    }
}

/// Refuses a layer more than a guest should read through.
pub(crate) fn may_grow(disk: &Disk, top: Layer) -> Result<(), DriverError> {
    if disk.stack()?.chain(top).count() < LAYERS_MAX {
        return Ok(());
    }
    let message = format!(
        "the disk {} has {LAYERS_MAX} layers, which is the most; wait until some are merged, which takes a running guest if \
         the disk lies in a pool, or delete snapshots",
        disk.first.display()
    );
    Err(DriverError::new(ErrorKind::Transient, message))
}

/// Removes a file, and sees to it that it stays away.
pub(crate) fn remove(file: &Path) -> Result<(), DriverError> {
    match std::fs::remove_file(file) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(io("a layer that is not needed")(error)),
        Ok(()) => sync(file.parent().unwrap_or(file)),
    }
}

/// Waits until a file, or what a directory names, outlasts a loss of power.
pub(crate) fn sync(path: &Path) -> Result<(), DriverError> {
    let synced = std::fs::File::open(path).and_then(|file| file.sync_all());
    synced.map_err(io("the VM's disk"))
}
