//! What there is on a simulated host.

use std::{
    collections::{BTreeMap, BTreeSet},
    io,
    sync::Arc,
};

use ::guard::InjectedBug;
use domain::{
    Fence,
    disk::{Files, Layer, Plugged},
    id::VmId,
    instance::Observed,
    name::Name,
    vm::Failover,
};
use serde::{Deserialize, Serialize};
use tokio::sync::broadcast;

use super::{guard::Held, migration::Sending, record::Records};
use crate::{DriverError, ErrorKind, Order, Orphan};

/// An instance.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Domain {
    #[serde(rename = "body")]
    pub(super) state: Observed,
    /// Whether its guest stands still because it is being handed over.
    #[serde(default)]
    pub(super) leaving: bool,
    pub(super) generation: Option<u32>,
    pub(super) reboots: u32,
    pub(super) starts: u32,
    pub(super) console: Vec<u8>,
    pub(super) name: Name,
    pub(super) memory_mib: u64,
    pub(super) failover: Failover,
    #[serde(default)]
    pub(super) has_network: bool,
    /// See [`Observation`](crate::Observation), as the next.
    #[serde(default)]
    pub(super) changes: u32,
    #[serde(default)]
    pub(super) frozen: Layer,
    /// The volumes that its guest has, by their files.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) volumes: Vec<Files>,
    /// Whether it stands still because no space was left for its disks.
    #[serde(default)]
    pub(super) halted: bool,
}

/// The files of the volumes that an order gives its guest.
pub(super) fn volumes(order: &Order) -> Vec<Files> {
    order.disks.volumes.iter().map(Plugged::files).collect()
}

impl Domain {
    pub(super) fn fresh(order: &Order) -> Domain {
        Domain {
            state: Observed::Ready,
            leaving: false,
            generation: None,
            reboots: 0,
            starts: 0,
            console: Vec::new(),
            name: order.name.clone(),
            memory_mib: u64::from(order.spec.memory_mib),
            failover: order.spec.failover,
            has_network: !order.spec.nics.is_empty(),
            changes: order.disks.changes,
            frozen: Layer::FIRST,
            volumes: volumes(order),
            halted: false,
        }
    }

    /// Whether its guest executes.
    pub(super) fn executes(&self) -> bool {
        self.state == Observed::Running && !self.leaving
    }

    /// Refuses what cannot be done while its guest is being handed over.
    pub(super) fn is_here(&self, wish: &str) -> Result<(), DriverError> {
        let message = format!("cannot {wish} a guest that is being migrated");
        if self.leaving { Err(DriverError::new(ErrorKind::Conflict, message)) } else { Ok(()) }
    }

    /// Nobody sends it or receives it any more: its guest goes on here, if it did before.
    pub(super) fn stay(&mut self) {
        self.leaving = false;
        if self.state == Observed::Incoming {
            self.state = Observed::Ready;
        }
    }
}

/// All instances, and what is known of them.
#[derive(Debug, Default)]
pub(super) struct World {
    pub(super) domains: BTreeMap<VmId, Domain>,
    pub(super) fences: BTreeMap<VmId, Fence>,
    /// The fences under which instances were removed last.
    pub(super) released: BTreeMap<VmId, Fence>,
    /// Disks that were set aside, by their ids.
    pub(super) orphans: BTreeMap<String, Orphan>,
    /// Whether no space is left for disks.
    pub(super) full: bool,
    /// VMs whose disks are not there.
    pub(super) mislaid: BTreeSet<VmId>,
    /// The guest that is not ours, while there is one.
    pub(super) foreign: Option<VmId>,
    pub(super) sendings: BTreeMap<VmId, Arc<Sending>>,
    /// Nothing while there is no guard.
    pub(super) held: Option<Held>,
    /// Who hears of guests that end by themselves.
    pub(super) changes: Option<broadcast::Sender<VmId>>,
    /// Nothing when all is gone with the process.
    pub(super) records: Option<Records>,
}

impl World {
    /// Checks a fence, and raises it, before anything is done under it.
    pub(super) fn claim(&mut self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        let seen = self.fences.get(&vm).copied().unwrap_or_default();
        if fence < seen && !InjectedBug::IgnoresFence.is_active() {
            let message = format!("fence {fence} is lower than {seen}, which was seen before");
            return Err(DriverError::new(ErrorKind::Fenced, message));
        }
        if let Some(records) = &mut self.records {
            if fence > seen {
                let failed = |error: io::Error| {
                    DriverError::new(ErrorKind::Transient, format!("the fence: {error}"))
                };
                records.raise(vm, fence).map_err(failed)?;
            }
            records.note_fence(vm, fence);
        }
        self.fences.insert(vm, fence);
        Ok(())
    }

    /// Writes down what has become of an instance, under this fence if somebody let it.
    pub(super) fn keep(&mut self, vm: VmId, fence: Option<Fence>) {
        if let Some(records) = &mut self.records {
            written(records.write(vm, self.domains.get(&vm), fence));
        }
    }

    pub(super) fn domain(&mut self, vm: VmId) -> Result<&mut Domain, DriverError> {
        let missing = || DriverError::new(ErrorKind::NotFound, format!("there is no domain {vm}"));
        self.domains.get_mut(&vm).ok_or_else(missing)
    }
}

/// What is not written down has not happened: a host that cannot do that ends, and its files tell what there is.
pub(super) fn written(result: io::Result<()>) {
    if result.is_err() {
        std::process::abort();
    }
}
