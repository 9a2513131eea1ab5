//! End-to-end tests of a cluster through its API and CLI, and of the manual's examples.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a panic fails the test")]
#![allow(clippy::print_stdout, reason = "tests print their measurements")]

mod allocations;
mod automation;
mod background;
mod call;
mod changes;
mod cli_mistakes;
mod cli_reports;
mod cli_usage;
mod compute;
mod concurrency;
mod confirmation;
mod consequences;
mod dashboard;
mod dev_kill;
mod digests;
mod docs;
mod endpoints;
mod errors;
mod event_history;
mod every_call;
mod fault_env;
mod harness;
mod identity;
mod identity_provider;
mod lookups;
mod manifests;
mod money;
mod monitoring;
mod networking;
mod openapi;
mod plain_clients;
mod plans;
mod project_option;
mod protection;
mod reference;
mod sample;
mod scripted;
mod shell;
mod sites;
mod tally;
mod tasks;
mod transports;
mod update_masks;
mod upkeep;
