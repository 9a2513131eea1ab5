//! Serves the files on a backup's disks (docs/adr/0104-guestfish-reads-files-from-backups.md).
//!
//! guestfish mounts the disks in a VM of its own, so this machine's kernel reads no file system of a guest. It gets the
//! disks by NBD, and only the blobs that it reads leave the store.

mod blobs;
mod guestfish;
mod nbd;
mod tree;

use std::{
    fs::File,
    io::{self, BufRead, BufReader, Read, Write},
    os::{
        fd::AsRawFd,
        unix::net::{UnixListener, UnixStream},
    },
    path::Path,
    sync::{Arc, mpsc},
    thread,
    time::Duration,
};

use backup_job::{
    Output,
    files::{ENTRIES_MAX, IDLE_TIMEOUT, Reply, Request, SOCKET},
};

use super::restore::stored_disk;
use crate::{
    failure::{OrTransient, Result},
    node,
    repository::{
        Repository,
        index::Index,
        snapshot::{self, Backups},
    },
};
use blobs::Blobs;
use guestfish::{Error, Guestfish, Home};
use tree::Tree;

/// The longest wait for the node to send or to take a message.
const NODE_TIMEOUT: Duration = Duration::from_secs(120);
const REQUEST_BYTES_MAX: u64 = 64 << 10;
const ENTRIES_PER_REPLY: usize = 100;

pub fn run(
    repository: &'static Repository,
    backup: &str,
    disks: &[String],
    directory: &Path,
) -> Result<Output> {
    let connections = listen(directory).or_cannot("listen for the node")?;

    let backups = Backups::load(repository)?;
    let root = backups.find(backup).ok_or_else(|| snapshot::not_found(repository, backup))?.tree;
    let blobs = Arc::new(Blobs::new(Index::load(repository)?));

    let home = Home::create().or_cannot("create a directory for guestfish")?;
    let mut sockets = Vec::new();
    for name in disks {
        let segments = stored_disk(&blobs.index, (backup, root), name)?;
        let (path, listener) = home.listen(sockets.len()).or_cannot("serve a disk")?;
        nbd::serve(listener, blobs.clone(), segments);
        sockets.push(path);
    }

    let opened = Guestfish::start(home, &sockets).and_then(Tree::inspect);
    blobs.check()?;
    let mut tree = opened?;

    while let Ok(connection) = connections.recv_timeout(IDLE_TIMEOUT) {
        node::note_activity();
        let mut client = Client(connection);
        let Ok(request) = client.receive() else { continue };

        let served = serve(&mut tree, &request, &mut client);
        // After an error of a disk, its file systems cannot be trusted.
        blobs.check()?;
        let last = match served {
            Ok(more) => Reply::Done(more),
            Err(Error::Refused(reason)) if reason.ends_with("No such file or directory") => {
                Reply::Missing(reason)
            }
            Err(Error::Refused(reason)) => Reply::Refused(reason),
            Err(Error::Abandoned) if !request.is_download => continue,
            Err(Error::Abandoned) => break,
            Err(error @ Error::Broken(_)) => return Err(error.into()),
        };
        _ = client.send(&last, &[]);
    }
    Ok(Output::Done)
}

/// Returns the node's connections. Those that wait are bounded by the socket's backlog.
fn listen(directory: &Path) -> io::Result<mpsc::Receiver<UnixStream>> {
    // The path of a socket has at most 107 bytes.
    let directory = File::open(directory)?;
    let listener = UnixListener::bind(format!("/proc/self/fd/{}/{SOCKET}", directory.as_raw_fd()))?;

    let (sender, connections) = mpsc::sync_channel(0);
    thread::spawn(move || {
        listener.incoming().map_while(io::Result::ok).try_for_each(|it| sender.send(it))
    });
    Ok(connections)
}

/// Sends all but the last reply. Returns the number of entries that a listing has left out.
fn serve(
    tree: &mut Tree,
    request: &Request,
    client: &mut Client,
) -> std::result::Result<u64, Error> {
    let (path, file) = tree.find(&request.filesystem, &request.path)?;
    let kind = file.kind();
    client.send(&Reply::Found(file, tree.filesystems()), &[])?;

    if request.is_download {
        tree.download(&path, kind, &mut |data| client.send(&Reply::Data(data.len()), data))?;
        return Ok(0);
    }
    if kind != "directory" {
        return Ok(0);
    }

    let mut names = tree.names(&path)?;
    let more = names.len().saturating_sub(ENTRIES_MAX);
    names.truncate(ENTRIES_MAX);
    for names in names.chunks(ENTRIES_PER_REPLY) {
        let entries = names.iter().map(|name| tree.entry(&path, name));
        client.send(&Reply::Entries(entries.collect::<std::result::Result<_, _>>()?), &[])?;
    }
    Ok(more as u64)
}

struct Client(UnixStream);

impl Client {
    fn receive(&mut self) -> io::Result<Request> {
        self.0.set_read_timeout(Some(NODE_TIMEOUT))?;
        self.0.set_write_timeout(Some(NODE_TIMEOUT))?;

        let mut line = String::new();
        BufReader::new((&self.0).take(REQUEST_BYTES_MAX)).read_line(&mut line)?;
        Ok(serde_json::from_str(&line)?)
    }

    fn send(&mut self, reply: &Reply, data: &[u8]) -> std::result::Result<(), Error> {
        node::note_activity();

        let mut line = serde_json::to_vec(reply).unwrap_or_default();
        line.push(b'\n');
        self.0.write_all(&line).and_then(|()| self.0.write_all(data)).map_err(|_| Error::Abandoned)
    }
}
