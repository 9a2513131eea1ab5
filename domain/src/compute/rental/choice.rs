//! Chooses the machine type for a VM in a provider's zone. The zone is stored as a host.

use super::{
    Allowance, Rental, RentalPolicy, Spend, SpotTerms, backoff_key, format_per_hour,
    nesting::can_nest,
};
use crate::{
    State,
    cost::Room,
    host::{Host, Zone},
    provider::{Currency, Provider},
    region::Offer,
    vm::Vm,
};

/// The inputs for choosing a machine.
struct Constraints<'a> {
    vm: &'a Vm,
    rent: &'a RentalPolicy,
    zone: &'a Zone,
    provider: &'a Provider,
    currency: &'a Currency,
    allowance: Allowance,
    room: Room<'a>,
    /// The minimum disk size of a type, MiB: the disk of the VM's machine cannot shrink.
    disk_mib: u32,
    now_ms: u64,
}

impl State {
    /// The machine that `vm` would get in a zone: the cheapest that is large enough and allowed.
    ///
    /// # Errors
    /// If there is none. The reason is a phrase for a placement summary, such as "3 without known prices".
    pub fn rental(&self, vm: &Vm, host: &Host) -> Result<Rental, String> {
        let zone = host.zone().ok_or("not rented")?;
        let rent = vm.spec.rent.as_ref();
        let rent = rent.ok_or("rented, which the VM does not allow (see --rent)")?;
        let provider = self.providers.get(&zone.provider).ok_or("without a provider")?;
        if provider.is_on_hold(self) {
            return Err(format!("on hold until `novacron provider confirm {}`", provider.name));
        }
        if let Some(why) = &provider.refusal {
            return Err(format!("at a provider that refuses its credentials ({why})"));
        }
        let is_elsewhere = rent.provider.as_ref().is_some_and(|name| *name != provider.name)
            || rent.region.as_ref().is_some_and(|region| *region != zone.region)
            || rent.zone.as_ref().is_some_and(|name| *name != zone.zone);
        if is_elsewhere {
            return Err("not the requested provider, region or zone".to_owned());
        }
        let offers = self.projects.get(&vm.project).map(|project| &project.offers);
        let allowance = offers.and_then(|offers| offers.providers.get(&provider.name));
        let allowance = *allowance.ok_or_else(|| {
            format!("at provider {}, which project {} may not use", provider.name, vm.project)
        })?;
        if !self.is_region_offered(&vm.project, provider, &zone.region) {
            let (name, region, project) = (&provider.name, &zone.region, &vm.project);
            return Err(format!("in {name}/{region}, which is not offered to project {project}"));
        }
        let image = self.provider_image(vm, host, provider, &zone.region)?;
        let region = self.regions.get(&(provider.id, zone.region.clone()));
        let region = region.filter(|region| region.failure.is_none() || !region.offers.is_empty());
        let region = region.ok_or("without known prices")?;
        if rent.spot && !region.has_spot() {
            return Err(format!("at provider {}, which has no spot machines there", provider.name));
        }
        if vm.expires_wall_ms().is_some_and(|until| until <= self.last_wall_ms) {
            return Err("rented, and the VM has expired".to_owned());
        }
        let room = Room::of(self, vm, (provider, zone), allowance);
        let (currency, now_ms) = (&self.currency(), self.now_ms);
        let here = self.instance_of(vm.id).filter(|instance| instance.host == host.id);
        // Offers that were read before protocol 6 have no disks.
        let has_disks = |_: &_| region.offers.iter().any(|offer| offer.disk_mib > 0);
        let machine = here.and_then(|instance| instance.machine.as_ref()).filter(has_disks);
        let disk_mib = machine.map_or(0, |machine| machine.disk_mib);
        let constraints =
            Constraints { vm, rent, zone, provider, currency, allowance, room, disk_mib, now_ms };
        let (price, offer) = constraints.cheapest_offer(self, &region.offers)?;
        let kept = here.filter(|_| region.tariff.keeps_price).and_then(|it| it.current_rental());
        let kept = kept.filter(|rental| rental.machine_type == offer.machine_type);
        let price_micros_per_hour = kept.map_or(price, |rental| rental.price_micros_per_hour);
        Ok(Rental {
            provider: provider.id,
            project: vm.project.clone(),
            since: self.revision(),
            machine_type: offer.machine_type.clone(),
            image,
            vcpus: offer.vcpus,
            price_micros_per_hour,
            spot: rent.spot.then(|| constraints.spot_terms(offer)),
            spend_until_start: None,
        })
    }

    /// The provider's name for the VM's image.
    fn provider_image(
        &self,
        vm: &Vm,
        host: &Host,
        provider: &Provider,
        region: &str,
    ) -> Result<String, String> {
        let image = self.images.get(&vm.image).ok_or("without the image")?;
        match vm.is_adopted_original() {
            true if self.instance_of(vm.id).is_some_and(|instance| instance.host != host.id) => {
                Err("not where the adopted machine is".to_owned())
            }
            // An adopted machine already has its disks, and needs no mapped image.
            true => Ok(image.name.to_string()),
            false => provider.image_in(region, image).ok_or_else(|| {
                format!("without image {} (see `novacron provider map-image`)", image.name)
            }),
        }
    }
}

impl Constraints<'_> {
    /// The cheapest acceptable offer, with its price. Types that a commitment pays for come first.
    fn cheapest_offer<'a>(
        &self,
        state: &State,
        offers: &'a [Offer],
    ) -> Result<(u64, &'a Offer), String> {
        let (prices, region) = (&self.provider.prices, &self.zone.region);
        let price = |offer| prices.price(region, offer, self.currency, self.rent.spot);
        let suitable = offers.iter().filter(|offer| self.is_suitable(offer));
        let suitable = suitable.map(|offer| (price(offer), offer)).filter(|(price, _)| *price > 0);
        let mut suitable: Vec<_> = suitable.collect();
        // Sort by actual price; the offers are in order of list price.
        suitable.sort_unstable();
        if !state.commitments.is_empty() {
            suitable.sort_by_cached_key(|(_, it)| {
                !state.is_committed(self.vm, self.zone, &it.machine_type, it.vcpus)
            });
        }
        let mut first_refusal = None;
        for (price, offer) in suitable {
            match self.refusal(price, offer) {
                None => return Ok((price, offer)),
                // Keep the cheapest offer's reason, which is the most useful.
                Some(refusal) => drop(first_refusal.get_or_insert(refusal)),
            }
        }
        let disk = match self.disk_mib {
            0 => String::new(),
            mib => format!(" with a disk of at least {mib} MiB (a machine's disk cannot shrink)"),
        };
        Err(first_refusal.unwrap_or_else(|| match &self.rent.machine_type {
            Some(machine) => format!("without machine type {machine} in this size{disk}"),
            None if self.rent.nested => {
                format!("without a machine type of this size that can run guests{disk}")
            }
            None => format!("without a machine type of this size{disk}"),
        }))
    }

    fn is_suitable(&self, offer: &Offer) -> bool {
        let (spec, rent) = (&self.vm.spec, self.rent);
        let is_requested_type = rent.machine_type.as_ref() == Some(&offer.machine_type);
        offer.fits(spec.vcpus, spec.memory_mib, is_requested_type || rent.allow_shared_cpu)
            && offer.disk_mib >= self.disk_mib
            && (is_requested_type || rent.machine_type.is_none())
            && (is_requested_type
                || !rent.nested
                || can_nest(self.provider.kind.as_str(), &offer.machine_type))
    }

    /// The most that the VM's machine may cost.
    fn price_cap(&self) -> u64 {
        self.allowance.vm_price_micros_per_hour.min(self.rent.price_max_micros_per_hour)
    }

    fn spot_terms(&self, offer: &Offer) -> SpotTerms {
        let prices = &self.provider.prices;
        SpotTerms {
            on_demand_micros_per_hour: prices.on_demand_price(
                &self.zone.region,
                offer,
                self.currency,
            ),
            dollar_max_micros_per_hour: prices.list_price(self.price_cap(), self.currency),
        }
    }

    fn refusal(&self, price: u64, offer: &Offer) -> Option<String> {
        if price > self.price_cap() {
            return Some(format!(
                "too expensive ({} costs {})",
                offer.machine_type,
                format_per_hour(price)
            ));
        }
        let key = backoff_key(&offer.machine_type, self.rent.spot);
        if let Some(backoff) = self.zone.backoff(&key, self.now_ms) {
            // Before protocol 6 no reason is stored.
            return Some(match backoff.reason.as_str() {
                "" => format!("out of machines of type {key}"),
                reason => format!("out of machines of type {key}: {reason}"),
            });
        }
        self.room.refusal(Spend { vcpus: offer.vcpus, price_micros_per_hour: price })
    }
}
