//! Live snapshots: adds a layer to all disks of a running guest atomically.
//!
//! The files are complete before QEMU is called, and QEMU switches to all of them or none. Files that it has not
//! switched to are still unwritten. So the next attempt can recreate them, and a guest that starts from them sees the
//! layers below.

use domain::disk::Layer;
use drivers::{DriverError, ErrorKind, LaunchSpec};
use serde::Serialize;
use virt::{domain::Domain, sys};

use crate::{
    adopt::original_path,
    context::LiveDisks,
    disk::{
        device::{Format, Source},
        freeze::ThawResult,
        in_use::in_use_error,
        layer::LayeredDisk,
        qcow2,
        reconcile::check_layer_limit,
    },
    libvirt::{
        block_job,
        error::io,
        live::{self, AttachedDisk},
    },
    record::{HoldReason, Record},
    store::{disk::Disk, path::DiskPath},
};

#[derive(Serialize)]
#[serde(rename = "domainsnapshot")]
struct Snapshot {
    disks: SnapshotDisks,
}

#[derive(Serialize)]
struct SnapshotDisks {
    disk: Vec<SnapshotDisk>,
}

/// A disk, and whether it gets a layer. Every disk is listed, because libvirt adds a layer to unlisted ones.
#[derive(Serialize)]
struct SnapshotDisk {
    #[serde(rename = "@name")]
    name: String,
    #[serde(rename = "@snapshot")]
    kind: &'static str,
    #[serde(rename = "@type", skip_serializing_if = "Option::is_none")]
    source_kind: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    driver: Option<Format>,
    #[serde(skip_serializing_if = "Option::is_none")]
    source: Option<Source>,
}

/// Takes a snapshot.
type Take<'a> = &'a dyn Fn(&mut Record) -> Result<(), DriverError>;

/// A disk that gets a layer.
struct NewLayer {
    disk: LayeredDisk,
    /// The target name in the definition.
    target: String,
    /// The top layer before the snapshot.
    top: Layer,
}

impl LiveDisks<'_> {
    /// Takes the snapshots below `until` whose layers the guest does not have yet, in order.
    pub(crate) fn take_snapshots(
        &self,
        launch: &LaunchSpec,
        record: &mut Record,
        domain: &Domain,
        (is_running, until): (bool, Layer),
    ) -> Result<(), DriverError> {
        let newest = launch.disks.kept_layers.last();
        for layer in launch.disks.kept_layers.iter().filter(|layer| **layer < until) {
            let policy = FreezePolicy {
                is_running,
                is_required: launch.disks.must_freeze && Some(layer) == newest,
            };

            self.with_new_layer(launch, record, (domain, *layer), |record, disks| {
                let take = |record: &mut Record| match disks.iter().all(|it| it.layered().is_some())
                {
                    true => self.switch_to_layer(domain, disks, *layer),
                    false => self.snapshot_paused(launch.vm, record, domain, (disks, *layer)),
                };
                self.freeze_and_snapshot(launch, record, domain, (*layer, &take), policy)
            })?;
        }
        Ok(())
    }

    /// Creates the files of a layer, and calls `take` with the disks that lack it. Does nothing if none does.
    pub(crate) fn with_new_layer(
        &self,
        launch: &LaunchSpec,
        record: &mut Record,
        (domain, layer): (&Domain, Layer),
        take: impl FnOnce(&mut Record, &[Disk]) -> Result<(), DriverError>,
    ) -> Result<(), DriverError> {
        let attached = live::disks(domain)?;
        let mut disks = Vec::new();
        let mut pending = Vec::new();
        for desired in self.stores.desired_disks(launch)? {
            let disk = desired.disk;
            let (top, target) =
                self.guest_top(&attached, &disk)?.ok_or_else(|| disk_not_attached(&disk))?;
            if layer > top && disk.is_in_snapshot(layer) {
                pending.extend(disk.layered().map(|disk| NewLayer { disk, target, top }));
                disks.push(disk);
            }
        }
        if disks.is_empty() {
            return Ok(());
        }

        self.create_layers(launch, record, domain, layer, &pending)?;
        let taken = take(record, &disks);

        // A snapshot that holds the guest is finished later, with these files.
        let is_held = matches!(record.held, Some(HoldReason::Snapshot(_) | HoldReason::Memory(..)));
        if taken.is_err() && !is_held {
            let attached = live::disks(domain)?;
            for NewLayer { disk, top, .. } in &pending {
                if top_and_target(&attached, &disk.to_disk()).is_none_or(|(now, _)| now < layer) {
                    self.remove_blank_layers(record, disk, *top, |_| true)?;
                }
            }
        }
        taken
    }

    fn create_layers(
        &self,
        launch: &LaunchSpec,
        record: &Record,
        domain: &Domain,
        layer: Layer,
        new_layers: &[NewLayer],
    ) -> Result<(), DriverError> {
        for NewLayer { disk, top, .. } in new_layers {
            check_layer_limit(disk, *top)?;
        }
        for NewLayer { disk, target, top } in new_layers {
            block_job::cancel_merge(domain, target)?;
            self.remove_blank_layers(record, disk, *top, |_| true)?;
            self.stores.layers(&disk.to_disk().first)?.create_layer(
                disk,
                layer,
                *top,
                launch.fence,
            )?;
        }
        Ok(())
    }

    /// The highest number of `disk` that the guest has, and the disk's target name. `None` if it is not attached.
    pub(crate) fn guest_top(
        &self,
        attached: &[AttachedDisk],
        disk: &Disk,
    ) -> Result<Option<(Layer, String)>, DriverError> {
        match top_and_target(attached, disk) {
            // A snapshot on Ceph leaves the guest with the same image.
            Some((_, target)) if disk.layered().is_none() => {
                Ok(Some((self.stores.store(disk)?.top(disk)?, target)))
            }
            found => Ok(found),
        }
    }

    /// Switches those of the disks that are files to their existing `layer`, unless the guest has it.
    pub(crate) fn switch_to_layer(
        &self,
        domain: &Domain,
        disks: &[Disk],
        layer: Layer,
    ) -> Result<(), DriverError> {
        let attached = live::disks(domain)?;
        let behind = |disk: &Disk| {
            let (top, target) = top_and_target(&attached, disk)?;
            let file = disk.layered()?.file(layer);
            (top < layer).then(|| (target, DiskPath::from(file)))
        };
        let files: Vec<_> = disks.iter().filter_map(behind).collect();
        let files: Vec<_> =
            files.iter().map(|(target, file)| (target.as_str(), file.clone())).collect();
        if files.is_empty() {
            Ok(())
        } else {
            self.take_snapshot(domain, &self.snapshot_xml(&attached, &files)?)
        }
    }

    /// Builds the XML of a snapshot from the target name and new file of each disk that gets a layer.
    pub(super) fn snapshot_xml(
        &self,
        attached: &[AttachedDisk],
        files: &[(&str, DiskPath)],
    ) -> Result<String, DriverError> {
        let snapshot_disk = |disk: &AttachedDisk| -> Result<SnapshotDisk, DriverError> {
            let new_file = files.iter().find(|(target, _)| *target == disk.target);
            let source = new_file.map(|(_, file)| self.stores.source(file.clone())).transpose()?;
            Ok(SnapshotDisk {
                name: disk.target.clone(),
                kind: if new_file.is_some() { "external" } else { "no" },
                driver: new_file.map(|_| Format::QCOW2),
                source_kind: source.as_ref().map(Source::kind),
                source,
            })
        };
        let disk = attached.iter().map(snapshot_disk).collect::<Result<_, _>>()?;
        quick_xml::se::to_string(&Snapshot { disks: SnapshotDisks { disk } })
            .map_err(|error| DriverError::new(ErrorKind::Permanent, error.to_string()))
    }

    /// Switches the guest to the existing files that `snapshot_xml` names.
    pub(super) fn take_snapshot(
        &self,
        domain: &Domain,
        snapshot_xml: &str,
    ) -> Result<(), DriverError> {
        const FLAGS: u32 = sys::VIR_DOMAIN_SNAPSHOT_CREATE_DISK_ONLY
            | sys::VIR_DOMAIN_SNAPSHOT_CREATE_REUSE_EXT
            | sys::VIR_DOMAIN_SNAPSHOT_CREATE_ATOMIC
            | sys::VIR_DOMAIN_SNAPSHOT_CREATE_NO_METADATA;
        domain
            .create_snapshot_xml(snapshot_xml, FLAGS)
            .map(drop)
            .map_err(|error| self.libvirt.failed(&error))
    }

    /// Takes a snapshot, with the guest's file systems frozen if possible.
    fn freeze_and_snapshot(
        &self,
        launch: &LaunchSpec,
        record: &mut Record,
        domain: &Domain,
        (layer, take): (Layer, Take),
        policy: FreezePolicy,
    ) -> Result<(), DriverError> {
        // `held` must stay as it is then: an earlier freeze may be waiting for the agent's return.
        if !policy.is_running || !self.libvirt.has_agent(domain)? {
            return if policy.is_required { Err(not_frozen_error()) } else { take(record) };
        }
        record.held = Some(HoldReason::Frozen);
        self.records.write(launch.vm, record)?;
        let frozen = self.libvirt.freeze(launch.vm, domain);
        let is_frozen = matches!(frozen, Ok(Some(_)));
        let taken =
            if policy.is_required && !is_frozen { Err(not_frozen_error()) } else { take(record) };
        let thawed = match frozen {
            Ok(None) => ThawResult { stayed_frozen: false, is_thawed: true },
            Ok(Some(frozen)) => frozen.thaw(),
            Err(_) => ThawResult::default(),
        };
        record.held.take_if(|held| *held == HoldReason::Frozen && thawed.is_thawed);
        if record.held.is_some() {
            self.background.add(launch.vm);
        }
        if taken.is_ok() && thawed.stayed_frozen {
            record.frozen = layer;
        }
        self.records.write(launch.vm, record)?;
        taken
    }

    /// Removes layers above `top`, which were created but never given to the guest. Fails on a layer with data: another
    /// process wrote it, so it must be kept.
    pub(crate) fn remove_blank_layers(
        &self,
        record: &Record,
        disk: &LayeredDisk,
        top: Layer,
        is_unneeded: impl Fn(Layer) -> bool,
    ) -> Result<(), DriverError> {
        for layer in disk.stack()?.higher_than(top).filter(|layer| is_unneeded(*layer)) {
            let file = disk.file(layer);
            // libvirtd may have died after QEMU opened it. The next attempt repairs that.
            if record.process.is_some_and(|process| process.has_open(&file)) {
                return Err(in_use_error(file.display()));
            }
            let is_blank = std::fs::File::open(&file).and_then(|file| qcow2::is_blank(&file));
            if !is_blank.map_err(io("a layer of the disk"))? {
                let message = format!(
                    "{} holds data, but the guest writes to a layer below it; keep a copy of both, then remove one",
                    file.display()
                );
                return Err(DriverError::new(ErrorKind::Permanent, message));
            }
            self.remove_unused_layer(record, &file)?;
        }
        Ok(())
    }
}

/// Whether a guest can be frozen, and whether it must be.
#[derive(Clone, Copy)]
struct FreezePolicy {
    is_running: bool,
    is_required: bool,
}

fn not_frozen_error() -> DriverError {
    let message = "the guest's file systems cannot be frozen: it is paused, or its agent does not respond; install \
                   and start qemu-guest-agent in the guest, or take the snapshot without freezing";
    DriverError::new(ErrorKind::Transient, message)
}

/// The error for a guest that lacks one of its disks.
pub(crate) fn disk_not_attached(disk: &Disk) -> DriverError {
    let message = format!("the guest does not have the disk {}; stop and start the VM", disk.first);
    DriverError::new(ErrorKind::Conflict, message)
}

/// The layer of `disk` that the guest writes, and the disk's target name. `None` if the disk is not attached.
pub(crate) fn top_and_target(attached: &[AttachedDisk], disk: &Disk) -> Option<(Layer, String)> {
    let old = disk.first.as_path().and_then(original_path).map(DiskPath::from);
    attached.iter().find_map(|attached| {
        if old.as_ref() == Some(&attached.file) {
            return Some((Layer::FIRST, attached.target.clone()));
        }
        let (first, top) = attached.file.split_layer();
        (first == disk.first).then(|| (top, attached.target.clone()))
    })
}
