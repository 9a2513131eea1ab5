//! Maps libvirt's domain states to observed states.

use domain::instance::{EndReason, ObservedState};
use drivers::HaltReason;
use virt::{domain::Domain, error::Error, sys};

use crate::record::{HoldReason, Record};

/// An observed state, and whether a leftover QEMU may have to be ended. QEMU is left over if the guest panicked while
/// libvirtd was down, if it was started only to send a stopped instance's disks, or if a start was interrupted.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct DomainState {
    pub(crate) observed: ObservedState,
    pub(crate) has_leftover_qemu: bool,
    /// Why the guest is paused, if no call paused it.
    pub(crate) halt_reason: Option<HaltReason>,
    /// The guest has shut down, and libvirt's state does not say whether it did so by itself.
    pub(crate) has_shut_down: bool,
    /// The guest has suspended itself to memory. libvirt then refuses to shut it down, pause or migrate it.
    pub(crate) is_asleep: bool,
}

impl DomainState {
    /// Whether the QEMU belongs to a start that has not resumed the guest.
    pub(crate) fn is_unfinished_start(&self, record: &Record) -> bool {
        record.starting && self.has_leftover_qemu && self.observed == ObservedState::Ready
    }

    /// An instance that has no domain.
    pub(crate) fn without_domain(observed: ObservedState) -> DomainState {
        DomainState {
            observed,
            has_leftover_qemu: false,
            halt_reason: None,
            has_shut_down: false,
            is_asleep: false,
        }
    }
}

pub(crate) fn observed(domain: &Domain, record: &Record) -> Result<DomainState, Error> {
    let (state, reason) = raw_state(domain)?;
    Ok(map_state(state, reason, record))
}

fn map_state(state: u32, reason: u32, record: &Record) -> DomainState {
    let sends_disks = record.offline && state == sys::VIR_DOMAIN_PAUSED;
    let has_not_run = record.starting
        && state == sys::VIR_DOMAIN_PAUSED
        && matches!(reason, sys::VIR_DOMAIN_PAUSED_USER | sys::VIR_DOMAIN_PAUSED_STARTING_UP);
    let has_leftover_qemu = state == sys::VIR_DOMAIN_CRASHED || sends_disks || has_not_run;
    let observed = match state {
        _ if sends_disks => ended(sys::VIR_DOMAIN_SHUTOFF_UNKNOWN, record),
        _ if has_not_run => ObservedState::Ready,
        // The guest has arrived and was not resumed yet. During the migration libvirt gives another reason.
        sys::VIR_DOMAIN_PAUSED if record.receiving => match reason {
            sys::VIR_DOMAIN_PAUSED_USER => ObservedState::Arrived,
            _ => ObservedState::Incoming,
        },
        // The driver has paused the guest briefly, as for a pivot, and will resume it. Hide that from the node.
        sys::VIR_DOMAIN_PAUSED
            if record.held.as_ref().is_some_and(HoldReason::is_transient_pause) =>
        {
            ObservedState::Running
        }
        sys::VIR_DOMAIN_PAUSED => ObservedState::Paused,
        sys::VIR_DOMAIN_CRASHED => ObservedState::Stopped(EndReason::Crashed),
        sys::VIR_DOMAIN_SHUTOFF => ended(reason, record),
        // Running, blocked, shutting down, or asleep until the driver wakes it.
        _ => ObservedState::Running,
    };
    let halt_reason = match reason {
        _ if observed != ObservedState::Paused => None,
        sys::VIR_DOMAIN_PAUSED_IOERROR => Some(HaltReason::DiskError),
        sys::VIR_DOMAIN_PAUSED_WATCHDOG => Some(HaltReason::Watchdog),
        sys::VIR_DOMAIN_PAUSED_CRASHED => Some(HaltReason::Crashed),
        // libvirt has no reason of its own for this. `with_halt_reason` asks QEMU.
        sys::VIR_DOMAIN_PAUSED_UNKNOWN => Some(HaltReason::InternalError),
        _ => None,
    };
    let has_shut_down = state == sys::VIR_DOMAIN_SHUTOFF
        && reason == sys::VIR_DOMAIN_SHUTOFF_SHUTDOWN
        && observed == ObservedState::Stopped(EndReason::Shutdown)
        && record.ended.is_none();
    let is_asleep = state == sys::VIR_DOMAIN_PMSUSPENDED;
    DomainState { observed, has_leftover_qemu, halt_reason, has_shut_down, is_asleep }
}

fn ended(reason: u32, record: &Record) -> ObservedState {
    if reason == sys::VIR_DOMAIN_SHUTOFF_MIGRATED && record.sending {
        return ObservedState::Stopped(EndReason::Migrated);
    }
    if record.starts == 0 {
        return ObservedState::Ready;
    }
    if let Some(ended) = record.ended {
        return ObservedState::Stopped(ended);
    }
    match reason {
        sys::VIR_DOMAIN_SHUTOFF_SHUTDOWN => ObservedState::Stopped(EndReason::Shutdown),
        sys::VIR_DOMAIN_SHUTOFF_DESTROYED => ObservedState::Stopped(EndReason::Killed),
        sys::VIR_DOMAIN_SHUTOFF_CRASHED | sys::VIR_DOMAIN_SHUTOFF_FAILED => {
            ObservedState::Stopped(EndReason::Crashed)
        }
        // libvirtd forgets shutoff reasons when it restarts. If the driver had seen the reason, the record would have
        // it. So assume a crash.
        _ => ObservedState::Stopped(EndReason::Crashed),
    }
}

/// Whether a guest is paused.
pub(crate) fn is_paused(domain: &Domain) -> Result<bool, Error> {
    Ok(raw_state(domain)?.0 == sys::VIR_DOMAIN_PAUSED)
}

/// The state and its reason as numbers, because the virt crate's enums are not suited to matching.
#[allow(unsafe_code, reason = "one call of libvirt with two out parameters")]
fn raw_state(domain: &Domain) -> Result<(u32, u32), Error> {
    let (mut state, mut reason) = (0, 0);
    // SAFETY: the domain lives as long as the reference, and both pointers are to locals.
    let result = unsafe { sys::virDomainGetState(domain.as_ptr(), &mut state, &mut reason, 0) };
    if result < 0 {
        return Err(Error::last_error());
    }
    Ok((u32::try_from(state).unwrap_or(0), u32::try_from(reason).unwrap_or(0)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn libvirt_state_and_reason_map_to_observed_state() {
        let started = Record { starts: 1, ..Record::default() };
        let incoming = Record { receiving: true, ..started.clone() };
        let recorded = Record { ended: Some(EndReason::Killed), ..started.clone() };
        let held = Record { held: Some(HoldReason::MergePivot("a".into())), ..started.clone() };
        let (paused, off) = (sys::VIR_DOMAIN_PAUSED, sys::VIR_DOMAIN_SHUTOFF);
        let (full, down) = (sys::VIR_DOMAIN_PAUSED_IOERROR, sys::VIR_DOMAIN_SHUTOFF_SHUTDOWN);
        let (crashed, killed) =
            (ObservedState::Stopped(EndReason::Crashed), ObservedState::Stopped(EndReason::Killed));
        let rows = [
            (&started, paused, sys::VIR_DOMAIN_PAUSED_USER, ObservedState::Paused, None, false),
            (&started, paused, full, ObservedState::Paused, Some(HaltReason::DiskError), false),
            (
                &started,
                paused,
                sys::VIR_DOMAIN_PAUSED_WATCHDOG,
                ObservedState::Paused,
                Some(HaltReason::Watchdog),
                false,
            ),
            (
                &started,
                paused,
                sys::VIR_DOMAIN_PAUSED_CRASHED,
                ObservedState::Paused,
                Some(HaltReason::Crashed),
                false,
            ),
            (
                &started,
                paused,
                sys::VIR_DOMAIN_PAUSED_UNKNOWN,
                ObservedState::Paused,
                Some(HaltReason::InternalError),
                false,
            ),
            (&held, paused, sys::VIR_DOMAIN_PAUSED_USER, ObservedState::Running, None, false),
            (&incoming, paused, full, ObservedState::Incoming, None, false),
            (&started, sys::VIR_DOMAIN_RUNNING, full, ObservedState::Running, None, false),
            (&started, off, down, ObservedState::Stopped(EndReason::Shutdown), None, true),
            (&recorded, off, down, killed, None, false),
            (&started, off, sys::VIR_DOMAIN_SHUTOFF_CRASHED, crashed, None, false),
            (&Record::default(), off, down, ObservedState::Ready, None, false),
        ];
        for (record, state, reason, observed, halt_reason, has_shut_down) in rows {
            let actual = map_state(state, reason, record);
            assert_eq!(
                actual,
                DomainState {
                    observed,
                    has_leftover_qemu: false,
                    halt_reason,
                    has_shut_down,
                    is_asleep: false
                },
                "{reason}"
            );
        }
    }

    #[test]
    fn guest_that_a_start_has_not_resumed_is_not_reported_as_paused() {
        let record = Record { starts: 1, starting: true, ..Record::default() };
        for (state, reason, observed) in [
            (sys::VIR_DOMAIN_PAUSED, sys::VIR_DOMAIN_PAUSED_USER, ObservedState::Ready),
            (sys::VIR_DOMAIN_PAUSED, sys::VIR_DOMAIN_PAUSED_STARTING_UP, ObservedState::Ready),
            (sys::VIR_DOMAIN_PAUSED, sys::VIR_DOMAIN_PAUSED_IOERROR, ObservedState::Paused),
            (sys::VIR_DOMAIN_RUNNING, sys::VIR_DOMAIN_RUNNING_UNPAUSED, ObservedState::Running),
        ] {
            let actual = map_state(state, reason, &record);
            assert_eq!(actual.observed, observed, "{state} {reason}");
            assert_eq!(actual.is_unfinished_start(&record), observed == ObservedState::Ready);
        }
    }
}
