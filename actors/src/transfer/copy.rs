//! Sends a VM's image and snapshots, until the target has the newest checkpoint.

mod live;

use std::{ops::Range, pin::pin, sync::Arc, time::Duration};

use cloud::{PeerCluster, PeerError, PeerVm};
use domain::{
    Fence, State,
    disk::{DiskId, Layer},
    envelope::Command,
    id::OperationId,
    operation::Progress,
    remote::{Destination, Offer, Order, RemoteCommand, SnapshotTransfer, SourceReport},
    vm::{Firmware, Vm},
};
use drivers::{Blocks, DriverError, Extent, LaunchSpec, Part, Transfers};
use futures_util::{TryStreamExt, stream};
use raft_store::Store;
use tokio::time::Instant;

use crate::{
    context::{LocalHost, NodeContext},
    files::ImageFiles,
    host::{launch_spec, with_timeout},
};

/// The requests with blocks that are under way at a time, so that a long round trip does not limit the throughput.
const WRITES_MAX: usize = 8;
/// A step returns after this time, so that its caller looks at the state again.
const STEP_TIME: Duration = Duration::from_secs(20);
const REPORT_INTERVAL: Duration = Duration::from_secs(2);

/// The point up to which the target has acknowledged a snapshot's blocks. An interrupted attempt continues there.
#[derive(Default)]
pub(crate) struct Cursor {
    /// The target's fence. It identifies the snapshot, and changes if the target loses what was written.
    fence: Option<Fence>,
    /// The position of the part.
    part: usize,
    offset: u64,
    pub(crate) advanced_at: Option<Instant>,
}

fn local_error(error: DriverError) -> PeerError {
    PeerError::Transient(format!("cannot read the VM's disks: {}", error.message))
}

/// Sends the disks of the VMs on one host.
#[derive(Clone)]
pub(crate) struct Copier {
    store: Store,
    images: Arc<ImageFiles>,
    host: Arc<LocalHost>,
}

/// The sending of one checkpoint, with the snapshots before it.
pub(crate) struct Round<'a> {
    pub(crate) state: &'a State,
    pub(crate) vm: &'a Vm,
    pub(crate) to: &'a Destination,
    pub(crate) peer: &'a PeerCluster,
    pub(crate) checkpoint: Layer,
    /// The operation that shows the progress, and the number of its round.
    pub(crate) operation: Option<(OperationId, u32)>,
}

/// The result of a step that did not fail.
pub(crate) enum CopyState {
    /// It has sent an order or blocks.
    Advanced,
    /// It waits for a host, for this reason. The reason can be empty.
    Waiting(String),
    /// The target has the checkpoint.
    Complete,
}

impl Round<'_> {
    async fn order(&self, order: Order) -> Result<CopyState, PeerError> {
        let vm = (self.vm.id, self.vm.remote_term());
        self.peer.order(vm, &order, false).await.map(|()| CopyState::Advanced)
    }
}

impl Copier {
    pub(crate) fn new(context: &NodeContext, host: &Arc<LocalHost>) -> Copier {
        Copier { store: context.store.clone(), images: context.images.clone(), host: host.clone() }
    }

    /// Takes the next step. `there` is the VM at the target. Cancellation is safe at any point.
    pub(crate) async fn step(
        &self,
        round: &Round<'_>,
        there: Option<PeerVm>,
        cursor: &mut Cursor,
    ) -> Result<CopyState, PeerError> {
        let Round { state, vm, checkpoint, .. } = *round;
        let there = there.filter(|it| it.term == vm.remote_term() && !it.is_active());
        let Some(there) = there else { return self.offer(round).await };
        let row = state.snapshots_of(vm.id).find(|it| it.layer == checkpoint);
        let Some(row) = row.filter(|it| it.taken && there.is_idle) else {
            if there.is_advancing {
                cursor.advanced_at = Some(Instant::now());
            }
            return Ok(CopyState::Waiting(there.message));
        };
        if there.snapshots.contains(&state.snapshot_id(row)) {
            return Ok(CopyState::Complete);
        }
        match state.next_transfer(vm, checkpoint, &there.snapshots) {
            Some(transfer) => self.send_snapshot(round, &there, transfer, cursor).await,
            None => Ok(CopyState::Waiting(String::new())),
        }
    }

    async fn show(&self, round: &Round<'_>, progress: Option<Progress>, message: String) {
        let Some((operation, rounds)) = round.operation else { return };
        let report = SourceReport::Progress(progress.map(|it| Progress { rounds, ..it }), message);
        let command = RemoteCommand::Report { vm: round.vm.id, operation, report };
        crate::remote::propose(&self.store, Command::Remote(command)).await;
    }

    async fn launch(&self, round: &Round<'_>) -> Result<LaunchSpec, PeerError> {
        let launch =
            round.state.instance_of(round.vm.id).and_then(|it| launch_spec(round.state, it));
        let mut launch =
            launch.ok_or_else(|| PeerError::Transient("the VM has no host".to_owned()))?;
        self.images.fetch_all(&self.store, &launch.image).await.map_err(local_error)?;
        launch.image_paths = self.images.paths(&launch.image).unwrap_or_default();
        Ok(launch)
    }

    /// Uploads an image that the target lacks. Otherwise offers the VM.
    async fn offer(&self, round: &Round<'_>) -> Result<CopyState, PeerError> {
        let Round { state, vm, to, peer, .. } = *round;
        let mut names = Vec::new();
        for image in [vm.image].iter().chain(&vm.rebuilt_from).filter_map(|id| state.images.get(id))
        {
            let (name, exists) = peer.image_name(image).await?;
            if !exists {
                self.images.fetch_all(&self.store, image).await.map_err(local_error)?;
                self.show(round, None, format!("uploading image {name}")).await;
                let paths = self.images.paths(image).unwrap_or_default();
                let path_of = |file| paths.get(&file).cloned().unwrap_or_default();
                return peer
                    .upload_image(image, &name, path_of)
                    .await
                    .map(|()| CopyState::Advanced);
            }
            names.push(name);
        }
        let mut names = names.into_iter();
        let base =
            names.next().ok_or_else(|| PeerError::Transient("the VM has no image".to_owned()))?;
        let offer = Offer { rebuilt_from: names.next(), ..state.offer(vm, to, base) };
        round.order(Order::Offer(Box::new(offer))).await
    }

    async fn send_snapshot(
        &self,
        round: &Round<'_>,
        there: &PeerVm,
        transfer: SnapshotTransfer,
        cursor: &mut Cursor,
    ) -> Result<CopyState, PeerError> {
        let Some((_, fence)) = there.receiving.filter(|(id, _)| *id == transfer.snapshot.id) else {
            return round.order(transfer.begin()).await;
        };
        let SnapshotTransfer { snapshot, layer, overwrites, disks, .. } = transfer;
        if cursor.fence.replace(fence) != Some(fence) {
            (cursor.part, cursor.offset) = (0, 0);
        }
        let launch = self.launch(round).await?;
        // Without a firmware disk, the host has only the present state.
        let has_state = layer == round.checkpoint || launch.spec.has_firmware_disk();
        let firmware =
            [(Part::Nvram, launch.spec.firmware != Firmware::Bios), (Part::Tpm, launch.spec.tpm)];
        let firmware = firmware.into_iter().filter(|(_, exists)| *exists && has_state);
        let disks =
            disks.into_iter().map(|(disk, since)| (Part::Disk(disk), since.unwrap_or_default()));
        let parts: Vec<_> = disks.chain(firmware.map(|(part, _)| (part, Layer::FIRST))).collect();
        let sizes: Vec<u64> = parts.iter().map(|(part, _)| size_bytes(&launch, *part)).collect();

        let driver = self.host.driver.transfers().map_err(local_error)?;
        let (mut reported_at, begun) = (None, Instant::now());
        while let Some(&(part, since)) = parts.get(cursor.part) {
            let is_overwritten = overwrites && matches!(part, Part::Disk(_));
            let layers = (if is_overwritten { layer } else { since }, layer);
            let zeros_until = is_overwritten.then_some(sizes[cursor.part]);
            let sender =
                PartSender { round, driver, launch: &launch, part, layers, fence, zeros_until };
            let mut offsets = pin!(sender.send_from(cursor.offset));
            while let Some(offset) = offsets.try_next().await? {
                (cursor.offset, cursor.advanced_at) = (offset, Some(Instant::now()));
                if reported_at.is_none_or(|at: Instant| at.elapsed() > REPORT_INTERVAL) {
                    let rest: u64 = sizes[cursor.part..].iter().sum();
                    let progress = Progress {
                        total_bytes: sizes.iter().sum(),
                        remaining_bytes: rest.saturating_sub(offset),
                        ..Progress::default()
                    };
                    let message = format!("sending snapshot {}", snapshot.name);
                    self.show(round, Some(progress), message).await;
                    reported_at = Some(Instant::now());
                }
                if begun.elapsed() > STEP_TIME {
                    return Ok(CopyState::Advanced);
                }
            }
            round.peer.write((round.vm.id, fence), part, Blocks::default()).await?;
            (cursor.part, cursor.offset) = (cursor.part + 1, 0);
        }
        round.order(Order::Commit { snapshot: snapshot.id, fence }).await
    }
}

/// The size of a part, rounded up to MiB.
fn size_bytes(launch: &LaunchSpec, part: Part) -> u64 {
    let mib = match part {
        Part::Disk(DiskId::Root) => Some(launch.spec.root_disk_mib.max(launch.image.disk_mib)),
        Part::Disk(DiskId::Data(at)) => {
            launch.spec.disks.get(usize::from(at)).map(|it| it.size_mib)
        }
        Part::Disk(DiskId::Volume(id)) => {
            launch.disks.volumes.iter().find(|it| it.volume == id).map(|it| it.size_mib)
        }
        Part::Nvram | Part::Tpm => None,
    };
    u64::from(mib.unwrap_or(0)) << 20
}

/// Adds extents of zeros, so that these ascending extents cover the whole range.
fn with_zeros(extents: &[Extent], range: Range<u64>) -> Vec<Extent> {
    const LENGTH_MAX: u32 = 1 << 30;
    let (mut all, mut offset) = (Vec::new(), range.start);
    for next in extents.iter().map(Some).chain([None]) {
        let end = next.map_or(range.end, |it| it.offset);
        while offset < end {
            let length = u32::try_from(end - offset).unwrap_or(LENGTH_MAX).min(LENGTH_MAX);
            all.push(Extent { offset, length, is_zero: true });
            offset += u64::from(length);
        }
        all.extend(next);
        offset = end + next.map_or(0, |it| u64::from(it.length));
    }
    all
}

#[derive(Clone, Copy)]
struct PartSender<'a> {
    round: &'a Round<'a>,
    driver: &'a dyn Transfers,
    launch: &'a LaunchSpec,
    part: Part,
    layers: (Layer, Layer),
    fence: Fence,
    /// The part's size, if the target's old content must be zeroed wherever there is no data.
    zeros_until: Option<u64>,
}

impl<'a> PartSender<'a> {
    /// Sends the blocks from `offset` on. Yields each offset below which all are written.
    fn send_from(self, offset: u64) -> stream::BoxStream<'a, Result<u64, PeerError>> {
        let read = stream::try_unfold(Some(offset), move |offset| self.read(offset));
        Box::pin(
            read.map_ok(move |(offset, blocks)| self.write(offset, blocks))
                .try_buffered(WRITES_MAX),
        )
    }

    /// Returns the blocks at `offset` with that offset, and the next offset. Keeps to the bandwidth limit.
    async fn read(
        self,
        offset: Option<u64>,
    ) -> Result<Option<((u64, Blocks), Option<u64>)>, PeerError> {
        let (Some(offset), begun) = (offset, Instant::now()) else { return Ok(None) };
        let read = self.driver.read_blocks(self.launch, self.part, self.layers, offset);
        let mut blocks = with_timeout(read).await.map_err(local_error)?;
        if let Some(size) = self.zeros_until {
            blocks.extents = with_zeros(&blocks.extents, offset..blocks.next.unwrap_or(size));
        }
        let time = super::time_for(blocks.data.len() as u64, self.round.to.bandwidth_mib_s);
        tokio::time::sleep_until(begun + time).await;
        let next = blocks.next;
        Ok(Some(((offset, blocks), next)))
    }

    async fn write(self, offset: u64, blocks: Blocks) -> Result<u64, PeerError> {
        // Earlier writes may still be under way, so none of these is the last.
        let end = blocks.next.unwrap_or(offset);
        if !blocks.extents.is_empty() {
            let blocks = Blocks { next: Some(end), ..blocks };
            self.round.peer.write((self.round.vm.id, self.fence), self.part, blocks).await?;
        }
        Ok(end)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn zeros_fill_every_gap() {
        const GIB: u64 = 1 << 30;
        let extent = |(offset, length, is_zero): (u64, u64, bool)| Extent {
            offset,
            length: length.try_into().unwrap(),
            is_zero,
        };
        let check = |data: &[_], range, expected: &[_]| {
            let [data, expected] =
                [data, expected].map(|it| Vec::from_iter(it.iter().copied().map(extent)));
            assert_eq!(with_zeros(&data, range), expected);
        };
        check(&[(4, 2, false)], 4..6, &[(4, 2, false)]);
        check(&[(4, 2, false)], 1..9, &[(1, 3, true), (4, 2, false), (6, 3, true)]);
        check(&[], 0..GIB + 5, &[(0, GIB, true), (GIB, 5, true)]);
        check(&[], 8..8, &[]);
    }
}
