//! Chooses the machines that hold a recovery's VMs, and rents them.

use std::{cmp::Reverse, collections::BTreeMap};

use serde::{Deserialize, Serialize};

use super::{Cloud, HostIds, Recovery, RecoveryRequest, adapt::Destination};
use crate::{
    Draft, State,
    backup::Manifest,
    backup_store,
    host::Capacity,
    id::Digest,
    image::File,
    limit,
    node::Far,
    provider::Provider,
    region::{Offer, Region},
    rejected::{Reason, Rejected},
    rental::{can_nest, format_per_hour},
    rented_host::{self, NewRentedHost, RentedHostCommand},
    resource::ResourceCommand,
    setting::Key,
    table::Resource,
    vm::{Vm, VmSpec},
};

/// The most hosts that one recovery rents.
const HOSTS_MAX: u64 = 32;
/// All guests boot at once, so the plan puts at most two vCPUs on one CPU.
const OVERCOMMIT_PERCENT_MAX: u64 = 200;
/// The memory that the hypervisor needs for each guest, MiB.
const GUEST_OVERHEAD_MIB: u64 = 64;
/// The disk of a host's system, MiB.
const SYSTEM_DISK_MIB: u64 = 10_240;

/// The machines of a recovery's rented hosts, which are all alike.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Machines {
    /// The number of machines.
    pub count: usize,
    /// The region.
    pub region: String,
    /// The type. If it is sold out, a host gets another of at least its size.
    pub machine_type: String,
    /// The virtual CPUs of each.
    pub vcpus: u32,
    /// The memory of each, MiB.
    pub memory_mib: u32,
    /// The disk of each, MiB.
    pub disk_mib: u32,
    /// The price of all, with disks and addresses, millionths of the currency.
    pub price_micros_per_hour: u64,
}

/// The resources that a VM needs on a host.
pub(super) struct Need {
    capacity: Capacity,
    image: Vec<File>,
}

impl Need {
    pub(super) fn of_vm(state: &State, vm: &Vm) -> Need {
        let volumes = state.volumes_of(vm.id).filter(|it| it.pool.is_none());
        let disk_mib = volumes.map(|it| u64::from(it.size_mib)).sum();
        Need {
            capacity: vm.required_capacity().plus(Capacity { disk_mib, ..Capacity::default() }),
            image: state.images.get(&vm.image).map(|it| it.files.clone()).unwrap_or_default(),
        }
    }

    pub(super) fn of_backup(manifest: &Manifest) -> Need {
        let spec = &manifest.spec;
        let own = spec.disks.iter().map(|disk| disk.size_mib).chain([manifest.root_mib()]);
        let own = own.filter(|_| spec.pool.is_none());
        let volumes = manifest.volumes.iter().filter(|it| it.pool.is_none()).map(|it| it.size_mib);

        let disk_mib = own.chain(volumes).map(u64::from).sum();
        Need {
            capacity: Capacity { disk_mib, ..Capacity::for_spec(spec) },
            image: manifest.image.files.clone(),
        }
    }
}

/// The needs of all VMs that go to rented hosts.
#[derive(Default)]
struct Demand {
    vms: u64,
    total: Capacity,
    largest: Capacity,
    images: BTreeMap<Digest, u64>,
}

impl Demand {
    fn add(&mut self, Need { capacity, image }: Need) {
        let capacity =
            Capacity { memory_mib: capacity.memory_mib + GUEST_OVERHEAD_MIB, ..capacity };

        self.vms += 1;
        self.total = self.total.plus(capacity);
        self.largest = self.largest.max_each(capacity);
        self.images.extend(image.iter().map(|file| (file.sha256, file.size_bytes)));
    }

    /// The number of machines of a type on which the VMs fit in any order: a host that refuses a VM has less than the
    /// largest one free.
    fn hosts(&self, state: &State, offer: &Offer) -> Option<u64> {
        let percent = state.setting(Key::CpuOvercommitPercent).min(OVERCOMMIT_PERCENT_MAX);
        let cpu_millicores = u64::from(offer.vcpus) * 10 * percent;
        let memory_mib = u64::from(offer.memory_mib);
        let memory_mib = memory_mib - (1_024 + memory_mib / 20).min(memory_mib / 2);

        let count = |total: u64, largest: u64, each: u64| match each.checked_sub(largest)? {
            _ if total <= each => Some(1),
            0 => Some(self.vms),
            room => Some(self.vms.min(1 + (total - each).div_ceil(room))),
        };
        let for_cpu =
            count(self.total.cpu_millicores, self.largest.cpu_millicores, cpu_millicores)?;
        let for_memory = count(self.total.memory_mib, self.largest.memory_mib, memory_mib)?;

        let has_cpus = u64::from(offer.vcpus) * 1_000 >= self.largest.cpu_millicores;
        Some(for_cpu.max(for_memory)).filter(|count| has_cpus && *count <= HOSTS_MAX)
    }

    /// The disk of each host. A quarter more leaves room for uneven shares and for the snapshots of backups.
    fn disk_mib(&self, hosts: u64) -> Option<u32> {
        let share = self.total.disk_mib.min(self.total.disk_mib / hosts + self.largest.disk_mib);
        let images = self.images.values().sum::<u64>() >> 20;

        let mib = (SYSTEM_DISK_MIB + 2 * images + share + share / 4).next_multiple_of(1_024);
        u32::try_from(mib).ok().filter(|mib| *mib <= limit::DISK_MIB_MAX)
    }
}

fn find_region<'a>(
    state: &'a State,
    cloud: &Cloud,
) -> Result<(&'a Provider, &'a Region), Rejected> {
    let provider = state.providers.get(&cloud.provider);
    let provider = provider.ok_or_else(|| Rejected::not_found(Provider::KIND, cloud.provider))?;
    let name = rented_host::region(state, provider, cloud.region.clone())?;

    let unknown = || {
        let message = format!(
            "provider {} has no known prices in {name}; see `novacron provider get`",
            provider.name
        );
        Rejected::new(Reason::HostUnfit, message)
    };
    Ok((provider, state.regions.get(&(provider.id, name.clone())).ok_or_else(unknown)?))
}

/// Returns why the rules of a VM keep it from the cloud of a recovery.
pub(super) fn place_refusal(
    state: &State,
    request: &RecoveryRequest,
    spec: &VmSpec,
) -> Option<String> {
    let (provider, region) = find_region(state, request.cloud.as_ref()?).ok()?;
    let reason = rented_host::place_refusal(state, provider, &region.name, &spec.placement)?;
    Some(format!("its rules exclude the place: {reason}"))
}

/// Chooses the cheapest machines for the VMs that do not fit on the hosts that exist. `None` if it rents nothing.
pub(super) fn choose(
    state: &State,
    request: &RecoveryRequest,
    destination: &Destination,
    needs: Vec<Need>,
) -> Result<Option<Machines>, Rejected> {
    let Some(cloud) = &request.cloud else {
        return ensure_hosts(state, destination, &needs).map(|()| None);
    };
    let (provider, region) = find_region(state, cloud)?;
    ensure_reachable_store(state, request, provider)?;

    let demand = beyond_free_capacity(state, destination, needs);
    if demand.vms == 0 {
        return Ok(None);
    }

    let is_suitable = |offer: &&Offer| match &cloud.machine_type {
        Some(wanted) => offer.machine_type == *wanted && !offer.arm,
        None => {
            offer.fits(1, 2_048, false) && can_nest(provider.kind.as_str(), &offer.machine_type)
        }
    };
    let offers = region.offers.iter().filter(is_suitable);
    let mut choices: Vec<_> = offers
        .filter_map(|offer| price(state, (provider, region), cloud, &demand, offer))
        .collect();
    choices.sort_by_key(|(machines, _)| (machines.price_micros_per_hour, machines.count));

    within_limit(state, provider, choices, &demand).map(Some)
}

/// Refuses a recovery that no host could serve. A new host that has a lost one's name is admitted once it begins.
fn ensure_hosts(state: &State, destination: &Destination, needs: &[Need]) -> Result<(), Rejected> {
    let is_coming = state.nodes.values().any(|node| !node.refused_hosts.is_empty());
    if needs.is_empty() || is_coming || !destination.hosts.is_empty() {
        return Ok(());
    }

    let message = "the cluster has no host for the VMs; join some with `novacron token create`, or rent them with --to";
    Err(Rejected::new(Reason::HostUnfit, message))
}

fn ensure_reachable_store(
    state: &State,
    request: &RecoveryRequest,
    provider: &Provider,
) -> Result<(), Rejected> {
    let store = backup_store::find(state, &request.store)?;
    if !store.url.starts_with('/') || provider.kind.as_str() == "simulator" {
        return Ok(());
    }

    let message = format!(
        "store {} is a directory, which a rented host cannot read; use one in S3 or on SFTP",
        store.name
    );
    Err(Rejected::new(Reason::HostUnfit, message))
}

fn beyond_free_capacity(state: &State, destination: &Destination, mut needs: Vec<Need>) -> Demand {
    let hosts = destination.hosts.iter();
    let mut free: Vec<_> =
        hosts.map(|host| host.allocatable().minus(state.allocated_on(host.id))).collect();
    needs.sort_by_key(|need| Reverse(need.capacity.memory_mib));

    let mut demand = Demand::default();
    for need in needs {
        match free.iter_mut().find(|free| need.capacity.fits(**free, Capacity::default())) {
            Some(free) => *free = free.minus(need.capacity),
            None => demand.add(need),
        }
    }
    demand
}

/// Returns the machines of one type that hold the VMs, and their price without disks and addresses.
fn price(
    state: &State,
    (provider, region): (&Provider, &Region),
    cloud: &Cloud,
    demand: &Demand,
    offer: &Offer,
) -> Option<(Machines, u64)> {
    let count = demand.hosts(state, offer)?;
    let disk_mib = demand.disk_mib(count)?;

    let currency = state.currency();
    let machine = provider.prices.on_demand_price(&region.name, offer, &currency);
    let spec = VmSpec {
        root_disk_mib: disk_mib,
        ..VmSpec::new(cloud.image.clone(), offer.vcpus, offer.memory_mib)
    };
    let extras = region.tariff.extra_prices(&provider.prices, &currency, &spec, 0);
    let each = machine
        .saturating_add(extras.disk_micros_per_hour)
        .saturating_add(extras.address_micros_per_hour);

    let machines = Machines {
        count: usize::try_from(count).ok()?,
        region: region.name.clone(),
        machine_type: offer.machine_type.clone(),
        vcpus: offer.vcpus,
        memory_mib: offer.memory_mib,
        disk_mib,
        price_micros_per_hour: each.saturating_mul(count),
    };
    (machine > 0).then_some((machines, machine.saturating_mul(count)))
}

/// Returns the first choice that the provider's limit allows.
fn within_limit(
    state: &State,
    provider: &Provider,
    choices: Vec<(Machines, u64)>,
    demand: &Demand,
) -> Result<Machines, Rejected> {
    let spent = state.provider_spend(provider.id);
    let totals = |(machines, price): &(Machines, u64)| {
        let vcpus =
            machines.vcpus.saturating_mul(u32::try_from(machines.count).unwrap_or(u32::MAX));
        (spent.vcpus.saturating_add(vcpus), spent.price_micros_per_hour.saturating_add(*price))
    };

    let name = &provider.name;
    let Some((vcpus, price)) = choices.first().map(totals) else {
        let message = format!(
            "no {HOSTS_MAX} machines of a type at provider {name} hold these VMs, whose largest has {} vCPUs and {} MiB; \
             name another --machine, or some projects",
            demand.largest.cpu_millicores / 1_000,
            demand.largest.memory_mib - GUEST_OVERHEAD_MIB
        );
        return Err(Rejected::new(Reason::HostUnfit, message));
    };

    let is_allowed = |choice: &(Machines, u64)| {
        let (vcpus, price) = totals(choice);
        vcpus <= provider.limit.vcpus && price <= provider.limit.price_micros_per_hour
    };
    choices.into_iter().find(is_allowed).map(|(machines, _)| machines).ok_or_else(|| {
        let message = format!(
            "the hosts exceed the limit of provider {name}; run `novacron provider update {name} --vcpus-max {} \
             --price-max {}`",
            vcpus.max(provider.limit.vcpus),
            format_per_hour(price.next_multiple_of(10_000).max(provider.limit.price_micros_per_hour))
        );
        Rejected::new(Reason::HostUnfit, message)
    })
}

/// Rents the machines of a plan.
pub(super) fn rent(draft: &mut Draft, row: &mut Recovery, ids: &[HostIds]) -> Result<(), Rejected> {
    let request = row.request.clone();
    let Some((machines, cloud)) = row.machines.clone().zip(request.cloud.as_ref()) else {
        return Ok(());
    };

    // After a recovery these hosts are the site, so they take all its work.
    let far = if request.is_rehearsal {
        Far { projects: row.projects.values().cloned().collect(), ..Far::default() }
    } else {
        let projects =
            draft.state().projects.keys().filter(|it| **it != rented_host::project_name());
        Far { projects: projects.cloned().collect(), holds_replicas: true, publishes_ports: true }
    };
    let end_wall_ms = draft.wall_ms() + u64::from(request.within_s) * 1_000;

    for &HostIds { vm, operation, token, secret_sha256 } in ids.iter().take(machines.count) {
        let provider = find_region(draft.state(), cloud)?.0;
        let name = draft.state().next_rented_host_name(&provider.name);
        let new = NewRentedHost {
            vm,
            operation,
            token,
            secret_sha256,
            name: name.ok_or_else(|| Rejected::new(Reason::TooLarge, "too many rented hosts"))?,
            provider: cloud.provider,
            region: Some(machines.region.clone()),
            zone: None,
            machine_type: cloud.machine_type.clone(),
            image: cloud.image.clone(),
            vcpus: machines.vcpus,
            memory_mib: machines.memory_mib,
            disk_mib: machines.disk_mib,
            price_max_micros_per_hour: None,
            far: far.clone(),
            until_wall_ms: request.is_rehearsal.then_some(end_wall_ms),
            ignores_places: cloud.ignores_places,
        };

        RentedHostCommand::Rent(Box::new(new)).decide(draft)?;
        row.hosts.push(vm);
    }
    Ok(())
}
