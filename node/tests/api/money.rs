//! Prices, bills and budgets.

pub(crate) mod cost_cli;
pub(crate) mod costs;
