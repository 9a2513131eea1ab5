//! Several nodes in one process, over real TCP and mutual TLS on loopback.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

mod failure;
mod harness;
mod life;
mod released;
mod rollback;
