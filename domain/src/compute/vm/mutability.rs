//! Which fields of a VM's spec can change, and when a change takes effect.

use super::{Nic, Vm, VmSpec};
use crate::{
    Feature, State,
    rejected::{Reason, Rejected, Violation},
};

/// When a changed field takes effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TakesEffect {
    /// At once, whatever the guest does.
    Live,
    /// At once, applied by the instance's host; see [`Reconfigure`](crate::instance::Action::Reconfigure). If the host
    /// cannot do that, disks cannot change, and everything else changes at the next start.
    Reconfigure,
    /// At the instance's next start.
    NextStart,
    /// It cannot change.
    Never,
}

/// Whether a field differs between two specs.
type Differs = fn(&VmSpec, &VmSpec) -> bool;

/// Every field of [`VmSpec`], and when a change to it takes effect. A test checks that none is missing.
pub const FIELDS: &[(&str, TakesEffect, Differs)] = &[
    // A running guest gets a larger size at once if it has room: see `hotplug`.
    ("vcpus", TakesEffect::NextStart, |a, b| a.vcpus != b.vcpus),
    ("memory_mib", TakesEffect::NextStart, |a, b| a.memory_mib != b.memory_mib),
    ("image", TakesEffect::Never, |a, b| a.image != b.image),
    ("root_disk_mib", TakesEffect::Reconfigure, |a, b| a.root_disk_mib != b.root_disk_mib),
    ("disks", TakesEffect::Reconfigure, |a, b| a.disks != b.disks),
    ("pool", TakesEffect::Never, |a, b| a.pool != b.pool),
    ("encrypt", TakesEffect::Never, |a, b| a.encrypt != b.encrypt),
    ("nics", TakesEffect::Reconfigure, |a, b| {
        a.nics.iter().map(Nic::visible_to_guest).ne(b.nics.iter().map(Nic::visible_to_guest))
    }),
    ("cmdline", TakesEffect::NextStart, |a, b| a.cmdline != b.cmdline),
    ("cpu", TakesEffect::NextStart, |a, b| a.cpu != b.cpu),
    ("firmware", TakesEffect::NextStart, |a, b| a.firmware != b.firmware),
    ("tpm", TakesEffect::NextStart, |a, b| a.tpm != b.tpm),
    ("disk_bus", TakesEffect::NextStart, |a, b| a.disk_bus != b.disk_bus),
    ("user_data", TakesEffect::Never, |a, b| a.user_data != b.user_data),
    ("network_config", TakesEffect::Never, |a, b| a.network_config != b.network_config),
    ("run_policy", TakesEffect::Live, |a, b| a.run_policy != b.run_policy),
    // The host's guard, which kills guests when the lease expires, keeps the failover mode with which the guest was
    // started.
    ("failover", TakesEffect::NextStart, |a, b| a.failover != b.failover),
    ("failover_priority", TakesEffect::Live, |a, b| a.failover_priority != b.failover_priority),
    ("failover_after", TakesEffect::Live, |a, b| a.failover_after != b.failover_after),
    ("deletion_protection", TakesEffect::Live, |a, b| {
        a.deletion_protection != b.deletion_protection
    }),
    // Before protocol 8, it cannot change.
    ("host", TakesEffect::Live, |a, b| a.host != b.host),
    ("labels", TakesEffect::Live, |a, b| a.labels != b.labels),
    // Applies to the next placement or migration; a running VM is not moved.
    ("placement", TakesEffect::Live, |a, b| a.placement != b.placement),
    ("rent", TakesEffect::NextStart, |a, b| a.rent != b.rent),
    ("until_wall_ms", TakesEffect::Live, |a, b| a.until_wall_ms != b.until_wall_ms),
    ("description", TakesEffect::Live, |a, b| a.description != b.description),
    ("publish", TakesEffect::Live, |a, b| a.publish != b.publish),
    ("hardware_version", TakesEffect::NextStart, |a, b| a.hardware_version != b.hardware_version),
    ("machine_type", TakesEffect::NextStart, |a, b| a.machine_type != b.machine_type),
    ("cdroms", TakesEffect::Reconfigure, |a, b| a.cdroms != b.cdroms),
    ("os", TakesEffect::NextStart, |a, b| a.os != b.os),
    ("time_zone", TakesEffect::NextStart, |a, b| a.time_zone != b.time_zone),
    ("unattend", TakesEffect::NextStart, |a, b| a.unattend != b.unattend),
    ("devices", TakesEffect::Reconfigure, |a, b| a.devices != b.devices),
    ("disk_limits", TakesEffect::Live, |a, b| a.disk_limits != b.disk_limits),
    ("start_delay_s", TakesEffect::Live, |a, b| a.start_delay_s != b.start_delay_s),
];

/// Whether a guest needs a restart to match a spec. A change that was reverted needs none.
#[must_use]
pub fn needs_restart(guest: &VmSpec, desired: &VmSpec) -> bool {
    let mut next_start = FIELDS.iter().filter(|(_, when, _)| *when == TakesEffect::NextStart);
    next_start.any(|(.., differs)| differs(guest, desired)) || may_need_restart(guest, desired)
}

/// Whether a change has parts that no running guest can get: CD drives, or devices other than those on USB.
fn may_need_restart(old: &VmSpec, new: &VmSpec) -> bool {
    old.cdroms.is_empty() != new.cdroms.is_empty() || old.devices != new.devices
}

/// When the parts of a change take effect.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct ChangeTiming {
    /// Whether something waits for the next start.
    pub(crate) next_start: bool,
    /// Whether the instance's host must apply something at once.
    pub(crate) reconfigure: bool,
}

/// Determines when the change from `old` to `new` takes effect. `can_reconfigure` is whether the instance's host can change
/// existing disks and NICs.
///
/// # Errors
/// [`Reason::FieldImmutable`], naming the field, if a changed field is immutable.
pub(crate) fn check(
    state: &State,
    old: &VmSpec,
    new: &VmSpec,
    can_reconfigure: bool,
) -> Result<ChangeTiming, Rejected> {
    let mut change = ChangeTiming { next_start: may_need_restart(old, new), reconfigure: false };
    for (field, takes_effect, differs) in FIELDS {
        let takes_effect = match takes_effect {
            TakesEffect::Reconfigure if can_reconfigure => TakesEffect::Reconfigure,
            TakesEffect::Reconfigure if ["nics", "cdroms", "devices"].contains(field) => {
                TakesEffect::NextStart
            }
            TakesEffect::Reconfigure | TakesEffect::Never => TakesEffect::Never,
            TakesEffect::Live if *field == "host" && !state.has(Feature::PinChanges) => {
                TakesEffect::Never
            }
            TakesEffect::Live | TakesEffect::NextStart => *takes_effect,
        };
        match (differs(old, new), takes_effect) {
            (false, _) | (true, TakesEffect::Live) => {}
            (true, TakesEffect::Reconfigure) => change.reconfigure = true,
            (true, TakesEffect::NextStart) => change.next_start = true,
            (true, TakesEffect::Never) => {
                let remedy = match *field {
                    "pool" => "move the VM's disks with `novacron vm move-disks`",
                    "encrypt" if new.encrypt => "use `novacron vm move-disks --encrypt`",
                    "image" | "user_data" => "use `novacron vm rebuild`, or create a new VM",
                    _ => "create a new VM",
                };
                let message = format!("spec.{field} cannot be changed; {remedy}");
                return Err(Rejected::new(Reason::FieldImmutable, message));
            }
        }
    }
    Ok(change)
}

/// Refuses to shrink, add or remove disks.
pub(crate) fn check_disks(vm: &Vm, new: &VmSpec) -> Result<(), Rejected> {
    let mut violations = Vec::new();
    let old = &vm.spec;
    let root_mib = old.root_disk_mib.max(vm.image_disk_mib);
    if new.root_disk_mib != old.root_disk_mib && new.root_disk_mib < root_mib {
        let message = format!(
            "is {}; it must be at least {root_mib}: a disk never shrinks",
            new.root_disk_mib
        );
        violations.push(Violation::new("spec.root_disk_mib", message));
    }
    if new.disks.len() != old.disks.len() {
        let message =
            "has more or fewer disks than the VM; attach a volume instead: `novacron vm attach`";
        violations.push(Violation::new("spec.disks", message));
    }
    for (number, (new, old)) in new.disks.iter().zip(&old.disks).enumerate() {
        if new.size_mib < old.size_mib {
            let message = format!(
                "is {}; it must be at least {}: a disk never shrinks",
                new.size_mib, old.size_mib
            );
            violations.push(Violation::new(format!("spec.disks[{number}].size_mib"), message));
        }
    }
    Rejected::check_violations(violations)
}
