//! Recoveries and their rehearsals.

use domain::{
    State,
    id::VmId,
    recovery::{Checks, Machines, Progress, Recovery, RecoveryVm, Step},
    rejected::Rejected,
};

use super::{format_time, invalid, name, text_or_empty};
use crate::v1;

/// The default of `timeout_seconds`. A copy has other MAC addresses, so its guest may wait for minutes, and reboot.
const TIMEOUT_S: u32 = 600;

/// A recovery as the API shows it.
#[must_use]
pub fn recovery(state: &State, row: &Recovery) -> v1::Recovery {
    let has_failed = row.vms.iter().any(|vm| matches!(vm.progress, Progress::Failed(_)));
    let hosts: Vec<_> = row.hosts.iter().filter_map(|vm| host(state, *vm)).collect();
    let has_left_hosts =
        row.request.is_rehearsal && hosts.iter().any(|host| host.status != "ended");
    let result = match row.step {
        Step::Hosts | Step::Restoring | Step::Cleaning => "running",
        Step::Ended if row.is_cancelled => "cancelled",
        Step::Ended if has_failed || has_left_hosts => "failed",
        Step::Ended => "passed",
    };

    v1::Recovery {
        number: u32::try_from(row.number).unwrap_or(u32::MAX),
        kind: if row.request.is_rehearsal { "rehearsal" } else { "recovery" }.to_owned(),
        result: result.to_owned(),
        step: row.step.as_str().to_owned(),
        store: row.request.store.to_string(),
        begun_at: format_time(row.begun_wall_ms),
        took_ms: row.took_ms,
        machines: row.machines.as_ref().map(|it| machines(state, row, it)),
        hosts,
        vms: row.vms.iter().map(|it| vm(state, row, it)).collect(),
        notes: row.notes.clone(),
        lost_hosts: Vec::new(),
    }
}

/// A recovery that has not begun.
#[must_use]
pub fn plan(state: &State, row: &Recovery) -> v1::Recovery {
    let lost = state.hosts_of_lost_site().filter(|_| !row.request.is_rehearsal);
    let mut lost_hosts: Vec<_> = lost.map(|host| host.name.to_string()).collect();
    lost_hosts.sort();

    v1::Recovery { result: "planned".to_owned(), lost_hosts, ..recovery(state, row) }
}

fn machines(state: &State, row: &Recovery, machines: &Machines) -> v1::RecoveryMachines {
    let provider =
        row.request.cloud.as_ref().and_then(|cloud| state.providers.get(&cloud.provider));

    v1::RecoveryMachines {
        count: u32::try_from(machines.count).unwrap_or(u32::MAX),
        provider: text_or_empty(provider.map(|it| &it.name)),
        region: machines.region.clone(),
        machine: machines.machine_type.clone(),
        vcpus: machines.vcpus,
        memory_mib: machines.memory_mib,
        disk_mib: machines.disk_mib,
        price_micros_per_hour: machines.price_micros_per_hour,
    }
}

fn host(state: &State, vm: VmId) -> Option<v1::RecoveryHost> {
    let row = state.rented_hosts.get(&vm)?;
    let addresses = state.instance_of(vm).into_iter().flat_map(|it| &it.addresses);

    Some(v1::RecoveryHost {
        name: row.name.to_string(),
        status: row.step.as_str().to_owned(),
        message: state.rented_host_message(row),
        addresses: addresses.map(ToString::to_string).collect(),
    })
}

/// Says why a VM has no host yet, or why its restore is repeated.
fn delay(state: &State, id: VmId) -> Option<String> {
    let vm = state.vms.get(&id)?;
    let operation =
        || Some(state.operations.get(&vm.restore.as_ref()?.operation)?.message.as_str());
    state.placement_failure(vm).or_else(operation).map(str::to_owned)
}

fn vm(state: &State, row: &Recovery, vm: &RecoveryVm) -> v1::RecoveryVm {
    let (message, up_ms) = match &vm.progress {
        Progress::Booting(_, text) | Progress::Skipped(text) | Progress::Failed(text) => {
            (text.clone(), None)
        }
        Progress::Up(at_ms) => (String::new(), Some(*at_ms)),
        Progress::Restoring(_) => (delay(state, vm.target()).unwrap_or_default(), None),
        Progress::Waiting | Progress::Stopped => (String::new(), None),
    };
    let replaced = vm.former_name.iter().map(|name| {
format!("a newer VM has its name {name}, so it was probably deleted; it is stopped, and has no network")
});

    v1::RecoveryVm {
        id: vm.id.to_string(),
        project: vm.project.to_string(),
        name: vm.name.to_string(),
        state: <&str>::from(&vm.progress).to_owned(),
        message,
        backup: text_or_empty(vm.backup.as_ref().map(|(id, _)| id)),
        age_seconds: vm.backup.map(|(_, taken)| row.begun_wall_ms.saturating_sub(taken) / 1_000),
        up_ms,
        check: text_or_empty(row.request.checks.of(&vm.name)),
        changes: replaced.chain(vm.changes.iter().cloned()).collect(),
    }
}

/// Reads the checks of a request.
///
/// # Errors
/// If a name or a check is invalid.
pub fn read_checks(options: &v1::RecoveryOptions) -> Result<Checks, Rejected> {
    let check = |field: &str, text: &str| text.parse().map_err(|why| invalid(field, why));
    let of_vm = |(vm, text): (&String, &String)| Ok((name("checks", vm)?, check("checks", text)?));

    Ok(Checks {
        default: (!options.check.is_empty()).then(|| check("check", &options.check)).transpose()?,
        by_name: options.checks.iter().map(of_vm).collect::<Result<_, Rejected>>()?,
        timeout_s: if options.timeout_seconds == 0 { TIMEOUT_S } else { options.timeout_seconds },
    })
}
