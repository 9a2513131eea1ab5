//! Users and programs, their credentials, and their locks.

pub mod audit;
pub mod authority;
pub mod credential;
pub mod data_key;
pub mod issuer;
pub mod lock;
pub mod member;
pub mod session;
pub mod token;
