//! Locks.

use std::time::Duration;

use domain::{
    Fence, Revision,
    envelope::Command,
    id::TicketId,
    lock::{Lock, LockCommand, LockKey},
    rejected::{Reason, Rejected},
};
use proto::{convert, v1, v1::locks_server::Locks};
use raft_store::Consistency;
use tonic::{Request, Response, Status};

use crate::api::{
    Api, Reply,
    change::{mint, not_found},
    errors::{self, Refused},
    list::{Lazy, page},
    visible::Visible,
};

const MESSAGE: &str = "novacron.v1.Lock";
/// Longest wait of one call.
const WAIT: Duration = Duration::from_secs(30);

fn key(seen: &Visible, project: &str, lock: &str) -> Result<LockKey, Refused> {
    Ok((seen.project(project)?, convert::name("lock", lock)?))
}

/// The state of a request to acquire a lock.
enum Standing {
    Held(Lock),
    Waits,
    Gone,
}

fn standing(seen: &Visible, key: &LockKey, ticket: TicketId) -> Standing {
    let Some(lock) = seen.lock(key) else { return Standing::Gone };
    if lock.holder.ticket == ticket {
        return Standing::Held(Lock::clone(lock));
    }
    if lock.waiters.iter().any(|waiter| waiter.ticket == ticket) {
        Standing::Waits
    } else {
        Standing::Gone
    }
}

#[tonic::async_trait]
impl Locks for Api {
    async fn acquire_lock(
        &self,
        request: Request<v1::AcquireLockRequest>,
    ) -> Reply<v1::AcquireLockResponse> {
        Ok(Response::new(self.acquire(request, WAIT).await?))
    }

    async fn renew_lock(&self, request: Request<v1::HeldLockRequest>) -> Reply {
        self.held(request, "renew", |lock, fence| LockCommand::Renew { lock, fence }).await
    }

    async fn release_lock(&self, request: Request<v1::HeldLockRequest>) -> Reply {
        self.held(request, "release", |lock, fence| LockCommand::Release { lock, fence }).await
    }

    async fn get_lock(&self, request: Request<v1::GetLockRequest>) -> Reply<v1::Lock> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let row = view.lock(&key(&view, &message.project, &message.lock)?);
        let row = row.ok_or_else(|| errors::rejected(not_found("lock", &message.lock)))?;
        Ok(Response::new(view.show_lock(row)))
    }

    async fn list_locks(
        &self,
        request: Request<v1::ListLocksRequest>,
    ) -> Reply<v1::ListLocksResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let project = view.project(&message.project)?;
        let rows = view.locks(&project).map(|row| Lazy::new(&row.name, || view.show_lock(row)));
        let (locks, next_page_token) = page(message.page, MESSAGE, &message.project, rows)?;
        let revision = view.revision();
        Ok(Response::new(v1::ListLocksResponse { locks, next_page_token, revision }))
    }
}

/// A renewal or release, for the request digest. It includes the verb, so the same request id with another verb is not
/// a retry.
#[derive(Clone, PartialEq, prost::Message)]
struct Verb {
    #[prost(string, tag = "1")]
    name: String,
    #[prost(message, optional, tag = "2")]
    of: Option<v1::HeldLockRequest>,
}

impl Api {
    /// Acquires a lock, waiting up to the timeout if it is held.
    pub(super) async fn acquire(
        &self,
        request: Request<v1::AcquireLockRequest>,
        patience: Duration,
    ) -> Result<v1::AcquireLockResponse, Status> {
        let message = request.get_ref();
        let validates = message.mutation.as_ref().is_some_and(|mutation| mutation.validate_only);
        let lock = key(&self.gate.latest()?, &message.project, &message.lock)?;
        let ticket: TicketId = mint();
        let acquired = self.change(request, |message, _, _| {
            Ok(Command::Lock(LockCommand::Acquire {
                lock: lock.clone(),
                ticket,
                owner: message.owner.clone(),
                ttl_ms: message.ttl_ms,
                wait_ms: message.wait_ms,
            }))
        });
        let outcome = acquired.await?.into_inner();
        if validates {
            return Ok(v1::AcquireLockResponse { outcome: Some(outcome), ..Default::default() });
        }
        // A retry continues with the first request's ticket.
        let ticket = outcome.object.parse().map_err(|_| Status::internal("the ticket is not an id"))?;
        self.gate.read(Consistency::AtLeast(Revision::from_u64(outcome.revision))).await?;
        let mut views = self.gate.views()?;
        let decided =
            views.wait_for(|seen| !matches!(standing(seen, &lock, ticket), Standing::Waits));
        let _ = tokio::time::timeout(patience, decided).await;
        let (held, fence, ttl_ms) = match standing(&self.gate.latest()?, &lock, ticket) {
            Standing::Held(lock) => (true, lock.holder.fence.as_u64(), lock.holder.ttl_ms),
            Standing::Waits => (false, 0, 0),
            Standing::Gone => {
                let message = format!("lock {} was not released in time, or has expired", lock.1);
                return Err(errors::rejected(Rejected::new(Reason::LockHeld, message)));
            }
        };
        Ok(v1::AcquireLockResponse { held, fence, ttl_ms, outcome: Some(outcome) })
    }

    async fn held(
        &self,
        request: Request<v1::HeldLockRequest>,
        verb: &str,
        command: impl Fn(LockKey, Fence) -> LockCommand + Send + Sync,
    ) -> Reply {
        let mut message = request.into_inner();
        let mutation = message.mutation.take();
        let lock = key(&self.gate.latest()?, &message.project, &message.lock)?;
        let fence = message.fence;
        let verb = Verb { name: verb.to_owned(), of: Some(message) };
        self.change_as("novacron::api::locks::Verb", mutation, &verb, |_, _, _| {
            Ok(Command::Lock(command(lock.clone(), Fence::from_u64(fence))))
        })
        .await
    }
}
