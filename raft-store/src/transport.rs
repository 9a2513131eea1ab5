//! Transport between nodes: gRPC, always over mutual TLS.

mod authority_key;
mod client;
mod commit_notice;
mod file;
mod heartbeat;
pub(crate) mod layers;
pub(crate) mod loads;
mod peer_auth;
pub(crate) mod pipe;
mod pool;
mod server;
mod unacknowledged;
pub(crate) mod wire;

pub(crate) use client::Network;
pub use file::Download;
pub(crate) use pool::{PeerPool, Traffic};
#[cfg(feature = "simulation")]
pub(crate) use server::routes;
pub(crate) use server::serve;

use domain::id::{ClusterId, NodeId, StoreId};
use newtype_uuid::GenericUuid;
use prost::Message as _;
use proto::peer::Header;
use tonic::metadata::{BinaryMetadataValue, MetadataMap};

const HEADER: &str = "novacron-header-bin";
/// Set on a refusal that tells a node that it was removed.
const REMOVED: &str = "novacron-removed";
/// Sent with each Raft request: the sender's progress at startup, and the last acknowledgement that it knows from the
/// receiver.
const HELLO: &str = "novacron-greeting-bin";
/// Set on a refusal that tells a node that it has lost acknowledged data.
const LOST_DATA: &str = "novacron-forgot";
/// The id of the process that responds to a Raft request.
const RUN_ID: &str = "novacron-run";
/// Largest message, bytes: a chunk of a snapshot, a batch of entries, or one large entry.
const MESSAGE_BYTES_MAX: usize = 16 << 20;

/// The identity that this node sends to peers.
#[derive(Clone, Debug)]
pub struct LocalNode {
    /// The cluster.
    pub cluster: ClusterId,
    /// The node.
    pub node: NodeId,
    /// The id of its data directory.
    pub store: StoreId,
    /// Number of times that the directory was opened.
    pub boots: u64,
}

impl LocalNode {
    fn header(&self, to: NodeId, epoch: u16) -> BinaryMetadataValue {
        let header = Header {
            cluster: self.cluster.into_untyped_uuid().as_bytes().to_vec().into(),
            epoch: u32::from(epoch),
            group: 0,
            from: self.node,
            to,
            store: self.store.into_untyped_uuid().as_bytes().to_vec().into(),
            boots: self.boots,
        };
        BinaryMetadataValue::from_bytes(&header.encode_to_vec())
    }
}

/// Returns the id of the responding process.
fn run_id_of(metadata: &MetadataMap) -> Option<u64> {
    metadata.get(RUN_ID)?.to_str().ok()?.parse().ok()
}

fn header_of(metadata: &MetadataMap) -> Option<Header> {
    Header::decode(metadata.get_bin(HEADER)?.to_bytes().ok()?).ok()
}
