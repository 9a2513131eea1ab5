//! Chooses the voters: up to `voters-max` nodes that keep up with the log. The rest are learners. Makes one change at a
//! time.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::{Duration, Instant},
};

use domain::{State, id::NodeId, setting::Key};
use raft_store::{Status, Store};

use crate::problems::Problems;

/// Most entries that a node may lag and still count as caught up.
const LAG_MAX: u64 = 1_000;
/// How long a learner must stay caught up before it is promoted: longer than an outage can go unnoticed. Until then the
/// cluster tolerates fewer failures.
const STEADY_AFTER: Duration = Duration::from_secs(2);
/// A peer that has not responded for this long is not steady, ms.
const UNREACHABLE_AFTER_MS: u64 = 1_000;

/// A change of the Raft membership.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MembershipChange {
    /// Add a cluster member as a learner.
    Add(NodeId),
    /// Replace the voters with this set.
    Voters(BTreeSet<NodeId>),
    /// Remove a learner that is no longer a cluster member.
    Remove(NodeId),
    /// Transfer leadership to this node, because the leader is far, or no longer a cluster member.
    StepDown(NodeId),
}

/// The inputs for choosing the next change.
#[derive(Clone, Debug, Default)]
pub struct RaftGroup {
    /// This node, the leader.
    pub me: NodeId,
    /// The cluster's members according to the state.
    pub members: BTreeSet<NodeId>,
    /// The members that must not vote.
    pub far: BTreeSet<NodeId>,
    /// The voters.
    pub voters: BTreeSet<NodeId>,
    /// The nodes that replicate the log but do not vote.
    pub learners: BTreeSet<NodeId>,
    /// Followers that have been caught up and reachable for at least 2 s, and are neither far nor about to sleep.
    pub steady: BTreeSet<NodeId>,
    /// Followers that responded within the last second.
    pub reachable: BTreeSet<NodeId>,
    /// Voters that have been unreachable for longer than the grace period.
    pub lost: BTreeSet<NodeId>,
    /// The setting `voters-max`.
    pub voters_max: usize,
}

/// Returns the next change, if one is due. The voters change only if a majority of the new set is reachable. Otherwise
/// nothing could be committed any more, not even the end of the change.
#[must_use]
pub fn next_change(group: &RaftGroup) -> Option<MembershipChange> {
    due_change(group).filter(|change| match change {
        MembershipChange::Voters(voters) => {
            let is_reachable =
                |node: &&NodeId| **node == group.me || group.reachable.contains(node);
            2 * voters.iter().filter(is_reachable).count() > voters.len()
        }
        MembershipChange::Add(_) | MembershipChange::Remove(_) | MembershipChange::StepDown(_) => {
            true
        }
    })
}

fn due_change(group: &RaftGroup) -> Option<MembershipChange> {
    let known = |node: &NodeId| group.voters.contains(node) || group.learners.contains(node);
    if let Some(node) = group.members.iter().find(|node| !known(node)) {
        return Some(MembershipChange::Add(*node));
    }
    let is_removed = |node: &&NodeId| !group.members.contains(node);
    if let Some(node) = group.learners.iter().find(is_removed) {
        return Some(MembershipChange::Remove(*node));
    }
    let swap = |gone: Option<&NodeId>, new: Option<&NodeId>| {
        let stay = group.voters.iter().filter(|node| Some(*node) != gone);
        Some(MembershipChange::Voters(stay.chain(new).copied().collect()))
    };
    let spare = group.learners.intersection(&group.steady).next();
    if let Some(node) = group.voters.iter().find(|it| is_removed(it) || group.far.contains(it)) {
        if *node != group.me {
            return swap(Some(node), None);
        }
        return match group.steady.intersection(&group.voters).next() {
            Some(successor) => Some(MembershipChange::StepDown(*successor)),
            None => swap(None, Some(spare?)),
        };
    }
    if group.voters.len() > group.voters_max {
        // Demote lost voters first, and never the leader.
        let others = || group.voters.iter().filter(|node| **node != group.me);
        let demoted =
            others().find(|node| group.lost.contains(node)).or_else(|| others().next_back())?;
        return swap(Some(demoted), None);
    }
    let spare = spare?;
    if group.voters.len() < group.voters_max {
        return swap(None, Some(spare));
    }
    let lost = group.lost.iter().next()?;
    swap(Some(lost), Some(spare))
}

/// Tracks the followers' health and makes one membership change at a time.
#[derive(Default)]
pub(crate) struct MembershipManager {
    steady_since: BTreeMap<NodeId, Instant>,
    unreachable_since: BTreeMap<NodeId, Instant>,
}

impl MembershipManager {
    pub(crate) async fn reconcile(&mut self, store: &Store, problems: &Problems) {
        let status = store.status();
        let view = store.view();
        self.observe(&status);
        let group = self.group(&status, &view.state);
        // Finish an incomplete change first: joint consensus tolerates fewer failures than a single voter set.
        let unfinished = status.pending_voters.clone().map(MembershipChange::Voters);
        let Some(change) = unfinished.or_else(|| next_change(&group)) else { return };
        let address = |node| view.state.nodes.get(&node).map(|row| row.peer_address.clone());
        let result = match &change {
            MembershipChange::Add(node) => match address(*node) {
                Some(address) => store.add_learner(*node, &address).await,
                None => return,
            },
            MembershipChange::Voters(voters) => store.set_voters(voters.clone()).await,
            MembershipChange::Remove(node) => store.remove_peer(*node).await,
            MembershipChange::StepDown(to) => store.transfer_leader(*to).await,
        };
        if problems.task("membership", "change the Raft membership").report(result).is_some() {
            tracing::info!(?change, "the Raft membership was changed");
        }
    }

    fn observe(&mut self, status: &Status) {
        let now = Instant::now();
        for (node, follower) in &status.followers {
            let matched = follower.matched.map_or(0, |at| at.index);
            let is_caught_up = matched + LAG_MAX >= status.last_index.unwrap_or(0);
            let reachable = follower.last_contact_ms.is_some_and(|ms| ms <= UNREACHABLE_AFTER_MS);
            if is_caught_up && reachable {
                self.steady_since.entry(*node).or_insert(now);
            } else {
                self.steady_since.remove(node);
            }
            if reachable {
                self.unreachable_since.remove(node);
            } else {
                self.unreachable_since.entry(*node).or_insert(now);
            }
        }
        self.steady_since.retain(|node, _| status.followers.contains_key(node));
        self.unreachable_since.retain(|node, _| status.followers.contains_key(node));
    }

    fn group(&self, status: &Status, state: &State) -> RaftGroup {
        let grace = Duration::from_millis(state.setting(Key::VoterGraceMs));
        let longer_than = |since: &BTreeMap<NodeId, Instant>, than: Duration| {
            let past = since.iter().filter(|(_, since)| since.elapsed() >= than);
            past.map(|(node, _)| *node).collect::<BTreeSet<_>>()
        };
        let lost = longer_than(&self.unreachable_since, grace);
        let mut steady = longer_than(&self.steady_since, STEADY_AFTER);
        steady.retain(|node| state.is_dependable(*node));
        let is_reachable = |node: &&NodeId| !self.unreachable_since.contains_key(*node);
        RaftGroup {
            me: status.node,
            members: state.nodes.keys().copied().collect(),
            far: state.nodes.keys().copied().filter(|node| state.is_far(*node)).collect(),
            voters: status.voters.clone(),
            learners: status.learners.clone(),
            steady,
            reachable: status.followers.keys().filter(is_reachable).copied().collect(),
            lost: lost.intersection(&status.voters).copied().collect(),
            voters_max: usize::try_from(state.setting(Key::VotersMax)).unwrap_or(1),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(nodes: &[NodeId]) -> BTreeSet<NodeId> {
        nodes.iter().copied().collect()
    }

    /// Members, voters, learners, steady, lost, and the expected change, with `voters-max` 3. Nodes that are not lost
    /// are reachable.
    #[test]
    fn next_change_matches_the_table() {
        let voters = |nodes: &[NodeId]| Some(MembershipChange::Voters(set(nodes)));
        type Row<'a> =
            (&'a [u64], &'a [u64], &'a [u64], &'a [u64], &'a [u64], Option<MembershipChange>);
        let table: &[Row] = &[
            // Nothing to change.
            (&[1], &[1], &[], &[], &[], None),
            (&[1, 2, 3], &[1, 2, 3], &[], &[2, 3], &[], None),
            // A new member becomes a learner, catches up, and is promoted.
            (&[1, 2], &[1], &[], &[], &[], Some(MembershipChange::Add(2))),
            (&[1, 2], &[1], &[2], &[], &[], None),
            (&[1, 2], &[1], &[2], &[2], &[], voters(&[1, 2])),
            // There are enough voters.
            (&[1, 2, 3, 4], &[1, 2, 3], &[4], &[2, 3, 4], &[], None),
            // A lost voter is replaced, but only by a steady learner.
            (&[1, 2, 3, 4], &[1, 2, 3], &[4], &[2], &[3], None),
            (&[1, 2, 3, 4], &[1, 2, 3], &[4], &[2, 4], &[3], voters(&[1, 2, 4])),
            // A removed node is demoted, then removed from the group.
            (&[1, 2], &[1, 2, 3], &[], &[2, 3], &[], voters(&[1, 2])),
            (&[1, 2], &[1, 2], &[3], &[2], &[], Some(MembershipChange::Remove(3))),
            // The leader itself was removed.
            (&[2, 3], &[1, 2, 3], &[], &[3], &[], Some(MembershipChange::StepDown(3))),
            (&[2, 3], &[1, 2, 3], &[], &[], &[], None),
            // The setting was lowered: a lost voter is demoted first, the leader never.
            (&[1, 2, 3, 4], &[1, 2, 3, 4], &[], &[3, 4], &[2], voters(&[1, 3, 4])),
            (&[1, 2, 3, 4], &[1, 2, 3, 4], &[], &[2, 3, 4], &[], voters(&[1, 2, 3])),
        ];
        for (members, voting, learners, steady, lost, expected) in table {
            let reachable = voting.iter().chain(*learners).filter(|node| !lost.contains(node));
            let group = RaftGroup {
                me: 1,
                reachable: reachable.copied().collect(),
                members: set(members),
                far: BTreeSet::new(),
                voters: set(voting),
                learners: set(learners),
                steady: set(steady),
                lost: set(lost),
                voters_max: 3,
            };
            assert_eq!(next_change(&group), *expected, "{group:?}");
        }
    }

    /// Voters, the far node, and the expected change. The other members of 1 to 3 are steady.
    #[test]
    fn far_node_gives_up_its_vote() {
        let voters = |nodes: &[NodeId]| Some(MembershipChange::Voters(set(nodes)));
        let table: &[(&[u64], u64, Option<MembershipChange>)] = &[
            (&[1, 2], 3, None),
            (&[1, 2, 3], 3, voters(&[1, 2])),
            (&[1, 2, 3], 1, Some(MembershipChange::StepDown(2))),
            // The only voter needs a successor first.
            (&[1], 1, voters(&[1, 2])),
        ];

        for (voting, far, expected) in table {
            let members = set(&[1, 2, 3]);
            let group = RaftGroup {
                me: 1,
                far: set(&[*far]),
                voters: set(voting),
                learners: &members - &set(voting),
                steady: &members - &set(&[1, *far]),
                reachable: members.clone(),
                members,
                voters_max: 3,
                ..RaftGroup::default()
            };
            assert_eq!(next_change(&group), *expected, "{group:?}");
        }
    }

    /// Voters, the removed node, the reachable followers, and whether the removed node is demoted.
    #[test]
    fn no_change_leaves_the_group_without_a_majority() {
        type Row<'a> = (&'a [u64], u64, &'a [u64], bool);
        let table: &[Row] = &[
            (&[1, 2, 3], 3, &[2, 3], true),
            (&[1, 2, 3], 3, &[3], false),
            // The unreachable node itself can be removed.
            (&[1, 2, 3], 2, &[3], true),
            (&[1, 2, 3, 4, 5], 5, &[3, 5], false),
            (&[1, 2, 3, 4, 5], 5, &[3, 4, 5], true),
            (&[1, 2], 2, &[], true),
        ];
        for (voting, removed, reachable, changes) in table {
            let voters = set(voting);
            let members = voters.iter().copied().filter(|node| node != removed).collect();
            let reachable = set(reachable);
            let group = RaftGroup {
                me: 1,
                members,
                voters,
                reachable,
                voters_max: 5,
                ..RaftGroup::default()
            };
            assert_eq!(next_change(&group).is_some(), *changes, "{group:?}");
        }
    }
}
