//! Runs `novacron-net` on hosts that are network namespaces, and sends real packets between guests, hosts and a machine
//! outside.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]
#![allow(clippy::print_stdout, reason = "each test shows the output of its isolated copy")]

extern crate domain as novacron_domain;

mod cluster;
#[path = "../../../../../domain/tests/state_machine/networking/networks/commands.rs"]
#[allow(dead_code, reason = "the state machine's tests use the rest")]
mod commands;
mod faults;
mod isolation;
mod lab;
mod machine;
mod model;
mod outside;
mod probe;
mod services;
mod tunnels;
mod vm_groups;
mod why;
#[path = "../../../../../domain/tests/state_machine/world.rs"]
#[allow(dead_code, reason = "the state machine's tests use the rest")]
mod world;
