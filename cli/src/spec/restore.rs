//! The spec of a new VM from a backup.

use anyhow::Result;
use clap::Args;
use client::v1;

use super::{
    SpecFlags,
    hardware::{HardwareFlags, parse_devices},
    nic, parse_mib,
    place::PlaceFlags,
};

/// The flags of [`SpecFlags`] that adapt a backup to other hosts. Image and disks are always the backup's.
#[derive(Args, Clone, Debug, Default, PartialEq)]
pub(crate) struct RestoreFlags {
    /// Give it the NICs of the original, with their addresses if these are free. It gets published ports and fixed
    /// addresses only if the original no longer exists.
    #[arg(long, help_heading = "Networks")]
    pub(crate) network: bool,
    /// Give it this NIC instead, as in `vm create`; repeat for more. Add --network to keep the original's network
    /// configuration.
    #[arg(long = "nic", value_name = "NETWORK", value_parser = nic::parse, help_heading = "Networks")]
    nics: Vec<v1::Nic>,
    /// Publish this port, as in `vm create`; repeat for more. `none` for no port.
    #[arg(long, value_name = "PORT", value_delimiter = ',', value_parser = nic::parse_publish, help_heading = "Networks")]
    publish: Vec<nic::PublishFlag>,
    /// The number of virtual CPUs.
    #[arg(long, value_name = "N", help_heading = "Hardware")]
    vcpus: Option<u32>,
    /// The memory in MiB, or with a unit as in 2G.
    #[arg(long, value_name = "MIB", value_parser = parse_mib, help_heading = "Hardware")]
    memory: Option<u32>,
    /// The CPU model that the guest sees.
    #[arg(long, value_name = "MODEL", help_heading = "Hardware")]
    cpu: Option<String>,
    /// QEMU's machine type; empty for the newest that all hosts have.
    #[arg(long = "qemu-machine", value_name = "TYPE", help_heading = "Hardware")]
    machine_type: Option<String>,
    /// Devices of the host, as in `vm create`. 0 removes a kind.
    #[arg(long = "device", value_name = "KIND=N", value_parser = parse_devices, help_heading = "Hardware")]
    devices: Vec<(String, u32)>,
    /// The shared storage pool for the disks.
    #[arg(long, value_name = "NAME", help_heading = "Disks")]
    pool: Option<String>,
    /// Put the disks on its host instead of the original's pool. Its failover policy becomes `stay`.
    #[arg(long, conflicts_with = "pool", help_heading = "Disks")]
    no_pool: bool,
    /// Run the VM only on this host.
    #[arg(long, value_name = "NAME", help_heading = "Placement")]
    host: Option<String>,
    /// Set a label with `KEY=VALUE`, or remove it with `KEY-`; repeat for more.
    #[arg(long = "label", value_name = "KEY=VALUE")]
    labels: Vec<String>,
    /// Set a host label rule with `KEY=VALUE`, or remove it with `KEY-`; repeat for more.
    #[arg(long = "host-label", value_name = "KEY=VALUE", help_heading = "Placement")]
    host_labels: Vec<String>,
    /// Drop the rules for affinity and anti-affinity, and the start order.
    #[arg(long, help_heading = "Placement")]
    no_affinity: bool,
    #[command(flatten)]
    place: PlaceFlags,
}

impl RestoreFlags {
    /// Returns the backup's spec with the flags applied. Like the API's default, it drops what tied the original to a
    /// host, a date or a provider.
    pub(crate) fn spec_from(self, original: &v1::VmSpec) -> Result<v1::VmSpec> {
        let mut spec = v1::VmSpec { rent: None, deletion_protection: false, ..original.clone() };
        spec.host.clear();
        spec.until.clear();
        if !self.network {
            spec.nics.clear();
            spec.publish.clear();
            spec.network_config.clear();
        }
        if self.no_affinity {
            spec.failover_after.clear();
            spec.start_delay_seconds = None;
            if let Some(rules) = &mut spec.placement {
                rules.near.clear();
                rules.apart_from.clear();
                rules.prefer_apart_from.clear();
                rules.domain.clear();
            }
        }
        let flags = SpecFlags {
            nics: self.nics,
            publish: self.publish,
            vcpus: self.vcpus,
            memory: self.memory,
            cpu: self.cpu,
            hardware: HardwareFlags::for_hosts(self.machine_type, self.devices),
            pool: self.no_pool.then(String::new).or(self.pool),
            failover: self.no_pool.then(|| "stay".to_owned()),
            host: self.host,
            labels: self.labels,
            host_labels: self.host_labels,
            place: self.place,
            ..SpecFlags::default()
        };
        flags.apply_to(&mut spec)?;
        Ok(spec)
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;
    use serde_json::json;

    use super::*;

    #[derive(Parser)]
    struct Flags {
        #[command(flatten)]
        restore: RestoreFlags,
    }

    #[test]
    fn restored_vm_has_no_network_and_no_ties_unless_asked() {
        let rules = json!({"countries": ["eu"], "apartFrom": {"app": "db"}, "domain": "rack"});
        let kept = json!({"vcpus": 8, "pool": "fast", "failover": "restart", "placement": rules});
        let with = |changes: serde_json::Value| -> v1::VmSpec {
            let mut spec = kept.clone();
            spec.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
            serde_json::from_value(spec).unwrap()
        };
        let (bridge, nat) = (json!([{"network": "bridge:br0"}]), json!([{"network": "nat"}]));
        let original = with(json!({
            "nics": bridge, "networkConfig": "fixed", "publish": ["80"], "host": "h1", "until": "soon", "deletionProtection": true,
            "rent": {"region": "x"},
        }));
        for (flags, changes) in [
            ("", json!({})),
            ("--network", json!({"nics": bridge, "networkConfig": "fixed", "publish": ["80"]})),
            ("--nic nat", json!({"nics": nat})),
            ("--network --nic nat --publish none", json!({"nics": nat, "networkConfig": "fixed"})),
            ("--vcpus 2 --host h2", json!({"vcpus": 2, "host": "h2"})),
            ("--pool slow", json!({"pool": "slow"})),
            ("--device l40s=2 --device t4=0", json!({"devices": {"l40s": 2}})),
            ("--no-pool", json!({"pool": "", "failover": "stay"})),
            ("--no-affinity", json!({"placement": {"countries": ["eu"]}})),
            ("--no-affinity --where none", json!({"placement": {}})),
        ] {
            let parsed = Flags::parse_from(["restore"].into_iter().chain(flags.split_whitespace()));
            assert_eq!(parsed.restore.spec_from(&original).unwrap(), with(changes), "{flags}");
        }
    }
}
