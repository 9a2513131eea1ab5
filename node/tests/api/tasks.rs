//! Periodic tasks: where they run, and that they delay neither leases nor placement.
//!
//! `Lab::start(nodes, hosts, 0)` runs a cluster in this process, with simulated hosts and no driver failures. The tests
//! add two tasks of their own to the nodes: `Blocker` and `Counter`.

use std::{
    sync::{
        Condvar, Mutex,
        atomic::{AtomicUsize, Ordering::SeqCst},
    },
    time::Duration,
};

use actors::{NodeContext, PeriodicTask, RunsOn, TASKS, TaskEntry};
use client::v1::{self, providers_client::ProvidersClient};
use domain::{
    envelope::Command,
    id::NodeId,
    location::{LocationCommand, Position},
    name::Name,
    patch::Patch,
    principal::Principal,
};
use eventually::{LIMIT, until};

use crate::{
    harness::{Lab, create_vm, get_vm, spec, wait_done},
    identity::secrets::create_key,
};

#[tokio::test]
async fn every_listed_task_runs_under_a_unique_name() {
    let lab = Lab::start(1, 1, 0).await;
    let names = lab.cluster.daemons[0].as_ref().unwrap().actors().names().await;
    for task in TASKS {
        assert_eq!(names.iter().filter(|name| *name == task.name).count(), 1, "{}", task.name);
    }
    lab.cluster.stop().await;
}

/// The number of threads that a [`Blocker`] holds.
static BLOCKED: AtomicUsize = AtomicUsize::new(0);
static RELEASED: (Mutex<bool>, Condvar) = (Mutex::new(false), Condvar::new());

/// Blocks its thread until the test releases it.
#[derive(Default)]
struct Blocker<const ON_LEADER: bool>;

impl<const ON_LEADER: bool> PeriodicTask for Blocker<ON_LEADER> {
    const NAME: &str = "blocker";
    const EVERY: Duration = Duration::from_secs(1);
    const ON: RunsOn = if ON_LEADER { RunsOn::Leader } else { RunsOn::EveryNode };

    async fn run(&mut self, _: &NodeContext) {
        BLOCKED.fetch_add(1, SeqCst);
        let (released, changed) = &RELEASED;
        // The limit ends a failing test: if this task blocks the runtime, no async timeout can fire.
        let waited =
            changed.wait_timeout_while(released.lock().unwrap(), LIMIT, |released| !*released);
        *waited.unwrap().0 = true;
        BLOCKED.fetch_sub(1, SeqCst);
    }
}

/// The runtime has one thread, like that of a node with one processor.
#[tokio::test]
async fn blocked_tasks_delay_neither_lease_renewal_nor_placement() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let daemon = lab.cluster.daemons[0].as_ref().unwrap();
    daemon.actors().add(TaskEntry::of::<Blocker<true>>());
    daemon.actors().add(TaskEntry::of::<Blocker<false>>());
    until("both tasks block", async || {
        assert!(!*RELEASED.0.lock().unwrap(), "a task has blocked the runtime");
        BLOCKED.load(SeqCst) == 2
    })
    .await;

    let client = lab.client();
    let created = create_vm(&client, "web", spec()).await.unwrap();
    assert_eq!(wait_done(&client, &created).await.status, "done");
    let blocked_at_ms = daemon.store.view().state.now_ms;
    until("the lease is renewed", async || {
        daemon.store.view().state.leases.values().any(|lease| lease.at_ms > blocked_at_ms)
    })
    .await;

    assert!(!*RELEASED.0.lock().unwrap(), "the tasks gave up first");
    *RELEASED.0.lock().unwrap() = true;
    RELEASED.1.notify_all();
    lab.cluster.stop().await;
}

/// The node of each run of a [`Counter`], and its count.
static RUNS: Mutex<Vec<(NodeId, u32)>> = Mutex::new(Vec::new());
static DROPS: AtomicUsize = AtomicUsize::new(0);

/// Counts its runs.
#[derive(Default)]
struct Counter(u32);

impl PeriodicTask for Counter {
    const NAME: &str = "counter";
    const EVERY: Duration = Duration::from_secs(1);
    const ON: RunsOn = RunsOn::Leader;

    async fn run(&mut self, context: &NodeContext) {
        self.0 += 1;
        RUNS.lock().unwrap().push((context.store.node(), self.0));
    }
}

impl Drop for Counter {
    fn drop(&mut self) {
        DROPS.fetch_add(1, SeqCst);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_task_follows_the_leadership_and_needs_a_quorum() {
    let mut lab = Lab::start(3, 0, 0).await;
    lab.await_voters(3).await;
    let daemons: Vec<_> = lab.cluster.daemons.iter().flatten().collect();
    daemons.iter().for_each(|daemon| daemon.actors().add(TaskEntry::of::<Counter>()));
    let first = lab.leader().await;
    let (second, third) = ((first + 1) % 3, (first + 2) % 3);
    let store = daemons[first].store.clone();
    let ran = |node, count| RUNS.lock().unwrap().contains(&(node, count));

    // The count starts at 1 again when the first leader returns.
    for leader in [first, second, first] {
        let node = daemons[leader].store.node();
        if store.status().leader != Some(node) {
            let drops = DROPS.load(SeqCst);
            RUNS.lock().unwrap().clear();
            store.transfer_leader(node).await.unwrap();
            until("the old leader drops its task", async || DROPS.load(SeqCst) > drops).await;
        }
        until("a new task runs twice", async || ran(node, 1) && ran(node, 2)).await;
        assert!(!ran(daemons[third].store.node(), 1), "a follower ran the task");
    }

    lab.cluster.stop_node(second).await;
    lab.cluster.stop_node(third).await;
    let runs = RUNS.lock().unwrap().len();
    until("the leader notices that it has no quorum", async || store.status().leader.is_none())
        .await;
    // One tick may have been committed before the second follower stopped.
    assert!(RUNS.lock().unwrap().len() <= runs + 1, "the task ran without a quorum");
    lab.cluster.stop().await;
}

/// Proposes a command with the admin's credential.
pub async fn propose_as_admin(lab: &Lab, command: Command) {
    let store = &lab.cluster.daemons[0].as_ref().unwrap().store;
    let admin = Principal::Credential(*store.view().state.credentials.keys().next().unwrap());
    store.propose(admin, None, command).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn expired_vm_is_deleted() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let client = lab.client();
    let end = jiff::Timestamp::now() + Duration::from_secs(5);
    create_vm(&client, "job", v1::VmSpec { until: end.to_string(), ..spec() }).await.unwrap();
    create_vm(&client, "web", spec()).await.unwrap();
    until("the VM is deleted", async || get_vm(&client, "job").await.is_err()).await;
    assert!(jiff::Timestamp::now() >= end);
    get_vm(&client, "web").await.unwrap();
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn hosts_get_measured_round_trips_and_zones_get_estimates_and_a_country() {
    let lab = Lab::start(1, 2, 0).await;
    let client = lab.client();
    create_key(&client, 0).await.unwrap();
    let request = v1::CreateProviderRequest {
        mutation: client.new_mutation().await.unwrap(),
        name: "cloud".to_owned(),
        kind: "simulator".to_owned(),
        regions: vec!["eu-central-1".to_owned()],
        credentials: "secret".into(),
        vcpus_max: 8,
        price_max_micros_per_hour: 1_000_000,
        ..Default::default()
    };
    let created = client.call(request, async |channel, request| {
        ProvidersClient::new(channel).create_provider(request).await
    });
    created.await.unwrap();
    let server = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let name = Name::new("office").unwrap();
    let at = Position { latitude_microdegrees: 50_100_000, longitude_microdegrees: 8_700_000 };
    let address = Patch::Set(server.local_addr().unwrap().to_string());
    let set = LocationCommand::Set { name: name.clone(), at: Patch::Set(at), address, ms: vec![] };
    propose_as_admin(&lab, Command::Location(set)).await;

    let store = &lab.cluster.daemons[0].as_ref().unwrap().store;
    until("all hosts have a round trip, and all zones a country", async || {
        let state = store.view().state.clone();
        state.hosts.values().all(|host| {
            let country = host.zone().map(|_| "DE");
            state.round_trip_ms(&name, host).is_some() && host.label("country") == country
        })
    })
    .await;
    let round_trips = store.view().state.locations[&name].round_trips.clone();
    let sources: Vec<_> = round_trips.values().map(|it| it.source.as_str()).collect();
    assert_eq!(sources, ["measured", "measured", "estimated"]);
    lab.cluster.stop().await;
}
