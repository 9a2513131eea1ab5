//! Checks of the code's structure and of the manual's links. `make check` runs them before it compiles the product.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a panic fails the test")]

mod areas;
mod layers;
mod log_fields;
mod manual;
mod smoke;
