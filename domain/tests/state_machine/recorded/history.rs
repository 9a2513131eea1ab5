//! The format of recorded histories. `lab/upgrade-tests` replays them with the previous release, too.

use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

pub const PROTOCOL_6: &[u8] = include_bytes!("../../recorded/protocol-6.zst");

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
}

pub fn read(file: &[u8]) -> Vec<History> {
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
                if !entry.is_trial {
                    state = applied.state;
                }
            }
        }
    };
}
pub(crate) use replay;
