//! The stream between two drivers in a live migration between clusters. The nodes carry it through the target's API.
//!
//! ```text
//!  source   Offer         memory, disks …   DisksComplete   rest of memory             HandedOver
//!  target          Ready                                                     Arrived
//! ```
//!
//! A frame has one byte for its channel, four for its length, and the payload. Channel 0 has messages as JSON.

use std::{io, time::Duration};

use domain::{disk::Layer, operation::Progress, remote::Live};
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

use crate::{DriverError, ErrorKind};

/// The largest payload of a frame.
pub const PAYLOAD_BYTES_MAX: usize = 256 << 10;
/// A stream ends if no frame arrives, or none can be sent, for this long.
/// The timeout is short because a stall can keep the guest paused.
pub const TIMEOUT: Duration = Duration::from_secs(15);

/// The options of the sending end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Source {
    /// The layer of the snapshot that the receiver has.
    pub since: Layer,
    /// MiB/s. 0: no limit.
    pub bandwidth_mib_s: u32,
    /// The limits for the guest's pause.
    pub live: Live,
}

/// A message between the two drivers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Message {
    /// The guest's machine, in a form that depends on the driver.
    Offer(serde_json::Value),
    /// The target accepts data.
    Ready,
    /// A heartbeat.
    Alive,
    /// The source's progress, for its node.
    Progress(Progress),
    /// The guest is paused, and the target has acknowledged all its writes.
    DisksComplete,
    /// The target has the whole guest, paused, and its disks are durable.
    Arrived,
    /// The source has ended its guest.
    HandedOver,
    /// The sender gives up, for this reason.
    Failed(String),
}

/// One unit of a stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Frame {
    /// A message.
    Message(Message),
    /// Bytes on a channel above 0. No bytes end the channel.
    Data(u8, Vec<u8>),
}

/// Converts an error of a stream's connection.
#[must_use]
pub fn broken(error: impl std::fmt::Display) -> DriverError {
    DriverError::new(
        ErrorKind::Transient,
        format!("the stream between the clusters has failed: {error}"),
    )
}

/// Limits one read or write to [`TIMEOUT`].
///
/// # Errors
/// If it fails or times out.
pub async fn in_time<T>(call: impl Future<Output = io::Result<T>>) -> Result<T, DriverError> {
    let timed_out = |_| broken(format!("no progress for {} s", TIMEOUT.as_secs()));
    let failed = |error: io::Error| match error.kind() == io::ErrorKind::UnexpectedEof {
        true => broken("its connection was closed"),
        false => broken(error),
    };
    tokio::time::timeout(TIMEOUT, call).await.map_err(timed_out)?.map_err(failed)
}

impl Frame {
    /// Returns the frame's bytes.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let (channel, payload) = match self {
            Frame::Message(message) => (0, &serde_json::to_vec(message).unwrap_or_default()),
            Frame::Data(channel, data) => (*channel, data),
        };
        let length = u32::try_from(payload.len()).unwrap_or(u32::MAX);
        [&[channel][..], &length.to_be_bytes(), payload].concat()
    }

    /// Sends the frame.
    ///
    /// # Errors
    /// If the connection fails or stalls.
    pub async fn write(&self, to: &mut (impl AsyncWrite + Unpin)) -> Result<(), DriverError> {
        in_time(to.write_all(&self.encode())).await
    }

    /// Reads the next frame.
    ///
    /// # Errors
    /// If the connection fails or stalls, the frame is malformed, or the other end has sent [`Message::Failed`].
    pub async fn read(from: &mut (impl AsyncRead + Unpin)) -> Result<Frame, DriverError> {
        let mut header = [0; 5];
        in_time(from.read_exact(&mut header)).await?;
        let [channel, length @ ..] = header;
        let length = u32::from_be_bytes(length) as usize;
        if length > PAYLOAD_BYTES_MAX {
            return Err(broken("a frame is too large"));
        }
        let mut payload = vec![0; length];
        in_time(from.read_exact(&mut payload)).await?;
        if channel > 0 {
            return Ok(Frame::Data(channel, payload));
        }
        let message = serde_json::from_slice(&payload).map_err(broken)?;
        if let Message::Failed(reason) = message {
            return Err(DriverError::new(ErrorKind::Transient, reason));
        }
        Ok(Frame::Message(message))
    }
}

impl Message {
    /// Reads the next message that is no heartbeat.
    ///
    /// # Errors
    /// As [`Frame::read`], or if data comes first.
    pub async fn read(from: &mut (impl AsyncRead + Unpin)) -> Result<Message, DriverError> {
        loop {
            match Frame::read(from).await? {
                Frame::Message(Message::Alive) => {}
                Frame::Message(message) => return Ok(message),
                Frame::Data(..) => return Err(broken("data has come too early")),
            }
        }
    }

    /// Waits for this message.
    ///
    /// # Errors
    /// As [`Message::read`], or if another one comes.
    pub async fn expect(self, from: &mut (impl AsyncRead + Unpin)) -> Result<(), DriverError> {
        let unexpected = || broken("the other driver is of another kind or release");
        (Message::read(from).await? == self).then_some(()).ok_or_else(unexpected)
    }
}
