//! `vm ssh`: runs ssh with a guest's address as the cluster knows it.

use std::{net::IpAddr, os::unix::process::CommandExt, process::Command};

use anyhow::{Context, Result, bail};
use clap::Args;
use client::v1;

use super::Project;
use crate::{Session, command::vm};

/// The options of `vm ssh`.
#[derive(Clone, Debug, Args)]
pub struct Ssh {
    /// The name or id of the VM.
    name: String,
    #[command(flatten)]
    project: Project,
    /// The user to log in as. Default: the one that ssh chooses.
    #[arg(short, long, value_name = "USER")]
    login: Option<String>,
    /// A command to run in the guest, with its arguments. Default: a shell.
    #[arg(last = true, value_name = "COMMAND")]
    command: Vec<String>,
}

/// Replaces this process with ssh.
pub(crate) async fn run(session: &Session, ssh: Ssh) -> Result<()> {
    let vm = vm::get(session, &ssh.project.resolve(session), &ssh.name).await?;
    let address = address(&vm)?;
    let error = Command::new("ssh").args(arguments(address, ssh.login, ssh.command)).exec();
    Err(error).context("cannot run ssh: is it installed?")
}

/// Chooses the guest's address. IPv4 comes first, since more networks route it.
fn address(vm: &v1::Vm) -> Result<IpAddr> {
    let known = vm.addresses.iter().filter_map(|address| address.parse::<IpAddr>().ok());
    let is_local = |address: &IpAddr| match address {
        IpAddr::V4(address) => address.is_loopback() || address.is_link_local(),
        IpAddr::V6(address) => address.is_loopback() || address.is_unicast_link_local(),
    };
    let address = known.filter(|address| !is_local(address)).min_by_key(IpAddr::is_ipv6);
    match address {
        Some(address) => Ok(address),
        None if vm.phase == "starting" => {
            bail!("VM {} is still starting; try again in a moment", vm.name)
        }
        None if vm.phase != "running" => {
            bail!("VM {} is {}; start it with `novacron vm start {}`", vm.name, vm.phase, vm.name)
        }
        None => bail!(
            "the address of VM {} is not known yet: the guest may still be booting, or has no network card; \
             `novacron vm console {}` reaches it without one",
            vm.name,
            vm.name
        ),
    }
}

fn arguments(address: IpAddr, login: Option<String>, command: Vec<String>) -> Vec<String> {
    let login = login.into_iter().flat_map(|user| ["-l".to_owned(), user]);
    login.chain([address.to_string()]).chain(command).collect()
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
    fn user_and_command_are_passed_to_ssh() {
        let check = |login: Option<&str>, command: &[&str], expected: &[&str]| {
            let command = command.iter().map(ToString::to_string).collect();
            let found = arguments("10.0.0.7".parse().unwrap(), login.map(str::to_owned), command);
            assert_eq!(found, expected);
        };
        check(None, &[], &["10.0.0.7"]);
        check(Some("debian"), &["uptime", "-p"], &["-l", "debian", "10.0.0.7", "uptime", "-p"]);
    }
}
