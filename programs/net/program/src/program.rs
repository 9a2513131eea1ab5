//! Runs `nft`, `wg` and the like in the network namespace of the calling thread.

use std::{
    io::Write,
    process::{Command, Stdio},
};

use anyhow::{Context, Result, bail};

const TIMEOUT: &str = "20s";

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
    let mut child = Command::new("timeout")
        .args(["--signal=KILL", TIMEOUT, program])
        .args(arguments.iter().map(AsRef::as_ref))
        // With either, wireguard-go would keep the pipes open.
        .env_remove("LOG_LEVEL")
        .env_remove("WG_PROCESS_FOREGROUND")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .with_context(|| format!("cannot start {program}"))?;
    if let Some(mut stdin) = child.stdin.take() {
        // If the program has stopped reading, its exit code says why.
        let _ = stdin.write_all(input.as_bytes());
    }
    let output = child.wait_with_output().with_context(|| format!("cannot wait for {program}"))?;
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
        Some(137) | None => bail!("{program} did not end within {TIMEOUT}"),
        Some(_) => {
            // nft repeats the line that it refuses, however long it is.
            let message = String::from_utf8_lossy(&output.stderr);
            let words = message.split_whitespace().take(60).collect::<Vec<_>>();
            let message = words.join(" ").chars().take(400).collect();
            Err(Failed { program: program.to_owned(), message }.into())
        }
    }
}
