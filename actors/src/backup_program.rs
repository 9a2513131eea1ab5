//! Runs `novacron-backup`, the program that reads and writes backup stores. Each job has its own process.

use std::{
    io,
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
    process::Stdio,
    sync::atomic::{AtomicU64, Ordering},
    time::Duration,
};

use backup_job::{
    Failure, FailureKind, HEARTBEAT_INTERVAL, Job, MESSAGE_BYTES_MAX, Message, Observation, Output,
    PROGRAM, StoreAccess, Task, disk_key::Keys,
};
use domain::{State, id::DiskKeyId, sealed::Sealed};
use drivers::DiskKey;
use tokio::{
    io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWriteExt, BufReader},
    process::{Child, ChildStdin, Command},
    time::timeout,
};

/// A program that reports no progress for this long is killed.
const STALL_TIMEOUT: Duration = Duration::from_secs(600);
/// The time that a program gets to exit after its output has ended.
const EXIT_TIMEOUT: Duration = Duration::from_secs(5);
/// The part of the program's standard error that is kept, from its end.
const STDERR_BYTES_MAX: usize = 1024;

/// Decrypts the secrets in the cluster's state.
pub trait Secrets: Send + Sync {
    /// Returns the plaintext of a secret that was sealed for `owner`.
    ///
    /// # Errors
    /// A message for users, if this node lacks the key or the secret is damaged.
    fn open(&self, state: &State, sealed: &Sealed, owner: &str) -> Result<Vec<u8>, String>;

    /// Returns the key of encrypted disks.
    ///
    /// # Errors
    /// As for `open`.
    fn disk_key(&self, state: &State, id: DiskKeyId) -> Result<DiskKey, String>;

    /// Returns the secret from which the keys of tunnels to rented machines are derived. It never changes.
    ///
    /// # Errors
    /// As for `open`.
    fn tunnel_secret(&self, state: &State) -> Result<Vec<u8>, String>;
}

/// The backup program of one node.
pub struct BackupProgram {
    program: PathBuf,
    work_directory: PathBuf,
}

impl BackupProgram {
    /// Removes the temporary files that the node's last run left in `work_directory`. The directory is created when the
    /// first job needs it.
    #[must_use]
    pub fn new(program: PathBuf, work_directory: PathBuf) -> BackupProgram {
        for entry in std::fs::read_dir(&work_directory).into_iter().flatten().flatten() {
            if entry.file_name().to_string_lossy().parse::<u64>().is_ok() {
                remove(&entry.path());
            }
        }
        BackupProgram { program, work_directory }
    }

    /// Runs one job. `on_progress` receives the bytes that are done and the total. Dropping the future kills the
    /// program.
    ///
    /// # Errors
    /// If the job fails, or the program cannot be started, ends without a result or stalls.
    pub async fn run(
        &self,
        store: StoreAccess,
        task: Task,
        bandwidth_mib_s: u32,
        on_progress: impl FnMut(u64, u64) + Send,
    ) -> Result<Output, Failure> {
        self.run_observed(store, (task, Keys::default()), bandwidth_mib_s, on_progress, &mut None)
            .await
    }

    /// Like [`BackupProgram::run`], and stores what the job has learned about the store in `observed`.
    pub(crate) async fn run_observed(
        &self,
        store: StoreAccess,
        (task, disk_keys): (Task, Keys),
        bandwidth_mib_s: u32,
        on_progress: impl FnMut(u64, u64) + Send,
        observed: &mut Option<Observation>,
    ) -> Result<Output, Failure> {
        let directory = self.temporary_directory().await?;
        let job = Job {
            store,
            task,
            work_directory: directory.path().to_owned(),
            bandwidth_mib_s,
            cache_directory: self.work_directory.join("cache"),
            observe: true,
            disk_keys,
        };
        let job = serde_json::to_vec(&job)
            .map_err(|error| permanent(format!("cannot encode the job: {error}")))?;
        let mut child = self.spawn()?;
        let (Some(input), Some(output), Some(mut errors)) =
            (child.stdin.take(), child.stdout.take(), child.stderr.take())
        else {
            return Err(transient(format!("{PROGRAM} was started without its pipes")));
        };
        let mut last_errors = Vec::new();
        let pipes = async {
            tokio::join!(send_job(input, &job), keep_end(&mut errors, &mut last_errors));
            std::future::pending().await
        };
        let result = tokio::select! {
            result = read_result(output, on_progress, observed) => result?,
            never = pipes => never,
        };
        // The program may hold locks on disks until it has exited.
        let status = timeout(EXIT_TIMEOUT, child.wait()).await;
        if let Some(result) = result {
            return result;
        }
        let _ = timeout(EXIT_TIMEOUT, keep_end(&mut errors, &mut last_errors)).await;
        let status = match status {
            Ok(Ok(status)) => status.to_string(),
            Ok(Err(_)) | Err(_) => "its output was closed".to_owned(),
        };
        let last_errors = String::from_utf8_lossy(&last_errors);
        let message =
            format!("{PROGRAM} ended without a result ({status}): {}", last_errors.trim());
        Err(transient(message.trim_end_matches([':', ' '])))
    }

    fn spawn(&self) -> Result<Child, Failure> {
        let mut command = Command::new(&self.program);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        crate::spawn_unprotected(command.kill_on_drop(true)).map_err(|error| {
            let message = format!("cannot start {}: {error}", self.program.display());
            if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::PermissionDenied) {
                permanent(format!("{message}; install {PROGRAM} beside novacron on every node"))
            } else {
                transient(message)
            }
        })
    }

    /// Creates a directory that only the node's user can read.
    pub(crate) async fn temporary_directory(&self) -> Result<TemporaryDirectory, Failure> {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        let path = self.work_directory.join(NEXT.fetch_add(1, Ordering::Relaxed).to_string());
        blocking(move || {
            match std::fs::DirBuilder::new().recursive(true).mode(0o700).create(&path) {
                Ok(()) => Ok(TemporaryDirectory(path)),
                Err(error) => Err(transient(format!("cannot create {}: {error}", path.display()))),
            }
        })
        .await
    }
}

/// A directory that is removed on drop.
pub(crate) struct TemporaryDirectory(PathBuf);

impl TemporaryDirectory {
    pub(crate) fn path(&self) -> &Path {
        &self.0
    }
}

impl Drop for TemporaryDirectory {
    fn drop(&mut self) {
        let path = std::mem::take(&mut self.0);
        match tokio::runtime::Handle::try_current() {
            Ok(runtime) => drop(runtime.spawn_blocking(move || remove(&path))),
            Err(_) => remove(&path),
        }
    }
}

fn remove(directory: &Path) {
    if let Err(error) = std::fs::remove_dir_all(directory) {
        tracing::debug!(file = %directory.display(), %error, "cannot remove the temporary files of a backup job");
    }
}

/// Writes the job, and then heartbeats until the program closes its input.
async fn send_job(mut input: ChildStdin, job: &[u8]) {
    if input.write_all(job).await.is_ok() {
        while input.write_all(b"\n").await.is_ok() {
            tokio::time::sleep(HEARTBEAT_INTERVAL).await;
        }
    }
}

/// Reads to the end, and keeps the last [`STDERR_BYTES_MAX`] bytes in `kept`.
async fn keep_end(source: &mut (impl AsyncRead + Unpin), kept: &mut Vec<u8>) {
    let mut chunk = [0; STDERR_BYTES_MAX];
    while let Ok(count @ 1..) = source.read(&mut chunk).await {
        kept.extend_from_slice(&chunk[..count]);
        kept.drain(..kept.len().saturating_sub(STDERR_BYTES_MAX));
    }
}

/// Reads messages up to the job's result. `None` if the output ends first.
async fn read_result(
    output: impl AsyncRead + Unpin,
    mut on_progress: impl FnMut(u64, u64),
    observed: &mut Option<Observation>,
) -> Result<Option<Result<Output, Failure>>, Failure> {
    let mut output = BufReader::new(output).take(0);
    loop {
        let mut line = Vec::new();
        output.set_limit(MESSAGE_BYTES_MAX as u64);
        if timeout(STALL_TIMEOUT, output.read_until(b'\n', &mut line)).await.is_err() {
            let minutes = STALL_TIMEOUT.as_secs() / 60;
            return Err(transient(format!(
                "{PROGRAM} made no progress for {minutes} minutes; check the store and the host's disks"
            )));
        }
        if output.limit() == 0 {
            let max = MESSAGE_BYTES_MAX >> 20;
            return Err(permanent(format!("the result of {PROGRAM} is larger than {max} MiB")));
        }
        if !line.ends_with(b"\n") {
            return Ok(None);
        }
        match blocking(move || parse(&line)).await? {
            Message::Progress { done_bytes, total_bytes } => on_progress(done_bytes, total_bytes),
            Message::Observed(observation) => *observed = Some(observation),
            Message::Succeeded(output) => return Ok(Some(Ok(output))),
            Message::Failed(failure) => return Ok(Some(Err(failure))),
        }
    }
}

fn parse(line: &[u8]) -> Result<Message, Failure> {
    serde_json::from_slice(line).map_err(|error| {
        permanent(format!(
            "cannot understand {PROGRAM} ({error}); install it and novacron from the same release"
        ))
    })
}

/// Runs work that may block or compute for long on its own thread.
pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, Failure> + Send + 'static,
) -> Result<T, Failure> {
    let result = tokio::task::spawn_blocking(work).await;
    result.map_err(|error| transient(format!("the job was interrupted: {error}")))?
}

pub(crate) fn transient(message: impl Into<String>) -> Failure {
    Failure { kind: FailureKind::Transient, message: message.into() }
}

pub(crate) fn permanent(message: impl Into<String>) -> Failure {
    Failure { kind: FailureKind::Permanent, message: message.into() }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    const PROGRESS: &str = r#"echo '{"progress":{"done_bytes":1,"total_bytes":2}}'"#;
    const DONE: &str = r#"echo '{"succeeded":"done"}'"#;

    fn access() -> StoreAccess {
        let secret = backup_job::StoreSecret::default();
        StoreAccess {
            url: "/store".into(),
            secret,
            repository: None,
            append_only: false,
            damaged_files: [].into(),
            as_of_wall_ms: None,
        }
    }

    /// Returns a program that reads its job and then runs `script`.
    fn program(directory: &Path, script: &str) -> BackupProgram {
        let path = directory.join("program");
        std::fs::write(&path, format!("#!/bin/sh\nread job\n{script}\n")).unwrap();
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o700)).unwrap();
        BackupProgram::new(path, directory.join("work"))
    }

    // One test starts all programs: a script cannot be executed while another thread's child has it open for writing.
    #[tokio::test]
    async fn every_end_of_the_program_has_a_result() {
        let directory = tempfile::tempdir().unwrap();
        let failed = r#"echo '{"failed":{"kind":"damaged","message":"bad pack"}}'; exit 1"#;
        let noisy = "yes noise | head -c 200000 >&2; echo last words >&2; exit 7";
        // The script, the number of progress reports, and the kind and the end of the failure.
        for (script, reports, failure) in [
            (format!("{PROGRESS}; {PROGRESS}; {DONE}"), 2, None),
            (format!("read heartbeat && {DONE}"), 0, None),
            (failed.to_owned(), 0, Some((FailureKind::Damaged, "bad pack"))),
            (noisy.to_owned(), 0, Some((FailureKind::Transient, "noise\nnolast words"))),
            ("printf '{'; exit 7".into(), 0, Some((FailureKind::Transient, "(exit status: 7)"))),
            ("echo hello".into(), 0, Some((FailureKind::Permanent, "from the same release"))),
        ] {
            let (program, mut seen) = (program(directory.path(), &script), 0);
            let result = program.run(access(), Task::List, 0, |_, _| seen += 1).await;
            assert_eq!(seen, reports, "{script}");
            match (result, failure) {
                (Ok(Output::Done), None) => {}
                (Err(found), Some((kind, end))) => {
                    assert!(found.kind == kind && found.message.ends_with(end), "{found:?}");
                    assert!(found.message.len() < 2 * STDERR_BYTES_MAX);
                }
                (result, _) => panic!("{script}: {result:?}"),
            }
        }

        let script =
            r#"echo "{\"progress\":{\"done_bytes\":$$,\"total_bytes\":0}}"; exec sleep 600"#;
        let program = program(directory.path(), script);
        let (sender, mut pids) = tokio::sync::mpsc::channel(1);
        let pid = tokio::select! {
            result = program.run(access(), Task::List, 0, |pid, _| sender.try_send(pid).unwrap()) => panic!("{result:?}"),
            pid = pids.recv() => pid.unwrap(),
        };
        let is_running =
            || std::fs::read(format!("/proc/{pid}/cmdline")).is_ok_and(|line| !line.is_empty());
        eventually::until("a dropped job kills its program", async || !is_running()).await;

        let missing = BackupProgram::new("/missing".into(), directory.path().join("work"));
        let failure = missing.run(access(), Task::List, 0, |_, _| {}).await.unwrap_err();
        assert_eq!(failure.kind, FailureKind::Permanent);
        assert!(failure.message.contains("install novacron-backup"), "{failure:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn silent_program_is_given_up() {
        let (_open, output) = tokio::io::duplex(1);
        let failure = read_result(output, |_, _| {}, &mut None).await.unwrap_err();
        assert!(failure.message.contains("no progress for 10 minutes"), "{failure:?}");
    }

    #[test]
    fn only_temporary_files_of_the_last_run_are_removed() {
        let directory = tempfile::tempdir().unwrap();
        let paths = ["7/socket", "other"].map(|name| directory.path().join(name));
        paths.iter().for_each(|path| std::fs::create_dir_all(path).unwrap());
        let _ = BackupProgram::new(PROGRAM.into(), directory.path().to_owned());
        assert_eq!(paths.map(|path| path.exists()), [false, true]);
    }
}
