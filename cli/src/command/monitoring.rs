//! Alerts, metrics, usage and logs.

pub(crate) mod alert;
pub(crate) mod top;
