//! Registers the host's key: on a new path, and after a preemption.
//!
//! The LUN lets any host register, and its old guests could then write. So all volumes must be unable to write while a key is
//! added. A preempted host *disconnects* all its volumes, and afterwards connects only those that it still holds. Because
//! of this, to preempt a host is always safe: at worst its guests pause for a moment. For a new path it only *suspends*
//! them, so that requests wait and do not fail. See docs/adr/0083.

use std::{fs::File, io::Result, path::PathBuf};

use super::{lun::Lun, session::Session};

impl Session<'_> {
    /// Exists while the host's volumes may be disconnected.
    fn disconnected_marker(&self) -> PathBuf {
        self.san.root().join("disconnected")
    }

    /// Exists while a path is added. A key on the LUN then does not prove that the host was not preempted.
    fn suspended_marker(&self) -> PathBuf {
        self.san.root().join("suspended")
    }

    /// Gives all paths the host's key, if one lacks it.
    pub(super) fn register(&self) -> Result<()> {
        let mut lun = self.lun();
        let new = lun.reset_keys()?;
        if new.is_empty() {
            return lun.reserve();
        }

        let marked = lun.marked_key();
        if lun.has_plain_key()? {
            let is_added = self.add_paths(&lun, &new, marked);
            self.disconnect_if_suspended()?;

            if is_added? {
                if let Err(error) = lun.remove_stale_keys(&new, marked) {
                    tracing::warn!(directory = %self.san.group, %error, "cannot remove the keys of former paths");
                }
                return lun.reset_keys().map(drop);
            }
        }

        tracing::info!(directory = %self.san.group, "registering this host's key");
        File::create(self.disconnected_marker())?;
        self.disconnect_all()?;
        lun.register()
    }

    /// Gives paths the key `marked`. If the host was preempted meanwhile, it returns `false` and leaves the volumes
    /// suspended.
    fn add_paths(&self, lun: &Lun, new: &[usize], marked: u64) -> Result<bool> {
        tracing::info!(directory = %self.san.group, "registering a new path");
        File::create(self.suspended_marker())?;
        self.suspend_all()?;

        for path in new {
            if let Err(error) = lun.register_path(*path, marked) {
                tracing::warn!(file = %lun.paths[*path].display(), %error, "cannot register the path");
            }
        }

        // Check after the registration: an earlier preemption has removed the plain key, and a later one removes the
        // new key too.
        if !lun.has_plain_key()? {
            return Ok(false);
        }
        self.resume_all()?;
        std::fs::remove_file(self.suspended_marker())?;
        Ok(true)
    }

    /// Treats the host as preempted if `add_paths` has not succeeded, also in a driver that has died since.
    pub(super) fn disconnect_if_suspended(&self) -> Result<()> {
        if !self.suspended_marker().try_exists()? {
            return Ok(());
        }
        self.disconnect_all()?;
        std::fs::rename(self.suspended_marker(), self.disconnected_marker())
    }

    /// Connects the volumes again if `register` has disconnected them.
    pub(super) fn reconnect(&self) -> Result<()> {
        if self.disconnected_marker().try_exists()? { self.locked(&|| Ok(())) } else { Ok(()) }
    }

    /// Needs the lock: a host that has preempted this one has it until it has taken what it wanted.
    pub(super) fn connect_held(&self) -> Result<()> {
        if !self.disconnected_marker().try_exists()? {
            return Ok(());
        }
        let metadata = self.read()?;
        for folder in self.folders()? {
            if self.holds(&metadata, &folder) {
                self.connect(&metadata, &folder, true)?;
            } else {
                tracing::warn!(directory = folder.0, "another host has taken these disks");
                self.abandon(&folder)?;
            }
        }
        std::fs::remove_file(self.disconnected_marker())
    }
}
