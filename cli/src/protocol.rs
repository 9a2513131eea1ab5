//! Refuses options until all nodes understand them. An older node ignores the fields that it does not know, and would
//! carry out the rest of the request.

use anyhow::Result;
use client::v1::{self, clusters_client::ClustersClient};

use crate::{Exit, Session, call, spec::nic};

/// The protocol that brought budgets, costs, expiry and the rules for places.
pub(crate) const COSTS: u32 = domain::Feature::Costs.protocol();
/// The protocol that brought backups of VMs, and keeps deleted VMs.
pub(crate) const BACKUPS: u32 = domain::Feature::Backups.protocol();
/// The protocol that brought missing and foreign backups, and the limit on a store's uploads.
pub(crate) const STORE_RECORDS: u32 = domain::Feature::StoreRecords.protocol();
/// The protocol that brought Object Lock, and stores as of an earlier time.
pub(crate) const OBJECT_LOCK: u32 = domain::Feature::ObjectLock.protocol();
/// The protocol that brought encrypted disks.
pub(crate) const ENCRYPTION: u32 = domain::Feature::Encryption.protocol();
/// The protocol that brought hardware version 2, CDs, Windows and devices.
pub(crate) const ANY_GUEST: u32 = domain::Feature::AnyGuest.protocol();
/// The first protocol with maintenance, the audit trail and grants.
pub(crate) const UPKEEP: u32 = domain::Feature::Upkeep.protocol();
/// The first protocol whose nodes all read files in backups, and any disk of a snapshot.
pub(crate) const BACKUP_FILES: u32 = 8;
/// The first protocol whose state records a theft.
pub(crate) const THEFTS: u32 = domain::Feature::Thefts.protocol();

impl Session {
    /// Fails if the cluster's protocol is older than `since`. `option` names what needs it.
    pub(crate) async fn ensure_protocol(&self, option: &str, since: u32) -> Result<()> {
        let request = v1::GetClusterRequest { freshness: self.freshness() };
        let cluster = call!(self, ClustersClient, get_cluster, request).await?;
        Ok(check(option, since, cluster.protocol_version)?)
    }

    /// Refuses `--project` for a credential or an image until all nodes understand it. A node of the first release
    /// would give the credential its role in the whole cluster, or delete an image that all projects use.
    pub(crate) async fn ensure_project_option(&self, project: &str) -> Result<()> {
        if project.is_empty() { Ok(()) } else { self.ensure_protocol("--project", 5).await }
    }

    /// Refuses `--encrypt` until all nodes understand it. An older node would store plain text.
    pub(crate) async fn ensure_encrypt_option(&self, is_given: bool) -> Result<()> {
        if is_given { self.ensure_protocol("--encrypt", ENCRYPTION).await } else { Ok(()) }
    }

    /// Refuses disk limits until all nodes understand them. An older node would ignore them.
    pub(crate) async fn ensure_disk_limits(&self) -> Result<()> {
        self.ensure_protocol("a disk limit", domain::Feature::RateLimits.protocol()).await
    }

    /// Refuses specs with newer fields until all nodes understand them. An older node would ignore an end or a rule for
    /// places, and run the VM anywhere and for ever.
    pub(crate) async fn ensure_spec_options(&self, specs: &[&v1::VmSpec]) -> Result<()> {
        specs.iter().try_for_each(|spec| crate::spec::network_config::check_for_windows(spec))?;
        self.ensure_encrypt_option(specs.iter().any(|spec| spec.encrypt)).await?;
        if specs
            .iter()
            .any(|spec| spec.disk_limits.unwrap_or_default() != v1::DiskLimits::default())
        {
            return self.ensure_disk_limits().await;
        }
        if specs.iter().any(|spec| spec.start_delay_seconds.unwrap_or(0) > 0) {
            return self
                .ensure_protocol("--start-after", domain::Feature::StartDelays.protocol())
                .await;
        }
        if let Some(option) = specs.iter().copied().find_map(hardware_option) {
            return self.ensure_protocol(option, ANY_GUEST).await;
        }
        match specs.iter().copied().find_map(new_option) {
            Some(option) => self.ensure_protocol(option, COSTS).await,
            None => Ok(()),
        }
    }
}

/// Returns an option of the spec that needs protocol [`ANY_GUEST`].
fn hardware_option(spec: &v1::VmSpec) -> Option<&'static str> {
    let options = [
        ("--os windows", spec.os == "windows"),
        ("--cdrom", !spec.cdroms.is_empty()),
        ("--device", !spec.devices.is_empty()),
        ("--qemu-machine", !spec.machine_type.is_empty()),
        ("--hardware-version", spec.hardware_version > 1),
        ("--cpu baseline", spec.cpu == domain::vm::CPU_BASELINE),
        ("--clock-zone", !spec.time_zone.is_empty()),
        ("--unattend", !spec.unattend.is_empty()),
    ];
    options.into_iter().find_map(|(option, is_used)| is_used.then_some(option))
}

/// Returns an option of the spec that needs protocol [`COSTS`].
fn new_option(spec: &v1::VmSpec) -> Option<&'static str> {
    let rules = spec.placement.as_ref();
    let options = [
        ("--until", !spec.until.is_empty()),
        ("--where", rules.is_some_and(|rules| !rules.countries.is_empty())),
        ("--attested", rules.is_some_and(|rules| !rules.attested.is_empty())),
        ("--latency", rules.is_some_and(|rules| !rules.latency_ms.is_empty())),
        ("--prefer-apart-from", rules.is_some_and(|rules| !rules.prefer_apart_from.is_empty())),
        ("--description", !spec.description.is_empty()),
        ("--publish", !spec.publish.is_empty()),
        ("--nic with options", spec.nics.iter().any(|it| *it != nic::on(&it.network))),
    ];
    options.into_iter().find_map(|(option, is_used)| is_used.then_some(option))
}

fn check(option: &str, since: u32, protocol: u32) -> Result<(), Exit> {
    if protocol >= since {
        return Ok(());
    }
    Err(Exit::Usage(format!(
        "{option} needs protocol {since}, and the cluster uses {protocol}; upgrade all nodes first"
    )))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Until the last node is upgraded, the request may reach one that ignores the project.
    #[test]
    fn project_option_needs_protocol_5() {
        for (protocol, expected) in [(0, false), (4, false), (5, true), (6, true)] {
            assert_eq!(check("--project", 5, protocol).is_ok(), expected, "{protocol}");
        }
    }

    #[test]
    fn only_newer_fields_need_protocol_6() {
        for (spec, expected) in [
            (json!({"vcpus": 2, "placement": {"scoring": "pack"}}), None),
            (json!({"until": "2026-12-31T18:00:00Z"}), Some("--until")),
            (json!({"placement": {"countries": ["eu"]}}), Some("--where")),
            (json!({"placement": {"attested": ["soc2"]}}), Some("--attested")),
            (json!({"placement": {"latencyMs": {"paris": 9}}}), Some("--latency")),
            (json!({"placement": {"preferApartFrom": {"a": "b"}}}), Some("--prefer-apart-from")),
            (json!({"description": "shop"}), Some("--description")),
            (json!({"publish": ["443"]}), Some("--publish")),
            (json!({"nics": [{"network": "nat"}]}), None),
            (json!({"nics": [{"network": "nat", "bandwidthMbit": 9}]}), Some("--nic with options")),
        ] {
            let parsed = serde_json::from_value(spec.clone()).unwrap();
            assert_eq!(new_option(&parsed), expected, "{spec}");
        }
    }
}
