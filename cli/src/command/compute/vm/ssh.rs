//! `vm ssh`: runs ssh, with a connection through the VM's node as its `ProxyCommand`, or else with the guest's address.

use std::{
    io::IsTerminal, net::IpAddr, os::unix::process::CommandExt, path::PathBuf, process::Command,
    time::Duration,
};

use anyhow::{Context, Result, bail};
use clap::Args;
use client::v1::{self, consoles_client::ConsolesClient, guests_client::GuestsClient};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
    sync::mpsc,
};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Streaming};

use super::Project;
use crate::{Session, call, command::compute::vm};

pub(super) const NOT_INSTALLED: &str = "cannot run ssh; install the package openssh-client here";
const PORT: u16 = 22;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
const PROBE_TIMEOUT: Duration = Duration::from_secs(1);

/// The options of `vm ssh`.
#[derive(Clone, Debug, Args)]
pub struct Ssh {
    /// The name or id of the VM, or USER@VM.
    name: String,
    #[command(flatten)]
    project: Project,
    /// The user to log in as. Default: the one that ssh chooses.
    #[arg(short, long, value_name = "USER")]
    login: Option<String>,
    /// Connect from this machine to the guest's address, not through the VM's node.
    #[arg(long)]
    direct: bool,
    /// Do not run ssh; connect standard input and output to the guest's port 22, as a ProxyCommand does.
    #[arg(long, conflicts_with_all = ["login", "direct", "command"])]
    stdio: bool,
    /// A command to run in the guest, with its arguments. Default: a shell.
    #[arg(last = true, value_name = "COMMAND")]
    command: Vec<String>,
}

/// Replaces this process with ssh, unless it is ssh's proxy.
pub(crate) async fn run(session: &Session, mut ssh: Ssh) -> Result<()> {
    let name = super::guest::take_login(&ssh.name, &mut ssh.login);
    let vm = vm::look_up(session, &ssh.project.resolve(session), name).await?;
    if ssh.stdio {
        let proxied = proxy(session, &vm).await;
        if let Err(error) = &proxied {
            eprintln!("error: {error:#}");
        }
        // A blocking read of standard input may be pending, and cannot be cancelled.
        std::process::exit(proxied.map_or_else(|error| crate::exit_code(&error).into(), |()| 0));
    }
    // Scripts have `known_hosts` entries and `Host` blocks for the guest's address.
    let is_direct = ssh.direct || (!std::io::stdin().is_terminal() && is_reachable(&vm).await);
    let destination = match is_direct {
        true => Destination::direct(&vm)?,
        false => Destination::choose(session, &vm).await?,
    };
    let error = destination.command(&[], ssh.login.as_deref()).args(ssh.command).exec();
    Err(error).context(NOT_INSTALLED)
}

/// Whether this machine can connect to the guest's SSH port.
async fn is_reachable(vm: &v1::Vm) -> bool {
    if has_inner_address(vm) || !matches!(vm.phase.as_str(), "running" | "migrating") {
        return false;
    }
    let Ok(address) = address(vm) else { return false };
    let connected = tokio::time::timeout(PROBE_TIMEOUT, TcpStream::connect((address, PORT))).await;
    matches!(connected, Ok(Ok(_)))
}

/// How ssh reaches a guest.
pub(super) enum Destination {
    Direct(IpAddr),
    Relayed {
        /// The VM's name for ssh, which stays the same on every host.
        alias: String,
        /// The `ProxyCommand`, quoted for a shell.
        proxy: String,
        access_file: PathBuf,
    },
}

impl Destination {
    /// Chooses the VM's node if it can relay for this caller.
    pub(super) async fn choose(session: &Session, vm: &v1::Vm) -> Result<Destination> {
        if !matches!(vm.phase.as_str(), "running" | "migrating") {
            return Destination::direct(vm);
        }
        let request =
            v1::CheckGuestAccessRequest { project: vm.project.clone(), vm: vm.id.clone() };
        if let Err(error) = call!(session, GuestsClient, check_guest_access, request).await {
            let is_unsupported =
                error.reason() == "NO_GUEST_ACCESS" || error.code() == Some(Code::PermissionDenied);
            return if is_unsupported { Destination::direct(vm) } else { Err(error.into()) };
        }
        let program = std::env::current_exe().context("cannot find this program's file")?;
        let program = program.to_str().context("this program's path is not UTF-8")?;
        let proxy = [program, "vm", "ssh", "--stdio", "--project", &vm.project, &vm.id];
        Ok(Destination::Relayed {
            alias: format!("{}.novacron", vm.id),
            proxy: shlex::try_join(proxy)?,
            access_file: session.access.path()?,
        })
    }

    fn direct(vm: &v1::Vm) -> Result<Destination> {
        let address = address(vm)?;
        if network_nic(vm, address).is_some() {
            eprintln!("warning: {address} leads to VM {} only from the cluster's hosts", vm.name);
        } else if vm.rental.is_none() && has_nat(vm) {
            eprintln!(
                "warning: an address on `nat` leads to VM {} only from its own host, and to other VMs elsewhere",
                vm.name
            );
        }
        Ok(Destination::Direct(address))
    }

    /// Returns the ssh command, to which the guest's command can be appended.
    pub(super) fn command(&self, options: &[&str], login: Option<&str>) -> Command {
        let mut ssh = Command::new("ssh");
        ssh.args(options).args(login.into_iter().flat_map(|user| ["-l", user]));
        match self {
            Destination::Direct(address) => ssh.arg(address.to_string()),
            Destination::Relayed { alias, proxy, access_file } => {
                // ssh expands `%`, and then runs the line with a shell.
                ssh.arg(format!("-oProxyCommand={}", proxy.replace('%', "%%")));
                ssh.arg(format!("-oHostKeyAlias={alias}")).arg(alias);
                ssh.env("NOVACRON_ACCESS", access_file)
            }
        };
        ssh
    }
}

fn has_nat(vm: &v1::Vm) -> bool {
    vm.spec.iter().flat_map(|spec| &spec.nics).any(|nic| nic.network == "nat")
}

/// Whether the VM has an address that may lead to another machine from here.
fn has_inner_address(vm: &v1::Vm) -> bool {
    has_nat(vm) || !vm.nic_addresses.is_empty()
}

/// Returns the NIC that has this address on a network that spans hosts.
fn network_nic(vm: &v1::Vm, address: IpAddr) -> Option<&v1::NicAddress> {
    let text = address.to_string();
    vm.nic_addresses.iter().find(|nic| nic.ipv4 == text || nic.ipv6 == text)
}

/// A connection to a guest's SSH server, through its node.
pub(super) type Connection =
    (mpsc::Sender<v1::AttachConsoleRequest>, Streaming<v1::AttachConsoleResponse>);

pub(super) async fn attach(session: &Session, vm: &v1::Vm) -> Result<Connection, client::Error> {
    let (sender, messages) = mpsc::channel(16);
    let (project, vm) = (vm.project.clone(), vm.id.clone());
    // The channel is empty and open.
    let _ = sender.try_send(v1::AttachConsoleRequest { project, vm, data: Vec::new() });
    let (channel, request) = session.client.stream(ReceiverStream::new(messages));
    let output = ConsolesClient::new(channel).attach_ssh(request).await;
    Ok((sender, output.map_err(|status| client::Error::Refused(Box::new(status)))?.into_inner()))
}

/// Copies bytes between ssh and the guest, until the guest or ssh closes the connection.
async fn proxy(session: &Session, vm: &v1::Vm) -> Result<()> {
    let (sender, mut output) = match attach(session, vm).await {
        Ok(connection) => connection,
        Err(error) => return proxy_directly(vm, error).await,
    };
    let to_guest = async {
        let mut stdin = tokio::io::stdin();
        loop {
            let mut data = Vec::with_capacity(32 << 10);
            if stdin.read_buf(&mut data).await? == 0 {
                return Ok(());
            }
            if sender.send(v1::AttachConsoleRequest { data, ..Default::default() }).await.is_err() {
                // The output has the reason.
                std::future::pending::<()>().await;
            }
        }
    };
    let to_ssh = async {
        let mut stdout = tokio::io::stdout();
        let closed = |status| client::Error::Refused(Box::new(status));
        while let Some(response) = output.message().await.map_err(closed)? {
            stdout.write_all(&response.data).await?;
            stdout.flush().await?;
        }
        Ok(())
    };
    tokio::select! {
        ended = to_guest => ended,
        ended = to_ssh => ended,
    }
}

/// Connects from this machine after the node has failed. A host need not have an address on its guests' bridges.
async fn proxy_directly(vm: &v1::Vm, relay_error: client::Error) -> Result<()> {
    let Some(address) = address(vm).ok().filter(|_| !has_inner_address(vm)) else {
        return Err(relay_error.into());
    };
    let connected =
        tokio::time::timeout(CONNECT_TIMEOUT, TcpStream::connect((address, PORT))).await;
    let Ok(Ok(guest)) = connected else { return Err(relay_error.into()) };
    let ((mut from, mut to), mut stdin, mut stdout) =
        (guest.into_split(), tokio::io::stdin(), tokio::io::stdout());
    tokio::select! {
        copied = tokio::io::copy(&mut stdin, &mut to) => copied?,
        copied = tokio::io::copy(&mut from, &mut stdout) => copied?,
    };
    Ok(())
}

/// Fails for a VM that certainly runs no guest.
pub(super) fn ensure_started(vm: &v1::Vm) -> Result<()> {
    let name = &vm.name;
    match vm.phase.as_str() {
        "starting" => bail!("VM {name} is still starting; try again in a moment"),
        "paused" => bail!("VM {name} is paused; resume it with `novacron vm resume {name}`"),
        "stopped" => bail!("VM {name} is stopped; start it with `novacron vm start {name}`"),
        _ => Ok(()),
    }
}

/// Chooses the guest's address. IPv4 comes first, since more networks route it.
fn address(vm: &v1::Vm) -> Result<IpAddr> {
    let known = vm.addresses.iter().filter_map(|address| address.parse::<IpAddr>().ok());
    let is_local = |address: &IpAddr| match address {
        IpAddr::V4(address) => address.is_loopback() || address.is_link_local(),
        IpAddr::V6(address) => address.is_loopback() || address.is_unicast_link_local(),
    };
    // A VM keeps its addresses on networks while it is stopped.
    if !vm.nic_addresses.is_empty() {
        ensure_started(vm)?;
    }
    let is_private = |address: IpAddr| network_nic(vm, address).is_some_and(|nic| nic.private);
    let usable = known.filter(|address| !is_local(address) && !is_private(*address));
    if let Some(address) = usable.min_by_key(IpAddr::is_ipv6) {
        return Ok(address);
    }
    ensure_started(vm)?;
    let (name, phase) = (&vm.name, &vm.phase);
    if vm.nic_addresses.iter().any(|nic| nic.private) {
        bail!("VM {name} is on a private network; use `novacron vm exec` or `novacron vm console`");
    }
    if phase != "running" {
        bail!("VM {name} is {phase}; `novacron vm describe {name}` says more");
    }
    bail!(
        "the address of VM {name} is not known yet: the guest may still be booting, or has no network card; \
         `novacron vm console {name}` reaches it without one"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ipv4_is_preferred_and_link_local_is_skipped() {
        let check = |phase: &str, addresses: &[&str], expected: Result<&str, &str>| {
            let vm = v1::Vm {
                name: "web".to_owned(),
                phase: phase.to_owned(),
                addresses: addresses.iter().map(ToString::to_string).collect(),
                ..Default::default()
            };
            match (address(&vm), expected) {
                (Ok(found), Ok(expected)) => assert_eq!(found.to_string(), expected),
                (Err(error), Err(words)) => assert!(error.to_string().contains(words), "{error}"),
                (found, expected) => panic!("{found:?}, and not {expected:?}"),
            }
        };
        check("running", &["192.168.122.7"], Ok("192.168.122.7"));
        check("running", &["fe80::1", "2001:db8::7", "10.0.0.7"], Ok("10.0.0.7"));
        check("running", &["fe80::1", "2001:db8::7"], Ok("2001:db8::7"));
        check("running", &["-oProxyCommand=id"], Err("not known yet"));
        check("running", &[], Err("novacron vm console web"));
        check("starting", &[], Err("try again"));
        check("stopped", &[], Err("novacron vm start web"));
    }

    #[test]
    fn user_destination_and_proxy_are_passed_to_ssh() {
        let check = |destination: Destination, login: Option<&str>, expected: &[&str]| {
            assert_eq!(destination.command(&[], login).get_args().collect::<Vec<_>>(), expected);
        };
        let direct = || Destination::Direct("10.0.0.7".parse().unwrap());
        check(direct(), None, &["10.0.0.7"]);
        check(direct(), Some("debian"), &["-l", "debian", "10.0.0.7"]);
        let relayed = Destination::Relayed {
            alias: "7.novacron".to_owned(),
            proxy: "'/at 100%/novacron' vm".to_owned(),
            access_file: PathBuf::new(),
        };
        let proxy = "-oProxyCommand='/at 100%%/novacron' vm";
        check(relayed, None, &[proxy, "-oHostKeyAlias=7.novacron", "7.novacron"]);
    }
}
