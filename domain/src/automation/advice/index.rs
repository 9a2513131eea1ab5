//! The indexes of advice, savings and commitments.

use std::{cmp::Reverse, sync::Arc};

use imbl::{OrdMap, OrdSet};

use super::{
    Advice, AdviceId, AdviceStatus, AdviceSubject, Commitment, CommitmentKey, Saving,
    machine_family,
};
use crate::{
    State,
    id::HostId,
    instance::Instance,
    name::Name,
    table::{Sums, replace_name, shift},
};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct AdviceIndex {
    /// Advice that has begun is also listed under each VM that it migrates.
    by_subject: OrdSet<(AdviceSubject, AdviceId)>,
    by_status: OrdSet<(AdviceStatus, u64, AdviceId)>,
    counts: Sums<AdviceStatus, u64>,
    /// Proposed advice by project, the largest saving first.
    proposed: OrdSet<(Option<Name>, Reverse<u64>, AdviceId)>,
    /// Advice that has begun, by project and start.
    started: OrdSet<(Option<Name>, u64, AdviceId)>,
    pub(super) undone: Sums<Name, u64>,
    pub(super) open_savings: OrdMap<AdviceSubject, AdviceId>,
    pub(super) savings_by_expiry: OrdSet<(u64, AdviceId)>,
    pub(super) ended_savings: OrdSet<(u64, AdviceId)>,
    pub(super) commitments_by_end: OrdSet<(u64, Arc<CommitmentKey>)>,
    /// The vCPUs of on-demand machines by family and zone.
    pub(super) family_vcpus: Sums<(String, HostId), u64>,
}

impl AdviceIndex {
    pub(super) fn shift_advice(&mut self, old: Option<&Advice>, new: Option<&Advice>) {
        let subjects = |row: &Advice| {
            let change = &row.proposal.change;
            let listed = change.affected().filter(|it| row.has_begun() || *it == change.subject());
            listed.map(|subject| (subject, row.id)).collect::<Vec<_>>()
        };
        let (before, after) = (old.map(subjects), new.map(subjects));
        if before != after {
            for key in before.iter().flatten() {
                self.by_subject.remove(key);
            }
            self.by_subject.extend(after.into_iter().flatten());
        }
        let status = |row: &Advice| (row.status, row.since_wall_ms, row.id);
        shift(&mut self.by_status, old.map(status), new.map(status));
        self.counts.shift(old.map(|row| (row.status, 1)), new.map(|row| (row.status, 1)));
        let proposed = |row: &Advice| {
            let saves = Reverse(row.proposal.saves_micros_per_month);
            (row.status == AdviceStatus::Proposed).then(|| (row.project.clone(), saves, row.id))
        };
        shift(&mut self.proposed, old.and_then(proposed), new.and_then(proposed));
        let started = |row: &Advice| {
            row.has_begun().then(|| (row.project.clone(), row.started_wall_ms, row.id))
        };
        shift(&mut self.started, old.and_then(started), new.and_then(started));
        let undone = |row: &Advice| row.project.clone().zip(row.counts_as_undone.then_some(1));
        self.undone.shift(old.and_then(undone), new.and_then(undone));
    }

    pub(super) fn shift_saving(&mut self, old: Option<&Saving>, new: Option<&Saving>) {
        let open = |row: &Saving| row.end.is_none().then_some((row.subject, row.advice));
        replace_name(&mut self.open_savings, old.and_then(open), new.and_then(open));
        let expiry = |row: &Saving| row.end.is_none().then(|| (row.expires_wall_ms(), row.advice));
        shift(&mut self.savings_by_expiry, old.and_then(expiry), new.and_then(expiry));
        let ended = |row: &Saving| row.end.map(|_| (row.since_wall_ms, row.advice));
        shift(&mut self.ended_savings, old.and_then(ended), new.and_then(ended));
    }

    pub(super) fn shift_commitment(&mut self, old: Option<&Commitment>, new: Option<&Commitment>) {
        let end = |row: &Commitment| (row.until_wall_ms, Arc::new(row.key.clone()));
        shift(&mut self.commitments_by_end, old.map(end), new.map(end));
    }

    pub(crate) fn shift_instance(&mut self, old: Option<&Instance>, new: Option<&Instance>) {
        let vcpus = |row: &Instance| {
            let rental = row.rental.as_ref().filter(|rental| rental.spot.is_none())?;
            Some(((machine_family(&rental.machine_type), row.host), u64::from(rental.vcpus)))
        };
        self.family_vcpus.shift(old.and_then(vcpus), new.and_then(vcpus));
    }

    pub(super) fn count(&self, status: AdviceStatus) -> usize {
        usize::try_from(self.counts.of(&status)).unwrap_or(usize::MAX)
    }

    pub(super) fn running_count(&self) -> usize {
        self.count(AdviceStatus::Applying) + self.count(AdviceStatus::Undoing)
    }
}

impl State {
    /// The advice about a VM or host, and the begun advice that migrates the VM.
    pub fn advice_about(&self, subject: AdviceSubject) -> impl Iterator<Item = &Arc<Advice>> {
        let keys = self.indexes.advice.by_subject.range((subject, 0)..=(subject, AdviceId::MAX));
        keys.filter_map(|(_, id)| self.advice.get(id))
    }

    /// The advice with this status, in the order in which it got it.
    pub fn advice_with(&self, status: AdviceStatus) -> impl Iterator<Item = &Arc<Advice>> {
        let range = (status, 0, 0)..=(status, u64::MAX, AdviceId::MAX);
        self.indexes.advice.by_status.range(range).filter_map(|(_, _, id)| self.advice.get(id))
    }

    /// The advice that is changing a VM or host.
    #[must_use]
    pub fn running_advice_about(&self, subject: AdviceSubject) -> Option<&Arc<Advice>> {
        self.advice_about(subject).find(|row| row.status.is_running())
    }

    pub(super) fn running_advice(&self) -> impl Iterator<Item = &Arc<Advice>> {
        self.advice_with(AdviceStatus::Undoing).chain(self.advice_with(AdviceStatus::Applying))
    }

    /// The proposed advice of a project, or with `None` about hosts. The largest saving comes first.
    pub(super) fn proposed_in(&self, project: Option<Name>) -> impl Iterator<Item = &Arc<Advice>> {
        let range = (project.clone(), Reverse(u64::MAX), 0)..=(project, Reverse(0), AdviceId::MAX);
        self.indexes.advice.proposed.range(range).filter_map(|(_, _, id)| self.advice.get(id))
    }

    /// The advice of a project, or with `None` about hosts, that began at this time or later.
    pub(super) fn started_in(
        &self,
        project: Option<Name>,
        wall_ms: u64,
    ) -> impl Iterator<Item = &Arc<Advice>> {
        let range = (project.clone(), wall_ms, 0)..=(project, u64::MAX, AdviceId::MAX);
        self.indexes.advice.started.range(range).filter_map(|(_, _, id)| self.advice.get(id))
    }
}
