//! Prices, bills and budgets.

pub(crate) mod costs;
