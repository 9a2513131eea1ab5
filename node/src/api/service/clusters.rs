//! The cluster's status, its nodes, and joining.

mod activities;
mod backups;
mod capacity;
mod maintenance;
mod theft;
mod upkeep;

use std::time::Duration;

use actors::LocalHost;
use domain::{
    State,
    cluster::PROTOCOL_VERSION,
    envelope::Command,
    host::Fencing,
    id::{Digest, NodeId, StoreId},
    node::{Join, Node, NodeCommand, NodeProblem, NodeProblemKind},
    rejected::Rejected,
};
use proto::{
    convert, v1,
    v1::{clusters_client::ClustersClient, clusters_server::Clusters},
};
use raft_store::{Status as Group, identity::Subject};
use tonic::{Request, Response, Status, metadata::MetadataMap};

use crate::api::{
    Api, Reply,
    change::not_found,
    errors, find_by_id_or_name,
    relay::{self, forward},
    visible::CallerView,
};

/// Longest address of a node, bytes: a host name and a port.
const ADDRESS_BYTES_MAX: usize = 255 + ":65535".len();

fn node<'a>(state: &'a State, text: &str) -> Option<&'a Node> {
    find_by_id_or_name(
        text,
        |id: NodeId| state.nodes.get(&id).map(|node| &**node),
        |name| state.node_named(&name).map(|node| &**node),
    )
}

fn node_id(state: &State, text: &str) -> Result<NodeId, Rejected> {
    node(state, text).map(|node| node.id).ok_or_else(|| not_found("node", text))
}

fn saturating_u32(rows: usize) -> u32 {
    u32::try_from(rows).unwrap_or(u32::MAX)
}

fn role(group: &Group, node: NodeId) -> &'static str {
    if group.leader == Some(node) {
        "leader"
    } else if group.voter_sets.iter().all(|voters| voters.contains(&node)) {
        "voter"
    } else if group.learners.contains(&node) || group.voters.contains(&node) {
        "learner"
    } else {
        "joining"
    }
}

/// Counts down to the earliest time at which the host's guard kills.
fn guarded_host(state: &State, host: &LocalHost) -> Option<v1::GuardedHost> {
    let head_start = match state.hosts.get(&host.id)?.fencing() {
        Fencing::Watchdog => guard::HEAD_START_MAX,
        Fencing::Guard | Fencing::None => Duration::ZERO,
    };

    let ends_in = host.guard_time_left()?.saturating_sub(head_start).as_millis();
    let ends_in_ms = u64::try_from(ends_in).unwrap_or(u64::MAX);
    Some(v1::GuardedHost { host: host.name.to_string(), ends_in_ms })
}

fn show_problem(state: &State, problem: &NodeProblem) -> v1::NodeProblem {
    let remedy = match problem.kind {
        NodeProblemKind::AuditReceiver => {
            "correct the receiver, or its [[audit_receiver]] on that node; it then catches up"
        }
        NodeProblemKind::Task => {
            "the node keeps trying; run `novacron doctor` on it, and read its log"
        }
        NodeProblemKind::Host(_) | NodeProblemKind::Vm(_) => {
            "remove the cause, and the node succeeds by itself; details are in its log, and in drivers/HOST/driver.log in \
             its data directory"
        }
    };

    // The node reports a VM by its id, since it may be renamed.
    let name = if let NodeProblemKind::Vm(id) = problem.kind
        && let Some(vm) = state.vms.get(&id)
    {
        format!("{}/{}", vm.project, vm.name)
    } else {
        problem.name.clone()
    };

    v1::NodeProblem {
        kind: problem.kind.as_str().to_owned(),
        name,
        message: problem.message.clone(),
        remedy: remedy.to_owned(),
    }
}

fn show_node(state: &State, group: &Group, node: &Node) -> v1::Node {
    let follower = group.followers.get(&node.id);
    let matched = follower.and_then(|follower| follower.matched).map(|at| at.index);
    let behind = |index: u64| group.last_index.unwrap_or(0).saturating_sub(index);
    v1::Node {
        id: node.id,
        name: node.name.to_string(),
        peer_address: node.peer_address.clone(),
        api_address: node.api_address.clone(),
        role: role(group, node.id).to_owned(),
        // This node is silent only if its disk has stalled.
        silent_ms: group
            .silence_ms(node.id)
            .filter(|ms| node.id != group.node || *ms > Group::FAILED_AFTER_MS),
        behind: matched.map(behind),
        disk_used_percent: u32::from(node.disk_used_percent),
        version: node.version.clone(),
        protocol_max: node.protocol_max,
        asleep: state.is_node_asleep(node.id),
        far: convert::far::far(node),
        problems: state
            .problems_of(node)
            .iter()
            .map(|problem| show_problem(state, problem))
            .collect(),
        hosts_not_taken_up: node
            .refused_hosts
            .iter()
            .map(|(host, reason)| (host.to_string(), reason.clone()))
            .collect(),
    }
}

/// Whether the request asks for a linearizable read.
fn is_linearizable(freshness: Option<&v1::Freshness>) -> bool {
    freshness.is_none_or(|freshness| *freshness == v1::Freshness::default())
}

impl Api {
    /// Returns the part that every caller may see: the cluster's identity and its nodes' addresses.
    fn cluster_summary(&self, view: &CallerView) -> v1::Cluster {
        let group = self.store.raft_status();
        let keys = self.files.authority.keys();
        let name = |id: NodeId| view.node(id).map(|node| node.name.to_string()).unwrap_or_default();
        let (id, cluster_name) = match view.cluster() {
            Some(cluster) => (cluster.id.to_string(), cluster.name.to_string()),
            None => (String::new(), String::new()),
        };
        let address = |node: &Node| v1::Node {
            id: node.id,
            name: node.name.to_string(),
            api_address: node.api_address.clone(),
            ..Default::default()
        };
        v1::Cluster {
            id,
            name: cluster_name,
            revision: view.revision(),
            chain: view.history_hash().to_string(),
            leader: group.leader.map(name).unwrap_or_default(),
            term: group.term,
            nodes: view.nodes().map(address).collect(),
            answered_by: name(group.node),
            protocol_version: view.protocol_version(),
            authorities: keys.all().map(|it| it.certificate_pem().to_owned()).collect(),
            ..Default::default()
        }
    }

    /// Fetches the cluster's status from the leader, which alone knows how far followers lag. `None` if there is no
    /// leader or it does not respond within 2 s.
    async fn fetch_leader_status(
        &self,
        state: &State,
        leader: Option<NodeId>,
        caller: &MetadataMap,
    ) -> Option<v1::Cluster> {
        const TIMEOUT: Duration = Duration::from_secs(2);
        let leader = state.nodes.get(&leader?)?;
        let node = self.peer_client(leader, caller, TIMEOUT).ok()?;
        let freshness = Some(v1::Freshness { stale: true, ..Default::default() });
        let request = Request::new(v1::GetClusterRequest { freshness });
        let remote = forward!(node, ClustersClient, get_cluster, request);
        remote.ok().map(Response::into_inner).filter(|remote| remote.from_leader)
    }

    /// Returns the names and failures of the receivers of alerts and of the audit trail.
    fn receiver_failures(&self, state: &State) -> Vec<(String, String)> {
        let receivers = self.receivers.all(state);
        let own = receivers
            .iter()
            .filter_map(|receiver| Some((receiver.name.to_string(), receiver.last_failure()?)));

        let reported = state.nodes.values().flat_map(|node| state.problems_of(node));
        let reported = reported.filter(|problem| problem.kind == NodeProblemKind::AuditReceiver);
        reported.map(|problem| (problem.name.clone(), problem.message.clone())).chain(own).collect()
    }
}

impl Clusters for Api {
    async fn get_cluster(&self, request: Request<v1::GetClusterRequest>) -> Reply<v1::Cluster> {
        let (caller, _, message) = request.into_parts();
        let view = self.view(message.freshness.as_ref()).await?;
        let summary = self.cluster_summary(&view);
        // A project's caller gets only the summary, to discover nodes.
        let Ok(state) = view.full_state() else { return Ok(Response::new(summary)) };
        let group = self.store.raft_status();
        let needs_leader = !group.is_leader && is_linearizable(message.freshness.as_ref());
        let leader_status = match needs_leader && !relay::is_forwarded(&caller) {
            true => self.fetch_leader_status(state, group.leader, &caller).await,
            false => None,
        };
        let mut nodes: Vec<_> =
            state.nodes.values().map(|node| show_node(state, &group, node)).collect();
        for node in &mut nodes {
            let reported = leader_status
                .iter()
                .flat_map(|leader_status| &leader_status.nodes)
                .find(|other| other.id == node.id);
            if let Some(reported) = reported {
                (node.silent_ms, node.behind) = (reported.silent_ms, reported.behind);
            }
        }
        let (zones, hosts): (Vec<_>, Vec<_>) =
            state.hosts.values().partition(|host| host.zone().is_some());
        let [zones_ready, hosts_ready] = [&zones, &hosts]
            .map(|all| saturating_u32(all.iter().filter(|it| it.is_reachable()).count()));
        let receiver_failures = match &leader_status {
            Some(leader_status) => leader_status.receiver_failures.clone(),
            None if group.is_leader => self.receiver_failures(state).into_iter().collect(),
            None => Default::default(),
        };
        Ok(Response::new(v1::Cluster {
            nodes,
            receiver_failures,
            losable: leader_status.as_ref().map_or_else(
                || saturating_u32(group.failure_tolerance()),
                |leader_status| leader_status.losable,
            ),
            from_leader: group.leader == Some(group.node) || leader_status.is_some(),
            hosts_ready,
            zones_ready,
            hosts_asleep: saturating_u32(
                state.hosts_not_awake().filter(|it| it.is_asleep()).count(),
            ),
            hosts: saturating_u32(hosts.len()),
            zones: saturating_u32(zones.len()),
            vms: saturating_u32(state.vms.len()),
            open_operations: saturating_u32(state.unfinished_operation_count()),
            activities: activities::list(state),
            capacity: capacity::of_cluster(state),
            guarded_hosts: self.hosts.iter().filter_map(|host| guarded_host(state, host)).collect(),
            ..summary
        }))
    }

    async fn get_version(&self, _: Request<v1::GetVersionRequest>) -> Reply<v1::Version> {
        Ok(Response::new(v1::Version {
            version: env!("CARGO_PKG_VERSION").to_owned(),
            protocol_version: PROTOCOL_VERSION,
            authority: self.files.authority.client_pem(),
            cluster_id: self.files.node.cluster.to_string(),
        }))
    }

    async fn remove_node(&self, request: Request<v1::RemoveNodeRequest>) -> Reply {
        // First, since a removed node no longer talks to its peers.
        let leaving =
            node(self.view(None).await?.full_state()?, &request.get_ref().node).map(|row| row.id);
        if let Some(leaving) = leaving {
            self.store.await_audit_copy(leaving).await;
        }

        self.change(request, |message, view, _| {
            let node = node_id(view.full_state()?, &message.node)?;
            Ok(Command::Node(NodeCommand::Remove { node }))
        })
        .await
    }

    async fn mark_node_far(&self, request: Request<v1::MarkNodeFarRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let node = node_id(view.full_state()?, &message.node)?;
            let far = convert::far::read_far(&message.far.clone().unwrap_or_default())?;
            Ok(Command::Node(NodeCommand::SetFar { node, far: Some(far) }))
        })
        .await
    }

    async fn mark_node_near(&self, request: Request<v1::MarkNodeNearRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let node = node_id(view.full_state()?, &message.node)?;
            Ok(Command::Node(NodeCommand::SetFar { node, far: None }))
        })
        .await
    }

    async fn transfer_leader(
        &self,
        request: Request<v1::TransferLeaderRequest>,
    ) -> Reply<v1::TransferLeaderResponse> {
        let message = request.into_inner();
        let view = self.view(None).await?;
        let (state, group) = (view.full_state()?, self.store.raft_status());
        let to = match message.node.as_str() {
            "" => group.voters.iter().copied().find(|node| Some(*node) != group.leader),
            text => node(state, text).map(|node| node.id),
        };
        let to = to.ok_or_else(|| errors::rejected(not_found("voter", &message.node)))?;
        self.store.transfer_leader(to).await?;
        let leader = state.nodes.get(&to).map(|node| node.name.to_string());
        Ok(Response::new(v1::TransferLeaderResponse { leader: leader.unwrap_or_default() }))
    }

    async fn join(&self, request: Request<v1::JoinRequest>) -> Reply<v1::JoinResponse> {
        let message = request.into_inner();
        let invalid = |field: &str, error: &dyn std::fmt::Display| {
            errors::rejected(convert::invalid(field, error))
        };
        let name = convert::name("name", &message.name).map_err(errors::rejected)?;
        let store: StoreId =
            convert::id("store_id", &message.store_id).map_err(errors::rejected)?;
        for (field, address) in
            [("peer_address", &message.peer_address), ("api_address", &message.api_address)]
        {
            if address.len() > ADDRESS_BYTES_MAX {
                let reason =
                    format!("has {} bytes; at most {ADDRESS_BYTES_MAX} are allowed", address.len());
                return Err(invalid(field, &reason));
            }
        }
        let key_sha256 = raft_store::identity::request_key_digest(&message.signing_request)
            .map_err(|error| invalid("signing_request", &error))?;
        let addresses = vec![message.peer_address.clone(), message.api_address.clone()];
        let far = message
            .far
            .as_ref()
            .map(convert::far::read_far)
            .transpose()
            .map_err(errors::rejected)?;
        let join = Join {
            secret_sha256: Digest::sha256(message.secret.as_bytes()),
            name,
            peer_address: message.peer_address,
            api_address: message.api_address,
            store,
            key_sha256,
            protocol_max: message.protocol_max,
            far,
        };
        let joined = self.store.join(join, &message.hosts).await?;
        let node_id: NodeId =
            joined.object.parse().map_err(|_| Status::internal("the outcome has no node id"))?;
        let subject = Subject { cluster: self.files.node.cluster, node: node_id, addresses };
        let keys = self.files.authority.keys();
        let next = Some(keys.issuing()).filter(|it| !std::sync::Arc::ptr_eq(it, &keys.current));
        let certificate = keys
            .current
            .sign(&message.signing_request, &subject)
            .map_err(|error| invalid("signing_request", &error))?;
        Ok(Response::new(v1::JoinResponse {
            node_id,
            cluster_id: self.files.node.cluster.to_string(),
            cluster_name: self.files.node.cluster_name.to_string(),
            certificate,
            authority: keys.current.certificate_pem().to_owned(),
            authority_key: keys.current.key_pem().to_owned(),
            next_authority: next.map_or("", |it| it.certificate_pem()).to_owned(),
            next_authority_key: next.map_or("", |it| it.key_pem()).to_owned(),
        }))
    }
}
