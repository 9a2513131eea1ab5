//! The rules that ended with protocol 7.

use std::sync::Arc;

use super::{Feature, protocol6};
use crate::{
    State,
    advice::AdviceSubject,
    backup::Manifest,
    cloud_migration::CloudMigration,
    limit,
    rejected::Violation,
    time::HOUR_MS,
    vm::{DiskBus, DiskLimits, Os, Vm, VmSpec},
};

/// Further disks on SATA. Its one controller has six ports; the root disk and the cloud-init seed take two.
const SATA_DISKS_MAX: usize = 4;
/// How long rebalancing leaves a VM that it has moved, or a host that it has relieved, alone.
const REBALANCE_REST_MS: u64 = HOUR_MS;

/// Refuses more disks than one SATA controller has ports for, before protocol 8.
pub(crate) fn sata_violation(state: &State, spec: &VmSpec) -> Option<Violation> {
    let (max, beside) = if spec.cdroms.is_empty() {
        (SATA_DISKS_MAX, "")
    } else {
        (SATA_DISKS_MAX - limit::CDROMS_MAX, " and the CD drives")
    };
    if state.has(Feature::MoreSataPorts)
        || spec.disk_bus != DiskBus::Sata
        || spec.disks.len() <= max
    {
        return None;
    }

    let message = format!(
        "sata supports {max} disks besides the root disk{beside}; use virtio, or fewer disks"
    );
    Some(Violation::new("spec.disk_bus", message))
}

/// Refuses a network configuration for Windows, before protocol 8.
pub(crate) fn network_config_violation(state: &State, spec: &VmSpec) -> Option<Violation> {
    if state.has(Feature::NetworkConfigForWindows)
        || spec.os != Os::Windows
        || spec.network_config.is_empty()
    {
        return None;
    }

    let message = "is for cloud-init, which Windows lacks; remove it";
    Some(Violation::new("spec.network_config", message))
}

/// The time until a VM or host may be rebalanced again, milliseconds.
pub(crate) fn rebalance_rest_left_ms(state: &State, subject: AdviceSubject) -> u64 {
    let reliefs = state
        .advice_about(subject)
        .filter(|row| row.has_begun() && row.proposal.change.is_relief());
    reliefs.map(|row| REBALANCE_REST_MS.saturating_sub(row.age_ms(state))).max().unwrap_or(0)
}

/// The VM with the name of a migration's source. Before protocol 8 it counts as the successor.
pub(crate) fn successor_by_name<'a>(state: &'a State, row: &CloudMigration) -> Option<&'a Arc<Vm>> {
    if state.has(Feature::RecordedSuccessors) {
        return None;
    }
    state.vm_named(&row.project, &row.name)
}

/// Returns a new backup's manifest without the fields that the protocol in force lacks.
pub(crate) fn manifest_for(state: &State, mut manifest: Manifest) -> Manifest {
    if state.has(Feature::Recoveries) {
        return manifest;
    }

    manifest.was_on = None;
    manifest.far_host = None;
    let spec = Arc::make_mut(&mut manifest.spec);
    spec.disk_limits = DiskLimits::default();
    spec.start_delay_s = 0;

    if !state.has(Feature::GuestIdentity) {
        protocol6::clear_newer_fields(&mut manifest);
    }
    manifest
}
