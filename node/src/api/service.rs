//! The handlers of the API: one file for each resource, which implements its gRPC service.

pub(crate) mod automation;
mod changes;
mod clusters;
pub(crate) mod compute;
mod events;
pub(crate) mod identity;
pub(crate) mod money;
pub(crate) mod monitoring;
pub(crate) mod networking;
mod plans;
pub(crate) mod protection;
mod searches;
pub(crate) mod sites;

pub(super) use compute::images::ChunkedUploads;
