//! Commands about prices, budgets, expiry and places. These methods extend `RandomCluster`.

use novacron_domain::{
    cost::{CostCommand, DAY_MS, HOUR_MS, HostPricePatch, StoppedBilling, Tariff},
    envelope::Command,
    host::HostCommand,
    location::{LocationCommand, Origin},
    patch::Patch,
    project::ProjectCommand,
    provider::ProviderCommand,
    vm::{VmCommand, VmSpec},
};

use super::{LabelledCommand, RandomCluster, TICK};
use crate::world::{id, name};

impl RandomCluster {
    pub(super) fn cost_command(&mut self) -> LabelledCommand {
        match self.rng.below(10) {
            0 => self.budget(),
            1 => self.reading(),
            2 | 3 => self.host_price(),
            4 | 5 => self.expire(),
            6 | 7 => self.place_fact(),
            8 => {
                // Lease time stands still while there is no leader.
                self.wall_offset_ms += self.rng.below(40) as u64 * DAY_MS;
                TICK
            }
            _ => {
                // A new leader's clock is behind.
                self.wall_offset_ms -= self.rng.below(5_000) as u64;
                TICK
            }
        }
    }

    /// Randomly adds an end and demands on the VM's place.
    pub(super) fn add_end_and_demands(&mut self, spec: &mut VmSpec) {
        if self.rng.one_in(4) {
            spec.until_wall_ms = Some(self.wall_ms() + (1 + self.rng.below(99) as u64) * HOUR_MS);
        }
        if self.rng.one_in(10) {
            spec.placement.countries = ["eu".to_owned()].into();
        }
        if self.rng.one_in(10) {
            spec.placement.latency_ms = [(name("office"), 30)].into();
        }
    }

    /// Sets a budget that covers none, one or three of the smallest machines.
    fn budget(&mut self) -> LabelledCommand {
        let budgets = [Patch::Clear, Patch::Set(0), Patch::Set(9_000_000), Patch::Set(30_000_000)];
        let budget_micros = self.rng.choose(budgets).unwrap();
        if self.rng.one_in(3) {
            let (provider, credentials, limit, etag) = (id(1), None, None, None);
            let update = ProviderCommand::Update {
                provider,
                credentials,
                limit,
                etag,
                budget_micros,
                options: None,
                regions: None,
            };
            return ("provider budget", Some(Command::Provider(update)));
        }
        let update = ProjectCommand::Update {
            name: name("default"),
            quota: None,
            offers: None,
            isolated: None,
            etag: None,
            budget_micros,
            cost_label: self.rng.choose([Patch::Clear, Patch::Set(name("tier").into())]).unwrap(),
            description: None,
            advice: None,
            requires_encryption: None,
            device_quota: Default::default(),
            disk_limits: None,
        };
        ("project budget", Some(Command::Project(update)))
    }

    /// A reading with slightly different prices, and any tariff.
    fn reading(&mut self) -> LabelledCommand {
        use StoppedBilling::{Billed, Free, FreeAfterStop};
        let Some(row) = self.state().regions.values().next().cloned() else { return TICK };
        let (mut offers, percent) = (row.offers.clone(), 90 + self.rng.below(21) as u64);
        for offer in &mut offers {
            offer.price_micros_per_hour = offer.price_micros_per_hour * percent / 100;
            offer.spot_price_micros_per_hour = offer.price_micros_per_hour / 3;
        }
        let tariff = Tariff {
            disk_micros_per_gib_month: 80_000,
            address_micros_per_hour: 500,
            stopped: self.rng.choose([Billed, Free, FreeAfterStop]).unwrap(),
            keeps_price: self.rng.one_in(3),
            ..Tariff::default()
        };
        let (provider, region, priced_wall_ms) = (row.provider, row.name.clone(), self.wall_ms());
        let reading = ProviderCommand::Offers { provider, region, offers, priced_wall_ms, tariff };
        ("reading", Some(Command::Provider(reading)))
    }

    /// Sets or removes a host's price. Its purchase is written off within 60 days.
    fn host_price(&mut self) -> LabelledCommand {
        let patch = HostPricePatch {
            purchase_micros: Some(5_000_000_000),
            years: Some(1),
            bought_wall_ms: Some(self.wall_ms() - (305 + self.rng.below(60) as u64) * DAY_MS),
            watts: Some(350),
            monthly_micros: None,
        };
        let (hosts, patch) = (vec![self.random_host()], (!self.rng.one_in(5)).then_some(patch));
        ("host price", Some(Command::Cost(CostCommand::SetHostPrices { hosts, patch })))
    }

    pub(super) fn expire(&mut self) -> LabelledCommand {
        let expired = self.state().expired_vms().zip(300..);
        let vms: Vec<_> = expired.map(|(vm, offset)| (vm.id, self.new_id(offset))).collect();
        if vms.is_empty() {
            return TICK;
        }
        ("expire", Some(Command::Vm(VmCommand::Expire(vms))))
    }

    /// Changes a host's country, or its round trip to the location `office`.
    fn place_fact(&mut self) -> LabelledCommand {
        let host = self.random_host();
        if self.rng.one_in(2) {
            let country = self.rng.choose(["DE", "DE", "US"]).map(str::to_owned);
            let labels = [(name("country").into(), country)].into();
            return ("country", Some(Command::Host(HostCommand::Label { host, labels })));
        }
        let Some(origin) = self.state().hosts.get(&host).map(|host| Origin::of(host)) else {
            return TICK;
        };
        let ms = vec![(origin, self.rng.choose([10, 10, 50]))];
        let (name, at, address) = (name("office"), Patch::Keep, Patch::Keep);
        let command = match self.state().locations.get(&name) {
            Some(row) => LocationCommand::Report { name, basis: row.defined, round_trips: ms },
            None => LocationCommand::Set { name, at, address, ms },
        };
        ("round trip", Some(Command::Location(command)))
    }
}
