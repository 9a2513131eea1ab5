//! A store on an SFTP server, through OpenSSH's `ssh`.

use std::{
    fs::File,
    io::{SeekFrom, Write},
    ops::Range,
    os::unix::fs::OpenOptionsExt,
    path::{Path, PathBuf},
    process::Stdio,
    sync::Arc,
};

use backup_job::StoreSecret;
use bytes::{Bytes, BytesMut};
use futures_util::{StreamExt, TryStreamExt, stream};
use openssh_sftp_client::{self as client, SftpOptions, error::SftpErrorKind};
use parking_lot::Mutex;
use tokio::{io::AsyncSeekExt, process::Child, runtime::Runtime};

use super::{
    Attempt, CONNECT_TIMEOUT, Entry, Fault, Files, join, runtime, temporary_name, traffic::Traffic,
};
use crate::{
    failure::{Result, permanent},
    process::{self, ErrorLog},
};

/// The largest read or write that every server must accept.
const BLOCK: u16 = 32 << 10;
/// The blocks in flight for one file.
const WINDOW: usize = 64;
/// The server's name in `known_hosts`, whatever its address is.
const ALIAS: &str = "store";
/// Together with `-F none`, these keep ssh from using anything but the store's keys.
const OPTIONS: [&str; 12] = [
    "BatchMode=yes",
    "IdentityFile=key",
    "IdentitiesOnly=yes",
    "IdentityAgent=none",
    "PreferredAuthentications=publickey",
    "StrictHostKeyChecking=yes",
    "UserKnownHostsFile=known_hosts",
    "GlobalKnownHostsFile=/dev/null",
    "CheckHostIP=no",
    "UpdateHostKeys=no",
    "ServerAliveInterval=15",
    "LogLevel=ERROR",
];
/// Texts that identify ssh's permanent errors, each with a message for users.
const REFUSALS: [(&str, &str); 3] = [
    ("Host key verification failed", "the server's key is not among the store's ssh_host_keys"),
    ("Load key", "the store's ssh_key must be a private key without a passphrase"),
    ("Permission denied (", "the server refuses the store's ssh_key: add it to authorized_keys"),
];

#[derive(Clone)]
pub(super) struct Login {
    arguments: Vec<String>,
    key: String,
    known_hosts: String,
    work_directory: PathBuf,
}

struct Connection {
    sftp: client::Sftp,
    _ssh: Child,
}

impl Login {
    pub(super) fn new(
        user: &str,
        host: &str,
        port: u16,
        secret: &StoreSecret,
        work_directory: &Path,
    ) -> Result<Login> {
        let known_hosts: String = secret.ssh_host_keys.lines().filter_map(known_host).collect();
        if known_hosts.is_empty() {
            return Err(permanent(
                "the store's ssh_host_keys must have a public key, as `ssh-keyscan` prints it",
            ));
        }
        let arguments = ["-l", user, "-p", &port.to_string(), "-s", "--", host, "sftp"];
        Ok(Login {
            arguments: arguments.map(String::from).into(),
            // ssh refuses a key without a final newline.
            key: format!("{}\n", secret.ssh_key.trim()),
            known_hosts,
            work_directory: work_directory.into(),
        })
    }

    /// The private key is on disk only until the server has responded.
    async fn connect(self) -> Attempt<Connection> {
        let unavailable = |failure: backup_job::Failure| Fault::Unavailable(failure.message);
        let directory = process::private_directory(&self.work_directory).map_err(unavailable)?;
        for (name, text) in [("key", &self.key), ("known_hosts", &self.known_hosts)] {
            let path = directory.path().join(name);
            (File::options().write(true).create_new(true).mode(0o600).open(path))
                .and_then(|mut file| file.write_all(text.as_bytes()))
                .map_err(|error| {
                    Fault::Unavailable(format!("cannot write ssh's {name}: {error}"))
                })?;
        }
        let mut command = process::child("ssh");
        command.args(["-F", "none"]).args(OPTIONS.map(|option| format!("-o{option}")));
        command.arg(format!("-oHostKeyAlias={ALIAS}"));
        command.arg(format!("-oConnectTimeout={}", CONNECT_TIMEOUT.as_secs()));
        command.args(&self.arguments).current_dir(directory.path());
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let log = ErrorLog::attach(&mut command, &self.work_directory).map_err(unavailable)?;
        let mut ssh = (tokio::process::Command::from(command).kill_on_drop(true).spawn())
            .map_err(|error| Fault::Unavailable(format!("cannot start ssh: {error}")))?;
        let (Some(input), Some(output)) = (ssh.stdin.take(), ssh.stdout.take()) else {
            return Err(Fault::Unavailable("ssh has no pipes".into()));
        };
        match client::Sftp::new(input, output, SftpOptions::default()).await {
            Ok(sftp) => Ok(Connection { sftp, _ssh: ssh }),
            Err(error) => {
                let _ = tokio::time::timeout(CONNECT_TIMEOUT, ssh.wait()).await;
                let log = log.text();
                Err(match REFUSALS.iter().find(|(text, _)| log.contains(text)) {
                    Some((_, message)) => Fault::Refused((*message).into()),
                    None if log.is_empty() => Fault::Temporary(error.to_string()),
                    None => Fault::Temporary(log),
                })
            }
        }
    }
}

/// Turns a line of `known_hosts` or of a `.pub` file into a line for [`ALIAS`].
fn known_host(line: &str) -> Option<String> {
    let words: Vec<&str> = line.split_whitespace().collect();
    // The marked lines are revoked keys and certificate authorities.
    if words.first()?.starts_with(['#', '@']) {
        return None;
    }
    // A key begins with the length of its type's name, as four bytes in Base64.
    let pair = words.windows(2).find(|pair| pair[1].starts_with("AAAA"))?;
    Some(format!("{ALIAS} {} {}\n", pair[0], pair[1]))
}

impl From<client::Error> for Fault {
    fn from(error: client::Error) -> Fault {
        let client::Error::SftpError(kind, message) = &error else {
            return Fault::Temporary(format!("the connection failed: {error}"));
        };
        if matches!(kind, SftpErrorKind::NoSuchFile) {
            Fault::NotFound
        } else if matches!(kind, SftpErrorKind::PermDenied) {
            Fault::Refused("the server denies permission".into())
        } else {
            Fault::Unavailable(format!("the server reports {message}; it may be full"))
        }
    }
}

pub(super) struct Sftp {
    login: Login,
    root: PathBuf,
    connection: Mutex<Option<Arc<Connection>>>,
    /// All requests share the connection, so each waits behind the blocks of the others.
    traffic: Traffic,
    runtime: Runtime,
}

impl Sftp {
    pub(super) fn new(login: Login, root: &str) -> Result<Sftp> {
        let (connection, traffic) = (Mutex::new(None), Traffic::default());
        Ok(Sftp { login, root: root.into(), connection, traffic, runtime: runtime()? })
    }

    fn connection(&self) -> Attempt<Arc<Connection>> {
        let mut current = self.connection.lock();
        if let Some(connection) = &*current {
            return Ok(connection.clone());
        }
        // ssh dies with the thread that starts it, and only the runtime's threads last.
        let (login, traffic) = (self.login.clone(), self.traffic.clone());
        let connecting = self.runtime.spawn(async move { traffic.watch(login.connect()).await });
        let connection = (self.runtime.block_on(connecting))
            .map_err(|error| Fault::Unavailable(error.to_string()))??;
        Ok(current.insert(Arc::new(connection)).clone())
    }

    /// Runs requests. After a broken connection, the next call opens a new one.
    fn request<T>(&self, requests: impl AsyncFnOnce(&client::Sftp) -> Attempt<T>) -> Attempt<T> {
        let _context = self.runtime.enter();
        let connection = self.connection()?;
        let result = self.runtime.block_on(self.traffic.watch(requests(&connection.sftp)));
        if matches!(result, Err(Fault::Temporary(_))) {
            self.connection.lock().take_if(|current| Arc::ptr_eq(current, &connection));
        }
        result
    }
}

impl Files for Sftp {
    fn list(&self, directory: &str) -> Attempt<Vec<Entry>> {
        self.request(async |sftp| {
            let listing = sftp.fs().open_dir(self.root.join(directory)).await?.read_dir();
            let mut listing = std::pin::pin!(listing);
            let mut entries = Vec::new();
            while let Some(entry) = listing.try_next().await? {
                let name = entry.filename().to_string_lossy();
                if name != "." && name != ".." {
                    let is_directory = entry.file_type().is_some_and(|it| it.is_dir());
                    let size = (!is_directory).then(|| entry.metadata().len().unwrap_or_default());
                    entries.push(Entry { path: join(directory, name), size });
                }
                self.traffic.note();
            }
            Ok(entries)
        })
    }

    fn size(&self, path: &str) -> Attempt<u64> {
        self.request(async |sftp| {
            let size = sftp.fs().metadata(self.root.join(path)).await?.len();
            size.ok_or_else(|| Fault::Refused("the server does not report sizes".into()))
        })
    }

    fn read(&self, path: &str, range: Option<Range<u64>>) -> Attempt<Bytes> {
        let range = match range {
            Some(range) => range,
            None => 0..self.size(path)?,
        };
        self.request(async |sftp| {
            let file = sftp.open(self.root.join(path)).await?;
            let mut blocks = stream::iter(range.clone().step_by(BLOCK.into()))
                .map(|start| {
                    read_block(file.clone(), start..range.end.min(start + u64::from(BLOCK)))
                })
                .buffered(WINDOW);
            let mut content = BytesMut::new();
            while let Some(block) = blocks.try_next().await? {
                content.extend_from_slice(&block);
                self.traffic.note();
            }
            Ok(content.freeze())
        })
    }

    fn write(&self, path: &str, content: &Bytes) -> Attempt<()> {
        let temporary = self.root.join(temporary_name(path));
        self.request(async |sftp| {
            let file = sftp.options().write(true).create_new(true).open(&temporary).await?;
            let written = async {
                fill(sftp, file, content, &self.traffic).await?;
                Ok(sftp.fs().rename(&temporary, self.root.join(path)).await?)
            };
            let written = written.await;
            if written.is_err() {
                let _ = sftp.fs().remove_file(&temporary).await;
            }
            written
        })
    }

    fn remove(&self, path: &str) -> Attempt<()> {
        self.request(async |sftp| Ok(sftp.fs().remove_file(self.root.join(path)).await?))
    }

    fn create_directory(&self, path: &str) -> Attempt<()> {
        let directory = self.root.join(path);
        let count = if path.is_empty() { usize::MAX } else { 1 };
        let directories: Vec<&Path> = directory.ancestors().take(count).collect();
        self.request(async |sftp| {
            for directory in directories.into_iter().rev() {
                // The protocol has no error code for a directory that exists.
                let created = sftp.fs().create_dir(directory).await;
                if created.is_err() && sftp.fs().metadata(directory).await.is_err() {
                    created?;
                }
            }
            Ok(())
        })
    }

    fn free_bytes(&self) -> Option<u64> {
        let statistics = self.request(async |sftp| Ok(sftp.fs().statvfs(&self.root).await?));
        statistics.ok().map(|it| it.bavail.saturating_mul(it.frsize))
    }
}

/// Reads a block, or the part of it that the file has.
async fn read_block(mut file: client::file::File, range: Range<u64>) -> Attempt<BytesMut> {
    let mut block = BytesMut::new();
    loop {
        // The library advances by the requested length even if the server sends less.
        let start = range.start + block.len() as u64;
        file.seek(SeekFrom::Start(start)).await?;
        let missing = u32::try_from(range.end.saturating_sub(start)).unwrap_or(u32::MAX);
        match file.read(missing, BytesMut::new()).await? {
            Some(part) if !part.is_empty() => block.unsplit(part),
            _ => return Ok(block),
        }
    }
}

async fn fill(
    sftp: &client::Sftp,
    mut file: client::file::File,
    content: &[u8],
    traffic: &Traffic,
) -> Attempt<()> {
    stream::iter(content.chunks(BLOCK.into()).zip((0..).step_by(BLOCK.into())))
        .map(|(block, start)| {
            let mut file = file.clone();
            async move {
                file.seek(SeekFrom::Start(start)).await?;
                file.write_all(block).await?;
                traffic.note();
                Attempt::Ok(())
            }
        })
        .buffer_unordered(WINDOW)
        .try_collect::<()>()
        .await?;
    if sftp.support_fsync() {
        file.sync_all().await?;
    }
    Ok(file.close().await?)
}
