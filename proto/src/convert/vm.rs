//! VMs.

use domain::{
    State,
    instance::Instance,
    label::{LabelKey, Labels},
    limit::{DOWNTIME_MS_MAX, PRIORITY_MAX},
    name::Name,
    operation::CopyOverrides,
    rejected::{Rejected, Violation},
    rental::{Rental, RentalPolicy},
    vm::{
        Disk, DiskBus, FIELDS, Failover, Firmware, Network, Nic, PlacementRules, RunPolicy,
        Scoring, TakesEffect, UserData, Vm, VmSpec, default_priority, is_down_with_host,
        why_unknown,
    },
};

use super::format_time;
use crate::v1;

/// A VM as the API shows it.
#[must_use]
pub fn vm(state: &State, vm: &Vm) -> v1::Vm {
    let instance = state.instance_of(vm.id);
    let host = instance.and_then(|instance| state.hosts.get(&instance.host));
    v1::Vm {
        id: vm.id.to_string(),
        project: vm.project.to_string(),
        name: vm.name.to_string(),
        spec: Some(spec(&vm.spec)),
        phase: state.phase(vm).as_str().to_owned(),
        host: host.map(|host| host.name.to_string()).unwrap_or_default(),
        instance: instance.map(|instance| instance.id.to_string()).unwrap_or_default(),
        operation: vm.operation.map(|id| id.to_string()).unwrap_or_default(),
        message: problem(state, vm).unwrap_or_default(),
        restarts: vm.restarts.count,
        restart_needed: instance.is_some_and(|instance| {
            (instance.is_freshly_adopted() && instance.phase.is_in_memory())
                || instance.generation != vm.generation && needs_restart(&instance.spec, &vm.spec)
        }),
        created_at: format_time(vm.created_wall_ms),
        etag: vm.revision.as_u64(),
        macs: vm.nic_macs().iter().map(ToString::to_string).collect(),
        addresses: instance.map(|instance| addresses(instance)).unwrap_or_default(),
        rental: instance.and_then(|it| it.current_rental()).map(|it| rental(state, &it)),
        adopted: vm.is_adopted_original(),
    }
}

/// Whether a guest needs a restart to match its spec. A change that was reverted needs none.
fn needs_restart(guest: &VmSpec, desired: &VmSpec) -> bool {
    FIELDS.iter().any(|(_, takes_effect, differs)| {
        *takes_effect == TakesEffect::NextStart && differs(guest, desired)
    })
}

/// A rented machine as the API shows it.
#[must_use]
pub fn rental(state: &State, rental: &Rental) -> v1::Rental {
    let provider = state.providers.get(&rental.provider);
    v1::Rental {
        provider: provider.map(|provider| provider.name.to_string()).unwrap_or_default(),
        machine: rental.machine_type.clone(),
        price_micros_per_hour: rental.price_micros_per_hour,
        spot: rental.spot.is_some(),
        ordinary_price_micros_per_hour: rental.spot.map_or(0, |it| it.on_demand_micros_per_hour),
    }
}

/// The guest's IP addresses, while it runs.
fn addresses(instance: &Instance) -> Vec<String> {
    let known = instance.addresses.iter().filter(|_| instance.phase.is_in_memory());
    known.map(ToString::to_string).collect()
}

/// Why a VM is not in its desired state, if that is known.
#[must_use]
pub fn problem(state: &State, vm: &Vm) -> Option<String> {
    let instance = state.instance_of(vm.id);
    let shutdown_reason = || {
        let host = state.hosts.get(&instance?.host).filter(|_| is_down_with_host(state, vm))?;
        let name = &host.name;
        Some(format!(
            "the guest was shut down with host {name}, and starts again when the host is back"
        ))
    };
    why_unknown(state, vm)
        .map(|reason| match &vm.placement_failure {
            Some(failure) => format!("{reason}; {failure}"),
            None => reason,
        })
        .or_else(shutdown_reason)
        .or_else(|| instance.and_then(|instance| instance.failure.clone()))
        .or_else(|| vm.placement_failure.clone())
}

/// A spec as the API shows it.
#[must_use]
pub fn spec(spec: &VmSpec) -> v1::VmSpec {
    v1::VmSpec {
        vcpus: spec.vcpus,
        memory_mib: spec.memory_mib,
        image: spec.image.to_string(),
        root_disk_mib: spec.root_disk_mib,
        disks: spec.disks.iter().map(|disk| v1::Disk { size_mib: disk.size_mib }).collect(),
        nics: spec.nics.iter().map(nic).collect(),
        cmdline: spec.cmdline.clone(),
        user_data: spec.user_data.as_text().unwrap_or_default().to_owned(),
        user_data_bytes: match spec.user_data.as_text() {
            Some(_) => Vec::new(),
            None => spec.user_data.as_bytes().to_vec(),
        },
        network_config: spec.network_config.clone(),
        cpu: spec.cpu.clone(),
        firmware: spec.firmware.as_str().to_owned(),
        tpm: spec.tpm,
        disk_bus: spec.disk_bus.as_str().to_owned(),
        run_policy: run_policy(spec.run_policy).to_owned(),
        failover: spec.failover.as_str().to_owned(),
        failover_priority: Some(u32::from(spec.failover_priority)),
        failover_after: spec.failover_after.iter().map(ToString::to_string).collect(),
        deletion_protection: spec.deletion_protection,
        host: spec.host.as_ref().map(ToString::to_string).unwrap_or_default(),
        pool: spec.pool.as_ref().map(ToString::to_string).unwrap_or_default(),
        labels: label_map(&spec.labels),
        placement: (!spec.placement.is_default()).then(|| v1::PlacementRules {
            host_labels: label_map(&spec.placement.host_labels),
            near: label_map(&spec.placement.near),
            apart_from: label_map(&spec.placement.apart_from),
            domain: spec.placement.domain.as_ref().map(ToString::to_string).unwrap_or_default(),
            scoring: spec.placement.scoring.as_str().to_owned(),
        }),
        rent: spec.rent.as_ref().map(rent),
    }
}

fn rent(rent: &RentalPolicy) -> v1::Rent {
    v1::Rent {
        price_max_micros_per_hour: rent.price_max_micros_per_hour,
        provider: rent.provider.as_ref().map(ToString::to_string).unwrap_or_default(),
        region: rent.region.clone().unwrap_or_default(),
        zone: rent.zone.clone().unwrap_or_default(),
        machine: rent.machine_type.clone().unwrap_or_default(),
        shared_cpus: rent.allow_shared_cpu,
        spot: rent.spot,
    }
}

fn label_map<M: FromIterator<(String, String)>>(labels: &Labels) -> M {
    labels.iter().map(|(label, value)| (label.to_string(), value.clone())).collect()
}

fn nic(nic: &Nic) -> v1::Nic {
    let network = match &nic.network {
        Network::Nat => "nat".to_owned(),
        Network::Bridge(name) => format!("bridge:{name}"),
    };
    v1::Nic { network }
}

const fn run_policy(policy: RunPolicy) -> &'static str {
    match policy {
        RunPolicy::Always => "always",
        RunPolicy::OnFailure => "on_failure",
        RunPolicy::Manual => "manual",
    }
}

const RUN_POLICIES: &[(&str, RunPolicy)] = &[
    ("always", RunPolicy::Always),
    ("on_failure", RunPolicy::OnFailure),
    ("manual", RunPolicy::Manual),
];
const FAILOVERS: &[(&str, Failover)] =
    &[("stay", Failover::Stay), ("rebuild", Failover::Rebuild), ("restart", Failover::Restart)];
const FIRMWARES: &[(&str, Firmware)] =
    &[("bios", Firmware::Bios), ("uefi", Firmware::Uefi), ("uefi-secure", Firmware::UefiSecure)];
const DISK_BUSES: &[(&str, DiskBus)] = &[("virtio", DiskBus::Virtio), ("sata", DiskBus::Sata)];

/// Reads a spec.
///
/// # Errors
/// If it is missing or has invalid fields. The error lists all of them.
pub fn read_spec(spec: Option<v1::VmSpec>) -> Result<VmSpec, Rejected> {
    let mut problems = Problems::default();
    let Some(spec) = spec else {
        problems.add("spec", "is missing");
        return Err(problems.into_rejected());
    };
    let image = problems.name("spec.image", &spec.image);
    let host = problems.optional_name("spec.host", &spec.host);
    let pool = problems.optional_name("spec.pool", &spec.pool);
    let run_policy = problems.choice("spec.run_policy", &spec.run_policy, RUN_POLICIES);
    let failover = problems.choice("spec.failover", &spec.failover, FAILOVERS);
    let firmware = problems.choice("spec.firmware", &spec.firmware, FIRMWARES);
    let disk_bus = problems.choice("spec.disk_bus", &spec.disk_bus, DISK_BUSES);
    let priority = spec.failover_priority.map_or(Ok(default_priority()), u8::try_from);
    let failover_priority = priority.unwrap_or_else(|_| {
        problems.add("spec.failover_priority", &format!("must be 0 to {PRIORITY_MAX}"));
        0
    });
    let mut failover_after = Vec::new();
    for name in &spec.failover_after {
        failover_after.extend(problems.name("spec.failover_after", name));
    }
    let nics = read_nics(&mut problems, &spec.nics);
    let user_data = match (spec.user_data.is_empty(), spec.user_data_bytes.is_empty()) {
        (_, true) => UserData::from(spec.user_data),
        (true, false) => UserData::from(&*spec.user_data_bytes),
        (false, false) => {
            problems.add("spec.user_data_bytes", "conflicts with spec.user_data; use one of them");
            UserData::default()
        }
    };
    let labels = problems.labels("spec.labels", spec.labels);
    let placement = read_rules(&mut problems, spec.placement.unwrap_or_default());
    let rent = spec.rent.map(|rent| read_rent(&mut problems, rent));
    let Some(image) = image.filter(|_| problems.0.is_empty()) else {
        return Err(problems.into_rejected());
    };
    Ok(VmSpec {
        vcpus: spec.vcpus,
        memory_mib: spec.memory_mib,
        image,
        root_disk_mib: spec.root_disk_mib,
        disks: spec.disks.iter().map(|disk| Disk { size_mib: disk.size_mib }).collect(),
        pool,
        nics,
        cmdline: spec.cmdline,
        user_data,
        network_config: spec.network_config,
        cpu: spec.cpu,
        firmware: firmware.unwrap_or(Firmware::Bios),
        tpm: spec.tpm,
        disk_bus: disk_bus.unwrap_or(DiskBus::Virtio),
        run_policy: run_policy.unwrap_or(RunPolicy::OnFailure),
        failover: failover.unwrap_or(Failover::Stay),
        failover_priority,
        failover_after,
        deletion_protection: spec.deletion_protection,
        host,
        labels,
        placement,
        rent,
    })
}

fn read_nics(problems: &mut Problems, desired: &[v1::Nic]) -> Vec<Nic> {
    let mut nics = Vec::new();
    for (index, nic) in desired.iter().enumerate() {
        let field = format!("spec.nics[{index}].network");
        match nic.network.split_once(':') {
            None if nic.network == "nat" => nics.push(Nic { network: Network::Nat }),
            Some(("bridge", bridge)) => {
                let bridge = problems.name(&field, bridge);
                nics.extend(bridge.map(|bridge| Nic { network: Network::Bridge(bridge) }));
            }
            _ => problems.add(&field, "use nat or bridge:NAME"),
        }
    }
    nics
}

fn read_rent(problems: &mut Problems, rent: v1::Rent) -> RentalPolicy {
    let text = |text: String| Some(text).filter(|text| !text.is_empty());
    RentalPolicy {
        price_max_micros_per_hour: rent.price_max_micros_per_hour,
        provider: problems.optional_name("spec.rent.provider", &rent.provider),
        region: text(rent.region),
        zone: text(rent.zone),
        machine_type: text(rent.machine),
        allow_shared_cpu: rent.shared_cpus,
        spot: rent.spot,
    }
}

fn read_rules(problems: &mut Problems, rules: v1::PlacementRules) -> PlacementRules {
    PlacementRules {
        host_labels: problems.labels("spec.placement.host_labels", rules.host_labels),
        near: problems.labels("spec.placement.near", rules.near),
        apart_from: problems.labels("spec.placement.apart_from", rules.apart_from),
        domain: match rules.domain.as_str() {
            "" => None,
            label => problems.label_key("spec.placement.domain", label),
        },
        scoring: match rules.scoring.as_str() {
            "" | "spread" => Scoring::Spread,
            "pack" => Scoring::Pack,
            _ => {
                problems.add("spec.placement.scoring", "use spread or pack");
                Scoring::Spread
            }
        },
    }
}

/// Collects a request's problems, so that all are reported at once.
#[derive(Default)]
struct Problems(Vec<Violation>);

impl Problems {
    fn add(&mut self, field: &str, message: &str) {
        self.0.push(Violation::new(field, message));
    }

    fn name(&mut self, field: &str, text: &str) -> Option<Name> {
        let name = Name::new(text).map_err(|error| self.add(field, &error.to_string()));
        name.ok()
    }

    fn optional_name(&mut self, field: &str, text: &str) -> Option<Name> {
        if text.is_empty() { None } else { self.name(field, text) }
    }

    /// Looks `text` up in `choices`. `None` if it is empty, or if it is unknown, which is a problem.
    fn choice<T: Copy>(&mut self, field: &str, text: &str, choices: &[(&str, T)]) -> Option<T> {
        let found = choices.iter().find(|(choice, _)| *choice == text);
        if found.is_none() && !text.is_empty() {
            let ((last, _), others) = choices.split_last()?;
            let others: Vec<&str> = others.iter().map(|(choice, _)| *choice).collect();
            self.add(field, &format!("use {} or {last}", others.join(", ")));
        }
        found.map(|(_, value)| *value)
    }

    fn label_key(&mut self, field: &str, text: &str) -> Option<LabelKey> {
        LabelKey::new(text).map_err(|error| self.add(field, &error.to_string())).ok()
    }

    fn labels(
        &mut self,
        field: &str,
        labels: impl IntoIterator<Item = (String, String)>,
    ) -> Labels {
        let mut read = Labels::new();
        for (label, value) in labels {
            if let Some(label) = self.label_key(field, &label) {
                read.insert(label, value);
            }
        }
        read
    }

    fn into_rejected(self) -> Rejected {
        match Rejected::check_violations(self.0) {
            Err(rejected) => rejected,
            Ok(()) => super::invalid("spec", "is not valid"),
        }
    }
}

/// Reads a migration's policy overrides and its priority.
///
/// # Errors
/// If the priority or the downtime is out of range.
pub fn read_migration(message: &v1::MigrateVmRequest) -> Result<(CopyOverrides, u8), Rejected> {
    let priority = u8::try_from(message.priority).ok().filter(|priority| *priority <= PRIORITY_MAX);
    let Some(priority) = priority else {
        return Err(super::invalid("priority", format!("must be 0 to {PRIORITY_MAX}")));
    };
    if message.downtime_ms > DOWNTIME_MS_MAX {
        return Err(super::invalid("downtime_ms", format!("must be at most {DOWNTIME_MS_MAX}")));
    }
    let nonzero = |value: u32| (value > 0).then_some(value);
    let overrides = CopyOverrides {
        bandwidth_mib_s: nonzero(message.bandwidth_mib_per_second),
        downtime_ms: nonzero(message.downtime_ms),
        auto_converge: message.never_slow_down.then_some(false),
    };
    Ok((overrides, priority))
}
