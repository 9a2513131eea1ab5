//! `vm exec`: runs a command in a guest through its agent, or else over SSH.

use std::{
    io::{Read, Write},
    process::Stdio,
};

use anyhow::{Result, bail};
use clap::Args;
use client::v1::{self, guests_client::GuestsClient};
use drivers::guest_access::{COMMAND_SECONDS_MAX, INPUT_BYTES_MAX};
use tokio::io::AsyncWriteExt;

use super::{
    Project,
    guest::{Guest, Route, call_once},
};
use crate::{Session, exit::Exit};

/// The options of `vm exec`.
#[derive(Clone, Debug, Args)]
pub struct Exec {
    /// The name or id of the VM.
    name: String,
    #[command(flatten)]
    project: Project,
    /// Pass standard input to the command: at most 96 KiB, unless SSH is chosen.
    #[arg(short = 'i', long)]
    stdin: bool,
    #[command(flatten)]
    route: Route,
    /// Exit with this code if novacron itself fails, as for a stopped VM. Other codes are then the command's own.
    #[arg(long, value_name = "CODE", value_parser = clap::value_parser!(u8).range(1..))]
    pub(crate) failure_code: Option<u8>,
    /// The program and its arguments. No shell interprets them. `--timeout` limits its time.
    #[arg(last = true, required = true, value_name = "COMMAND")]
    command: Vec<String>,
}

pub(crate) async fn run(session: &Session, mut exec: Exec) -> Result<()> {
    let name = super::guest::take_login(&exec.name, &mut exec.route.login);
    let mut guest = Guest::find(session, &exec.project, name, &exec.route).await?;
    if exec.route.is_ssh() {
        let stdin = if exec.stdin { Stdio::inherit() } else { Stdio::null() };
        return over_ssh(&guest, &exec.command, stdin, &[]).await;
    }
    let stdin = if exec.stdin { read_stdin()? } else { Vec::new() };
    match through_agent(&guest, &exec.command, &stdin).await {
        Ok(output) => print(session, &output),
        Err(error) => {
            guest.fall_back(error)?;
            over_ssh(&guest, &exec.command, Stdio::piped(), &stdin).await
        }
    }
}

fn read_stdin() -> Result<Vec<u8>> {
    let mut input = Vec::new();
    std::io::stdin().take(INPUT_BYTES_MAX as u64 + 1).read_to_end(&mut input)?;
    if input.len() > INPUT_BYTES_MAX {
        let message = "the input has more than 96 KiB; add --ssh, or copy it with `novacron vm cp`";
        return Err(Exit::Usage(message.to_owned()).into());
    }
    Ok(input)
}

async fn through_agent(
    guest: &Guest<'_>,
    command: &[String],
    stdin: &[u8],
) -> Result<v1::RunGuestCommandResponse> {
    let seconds = u32::try_from(guest.session.timeout.as_secs()).unwrap_or(u32::MAX);
    let request = v1::RunGuestCommandRequest {
        project: guest.vm.project.clone(),
        vm: guest.vm.id.clone(),
        command: command.to_vec(),
        stdin: stdin.to_vec(),
        timeout_seconds: seconds.clamp(1, COMMAND_SECONDS_MAX),
    };
    call_once!(guest.session, run_guest_command, request)
}

fn print(session: &Session, output: &v1::RunGuestCommandResponse) -> Result<()> {
    std::io::stdout().write_all(&output.stdout)?;
    std::io::stdout().flush()?;
    std::io::stderr().write_all(&output.stderr)?;
    if output.timed_out {
        return Err(timed_out(session));
    }
    if output.truncated {
        bail!(
            "the command ended with exit code {}, but its output was cut after 1 MiB; add --ssh, or write it to a \
             file and use `novacron vm cp`",
            output.exit_code
        );
    }
    exit_with(u8::try_from(output.exit_code).unwrap_or(u8::MAX))
}

async fn over_ssh(guest: &Guest<'_>, command: &[String], stdin: Stdio, input: &[u8]) -> Result<()> {
    let mut ssh = guest.spawn_ssh(command, stdin, Stdio::inherit()).await?;
    let ended = async {
        if let Some(mut pipe) = ssh.stdin.take() {
            // The command need not read its input.
            let _ = pipe.write_all(input).await;
        }
        ssh.wait().await
    };
    let status = tokio::time::timeout(guest.session.timeout, ended).await;
    let status = status.map_err(|_| timed_out(guest.session))??;
    exit_with(guest.exit_code(status).await?)
}

fn timed_out(session: &Session) -> anyhow::Error {
    let seconds = session.timeout.as_secs();
    Exit::Timeout(format!("the command has not ended within {seconds} s; raise --timeout")).into()
}

fn exit_with(code: u8) -> Result<()> {
    if code == 0 { Ok(()) } else { Err(Exit::Reported(code).into()) }
}
