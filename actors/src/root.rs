//! The root of the supervision tree. It starts the actors and tasks, and restarts those that fail.
//!
//! A node can start on data of a protocol that it only replays. Until the leader has raised that protocol, the cluster
//! refuses nearly all commands, so only the actors that the raise needs run. All others may assume a current protocol.

use std::{sync::Arc, time::Duration};

use domain::proposal;
use futures_util::future::{self, BoxFuture};
use ractor::{Actor, ActorCell, ActorProcessingErr, ActorRef, RpcReplyPort, SupervisionEvent};
use tokio::sync::watch;

use crate::{
    backup::HostJobs,
    context::{LocalHost, LocalNetwork, NodeContext},
    host::{self, HostActor},
    leader::Leader,
    metrics,
    network::{LinkReporter, NetworkTask, SimulatedGate},
    node_task::{NodeTask, NodeTaskRunner},
    operation_log::OperationLog,
    periodic::{TaskEntry, Ticks},
    problems::Problems,
    reporter::Reporter,
    stepper::Stepper,
    supervision::{Failures, child_exit},
    task::{TASKS, UPGRADE_TASKS},
    zones::{self, ZoneSupervisor},
};

/// The running actors of a node.
pub struct ActorSystem {
    root: ActorRef<Message>,
}

impl ActorSystem {
    /// Starts all actors and periodic tasks, and the node's own `tasks`.
    ///
    /// # Errors
    /// If the root cannot start.
    pub async fn start(context: NodeContext, tasks: Vec<NodeTask>) -> Result<ActorSystem, String> {
        let spawned = Actor::spawn(None, Root { tasks }, Arc::new(context)).await;
        let (root, _) = spawned.map_err(|error| error.to_string())?;
        Ok(ActorSystem { root })
    }

    /// Stops all actors. Their successors find unfinished work in the state.
    pub async fn stop(&self) {
        const TIMEOUT: Duration = Duration::from_secs(10);
        let _ = self.root.stop_and_wait(None, Some(TIMEOUT)).await;
    }

    /// Returns the names of the running actors, such as `leader`, `beat` and `host-NAME`.
    pub async fn names(&self) -> Vec<String> {
        ractor::call_t!(self.root, Message::Names, 5_000).unwrap_or_default()
    }

    /// Kills an actor, which is then restarted. Returns whether it was running. For tests.
    pub async fn kill(&self, name: &str) -> bool {
        ractor::call_t!(self.root, Message::Kill, 5_000, name.to_owned()).unwrap_or(false)
    }

    /// Replaces an actor with a new one, so that a periodic task runs ahead of its time. For the sample cluster.
    pub async fn restart(&self, name: &str) {
        _ = ractor::call_t!(self.root, Message::Restart, 5_000, name.to_owned());
    }

    /// Starts a task that is not in [`TASKS`]. For tests.
    pub fn add(&self, task: TaskEntry) {
        let _ = self.root.cast(Message::Add(task));
    }
}

/// Lists the root's children. Hosts and zones stop gracefully, so that they report the results of their driver calls.
fn children(context: &NodeContext) -> Vec<Child> {
    let leader = Child::stepper(|arguments| Leader::new(arguments.context, arguments.ticks));
    let mut children = vec![
        Child::stepper(|arguments| arguments.reporter),
        Child { starts_early: true, ..leader },
        Child::stepper(|arguments| OperationLog::new(arguments.context.store.clone())),
        Child::stepper(|arguments| HostJobs::new(arguments.context)),
    ];
    children.extend(TASKS.iter().copied().map(Child::task));
    if context.clouds.is_some() {
        let child = Child::new(zones::NAME, |arguments| {
            ZoneSupervisor::start(
                arguments.context,
                arguments.reporter,
                arguments.stopping.subscribe(),
                arguments.root,
            )
        });
        children.push(Child { stops_gracefully: true, ..child });
    }
    for host in context.hosts.iter().cloned() {
        children.extend(network_children(&host));
        let name = format!("host-{}", host.name);
        let child = Child::new(host::NAME, move |arguments| {
            let stopping = arguments.stopping.subscribe();
            HostActor::start(
                arguments.context,
                host.clone(),
                None,
                arguments.reporter,
                stopping,
                arguments.root,
            )
        });
        children.push(Child { name, stops_gracefully: true, ..child });
    }
    children
}

fn network_children(host: &Arc<LocalHost>) -> Vec<Child> {
    let Some(network) = &host.network else { return Vec::new() };
    let local = host.clone();
    let mut children = vec![Child::stepper(move |arguments| LinkReporter {
        context: arguments.context,
        host: local.clone(),
    })];
    let local = host.clone();
    children.push(match network {
        LocalNetwork::Process(handle) => {
            let handle = handle.clone();
            Child::stepper(move |arguments| {
                NetworkTask::new(&arguments.context, local.clone(), handle.clone())
            })
        }
        LocalNetwork::Simulated(_) => Child::stepper(move |arguments| SimulatedGate {
            store: arguments.context.store.clone(),
            host: local.clone(),
        }),
    });
    let named = |child: Child| Child { name: format!("{}-{}", child.kind, host.name), ..child };
    children.into_iter().map(named).collect()
}

/// The values with which children are started. They outlive any child.
#[derive(Clone)]
struct Arguments {
    root: ActorCell,
    context: Arc<NodeContext>,
    reporter: Reporter,
    ticks: Ticks,
    /// Becomes true when the node stops.
    stopping: watch::Sender<bool>,
}

type Start = dyn Fn(Arguments) -> BoxFuture<'static, Result<ActorCell, String>> + Send;

struct Child {
    /// The label in metrics. All hosts share one.
    kind: &'static str,
    name: String,
    /// Whether a stopping node lets it finish its current work. The others are killed, since they may be waiting for a
    /// lost quorum.
    stops_gracefully: bool,
    /// Whether it also runs before the cluster has a protocol at which it serves.
    starts_early: bool,
    start: Box<Start>,
    /// `None` while it waits for its start.
    actor: Option<ActorCell>,
    failures: Failures,
}

impl Child {
    fn new<F>(kind: &'static str, start: impl Fn(Arguments) -> F + Send + 'static) -> Child
    where
        F: Future<Output = Result<ActorCell, String>> + Send + 'static,
    {
        let start: Box<Start> = Box::new(move |arguments| Box::pin(start(arguments)));
        Child {
            kind,
            name: kind.to_owned(),
            stops_gracefully: false,
            starts_early: false,
            start,
            actor: None,
            failures: Failures::default(),
        }
    }

    fn stepper<S: Stepper>(new: impl Fn(Arguments) -> S + Send + 'static) -> Child {
        Child::new(S::NAME, move |arguments| new(arguments.clone()).start(arguments.root))
    }

    fn task(task: TaskEntry) -> Child {
        let start = move |arguments: Arguments| {
            (task.start)(arguments.context, &arguments.ticks, arguments.root)
        };
        Child {
            stops_gracefully: task.stops_gracefully,
            starts_early: UPGRADE_TASKS.contains(&task.name),
            ..Child::new(task.name, start)
        }
    }

    fn node_task(task: NodeTask) -> Child {
        let name = task.name.clone();
        let starts_early = task.starts_early;
        let child = Child::new(task.kind, move |arguments| {
            let stopping = arguments.stopping.subscribe();
            NodeTaskRunner { task: task.clone(), stopping }.start(arguments.root)
        });
        Child { name, starts_early, ..child }
    }

    /// Records a failure, and returns the delay before the restart.
    fn record_failure(&mut self, reason: &str, problems: &Problems) -> Duration {
        problems.record_crash(&self.name, reason);
        metrics::count_failure(self.kind);
        self.actor = None;
        let delay = self.failures.record();
        tracing::warn!(
            actor = self.name,
            why = reason,
            pause_ms = delay.as_millis(),
            "an actor ended unexpectedly; restarting it"
        );
        delay
    }
}

enum Message {
    /// Starts the child with this index.
    Start(usize),
    Add(TaskEntry),
    Names(RpcReplyPort<Vec<String>>),
    Kill(String, RpcReplyPort<bool>),
    Restart(String, RpcReplyPort<()>),
}

struct Root {
    tasks: Vec<NodeTask>,
}

struct RootState {
    arguments: Arguments,
    children: Vec<Child>,
}

/// Starts the children with these indexes once the protocol is raised, unless the node stops first.
async fn start_after(
    upgraded: BoxFuture<'static, ()>,
    root: ActorRef<Message>,
    children: Vec<usize>,
    mut stopping: watch::Receiver<bool>,
) {
    tokio::select! {
        () = upgraded => {}
        _ = stopping.changed() => return,
    }

    for index in children {
        // It fails only if the root has stopped.
        let _ = root.cast(Message::Start(index));
    }
}

impl Actor for Root {
    type Msg = Message;
    type State = RootState;
    type Arguments = Arc<NodeContext>;

    async fn pre_start(
        &self,
        me: ActorRef<Message>,
        context: Arc<NodeContext>,
    ) -> Result<RootState, ActorProcessingErr> {
        let mut children = children(&context);
        children.extend(self.tasks.iter().cloned().map(Child::node_task));

        let awaits_upgrade = proposal::awaits_upgrade(&context.store.view().state);
        let mut deferred = Vec::new();
        for (index, child) in children.iter().enumerate() {
            if awaits_upgrade && !child.starts_early {
                deferred.push(index);
            } else {
                me.cast(Message::Start(index))?;
            }
        }

        let stopping = watch::Sender::new(false);
        if awaits_upgrade {
            let upgraded = context.store.await_upgrade();
            tokio::spawn(start_after(upgraded, me.clone(), deferred, stopping.subscribe()));
        }

        let reporter = Reporter::new(context.store.clone());
        let root = me.get_cell();
        let ticks = Ticks::new(None);
        Ok(RootState {
            arguments: Arguments { root, context, reporter, ticks, stopping },
            children,
        })
    }

    async fn handle(
        &self,
        me: ActorRef<Message>,
        message: Message,
        RootState { arguments, children }: &mut RootState,
    ) -> Result<(), ActorProcessingErr> {
        match message {
            Message::Start(index) => {
                let child = &mut children[index];
                let started = (child.start)(arguments.clone());
                match started.await {
                    Ok(actor) => child.actor = Some(actor),
                    Err(reason) => {
                        let delay = child.record_failure(&reason, &arguments.context.problems);
                        drop(me.send_after(delay, move || Message::Start(index)))
                    }
                }
            }
            Message::Add(task) => {
                me.cast(Message::Start(children.len()))?;
                children.push(Child::task(task));
            }
            Message::Names(reply) => {
                let running = children.iter().filter(|child| child.actor.is_some());
                let _ = reply.send(running.map(|child| child.name.clone()).collect());
            }
            Message::Restart(name, reply) => {
                let index = children.iter().position(|child| child.name == name);
                // The exit of an actor that is no longer listed does not count as a failure.
                let running = index.and_then(|index| Some((index, children[index].actor.take()?)));
                if let Some((index, actor)) = running {
                    _ = actor.kill_and_wait(Some(Duration::from_secs(1))).await;
                    me.cast(Message::Start(index))?;
                }
                _ = reply.send(());
            }
            Message::Kill(name, reply) => {
                let child = children.iter().find(|child| child.name == name);
                let actor = child.and_then(|child| child.actor.as_ref());
                let _ = reply.send(actor.map(ActorCell::kill).is_some());
            }
        }
        Ok(())
    }

    async fn handle_supervisor_evt(
        &self,
        me: ActorRef<Message>,
        event: SupervisionEvent,
        state: &mut RootState,
    ) -> Result<(), ActorProcessingErr> {
        let Some((actor, reason)) = child_exit(event) else { return Ok(()) };
        let index = state.children.iter().position(|child| child.actor.as_ref() == Some(&actor));
        if let Some(index) = index {
            let reason = reason.as_deref().unwrap_or("it ended");
            let delay =
                state.children[index].record_failure(reason, &state.arguments.context.problems);
            me.send_after(delay, move || Message::Start(index));
        }
        Ok(())
    }

    async fn post_stop(
        &self,
        _: ActorRef<Message>,
        state: &mut RootState,
    ) -> Result<(), ActorProcessingErr> {
        const TIMEOUT: Option<Duration> = Some(Duration::from_secs(5));
        state.arguments.stopping.send_replace(true);
        let running = state
            .children
            .drain(..)
            .filter_map(|child| Some((child.actor?, child.stops_gracefully)));
        let (graceful, others): (Vec<_>, Vec<_>) =
            running.partition(|(_, is_graceful)| *is_graceful);
        future::join_all(graceful.iter().map(|(actor, _)| actor.stop_and_wait(None, TIMEOUT)))
            .await;
        future::join_all(others.iter().map(|(actor, _)| actor.kill_and_wait(TIMEOUT))).await;
        Ok(())
    }
}
