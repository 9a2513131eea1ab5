//! Replaces files atomically, runs programs with a deadline, and chooses the cryptography of TLS. This crate knows
//! nothing about clusters or VMs.

mod file;
mod program;
#[cfg(feature = "tls")]
pub mod tls;

pub use file::{Durability, ReplaceError, Replacement};
#[cfg(feature = "tokio")]
pub use program::asynchronous::{run_async, wait_async};
pub use program::{COPY_TIMEOUT, Running, run, with_deadline};
