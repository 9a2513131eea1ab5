//! Reads differences for all kinds of transfers, and wraps them in the chunks of replicas.

use std::{collections::BTreeMap, path::Path, time::Instant};

use domain::{
    disk::{DiskId, Layer},
    replica::Transfer,
};
use drivers::{DriverError, LaunchSpec};

use super::{
    differences::{Differences, Range},
    firmware_name, has_firmware, image_of,
    message::{self, Chunk, Cursor},
    orphans::replace_with_digests,
};
use crate::{
    calls::CallKind,
    disk,
    host::{CallContext, LibvirtHost},
    store::{DiskStore, Since, State, disk::Disk},
};

/// A replica's chunk ends once it has this much data.
pub(super) const CHUNK_BYTES: usize = 2 << 20;

/// The VM's own disks, in the order in which a [`Cursor`] counts them.
fn own_disk_ids(launch: &LaunchSpec) -> impl Iterator<Item = DiskId> {
    let root = disk::has_root_disk(launch).then_some(DiskId::Root);
    root.into_iter().chain((0..=u8::MAX).take(launch.spec.disks.len()).map(DiskId::Data))
}

/// The disks of a transfer, in the same order.
fn disk_ids(launch: &LaunchSpec, transfer: Transfer) -> Vec<DiskId> {
    transfer.volume.map_or_else(|| own_disk_ids(launch).collect(), |id| vec![DiskId::Volume(id)])
}

/// The two states of a disk that are compared.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct States {
    pub(super) disk: DiskId,
    pub(super) old: Since,
    pub(super) new: New,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum New {
    /// The content below this layer.
    Below(Layer),
    /// The top layer of the orphaned disks that this transfer rescues.
    Orphan(Transfer),
}

/// The content below a layer. Below the first one is the image.
pub(super) fn below(layer: Layer) -> Since {
    if layer == Layer::FIRST { Since::Image } else { Since::Below(layer) }
}

impl States {
    pub(super) fn for_replica(transfer: Transfer, disk: DiskId) -> States {
        let new = transfer.replica.map_or(New::Orphan(transfer), |_| New::Below(transfer.until));
        States { disk, old: below(transfer.since), new }
    }

    pub(super) fn open(
        self,
        launch: &LaunchSpec,
        (store, disk): (&dyn DiskStore, &Disk),
        sockets: &Path,
    ) -> Result<Differences, DriverError> {
        let state = match self.new {
            New::Below(layer) => State::Below(layer),
            New::Orphan(_) => State::Written,
        };
        let image = image_of(launch, usize::from(self.disk != DiskId::Root))?;
        Differences::open(store, disk, (self.old, state), image, sockets)
    }
}

impl LibvirtHost {
    /// Returns the range from `offset` on. The files stay open for the next call, until the disk's end is reached.
    pub(super) async fn read_differences(
        &self,
        launch: LaunchSpec,
        states: States,
        offset: u64,
        data_bytes: usize,
    ) -> Result<Range, DriverError> {
        let key @ (vm, _) = (launch.vm, matches!(states.new, New::Orphan(_)));
        let open = self.host.transfers.senders.lock().remove(&key);
        let mut differences = match open {
            Some((_, (open_states, open))) if open_states == states => open,
            stale => {
                let open = move |ctx: &CallContext, launch: &LaunchSpec| {
                    drop(stale);
                    ctx.open_differences(launch, states)
                };
                self.with_disks(&launch, open).await?
            }
        };
        let read = move |ctx: &CallContext| {
            let range = differences.read(offset, data_bytes)?;
            if range.end < range.size {
                ctx.transfers.senders.lock().insert(key, (Instant::now(), (states, differences)));
            } else {
                drop(differences);
                ctx.background.add(vm);
            }
            Ok(range)
        };
        self.call(CallKind::Transfer, None, read).await
    }

    /// Returns the chunk that a replica's receiver asks for.
    pub(super) async fn read_chunk(
        &self,
        launch: LaunchSpec,
        transfer: Transfer,
        cursor: Cursor,
    ) -> Result<Vec<u8>, DriverError> {
        let Some(disk) = disk_ids(&launch, transfer).get(cursor.disk).copied() else {
            let read =
                move |ctx: &CallContext, launch: &_| ctx.read_firmware(launch, transfer, &cursor);
            return self.with_disks(&launch, read).await;
        };
        let states = States::for_replica(transfer, disk);
        chunk(
            self.read_differences(launch, states, cursor.offset, CHUNK_BYTES).await?,
            transfer,
            &cursor,
        )
    }
}

impl CallContext {
    /// Runs under the instance's lock, so that no merge begins before the files are open.
    fn open_differences(
        &self,
        launch: &LaunchSpec,
        states: States,
    ) -> Result<Differences, DriverError> {
        let find =
            |disks: Vec<Disk>| own_disk_ids(launch).zip(disks).find(|it| it.0 == states.disk);
        let disk = if let New::Orphan(transfer) = states.new {
            self.merges().stop_merging(launch.vm)?;
            let mut disks =
                disk_ids(launch, transfer).into_iter().zip(self.disks_to_rescue(launch, transfer)?);
            disks.find(|(id, _)| *id == states.disk).map(|(id, disk)| (id, disk.to_disk()))
        } else {
            self.settle_for_transfer(launch)?;
            // Only a volume has to wait for its pool.
            match find(self.stores().own_disks(launch)?) {
                None => self.stores().disks_by_id(launch)?.remove_entry(&states.disk),
                own => own,
            }
        };
        let (_, disk) =
            disk.ok_or_else(|| super::missing(launch, drivers::Part::Disk(states.disk)))?;
        states.open(
            launch,
            (&*self.stores().store(&disk)?, &disk),
            &self.files().socket_directory(),
        )
    }

    fn read_firmware(
        &self,
        launch: &LaunchSpec,
        transfer: Transfer,
        cursor: &Cursor,
    ) -> Result<Vec<u8>, DriverError> {
        let data = match firmware_name(launch, transfer) {
            _ if has_firmware(transfer) && launch.spec.has_firmware_disk() => {
                Some(self.firmware().archive_for_replica(launch, transfer.until)?.to_slot(1)?)
            }
            Some(name) => {
                self.firmware().present_firmware(launch)?.remove(name).map(|data| data.into_vec())
            }
            None => None,
        };
        firmware_chunk(data, transfer, cursor)
    }
}

pub(super) fn chunk(
    range: Range,
    transfer: Transfer,
    cursor: &Cursor,
) -> Result<Vec<u8>, DriverError> {
    let (Range { extents, mut data, end, size }, &Cursor { disk, offset, .. }) = (range, cursor);
    let mut chunk = Chunk { transfer, disk, offset, end, size, extents, digests: BTreeMap::new() };
    if let Some(wanted) = &cursor.wanted {
        data = replace_with_digests(&mut chunk, &data, wanted);
    }
    message::encode(&chunk, &data)
}

/// The last chunk of a transfer. It has the firmware disk's archive, or else the UEFI variables unless the receiver has
/// the same.
pub(super) fn firmware_chunk(
    data: Option<Vec<u8>>,
    transfer: Transfer,
    cursor: &Cursor,
) -> Result<Vec<u8>, DriverError> {
    let data =
        data.filter(|data| Some(message::checksum(data)) != cursor.firmware).unwrap_or_default();
    let size = data.len() as u64;
    let (extents, digests) = Default::default();
    let chunk = Chunk { transfer, disk: cursor.disk, offset: 0, end: size, size, extents, digests };
    message::encode(&chunk, &data)
}
