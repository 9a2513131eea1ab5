//! Gives guests the devices that the host offers, and cleans them afterwards. See docs/adr/0073.
//!
//! A device is in the ledger before a definition names it, and leaves its VM only after the guest has ended.

use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::Context;
use domain::{device::Counts, id::VmId, name::Name};
use drivers::{
    DriverError, ErrorKind, LaunchSpec,
    device::{Device, Ledger, Offer, Offers, sysfs},
    pool::with_deadline,
};
use parking_lot::Mutex;

pub(crate) use super::hostdev::Unit;

use crate::{
    host::{CallContext, Host},
    libvirt::error::io,
    problems::Step,
    transfer::write_durably,
};

const CLEAN_TIMEOUT: Duration = Duration::from_secs(3_600);
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Parses the argument `KIND=JSON`.
pub(crate) fn parse_offer(text: &str) -> anyhow::Result<(Name, Offer)> {
    let (kind, offer) = text.split_once('=').context("it must be KIND=JSON")?;
    Ok((Name::new(kind)?, serde_json::from_str(offer)?))
}

pub(crate) struct HostDevices {
    pub(super) offers: Offers,
    file: PathBuf,
    pub(super) ledger: Mutex<Ledger>,
}

impl HostDevices {
    pub(crate) fn open(offers: &[(Name, Offer)], state: &Path) -> anyhow::Result<HostDevices> {
        let file = state.join("devices.json");
        let ledger = match std::fs::read(&file) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ledger::default(),
            text => serde_json::from_slice(&text?).with_context(|| {
                format!("{} is damaged; erase the host's devices, then remove it", file.display())
            })?,
        };
        Ok(HostDevices {
            offers: offers.iter().cloned().collect(),
            file,
            ledger: Mutex::new(ledger),
        })
    }

    fn find(&self, all: bool) -> Vec<Device> {
        if all || !self.offers.is_empty() {
            sysfs::find(Path::new("/"), &self.offers, all)
        } else {
            Vec::new()
        }
    }

    pub(crate) fn list(&self, all: bool) -> Vec<Device> {
        let found = self.find(all);
        self.ledger.lock().describe(found)
    }

    /// Changes the ledger durably.
    pub(super) fn change<T>(
        &self,
        change: impl FnOnce(&mut Ledger) -> Result<T, DriverError>,
    ) -> Result<T, DriverError> {
        let mut stored = self.ledger.lock();
        let mut ledger = stored.clone();
        let result = change(&mut ledger)?;
        if ledger != *stored {
            let text = serde_json::to_vec(&ledger)
                .map_err(|error| io("the list of devices")(error.into()))?;
            write_durably(&self.file, &text)?;
            *stored = ledger;
        }
        Ok(result)
    }

    pub(crate) fn mark_cleaned(&self, address: &str) -> Result<(), DriverError> {
        let found = self.find(true);
        self.change(|ledger| ledger.mark_cleaned(address, &found))
    }

    /// Frees the devices of a VM without a guest, apart from those that it wants.
    pub(crate) fn free_surplus(&self, vm: VmId, wanted: &Counts) -> Result<(), DriverError> {
        self.change(|ledger| {
            ledger.surplus(vm, wanted).iter().for_each(|address| ledger.free(address));
            Ok(())
        })
    }

    pub(super) fn take(
        &self,
        launch: &LaunchSpec,
        wanted: &Counts,
    ) -> Result<Vec<Device>, DriverError> {
        let found = if wanted.is_empty() { return Ok(Vec::new()) } else { self.find(false) };
        self.change(|ledger| ledger.take((launch.vm, &launch.hardware.device_owner), wanted, found))
    }

    fn program(&self, kind: &Name) -> Option<&PathBuf> {
        self.offers.get(kind)?.clean.as_ref()
    }

    /// Cleans one device, if any needs it.
    fn clean_next(&self) -> Result<(), DriverError> {
        let next =
            self.change(|ledger| Ok(ledger.begin_cleaning(|kind| self.program(kind).is_some())))?;
        let Some((address, program)) =
            next.and_then(|(address, kind)| Some((address, self.program(&kind)?)))
        else {
            return Ok(());
        };
        // The program of a driver that has died may still run.
        let mut command = with_deadline("flock", CLEAN_TIMEOUT);
        command.arg(self.file.with_extension("lock")).arg(program).arg(&address);
        // The command's own limit comes first, so that a timeout is recorded as a failure.
        let running = plumbing::Running::start(&mut command, 2 * CLEAN_TIMEOUT);
        let status = running.and_then(|mut running| running.wait()).map_err(io("flock"))?.status;

        let failure =
            || format!("{} has failed ({status}); see the driver's log", program.display());
        self.change(|ledger| {
            ledger.end_cleaning(&address, status.success().then_some(()).ok_or_else(failure));
            Ok(())
        })
    }
}

impl Host {
    /// Cleans the devices that VMs have left, until the process exits.
    pub(crate) fn clean_devices(&self) {
        while self.devices.offers.values().any(|offer| offer.clean.is_some()) {
            Step::of_host("clean a device").report(self.devices.clean_next());
            std::thread::sleep(POLL_INTERVAL);
        }
    }
}

impl CallContext {
    /// Returns the devices for a new guest, after taking them from the host's own drivers.
    pub(crate) fn take_devices(&self, launch: &LaunchSpec) -> Result<Vec<Unit>, DriverError> {
        self.devices.free_surplus(launch.vm, &launch.spec.devices)?;
        let unit = |device: Device| {
            if let Some(problem) = &device.problem {
                let message = format!("cannot use device {}: {problem}", device.address);
                return Err(DriverError::new(ErrorKind::Permanent, message));
            }
            device.functions.iter().try_for_each(|function| self.bind_to_vfio(function))?;
            let vlan = device.kind.as_ref().and_then(|kind| self.devices.offers.get(kind)?.vlan);
            Ok((device, vlan))
        };
        self.devices.take(launch, &launch.spec.devices)?.into_iter().map(unit).collect()
    }

    fn bind_to_vfio(&self, function: &str) -> Result<(), DriverError> {
        let driver = Path::new("/sys/bus/pci/devices").join(function).join("driver");
        if driver.read_link().is_ok_and(|driver| driver.ends_with("vfio-pci")) {
            return Ok(());
        }
        let name = format!("pci_{}", function.replace([':', '.'], "_"));
        let device = self.libvirt().connect()?.lookup_node_device_by_name(&name);
        device
            .and_then(|it| it.detach_flags(Some("vfio"), 0))
            .map_err(|error| self.libvirt().failed(&error))
    }
}
