//! A simulated node: its tasks, and the state that survives a crash.

use std::{
    cell::{Cell, RefCell},
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
    rc::Rc,
    sync::Arc,
    time::Duration,
};

use domain::{
    cluster::{Cluster, ClusterCommand, ClusterInit, InitialToken, PROTOCOL_VERSION},
    envelope::Command,
    id::{Digest, NodeId},
    name::Name,
    node::{Join, NodeCommand},
    principal::Principal,
};
use newtype_uuid::{GenericUuid, TypedUuid, TypedUuidKind};
use raft_store::{
    ByteStream, Founder, Options, Store, Timing, WalOptions,
    simulation::{Caller, Disk, SimEnvironment},
};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use turmoil::net::{TcpListener, TcpStream};

use super::clients;
use crate::history::History;

const PORT: u16 = 7_000;

thread_local! {
    /// The offset of all wall clocks in this thread's simulation.
    static WALL_OFFSET_MS: Cell<i64> = const { Cell::new(0) };
    /// The total time for which the machines in this thread's simulation were suspended.
    static SUSPENDED: Cell<Duration> = const { Cell::new(Duration::ZERO) };
}

/// Sets the total time for which all machines were suspended. Their clocks advance by it, but their timers do not.
pub(super) fn set_suspended(suspended: Duration) {
    SUSPENDED.set(suspended);
}

/// Sets the offset of all wall clocks.
pub(super) fn set_wall_clocks(offset_ms: i64) {
    WALL_OFFSET_MS.set(offset_ms);
}

/// Returns the timing of a local network, with frequent snapshots.
fn timing() -> Timing {
    Timing {
        snapshot_entries: 150,
        kept_entries: 40,
        request_timeout: Duration::from_secs(5),
        ..Timing::default()
    }
}

pub(super) fn id<K: TypedUuidKind>(number: u128) -> TypedUuid<K> {
    TypedUuid::from_untyped_uuid(uuid::Uuid::from_u128(number))
}

pub(super) fn name(text: &str) -> Name {
    Name::new(text).expect("the name is valid")
}

/// Machines are numbered from 1. Their node ids differ: the cluster assigns those as they join.
pub(super) type Machine = u64;

pub(super) fn host(machine: Machine) -> String {
    format!("n{machine}")
}

fn address(machine: Machine) -> String {
    format!("{}:{PORT}", host(machine))
}

/// An action that the fault schedule requests from a node.
#[derive(Clone, Copy, Debug)]
pub(super) enum NodeAction {
    Snapshot,
    TransferLeader(NodeId),
}

/// State that all nodes share, outside the simulation.
pub(super) struct SharedContext {
    pub(super) history: Arc<History>,
    pub(super) is_over: Cell<bool>,
    pub(super) shared: clients::SharedState,
    /// The desired voters; empty for all nodes.
    pub(super) voters: RefCell<BTreeSet<NodeId>>,
    pub(super) is_forming: Cell<bool>,
    /// The node id of each machine.
    pub(super) ids: RefCell<BTreeMap<Machine, NodeId>>,
    pub(super) machine_count: u64,
    pub(super) home: PathBuf,
}

pub(super) struct Node {
    pub(super) disk: Arc<Disk>,
    /// `None` while the node is down.
    pub(super) store: RefCell<Option<Store>>,
    /// The action that the fault schedule has requested.
    pub(super) pending_action: RefCell<Option<NodeAction>>,
    /// The index and term of the last applied entry that was checked.
    pub(super) last_checked: Cell<Option<(u64, u64)>>,
}

/// Runs a node until it crashes.
pub(super) async fn run(
    machine: Machine,
    node: &Rc<Node>,
    common: Rc<SharedContext>,
) -> anyhow::Result<()> {
    let node_id = loop {
        if let Some(id) = common.ids.borrow().get(&machine) {
            break *id;
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    };
    let listener = TcpListener::bind(("0.0.0.0", PORT)).await?;
    let (connections, incoming) = mpsc::channel(1);
    tokio::task::spawn_local(accept(listener, common.clone(), connections));
    let directory = common.home.join(host(machine));
    let options = Options {
        shared_files_dir: directory.join("shared"),
        directory,
        store: id(u128::from(100 + machine)),
        cluster: id(7),
        node: node_id,
        peer_address: ([0, 0, 0, 0], PORT).into(),
        timing: timing(),
        wal: WalOptions::default(),
    };
    let world = SimEnvironment {
        since_boot: || turmoil::sim_elapsed().unwrap_or_default() + SUSPENDED.get(),
        wall_ms: || {
            let since = turmoil::since_epoch().unwrap_or_default() + SUSPENDED.get();
            let true_ms = u64::try_from(since.as_millis()).unwrap_or(u64::MAX);
            true_ms.saturating_add_signed(WALL_OFFSET_MS.get())
        },
        dial: |address| {
            Box::pin(async move {
                Ok(Box::new(TcpStream::connect(address).await?) as Box<dyn ByteStream>)
            })
        },
        incoming: Box::pin(ReceiverStream::new(incoming)),
        disk: node.disk.clone(),
    };
    let store = Store::open_simulated(options, world).await?;
    node.store.replace(Some(store.clone()));
    if node_id == Founder::NODE && common.is_forming.get() {
        create_cluster(&store, &common).await?;
    }
    tokio::task::spawn_local(run_leader_tasks(store.clone(), node.clone(), common.clone()));
    let seed = fastrand::u64(..);
    clients::start(&store, &common, seed);
    anyhow::bail!("{}", store.stopped().await)
}

/// Carries out the actions that the fault schedule requests. Also stands in for the leader's actors: advances lease
/// time (the cluster's clock) and sets the voters.
async fn run_leader_tasks(store: Store, node: Rc<Node>, common: Rc<SharedContext>) {
    loop {
        tokio::time::sleep(Duration::from_millis(300)).await;
        match node.pending_action.take() {
            Some(NodeAction::Snapshot) => drop(store.snapshot().await),
            Some(NodeAction::TransferLeader(to)) => drop(store.transfer_leader(to).await),
            None => {}
        }
        let status = store.status();
        if status.is_leader {
            let mut voters = common.voters.borrow().clone();
            if voters.is_empty() {
                voters = common.ids.borrow().values().copied().collect();
            }
            if voters != status.voters && voters.len() > 1 && !common.is_forming.get() {
                drop(store.set_voters(voters).await);
            }
            let last_tick = store.view().state.last_tick_hash;
            // After an error, the next tick follows anyway.
            let _ = store.propose_as_node(Command::Cluster(ClusterCommand::Tick(last_tick))).await;
        }
    }
}

/// Accepts connections, and identifies each peer by its address.
async fn accept(
    listener: TcpListener,
    common: Rc<SharedContext>,
    connections: mpsc::Sender<(Caller, Box<dyn ByteStream>)>,
) {
    while let Ok((wire, peer)) = listener.accept().await {
        let host = turmoil::reverse_lookup(peer.ip()).unwrap_or_default();
        let machine: Option<Machine> = host.trim_start_matches('n').parse().ok();
        let id = machine.and_then(|machine| common.ids.borrow().get(&machine).copied());
        let Some(id) = id else { continue };
        if connections.send((Caller(id), Box::new(wire))).await.is_err() {
            return;
        }
    }
}

/// Creates the cluster on the first node, and adds the others.
async fn create_cluster(store: &Store, common: &SharedContext) -> anyhow::Result<()> {
    store.create_cluster(&address(1), initial_state(common.machine_count)).await?;
    for machine in 2..=common.machine_count {
        let join = Join {
            secret_sha256: Digest::sha256(&machine.to_be_bytes()),
            name: name(&host(machine)),
            peer_address: address(machine),
            api_address: String::new(),
            store: id(u128::from(100 + machine)),
            key_sha256: Digest::sha256(&machine.to_le_bytes()),
            protocol_max: PROTOCOL_VERSION,
            far: None,
        };
        let command = Command::Node(NodeCommand::Join(Box::new(join)));
        let node: NodeId = store.propose(Principal::Joiner, None, command).await?.object.parse()?;
        common.ids.borrow_mut().insert(machine, node);
        store.add_learner(node, &address(machine)).await?;
    }
    // Now that all have joined, the leader makes them voters.
    common.is_forming.set(false);
    Ok(())
}

fn initial_state(nodes: u64) -> ClusterInit {
    let join_token = |machine: Machine| InitialToken {
        token: id(u128::from(machine)),
        secret_sha256: Digest::sha256(&machine.to_be_bytes()),
        node: None,
        expires_wall_ms: u64::MAX,
    };
    ClusterInit {
        cluster: Cluster { id: id(7), name: name("simulated") },
        protocol_version: PROTOCOL_VERSION,
        node: 1,
        node_name: name("n1"),
        peer_address: address(1),
        api_address: String::new(),
        store: id(101),
        key_sha256: Digest::ZERO,
        admin: clients::admin(),
        admin_sha256: Digest::ZERO,
        tokens: (2..=nodes).map(join_token).collect(),
    }
}
