//! Prices, bills and budgets.

pub mod cost;
