//! The boots that a shutdown ends. A machine powers off only in its recorded boot, and counts as back with another.

use super::{Shutdown, Step};
use crate::{Feature, State, host::Host, id::BootId};

fn reachable_machines(state: &State) -> impl Iterator<Item = (&Host, BootId)> {
    let hosts = state.hosts.values().filter(|host| host.is_reachable() && state.is_at_site(host));
    hosts.filter_map(|host| Some((&**host, host.boot()?)))
}

impl Shutdown {
    /// The number of its hosts that have booted again.
    #[must_use]
    pub fn reboots(&self, state: &State) -> usize {
        let rebooted = self.boots.iter().filter(|(id, boot)| {
            state.hosts.get(*id).is_some_and(|host| host.boot() != Some(**boot))
        });
        rebooted.count()
    }

    /// Whether most of its hosts have booted again, so that the others should stay on. A single one may have crashed.
    #[must_use]
    pub fn has_power_returned(&self, state: &State) -> bool {
        2 * self.reboots(state) > self.boots.len()
    }

    pub(super) fn record_boots(&mut self, state: &State) {
        self.boots.extend(reachable_machines(state).map(|(host, boot)| (host.id, boot)));
    }

    /// Adds the hosts that were unreachable at the request, unless they may have returned with the power.
    pub(super) fn record_late_boots(&mut self, state: &State) {
        for (host, boot) in reachable_machines(state) {
            if !self.boots.contains_key(&host.id) && self.admits(state, host) {
                self.boots.insert(host.id, boot);
            }
        }
    }

    fn admits(&self, state: &State, late: &Host) -> bool {
        if !state.has(Feature::ShutdownHolds) || self.boots.is_empty() {
            return self.step == Step::Stopping;
        }

        // Leases outlast a power cut, since their time stands still. Only a later renewal proves that a host is on.
        self.step != Step::Starting
            && self.boots.iter().all(|(id, boot)| {
                let lease = state.leases.get(id);
                lease.is_some_and(|lease| lease.boot == *boot && lease.at_ms > late.granted_ms)
            })
    }
}
