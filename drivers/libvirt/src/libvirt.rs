//! Access to libvirt: connections, events, errors, jobs, and the state that it reports.

pub(crate) mod apparmor;
pub(crate) mod block_graph;
pub(crate) mod block_job;
pub(crate) mod connections;
pub(crate) mod error;
pub(crate) mod event;
pub(crate) mod io_tune;
pub(crate) mod job;
pub(crate) mod live;
pub(crate) mod observe;
