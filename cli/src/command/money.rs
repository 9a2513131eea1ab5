//! Prices, bills and budgets.

pub(crate) mod cost;
pub(crate) mod price;
