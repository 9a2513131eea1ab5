//! Checks whether a host's driver responds, for a `probe` operation.

use std::time::{Duration, Instant};

use domain::{envelope::Command, id::OperationId, operation::OperationCommand};
use ractor::{Actor, ActorProcessingErr, ActorRef};
use telemetry::Present;

use super::instance::{FINISHED, Tools};
use crate::metrics::{self, Wake};

/// Timeout of the driver's `inventory` call.
const PATIENCE: Duration = Duration::from_secs(10);

/// One probe.
pub(super) struct Question {
    pub(super) tools: Tools,
    pub(super) operation: OperationId,
}

const NAME: &str = "probe";

pub(super) struct ProbeActor {
    _present: Present,
}

impl ProbeActor {
    pub(super) fn new() -> ProbeActor {
        ProbeActor { _present: metrics::at_work(NAME) }
    }
}

impl Actor for ProbeActor {
    type Msg = Wake;
    type State = Question;
    type Arguments = Question;

    async fn pre_start(
        &self,
        me: ActorRef<Wake>,
        question: Question,
    ) -> Result<Question, ActorProcessingErr> {
        me.cast(Wake::now())?;
        Ok(question)
    }

    async fn handle(
        &self,
        me: ActorRef<Wake>,
        wake: Wake,
        question: &mut Question,
    ) -> Result<(), ActorProcessingErr> {
        wake.taken(NAME);
        me.stop(Some(question.ask().await));
        Ok(())
    }
}

impl Question {
    /// Probes the driver and reports the result. Returns the actor's exit reason.
    async fn ask(&self) -> String {
        let begun = Instant::now();
        let inventory = self.tools.host.driver.inventory();
        let answer = match tokio::time::timeout(PATIENCE, inventory).await {
            Ok(Ok(_)) => Ok(u64::try_from(begun.elapsed().as_millis()).unwrap_or(u64::MAX)),
            Ok(Err(error)) => Err(error.to_string()),
            Err(_) => Err(format!("no answer in {PATIENCE:?}")),
        };
        let failed = answer.is_err();
        let command = OperationCommand::Probed { operation: self.operation, answer };
        match self.tools.store.propose_as_node(Command::Operation(command)).await {
            Ok(_) if failed => "the driver does not respond".to_owned(),
            Ok(_) => FINISHED.to_owned(),
            Err(error) => error.to_string(),
        }
    }
}
