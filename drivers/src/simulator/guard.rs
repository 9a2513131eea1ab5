//! The guard of a simulated host: it kills guests when the host's lease expires. Guests are ended lazily, on the first
//! access after the deadline, which callers cannot tell from ending them on time.

use std::time::Duration;

use ::guard::{InjectedBug, Level, Renewal, deadline, since_boot};
use async_trait::async_trait;
use domain::{
    Fence,
    instance::{Ended, Observed},
};

use serde::{Deserialize, Serialize};

use super::{
    Simulator, lock,
    world::{HostState, abort_on_error},
};
use crate::{DriverError, ErrorKind, Guard};

/// The lease under which guests may run, and the deadline. Zero if the guard has received no lease since the boot.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct GuardLease {
    lease: u64,
    pub(super) until: Duration,
}

impl HostState {
    /// Ends the guests if the deadline has passed.
    pub(super) fn expire(&mut self) {
        let expired = self.held.filter(|held| since_boot() >= held.until);
        if let Some(held) = expired {
            self.end(false, held.until);
        }
    }

    /// Ends guests as of the time `at`: all of them, or only those that fail over.
    fn end(&mut self, all: bool, at: Duration) {
        let HostState { domains, records, changes, .. } = self;
        for (vm, domain) in domains {
            if !all && !domain.failover.is_enabled() {
                continue;
            }
            match domain.state {
                Observed::Running | Observed::Paused | Observed::Arrived => {
                    domain.state = Observed::Stopped(Ended::Crashed);
                    domain.leaving = false;
                }
                Observed::Incoming => domain.state = Observed::Ready,
                Observed::Absent | Observed::Ready | Observed::Stopped(_) => continue,
            }
            if let Some(records) = records {
                abort_on_error(records.write_at(*vm, Some(domain), None, at));
            }
            if let Some(changes) = changes {
                let _ = changes.send(*vm);
            }
        }
    }

    fn hold(&mut self, held: GuardLease) {
        self.held = Some(held);
        if let Some(records) = &self.records {
            abort_on_error(records.write_held(self.held));
        }
    }

    /// Fails unless a guest may begin to run under this lease. Always succeeds on a host without a guard.
    pub(super) fn admit(&self, lease: Fence) -> Result<(), DriverError> {
        match self.held {
            Some(held)
                if (held.lease != lease.as_u64() || since_boot() >= held.until)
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
    async fn hold(
        &self,
        Renewal { lease, requested_at, ttl }: Renewal,
    ) -> Result<Level, DriverError> {
        let mut world = lock(&self.shared.world);
        world.expire();
        let until = deadline(requested_at, ttl);
        let held = match world.held {
            Some(held) if held.lease > lease => {
                let message = "the host was given a new lease since";
                return Err(DriverError::new(ErrorKind::Fenced, message));
            }
            Some(held) if held.lease == lease => GuardLease { until: until.max(held.until), lease },
            Some(_) | None => GuardLease { lease, until },
        };
        world.hold(held);
        Ok(Level::Guard)
    }

    async fn end(&self) -> Result<(), DriverError> {
        let mut world = lock(&self.shared.world);
        world.expire();
        world.end(true, since_boot());
        if let Some(held) = world.held {
            world.hold(GuardLease { until: Duration::ZERO, ..held });
        }
        Ok(())
    }

    async fn dismiss(&self, _: u64) -> Result<(), DriverError> {
        // The simulated guard is part of its driver, and lives as long.
        let message = "a simulated host keeps its guard";
        Err(DriverError::new(ErrorKind::Permanent, message))
    }
}
