//! Connections to libvirt, each of which serves one call at a time.
//!
//! Threads that share one wait for each other: libvirt's client may notice an answer only with the next keepalive, and
//! its daemon takes five requests at one time from a client. A call to a QEMU that hangs may never be answered. So it
//! keeps its connection, and nobody else waits for it.

use std::{
    sync::{Mutex, mpsc},
    time::Duration,
};

use drivers::{DriverError, ErrorKind};
use virt::connect::Connect;

use crate::host::lock;

/// Connections that are kept while nobody uses them.
const IDLE_MAX: usize = 8;

/// The connections of a host that no call uses.
pub(crate) struct Connections {
    uri: String,
    idle: Mutex<Vec<Connect>>,
}

impl Connections {
    pub(crate) fn to(uri: &str) -> Connections {
        Connections { uri: uri.to_owned(), idle: Mutex::default() }
    }

    /// One for a call: one that is there, or a new one.
    pub(crate) fn take(&self) -> Result<Connect, DriverError> {
        loop {
            let idle = lock(&self.idle).pop();
            match idle {
                Some(connect) if is_whole(&connect) => return Ok(connect),
                Some(_) => {}
                None => return self.open(),
            }
        }
    }

    /// Takes one back that the call needs no more.
    pub(crate) fn give_back(&self, connect: Connect) {
        let mut idle = lock(&self.idle);
        if idle.len() < IDLE_MAX && is_whole(&connect) {
            idle.push(connect);
        }
    }

    /// One that is never given back.
    pub(crate) fn open(&self) -> Result<Connect, DriverError> {
        // A daemon that takes connections and does not answer would hold whoever asks for ever.
        const PATIENCE: Duration = Duration::from_secs(10);
        let (tell, opened) = mpsc::channel();
        let uri = self.uri.clone();
        std::thread::spawn(move || tell.send(Connect::open(Some(&uri))));
        let opened = opened.recv_timeout(PATIENCE).map_err(|error| unreachable(&error))?;
        let connect = opened.map_err(|error| unreachable(&error.message()))?;
        // A daemon that hangs is noticed after some seconds.
        connect.set_keep_alive(5, 3).map_err(|error| unreachable(&error.message()))?;
        Ok(connect)
    }
}

/// Whether a connection has not broken.
pub(crate) fn is_whole(connect: &Connect) -> bool {
    connect.is_alive().unwrap_or(false)
}

pub(crate) fn unreachable(error: &dyn std::fmt::Display) -> DriverError {
    DriverError::new(ErrorKind::Transient, format!("libvirt does not answer: {error}"))
}
