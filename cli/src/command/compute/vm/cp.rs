//! `vm cp`: copies a file to or from a guest through its agent, or else over SSH. The target is written under a
//! temporary name, and renamed once it is complete.

use std::{
    fs::File,
    hash::{BuildHasher, RandomState},
    io::{Read, Seek, Write},
    os::unix::fs::MetadataExt,
    path::Path,
    process::Stdio,
    time::Duration,
};

use anyhow::{Context, Result, bail, ensure};
use clap::Args;
use client::v1::{self, guests_client::GuestsClient};
use drivers::guest_access::{CHUNK_BYTES, UploadStep, WriteFile, write_command};

use super::{
    Project,
    guest::{Guest, Route, call_once, take_login},
};
use crate::{Session, exit::Exit, partial_file::PartialFile};

/// Timeout for removing the rest of a failed upload.
const DISCARD_TIMEOUT: Duration = Duration::from_secs(10);
/// Prints a regular file. `cat` alone would read a device forever.
const READ_SCRIPT: &str =
    r#"[ ! -e "$1" ] || [ -f "$1" ] || { echo "not a regular file" >&2; exit 1; }; cat "$1""#;

/// The options of `vm cp`.
#[derive(Clone, Debug, Args)]
pub struct Cp {
    /// A file on this machine, or `VM:/PATH`.
    source: String,
    /// `VM:/PATH`, or a path on this machine. In a directory, the file keeps its name.
    target: String,
    #[command(flatten)]
    project: Project,
    #[command(flatten)]
    route: Route,
}

/// Splits `VM:PATH`. A local path with a colon is written with a slash before it, such as `./a:b`.
pub(crate) fn split_remote(text: &str) -> Option<(&str, &str)> {
    text.split_once(':').filter(|(vm, _)| !vm.is_empty() && !vm.contains('/'))
}

pub(crate) async fn run(session: &Session, mut cp: Cp) -> Result<()> {
    let usage = |message: &str| Err(Exit::Usage(message.to_owned()).into());
    let (vm, remote, is_upload) = match (split_remote(&cp.source), split_remote(&cp.target)) {
        (None, Some((vm, path))) => (vm, path, true),
        (Some((vm, path)), None) => (vm, path, false),
        (None, None) | (Some(_), Some(_)) => {
            return usage("exactly one of source and target must be in a VM, as in web:/etc/hosts");
        }
    };
    ensure_absolute(vm, remote)?;
    if cp.source == "-" || cp.target == "-" {
        return usage(
            "`-` is not a file; use `vm exec` for standard input and output, or write ./-",
        );
    }
    let vm = take_login(vm, &mut cp.route.login);
    let guest = Guest::find(session, &cp.project, vm, &cp.route).await?;
    match is_upload {
        true => upload(guest, cp.route.is_ssh(), Path::new(&cp.source), remote).await,
        false => {
            until_interrupted(download(guest, cp.route.is_ssh(), remote, Path::new(&cp.target)))
                .await
        }
    }
}

pub(crate) fn ensure_absolute(vm: &str, path: &str) -> Result<(), Exit> {
    let example = match path.strip_prefix('~') {
        _ if path.starts_with('/') => return Ok(()),
        Some(rest) => format!("/home/USER/{}", rest.trim_start_matches('/')),
        None => format!("/tmp/{path}"),
    };
    Err(Exit::Usage(format!("the path in the VM must be absolute, as in {vm}:{example}")))
}

/// A path in a running guest, to which another command copies a file.
pub(crate) struct GuestTarget<'a> {
    guest: Guest<'a>,
    is_ssh: bool,
    path: &'a str,
}

impl<'a> GuestTarget<'a> {
    pub(crate) async fn find(
        session: &'a Session,
        project: &Project,
        (vm, path): (&str, &'a str),
        mut route: Route,
    ) -> Result<GuestTarget<'a>> {
        ensure_absolute(vm, path)?;
        let vm = take_login(vm, &mut route.login);
        let guest = Guest::find(session, project, vm, &route).await?;
        Ok(GuestTarget { guest, is_ssh: route.is_ssh(), path })
    }

    pub(crate) async fn upload(self, source: &Path) -> Result<()> {
        upload(self.guest, self.is_ssh, source, self.path).await
    }
}

/// Ends a copy at Ctrl-C, but not the process, which has a temporary file to remove.
pub(crate) async fn until_interrupted<T>(copy: impl Future<Output = Result<T>>) -> Result<T> {
    tokio::select! {
        done = copy => done,
        Ok(()) = tokio::signal::ctrl_c() => Err(Exit::Interrupted(String::new()).into()),
    }
}

async fn upload(mut guest: Guest<'_>, is_ssh: bool, source: &Path, path: &str) -> Result<()> {
    let unreadable = || format!("cannot read {}", source.display());
    let metadata = std::fs::metadata(source).with_context(unreadable)?;
    ensure!(metadata.is_file(), "{} is not a regular file; pack it with tar", source.display());
    let mut file = File::open(source).with_context(unreadable)?;
    let write = WriteFile {
        path: path.to_owned(),
        name: source.file_name().unwrap_or_default().to_string_lossy().into_owned(),
        upload: RandomState::new().hash_one(path),
        step: UploadStep::Commit.to_string(),
        mode: metadata.mode() & 0o777,
        ..Default::default()
    };
    if !is_ssh {
        let sent = until_interrupted(upload_chunks(&guest, &file, &write)).await;
        let Err(error) = sent else { return Ok(()) };
        if let Err(error) = guest.fall_back(error) {
            let discard = send_chunk(&guest, &write, UploadStep::Discard, 0, Vec::new());
            let _ = tokio::time::timeout(DISCARD_TIMEOUT, discard).await;
            return Err(error);
        }
        file.rewind()?;
    }
    let command = write_command(&write, metadata.len());
    let mut ssh = guest.spawn_ssh(&command, file.into(), Stdio::inherit()).await?;
    until_interrupted(async { check_ssh(guest.exit_code(ssh.wait().await?).await?) }).await
}

async fn upload_chunks(guest: &Guest<'_>, file: &File, write: &WriteFile) -> Result<()> {
    let mut offset = 0;
    loop {
        let mut data = Vec::with_capacity(CHUNK_BYTES);
        let length = file.take(CHUNK_BYTES as u64).read_to_end(&mut data)?;
        let step = if length < CHUNK_BYTES { UploadStep::Commit } else { UploadStep::Append };
        let sent = send_chunk(guest, write, step, offset, data).await;
        sent.map_err(|error| without_fallback_after_start(error, offset))?;
        if step == UploadStep::Commit {
            return Ok(());
        }
        offset += length as u64;
    }
}

async fn send_chunk(
    guest: &Guest<'_>,
    write: &WriteFile,
    step: UploadStep,
    offset: u64,
    data: Vec<u8>,
) -> Result<v1::WriteGuestFileResponse> {
    let request = v1::WriteGuestFileRequest {
        project: guest.vm.project.clone(),
        vm: guest.vm.id.clone(),
        path: write.path.clone(),
        name: write.name.clone(),
        upload: write.upload,
        offset,
        data,
        step: step.to_string(),
        mode: write.mode,
    };
    call_once!(guest.session, write_guest_file, request)
}

/// SSH cannot continue a copy that the agent has begun, so a later error loses its reason.
fn without_fallback_after_start(error: anyhow::Error, offset: u64) -> anyhow::Error {
    if offset == 0 {
        error
    } else {
        anyhow::anyhow!("the copy failed after {offset} bytes: {error}")
    }
}

async fn download(mut guest: Guest<'_>, is_ssh: bool, path: &str, target: &Path) -> Result<()> {
    let target = match Path::new(path).file_name() {
        Some(name) if target.is_dir() => target.join(name),
        Some(_) | None => target.to_owned(),
    };
    let partial = PartialFile::create(target)?;
    let mut is_ssh = is_ssh;
    if !is_ssh && let Err(error) = download_chunks(&guest, path, partial.as_file()).await {
        guest.fall_back(error)?;
        is_ssh = true;
    }
    if is_ssh {
        let command = ["sh", "-c", READ_SCRIPT, "novacron", path].map(str::to_owned);
        let output = partial.as_file().try_clone()?.into();
        let mut ssh = guest.spawn_ssh(&command, Stdio::null(), output).await?;
        check_ssh(guest.exit_code(ssh.wait().await?).await?)?;
    }
    partial.commit()
}

async fn download_chunks(guest: &Guest<'_>, path: &str, mut file: &File) -> Result<()> {
    let (mut offset, mut first) = (0, None);
    loop {
        let request = v1::ReadGuestFileRequest {
            project: guest.vm.project.clone(),
            vm: guest.vm.id.clone(),
            path: path.to_owned(),
            offset,
        };
        let chunk = call_once!(guest.session, read_guest_file, request);
        let chunk = chunk.map_err(|error| without_fallback_after_start(error, offset))?;
        let (size, version) =
            first.get_or_insert_with(|| (chunk.size_bytes, chunk.version.clone()));
        offset += chunk.data.len() as u64;
        // Files in /proc claim to be empty, so the first chunk may exceed the size.
        if *version != chunk.version || offset > (*size).max(CHUNK_BYTES as u64) {
            bail!("{path} has changed while it was read; copy it within the guest first");
        }
        file.write_all(&chunk.data).context("cannot write the copy")?;
        if chunk.data.len() < CHUNK_BYTES {
            return Ok(());
        }
    }
}

fn check_ssh(code: u8) -> Result<()> {
    ensure!(code == 0, "the copy over SSH has failed with exit code {code}");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn colon_before_any_slash_names_a_vm() {
        for (text, expected) in [
            ("web:/etc/a:b", Some(("web", "/etc/a:b"))),
            ("web:", Some(("web", ""))),
            ("./a:b", None),
            (":a", None),
            ("file", None),
        ] {
            assert_eq!(split_remote(text), expected, "{text}");
        }
    }
}
