//! Clusters that are restored from backups of protocols which this release only replays.

use std::fs::File;

use domain::cluster::PROTOCOL_VERSION;
use eventually::until;

use crate::{harness::Lab, shell::Shell};

const ARCHIVES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../raft-store/tests/released");

#[tokio::test(flavor = "multi_thread")]
async fn old_backup_is_upgraded_before_the_first_request() {
    for protocol in [4, 7] {
        let archive = File::open(format!("{ARCHIVES}/protocol-{protocol}.tar.zst")).unwrap();
        let root = tempfile::tempdir().unwrap();
        tar::Archive::new(zstd::Decoder::new(archive).unwrap()).unpack(&root).unwrap();

        let lab = Lab::restore(&root.path().join("backup")).await;
        let daemon = lab.cluster.daemons[0].as_ref().unwrap();
        assert_eq!(daemon.store.view().state.protocol_version, PROTOCOL_VERSION);
        Shell::new(&lab).ok("project create after");

        until("the deferred tasks run", async || {
            let names = daemon.actors().names().await;
            actors::TASKS.iter().all(|task| names.iter().any(|name| name == task.name))
        })
        .await;
        lab.cluster.stop().await;
    }
}
