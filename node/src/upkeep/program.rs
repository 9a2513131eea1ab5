//! Runs a maintenance program at most once, apart from the node: the program may restart the node, or its machine.

use std::{
    path::{Path, PathBuf},
    process::Stdio,
    time::Duration,
};

use anyhow::{Context, Result};

use crate::{files, systemd};

/// The files of one attempt.
pub(super) struct Attempt(PathBuf);

/// The state of an attempt.
pub(super) enum Progress {
    NotStarted,
    Running,
    Exited(String),
    Rebooted,
}

impl Attempt {
    pub(super) fn new(data: &Path, name: &str) -> Result<Attempt> {
        Ok(Attempt(std::path::absolute(data)?.join("maintenance").join(name)))
    }

    pub(super) fn path(&self, file: &str) -> PathBuf {
        self.0.join(file)
    }

    pub(super) fn read(&self, file: &str) -> Option<String> {
        std::fs::read_to_string(self.path(file)).ok()
    }

    pub(super) fn write(&self, file: &str, text: &str) -> Result<()> {
        files::make_directory(&self.0)?;
        files::write(&self.path(file), text)
    }

    /// The directories of all attempts, oldest first.
    fn all(&self) -> Vec<PathBuf> {
        let entries = self.0.parent().and_then(|all| std::fs::read_dir(all).ok());
        let mut paths: Vec<PathBuf> =
            entries.into_iter().flatten().flatten().map(|it| it.path()).collect();
        paths.sort();
        paths
    }

    /// Returns the output file of any attempt whose program has started in this boot, and has not ended.
    pub(super) fn any_running(&self, boot: &str) -> Option<PathBuf> {
        let is_running = |it: &Attempt| {
            it.read("boot").as_deref() == Some(boot)
                && it.path("output").exists()
                && !it.path("exit").exists()
        };
        self.all().into_iter().map(Attempt).find(is_running).map(|it| it.path("output"))
    }

    /// Deletes the files of all but the newest attempts.
    pub(super) fn remove_old(&self) {
        const KEPT: usize = 10;
        for path in self.all().iter().rev().skip(KEPT).filter(|path| **path != self.0) {
            let _ = std::fs::remove_dir_all(path);
        }
    }

    pub(super) async fn progress(&self, boot: &str) -> Progress {
        /// The time that systemd may take to begin a reboot which the program has requested.
        const REBOOT_DELAY: Duration = Duration::from_secs(6);
        match self.read("boot") {
            None => return Progress::NotStarted,
            Some(earlier) if earlier != boot => return Progress::Rebooted,
            Some(_) => {}
        }
        let Some(code) = self.read("exit") else { return Progress::Running };
        if systemd::is_in_unit() {
            tokio::time::sleep(REBOOT_DELAY).await;
            if systemd::is_shutting_down(tokio::process::Command::new("systemctl")).await {
                return Progress::Running;
            }
        }
        Progress::Exited(code.trim().to_owned())
    }

    /// Records the boot, and starts the program if there is one.
    pub(super) async fn start(&self, boot: &str, program: &[String]) -> Result<()> {
        self.write("boot", boot)?;
        if program.is_empty() {
            return Ok(());
        }

        let line = shlex::try_join(program.iter().map(String::as_str))?;
        let directory = self.0.to_string_lossy();
        let directory = shlex::try_quote(&directory)?;
        let text = format!(
            "trap : TERM\ncd {directory} || exit\n{line} >output 2>&1\necho $? >exit.tmp && mv exit.tmp exit\n"
        );
        self.write("script", &text)?;
        let script = self.path("script");
        if systemd::is_in_unit() {
            // A unit of its own has none of the node's restrictions.
            let arguments = [
                "--collect",
                "--description=NovaCron maintenance",
                "/bin/sh",
                &script.to_string_lossy(),
            ];
            return systemd::run("systemd-run", &arguments, Duration::from_secs(30)).await;
        }
        let mut command = tokio::process::Command::new("/bin/sh");
        command.arg(script).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        command.process_group(0).spawn().map(drop).context("cannot run /bin/sh")
    }
}
