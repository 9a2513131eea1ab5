//! Settings: what can change while the cluster runs. Each is a whole number with bounds.

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Feature, Revision, State,
    name::Name,
    reconcile::Effect,
    rejected::{Rejected, Violation},
    released,
    resource::{Facts, ResourceCommand},
    table::{Resource, RowId, identify},
};

/// The name, bounds, default and meaning of a setting.
#[derive(Clone, Copy, Debug)]
pub struct Definition {
    /// The key.
    pub key: Key,
    /// The name in the API and the CLI; its last word is the unit.
    pub name: &'static str,
    /// Minimum value.
    pub min: u64,
    /// Maximum value.
    pub max: u64,
    /// Its value until an admin changes it.
    pub default: u64,
    /// A description of the setting's effect. It says when a new value applies, if that is not at once.
    pub meaning: &'static str,
}

macro_rules! settings {
    ($($key:ident = $name:literal, $min:literal ..= $max:literal, $default:literal, $meaning:literal;)+) => {
        /// Names a setting.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        pub enum Key { $(#[doc = $meaning] #[serde(rename = $name)] $key,)+ }

        /// Every setting.
        pub const DEFINITIONS: &[Definition] = &[$(Definition {
            key: Key::$key, name: $name, min: $min, max: $max, default: $default, meaning: $meaning,
        },)+];

        impl Key {
            /// The setting's name, bounds, default and meaning.
            #[must_use]
            pub const fn definition(self) -> &'static Definition {
                match self { $(Key::$key => &DEFINITIONS[Key::$key as usize],)+ }
            }
        }
    };
}

settings! {
    VotersMax = "voters-max", 1 ..= 9, 5, "How many nodes vote. The others follow as learners.";
    VoterGraceMs = "voter-grace-ms", 1_000 ..= 86_400_000, 60_000, "How long a voter may be unreachable before a learner that has caught up replaces it.";
    HostLeaseTtlMs = "host-lease-ttl-ms", 10_000 ..= 120_000, 20_000, "How long a host's lease lasts without a renewal. Applies to leases granted from then on.";
    HostAwayMs = "host-away-ms", 10_000 ..= 3_600_000, 120_000, "How long the hosts of a cleanly stopped node may be away before they count as lost. Until then nothing on them is fenced, ended or failed over. Applies when the node is stopped.";
    HostRebootMs = "host-reboot-ms", 10_000 ..= 3_600_000, 600_000, "The same when the node's machine is shut down or rebooted, which shuts its guests down too. Applies when the node is stopped.";
    StopGraceMs = "stop-grace-ms", 0 ..= 3_600_000, 60_000, "How long a guest may take to shut down before it is powered off.";
    OperationDeadlineMs = "operation-deadline-ms", 1_000 ..= 86_400_000, 600_000, "How long an operation may wait for a host, and then how long it may run, before it becomes stuck. Applies when it is requested, started or resumed.";
    OperationRetries = "operation-retries", 0 ..= 1_000, 10, "How many transient failures an operation survives before it becomes stuck. Each stands for several attempts by its host.";
    VmOperationsWorkers = "vm-operations-workers", 0 ..= 10_000, 10, "How many operations on VMs may run at once in the cluster, besides those on rented VMs; 0 for none.";
    VmOperationsWorkersMax = "vm-operations-workers-max", 1 ..= 10_000, 1_000, "How many may run at once when more than 20 are waiting.";
    VmOperationsQueuedMax = "vm-operations-queued-max", 1 ..= 200_000, 100_000, "How many operations on VMs may wait for a worker. Further ones are refused.";
    MigrationsWorkers = "migrations-workers", 0 ..= 1_000, 5, "How many migrations may run at once in the cluster; 0 for none.";
    MigrationsWorkersMax = "migrations-workers-max", 1 ..= 1_000, 10, "How many may run at once when more than 50 are waiting.";
    MonitoringAlertsWorkers = "monitoring-alerts-workers", 0 ..= 1_000, 20, "How many operations for monitoring and alerts may run at once; 0 for none.";
    MonitoringAlertsWorkersMax = "monitoring-alerts-workers-max", 1 ..= 1_000, 40, "How many may run at once when more than 50 are waiting.";
    CostAnalysisWorkers = "cost-analysis-workers", 0 ..= 1_000, 3, "How many operations for cost analysis may run at once; 0 for none.";
    CostAnalysisWorkersMax = "cost-analysis-workers-max", 1 ..= 1_000, 6, "How many may run at once when more than 50 are waiting.";
    ProbesQueuedMax = "probes-queued-max", 1 ..= 100_000, 10_000, "How many operations of the class monitoring-alerts may wait for a worker, and as many of the class cost-analysis. Further ones are refused.";
    ProbeDeadlineMs = "probe-deadline-ms", 1_000 ..= 3_600_000, 60_000, "How long a probe of a host may wait for a worker, and then how long it may run.";
    NoticeDeadlineMs = "notice-deadline-ms", 10_000 ..= 86_400_000, 600_000, "How long a notification about alerts may wait for a worker, and then how long it may run.";
    CanaryIntervalMs = "canary-interval-ms", 0 ..= 86_400_000, 600_000, "How often a canary is created, run and deleted on a host of each driver, one host after the other; 0 for never. A canary is a VM made from the image `canary`; without that image there are none.";
    CanaryMemoryMib = "canary-memory-mib", 16 ..= 65_536, 128, "Memory of a canary, MiB.";
    DrainDeadlineMs = "drain-deadline-ms", 60_000 ..= 604_800_000, 86_400_000, "How long a drain may take before it is reported as stuck. VMs keep leaving the host after that. Applies when the drain is requested.";
    MigrationsPerHost = "migrations-per-host", 1 ..= 100, 2, "How many migrations to or from one host may run at once.";
    MigrationsQueuedMax = "migrations-queued-max", 1 ..= 100_000, 1_000, "How many migrations may wait for a worker. Further ones are refused.";
    MigrationDeadlineMs = "migration-deadline-ms", 1_000 ..= 86_400_000, 600_000, "How long a migration may wait for a worker, and then how long it may run before it is undone. Each GiB of memory and disks adds migration-deadline-ms-per-gib.";
    MigrationDeadlineMsPerGib = "migration-deadline-ms-per-gib", 0 ..= 3_600_000, 60_000, "What each GiB of a VM's memory and disks adds to its migration's deadline.";
    FailoverByGuard = "failover-by-guard", 0 ..= 1, 0, "Whether an expired lease proves that the guests of a host have ended, if the host has a guard without a watchdog: 0 to wait for a fencing agent, a person or a reboot of the host; 1 for yes, although a VM then runs twice if guard and node hang.";
    FailoverByWatchdog = "failover-by-watchdog", 0 ..= 1, 1, "The same for hosts whose guard has a watchdog, which resets the host if the guard hangs.";
    FencingAfterMs = "fencing-after-ms", 3_000 ..= 120_000, 5_000, "How long a host may be unreachable before its fencing agent powers it off, if it has an agent and VMs that would fail over.";
    FailoversParallel = "failovers-parallel", 1 ..= 1_000, 10, "How many VMs of lost hosts may be failing over at once.";
    FailoverReserve = "failover-reserve", 0 ..= 1, 0, "For how many lost hosts capacity is reserved. With 1, a VM is placed only if the VMs of any one host that may fail over would still fit on the others, by total capacity.";
    PoolOvercommitPercent = "pool-overcommit-percent", 10 ..= 1_000, 200, "How much disk space can be booked in a storage pool, in percent of its size. Disks take only what was written to them. What is booked already stays.";
    DiskFullPercent = "disk-full-percent", 50 ..= 99, 90, "The usage of a node's data disk, in percent, from which requests that add data are refused.";
    CpuOvercommitPercent = "cpu-overcommit-percent", 100 ..= 2_000, 100, "How many vCPUs can be booked on one of the cluster's own hosts, in percent of its CPUs. One VM never gets more vCPUs than the host has CPUs. What is booked already stays.";
    FailoverByDefault = "failover-by-default", 0 ..= 1, 0, "Whether a new VM gets the failover restart if its disks are in a pool: 1 for yes. Existing VMs stay as they are.";
    NetworkEncryption = "network-encryption", 0 ..= 1, 1, "Whether guests' packets are encrypted between hosts: 1 for yes; 0 only for a wire that nobody else can use. Packets are lost until all hosts have applied a change, and guests learn the new MTU at their next start.";
    HostWakeMs = "host-wake-ms", 10_000 ..= 3_600_000, 480_000, "How long a sleeping host may take to come back when it is woken. After that, another host is woken or a machine is rented.";
    Rebalance = "rebalance", 0 ..= 2, 2, "What happens when migrations would even out the demand for CPUs, or a host is short of memory or disk for ten minutes: 0 for nothing; 1 for advice; 2 to migrate VMs away. An upgrade from a release without this setting sets 1.";
    ConsolidatePercent = "consolidate-percent", 0 ..= 100, 0, "How many VMs may migrate in 24 hours so that hosts can sleep or take a large VM, in percent of all VMs; those of one host always may. With 0, such advice waits for an admin.";
    LiveFromClusters = "live-from-clusters", 0 ..= 1, 0, "Whether VMs may arrive live from other clusters: 1 for yes. Every operator of a project can then send QEMU a guest's memory and device state, which QEMU does not treat as hostile input.";
    WindowsStopGraceMs = "windows-stop-grace-ms", 0 ..= 14_400_000, 1_800_000, "How long a Windows guest may take to shut down before it is powered off. It installs updates in that time. A host that shuts down waits only for stop-grace-ms.";
    FarFencingAfterMs = "far-fencing-after-ms", 10_000 ..= 86_400_000, 120_000, "How long a far host may be unreachable before its fencing agent powers it off, if it has an agent and VMs that would fail over.";
    RentedHostSetupMs = "rented-host-setup-ms", 10_000 ..= 86_400_000, 1_200_000, "How long a rented host may take to become ready before its machine is deleted.";
    RentedHostIdleMs = "rented-host-idle-ms", 0 ..= 2_592_000_000, 1_800_000, "How long a rented host may be empty before it is returned; 0 keeps it.";
}

/// A setting that is not at its default.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Setting {
    /// The setting's key.
    pub key: Key,
    /// The value that replaces the default.
    pub value: u64,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// Changes of settings.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum SettingCommand {
    /// Changes the value.
    Set {
        /// The setting's key.
        key: Key,
        /// The value.
        value: u64,
    },
    /// Restores the default.
    Reset {
        /// The setting's key.
        key: Key,
    },
}

impl RowId for Key {
    fn text(&self) -> String {
        self.definition().name.to_owned()
    }
    fn name(&self) -> Option<&str> {
        Some(self.definition().name)
    }
}

impl Resource for Setting {
    identify! { "setting", |row| key: Key = row.key, name: row.key.definition().name, project: None }

    fn text_bytes(&self) -> usize {
        0
    }
}

impl Key {
    /// The setting called `name`.
    #[must_use]
    pub fn named(name: &str) -> Option<Key> {
        DEFINITIONS.iter().find(|definition| definition.name == name).map(|found| found.key)
    }
}

impl State {
    /// The value of a setting.
    #[must_use]
    pub fn setting(&self, key: Key) -> u64 {
        self.settings.get(&key).map_or_else(|| self.default_setting(key), |setting| setting.value)
    }

    /// The value of a setting that no admin has changed.
    #[must_use]
    pub const fn default_setting(&self, key: Key) -> u64 {
        if !self.has(Feature::WatchdogsRequired) {
            return released::protocol8::default_setting(key);
        }
        key.definition().default
    }
}

impl ResourceCommand for SettingCommand {
    fn facts(&self) -> Facts {
        Facts::ADMIN
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        let (SettingCommand::Set { key, .. } | SettingCommand::Reset { key }) = self;
        let definition = key.definition();
        match self {
            SettingCommand::Set { key, value } => {
                if !(definition.min..=definition.max).contains(&value) {
                    let message = format!("must be {} to {}", definition.min, definition.max);
                    return Rejected::check_violations(vec![Violation::new(
                        definition.name,
                        message,
                    )]);
                }
                draft.put(Setting { key, value, revision: Revision::ZERO });
            }
            SettingCommand::Reset { key } => draft.delete::<Setting>(key),
        }
        if key == Key::CpuOvercommitPercent {
            draft.add_effect(Effect::CpuOvercommitChanged);
        }
        if let Ok(name) = Name::new(definition.name) {
            draft.reply_object(Setting::KIND, name);
        }
        Ok(())
    }
}
