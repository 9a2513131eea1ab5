//! Users and programs, their credentials, and their locks.

pub(crate) mod audit;
pub(crate) mod credential;
pub(crate) mod issuer;
pub(crate) mod lock;
pub(crate) mod login;
pub(crate) mod member;
pub(crate) mod secret;
pub(crate) mod token;
