//! The membership of a VM in a group, and the index of members.

use std::sync::Arc;

use imbl::OrdSet;
use serde::{Deserialize, Serialize};

use super::{Health, HealthCheck, VmGroup};
use crate::{
    Draft, State,
    id::{VmGroupId, VmId},
    network,
    rejected::{Reason, Rejected},
    table::shift,
    vm::Vm,
};

/// A VM's part in its group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Membership {
    /// The group. It exists unless the VM is being deleted.
    pub group: VmGroupId,
    /// The version of the template from which the VM was created.
    pub version: u32,
    /// The group's check while that template was the current one. A later check may need a later template.
    pub health_check: Option<HealthCheck>,
    /// The last known health. It does not change while the host is unreachable.
    pub health: Health,
    /// The last change of `health`: lease time, ms. 0: none.
    pub health_since_ms: u64,
    /// The reason why it is not healthy; empty if none is known.
    pub problem: String,
    /// Whether its guest was running when last seen.
    pub running: bool,
    /// Whether its guest crashed so early or so often that the member is replaced, even if it runs again.
    pub crashed: bool,
    /// The time at which it has failed unless it is healthy: lease time, ms.
    pub deadline_ms: Option<u64>,
    /// The time of its placement, until it is healthy: lease time, ms.
    pub placed_ms: Option<u64>,
    /// Whether the group never removes it.
    pub protected: bool,
    /// The time of its deletion, if it is draining or kept: lease time, ms.
    pub leaves_at_ms: Option<u64>,
    /// Whether it has failed, and stays for a time so that a user can inspect it.
    pub kept: bool,
    /// Whether budgets cover its machine one hour at a time, instead of without an end.
    pub hourly: bool,
    /// The end of that hour, while it has a rented machine: Unix milliseconds.
    pub paid_until_wall_ms: Option<u64>,
    /// Whether the group replaces it, because it is rented and an own host had room.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub comes_home: bool,
}

impl Membership {
    pub(super) const fn new(group: VmGroupId, version: u32) -> Membership {
        Membership {
            group,
            version,
            health_check: None,
            health: Health::Starting,
            health_since_ms: 0,
            problem: String::new(),
            running: false,
            crashed: false,
            deadline_ms: None,
            placed_ms: None,
            protected: false,
            leaves_at_ms: None,
            kept: false,
            hourly: false,
            paid_until_wall_ms: None,
            comes_home: false,
        }
    }

    /// Whether it gets no new connections, and is deleted after the group's drain time.
    #[must_use]
    pub const fn is_draining(&self) -> bool {
        self.leaves_at_ms.is_some() && !self.kept
    }

    /// Whether it is neither draining nor kept.
    pub(super) const fn stays(&self) -> bool {
        self.leaves_at_ms.is_none()
    }

    /// The word for users: `kept`, `draining`, or its health.
    #[must_use]
    pub fn status(&self) -> &'static str {
        match self.leaves_at_ms {
            Some(_) if self.kept => "kept",
            Some(_) => "draining",
            None => self.health.as_str(),
        }
    }
}

/// A VM with its membership.
pub(super) type Member<'a> = (&'a Arc<Vm>, &'a Membership);

/// The members of all groups, without those that are being deleted.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct MemberIndex {
    by_group: OrdSet<(VmGroupId, VmId)>,
    /// By [`Membership::leaves_at_ms`].
    pub(super) leaving: OrdSet<(u64, VmId)>,
    /// By [`Membership::paid_until_wall_ms`].
    pub(super) paid: OrdSet<(u64, VmId)>,
}

impl MemberIndex {
    pub(crate) fn update(&mut self, old: Option<&Vm>, new: Option<&Vm>) {
        let group = |vm: &Vm| Some((membership(vm)?.group, vm.id));
        shift(&mut self.by_group, old.and_then(group), new.and_then(group));
        let leaving = |vm: &Vm| Some((membership(vm)?.leaves_at_ms?, vm.id));
        shift(&mut self.leaving, old.and_then(leaving), new.and_then(leaving));
        let paid = |vm: &Vm| Some((membership(vm)?.paid_until_wall_ms?, vm.id));
        shift(&mut self.paid, old.and_then(paid), new.and_then(paid));
    }

    /// The other members of a VM's group: the older ones from the newest back, then the newer ones.
    pub(crate) fn others(&self, group: VmGroupId, vm: VmId) -> impl Iterator<Item = VmId> {
        let older = self.by_group.range((group, VmId::nil())..=(group, vm)).rev();
        let newer = self.by_group.range((group, vm)..=(group, VmId::max()));
        older.chain(newer).map(|(_, id)| *id).filter(move |id| *id != vm)
    }
}

fn membership(vm: &Vm) -> Option<&Membership> {
    vm.group.as_deref().filter(|_| !vm.deleting)
}

impl State {
    /// The group of which a VM is a member.
    #[must_use]
    pub fn group_of(&self, vm: &Vm) -> Option<&Arc<VmGroup>> {
        self.vm_groups.get(&vm.group.as_ref()?.group)
    }

    /// The members of a group by id, without those that are being deleted.
    pub fn group_members(&self, group: VmGroupId) -> impl Iterator<Item = &Arc<Vm>> {
        let range = (group, VmId::nil())..=(group, VmId::max());
        self.indexes.group_members.by_group.range(range).filter_map(|(_, id)| self.vms.get(id))
    }

    /// The members that get new connections. Those on lost hosts get them only if no other member can, because a host
    /// whose node is down may still forward packets.
    pub fn serving_members(&self, group: VmGroupId) -> impl Iterator<Item = &Arc<Vm>> {
        let healthy = move || {
            let all = self.memberships(group);
            all.filter(|(vm, it)| it.stays() && self.can_serve(vm, it)).map(|(vm, _)| vm)
        };
        let are_all_lost = healthy().all(|vm| self.is_on_lost_host(vm));
        healthy().filter(move |vm| are_all_lost || !self.is_on_lost_host(vm))
    }

    /// Whether a member is healthy, and has an address for its group's published ports.
    pub(super) fn can_serve(&self, vm: &Vm, member: &Membership) -> bool {
        member.health == Health::Healthy && network::port_obstacle(self, vm).is_none()
    }

    pub(super) fn memberships(&self, group: VmGroupId) -> impl Iterator<Item = Member<'_>> {
        self.group_members(group).filter_map(|vm| Some((vm, membership(vm)?)))
    }

    pub(super) fn group_member(&self, id: VmId) -> Option<Member<'_>> {
        let vm = self.vms.get(&id)?;
        Some((vm, membership(vm)?))
    }

    pub(super) fn is_on_lost_host(&self, vm: &Vm) -> bool {
        self.instance_of(vm.id).is_some_and(|instance| !self.is_state_known(instance))
    }
}

/// Changes a membership, and writes the VM if that makes a difference.
pub(super) fn change(draft: &mut Draft, id: VmId, change: impl FnOnce(&mut Membership)) {
    let Some((vm, old)) = draft.state().group_member(id) else { return };
    let mut new = old.clone();
    change(&mut new);
    if new.health != old.health {
        new.health_since_ms = draft.state().now_ms;
    }
    if new != *old {
        draft.put(Vm { group: Some(Box::new(new)), ..Vm::clone(vm) });
    }
}

/// Refuses a command that would make a member differ from its template.
pub(crate) fn ensure_not_member(state: &State, vm: &Vm, remedy: &str) -> Result<(), Rejected> {
    let Some(group) = state.group_of(vm) else { return Ok(()) };
    let message = format!("VM {} belongs to VM group {}; {remedy}", vm.name, group.name);
    Err(Rejected::new(Reason::VmState, message))
}

/// Refuses a command whose result would be lost when the VM's group replaces it.
pub(crate) fn ensure_not_replaceable(state: &State, vm: &Vm) -> Result<(), Rejected> {
    if vm.group.as_ref().is_some_and(|member| member.protected) {
        return Ok(());
    }
    ensure_not_member(state, vm, "protect it first, or the group may delete it")
}
