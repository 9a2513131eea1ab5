//! Notifies systemd of the node's state (`sd_notify`). Does nothing without `NOTIFY_SOCKET`.

use std::{
    ffi::OsStr,
    io,
    os::{
        linux::net::SocketAddrExt,
        unix::{
            ffi::OsStrExt,
            net::{SocketAddr, UnixDatagram},
        },
    },
    time::Duration,
};

/// The node accepts requests.
pub(super) const READY: &str = "READY=1";
/// The node is shutting down.
pub(super) const STOPPING: &str = "STOPPING=1";

pub(super) fn send_state(state: &str) {
    let Some(socket) = std::env::var_os("NOTIFY_SOCKET") else { return };
    if let Err(error) = send(&socket, state) {
        tracing::warn!(%error, state, "cannot notify systemd");
    }
}

/// `socket` is a path, or an abstract name if it starts with `@`.
fn send(socket: &OsStr, state: &str) -> io::Result<()> {
    const TIMEOUT: Duration = Duration::from_secs(1);
    let address = match socket.as_bytes() {
        [b'@', name @ ..] => SocketAddr::from_abstract_name(name)?,
        path => SocketAddr::from_pathname(OsStr::from_bytes(path))?,
    };
    let sender = UnixDatagram::unbound()?;
    sender.set_write_timeout(Some(TIMEOUT))?;
    sender.send_to_addr(state.as_bytes(), &address).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn notifications_reach_paths_and_abstract_sockets() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("notify");
        let name = format!("novacron-test-{}", std::process::id());
        let listeners = [
            (path.clone().into_os_string(), SocketAddr::from_pathname(&path).unwrap()),
            (format!("@{name}").into(), SocketAddr::from_abstract_name(&name).unwrap()),
        ];
        for (socket, address) in listeners {
            assert!(send(&socket, READY).is_err(), "nobody listens at {socket:?}");
            let listener = UnixDatagram::bind_addr(&address).unwrap();
            send(&socket, READY).unwrap();
            let mut received = [0; 64];
            let length = listener.recv(&mut received).unwrap();
            assert_eq!(&received[..length], READY.as_bytes());
        }
    }
}
