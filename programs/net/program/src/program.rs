//! Runs `nft`, `wg` and the like in the network namespace of the calling thread.

use std::{io::ErrorKind, process::Stdio, time::Duration};

use anyhow::{Context, Result, anyhow, bail};
use plumbing::{Running, with_deadline};

const TIMEOUT: Duration = Duration::from_secs(20);

/// The program ran and reported an error.
#[derive(Debug)]
pub struct Failed {
    program: String,
    pub message: String,
}

impl std::fmt::Display for Failed {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} failed: {}", self.program, self.message)
    }
}

impl std::error::Error for Failed {}

/// Runs a program with `input`, and returns its output.
pub fn run(program: &str, arguments: &[impl AsRef<str>], input: &str) -> Result<String> {
    let mut command = with_deadline(program, TIMEOUT);
    command
        .args(arguments.iter().map(AsRef::as_ref))
        // With either, wireguard-go would keep the pipes open.
        .env_remove("LOG_LEVEL")
        .env_remove("WG_PROCESS_FOREGROUND")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    let running =
        Running::start(&mut command, TIMEOUT).with_context(|| format!("cannot start {program}"))?;

    let timed_out = || anyhow!("{program} did not end within {TIMEOUT:?}");
    let output = match running.with_input(input.as_bytes()).wait() {
        Err(error) if error.kind() == ErrorKind::TimedOut => return Err(timed_out()),
        ended => ended.with_context(|| format!("cannot wait for {program}"))?,
    };

    match output.status.code() {
        Some(0) => Ok(String::from_utf8_lossy(&output.stdout).into_owned()),
        Some(127) => {
            let package = match program {
                "nft" => "nftables",
                "wg" => "wireguard-tools",
                other => other,
            };
            bail!("the program {program} is missing; install the package {package}")
        }
        Some(137) | None => Err(timed_out()),
        Some(_) => {
            // nft repeats the line that it refuses, however long it is.
            let message = String::from_utf8_lossy(&output.stderr);
            let words = message.split_whitespace().take(60).collect::<Vec<_>>();
            let message = words.join(" ").chars().take(400).collect();
            Err(Failed { program: program.to_owned(), message }.into())
        }
    }
}
