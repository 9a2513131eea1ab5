//! Users and programs, their credentials, and their locks.

pub(crate) mod audit;
pub(crate) mod credentials;
pub(crate) mod issuers;
pub(crate) mod locks;
pub(crate) mod members;
pub(crate) mod secrets;
pub(crate) mod sessions;
pub(crate) mod tokens;
