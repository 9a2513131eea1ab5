//! The durable record of each instance, above all the highest fence (fencing token) seen. It outlives the instance for
//! a while, so that a delayed call cannot recreate a released instance.

mod transitions;

use std::{
    collections::{BTreeSet, HashMap},
    path::{Path, PathBuf},
    time::{Duration, Instant, SystemTime},
};

use domain::{Fence, disk::Layer, id::VmId, instance::EndReason};
use drivers::{DriverError, ErrorKind};
use plumbing::{Durability, Replacement};
use serde::{Deserialize, Serialize};

use crate::{
    disk::{mirror::DiskPivot, paused_snapshot::PausedSnapshot, repair::Repair},
    guest::process::Process,
    libvirt::error::io,
    store::disk::Disk,
};

/// The version of the records that this driver writes. It reads all earlier ones. Raise it with a new field or variant,
/// so that the previous release says why it cannot read the record.
const VERSION: u32 = 8;

/// State of an instance that is kept independently of libvirt.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Record {
    /// Set by `Records::write`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) version: Option<u32>,
    pub(crate) fence: Fence,
    /// Whether vCPUs or memory may have been plugged, and not switched on yet.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_growing: bool,
    /// The generation of the spec it was started with.
    pub(crate) generation: Option<u32>,
    pub(crate) starts: u32,
    pub(crate) reboots: u32,
    /// How the guest ended, in case libvirt reports it differently or forgets it.
    pub(crate) ended: Option<EndReason>,
    pub(crate) released: bool,
    /// The disks were created under this record and the guest has not started since, so they are unwritten.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) blank: bool,
    /// A start waits for the guest's taps or ledgers. If its QEMU is paused, the guest has not run, although
    /// `starts` counts it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) starting: bool,
    /// A domain with this id is foreign: it has not been adopted yet.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) foreign: bool,
    /// The instance was created for an incoming guest, which has not been resumed yet.
    pub(crate) receiving: bool,
    /// The guest is being migrated away, or has been.
    pub(crate) sending: bool,
    /// A stopped instance is being migrated. Its QEMU was started only to send the disks, and never runs.
    #[serde(rename = "at_rest")]
    pub(crate) offline: bool,
    /// The guest's current or last QEMU process.
    pub(crate) process: Option<Process>,
    /// The VM's isolated project network.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) network: Option<String>,
    /// The number of completed changes to disks and NICs.
    #[serde(skip_serializing_if = "is_none")]
    pub(crate) changes: u32,
    /// The newest snapshot layer that was created with the guest's file systems frozen, or with its memory saved.
    #[serde(skip_serializing_if = "is_first")]
    pub(crate) frozen: Layer,
    /// The disks, while any of them has layers that may be merged.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) stacks: Option<MergeWork>,
    /// Why the driver has briefly paused or frozen the guest. Written before and cleared afterwards, so that a later
    /// call or driver process resumes the guest.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) held: Option<HoldReason>,
}

/// Input of the background merge: the VM's disks, and the layers that must not be merged.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct MergeWork {
    /// The layer that each snapshot added on top. The layers below it hold the snapshot's content.
    pub(crate) kept: Vec<Layer>,
    pub(crate) disks: Vec<Disk>,
    /// The highest layer that could exist when `kept` was read. Only set with disks on Ceph.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) horizon: Option<Layer>,
}

/// Why the driver has paused or frozen a guest.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) enum HoldReason {
    /// Its file systems are frozen.
    Frozen,
    /// Paused for a merge's pivot, until this layer is removed or the guest is known to still write it.
    #[serde(rename = "Still")]
    MergePivot(PathBuf),
    /// Paused until it is certain whether the guest writes to a disk's copy.
    #[serde(rename = "Crossing")]
    CopyPivot(DiskPivot),
    /// It is paused until QEMU writes its newest layers again.
    Repair(Repair),
    /// It is being sent to another cluster, and is paused at the end of that.
    Stream,
    /// It is paused until all its disks have a snapshot.
    Snapshot(PausedSnapshot),
    /// Its memory is being saved. At the end of that it is paused, and these disks get this layer.
    Memory(Vec<Disk>, Layer),
}

impl HoldReason {
    /// Whether the driver paused the guest and will resume it, so that it is still reported as running.
    pub(crate) const fn is_transient_pause(&self) -> bool {
        match self {
            HoldReason::MergePivot(_) | HoldReason::Stream | HoldReason::Memory(..) => true,
            HoldReason::CopyPivot(pivot) => pivot.resumes(),
            HoldReason::Repair(repair) => repair.resumes,
            HoldReason::Snapshot(snapshot) => snapshot.resumes,
            HoldReason::Frozen => false,
        }
    }
}

fn is_none(number: &u32) -> bool {
    *number == 0
}

fn is_first(layer: &Layer) -> bool {
    *layer == Layer::FIRST
}

impl Record {
    fn parse(bytes: &[u8]) -> Result<Record, String> {
        #[derive(Deserialize)]
        struct Versioned {
            version: Option<u32>,
        }
        let damaged = |error: serde_json::Error| format!("is damaged: {error}");
        let Versioned { version } = serde_json::from_slice(bytes).map_err(damaged)?;
        match version {
            Some(version) if version > VERSION => Err(format!(
                "has version {version}, and this driver supports versions up to {VERSION}; install the \
                 novacron-driver-libvirt that wrote it, or a newer one"
            )),
            Some(_) | None => serde_json::from_slice(bytes).map_err(damaged),
        }
    }
}

/// The records of one host.
pub(crate) struct Records(PathBuf);

impl Records {
    pub(crate) fn open(state: &Path) -> std::io::Result<Records> {
        let directory = state.join("records");
        std::fs::create_dir_all(&directory)?;
        Ok(Records(directory))
    }

    fn path(&self, id: VmId) -> PathBuf {
        self.0.join(format!("{id}.json"))
    }

    pub(crate) fn read(&self, id: VmId) -> Result<Option<Record>, DriverError> {
        match std::fs::read(self.path(id)) {
            Ok(bytes) => Record::parse(&bytes).map(Some).map_err(|reason| {
                // Without the fence, a stale call cannot be recognised, so refuse all calls.
                DriverError::new(ErrorKind::Permanent, format!("the record of {id} {reason}"))
            }),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(io("the record")(error)),
        }
    }

    /// Checks the fence and raises it durably. Must precede any action under that fence.
    pub(crate) fn claim(&self, id: VmId, fence: Fence) -> Result<Record, DriverError> {
        let stored = self.read(id)?;
        let mut record = stored.clone().unwrap_or_default();
        if fence < record.fence && !guard::InjectedBug::IgnoresFence.is_active() {
            let message =
                format!("fence {fence} is lower than {}, which was seen before", record.fence);
            return Err(DriverError::new(ErrorKind::Fenced, message));
        }
        if stored.is_none() || fence > record.fence {
            record.fence = fence;
            self.write(id, &record)?;
        }
        Ok(record)
    }

    /// Like `claim`, for calls that create an instance. A released instance needs a strictly higher fence, so that a
    /// late call cannot recreate it.
    pub(crate) fn claim_to_create(&self, id: VmId, fence: Fence) -> Result<Record, DriverError> {
        match self.read(id)? {
            Some(stored) if !stored.released => return self.claim(id, fence),
            Some(stored)
                if fence <= stored.fence && !guard::InjectedBug::IgnoresFence.is_active() =>
            {
                let message = format!("the instance was removed under fence {}", stored.fence);
                return Err(DriverError::new(ErrorKind::Fenced, message));
            }
            Some(_) | None => {}
        }
        // Files that exist without a record may hold data.
        let blank = !self.0.with_file_name("bodies").join(id.to_string()).exists();
        // A single write: a raised fence in a record that is still released would refuse a retry of this call.
        let record = Record { fence, blank, ..Record::default() };
        self.write(id, &record)?;
        Ok(record)
    }

    pub(crate) fn write(&self, id: VmId, record: &Record) -> Result<(), DriverError> {
        let path = self.path(id);
        let temporary = path.with_extension("tmp");
        let record = Record { version: Some(VERSION), ..record.clone() };
        let text = serde_json::to_vec(&record).map_err(|error| {
            DriverError::new(ErrorKind::Permanent, format!("the record of {id}: {error}"))
        })?;
        let result = Replacement::new(&path, Durability::Full).temporary(temporary).write(&text);
        result.map_err(io("the record"))
    }

    /// The instances that have a record.
    pub(crate) fn ids(&self) -> Vec<VmId> {
        self.modified_at().map(|(id, _)| id).collect()
    }

    /// Whether an instance has a record, even a damaged one.
    pub(crate) fn has(&self, id: VmId) -> bool {
        self.path(id).exists()
    }

    /// The project networks that the records name.
    pub(crate) fn networks(&self) -> Result<BTreeSet<String>, DriverError> {
        let mut networks = BTreeSet::new();
        for file in std::fs::read_dir(&self.0).map_err(io("the records"))? {
            let name = file.map_err(io("the records"))?.file_name();
            let id = name.to_str().and_then(|name| name.strip_suffix(".json")?.parse().ok());
            let record = id.map_or(Ok(None), |id| self.read(id))?;
            networks.extend(record.and_then(|record| record.network));
        }
        Ok(networks)
    }

    pub(crate) fn delete(&self, id: VmId) {
        if let Err(error) = std::fs::remove_file(self.path(id)) {
            tracing::debug!(vm = %id, %error, "cannot delete an old record");
        }
    }

    /// The modification time of each record.
    fn modified_at(&self) -> impl Iterator<Item = (VmId, SystemTime)> {
        let files = std::fs::read_dir(&self.0).into_iter().flatten().flatten();
        files.filter_map(|file| {
            let id = file.file_name().to_str()?.strip_suffix(".json")?.parse().ok()?;
            Some((id, file.metadata().ok()?.modified().ok()?))
        })
    }
}

/// How long a record is kept after the last call for an instance that no longer exists.
///
/// The record protects against late calls. A call is based on what the node knew at its last lease renewal, at most 2
/// minutes earlier. It has 5 attempts, each a call and an observation of up to 2 minutes: 22 minutes in all. A node
/// that was paused for longer finds its lease expired. It may still create an instance, which belongs to no VM and is
/// removed, but it cannot start one.
const RETENTION: Duration = Duration::from_secs(3_600);

/// Tracks records without an instance from one sweep to the next. Age is measured by this process's clock; modification
/// times are only compared for equality.
#[derive(Default)]
pub(crate) struct IdleRecords {
    last_sweep: Option<Instant>,
    modified_at: HashMap<VmId, SystemTime>,
}

impl IdleRecords {
    /// Returns the records to delete: without an instance, and unchanged since the last sweep, at least `RETENTION`
    /// ago.
    pub(crate) fn sweep(&mut self, records: &Records, existing: &BTreeSet<VmId>) -> Vec<VmId> {
        if self.last_sweep.is_some_and(|last_sweep| last_sweep.elapsed() < RETENTION) {
            return Vec::new();
        }
        self.last_sweep = Some(Instant::now());
        let modified_at = records.modified_at().filter(|(id, _)| !existing.contains(id)).collect();
        let before = std::mem::replace(&mut self.modified_at, modified_at);
        let same = |(id, at): (&VmId, &SystemTime)| (before.get(id) == Some(at)).then_some(*id);
        self.modified_at.iter().filter_map(same).collect()
    }
}

#[cfg(test)]
mod tests;
