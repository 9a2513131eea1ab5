//! The socket on which a driver's process serves the protocol.

use std::{os::unix::fs::PermissionsExt, path::Path, sync::Arc};

use proto::driver::driver_server::DriverServer;
use tokio::net::UnixListener;
use tokio_stream::wrappers::UnixListenerStream;

use super::server::DriverService;
use crate::Driver;

/// Serves `driver` on a Unix socket that only this user may use, until the process ends.
///
/// # Errors
/// If the socket cannot be created.
pub async fn serve(driver: Arc<dyn Driver>, socket: &Path) -> std::io::Result<()> {
    // Remove a stale socket. The caller's lock proves that the previous process is dead.
    let _ = std::fs::remove_file(socket);
    let listener = UnixListener::bind(socket)?;
    std::fs::set_permissions(socket, std::fs::Permissions::from_mode(0o600))?;
    // The default frames of 16 KiB cost a system call each, which limits the rate of disk data.
    tonic::transport::Server::builder()
        .max_frame_size(1 << 20)
        .initial_stream_window_size(4 << 20)
        .initial_connection_window_size(16 << 20)
        .add_service(DriverServer::new(DriverService(driver)))
        .serve_with_incoming(UnixListenerStream::new(listener))
        .await
        .map_err(std::io::Error::other)
}
