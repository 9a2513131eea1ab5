//! Sessions in which users read the files in a backup.
//!
//! A session is a job of the backup program, and only a cache: no row knows it, and a request starts another if it has
//! ended.

use std::{io, os::fd::AsRawFd, sync::Arc, time::Duration};

use backup_job::{
    Failure, Task,
    files::{MEMORY_MIB, Reply, Request, SOCKET},
};
use domain::{State, backup::Manifest, id::BackupId, name::Name};
use tokio::{
    io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader},
    net::UnixStream,
    sync::{Mutex, watch},
    task::AbortHandle,
    time::{sleep, timeout},
};

use super::access;
use crate::backup_program::{BackupProgram, Secrets, transient};

const SESSIONS_MAX: usize = 2;
/// The requests that use or wait for one session.
const REQUESTS_MAX: usize = 16;
/// The longest reply, and the most data after one.
const REPLY_BYTES_MAX: usize = 4 << 20;
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// How long a program that has closed a connection may take to report why.
const END_TIMEOUT: Duration = Duration::from_secs(10);

/// The sessions of one node.
pub struct FileSessions {
    program: Arc<BackupProgram>,
    secrets: Arc<dyn Secrets>,
    /// The most recently used one comes last. Each request has another reference to its session.
    sessions: Mutex<Vec<Arc<Session>>>,
}

struct Session {
    backup: BackupId,
    store: Name,
    /// The directory of its socket.
    directory: std::fs::File,
    /// The job's result, once it has ended.
    ended: watch::Receiver<Option<Result<(), Failure>>>,
    job: AbortHandle,
}

impl Drop for Session {
    fn drop(&mut self) {
        self.job.abort();
    }
}

impl FileSessions {
    /// Starts no job yet.
    #[must_use]
    pub fn new(program: Arc<BackupProgram>, secrets: Arc<dyn Secrets>) -> FileSessions {
        FileSessions { program, secrets, sessions: Mutex::default() }
    }

    /// Prepares a request for the files of a backup in a store.
    ///
    /// # Errors
    /// If this node has no room for it, or cannot decrypt the store's password.
    pub async fn request(
        &self,
        state: &State,
        (manifest, store): (&Manifest, &Name),
        request: Request,
    ) -> Result<FileReplies, Failure> {
        let mut sessions = self.sessions.lock().await;
        sessions.retain(|session| session.ended.borrow().is_none() && !session.job.is_finished());

        let own = sessions.iter().position(|it| it.backup == manifest.id && it.store == *store);
        let session = match own {
            Some(at) if Arc::strong_count(&sessions[at]) > REQUESTS_MAX => {
                return Err(transient("too many requests wait for this backup"));
            }
            Some(at) => sessions.remove(at),
            None => {
                make_room(&mut sessions)?;
                Arc::new(self.start(state, manifest, store).await?)
            }
        };

        sessions.push(session.clone());
        Ok(FileReplies { session, request, connection: None, is_complete: false })
    }

    async fn start(
        &self,
        state: &State,
        manifest: &Manifest,
        store: &Name,
    ) -> Result<Session, Failure> {
        let access = access(&*self.secrets, state, store)?;
        let directory = self.program.temporary_directory().await?;
        let handle =
            std::fs::File::open(directory.path()).map_err(|error| transient(error.to_string()))?;
        let task = Task::Browse {
            backup: manifest.id.to_string(),
            disks: manifest.disks().keys().map(ToString::to_string).collect(),
            directory: directory.path().to_owned(),
        };

        let (report, ended) = watch::channel(None);
        let program = self.program.clone();
        let job = tokio::spawn(async move {
            let result = program.run(access, task, 0, |_, _| {}).await;
            report.send_replace(Some(result.map(drop)));
            drop(directory);
        });
        Ok(Session {
            backup: manifest.id,
            store: store.clone(),
            directory: handle,
            ended,
            job: job.abort_handle(),
        })
    }
}

/// Ends the oldest idle session if a new one has no room beside the others.
fn make_room(sessions: &mut Vec<Arc<Session>>) -> Result<(), Failure> {
    let has_memory = available_memory_mib().is_none_or(|mib| mib > MEMORY_MIB * 3 / 2);
    if has_memory && sessions.len() < SESSIONS_MAX {
        return Ok(());
    }

    match sessions.iter().position(|session| Arc::strong_count(session) == 1) {
        Some(idle) => {
            sessions.remove(idle);
            Ok(())
        }
        None if has_memory => Err(transient("it is reading two other backups")),
        None => Err(transient("it has too little free memory")),
    }
}

fn available_memory_mib() -> Option<u64> {
    let text = std::fs::read_to_string("/proc/meminfo").ok()?;
    let kib = text.lines().find_map(|line| line.strip_prefix("MemAvailable:"))?;
    Some(kib.trim().strip_suffix(" kB")?.parse::<u64>().ok()? >> 10)
}

/// The replies to one request.
pub struct FileReplies {
    session: Arc<Session>,
    request: Request,
    connection: Option<BufReader<UnixStream>>,
    is_complete: bool,
}

impl FileReplies {
    /// Returns the next reply, with its data. It must not be called again after it was cancelled. The job's own timeouts
    /// limit the wait.
    ///
    /// # Errors
    /// If the session has ended.
    pub async fn next(&mut self) -> Result<(Reply, Vec<u8>), Failure> {
        let mut ended = self.session.ended.clone();
        let has_ended = async {
            _ = ended.wait_for(Option::is_some).await;
        };
        let received = tokio::select! {
            biased;
            received = self.receive() => received.ok(),
            () = has_ended => None,
        };

        if let Some(reply) = received {
            self.is_complete =
                matches!(reply.0, Reply::Done(_) | Reply::Missing(_) | Reply::Refused(_));
            return Ok(reply);
        }

        _ = timeout(END_TIMEOUT, ended.wait_for(Option::is_some)).await;
        let failure = ended.borrow().clone().and_then(Result::err);
        Err(failure.unwrap_or_else(|| transient("the reading was interrupted; try again")))
    }

    async fn receive(&mut self) -> io::Result<(Reply, Vec<u8>)> {
        let connection = match &mut self.connection {
            Some(connection) => connection,
            none => none.insert(connect(&self.session, &self.request).await?),
        };

        let mut line = Vec::new();
        connection.take(REPLY_BYTES_MAX as u64).read_until(b'\n', &mut line).await?;
        let reply = serde_json::from_slice(&line)?;

        let length = if let Reply::Data(length) = reply { length.min(REPLY_BYTES_MAX) } else { 0 };
        let mut data = vec![0; length];
        connection.read_exact(&mut data).await?;
        Ok((reply, data))
    }
}

impl Drop for FileReplies {
    fn drop(&mut self) {
        // The program ends with a download that it cannot finish. The next request must not meet it on its way out.
        if self.request.is_download && !self.is_complete && Arc::strong_count(&self.session) <= 2 {
            self.session.job.abort();
        }
    }
}

/// Waits until the program listens, and sends the request.
async fn connect(session: &Session, request: &Request) -> io::Result<BufReader<UnixStream>> {
    // The path of a socket has at most 107 bytes.
    let path = format!("/proc/self/fd/{}/{SOCKET}", session.directory.as_raw_fd());
    let mut stream = loop {
        match UnixStream::connect(&path).await {
            Ok(stream) => break stream,
            Err(_) => sleep(POLL_INTERVAL).await,
        }
    };

    let mut line = serde_json::to_vec(request)?;
    line.push(b'\n');
    stream.write_all(&line).await?;
    Ok(BufReader::new(stream))
}
