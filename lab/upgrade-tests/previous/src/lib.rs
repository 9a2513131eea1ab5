//! The state machine of the previous release. As a crate of its own, it is not compiled again when `domain` changes.
#![allow(warnings, reason = "released code")]

// Clippy has checked this code before its release.
#[cfg(not(clippy))]
include!(concat!(env!("OUT_DIR"), "/release/domain/src/lib.rs"));
