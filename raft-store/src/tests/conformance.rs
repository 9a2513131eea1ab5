//! openraft's conformance suite for stores.

use openraft::{
    StorageError,
    testing::log::{StoreBuilder, Suite},
    type_config::TypeConfigExt,
};
use std::sync::Arc;

use crate::{
    environment::BlockingWork,
    log::Log,
    state_machine::StateMachine,
    types::TypeConfig,
    view::View,
    wal::{LogInfo, Wal, WalOptions},
};

struct Builder;

impl StoreBuilder<TypeConfig, Log, StateMachine, tempfile::TempDir> for Builder {
    async fn build(
        &self,
    ) -> Result<(tempfile::TempDir, Log, StateMachine), StorageError<TypeConfig>> {
        let failed = |error: &dyn std::fmt::Display| {
            let error = std::io::Error::other(error.to_string());
            StorageError::read(TypeConfig::err_from_error(&error))
        };
        let directory = tempfile::tempdir().map_err(|error| failed(&error))?;
        let options = WalOptions { segment_bytes: 64 << 10, ..WalOptions::default() };
        let wal = Wal::open(&directory.path().join("log"), options, LogInfo::default())
            .map_err(|error| failed(&error))?;
        let snapshots = directory.path().join("snapshot");
        std::fs::create_dir(&snapshots).map_err(|error| failed(&error))?;
        let (machine, views) = StateMachine::new(
            View::default(),
            None,
            super::trail(),
            snapshots,
            BlockingWork::Thread,
        );
        // Nothing reads the views in this test.
        drop(views);
        Ok((directory, Log(Arc::new(wal)), machine))
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn store_passes_the_openraft_suite() {
    Suite::test_all(Builder).await.unwrap();
}
