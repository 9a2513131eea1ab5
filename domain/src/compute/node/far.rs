//! Far nodes: machines behind a line that may be slow or cut, such as a branch office or a dedicated server.
//!
//! The site relies on them for nothing, and they do not rely on the line. So a far node has no vote, and its hosts have
//! no [fencing](crate::host::Fencing) of their own. See docs/adr/0097-a-far-node-is-a-learner-without-self-fencing.md.

use std::{collections::BTreeSet, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{Node, decide::ensure_quorum_without};
use crate::{
    Draft, State, hooks,
    host::{self, Fencing, Host},
    id::NodeId,
    limit,
    name::Name,
    principal::Principal,
    project::canary_name,
    reconcile::{Effect, Recheck},
    rejected::{Reason, Rejected, Violation},
    setting::Key,
    table::Resource,
    vm::Vm,
};

/// The work that a far node's hosts take.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Far {
    /// The projects whose VMs may go there.
    pub projects: BTreeSet<Name>,
    /// Whether they hold replicas of those VMs.
    pub holds_replicas: bool,
    /// Whether the cluster's published ports are open on them.
    pub publishes_ports: bool,
}

impl Far {
    pub(crate) fn check(&self, state: &State) -> Result<(), Rejected> {
        let unknown = self.projects.iter().filter(|name| !state.projects.contains_key(*name));
        let violations = unknown.map(|name| {
            let message = format!("there is no project {name}; see `novacron project list`");
            Violation::new("far.projects", message)
        });
        Rejected::check_violations(violations.take(limit::BATCH_MAX).collect())
    }

    /// Returns why a VM must stay at the site, whatever the state of the far host.
    fn lasting_refusal(&self, state: &State, vm: &Vm, host: &Host) -> Option<String> {
        if !self.projects.contains(&vm.project) && vm.project != canary_name() {
            return Some(format!("far, and not for project {}", vm.project));
        }

        let volume_pools = state.volumes_of(vm.id).filter_map(|volume| volume.pool.as_ref());
        let pool =
            vm.spec.pool.iter().chain(volume_pools).next().filter(|_| !vm.is_pinned_to(host));
        let pool = pool.map(|pool| format!("pool {pool}"));
        pool.or_else(|| hooks::site_tie(state, vm, host)).map(|tie| format!("far from {tie}"))
    }
}

impl Vm {
    /// Whether only this host may run it. The names of pools and bridges then mean those of this host, also if it is far.
    pub(crate) fn is_pinned_to(&self, host: &Host) -> bool {
        self.spec.host.as_ref() == Some(&host.name)
    }
}

impl State {
    /// Whether a node is a member, and far.
    #[must_use]
    pub fn is_far(&self, node: NodeId) -> bool {
        self.nodes.get(&node).is_some_and(|node| node.far.is_some())
    }

    /// The work that a host takes, if it is a machine of a far node.
    #[must_use]
    pub fn far_of(&self, host: &Host) -> Option<&Far> {
        host.machine().and(self.nodes.get(&host.node)?.far.as_ref())
    }

    /// Whether a host is a machine at the site: neither far nor a provider's zone.
    #[must_use]
    pub fn is_at_site(&self, host: &Host) -> bool {
        host.machine().is_some() && !self.is_far(host.node)
    }

    /// The number of members that are not far.
    #[must_use]
    pub fn near_node_count(&self) -> usize {
        self.nodes.values().filter(|node| node.far.is_none()).count()
    }

    /// Whether a node may get a vote or keep a copy of an image: it is not far, and stays awake.
    #[must_use]
    pub fn is_dependable(&self, node: NodeId) -> bool {
        !self.is_far(node) && self.stays_awake(node)
    }

    /// Returns why a far host cannot take a VM, as a phrase for a placement summary such as "1 far from pool fast".
    #[must_use]
    pub fn far_refusal(&self, vm: &Vm, host: &Host) -> Option<String> {
        let far = self.far_of(host)?;
        let node = self.nodes.get(&host.node)?;

        let unreached = || {
            let store = hooks::stores_of(self, vm).find(|it| !node.reached_stores.contains(*it))?;
            Some(format!("far, and unable to open store {store}"))
        };
        let is_full = u64::from(node.disk_used_percent) >= self.setting(Key::DiskFullPercent);
        far.lasting_refusal(self, vm, host)
            .or_else(unreached)
            .or_else(|| is_full.then(|| "far, with a full data disk".to_owned()))
    }
}

/// Refuses a change that would tie a VM on a far host to the site.
pub(crate) fn ensure_not_tied(state: &State, old: &Vm, new: &Vm) -> Result<(), Rejected> {
    let Some(host) = state.host_of(new) else { return Ok(()) };
    let refusal =
        state.far_refusal(new, host).filter(|it| state.far_refusal(old, host).as_ref() != Some(it));
    let Some(refusal) = refusal else { return Ok(()) };

    let message = format!(
        "VM {} is on host {}, which is {refusal}; migrate it to the site first",
        new.name, host.name
    );
    Err(Rejected::new(Reason::HostUnfit, message))
}

/// Makes a node far or near, or changes the work that it takes.
pub(super) fn set(draft: &mut Draft, id: NodeId, far: Option<Far>) -> Result<(), Rejected> {
    let state = draft.state();
    let old = state.nodes.get(&id).ok_or_else(|| Rejected::not_found(Node::KIND, id))?.clone();

    if let Some(far) = &far {
        far.check(state)?;
        ensure_can_be_far(state, &old)?;
        machines(state, id).try_for_each(|host| ensure_vms_may_stay(state, far, host))?;
    } else if hooks::is_rented(state, id) {
        let message = format!("node {} runs in a rented host, and so stays far", old.name);
        return Err(Rejected::new(Reason::HostUnfit, message));
    }

    let is_far = far.is_some();
    let reached_stores = if is_far { old.reached_stores.clone() } else { BTreeSet::new() };
    draft.put(Node { far, reached_stores, ..Node::clone(&old) });
    draft.reply_object(Node::KIND, id);
    if is_far != old.far.is_some() {
        draft.add_effect(Effect::DistanceChanged(id));
    }
    Ok(())
}

/// Updates the hosts of a node that has become far or near.
pub(crate) fn distance_changed(draft: &mut Draft, id: NodeId) {
    let hosts: Vec<_> = machines(draft.state(), id).cloned().collect();

    for host in hosts {
        if draft.state().is_far(id) {
            draft.put(host.with_machine(|machine| machine.fencing = Fencing::None));
        } else if host.is_reachable() {
            // Its guard has no deadline under this lease, and gets one only with a new lease.
            host::mark_unreachable(draft, host.id);
        }
    }
    draft.recheck(Recheck::Gates);
}

fn machines(state: &State, node: NodeId) -> impl Iterator<Item = &Arc<Host>> {
    state.hosts.values().filter(move |host| host.node == node && host.machine().is_some())
}

fn ensure_can_be_far(state: &State, node: &Node) -> Result<(), Rejected> {
    if !state.stays_awake(node.id) {
        let message =
            format!("the host of node {} sleeps, or is about to; wake it first", node.name);
        return Err(Rejected::new(Reason::HostUnfit, message));
    }
    ensure_other_near_node(state, node)?;
    ensure_quorum_without(state, node)
}

/// Refuses to take the vote from the only node that can have one.
pub(super) fn ensure_other_near_node(state: &State, node: &Node) -> Result<(), Rejected> {
    if node.far.is_some() || state.near_node_count() > 1 {
        return Ok(());
    }
    let message = format!(
        "node {} is the only one that can vote; join another, or run `novacron cluster mark-near` for a far one",
        node.name
    );
    Err(Rejected::new(Reason::LastVoter, message))
}

fn ensure_vms_may_stay(state: &State, far: &Far, host: &Host) -> Result<(), Rejected> {
    let mut vms = state.instances_on(host.id).filter_map(|instance| state.vms.get(&instance.vm));
    let refused = vms
        .find_map(|vm| Some((vm, far.lasting_refusal(state, vm, host).filter(|_| !vm.deleting)?)));
    let Some((vm, refusal)) = refused else { return Ok(()) };

    let message = format!(
        "host {0} would be {refusal}, and has VM {1}/{2}; migrate that VM, or run `novacron host drain {0}`",
        host.name, vm.project, vm.name
    );
    Err(Rejected::new(Reason::HostInUse, message))
}

/// Stores a far node's report of the stores that it can open.
pub(super) fn record_stores(draft: &mut Draft, stores: BTreeSet<Name>) -> Result<(), Rejected> {
    Rejected::check_batch("stores", stores.len())?;
    let Principal::Node(id) = *draft.principal() else { return Ok(()) };

    if let Some(node) = draft.state().nodes.get(&id).filter(|node| node.far.is_some()) {
        draft.put(Node { reached_stores: stores, ..Node::clone(node) });
    }
    Ok(())
}

/// Takes a deleted project from the far nodes, so that a new one with its name stays at the site.
pub(crate) fn project_deleted(draft: &mut Draft, project: &Name) {
    let nodes: Vec<_> = draft.state().nodes.values().cloned().collect();

    for node in nodes {
        let mut node = Node::clone(&node);
        if node.far.as_mut().is_some_and(|far| far.projects.remove(project)) {
            draft.put(node);
        }
    }
}
