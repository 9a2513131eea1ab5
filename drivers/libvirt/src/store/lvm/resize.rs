//! Grows a pool with its LUN. One host extends the volume group. The others then find the group larger than their
//! device, and rescan it.

use std::{
    collections::BTreeSet,
    io::{Error, Result},
    path::Path,
};

use anyhow::ensure;
use drivers::pool::{
    Location,
    lvm::{VolumeGroup, device},
};

use super::{KEY_FILE, San, session::Session};

/// Extends a group over its whole LUN. This runs in a process of its own, beside the host's driver.
pub(crate) fn grow_pool(group: VolumeGroup, state: &Path) -> anyhow::Result<()> {
    // A new key would replace that of the driver, and a group that is not a pool must not get a reservation.
    ensure!(
        state.join(KEY_FILE).try_exists()?,
        "this host has not used the pool yet; start its node first"
    );
    Location::Lvm(group.clone()).read_id()?;

    let san = San::new(group, state)?;
    let session = san.session()?;
    session.rescan()?;

    session.locked(&|| {
        // `pvresize` would shrink the group.
        if session.read()?.exceeds_device() {
            return Err(Error::other("the LUN is smaller than its group; enlarge it on the array"));
        }
        session.lvm("pvresize", &[&session.device.to_string_lossy()])
    })?;
    Ok(())
}

impl Session<'_> {
    /// Gives the host's device the present size of the LUN.
    pub(super) fn rescan(&self) -> Result<()> {
        let paths = self.lun().paths;
        let map = device::multipath_name(&self.device);
        if map.is_none() && !paths.contains(&self.device) {
            return Err(Error::other(format!(
                "{} is not a whole LUN; make another LUN a pool, and move the disks there",
                self.device.display()
            )));
        }

        let mut sizes = BTreeSet::new();
        for path in &paths {
            std::fs::write(device::sysfs(path)?.join("device/rescan"), "1")?;
            sizes.insert(device::size_bytes(path)?);
        }
        let Some(bytes) = sizes.pop_first().filter(|_| sizes.is_empty()) else {
            return Err(Error::other("the paths disagree about its size; check `multipath -ll`"));
        };

        let Some(map) = map else { return Ok(()) };
        if bytes <= device::size_bytes(&self.device)? {
            return Ok(());
        }
        self.run("multipathd", &["resize", "map", &map]).map(drop).map_err(|error| {
            Error::other(format!(
                "cannot resize {map} ({error}); all its paths must work, see `multipath -ll`"
            ))
        })
    }
}
