//! Serves a simulated cloud over HTTP, so that several processes can share it.

use drivers::{DriverError, ErrorKind};
use serde::Serialize;

use super::{
    Simulated,
    wire::{Ask, Refusal, Row, key},
};
use crate::{Account, Cloud};

/// Serializes a response as JSON.
fn write(answer: &impl Serialize) -> Result<Vec<u8>, DriverError> {
    let failed = |error: serde_json::Error| {
        DriverError::new(ErrorKind::Permanent, format!("cannot serialize the response: {error}"))
    };
    serde_json::to_vec(answer).map_err(failed)
}

fn malformed(why: &str) -> DriverError {
    DriverError::new(ErrorKind::Permanent, format!("cannot read the request: {why}"))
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
    pub async fn answer(&self, request: &[u8]) -> (u16, Vec<u8>) {
        let answer = match serde_json::from_slice(request) {
            Ok(ask) => self.carry_out(ask).await,
            Err(error) => Err(malformed(&error.to_string())),
        };
        answer.map_or_else(
            |DriverError { kind, message }| {
                let refusal = Refusal { code: kind.as_str().to_owned(), message };
                (status(kind), write(&refusal).unwrap_or_default())
            },
            |body| (200, body),
        )
    }

    async fn carry_out(&self, ask: Ask) -> Result<Vec<u8>, DriverError> {
        match ask {
            Ask::Account => {
                let Account { id, zones } = self.account().await?;
                write(&(id, zones))
            }
            Ask::Offers => write(&self.offers().await?),
            Ask::Machines => {
                let rows: Vec<Row> = self.machines().await?.into_iter().map(Row::from).collect();
                write(&rows)
            }
            Ask::Machine(id) => write(&Row::from(self.machine(&id).await?)),
            Ask::Create(new) => {
                let wanted = new.wanted().ok_or_else(|| malformed("the key is missing"))?;
                write(&Row::from(self.create(&wanted).await?))
            }
            Ask::Start(id) => write(&self.start(&id).await?),
            Ask::Stop(id, force) => write(&self.stop(&id, force).await?),
            Ask::Reboot(id) => write(&self.reboot(&id).await?),
            Ask::Resize(id, machine) => write(&self.resize(&id, &machine).await?),
            Ask::Delete(tags, id) => {
                let key = key(&tags).ok_or_else(|| malformed("the key is missing"))?;
                write(&self.delete(&key, id.as_deref()).await?)
            }
            Ask::ConsoleLog(id) => write(&self.console_log(&id).await?),
        }
    }
}
