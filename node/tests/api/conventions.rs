//! Checks of the code, of the manual and of the scripts.

mod areas;
pub(crate) mod ci_plan;
pub(crate) mod docs;
pub(crate) mod layers;
pub(crate) mod log_fields;
mod manual;
pub(crate) mod size_limits;
