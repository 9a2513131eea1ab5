//! `host check`: proves hosts with the built-in guest.
//!
//! Its VMs are ordinary ones with an end, so the cluster deletes them if this command is killed.

mod calls;
mod cleanup;
mod guest;
mod trial;

use std::collections::BTreeSet;

use anyhow::{Result, bail};
use clap::Args;
use client::v1::{self, hosts_client::HostsClient, stores_client::StoresClient};

use crate::{
    Exit, Finding, Session, all_pages, call, finding, output::Format, signals::Signals, spec::nic,
};
use calls::Calls;
use trial::{Setup, Trial};

/// The options of `host check`.
#[derive(Args, Clone, Debug)]
pub struct Check {
    /// Names or ids of hosts. Default: all.
    names: Vec<String>,
    /// The guest's network, such as `bridge:br0`. It needs DHCP. Default: that of new VMs.
    #[arg(long, value_name = "NETWORK")]
    nic: Option<String>,
    /// The store for the guest's backup. Default: the first from which it can be deleted again.
    #[arg(long, value_name = "NAME")]
    store: Option<String>,
}

pub(super) async fn run(session: &Session, options: Check) -> Result<()> {
    // The check changes only its own objects, and must try the migration that could damage its guest.
    session.client.accept_losses([client::ALL_LOSSES.to_owned()]);

    if session.no_wait {
        bail!(Exit::Usage("the check waits for each step; leave out --async".to_owned()));
    }
    if matches!(session.output.format, Format::Manifest | Format::Focus) {
        bail!(Exit::Usage("the check does not have this format; use -o json".to_owned()));
    }

    let nic = options
        .nic
        .as_deref()
        .map(nic::parse)
        .transpose()
        .map_err(|error| Exit::Usage(format!("--nic: {error}")))?;
    let (all, chosen) = choose_hosts(session, &options.names).await?;
    let setup = Setup { nic, store: choose_store(session, options.store).await? };

    // Until here Ctrl-C ends the program at once, since nothing exists.
    let mut signals = Signals::catch()?;
    let calls = Calls::new(session);
    let mut findings = Vec::new();
    let mut is_interrupted = false;

    // A migration there and back proves both hosts.
    let mut paired = BTreeSet::new();
    for host in &chosen {
        if let Some(obstacle) = obstacle(host, !options.names.is_empty()) {
            findings.push(obstacle);
            continue;
        }

        let is_peer = |other: &&v1::Host| {
            other.id != host.id && other.driver == host.driver && !paired.contains(&other.id)
        };
        let peers: Vec<_> = all.iter().filter(is_peer).collect();
        let mut trial = Trial::new(&calls, &setup, host, &peers).await?;

        let interruption = async {
            signals.next().await;
            calls.await_response().await;
        };
        tokio::select! {
            biased;
            () = interruption => is_interrupted = true,
            () = trial.run(&mut findings) => {}
        }
        if trial.has_booted() {
            paired.insert(host.id.clone());
        }

        // Only the second signal ends the cleanup, also if the first comes during it.
        let second_signal = async {
            if !is_interrupted {
                signals.next().await;
                is_interrupted = true;
            }
            session.hint(
                "\ncleaning up; press Ctrl-C again to leave that to the cluster and the next check",
            );
            signals.next().await;
        };
        findings.push(trial.clean_up(second_signal).await);
        if is_interrupted {
            _ = finding::print(&findings, &session.output);
            bail!(Exit::Interrupted("the check was interrupted".to_owned()));
        }
    }
    finding::print(&findings, &session.output)
}

/// Returns all hosts that are machines, and those to check.
async fn choose_hosts(
    session: &Session,
    names: &[String],
) -> Result<(Vec<v1::Host>, Vec<v1::Host>)> {
    let is_machine = |host: &v1::Host| host.physical_memory_mib > 0;

    let (mut all, _) =
        all_pages!(session, HostsClient, list_hosts, v1::ListHostsRequest::default(), hosts);
    all.retain(is_machine);
    if names.is_empty() {
        anyhow::ensure!(!all.is_empty(), "the cluster has no hosts; see `novacron host list`");
        return Ok((all.clone(), all));
    }

    let mut chosen: Vec<v1::Host> = Vec::new();
    for name in names {
        let request = v1::GetHostRequest { host: name.clone(), freshness: None };
        let host = call!(session, HostsClient, get_host, request).await?;
        if !is_machine(&host) {
            bail!(Exit::Usage(format!(
                "{name} is a zone of a provider; use `novacron provider check`"
            )));
        }
        if chosen.iter().all(|other| other.id != host.id) {
            chosen.push(host);
        }
    }
    Ok((all, chosen))
}

async fn choose_store(session: &Session, name: Option<String>) -> Result<Option<String>> {
    let (stores, _) =
        all_pages!(session, StoresClient, list_stores, v1::ListStoresRequest::default(), stores);
    let can_delete = |store: &v1::Store| {
        !store.append_only && !store.object_lock && !store.on_hold && store.as_of.is_empty()
    };

    let Some(name) = name else {
        return Ok(stores.into_iter().find(can_delete).map(|store| store.name));
    };
    match stores.iter().find(|store| store.name == name) {
        Some(store) if can_delete(store) => Ok(Some(name)),
        Some(_) => bail!(Exit::Usage(format!(
            "--store: a backup could not be deleted from {name} again; name another"
        ))),
        None => bail!(Exit::Usage(format!(
            "--store: there is no store {name}; see `novacron store list`"
        ))),
    }
}

/// Says why a host cannot be checked. The finding is bad if the user has named the host, or if the host is not ready.
fn obstacle(host: &v1::Host, is_named: bool) -> Option<Finding> {
    let name = &host.name;
    let (found, remedy) = if host.driver == "simulator" {
        (
            "it is simulated, and runs no guests".to_owned(),
            "check a host with the driver libvirt".to_owned(),
        )
    } else if host.status == "asleep" {
        ("it is asleep".to_owned(), format!("novacron host wake {name}"))
    } else if host.status != "ready" {
        let found = format!("it is {}", host.status);
        return Some(Finding::bad(
            &format!("host.{name}"),
            found,
            "start its node, and run `novacron doctor` there",
        ));
    } else if host.schedule != "open" {
        (
            format!("it is {}, and takes no VMs", host.schedule),
            format!("novacron host uncordon {name}"),
        )
    } else {
        return None;
    };

    let check = format!("host.{name}");
    Some(if is_named {
        Finding::bad(&check, found, remedy)
    } else {
        Finding::skipped(&check, found, &remedy)
    })
}
