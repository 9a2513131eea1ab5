//! The guard of a simulated host: it kills guests when the host's lease expires. Guests are ended lazily, on the first
//! access after the deadline, which callers cannot tell from ending them on time.

use std::time::Duration;

use ::guard::{FencingLevel, InjectedBug, Renewal, deadline, since_boot};
use async_trait::async_trait;
use domain::{
    Fence,
    id::VmId,
    instance::{EndReason, ObservedState},
};

use serde::{Deserialize, Serialize};

use super::{
    Simulator,
    world::{Domain, HostState, abort_on_error},
};
use crate::{DriverError, ErrorKind, Guard};

/// The lease under which guests may run, and the deadline. Zero if the guard has received no lease since the boot.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct GuardLease {
    lease: u64,
    #[serde(rename = "until")]
    pub(super) expires_at: Duration,
}

impl HostState {
    /// Ends the guests if the deadline has passed.
    pub(super) fn enforce_deadline(&mut self) {
        let expired = self.guard_lease.filter(|guard_lease| since_boot() >= guard_lease.expires_at);
        if let Some(guard_lease) = expired {
            self.kill_guests(|_, it| it.failover.is_enabled(), guard_lease.expires_at);
        }
        for (vm, until) in self.vm_deadlines.clone() {
            if since_boot() >= until {
                self.kill_guests(|id, _| id == vm, until);
            }
        }
    }

    /// Ends the guests that match, as of the time `at`.
    fn kill_guests(&mut self, matches: impl Fn(VmId, &Domain) -> bool, at: Duration) {
        let HostState { domains, records, changes, .. } = self;
        for (vm, domain) in domains {
            if !matches(*vm, domain) {
                continue;
            }
            match domain.state {
                ObservedState::Running | ObservedState::Paused | ObservedState::Arrived => {
                    domain.state = ObservedState::Stopped(EndReason::Crashed);
                    domain.leaving = false;
                }
                ObservedState::Incoming => domain.state = ObservedState::Ready,
                ObservedState::Absent | ObservedState::Ready | ObservedState::Stopped(_) => {
                    continue;
                }
            }
            if let Some(records) = records {
                abort_on_error(records.write_at(*vm, Some(domain), None, at));
            }
            if let Some(changes) = changes {
                let _ = changes.send(*vm);
            }
        }
    }

    fn set_guard_lease(&mut self, guard_lease: GuardLease) {
        self.guard_lease = Some(guard_lease);
        if let Some(records) = &self.records {
            abort_on_error(records.write_guard_lease(self.guard_lease));
        }
    }

    fn persist_vm_deadlines(&self) {
        if let Some(records) = &self.records {
            abort_on_error(records.write_vm_deadlines(&self.vm_deadlines));
        }
    }

    /// Fails unless a guest may begin to run under this lease. Always succeeds on a host without a guard.
    pub(super) fn check_guard_allows(&self, lease: Fence) -> Result<(), DriverError> {
        match self.guard_lease {
            Some(guard_lease)
                if (guard_lease.lease != lease.as_u64()
                    || since_boot() >= guard_lease.expires_at)
                    && !InjectedBug::IgnoresFence.is_active() =>
            {
                let message = "the host's lease has expired, or a new one was granted since";
                Err(DriverError::new(ErrorKind::Transient, message))
            }
            Some(_) | None => Ok(()),
        }
    }
}

#[async_trait]
impl Guard for Simulator {
    async fn renew(
        &self,
        Renewal { lease, requested_at, ttl }: Renewal,
    ) -> Result<FencingLevel, DriverError> {
        let mut state = self.shared.state.lock();
        state.enforce_deadline();
        let expires_at = deadline(requested_at, ttl);
        let guard_lease = match state.guard_lease {
            Some(guard_lease) if guard_lease.lease > lease => {
                let message = "the host was given a new lease since";
                return Err(DriverError::new(ErrorKind::Fenced, message));
            }
            Some(guard_lease) if guard_lease.lease == lease => {
                GuardLease { expires_at: expires_at.max(guard_lease.expires_at), lease }
            }
            Some(_) | None => GuardLease { lease, expires_at },
        };
        state.set_guard_lease(guard_lease);
        // It cannot hang while its guests run, since they are in the same process.
        Ok(FencingLevel::Watchdog)
    }

    async fn kill_all(&self) -> Result<(), DriverError> {
        let mut state = self.shared.state.lock();
        state.enforce_deadline();
        state.kill_guests(|_, _| true, since_boot());
        if let Some(guard_lease) = state.guard_lease {
            state.set_guard_lease(GuardLease { expires_at: Duration::ZERO, ..guard_lease });
        }
        Ok(())
    }

    async fn limit_vms(&self, until: Duration, vms: &[VmId]) -> Result<(), DriverError> {
        let mut state = self.shared.state.lock();
        state.enforce_deadline();
        for vm in vms {
            let deadline = state.vm_deadlines.entry(*vm).or_default();
            *deadline = until.max(*deadline);
        }
        state.persist_vm_deadlines();
        Ok(())
    }

    async fn retain_limits(&self, vms: &[VmId]) -> Result<(), DriverError> {
        let mut state = self.shared.state.lock();
        state.enforce_deadline();
        state.vm_deadlines.retain(|vm, _| vms.contains(vm));
        state.persist_vm_deadlines();
        Ok(())
    }

    async fn dismiss(&self, _: u64) -> Result<(), DriverError> {
        // The simulated guard is part of its driver, and lives as long.
        let message = "a simulated host keeps its guard";
        Err(DriverError::new(ErrorKind::Permanent, message))
    }
}
