//! Divides the price of each own host among its VMs: half of it by CPU, and half by memory.
//!
//! The shares are billed once an hour, to the VMs that are there at its end. So creating a VM writes no bill.

use std::collections::BTreeMap;

use super::{Account, HostPrice, Source, bill, narrow};
use crate::{
    Draft, State,
    host::{Capacity, Host},
    id::HostId,
    vm::Vm,
};

/// The part of `price` that `allocated` pays, on a host that divides it over `total`.
fn share(price: u64, allocated: Capacity, total: Capacity) -> u64 {
    let half =
        |part: u64, whole: u64| i128::from(price) * i128::from(part) / i128::from(whole.max(1)) / 2;
    narrow(
        half(allocated.cpu_millicores, total.cpu_millicores)
            + half(allocated.memory_mib, total.memory_mib),
    )
}

impl State {
    /// The hourly price of `allocated` on an own host. `None` if the host has no price.
    #[must_use]
    pub fn host_share(&self, host: &Host, allocated: Capacity) -> Option<u64> {
        Some(share(self.host_micros_per_hour(host.id)?, allocated, self.priced_capacity(host)))
    }

    /// The current hourly price of a VM: its rented machine with disks and address, or its share of an own host. `None`
    /// if it has no host, or its host has no price.
    #[must_use]
    pub fn vm_micros_per_hour(&self, vm: &Vm) -> Option<u64> {
        let instance = self.instance_of(vm.id)?;
        match instance.rental {
            Some(_) => Some(self.charges.get(&(vm.id, instance.id))?.micros_per_hour),
            None => self.host_share(self.hosts.get(&instance.host)?, instance.allocated),
        }
    }

    /// The hourly price of all machines at a provider, with their disks and addresses.
    #[must_use]
    pub fn provider_micros_per_hour(&self, provider: crate::id::ProviderId) -> u64 {
        let instances = self.zones_of(provider).flat_map(|zone| self.instances_on(zone.id));
        let charges =
            instances.filter_map(|instance| self.charges.get(&(instance.vm, instance.id)));
        charges.map(|charge| charge.micros_per_hour).fold(0, u64::saturating_add)
    }

    /// The hourly price that a VM would have if it were placed on `host` now. `None` if no machine can be rented there,
    /// or an own host has no price.
    #[must_use]
    pub fn planned_micros_per_hour(&self, vm: &Vm, host: &Host) -> Option<u64> {
        let Some(zone) = host.zone() else { return self.host_share(host, vm.required_capacity()) };
        let machine = self.rental(vm, host).ok()?.price_micros_per_hour;
        Some(machine.saturating_add(self.extra_prices(vm, zone).total()))
    }

    /// The capacity over which a host's price is divided. The VMs of an overcommitted host pay no more than its price.
    fn priced_capacity(&self, host: &Host) -> Capacity {
        host.allocatable().max_each(self.allocated_on(host.id))
    }

    /// The hourly price of own hosts for each account, at the prices of `wall_ms`. They add up to the hosts' prices.
    #[must_use]
    pub fn host_shares(&self, wall_ms: u64) -> BTreeMap<Account, u64> {
        let mut shares: BTreeMap<Account, u64> = BTreeMap::new();
        for row in self.host_prices.values() {
            let price = row.micros_per_hour(self.power_micros_per_kwh(), wall_ms);
            let host = self.hosts.get(&row.host);
            let region = host.and_then(|host| host.label("region")).unwrap_or_default().to_owned();
            let total = host.map(|host| self.priced_capacity(host)).unwrap_or_default();
            let mut unused = price;
            for instance in self.instances_on(row.host) {
                let Some(vm) = self.vms.get(&instance.vm) else { continue };
                let part = share(price, instance.allocated, total);
                let account = Account::of(self, vm, Source::OwnHosts, region.clone());
                let sum = shares.entry(account).or_default();
                (*sum, unused) = (sum.saturating_add(part), unused - part);
            }
            let sum = shares.entry(Account { region, ..Account::default() }).or_default();
            *sum = sum.saturating_add(unused);
        }
        shares
    }

    /// Splits the time from `from` to `to` where the purchase of a host is written off. Returns the end of each part.
    pub(super) fn host_price_changes(&self, from: u64, to: u64) -> Vec<u64> {
        let rows = self.host_prices.values().filter(|row| row.purchase_micros > 0);
        let changes =
            rows.map(|row| row.written_off_wall_ms()).filter(|at| (from..to).contains(at));
        let mut ends: Vec<_> = changes.chain([to]).filter(|end| *end > from).collect();
        ends.sort_unstable();
        ends.dedup();
        ends
    }
}

/// Bills own hosts up to `to`, Unix milliseconds.
pub(super) fn bill_hosts(draft: &mut Draft, to: u64) {
    let mut from = draft.state().hosts_billed_wall_ms;
    if from >= to || draft.state().host_prices.is_empty() {
        return;
    }
    for end in draft.state().host_price_changes(from, to) {
        for (account, micros_per_hour) in draft.state().host_shares(from) {
            bill::add(draft, &account, micros_per_hour, from..end);
        }
        from = end;
    }
    draft.set_hosts_billed(to);
}

/// Bills own hosts up to now. Call it before a price changes, so that the new one applies only from now on.
pub(crate) fn bill_hosts_until_now(draft: &mut Draft) {
    let now = draft.state().last_wall_ms;
    bill_hosts(draft, now);
    if draft.state().host_prices.is_empty() {
        draft.set_hosts_billed(now);
    }
}

/// Bills a host that has fallen asleep or woken up to now, and changes its price.
pub(crate) fn host_changed(draft: &mut Draft, host: HostId) {
    let is_asleep = draft.state().saves_power(host);
    let row = draft.state().host_prices.get(&host).filter(|row| row.is_asleep != is_asleep);
    if let Some(row) = row.map(|row| HostPrice { is_asleep, ..HostPrice::clone(row) }) {
        bill_hosts_until_now(draft);
        draft.put(row);
    }
}

/// Bills a removed host for the last time, and deletes its price.
pub(crate) fn host_removed(draft: &mut Draft, host: HostId) {
    if draft.state().host_prices.contains_key(&host) {
        bill_hosts_until_now(draft);
        draft.delete::<HostPrice>(host);
    }
}
