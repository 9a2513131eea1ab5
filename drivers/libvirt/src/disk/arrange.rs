//! Reconciles a VM's disks with the desired state while no guest has them open.
//!
//! Each step completes one file before giving it its final name, and the next step starts from the files that exist. So
//! a call after a crash resumes where the last one stopped.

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

/// Longest backing chain. Every layer adds a lookup to reads.
const LAYERS_MAX: usize = 32;

/// A disk and its desired size.
pub(crate) struct Wanted {
    pub(crate) disk: Disk,
    /// Disks only grow.
    pub(crate) size_mib: u32,
}

impl Inner {
    /// The directory of the VM's own disks.
    pub(crate) fn place(&self, order: &Order) -> Result<PathBuf, DriverError> {
        let on_host = || self.own_directory(order.vm, order.disks.copy);
        Ok(self.pools.directory(order)?.unwrap_or_else(on_host))
    }

    /// The current copy of each of the VM's own disks.
    pub(crate) fn own_disks(&self, order: &Order) -> Result<Vec<Disk>, DriverError> {
        let own = disk::own(order, &self.place(order)?).into_iter();
        own.map(|disk| self.that_counts(order, disk, order.disks.may_count.as_ref())).collect()
    }

    /// Returns the current copy of a disk: the one in `copy` if the disk has already moved there, else `disk`.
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

    /// Creates missing disks. Returns the top layers of the VM's own disks, and its volumes. If `at_rest`, also
    /// reconciles layers and sizes with `order`.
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
        // The definition treats all disks as being where the log says they are, but one may already have moved.
        let is_qemus = |file: &&PathBuf| order.spec.pool.is_some() || self.is_pooled(file);
        written.iter().filter(is_qemus).try_for_each(|file| self.give_to_qemu(file))?;
        Ok((written, volumes.collect::<Result<_, DriverError>>()?))
    }

    /// Reconciles the disks of a stopped guest with `order`: creates snapshot layers, rolls back and resizes.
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
                        // The disk was attached after the snapshot and is not rolled back.
                        None => continue,
                    },
                };
                // Skip the limit during a rollback: no layers are merged until it has finished.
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

    /// Creates `layer` on top of `on`.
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

    /// Records which disks have layers that may be merged, now or later.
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

/// Fails if the chain under `top` already has `LAYERS_MAX` layers.
pub(crate) fn may_grow(disk: &Disk, top: Layer) -> Result<(), DriverError> {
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
pub(crate) fn remove(file: &Path) -> Result<(), DriverError> {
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
