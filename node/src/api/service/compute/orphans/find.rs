//! Finds the orphans that one host sees.

use std::time::Duration;

use actors::LocalHost;
use domain::{
    State,
    disk::DiskOwner,
    host::Capability,
    id::{Digest, HostId, VmId},
    orphan::FoundCopy,
    rejected::{Reason, Rejected},
};
use drivers::{DriverError, ListedCopy};
use futures_util::future::join_all;
use proto::convert;
use tonic::{Code, Status};

use crate::api::{Api, change::not_found, errors, relay::call_driver_within};

/// The timeout for the names in one place.
pub(super) const LIST_TIMEOUT: Duration = Duration::from_secs(15);
/// The timeout for a step of an adoption or a deletion. Ceph removes an image object by object.
pub(super) const CALL_TIMEOUT: Duration = Duration::from_secs(300);

/// A copy that the cluster does not need.
pub(super) struct Orphan {
    pub(super) id: String,
    pub(super) copy: ListedCopy,
    /// The driver's record of the instance that had it, if one is left.
    pub(super) instance: Option<drivers::Orphan>,
    /// Whether it may belong to another cluster.
    pub(super) is_foreign: bool,
}

/// The orphans of a host, and the reasons why some may be missing.
#[derive(Default)]
pub(super) struct Found {
    pub(super) orphans: Vec<Orphan>,
    pub(super) problems: Vec<String>,
}

pub(super) async fn call<T>(
    call: impl Future<Output = Result<T, DriverError>>,
) -> Result<T, Status> {
    call_driver_within(CALL_TIMEOUT, call).await
}

pub(super) async fn find_all(api: &Api, host: &LocalHost) -> Result<Found, Status> {
    let view = api.view(None).await?;
    let state = view.full_state()?;
    let Some(row) = state.hosts.get(&host.id) else { return Ok(Found::default()) };
    row.require(Capability::ListDisks).map_err(errors::rejected)?;
    // A node does not take the lease of a host whose disks are another cluster's.
    if !row.is_reachable() {
        return Err(errors::status(
            Code::FailedPrecondition,
            "the host is unreachable; see `novacron doctor`",
            "HOST_UNREACHABLE",
        ));
    }

    let pools = row.pools().iter().map(|(name, id)| Some((name.clone(), *id)));
    let places: Vec<_> = pools.chain([None]).collect();
    let mut lists = Vec::new();
    for pool in &places {
        lists.push(call_driver_within(LIST_TIMEOUT, async {
            host.driver.listing()?.list_copies(pool.as_ref()).await
        }));
    }
    let lists = join_all(lists).await;

    // Read the state after the lists, so that it has the owner of each disk that is being created.
    let view = api.view(None).await?;
    let state = view.full_state()?;
    let mut found = Found::default();
    let mut copies = Vec::new();
    for (pool, list) in places.iter().zip(lists) {
        let place =
            pool.as_ref().map_or("its own disks".to_owned(), |(name, _)| format!("pool {name}"));
        match list {
            Ok(list) => copies.extend(list),
            Err(error) => found.problems.push(format!(
                "host {} cannot list {place}: {}",
                host.name,
                error.message()
            )),
        }
    }
    if state.awaits_comparison(host.id) {
        found.problems.push(format!(
            "host {} is still comparing its disks with the recovered state; if that takes long, see its node's log",
            host.name
        ));
        return Ok(found);
    }

    copies.retain(|copy| copy.set_aside.is_some() || !state.needs_copy(host.id, &copy.files));
    if !copies.is_empty() {
        let placed = state.vms_in_region(host.id);
        let instances = call_driver_within(LIST_TIMEOUT, host.driver.orphans(&placed)).await?;
        found.orphans =
            copies.into_iter().map(|copy| Orphan::new(state, host.id, copy, &instances)).collect();
    }
    Ok(found)
}

pub(super) fn owner_id(owner: DiskOwner) -> String {
    match owner {
        DiskOwner::Vm(id) => id.to_string(),
        DiskOwner::Volume(id) => id.to_string(),
    }
}

impl Found {
    /// Takes out the orphan with this id.
    pub(super) fn take(&mut self, id: &str) -> Result<Orphan, Status> {
        match (self.orphans.iter().position(|orphan| orphan.id == id), self.problems.first()) {
            (Some(position), _) => Ok(self.orphans.swap_remove(position)),
            (None, Some(problem)) => {
                Err(errors::status(Code::FailedPrecondition, problem, "HOST_UNREACHABLE"))
            }
            (None, None) => Err(errors::rejected(not_found("orphan", id))),
        }
    }
}

impl Orphan {
    fn new(state: &State, host: HostId, copy: ListedCopy, instances: &[drivers::Orphan]) -> Orphan {
        const ID_CHARACTERS: usize = 12;

        // All hosts of a pool derive the same id.
        let owner = owner_id(copy.files.owner);
        let place = copy.files.pool.as_ref().map_or(host.to_string(), |(_, pool)| pool.to_string());
        let text = format!(
            "{place} {owner} {} {}",
            copy.files.copy,
            copy.set_aside.as_deref().unwrap_or_default()
        );
        let id = Digest::sha256(text.as_bytes()).to_string().chars().take(ID_CHARACTERS).collect();

        let instances = instances.iter().filter(|instance| match &copy.set_aside {
            Some(id) => instance.id == *id,
            None => instance.vm == owner,
        });
        let instance = instances.max_by_key(|instance| instance.running).cloned();
        let is_foreign = state.may_be_foreign(&copy.files, copy.was_used_here);
        Orphan { id, copy, instance, is_foreign }
    }

    pub(super) fn is_running(&self) -> bool {
        self.instance.as_ref().is_some_and(|instance| instance.running)
    }

    /// Its VM, if the cluster does not know that one and the disks were not set aside.
    pub(super) fn unknown_vm(&self, state: &State) -> Option<VmId> {
        let owner @ DiskOwner::Vm(vm) = self.copy.files.owner else { return None };
        (self.copy.set_aside.is_none() && !state.has_disk_owner(owner)).then_some(vm)
    }

    /// Whether it may have newer data than the copy that its owner records, or be the only one.
    pub(super) fn may_be_newest(&self, state: &State, inspected: &FoundCopy) -> bool {
        self.copy.set_aside.is_none()
            && inspected.is_complete()
            && state.may_be_newest(&self.copy.files)
    }

    pub(super) async fn inspect(&self, host: &LocalHost) -> Result<FoundCopy, DriverError> {
        host.driver.listing()?.inspect_copy(&self.copy).await
    }

    /// Refuses to touch the disks of a guest or of another cluster without the admin's consent.
    pub(super) fn check_consent(&self, end_guest: bool, force: bool) -> Result<(), Status> {
        if self.is_foreign && !force {
            let message = "may belong to another cluster that uses this pool; if you are sure that it does not, add --force";
            return Err(errors::rejected(convert::invalid("orphan", message)));
        }
        if self.is_running() && !end_guest {
            let message = format!(
                "the guest of orphan {} is running; shut it down from inside, or add --end-guest to cut its power",
                self.id
            );
            return Err(errors::status(Code::FailedPrecondition, &message, "ORPHAN_RUNS"));
        }
        Ok(())
    }

    pub(super) fn in_use_error(&self) -> Status {
        let message =
            format!("orphan {} is in use; stop the guest or the program that has it open", self.id);
        errors::rejected(Rejected::new(Reason::VolumeInUse, message))
    }
}

/// Ends the guest of a VM that the cluster does not know, and keeps its files as those of a deleted VM.
pub(super) async fn retain_instance(host: &LocalHost, vm: VmId) -> Result<(), DriverError> {
    let fence = host.driver.observe(vm).await?.fence;
    host.driver.undelete()?.release_retaining(vm, fence).await
}
