//! Takes the failures of the node's tasks to its log and its health report.

use std::sync::Arc;

use actors::Problems;
use domain::node::NodeProblemKind;
use futures_util::future::BoxFuture;

tokio::task_local! {
    /// Set around each task, so that a failure cannot be logged without being reported too.
    static SOURCE: Source;
}

/// The task or receiver under whose name failures are reported.
#[derive(Clone)]
pub(super) struct Source {
    pub(super) problems: Arc<Problems>,
    pub(super) kind: NodeProblemKind,
    pub(super) name: String,
}

impl Source {
    /// Runs a task, and reports the results that it passes to [`report`].
    pub(super) fn watch(
        &self,
        task: impl Future<Output = ()> + Send + 'static,
    ) -> BoxFuture<'static, ()> {
        Box::pin(SOURCE.scope(self.clone(), task))
    }
}

/// Records the result of an attempt of the current task. A failure is logged when it differs from the last one.
pub(super) fn report(activity: &str, result: anyhow::Result<()>) {
    let result = result.map_err(|error| format!("{error:#}"));
    _ = SOURCE.try_with(|source| {
        source.problems.step(source.kind, &source.name, activity).report(result)
    });
}
