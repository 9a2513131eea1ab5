//! Serves the transfers of disks that other nodes send to this node's hosts.

use std::time::Duration;

use crate::{context::NodeContext, periodic::PeriodicTask, task_set::TaskSet, transfer};

#[derive(Default)]
pub(crate) struct Transfers(TaskSet<(), ()>);

impl PeriodicTask for Transfers {
    const NAME: &str = "transfers";
    const EVERY: Duration = Duration::from_secs(2);
    // It only starts a task.
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        self.0.finished().await;
        let (hosts, images) = (context.hosts.clone(), context.images.clone());
        self.0.spawn((), transfer::serve(context.store.clone(), hosts, images));
    }
}
