//! Cluster-wide commands: creation, protocol upgrades, and ticks. The leader proposes a tick periodically, because the
//! state machine has no timers.

use serde::{Deserialize, Serialize};

pub use crate::protocol::{PROTOCOL_OLDEST, PROTOCOL_PREVIOUS, PROTOCOL_VERSION};
use crate::{
    Draft, Feature, Revision, advice, alert, backup, backup_store, cost,
    credential::Credential,
    deleted_vm, host,
    id::{ClusterId, CredentialId, Digest, NodeId, StoreId, TokenId},
    lock,
    name::Name,
    node::Node,
    operation,
    principal::Role,
    project::Project,
    reconcile::{Effect, reconcile},
    rejected::{Reason, Rejected, Violation},
    released,
    resource::{Facts, ResourceCommand},
    scope::Scope,
    snapshot,
    table::Resource,
    territory,
    token::JoinToken,
    vm_group,
};

/// The identity of a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Cluster {
    /// The cluster's unique id.
    pub id: ClusterId,
    /// The cluster's display name.
    pub name: Name,
}

/// The first command of a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ClusterInit {
    /// The new cluster's id and name.
    pub cluster: Cluster,
    /// The initial protocol version.
    pub protocol_version: u32,
    /// The first node's Raft id.
    pub node: NodeId,
    /// The first node's name.
    pub node_name: Name,
    /// The first node's address for peers.
    pub peer_address: String,
    /// The first node's address for clients.
    pub api_address: String,
    /// The identity of its data directory.
    pub store: StoreId,
    /// SHA-256 of its public key.
    pub key_sha256: Digest,
    /// The first admin credential.
    pub admin: CredentialId,
    /// SHA-256 of its secret.
    pub admin_sha256: Digest,
    /// One join token per expected node.
    pub tokens: Vec<InitialToken>,
}

impl ClusterInit {
    /// Builds the first node's row.
    #[must_use]
    pub fn first_node(&self, wall_ms: u64) -> Node {
        Node {
            id: self.node,
            name: self.node_name.clone(),
            peer_address: self.peer_address.clone(),
            api_address: self.api_address.clone(),
            store: self.store,
            key_sha256: self.key_sha256,
            // Not this program's version: newer programs must get the same state from an older program's entry.
            protocol_max: self.protocol_version,
            disk_used_percent: 0,
            version: String::new(),
            refused_hosts: Default::default(),
            problems: Vec::new(),
            has_maintenance_program: false,
            far: None,
            reached_stores: Default::default(),
            joined_wall_ms: wall_ms,
            revision: Revision::ZERO,
        }
    }

    /// Builds the first admin credential.
    #[must_use]
    pub fn admin_credential(&self, name: Name) -> Credential {
        Credential {
            id: self.admin,
            name,
            role: Role::Admin,
            scope: Scope::Cluster,
            secret_sha256: self.admin_sha256,
            expires_wall_ms: 0,
            revoked: false,
            login: None,
            emergency: None,
            node: None,
            only: None,
            revision: Revision::ZERO,
            invited_until_wall_ms: 0,
        }
    }

    /// Builds the join tokens of the expected nodes.
    pub fn join_tokens(&self) -> impl Iterator<Item = JoinToken> {
        self.tokens.iter().map(|initial| JoinToken {
            id: initial.token,
            secret_sha256: initial.secret_sha256,
            node: initial.node.clone(),
            expires_wall_ms: initial.expires_wall_ms,
            used_by: None,
            revision: Revision::ZERO,
        })
    }
}

/// A join token that is created with the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct InitialToken {
    /// The token's id.
    pub token: TokenId,
    /// SHA-256 of its secret.
    pub secret_sha256: Digest,
    /// The only node name that may use it. `None`: any name.
    pub node: Option<Name>,
    /// Expiry: wall time, Unix milliseconds.
    pub expires_wall_ms: u64,
}

/// A command for the cluster as a whole.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum ClusterCommand {
    /// Creates the cluster.
    #[serde(rename = "Found")]
    Create(Box<ClusterInit>),
    /// Advances time, so that leases and deadlines of operations expire. Carries the leader's hash of the history up to
    /// the previous tick, so that a node can detect that it has diverged.
    Tick(HistoryHash),
    /// Enables a newer protocol from the next entry on. A program that does not support it stops at this entry.
    Raise {
        /// The new protocol version.
        to: u32,
    },
}

/// A log index and the history's hash at that index.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HistoryHash {
    /// The log index.
    pub index: u64,
    /// The chained hash of all events up to it.
    pub chain: Digest,
}

impl ResourceCommand for ClusterCommand {
    fn facts(&self) -> Facts {
        match self {
            ClusterCommand::Create(_) => Facts::INIT,
            ClusterCommand::Tick(_) | ClusterCommand::Raise { .. } => Facts::NODE,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        match self {
            ClusterCommand::Create(init) => create(draft, *init),
            ClusterCommand::Tick(_) => {
                draft.record_history_hash();
                draft.add_effect(Effect::Tick);
                Ok(())
            }
            ClusterCommand::Raise { to } => raise_protocol(draft, to),
        }
    }
}

/// Handles a tick. Each kind of expiry runs with all its effects before the next. Workers, alerts and pending events
/// come last, so they see the result.
pub(crate) fn tick(draft: &mut Draft) {
    for expire in [
        host::expire,
        host::finish_drains,
        host::expire_power_changes,
        operation::expire,
        lock::expire,
        snapshot::expire,
        deleted_vm::expire,
        deleted_vm::reclaim_space,
        crate::image::delete_retired,
        backup::check_tests,
        backup_store::continue_deletions,
        vm_group::tick,
        advice::tick,
        crate::standby::tick,
        crate::cloud_migration::tick,
        crate::authority::advance,
        crate::shutdown::tick,
        crate::recovery::tick,
    ] {
        expire(draft);
        reconcile(draft);
    }
    operation::scale_down(draft);
    cost::tick(draft);
    alert::evaluate(draft);
    host::emit_pending_events(draft);
}

fn raise_protocol(draft: &mut Draft, to: u32) -> Result<(), Rejected> {
    let current = draft.state().protocol_version;
    let common = draft.state().newest_common_protocol();
    if to <= current || to > common {
        let message = format!(
            "protocol {current} is in force, and the newest that all nodes support is {common}"
        );
        return Rejected::check_violations(vec![Violation::new("to", message)]);
    }

    draft.raise_protocol(to);
    released::convert_rows(draft, current);
    Ok(())
}

fn create(draft: &mut Draft, init: ClusterInit) -> Result<(), Rejected> {
    if let Some(cluster) = &draft.state().cluster {
        let message = format!("this node already belongs to cluster {}", cluster.name);
        return Err(Rejected::new(Reason::ClusterExists, message));
    }
    let wall_ms = draft.wall_ms();
    draft.init_cluster(init.cluster.clone(), init.protocol_version);
    let nat_spans_hosts = draft.state().has(Feature::Networks);
    draft.put(Project { nat_spans_hosts, ..Project::new(Name::default_project(), false) });
    draft.put(init.first_node(wall_ms));
    draft.put(init.admin_credential(admin_name()));
    init.join_tokens().for_each(|token| draft.put(token));
    let rules = alert::Rule::defaults(init.protocol_version);
    rules.for_each(|rule| draft.put(rule));
    if draft.state().has(Feature::PlaceRules) {
        territory::add_first(draft);
    }
    draft.reply_object(Node::KIND, init.node);
    Ok(())
}

fn admin_name() -> Name {
    Name::new("admin").expect("the literal is a name")
}
