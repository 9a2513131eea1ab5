//! The backup workload: takes backups during the run. At the end, the last one is restored and every register is read.

use std::{
    path::{Path, PathBuf},
    sync::{Arc, Mutex, PoisonError},
};

use client::Client;
use serde_json::{Value, json};
use tokio::task::JoinSet;

use super::{Load, registers::Registers, think};

pub(crate) const MODEL: &str = "backup";

/// Keeps the last successful backup.
pub(crate) struct Backups {
    directory: PathBuf,
    last: Mutex<Option<PathBuf>>,
}

impl Backups {
    /// Stores backups in this directory.
    pub(crate) fn in_directory(directory: &Path) -> Arc<Backups> {
        Arc::new(Backups { directory: directory.to_owned(), last: Mutex::default() })
    }

    /// Takes one backup after another until the load stops.
    pub(crate) fn spawn_client(self: &Arc<Backups>, load: &Load, seed: u64) -> JoinSet<()> {
        let (backups, load) = (self.clone(), load.clone());
        let mut random = fastrand::Rng::with_seed(seed ^ (1 << 56));
        let mut all = JoinSet::new();
        all.spawn(async move {
            let mut process = load.history.process(MODEL);
            for number in 0_u64.. {
                think(&mut random, 1_000..8_000).await;
                if load.is_stopped() {
                    return;
                }
                let name = format!("{number}.backup");
                let path = backups.directory.join(&name);
                let call = process.invoke("make", &name, Value::Null);
                let result = load.read_client(&mut random).back_up(&path, |_, _| ()).await;
                call.record_read(&result, |result| json!({ "revision": result.revision }));
                let obsolete = if result.is_ok() { backups.replace_last(path) } else { Some(path) };
                if let Some(obsolete) = obsolete {
                    // The file is missing if the backup never started.
                    let _ = std::fs::remove_file(obsolete);
                }
            }
        });
        all
    }

    /// Returns the path of the last backup.
    pub(crate) fn last(&self) -> Option<PathBuf> {
        self.last.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Deletes the last backup.
    pub(crate) fn remove_last(&self) {
        if let Some(last) = self.last() {
            let _ = std::fs::remove_file(last);
        }
    }

    fn replace_last(&self, path: PathBuf) -> Option<PathBuf> {
        self.last.lock().unwrap_or_else(PoisonError::into_inner).replace(path)
    }
}

/// Reads every register from a restored cluster, and records the results in the history.
pub(crate) async fn record_restored(
    load: &Load,
    registers: &Registers,
    backup: &Path,
    client: &Client,
) {
    let name = backup.file_name().unwrap_or_default().to_string_lossy().into_owned();
    let mut process = load.history.process(MODEL);
    for register in registers.names() {
        let call = process.invoke("restored", &register, json!({ "backup": name }));
        let found = registers.read_unrecorded(client, &register).await;
        call.record_read(&found, |(value, etag)| json!({ "value": value, "etag": etag }));
    }
}
