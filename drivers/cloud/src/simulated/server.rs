//! Serves a simulated cloud over HTTP, so that several processes can share it.

use drivers::{DriverError, ErrorKind};
use serde::Serialize;

use super::{
    Simulated,
    wire::{ApiCall, Refusal, WireMachine, key},
};
use crate::{Account, Cloud};

/// Serializes a response as JSON.
fn write(reply: &impl Serialize) -> Result<Vec<u8>, DriverError> {
    let failed = |error: serde_json::Error| {
        DriverError::new(ErrorKind::Permanent, format!("cannot serialize the response: {error}"))
    };
    serde_json::to_vec(reply).map_err(failed)
}

fn malformed(reason: &str) -> DriverError {
    DriverError::new(ErrorKind::Permanent, format!("cannot read the request: {reason}"))
}

/// Returns the HTTP status that a cloud or its proxy would send for an error.
const fn status(kind: ErrorKind) -> u16 {
    match kind {
        ErrorKind::Throttled => 429,
        ErrorKind::Transient => 503,
        ErrorKind::Ambiguous => 504,
        ErrorKind::Permanent
        | ErrorKind::NotFound
        | ErrorKind::Conflict
        | ErrorKind::Quota
        | ErrorKind::Capacity
        | ErrorKind::Locked
        | ErrorKind::Auth
        | ErrorKind::Fenced
        | ErrorKind::Protocol => 400,
    }
}

impl Simulated {
    /// Handles the body of a simulator driver's HTTP request. Returns the status and the response body.
    pub async fn reply(&self, request: &[u8]) -> (u16, Vec<u8>) {
        let reply = match serde_json::from_slice(request) {
            Ok(ask) => self.execute(ask).await,
            Err(error) => Err(malformed(&error.to_string())),
        };
        reply.map_or_else(
            |DriverError { kind, message }| {
                let refusal = Refusal { code: kind.as_str().to_owned(), message };
                (status(kind), write(&refusal).unwrap_or_default())
            },
            |body| (200, body),
        )
    }

    async fn execute(&self, request: ApiCall) -> Result<Vec<u8>, DriverError> {
        match request {
            ApiCall::Account => {
                let Account { id, zones } = self.account().await?;
                write(&(id, zones))
            }
            ApiCall::Offers => write(&self.offers().await?),
            ApiCall::Machines => {
                let rows: Vec<WireMachine> =
                    self.machines().await?.into_iter().map(WireMachine::from).collect();
                write(&rows)
            }
            ApiCall::Machine(id) => write(&WireMachine::from(self.machine(&id).await?)),
            ApiCall::Create(new) => {
                let wanted = new.wanted().ok_or_else(|| malformed("the key is missing"))?;
                write(&WireMachine::from(self.create(&wanted).await?))
            }
            ApiCall::Start(id) => write(&self.start(&id).await?),
            ApiCall::Stop(id, force) => write(&self.stop(&id, force).await?),
            ApiCall::Reboot(id) => write(&self.reboot(&id).await?),
            ApiCall::Resize(id, machine) => write(&self.resize(&id, &machine).await?),
            ApiCall::Delete(tags, id) => {
                let key = key(&tags).ok_or_else(|| malformed("the key is missing"))?;
                write(&self.delete(&key, id.as_deref()).await?)
            }
            ApiCall::ConsoleLog(id) => write(&self.console_log(&id).await?),
        }
    }
}
