//! VMs.

mod cloud;
mod hardware;
mod rate_limits;
mod read;
mod remote;

pub use cloud::{read_cloud_image, read_cloud_options, read_cloud_rent, read_keeps_nic};
pub use hardware::{
    EMPTY_DRIVE, apply_defaults, failover_obstacle, has_one_socket, keep_hardware, read_os,
};
pub use rate_limits::{disk_limits, read_disk_limits};
pub use read::{read_network, read_rebuild, read_spec};
pub use remote::read_destination;
pub(super) use remote::read_remote_options;

use domain::{
    State,
    disk::CloneSource,
    id::Digest,
    limit::{DOWNTIME_MS_MAX, PRIORITY_MAX},
    name::Name,
    operation::{CopyOverrides, Status},
    rejected::Rejected,
    rental::{Rental, RentalPolicy},
    restore::Mode,
    vm::{
        Desired, Network, Nic, PlacementRules, RunPolicy, Vm, VmDefaults, VmSpec,
        is_down_with_host, needs_restart, why_unknown,
    },
};

use super::{
    format_time, label_map,
    network::{NAMES_MAX, nic_address, texts},
    text_or_empty,
};
use crate::v1;

/// A VM as the API shows it.
#[must_use]
pub fn vm(state: &State, vm: &Vm) -> v1::Vm {
    let instance = state.instance_of(vm.id);
    let host = instance.and_then(|instance| state.hosts.get(&instance.host));
    // Lists convert every VM, so skip the lookups if it cannot have a price.
    let priced = instance.filter(|it| it.rental.is_some() || !state.host_prices.is_empty());
    let has_address = !vm.addresses.is_empty();
    let firewalls = has_address.then(|| state.firewalls_of(vm)).into_iter().flatten();
    let external = has_address.then(|| state.external_address_of(vm.id)).flatten();
    let tunnel = instance.and_then(|instance| tunnel(state, instance));
    v1::Vm {
        id: vm.id.to_string(),
        spec_etag: 0,
        project: vm.project.to_string(),
        name: vm.name.to_string(),
        spec: Some(spec(&vm.spec)),
        phase: state.phase(vm).as_str().to_owned(),
        host: host.map(|host| host.name.to_string()).unwrap_or_default(),
        instance: instance.map(|instance| instance.id.to_string()).unwrap_or_default(),
        operation: vm.operation.map(|id| id.to_string()).unwrap_or_default(),
        message: problem(state, vm)
            .or_else(|| restore_note(state, vm))
            .or_else(|| {
                state.starts_after(vm).map(|other| format!("it starts after VM {}", other.name))
            })
            .or_else(|| remote::passive_note(state, vm))
            .or_else(|| expiry_hold(state, vm))
            .or_else(|| domain::network::tunnel_problem(state, vm))
            .or_else(|| rate_limits::failure_note(state, vm, instance?, host?))
            .unwrap_or_default(),
        restarts: vm.restarts.count,
        restart_needed: instance.is_some_and(|instance| {
            (instance.is_freshly_adopted() && instance.phase.is_in_memory())
                || instance.generation != vm.generation && needs_restart(&instance.spec, &vm.spec)
                || vm.addresses.iter().any(|nic| state.awaits_restart(vm, nic))
        }),
        created_at: format_time(vm.created_wall_ms),
        etag: vm.revision.as_u64(),
        macs: vm.nic_macs().iter().map(ToString::to_string).collect(),
        addresses: addresses(state, vm),
        rental: instance.and_then(|it| it.current_rental()).map(|it| rental(state, &it)),
        adopted: vm.is_adopted_original(),
        cost_micros_per_hour: priced
            .and_then(|_| state.vm_micros_per_hour(vm))
            .map(|micros| micros + tunnel.as_ref().map_or(0, |it| it.egress_micros_per_hour)),
        tunnel,
        misplacement: state.misplacement(vm).unwrap_or_default(),
        nic_addresses: vm.addresses.iter().filter_map(|nic| nic_address(state, vm, nic)).collect(),
        dns_name: text_or_empty(
            has_address.then(|| format!("{}.{}.internal", vm.name, vm.project)),
        ),
        external_address: text_or_empty(external.map(|address| address.ip)),
        firewalls: texts(firewalls.take(NAMES_MAX).map(|firewall| &firewall.name)),
        group: text_or_empty(state.group_of(vm).map(|group| &group.name)),
        membership: super::vm_group::membership(state, vm),
        schedule: vm.schedule.as_ref().map(|it| v1::VmSchedule {
            times: it.schedule.to_string(),
            time_zone: it.schedule.time_zone.clone(),
        }),
        power: power(vm.desired).to_owned(),
        cloned_from: vm.origin.map(|origin| cloned_from(state, origin)),
        hidden: Vec::new(),
        predecessors: Vec::new(),
        problems: texts(state.vm_problems(vm).map(|problem| &problem.message)),
        suspended: vm.wake.is_some() && vm.rollback.is_none(),
        effective_disk_limits: host.and_then(|host| disk_limits(state.rate_limits(vm, host).disks)),
        user_data_sha256: match vm.spec.user_data.as_bytes() {
            [] => String::new(),
            data => Digest::sha256(data).to_string(),
        },
    }
}

const fn power(desired: Desired) -> &'static str {
    match desired {
        Desired::Running => "running",
        Desired::Paused => "paused",
        Desired::Stopped | Desired::Killed => "stopped",
    }
}

fn cloned_from(state: &State, origin: CloneSource) -> v1::SnapshotOfVm {
    let snapshot = state.snapshots_of(origin.vm).find(|it| it.layer == origin.to);
    v1::SnapshotOfVm {
        vm: text_or_empty(state.vms.get(&origin.vm).map(|it| &it.name)),
        snapshot: text_or_empty(snapshot.map(|it| &it.name)),
    }
}

include!(concat!(env!("OUT_DIR"), "/secrets.rs"));

/// Clears the fields that may hold secrets. Returns the paths of those that had a value, below `path`.
pub fn hide_secrets(spec: &mut v1::VmSpec, path: &str) -> Vec<String> {
    let were_empty = take_secrets(spec);
    let hidden = SECRET_FIELDS.iter().zip(were_empty).filter(|(_, was_empty)| !was_empty);
    hidden.map(|(field, _)| format!("{path}.{field}")).collect()
}

/// Clears the secrets of a VM, and lists them in `hidden`.
pub fn omit_secrets(vm: &mut v1::Vm) {
    vm.hidden.extend(vm.spec.iter_mut().flat_map(|spec| hide_secrets(spec, "spec")));
}

/// Clears the old and new values of the secrets in the plan of a VM or of a VM group.
pub fn omit_planned_secrets(row: &mut v1::PlannedVm) {
    for change in &mut row.changes {
        if SECRET_FIELDS.contains(&change.field.trim_start_matches("template.")) {
            change.old.clear();
            change.new.clear();
        }
    }
}

/// Explains that a restore keeps the guest from running.
fn restore_note(state: &State, vm: &Vm) -> Option<String> {
    let restore = vm.restore.as_deref().filter(|restore| restore.mode != Mode::Attach)?;
    let (backup, id) = (restore.backup, restore.operation);
    Some(match state.operations.get(&id).filter(|it| it.status == Status::Stuck) {
        Some(stuck) => {
            format!("its restore is stuck; retry or abandon operation {id}: {}", stuck.message)
        }
        None => format!("it is being restored from backup {backup}"),
    })
}

/// Explains that a VM will not be deleted at its end.
fn expiry_hold(state: &State, vm: &Vm) -> Option<String> {
    let has_ended = vm.expires_wall_ms().is_some_and(|end| end <= state.last_wall_ms);
    if let Some(row) = state.diverged_snapshots(vm.id).next().filter(|_| has_ended) {
        return Some(format!(
            "its end has passed; it stays until you delete snapshot {}",
            row.name
        ));
    }
    let message = "its end is on hold, because the cluster was recovered or restored; delete it, or give it another \
                   end with `novacron vm update --until`";
    (vm.expiry_on_hold && vm.spec.until_wall_ms.is_some()).then(|| message.to_owned())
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

fn tunnel(state: &State, instance: &domain::instance::Instance) -> Option<v1::Tunnel> {
    let tunnel = instance.tunnel?;
    let gate = tunnel.gate.and_then(|gate| state.hosts.get(&gate));

    Some(v1::Tunnel {
        gate: text_or_empty(gate.map(|gate| &gate.name)),
        status: <&str>::from(tunnel.status).to_owned(),
        egress_bytes_per_second: tunnel.egress_bytes_per_s,
        egress_micros_per_hour: state.egress_micros_per_hour(instance).unwrap_or(0),
    })
}

/// A VM's IP addresses: those from the cluster, then the others that its running guest has.
#[must_use]
pub fn addresses(state: &State, vm: &Vm) -> Vec<String> {
    texts(state.addresses_of(vm).iter())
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
    let full_pool = || {
        let pool = state.full_pool_of(vm).filter(|_| !vm.deleting)?;
        Some(format!(
            "pool {pool} is full, so writes to the VM's disks wait; raise its quota in Ceph, or free space there"
        ))
    };

    why_unknown(state, vm)
        .map(|reason| match state.placement_failure(vm) {
            Some(failure) => format!("{reason}; {failure}"),
            None => reason,
        })
        .or_else(shutdown_reason)
        .or_else(full_pool)
        .or_else(|| Some(state.wait_of(vm).filter(|_| vm.passive().is_none())?.to_string()))
        .or_else(|| state.awaited(vm.id).map(ToString::to_string))
        .or_else(|| instance.and_then(|instance| instance.failure.clone()))
        .or_else(|| state.placement_failure(vm).map(str::to_owned))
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
        encrypt: spec.encrypt,
        disk_bus: spec.disk_bus.as_str().to_owned(),
        run_policy: run_policy(spec.run_policy).to_owned(),
        failover: spec.failover.as_str().to_owned(),
        failover_priority: Some(u32::from(spec.failover_priority)),
        failover_after: spec.failover_after.iter().map(ToString::to_string).collect(),
        deletion_protection: spec.deletion_protection,
        host: spec.host.as_ref().map(ToString::to_string).unwrap_or_default(),
        pool: spec.pool.as_ref().map(ToString::to_string).unwrap_or_default(),
        labels: label_map(&spec.labels),
        placement: (!spec.placement.is_default()).then(|| rules(&spec.placement)),
        rent: spec.rent.as_ref().map(rent),
        until: spec.until_wall_ms.map(format_time).unwrap_or_default(),
        description: spec.description.clone(),
        publish: texts(&spec.publish),
        hardware_version: spec.hardware_version as u32,
        machine_type: spec.machine_type.clone(),
        cdroms: spec
            .cdroms
            .iter()
            .map(|it| it.as_ref().map_or(EMPTY_DRIVE, Name::as_str).to_owned())
            .collect(),
        os: spec.os.as_str().to_owned(),
        time_zone: spec.time_zone.clone(),
        unattend: spec.unattend.clone(),
        devices: super::write_counts(&spec.devices),
        disk_limits: disk_limits(spec.disk_limits),
        start_delay_seconds: Some(spec.start_delay_s).filter(|seconds| *seconds > 0),
    }
}

/// The defaults for new VMs as the API shows them.
#[must_use]
pub fn defaults(defaults: &VmDefaults) -> v1::VmDefaults {
    v1::VmDefaults {
        vcpus: defaults.vcpus,
        memory_mib: defaults.memory_mib,
        nics: defaults.nics.iter().map(nic).collect(),
        failover_in_pool: defaults.failover_in_pool.as_str().to_owned(),
        hardware_version: defaults.hardware_version as u32,
        cpu: defaults.cpu.to_owned(),
        windows: Some(windows_defaults()),
    }
}

/// The defaults for Windows as the API shows them.
#[must_use]
pub fn windows_defaults() -> v1::WindowsDefaults {
    let domain::vm::WindowsDefaults { vcpus, memory_mib, firmware, tpm } = VmDefaults::WINDOWS;
    v1::WindowsDefaults { vcpus, memory_mib, firmware: firmware.as_str().to_owned(), tpm }
}

fn rules(rules: &PlacementRules) -> v1::PlacementRules {
    v1::PlacementRules {
        host_labels: label_map(&rules.host_labels),
        near: label_map(&rules.near),
        apart_from: label_map(&rules.apart_from),
        prefer_apart_from: label_map(&rules.prefer_apart_from),
        domain: rules.domain.as_ref().map(ToString::to_string).unwrap_or_default(),
        scoring: rules.scoring.as_str().to_owned(),
        countries: rules.countries.iter().cloned().collect(),
        attested: rules.attested.iter().map(ToString::to_string).collect(),
        latency_ms: rules.latency_ms.iter().map(|(name, ms)| (name.to_string(), *ms)).collect(),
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
        nested: rent.nested,
        spot: rent.spot,
    }
}

fn nic(nic: &Nic) -> v1::Nic {
    v1::Nic {
        network: network_text(&nic.network),
        address: text_or_empty(nic.address),
        mac: text_or_empty(nic.mac),
        allowed: texts(&nic.allowed),
        bandwidth_mbit: nic.bandwidth_mbit.unwrap_or_default(),
    }
}

const fn run_policy(policy: RunPolicy) -> &'static str {
    match policy {
        RunPolicy::Always => "always",
        RunPolicy::OnFailure => "on_failure",
        RunPolicy::Manual => "manual",
    }
}

/// Reads a migration's policy overrides and its priority.
///
/// # Errors
/// If the priority or the downtime is out of range.
pub fn read_migration(message: &v1::MigrateVmRequest) -> Result<(CopyOverrides, u8), Rejected> {
    cloud::ensure_no_options(message)?;
    if message.remote.is_some() {
        return Err(super::invalid("remote", "is only for a migration to another cluster"));
    }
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

/// A network as the API names it.
pub(super) fn network_text(network: &Network) -> String {
    match network {
        Network::Nat => "nat".to_owned(),
        Network::Bridge(name) => format!("bridge:{name}"),
        Network::Named(name) => name.to_string(),
    }
}
