//! Live migration between clusters, without any connection between their libvirt daemons.
//!
//! The source's QEMU sends its memory into a socket, and mirrors each disk's top layer by NBD into another. The target's
//! libvirt restores the memory as a saved guest, with a definition that the target has written itself.
//!
//! A snapshot with memory is the same stream, written to a volume (`save`) and read from it (`wake`).

mod hardware;
mod incoming;
mod memory_volume;
mod outgoing;
mod qemu;
mod save;
mod saved_guest;
mod wake;

use std::{os::unix::net::UnixStream as StdUnixStream, path::PathBuf, time::Duration};

use drivers::{
    DriverError, ErrorKind, LaunchSpec,
    guest_access::offer_socket,
    stream::{Frame, Message, PAYLOAD_BYTES_MAX, Source, TIMEOUT, broken, in_time},
};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{
        UnixStream,
        unix::{OwnedReadHalf, OwnedWriteHalf},
    },
    sync::mpsc,
    task::JoinSet,
    time::timeout,
};

use crate::host::LibvirtHost;

/// The channel of the guest's memory. The disks' channels follow.
const MEMORY: u8 = 1;
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(1);

/// The connection to the other driver.
struct Link {
    from: OwnedReadHalf,
    to: mpsc::Sender<Frame>,
}

impl Link {
    async fn send(&self, message: Message) -> Result<(), DriverError> {
        self.to.send(Frame::Message(message)).await.map_err(broken)
    }
}

fn conflict(message: impl Into<String>) -> DriverError {
    DriverError::new(ErrorKind::Conflict, message)
}

/// Adds a remedy to an error that another attempt would get too.
fn with_remedy(error: DriverError, remedy: &str) -> DriverError {
    match error.kind == ErrorKind::Conflict {
        true => conflict(format!("{}; {remedy}", error.message)),
        false => error,
    }
}

pub(super) fn open(
    host: LibvirtHost,
    launch: LaunchSpec,
    source: Option<Source>,
) -> Result<PathBuf, DriverError> {
    let permit = host.host.transfers.streams.try_take(launch.vm);
    let permit = permit.ok_or_else(|| conflict("an earlier stream of the VM has not ended"))?;
    let directory = host.host.instances_dir.with_file_name("");
    let serve = move |node: UnixStream| async move {
        // The queue is short, because its content adds to the guest's pause.
        let ((from, writer), (to, frames)) = (node.into_split(), mpsc::channel(1));
        tokio::spawn(write_frames(frames, writer));
        let (mut link, vm) = (Link { from, to }, launch.vm);
        let result = match source {
            Some(source) => outgoing::send(&host, launch, source, &mut link).await,
            None => incoming::receive(&host, launch, &mut link).await,
        };
        drop(permit);
        host.host.background.add(vm);
        if let Err(error) = &result {
            tracing::warn!(%vm, %error, "a live migration between clusters has failed");
            // An observation resumes a guest that the stream has left paused.
            let _ = host.with_lock(vm, move |ctx| ctx.observation(vm)).await;
        }
        let _ = link.send(result.unwrap_or_else(|error| Message::Failed(error.message))).await;
        // A node whose writes fail would close the connection before it has passed the last message on.
        let _ = timeout(TIMEOUT, tokio::io::copy(&mut link.from, &mut tokio::io::sink())).await;
    };
    offer_socket(&directory, serve).map_err(broken)
}

/// Sends the frames, and heartbeats between them.
async fn write_frames(
    mut frames: mpsc::Receiver<Frame>,
    mut to: OwnedWriteHalf,
) -> Result<(), DriverError> {
    const HEARTBEAT: Option<Frame> = Some(Frame::Message(Message::Alive));
    while let Some(frame) = timeout(HEARTBEAT_INTERVAL, frames.recv()).await.unwrap_or(HEARTBEAT) {
        frame.write(&mut to).await?;
    }
    Ok(())
}

/// Local sockets that are connected to consecutive channels. Dropping it closes them.
struct Channels {
    first: u8,
    writers: Vec<OwnedWriteHalf>,
    _readers: JoinSet<()>,
}

impl Channels {
    fn connect(
        link: &Link,
        first: u8,
        sockets: Vec<StdUnixStream>,
    ) -> Result<Channels, DriverError> {
        let (mut writers, mut readers) = (Vec::new(), JoinSet::new());
        for (channel, socket) in (first..=u8::MAX).zip(sockets) {
            socket.set_nonblocking(true).map_err(broken)?;
            let (reader, writer) = UnixStream::from_std(socket).map_err(broken)?.into_split();
            readers.spawn(forward(reader, channel, link.to.clone()));
            writers.push(writer);
        }
        Ok(Channels { first, writers, _readers: readers })
    }

    /// Passes the other end's data on. A program that has closed its socket reports its own failure.
    async fn deliver(&mut self, channel: u8, data: &[u8]) -> Result<(), DriverError> {
        let writer = self.writers.get_mut(usize::from(channel.wrapping_sub(self.first)));
        let writer = writer.ok_or_else(|| broken("a frame has an unknown channel"))?;
        let write = async {
            if data.is_empty() { writer.shutdown().await } else { writer.write_all(data).await }
        };
        in_time(async { write.await.or(Ok(())) }).await
    }
}

async fn forward(mut from: OwnedReadHalf, channel: u8, to: mpsc::Sender<Frame>) {
    loop {
        let mut data = Vec::with_capacity(PAYLOAD_BYTES_MAX);
        let is_last = from.read_buf(&mut data).await.unwrap_or(0) == 0;
        if to.send(Frame::Data(channel, data)).await.is_err() || is_last {
            return;
        }
    }
}
