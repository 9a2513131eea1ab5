//! The volume that holds a guest's memory.
//!
//! | offset | content |
//! |---|---|
//! | 0 | the layer of the last wake: 8 bytes, big-endian, alone in their sector |
//! | 64 KiB | the [`Description`] as JSON, padded with zeros. It is written last |
//! | 1 MiB | QEMU's migration stream |

use std::io::{self, Read};

use domain::disk::{Layer, MemoryTask};
use drivers::{DriverError, LaunchSpec};
use serde::{Deserialize, Serialize};

use super::hardware::Hardware;
use crate::{
    context::Disks,
    libvirt::error::io,
    store::{
        Source, State,
        export::{Access, Export},
    },
    transfer::ensure_space_for,
};

const WHAT: &str = "the volume of the guest's memory";
const SECTOR_BYTES: usize = 4 << 10;
const DESCRIPTION_OFFSET: u64 = 64 << 10;
const DESCRIPTION_BYTES: usize = 64 << 10;
const STREAM_OFFSET: u64 = 1 << 20;
const CHUNK_BYTES: usize = 4 << 20;

/// The facts about a stream that its loading needs.
#[derive(Serialize, Deserialize)]
pub(super) struct Description {
    pub(super) hardware: Hardware,
    pub(super) stream_bytes: u64,
    /// Whether the guest's agent was connected.
    pub(super) has_agent: bool,
}

/// An open volume.
pub(super) struct MemoryVolume {
    export: Export,
    source: Source,
}

impl Disks<'_> {
    /// Opens the volume, and creates it if it is new.
    pub(super) fn open_memory(
        &self,
        launch: &LaunchSpec,
        task: &MemoryTask,
    ) -> Result<MemoryVolume, DriverError> {
        let disk = self.ensure_volume(launch, &task.volume)?;
        let store = self.stores.store(&disk)?;
        self.stores.check_key(&disk, task.volume.key)?;
        store.reserve(&disk, store.size(&disk)?)?;

        let source = store.locate(&disk, State::Written)?;
        let export = Export::open_direct(
            (&source.0, source.1),
            Access::Write,
            &self.files.socket_directory(),
        );
        Ok(MemoryVolume { export: export.map_err(io(WHAT))?, source })
    }
}

impl MemoryVolume {
    /// Stores a stream up to its end, and returns its length.
    pub(super) fn write_stream(
        &mut self,
        mut stream: impl Read,
        on_progress: impl Fn(u64),
    ) -> Result<u64, DriverError> {
        let mut written = 0;
        let mut chunk = Vec::with_capacity(CHUNK_BYTES);

        loop {
            chunk.clear();
            let length = stream
                .by_ref()
                .take(CHUNK_BYTES as u64)
                .read_to_end(&mut chunk)
                .map_err(io(WHAT))?;
            if length == 0 {
                return Ok(written);
            }

            ensure_space_for(&self.source)?;
            self.export.connection.write(STREAM_OFFSET + written, &chunk).map_err(io(WHAT))?;
            written += length as u64;
            on_progress(written);
        }
    }

    /// Makes the stream durable, and then marks it as complete.
    pub(super) fn finish(&mut self, description: &Description) -> Result<(), DriverError> {
        let mut json =
            serde_json::to_vec(description).map_err(io::Error::other).map_err(io(WHAT))?;
        json.resize(DESCRIPTION_BYTES, 0);

        self.export.connection.flush().map_err(io(WHAT))?;
        self.write_durably(DESCRIPTION_OFFSET, &json)
    }

    /// `None` if the volume has no complete stream.
    pub(super) fn description(&mut self) -> Result<Option<Description>, DriverError> {
        let bytes = self.export.read(DESCRIPTION_OFFSET, DESCRIPTION_BYTES).map_err(io(WHAT))?;
        let json = bytes.split(|byte| *byte == 0).next().unwrap_or_default();
        Ok(serde_json::from_slice(json).ok())
    }

    /// Reads the next part of a stream that has `rest` more bytes.
    pub(super) fn read_stream(&mut self, offset: u64, rest: u64) -> Result<Vec<u8>, DriverError> {
        let length = usize::try_from(rest).map_or(CHUNK_BYTES, |rest| rest.min(CHUNK_BYTES));
        self.export.connection.read(STREAM_OFFSET + offset, length).map_err(io(WHAT))
    }

    /// The layer on which a guest has last continued from this memory.
    pub(super) fn last_wake(&mut self) -> Result<Layer, DriverError> {
        let sector = self.export.read(0, SECTOR_BYTES).map_err(io(WHAT))?;
        Ok(Layer::from_u64(sector.first_chunk().copied().map_or(0, u64::from_be_bytes)))
    }

    pub(super) fn record_wake(&mut self, layer: Layer) -> Result<(), DriverError> {
        let mut sector = layer.as_u64().to_be_bytes().to_vec();
        sector.resize(SECTOR_BYTES, 0);
        self.write_durably(0, &sector)
    }

    fn write_durably(&mut self, offset: u64, data: &[u8]) -> Result<(), DriverError> {
        let connection = &mut self.export.connection;
        connection.write(offset, data).and_then(|()| connection.flush()).map_err(io(WHAT))
    }
}
