//! The trait of periodic tasks, and the actor that runs one.
//! See docs/adr/0038-periodic-tasks-are-listed-once-and-run-on-blocking-threads.md.

use std::{sync::Arc, time::Duration};

use futures_util::future::BoxFuture;
use ractor::{ActorCell, ActorProcessingErr};
use raft_store::until_next_interval;
use tokio::{
    runtime::Handle,
    sync::{oneshot, watch},
    task::JoinError,
};

use crate::{
    context::{NodeContext, wall_ms},
    injected_panic,
    stepper::Stepper,
};

/// Background work at a fixed interval. `Default` creates the task, and recreates it after a failure.
pub trait PeriodicTask: Default + Send + Sync + 'static {
    /// The label in metrics and logs. Use the file's name; released names must not change.
    const NAME: &str;
    /// The interval. Runs start at multiples of it on the wall clock, and never overlap.
    const EVERY: Duration;
    /// The nodes that run the task.
    const ON: RunsOn = RunsOn::EveryNode;
    /// Whether each run gets its own thread, on which it may block or compute for long. Futures that the run spawns
    /// still use the runtime's shared workers, and must not block. Set it to `false` for a task that only reads a few
    /// rows, to save the thread switch.
    const OWN_THREAD: bool = true;
    /// Whether a stopping node waits for the current run. Otherwise it cancels the run at the next `await`.
    const STOPS_GRACEFULLY: bool = false;

    /// Runs the task once. It logs its failures; the next run retries.
    fn run(&mut self, context: &NodeContext) -> impl Future<Output = ()> + Send;
}

/// The nodes that run a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RunsOn {
    /// Every node, with or without a quorum.
    EveryNode,
    /// The leader, right after it has committed a tick, the entry that advances the cluster's clock once a second.
    /// `store.view()` is then as fresh as a linearizable read. The task is dropped when the node stops leading, and
    /// recreated for each term.
    Leader,
}

/// The leader actor sends its term after each committed tick, and `None` when this node stops leading.
pub(crate) type Ticks = watch::Sender<Option<u64>>;

type StartFuture = BoxFuture<'static, Result<ActorCell, String>>;

/// A type-erased [`PeriodicTask`], for lists of tasks.
#[derive(Clone, Copy)]
pub struct TaskEntry {
    /// See [`PeriodicTask::NAME`].
    pub name: &'static str,
    /// See [`PeriodicTask::EVERY`].
    pub every: Duration,
    /// See [`PeriodicTask::ON`].
    pub on: RunsOn,
    pub(crate) stops_gracefully: bool,
    pub(crate) start: fn(Arc<NodeContext>, &Ticks, ActorCell) -> StartFuture,
}

impl TaskEntry {
    /// Returns the entry for `T`.
    #[must_use]
    pub const fn of<T: PeriodicTask>() -> TaskEntry {
        // A task on the leader cannot stop gracefully. Its `step` waits for the next tick, which may never come, and a
        // graceful stop waits for `step` to return. This fails at compile time.
        const { assert!(!(T::STOPS_GRACEFULLY && matches!(T::ON, RunsOn::Leader))) };
        TaskEntry {
            name: T::NAME,
            every: T::EVERY,
            on: T::ON,
            stops_gracefully: T::STOPS_GRACEFULLY,
            start: |context, ticks, root| {
                let ticks = ticks.subscribe();
                let actor = PeriodicActor::<T> { task: None, context, ticks, last_run: None };
                actor.start(root)
            },
        }
    }
}

struct PeriodicActor<T> {
    /// `None` before the first run.
    task: Option<T>,
    context: Arc<NodeContext>,
    ticks: watch::Receiver<Option<u64>>,
    /// The term and the number of the interval in which a task on the leader ran last.
    last_run: Option<(u64, u128)>,
}

impl<T: PeriodicTask> Stepper for PeriodicActor<T> {
    const NAME: &str = T::NAME;

    async fn step(&mut self) -> Result<Duration, ActorProcessingErr> {
        if T::ON == RunsOn::Leader {
            self.await_tick().await?;
        }
        injected_panic::may_panic();
        if T::OWN_THREAD {
            let task = self.task.take().unwrap_or_default();
            self.task = Some(run_on_thread(task, self.context.clone()).await?);
        } else {
            self.task.get_or_insert_default().run(&self.context).await;
        }
        Ok(if T::ON == RunsOn::Leader {
            Duration::ZERO
        } else {
            until_next_interval(T::EVERY, wall_ms())
        })
    }
}

impl<T: PeriodicTask> PeriodicActor<T> {
    /// Waits for the first tick of a new interval or term. Drops the task when its term ends.
    async fn await_tick(&mut self) -> Result<(), watch::error::RecvError> {
        // A tick from before this call may be old: the node may have been cut off since.
        let mut is_fresh = false;
        loop {
            let term = *self.ticks.borrow_and_update();
            if self.last_run.is_some_and(|(last_term, _)| Some(last_term) != term) {
                (self.task, self.last_run) = (None, None);
            }
            // The term and the interval's number: wall time divided by `EVERY`. It differs from `last_run` once a new
            // interval or term has begun. If this node does not lead, both are `None`, so the loop keeps waiting.
            let now = term.map(|term| (term, u128::from(wall_ms()) / T::EVERY.as_millis()));
            if is_fresh && now != self.last_run {
                self.last_run = now;
                return Ok(());
            }
            self.ticks.changed().await?;
            is_fresh = true;
        }
    }
}

/// Polls one run on a blocking thread, so that it cannot occupy the runtime's workers. Dropping the future cancels the
/// run.
async fn run_on_thread<T: PeriodicTask>(
    mut task: T,
    context: Arc<NodeContext>,
) -> Result<T, JoinError> {
    let (_cancel_on_drop, cancelled) = oneshot::channel::<()>();
    let run = async move {
        tokio::select! {
            biased;
            _ = cancelled => {}
            () = task.run(&context) => {}
        }
        task
    };
    tokio::task::spawn_blocking(|| Handle::current().block_on(run)).await
}
