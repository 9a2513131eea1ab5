//! The list of all resources and the list of their commands. Tables, events, snapshots and backups follow from them.

mod facts;

pub(crate) use facts::Facts;

use serde::{Deserialize, Serialize};

use super::thread_safe::thread_safe;
use crate::{
    Draft, Revision, State, advice, alert, audit, authority, backup, backup_policy, backup_store,
    canary, cloud_migration, cluster, conditional, cost, credential, data_key, deleted_vm, host,
    image, instance, issuer, location, lock, maintenance, member, migration_policy,
    name::Name,
    network, node, operation, orphan, pool,
    principal::Access,
    project, provider, receiver, recovery, region,
    rejected::Rejected,
    remote, rented_host, replica, restore, schedule,
    scope::CommandScope,
    session, setting, shutdown, snapshot, standby,
    table::{AnyRow, Resource, Row, Table},
    territory, token, vm, vm_group, volume,
};

/// A resource that is in the list. Only these can be written, so none is missing from events, snapshots and backups, or
/// is overlooked when its project is deleted.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not in the list of resources",
    label = "add it to `resources!` in domain/src/engine/resource.rs"
)]
pub trait Registered: Resource {
    /// Returns the resource's table.
    fn table(tables: &Tables) -> &Table<Self>;
    /// Returns the table for writing. The caller must update the indexes.
    fn table_mut(tables: &mut Tables) -> &mut Table<Self>;
    /// Records the entry that changed the row last.
    fn set_revision(&mut self, revision: Revision);
    /// Wraps a row in its variant of [`Change`].
    fn change(row: Row<Self>) -> Change;
    /// Wraps a key in its variant of [`RowKey`].
    fn row_key(key: Self::Key) -> RowKey;
}

/// The commands of one resource. Its command enum implements this.
pub(crate) trait ResourceCommand {
    /// Returns the access that the command needs, and whether it adds data.
    fn facts(&self) -> Facts;
    /// Returns the command's target, for authors who have a role in one project only. They may not touch the cluster.
    fn scope(&self, _: &State) -> CommandScope {
        CommandScope::Cluster
    }
    /// Changes the draft, or refuses.
    fn decide(self, draft: &mut Draft) -> Result<(), Rejected>;
}

macro_rules! resources {
    ($($table:ident: $variant:ident($row:ty) = $position:literal,)+) => {
        /// The table of every resource. [`State`] derefs to it.
        #[derive(Clone, Debug, Default, PartialEq, Eq)]
        #[allow(missing_docs, reason = "the rows' types are documented")]
        pub struct Tables { $(pub $table: Table<$row>,)+ }

        /// A changed row of any resource.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
        #[allow(missing_docs, reason = "the rows' types are documented")]
        pub enum Change { $($variant(Row<$row>),)+ }

        thread_safe!(Change, $(Change::$variant(row) => row,)+);

        /// Names one row of the state.
        #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        #[allow(missing_docs, reason = "the rows' types are documented")]
        #[repr(u8)]
        pub enum RowKey { $($variant(<$row as Resource>::Key) = $position,)+ }

        /// The [`Resource::KIND`] of every resource.
        pub const KINDS: &[&str] = &[$(<$row as Resource>::KIND,)+];

        $(impl Registered for $row {
            fn table(tables: &Tables) -> &Table<$row> {
                &tables.$table
            }
            fn table_mut(tables: &mut Tables) -> &mut Table<$row> {
                &mut tables.$table
            }
            fn set_revision(&mut self, revision: Revision) {
                self.revision = revision;
            }
            fn change(row: Row<$row>) -> Change {
                Change::$variant(row)
            }
            fn row_key(key: <$row as Resource>::Key) -> RowKey {
                RowKey::$variant(key)
            }
        })+

        impl Change {
            pub(crate) fn row(&self) -> &dyn AnyRow {
                match self { $(Change::$variant(row) => row,)+ }
            }
        }

        impl State {
            /// Every row.
            pub fn rows(&self) -> impl Iterator<Item = Change> + Send + '_ {
                type Rows<'a> = Box<dyn Iterator<Item = Change> + Send + 'a>;
                let tables: Vec<Rows<'_>> = vec![$(Box::new(rows_of::<$row>(self)),)+];
                tables.into_iter().flatten()
            }

            /// The kind of a row, and its revision if it exists.
            pub(crate) fn kind_and_revision(&self, key: &RowKey) -> (&'static str, Option<Revision>) {
                match key {
                    $(RowKey::$variant(key) => {
                        (<$row as Resource>::KIND, self.$table.get(key).map(|row| row.revision))
                    })+
                }
            }

            /// Whether the change writes a row that this state has already, apart from its revision.
            #[must_use]
            pub fn has_row(&self, change: &Change) -> bool {
                match change {
                    $(Change::$variant(Row::Put(new)) => self.$table.get(&new.key()).is_some_and(|old| {
                        let mut new = <$row>::clone(new);
                        new.set_revision(old.revision);
                        new == **old
                    }),)+
                    _ => false,
                }
            }

            /// Why `project` cannot be deleted, if it still has rows.
            pub(crate) fn first_deletion_blocker(&self, project: &Name) -> Option<String> {
                None$(.or_else(|| deletion_blocker::<$row>(self, project)))+
            }
        }
    };
}

macro_rules! commands {
    ($($variant:ident($command:ty)  writes [$($row:ty),*],)+) => {
        /// A request to change the state, with a variant for each resource. Nothing else changes the state.
        ///
        /// A node stops at a command that it does not know, and never skips it. So during an upgrade, no node proposes a
        /// variant or field that the previous release lacks.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(deny_unknown_fields)]
        #[allow(missing_docs, reason = "the commands' types are documented")]
        pub enum Command { $($variant($command),)+ }

        thread_safe!(Command, $(Command::$variant(command) => command,)+);

        impl Command {
            pub(crate) fn facts(&self) -> Facts {
                match self { $(Command::$variant(command) => command.facts(),)+ }
            }

            pub(crate) fn scope(&self, state: &State) -> CommandScope {
                match self { $(Command::$variant(command) => command.scope(state),)+ }
            }

            /// Calls the command's handler, which may write only the listed rows.
            pub(crate) fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
                match self {
                    $(Command::$variant(command) => {
                        const WRITES: &[&str] = &[$(<$row as Resource>::KIND),*];
                        draft.run_handler(WRITES, |draft| command.decide(draft))
                    })+
                }
            }
        }
    };
}

// In the order of snapshots and backups. The number is the row's position among the changes of an event; a new resource
// takes the next one.
resources! {
    projects: Project(project::Project) = 0,
    nodes: Node(node::Node) = 12,
    tokens: Token(token::JoinToken) = 13,
    credentials: Credential(credential::Credential) = 14,
    sessions: Session(session::Session) = 20,
    issuers: Issuer(issuer::Issuer) = 22,
    members: Member(member::Member) = 23,
    settings: Setting(setting::Setting) = 7,
    migration_policies: MigrationPolicy(migration_policy::MigrationPolicy) = 8,
    alert_rules: AlertRule(alert::Rule) = 9,
    alerts: Alert(alert::Alert) = 10,
    silences: Silence(alert::Silence) = 11,
    images: Image(image::Image) = 4,
    data_keys: DataKey(data_key::DataKey) = 17,
    providers: Provider(provider::Provider) = 15,
    regions: Region(region::Region) = 16,
    currencies: Currency(provider::Currency) = 21,
    hosts: Host(host::Host) = 3,
    vms: Vm(vm::Vm) = 1,
    instances: Instance(instance::Instance) = 2,
    volumes: Volume(volume::Volume) = 18,
    snapshots: Snapshot(snapshot::Snapshot) = 19,
    operations: Operation(operation::Operation) = 5,
    locks: Lock(lock::Lock) = 6,
    charges: Charge(cost::Charge) = 24,
    bills: Bill(cost::Bill) = 25,
    host_prices: HostPrice(cost::HostPrice) = 26,
    power_prices: PowerPrice(cost::PowerPrice) = 27,
    territories: Territory(territory::Territory) = 28,
    locations: Location(location::Location) = 29,
    backup_stores: BackupStore(backup_store::BackupStore) = 30,
    backup_policies: BackupPolicy(backup_policy::BackupPolicy) = 31,
    backups: Backup(backup::Backup) = 32,
    deleted_vms: DeletedVm(deleted_vm::DeletedVm) = 33,
    networks: Network(network::Network) = 34,
    host_links: HostLink(network::HostLink) = 35,
    firewalls: Firewall(network::Firewall) = 36,
    address_pools: AddressPool(network::AddressPool) = 37,
    addresses: Address(network::Address) = 38,
    vm_groups: VmGroup(vm_group::VmGroup) = 39,
    replicas: Replica(replica::Replica) = 40,
    advice: Advice(advice::Advice) = 41,
    advice_plans: AdvicePlan(advice::AdvicePlan) = 42,
    needs: VmNeeds(advice::VmNeeds) = 43,
    cpu_use: CpuUse(advice::CpuUse) = 44,
    savings: Saving(advice::Saving) = 45,
    commitments: Commitment(advice::Commitment) = 46,
    standbys: Standby(standby::Standby) = 47,
    cloud_migrations: CloudMigration(cloud_migration::CloudMigration) = 48,
    takeovers: Takeover(remote::Takeover) = 49,
    rotations: Rotation(authority::Rotation) = 50,
    maintenances: Maintenance(maintenance::Maintenance) = 51,
    shutdowns: Shutdown(shutdown::Shutdown) = 52,
    rented_hosts: RentedHost(rented_host::RentedHost) = 53,
    recoveries: Recovery(recovery::Recovery) = 54,
    receivers: Receiver(receiver::Receiver) = 55,
    pool_definitions: PoolDefinition(pool::PoolDefinition) = 56,
}

// A handler changes other rows through an `Effect`.
commands! {
    // Creating the cluster writes the first rows.
    Cluster(cluster::ClusterCommand) writes [
        project::Project, node::Node, credential::Credential, token::JoinToken, alert::Rule, territory::Territory
    ],
    Node(node::NodeCommand) writes [node::Node],
    Token(token::TokenCommand) writes [token::JoinToken],
    Credential(credential::CredentialCommand) writes [credential::Credential],
    Session(session::SessionCommand) writes [session::Session],
    Issuer(issuer::IssuerCommand) writes [issuer::Issuer],
    Member(member::MemberCommand) writes [member::Member],
    Setting(setting::SettingCommand) writes [setting::Setting],
    MigrationPolicy(migration_policy::MigrationPolicyCommand) writes [migration_policy::MigrationPolicy],
    Project(project::ProjectCommand) writes [project::Project],
    DataKey(data_key::DataKeyCommand) writes [data_key::DataKey],
    Provider(provider::ProviderCommand) writes [provider::Provider, region::Region, provider::Currency],
    Host(host::HostCommand) writes [host::Host],
    Image(image::ImageCommand) writes [image::Image],
    // A rebuild keeps the old disks in a snapshot. A NIC can need a new prefix at once, or `nat` itself. An
    // empty root disk needs its image. A move to another project takes the volumes along.
    Vm(vm::VmCommand) writes [vm::Vm, snapshot::Snapshot, network::Network, image::Image, volume::Volume],
    Volume(volume::VolumeCommand) writes [volume::Volume],
    Snapshot(snapshot::SnapshotCommand) writes [snapshot::Snapshot, volume::Volume],
    Instance(instance::InstanceCommand) writes [instance::Instance],
    Operation(operation::OperationCommand) writes [operation::Operation],
    Lock(lock::LockCommand) writes [lock::Lock],
    Alert(alert::AlertCommand) writes [alert::Rule, alert::Alert, alert::Silence],
    Canary(canary::CanaryCommand) writes [],
    Cost(cost::CostCommand) writes [cost::HostPrice, cost::PowerPrice, cost::Bill],
    Territory(territory::TerritoryCommand) writes [territory::Territory],
    Location(location::LocationCommand) writes [location::Location],
    BackupStore(backup_store::StoreCommand) writes [backup_store::BackupStore],
    BackupPolicy(backup_policy::BackupPolicyCommand) writes [backup_policy::BackupPolicy],
    // A backup owns its snapshot. One of another cluster puts its store on hold.
    Backup(backup::BackupCommand) writes [backup::Backup, snapshot::Snapshot, backup_store::BackupStore],
    // A restore has no rows of its own. It creates the rows in the backup, and admission can refuse each.
    Restore(restore::RestoreCommand) writes [
        vm::Vm, volume::Volume, image::Image, snapshot::Snapshot, backup::Backup, network::Network
    ],
    // An undelete admits each row that the deleted VM has kept.
    DeletedVm(deleted_vm::DeletedVmCommand) writes [
        deleted_vm::DeletedVm, vm::Vm, volume::Volume, snapshot::Snapshot, network::Network,
        network::Address, image::Image
    ],
    // A conversion gives addresses to VMs, and can be refused for each.
    Network(network::NetworkCommand) writes [network::Network, vm::Vm, project::Project],
    // A claim belongs to the guest that made it.
    Link(network::LinkCommand) writes [network::HostLink, instance::Instance],
    Firewall(network::FirewallCommand) writes [network::Firewall],
    AddressPool(network::AddressPoolCommand) writes [network::AddressPool],
    Address(network::AddressCommand) writes [network::Address],
    // A step creates members until admission refuses one.
    VmGroup(vm_group::VmGroupCommand) writes [vm_group::VmGroup, vm::Vm, network::Network],
    VmSchedule(schedule::VmScheduleCommand) writes [vm::Vm],
    // A rescue ends in a snapshot.
    Replica(replica::ReplicaCommand) writes [replica::Replica, snapshot::Snapshot],
    Advice(advice::AdviceCommand) writes [
        advice::Advice, advice::AdvicePlan, advice::VmNeeds, advice::CpuUse, advice::Saving
    ],
    Commitment(advice::CommitmentCommand) writes [advice::Commitment],
    // As in a restore, admission can refuse each row that arrives.
    Remote(remote::RemoteCommand) writes [
        vm::Vm, volume::Volume, image::Image, snapshot::Snapshot, network::Network
    ],
    // A failover activates all copies in one entry, and a rehearsal gives them private networks.
    Standby(standby::StandbyCommand) writes [
        standby::Standby, vm::Vm, volume::Volume, snapshot::Snapshot, network::Network
    ],
    CloudMigration(cloud_migration::CloudCommand) writes [cloud_migration::CloudMigration, vm::Vm],
    Conditional(conditional::Conditional) writes [],
    Audit(audit::AuditCommand) writes [],
    Rotation(authority::RotationCommand) writes [authority::Rotation, operation::Operation, data_key::DataKey],
    Maintenance(maintenance::MaintenanceCommand) writes [
        maintenance::Maintenance, operation::Operation, node::Node
    ],
    Shutdown(shutdown::ShutdownCommand) writes [shutdown::Shutdown, operation::Operation],
    // Disks that hosts have found change their owners, or get new ones, which admission can refuse.
    Orphan(orphan::OrphanCommand) writes [
        host::Host, vm::Vm, volume::Volume, snapshot::Snapshot, image::Image, network::Network,
        deleted_vm::DeletedVm
    ],
    // A rented host consists of these rows, and admission can refuse each.
    RentedHost(rented_host::RentedHostCommand) writes [
        rented_host::RentedHost, project::Project, vm::Vm, token::JoinToken, node::Node, host::Host
    ],
    // A recovery confirms hosts and providers, and rents hosts. Each can be refused.
    Recovery(recovery::RecoveryCommand) writes [
        recovery::Recovery, host::Host, provider::Provider, rented_host::RentedHost, project::Project, vm::Vm,
        token::JoinToken
    ],
    Receiver(receiver::ReceiverCommand) writes [receiver::Receiver],
    Pool(pool::PoolCommand) writes [pool::PoolDefinition],
}

fn rows_of<'a, R>(state: &'a State) -> impl Iterator<Item = Change> + Send + 'a
where
    R: Registered<Key: Send + Sync> + Send + Sync + 'a,
{
    R::table(state).values().map(|row| R::change(Row::Put(row.clone())))
}

fn deletion_blocker<R: Registered>(state: &State, project: &Name) -> Option<String> {
    if !R::BLOCKS_PROJECT_DELETION {
        return None;
    }
    let mut rows = R::rows_in(state, project);
    let first = rows.next()?;
    Some(first.deletion_refusal(project, 1 + rows.count()))
}

impl Command {
    /// The right that the author needs.
    #[must_use]
    pub fn access(&self) -> Access {
        self.facts().access
    }
}
