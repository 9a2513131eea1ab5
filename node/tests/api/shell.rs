//! Runs the CLI against a test cluster, in a temporary directory.

use std::{
    io::Write as _,
    path::PathBuf,
    process::{Command, Stdio},
};

use tempfile::TempDir;

use crate::harness::Lab;

/// A working directory with an access file for the cluster.
pub struct Shell {
    directory: TempDir,
    access: PathBuf,
    accepted_losses: &'static str,
}

/// A command's exit code and output.
pub struct CommandOutput {
    pub code: Option<i32>,
    pub out: String,
    pub err: String,
}

impl Shell {
    pub fn new(lab: &Lab) -> Shell {
        let directory = tempfile::tempdir().unwrap();
        let access = directory.path().join("access.json");
        std::fs::write(&access, serde_json::to_vec(&lab.cluster.access).unwrap()).unwrap();
        Shell { directory, access, accepted_losses: "" }
    }

    /// A shell whose `access.json` does not exist yet.
    pub fn without_cluster() -> Shell {
        let directory = tempfile::tempdir().unwrap();
        let access = directory.path().join("access.json");
        Shell { directory, access, accepted_losses: "" }
    }

    /// Sets `NOVACRON_ACCEPT_LOSSES` for every command.
    pub fn accepting(self, accepted_losses: &'static str) -> Shell {
        Shell { accepted_losses, ..self }
    }

    pub fn command(&self, line: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_novacron"));
        command
            .args(line.split(' '))
            .current_dir(self.directory.path())
            .env("NOVACRON_ACCESS", &self.access)
            .env("XDG_CONFIG_HOME", self.directory.path())
            .env("HOME", self.directory.path())
            .env_remove("SSH_AUTH_SOCK")
            .env_remove("NOVACRON_PROJECT")
            .env("NOVACRON_ACCEPT_LOSSES", self.accepted_losses)
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        command
    }

    pub fn run(&self, line: &str) -> CommandOutput {
        captured(self.command(line).output().unwrap())
    }

    /// Runs a command that must succeed.
    pub fn ok(&self, line: &str) -> CommandOutput {
        let captured = self.run(line);
        assert_eq!(captured.code, Some(0), "{line}: {}", captured.err);
        captured
    }

    /// Runs commands in order. Each row has the exit code, and a part of standard output followed by standard error.
    pub fn check(&self, table: &[(&str, i32, &str)]) {
        for (line, code, part) in table {
            let output = self.run(line);
            let text = output.out + &output.err;
            let is_expected = output.code == Some(*code) && text.contains(part);
            assert!(is_expected, "{line}: {:?}, not {code} {part:?}\n{text}", output.code);
        }
    }

    /// Writes a file into the working directory, which is also `HOME`.
    pub fn write(&self, name: &str, text: &str) {
        let path = self.directory.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }

    /// The path of a file in the working directory.
    pub fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    /// Runs a command on a terminal, which `script` of util-linux provides, and types `input`. All output is in `out`.
    pub fn on_terminal(&self, line: &str, input: &str) -> CommandOutput {
        let mut child = Command::new("script")
            .args([
                "--quiet",
                "--return",
                "--command",
                &format!("\"$NOVACRON\" {line}"),
                "/dev/null",
            ])
            .current_dir(self.directory.path())
            .env("NOVACRON", env!("CARGO_BIN_EXE_novacron"))
            .env("NOVACRON_ACCESS", &self.access)
            .env("XDG_CONFIG_HOME", self.directory.path())
            .env("HOME", self.directory.path())
            .env_remove("SSH_AUTH_SOCK")
            .env("SHELL", "/bin/sh")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        child.stdin.as_mut().unwrap().write_all(input.as_bytes()).unwrap();
        captured(child.wait_with_output().unwrap())
    }
}

pub fn captured(output: std::process::Output) -> CommandOutput {
    let text = |bytes| String::from_utf8(bytes).unwrap();
    CommandOutput { code: output.status.code(), out: text(output.stdout), err: text(output.stderr) }
}
