//! `backup ls VM:/PATH` and `backup cp`: the files in a backup. Their names come from a guest, so they are printed
//! plain, and an archive is never unpacked.

use std::{
    fs::{File, Permissions},
    io::Write,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context, Result, anyhow, ensure};
use clap::Args;
use client::v1::{self, vm_backups_client::VmBackupsClient};
use jiff::Timestamp;
use serde_json::Value;
use tonic::{Request, Streaming};

use super::{Source, describe};
use crate::{
    Session,
    command::compute::vm::{
        Project, Route,
        cp::{GuestTarget, ensure_absolute, split_remote, until_interrupted},
    },
    exit::Exit,
    output::{Column, at, bytes, column, number, plain, wide},
    partial_file::PartialFile,
    progress::{Spinner, TransferBar},
    when,
};

/// The longest wait for a message. A node sends one every few seconds while it works.
const IDLE_TIMEOUT: Duration = Duration::from_secs(120);
const DIRECTORY: &str = "directory";

/// The options that choose the backup and the file system of a path.
#[derive(Args, Clone, Debug, Default, PartialEq)]
pub struct Options {
    /// Take the VM's newest backup up to this time: `3d` ago, "2026-12-19 14:00" in local time, or the end of the day
    /// 2026-12-19.
    #[arg(long, value_name = "TIME", value_parser = when::moment, help_heading = "Files")]
    at: Option<Timestamp>,
    /// The store to read. Default: any that has the backup intact.
    #[arg(long, value_name = "STORE", help_heading = "Files")]
    from: Option<String>,
    /// Begin the path in this file system, such as /dev/sdb1. Default: as the guest mounts them, by its /etc/fstab.
    #[arg(long, value_name = "DEVICE", help_heading = "Files")]
    filesystem: Option<String>,
}

/// The options of `backup cp`.
#[derive(Args, Clone, Debug)]
pub struct Cp {
    /// A file or a directory in the newest backup of a VM, or in the backup with this id.
    #[arg(value_name = "VM|ID:/PATH")]
    source: String,
    /// A path on this machine, `-` for standard output, or `VM:/PATH` in a running guest. In a directory, the file keeps
    /// its name.
    target: String,
    #[command(flatten)]
    project: Project,
    #[command(flatten)]
    route: Route,
    #[command(flatten)]
    options: Options,
}

const COLUMNS: &[Column] = &[
    column("MODE", mode),
    column("OWNER", |row| format!("{}:{}", number(row, "uid"), number(row, "gid"))),
    column(
        "SIZE",
        |row| if row["kind"] == "file" { bytes(row, "sizeBytes") } else { "-".to_owned() },
    ),
    wide("BYTES", |row| number(row, "sizeBytes")),
    column("MODIFIED", |row| at(row, "modifiedAt")),
    column("NAME", |row| match row["kind"].as_str() {
        Some(DIRECTORY) => format!("{}/", at(row, "name")),
        Some("link") => format!("{} -> {}", at(row, "name"), at(row, "target")),
        _ => at(row, "name"),
    }),
];

const FILESYSTEM_COLUMNS: &[Column] = &[
    column("FILE SYSTEM", |row| at(row, "device")),
    column("TYPE", |row| at(row, "type")),
    column("MOUNTED AT", |row| at(row, "mountPoint")),
    column("MESSAGE", |row| match at(row, "problem").as_str() {
        "-" if row["mountPoint"].is_null() => format!("see --filesystem {}", at(row, "device")),
        problem => problem.to_owned(),
    }),
];

/// Formats the kind and the permissions as `ls -l` does.
fn mode(row: &Value) -> String {
    let bits = row["mode"].as_u64().unwrap_or(0);
    let kind = match row["kind"].as_str() {
        Some("file") => '-',
        Some(DIRECTORY) => 'd',
        Some("link") => 'l',
        _ => '?',
    };

    let letters = "rwxrwxrwx".chars().zip((0..9).rev());
    let letters = letters.map(|(letter, bit)| if bits >> bit & 1 == 1 { letter } else { '-' });
    [kind].into_iter().chain(letters).collect()
}

/// Splits `VM:/PATH`. Windows' system drive is `/`.
fn split(text: &str) -> Result<(&str, String), Exit> {
    let Some((backup, path)) = split_remote(text) else {
        return Err(Exit::Usage(
            "name a VM and a path in its backup, as in web:/etc/hosts".to_owned(),
        ));
    };

    let path = match path.split_at_checked(2) {
        _ if path.is_empty() => "/".to_owned(),
        Some(("C:" | "c:", rest)) => {
            format!("/{}", rest.replace('\\', "/").trim_start_matches('/'))
        }
        _ => path.to_owned(),
    };
    ensure_absolute(backup, &path)?;
    Ok((backup, path))
}

/// A listing or a download that has found its path.
struct Reading {
    backup: v1::Backup,
    found: v1::BackupFile,
    filesystems: Vec<v1::BackupFilesystem>,
    responses: Streaming<v1::BackupFilesResponse>,
}

impl Reading {
    async fn open(
        session: &Session,
        (source, project): (&str, Project),
        Options { at, from, filesystem }: Options,
        is_download: bool,
    ) -> Result<Reading> {
        let (backup, path) = split(source)?;
        let source = Source { backup: backup.to_owned(), at, from, project };
        let backup = source.find(session).await?;

        let _spinner = Spinner::start(&format!("opening {}", describe(&backup)));
        let request = v1::BackupFilesRequest {
            project: backup.project.clone(),
            backup: backup.id.clone(),
            store: source.from.unwrap_or_default(),
            path,
            filesystem: filesystem.unwrap_or_default(),
        };
        let opened = session.client.call(request, async |channel, mut request: Request<_>| {
            // The deadline covers the start of the response, not the whole stream.
            request.metadata_mut().remove("grpc-timeout");
            let mut client = VmBackupsClient::new(channel);
            if is_download {
                client.read_backup_file(request).await
            } else {
                client.browse_backup(request).await
            }
        });
        let mut responses = opened.await?;

        loop {
            let response = next(&mut responses).await?;
            if let Some(found) = response.found {
                return Ok(Reading { backup, found, filesystems: response.filesystems, responses });
            }
        }
    }

    /// Writes the download, and returns its length.
    async fn write_to(&mut self, mut target: impl Write) -> Result<u64> {
        let total = (self.found.kind != DIRECTORY).then_some(self.found.size_bytes);
        let bar = TransferBar::start(&plain(&self.found.name), total);

        let mut length = 0;
        loop {
            let response = next(&mut self.responses).await?;
            target.write_all(&response.data).context("cannot write the copy")?;
            bar.advance(response.data.len() as u64);
            length += response.data.len() as u64;

            if response.complete {
                target.flush().context("cannot write the copy")?;
                return Ok(length);
            }
        }
    }

    /// The name of the download on this machine.
    fn file_name(&self) -> String {
        let name = Path::new(&self.found.name).file_name().and_then(|name| name.to_str());
        let name = name.unwrap_or(&self.backup.vm);
        if self.found.kind == DIRECTORY { format!("{name}.tar") } else { name.to_owned() }
    }
}

async fn next(
    responses: &mut Streaming<v1::BackupFilesResponse>,
) -> Result<v1::BackupFilesResponse> {
    const BROKEN: &str = "the node has stopped sending; try again";

    match tokio::time::timeout(IDLE_TIMEOUT, responses.message()).await {
        Ok(Ok(Some(response))) => Ok(response),
        // Only an error of the connection has a source.
        Ok(Err(status)) if std::error::Error::source(&status).is_none() => {
            Err(client::Error::Refused(Box::new(status)).into())
        }
        Ok(Ok(None) | Err(_)) | Err(_) => Err(anyhow!(BROKEN)),
    }
}

pub(super) async fn list(
    session: &Session,
    source: &str,
    project: Project,
    options: Options,
) -> Result<()> {
    let mut reading = Reading::open(session, (source, project), options, false).await?;
    session.hint(&describe(&reading.backup));

    let mut files = Vec::new();
    let more = loop {
        let response = next(&mut reading.responses).await?;
        files.extend(response.files);
        if response.complete {
            break response.more_files;
        }
    };

    if reading.found.kind != DIRECTORY {
        files = vec![reading.found];
    }
    session.output.rows(&files, COLUMNS)?;
    if more > 0 {
        eprintln!(
            "warning: {more} more entries are not listed; `backup cp` of the directory has them all"
        );
    }

    let is_root = split(source)?.1 == "/";
    session.output.details(if is_root { &reading.filesystems } else { &[] }, FILESYSTEM_COLUMNS)
}

pub(super) async fn copy(session: &Session, cp: Cp) -> Result<()> {
    let Cp { source, target, project, route, options } = cp;
    split(&source)?;

    // A guest that cannot be reached is reported before the backup is opened.
    let guest = match split_remote(&target) {
        Some(place) => Some(GuestTarget::find(session, &project, place, route).await?),
        None => None,
    };
    let mut reading =
        until_interrupted(Reading::open(session, (&source, project), options, true)).await?;
    warn_of_unread(&reading, &split(&source)?.1);

    let (length, place) = match guest {
        Some(guest) => (to_guest(&mut reading, guest).await?, target),
        None if target == "-" => {
            return until_interrupted(reading.write_to(std::io::stdout())).await.map(drop);
        }
        None => to_file(&mut reading, PathBuf::from(target)).await?,
    };

    let form = if reading.found.kind == DIRECTORY { " as a tar archive" } else { "" };
    let size = indicatif::BinaryBytes(length);
    let text =
        format!("copied {size} from {} to {}{form}", describe(&reading.backup), plain(&place));
    session.report(&text, &reading.found)
}

/// An archive looks complete without the file systems that should be mounted in its directory.
fn warn_of_unread(reading: &Reading, path: &str) {
    let is_root = path == "/";
    let is_missing = |it: &&v1::BackupFilesystem| match it.mount_point.as_str() {
        "" => is_root,
        mount_point => !it.problem.is_empty() && Path::new(mount_point).starts_with(path),
    };

    for filesystem in reading.filesystems.iter().filter(is_missing) {
        let device = &filesystem.device;
        let remedy = format!("copy it with --filesystem {device}");
        let reason = if filesystem.problem.is_empty() { &remedy } else { &filesystem.problem };
        eprintln!(
            "warning: {}",
            plain(&format!("the archive lacks the files on {device}: {reason}"))
        );
    }
}

async fn to_file(reading: &mut Reading, target: PathBuf) -> Result<(u64, String)> {
    let means_directory = target.to_string_lossy().ends_with('/');
    ensure!(
        !means_directory || target.is_dir(),
        "{} is not a directory; create it first",
        target.display()
    );

    let target = if target.is_dir() { target.join(reading.file_name()) } else { target };
    let place = target.display().to_string();
    let partial = PartialFile::create(target)?;

    let length = until_interrupted(reading.write_to(partial.as_file())).await?;
    partial.commit()?;
    Ok((length, place))
}

async fn to_guest(reading: &mut Reading, guest: GuestTarget<'_>) -> Result<u64> {
    let text = "a directory becomes a tar archive; copy it to this machine, or name a file";
    ensure!(reading.found.kind != DIRECTORY, Exit::Usage(text.to_owned()));

    let private = Permissions::from_mode(0o700);
    let directory = tempfile::Builder::new().permissions(private).tempdir();
    let directory = directory.context("cannot create a temporary directory")?;
    let path = directory.path().join(reading.file_name());
    let file = File::create(&path).context("cannot create a temporary file")?;

    let length = until_interrupted(reading.write_to(&file)).await?;
    file.set_permissions(Permissions::from_mode(reading.found.mode & 0o777 | 0o400))?;
    guest.upload(&path).await?;
    Ok(length)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn paths_are_absolute_and_may_name_the_drive_of_windows() {
        for (text, expected) in [
            ("web:/etc/a:b", Some("/etc/a:b")),
            ("web:", Some("/")),
            (r"dc1:C:\Users\a b", Some("/Users/a b")),
            (r"web:/a\b", Some(r"/a\b")),
            ("web:etc", None),
            ("web:ü", None),
            ("/etc/hosts", None),
        ] {
            assert_eq!(split(text).ok().map(|(_, path)| path).as_deref(), expected, "{text}");
        }
    }

    #[test]
    fn modes_read_as_in_ls() {
        for (kind, bits, expected) in
            [("file", 0o640, "-rw-r-----"), ("directory", 0o1755, "drwxr-xr-x")]
        {
            assert_eq!(mode(&json!({"kind": kind, "mode": bits})), expected);
        }
    }
}
