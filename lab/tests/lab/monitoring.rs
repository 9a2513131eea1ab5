//! Alerts, metrics, usage and logs.

pub(crate) mod logs;
pub(crate) mod traces;
