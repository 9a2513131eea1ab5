//! The messages of a replica's transfer, and their receiver.

use std::{sync::Arc, time::Duration};

use domain::{
    Revision, State, codec,
    id::{HostId, VmId},
    limit,
    replica::{Transfer, TransferFailure},
};
use drivers::{DriverError, ErrorKind, LaunchSpec};
use raft_store::{Consistency, IncomingChunk, Store};
use serde::{Deserialize, Serialize};

use crate::{
    context::LocalHost,
    files::{Fetch, ImageFiles},
    host::{host_guard::host_if_leased, launch_spec, while_advancing},
};

/// The longest time until a response. A stalled call to the driver ends earlier, and the sender waits longer.
const RESPONSE_TIME: Duration = Duration::from_millis(limit::DRIVER_CALL_MS_MAX + 15_000);

/// Names the transfer of a chunk.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Header {
    pub(crate) vm: VmId,
    pub(crate) to: HostId,
    pub(crate) transfer: Transfer,
    /// A state that has the transfer.
    pub(crate) revision: Revision,
}

/// The class of an error, and its message.
pub(crate) type Failure = (TransferFailure, String);

/// The next cursor, or `None` if the transfer is complete.
pub(crate) type Response = Result<Option<Vec<u8>>, Failure>;

pub(crate) fn interrupted(error: impl std::fmt::Display) -> Failure {
    (TransferFailure::Interrupted, error.to_string())
}

/// Makes the sender ask again later.
fn waiting(reason: &str) -> Failure {
    (TransferFailure::Waiting, reason.to_owned())
}

/// Returns the VM's launch spec, after fetching its image. A failover then does not wait for the image.
pub(crate) async fn launch_with_image(
    store: &Store,
    images: &Arc<ImageFiles>,
    state: &State,
    vm: VmId,
) -> Result<LaunchSpec, Failure> {
    let launch = state.instance_of(vm).and_then(|instance| launch_spec(state, instance));
    let mut launch = launch.ok_or_else(|| interrupted("the VM has no host"))?;

    match images.fetch_missing(store, &launch.image, Some(vm)).await {
        Ok(Fetch::Complete) => {}
        Ok(Fetch::Waiting(awaited)) => return Err(waiting(&awaited.reason)),
        Err(error) => return Err(interrupted(error.message)),
    }
    launch.image_paths = images.paths(&launch.image).unwrap_or_default();
    Ok(launch)
}

pub(super) async fn write(
    store: &Store,
    hosts: &[Arc<LocalHost>],
    images: &Arc<ImageFiles>,
    chunk: &IncomingChunk,
) -> Response {
    let Header { vm, to, transfer, revision } =
        codec::decode(&chunk.header).map_err(interrupted)?;
    let view = store.read(Consistency::AtLeast(revision)).await.map_err(interrupted)?;
    // Fetching the image can take long, so the transfer is checked against a later state.
    launch_with_image(store, images, &view.state, vm).await?;
    let view = store.view();
    let state = &view.state;
    let host = hosts.iter().find(|host| host.id == to && !host.is_suspended());
    let host = host.filter(|host| host_if_leased(store, state, host).is_some());
    let host = host.ok_or_else(|| interrupted("the receiving host is unreachable"))?;
    let is_wanted =
        state.rescue_transfers(vm).is_some_and(|(all, host)| host == to && all.contains(&transfer))
            || state
                .replicas
                .get(&vm)
                .is_some_and(|row| row.transfers_to(state, to).contains(&transfer));
    if !is_wanted {
        return Err(interrupted("the transfer was cancelled"));
    }
    let launch = launch_with_image(store, images, state, vm).await?;
    let write = async {
        host.driver.transfers()?.write_changes(&launch, transfer, chunk.data.clone()).await
    };
    let write = while_advancing(&*host.driver, vm, write, |_| ());
    let Ok(written) = tokio::time::timeout(RESPONSE_TIME, write).await else {
        return Err(waiting("the replica's disks are being written"));
    };

    written.map_err(|DriverError { kind, message }| {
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
