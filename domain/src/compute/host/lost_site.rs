//! The hosts that a restored cluster knows only from its backup.

use std::sync::Arc;

use super::{Evidence, Host};
use crate::{Revision, State};

impl Host {
    /// Whether an admin has confirmed that it is off. One that an agent has powered off may be back soon.
    pub(crate) fn is_confirmed_dead(&self) -> bool {
        self.fencing_evidence() == Some(Evidence::Person)
    }

    fn known_until(&self) -> Option<Revision> {
        Some(self.machine()?.comparison.known_until).filter(|it| *it != Revision::ZERO)
    }
}

impl State {
    /// Whether a host was at the site from whose state this one was restored, and has not been back.
    pub(crate) fn was_at_lost_site(&self, host: &Host) -> bool {
        host.machine().is_some_and(|machine| !machine.was_far)
            && host.fence.epoch() < self.epoch
            && !host.is_guest_state_known()
    }

    /// Those of these hosts that are not confirmed dead yet.
    pub fn hosts_of_lost_site(&self) -> impl Iterator<Item = &Arc<Host>> {
        self.hosts.values().filter(|host| self.was_at_lost_site(host) && !host.is_confirmed_dead())
    }

    /// Whether a host from before the last restore is back.
    pub(crate) fn has_returned_host(&self) -> bool {
        let last = self.hosts.values().filter_map(|host| host.known_until()).max();
        self.hosts
            .values()
            .any(|host| host.is_reachable() && last.is_some() && host.known_until() == last)
    }

    /// Whether this cluster was restored, and nothing shows yet that it replaces the original. It may be a drill.
    pub(crate) fn may_be_drill(&self) -> bool {
        self.restored_at().is_some()
            && self.hosts_of_lost_site().next().is_some()
            && !self.has_returned_host()
    }
}
