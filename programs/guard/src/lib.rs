//! The protocol between a host's guard and its node and driver: one request line and one response line, over a Unix
//! socket. The guard is the process that kills the host's guests when its lease expires (self-fencing).
//!
//! The node reports each renewal of the host's lease. The driver asks for permission before it lets a guest run. Calls
//! block for [`TIMEOUT`] at most.

mod injected_bug;
mod request;

pub use injected_bug::InjectedBug;
pub use request::{
    FencingLevel, HEAD_START_MAX, Renewal, Request, WATCHDOG_TIMEOUT, deadline, may_pet,
    since_boot, ttl_for,
};

use std::{
    io::{BufRead, BufReader, Write},
    os::unix::net::UnixStream,
    path::{Path, PathBuf},
    time::Duration,
};

/// Timeout for a response.
pub const TIMEOUT: Duration = Duration::from_secs(1);

/// The name under which the kernel's `softdog` presents itself.
pub const SOFTDOG_IDENTITY: &str = "Software Watchdog";

/// The SMBIOS manufacturer of every NovaCron guest. It appears in QEMU's arguments.
pub const MANUFACTURER: &str = "NovaCron";

/// The SMBIOS family of guests that keep running when the lease expires, because their VMs never fail over. It is in
/// QEMU's arguments, so it cannot change while the guest runs.
pub const SPARED_FAMILY: &str = "failover-stay";

/// Why a guard did not do what it was asked.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The guard did not respond.
    #[error("the guard at {0} does not respond: {1}; check that novacron-guard is running")]
    Unreachable(PathBuf, std::io::Error),
    /// The guard refused, for this reason.
    #[error("the guard refused: {0}")]
    Refused(String),
}

/// The refusal of [`Request::MayExecute`] if the leases hold, but the VM has no guest yet. It is part of the protocol.
pub const NO_GUEST: &str = "the guest is not in the guard's directory";

/// Sends a request to the guard at `socket` and returns the text after `ok`.
///
/// # Errors
/// If the guard does not respond in time, or refuses.
pub fn send(socket: &Path, request: &Request) -> Result<String, Error> {
    parse_response(socket, exchange(socket, request))
}

/// Returns the text after `ok` in a line from the guard at `socket`.
///
/// # Errors
/// If no whole line was read, or the guard refuses.
pub fn parse_response(socket: &Path, line: std::io::Result<String>) -> Result<String, Error> {
    let unreachable = |error| Error::Unreachable(socket.to_owned(), error);
    let response = line.map_err(unreachable)?;
    match response.trim_end().split_once(' ').unwrap_or((response.trim_end(), "")) {
        ("ok", rest) => Ok(rest.to_owned()),
        (_, reason) if response.ends_with('\n') => Err(Error::Refused(reason.to_owned())),
        _ => Err(unreachable(std::io::ErrorKind::UnexpectedEof.into())),
    }
}

fn exchange(socket: &Path, request: &Request) -> std::io::Result<String> {
    let mut stream = UnixStream::connect(socket)?;
    stream.set_read_timeout(Some(TIMEOUT))?;
    stream.set_write_timeout(Some(TIMEOUT))?;
    stream.write_all(format!("{request}\n").as_bytes())?;
    let mut response = String::new();
    BufReader::new(stream).read_line(&mut response)?;
    Ok(response)
}
