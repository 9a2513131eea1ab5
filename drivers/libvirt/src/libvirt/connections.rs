//! A pool of libvirt connections. Each serves one call at a time.
//!
//! Threads that share a connection block each other: libvirt's client may notice a response only with the next
//! keepalive, and libvirtd accepts five concurrent requests from a client. A call to a hung QEMU may never return. With
//! its own connection it blocks no other call.

use std::{sync::mpsc, time::Duration};

use drivers::{DriverError, ErrorKind};
use parking_lot::Mutex;
use virt::connect::Connect;

/// Most idle connections to keep.
const IDLE_MAX: usize = 8;

/// The idle connections of a host.
pub(crate) struct Connections {
    uri: String,
    idle: Mutex<Vec<Connect>>,
}

impl Connections {
    pub(crate) fn new(uri: &str) -> Connections {
        Connections { uri: uri.to_owned(), idle: Mutex::default() }
    }

    /// Takes an idle connection, or opens a new one.
    pub(crate) fn take(&self) -> Result<Connect, DriverError> {
        loop {
            let idle = self.idle.lock().pop();
            match idle {
                Some(connect) if is_alive(&connect) => return Ok(connect),
                Some(_) => {}
                None => return self.open(),
            }
        }
    }

    /// Returns a connection to the pool.
    pub(crate) fn put_back(&self, connect: Connect) {
        let mut idle = self.idle.lock();
        if idle.len() < IDLE_MAX && is_alive(&connect) {
            idle.push(connect);
        }
    }

    /// Opens a new connection, bypassing the pool.
    pub(crate) fn open(&self) -> Result<Connect, DriverError> {
        // A daemon that accepts connections but does not respond would block the caller forever.
        const TIMEOUT: Duration = Duration::from_secs(10);
        let (sender, opened) = mpsc::channel();
        let uri = self.uri.clone();
        std::thread::spawn(move || sender.send(Connect::open(Some(&uri))));
        let opened = opened.recv_timeout(TIMEOUT).map_err(|error| unreachable(&error))?;
        let connect = opened.map_err(|error| unreachable(&error.message()))?;
        // Keepalives detect a hung daemon.
        connect.set_keep_alive(5, 3).map_err(|error| unreachable(&error.message()))?;
        Ok(connect)
    }
}

/// Whether a connection is alive.
pub(crate) fn is_alive(connect: &Connect) -> bool {
    connect.is_alive().unwrap_or(false)
}

pub(crate) fn unreachable(error: &dyn std::fmt::Display) -> DriverError {
    DriverError::new(ErrorKind::Transient, format!("libvirt does not answer: {error}"))
}
