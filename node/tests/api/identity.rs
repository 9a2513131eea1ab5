//! Users and programs, their credentials, and their locks.

mod audit;
pub(crate) mod isolation;
pub(crate) mod locks;
pub(crate) mod node_access;
mod released_audit;
pub(crate) mod roles;
pub(crate) mod secrets;
pub(crate) mod sign_in;
