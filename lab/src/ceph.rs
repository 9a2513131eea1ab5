//! A real Ceph cluster on a lab's bridge, which all hosts reach even during a partition. `lab/ceph` starts it.

use std::{
    path::{Path, PathBuf},
    process::{Child, Stdio},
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

/// Another program that has an image open, until this is dropped.
pub struct CephClient {
    /// As `rbd status` and the blocklist have it.
    pub address: String,
    process: Child,
}

impl Drop for CephClient {
    fn drop(&mut self) {
        // Waiting closes its input, upon which it closes the image.
        let _ = self.process.wait();
    }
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
        Location::Rbd(CephPool {
            name: "vms".to_owned(),
            user: "novacron".to_owned(),
            conf: self.directory.join("ceph.conf"),
            data_pool: None,
        })
    }

    /// Runs one of Ceph's programs as its admin, and returns the output. `~` is a space inside a word.
    ///
    /// # Errors
    /// If it fails.
    pub fn run(&self, line: &str) -> Result<String> {
        let conf = format!("CEPH_CONF={}", self.directory.join("daemons.conf").display());
        let line: Vec<String> = line.split(' ').map(|word| word.replace('~', " ")).collect();
        let words =
            ["env", &conf, "timeout", "60"].into_iter().chain(line.iter().map(String::as_str));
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

    /// The addresses of the clients that have an image of `vms` open.
    ///
    /// # Errors
    /// If the image is missing.
    pub fn watchers(&self, image: &str) -> Result<Vec<String>> {
        let status = self.run(&format!("rbd status vms/{image}"))?;
        let addresses = status.split_whitespace().filter_map(|word| word.strip_prefix("watcher="));
        Ok(addresses.map(str::to_owned).collect())
    }

    /// Opens an image of `vms` as another program would. No other client may open it meanwhile.
    ///
    /// # Errors
    /// If the image is missing.
    pub fn open(&self, image: &str) -> Result<CephClient> {
        let before = self.watchers(image)?;
        let mut watch = self.netns.command("rbd");
        watch.arg("--conf").arg(self.directory.join("ceph.conf")).args([
            "watch",
            "--pool=vms",
            image,
        ]);
        let process = watch.stdin(Stdio::piped()).stdout(Stdio::null()).spawn()?;

        let wait = eventually::Wait::start();
        loop {
            if let Some(address) =
                self.watchers(image)?.into_iter().find(|address| !before.contains(address))
            {
                return Ok(CephClient { address, process });
            }
            wait.try_block("the client has not opened the image")?;
        }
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
