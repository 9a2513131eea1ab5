//! References between rows. Each row declares its own, so no deletion has to know the features that use its row.
//!
//! One index has all of them. It is kept in every protocol, and decides only since protocol 7.

use imbl::{OrdMap, OrdSet};

use crate::{
    Draft, Feature, State,
    disk::Layer,
    event::RowKey,
    id::{ProviderId, VmId},
    name::Name,
    provider::Provider,
    reconcile::Recheck,
    rejected::{Reason, Rejected},
};

/// A row, or a part of one, that another row can refer to.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Target {
    /// A provider.
    Provider(ProviderId),
    /// Any provider for this region of this account.
    Region(String, String),
    /// The snapshot of a VM that begins this layer.
    Snapshot(VmId, Layer),
    /// The sending side of a project's standby.
    Outbound(Name),
}

/// The result of deleting a reference's target.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum OnDelete {
    /// The deletion is refused. The text names the user of the target, and the remedy.
    Refuse(String),
    /// This recheck removes the reference.
    Recheck(Recheck),
}

/// The references of one row.
pub type References = Vec<(Target, OnDelete)>;

/// The rows that refer to each target.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ReferenceIndex(OrdMap<Target, OrdSet<(RowKey, OnDelete)>>);

impl ReferenceIndex {
    /// Replaces the references of a row.
    pub(crate) fn update(&mut self, row: &RowKey, old: References, new: References) {
        for (target, on_delete) in old {
            let rows = self.0.entry(target.clone()).or_default();
            rows.remove(&(row.clone(), on_delete));
            if rows.is_empty() {
                self.0.remove(&target);
            }
        }
        for (target, on_delete) in new {
            self.0.entry(target).or_default().insert((row.clone(), on_delete));
        }
    }

    fn of(&self, target: &Target) -> impl Iterator<Item = &OnDelete> + use<'_> {
        self.0.get(target).into_iter().flatten().map(|(_, on_delete)| on_delete)
    }
}

impl State {
    fn region_targets<'a>(&'a self, provider: &'a Provider) -> impl Iterator<Item = Target> + 'a {
        let zones = self.zones_of(provider.id).filter_map(|host| host.zone());
        zones.map(|zone| Target::Region(provider.account.clone(), zone.region.clone()))
    }

    fn has_target(&self, target: &Target) -> bool {
        match target {
            Target::Provider(id) => self.providers.contains_key(id),
            Target::Region(..) => self
                .providers
                .values()
                .flat_map(|it| self.region_targets(it))
                .any(|it| it == *target),
            Target::Snapshot(vm, layer) => self.snapshots_of(*vm).any(|it| it.layer == *layer),
            Target::Outbound(project) => self.outbound(project).is_some(),
        }
    }

    /// The references whose targets are missing, each with its row.
    pub fn dangling_references(&self) -> impl Iterator<Item = (&RowKey, &Target, &OnDelete)> {
        let missing = self.indexes.references.0.iter().filter(|(it, _)| !self.has_target(it));
        missing.flat_map(|(target, rows)| rows.iter().map(move |(row, it)| (row, target, it)))
    }

    /// Refuses to delete a provider that a row needs.
    pub(crate) fn ensure_provider_unused(&self, provider: &Provider) -> Result<(), Rejected> {
        let others = || self.providers.values().filter(|it| it.id != provider.id);
        let is_last =
            |it: &Target| others().flat_map(|it| self.region_targets(it)).all(|t| t != *it);
        let targets = self.region_targets(provider).filter(is_last);
        let mut users = targets.chain([Target::Provider(provider.id)]);
        let user = users.find_map(|target| {
            self.indexes.references.of(&target).find_map(|on_delete| match on_delete {
                OnDelete::Refuse(user) => Some(user),
                OnDelete::Recheck(_) => None,
            })
        });
        let Some(user) = user.filter(|_| self.has(Feature::References)) else { return Ok(()) };
        Err(Rejected::new(Reason::ProviderInUse, format!("provider {} {user}", provider.name)))
    }
}

/// Queues the rechecks of the rows that refer to a removed target.
pub(crate) fn target_removed(draft: &mut Draft, target: &Target) {
    if !draft.state().has(Feature::References) {
        return;
    }
    for on_delete in draft.state().indexes.references.of(target).cloned().collect::<Vec<_>>() {
        if let OnDelete::Recheck(recheck) = on_delete {
            draft.recheck(recheck);
        }
    }
}

/// Queues the rechecks for all targets that earlier protocols have removed.
pub(crate) fn repair_all(draft: &mut Draft) {
    let dangling = draft.state().dangling_references().map(|(_, target, _)| target.clone());
    dangling.collect::<Vec<_>>().iter().for_each(|target| target_removed(draft, target));
}
