//! The devices that stay free for the VMs of a lost host, while `failover-reserve` is set.

use std::collections::BTreeMap;

use super::Planned;
use crate::{State, host::Host, name::Name, setting::Key, vm::Vm};

/// Numbers of units, by [`State::device_owner`].
type ByOwner = BTreeMap<String, u32>;

/// A host's part in the reserve of one kind.
#[derive(Default)]
struct Share {
    /// The free units that any project can take.
    clean: u32,
    /// The free units that only their last owner can take.
    uncleaned: ByOwner,
    /// The units of its VMs that fail over.
    needed: ByOwner,
}

impl Share {
    fn of(
        state: &State,
        host: &Host,
        kind: &Name,
        planned: Planned,
        is_open: bool,
    ) -> Option<Share> {
        let stock = host.devices().get(kind)?;
        let (mut free, mut uncleaned, mut needed) =
            (stock.units, stock.used_by.clone(), ByOwner::new());
        for (vm, count) in state.holders(host.id, kind, planned) {
            let owner = state.device_owner(&vm.project);
            free = free.saturating_sub(count);
            if let Some(units) = uncleaned.get_mut(&owner) {
                *units = units.saturating_sub(count);
            }
            if vm.spec.failover.is_enabled() {
                *needed.entry(owner).or_default() += count;
            }
        }
        Some(match is_open {
            true => {
                Share { clean: free.saturating_sub(uncleaned.values().sum()), uncleaned, needed }
            }
            false => Share { needed, ..Share::default() },
        })
    }
}

/// Counts the units of a kind that a failover would lack, summed over the loss of each host. Only open hosts take VMs.
fn shortage(state: &State, kind: &Name, planned: Planned, is_open: &dyn Fn(&Host) -> bool) -> u32 {
    let hosts = state.hosts.values();
    let shares: Vec<Share> =
        hosts.filter_map(|it| Share::of(state, it, kind, planned, is_open(it))).collect();
    let all_clean: u32 = shares.iter().map(|share| share.clean).sum();
    let lacking = shares.iter().map(|lost| {
        let needed_clean = lost.needed.iter().map(|(owner, needed)| {
            let own = |share: &Share| share.uncleaned.get(owner).copied().unwrap_or(0);
            needed.saturating_sub(shares.iter().map(own).sum::<u32>() - own(lost))
        });
        needed_clean.sum::<u32>().saturating_sub(all_clean - lost.clean)
    });
    lacking.sum()
}

/// Whether the VMs of any one host could still fail over with their devices, after this VM is placed on `host`.
#[must_use]
pub fn keeps_device_reserve(state: &State, vm: &Vm, host: &Host, planned: Planned) -> bool {
    vm.spec.devices.keys().all(|kind| {
        shortage(state, kind, &[planned, &[(vm.id, host.id)]].concat(), &Host::is_schedulable) == 0
    })
}

impl State {
    /// Whether the failover reserve lacks more devices without this host than with it.
    #[must_use]
    pub fn reserve_needs_devices_of(&self, host: &Host) -> bool {
        let shortage = |kind, is_on| {
            shortage(self, kind, &[], &|it| {
                if it.id == host.id { is_on } else { it.is_schedulable() }
            })
        };
        self.setting(Key::FailoverReserve) > 0
            && host.devices().keys().any(|kind| shortage(kind, false) > shortage(kind, true))
    }
}
