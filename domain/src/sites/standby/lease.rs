//! The site lease at the source: a lock at the standby site and one at the witness. Guests run while either is renewed.
//!
//! ```text
//!  a lock   acquired ─► in the claim ─► the standby site has the claim ─► its renewals extend guests' deadlines
//!  a VM     its guard has a deadline ─► in the claim … out of it ─► the standby site has the claim ─► no deadline
//! ```
//!
//! So the standby site knows every lock that keeps a guest running, and every VM in its claim has a deadline. See
//! docs/adr/0056-a-witness-holds-one-of-two-locks.md.

use std::{collections::BTreeSet, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{Claim, Grantor, Locks, Standby, Witness, find};
use crate::{
    Draft, Feature, Fence, Revision, State,
    host::Fencing,
    id::{HostId, ProviderId, VmId},
    limit,
    name::Name,
    rejected::{Reason, Rejected, Violation},
    remote::{self, Destination},
    vm::Vm,
};

/// The right of a source with a witness to run its project.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SiteLease {
    /// The provider that is the witness.
    pub provider: ProviderId,
    /// The claim for the next plan.
    pub claim: Claim,
    /// Whether a user has removed the witness. The lease ends once the standby site knows that.
    pub is_withdrawn: bool,
    /// The entry that last changed one of these two, until the standby site has a plan that is as new.
    pub unacknowledged: Option<Revision>,
    /// The locks that the standby site knows.
    pub locks: Locks,
    /// The VMs of all claims that the standby site may have.
    pub guarded: BTreeSet<VmId>,
    /// Why the leader cannot renew the witness's lock.
    pub problem: Option<String>,
}

/// A node's result about a site lease.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum LeaseReport {
    /// This cluster holds the lock at that provider with this fence and TTL, seconds.
    Acquired(ProviderId, Fence, u32),
    /// The standby site has accepted the plan with this revision.
    Acknowledged(Revision),
    /// The guard of this host, under this host lease, has deadlines for these VMs.
    Guarded(HostId, Fence, Vec<VmId>),
    /// Why the witness's lock cannot be renewed. `None`: it was renewed.
    Problem(Option<String>),
}

impl Standby {
    /// The site lease of a source with a witness.
    #[must_use]
    pub fn lease(&self) -> Option<&SiteLease> {
        self.outbound.as_ref()?.lease.as_deref()
    }

    /// The provider and its project that grant one lock of the site lease.
    #[must_use]
    pub fn grantor(&self, grantor: Grantor) -> Option<(ProviderId, &Name)> {
        let (to, lease) = (&self.outbound.as_ref()?.to, self.lease()?);
        Some(match grantor {
            Grantor::Standby => (to.provider, &to.project),
            Grantor::Witness => (lease.provider, &lease.claim.project),
        })
    }
}

impl State {
    /// Whether the standby site may start the VM by itself. Its guest must not start without a deadline in its guard.
    #[must_use]
    pub fn needs_site_lease(&self, vm: &Vm) -> bool {
        let lease = self.standbys.get(&vm.project).and_then(|row| row.lease());
        lease.is_some_and(|lease| lease.guarded.contains(&vm.id))
    }

    /// Whether a user's confirmation ends the site lease: its witness was removed, or protocol 6 has allowed the
    /// deletion of the standby site's provider.
    pub(crate) fn can_end_lease(&self, row: &Standby) -> bool {
        let is_deleted = |(id, _)| self.has(Feature::Remedies) && !self.providers.contains_key(&id);
        row.lease().is_some_and(|lease| lease.is_withdrawn)
            || row.grantor(Grantor::Standby).is_some_and(is_deleted)
    }

    /// Whether a witness may let the standby site start the VM, now or once the VM is in the claim.
    pub(crate) fn has_witness(&self, vm: &Vm) -> bool {
        let lease = self.standbys.get(&vm.project).and_then(|row| row.lease());
        self.needs_site_lease(vm)
            || lease.is_some_and(|lease| !lease.is_withdrawn) && self.belongs_in_standby(vm)
    }

    /// Whether the VM belongs in its project's claim. One on a far host does not, since a cut line would end its guest.
    #[must_use]
    pub fn is_claimable(&self, vm: &Vm) -> bool {
        let lease = self.standbys.get(&vm.project).and_then(|row| row.lease());
        lease.is_some_and(|lease| !lease.is_withdrawn && lease.locks.is_complete())
            && self.belongs_in_standby(vm)
            && self.host_of(vm).is_none_or(|host| self.far_of(host).is_none())
            && vm.replication().is_some()
            && vm.outgoing().is_none()
            && self.host_of(vm).is_none_or(|it| !it.is_reachable() || it.fencing() != Fencing::None)
    }
}

/// Returns the lease of a standby whose witness a user has set or removed.
pub(super) fn with_witness(
    draft: &Draft,
    row: &Standby,
    to: &Destination,
    witness: Option<Witness>,
) -> Result<Option<Arc<SiteLease>>, Rejected> {
    let unacknowledged = Some(draft.revision());
    let updated = |old: &SiteLease, is_withdrawn| {
        Arc::new(SiteLease { is_withdrawn, unacknowledged, ..old.clone() })
    };
    let Some(Witness { provider, project, ttl_s }) = witness else {
        return Ok(row.lease().map(|old| updated(old, true)));
    };
    let site = Destination { provider, project: project.clone(), ..to.clone() };
    remote::check_standby_site(draft, &row.project, &site)?;
    let state = draft.state();
    let account = |id| state.providers.get(&id).map(|it| it.account.clone()).unwrap_or_default();
    let cluster = account(provider);
    let is_own = state.cluster.as_ref().is_some_and(|it| it.id.to_string() == cluster);
    let range = limit::SITE_LEASE_S_MIN..=limit::SITE_LEASE_S_MAX;
    let violations = [
        Violation::check_range("lease_seconds", ttl_s, range),
        (is_own || cluster == account(to.provider))
            .then(|| Violation::new("witness", "must be a third cluster")),
    ];
    Rejected::check_violations(violations.into_iter().flatten().collect())?;
    if let Some(old) = row.lease() {
        if (old.provider, &old.claim.project, old.claim.ttl_s) != (provider, &project, ttl_s) {
            let message =
                "the witness and its lease cannot change; set the standby without a witness first";
            return Err(Rejected::new(Reason::FieldImmutable, message));
        }
        return Ok(Some(updated(old, false)));
    }
    let (locks, guarded) = (Locks::default(), BTreeSet::new());
    let claim = Claim { cluster, project, ttl_s, locks, vms: BTreeSet::new() };
    let (is_withdrawn, problem) = (false, None);
    Ok(Some(Arc::new(SiteLease {
        provider,
        claim,
        is_withdrawn,
        unacknowledged,
        locks,
        guarded,
        problem,
    })))
}

pub(super) fn record(
    draft: &mut Draft,
    project: &Name,
    report: LeaseReport,
) -> Result<(), Rejected> {
    let (state, row) = (draft.state(), find(draft.state(), project)?);
    let Some(mut lease) = row.lease().cloned() else { return Ok(()) };
    match report {
        LeaseReport::Acquired(provider, fence, ttl_s) => {
            let is_named = |it: &Grantor| row.grantor(*it).is_some_and(|(id, _)| id == provider);
            let is_new =
                |it: &Grantor| ttl_s == lease.claim.ttl_s && fence > lease.claim.locks.at(*it);
            match Grantor::ALL.into_iter().find(is_named).filter(is_new) {
                Some(Grantor::Witness) => lease.claim.locks.witness = fence,
                Some(Grantor::Standby) => {
                    lease.claim.locks.standby = fence;
                    ask_standby_again(draft, &lease.guarded);
                }
                None => {}
            }
        }
        LeaseReport::Acknowledged(revision) => {
            if lease.unacknowledged.take_if(|changed| *changed <= revision).is_none() {
                return Ok(());
            }
            let is_released = |vm: &&VmId| lease.is_withdrawn || !lease.claim.vms.contains(vm);
            ask_standby_again(draft, lease.guarded.iter().filter(is_released));
            if lease.is_withdrawn {
                end(draft, &row);
                return Ok(());
            }
            (lease.locks, lease.guarded) = (lease.claim.locks, lease.claim.vms.clone());
        }
        LeaseReport::Guarded(host, fence, vms) => {
            let is_here =
                |vm: &Vm| state.host_of(vm).is_some_and(|it| (it.id, it.fence) == (host, fence));
            let vms = vms.iter().filter_map(|id| state.vms.get(id));
            for vm in
                vms.filter(|vm| vm.project == *project && is_here(vm) && state.is_claimable(vm))
            {
                lease.claim.vms.insert(vm.id);
                lease.guarded.insert(vm.id);
            }
        }
        LeaseReport::Problem(problem) => lease.problem = problem.map(|it| limit::truncate(&it)),
    }
    store(draft, &row, lease);
    Ok(())
}

/// Keeps these guests from starting until the standby site has responded that it has not taken over.
fn ask_standby_again<'a>(draft: &mut Draft, vms: impl IntoIterator<Item = &'a VmId>) {
    for id in vms {
        if let Some(vm) = draft.state().vms.get(id).filter(|vm| vm.replication().is_some()) {
            draft.put(vm.with_replication(|it| it.confirmed = Fence::ZERO));
        }
    }
}

pub(super) fn end(draft: &mut Draft, row: &Standby) {
    draft.put(row.with_outbound(|it| it.lease = None));
}

/// Removes the VMs from the claim that no longer belong in it.
pub(super) fn shrink_claim(draft: &mut Draft, project: &Name) {
    let state = draft.state();
    let Some(row) = state.standbys.get(project).cloned() else { return };
    let Some(mut lease) = row.lease().cloned() else { return };
    lease.claim.vms.retain(|id| state.vms.get(id).is_some_and(|vm| state.is_claimable(vm)));
    store(draft, &row, lease);
}

fn store(draft: &mut Draft, row: &Standby, mut lease: SiteLease) {
    let Some(old) = row.lease().filter(|old| **old != lease) else { return };
    if old.claim != lease.claim {
        lease.unacknowledged = Some(draft.revision());
    }
    draft.put(row.with_outbound(|it| it.lease = Some(Arc::new(lease))));
}
