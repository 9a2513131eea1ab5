//! The product as its users meet it: a three-node cluster over its API, the rules of the house, and
//! what the documents say.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test that cannot go on fails")]
#![allow(clippy::print_stdout, reason = "figures for the reader of a test's output")]

mod adopt;
mod alerts;
mod away;
mod bundle;
mod call;
mod canary;
mod changes;
mod clouds;
mod clouds_sick;
mod clouds_trace;
mod contact;
mod dashboard;
mod described;
mod desk;
mod disks;
mod docs;
mod doctor;
mod drains;
mod errors;
mod escape;
mod event_history;
mod every_call;
mod faces;
mod failover;
mod fleet;
mod floors;
mod habits;
mod harness;
mod identity;
mod images;
mod kinds;
mod locks;
mod manifests;
mod metrics;
mod migration;
mod monitoring;
mod namesake;
mod orphans;
mod peer_cluster;
mod placement;
mod probes;
mod queues;
mod reference;
mod relay;
mod restart;
mod roles;
mod scripted;
mod secrets;
mod setup;
mod sign_in;
mod stage;
mod tally;
mod unreachable_host;
