//! The state machine of the previous release. As a crate of its own, it is not compiled again when `domain` changes.
#![allow(warnings, clippy::all, clippy::restriction, reason = "released code")]

include!(concat!(env!("OUT_DIR"), "/release/domain/src/lib.rs"));
