//! The task that reports a host's link: its key, its endpoint, and the addresses and ports that it uses itself.

use std::{
    net::{IpAddr, SocketAddr},
    sync::Arc,
    time::Duration,
};

use domain::{envelope::Command, limit::LINK_ITEMS_MAX, network::LinkReport};
use net_protocol::{Error, Link};
use ractor::ActorProcessingErr;
use raft_store::ProposeError;

use crate::{
    context::{LocalHost, LocalNetwork, NodeContext},
    host::host_guard::host_if_leased,
    jitter::with_jitter,
    stepper::Stepper,
};

/// The interval between checks. The process reads all routes and sockets for each.
const INTERVAL: Duration = Duration::from_secs(30);
/// Delay while the process or the cluster does not respond. It is short, because a new host waits for its link.
const RETRY_DELAY: Duration = Duration::from_millis(500);
/// Delay after a failure that is likely to repeat. Each refused report costs a log entry.
const FAILURE_DELAY: Duration = Duration::from_secs(10);

pub(crate) struct LinkReporter {
    pub(crate) context: Arc<NodeContext>,
    pub(crate) host: Arc<LocalHost>,
}

enum Failure {
    /// The process or the cluster does not respond, which others report.
    Unavailable,
    Failed(String),
}

impl Stepper for LinkReporter {
    const NAME: &str = "link";

    async fn step(&mut self) -> Result<Duration, ActorProcessingErr> {
        let (delay, failure) = match self.report().await {
            Ok(()) => (INTERVAL, None),
            Err(Failure::Unavailable) => return Ok(with_jitter(RETRY_DELAY)),
            Err(Failure::Failed(reason)) => (FAILURE_DELAY, Some(reason)),
        };
        let mut previous = None;
        if let Some(LocalNetwork::Process(handle)) = &self.host.network {
            handle.known.send_modify(|known| {
                previous = std::mem::replace(&mut known.link_failure, failure.clone());
            });
        }
        if let Some(reason) = failure.filter(|reason| Some(reason) != previous.as_ref()) {
            tracing::warn!(host = %self.host.name, why = reason, "cannot report the host's link; retrying");
        }
        Ok(with_jitter(delay))
    }
}

impl LinkReporter {
    async fn report(&self) -> Result<(), Failure> {
        let Some(report) = self.read().await? else { return Ok(()) };
        let (store, host) = (&self.context.store, &*self.host);
        let state = store.view().state.clone();

        // A node that does not rent is one that cannot reach the clouds.
        let may_dial = self.context.clouds.is_some();
        let report = LinkReport { dials: report.dials && may_dial, ..report };
        if state.host_links.get(&host.id).is_some_and(|link| link.report == report) {
            return Ok(());
        }
        // Report as soon as the lease is granted: a VM that is created before any host has a link stays on its host's NAT.
        let mut views = store.views();
        let may_report = views.wait_for(|view| host_if_leased(store, &view.state, host).is_some());
        let state = match tokio::time::timeout(INTERVAL, may_report).await {
            Ok(Ok(view)) => view.state.clone(),
            Ok(Err(_)) | Err(_) => return Err(Failure::Unavailable),
        };
        let command = state.hosts.get(&host.id).and_then(|row| state.link_report(row, report));
        let Some(command) = command else { return Ok(()) };
        match store.propose_as_node(Command::Link(command)).await {
            Ok(_) => Ok(()),
            Err(error @ ProposeError::Rejected(_)) => {
                Err(Failure::Failed(format!("the cluster refuses the host's link: {error}")))
            }
            Err(_) => Err(Failure::Unavailable),
        }
    }

    async fn read(&self) -> Result<Option<LinkReport>, Failure> {
        let handle = match &self.host.network {
            None => return Ok(None),
            Some(LocalNetwork::Simulated(report)) => return Ok(Some(report.clone())),
            Some(LocalNetwork::Process(handle)) => handle,
        };
        let (address, is_reachable) = resolve(&self.context.peer_address).await?;
        match handle.call(move |process| process.link(address)).await {
            Ok(link) => Ok(Some(to_report(link, is_reachable.then_some(address)))),
            Err(Error::Unreachable(..)) => Err(Failure::Unavailable),
            Err(error) => Err(Failure::Failed(error.to_string())),
        }
    }
}

/// Returns the IP address in the node's `peer_address`, and whether other hosts can reach this one there.
async fn resolve(peer_address: &str) -> Result<(IpAddr, bool), Failure> {
    const TIMEOUT: Duration = Duration::from_secs(10);
    if let Ok(literal) = peer_address.parse::<SocketAddr>() {
        return Ok((literal.ip(), true));
    }
    let found = tokio::time::timeout(TIMEOUT, tokio::net::lookup_host(peer_address)).await;
    let found = found.ok().and_then(Result::ok).into_iter().flatten().map(|socket| socket.ip());
    // Many machines resolve their own name to a loopback address. Such a host opens its tunnels itself, as behind NAT.
    let best = found.min_by_key(|address| (address.is_loopback(), *address));
    best.map(|address| (address, !address.is_loopback())).ok_or_else(|| {
        Failure::Failed(format!("cannot resolve the node's peer_address {peer_address}"))
    })
}

fn to_report(link: Link, address: Option<IpAddr>) -> LinkReport {
    LinkReport {
        key: link.key,
        endpoint: address.map(|address| SocketAddr::new(address, link.port)),
        mtu: link.mtu,
        addresses: link.addresses.into_iter().take(LINK_ITEMS_MAX).collect(),
        prefixes: link.prefixes.into_iter().take(LINK_ITEMS_MAX).collect(),
        ports: link.ports.into_iter().take(LINK_ITEMS_MAX).collect(),
        dials: link.dials,
    }
}
