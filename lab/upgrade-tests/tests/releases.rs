//! During a rolling upgrade, nodes of two releases apply the same log. A node whose hash differs from the leader's
//! stops.
//!
//! The previous release comes from git. The next one is this one with one more field and one more resource; see
//! `scripts/release-source`. More histories: `HISTORY_SEEDS=300 scripts/cargo-all test --test releases`
#![allow(clippy::unwrap_used, clippy::panic, reason = "a panic fails the test")]
#![allow(clippy::wildcard_enum_match_arm, reason = "tests match only some variants")]
#![allow(dead_code, reason = "other test programs use the rest of the shared modules")]

#[path = "../../../domain/tests/state_machine/recorded/history.rs"]
mod history;
#[path = "../../../domain/tests/state_machine/random_cluster.rs"]
mod random_cluster;
#[path = "../../../domain/tests/state_machine/sample.rs"]
mod sample;
#[path = "../../../domain/tests/state_machine/world.rs"]
mod world;

#[cfg(not(clippy))]
#[allow(warnings, reason = "a copy of code that is linted elsewhere")]
mod next {
    include!(concat!(env!("OUT_DIR"), "/next/domain/src/lib.rs"));
}

// Clippy would spend minutes on two more copies of `domain`, so this release stands in for them.
#[cfg(clippy)]
use novacron_domain as next;
#[cfg(all(clippy, has_previous))]
use novacron_domain as previous;
use novacron_domain::{
    cluster::{PROTOCOL_PREVIOUS, PROTOCOL_VERSION},
    codec::encode,
};
use random_cluster::RandomCluster;

const STEPS: usize = 600;
/// Random histories of the protocols before the previous release's.
const OLD_HISTORIES: &str = "../../domain/tests/recorded/random-4-to-7.zst";

/// Runs random histories at each protocol through this release and another one. Both must have the same hash after each
/// entry. Halfway through a history, the other release restarts from a snapshot of this one.
macro_rules! check {
    ($other:ident, $protocols:expr) => {
        let seeds = std::env::var("HISTORY_SEEDS").map_or(9, |text| text.parse().unwrap());
        for (protocol, seed) in $protocols.flat_map(|it| (0..seeds).map(move |seed| (it, seed))) {
            let mut cluster = RandomCluster::with_all_commands(seed, protocol);
            for _ in 0..2 {
                let mut loader = $other::state::Loader::default();
                for record in cluster.state().records() {
                    loader.push($other::codec::decode(&encode(&record)).unwrap()).unwrap();
                }
                let mut other = $other::Applier::new(loader.finish().unwrap());
                (0..STEPS / 2).for_each(|_| cluster.step());
                for entry in cluster.entries.drain(..) {
                    let envelope = $other::codec::decode(&encode(&entry.envelope)).unwrap();
                    let reply = other.apply(entry.index, envelope);
                    assert_eq!(
                        other.state().chain.to_string(),
                        entry.chain.to_string(),
                        "protocol {protocol}, seed {seed}, entry {}: {:?}\n{reply:?}",
                        entry.index,
                        entry.envelope.command
                    );
                }
                // For odd seeds, the second half starts from a restored state.
                if seed % 2 == 1 {
                    cluster.restore();
                }
            }
        }
    };
}

#[test]
fn the_next_release_agrees_at_every_protocol() {
    assert_eq!(next::event::KINDS.len(), novacron_domain::event::KINDS.len() + 1);
    check!(next, (PROTOCOL_PREVIOUS..=PROTOCOL_VERSION));
    history::replay!(next, OLD_HISTORIES);
}

#[test]
#[cfg(has_previous)]
fn the_previous_release_agrees_at_its_protocol() {
    assert_eq!(previous::cluster::PROTOCOL_VERSION, PROTOCOL_PREVIOUS);
    check!(previous, [PROTOCOL_PREVIOUS].into_iter());
}

#[test]
#[cfg(has_previous)]
fn the_previous_release_has_the_recorded_hashes() {
    history::replay!(previous, "../../domain/tests/recorded/protocol-7.zst");
    history::replay!(previous, "../../domain/tests/recorded/protocol-8.zst");
    history::replay!(previous, OLD_HISTORIES);
}

#[test]
#[cfg(not(has_previous))]
fn the_previous_release_is_missing() {
    println!(
        "SKIPPED the previous release: this clone does not have it; `git fetch --unshallow` gets it"
    );
}
