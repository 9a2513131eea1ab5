//! The state of the cluster: what every node holds in memory and agrees on.

mod record;
mod single_member;

pub(crate) use record::is_zero;
pub use record::{Loader, Meta, Record, RecordError, Records};
pub use single_member::Anew;

use std::sync::Arc;

use imbl::{OrdMap, OrdSet};

use crate::{
    Revision,
    alert::{Alert, AlertKey, Rule, Silence, Trend, Voters},
    canary::Canary,
    cluster::{Cluster, Mark},
    credential::Credential,
    data_key::DataKey,
    event::Ring,
    host::{Capacity, Host, Lease},
    id::{Digest, HostId, ImageId, InstanceId, NodeId, OperationId, ProviderId, VmId, VolumeId},
    image::Image,
    instance::Instance,
    issuer::Issuer,
    lock::{Lock, LockKey},
    member::Member,
    migration_policy::MigrationPolicy,
    name::Name,
    node::{Condition, Node},
    operation::{Class, Grown, Operation, Queue},
    pool,
    project::{Project, Usage},
    protocol::PROTOCOL_OLDEST,
    provider::{Currency, Provider},
    region::Region,
    rental::Spend,
    request::Requests,
    session::Session,
    setting::Setting,
    snapshot::{Snapshot, SnapshotKey},
    table::Table,
    token::JoinToken,
    vm::{LabelIndex, Layer, Mac, Vm},
    volume::{FileWork, Volume},
};

/// The whole cluster. Persistent maps make a clone cost about a microsecond.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct State {
    /// Raised by a recovery that gives up on a majority.
    pub epoch: u16,
    /// The newest log entry in it.
    pub index: u64,
    /// Lease time, milliseconds.
    pub now_ms: u64,
    /// The hash of all entries so far, each with its effect.
    pub chain: Digest,
    /// The chain as it was at the last tick.
    pub mark: Mark,
    /// The protocol version that is in force.
    pub protocol_version: u32,
    /// The entry since which it is.
    pub protocol_since: u64,
    /// Who the cluster is, once it is founded.
    pub cluster: Option<Cluster>,

    /// Projects by name.
    pub projects: Table<Project>,
    /// VMs.
    pub vms: Table<Vm>,
    /// Instances.
    pub instances: Table<Instance>,
    /// Hosts.
    pub hosts: Table<Host>,
    /// Images.
    pub images: Table<Image>,
    /// Operations.
    pub operations: Table<Operation>,
    /// Locks that are held.
    pub locks: Table<Lock>,
    /// Settings that somebody set.
    pub settings: Table<Setting>,
    /// Migration policies.
    pub migration_policies: Table<MigrationPolicy>,
    /// Rules that say what must not be so.
    pub alert_rules: Table<Rule>,
    /// What they found.
    pub alerts: Table<Alert>,
    /// What people are not told of.
    pub silences: Table<Silence>,
    /// Members.
    pub nodes: Table<Node>,
    /// Join tokens.
    pub tokens: Table<JoinToken>,
    /// Credentials.
    pub credentials: Table<Credential>,
    /// Credentials as browsers use them.
    pub sessions: Table<Session>,
    /// Who lets people sign in.
    pub issuers: Table<Issuer>,
    /// Who has which role once they have signed in.
    pub members: Table<Member>,
    /// What secrets are sealed with.
    pub data_keys: Table<DataKey>,
    /// Accounts at clouds.
    pub providers: Table<Provider>,
    /// What can be rented there.
    pub regions: Table<Region>,
    /// Disks that live on by themselves.
    pub volumes: Table<Volume>,
    /// Moments of VMs' disks.
    pub snapshots: Table<Snapshot>,
    /// The currency that was chosen.
    pub currencies: Table<Currency>,

    /// Leases of hosts; see [`crate::host::Lease`] for why they are no rows.
    pub leases: OrdMap<HostId, Lease>,
    /// Workers that have grown. They are no rows either: they come and go with every wave.
    pub grown: OrdMap<Class, Grown>,
    /// What nodes said of themselves last.
    pub conditions: OrdMap<NodeId, Condition>,
    /// What is known of hosts by their canaries.
    pub canaries: OrdMap<HostId, Canary>,
    /// What the leader said of the voters last.
    pub voters: Option<Voters>,
    /// When rules are looked at again, lease time, milliseconds.
    pub alerts_look_ms: u64,
    /// What rules remember that look whether something rises.
    pub trends: OrdMap<AlertKey, Trend>,
    /// VMs that look otherwise, since their host was lost or is heard of again, and that watchers were not told yet.
    pub untold: OrdSet<VmId>,
    /// Requests that are remembered.
    pub requests: Requests,
    /// The newest events.
    pub events: Ring,

    // Secondary indexes; each is kept by its noun's `reindex`.
    pub(crate) vm_names: OrdMap<(Name, Name), VmId>,
    pub(crate) vms_by_image: OrdSet<(ImageId, VmId)>,
    pub(crate) unplaced: OrdSet<VmId>,
    pub(crate) vm_labels: LabelIndex,
    /// Deleted VMs whose disks are still in a pool.
    pub(crate) deleting_in_pools: OrdSet<VmId>,
    /// The hardware addresses that were given out.
    pub(crate) macs: OrdSet<(Mac, VmId)>,
    /// VMs that are still to be made from another VM's snapshot, by that.
    pub(crate) clones: OrdSet<(VmId, Layer, VmId)>,
    pub(crate) volume_names: OrdMap<(Name, Name), VolumeId>,
    pub(crate) volumes_by_vm: OrdSet<(VmId, VolumeId)>,
    /// What is booked in pools.
    pub(crate) pooled: pool::Booked,
    pub(crate) file_work: FileWork,
    /// The number of snapshots in each project that has any.
    pub(crate) snapshot_counts: OrdMap<Name, usize>,
    pub(crate) snapshots_by_end: OrdSet<(u64, SnapshotKey)>,
    pub(crate) instances_by_vm: OrdMap<VmId, InstanceId>,
    pub(crate) spares_by_vm: OrdMap<VmId, InstanceId>,
    pub(crate) instances_by_host: OrdSet<(HostId, InstanceId)>,
    pub(crate) used: OrdMap<HostId, Capacity>,
    pub(crate) movable: OrdMap<HostId, Capacity>,
    pub(crate) host_names: OrdMap<Name, HostId>,
    pub(crate) image_names: OrdMap<(Option<Name>, Name), ImageId>,
    pub(crate) provider_names: OrdMap<Name, ProviderId>,
    /// What is rented from providers for projects.
    pub(crate) rented: OrdMap<(ProviderId, Name), Spend>,
    pub(crate) operations_open: OrdSet<(u64, OperationId)>,
    pub(crate) operations_ended: OrdSet<(Revision, OperationId)>,
    /// By the VMs that they are of.
    pub(crate) operations_stuck: OrdSet<(Option<VmId>, OperationId)>,
    pub(crate) locks_by_end: OrdSet<(u64, LockKey)>,
    pub(crate) operations_by_parent: OrdSet<(OperationId, OperationId)>,
    /// Who waits for a worker, and who has one.
    pub(crate) queues: OrdMap<Class, Queue>,
    pub(crate) operations_by_host: OrdSet<(HostId, OperationId)>,
    /// What projects use.
    pub(crate) usage: OrdMap<Name, Usage>,
}

impl Default for State {
    fn default() -> State {
        State {
            epoch: 1,
            index: 0,
            now_ms: 0,
            chain: Digest::ZERO,
            mark: Mark { index: 0, chain: Digest::ZERO },
            protocol_version: PROTOCOL_OLDEST,
            protocol_since: 0,
            cluster: None,
            projects: Table::new(),
            vms: Table::new(),
            instances: Table::new(),
            hosts: Table::new(),
            images: Table::new(),
            operations: Table::new(),
            locks: Table::new(),
            settings: Table::new(),
            migration_policies: Table::new(),
            alert_rules: Table::new(),
            alerts: Table::new(),
            silences: Table::new(),
            nodes: Table::new(),
            tokens: Table::new(),
            credentials: Table::new(),
            sessions: Table::new(),
            issuers: Table::new(),
            members: Table::new(),
            data_keys: Table::new(),
            providers: Table::new(),
            regions: Table::new(),
            volumes: Table::new(),
            snapshots: Table::new(),
            currencies: Table::new(),
            leases: OrdMap::new(),
            grown: OrdMap::new(),
            conditions: OrdMap::new(),
            canaries: OrdMap::new(),
            voters: None,
            alerts_look_ms: 0,
            trends: OrdMap::new(),
            untold: OrdSet::new(),
            requests: Requests::default(),
            events: Ring::default(),
            vm_names: OrdMap::new(),
            vms_by_image: OrdSet::new(),
            unplaced: OrdSet::new(),
            vm_labels: LabelIndex::default(),
            deleting_in_pools: OrdSet::new(),
            macs: OrdSet::new(),
            clones: OrdSet::new(),
            volume_names: OrdMap::new(),
            volumes_by_vm: OrdSet::new(),
            pooled: OrdMap::new(),
            file_work: FileWork::default(),
            snapshot_counts: OrdMap::new(),
            snapshots_by_end: OrdSet::new(),
            instances_by_vm: OrdMap::new(),
            spares_by_vm: OrdMap::new(),
            instances_by_host: OrdSet::new(),
            used: OrdMap::new(),
            movable: OrdMap::new(),
            host_names: OrdMap::new(),
            image_names: OrdMap::new(),
            provider_names: OrdMap::new(),
            rented: OrdMap::new(),
            operations_open: OrdSet::new(),
            operations_ended: OrdSet::new(),
            operations_stuck: OrdSet::new(),
            locks_by_end: OrdSet::new(),
            operations_by_parent: OrdSet::new(),
            queues: OrdMap::new(),
            operations_by_host: OrdSet::new(),
            usage: OrdMap::new(),
        }
    }
}

impl State {
    /// The newest entry in it, as a revision.
    #[must_use]
    pub fn revision(&self) -> Revision {
        Revision::new(self.epoch, self.index)
    }

    /// What is no row. The state is taken apart as a whole, so that whatever comes to it has its place in snapshots and
    /// backups.
    #[must_use]
    pub fn meta(&self) -> Meta {
        #[rustfmt::skip]
        let State {
            epoch, index, now_ms, chain, mark, protocol_version, protocol_since, cluster, leases,
            grown, conditions, canaries, voters, alerts_look_ms, trends, untold, requests, events,
            // Tables: every noun's rows are records of their own.
            projects: _, vms: _, instances: _, hosts: _, images: _, operations: _, locks: _,
            settings: _, migration_policies: _, alert_rules: _, alerts: _, silences: _, nodes: _,
tokens: _, credentials: _, data_keys: _, providers: _, regions: _, volumes: _, snapshots: _, sessions: _, currencies: _, issuers: _, members: _,
            // Indexes: they are made again from the rows.
            vm_names: _, vms_by_image: _, unplaced: _, vm_labels: _, deleting_in_pools: _, macs: _, clones: _,
            volume_names: _, volumes_by_vm: _, pooled: _, file_work: _, snapshot_counts: _, snapshots_by_end: _, instances_by_vm: _,
            spares_by_vm: _, instances_by_host: _, used: _, movable: _, host_names: _,
            image_names: _, provider_names: _, rented: _, operations_open: _, operations_ended: _, operations_stuck: _,
            locks_by_end: _, operations_by_parent: _, queues: _, operations_by_host: _,
            usage: _,
        } = self;
        Meta {
            epoch: *epoch,
            index: *index,
            now_ms: *now_ms,
            chain: *chain,
            mark: *mark,
            protocol_version: *protocol_version,
            protocol_since: *protocol_since,
            cluster: cluster.clone(),
            leases: leases.iter().map(|(host, lease)| (*host, *lease)).collect(),
            grown: grown.iter().map(|(class, grown)| (*class, *grown)).collect(),
            conditions: conditions.iter().map(|(node, it)| (*node, *it)).collect(),
            canaries: canaries.iter().map(|(host, it)| (*host, it.clone())).collect(),
            voters: voters.clone(),
            alerts_look_ms: *alerts_look_ms,
            trends: trends.iter().map(|(key, trend)| (key.clone(), trend.clone())).collect(),
            untold: untold.iter().copied().collect(),
            requests_floor: requests.floor(),
            events_floor: events.floor(),
        }
    }

    /// The VMs of one project, by name.
    pub fn vms_in(&self, project: &Name) -> impl Iterator<Item = &Arc<Vm>> {
        self.vms_from(project, None)
    }

    /// Those of them whose names are `first` or come after it; all without one.
    pub fn vms_from(&self, project: &Name, first: Option<Name>) -> impl Iterator<Item = &Arc<Vm>> {
        let from = (project.clone(), first.unwrap_or_else(Name::first));
        self.vm_names
            .range(from..)
            .take_while(move |((of, _), _)| of == project)
            .filter_map(|(_, id)| self.vms.get(id))
    }

    /// The VMs that no host has, oldest id first.
    pub fn unplaced(&self) -> impl Iterator<Item = &Arc<Vm>> {
        self.unplaced.iter().filter_map(|id| self.vms.get(id))
    }

    /// How many operations are unfinished.
    #[must_use]
    pub fn open_operations(&self) -> usize {
        self.operations_open.len()
    }

    /// How many operations need a person.
    #[must_use]
    pub fn stuck_operations(&self) -> usize {
        self.operations_stuck.len()
    }

    /// Moves on to an entry that changes nothing here: a new leader's blank, a membership change.
    #[must_use]
    pub fn skip(&self, index: u64) -> State {
        debug_assert!(index > self.index || self.index == 0, "{index} after {}", self.index);
        State { index, ..self.clone() }
    }
}
