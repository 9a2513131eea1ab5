//! Connects the taps that libvirt only creates: those of routed NICs, and of VLANs on Linux bridges.
//!
//! A guest runs only after its taps are connected. Each step is idempotent.

use std::{
    collections::BTreeMap,
    path::PathBuf,
    time::{Duration, Instant},
};

use domain::{id::VmId, vm::Mac};
use drivers::{DriverError, ErrorKind, Retry};
use net_protocol::{Client, Counters, Error};
use nix::net::if_::if_nametoindex;
use parking_lot::Mutex;
use tokio::sync::broadcast::error::RecvError;
use virt::domain::Domain;

use crate::{
    context::Nics,
    host::{CallContext, LibvirtHost},
    libvirt::live,
    network::{
        interface::{Attachment, Nic},
        vlan,
    },
    problems::Step,
};

/// The timeout for a new NIC, whose plan may still be on its way.
const NEW_NIC_TIMEOUT: Duration = Duration::from_secs(30);
/// The timeout before a resume. The node has applied the plan.
const RESUME_TIMEOUT: Duration = Duration::from_secs(5);
/// The timeout of calls that must not delay others.
const BRIEF_TIMEOUT: Duration = Duration::from_secs(1);
/// One response has the counters of all NICs, so it is reused for this long.
const COUNTERS_LIFETIME: Duration = Duration::from_secs(1);
const RETRY_DELAY: Duration = Duration::from_secs(3);
const ATTEMPTS_MAX: usize = 20;

/// The host's `novacron-net`.
pub(crate) struct NetProcess {
    socket: PathBuf,
    /// The time of the last request, and the last counters that arrived.
    counters: Mutex<(Option<Instant>, BTreeMap<Mac, Counters>)>,
}

impl NetProcess {
    pub(crate) fn new(socket: PathBuf) -> NetProcess {
        NetProcess { socket, counters: Mutex::default() }
    }

    fn client(&self, timeout: Duration) -> Client {
        Client { socket: self.socket.clone(), timeout }
    }

    /// Begins a TCP connection to a routed NIC, past its firewalls.
    pub(crate) fn connect(
        &self,
        vm: VmId,
        mac: Mac,
        port: u16,
    ) -> Result<std::net::TcpStream, DriverError> {
        let stream = self.client(BRIEF_TIMEOUT).connect(vm, mac, port);
        stream.map_err(|error| DriverError::new(ErrorKind::Transient, error.to_string()))
    }

    /// The counters of a routed NIC. They do not change while the process is unreachable.
    pub(crate) fn counters(&self, mac: Mac) -> Counters {
        let (asked_at, counters) = &mut *self.counters.lock();
        if asked_at.is_none_or(|time| time.elapsed() > COUNTERS_LIFETIME) {
            if let Ok(status) = self.client(BRIEF_TIMEOUT).status() {
                *counters = status.nics;
            }
            *asked_at = Some(Instant::now());
        }
        counters.get(&mac).copied().unwrap_or_default()
    }
}

impl Nics<'_> {
    pub(crate) fn require_net(&self) -> Result<&NetProcess, DriverError> {
        let message = "the host has no networks; set network_socket in its section of cluster.toml";
        self.net.as_ref().ok_or_else(|| DriverError::new(ErrorKind::Transient, message))
    }

    /// Connects a NIC of a guest that has not run yet, or whose link is down.
    pub(crate) fn connect_new_tap(&self, vm: VmId, nic: &Nic) -> Result<(), DriverError> {
        match &nic.attachment {
            Attachment::Routed(_) => {
                let attached = self.require_net()?.client(NEW_NIC_TIMEOUT).attach(vm, nic.mac);
                attached.map_err(|error| attach_error(nic, &error))
            }
            Attachment::Vlan(vlan) => vlan::connect(&nic.mac.tap_name(), vlan),
            Attachment::Network(_)
            | Attachment::Bridge(_)
            | Attachment::OpenVswitch { .. }
            | Attachment::Other => Ok(()),
        }
    }

    /// Connects the taps of a paused guest that are not connected yet.
    pub(crate) fn connect_taps(&self, vm: VmId, domain: &Domain) -> Result<(), DriverError> {
        self.connect_within(vm, &live::nics(domain)?, RESUME_TIMEOUT).map(drop)
    }

    /// Returns whether all taps are connected. One that the plan lacks is set down instead: a guest can have a NIC that
    /// was removed from its spec, and must still be able to migrate.
    fn connect_within(
        &self,
        vm: VmId,
        nics: &[Nic],
        timeout: Duration,
    ) -> Result<bool, DriverError> {
        let mut are_connected = true;
        for nic in nics.iter().filter(|nic| may_be_unconnected(nic)) {
            if let Attachment::Vlan(_) = nic.attachment {
                self.connect_new_tap(vm, nic)?;
                continue;
            }
            match self.require_net()?.client(timeout).attach(vm, nic.mac) {
                Ok(()) => {}
                Err(Error::NotPlanned) => {
                    vlan::run("ip", &["link", "set", "dev", &nic.mac.tap_name(), "down"])?;
                    are_connected = false;
                }
                Err(error) => return Err(attach_error(nic, &error)),
            }
        }
        Ok(are_connected)
    }

    /// The NICs of an instance whose taps may be unconnected.
    fn unconnected_nics(&self, vm: VmId) -> Result<Vec<Nic>, DriverError> {
        let Some(domain) = self.libvirt.find_domain(vm)? else { return Ok(Vec::new()) };
        if !domain.is_active().map_err(|error| self.libvirt.failed(&error))? {
            return Ok(Vec::new());
        }
        Ok(live::nics(&domain)?.into_iter().filter(may_be_unconnected).collect())
    }
}

/// A routed NIC's tap leaves this network namespace when it is attached. From then on `novacron-net` keeps it down
/// unless its rules are installed.
fn may_be_unconnected(nic: &Nic) -> bool {
    nic.attachment.is_connected_by_driver() && if_nametoindex(nic.mac.tap_name().as_str()).is_ok()
}

fn attach_error(nic: &Nic, error: &Error) -> DriverError {
    DriverError::new(ErrorKind::Transient, format!("cannot connect the NIC {}: {error}", nic.mac))
}

impl LibvirtHost {
    /// Connects the taps of each QEMU that the driver has not started, until the process exits: one that receives a
    /// migration, so that packets wait in its taps, and one that libvirt has restored from saved memory.
    pub(crate) async fn connect_taps_of_new_processes(self) {
        let mut changes = self.host.events.changes.subscribe();
        let mut changed = self.host.records.ids();
        loop {
            for vm in changed {
                tokio::spawn(self.clone().connect_in_background(vm));
            }
            changed = match changes.recv().await {
                Ok(vm) => vec![vm],
                Err(RecvError::Lagged(_)) => self.host.records.ids(),
                Err(RecvError::Closed) => return,
            };
        }
    }

    async fn connect_in_background(self, vm: VmId) {
        let connect = move |ctx: &CallContext| {
            ctx.nics().connect_within(vm, &ctx.nics().unconnected_nics(vm)?, BRIEF_TIMEOUT)
        };
        // Most events concern a guest that needs nothing, and must not wait for its lock.
        let nics = self.run_read_only(move |ctx| ctx.nics().unconnected_nics(vm)).await;
        let step = Step::of_vm(vm, "connect the guest's NICs");
        if nics.is_ok_and(|nics| nics.is_empty()) {
            return step.succeeded();
        }

        let mut cause = "the network's plan lacks them".to_owned();
        for _ in 0..ATTEMPTS_MAX {
            match self.with_lock(vm, connect).await {
                Ok(true) => return step.succeeded(),
                Ok(false) => {}
                Err(error) => cause = error.message,
            }
            tokio::time::sleep(RETRY_DELAY.mul_f64(1.0 + fastrand::f64())).await;
        }
        step.failed(&format!("{cause}; reboot the VM"), Retry::Never);
    }
}
