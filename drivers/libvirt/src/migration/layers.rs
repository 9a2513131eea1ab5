//! Sends the frozen layers of a VM's disks before its guest migrates.
//!
//! ```text
//!                                          source         target
//!  1. the frozen layers go as files        0 ◄─ 4 ◄─ 9    0 ◄─ 4          staged, checked chunk by chunk
//!  2. the target puts them in place        0 ◄─ 4 ◄─ 9    0 ◄─ 4 ◄─ 9     synced; 9 is empty
//!  3. QEMU copies the top with the guest   0 ◄─ 4 ◄─ 9 ══▶ 0 ◄─ 4 ◄─ 9
//! ```
//!
//! Every layer that the guest does not write counts as frozen: side branches, and all of a read-only volume.

use std::{
    fs::{File, Metadata},
    os::unix::fs::{FileExt, MetadataExt},
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::Ordering,
        mpsc::{self, RecvTimeoutError},
    },
    time::Duration,
};

use domain::{disk::Layer, id::VmId, operation::Progress};
use drivers::{DriverError, ErrorKind, OutgoingMigration};
use virt::domain::Domain;

use super::{
    MigrationJob, POLL_INTERVAL,
    mailbox::{Mailbox, TransferState},
    message::{
        CHUNK_BYTES, Call, Chunk, DiskLayout, FrozenLayer, Reply, Request, RequestId, TopLayer,
        ZERO_BLOCK, checksum, transient,
    },
    target_paths::TargetPaths,
};
use crate::{
    disk::{
        self, encryption,
        layer::{self, LayeredDisk},
        qcow2,
        snapshot::top_and_target,
        volume,
    },
    guest::process::Process,
    host::CallContext,
    libvirt::{
        error::io,
        live::{self, AttachedDisk},
    },
    store::{disk::Disk, path::DiskPath},
};

/// How long a transfer may wait for the target, or for a disk, without sending anything.
const STALL_TIMEOUT: Duration = Duration::from_secs(60);

/// The disks to send.
#[derive(Default)]
pub(super) struct LayerTransfer {
    disks: Vec<DiskLayout>,
    /// The frozen layers of all disks, as they were when they were listed.
    files: Vec<(PathBuf, Metadata)>,
}

impl CallContext {
    /// Makes the target's disks ready for the top layers. Returns the size of the frozen layers, bytes.
    pub(super) fn send_layers(
        &self,
        outgoing: &OutgoingMigration,
        domain: &Domain,
        job: &MigrationJob,
    ) -> Result<u64, DriverError> {
        let target = TargetPaths::from_json(&outgoing.target.definition)?;
        let attached = live::disks(domain)?;
        let mailbox = target.mailbox()?.to_owned();
        let Some(transfer) = self.list_layers(&target.local_disks(), &attached)? else {
            return Ok(0);
        };
        let total_bytes = transfer.files.iter().map(|(_, metadata)| metadata.len()).sum();
        let (vm, address, fence) = (outgoing.vm, outgoing.target.address.clone(), target.fence());
        let bandwidth_mib_s = outgoing.policy.bandwidth_mib_s;
        let state = Arc::new(TransferState::new());
        let (shared, (sender, ended)) = (state.clone(), mpsc::channel());
        // A libvirt call cannot be interrupted, so an abort does not wait for this thread.
        let send = move || {
            let mailbox = Mailbox::open(&address, (vm, &mailbox), bandwidth_mib_s, &shared)?;
            transfer.send(fence, &shared, |request, payload| mailbox.call(request, payload))
        };
        std::thread::spawn(move || sender.send(send()));
        let sent = loop {
            let received = ended.recv_timeout(POLL_INTERVAL);
            let confirmed_bytes = state.confirmed_bytes.load(Ordering::Relaxed);
            let remaining_bytes = u64::saturating_sub(total_bytes, confirmed_bytes);
            job.set_progress(Progress { total_bytes, remaining_bytes, ..Progress::default() });
            match (self.check_may_continue(vm, job, &state), received) {
                (Err(error), _) => break Err(error),
                (Ok(()), Ok(sent)) => break sent,
                (Ok(()), Err(RecvTimeoutError::Timeout)) => {}
                (Ok(()), Err(RecvTimeoutError::Disconnected)) => {
                    break Err(transient("the thread that sends the VM's layers has panicked"));
                }
            }
        };
        state.is_cancelled.store(true, Ordering::SeqCst);
        let reused_bytes = sent?;
        tracing::info!(%vm, total_bytes, reused_bytes, "sent the frozen layers");
        Ok(total_bytes)
    }

    fn check_may_continue(
        &self,
        vm: VmId,
        job: &MigrationJob,
        state: &TransferState,
    ) -> Result<(), DriverError> {
        if job.aborted.load(Ordering::SeqCst) {
            return Err(transient("the migration was aborted"));
        }
        // A new start of the guest clears `sending`, and may change the layers.
        let record = self.records.read(vm)?;
        if !record.is_some_and(|it| it.sending && it.process.is_none_or(Process::is_alive)) {
            return Err(transient("the guest ended while its layers were sent"));
        }
        if state.idle_time() > STALL_TIMEOUT {
            return Err(transient(format!(
                "the transfer of the VM's layers made no progress for {} s; check the target host's driver, and \
                 the disks of both hosts",
                STALL_TIMEOUT.as_secs()
            )));
        }
        Ok(())
    }

    /// The attached disks that the driver stores on this host.
    fn attached_local_disks(&self, attached: &[AttachedDisk]) -> Vec<LayeredDisk> {
        let files = attached.iter().map(|disk| &disk.file);
        let files =
            files.filter(|path| !self.files().is_pooled(path)).filter_map(DiskPath::as_path);
        files
            .filter(|file| disk::is_own_disk(file) || volume::is_volume(file))
            .map(|file| Disk::from_first_file(layer::split_path(file).0))
            .collect()
    }

    /// Lists the layers of the disks that the target expects, attached or not. `None` if the empty disks that the
    /// target has created are all that it needs.
    fn list_layers(
        &self,
        expected: &[PathBuf],
        attached: &[AttachedDisk],
    ) -> Result<Option<LayerTransfer>, DriverError> {
        let root = self.files().state_directory();
        let is_expected =
            |disk: &LayeredDisk| expected.iter().any(|first| root.join(first) == disk.first);
        if let Some(disk) = self.attached_local_disks(attached).iter().find(|it| !is_expected(it)) {
            let message = format!(
                "the target host does not expect the disk {}; wait until the VM's disks have finished changing",
                disk.first.display()
            );
            return Err(DriverError::new(ErrorKind::Conflict, message));
        }
        let mut transfer = LayerTransfer::default();
        for first in expected {
            let written = top_and_target(attached, &Disk::from_first_file(root.join(first).into()))
                .filter(|(_, name)| attached.iter().any(|it| it.target == *name && it.is_writable));
            transfer.add(root, first, written.map(|(top, _)| top))?;
        }
        // The target cannot know whether a root disk lacks a backing image, as a clone's may.
        let is_flattened = |disk: &DiskLayout| is_root_disk(&disk.first) && disk.image.is_none();
        let is_needed = !transfer.files.is_empty()
            || expected.iter().any(|first| volume::is_volume(first))
            || transfer.disks.iter().any(is_flattened);
        Ok(is_needed.then_some(transfer))
    }
}

fn is_root_disk(first: &Path) -> bool {
    first.file_stem().is_some_and(|stem| stem == "root")
}

impl LayerTransfer {
    /// Adds the disk at `first` under `root`, if it exists. `top` is the layer that the guest writes.
    pub(super) fn add(
        &mut self,
        root: &Path,
        first: &Path,
        top: Option<Layer>,
    ) -> Result<(), DriverError> {
        let disk = Disk::from_first_file(root.join(first));
        let stack = disk.stack()?;
        if stack.top().is_none() && top.is_none() {
            return Ok(());
        }
        disk.top_file()?;
        let mut frozen = Vec::new();
        for layer in stack.layers().filter(|layer| Some(*layer) != top) {
            let metadata = disk.file(layer).metadata().map_err(io("the VM's disk"))?;
            let (file_bytes, allocated_bytes) = (metadata.len(), metadata.blocks() * 512);
            frozen.push(FrozenLayer { layer, file_bytes, allocated_bytes });
            self.files.push((disk.file(layer), metadata));
        }
        let key = encryption::key_of(&disk.first)?;
        let top = top.map(|layer| {
            let virtual_bytes = qcow2::size_bytes(&File::open(disk.file(layer))?)?;
            Ok(TopLayer { layer, below: stack.below(layer), virtual_bytes, key })
        });
        let top = top.transpose().map_err(io("the VM's disk"))?;
        let image = File::open(&disk.first).and_then(|file| qcow2::backing_file(&file));
        let image = image.map_err(io("the VM's disk"))?;
        let image = image.map(|path| path.file_name().unwrap_or_default().into());
        self.disks.push(DiskLayout { first: first.to_owned(), image, frozen, top });
        Ok(())
    }

    /// Runs one session through `exchange`. Returns how many bytes the target already had.
    pub(super) fn send(
        &self,
        fence: u64,
        state: &TransferState,
        mut exchange: impl FnMut(&Request, &[u8]) -> Result<Reply, DriverError>,
    ) -> Result<u64, DriverError> {
        let session = uuid::Uuid::new_v4().as_u64_pair().1;
        let mut id = RequestId { session, number: 0 };
        let mut call = |call: Call, payload: &[u8]| {
            id.number += 1;
            exchange(&Request { id, fence, call }, payload)
        };
        let Reply::Begun(staged_bytes) = call(Call::Begin(self.disks.clone()), &[])? else {
            return Err(transient("the target host gave an unexpected reply"));
        };
        let (mut buffer, mut reused_bytes) = (vec![0; CHUNK_BYTES], 0);
        for (file, (path, metadata)) in self.files.iter().enumerate() {
            let opened = File::open(path).map_err(io("the VM's disk"))?;
            for offset in (0..metadata.len()).step_by(CHUNK_BYTES) {
                let rest = usize::try_from(metadata.len() - offset).unwrap_or(CHUNK_BYTES);
                let length = rest.min(CHUNK_BYTES);
                let data = &mut buffer[..length];
                opened.read_exact_at(data, offset).map_err(io("the VM's disk"))?;
                let chunk = Chunk { file, offset, length, checksum: checksum(session, data) };
                let end = offset + length as u64;
                let is_staged = staged_bytes.get(file).is_some_and(|staged| *staged >= end);
                if is_staged && call(Call::Compare(chunk), &[])? == Reply::Done {
                    reused_bytes += length as u64;
                } else {
                    let payload = without_trailing_zeros(data);
                    call(Call::Write { chunk, payload_bytes: payload.len() }, payload)?;
                }
                state.confirmed_bytes.fetch_add(length as u64, Ordering::Relaxed);
            }
        }
        self.check_unchanged()?;
        call(Call::Finish, &[])?;
        Ok(reused_bytes)
    }

    /// Fails if a layer was written since it was listed, because its chunks may not belong together.
    fn check_unchanged(&self) -> Result<(), DriverError> {
        let version = |it: &Metadata| (it.ino(), it.len(), it.mtime(), it.mtime_nsec());
        for (path, before) in &self.files {
            if version(&path.metadata().map_err(io("the VM's disk"))?) != version(before) {
                let path = path.display();
                return Err(transient(format!("{path} changed while it was sent; migrate again")));
            }
        }
        Ok(())
    }
}

fn without_trailing_zeros(data: &[u8]) -> &[u8] {
    let mut blocks = data.chunks(ZERO_BLOCK.len());
    let last = blocks.rposition(|block| !ZERO_BLOCK.starts_with(block));
    &data[..last.map_or(0, |last| data.len().min((last + 1) * ZERO_BLOCK.len()))]
}
