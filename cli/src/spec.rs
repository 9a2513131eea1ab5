//! A VM's spec from flags.

pub(crate) mod disk_limits;
pub(crate) mod hardware;
pub(crate) mod help;
mod labels;
mod network_config;
pub(crate) mod nic;
pub(crate) mod place;
pub(crate) mod restore;
pub(crate) mod ssh_keys;
pub(crate) mod user_data;

pub(crate) use crate::unit::parse_mib;
pub(crate) use labels::{
    change_labels, change_selector, read_labels, read_selector, replace_selector,
};

use anyhow::Result;
use clap::Args;
use client::v1;

use crate::{exit::Exit, price, when};

/// Flags that set a VM's spec. Fields without a flag keep their values.
#[derive(Clone, Debug, Default, Args)]
pub struct SpecFlags {
    /// The number of virtual CPUs.
    #[arg(long, value_name = "N", help_heading = "Hardware")]
    vcpus: Option<u32>,
    /// The memory in MiB, or with a unit as in 2G.
    #[arg(long, value_name = "MIB", value_parser = parse_mib, help_heading = "Hardware")]
    memory: Option<u32>,
    /// The image to boot from. Without one, --cdrom and --root-disk give the VM an empty disk.
    #[arg(long, value_name = "NAME", help_heading = "Disks")]
    image: Option<String>,
    /// The size of the first disk, which is made from the image: MiB, or with a unit as in 20G.
    #[arg(long, value_name = "MIB", value_parser = parse_mib, help_heading = "Disks")]
    root_disk: Option<u32>,
    /// Add an empty disk of this size: MiB, or with a unit as in 20G; repeat for more.
    #[arg(long = "disk", value_name = "MIB", value_parser = parse_mib, help_heading = "Disks")]
    disks: Vec<u32>,
    /// The shared storage pool for the disks. `host list -o wide` shows pools.
    #[arg(long, value_name = "NAME", help_heading = "Disks")]
    pool: Option<String>,
    /// Encrypt the disks. The cluster needs a data key: see `novacron secret init`.
    /// If the cluster is lost, only a cluster backup and the recovery key together open them.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", help_heading = "Disks")]
    encrypt: Option<bool>,
    /// A NIC on a network of the project, on `nat` or on `bridge:NAME`; repeat for more. `none` for no NIC. Options
    /// follow the name: `lab,address=IP,mac=MAC,allow=PREFIX,bandwidth=100mbit`. It replaces all NICs.
    #[arg(long = "nic", value_name = "NETWORK", value_parser = nic::parse, help_heading = "Networks")]
    nics: Vec<v1::Nic>,
    /// Lead a port of every host to the VM: `443`, `53/udp`, `6000-6009`, or `8443:443` with the hosts' port first;
    /// repeat for more. `none` for no port. It replaces all published ports.
    #[arg(long, value_name = "PORT", value_delimiter = ',', value_parser = nic::parse_publish, help_heading = "Networks")]
    publish: Vec<nic::PublishFlag>,
    /// Text to append to the kernel command line, for images with a kernel.
    #[arg(long, value_name = "TEXT", help_heading = "Guest")]
    cmdline: Option<String>,
    /// The CPU model that the guest sees. `baseline` has what all its hosts have; `x86-64-v2-aes` and `x86-64-v3-aes`
    /// allow migration between hosts of any vendor; `host` has all features of the host; `host get -o json` shows
    /// further models. Takes effect at the next start.
    #[arg(long, value_name = "MODEL", help_heading = "Hardware")]
    cpu: Option<String>,
    /// The firmware: `bios`, `uefi`, or `uefi-secure` for UEFI with Secure Boot. Takes effect at the next start.
    #[arg(long, value_name = "KIND", value_parser = ["bios", "uefi", "uefi-secure"], help_heading = "Hardware")]
    firmware: Option<String>,
    /// Whether the VM has a TPM 2.0. Takes effect at the next start.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", help_heading = "Hardware")]
    tpm: Option<bool>,
    /// How the guest sees its disks: `virtio`, or `sata` until a guest such as Windows has virtio drivers. Takes effect
    /// at the next start.
    #[arg(long, value_name = "BUS", value_parser = ["virtio", "sata"], help_heading = "Disks")]
    disk_bus: Option<String>,
    /// A file with the cloud-init network configuration. Default: DHCP on each NIC.
    #[arg(long, value_name = "FILE", help_heading = "Guest")]
    network_config: Option<std::path::PathBuf>,
    /// A file with cloud-init user data, plain or packed with gzip. Its first line names the format, such as
    /// `#cloud-config`.
    #[arg(long, value_name = "FILE", help_heading = "Guest")]
    user_data: Option<std::path::PathBuf>,
    /// When to start the guest again after it ended by itself: `always`, `on_failure` or `manual`.
    #[arg(long, value_name = "POLICY", help_heading = "Lifetime and failover")]
    run_policy: Option<String>,
    /// What to do when the host is lost: `stay` waits for the host; `rebuild` starts the VM on another host, with new
    /// disks from the image; `restart` starts it on another host with its disks, which need a pool or a replica.
    /// Takes effect at the next start. The default for a VM group is `rebuild`, or `restart` with a pool.
    #[arg(long, value_name = "POLICY", value_parser = ["stay", "rebuild", "restart"], help_heading = "Lifetime and failover")]
    failover: Option<String>,
    /// VMs with a higher priority fail over first.
    #[arg(long, value_name = "0-100", value_parser = clap::value_parser!(u32).range(0..=100), help_heading = "Lifetime and failover")]
    failover_priority: Option<u32>,
    /// Fail over only after this VM; repeat for more. Empty for none. Other starts do not wait.
    #[arg(long, value_name = "VM", help_heading = "Lifetime and failover")]
    failover_after: Vec<String>,
    /// Start the guest, and fail over, only after this VM runs; repeat for more. Empty for none. A VM that stays stopped
    /// is not waited for.
    #[arg(
        long,
        value_name = "VM",
        conflicts_with = "failover_after",
        help_heading = "Lifetime and failover"
    )]
    start_after: Vec<String>,
    /// How long the VMs of --start-after must have run: seconds, or with a unit as in 2m. Default: 10s.
    #[arg(long, value_name = "TIME", value_parser = when::seconds, help_heading = "Lifetime and failover")]
    start_delay: Option<u32>,
    /// Whether to refuse to delete the VM.
    #[arg(long, value_name = "BOOL", help_heading = "Lifetime and failover")]
    deletion_protection: Option<bool>,
    /// Delete the VM at this time: `8h` from now, `2026-12-31T18:00:00Z`, or `none`; at most 28d ahead. Volumes are
    /// kept. Budgets count a rented machine only until then.
    #[arg(long, value_name = "TIME", value_parser = when::until, help_heading = "Lifetime and failover")]
    until: Option<String>,
    /// Run the VM only on this host. Empty for any host.
    #[arg(long, value_name = "NAME", help_heading = "Placement")]
    host: Option<String>,
    /// Free text, which `vm get` shows. Empty for none.
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,
    /// Set a label with `KEY=VALUE`, or remove it with `KEY-`; repeat for more. `KEY` alone is a tag, with the value true.
    #[arg(long = "label", value_name = "KEY=VALUE")]
    labels: Vec<String>,
    /// Host label rule: run the VM only on hosts with this label; repeat for more. `KEY-` removes a rule; this works
    /// for --near, --apart-from and --prefer-apart-from, too.
    #[arg(long = "host-label", value_name = "KEY=VALUE", help_heading = "Placement")]
    host_labels: Vec<String>,
    /// Affinity: run the VM where VMs with this label run; repeat to ask for several labels.
    #[arg(long, value_name = "KEY=VALUE", help_heading = "Placement")]
    near: Vec<String>,
    /// Anti-affinity: run the VM where no VMs with this label run; repeat to ask for several labels.
    #[arg(long, value_name = "KEY=VALUE", help_heading = "Placement")]
    apart_from: Vec<String>,
    /// Soft anti-affinity: prefer the hosts with the fewest VMs that have this label, but exclude none.
    #[arg(long, value_name = "KEY=VALUE", help_heading = "Placement")]
    prefer_apart_from: Vec<String>,
    /// The failure domain for --near, --apart-from and --prefer-apart-from: a label of hosts that fail together, such
    /// as `rack`. Default: each host by itself.
    #[arg(long, value_name = "LABEL", help_heading = "Placement")]
    domain: Option<String>,
    /// Which suitable host to prefer: `spread` takes the emptiest, `pack` the fullest.
    #[arg(long, value_name = "WAY", value_parser = ["spread", "pack"], help_heading = "Placement")]
    scoring: Option<String>,
    #[command(flatten)]
    disk_limits: disk_limits::DiskLimitFlags,
    #[command(flatten)]
    hardware: hardware::HardwareFlags,
    #[command(flatten)]
    place: place::PlaceFlags,
    #[command(flatten)]
    rent: RentFlags,
}

/// Constraints on the machine that is rented for a VM.
#[derive(Clone, Debug, Default, Args)]
struct RentFlags {
    /// Rent a machine if the cluster's own hosts are full, for at most this price: `0.10/h` or `72/month`; `none` for
    /// own hosts only.
    #[arg(long, value_name = "PRICE", value_parser = price::parse_or_none, help_heading = "Rented machines")]
    rent: Option<u64>,
    /// Rent only from this provider. This and the options below need --rent.
    #[arg(long, value_name = "NAME", help_heading = "Rented machines")]
    provider: Option<String>,
    /// Rent only in this region, as the provider names it.
    #[arg(long, value_name = "NAME", help_heading = "Rented machines")]
    region: Option<String>,
    /// Rent only in this zone, as the provider names it.
    #[arg(long, value_name = "NAME", help_heading = "Rented machines")]
    zone: Option<String>,
    /// Rent only this type of machine; `provider offers` lists them. Default: the cheapest that is large enough.
    #[arg(long, value_name = "TYPE", help_heading = "Rented machines")]
    machine: Option<String>,
    /// Whether the machine may share its CPUs with other customers: cheaper, and slow under steady load.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", help_heading = "Rented machines")]
    shared_cpus: Option<bool>,
    /// Whether to rent a spot machine: cheaper, but the provider can preempt it at any time, which loses its disks.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", help_heading = "Rented machines")]
    spot: Option<bool>,
    /// Whether KVM must work in the rented machine. It cannot change while the VM has one. On own hosts, use `--cpu host`.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", help_heading = "Rented machines")]
    nested: Option<bool>,
}

pub(crate) fn set<T>(field: &mut T, value: Option<T>) {
    if let Some(value) = value {
        *field = value;
    }
}

/// Sets the VMs that come before this one. With a delay, that holds for every start.
fn set_order(
    spec: &mut v1::VmSpec,
    failover_after: Vec<String>,
    start_after: Vec<String>,
    delay_s: Option<u32>,
) -> Result<()> {
    const DEFAULT_DELAY_S: u32 = 10;

    let default = (!start_after.is_empty()).then_some(DEFAULT_DELAY_S);
    if !failover_after.is_empty() {
        spec.start_delay_seconds = spec.start_delay_seconds.and(Some(0));
    }

    let earlier = [failover_after, start_after].concat();
    if !earlier.is_empty() {
        spec.failover_after = earlier;
        spec.failover_after.retain(|vm| !vm.is_empty());
    }

    // A delay of 0 switches the order off in the API, so `--start-delay 0` becomes 1 s.
    let delay_s = delay_s.map(|seconds| seconds.max(1));
    if spec.failover_after.is_empty() {
        let text =
            "--start-delay counts from the start of another VM; name that with --start-after";
        anyhow::ensure!(delay_s.is_none(), Exit::Usage(text.to_owned()));
        spec.start_delay_seconds = None;
    } else {
        spec.start_delay_seconds = delay_s.or(spec.start_delay_seconds).or(default);
    }
    Ok(())
}

impl RentFlags {
    fn apply_to(self, rent: &mut Option<v1::Rent>) -> Result<()> {
        match self.rent {
            None => {}
            Some(0) => *rent = None,
            Some(price) => rent.get_or_insert_default().price_max_micros_per_hour = price,
        }
        let has_constraints = self.provider.is_some()
            || self.region.is_some()
            || self.zone.is_some()
            || self.machine.is_some()
            || self.shared_cpus.is_some()
            || self.spot.is_some()
            || self.nested.is_some();
        match rent {
            Some(rent) => {
                set(&mut rent.provider, self.provider);
                set(&mut rent.region, self.region);
                set(&mut rent.zone, self.zone);
                set(&mut rent.machine, self.machine);
                set(&mut rent.shared_cpus, self.shared_cpus);
                set(&mut rent.spot, self.spot);
                set(&mut rent.nested, self.nested);
            }
            None if has_constraints => {
                let text = "--provider, --region, --zone, --machine, --shared-cpus, --spot and --nested need the highest price; add it, \
                            as in --rent 0.10/h";
                return Err(Exit::Usage(text.to_owned()).into());
            }
            None => {}
        }
        Ok(())
    }
}

impl SpecFlags {
    pub(crate) const fn sets_user_data(&self) -> bool {
        self.user_data.is_some()
    }

    /// Leaves the default of the failover policy to the cluster, which has its own for VM groups.
    pub(crate) fn for_template(mut self) -> SpecFlags {
        self.failover.get_or_insert_default();
        self
    }

    pub(crate) const fn sets_image(&self) -> bool {
        self.image.is_some()
    }

    pub(crate) const fn sets_nics(&self) -> bool {
        !self.nics.is_empty()
    }

    /// Gives a new Windows VM its defaults, unless an option says otherwise.
    pub(crate) fn complete_for_windows(
        &self,
        spec: &mut v1::VmSpec,
        defaults: v1::WindowsDefaults,
    ) {
        spec.vcpus = self.vcpus.unwrap_or(defaults.vcpus);
        spec.memory_mib = self.memory.unwrap_or(defaults.memory_mib);
        spec.firmware = self.firmware.clone().unwrap_or(defaults.firmware);
        spec.tpm = self.tpm.unwrap_or(defaults.tpm);
    }

    pub(crate) const fn sets_failover(&self) -> bool {
        self.failover.is_some()
    }

    /// Applies the flags to a spec.
    pub(crate) fn apply_to(self, spec: &mut v1::VmSpec) -> Result<()> {
        set(&mut spec.vcpus, self.vcpus);
        set(&mut spec.memory_mib, self.memory);
        set(&mut spec.image, self.image);
        set(&mut spec.root_disk_mib, self.root_disk);
        set(&mut spec.pool, self.pool);
        set(&mut spec.encrypt, self.encrypt);
        set(&mut spec.cmdline, self.cmdline);
        set(&mut spec.cpu, self.cpu);
        set(&mut spec.firmware, self.firmware);
        set(&mut spec.tpm, self.tpm);
        set(&mut spec.disk_bus, self.disk_bus);
        spec.disk_limits = self.disk_limits.apply_to(spec.disk_limits).or(spec.disk_limits);
        set(&mut spec.run_policy, self.run_policy);
        set(&mut spec.failover, self.failover);
        spec.failover_priority = self.failover_priority.or(spec.failover_priority);
        set_order(spec, self.failover_after, self.start_after, self.start_delay)?;
        set(&mut spec.deletion_protection, self.deletion_protection);
        set(&mut spec.until, self.until);
        set(&mut spec.host, self.host);
        set(&mut spec.description, self.description);
        if !self.disks.is_empty() {
            spec.disks = self.disks.into_iter().map(|size_mib| v1::Disk { size_mib }).collect();
        }
        nic::apply(self.nics, &self.publish, spec)?;
        if let Some(path) = self.user_data {
            (spec.user_data, spec.user_data_bytes) = user_data::read(&path)?;
        }
        if let Some(path) = self.network_config {
            spec.network_config = network_config::read(&path)?;
        }
        self.rent.apply_to(&mut spec.rent)?;
        self.hardware.apply_to(spec)?;
        change_labels(&self.labels, &mut spec.labels)?;
        let mut rules = spec.placement.clone().unwrap_or_default();
        change_selector(&self.host_labels, &mut rules.host_labels)?;
        change_selector(&self.near, &mut rules.near)?;
        change_selector(&self.apart_from, &mut rules.apart_from)?;
        change_selector(&self.prefer_apart_from, &mut rules.prefer_apart_from)?;
        set(&mut rules.domain, self.domain);
        set(&mut rules.scoring, self.scoring);
        self.place.apply_to(&mut rules);
        if spec.placement.is_some() || rules != v1::PlacementRules::default() {
            spec.placement = Some(rules);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
