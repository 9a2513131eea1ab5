//! Replaces files atomically, and runs programs with a deadline. This crate knows nothing about clusters or VMs.

mod file;
mod program;

pub use file::{Durability, ReplaceError, Replacement};
#[cfg(feature = "tokio")]
pub use program::asynchronous::{run_async, wait_async};
pub use program::{COPY_TIMEOUT, Running, run, with_deadline};
