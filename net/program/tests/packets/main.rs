//! Runs `novacron-net` on hosts that are network namespaces, and sends real packets between guests, hosts and a machine
//! outside.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

mod faults;
mod isolation;
mod lab;
mod model;
mod outside;
mod probe;
mod services;
mod tunnels;
