//! Black-box tests of the state machine: golden encodings, transition tables, transcripts and properties.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a panic fails the test")]
#![allow(clippy::wildcard_enum_match_arm, reason = "tests match only some variants")]

mod automation;
mod cases;
mod compute;
mod deletion_event;
mod drafts;
mod encoding;
mod event_history;
mod everything;
mod fingerprints;
mod history;
mod identity;
mod idle;
mod money;
mod monitoring;
mod networking;
mod property;
mod proposals;
mod protection;
mod protocol;
mod random_cluster;
mod recorded;
mod sample;
mod schema;
mod sites;
mod table;
mod transcript;
mod values;
mod world;
