//! The format of recorded histories. `lab/upgrade-tests` replays them with the previous release, too.

use std::{fs::File, path::Path};

use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

#[derive(Serialize, Deserialize)]
pub struct History {
    /// The test from which it was taken.
    pub name: String,
    /// The encoded records of the first state.
    pub records: Vec<ByteBuf>,
    pub entries: Vec<Entry>,
}

#[derive(Serialize, Deserialize)]
pub struct Entry {
    pub envelope: ByteBuf,
    /// Whether the next entry is applied to the state before this one.
    pub is_trial: bool,
    /// The first bytes of the history's hash.
    pub hash: ByteBuf,
    /// The first bytes of the hash of the audit trail's head, which `hash` does not cover. Empty before protocol 7.
    #[serde(default)]
    pub audit_hash: ByteBuf,
}

/// Reads a file of histories. Its path is relative to the crate of the test program.
pub fn read(path: &str) -> Vec<History> {
    let file = File::open(Path::new(env!("CARGO_MANIFEST_DIR")).join(path)).unwrap();
    rmp_serde::from_slice(&zstd::decode_all(file).unwrap()).unwrap()
}

/// Applies a file's histories with a release's state machine, and compares each hash.
macro_rules! replay {
    ($domain:ident, $file:expr) => {
        let histories = history::read($file);
        assert!(!histories.is_empty());
        for history in histories {
            let mut loader = $domain::state::Loader::default();
            for record in &history.records {
                loader.push($domain::codec::decode(record).unwrap()).unwrap();
            }
            let mut state = loader.finish().unwrap();
            for entry in &history.entries {
                let envelope = || $domain::codec::decode(&entry.envelope).unwrap();
                let applied = state.apply(state.index + 1, envelope());
                assert!(
                    applied.state.chain.as_bytes().starts_with(&entry.hash),
                    "{}: the hash differs after {:?}\n{:?}",
                    history.name,
                    envelope(),
                    applied.reply,
                );
                assert!(
                    applied.state.audit_head.hash.as_bytes().starts_with(&entry.audit_hash),
                    "{}: the audit record of {:?} differs",
                    history.name,
                    envelope(),
                );

                if !entry.is_trial {
                    state = applied.state;
                }
            }
        }
    };
}
pub(crate) use replay;
