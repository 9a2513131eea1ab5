//! Commands and files in guests, through their agents. The VM's node logs each call, and bounds what the guest returns.

use std::time::Duration;

use actors::LocalHost;
use domain::{
    host::Capability,
    id::{HostId, VmId},
    instance::Instance,
    limit::truncate_to,
};
use drivers::guest_access::{
    AgentAction, AgentResult, CHUNK_BYTES, CHUNK_SECONDS_MAX, COMMAND_SECONDS_MAX, INPUT_BYTES_MAX,
    OUTPUT_BYTES_MAX, ReadFile, RunCommand, UploadStep, WriteFile,
};
use proto::{
    convert::invalid,
    v1,
    v1::{guests_client::GuestsClient, guests_server::Guests},
};
use tonic::{Code, Request, Response, Status, metadata::MetadataMap};

use crate::api::{
    Api, Reply, errors,
    guest_connection::{GuestChannel, Permit, from_guest, network_host, not_running},
    relay::{HostLocation, call_driver_within, mark, refused},
    visible::CallerView,
};

const COMMAND_SECONDS_DEFAULT: u32 = 300;
const COMMAND_BYTES_MAX: usize = 16 << 10;
/// Linux's `PATH_MAX`.
const PATH_BYTES_MAX: usize = 4 << 10;
/// The time that a driver has beyond a command's timeout.
const DRIVER_GRACE: Duration = Duration::from_secs(30);

/// A guest that the caller may access.
struct Guest {
    view: CallerView,
    vm: VmId,
    host: HostId,
    location: HostLocation,
    _permit: Permit,
}

impl Guest {
    fn no_response(&self, code: Code, reason: &'static str) -> Status {
        let node = self.view.full_state().ok().and(self.view.node_of_host(self.host));
        let node = node.and_then(|node| self.view.node(node));
        let node = node.map_or("the VM's node".to_owned(), |node| format!("node {}", node.name));
        errors::status(
            code,
            &format!("{node} has not responded; the call may have taken effect"),
            reason,
        )
    }
}

/// Forwards a call to the VM's node. It is never retried, because it would take effect twice.
macro_rules! forward_once {
    ($guest:expr, $node:expr, $method:ident, $message:expr, $seconds:expr) => {{
        let (channel, mut request) = $node.client().stream($message);
        mark(&mut request);
        let mut client = GuestsClient::new(channel);
        let timeout = Duration::from_secs(u64::from($seconds)) + 2 * DRIVER_GRACE;
        match tokio::time::timeout(timeout, client.$method(request)).await {
            Ok(Ok(response)) => Ok(Response::new(response.into_inner())),
            // Only an error of the connection has a source.
            Ok(Err(status)) if std::error::Error::source(&status).is_none() => {
                Err(refused(client::Error::Refused(Box::new(status))))
            }
            Ok(Err(_)) => Err($guest.no_response(Code::FailedPrecondition, "HOST_UNREACHABLE")),
            Err(_) => Err($guest.no_response(Code::DeadlineExceeded, "HOST_SILENT")),
        }
    }};
}

fn accessible_instance<'a>(
    view: &'a CallerView,
    project: &str,
    vm: &str,
) -> Result<&'a Instance, Status> {
    let instance = view.instance(view.vm(project, vm)?).ok_or_else(not_running)?;
    if instance.tunnel.is_none()
        && view.ensure_capability(instance, Capability::GuestAccess).is_err()
    {
        let message =
            "the VM is rented without a network, or its host's driver cannot connect to guests";
        return Err(errors::status(Code::FailedPrecondition, message, "NO_GUEST_ACCESS"));
    }
    Ok(instance)
}

impl Api {
    async fn find_guest(
        &self,
        project: &str,
        vm: &str,
        metadata: &MetadataMap,
    ) -> Result<Guest, Status> {
        let view = self.view(None).await?;
        let instance = accessible_instance(&view, project, vm)?;
        let vm = instance.vm;
        let host = network_host(instance)?;
        let location = self.locate_host(&view, host, metadata)?;
        let _permit = self.guest_connections.acquire(vm, GuestChannel::Agent)?;
        Ok(Guest { view, vm, host, location, _permit })
    }
}

/// Calls the agent, and converts the results that are failures. `subject` is the program or the path.
async fn call_agent(
    api: &Api,
    guest: &Guest,
    host: &LocalHost,
    subject: &str,
    action: AgentAction,
) -> Result<AgentResult, Status> {
    let (access, seconds) = match &action {
        AgentAction::Run(run) => ("command".to_owned(), run.timeout_seconds),
        AgentAction::Read(read) => (format!("read at {}", read.offset), CHUNK_SECONDS_MAX),
        AgentAction::Write(write) => {
            (format!("write at {} ({})", write.offset, write.step), CHUNK_SECONDS_MAX)
        }
    };
    guest.view.log_guest_access(guest.vm, &access, Some(subject));
    let call = async {
        match guest.view.tunnelled_guest(guest.vm, host) {
            Some(rented) => rented.call_agent(action).await,
            None => host.driver.guest_access()?.call_agent(guest.vm, action).await,
        }
    };
    let timeout = Duration::from_secs(seconds.into()) + DRIVER_GRACE;
    let failed = |message: &str, reason| errors::status(Code::FailedPrecondition, message, reason);
    // The driver's errors may quote the guest.
    let call = async {
        let result: Result<AgentResult, drivers::DriverError> = call.await;
        result.map_err(|error| drivers::DriverError::new(error.kind, from_guest(&error.message)))
    };
    let result = call_driver_within(timeout, call).await;
    let is_interrupted = matches!(result, Err(_) | Ok(AgentResult::Unavailable(_)));
    if is_interrupted
        && api.view(None).await.is_ok_and(|view| view.is_leaving(guest.vm, guest.host))
    {
        let message = "the VM has migrated during the call, which may have taken effect; a command may still run";
        return Err(failed(message, "HOST_UNREACHABLE"));
    }
    match result? {
        AgentResult::Unavailable(reason) => Err(failed(&from_guest(&reason), "NO_GUEST_AGENT")),
        AgentResult::Refused(reason) => {
            let message = format!("{} in the guest: {}", from_guest(subject), from_guest(&reason));
            Err(failed(&message, "GUEST_REFUSED"))
        }
        done @ (AgentResult::Ran(_) | AgentResult::Read(_) | AgentResult::Written(_)) => Ok(done),
    }
}

fn unexpected_result() -> Status {
    Status::internal("the host's driver has returned the result of another action")
}

fn require(is_valid: bool, field: &str, rule: &str) -> Result<(), Status> {
    if is_valid { Ok(()) } else { Err(errors::rejected(invalid(field, rule))) }
}

fn check_path(path: &str) -> Result<(), Status> {
    let is_valid = path.starts_with('/') && !path.contains('\0') && path.len() <= PATH_BYTES_MAX;
    require(is_valid, "path", "must begin with `/`, and have at most 4096 bytes and no NUL")
}

fn check_command(message: &v1::RunGuestCommandRequest) -> Result<(), Status> {
    let command = &message.command;
    require(command.first().is_some_and(|it| !it.is_empty()), "command", "must name a program")?;
    require(!command.iter().any(|word| word.contains('\0')), "command", "must not contain NUL")?;
    let bytes: usize = command.iter().map(|word| word.len() + 1).sum();
    require(bytes <= COMMAND_BYTES_MAX, "command", "must have at most 16 KiB")?;
    require(message.stdin.len() <= INPUT_BYTES_MAX, "stdin", "must have at most 96 KiB")?;
    let is_short = message.timeout_seconds <= COMMAND_SECONDS_MAX;
    require(is_short, "timeout_seconds", "must be at most 86400, a day")
}

fn check_write(message: &v1::WriteGuestFileRequest) -> Result<(), Status> {
    check_path(&message.path)?;
    let is_name = !message.name.contains(['/', '\0']) && message.name.len() <= PATH_BYTES_MAX;
    require(is_name, "name", "must be a file's name without a directory")?;
    require(message.data.len() <= CHUNK_BYTES, "data", "must have at most 512 KiB")?;
    require(message.mode <= 0o777, "mode", "must be at most 511, which is 777 in octal")?;
    let is_step = message.step.parse::<UploadStep>().is_ok();
    require(is_step, "step", "must be append, commit or discard")
}

fn clip(bytes: &[u8], bytes_max: usize) -> Vec<u8> {
    bytes[..bytes.len().min(bytes_max)].to_vec()
}

impl Guests for Api {
    async fn check_guest_access(
        &self,
        request: Request<v1::CheckGuestAccessRequest>,
    ) -> Reply<v1::CheckGuestAccessResponse> {
        let (view, message) = (self.view(None).await?, request.into_inner());
        accessible_instance(&view, &message.project, &message.vm)?;
        Ok(Response::new(v1::CheckGuestAccessResponse {}))
    }

    async fn run_guest_command(
        &self,
        request: Request<v1::RunGuestCommandRequest>,
    ) -> Reply<v1::RunGuestCommandResponse> {
        let (metadata, _, message) = request.into_parts();
        let guest = self.find_guest(&message.project, &message.vm, &metadata).await?;
        check_command(&message)?;
        self.record_access(
            guest.view.vm_by_id(guest.vm),
            &format!("run {}", message.command[0]),
            &metadata,
        )
        .await?;
        let timeout_seconds = match message.timeout_seconds {
            0 => COMMAND_SECONDS_DEFAULT,
            seconds => seconds,
        };
        let host = match &guest.location {
            HostLocation::Local(host) => host,
            HostLocation::Remote(node) => {
                return forward_once!(guest, node, run_guest_command, message, timeout_seconds);
            }
        };
        // Arguments may be secrets, so only the program is logged.
        let program = message.command.first().map(|it| truncate_to(it, PATH_BYTES_MAX));
        let run =
            RunCommand { command: message.command, stdin: message.stdin.into(), timeout_seconds };
        let result =
            call_agent(self, &guest, host, &program.unwrap_or_default(), AgentAction::Run(run))
                .await?;
        let AgentResult::Ran(output) = result else { return Err(unexpected_result()) };
        Ok(Response::new(v1::RunGuestCommandResponse {
            exit_code: output.exit_code.min(u8::MAX.into()),
            stdout: clip(&output.stdout, OUTPUT_BYTES_MAX),
            stderr: clip(&output.stderr, OUTPUT_BYTES_MAX),
            truncated: output.stdout.len().max(output.stderr.len()) > OUTPUT_BYTES_MAX,
            timed_out: output.timed_out,
        }))
    }

    async fn read_guest_file(
        &self,
        request: Request<v1::ReadGuestFileRequest>,
    ) -> Reply<v1::ReadGuestFileResponse> {
        let (metadata, _, message) = request.into_parts();
        let guest = self.find_guest(&message.project, &message.vm, &metadata).await?;
        check_path(&message.path)?;
        let is_aligned = message.offset.is_multiple_of(CHUNK_BYTES as u64);
        require(is_aligned, "offset", "must be a multiple of 524288, which is 512 KiB")?;
        self.record_access(
            guest.view.vm_by_id(guest.vm),
            &format!("read {}", message.path),
            &metadata,
        )
        .await?;
        let host = match &guest.location {
            HostLocation::Local(host) => host,
            HostLocation::Remote(node) => {
                return forward_once!(guest, node, read_guest_file, message, CHUNK_SECONDS_MAX);
            }
        };
        let read = ReadFile { path: message.path.clone(), offset: message.offset };
        let result = call_agent(self, &guest, host, &message.path, AgentAction::Read(read)).await?;
        let AgentResult::Read(chunk) = result else { return Err(unexpected_result()) };
        Ok(Response::new(v1::ReadGuestFileResponse {
            data: clip(&chunk.data, CHUNK_BYTES),
            size_bytes: chunk.size_bytes,
            version: from_guest(&chunk.version),
        }))
    }

    async fn write_guest_file(
        &self,
        request: Request<v1::WriteGuestFileRequest>,
    ) -> Reply<v1::WriteGuestFileResponse> {
        let (metadata, _, message) = request.into_parts();
        let guest = self.find_guest(&message.project, &message.vm, &metadata).await?;
        check_write(&message)?;
        self.record_access(
            guest.view.vm_by_id(guest.vm),
            &format!("write {}", message.path),
            &metadata,
        )
        .await?;
        let host = match &guest.location {
            HostLocation::Local(host) => host,
            HostLocation::Remote(node) => {
                return forward_once!(guest, node, write_guest_file, message, CHUNK_SECONDS_MAX);
            }
        };
        let v1::WriteGuestFileRequest { path, name, upload, offset, data, step, mode, .. } =
            message;
        let write =
            WriteFile { path: path.clone(), name, upload, offset, data: data.into(), step, mode };
        let result = call_agent(self, &guest, host, &path, AgentAction::Write(write)).await?;
        let AgentResult::Written(_) = result else { return Err(unexpected_result()) };
        Ok(Response::new(v1::WriteGuestFileResponse {}))
    }
}
