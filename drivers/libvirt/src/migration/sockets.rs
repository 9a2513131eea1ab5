//! Timeouts for the connections over which QEMU sends a guest. QEMU has none: when it cancels a disk's copy, it stops the
//! guest until the target replies, and libvirt blocks every call for the domain meanwhile.

use std::{
    net::Shutdown,
    sync::mpsc::{self, RecvTimeoutError, Sender},
    time::Duration,
};

use socket2::{Socket, TcpKeepalive};

use crate::guest::process::Process;

/// Shorter than the 30 s after which libvirt's own keepalive cancels the copy.
const SILENCE_TIMEOUT: Duration = Duration::from_secs(20);
const PROBE_INTERVAL: Duration = Duration::from_secs(2);
/// libvirt's `migration_port_min`. A disk on a storage server has a lower port.
const FIRST_PORT: u16 = 49_152;

/// Runs a thread until it is dropped.
#[must_use]
pub(super) struct Timer {
    _stop: Sender<()>,
}

/// Makes the kernel close each connection that the target's host stops answering. QEMU opens them one after another.
pub(super) fn time_out_on_silence(qemu: Process) -> Timer {
    let probes = TcpKeepalive::new().with_time(PROBE_INTERVAL).with_interval(PROBE_INTERVAL);
    repeat(qemu, Duration::from_millis(500), move |socket| {
        let _ = socket.set_tcp_keepalive(&probes);
        let _ = socket.set_tcp_user_timeout(Some(SILENCE_TIMEOUT));
    })
}

/// Shuts the connections down after a delay, for a target whose kernel answers but whose QEMU hangs.
pub(super) fn shut_down_after(qemu: Process, delay: Duration) -> Timer {
    repeat(qemu, delay, |socket| drop(socket.shutdown(Shutdown::Both)))
}

/// Applies `change` to each connection to the target, after every `interval`.
fn repeat(qemu: Process, interval: Duration, change: impl Fn(&Socket) + Send + 'static) -> Timer {
    let (sender, stop) = mpsc::channel();
    std::thread::spawn(move || {
        while stop.recv_timeout(interval) == Err(RecvTimeoutError::Timeout) {
            match qemu.sockets() {
                Ok(all) => all
                    .into_iter()
                    .map(Socket::from)
                    .filter(is_to_target)
                    .for_each(|it| change(&it)),
                Err(_) if !qemu.is_alive() => return,
                Err(error) => return tracing::warn!(%error, "cannot access the sockets of QEMU"),
            }
        }
    });
    Timer { _stop: sender }
}

fn is_to_target(socket: &Socket) -> bool {
    let peer = socket.peer_addr().ok().and_then(|peer| peer.as_socket());
    peer.is_some_and(|peer| peer.port() >= FIRST_PORT)
}

#[cfg(test)]
mod tests {
    use std::{
        net::{TcpListener, TcpStream},
        os::fd::OwnedFd,
    };

    use super::*;

    /// Gives a process one connection to a storage server and one to a target. Only the second may change.
    fn check(start: fn(Process) -> Timer, has_changed: fn(&Socket) -> bool) {
        let listeners = [20_000..30_000, 61_000..65_000].map(|mut ports| {
            ports.find_map(|port| TcpListener::bind(("127.0.0.1", port)).ok()).unwrap()
        });
        let [storage, target] = listeners
            .each_ref()
            .map(|it| Socket::from(TcpStream::connect(it.local_addr().unwrap()).unwrap()));
        let copy = |socket: &Socket| OwnedFd::from(socket.try_clone().unwrap());
        let mut sleep = std::process::Command::new("sleep");
        let mut child =
            sleep.arg("600").stdin(copy(&storage)).stdout(copy(&target)).spawn().unwrap();
        let _timer = start(Process::with_pid(child.id().try_into().unwrap()).unwrap());
        eventually::blocking::until("the socket changes", || has_changed(&target));
        assert!(!has_changed(&storage));
        child.kill().and_then(|()| child.wait()).unwrap();
    }

    #[test]
    fn only_connections_to_the_target_time_out() {
        check(time_out_on_silence, |it| {
            it.keepalive().unwrap() && it.tcp_user_timeout().unwrap() == Some(SILENCE_TIMEOUT)
        });
    }

    #[test]
    fn only_connections_to_the_target_are_shut_down() {
        check(|qemu| shut_down_after(qemu, Duration::from_millis(1)), |it| it.send(&[0]).is_err());
    }
}
