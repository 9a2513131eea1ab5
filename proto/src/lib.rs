//! NovaCron's protocols: the code generated from the .proto files, and conversions between API messages and domain
//! types.

pub mod convert;
pub mod field;
mod grpc;
mod method;
pub mod selector;
mod shared;
mod since;
mod transcoder;

pub use domain::cluster::PROTOCOL_PREVIOUS;
pub use grpc::{AnyApi, BytesCodec, Messages, Pending, Reply, serve};
pub use method::{METHODS, Method, Needs, Reach};
pub use shared::Shared;
pub use since::{ApiRequest, EncodedRequest, NewField};
pub use transcoder::Transcoder;

/// The protocol between nodes.
#[allow(
    missing_docs,
    clippy::all,
    clippy::pedantic,
    reason = "generated; the .proto files have the documentation"
)]
pub mod peer {
    tonic::include_proto!("novacron.peer.v1");
}

/// The protocol between a node and its driver processes.
#[allow(
    missing_docs,
    clippy::all,
    clippy::pedantic,
    reason = "generated; the .proto files have the documentation"
)]
pub mod driver {
    tonic::include_proto!("novacron.driver.v1");
}

/// The public API; the module path is the package's, as the generated code expects it.
#[allow(
    missing_docs,
    unused_qualifications,
    clippy::all,
    clippy::pedantic,
    clippy::restriction,
    reason = "generated; the .proto files have the documentation"
)]
pub mod novacron {
    /// Version 1.
    pub mod v1 {
        pub use crate::shared::WatchResponse;
        include!(concat!(env!("OUT_DIR"), "/novacron.v1.rs"));
        include!(concat!(env!("OUT_DIR"), "/novacron.v1.serde.rs"));
        include!(concat!(env!("OUT_DIR"), "/novacron.v1.rest.rs"));
        include!(concat!(env!("OUT_DIR"), "/traits.rs"));
        include!(concat!(env!("OUT_DIR"), "/clients.rs"));
    }
}
pub use novacron::v1;

/// The REST transcoding of the public API.
#[allow(
    missing_docs,
    clippy::all,
    clippy::pedantic,
    clippy::restriction,
    reason = "generated; the .proto files have the documentation"
)]
pub mod rest {
    use super::novacron;
    include!(concat!(env!("OUT_DIR"), "/transcoder.rest.rs"));
    include!(concat!(env!("OUT_DIR"), "/routes.rs"));
}

/// In `Mutation.accept_losses`, it stands for every loss.
pub const ALL_LOSSES: &str = "all";

/// A request message that changes the cluster. Implemented for every message with a `mutation`.
pub trait ChangeRequest: prost::Message + Clone {
    /// The name of the message in request digests. Digests are stored, so it never changes.
    const DIGEST_NAME: &str;

    /// Removes the mutation, which the digest does not cover.
    fn take_mutation(&mut self) -> Option<v1::Mutation>;

    /// The project and the object that it names. Either may be empty.
    fn subject(&self) -> [&str; 2];
}

/// A request message with an `update_mask`.
pub trait UpdateRequest: ChangeRequest + serde::Serialize + serde::de::DeserializeOwned {
    /// The name of the message, with its package.
    const FULL_NAME: &str;

    /// The fields that change, separated by commas.
    fn update_mask(&self) -> &str;
}

include!(concat!(env!("OUT_DIR"), "/changes.rs"));

/// The public API's descriptors, with their comments and options.
pub const DESCRIPTORS: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/descriptors.bin"));

/// The OpenAPI 3.1 document of the REST API.
pub const OPENAPI: &str = include_str!(concat!(env!("OUT_DIR"), "/openapi.json"));
