//! The choice between a guest's agent and SSH, for `vm exec` and `vm cp`.

use std::process::{ExitStatus, Stdio};

use anyhow::{Context, Result, bail};
use clap::Args;
use client::v1;
use tokio::process::{Child, Command};

use super::{
    Project,
    ssh::{self, Destination},
};
use crate::{Session, command::compute::vm};

/// ssh's exit code for its own failures.
const SSH_FAILED: u8 = 255;

/// The options that choose SSH.
#[derive(Clone, Debug, Args)]
pub struct Route {
    /// Use SSH, even if the guest has an agent.
    #[arg(long)]
    ssh: bool,
    /// Use SSH, and log in as this user. The agent acts as root.
    #[arg(short, long, value_name = "USER")]
    pub(super) login: Option<String>,
}

/// Takes the user out of `USER@VM`, unless `--login` names one. Returns the VM.
pub(super) fn take_login<'a>(target: &'a str, login: &mut Option<String>) -> &'a str {
    let Some((user, vm)) = target.rsplit_once('@') else { return target };
    login.get_or_insert_with(|| user.to_owned());
    vm
}

impl Route {
    pub(super) const fn is_ssh(&self) -> bool {
        self.ssh || self.login.is_some()
    }
}

/// Calls a method of `Guests` without retries, which would repeat its effect. The node limits the call's time.
macro_rules! call_once {
    ($session:expr, $method:ident, $request:expr) => {{
        let (channel, request) = $session.client.stream($request);
        match GuestsClient::new(channel).$method(request).await {
            Ok(response) => Ok(response.into_inner()),
            Err(status) => Err(anyhow::Error::from(client::Error::Refused(Box::new(status)))),
        }
    }};
}
pub(super) use call_once;

/// A guest in which a command runs, or to which a file is copied.
pub(super) struct Guest<'a> {
    pub(super) session: &'a Session,
    pub(super) vm: v1::Vm,
    login: Option<String>,
    /// Why the agent could not be used, with the remedy. `None` until it has been tried.
    agent_problem: Option<String>,
}

impl<'a> Guest<'a> {
    pub(super) async fn find(
        session: &'a Session,
        project: &Project,
        name: &str,
        route: &Route,
    ) -> Result<Guest<'a>> {
        let vm = vm::look_up(session, &project.resolve(session), name).await?;
        ssh::ensure_started(&vm)?;
        Ok(Guest { session, vm, login: route.login.clone(), agent_problem: None })
    }

    /// Succeeds if the error says that the agent is missing. The guest is unchanged then, so the caller can
    /// try SSH.
    pub(super) fn fall_back(&mut self, error: anyhow::Error) -> Result<()> {
        let Some(refusal) = error.downcast_ref::<client::Error>() else { return Err(error) };
        self.agent_problem = Some(match refusal.reason().as_str() {
            "NO_GUEST_AGENT" => format!(
                "{refusal}; install the package qemu-guest-agent there and start it, for example with \
                 `packages: [qemu-guest-agent]` in the user data"
            ),
            "NO_GUEST_ACCESS" => refusal.to_string(),
            _ => return Err(error),
        });
        Ok(())
    }

    /// Starts ssh with a command, which the guest's shell does not interpret.
    pub(super) async fn spawn_ssh(
        &self,
        command: &[String],
        stdin: Stdio,
        stdout: Stdio,
    ) -> Result<Child> {
        let spawn = async {
            let destination = Destination::choose(self.session, &self.vm).await?;
            let options = ["-T", "-oConnectTimeout=30", "-oServerAliveInterval=15"];
            let mut ssh = Command::from(destination.command(&options, self.login.as_deref()));
            // ssh also reads options after the host, up to `--`.
            ssh.arg("--").arg(shlex::try_join(command.iter().map(String::as_str))?);
            ssh.stdin(stdin).stdout(stdout).kill_on_drop(true).spawn().context(ssh::NOT_INSTALLED)
        };
        spawn.await.map_err(|error| anyhow::anyhow!(self.neither(&format!("{error:#}"))))
    }

    /// Returns the exit code of ssh, or an error if the guest has no SSH server.
    pub(super) async fn exit_code(&self, status: ExitStatus) -> Result<u8> {
        let code = status.code().and_then(|code| u8::try_from(code).ok()).unwrap_or(SSH_FAILED);
        let Some(agent) = self.agent_problem.as_ref().filter(|_| code == SSH_FAILED) else {
            return Ok(code);
        };
        if let Err(error) = ssh::attach(self.session, &self.vm).await
            && error.reason() == "NO_GUEST_SSH"
        {
            bail!(self.neither(&error.to_string()));
        }
        eprintln!(
            "SSH was used because {agent}. If the login has failed, name the user with --login."
        );
        Ok(code)
    }

    fn neither(&self, ssh: &str) -> String {
        let Some(agent) = &self.agent_problem else { return ssh.to_owned() };
        let name = &self.vm.name;
        format!(
            "VM {name} is reached neither through an agent nor over SSH\n  agent: {agent}\n  SSH: {ssh}\n\
             `novacron vm console {name}` needs neither"
        )
    }
}
