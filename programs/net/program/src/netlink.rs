//! A blocking netlink connection to one namespace.

pub mod device;
pub mod entry;
mod read;

use std::{cell::Cell, io, time::Duration};

use anyhow::{Context, Result};
use netlink_packet_core::{
    Emitable, NLM_F_ACK, NLM_F_DUMP, NLM_F_REQUEST, NetlinkBuffer, NetlinkMessage, parse_i32,
};
use netlink_packet_route::RouteNetlinkMessage;
use netlink_sys::{Socket, SocketAddr};
use nix::libc::{NETLINK_ROUTE, NLMSG_DONE, NLMSG_ERROR};

const TIMEOUT: Duration = Duration::from_secs(10);
/// The acknowledgements of one batch must fit into the socket's buffer.
const BATCH_MESSAGES: usize = 64;
/// The kernel sends at most 32 KiB at a time, unless a single device's message is larger.
const RECEIVE_BYTES: usize = 64 << 10;

/// A message, and its flags besides `NLM_F_REQUEST` and `NLM_F_ACK`.
pub type Change = (RouteNetlinkMessage, u16);

pub struct Netlink {
    socket: Socket,
    /// Distinguishes responses from those to an earlier request that failed halfway.
    sequence: Cell<u32>,
}

/// Opens a netlink socket in the calling thread's namespace.
pub fn connect(protocol: i32) -> Result<Socket> {
    let socket = Socket::new(protocol).context("cannot open a netlink socket")?;
    socket.connect(&SocketAddr::new(0, 0))?;
    socket2::SockRef::from(&socket).set_read_timeout(Some(TIMEOUT))?;
    Ok(socket)
}

impl Netlink {
    pub fn open() -> Result<Netlink> {
        let socket = connect(NETLINK_ROUTE)?;
        socket.set_cap_ack(true)?;
        // Only then does the kernel filter dumps. A host may have a million routes.
        socket.set_netlink_strict_chk(true)?;
        Ok(Netlink { socket, sequence: Cell::new(0) })
    }

    /// Sends one change.
    fn change(&self, change: Change) -> io::Result<()> {
        self.change_all(vec![change])?.pop().unwrap_or(Ok(()))
    }

    /// Sends changes in order, and returns the result of each.
    fn change_all(&self, changes: Vec<Change>) -> io::Result<Vec<io::Result<()>>> {
        let mut results = Vec::with_capacity(changes.len());
        let mut changes = changes.into_iter().peekable();
        while changes.peek().is_some() {
            let batch = changes.by_ref().take(BATCH_MESSAGES);
            let count = self.send(batch.map(|(message, flags)| (message, flags | NLM_F_ACK)))?;
            let expected = results.len() + count;
            self.receive(|kind, payload| {
                if kind == NLMSG_ERROR {
                    results.push(error_code(payload));
                }
                results.len() == expected
            })?;
        }
        Ok(results)
    }

    /// Lists objects. `parse` gets each one's message, and may skip it.
    fn dump<T>(
        &self,
        request: RouteNetlinkMessage,
        mut parse: impl FnMut(&[u8]) -> Option<T>,
    ) -> io::Result<Vec<T>> {
        self.send([(request, NLM_F_DUMP)].into_iter())?;
        let (mut found, mut result) = (Vec::new(), Ok(()));
        self.receive(|kind, payload| {
            let is_last = kind == NLMSG_DONE || kind == NLMSG_ERROR;
            if is_last {
                result = error_code(payload);
            } else {
                found.extend(parse(payload));
            }
            is_last
        })?;
        result.map(|()| found)
    }

    fn send(&self, messages: impl Iterator<Item = Change>) -> io::Result<usize> {
        self.sequence.set(self.sequence.get().wrapping_add(1));
        let (mut bytes, mut count) = (Vec::new(), 0);
        for (message, flags) in messages {
            let mut message = NetlinkMessage::from(message);
            message.header.flags = NLM_F_REQUEST | flags;
            message.header.sequence_number = self.sequence.get();
            message.emit(&mut bytes).map_err(io::Error::other)?;
            bytes.resize(bytes.len().next_multiple_of(4), 0);
            count += 1;
        }
        self.socket.send(&bytes, 0)?;
        Ok(count)
    }

    /// Passes the type and payload of each response to `handle`, until that returns true.
    fn receive(&self, mut handle: impl FnMut(i32, &[u8]) -> bool) -> io::Result<()> {
        let mut bytes = vec![0; RECEIVE_BYTES];
        loop {
            let received = self.socket.recv(&mut bytes, 0)?;
            let mut rest = &bytes[..received];
            while !rest.is_empty() {
                let message = NetlinkBuffer::new(rest).map_err(io::Error::other)?;
                if message.sequence_number() == self.sequence.get()
                    && handle(message.message_type().into(), message.payload())
                {
                    return Ok(());
                }
                let length = (message.length() as usize).next_multiple_of(4);
                rest = rest.get(length..).unwrap_or_default();
            }
        }
    }
}

fn error_code(payload: &[u8]) -> io::Result<()> {
    match payload.get(..4).and_then(|code| parse_i32(code).ok()) {
        Some(code) if code < 0 => Err(io::Error::from_raw_os_error(-code)),
        _ => Ok(()),
    }
}
