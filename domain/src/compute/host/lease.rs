//! Host leases. While a node holds a host's lease, no other node acts on the host's instances. The guard, a process on
//! the host, kills the guests that may fail over before the lease expires.
//!
//! Leases are stored outside the host rows, so that the renewal every second neither writes a row nor wakes a watcher.
//!
//! A node that is about to stop announces its absence. The lease then lasts until the absence ends, even without
//! renewals. When the node is back, it ends the absence in three steps:
//!
//! 1. It requests a new lease. The lease has a higher fence, inherits the absence, and does not rely on a guard yet.
//! 2. It passes the new lease to the guard, which replaces its deadline and refuses the old fence from then on.
//! 3. It reports the guard under the new fence. Only this shortens the lease.

use std::fmt::Write as _;

use serde::{Deserialize, Serialize};

use super::Host;
use crate::{
    Draft, Feature, Fence, State,
    envelope::Outcome,
    id::{BootId, HostId},
    limit,
    reconcile::{Effect, Recheck, reconcile},
    rejected::{Reason, Rejected, Violation},
};

/// A node's time-limited ownership of a host. Times are lease time (the cluster's clock), milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Lease {
    /// The revision of the grant. A later grant has a higher fence.
    pub fence: Fence,
    /// The boot it was granted to.
    pub boot: BootId,
    /// When it was granted or last renewed.
    pub at_ms: u64,
    /// How long it lasts after `at_ms`. A renewal does not change this.
    pub ttl_ms: u64,
    /// The latest announced absence, until it has ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub absence: Option<Absence>,
}

/// An absence that the host's node announced before it stopped.
///
/// The host's guard may know of the absence, and then lets guests run until shortly before its end. So the lease must
/// not expire before that end, even if the node returns, announces a shorter absence, or gets a new lease in the same
/// boot. It may expire earlier only after the node has reported the guard under such a new lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Absence {
    /// When it was announced.
    pub since_ms: u64,
    /// The earliest time at which the lease can expire.
    pub until_ms: u64,
}

impl Lease {
    /// Creates a new lease. `previous` is the host's previous lease, if any.
    pub(super) fn grant(
        fence: Fence,
        boot: BootId,
        at_ms: u64,
        ttl_ms: u64,
        previous: Option<&Lease>,
    ) -> Lease {
        // A reboot clears the guard's deadline and ends all guests, so an absence is inherited only within one boot.
        let absence =
            previous.filter(|previous| previous.boot == boot).and_then(|previous| previous.absence);
        Lease { fence, boot, at_ms, ttl_ms, absence }
    }

    fn renewed(self, now_ms: u64) -> Lease {
        let absence = self.absence.filter(|absence| absence.until_ms > now_ms);
        Lease { at_ms: now_ms, absence, ..self }
    }

    fn with_absence(self, now_ms: u64, for_ms: u64) -> Lease {
        let until_ms = self.expires_ms().max(now_ms + for_ms);
        Lease { absence: Some(Absence { since_ms: now_ms, until_ms }), ..self.renewed(now_ms) }
    }

    /// When it expires, unless it is renewed. This is never before a deadline that a guard received under its fence.
    #[must_use]
    pub fn expires_ms(&self) -> u64 {
        let absence_end_ms = self.absence.map_or(0, |absence| absence.until_ms);
        absence_end_ms.max(self.at_ms + self.ttl_ms)
    }

    /// Whether it has expired at `now_ms`.
    #[must_use]
    pub fn is_expired(&self, now_ms: u64) -> bool {
        now_ms > self.expires_ms()
    }

    /// The end of the announced absence, if the host's node has not returned yet.
    #[must_use]
    pub fn absent_until_ms(&self, now_ms: u64) -> Option<u64> {
        /// A renewal this soon after the announcement may have been in flight, and does not show that the node is back.
        const IN_FLIGHT_MS: u64 = 5_000;
        let absence = self.absence?;
        let is_back = self.at_ms > absence.since_ms + IN_FLIGHT_MS;
        (!is_back && now_ms <= absence.until_ms).then_some(absence.until_ms)
    }
}

impl State {
    /// The remaining time of an announced absence, milliseconds, if the host's node has not returned yet.
    #[must_use]
    pub fn absence_left_ms(&self, host: HostId) -> Option<u64> {
        let until_ms = self.leases.get(&host)?.absent_until_ms(self.now_ms)?;
        Some(until_ms.saturating_sub(self.now_ms))
    }

    /// Whether the host's lease has an absence that was announced under an earlier lease. A report of the host's
    /// fencing ends it.
    #[must_use]
    pub fn has_inherited_absence(&self, host: &Host) -> bool {
        let absence = self.leases.get(&host.id).and_then(|lease| lease.absence);
        self.has(Feature::AbsenceEnds)
            && absence.is_some_and(|absence| absence.since_ms < host.granted_ms)
    }

    /// Whether the host's node has missed several renewals in a row. The lease may still be valid.
    #[must_use]
    pub fn misses_renewals(&self, host: HostId) -> bool {
        /// Nodes renew once a second.
        const LATE_MS: u64 = 5_000;
        self.leases.get(&host).is_some_and(|lease| self.now_ms > lease.at_ms + LATE_MS)
    }

    /// The refusal's text for a host that misses its renewals, but whose lease has not expired yet.
    pub(super) fn not_lost_yet(&self, host: &Host) -> Option<String> {
        let lease = self.leases.get(&host.id).filter(|_| self.misses_renewals(host.id))?;
        let left_s = lease.expires_ms().saturating_sub(self.now_ms).div_ceil(1_000).max(1);
        Some(format!(
            "host {} does not renew its lease, and counts as lost in {left_s} s; try again then",
            host.name
        ))
    }
}

/// Ends an inherited absence. The node has just reported that the guard has the deadline of the current lease, or that
/// there is no guard to rely on.
pub(super) fn end_absence(draft: &mut Draft, host: &Host) {
    let state = draft.state();
    if let Some(lease) = state.leases.get(&host.id).copied()
        && state.has_inherited_absence(host)
    {
        draft.grant_lease(host.id, Lease { absence: None, ..lease });
    }
}

/// Renews the leases that are still held with these fences. Any other host needs a new grant.
pub(super) fn renew(draft: &mut Draft, rows: &[(HostId, Fence)]) -> Result<(), Rejected> {
    extend_leases(draft, rows, Lease::renewed)
}

/// Records an announced absence for these hosts. `with_guests`: their machine shuts down, and the guests with it.
pub(super) fn announce_absence(
    draft: &mut Draft,
    rows: &[(HostId, Fence)],
    for_ms: u64,
    with_guests: bool,
) -> Result<(), Rejected> {
    if for_ms > limit::ABSENCE_MS_MAX {
        let message = format!("must be at most {}", limit::ABSENCE_MS_MAX);
        return Rejected::check_violations(vec![Violation::new("for_ms", message)]);
    }
    extend_leases(draft, rows, |lease, now_ms| lease.with_absence(now_ms, for_ms))?;
    if with_guests {
        rows.iter().for_each(|(host, fence)| {
            if draft.state().leases.get(host).is_some_and(|lease| lease.fence == *fence) {
                draft.add_effect(Effect::HostShutdown(*host));
            }
        });
    }
    Ok(())
}

/// Applies `update` to the leases that are still held with these fences. The response lists the other hosts.
fn extend_leases(
    draft: &mut Draft,
    rows: &[(HostId, Fence)],
    update: impl Fn(Lease, u64) -> Lease,
) -> Result<(), Rejected> {
    if rows.len() > limit::BATCH_MAX {
        return Err(Rejected::new(Reason::TooLarge, "too many rows in one command"));
    }
    let now_ms = draft.state().now_ms;
    let mut not_extended = String::new();
    for (host, fence) in rows {
        let state = draft.state();
        let ready = state.hosts.get(host).is_some_and(|host| host.is_reachable());
        match state.leases.get(host) {
            Some(lease) if ready && lease.fence == *fence => {
                let lease = update(*lease, now_ms);
                draft.grant_lease(*host, lease);
            }
            Some(_) | None => {
                let _ = write!(not_extended, "{host} ");
            }
        }
    }
    // The response is part of the history hash that nodes compare, so under protocol 4 it must stay empty.
    if !not_extended.is_empty() && draft.state().has(Feature::RenewalResponses) {
        draft.reply_object(NOT_EXTENDED, not_extended);
    }
    Ok(())
}

/// The object kind of a response that lists the hosts whose leases were not extended.
const NOT_EXTENDED: &str = "hosts that are not held";

/// Whether a host's lease was extended, according to the response to a
/// [`HostCommand::Renew`](super::HostCommand::Renew) or [`HostCommand::Away`](super::HostCommand::Away) that named the
/// host. Before protocol 5 the response does not say, and this always returns true.
#[must_use]
pub fn is_extended(response: &Outcome, host: HostId) -> bool {
    let host = host.to_string();
    response.kind != NOT_EXTENDED || !response.object.split(' ').any(|other| other == host)
}

/// Marks the hosts whose leases have expired as unreachable, and records any evidence that this gives.
pub(crate) fn expire(draft: &mut Draft) {
    let state = draft.state();
    let expired: Vec<HostId> = state
        .leases
        .iter()
        .filter(|(_, lease)| lease.is_expired(state.now_ms))
        .map(|(host, _)| *host)
        .collect();
    for id in &expired {
        super::mark_unreachable(draft, *id);
        reconcile(draft);
        super::fencing::lease_expired(draft, *id);
        reconcile(draft);
    }
    if !expired.is_empty() {
        draft.recheck(Recheck::Pools);
    }
}
