//! Copies disks. Replicas, standbys, and migrations to other clusters and clouds share this code.

mod copy;
mod jobs;
pub(crate) mod own_disk;
pub(crate) mod replica;

pub(crate) use copy::{Copier, CopyState, Cursor, Round};
pub(crate) use jobs::{Jobs, time_for};

use std::sync::Arc;

use domain::codec;
use futures_util::{StreamExt, stream};
use raft_store::{IncomingChunk, Store};

use crate::{context::LocalHost, files::ImageFiles};

/// The chunks that a node stores at a time.
const PARALLEL: usize = 16;

/// Passes the chunks that peers send to the drivers of this node's hosts.
pub(crate) async fn serve(store: Store, hosts: Vec<Arc<LocalHost>>, images: Arc<ImageFiles>) {
    let mut chunks = store.receive_layers();
    let (store, hosts, images) = (&store, &hosts, &images);
    let respond = |chunk: IncomingChunk| async move {
        // The headers have no tag, but each kind refuses the other's fields.
        if let Ok(request) = codec::decode(&chunk.header) {
            return chunk.respond(&own_disk::serve(store, hosts, images, request).await);
        }
        let response = replica::write(store, hosts, images, &chunk).await;
        chunk.respond(&response);
    };
    stream::poll_fn(|context| chunks.poll_recv(context))
        .for_each_concurrent(PARALLEL, respond)
        .await;
}
