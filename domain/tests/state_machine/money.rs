//! Prices, bills and budgets.

pub(crate) mod bills;
pub(crate) mod budgets;
pub(crate) mod cost_steps;
