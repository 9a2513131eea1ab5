//! Tasks that the node passes to the supervisor, since they need its keys or its configuration file.

use std::{sync::Arc, time::Duration};

use futures_util::future::{self, BoxFuture};
use ractor::ActorProcessingErr;
use tokio::{
    runtime::Handle,
    sync::{oneshot, watch},
};

use crate::stepper::Stepper;

/// An endless loop on a thread of its own. If it panics or returns, it is restarted like any actor.
#[derive(Clone)]
pub struct NodeTask {
    /// The label in metrics.
    pub kind: &'static str,
    /// Unique among the node's actors.
    pub name: String,
    /// Whether it also runs before the cluster has a protocol at which it serves.
    pub starts_early: bool,
    /// Begins the loop.
    pub run: Arc<dyn Fn() -> BoxFuture<'static, ()> + Send + Sync>,
}

/// Runs a [`NodeTask`] as one step.
pub(crate) struct NodeTaskRunner {
    pub(crate) task: NodeTask,
    pub(crate) stopping: watch::Receiver<bool>,
}

impl Stepper for NodeTaskRunner {
    const NAME: &str = "node_task";

    fn kind(&self) -> &'static str {
        self.task.kind
    }

    async fn step(&mut self) -> Result<Duration, ActorProcessingErr> {
        // The tasks read and sync files. On the runtime's workers, a stalled disk would delay the renewal of leases.
        let (cancel_on_drop, cancelled) = oneshot::channel::<()>();
        let task = (self.task.run)();
        let thread = tokio::task::spawn_blocking(move || {
            Handle::current().block_on(future::select(cancelled, task));
        });

        // End before the hosts stop: a maintenance must not take a machine that goes down for a broken one.
        tokio::select! {
            ended = thread => {
                ended?;
                return Err("it returned".into());
            }
            _ = self.stopping.wait_for(|is_stopping| *is_stopping) => {}
        }
        drop(cancel_on_drop);
        future::pending().await
    }
}
