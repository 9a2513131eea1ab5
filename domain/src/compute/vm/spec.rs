//! The spec: the configuration that a user wants for a VM.

mod defaults;

pub use defaults::{VmDefaults, WindowsDefaults};

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::{
    DiskLimits, Nic, PlacementRules, UserData,
    hardware::{DiskBus, Firmware, HardwareVersion, Os, is_default},
};
use crate::{
    label::Labels, name::Name, port::Publish, prefix::Prefix, rental::RentalPolicy,
    variants::variants,
};

/// When a guest that ended by itself is started again.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RunPolicy {
    /// However it ended.
    Always,
    /// When it crashed, but not when it shut itself down.
    #[default]
    OnFailure,
    /// Never; the VM becomes stopped.
    Manual,
}

/// The policy for a VM whose host is lost.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum Failover {
    /// It waits for its host, with its disks. If the host is only cut off, the guest keeps running.
    #[default]
    Stay,
    /// It is recreated on another host, with new disks from the image, once its guest is known to have ended. The
    /// guard, a process on the host, kills the guest when the host's lease is not renewed.
    Rebuild,
    /// It is started on another host with its disks from a pool or a replica, once its guest is known to have ended. A
    /// guard ends the guest when its host cannot renew its lease.
    Restart,
}

variants!(Failover: as_str);

impl Failover {
    /// Whether the VM fails over. If so, its guest is ended when its host cannot renew its lease.
    #[must_use]
    pub const fn is_enabled(self) -> bool {
        match self {
            Failover::Stay => false,
            Failover::Rebuild | Failover::Restart => true,
        }
    }
}

/// The default failover priority.
#[must_use]
pub const fn default_priority() -> u8 {
    50
}

/// An empty disk in addition to the root disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Disk {
    /// Size, MiB.
    pub size_mib: u32,
}

/// The desired configuration of a VM. [`FIELDS`](super::FIELDS) says when each field can change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct VmSpec {
    /// Virtual CPUs, 1 to [`VCPUS_MAX`](crate::limit::VCPUS_MAX).
    pub vcpus: u32,
    /// Memory, MiB.
    pub memory_mib: u32,
    /// The image it boots from.
    pub image: Name,
    /// Size of the root disk, MiB; 0 keeps the image's size.
    #[serde(default)]
    pub root_disk_mib: u32,
    /// Further disks.
    #[serde(default)]
    pub disks: Vec<Disk>,
    /// The pool that holds its disks; `None` for disks on its host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pool: Option<Name>,
    /// Whether its own disks are encrypted.
    #[serde(default, skip_serializing_if = "is_default")]
    pub encrypt: bool,
    /// Its NICs; empty for a VM without a network.
    #[serde(default)]
    pub nics: Vec<Nic>,
    /// Appended to the kernel command line; only for images that are a kernel with an initrd.
    #[serde(default)]
    pub cmdline: String,
    /// The CPU that the guest sees: empty for [`CPU_DEFAULT`](super::CPU_DEFAULT), `baseline` for the features that
    /// all its hosts have, `host` for all features of its host's CPU, or the name of a level or model.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub cpu: String,
    /// The firmware that boots it.
    #[serde(default, skip_serializing_if = "is_default")]
    pub firmware: Firmware,
    /// Whether it has a TPM 2.0.
    #[serde(default, skip_serializing_if = "is_default")]
    pub tpm: bool,
    /// The bus of its disks.
    #[serde(default, skip_serializing_if = "is_default")]
    pub disk_bus: DiskBus,
    /// cloud-init user data, handed over as a NoCloud seed.
    #[serde(default)]
    pub user_data: UserData,
    /// cloud-init network configuration, in the same seed. Empty: DHCP on all NICs.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub network_config: String,
    /// When a guest that ended by itself is started again.
    #[serde(default)]
    pub run_policy: RunPolicy,
    /// The policy that applies when the VM's host is lost.
    #[serde(default)]
    pub failover: Failover,
    /// 0 to [`PRIORITY_MAX`](crate::limit::PRIORITY_MAX). Higher priorities fail over first.
    #[serde(default = "default_priority")]
    pub failover_priority: u8,
    /// VMs of the same project that go first if they are also failing over.
    #[serde(default)]
    pub failover_after: Vec<Name>,
    /// Refuses deletion until it is switched off.
    #[serde(default)]
    pub deletion_protection: bool,
    /// Pins the VM to this host. All other placement rules still apply.
    #[serde(default)]
    pub host: Option<Name>,
    /// Labels, for selectors.
    #[serde(default)]
    pub labels: Labels,
    /// Host labels, affinity, demands and scoring for its placement.
    #[serde(default, skip_serializing_if = "PlacementRules::is_default")]
    pub placement: PlacementRules,
    /// Limits on the machine that is rented when the cluster's own hosts are full. `None`: never rent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rent: Option<RentalPolicy>,
    /// When the VM expires and is deleted, Unix milliseconds. Volumes are kept.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until_wall_ms: Option<u64>,
    /// Notes for users. Drivers never get them.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub description: String,
    /// The ports of every host that lead to it. Drivers never get them.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub publish: BTreeSet<Publish>,
    /// The generation of its virtual hardware.
    #[serde(default, skip_serializing_if = "is_default")]
    pub hardware_version: HardwareVersion,
    /// QEMU's machine type, such as `pc-q35-7.2`. Empty: chosen at each start, or once for Windows.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub machine_type: String,
    /// The image in each CD drive; `None` for an empty drive.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cdroms: Vec<Option<Name>>,
    /// The family of its operating system.
    #[serde(default, skip_serializing_if = "is_default")]
    pub os: Os,
    /// The time zone of its hardware clock, such as `Europe/Berlin`; only for Windows. Empty: UTC.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub time_zone: String,
    /// The answer file for Windows Setup.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub unattend: String,
    /// The number of its host's devices that it gets, by kind.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub devices: BTreeMap<Name, u32>,
    /// The rate limits of its disks and volumes. Its project's maximum also applies.
    #[serde(default, skip_serializing_if = "DiskLimits::is_unlimited")]
    pub disk_limits: DiskLimits,
    /// Each start waits until the VMs in `failover_after` have run for this many seconds. 0: it does not wait for
    /// them.
    #[serde(default, skip_serializing_if = "is_default")]
    pub start_delay_s: u32,
}

impl VmSpec {
    /// Whether a failover needs a replica, because it keeps disks that are not in a pool.
    #[must_use]
    pub fn restarts_from_replica(&self) -> bool {
        self.failover == Failover::Restart && self.pool.is_none()
    }

    /// Creates a spec with this image and size, and defaults for all other fields.
    #[must_use]
    pub fn new(image: Name, vcpus: u32, memory_mib: u32) -> VmSpec {
        VmSpec {
            vcpus,
            memory_mib,
            image,
            root_disk_mib: 0,
            disks: Vec::new(),
            pool: None,
            encrypt: false,
            nics: Vec::new(),
            cmdline: String::new(),
            cpu: String::new(),
            firmware: Firmware::default(),
            tpm: false,
            disk_bus: DiskBus::default(),
            user_data: UserData::default(),
            network_config: String::new(),
            run_policy: RunPolicy::default(),
            failover: Failover::default(),
            failover_priority: default_priority(),
            failover_after: Vec::new(),
            deletion_protection: false,
            host: None,
            labels: Labels::new(),
            placement: PlacementRules::default(),
            rent: None,
            until_wall_ms: None,
            description: String::new(),
            publish: BTreeSet::new(),
            hardware_version: HardwareVersion::default(),
            machine_type: String::new(),
            cdroms: Vec::new(),
            os: Os::default(),
            time_zone: String::new(),
            unattend: String::new(),
            devices: BTreeMap::new(),
            disk_limits: DiskLimits::default(),
            start_delay_s: 0,
        }
    }

    /// The bytes in its variable-length fields.
    #[must_use]
    pub fn text_bytes(&self) -> usize {
        let labels = self.labels.iter().map(|(label, value)| label.as_str().len() + value.len());
        let rules = [&self.placement.host_labels, &self.placement.near, &self.placement.apart_from];
        let rules = rules.into_iter().chain([&self.placement.prefer_apart_from]).flatten();
        let rules = rules.map(|(label, value)| label.as_str().len() + value.len());
        let seed =
            self.user_data.as_bytes().len() + self.network_config.len() + self.unattend.len();
        seed + self.cmdline.len()
            + self.description.len()
            + self.nics.iter().map(|nic| nic.allowed.len() * size_of::<Prefix>()).sum::<usize>()
            + self.placement.demand_bytes()
            + labels.chain(rules).sum::<usize>()
    }

    /// Removes what only one VM can have, for a copy that runs beside the original: fixed IP and MAC addresses, allowed
    /// addresses and published ports.
    pub fn remove_unique_addresses(&mut self) {
        self.publish.clear();
        for nic in &mut self.nics {
            *nic = Nic { bandwidth_mbit: nic.bandwidth_mbit, ..Nic::on(nic.network.clone()) };
        }
    }

    /// The names of the project's networks that its NICs are on.
    pub fn named_networks(&self) -> impl Iterator<Item = &str> {
        self.nics.iter().filter_map(|nic| match &nic.network {
            super::Network::Named(name) => Some(name.as_str()),
            super::Network::Nat | super::Network::Bridge(_) => None,
        })
    }

    /// Whether a machine that is rented for it gets a tunnel to a network.
    #[must_use]
    pub fn is_tunnelled(&self) -> bool {
        self.rent.is_some() && self.named_networks().next().is_some()
    }

    /// Whether the root disk keeps the image's size.
    #[must_use]
    pub const fn uses_image_disk_size(&self) -> bool {
        self.root_disk_mib == 0
    }

    /// The disk space that the VM may use on its host, MiB. Excludes a root disk that keeps the image's size.
    #[must_use]
    pub fn disk_mib(&self) -> u64 {
        if self.pool.is_some() {
            return 0;
        }
        u64::from(self.root_disk_mib)
            + self.disks.iter().map(|disk| u64::from(disk.size_mib)).sum::<u64>()
    }
}
