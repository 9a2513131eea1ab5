//! The files in a backup. A node with a host reads them, and any other forwards the request.

use std::{pin::pin, time::Duration};

use actors::FileReplies;
use backup_job::files::{self, File, Filesystem, GUESTFISH};
use domain::{backup::Manifest, limit::truncate, name::Name, node::Node};
use proto::{convert, v1, v1::vm_backups_client::VmBackupsClient};
use tokio::{
    sync::mpsc,
    time::{interval, timeout},
};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Request, Response, Status, metadata::MetadataMap};

use crate::{
    api::{
        Api, Reply, auth, errors,
        relay::{NODE_TIMEOUT, is_forwarded},
        visible::CallerView,
    },
    backup_program::on_path,
};

pub(super) type Responses = proto::Messages<v1::BackupFilesResponse>;

/// The reason of the error of a node that cannot read the backup now. Another one may.
const NO_READER: &str = "NO_BACKUP_READER";
/// Linux's `PATH_MAX`.
const PATH_BYTES_MAX: usize = 4 << 10;
/// The interval of the empty messages during a wait, and of the checks of the caller's credential.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(5);
/// A caller that takes no message for this long loses its stream, since others wait for the session.
const CALLER_TIMEOUT: Duration = Duration::from_secs(60);
/// The most nodes whose reasons an error names.
const REASONS_MAX: usize = 5;

fn no_reader(message: &str) -> Status {
    errors::status(Code::FailedPrecondition, message, NO_READER)
}

fn check(message: &v1::BackupFilesRequest) -> Result<(), Status> {
    let is_text = |text: &str| !text.contains('\0') && text.len() <= PATH_BYTES_MAX;
    let (field, rule) = if !(message.path.starts_with('/') && is_text(&message.path)) {
        ("path", "must begin with `/`, and have at most 4096 bytes and no NUL")
    } else if !is_text(&message.filesystem) {
        ("filesystem", "must have at most 4096 bytes and no NUL")
    } else {
        return Ok(());
    };
    Err(errors::rejected(convert::invalid(field, rule)))
}

impl Api {
    pub(super) async fn backup_files(
        &self,
        request: Request<v1::BackupFilesRequest>,
        is_download: bool,
    ) -> Reply<Responses> {
        let (metadata, _, mut message) = request.into_parts();
        let view = self.view(None).await?;
        let (manifest, store) =
            view.readable_backup(&message.project, &message.backup, &message.store)?;
        check(&message)?;

        let verb = if is_download { "read" } else { "list" };
        let detail =
            format!("{verb} {}{} in backup {}", message.filesystem, message.path, manifest.id);
        self.record_access(view.vm_by_id(manifest.vm), &detail, &metadata).await?;

        // The name of a VM may mean a newer backup by the time that another node looks.
        message.backup = manifest.id.to_string();
        let mut readers = view.backup_readers(manifest);
        readers.retain(|node| !is_forwarded(&metadata) || node.id == self.store.node());

        let mut reasons = Vec::new();
        for node in readers {
            let opened = match node.id == self.store.node() {
                true => self.read_here(&view, (manifest, &store), &message, is_download).await,
                false => self.read_there(node, &metadata, &message, is_download).await,
            };
            match opened {
                Err(status) if errors::reason_of(&status).as_deref() == Some(NO_READER) => {
                    if is_forwarded(&metadata) {
                        return Err(status);
                    }
                    reasons.push(format!("{}: {}", node.name, status.message()));
                }
                opened => return opened.map(Response::new),
            }
        }

        reasons.truncate(REASONS_MAX);
        let reasons = match view.full_state() {
            Ok(_) if reasons.is_empty() => {
                "no reachable host may have the data of its VM".to_owned()
            }
            Ok(_) => reasons.join("; "),
            Err(_) => "try again later, or ask an admin of the cluster, who can see why".to_owned(),
        };
        Err(no_reader(&format!("no host can read the files of the backup: {reasons}")))
    }

    async fn read_here(
        &self,
        view: &CallerView,
        backup: (&Manifest, &Name),
        message: &v1::BackupFilesRequest,
        is_download: bool,
    ) -> Result<Responses, Status> {
        if on_path(GUESTFISH).is_none() {
            return Err(no_reader("it lacks the packages guestfish and libguestfs-xfs"));
        }

        let request = files::Request {
            path: message.path.clone(),
            filesystem: message.filesystem.clone(),
            is_download,
        };
        let replies = view.request_files(&self.file_sessions, backup, request).await;
        let replies = replies.map_err(|failure| no_reader(&failure.message))?;

        let (sender, responses) = mpsc::channel(4);
        let (store, caller) = (self.store.clone(), auth::caller()?);
        let shows_failures = view.full_state().is_ok();
        tokio::spawn(async move {
            let ensure_valid = || store.ensure_valid(&caller);
            let ended = tokio::select! {
                ended = relay(replies, &sender, ensure_valid, shows_failures) => ended,
                () = sender.closed() => Ok(()),
            };
            if let Err(status) = ended {
                _ = sender.send_timeout(Err(status), CALLER_TIMEOUT).await;
            }
        });
        Ok(Box::pin(ReceiverStream::new(responses)))
    }

    async fn read_there(
        &self,
        node: &Node,
        metadata: &MetadataMap,
        message: &v1::BackupFilesRequest,
        is_download: bool,
    ) -> Result<Responses, Status> {
        let (channel, request) =
            self.peer_client(node, metadata, NODE_TIMEOUT)?.stream(message.clone())?;
        let mut client = VmBackupsClient::new(channel);
        let call = if is_download {
            client.read_backup_file(request)
        } else {
            client.browse_backup(request)
        };

        match timeout(NODE_TIMEOUT, call).await {
            Ok(Ok(response)) => Ok(Box::pin(response.into_inner())),
            // Only an error of the connection has a source.
            Ok(Err(status)) if std::error::Error::source(&status).is_none() => Err(status),
            Ok(Err(_)) | Err(_) => Err(no_reader("it does not respond")),
        }
    }
}

/// Sends a session's replies to the caller. The failures of a job can name a store's address, which only cluster roles see.
async fn relay(
    mut replies: FileReplies,
    sender: &mpsc::Sender<Result<v1::BackupFilesResponse, Status>>,
    ensure_valid: impl Fn() -> Result<(), Status>,
    shows_failures: bool,
) -> Result<(), Status> {
    let mut heartbeats = interval(HEARTBEAT_INTERVAL);

    loop {
        let mut next = pin!(replies.next());
        let received = loop {
            tokio::select! {
                received = &mut next => break received,
                _ = heartbeats.tick() => {
                    ensure_valid()?;
                    _ = sender.try_send(Ok(v1::BackupFilesResponse::default()));
                }
            }
        };

        let (reply, data) = received.map_err(|failure| {
            let hidden = "an admin of the cluster can see why, with the same request";
            let reason = if shows_failures { failure.message.as_str() } else { hidden };
            unreadable(&format!("the backup cannot be read: {reason}"))
        })?;
        let response = response(reply, data)?;

        let is_last = response.complete;
        let sent = sender.send_timeout(Ok(response), CALLER_TIMEOUT).await;
        sent.map_err(|_| Status::deadline_exceeded("the caller has stopped reading"))?;
        if is_last {
            return Ok(());
        }
    }
}

/// The text may come from a guest.
fn printable(text: &str) -> String {
    truncate(text).replace(char::is_control, "\u{fffd}")
}

fn unreadable(message: &str) -> Status {
    errors::status(Code::FailedPrecondition, &printable(message), "BACKUP_UNREADABLE")
}

fn response(reply: files::Reply, data: Vec<u8>) -> Result<v1::BackupFilesResponse, Status> {
    let empty = v1::BackupFilesResponse::default();
    Ok(match reply {
        files::Reply::Found(found, all) => v1::BackupFilesResponse {
            found: Some(file(found)),
            filesystems: all.into_iter().map(filesystem).collect(),
            ..empty
        },
        files::Reply::Entries(entries) => {
            v1::BackupFilesResponse { files: entries.into_iter().map(file).collect(), ..empty }
        }
        files::Reply::Data(_) => v1::BackupFilesResponse { data, ..empty },
        files::Reply::Done(more_files) => {
            v1::BackupFilesResponse { complete: true, more_files, ..empty }
        }
        files::Reply::Missing(reason) => {
            return Err(errors::status(Code::NotFound, &printable(&reason), "NOT_FOUND"));
        }
        files::Reply::Refused(reason) => return Err(unreadable(&reason)),
    })
}

fn file(file: File) -> v1::BackupFile {
    let modified_ms = u64::try_from(file.modified_s).unwrap_or(0).saturating_mul(1_000);
    v1::BackupFile {
        kind: file.kind().to_owned(),
        name: file.name,
        size_bytes: file.size_bytes,
        mode: file.mode & 0o7777,
        uid: file.uid,
        gid: file.gid,
        modified_at: convert::format_time(modified_ms),
        target: file.target,
    }
}

fn filesystem(
    Filesystem { device, kind, mount_point, problem }: Filesystem,
) -> v1::BackupFilesystem {
    v1::BackupFilesystem { device, r#type: kind, mount_point, problem }
}
