//! Adopts or removes disks on this machine that do not belong to the configured host: they are from another cluster, or
//! from a host that was renamed or whose machine was replaced. An admin does this while the node is stopped.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs::File,
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, Instant},
};

use actors::LocalHost;
use anyhow::{Context, Result, bail};
use domain::{
    id::{HostId, VmId},
    instance::ObservedState,
    name::Name,
};
use drivers::{DriverError, Observation, Owner, Ownership, owner::is_orphan_id};

use crate::{
    config::Config,
    files::{self, IdentityFiles},
    hosts, node_setup,
};

/// Timeout for the driver's first response.
const DRIVER_TIMEOUT: Duration = Duration::from_secs(30);

/// The instances on one host of this machine, and the owner of their disks.
pub struct HostInventory {
    _lock: Option<File>,
    data: PathBuf,
    /// Names of all hosts in the configuration.
    configured_hosts: Vec<String>,
    host: Arc<LocalHost>,
    expected_owner: Owner,
    ownership: Ownership,
    instances: Vec<Observation>,
    /// VMs that the driver could not observe, with the error.
    observe_errors: BTreeMap<VmId, DriverError>,
}

impl HostInventory {
    /// Reads the inventory from the host's driver, starting the driver if needed.
    ///
    /// # Errors
    /// If the node is running or not set up, the host does not exist, or its driver does not respond.
    pub async fn read(config: &Config, name: &str) -> Result<HostInventory> {
        let data = &config.node.data_directory;
        let section = config.host.iter().find(|host| host.name.get_ref() == name);
        let section = section.with_context(|| format!("the configuration has no host {name}"))?;
        let lock = node_setup::lock_directory(data)?;
        let cluster = IdentityFiles::load(data)?.node.cluster;
        let host = hosts::local_hosts(data, std::slice::from_ref(section), &Arc::default())?.pop();
        let host = host.context("the host has no driver")?;
        let started = Instant::now();
        let inventory = loop {
            match host.driver.inventory().await {
                Ok(inventory) => break inventory,
                Err(error) if started.elapsed() > DRIVER_TIMEOUT => {
                    return Err(error).with_context(|| format!("host {name} does not respond"));
                }
                Err(_) => tokio::time::sleep(Duration::from_millis(200)).await,
            }
        };
        if inventory.ownership == Ownership::Stateless {
            bail!("host {name} is simulated, so it has no disks that outlive its node");
        }
        let all = host.driver.observe_all().await?;
        Ok(HostInventory {
            _lock: lock,
            data: data.clone(),
            configured_hosts: config.host.iter().map(|host| host.name.get_ref().clone()).collect(),
            instances: all.instances,
            observe_errors: all.errors,
            expected_owner: Owner { cluster, host: host.id },
            ownership: inventory.ownership,
            host,
        })
    }

    /// Describes for users how many VMs exist and how many run.
    #[must_use]
    pub fn summary(&self) -> String {
        let is_running = |instance: &&Observation| {
            matches!(instance.observed, ObservedState::Running | ObservedState::Paused)
        };
        let running = self.instances.iter().filter(is_running).count();
        format!("{} VMs ({running} running)", self.instances.len())
    }

    /// Assigns the disks to this host. If they belong to a host of this cluster, this host takes that host's id. For
    /// unmarked disks, `id` is that id, or `new` for none. Returns a message for the user.
    ///
    /// # Errors
    /// If the owner is unknown, or is another host in this configuration.
    pub async fn adopt(&self, id: Option<&str>) -> Result<String> {
        let name = &self.host.name;
        let (previous_id, is_marked) = match (self.ownership, id) {
            (Ownership::Marked(_), Some(_)) => {
                bail!("the disks on host {name} already name their owner; omit --id")
            }
            (Ownership::Marked(owner), None) if owner.cluster == self.expected_owner.cluster => {
                (Some(owner.host), true)
            }
            (Ownership::Marked(_), None) | (_, Some("new")) => (None, false),
            (_, Some(id)) => {
                let id = id.parse().context("--id is neither a host's id nor `new`")?;
                (Some(id), false)
            }
            (_, None) if self.instances.is_empty() => (None, false),
            (_, None) => bail!(
                "host {name} has {}, and their owner is not recorded. If they belong to a host of this cluster, \
                 even a renamed one, give --id ID from `novacron host list -o wide`; if not, --id new",
                self.summary()
            ),
        };
        let owner =
            Owner { host: previous_id.unwrap_or(self.expected_owner.host), ..self.expected_owner };
        if !is_marked {
            self.host.driver.set_owner(&owner).await?;
        }
        if owner != self.expected_owner {
            self.set_host_id(owner.host)?;
            return Ok(format!(
                "host {name} is host {} of the cluster, with {}",
                owner.host,
                self.summary()
            ));
        }
        Ok(match previous_id {
            Some(_) => format!("host {name} owns its disks, with {}", self.summary()),
            None => format!(
                "host {name} now owns its disks. It has {}; those that the cluster does not know are \
                 left alone: novacron host orphans {name}",
                self.summary()
            ),
        })
    }

    /// Gives this host the id of an earlier host.
    fn set_host_id(&self, id: HostId) -> Result<()> {
        let directory = self.data.join("hosts");
        for entry in std::fs::read_dir(&directory)? {
            let path = entry?.path();
            let stored_id = std::fs::read_to_string(&path).unwrap_or_default();
            let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
            if stored_id.trim() != id.to_string() || name == self.host.name.as_str() {
                continue;
            }
            if self.configured_hosts.contains(&name) {
                bail!(
                    "the disks belong to host {name}, which is still in the configuration; remove it there first"
                );
            }
            std::fs::remove_file(&path)?;
        }
        save_host_id(&self.data, &self.host.name, id)
    }

    /// Stops all guests and removes all disks, orphaned ones too.
    ///
    /// # Errors
    /// If the driver cannot observe one of the VMs, in which case nothing is removed, or if a removal fails.
    pub async fn remove_all(&self) -> Result<()> {
        if let Some((vm, reason)) = self.observe_errors.first_key_value() {
            let (name, count) = (&self.host.name, self.observe_errors.len());
            bail!(
                "nothing was removed: the driver cannot observe {count} of the VMs on host {name}. VM {vm}: {reason}"
            );
        }
        let driver = &self.host.driver;
        for instance in &self.instances {
            driver.release(instance.vm, instance.fence).await?;
        }
        for orphan in driver.orphans(&BTreeSet::new()).await? {
            if is_orphan_id(&orphan.id) {
                driver.delete_orphan(&orphan.id).await?;
            }
        }
        Ok(driver.set_owner(&self.expected_owner).await?)
    }

    /// Whether the disks belong to this host.
    #[must_use]
    pub fn is_ours(&self) -> bool {
        self.ownership == Ownership::Marked(self.expected_owner)
    }
}

/// Stores a host's id in the data directory.
pub(crate) fn save_host_id(data: &Path, name: &Name, id: HostId) -> Result<()> {
    files::write(&data.join("hosts").join(name.as_str()), &format!("{id}\n"))
}
