//! Migrations to and from clouds.

use domain::{
    State,
    cloud_migration::{CloudMigration, KEPT_FOR_EVER, Options, Place, Step},
    name::Name,
    rejected::Rejected,
    remote::Destination,
    rental::RentalPolicy,
    vm::Vm,
    vm_group::HealthCheck,
};

use crate::{
    convert::{format_time, invalid, name, read_time},
    v1,
};

pub(super) fn ensure_no_options(message: &v1::MigrateVmRequest) -> Result<(), Rejected> {
    message
        .cloud
        .as_ref()
        .map_or(Ok(()), |_| Err(invalid("cloud", "is only for a migration to or from a cloud")))
}

/// Reads the limits for a machine at this provider. `price_max` is the default of its price.
///
/// # Errors
/// If a text has a control character.
pub fn read_cloud_rent(
    options: &v1::CloudOptions,
    provider: &Name,
    price_max: u64,
) -> Result<RentalPolicy, Rejected> {
    let rent = options.rent.clone().unwrap_or_default();
    let text = |field: &str, text: String| {
        crate::convert::line(field, text).map(|text| Some(text).filter(|text| !text.is_empty()))
    };

    Ok(RentalPolicy {
        price_max_micros_per_hour: Some(rent.price_max_micros_per_hour)
            .filter(|it| *it > 0)
            .unwrap_or(price_max),
        provider: Some(provider.clone()),
        region: text("cloud.rent.region", rent.region)?,
        zone: text("cloud.rent.zone", rent.zone)?,
        machine_type: text("cloud.rent.machine", rent.machine)?,
        allow_shared_cpu: rent.shared_cpus,
        spot: rent.spot,
        nested: rent.nested,
    })
}

/// Reads the target's image.
///
/// # Errors
/// If the name is invalid.
pub fn read_cloud_image(options: &v1::CloudOptions) -> Result<Option<Name>, Rejected> {
    (!options.image.is_empty()).then(|| name("cloud.image", &options.image)).transpose()
}

/// Reads whether a VM keeps its NIC.
#[must_use]
pub fn read_keeps_nic(options: Option<&v1::CloudOptions>, vm: &Vm) -> bool {
    let is_test = options.is_some_and(|it| it.test);
    options.and_then(|it| it.keep_nic).unwrap_or(vm.spec.is_tunnelled() && !is_test)
}

/// Reads the options of a VM's migration to this place. `address` is the default of `via`.
///
/// # Errors
/// If an option is malformed, or is for another kind of migration.
pub fn read_cloud_options(
    message: &v1::MigrateVmRequest,
    vm: &Vm,
    to: Place,
    address: &str,
) -> Result<Options, Rejected> {
    let (cloud, remote) =
        (message.cloud.clone().unwrap_or_default(), message.remote.clone().unwrap_or_default());
    if message.live {
        return Err(invalid(
            "live",
            "must be false: a guest reboots on its way to or from a cloud",
        ));
    }
    if !remote.networks.is_empty() || !remote.pools.is_empty() {
        return Err(invalid("remote", "maps networks and pools only for another cluster"));
    }
    let check = (!cloud.check.is_empty()).then(|| cloud.check.parse::<HealthCheck>());
    let or = |value, default| if value == 0 { default } else { value };
    Ok(Options {
        to,
        image: read_cloud_image(&cloud)?,
        via: if cloud.via.is_empty() { address } else { &cloud.via }.to_owned(),
        is_test: cloud.test,
        at_wall_ms: read_time("cloud.at", &cloud.at)?.unwrap_or(0),
        check: check.transpose().map_err(|problem| invalid("cloud.check", problem))?,
        timeout_s: or(cloud.timeout_seconds, Options::DEFAULT_TIMEOUT_S),
        keep_s: remote.keep_seconds.unwrap_or(Destination::DEFAULT_KEEP_S),
        bandwidth_mib_s: message.bandwidth_mib_per_second,
        round_ms_max: or(message.downtime_ms, Options::DEFAULT_ROUND_MS_MAX),
        is_target_uefi: None,
        keeps_nic: read_keeps_nic(Some(&cloud), vm),
    })
}

/// Says why a VM of a cloud migration is passive.
pub(super) fn passive_note(state: &State, row: &CloudMigration, vm: &Vm) -> String {
    let (name, operation) = (&row.name, row.id);
    match (&row.step, vm.id == row.source) {
        (Step::Keep(_, until_ms), _) => kept_note(state, row, vm, *until_ms),
        (Step::Return(_), _) => format!(
            "operation {operation} has failed, and the source starts once the target is off"
        ),
        (_, true) => {
            format!("it starts again if VM {name} fails the check of operation {operation}")
        }
        (_, false) => format!("it gets the disk of VM {name} in operation {operation}"),
    }
}

fn kept_note(state: &State, row: &CloudMigration, vm: &Vm, until_ms: u64) -> String {
    let successor = state.successor(row);
    let cause = match successor {
        Some(_) if until_ms == KEPT_FOR_EVER => {
            "an older disk of its guest was activated".to_owned()
        }
        Some(successor) => format!("VM {} has replaced it", successor.name),
        None => "the VM that replaced it is gone".to_owned(),
    };

    // A rented machine also ends with its VM's own end.
    let own_end = vm.expires_wall_ms().filter(|_| vm.spec.rent.is_some());
    let expiry = successor.and(Some(until_ms)).filter(|ms| *ms != KEPT_FOR_EVER);
    let end = own_end.into_iter().chain(expiry).min();
    format!(
        "{cause}, and it is kept until {}",
        end.map_or_else(|| "you delete it".to_owned(), format_time)
    )
}
