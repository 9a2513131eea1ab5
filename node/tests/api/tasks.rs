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
use domain::id::NodeId;

use crate::{
    harness::{Lab, create_vm, spec, wait_done},
    scripted::until,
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
        /// Ends a failing test: if this task blocks the runtime, none of the test's async timeouts can fire.
        const TIMEOUT: Duration = Duration::from_secs(60);
        BLOCKED.fetch_add(1, SeqCst);
        let (released, changed) = &RELEASED;
        let waited =
            changed.wait_timeout_while(released.lock().unwrap(), TIMEOUT, |released| !*released);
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
