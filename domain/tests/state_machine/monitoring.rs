//! Alerts, metrics, usage and logs.

pub(crate) mod alert;
pub(crate) mod alert_cost;
pub(crate) mod canary;
