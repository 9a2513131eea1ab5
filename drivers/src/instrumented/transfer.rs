//! Metrics for the calls about replicas.

use std::path::PathBuf;

use async_trait::async_trait;
use domain::{disk::Layer, id::VmId, replica::Transfer};

use super::InstrumentedDriver;
use crate::{Blocks, DriverError, LaunchSpec, Part, Transfers, stream::Source};

#[async_trait]
impl Transfers for InstrumentedDriver {
    async fn check_layers(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        self.call("check_layers", self.driver.transfers()?.check_layers(launch)).await
    }

    async fn read_changes(
        &self,
        launch: &LaunchSpec,
        transfer: Transfer,
        cursor: Vec<u8>,
    ) -> Result<Vec<u8>, DriverError> {
        self.call("read_changes", self.driver.transfers()?.read_changes(launch, transfer, cursor))
            .await
    }

    async fn write_changes(
        &self,
        launch: &LaunchSpec,
        transfer: Transfer,
        chunk: Vec<u8>,
    ) -> Result<Option<Vec<u8>>, DriverError> {
        self.call("write_changes", self.driver.transfers()?.write_changes(launch, transfer, chunk))
            .await
    }

    async fn read_blocks(
        &self,
        launch: &LaunchSpec,
        part: Part,
        layers: (Layer, Layer),
        offset: u64,
    ) -> Result<Blocks, DriverError> {
        self.call("read_blocks", self.driver.transfers()?.read_blocks(launch, part, layers, offset))
            .await
    }

    async fn write_blocks(
        &self,
        launch: &LaunchSpec,
        part: Part,
        blocks: Blocks,
    ) -> Result<(), DriverError> {
        self.call("write_blocks", self.driver.transfers()?.write_blocks(launch, part, blocks)).await
    }

    async fn open_stream(
        &self,
        launch: &LaunchSpec,
        source: Option<Source>,
    ) -> Result<PathBuf, DriverError> {
        self.call("open_stream", self.driver.transfers()?.open_stream(launch, source)).await
    }

    async fn remove_replica(&self, vm: VmId, number: u64) -> Result<(), DriverError> {
        self.call("remove_replica", self.driver.transfers()?.remove_replica(vm, number)).await
    }
}
