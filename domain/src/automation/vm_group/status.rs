//! A group's counts, and the reason why it is short. Both are derived from its members.

use super::{Health, Membership, VmGroup, health::grace_ms, member::Member, step};
use crate::{State, network, vm::Vm};

/// The number of a group's members in each condition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct GroupStatus {
    /// Healthy, on a host whose state is known.
    pub healthy: u32,
    /// Healthy when their host was lost. A replacement needs proof that the guest has ended.
    pub unknown: u32,
    /// Placed, and not healthy yet.
    pub starting: u32,
    /// Without a host.
    pub waiting: u32,
    /// No longer healthy, failed, or blocked.
    pub unhealthy: u32,
    /// Out of service, and about to be deleted.
    pub draining: u32,
    /// Failed, and kept for inspection.
    pub kept: u32,
    /// The members that a rollout has yet to replace. The counts above include them.
    pub outdated: u32,
    /// The desired count minus `healthy` and `unknown`.
    pub short: u32,
}

impl State {
    /// Counts a group's members.
    #[must_use]
    pub fn group_status(&self, group: &VmGroup) -> GroupStatus {
        let mut status = GroupStatus::default();
        for it @ (vm, member) in self.memberships(group.id) {
            let count = match member.health {
                _ if member.kept => &mut status.kept,
                _ if member.is_draining() => &mut status.draining,
                _ if self.instance_of(vm.id).is_none() => &mut status.waiting,
                _ if self.failure_of(it).is_some() => &mut status.unhealthy,
                _ if self.blockage(vm, member).is_some() => &mut status.unhealthy,
                Health::Healthy if !self.can_serve(vm, member) => &mut status.starting,
                Health::Healthy if self.is_on_lost_host(vm) => &mut status.unknown,
                Health::Healthy => &mut status.healthy,
                Health::Starting => &mut status.starting,
                Health::Unhealthy => &mut status.unhealthy,
            };
            *count += 1;
            let is_old = member.version != group.template.version;
            status.outdated += u32::from(is_old && member.stays() && !member.protected);
        }
        status.short = group.desired.saturating_sub(status.healthy + status.unknown);
        status
    }

    /// Returns a member's status for users, and the reason if it is not healthy. In addition to the words of
    /// [`Membership::status`] there is `blocked`.
    #[must_use]
    pub fn member_status(&self, vm: &Vm, member: &Membership) -> (&'static str, String) {
        let awaits_address =
            member.stays() && member.health == Health::Healthy && !self.can_serve(vm, member);
        match self.blockage(vm, member) {
            Some(reason) => ("blocked", reason),
            None if awaits_address => {
                ("starting", network::port_obstacle(self, vm).unwrap_or_default())
            }
            None => (member.status(), member.problem.clone()),
        }
    }

    /// Returns why a running member still cannot be checked or reached after its grace time. It is not replaced, because
    /// its successor would be blocked too.
    fn blockage(&self, vm: &Vm, member: &Membership) -> Option<String> {
        if !member.stays() || !member.running || !member.problem.is_empty() {
            return None;
        }
        if member.health == Health::Healthy {
            let is_late = member.health_since_ms + grace_ms(self.group_of(vm)?) <= self.now_ms;
            return network::port_obstacle(self, vm).filter(|_| is_late);
        }
        member.deadline_ms.filter(|deadline| *deadline <= self.now_ms)?;
        let reason = "its node has not been able to check its health; choose another health check or NIC, or see \
                      the node's log";
        Some(reason.to_owned())
    }

    /// Whether the current template has worked, and has replaced all others.
    pub(super) fn is_rolled_out(&self, group: &VmGroup) -> bool {
        group.template.was_healthy && self.group_status(group).outdated == 0
    }

    /// Returns why a group is short, or why its rollout waits. Callers with a project role must get it through
    /// [`redact_hosts`](crate::vm::redact_hosts).
    #[must_use]
    pub fn group_problem(&self, group: &VmGroup) -> Option<String> {
        let status = self.group_status(group);
        if status.short > 0 {
            let reason =
                self.group_obstacle(group).unwrap_or_else(|| "new VMs are starting".to_owned());
            return Some(format!("{} of {} VMs missing: {reason}", status.short, group.desired));
        }
        let reason = match status.outdated {
            _ if group.on_hold => return self.group_obstacle(group),
            0 if status.unknown > 0 => {
                return Some(format!(
                    "{} of {} VMs unreachable: a VM is replaced once its host is proven to be off; `novacron vm get` \
                     names the missing proof",
                    status.unknown, group.desired
                ));
            }
            0 => {
                let count = self.hourly_minimum(group);
                return (count > 0).then(|| {
                    format!(
                        "the budget covers {count} VMs of the minimum only by the hour, so they can be deleted; raise the \
                         budget, or lower min"
                    )
                });
            }
            _ if group.paused => "the group is paused".to_owned(),
            _ => self.group_obstacle(group)?,
        };
        Some(format!("the rollout of template {} waits: {reason}", group.template.version))
    }

    /// Returns what keeps a group from getting healthy members. `None` if they only need time to start.
    #[must_use]
    pub fn group_obstacle(&self, group: &VmGroup) -> Option<String> {
        if group.on_hold {
            let message = "the cluster was recovered; check the group's VMs, then resume it";
            return Some(message.to_owned());
        }
        if let Some(refusal) = step::plan(self, group, group.desired).refusal {
            return Some(refusal.message);
        }
        let members = || self.memberships(group.id).filter(|(_, member)| member.stays());
        let unplaced = members().find_map(|(vm, _)| {
            Some(format!("VM {}: {}", vm.name, self.effective_placement_failure(vm)?))
        });
        let of_member = |it @ (vm, member): Member| {
            if let Some(reason) = self.blockage(vm, member) {
                return Some(format!("VM {}: {reason}", vm.name));
            }
            let is_down = member.health != Health::Healthy || self.failure_of(it).is_some();
            let is_late = member.deadline_ms.is_some_and(|deadline| deadline <= self.now_ms);
            if is_down && self.is_on_lost_host(vm) {
                return Some(format!("VM {}: its host is unreachable", vm.name));
            }
            let has_problem = is_late || member.health != Health::Starting;
            (is_down && has_problem).then(|| describe_member(it))
        };
        unplaced.or_else(|| members().find_map(of_member))
    }
}

/// Names a member that does not work, with the reason.
pub(super) fn describe_member((vm, member): Member) -> String {
    let problem = match member.problem.as_str() {
        _ if member.crashed => "its guest crashed",
        "" => "its guest has not started",
        problem => problem,
    };
    format!("VM {}: {problem}", vm.name)
}
