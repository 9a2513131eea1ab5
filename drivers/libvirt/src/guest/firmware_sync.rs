//! Keeps a VM's firmware disk in step with its TPM, its snapshots and its rollbacks.
//!
//! swtpm writes a file on the host, which the driver copies to the firmware disk within seconds. At a start that file
//! counts if no other host has taken the disk over since. Otherwise the disk's copy replaces it.

use std::{
    collections::{BTreeMap, btree_map::Entry},
    path::PathBuf,
    time::{Duration, Instant, SystemTime},
};

use domain::{
    Fence,
    disk::{CopyTask, Layer},
    id::VmId,
};
use drivers::{DriverError, ErrorKind, LaunchSpec};
use serde::{Deserialize, Serialize};
use twox_hash::XxHash3_64;

use super::{
    firmware_disk::{Archive, Files, FirmwareDisk},
    firmware_state::install_bytes,
};
use crate::{
    context::{Firmware, HostFiles},
    disk::reconcile::remove_synced,
    host::LibvirtHost,
    libvirt::error::io,
    problems::Step,
    store::path::DiskPath,
    transfer::write_durably,
};

const STATE: &str = "the state of the VM's firmware";
const POLL_INTERVAL: Duration = Duration::from_secs(1);
const RETRY_DELAY: Duration = Duration::from_secs(5);
/// Keeps a hung pool from blocking the other VMs. The call continues.
const SAVE_TIMEOUT: Duration = Duration::from_secs(30);

/// This host's right to write a VM's firmware disk.
#[derive(PartialEq, Eq, Serialize, Deserialize)]
struct Claim {
    /// The directory of the VM's disks.
    directory: DiskPath,
    since: Fence,
    /// The checksum of the TPM's state that the disk has.
    saved: Option<u64>,
}

impl HostFiles<'_> {
    fn claim_file(&self, vm: VmId) -> PathBuf {
        self.instances_dir.join(vm.to_string()).join("firmware.json")
    }

    fn claim(&self, vm: VmId) -> Option<Claim> {
        serde_json::from_slice(&std::fs::read(self.claim_file(vm)).ok()?).ok()
    }

    fn write_claim(&self, vm: VmId, claim: &Claim) -> Result<(), DriverError> {
        if self.claim(vm).as_ref() == Some(claim) {
            return Ok(());
        }
        let text = serde_json::to_vec(claim).map_err(|error| io(STATE)(error.into()))?;
        write_durably(&self.claim_file(vm), &text)
    }
}

impl Firmware<'_> {
    pub(crate) fn firmware_disk(&self, directory: &DiskPath) -> Result<FirmwareDisk, DriverError> {
        Ok(FirmwareDisk::new(
            self.stores.store_at(directory)?,
            directory,
            self.files.socket_directory(),
        ))
    }

    /// Lets this host save the VM's TPM.
    pub(crate) fn claim_firmware(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        if !launch.spec.has_firmware_disk() {
            return Ok(());
        }
        let directory = self.stores.disk_directory(launch)?;
        self.files.write_claim(launch.vm, &Claim { directory, since: launch.fence, saved: None })
    }

    /// Makes the firmware disk count at the next start, and not the TPM's file on this host.
    pub(crate) fn disclaim_firmware(&self, vm: VmId) -> Result<(), DriverError> {
        remove_synced(&self.files.claim_file(vm))
    }

    /// Takes the firmware disk over, and applies the snapshots and the rollback that the VM's disks still lack. Call it
    /// before these get their layers: until then it can be repeated.
    pub(crate) fn sync_firmware(
        &self,
        launch: &LaunchSpec,
        is_offline: bool,
    ) -> Result<(), DriverError> {
        let (vm, kept) = (launch.vm, &launch.disks.kept_layers);
        if !launch.spec.has_firmware_disk() {
            return if is_offline { self.disclaim_firmware(vm) } else { Ok(()) };
        }
        let own = self.stores.own_disks(launch)?;
        let top = own.first().map(|disk| self.stores.store(disk)?.top(disk)).transpose()?;
        if !is_offline && kept.last().copied() <= top {
            return Ok(());
        }
        let disk = self.firmware_disk(&self.stores.disk_directory(launch)?)?;
        disk.create(launch.disks.key, launch.fence)?;
        let (top, earlier) = disk.update(|archive| {
            self.take_over(launch, archive, is_offline)?;
            let newest = archive.snapshots.keys().copied().fold(archive.rolled_back, Layer::max);
            let top = top.unwrap_or(newest);
            let Some(rollback) = launch.disks.rollback.filter(|it| it.layer > top) else {
                return self.keep_present(launch, archive, top..Layer::NEVER).map(|()| (top, None));
            };
            if archive.rolled_back < rollback.layer {
                self.keep_present(launch, archive, top..rollback.layer)?;
                archive.rolled_back = rollback.layer;
            }
            // A rebuild replaces only the root disk.
            let earlier = archive.snapshots.get(&rollback.to).filter(|_| rollback.image.is_none());
            Ok((rollback.layer, Some(earlier.cloned().unwrap_or_default())))
        })?;
        if let Some(files) = earlier {
            self.install_firmware(launch, &files)?;
            disk.update(|archive| self.keep_present(launch, archive, top..Layer::NEVER))?;
        }
        Ok(())
    }

    fn take_over(
        &self,
        launch: &LaunchSpec,
        archive: &mut Archive,
        is_offline: bool,
    ) -> Result<(), DriverError> {
        let (vm, file) = (launch.vm, self.files.tpm_file(launch.vm));
        if archive.writer > launch.fence {
            return Err(DriverError::new(
                ErrorKind::Fenced,
                "another host has the VM's firmware disk",
            ));
        }
        // Without a claim, a guest that has run here had no firmware disk.
        let has_run = self.records.read(vm)?.is_some_and(|record| record.starts > 0);
        let is_newest =
            self.files.claim(vm).map_or(has_run, |it| archive.writer <= it.since) && file.exists();
        if let Some(state) =
            archive.tpm.as_ref().filter(|_| launch.spec.tpm && is_offline && !is_newest)
        {
            install_bytes(state, &file).map_err(io(STATE))?;
        }
        // The claim first: a crash must not make this host's own state look outdated.
        self.claim_firmware(launch)?;
        archive.writer = launch.fence;
        Ok(())
    }

    /// Stores the present state, also for the snapshots above `layers.start` and below `layers.end`.
    fn keep_present(
        &self,
        launch: &LaunchSpec,
        archive: &mut Archive,
        layers: std::ops::Range<Layer>,
    ) -> Result<(), DriverError> {
        let kept = &launch.disks.kept_layers;
        let rollback = launch.disks.rollback.map(|it| it.to);
        archive.snapshots.retain(|layer, _| kept.contains(layer) || Some(*layer) == rollback);
        archive.tpm = self.tpm_state(launch.vm)?.map(Into::into).or(archive.tpm.take());
        let new: Vec<_> =
            kept.iter().filter(|it| **it > layers.start && **it < layers.end).collect();
        let files = if new.is_empty() { Files::new() } else { self.present_firmware(launch)? };
        archive.snapshots.extend(new.into_iter().map(|layer| (*layer, files.clone())));
        Ok(())
    }

    /// The firmware's state at a snapshot, if the VM had a firmware disk then.
    pub(crate) fn firmware_at(
        &self,
        launch: &LaunchSpec,
        snapshot: Layer,
    ) -> Result<Option<Files>, DriverError> {
        if !launch.spec.has_firmware_disk() {
            return Ok(None);
        }
        Ok(self
            .firmware_disk(&self.stores.disk_directory(launch)?)?
            .read()?
            .snapshots
            .remove(&snapshot))
    }

    /// The archive for a replica that gets the checkpoint `until`.
    pub(crate) fn archive_for_replica(
        &self,
        launch: &LaunchSpec,
        until: Layer,
    ) -> Result<Archive, DriverError> {
        let mut archive = self.firmware_disk(&self.stores.disk_directory(launch)?)?.read()?;
        if let Entry::Vacant(entry) = archive.snapshots.entry(until) {
            entry.insert(self.present_firmware(launch)?);
        }
        Ok(Archive { snapshots: archive.snapshots, ..Archive::default() })
    }

    /// Copies the firmware disk of a stopped VM to the destination of a move.
    pub(crate) fn move_firmware_disk(
        &self,
        launch: &LaunchSpec,
        task: &CopyTask,
    ) -> Result<(), DriverError> {
        if !launch.spec.has_firmware_disk() {
            return Ok(());
        }
        let mut archive = self.firmware_disk(&self.stores.files_directory(&task.from)?)?.read()?;
        archive.tpm = self.tpm_state(launch.vm)?.map(Into::into).or(archive.tpm);
        self.firmware_disk(&self.stores.files_directory(&task.to)?)?
            .replace(archive, task.key, task.fence)
    }

    /// Copies the TPM's state to the firmware disk if it has changed. Returns false if that must wait for a migration.
    pub(crate) fn save_tpm(&self, vm: VmId) -> Result<bool, DriverError> {
        let Some((claim, state)) = self.files.claim(vm).zip(self.tpm_state(vm)?) else {
            return Ok(true);
        };
        let saved = Some(XxHash3_64::oneshot(&state));
        if saved == claim.saved {
            return Ok(true);
        }
        if self.records.read(vm)?.is_none_or(|record| record.sending || record.receiving) {
            return Ok(false);
        }
        let disk = self.firmware_disk(&claim.directory)?;
        if disk.exists()? {
            disk.update(|archive| {
                if archive.writer <= claim.since {
                    (archive.writer, archive.tpm) = (claim.since, Some(state.into()));
                }
                Ok(())
            })?;
        }
        self.files.write_claim(vm, &Claim { saved, ..claim }).map(|()| true)
    }
}

impl LibvirtHost {
    /// Saves the state of each TPM that has changed, until the process exits.
    pub(crate) async fn save_tpms(self) {
        let mut saved: BTreeMap<VmId, SystemTime> = BTreeMap::new();
        let mut retries: BTreeMap<VmId, Instant> = BTreeMap::new();
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            let modified = self.host.files().tpm_modification_times();
            saved.retain(|vm, at| modified.get(vm) == Some(at));
            retries.retain(|_, at| *at > Instant::now());
            for (vm, at) in modified {
                if saved.contains_key(&vm) || retries.contains_key(&vm) {
                    continue;
                }
                // The claim of a guest that starts or arrives exists before its TPM is written.
                let Some(claim) = self.host.files().claim(vm) else {
                    saved.insert(vm, at);
                    continue;
                };
                let Some(lock) = self.host.locks.try_take(vm) else { continue };
                let kind = self.change_in(self.host.pools.name_of(&claim.directory));
                let call = self.call(kind, Some(lock), move |ctx| ctx.firmware().save_tpm(vm));
                let result = tokio::time::timeout(SAVE_TIMEOUT, call).await.unwrap_or(Ok(false));
                if Step::of_vm(vm, "save the state of the VM's TPM").report(result) == Some(true) {
                    saved.insert(vm, at);
                } else {
                    retries.insert(vm, Instant::now() + RETRY_DELAY.mul_f64(0.5 + fastrand::f64()));
                }
            }
        }
    }
}
