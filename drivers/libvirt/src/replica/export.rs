//! A disk that `qemu-nbd` has open. It holds QEMU's file locks, so no other process writes the disk's layers meanwhile.

use std::{
    fs::{DirBuilder, File},
    io::{self, Read},
    os::{
        fd::AsRawFd,
        unix::{fs::DirBuilderExt, net::UnixStream},
    },
    path::Path,
    process::{Child, Command, Stdio},
    sync::mpsc,
    time::{Duration, Instant},
};

use backup_job::nbd::Connection;
use domain::image::FileKind;

use crate::disk::{commit::die_with_parent, qemu_format};

const START_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(5);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Access {
    Read,
    Write,
}

pub(super) struct Export {
    pub(super) connection: Connection,
    _server: Server,
}

/// Killed when it is dropped. A qcow2 file stays consistent, and keeps all that was flushed.
struct Server {
    child: Child,
    /// Keeps the thread alive that spawned the child, which dies with that thread.
    _parent: mpsc::Sender<()>,
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Export {
    /// Opens a file with its backing chain. The socket is in `sockets` until it is connected.
    pub(super) fn open(
        file: (&Path, FileKind),
        access: Access,
        sockets: &Path,
    ) -> io::Result<Export> {
        Export::open_shared(file, access, sockets).map(|(export, [])| export)
    }

    /// Like `open`, with further connections for other clients, which negotiate by themselves.
    pub(super) fn open_shared<const N: usize>(
        (file, kind): (&Path, FileKind),
        access: Access,
        sockets: &Path,
    ) -> io::Result<(Export, [io::Result<UnixStream>; N])> {
        DirBuilder::new().recursive(true).mode(0o700).create(sockets)?;
        let (directory, name) = (File::open(sockets)?, uuid::Uuid::new_v4().to_string());
        let mut command = Command::new("qemu-nbd");
        // The path of a socket has at most 107 bytes, so both sides reach the directory through /proc.
        command.current_dir(sockets).arg(format!("--socket=/proc/self/cwd/{name}"));
        command.arg(if access == Access::Read { "--read-only" } else { "--discard=unmap" });
        command.arg(format!("--shared={}", N + 1));
        command.args(["--format", qemu_format(kind)]).arg(file);
        let mut server = Server::spawn(command)?;
        let socket = format!("/proc/self/fd/{}/{name}", directory.as_raw_fd());
        let connected = server.connect(&socket);
        let others = std::array::from_fn(|_| UnixStream::connect(&socket));
        let _ = std::fs::remove_file(sockets.join(name));
        let connection = connected.map_err(|error| server.explain(error))?;
        Ok((Export { connection, _server: server }, others))
    }

    /// Reads a range. The part beyond the disk's end is zeros.
    pub(super) fn read(&mut self, offset: u64, length: usize) -> io::Result<Vec<u8>> {
        let rest = usize::try_from(self.connection.size.saturating_sub(offset)).unwrap_or(length);
        let mut data = if rest > 0 {
            self.connection.read(offset, rest.min(length))?
        } else {
            vec![0; length]
        };
        data.resize(length, 0);
        Ok(data)
    }
}

impl Server {
    fn spawn(mut command: Command) -> io::Result<Server> {
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped());
        let ((parent, dropped), (sender, spawned)) = (mpsc::channel(), mpsc::channel());
        std::thread::Builder::new().name("nbd".to_owned()).spawn(move || {
            let _ = sender.send(die_with_parent(&mut command).spawn());
            let _ = dropped.recv();
        })?;
        let child = spawned.recv_timeout(START_TIMEOUT).map_err(io::Error::other)?;
        let failed = |error| {
            io::Error::other(format!("cannot start qemu-nbd (package qemu-utils): {error}"))
        };
        Ok(Server { child: child.map_err(failed)?, _parent: parent })
    }

    fn connect(&mut self, socket: &str) -> io::Result<Connection> {
        let begun = Instant::now();
        loop {
            match UnixStream::connect(socket) {
                Ok(stream) => return Connection::negotiate(stream),
                Err(error)
                    if self.child.try_wait()?.is_some() || begun.elapsed() > START_TIMEOUT =>
                {
                    return Err(error);
                }
                Err(_) => std::thread::sleep(POLL_INTERVAL),
            }
        }
    }

    /// Ends the process, and returns its own error message if it has printed one.
    fn explain(&mut self, error: io::Error) -> io::Error {
        let _ = self.child.kill();
        let mut text = String::new();
        let _ = self.child.stderr.take().map(|mut pipe| pipe.read_to_string(&mut text));
        if text.is_empty() { error } else { io::Error::other(text.trim()) }
    }
}
