//! Automatic failover. The source's plan names its two locks, and the standby site takes over once both have expired.
//!
//! An expired lock is never renewed, and the source relies on a new one only after this site has accepted it. So a
//! witness's response stays true, however late it arrives.

use std::{collections::BTreeSet, sync::Arc};

use newtype_uuid::GenericUuid;
use serde::{Deserialize, Serialize};

use super::{Inbound, Plan, Standby, find, start};
use crate::{
    Draft, Fence, State,
    id::{ClusterId, Digest, ProviderId, VmId},
    limit,
    name::Name,
    provider::Provider,
    rejected::{Reason, Rejected},
};

/// A third cluster that lets the standby site fail over without a user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Witness {
    /// The provider that is this cluster.
    pub provider: ProviderId,
    /// The project there that has the lock.
    pub project: Name,
    /// The TTL of both locks, seconds.
    pub ttl_s: u32,
}

impl Witness {
    /// The default of `ttl_s`.
    pub const DEFAULT_TTL_S: u32 = 60;
}

/// A cluster that grants one lock of a site lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Grantor {
    /// The standby site.
    Standby,
    /// The witness.
    Witness,
}

impl Grantor {
    /// Both of them.
    pub const ALL: [Grantor; 2] = [Grantor::Standby, Grantor::Witness];
}

/// The fences of a source's two locks. Zero: it has never held that lock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Locks {
    /// The fence at the standby site.
    pub standby: Fence,
    /// The fence at the witness.
    pub witness: Fence,
}

impl Locks {
    /// The name that both locks of a source's project have.
    #[must_use]
    pub fn name(cluster: ClusterId, project: &Name) -> Name {
        let digest =
            Digest::of(&[cluster.as_untyped_uuid().as_bytes(), project.as_str().as_bytes()]);
        Name::unused(&format!("site-{}", &digest.to_string()[..24]), |_| false)
    }

    /// The fence at one grantor.
    #[must_use]
    pub const fn at(self, grantor: Grantor) -> Fence {
        match grantor {
            Grantor::Standby => self.standby,
            Grantor::Witness => self.witness,
        }
    }

    pub(super) fn is_complete(self) -> bool {
        self.standby.min(self.witness) > Fence::ZERO
    }
}

/// A source's guarantee that some guests end before both of its locks have expired.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Claim {
    /// The witness's cluster id.
    pub cluster: String,
    /// See [`Witness::project`].
    pub project: Name,
    /// See [`Witness::ttl_s`].
    pub ttl_s: u32,
    /// The source's newest locks.
    pub locks: Locks,
    /// The VMs whose guards have deadlines.
    pub vms: BTreeSet<VmId>,
}

/// The standby site's observation of the lock at the witness.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum WitnessReport {
    /// The source holds it.
    Held,
    /// The witness's lock of this pair has expired.
    Expired(Locks),
    /// It cannot be read, for this reason.
    Unknown(String),
}

impl Plan {
    /// Returns why the plan's claim is not enough for an automatic failover.
    fn claim_gap(&self) -> Option<String> {
        let claim = self.claim.as_ref()?;
        if !claim.locks.is_complete() {
            return Some(format!("cluster {} does not have both locks yet", self.cluster));
        }
        let vm = self.vms.iter().find(|vm| vm.is_copied && !claim.vms.contains(&vm.id))?;
        Some(format!("the host of VM {} has no guard that enforces the site lease", vm.name))
    }
}

impl State {
    /// This cluster's provider for the witness of a claim.
    #[must_use]
    pub fn witness_of(&self, claim: &Claim) -> Option<&Arc<Provider>> {
        self.provider_for(&claim.cluster, &claim.project)
    }

    /// Whether only the lock at the witness keeps this standby site from taking over.
    #[must_use]
    pub fn awaits_witness(&self, row: &Standby) -> bool {
        let Some(inbound) = &row.inbound else { return false };
        let Plan { source, claim: Some(claim), .. } = &inbound.plan else { return false };
        !self.locks.contains_key(&(row.project.clone(), Locks::name(source.0, &source.1)))
            && self.now_ms > inbound.received_ms + u64::from(claim.ttl_s) * 1_000
            && claim.locks.standby.epoch() == self.epoch
            && inbound.plan.claim_gap().is_none()
            && start::has_copies(self, row, inbound)
    }

    /// Says why a standby with a witness would not fail over by itself.
    #[must_use]
    pub fn witness_fault(&self, row: &Standby) -> Option<String> {
        let outbound = row.lease().and_then(|lease| match lease.is_withdrawn {
            true => {
                Some("the standby site has yet to learn that the witness is removed".to_owned())
            }
            false => lease.problem.clone().or_else(|| self.plan(row)?.claim_gap()),
        });
        let inbound = row.inbound.as_ref().filter(|it| it.plan.claim.is_some());
        outbound.or_else(|| inbound?.witness_problem.clone().or_else(|| inbound?.plan.claim_gap()))
    }
}

/// Refuses a claim whose locks would let the source run a VM that this site has taken over.
pub(super) fn check_claim(state: &State, project: &Name, plan: &Plan) -> Result<(), Rejected> {
    let Some(claim) = &plan.claim else { return Ok(()) };
    if claim.vms.len() > 2 * limit::STANDBY_VMS_MAX {
        return Err(Rejected::new(Reason::TooLarge, "the claim has too many VMs"));
    }
    if state.witness_of(claim).is_none() {
        let message = format!(
            "it has no provider for project {} of the witness; add one with `novacron provider create --kind novacron`",
            claim.project
        );
        return Err(Rejected::new(Reason::VmState, message));
    }
    let replaced = plan.vms.iter().find_map(|planned| {
        let here = state.peer_vm(project, planned.id)?;
        (here.term.takeover() > planned.takeover).then_some(&planned.name)
    });
    replaced.map_or(Ok(()), |name| {
        Err(Rejected::new(Reason::VmState, format!("it has taken over VM {name}")))
    })
}

pub(super) fn record(
    draft: &mut Draft,
    project: &Name,
    report: WitnessReport,
) -> Result<(), Rejected> {
    let mut row = find(draft.state(), project)?;
    let Some(mut inbound) = row.inbound.as_deref().cloned() else { return Ok(()) };
    let is_due = draft.state().awaits_witness(&row);
    let expired =
        inbound.plan.claim.take_if(|it| is_due && report == WitnessReport::Expired(it.locks));
    let witness_problem = match report {
        WitnessReport::Unknown(reason) => Some(limit::truncate(&reason)),
        WitnessReport::Held | WitnessReport::Expired(_) => None,
    };
    row.inbound = Some(Arc::new(Inbound { witness_problem, ..inbound }));
    match expired {
        Some(claim) => start::take_over(draft, row, claim.ttl_s),
        None => draft.put(row),
    }
    Ok(())
}
