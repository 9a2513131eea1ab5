//! Records which VM has each device, and who has used it. A driver stores the ledger before it acts on it.

use std::collections::BTreeMap;

use domain::{device::Counts, id::VmId, name::Name};
use serde::{Deserialize, Serialize};

use super::Device;
use crate::{DriverError, ErrorKind};

/// The devices that are not clean, by address.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ledger(BTreeMap<String, Entry>);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    kind: Name,
    is_usb: bool,
    owner: String,
    state: Use,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Use {
    Held(VmId),
    /// Only its owner's VMs may get it.
    Used,
    /// No VM may get it: a program erases it, or was interrupted.
    Cleaning,
    /// That program has failed with this message.
    Failed(String),
}

impl Ledger {
    /// Adds its records to the devices that were found, and appends those that are missing.
    #[must_use]
    pub fn describe(&self, mut devices: Vec<Device>) -> Vec<Device> {
        for (address, entry) in &self.0 {
            let remedy = format!("`novacron host devices HOST --cleaned {address}`");
            if !devices.iter().any(|it| it.address == *address) {
                let problem =
                    Some(format!("it is missing; put it back, or forget it with {remedy}"));
                let (address, kind) = (address.clone(), Some(entry.kind.clone()));
                let usb = entry.is_usb.then_some((0, 0));
                devices.push(Device { address, kind, usb, problem, ..Device::default() });
            }
            for device in devices.iter_mut().filter(|it| it.address == *address) {
                device.used_by = Some(entry.owner.clone());
                if device.kind.as_ref().is_some_and(|kind| *kind != entry.kind) {
                    let kind = &entry.kind;
                    device.problem =
                        Some(format!("a {kind} had its address; erase both, then run {remedy}"));
                }
                match &entry.state {
                    Use::Held(vm) => device.vm = Some(*vm),
                    Use::Failed(why) => {
                        device.problem =
                            Some(format!("{why}; erase it yourself, then run {remedy}"));
                    }
                    Use::Used | Use::Cleaning => {}
                }
            }
        }
        devices
    }

    /// The addresses of a VM's devices beyond those that it wants.
    #[must_use]
    pub fn surplus(&self, vm: VmId, wanted: &Counts) -> Vec<String> {
        let mut wanted = wanted.clone();
        let mut is_wanted = |kind: &Name| {
            wanted.get_mut(kind).filter(|count| **count > 0).map(|count| *count -= 1).is_some()
        };
        let held = self.0.iter().filter(|(_, entry)| entry.state == Use::Held(vm));
        held.filter(|(_, it)| !is_wanted(&it.kind)).map(|(address, _)| address.clone()).collect()
    }

    /// Takes a device from its VM. No guest may still have it.
    pub fn free(&mut self, address: &str) {
        self.0.get_mut(address).into_iter().for_each(|entry| entry.state = Use::Used);
    }

    /// Gives a VM the devices that it lacks, and returns all that it has. Used ones go first, so that clean ones are left
    /// for other owners.
    ///
    /// # Errors
    /// If too few are free. The ledger is then unchanged.
    pub fn take(
        &mut self,
        (vm, owner): (VmId, &str),
        wanted: &Counts,
        found: Vec<Device>,
    ) -> Result<Vec<Device>, DriverError> {
        let (devices, mut taken) = (self.describe(found.clone()), Vec::new());
        for (kind, count) in wanted {
            let is_free = |it: &&Device| {
                let entry = self.0.get(&it.address);
                it.problem.is_none()
                    && entry.is_none_or(|it| it.state == Use::Used && it.owner == owner)
            };
            let of_kind = || devices.iter().filter(|it| it.kind.as_ref() == Some(kind));
            let lacking =
                (*count as usize).saturating_sub(of_kind().filter(|it| it.vm == Some(vm)).count());
            let mut free: Vec<_> = of_kind().filter(is_free).collect();
            if free.len() < lacking {
                let message = format!(
                    "the host has no free and clean device {kind}; see `novacron host devices`"
                );
                return Err(DriverError::new(ErrorKind::Locked, message));
            }
            let near = |node| of_kind().filter(is_free).filter(|it| it.numa_node == node).count();
            free.sort_by_key(|it| {
                (it.used_by.is_none(), near(it.numa_node) < lacking, it.numa_node)
            });
            taken.extend(free.into_iter().take(lacking).map(|device| {
                let (kind, is_usb, owner) = (kind.clone(), device.usb.is_some(), owner.to_owned());
                (device.address.clone(), Entry { kind, is_usb, owner, state: Use::Held(vm) })
            }));
        }
        self.0.extend(taken);
        Ok(self.describe(found).into_iter().filter(|it| it.vm == Some(vm)).collect())
    }

    /// Reserves a used device for cleaning, if `can_clean` its kind. Returns its address and its kind.
    pub fn begin_cleaning(&mut self, can_clean: impl Fn(&Name) -> bool) -> Option<(String, Name)> {
        let is_due =
            |it: &Entry| matches!(it.state, Use::Used | Use::Cleaning) && can_clean(&it.kind);
        let (address, entry) = self.0.iter_mut().find(|(_, entry)| is_due(entry))?;
        entry.state = Use::Cleaning;
        Some((address.clone(), entry.kind.clone()))
    }

    /// Records the result of a cleaning.
    pub fn end_cleaning(&mut self, address: &str, result: Result<(), String>) {
        let Some(entry) = self.0.get_mut(address).filter(|it| it.state == Use::Cleaning) else {
            return;
        };
        match result {
            Ok(()) => drop(self.0.remove(address)),
            Err(why) => entry.state = Use::Failed(why),
        }
    }

    /// Forgets who has used a device.
    ///
    /// # Errors
    /// If it was neither found nor used, or if it exists and a VM has it.
    pub fn mark_cleaned(&mut self, address: &str, found: &[Device]) -> Result<(), DriverError> {
        let exists = found.iter().any(|it| it.address == address);
        match self.0.get(address).map(|entry| &entry.state) {
            None if !exists => {
                let message =
                    format!("the host has no device {address}; see `novacron host devices`");
                Err(DriverError::new(ErrorKind::NotFound, message))
            }
            Some(Use::Held(vm)) if exists => {
                let message =
                    format!("VM {vm} has device {address}; take it away with `novacron vm update`");
                Err(DriverError::new(ErrorKind::Conflict, message))
            }
            Some(_) | None => {
                self.0.remove(address);
                Ok(())
            }
        }
    }
}
