//! Rented hosts: machines at a provider that run NovaCron, as [far](crate::node::Far) nodes.
//!
//! The machine is an ordinary rented VM in a project of its own, so limits, budgets and bills need nothing new. One row
//! ties that VM to the node which runs in it. See docs/adr/0098-a-rented-host-is-a-rented-vm-that-joins.md.
//!
//! ```text
//!  rent ─► Installing ─► Ready ◄─► Returning ─► Deleting ─► Ended
//!              └───────── the setup has failed ────▲
//! ```

mod command;
mod line;
mod rent;
mod steps;

pub use command::{NewRentedHost, RentedHostCommand};
pub use line::{Line, LineKey, LinePeer};
pub(crate) use rent::{place_refusal, region};
pub(crate) use steps::record_join;

use std::{collections::BTreeMap, net::SocketAddrV4, sync::Arc};

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Fence, Revision, State,
    host::{Evidence, Host},
    id::{NodeId, TokenId, VmId},
    name::Name,
    node::Far,
    principal::Principal,
    rejected::{Reason, Rejected, Violation},
    table::{Resource, identify},
    variants::variants,
    vm::Vm,
};

/// A host that is rented, or was.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RentedHost {
    /// The VM that stands for its machine. Also its key.
    pub vm: VmId,
    /// The name of that VM, of the node and of the host. Only an ended one can share it.
    pub name: Name,
    /// The provider.
    pub provider: Name,
    /// The last byte of its addresses on the line.
    pub number: u8,
    /// The token with which it joins.
    pub token: TokenId,
    /// The work that its node takes at first.
    pub far: Far,
    /// The API addresses of the nodes that its user data name. They are stored, since a retry must send the same bytes.
    pub contacts: BTreeMap<NodeId, SocketAddrV4>,
    /// Its node, once that has joined.
    pub node: Option<NodeId>,
    /// The current step.
    pub step: Step,
    /// When that step began: lease time, milliseconds.
    pub since_ms: u64,
    /// Since when a ready host has had nothing that keeps it: lease time, milliseconds.
    pub empty_since_ms: Option<u64>,
    /// While the provider says that the machine is off: the fence of the host's lease when it first said so.
    pub off_under: Option<Fence>,
    /// The orphaned disks and foreign VMs that its node has found during the return.
    pub leftovers: u32,
    /// Why it is returned.
    pub cause: String,
    /// When it was requested, Unix milliseconds.
    pub rented_wall_ms: u64,
    /// When its return begins, Unix milliseconds.
    pub until_wall_ms: Option<u64>,
    /// When its machine was known to be deleted, Unix milliseconds.
    pub ended_wall_ms: Option<u64>,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// The steps in the life of a rented host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum Step {
    /// Its machine is being rented, installs NovaCron and joins.
    Installing,
    /// It takes VMs.
    Ready,
    /// It is being emptied.
    Returning,
    /// Its host and its node are removed, and its machine is being deleted.
    Deleting,
    /// Nothing of it is billed any more.
    Ended,
}

variants!(Step: as_str);

impl Resource for RentedHost {
    identify! { "rented host", |row| key: VmId = row.vm, name: row.name.as_str(), project: None }

    fn text_bytes(&self) -> usize {
        self.cause.len()
    }
}

/// The project of the rented hosts' machines.
#[must_use]
pub fn project_name() -> Name {
    Name::new("rented-hosts").expect("the literal is a name")
}

impl State {
    /// The rented host with this name, or else the last that had it.
    #[must_use]
    pub fn rented_host_named(&self, name: &Name) -> Option<&Arc<RentedHost>> {
        let named = self.rented_hosts.values().filter(|row| row.name == *name);
        named.max_by_key(|row| (row.step != Step::Ended, row.rented_wall_ms))
    }

    /// The rented host in which a node runs.
    #[must_use]
    pub fn rented_host_of(&self, node: NodeId) -> Option<&Arc<RentedHost>> {
        self.rented_hosts.values().find(|row| row.node == Some(node) && row.step < Step::Deleting)
    }

    /// The host that a rented host's node has registered.
    #[must_use]
    pub fn host_in(&self, row: &RentedHost) -> Option<&Arc<Host>> {
        let node = row.node?;
        self.hosts.values().find(|host| host.node == node && host.machine().is_some())
    }

    /// Returns a free name for the next host at a provider, such as `aws-1`.
    #[must_use]
    pub fn next_rented_host_name(&self, provider: &Name) -> Option<Name> {
        let stem: String = provider.as_str().chars().take(rent::NAME_CHARS_MAX - 4).collect();
        let stem = stem.trim_end_matches('-');

        let mut names = (1..1_000).filter_map(|number| Name::new(&format!("{stem}-{number}")).ok());
        names.find(|name| !self.is_rented_host_name_taken(name))
    }

    fn is_rented_host_name_taken(&self, name: &Name) -> bool {
        self.node_named(name).is_some()
            || self.host_named(name).is_some()
            || self.vm_named(&project_name(), name).is_some()
    }
}

/// The work of the node that joins with this token, if it runs in a rented host.
pub(crate) fn work_of_joiner(state: &State, token: TokenId) -> Option<Far> {
    let row = state.rented_hosts.values().find(|row| row.token == token)?;

    let mut far = row.far.clone();
    far.projects.retain(|project| state.projects.contains_key(project));
    Some(far)
}

/// Refuses a role in the machines' project, whose users could rent up to the provider's limit.
pub(crate) fn ensure_open_to_roles(state: &State, project: &Name) -> Result<(), Rejected> {
    let is_reserved = !state.rented_hosts.is_empty() && *project == project_name();
    let message = "has the machines of rented hosts, and so no users; choose another project";
    Rejected::check_violations(Vec::from_iter(
        is_reserved.then(|| Violation::new("project", message)),
    ))
}

/// Keeps the machine of a rented host off the cluster's own hosts.
pub(crate) fn host_refusal(state: &State, vm: &Vm, host: &Host) -> Option<String> {
    let is_refused = host.zone().is_none() && state.rented_hosts.contains_key(&vm.id);
    is_refused.then(|| "not a zone of a provider".to_owned())
}

/// Refuses an act on the VM that stands for a rented host's machine.
pub(crate) fn ensure_not_machine(state: &State, vm: &Vm) -> Result<(), Rejected> {
    let Some(RentedHost { name, .. }) = state.rented_hosts.get(&vm.id).map(|row| &**row) else {
        return Ok(());
    };
    let message =
        format!("VM {name} is the machine of a rented host; use `novacron host return {name}`");
    Err(Rejected::new(Reason::VmState, message))
}

/// Refuses to remove the node of a rented host, which could never join again. A thief's node must go all the same.
pub(crate) fn ensure_removable(state: &State, node: NodeId) -> Result<(), Rejected> {
    let Some(row) = state.rented_host_of(node) else { return Ok(()) };
    if state.host_in(row).is_none_or(|host| host.fencing_evidence() == Some(Evidence::Person)) {
        return Ok(());
    }

    let message = format!(
        "node {0} runs in a rented machine, which would stay billed, with disks that nobody can reach; run `novacron host \
         return {0}`. If it is stolen, run `novacron host confirm-dead {0}` first",
        row.name
    );
    Err(Rejected::new(Reason::HostInUse, message))
}

/// Refuses a user's change to the schedule of a host that is being returned.
pub(crate) fn ensure_not_returning(draft: &Draft, host: &Host) -> Result<(), Rejected> {
    let row = host.machine().and(draft.state().rented_host_of(host.node));
    let is_returning = row.is_some_and(|row| row.step == Step::Returning);
    if !is_returning || matches!(draft.principal(), Principal::Node(_)) {
        return Ok(());
    }

    let message =
        format!("host {0} is being returned; `novacron host keep {0}` cancels that", host.name);
    Err(Rejected::new(Reason::HostInUse, message))
}
