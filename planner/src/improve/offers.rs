//! Lists the cheaper machines that a rented VM could have. Prices are millionths of the cluster's currency per hour.

use std::collections::BTreeMap;

use domain::{
    State,
    advice::{AdviceChange, Commitment, Shape},
    host::{Capacity, Zone},
    region::Offer,
    vm::Vm,
};

use super::{expected_load, sizes};
use crate::place::moves::{Mover, Moves};

/// The regions of one provider that are listed for a VM: the best and the runner-up. All have the same limits, so others
/// are no better unless a commitment or anti-affinity is involved.
const REGIONS_PER_PROVIDER: usize = 2;

/// A machine that a VM has or could have.
#[derive(Clone, Copy)]
pub(super) struct Machine<'a> {
    pub(super) zone: &'a Zone,
    pub(super) machine_type: &'a str,
    pub(super) vcpus: u32,
    pub(super) memory_mib: u32,
    pub(super) price: u64,
    /// The price of the VM's disks and address.
    pub(super) extras: u64,
    /// The commitment for its family.
    pub(super) commitment: Option<&'a Commitment>,
    /// Whether that commitment pays for it.
    pub(super) is_paid: bool,
}

impl Machine<'_> {
    pub(super) const fn cost(&self) -> u64 {
        self.extras.saturating_add(if self.is_paid { 0 } else { self.price })
    }
}

/// A rented VM that advice may change.
pub(super) struct Rented<'a> {
    pub(super) vm: &'a Vm,
    pub(super) from: Shape,
    pub(super) present: Machine<'a>,
    /// The least vCPUs and memory of another machine.
    pub(super) needed: (u32, u32),
    /// Whether it would take its disk along, and keep its size.
    is_migrating: bool,
    /// Set if the plan can move the VM to another host or zone.
    pub(super) mover: Option<Mover<'a>>,
    /// Cheaper machines, each with the index of its zone; the cheapest first.
    pub(super) options: Vec<(usize, Machine<'a>)>,
}

impl Rented<'_> {
    /// The VM on another machine. Its spec shrinks only as far as that requires.
    pub(super) fn shape(&self, moves: &Moves, host: usize, machine: Option<&Machine>) -> Shape {
        let (vcpus, memory_mib) = machine.map_or(self.needed, |it| (it.vcpus, it.memory_mib));
        Shape {
            host: moves.host(host).id,
            vcpus: vcpus.min(self.from.vcpus),
            memory_mib: memory_mib.min(self.from.memory_mib),
            machine_type: machine.map(|it| it.machine_type.to_owned()),
        }
    }

    pub(super) fn change(&self, to: Shape) -> AdviceChange {
        let (vm, from) = (self.vm.id, self.from.clone());
        if self.is_migrating {
            AdviceChange::Migrate { vm, from, to }
        } else {
            AdviceChange::Vm { vm, from, to }
        }
    }
}

/// A zone's machine types that have a price and are not sold out, the cheapest first.
struct Stock<'a> {
    host: usize,
    zone: &'a Zone,
    offers: Vec<(u64, &'a Offer, Option<&'a Commitment>)>,
}

/// The requirements that decide which machine types fit a VM.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Demand<'a> {
    size: (u32, u32),
    allow_shared_cpu: bool,
    machine_type: Option<&'a str>,
    disk_mib: u32,
}

/// The machine types of all zones.
pub(super) struct Catalogue<'a> {
    stocks: Vec<Stock<'a>>,
    /// The best machines of all zones for each demand so far. Many VMs have the same.
    shortlists: BTreeMap<Demand<'a>, Vec<(usize, Machine<'a>)>>,
}

impl<'a> Stock<'a> {
    fn of(state: &'a State, host: usize, zone: &'a Zone) -> Option<Stock<'a>> {
        let (prices, currency) = (&state.providers.get(&zone.provider)?.prices, state.currency());
        let mut offers = Vec::new();
        for offer in &state.regions.get(&(zone.provider, zone.region.clone()))?.offers {
            let price = prices.on_demand_price(&zone.region, offer, &currency);
            if price > 0 && !zone.is_backing_off(&offer.machine_type, state.now_ms) {
                let commitment = state.commitment_for(zone, &offer.machine_type);
                offers.push((price, offer, commitment.map(|it| &**it)));
            }
        }
        offers.sort_by_key(|(price, offer, _)| (*price, *offer));
        Some(Stock { host, zone, offers })
    }

    /// The `count` cheapest types that fit, and the cheapest of each commitment as if that paid for it.
    fn best(&self, demand: Demand, count: usize) -> Vec<(usize, Machine<'a>)> {
        let fitting = self.offers.iter().filter(|(_, offer, _)| {
            offer.fits(demand.size.0, demand.size.1, demand.allow_shared_cpu)
                && offer.disk_mib >= demand.disk_mib
                && demand.machine_type.is_none_or(|name| name == offer.machine_type)
        });
        let mut best = Vec::new();
        for (rank, &(price, offer, commitment)) in fitting.enumerate() {
            let machine = Machine {
                zone: self.zone,
                machine_type: &offer.machine_type,
                vcpus: offer.vcpus,
                memory_mib: offer.memory_mib,
                price,
                extras: 0,
                commitment,
                is_paid: false,
            };
            best.extend((rank < count).then_some((self.host, machine)));
            if commitment.is_some()
                && !best.iter().any(|(_, it)| it.is_paid && it.commitment == commitment)
            {
                best.push((self.host, Machine { is_paid: true, ..machine }));
            }
        }
        best
    }
}

impl<'a> Catalogue<'a> {
    pub(super) fn of(state: &'a State) -> Catalogue<'a> {
        let hosts = state.hosts.values().enumerate();
        let stocks = hosts.filter_map(|(index, host)| Stock::of(state, index, host.zone()?));
        Catalogue { stocks: stocks.collect(), shortlists: BTreeMap::new() }
    }

    /// Collects a VM's options. `None` if it is not rented, may not change, or is paid for by a commitment.
    pub(super) fn rented(
        &mut self,
        moves: &Moves<'a>,
        vm: &'a Vm,
        is_migrating: bool,
    ) -> Option<Rented<'a>> {
        let state = moves.state;
        let present =
            present_machine(state, vm).filter(|it| !it.is_paid && state.may_resize(vm))?;
        let needed = match vm.spec.rent.as_ref()?.machine_type {
            Some(_) => (vm.spec.vcpus, vm.spec.memory_mib),
            None => sizes::needed(state, vm, (present.vcpus, present.memory_mib)),
        };
        let least = if is_migrating { (vm.spec.vcpus, vm.spec.memory_mib) } else { (0, 0) };
        let needed = (needed.0.max(least.0), needed.1.max(least.1));
        let (cpu_millicores, memory_mib) = (u64::from(needed.0) * 1000, needed.1.into());
        let allocation = Capacity { cpu_millicores, memory_mib, ..vm.required_capacity() };
        let load = expected_load(state, vm, allocation, state.host_of(vm)?);
        let mover =
            (is_migrating || state.may_recreate(vm)).then(|| moves.placing(vm, load)).flatten();
        let mover = mover.map(|mover| mover.resized(allocation));
        let mut rented = Rented {
            vm,
            from: state.shape_of(vm)?,
            present,
            needed,
            is_migrating,
            mover,
            options: Vec::new(),
        };
        rented.options = acceptable(moves, &rented, self.cheaper(moves, &rented)?);
        Some(rented)
    }

    /// The machines that fit the VM and cost less than its own, the cheapest first.
    fn cheaper(
        &mut self,
        moves: &Moves<'a>,
        rented: &Rented<'a>,
    ) -> Option<Vec<(usize, Machine<'a>)>> {
        let (state, vm, present) = (moves.state, rented.vm, &rented.present);
        let rent = vm.spec.rent.as_ref()?;
        let demand = Demand {
            size: rented.needed,
            allow_shared_cpu: rent.allow_shared_cpu || rent.machine_type.is_some(),
            machine_type: rent.machine_type.as_deref(),
            disk_mib: 0,
        };
        let own = self.stocks.iter().find(|it| moves.host(it.host).id == rented.from.host)?;
        // A disk that comes with the machine cannot shrink.
        let has_disks = own.offers.iter().any(|(_, offer, _)| offer.disk_mib > 0);
        let record = state.instance_of(vm.id)?.machine.as_ref().filter(|_| has_disks);
        let mut found =
            own.best(Demand { disk_mib: record.map_or(0, |it| it.disk_mib), ..demand }, 2);
        found.retain(|(_, it)| it.machine_type != present.machine_type && !rented.is_migrating);
        if rented.mover.is_some() {
            let all = || self.stocks.iter().flat_map(|stock| stock.best(demand, 1)).collect();
            let shortlist = self.shortlists.entry(demand).or_insert_with(all).iter();
            found.extend(shortlist.filter(|(_, it)| !is_same_region(it.zone, present.zone)));
        }
        found.retain_mut(|(_, it)| {
            it.extras = state.extra_prices(vm, it.zone).total();
            // Within its own commitment, a VM only saves the difference.
            let can_pay = || {
                it.commitment != present.commitment
                    && state.is_committed(vm, it.zone, it.machine_type, it.vcpus)
            };
            it.cost() < present.cost() && (!it.is_paid || can_pay())
        });
        found.sort_by_key(|(_, it)| it.cost());
        Some(found)
    }
}

fn is_same_region(a: &Zone, b: &Zone) -> bool {
    a.provider == b.provider && a.region == b.region
}

fn present_machine<'a>(state: &'a State, vm: &'a Vm) -> Option<Machine<'a>> {
    let (rental, zone) = (state.instance_of(vm.id)?.rental.as_ref()?, state.host_of(vm)?.zone()?);
    let offers = &state.regions.get(&(zone.provider, zone.region.clone()))?.offers;
    let offer = offers.iter().find(|offer| offer.machine_type == rental.machine_type);
    Some(Machine {
        zone,
        machine_type: &rental.machine_type,
        vcpus: rental.vcpus,
        memory_mib: offer.map_or(vm.spec.memory_mib, |offer| offer.memory_mib),
        price: rental.price_micros_per_hour,
        extras: state.extra_prices(vm, zone).total(),
        commitment: state.commitment_for(zone, &rental.machine_type).map(|it| &**it),
        is_paid: state.is_committed(vm, zone, &rental.machine_type, rental.vcpus),
    })
}

/// Keeps the options that the VM's rules and all limits allow. A user who has dismissed a restart or a move is not asked
/// for one that saves less.
fn acceptable<'a>(
    moves: &Moves<'a>,
    rented: &Rented<'a>,
    options: Vec<(usize, Machine<'a>)>,
) -> Vec<(usize, Machine<'a>)> {
    let (state, has_rules) = (moves.state, moves.domains.concern(rented.vm.id));
    let (mut kept, mut mover) = (Vec::new(), rented.mover.as_ref());
    // The state's check is slow, and has the same result for one type in all zones of a region.
    let mut checked: Vec<(Machine, bool)> = Vec::new();
    for (host, machine) in options {
        let known = checked.iter().find(|(it, _)| {
            (it.machine_type, it.is_paid) == (machine.machine_type, machine.is_paid)
                && is_same_region(it.zone, machine.zone)
        });
        let known = known.map(|(_, is_accepted)| *is_accepted);
        let stays = moves.host(host).id == rented.from.host;
        let better = checked.iter().filter(|(it, is_accepted)| {
            *is_accepted && !it.is_paid && it.zone.provider == machine.zone.provider
        });
        let is_useful = has_rules || (known.is_none() && better.count() < REGIONS_PER_PROVIDER);
        if !(stays || (is_useful && mover.is_some_and(|mover| moves.allows(mover, host)))) {
            continue;
        }
        let change = rented.change(rented.shape(moves, host, Some(&machine)));
        match state.is_dismissed(&change) {
            true if stays => break,
            true => mover = None,
            false => {
                let is_accepted = known.unwrap_or_else(|| state.advice_refusal(&change).is_none());
                checked.extend(known.is_none().then_some((machine, is_accepted)));
                kept.extend(is_accepted.then_some((host, machine)));
            }
        }
    }
    kept
}
