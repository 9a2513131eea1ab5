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
    instance::Observed,
    name::Name,
};
use drivers::{DriverError, Observation, Owner, Ownership, owner::is_orphan_id};

use crate::{
    config::Config,
    files::{self, Files},
    founding, hosts,
};

/// Timeout for the driver's first response.
const PATIENCE: Duration = Duration::from_secs(30);

/// The instances on one host of this machine, and the owner of their disks.
pub struct Holdings {
    _held: Option<File>,
    data: PathBuf,
    /// Names of all hosts in the configuration.
    configured: Vec<String>,
    host: Arc<LocalHost>,
    ours: Owner,
    owned: Ownership,
    instances: Vec<Observation>,
    /// VMs that the driver could not observe, with the error.
    unseen: BTreeMap<VmId, DriverError>,
}

impl Holdings {
    /// Reads the inventory from the host's driver, starting the driver if needed.
    ///
    /// # Errors
    /// If the node is running or not set up, the host does not exist, or its driver does not respond.
    pub async fn find(config: &Config, name: &str) -> Result<Holdings> {
        let data = &config.node.data_directory;
        let section = config.host.iter().find(|host| host.name.get_ref() == name);
        let section = section.with_context(|| format!("the configuration has no host {name}"))?;
        let held = founding::hold(data)?;
        let cluster = Files::load(data)?.node.cluster;
        let host = hosts::local_hosts(data, std::slice::from_ref(section), &Arc::default())?.pop();
        let host = host.context("the host has no driver")?;
        let begun = Instant::now();
        let inventory = loop {
            match host.driver.inventory().await {
                Ok(inventory) => break inventory,
                Err(error) if begun.elapsed() > PATIENCE => {
                    return Err(error).with_context(|| format!("host {name} does not respond"));
                }
                Err(_) => tokio::time::sleep(Duration::from_millis(200)).await,
            }
        };
        if inventory.ownership == Ownership::Nothing {
            bail!("host {name} is simulated, so it has no disks that outlive its node");
        }
        let all = host.driver.observe_all().await?;
        Ok(Holdings {
            _held: held,
            data: data.clone(),
            configured: config.host.iter().map(|host| host.name.get_ref().clone()).collect(),
            instances: all.instances,
            unseen: all.unseen,
            ours: Owner { cluster, host: host.id },
            owned: inventory.ownership,
            host,
        })
    }

    /// Describes for users how many VMs exist and how many run.
    #[must_use]
    pub fn count(&self) -> String {
        let runs =
            |seen: &&Observation| matches!(seen.observed, Observed::Running | Observed::Paused);
        let running = self.instances.iter().filter(runs).count();
        format!("{} VMs ({running} running)", self.instances.len())
    }

    /// Assigns the disks to this host. If they belong to a host of this cluster, this host takes that host's id. For
    /// unmarked disks, `id` is that id, or `new` for none. Returns a message for the user.
    ///
    /// # Errors
    /// If the owner is unknown, or is another host in this configuration.
    pub async fn adopt(&self, id: Option<&str>) -> Result<String> {
        let name = &self.host.name;
        let (before, is_marked) = match (self.owned, id) {
            (Ownership::Marked(_), Some(_)) => {
                bail!("the disks on host {name} already name their owner; omit --id")
            }
            (Ownership::Marked(owner), None) if owner.cluster == self.ours.cluster => {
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
                self.count()
            ),
        };
        let owner = Owner { host: before.unwrap_or(self.ours.host), ..self.ours };
        if !is_marked {
            self.host.driver.own(&owner).await?;
        }
        if owner != self.ours {
            self.become_host(owner.host)?;
            return Ok(format!(
                "host {name} is host {} of the cluster, with {}",
                owner.host,
                self.count()
            ));
        }
        Ok(match before {
            Some(_) => format!("host {name} owns its disks, with {}", self.count()),
            None => format!(
                "host {name} now owns its disks. It has {}; those that the cluster does not know are \
                 left alone: novacron host orphans {name}",
                self.count()
            ),
        })
    }

    /// Gives this host the id of an earlier host.
    fn become_host(&self, id: HostId) -> Result<()> {
        let directory = self.data.join("hosts");
        for entry in std::fs::read_dir(&directory)? {
            let path = entry?.path();
            let kept = std::fs::read_to_string(&path).unwrap_or_default();
            let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
            if kept.trim() != id.to_string() || name == self.host.name.as_str() {
                continue;
            }
            if self.configured.contains(&name) {
                bail!(
                    "the disks belong to host {name}, which is still in the configuration; remove it there first"
                );
            }
            std::fs::remove_file(&path)?;
        }
        keep(&self.data, &self.host.name, id)
    }

    /// Stops all guests and removes all disks, orphaned ones too.
    ///
    /// # Errors
    /// If the driver cannot observe one of the VMs, in which case nothing is removed, or if a removal fails.
    pub async fn empty(&self) -> Result<()> {
        if let Some((vm, why)) = self.unseen.first_key_value() {
            let (name, count) = (&self.host.name, self.unseen.len());
            bail!(
                "nothing was removed: the driver cannot observe {count} of the VMs on host {name}. VM {vm}: {why}"
            );
        }
        let driver = &self.host.driver;
        for seen in &self.instances {
            driver.release(seen.vm, seen.fence).await?;
        }
        for orphan in driver.orphans(&BTreeSet::new()).await? {
            if is_orphan_id(&orphan.id) {
                driver.delete_orphan(&orphan.id).await?;
            }
        }
        Ok(driver.own(&self.ours).await?)
    }

    /// Whether the disks belong to this host.
    #[must_use]
    pub fn is_ours(&self) -> bool {
        self.owned == Ownership::Marked(self.ours)
    }
}

/// Stores a host's id in the data directory.
pub(crate) fn keep(data: &Path, name: &Name, id: HostId) -> Result<()> {
    files::write(&data.join("hosts").join(name.as_str()), &format!("{id}\n"))
}
