//! Copies disks for replicas, standbys, and migrations to other clusters and clouds. It sends the differences between two
//! frozen states of a VM's disks, and stores those that others send.
//!
//! A replica is a directory of ordinary layers, `replicas/VM.NUMBER`, so one rename makes it the VM's disks. Its volumes
//! are numbered copies among the host's volumes. Only the guest's data travels. The receiver writes all qcow2 metadata
//! itself.

mod blocks;
mod differences;
mod message;
mod orphans;
mod promote;
mod receive;
mod replay;
mod send;
mod stream;
#[cfg(test)]
mod tests;

pub(crate) use receive::PROGRESS_FILE;

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use async_trait::async_trait;
use bytes::Bytes;
use domain::{
    disk::{AttachedVolume, Layer},
    id::{VmId, VolumeId},
    image::FileKind,
    replica::Transfer,
};
use drivers::{
    Blocks, DriverError, ErrorKind, LaunchSpec, Part, ReleaseRequest, Transfers,
    pool::volume_directory, stream::Source,
};
use parking_lot::Mutex;

pub(crate) use receive::write_durably;

use crate::{
    calls::CallKind,
    context::{Disks, HostFiles},
    disk::{
        self,
        disk_space::file_system_space,
        in_use::is_shared_with_clone,
        layer::{LayeredDisk, missing_layer},
        reconcile::sync,
        volume,
    },
    guest::firmware::nvram_name,
    host::{CallContext, LibvirtHost},
    instance_locks::InstanceLocks,
    libvirt::error::io,
    store::{self, export},
};
use blocks::OpenDisk;
use differences::Differences;
use receive::{Receiver, Writer};
use send::States;

/// No update begins while this many layers of a disk wait for a merge. Each update cancels the running merge.
const UNMERGED_MAX: usize = 12;
/// No update begins with a chain this long. The rest of the limit is left for snapshots.
const CHAIN_MAX: usize = 28;
/// Replicas leave 5 % of the file system to the host's guests, or this much if that is less.
const RESERVED_MIB_MAX: u64 = 10 << 10;
/// The files of an abandoned transfer are closed after this time. It is longer than a call to the other driver.
const IDLE_TIMEOUT: Duration = Duration::from_millis(domain::limit::DRIVER_CALL_MS_MAX + 30_000);

/// A disk that another cluster writes is closed after this time. Its guest cannot start before.
const DISK_IDLE_TIMEOUT: Duration = Duration::from_secs(5);

/// A VM, and whether the transfer is a rescue.
type TransferKey = (VmId, bool);
/// Two open states of a disk.
type Sender = (States, Differences);
/// A VM, one of its volumes or its own disks, and the number of their replica.
type ReplicaKey = (VmId, Option<VolumeId>, u64);

/// Files that stay open between the calls of a transfer. The processes that have them open hold off merges.
#[derive(Default)]
pub(crate) struct OpenTransfers {
    senders: Mutex<BTreeMap<TransferKey, (Instant, Sender)>>,
    writers: Mutex<BTreeMap<TransferKey, (Instant, Writer)>>,
    /// The disks to which another cluster writes.
    disks: Mutex<BTreeMap<VmId, (Instant, OpenDisk)>>,
    /// The replicas that were removed or promoted. A delayed call must not create them again.
    ended: Mutex<BTreeMap<ReplicaKey, (Instant, ())>>,
    /// Serialises the changes to each VM's replicas. Taken after the instance's lock.
    locks: InstanceLocks,
    /// Held by each end of a live migration between clusters.
    streams: InstanceLocks,
}

impl OpenTransfers {
    pub(crate) fn close_idle(&self) {
        fn close<K, T>(open: &Mutex<BTreeMap<K, (Instant, T)>>, timeout: Duration)
        where
            K: Ord + Send + 'static,
            T: Send + 'static,
        {
            for idle in open.lock().extract_if(.., |_, (used, _)| used.elapsed() > timeout) {
                tokio::task::spawn_blocking(|| drop(idle));
            }
        }
        close(&self.senders, IDLE_TIMEOUT);
        close(&self.writers, IDLE_TIMEOUT);
        close(&self.ended, IDLE_TIMEOUT);
        close(&self.disks, DISK_IDLE_TIMEOUT);
    }

    pub(crate) fn is_streaming(&self, vm: VmId) -> bool {
        self.streams.try_take(vm).is_none()
    }

    /// Closes the VM's incoming file, and refuses further chunks for this replica.
    fn end(&self, key: ReplicaKey) {
        drop(self.take_writer((key.0, false)));
        self.ended.lock().insert(key, (Instant::now(), ()));
    }

    fn take_writer(&self, key: TransferKey) -> Option<Writer> {
        self.writers.lock().remove(&key).map(|(_, writer)| writer)
    }
}

/// Makes glibc keep freed buffers of a chunk's size. Otherwise each one comes from the kernel page by page, which takes
/// a fifth of the driver's time in a transfer.
#[allow(unsafe_code, reason = "rustix does not wrap this call")]
pub(crate) fn reuse_buffers() {
    // Each arena keeps its own free memory.
    #[cfg(target_env = "gnu")]
    for (option, value) in [
        (libc::M_MMAP_THRESHOLD, 8 << 20),
        (libc::M_TRIM_THRESHOLD, 64 << 20),
        (libc::M_ARENA_MAX, 1),
    ] {
        // SAFETY: the call takes plain numbers, and locks the allocator.
        unsafe { libc::mallopt(option, value) };
    }
}

fn attachment(launch: &LaunchSpec, id: VolumeId) -> Result<&AttachedVolume, DriverError> {
    let found = launch.disks.volumes.iter().find(|it| it.volume == id);
    found.ok_or_else(|| missing(launch, Part::Disk(domain::disk::DiskId::Volume(id))))
}

/// The disks of a transfer in a directory: one volume, or the VM's own.
fn disks_in(
    launch: &LaunchSpec,
    volume: Option<VolumeId>,
    directory: &Path,
) -> Result<Vec<LayeredDisk>, DriverError> {
    let Some(id) = volume else { return Ok(disk::own_disks(launch, directory)) };
    let AttachedVolume { since, earlier_layers: earlier, .. } = attachment(launch, id)?.clone();
    Ok(vec![LayeredDisk { since, earlier, ..volume::disk_in(directory) }])
}

/// The image's disk, if it backs the disk at this position.
fn image_of(
    launch: &LaunchSpec,
    position: usize,
) -> Result<Option<(&Path, FileKind)>, DriverError> {
    let image = launch.image_file(&[FileKind::Qcow2, FileKind::Raw]).map_err(retry_if_missing)?;
    Ok(image.filter(|_| position == 0))
}

/// The file name of the UEFI variables, if they come with this transfer.
fn firmware_name(launch: &LaunchSpec, transfer: Transfer) -> Option<&'static str> {
    nvram_name(launch.spec.firmware).filter(|_| has_firmware(transfer))
}

const fn has_firmware(transfer: Transfer) -> bool {
    transfer.replica.is_some() && transfer.volume.is_none()
}

/// In a transfer, `NotFound` is reserved for missing layers.
fn retry_if_missing(error: DriverError) -> DriverError {
    let kind = if error.kind == ErrorKind::NotFound { ErrorKind::Conflict } else { error.kind };
    DriverError { kind, ..error }
}

/// Like `ensure_free_space`, for the file system of a disk. Ceph's space is reported with its pool.
fn ensure_space_for((name, _): &store::Source) -> Result<(), DriverError> {
    let file = disk::encryption::file_in(name);
    file.as_deref().and_then(Path::parent).map_or(Ok(()), ensure_free_space)
}

fn ensure_free_space(directory: &Path) -> Result<(), DriverError> {
    let space = file_system_space(directory)?;
    if space.free_mib < (space.size_mib / 20).min(RESERVED_MIB_MAX) {
        let message = "the disk is nearly full; free some space";
        return Err(DriverError::new(ErrorKind::Capacity, message));
    }
    Ok(())
}

fn missing(launch: &LaunchSpec, part: Part) -> DriverError {
    DriverError::new(ErrorKind::Permanent, format!("VM {} has no {part}", launch.name))
}

#[async_trait]
impl Transfers for LibvirtHost {
    async fn check_layers(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        self.with_disks(launch, |ctx, launch| ctx.disks().check_layers(launch)).await
    }

    async fn read_changes(
        &self,
        launch: &LaunchSpec,
        transfer: Transfer,
        cursor: Vec<u8>,
    ) -> Result<Bytes, DriverError> {
        self.read_chunk(launch.clone(), transfer, message::decode(&cursor)?.0)
            .await
            .map(Bytes::from)
    }

    async fn write_changes(
        &self,
        launch: &LaunchSpec,
        transfer: Transfer,
        chunk: Bytes,
    ) -> Result<Option<Vec<u8>>, DriverError> {
        let locks =
            if transfer.replica.is_some() { &self.host.transfers.locks } else { &self.host.locks };
        let (held, launch) = (locks.take(launch.vm).await, launch.clone());
        let write = move |ctx: &CallContext| ctx.write_changes(&launch, transfer, &chunk);
        self.call(CallKind::Transfer, Some(held), write).await
    }

    async fn read_blocks(
        &self,
        launch: &LaunchSpec,
        part: Part,
        layers: (Layer, Layer),
        offset: u64,
    ) -> Result<Blocks, DriverError> {
        self.read_part(launch.clone(), part, layers, offset).await
    }

    async fn write_blocks(
        &self,
        launch: &LaunchSpec,
        part: Part,
        blocks: Blocks,
    ) -> Result<(), DriverError> {
        self.write_part_durably(launch.clone(), part, blocks).await
    }

    async fn open_stream(
        &self,
        launch: &LaunchSpec,
        source: Option<Source>,
    ) -> Result<PathBuf, DriverError> {
        stream::open(self.clone(), launch.clone(), source)
    }

    async fn remove_replica(&self, vm: VmId, number: u64) -> Result<(), DriverError> {
        let held = self.host.transfers.locks.take(vm).await;
        let remove = move |ctx: &CallContext| {
            ctx.transfers.end((vm, None, number));
            let directory = ctx.files().replica_directory(vm, number);
            match std::fs::remove_dir_all(&directory) {
                Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(()),
                Err(error) => Err(io("the replica")(error)),
                // The state forgets the replica, so it must not come back after a power loss.
                Ok(()) => directory.parent().map_or(Ok(()), sync),
            }
        };
        self.call(CallKind::Transfer, Some(held), remove).await
    }

    async fn release_volume(
        &self,
        request: &ReleaseRequest,
        copy: (VolumeId, u64),
        keep: bool,
    ) -> Result<(), DriverError> {
        let (held, request) = (self.host.transfers.locks.take(request.vm).await, request.clone());
        let release = move |ctx: &CallContext| ctx.release_volume(&request, copy, keep);
        self.call(CallKind::Transfer, Some(held), release).await
    }
}

impl HostFiles<'_> {
    fn replica_directory(&self, vm: VmId, number: u64) -> PathBuf {
        self.state_directory().join("replicas").join(format!("{vm}.{number}"))
    }
}

impl Disks<'_> {
    fn check_layers(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        let mut disks = self.stores.own_disks(launch)?;
        for volume in launch.disks.volumes.iter().filter(|it| !it.read_only) {
            disks.push(self.stores.volume(launch, volume)?);
        }
        for disk in disks {
            self.stores.written(&disk)?;
            let Some(disk) = disk.layered() else { continue };
            let stack = disk.stack()?;
            let is_shared = |layer| is_shared_with_clone(&disk.file(layer));
            let kept = disk.kept_layers(&launch.disks.kept_layers);
            let message = if stack.cleanup_steps(&kept, is_shared).len() >= UNMERGED_MAX {
                let cause = crate::background::merging(launch.vm).problem().map_or_else(
                    || "waits while a backup reads them or the guest is paused".to_owned(),
                    |error| format!("fails: {error}"),
                );
                format!("the VM's layers must be merged first, which {cause}")
            } else if stack.chain(stack.top().unwrap_or_default()).count() >= CHAIN_MAX {
                "the VM's disks have too many layers; delete snapshots".to_owned()
            } else {
                continue;
            };
            return Err(DriverError::new(ErrorKind::Transient, message));
        }
        Ok(())
    }
}

impl CallContext {
    /// Checks that the VM's current disks are on this host and stay, and cancels their merges.
    fn settle_for_transfer(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        let record = self.records.read(launch.vm)?.filter(|it| !(it.sending || it.receiving));
        let migrating = || DriverError::new(ErrorKind::Conflict, "the VM is being migrated");
        let mut record = record.ok_or_else(migrating)?;
        self.settle_disks(launch, &mut record).map(drop).map_err(retry_if_missing)
    }

    fn write_changes(
        &self,
        launch: &LaunchSpec,
        transfer: Transfer,
        chunk: &[u8],
    ) -> Result<Option<Vec<u8>>, DriverError> {
        let key = (launch.vm, transfer.replica.is_none());
        if let Some(number) = transfer.replica
            && self.transfers.ended.lock().contains_key(&(launch.vm, transfer.volume, number))
        {
            return Err(DriverError::new(ErrorKind::Fenced, "the replica was removed or promoted"));
        }
        let writer = self.transfers.take_writer(key);
        ensure_free_space(&self.instances_dir)?;
        if transfer.replica.is_none() {
            self.settle_for_transfer(launch)?;
        }
        let directory = match (transfer.replica, transfer.volume) {
            (Some(number), None) => self.files().replica_directory(launch.vm, number),
            (Some(copy), Some(id)) => volume_directory(self.files().state_directory(), id, copy),
            (None, None) => self.stores().disk_directory(launch)?.require_path()?.to_owned(),
            (None, Some(id)) => self
                .stores()
                .files_directory(&attachment(launch, id)?.files())?
                .require_path()?
                .to_owned(),
        };
        let (sockets, orphans) =
            (self.files().socket_directory(), self.files().orphans_directory());
        let mut receiver = Receiver { launch, transfer, directory, sockets, orphans, writer };
        let cursor = receiver.receive(chunk)?;
        if let Some(writer) = receiver.writer {
            self.transfers.writers.lock().insert(key, (Instant::now(), writer));
        }
        cursor.map(|cursor| message::encode(&cursor, &[])).transpose()
    }
}
