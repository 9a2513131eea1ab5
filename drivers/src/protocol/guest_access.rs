//! Protobuf conversions for access to guests.

use proto::driver::{self as pb, ssh_socket};

use super::{path_text, protocol_error};
use crate::{DriverError, guest_access::SshSocket};

pub(super) fn write_ssh_socket(socket: SshSocket) -> pb::SshSocket {
    let result = match socket {
        SshSocket::Open(path) => ssh_socket::Result::Path(path_text(&path)),
        SshSocket::Unavailable(reason) => ssh_socket::Result::Unavailable(reason),
    };
    pb::SshSocket { result: Some(result) }
}

pub(super) fn read_ssh_socket(socket: pb::SshSocket) -> Result<SshSocket, DriverError> {
    match socket.result {
        Some(ssh_socket::Result::Path(path)) => Ok(SshSocket::Open(path.into())),
        Some(ssh_socket::Result::Unavailable(reason)) => Ok(SshSocket::Unavailable(reason)),
        None => Err(protocol_error("GetSshSocket has returned no result")),
    }
}
