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
    change::new_id,
    errors::{self, Refused},
    list::{LazyRow, page},
    visible::CallerView,
};

const MESSAGE: &str = "novacron.v1.Lock";
/// Longest wait of one call.
const WAIT_MAX: Duration = Duration::from_secs(30);

fn lock_key(view: &CallerView, project: &str, lock: &str) -> Result<LockKey, Refused> {
    Ok((view.project(project)?, convert::name("lock", lock)?))
}

/// The state of one attempt to acquire a lock. Its ticket id identifies it as the holder or in the queue of waiters.
enum TicketState {
    Held(Lock),
    Waiting,
    Missing,
}

fn ticket_state(view: &CallerView, lock_key: &LockKey, ticket: TicketId) -> TicketState {
    let Some(lock) = view.lock(lock_key) else { return TicketState::Missing };
    if lock.holder.ticket == ticket {
        return TicketState::Held(Lock::clone(lock));
    }
    if lock.waiters.iter().any(|waiter| waiter.ticket == ticket) {
        TicketState::Waiting
    } else {
        TicketState::Missing
    }
}

impl Locks for Api {
    async fn acquire_lock(
        &self,
        request: Request<v1::AcquireLockRequest>,
    ) -> Reply<v1::AcquireLockResponse> {
        Ok(Response::new(self.acquire_or_wait(request, WAIT_MAX).await?))
    }

    async fn renew_lock(&self, request: Request<v1::HeldLockRequest>) -> Reply {
        self.change_held_lock(request, "renew", |lock, fence| LockCommand::Renew { lock, fence })
            .await
    }

    async fn release_lock(&self, request: Request<v1::HeldLockRequest>) -> Reply {
        self.change_held_lock(request, "release", |lock, fence| LockCommand::Release {
            lock,
            fence,
        })
        .await
    }

    async fn get_lock(&self, request: Request<v1::GetLockRequest>) -> Reply<v1::Lock> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let key = lock_key(&view, &message.project, &message.lock)?;
        let row =
            view.lock(&key).ok_or_else(|| view.not_found_in(&key.0, "lock", &message.lock))?;
        Ok(Response::new(view.show_lock(row)))
    }

    async fn list_locks(
        &self,
        request: Request<v1::ListLocksRequest>,
    ) -> Reply<v1::ListLocksResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        view.check_list(&message.project, message.page.as_ref())?;
        let project = view.project(&message.project)?;
        let rows = view.locks(&project).map(|row| LazyRow::new(&row.name, || view.show_lock(row)));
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
    pub(crate) async fn acquire_or_wait(
        &self,
        request: Request<v1::AcquireLockRequest>,
        timeout: Duration,
    ) -> Result<v1::AcquireLockResponse, Status> {
        let message = request.get_ref();
        let validate_only =
            message.mutation.as_ref().is_some_and(|mutation| mutation.validate_only);
        let lock = lock_key(&self.store.latest()?, &message.project, &message.lock)?;
        let ticket: TicketId = new_id();
        let acquired = self.change(request, |message, _, _| {
            Ok(Command::Lock(LockCommand::Acquire {
                lock: lock.clone(),
                ticket,
                owner: convert::line("owner", message.owner.clone())?,
                ttl_ms: message.ttl_ms,
                wait_ms: message.wait_ms,
            }))
        });
        let outcome = acquired.await?.into_inner();
        if validate_only {
            return Ok(v1::AcquireLockResponse { outcome: Some(outcome), ..Default::default() });
        }
        // A retry continues with the first request's ticket.
        let ticket =
            outcome.object.parse().map_err(|_| Status::internal("the ticket is not an id"))?;
        self.store.read(Consistency::AtLeast(Revision::from_u64(outcome.revision))).await?;
        let mut views = self.store.views()?;
        let wait_ended = views
            .wait_for(|view| !matches!(ticket_state(view, &lock, ticket), TicketState::Waiting));
        let _ = tokio::time::timeout(timeout, wait_ended).await;
        let (held, fence, ttl_ms) = match ticket_state(&self.store.latest()?, &lock, ticket) {
            TicketState::Held(lock) => (true, lock.holder.fence.as_u64(), lock.holder.ttl_ms),
            TicketState::Waiting => (false, 0, 0),
            TicketState::Missing => {
                let message = format!("lock {} was not released in time, or has expired", lock.1);
                return Err(errors::rejected(Rejected::new(Reason::LockHeld, message)));
            }
        };
        Ok(v1::AcquireLockResponse { held, fence, ttl_ms, outcome: Some(outcome) })
    }

    async fn change_held_lock(
        &self,
        request: Request<v1::HeldLockRequest>,
        verb: &str,
        command: impl Fn(LockKey, Fence) -> LockCommand + Send + Sync,
    ) -> Reply {
        let mut message = request.into_inner();
        let mutation = message.mutation.take();
        let lock = lock_key(&self.store.latest()?, &message.project, &message.lock)?;
        let fence = message.fence;
        let verb = Verb { name: verb.to_owned(), of: Some(message) };
        self.change_with_digest("novacron::api::locks::Verb", mutation, &verb, |_, _, _| {
            Ok(Command::Lock(command(lock.clone(), Fence::from_u64(fence))))
        })
        .await
    }
}
