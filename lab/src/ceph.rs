//! A real Ceph cluster on a lab's bridge, which all hosts reach even during a partition. `lab/ceph` starts it.

use std::{
    path::{Path, PathBuf},
    sync::Arc,
};

use anyhow::{Context, Result};
use drivers::pool::{Location, ceph::CephPool};
use rustix::process::{Pid, Signal, kill_process};

use crate::{
    network::{BRIDGE, Netns, Network},
    programs,
};

const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/ceph");

/// Checks that this machine can run Ceph.
///
/// # Errors
/// If it cannot, with the reason.
pub fn is_possible() -> Result<(), String> {
    programs::require(&["rbd", "ceph-mon", "ceph-mgr", "ceph-osd"])
        .map_err(|_| "Ceph is not installed; `lab/ceph --install` installs it".to_owned())
}

/// A running Ceph cluster. It ends when this is dropped.
pub struct Ceph {
    directory: PathBuf,
    netns: Arc<Netns>,
}

impl Ceph {
    /// The hosts' name for its pool `vms`.
    pub const POOL: &str = "ceph";

    /// Starts it, and makes `vms` a pool.
    pub(crate) fn start(root: &Path, network: &Network, programs: &Path) -> Result<Ceph> {
        let ceph = Ceph { directory: root.join("ceph"), netns: network.bridge() };
        ceph.netns.run(&[SCRIPT, &ceph.directory.to_string_lossy(), &BRIDGE.to_string()], "")?;
        let novacron = programs.join("novacron");
        ceph.netns.run(
            &[&novacron.to_string_lossy(), "node", "make-pool", &ceph.location().to_string()],
            "",
        )?;
        Ok(ceph)
    }

    /// Where the hosts find the pool.
    #[must_use]
    pub fn location(&self) -> Location {
        let (name, user) = ("vms".to_owned(), "novacron".to_owned());
        Location::Rbd(CephPool { name, user, conf: self.directory.join("ceph.conf") })
    }

    /// Runs one of Ceph's programs as its admin, and returns the output.
    ///
    /// # Errors
    /// If it fails.
    pub fn run(&self, line: &str) -> Result<String> {
        let conf = format!("CEPH_CONF={}", self.directory.join("daemons.conf").display());
        let words = ["env", &conf, "timeout", "60"].into_iter().chain(line.split(' '));
        Ok(String::from_utf8(self.netns.run(&words.collect::<Vec<_>>(), "")?)?)
    }

    /// The names of the disks' images, including those in the trash.
    ///
    /// # Errors
    /// If they cannot be listed.
    pub fn images(&self) -> Result<Vec<String>> {
        let all = self.run("rbd ls vms")? + &self.run("rbd trash ls --all vms")?;
        Ok(all.lines().filter(|name| *name != "novacron-pool").map(str::to_owned).collect())
    }

    /// Stops the OSD with SIGSTOP, or continues it.
    ///
    /// # Errors
    /// If it does not run.
    pub fn set_hanging(&self, hangs: bool) -> Result<()> {
        self.signal("osd.0", if hangs { Signal::STOP } else { Signal::CONT })
    }

    fn signal(&self, daemon: &str, signal: Signal) -> Result<()> {
        let pid = std::fs::read_to_string(self.directory.join(format!("{daemon}.pid")))?;
        Ok(kill_process(Pid::from_raw(pid.trim().parse()?).context("the pid is 0")?, signal)?)
    }
}

impl Drop for Ceph {
    fn drop(&mut self) {
        for daemon in ["osd.0", "mgr.a", "mon.a"] {
            let _ = self.signal(daemon, Signal::KILL);
        }
    }
}
