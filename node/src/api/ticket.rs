//! Tickets for websockets. A browser cannot send an `Authorization` header with a websocket, so the page requests a
//! ticket first. The ticket appears in the URL, so it is single-use and short-lived.

use std::{
    collections::BTreeMap,
    sync::Arc,
    time::{Duration, Instant},
};

use domain::id::{Digest, VmId};
use parking_lot::Mutex;
use proto::{convert::invalid, v1};
use tonic::{Request, Response, Status, metadata::MetadataMap};

use super::{
    Api, Reply,
    auth::{self, Caller},
    call::{self, Call},
    errors,
    guest_connection::{GuestPort, find_instance},
    secret,
};

/// How long a ticket can be used.
const LIFETIME: Duration = Duration::from_secs(30);
/// Most unused tickets on one node.
const TICKETS_MAX: usize = 1_024;
/// Most unused tickets of one credential, so that it cannot use up the node's limit.
const TICKETS_PER_CALLER_MAX: usize = 64;

/// The guest and port that a ticket connects to, and its caller.
pub(super) struct Ticket {
    pub(super) caller: Caller,
    /// The call that has asked for the ticket.
    pub(super) call: Arc<Call>,
    /// Headers of the request for the ticket, for forwarding to another node with the same credential.
    pub(super) metadata: MetadataMap,
    pub(super) vm: VmId,
    pub(super) project: String,
    pub(super) port: GuestPort,
}

/// Unused tickets and their expiry times, by hash.
#[derive(Clone, Default)]
pub(crate) struct Tickets(Arc<Mutex<BTreeMap<Digest, (Instant, Ticket)>>>);

impl Tickets {
    fn issue(&self, ticket: Ticket, now: Instant) -> Result<String, Status> {
        let mut all = self.0.lock();
        all.retain(|_, (expiry, _)| *expiry > now);
        let principal = &ticket.caller.principal;
        let caller_tickets =
            all.values().filter(|(_, other)| other.caller.principal == *principal).count();
        if all.len() >= TICKETS_MAX || caller_tickets >= TICKETS_PER_CALLER_MAX {
            let message = format!("too many tickets are unused; try again in {LIFETIME:?}");
            return Err(Status::resource_exhausted(message));
        }
        let secret = secret::random_secret();
        all.insert(Digest::sha256(secret.as_bytes()), (now + LIFETIME, ticket));
        Ok(secret)
    }

    /// Consumes a ticket. `None` if it is unknown or expired.
    pub(super) fn redeem(&self, secret: &str, now: Instant) -> Option<Ticket> {
        let mut all = self.0.lock();
        let (expiry, ticket) = all.remove(&Digest::sha256(secret.as_bytes()))?;
        (expiry > now).then_some(ticket)
    }
}

impl Api {
    pub(super) async fn ticket(
        &self,
        request: Request<v1::CreateTicketRequest>,
    ) -> Reply<v1::Ticket> {
        let (metadata, _, message) = request.into_parts();
        let port = GuestPort::ALL.into_iter().find(|port| port.as_str() == message.to);
        let unknown = || errors::rejected(invalid("to", "must be console or screen"));
        let port = port.ok_or_else(unknown)?;
        let view = self.view(None).await?;
        let vm = find_instance(&view, &message.project, &message.vm, port.capability())?.vm;
        let node = view.node(self.store.node());
        let node = node.ok_or_else(|| Status::unavailable("the node is not yet a member"))?;
        let caller = auth::caller()?;
        let call =
            call::current().ok_or_else(|| Status::internal("the ticket belongs to no call"))?;
        let ticket = Ticket { caller, call, metadata, vm, project: message.project, port };
        let ticket = self.tickets.issue(ticket, Instant::now())?;
        Ok(Response::new(v1::Ticket { ticket, address: node.api_address.clone() }))
    }
}

#[cfg(test)]
mod tests {
    use domain::{
        principal::{Principal, Role},
        scope::{Rights, Scope},
    };
    use newtype_uuid::TypedUuid;

    use super::*;

    fn ticket(node: u64) -> Ticket {
        let rights = Rights { role: Role::Operator, scope: Scope::Cluster, grant: None };
        Ticket {
            caller: Caller { principal: Principal::Node(node), rights, session: None },
            call: Call::new("", [127, 0, 0, 1].into()),
            metadata: MetadataMap::new(),
            vm: TypedUuid::nil(),
            project: String::new(),
            port: GuestPort::Screen,
        }
    }

    #[test]
    fn ticket_is_single_use_and_expires() {
        let (tickets, now) = (Tickets::default(), Instant::now());
        let moment = Duration::from_millis(1);
        // Time until use, and whether the ticket is accepted.
        for (after, accepted) in
            [(Duration::ZERO, true), (LIFETIME - moment, true), (LIFETIME, false)]
        {
            let secret = tickets.issue(ticket(1), now).unwrap();
            assert!(tickets.redeem("another", now).is_none());
            assert_eq!(tickets.redeem(&secret, now + after).is_some(), accepted, "{after:?}");
            assert!(tickets.redeem(&secret, now).is_none());
        }
    }

    #[test]
    fn unused_tickets_are_bounded_until_they_expire() {
        let (tickets, now) = (Tickets::default(), Instant::now());
        let fill = |node: u64, now: Instant| {
            (0..TICKETS_MAX).take_while(|_| tickets.issue(ticket(node), now).is_ok()).count()
        };
        assert_eq!(fill(1, now), TICKETS_PER_CALLER_MAX);
        let others = (2..100).map(|node| fill(node, now)).sum::<usize>();
        assert_eq!(others, TICKETS_MAX - TICKETS_PER_CALLER_MAX);
        assert_eq!(fill(1, now + LIFETIME), TICKETS_PER_CALLER_MAX);
    }
}
