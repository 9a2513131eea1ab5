//! Live snapshots: adds a layer to all disks of a running guest atomically.
//!
//! The files are complete before QEMU is called, and QEMU switches to all of them or none. Files that it has not
//! switched to are still unwritten. So the next attempt can recreate them, and a guest that starts from them sees the
//! layers below.

use std::path::PathBuf;

use domain::disk::Layer;
use drivers::{DriverError, ErrorKind, Order};
use serde::Serialize;
use virt::{domain::Domain, sys};

use crate::{
    adopt::old_name,
    disk::{
        arrange::may_grow,
        freeze::Thawed,
        in_use::in_use,
        layer::{self, Disk},
        qcow2,
        volume::Source,
    },
    host::Inner,
    libvirt::{
        block_job,
        error::io,
        live::{self, Attached},
    },
    record::{Held, Record},
};

#[derive(Serialize)]
#[serde(rename = "domainsnapshot")]
struct Snapshot {
    disks: Disks,
}

#[derive(Serialize)]
struct Disks {
    disk: Vec<Part>,
}

/// A disk, and whether it gets a layer. Every disk is listed, because libvirt adds a layer to unlisted ones.
#[derive(Serialize)]
struct Part {
    #[serde(rename = "@name")]
    name: String,
    #[serde(rename = "@snapshot")]
    kind: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    driver: Option<Format>,
    #[serde(skip_serializing_if = "Option::is_none")]
    source: Option<Source>,
}

#[derive(Serialize)]
struct Format {
    #[serde(rename = "@type")]
    kind: &'static str,
}

/// A disk that gets a layer.
struct Next {
    disk: Disk,
    /// The target name in the definition.
    target: String,
    /// The top layer before the snapshot.
    top: Layer,
}

impl Inner {
    /// Takes the snapshots whose layers the guest does not have yet, in order.
    pub(crate) fn begin_layers(
        &self,
        order: &Order,
        record: &mut Record,
        domain: &Domain,
        runs: bool,
    ) -> Result<(), DriverError> {
        let newest = order.disks.kept.last();
        for layer in &order.disks.kept {
            let attached = live::disks(domain)?;
            let mut next = Vec::new();
            for wanted in self.wanted(order)? {
                let disk = wanted.disk;
                let (top, target) = written(&attached, &disk).ok_or_else(|| without(&disk))?;
                if *layer > top && disk.is_in(*layer) {
                    next.push(Next { disk, target, top });
                }
            }
            if next.is_empty() {
                continue;
            }
            let freezing =
                Freezing { runs, must: order.disks.must_freeze && Some(layer) == newest };
            self.make_files(order, record, domain, *layer, &next)?;
            let files = next.iter().map(|next| (next.target.as_str(), next.disk.file(*layer)));
            let snapshot = self.snapshot(&attached, &files.collect::<Vec<_>>())?;
            let taken = self.take_files(order, record, domain, (*layer, &snapshot), freezing);
            if taken.is_err() {
                for Next { disk, top, .. } in &next {
                    self.remove_unwritten(record, disk, *top, |_| true)?;
                }
            }
            taken?;
        }
        Ok(())
    }

    fn make_files(
        &self,
        order: &Order,
        record: &Record,
        domain: &Domain,
        layer: Layer,
        next: &[Next],
    ) -> Result<(), DriverError> {
        for Next { disk, top, .. } in next {
            may_grow(disk, *top)?;
        }
        for Next { disk, target, top } in next {
            block_job::stop(domain, target)?;
            self.remove_unwritten(record, disk, *top, |_| true)?;
            self.begin(order, disk, layer, *top)?;
        }
        Ok(())
    }

    /// Builds the XML of a snapshot from the target name and new file of each disk that gets a layer.
    pub(super) fn snapshot(
        &self,
        attached: &[Attached],
        files: &[(&str, PathBuf)],
    ) -> Result<String, DriverError> {
        let part = |disk: &Attached| -> Result<Part, DriverError> {
            let next = files.iter().find(|(target, _)| *target == disk.target);
            Ok(Part {
                name: disk.target.clone(),
                kind: if next.is_some() { "external" } else { "no" },
                driver: next.map(|_| Format { kind: "qcow2" }),
                source: next.map(|(_, file)| self.source(file.clone())).transpose()?,
            })
        };
        let disk = attached.iter().map(part).collect::<Result<_, _>>()?;
        quick_xml::se::to_string(&Snapshot { disks: Disks { disk } })
            .map_err(|error| DriverError::new(ErrorKind::Permanent, error.to_string()))
    }

    /// Switches the guest to the existing files that `snapshot` names.
    pub(super) fn take_snapshot(&self, domain: &Domain, snapshot: &str) -> Result<(), DriverError> {
        const FLAGS: u32 = sys::VIR_DOMAIN_SNAPSHOT_CREATE_DISK_ONLY
            | sys::VIR_DOMAIN_SNAPSHOT_CREATE_REUSE_EXT
            | sys::VIR_DOMAIN_SNAPSHOT_CREATE_ATOMIC
            | sys::VIR_DOMAIN_SNAPSHOT_CREATE_NO_METADATA;
        domain.create_snapshot_xml(snapshot, FLAGS).map(drop).map_err(|error| self.failed(&error))
    }

    /// Switches the guest to the new files, with its file systems frozen if possible.
    fn take_files(
        &self,
        order: &Order,
        record: &mut Record,
        domain: &Domain,
        (layer, snapshot): (Layer, &str),
        freezing: Freezing,
    ) -> Result<(), DriverError> {
        let take = || self.take_snapshot(domain, snapshot);
        if !freezing.runs {
            return if freezing.must { Err(not_frozen()) } else { take() };
        }
        record.held = Some(Held::Frozen);
        self.records.write(order.vm, record)?;
        let frozen = self.freeze(order.vm, domain);
        let is_frozen = matches!(frozen, Ok(Some(_)));
        let taken = if freezing.must && !is_frozen { Err(not_frozen()) } else { take() };
        let thawed = match frozen {
            Ok(None) => Thawed { in_time: false, is_thawed: true },
            Ok(Some(frozen)) => frozen.thaw(),
            Err(_) => Thawed::default(),
        };
        if thawed.is_thawed {
            record.held = None;
        } else {
            self.chores.add(order.vm);
        }
        if taken.is_ok() && thawed.in_time {
            record.frozen = layer;
        }
        self.records.write(order.vm, record)?;
        taken
    }

    /// Removes layers above `top`, which were created but never given to the guest. Fails on a layer with data: another
    /// process wrote it, so it must be kept.
    pub(crate) fn remove_unwritten(
        &self,
        record: &Record,
        disk: &Disk,
        top: Layer,
        is_needless: impl Fn(Layer) -> bool,
    ) -> Result<(), DriverError> {
        for layer in disk.stack()?.higher_than(top).filter(|layer| is_needless(*layer)) {
            let file = disk.file(layer);
            // libvirtd may have died after QEMU opened it. The next attempt repairs that.
            if record.process.is_some_and(|process| process.has_open(&file)) {
                return Err(in_use(&file));
            }
            let is_blank = std::fs::File::open(&file).and_then(|file| qcow2::is_blank(&file));
            if !is_blank.map_err(io("a layer of the disk"))? {
                let message = format!(
                    "{} holds data, but the guest writes to a layer below it; keep a copy of both, then remove one",
                    file.display()
                );
                return Err(DriverError::new(ErrorKind::Permanent, message));
            }
            self.remove_unused(record, &file)?;
        }
        Ok(())
    }
}

/// Whether a guest can be frozen, and whether it must be.
#[derive(Clone, Copy)]
struct Freezing {
    runs: bool,
    must: bool,
}

fn not_frozen() -> DriverError {
    let message = "the guest's file systems cannot be frozen: it is paused, or its agent does not respond; install \
                   and start qemu-guest-agent in the guest, or take the snapshot without freezing";
    DriverError::new(ErrorKind::Transient, message)
}

/// The error for a guest that lacks one of its disks.
pub(crate) fn without(disk: &Disk) -> DriverError {
    let message =
        format!("the guest does not have the disk {}; stop and start the VM", disk.first.display());
    DriverError::new(ErrorKind::Conflict, message)
}

/// The layer of `disk` that the guest writes, and the disk's target name. `None` if the disk is not attached.
pub(crate) fn written(attached: &[Attached], disk: &Disk) -> Option<(Layer, String)> {
    let old = old_name(&disk.first);
    attached.iter().find_map(|attached| {
        if old.as_ref() == Some(&attached.file) {
            return Some((Layer::FIRST, attached.target.clone()));
        }
        let (first, top) = layer::of(&attached.file);
        (first == disk.first).then(|| (top, attached.target.clone()))
    })
}
