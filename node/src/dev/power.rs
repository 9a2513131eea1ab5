//! The power switches of a development cluster's hosts.
//!
//! A switch is an empty file with the host's name, in `power/on` or `power/off` of the cluster's directory. Another
//! process moves it, and the cluster's process follows.

use std::{
    collections::BTreeSet,
    ffi::OsString,
    fs,
    path::{Path, PathBuf},
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use actors::LocalHost;
use anyhow::{Context, Result, bail, ensure};
use domain::name::Name;

const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// The switches in a cluster's directory. They exist while the cluster runs.
pub struct PowerSwitches {
    directory: PathBuf,
}

impl PowerSwitches {
    /// Opens the switches of the cluster in this directory.
    #[must_use]
    pub fn of(cluster: &Path) -> PowerSwitches {
        PowerSwitches { directory: cluster.join("power") }
    }

    fn position(&self, is_on: bool) -> PathBuf {
        self.directory.join(if is_on { "on" } else { "off" })
    }

    /// Creates a switch for each host, switched on.
    ///
    /// # Errors
    /// If the directory cannot be written.
    pub fn install(&self, hosts: &[Arc<LocalHost>]) -> Result<()> {
        self.remove();
        let create = || -> std::io::Result<()> {
            fs::create_dir_all(self.position(true))?;
            fs::create_dir_all(self.position(false))?;
            hosts
                .iter()
                .try_for_each(|it| fs::write(self.position(true).join(it.name.as_str()), ""))
        };
        create().with_context(|| format!("cannot create {}", self.directory.display()))
    }

    /// Removes the switches.
    pub fn remove(&self) {
        let _ = fs::remove_dir_all(&self.directory);
    }

    /// Switches a host on or off.
    ///
    /// # Errors
    /// If the cluster does not run, has no such host, or the switch is in that position already.
    pub fn set(&self, host: &Name, is_on: bool) -> Result<()> {
        let cluster = self.directory.parent().unwrap_or(&self.directory).display();
        ensure!(
            self.directory.exists(),
            "no `novacron dev` runs in {cluster}; name its --directory"
        );
        let [from, to] = [!is_on, is_on].map(|it| self.position(it).join(host.as_str()));
        match (from.exists(), to.exists()) {
            (true, _) => {
                fs::rename(&from, to).with_context(|| format!("cannot move {}", from.display()))
            }
            (false, true) if is_on => bail!("host {host} was not killed"),
            (false, true) => {
                bail!("host {host} is dead already; `novacron dev revive {host}` starts it")
            }
            (false, false) => {
                bail!("there is no simulated host {host} at the site; see `novacron host list`")
            }
        }
    }

    /// Makes the hosts follow their switches. It never returns.
    pub async fn follow(&self, hosts: &[Arc<LocalHost>]) {
        loop {
            let entries = fs::read_dir(self.position(false)).into_iter().flatten().flatten();
            let off: BTreeSet<OsString> = entries.map(|entry| entry.file_name()).collect();
            for host in hosts {
                let is_off = off.contains(std::ffi::OsStr::new(host.name.as_str()));
                let was_off = host.suspended.swap(is_off, Ordering::Relaxed);
                if let Some(guard) = host.guard.as_ref().filter(|_| is_off && !was_off) {
                    // A simulated guard does not fail.
                    let _ = guard.kill_all().await;
                }
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}
