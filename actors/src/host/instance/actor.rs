//! The actor that runs one task on an instance. The host's actor reads its exit reason to schedule the next recheck.

use domain::instance::Action;
use ractor::{Actor, ActorProcessingErr, ActorRef};
use telemetry::CountGuard;
use tracing::Instrument;

use super::{FINISHED, InstanceTask, NAME, SHUTDOWN_REQUESTED};
use crate::{
    injected_panic,
    metrics::{self, Wake},
};

pub(in crate::host) struct InstanceActor {
    _count: CountGuard,
}

impl InstanceActor {
    pub(in crate::host) fn new() -> InstanceActor {
        InstanceActor { _count: metrics::count_running(NAME) }
    }
}

impl Actor for InstanceActor {
    type Msg = Wake;
    /// Boxed, because it is large and is moved through several futures while the actor starts.
    type State = Box<InstanceTask>;
    type Arguments = Box<InstanceTask>;

    async fn pre_start(
        &self,
        me: ActorRef<Wake>,
        task: Box<InstanceTask>,
    ) -> Result<Box<InstanceTask>, ActorProcessingErr> {
        me.cast(Wake::now())?;
        Ok(task)
    }

    async fn handle(
        &self,
        me: ActorRef<Wake>,
        wake: Wake,
        task: &mut Box<InstanceTask>,
    ) -> Result<(), ActorProcessingErr> {
        wake.record_age(NAME);
        injected_panic::may_panic();
        // Boxed, because this future is large and would be moved with each one that wraps it.
        let run = Box::pin(task.run().instrument(task.span.clone()));
        let done = match task.trace {
            Some(trace) => telemetry::trace::within(trace, run).await,
            None => run.await,
        };
        let reason = match done {
            Ok(()) if matches!(task.action, Some(Action::Shutdown { .. })) => {
                SHUTDOWN_REQUESTED.to_owned()
            }
            Ok(()) => FINISHED.to_owned(),
            Err(error) => error,
        };
        me.stop(Some(reason));
        Ok(())
    }
}
