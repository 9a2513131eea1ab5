//! The source's end of a mailbox. It connects to the target's libvirt at the migration's address, and so is
//! authenticated and encrypted like the migration.

use std::{
    path::Path,
    sync::atomic::{AtomicBool, AtomicU64, Ordering},
    time::{Duration, Instant},
};

use domain::id::VmId;
use drivers::DriverError;
use parking_lot::Mutex;
use virt::{connect::Connect, error::Error, storage_vol::StorageVol, stream::Stream};

use super::message::{
    self, PAYLOAD_FILE, PAYLOAD_OFFSET, REQUEST_FILE, RESPONSE_FILE, Reply, Request, Response,
    transient,
};
use crate::libvirt::connections::Connections;

/// Bytes per write to a stream. Every libvirt accepts packets of this size.
const PACKET_BYTES: usize = 128 << 10;
const POLL_INTERVAL: Duration = Duration::from_millis(5);
const POLL_INTERVAL_MAX: Duration = Duration::from_millis(100);

/// State that the thread of a transfer shares with the call that monitors it.
pub(super) struct TransferState {
    /// Bytes of frozen layers that the target has confirmed.
    pub(super) confirmed_bytes: AtomicU64,
    pub(super) is_cancelled: AtomicBool,
    sent_at: Mutex<Instant>,
}

impl TransferState {
    pub(super) fn new() -> TransferState {
        TransferState {
            confirmed_bytes: AtomicU64::new(0),
            is_cancelled: AtomicBool::new(false),
            sent_at: Mutex::new(Instant::now()),
        }
    }

    /// The time since the last packet was sent.
    pub(super) fn idle_time(&self) -> Duration {
        self.sent_at.lock().elapsed()
    }

    fn check_cancelled(&self) -> Result<(), DriverError> {
        if self.is_cancelled.load(Ordering::SeqCst) {
            return Err(transient("the transfer was cancelled"));
        }
        Ok(())
    }
}

/// A connection to a VM's mailbox on the target. Its calls block until `state` is cancelled.
pub(super) struct Mailbox<'a> {
    request: StorageVol,
    payload: StorageVol,
    response: StorageVol,
    connect: Connect,
    /// 0: no limit.
    bandwidth_mib_s: u32,
    state: &'a TransferState,
}

impl<'a> Mailbox<'a> {
    /// Makes the target's libvirt serve `directory` as a pool. The target's driver removes the pool.
    pub(super) fn open(
        address: &str,
        (vm, directory): (VmId, &Path),
        bandwidth_mib_s: u32,
        state: &'a TransferState,
    ) -> Result<Mailbox<'a>, DriverError> {
        let connect = Connections::new(address).open().map_err(|error| {
            transient(format!("cannot connect to the target host at {address}: {}", error.message))
        })?;
        let name = message::pool_name(vm);
        let path = directory.to_string_lossy();
        let path = quick_xml::escape::escape(&*path);
        let xml = format!(
            "<pool type='dir'><name>{name}</name><target><path>{path}</path></target></pool>"
        );
        let pool = match connect.lookup_storage_pool_by_name(&name) {
            Ok(pool) => pool.refresh(0).map(|()| pool),
            Err(_) => connect.create_storage_pool_xml(&xml, 0),
        };
        let pool = pool.map_err(|error| {
            transient(format!(
                "the target host's libvirt cannot open a directory pool for the VM's layers: {}; check that its \
                 storage driver is installed",
                error.message()
            ))
        })?;
        let volume = |name| pool.lookup_storage_vol_by_name(name).map_err(failed);
        Ok(Mailbox {
            request: volume(REQUEST_FILE)?,
            payload: volume(PAYLOAD_FILE)?,
            response: volume(RESPONSE_FILE)?,
            connect,
            bandwidth_mib_s,
            state,
        })
    }

    /// Sends a request, and waits for the reply of the target's driver.
    pub(super) fn call(&self, request: &Request, payload: &[u8]) -> Result<Reply, DriverError> {
        if !payload.is_empty() {
            self.upload(&self.payload, PAYLOAD_OFFSET, payload)?;
        }
        self.upload(&self.request, 0, &message::encode(request)?)?;
        let mut interval = POLL_INTERVAL;
        loop {
            std::thread::sleep(interval);
            self.state.check_cancelled()?;
            let response = message::decode::<Response>(&self.download(&self.response)?);
            if let Some(response) = response.filter(|response| response.id == request.id) {
                let refused = |reason| transient(format!("on the target host: {reason}"));
                return response.result.map_err(refused);
            }
            interval = (interval + POLL_INTERVAL).min(POLL_INTERVAL_MAX);
        }
    }

    fn upload(&self, volume: &StorageVol, offset: u64, data: &[u8]) -> Result<(), DriverError> {
        let stream = Stream::new(&self.connect, 0).map_err(failed)?;
        volume.upload(&stream, offset, 0, 0).map_err(failed)?;
        let sent = self.send(&stream, data);
        close(stream, sent)
    }

    fn send(&self, stream: &Stream, data: &[u8]) -> Result<(), DriverError> {
        let (started, mut sent_bytes) = (Instant::now(), 0);
        while sent_bytes < data.len() {
            self.state.check_cancelled()?;
            let packet = &data[sent_bytes..data.len().min(sent_bytes + PACKET_BYTES)];
            sent_bytes += stream.send(packet).map_err(failed)?.unsigned_abs();
            *self.state.sent_at.lock() = Instant::now();
            let bytes_s = u64::from(self.bandwidth_mib_s) << 20;
            if let Some(due_us) = (sent_bytes as u64 * 1_000_000).checked_div(bytes_s) {
                std::thread::sleep(Duration::from_micros(due_us).saturating_sub(started.elapsed()));
            }
        }
        Ok(())
    }

    fn download(&self, volume: &StorageVol) -> Result<Vec<u8>, DriverError> {
        let stream = Stream::new(&self.connect, 0).map_err(failed)?;
        volume.download(&stream, 0, 0, 0).map_err(failed)?;
        let (mut data, mut packet) = (Vec::new(), [0; 4_096]);
        let received = loop {
            match stream.recv(&mut packet) {
                Ok(0) => break Ok(data),
                Ok(length) => data.extend_from_slice(&packet[..length.unsigned_abs()]),
                Err(error) => break Err(failed(error)),
            }
        };
        close(stream, received)
    }
}

/// Finishes a stream, or aborts it after an error.
fn close<T>(stream: Stream, result: Result<T, DriverError>) -> Result<T, DriverError> {
    if result.is_ok() {
        stream.finish().map_err(failed)?;
    } else {
        let _ = stream.abort();
    }
    result
}

/// Never ambiguous: the guest has not begun to leave.
fn failed(error: Error) -> DriverError {
    transient(format!("cannot send the VM's layers to the target host: {}", error.message()))
}
