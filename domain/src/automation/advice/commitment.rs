//! Commitments: vCPUs of a machine family that are paid for whether or not they are used.
//!
//! They guide placement, advice and savings. Bills, limits and budgets keep counting the machines' own prices.

use std::{collections::BTreeSet, sync::Arc};

use serde::{Deserialize, Serialize};

use super::recheck_savings;
use crate::{
    Draft, Revision, State,
    host::Zone,
    id::{HostId, ProviderId},
    limit,
    provider::Provider,
    rejected::{Rejected, Violation},
    resource::{Facts, ResourceCommand},
    table::{Resource, RowId, identify},
    time::DAY_MS,
    vm::Vm,
};

/// The machines that a commitment covers.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CommitmentKey {
    /// The account that has the contract.
    pub provider: ProviderId,
    /// The provider's name for the region.
    pub region: String,
    /// See [`machine_family`].
    pub family: String,
}

/// A contract with a provider, as an admin has entered it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Commitment {
    /// The machines that it covers.
    pub key: CommitmentKey,
    /// The vCPUs that are paid for.
    pub vcpus: u32,
    /// When it ends and is deleted, Unix milliseconds.
    pub until_wall_ms: u64,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// A command about a commitment. It changes nothing at the provider.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum CommitmentCommand {
    /// Adds a commitment, or replaces the one with this key.
    Set {
        /// The machines that it covers.
        key: CommitmentKey,
        /// See [`Commitment::vcpus`].
        vcpus: u32,
        /// See [`Commitment::until_wall_ms`].
        until_wall_ms: u64,
    },
    /// Deletes a commitment before its end.
    Delete {
        /// The machines that it covers.
        key: CommitmentKey,
    },
}

/// Returns a machine type's name without its size: `m7i` for `m7i.large`, `n2` for `n2-standard-4`, `cx` for `cx22`,
/// and `Ds_v5` for `Standard_D4s_v5`.
#[must_use]
pub fn machine_family(machine_type: &str) -> String {
    let azure = machine_type.strip_prefix("Standard_");
    if let Some((family, _)) = machine_type
        .split_once('.')
        .or_else(|| machine_type.split_once('-'))
        .filter(|_| azure.is_none())
    {
        return family.to_owned();
    }
    let name = azure.unwrap_or(machine_type);
    let (series, rest) =
        name.split_at(name.find(|it: char| it.is_ascii_digit()).unwrap_or(name.len()));
    format!("{series}{}", rest.trim_start_matches(|it: char| it.is_ascii_digit() || it == '-'))
}

impl RowId for Arc<CommitmentKey> {
    fn text(&self) -> String {
        format!("{}/{}/{}", self.provider, self.region, self.family)
    }
    fn name(&self) -> Option<&str> {
        Some(&self.family)
    }
}

impl Resource for Commitment {
    identify! {
        "commitment", |row| key: Arc<CommitmentKey> = Arc::new(row.key.clone()),
        name: &row.key.family, project: None
    }

    // Every changed row has the size of the largest key.

    fn text_bytes(&self) -> usize {
        self.key.region.len() + self.key.family.len()
    }

    fn reindex(state: &mut State, old: Option<&Commitment>, new: Option<&Commitment>) {
        state.indexes.advice.shift_commitment(old, new);
    }
}

impl ResourceCommand for CommitmentCommand {
    fn facts(&self) -> Facts {
        match self {
            CommitmentCommand::Set { .. } => Facts::ADMIN.grows(),
            CommitmentCommand::Delete { .. } => Facts::ADMIN,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        let (CommitmentCommand::Set { key, .. } | CommitmentCommand::Delete { key }) = &self;
        let state = draft.state();
        let provider = state.providers.get(&key.provider);
        let provider = provider.ok_or_else(|| Rejected::not_found(Provider::KIND, key.provider))?;
        let name = limit::truncate(&format!("{}/{}/{}", provider.name, key.region, key.family));
        let exists = state.commitments.contains_key(key);
        match self {
            CommitmentCommand::Set { key, vcpus, until_wall_ms } => {
                let violations = [
                    key_violation(state, &key),
                    Violation::check_range("vcpus", vcpus, 1..=limit::COMMITMENT_VCPUS_MAX),
                    end_violation(until_wall_ms.saturating_sub(draft.wall_ms())),
                ];
                Rejected::check_violations(violations.into_iter().flatten().collect())?;
                let others = state.commitments.len() - usize::from(exists);
                draft.ensure_below_limit("commitments", others, limit::COMMITMENTS_MAX)?;
                draft.put(Commitment { key, vcpus, until_wall_ms, revision: Revision::ZERO });
            }
            CommitmentCommand::Delete { key } if exists => {
                draft.delete::<Commitment>(Arc::new(key))
            }
            CommitmentCommand::Delete { .. } => {
                return Err(Rejected::not_found(Commitment::KIND, name));
            }
        }
        draft.reply_object(Commitment::KIND, name);
        recheck_savings(draft);
        Ok(())
    }
}

fn key_violation(state: &State, key: &CommitmentKey) -> Option<Violation> {
    const EXAMPLES_MAX: usize = 8;
    let CommitmentKey { provider, region, family } = key;
    let Some(row) =
        state.regions.get(&(*provider, region.clone())).filter(|it| !it.offers.is_empty())
    else {
        let message = format!(
            "the provider has no prices for region {region}; see `novacron provider offers`"
        );
        return Some(Violation::new("region", message));
    };
    let families: BTreeSet<_> =
        row.offers.iter().map(|it| machine_family(&it.machine_type)).collect();
    if families.contains(family) {
        return None;
    }
    let mut similar: Vec<_> = families.into_iter().collect();
    let common =
        |other: &str| other.chars().zip(family.chars()).take_while(|(a, b)| a == b).count();
    similar.sort_by_key(|other| std::cmp::Reverse(common(other)));
    similar.truncate(EXAMPLES_MAX);
    let message =
        format!("region {region} has no family {family}; name one such as {}", similar.join(", "));
    Some(Violation::new("family", message))
}

fn end_violation(remaining_ms: u64) -> Option<Violation> {
    let years = limit::COMMITMENT_YEARS_MAX;
    let message = format!("must be in the future, and at most {years} years from now");
    (!(1..=years * 366 * DAY_MS).contains(&remaining_ms)).then(|| Violation::new("until", message))
}

impl State {
    /// The commitment that covers this machine type in a zone, whether or not it has vCPUs left.
    #[must_use]
    pub fn commitment_for(&self, zone: &Zone, machine_type: &str) -> Option<&Arc<Commitment>> {
        if self.commitments.is_empty() {
            return None;
        }
        let (region, family) = (zone.region.clone(), machine_family(machine_type));
        self.commitments.get(&CommitmentKey { provider: zone.provider, region, family })
    }

    /// The vCPUs of all rented machines that the commitment could cover. They can exceed it.
    #[must_use]
    pub fn committed_vcpus_used(&self, commitment: &Commitment) -> u64 {
        let key = &commitment.key;
        let range = (key.family.clone(), HostId::nil())..=(key.family.clone(), HostId::max());
        let zones = self.indexes.advice.family_vcpus.range(range);
        zones.filter(|((_, host), _)| self.is_in_region(*host, key)).map(|(_, vcpus)| vcpus).sum()
    }

    /// Whether a commitment pays for all of this machine, after the machines of other VMs.
    #[must_use]
    pub fn is_committed(&self, vm: &Vm, zone: &Zone, machine_type: &str, vcpus: u32) -> bool {
        let Some(commitment) = self.commitment_for(zone, machine_type) else { return false };
        let own = self.instance_of(vm.id).into_iter().chain(self.secondary_of(vm.id));
        let own = own.filter(|it| self.is_in_region(it.host, &commitment.key));
        let own = own.filter_map(|instance| instance.rental.as_ref());
        let own = own.filter(|it| machine_family(&it.machine_type) == commitment.key.family);
        let own: u64 = own.map(|rental| u64::from(rental.vcpus)).sum();
        let others = self.committed_vcpus_used(commitment).saturating_sub(own);
        vm.spec.rent.as_ref().is_some_and(|rent| !rent.spot)
            && others + u64::from(vcpus) <= u64::from(commitment.vcpus)
    }

    fn is_in_region(&self, host: HostId, key: &CommitmentKey) -> bool {
        let zone = self.hosts.get(&host).and_then(|host| host.zone());
        zone.is_some_and(|zone| zone.provider == key.provider && zone.region == key.region)
    }
}

pub(super) fn expire(draft: &mut Draft) {
    let ends = draft.state().indexes.advice.commitments_by_end.iter();
    let ended: Vec<_> = ends.take_while(|(at, _)| *at <= draft.wall_ms()).cloned().collect();
    if !ended.is_empty() {
        ended.into_iter().for_each(|(_, key)| draft.delete::<Commitment>(key));
        recheck_savings(draft);
    }
}

/// Deletes the commitments of a deleted provider, and ends the savings that refer to its prices.
pub(crate) fn provider_deleted(draft: &mut Draft) {
    for key in draft.state().commitments.clone().keys() {
        if !draft.state().providers.contains_key(&key.provider) {
            draft.delete::<Commitment>(key.clone());
        }
    }
    recheck_savings(draft);
}
