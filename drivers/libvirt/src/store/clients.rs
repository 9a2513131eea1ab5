//! Keeps a VM's earlier QEMUs from writing beside its guest. Only Ceph needs this: QEMU locks files, and only one host
//! holds logical volumes.
//!
//! A *claim* says that this host has created a disk or cut off its earlier clients. No other host can have run a guest
//! on it since, because that takes the end of the instance, of the host's lease or of the volume's attachment. Claims
//! are lines in a file of the instance. Losing it is safe.

use std::{path::PathBuf, time::Duration};

use domain::{disk::Layer, id::VmId};
use drivers::{DriverError, ErrorKind, LaunchSpec};
use plumbing::{Durability, Replacement};
use virt::domain::Domain;

use super::{
    DiskStore,
    disk::Disk,
    path::DiskPath,
    rbd::{self, Rbd},
};
use crate::{
    context::Stores,
    disk::reconcile::remove_synced,
    host::{CallContext, LibvirtHost},
    libvirt::{error::io, live},
    problems::Step,
};

/// A host's knowledge of the last guest on a disk.
#[derive(Clone, Copy)]
pub(super) struct History {
    pub(super) is_claimed: bool,
    /// A guard confirms the host's lease. Otherwise the claim may have ended while the host was suspended.
    pub(super) is_guarded: bool,
    /// The guest has shut down on this host.
    pub(super) has_shut_down: bool,
}

/// When QEMU has opened a disk.
#[derive(Clone, Copy)]
pub(crate) enum Opened {
    Now,
    /// Its client is recorded, unless a call was interrupted or 0.1.0 has started the guest.
    Earlier,
}

/// `None` for a read-only volume, whose attachments have no number.
fn claim_of(launch: &LaunchSpec, disk: &Disk) -> Option<String> {
    let lease = launch.lease_fence.as_u64();
    if !disk.first.is_volume() {
        return Some(format!("{lease} own"));
    }
    (disk.since != Layer::NEVER).then(|| format!("{lease} {} {}", disk.first, disk.since.as_u64()))
}

/// Whether QEMU's client must be recorded before a guest may write to this disk.
pub(crate) fn has_ledger(path: &DiskPath) -> bool {
    rbd::image_name(path).starts_with("novacron-")
}

impl Stores<'_> {
    fn claims_file(&self, vm: VmId) -> PathBuf {
        self.files.directory(vm).join("ceph-claims")
    }

    /// The claims of the present lease.
    fn claims(&self, launch: &LaunchSpec) -> Vec<String> {
        let text = std::fs::read_to_string(self.claims_file(launch.vm)).unwrap_or_default();
        let lease = format!("{} ", launch.lease_fence.as_u64());
        text.lines().filter(|line| line.starts_with(&lease)).map(str::to_owned).collect()
    }

    /// Claims disks that no earlier guest can write to. One of the VM's own disks stands for all of them.
    pub(crate) fn claim_disks(
        &self,
        launch: &LaunchSpec,
        disks: &[Disk],
    ) -> Result<(), DriverError> {
        let disks = disks.iter().filter(|disk| has_ledger(&disk.first));
        let mut claims: Vec<String> = disks.filter_map(|disk| claim_of(launch, disk)).collect();
        if claims.is_empty() || !self.files.directory(launch.vm).exists() {
            return Ok(());
        }

        claims.extend(self.claims(launch));
        claims.sort_unstable();
        claims.dedup();
        Replacement::new(&self.claims_file(launch.vm), Durability::Volatile)
            .write(claims.join("\n").as_bytes())
            .map_err(io("the VM's directory"))
    }

    /// The VM's own disks, if they have ledgers and none of them exists yet.
    pub(crate) fn uncreated_disks(&self, launch: &LaunchSpec) -> Result<Vec<Disk>, DriverError> {
        if launch.disks_created || launch.spec.pool.is_none() {
            return Ok(Vec::new());
        }

        let disks = self.own_disks(launch)?;
        for disk in &disks {
            if !has_ledger(&disk.first) || self.store(disk)?.exists(disk)? {
                return Ok(Vec::new());
            }
        }
        Ok(disks)
    }

    /// Forgets the claims of a VM that may have been on another host.
    pub(crate) fn forget_claims(&self, vm: VmId) -> Result<(), DriverError> {
        remove_synced(&self.claims_file(vm))
    }

    /// Cuts off the processes that could write to these disks beside the VM's guest, which must not have them open.
    pub(crate) fn exclude(
        &self,
        launch: &LaunchSpec,
        disks: &[Disk],
        has_shut_down: bool,
    ) -> Result<(), DriverError> {
        // A host whose lease has expired must not cut off the guest that has replaced its own.
        let may_exclude = || self.guard.check_lease_holds(launch.vm, launch.lease_fence);
        let claims = self.claims(launch);

        for disk in disks.iter().filter(|disk| has_ledger(&disk.first)) {
            let history = History {
                is_claimed: claim_of(launch, disk).is_some_and(|claim| claims.contains(&claim)),
                is_guarded: self.guard.guard_socket.is_some(),
                // A volume may have had another VM since.
                has_shut_down: has_shut_down && !disk.first.is_volume(),
            };
            let store = self.rbd(&disk.first)?;
            if store.exists(disk)? {
                store.blocklist_clients(&store.written(disk)?, history, &may_exclude)?;
            }
        }
        self.claim_disks(launch, disks)
    }

    /// Prepares for the QEMU of an incoming guest to open these disks.
    pub(crate) fn expect_qemu(&self, disks: &[Disk]) -> Result<(), DriverError> {
        for disk in disks.iter().filter(|disk| has_ledger(&disk.first)) {
            let store = self.rbd(&disk.first)?;
            if store.exists(disk)? {
                store.expect_qemu(&store.written(disk)?)?;
            }
        }
        Ok(())
    }

    /// Prepares for a migration of this guest. The target records its QEMU only when it resumes the guest.
    pub(crate) fn expect_target(&self, domain: &Domain) -> Result<(), DriverError> {
        for path in live::storage(domain)?.iter().filter(|path| has_ledger(path)) {
            self.rbd(path)?.expect_writer(path)?;
        }
        Ok(())
    }

    /// Records the clients of a guest that has been running, if its ledgers are not complete.
    pub(crate) fn record_guest(&self, domain: &Domain) -> Result<(), DriverError> {
        self.record_qemu(&live::storage(domain)?, Opened::Earlier)
    }

    /// Records QEMU's clients, so that the next start on any host can cut them off. A paused guest waits for this, so
    /// all disks are begun at once.
    pub(crate) fn record_qemu(
        &self,
        paths: &[DiskPath],
        opened: Opened,
    ) -> Result<(), DriverError> {
        let mut images: Vec<(Rbd, &DiskPath)> = Vec::new();
        for path in paths.iter().filter(|path| has_ledger(path)) {
            images.push((self.rbd(path)?, path));
        }

        std::thread::scope(|scope| {
            let mut threads = Vec::new();
            for (store, image) in &images {
                threads.push(scope.spawn(move || store.record_qemu(image, opened)));
            }

            let panicked =
                |_| DriverError::new(ErrorKind::Ambiguous, "a ledger's thread has panicked");
            threads.into_iter().try_for_each(|thread| thread.join().map_err(panicked)?)
        })
    }
}

impl LibvirtHost {
    /// Completes the ledgers of the guests that ran before this process.
    pub(crate) async fn record_running_guests(self) {
        const RETRY_DELAY: Duration = Duration::from_secs(15);
        if !self.host.pools.has_ceph() {
            return;
        }

        // One at a time, so that a silent Ceph takes only one of the permits for changes.
        let mut pending = self.host.records.ids();
        while !pending.is_empty() {
            for vm in std::mem::take(&mut pending) {
                let recorded = self.with_lock(vm, move |ctx| ctx.record_if_running(vm)).await;
                if Step::of_vm(vm, "record the guest's Ceph clients").report(recorded).is_none() {
                    pending.push(vm);
                }
            }
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }
}

impl CallContext {
    fn record_if_running(&self, vm: VmId) -> Result<(), DriverError> {
        let Some(record) = self.records.read(vm)? else { return Ok(()) };
        // A start or a migration records the guest when it ends.
        if record.foreign || record.starting || record.sending || record.receiving {
            return Ok(());
        }

        let Some(domain) = self.libvirt().find_domain(vm)? else { return Ok(()) };
        if domain.is_active().map_err(|error| self.libvirt().failed(&error))? {
            self.stores().record_guest(&domain)?;
        }
        Ok(())
    }
}
