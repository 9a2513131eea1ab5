//! Values that all other areas use.

pub mod codec;
#[doc(hidden)]
pub mod fingerprint;
pub mod grant;
pub(crate) mod health_check;
pub mod id;
pub mod label;
pub mod limit;
pub mod name;
pub mod patch;
pub(crate) mod port;
pub(crate) mod prefix;
pub mod principal;
pub(crate) mod protocol;
pub mod rejected;
pub(crate) mod revision;
pub mod scope;
pub mod sealed;
pub mod table;
pub(crate) mod time;
pub mod trace;
pub(crate) mod variants;
pub(crate) mod weekly;
