//! The benchmarks: one file for each row of the results page, or for rows that are measured together.

pub(crate) mod advice;
pub(crate) mod append;
pub(crate) mod backups;
pub(crate) mod control;
pub(crate) mod costs;
pub(crate) mod disks;
pub(crate) mod failover;
pub(crate) mod guests;
pub(crate) mod idle;
pub(crate) mod lists;
pub(crate) mod many;
pub(crate) mod mixed;
pub(crate) mod placement;
pub(crate) mod reads;
pub(crate) mod rented;
pub(crate) mod snapshots;
pub(crate) mod traces;
pub(crate) mod watches;
pub(crate) mod writes;
