//! The law, tested from outside: golden encodings, transition tables, transcripts and properties.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test that cannot go on fails")]
#![allow(clippy::wildcard_enum_match_arm, reason = "tests pick the variants they are about")]

mod adopt;
mod affinity;
mod alert;
mod away;
mod batch;
mod canary;
mod data_key;
mod disks;
mod encoding;
mod gone;
mod guest;
mod history;
mod host;
mod idle;
mod image;
mod kept;
mod late;
mod lock;
mod members;
mod migration;
mod migration_policy;
mod pool;
mod project;
mod property;
mod protocol;
mod quota;
mod random_cluster;
mod relocate;
mod rental;
mod restore;
mod sample;
mod session;
mod shares;
mod sick;
mod sign_in;
mod spot;
mod table;
mod tenants;
mod transcript;
mod twin;
mod untold;
mod volumes;
mod world;
