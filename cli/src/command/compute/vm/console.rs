//! `vm logs` and `vm console`: a guest's serial console.

use std::{
    io::{IsTerminal, Write},
    time::Duration,
};

use anyhow::{Context, Result, bail};
use client::v1::{self, consoles_client::ConsolesClient, vms_client::VmsClient};
use crossterm::terminal;
use tokio::{io::AsyncReadExt, sync::mpsc, time::Instant};
use tokio_stream::wrappers::ReceiverStream;

use crate::{Session, call};

/// Ctrl-], as in virsh and telnet.
const ESCAPE: u8 = 0x1d;
/// How long to wait for more output after piped input has ended.
const LINGER: Duration = Duration::from_secs(2);

/// Keeps the terminal in raw mode until dropped.
struct RawMode;

impl RawMode {
    fn enter() -> Result<RawMode> {
        terminal::enable_raw_mode().context("cannot switch the terminal to raw mode")?;
        Ok(RawMode)
    }
}

impl Drop for RawMode {
    fn drop(&mut self) {
        let _ = terminal::disable_raw_mode();
    }
}

/// Why the input ended.
enum InputEnd {
    /// The escape key.
    Escape,
    /// The end of piped input.
    Eof,
}

/// Prints the console log. With `follow`, keeps polling for more.
pub(crate) async fn logs(session: &Session, project: &str, name: &str, follow: bool) -> Result<()> {
    const POLL_INTERVAL: Duration = Duration::from_millis(500);
    let mut offset = 0;
    loop {
        let request = v1::GetConsoleLogRequest {
            project: project.to_owned(),
            vm: name.to_owned(),
            offset,
            bytes_max: 0,
        };
        let log = call!(session, VmsClient, get_console_log, request).await?;
        print!("{}", log.text);
        std::io::stdout().flush()?;
        let more = log.next_offset > offset;
        offset = log.next_offset;
        if !more {
            if !follow {
                return Ok(());
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}

/// Connects standard input and output to the console.
pub(crate) async fn attach(session: &Session, project: &str, vm: &str) -> Result<()> {
    let (sender, messages) = mpsc::channel(16);
    let first = v1::AttachConsoleRequest {
        project: project.to_owned(),
        vm: vm.to_owned(),
        data: Vec::new(),
    };
    sender.send(first).await.context("the console is closed")?;
    let (channel, request) = session.client.stream(ReceiverStream::new(messages));
    let responses = ConsolesClient::new(channel).attach_console(request).await;
    let mut responses =
        responses.map_err(|status| client::Error::Refused(Box::new(status)))?.into_inner();

    let terminal = std::io::stdin().is_terminal();
    if terminal {
        eprintln!("Attached to the console of VM {vm}. Press Ctrl-] to detach.\r");
    }
    let raw = if terminal { Some(RawMode::enter()?) } else { None };
    let typing = forward_stdin(&sender);
    tokio::pin!(typing);
    let mut end = None;
    loop {
        let linger = async {
            match end {
                Some(at) => tokio::time::sleep_until(at).await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            response = responses.message() => match response {
                Ok(Some(response)) => {
                    let mut out = std::io::stdout().lock();
                    out.write_all(&response.data)?;
                    out.flush()?;
                }
                Ok(None) => break,
                Err(status) => {
                    drop(raw);
                    bail!("the console was closed: {}", status.message());
                }
            },
            ended = &mut typing, if end.is_none() => match ended? {
                InputEnd::Escape => break,
                InputEnd::Eof => end = Some(Instant::now() + LINGER),
            },
            () = linger => break,
        }
    }
    drop(raw);
    if terminal {
        eprintln!("\nDetached from VM {vm}.");
        // A blocking read of the terminal is pending and cannot be cancelled.
        std::process::exit(0);
    }
    Ok(())
}

/// Forwards standard input to the console.
async fn forward_stdin(sender: &mpsc::Sender<v1::AttachConsoleRequest>) -> Result<InputEnd> {
    let mut input = tokio::io::stdin();
    let mut buffer = [0; 4_096];
    loop {
        let count = input.read(&mut buffer).await?;
        if count == 0 {
            return Ok(InputEnd::Eof);
        }
        let keys = &buffer[..count];
        let escape = keys.iter().position(|key| *key == ESCAPE);
        let data = keys[..escape.unwrap_or(count)].to_vec();
        let message = v1::AttachConsoleRequest { data, ..Default::default() };
        if sender.send(message).await.is_err() || escape.is_some() {
            return Ok(InputEnd::Escape);
        }
    }
}
