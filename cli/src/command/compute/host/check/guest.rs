//! Talks to the built-in guest on its serial console. The crate `canary` lists its commands.

use std::time::Duration;

use client::v1::{self, consoles_client::ConsolesClient};
use tokio::{sync::mpsc, time::timeout};
use tokio_stream::wrappers::ReceiverStream;
use tonic::Streaming;

use super::calls::{Failure, PROJECT, StepResult};
use crate::{Session, wait::Wait};

/// Without KVM, the firmware of a busy host needs many seconds.
const BOOT_TIMEOUT: Duration = Duration::from_secs(120);
/// A guest that has not booted yet loses its input.
const GREETING_TIMEOUT: Duration = Duration::from_millis(500);
/// The guest gives up on its devices before this.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(90);
const LINE_BYTES_MAX: usize = 1 << 16;

/// A connection to a guest that has responded.
pub(super) struct Guest {
    console: Console,
    /// Differs for each boot.
    pub(super) boot: String,
    /// The hypervisor's signature, as the guest's CPU reports it.
    pub(super) hypervisor: String,
}

impl Guest {
    /// Waits for the guest to respond.
    pub(super) async fn connect(session: &Session, vm: &str) -> StepResult<Guest> {
        let wait = Wait::start(BOOT_TIMEOUT);
        loop {
            // The console can take a moment to follow a migration.
            let greeted = timeout(BOOT_TIMEOUT, Guest::greet(session, vm)).await;
            match greeted
                .unwrap_or_else(|_| Err(Failure::new("the guest does not respond on its console")))
            {
                Ok(guest) => return Ok(guest),
                Err(_) if wait.pause().await => {}
                Err(failure) => return Err(failure),
            }
        }
    }

    async fn greet(session: &Session, vm: &str) -> StepResult<Guest> {
        let mut console = Console::attach(session, vm).await?;

        let greeting = loop {
            // The line break ends what a boot has left of an earlier greeting.
            console.send("\nhello").await?;
            if let Ok(response) = timeout(GREETING_TIMEOUT, console.response()).await
                && let Ok(greeting) = response?
            {
                break greeting;
            }
        };

        // Several greetings may be on their way. A refusal comes after all of them.
        console.send("mark").await?;
        while console.response().await?.is_ok() {}

        let (boot, hypervisor) = greeting.split_once(' ').unwrap_or((&greeting, ""));
        Ok(Guest { console, boot: boot.to_owned(), hypervisor: hypervisor.to_owned() })
    }

    /// Runs a command, and returns its result.
    pub(super) async fn run(&mut self, command: &str) -> StepResult {
        self.console.send(command).await?;
        match timeout(COMMAND_TIMEOUT, self.console.response()).await {
            Ok(response) => response?.map_err(|reason| {
                Failure::new(format!("`{command}` has failed in the guest: {reason}"))
            }),
            Err(_) => Err(Failure::new(format!("the guest has not responded to `{command}`"))),
        }
    }
}

struct Console {
    input: mpsc::Sender<v1::AttachConsoleRequest>,
    output: Streaming<v1::AttachConsoleResponse>,
    unread: Vec<u8>,
}

impl Console {
    async fn attach(session: &Session, vm: &str) -> StepResult<Console> {
        let (input, messages) = mpsc::channel(16);
        let first = v1::AttachConsoleRequest {
            project: PROJECT.to_owned(),
            vm: vm.to_owned(),
            data: Vec::new(),
        };
        input.send(first).await.map_err(|_| closed())?;

        let (channel, request) = session.client.stream(ReceiverStream::new(messages));
        let output = ConsolesClient::new(channel).attach_console(request).await?.into_inner();
        Ok(Console { input, output, unread: Vec::new() })
    }

    async fn send(&self, line: &str) -> StepResult<()> {
        let message = v1::AttachConsoleRequest {
            data: format!("{line}\n").into_bytes(),
            ..Default::default()
        };
        self.input.send(message).await.map_err(|_| closed())
    }

    /// Returns the guest's next result, or the reason of its refusal. It skips other lines, such as the firmware's.
    async fn response(&mut self) -> StepResult<Result<String, String>> {
        loop {
            while let Some(end) = self.unread.iter().position(|byte| *byte == b'\n') {
                let line: Vec<u8> = self.unread.drain(..=end).collect();
                let line = String::from_utf8_lossy(&line);
                match line.trim().split_once(' ').unwrap_or((line.trim(), "")) {
                    ("ok", result) => return Ok(Ok(result.to_owned())),
                    ("error", reason) => return Ok(Err(reason.to_owned())),
                    _ => {}
                }
            }

            self.unread.truncate(LINE_BYTES_MAX);
            self.unread.extend(self.output.message().await?.ok_or_else(closed)?.data);
        }
    }
}

fn closed() -> Failure {
    Failure::new("the guest's console was closed")
}
