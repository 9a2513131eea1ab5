//! The durable record of each instance: above all the highest fence seen. It outlives the instance for a while, so
//! that a call that was under way for long cannot bring a released instance back.

use std::{
    collections::{BTreeSet, HashMap},
    fs::File,
    io::Write,
    path::{Path, PathBuf},
    time::{Duration, Instant, SystemTime},
};

use domain::{Fence, disk::Layer, id::VmId, instance::Ended};
use drivers::{DriverError, ErrorKind};
use serde::{Deserialize, Serialize};

use crate::{
    disk::{layer::Disk, mirror::Crossing, repair::Repair},
    guest::process::Process,
    libvirt::error::io,
};

/// The newest version of records that this driver knows. The first release denies fields that it does not know, so
/// a record says its version only when it has such a field:
///
/// | version | new |
/// |---|---|
/// | 1, absent | what the first release has |
/// | 2 | `blank`, `network`, `changes`, `frozen`, `stacks`, `held`, `foreign` |
/// | 3 | `Held::Repair` |
const VERSION: u32 = 3;

/// What must be known of an instance whatever libvirt remembers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Record {
    /// Set when it is written.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) version: Option<u32>,
    pub(crate) fence: Fence,
    /// The generation of the spec it was started with.
    pub(crate) generation: Option<u32>,
    pub(crate) starts: u32,
    pub(crate) reboots: u32,
    /// How it ended, where libvirt would say it otherwise or forget it.
    pub(crate) ended: Option<Ended>,
    pub(crate) released: bool,
    /// Its disks were made under this record, and it was not started since: nobody has written to them.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) blank: bool,
    /// Nothing is ours yet: a domain of its id is somebody else's, who may have it adopted.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) foreign: bool,
    /// It was made to receive a guest, which has not been let go on yet.
    pub(crate) receiving: bool,
    /// Its guest is being sent away, or was.
    pub(crate) sending: bool,
    /// What is sent are the disks of an instance at rest: its QEMU was started for that, and never executes.
    pub(crate) at_rest: bool,
    /// What executes the guest, or did.
    pub(crate) process: Option<Process>,
    /// The network of its project's own that it has.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) network: Option<String>,
    /// How many of the changes of its disks and cards are done.
    #[serde(skip_serializing_if = "is_none")]
    pub(crate) changes: u32,
    /// The newest layer that began with the guest's file systems frozen.
    #[serde(skip_serializing_if = "is_first")]
    pub(crate) frozen: Layer,
    /// Its disks, while any of them has layers that may be merged.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) stacks: Option<Stacks>,
    /// How we hold its guest for a moment. Written before, and gone after: whoever finds it lets the guest go.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) held: Option<Held>,
}

/// Disks, and what is to stay of them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Stacks {
    /// The layers with which snapshots begin.
    pub(crate) kept: Vec<Layer>,
    pub(crate) disks: Vec<Disk>,
}

/// How a guest is held.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) enum Held {
    /// Its file systems are frozen.
    Frozen,
    /// It stands still until this file is gone, which it does not write any more, or writes again.
    Still(PathBuf),
    /// It stands still until it is certain whether it writes to the copy of a disk.
    Crossing(Crossing),
    /// It is paused until QEMU writes its newest layers again.
    Repair(Repair),
}

impl Held {
    /// Whether the guest stands still, which nobody has asked for.
    pub(crate) const fn is_still(&self) -> bool {
        match self {
            Held::Still(_) => true,
            Held::Crossing(crossing) => crossing.goes_on(),
            Held::Repair(repair) => repair.resumes,
            Held::Frozen => false,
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
            Ok(bytes) => Record::parse(&bytes).map(Some).map_err(|why| {
                // Without the fence nobody may act on the instance: better no call than a stale one.
                DriverError::new(ErrorKind::Permanent, format!("the record of {id} {why}"))
            }),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(io("the record")(error)),
        }
    }

    /// Checks the fence and raises it, on the disk, before anything is done under it.
    pub(crate) fn claim(&self, id: VmId, fence: Fence) -> Result<Record, DriverError> {
        let known = self.read(id)?;
        let mut record = known.clone().unwrap_or_default();
        if fence < record.fence && !guard::InjectedBug::IgnoresFence.is_active() {
            let message =
                format!("fence {fence} is lower than {}, which was seen before", record.fence);
            return Err(DriverError::new(ErrorKind::Fenced, message));
        }
        if known.is_none() || fence > record.fence {
            record.fence = fence;
            self.write(id, &record)?;
        }
        Ok(record)
    }

    /// The same for calls that make something: a late one must not bring back what was released
    /// under its own fence.
    pub(crate) fn claim_to_make(&self, id: VmId, fence: Fence) -> Result<Record, DriverError> {
        match self.read(id)? {
            Some(known) if !known.released => return self.claim(id, fence),
            Some(known)
                if fence <= known.fence && !guard::InjectedBug::IgnoresFence.is_active() =>
            {
                let message = format!("the instance was removed under fence {}", known.fence);
                return Err(DriverError::new(ErrorKind::Fenced, message));
            }
            Some(_) | None => {}
        }
        // Files of which nothing was written down are not ours to judge.
        let blank = !self.0.with_file_name("bodies").join(id.to_string()).exists();
        // One write: a fence that was raised beside the old end would refuse its own call.
        let record = Record { fence, blank, ..Record::default() };
        self.write(id, &record)?;
        Ok(record)
    }

    pub(crate) fn write(&self, id: VmId, record: &Record) -> Result<(), DriverError> {
        let path = self.path(id);
        let temporary = path.with_extension("tmp");
        let is_new = record.blank
            || record.foreign
            || record.network.is_some()
            || record.changes > 0
            || record.frozen > Layer::FIRST
            || record.stacks.is_some()
            || record.held.is_some();
        let is_repair = matches!(record.held, Some(Held::Repair(_)));
        let version = if is_repair { 3 } else { 2 };
        let record = Record { version: is_new.then_some(version), ..record.clone() };
        let text = serde_json::to_vec(&record).map_err(|error| {
            DriverError::new(ErrorKind::Permanent, format!("the record of {id}: {error}"))
        })?;
        let written = File::create(&temporary)
            .and_then(|mut file| {
                file.write_all(&text)?;
                file.sync_data()
            })
            .and_then(|()| std::fs::rename(&temporary, &path))
            .and_then(|()| File::open(&self.0)?.sync_all());
        written.map_err(io("the record"))
    }

    /// The instances that have one.
    pub(crate) fn ids(&self) -> Vec<VmId> {
        self.written().map(|(id, _)| id).collect()
    }

    /// Whether there is one, be it damaged: then the instance is ours.
    pub(crate) fn has(&self, id: VmId) -> bool {
        self.path(id).exists()
    }

    /// The networks that any of them has.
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

    pub(crate) fn forget(&self, id: VmId) {
        if let Err(error) = std::fs::remove_file(self.path(id)) {
            tracing::debug!(vm = %id, %error, "an old record is left");
        }
    }

    /// When each was written.
    fn written(&self) -> impl Iterator<Item = (VmId, SystemTime)> {
        let files = std::fs::read_dir(&self.0).into_iter().flatten().flatten();
        files.filter_map(|file| {
            let id = file.file_name().to_str()?.strip_suffix(".json")?.parse().ok()?;
            Some((id, file.metadata().ok()?.modified().ok()?))
        })
    }
}

/// How long a record is kept after the last call for an instance of which nothing is left.
///
/// It is there for late calls. The longest begins with what the node knew when its host's lease was renewed for
/// the last time, which is two minutes ago at most, and is five attempts, each of a call and a look that may take two
/// minutes: 22 minutes in all. What a node does that was paused for longer finds its lease over: it may make an
/// instance, which then belongs to no VM and is removed, but starts none.
const KEPT: Duration = Duration::from_secs(3_600);

/// Records of which nothing else is left, as they were at the last round. Only the time of this process
/// counts; of the files' times only that they are the same.
#[derive(Default)]
pub(crate) struct Idle {
    since: Option<Instant>,
    written: HashMap<VmId, SystemTime>,
}

impl Idle {
    /// Those that can be forgotten: neither there, nor written since the last round, which was long enough ago.
    pub(crate) fn round(&mut self, records: &Records, there: &BTreeSet<VmId>) -> Vec<VmId> {
        if self.since.is_some_and(|since| since.elapsed() < KEPT) {
            return Vec::new();
        }
        self.since = Some(Instant::now());
        let written = records.written().filter(|(id, _)| !there.contains(id)).collect();
        let before = std::mem::replace(&mut self.written, written);
        let same = |(id, at): (&VmId, &SystemTime)| (before.get(id) == Some(at)).then_some(*id);
        self.written.iter().filter_map(same).collect()
    }
}

#[cfg(test)]
mod tests;
