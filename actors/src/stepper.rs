//! The actor for a loop that has no children and receives no messages.

use std::{marker::PhantomData, time::Duration};

use ractor::{Actor, ActorCell, ActorProcessingErr, ActorRef};
use telemetry::CountGuard;

use crate::{
    metrics::{self, Wake},
    supervision,
};

/// The state and the body of such a loop.
pub(crate) trait Stepper: Sized + Send + Sync + 'static {
    /// The label in metrics and logs.
    const NAME: &str;

    /// Runs one iteration, and returns the delay before the next. A graceful stop waits for the iteration, not for the
    /// delay.
    fn step(&mut self) -> impl Future<Output = Result<Duration, ActorProcessingErr>> + Send;

    /// Starts the loop as a child of `supervisor`.
    fn start(
        self,
        supervisor: ActorCell,
    ) -> impl Future<Output = Result<ActorCell, String>> + Send {
        let actor = StepActor { _count: metrics::count_running(Self::NAME), stepper: PhantomData };
        supervision::spawn(actor, self, supervisor)
    }
}

struct StepActor<S> {
    _count: CountGuard,
    stepper: PhantomData<S>,
}

impl<S: Stepper> Actor for StepActor<S> {
    type Msg = Wake;
    type State = S;
    type Arguments = S;

    async fn pre_start(&self, me: ActorRef<Wake>, stepper: S) -> Result<S, ActorProcessingErr> {
        me.cast(Wake::now())?;
        Ok(stepper)
    }

    async fn handle(
        &self,
        me: ActorRef<Wake>,
        wake: Wake,
        stepper: &mut S,
    ) -> Result<(), ActorProcessingErr> {
        wake.record_age(S::NAME);
        match stepper.step().await? {
            Duration::ZERO => me.cast(Wake::now())?,
            delay => drop(me.send_after(delay, Wake::now)),
        }
        Ok(())
    }
}
