//! Finds a volume group's device, and reads only that one. By itself, `lvm` reads all devices of the host. It then hangs,
//! and cannot be killed, for as long as any LUN queues its requests.

use std::{
    collections::BTreeMap,
    fs::File,
    io::{Error, ErrorKind, Result},
    path::{Path, PathBuf},
    sync::mpsc::{self, Sender},
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use plumbing::{Durability, Replacement};

use super::{ATTEMPTS, Metadata, ROOT, TIMEOUT, VolumeGroup, device, paths, run};

const REPORT: &str = "fullreport --readonly --reportformat json --units b --nosuffix \
    --configreport vg -o vg_tags,vg_size,vg_free --configreport pv -o pe_start \
    --configreport lv -o lv_name,lv_size,lv_uuid,lv_tags --configreport seg -o segtype \
    --configreport pvseg -o pvseg_start";
/// How long a search that has found the group waits for other devices, which may have a copy of it.
const GRACE_TIME: Duration = Duration::from_secs(2);

/// The device on which each group was last found.
static DEVICES: Mutex<BTreeMap<String, PathBuf>> = Mutex::new(BTreeMap::new());
/// The reports whose `lvm` has not exited, with their start.
static RUNNING: Mutex<Vec<(PathBuf, Instant)>> = Mutex::new(Vec::new());

/// A device, and the output of `lvm`. `None` if the group is not on it.
type Report = (PathBuf, Result<Option<String>>);

fn report(group: &str, device: &Path) -> Result<Option<String>> {
    let device = device.to_string_lossy();
    let arguments: Vec<&str> = REPORT.split(' ').chain(["--devices", &device, group]).collect();

    // With a file in place of a lock, `run` returns only when the process has exited.
    match run("lvm", &arguments, Some(&File::open("/dev/null")?)) {
        Err(error) if error.to_string().contains("not found") => Ok(None),
        output => output.map(Some),
    }
}

/// Starts a report, unless an earlier one hangs on the device: their processes would pile up.
fn start_report(group: &str, device: PathBuf, reports: Sender<Report>) {
    let mut running = RUNNING.lock();
    if running.iter().any(|(other, begun)| *other == device && begun.elapsed() > TIMEOUT) {
        return;
    }
    let entry = (device.clone(), Instant::now());
    running.push(entry.clone());

    let group = group.to_owned();
    std::thread::spawn(move || {
        let output = report(&group, &device);
        RUNNING.lock().retain(|other| *other != entry);
        let _ = reports.send((device, output));
    });
}

impl VolumeGroup {
    fn pin_file(&self) -> PathBuf {
        Path::new(ROOT).join(&self.name).join("wwid")
    }

    /// Makes all processes use only this device's LUN for the group, until the host reboots. An array's copy of the LUN
    /// must not take its place under running guests, nor another LUN that gets the device's name.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn pin(&self, device: &Path) -> Result<()> {
        let file = self.pin_file();
        if !file.try_exists()?
            && let Some(wwid) = device::wwid(device)
        {
            Replacement::new(&file, Durability::Volatile).write(wwid.as_bytes())?;
        }
        Ok(())
    }

    fn is_other_lun(&self, device: &Path) -> bool {
        let pinned = std::fs::read_to_string(self.pin_file());
        pinned.is_ok_and(|pinned| device::wwid(device).is_some_and(|wwid| wwid != pinned))
    }

    /// The device on which this process has last found the group.
    #[must_use]
    pub fn known_device(&self) -> Option<PathBuf> {
        let known = DEVICES.lock().get(&self.name).cloned();
        known.filter(|device| !self.is_other_lun(device))
    }

    /// Reads the metadata. This needs no lock.
    ///
    /// # Errors
    /// If it fails. A group that is not visible counts as silent: that is how a LUN looks whose paths have failed.
    pub fn read(&self) -> Result<Metadata> {
        let mut result = self.read_once();

        // Without a lock, a read can meet another host's change, or udev while it renews the LUN's links.
        for _ in 1..ATTEMPTS {
            if result.as_ref().is_err_and(|error| error.kind() != ErrorKind::TimedOut) {
                std::thread::sleep(Duration::from_millis(fastrand::u64(50..200)));
                result = self.read_once();
            }
        }

        result.map_err(|error| {
            if error.kind() == ErrorKind::NotFound {
                Error::new(ErrorKind::TimedOut, error)
            } else {
                error
            }
        })
    }

    fn read_once(&self) -> Result<Metadata> {
        let mut devices = device::candidates();

        // Guests that release 0.1.0 has started have no pin, but their disks show the device.
        let in_use = || devices.iter().find(|lun| device::has_disks_of(lun, &self.name)).cloned();
        match self.known_device().filter(|known| devices.contains(known)).or_else(in_use) {
            Some(known) => devices = vec![known],
            None => devices.retain(|lun| !paths(lun).is_empty() && !self.is_other_lun(lun)),
        }
        self.search(devices)
    }

    /// Reads the group from the one of these devices that has it. Each device is read by its own process.
    pub(super) fn search(&self, devices: Vec<PathBuf>) -> Result<Metadata> {
        let name = &self.name;
        let mut unanswered = devices.len();
        let (sender, reports) = mpsc::channel();
        for device in devices {
            start_report(name, device, sender.clone());
        }
        drop(sender);

        let mut deadline = Instant::now() + TIMEOUT;
        let mut found = Vec::new();
        let mut failure = None;
        while let Ok((device, output)) =
            reports.recv_timeout(deadline.saturating_duration_since(Instant::now()))
        {
            unanswered -= 1;
            match output {
                Ok(Some(output)) => {
                    found.push(Metadata::parse(&output, device)?);
                    deadline = Instant::now() + GRACE_TIME;
                }
                Ok(None) => {}
                Err(error) => failure = Some(error),
            }
        }

        let Some(metadata) = found.pop() else {
            if unanswered > 0 {
                let message = "the SAN does not respond; check `multipath -ll`";
                return Err(Error::new(ErrorKind::TimedOut, message));
            }
            let message =
                format!("this host sees no volume group {name}; check `vgs` and `multipath -ll`");
            return Err(failure.unwrap_or_else(|| Error::new(ErrorKind::NotFound, message)));
        };
        if let Some(other) = found.first() {
            return Err(Error::other(format!(
                "both {} and {} have a volume group {name}; join paths of one LUN with multipath, and unmap copies \
                 of it from this host",
                other.device.display(),
                metadata.device.display()
            )));
        }

        DEVICES.lock().insert(name.clone(), metadata.device.clone());
        Ok(metadata)
    }
}
