//! Checks whether a host's driver responds, for a `probe` operation.

use std::time::{Duration, Instant};

use domain::{envelope::Command, id::OperationId, operation::OperationCommand};
use ractor::{Actor, ActorProcessingErr, ActorRef};
use telemetry::CountGuard;

use super::instance::{FINISHED, HostContext};
use crate::metrics::{self, Wake};

/// Timeout of the driver's `inventory` call.
const TIMEOUT: Duration = Duration::from_secs(10);

/// One probe.
pub(super) struct Probe {
    pub(super) context: HostContext,
    pub(super) operation: OperationId,
}

const NAME: &str = "probe";

pub(super) struct ProbeActor {
    _count: CountGuard,
}

impl ProbeActor {
    pub(super) fn new() -> ProbeActor {
        ProbeActor { _count: metrics::count_running(NAME) }
    }
}

impl Actor for ProbeActor {
    type Msg = Wake;
    type State = Probe;
    type Arguments = Probe;

    async fn pre_start(
        &self,
        me: ActorRef<Wake>,
        probe: Probe,
    ) -> Result<Probe, ActorProcessingErr> {
        me.cast(Wake::now())?;
        Ok(probe)
    }

    async fn handle(
        &self,
        me: ActorRef<Wake>,
        wake: Wake,
        probe: &mut Probe,
    ) -> Result<(), ActorProcessingErr> {
        wake.record_age(NAME);
        me.stop(Some(probe.run().await));
        Ok(())
    }
}

impl Probe {
    /// Probes the driver and reports the result. Returns the actor's exit reason.
    async fn run(&self) -> String {
        let begun = Instant::now();
        let inventory = self.context.host.driver.inventory();
        let result = match tokio::time::timeout(TIMEOUT, inventory).await {
            Ok(Ok(_)) => Ok(u64::try_from(begun.elapsed().as_millis()).unwrap_or(u64::MAX)),
            Ok(Err(error)) => Err(error.to_string()),
            Err(_) => Err(format!("no answer in {TIMEOUT:?}")),
        };
        let failed = result.is_err();
        let command = OperationCommand::Probed { operation: self.operation, result };
        match self.context.store.propose_as_node(Command::Operation(command)).await {
            Ok(_) if failed => "the driver does not respond".to_owned(),
            Ok(_) => FINISHED.to_owned(),
            Err(error) => error.to_string(),
        }
    }
}
