//! Copies a disk to another kind of store, or encrypts it. Each boundary is written as its differences from the one before, so the
//! copy's history is a straight line even if the original was rolled back.

use domain::{Fence, disk::Layer};
use drivers::DriverError;

use super::{
    differences::Differences,
    export::{Access, Export},
    message::Extent,
    send::CHUNK_BYTES,
};
use crate::{
    context::Copies,
    disk::{
        copy::{CopyJob, DiskCopy},
        qcow2,
    },
    libvirt::error::io,
    store::{Origin, Since, State},
};

const COPY: &str = "the copy of a disk";

impl Copies<'_> {
    /// Copies the boundaries, oldest first, and then the written content unless a guest writes it.
    pub(crate) fn replay(
        &self,
        disk_copies: &[DiskCopy],
        fence: Fence,
        job: &CopyJob,
    ) -> Result<(), DriverError> {
        let mut plans = Vec::new();
        for disk_copy @ DiskCopy { from, top_layer, .. } in disk_copies {
            let store = self.stores.store(from)?;
            // A higher file is one that the guest has not been switched to.
            let limit = from.layered().and(*top_layer).unwrap_or(Layer::NEVER);
            let layers: Vec<Layer> = store.boundaries(from)?.range(..=limit).copied().collect();
            let states = layers.iter().copied().map(State::Below);
            let states: Vec<State> =
                states.chain(top_layer.is_none().then_some(State::Written)).collect();
            job.expect_bytes(store.size(from)? * states.len() as u64);
            plans.push((disk_copy, layers, states));
        }
        for (disk_copy @ DiskCopy { from, to, image, .. }, layers, states) in plans {
            let (mut since, image) =
                (Since::Empty, image.as_ref().map(|(file, kind)| (&**file, *kind)));
            for state in states {
                let sockets = self.files.socket_directory();
                let mut differences = Differences::open(
                    &*self.stores.store(from)?,
                    from,
                    (since, state),
                    image,
                    &sockets,
                )?;
                self.apply(&mut differences, disk_copy, fence, job)?;
                if let State::Below(layer) = state {
                    self.stores.store(to)?.cut(to, layer, &layers, fence)?;
                    since = Since::Below(layer);
                }
            }
        }
        Ok(())
    }

    fn apply(
        &self,
        differences: &mut Differences,
        disk_copy: &DiskCopy,
        fence: Fence,
        job: &CopyJob,
    ) -> Result<(), DriverError> {
        let (size, mut offset) = (differences.size(), 0);
        let mut export = self.open_with_size(disk_copy, (size, differences.bytes_max()?), fence)?;
        while offset < size {
            job.check_cancelled()?;
            let range = differences.read(offset, CHUNK_BYTES)?;
            let mut data = &range.data[..];
            for Extent(start, length, is_zero) in range.extents {
                let written = match is_zero {
                    true => export.connection.write_zeros(start, length),
                    false => {
                        export.connection.write(start, data.split_off(..length).unwrap_or_default())
                    }
                };
                written.map_err(io(COPY))?;
            }
            job.advance(range.end - offset);
            offset = range.end;
        }
        export.connection.flush().map_err(io(COPY))
    }

    /// Creates or resizes a copy, and opens it for writing this much data.
    fn open_with_size(
        &self,
        disk_copy: &DiskCopy,
        (bytes, data_bytes): (u64, u64),
        fence: Fence,
    ) -> Result<Export, DriverError> {
        let DiskCopy { to: copy, key, .. } = disk_copy;
        let store = self.stores.store(copy)?;
        if !store.exists(copy)? {
            store.create(copy, Origin::Empty(bytes), *key, fence)?;
        } else if store.size(copy)? != bytes {
            store.resize(copy, bytes)?;
        }
        store.reserve(copy, data_bytes)?;
        let (file, kind) = store.locate(copy, State::Written)?;
        Export::open((&file, kind), Access::Write, &self.files.socket_directory()).map_err(io(COPY))
    }

    /// Makes a replayed copy ready for QEMU's mirror of the written content.
    pub(crate) fn prepare_mirror_target(
        &self,
        disk_copy: &DiskCopy,
        fence: Fence,
    ) -> Result<(), DriverError> {
        const STEP: usize = 1 << 30;
        let DiskCopy { from, to, .. } = disk_copy;
        let size = self.stores.store(from)?.size(from)?;
        let data_bytes =
            from.layered().map_or(Ok(size), |from| qcow2::stored_bytes(&from.top_file()?))?;
        let mut export = self.open_with_size(disk_copy, (size, data_bytes), fence)?;
        // QEMU will not know the file's backing file, and may skip zeros. Old data must not show through there later.
        if from.layered().is_none()
            && to.layered().is_some()
            && self.stores.store(to)?.top(to)? > Layer::FIRST
        {
            for offset in (0..size).step_by(STEP) {
                let length = usize::try_from(size - offset).unwrap_or(STEP).min(STEP);
                export.connection.write_zeros(offset, length).map_err(io(COPY))?;
            }
        }
        export.connection.flush().map_err(io(COPY))
    }
}
