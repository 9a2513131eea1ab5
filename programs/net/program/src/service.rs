//! The servers in each namespace: DHCP, DNS, router advertisements and heartbeats. They run on one thread, apart from
//! the work on the kernel, and keep no leases: each response follows from the plan.

mod claims;
mod dhcp4;
mod dhcp6;
mod dns;
mod forward;
mod heartbeat;
mod names;
mod router;
mod socket;

use std::{
    collections::BTreeMap,
    panic::{AssertUnwindSafe, catch_unwind},
    path::PathBuf,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
};

use anyhow::{Context, Result};
use claims::Claims;
use domain::{
    network::{HostNetwork, LocalNic, Namespace, NetworkNumber, SHARED},
    vm::Mac,
};
use forward::Forwarder;
use heartbeat::Heartbeats;
use net_protocol::Status;
use socket::Datagrams;
use tokio::{runtime::Handle, sync::watch, task::JoinSet};

use crate::{layout, log, netns::Netns};

/// The lifetime of a DHCP lease. A guest keeps its address for at least half of it while the process does not run.
const LEASE_SECONDS: u32 = 24 * 3600;
/// A guest could otherwise fill the log: see [`contain_panic`].
const LOGGED_PANICS_MAX: usize = 20;

/// The plan and the devices of one namespace.
pub struct View {
    pub plan: Arc<HostNetwork>,
    pub number: NetworkNumber,
    /// The connected NICs, by the index of their device.
    pub taps: BTreeMap<u32, Mac>,
    pub tunnel: Option<u32>,
}

type Views = watch::Receiver<Arc<View>>;

impl View {
    fn namespace(&self) -> Option<&Namespace> {
        self.plan.namespaces.get(&self.number)
    }

    fn nic(&self, device: u32) -> Option<(Mac, &LocalNic)> {
        let mac = self.taps.get(&device)?;
        Some((*mac, self.namespace()?.nics.get(mac)?))
    }
}

fn current(views: &Views) -> Arc<View> {
    views.borrow().clone()
}

/// The thread of all servers.
pub struct Runtime {
    handle: Handle,
    forwarder: Arc<Forwarder>,
}

impl Runtime {
    pub fn start(resolv_conf: PathBuf) -> Result<Runtime> {
        static PANICS: AtomicUsize = AtomicUsize::new(0);
        std::panic::set_hook(Box::new(|panic| {
            let is_main = std::thread::current().name() == Some("main");
            if is_main || PANICS.fetch_add(1, Ordering::Relaxed) < LOGGED_PANICS_MAX {
                log(&panic.to_string());
            }
        }));
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let handle = runtime.handle().clone();
        std::thread::Builder::new()
            .spawn(move || runtime.block_on(std::future::pending::<()>()))?;
        Ok(Runtime { handle, forwarder: Arc::new(Forwarder::new(resolv_conf)) })
    }

    /// Starts the servers of a namespace.
    pub fn serve(&self, netns: &Netns, view: View) -> Result<Services> {
        let is_shared = view.number == SHARED;
        let (sender, views) = watch::channel(Arc::new(view));
        let (claims, heartbeats) = (Claims::default(), Heartbeats::default());
        let tasks = netns.run(|| {
            let _runtime = self.handle.enter();
            let mut tasks = JoinSet::new();
            tasks.spawn(dhcp4::serve(Datagrams::udp4(67)?, Datagrams::raw4()?, views.clone()));
            tasks.spawn(dhcp6::serve(Datagrams::udp6(547)?, views.clone()));
            tasks.spawn(router::serve(Datagrams::icmp6()?, views.clone(), claims.clone()));
            tasks.spawn(claims::watch_arp(Datagrams::arp()?, views.clone(), claims.clone()));
            tasks.spawn(dns::serve_udp(
                Datagrams::udp4(53)?,
                views.clone(),
                self.forwarder.clone(),
            ));
            tasks.spawn(dns::serve_tcp(socket::tcp4(53)?, views.clone(), self.forwarder.clone()));
            if is_shared {
                let socket = Datagrams::udp6(layout::HEARTBEAT_PORT)?;
                tasks.spawn(heartbeat::serve(socket, views.clone(), heartbeats.clone()));
            }
            Ok(tasks)
        });
        let tasks = tasks.context("cannot open the sockets for DHCP and DNS")?;
        Ok(Services { sender, claims, heartbeats, _tasks: tasks })
    }
}

/// The servers of one namespace. They end when this is dropped.
pub struct Services {
    sender: watch::Sender<Arc<View>>,
    claims: Claims,
    heartbeats: Heartbeats,
    _tasks: JoinSet<()>,
}

impl Services {
    pub fn update(&self, view: View) {
        self.sender.send_replace(Arc::new(view));
    }

    pub fn view(&self) -> Arc<View> {
        self.sender.borrow().clone()
    }

    pub fn add_to(&self, status: &mut Status) {
        let view = self.view();
        status.claims.extend(self.claims.pending(&view));
        status.heard_ms.extend(self.heartbeats.ages_ms(&view));
    }
}

/// Handles one packet of a guest. dhcproto panics on some malformed options, which must not end the server.
fn contain_panic<T>(handle: impl FnOnce() -> Option<T>) -> Option<T> {
    catch_unwind(AssertUnwindSafe(handle)).ok().flatten()
}
