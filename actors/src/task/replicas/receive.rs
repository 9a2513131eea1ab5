//! Passes the chunks that peers send to the drivers of this node's hosts: those of replicas, and of cloud migrations.

use std::sync::Arc;

use domain::{
    Revision, State, codec,
    id::{HostId, VmId},
    replica::{Transfer, TransferFailure},
};
use drivers::{DriverError, ErrorKind, LaunchSpec};
use futures_util::{StreamExt, stream};
use raft_store::{Consistency, IncomingChunk, Store};
use serde::{Deserialize, Serialize};

use crate::{
    context::LocalHost,
    files::ImageFiles,
    host::{host_guard::host_if_leased, launch_spec, with_timeout},
    remote::own_disk,
};

/// The chunks that a node stores at a time.
const PARALLEL: usize = 16;

/// Names the transfer of a chunk.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Header {
    pub(super) vm: VmId,
    pub(super) to: HostId,
    pub(super) transfer: Transfer,
    /// A state that has the transfer.
    pub(super) revision: Revision,
}

/// The class of an error, and its message.
pub(super) type Failure = (TransferFailure, String);

/// The next cursor, or `None` if the transfer is complete.
pub(super) type Response = Result<Option<Vec<u8>>, Failure>;

pub(super) fn interrupted(error: impl std::fmt::Display) -> Failure {
    (TransferFailure::Interrupted, error.to_string())
}

/// Returns the VM's launch spec, after fetching its image. A failover then does not wait for the image.
pub(super) async fn launch_with_image(
    store: &Store,
    images: &Arc<ImageFiles>,
    state: &State,
    vm: VmId,
) -> Result<LaunchSpec, Failure> {
    let launch = state.instance_of(vm).and_then(|instance| launch_spec(state, instance));
    let mut launch = launch.ok_or_else(|| interrupted("the VM has no host"))?;
    images.fetch_missing(store, &launch.image).await.map_err(|error| interrupted(error.message))?;
    launch.image_paths = images.paths(&launch.image).unwrap_or_default();
    Ok(launch)
}

pub(super) async fn serve(store: Store, hosts: Vec<Arc<LocalHost>>, images: Arc<ImageFiles>) {
    let mut chunks = store.receive_layers();
    let (store, hosts, images) = (&store, &hosts, &images);
    let respond = |chunk: IncomingChunk| async move {
        if let Ok(request) = codec::decode(&chunk.header) {
            return chunk.respond(&own_disk::serve(store, hosts, images, request).await);
        }
        let response = write(store, hosts, images, &chunk).await;
        chunk.respond(&response);
    };
    stream::poll_fn(|context| chunks.poll_recv(context))
        .for_each_concurrent(PARALLEL, respond)
        .await;
}

async fn write(
    store: &Store,
    hosts: &[Arc<LocalHost>],
    images: &Arc<ImageFiles>,
    chunk: &IncomingChunk,
) -> Response {
    let Header { vm, to, transfer, revision } =
        codec::decode(&chunk.header).map_err(interrupted)?;
    let view = store.read(Consistency::AtLeast(revision)).await.map_err(interrupted)?;
    let state = &view.state;
    let host = hosts.iter().find(|host| host.id == to && !host.is_suspended());
    let host = host.filter(|host| host_if_leased(store, state, host).is_some());
    let host = host.ok_or_else(|| interrupted("the receiving host is unreachable"))?;
    let is_wanted = state.rescue_transfer(vm) == Some((transfer, to))
        || state
            .replicas
            .get(&vm)
            .is_some_and(|row| row.transfers_to(state, to).contains(&transfer));
    if !is_wanted {
        return Err(interrupted("the transfer was cancelled"));
    }
    let launch = launch_with_image(store, images, state, vm).await?;
    let write = async {
        host.driver.replicas()?.write_changes(&launch, transfer, chunk.data.to_vec()).await
    };
    with_timeout(write).await.map_err(|DriverError { kind, message }| {
        let cause = if kind == ErrorKind::Capacity {
            TransferFailure::ReceiverFull
        } else if kind == ErrorKind::NotFound {
            TransferFailure::ReceiverLacksBase
        } else {
            TransferFailure::Interrupted
        };
        (cause, format!("on host {}: {message}", host.name))
    })
}
