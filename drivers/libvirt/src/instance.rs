//! Lifecycle calls on one instance. All of them block, and run under the instance's lock.

use std::{path::PathBuf, time::Duration};

use async_trait::async_trait;
use domain::{
    Fence,
    id::VmId,
    image::FileKind,
    instance::{EndReason, ObservedState},
};
use drivers::{DriverError, ErrorKind, LaunchSpec, Pause};
use virt::{domain::Domain, sys};

use crate::{
    context::{HostFiles, Libvirt},
    disk::device::has_direct_io,
    guest::{
        firmware,
        process::Process,
        seed,
        xml::{self, InstanceFiles},
    },
    host::{CallContext, LibvirtHost},
    libvirt::{error::is_no_domain, live},
    network::nics,
    problems,
    record::{HoldReason, Record},
    store::clients::{Opened, has_ledger},
};

/// A part of a guest's start.
type Step<'a> = &'a dyn Fn() -> Result<(), DriverError>;

impl HostFiles<'_> {
    pub(crate) fn directory(&self, id: VmId) -> PathBuf {
        self.instances_dir.join(id.to_string())
    }
}

impl Libvirt<'_> {
    pub(crate) fn require_domain(&self, id: VmId) -> Result<Domain, DriverError> {
        let missing = || DriverError::new(ErrorKind::NotFound, format!("there is no domain {id}"));
        self.find_domain(id)?.ok_or_else(missing)
    }
}

impl CallContext {
    pub(crate) fn prepare(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        // Existing disks come first. The later steps would create empty ones in their place.
        self.promote_replica(launch)?;
        self.bring_back_retained(launch)?;
        let is_adopted = launch.disks.are_adopted_originals();
        if is_adopted {
            self.adopt(launch)?;
        }

        // Check before the record is reset: it shows whether missing disks were ever written.
        let mut record = self.records.claim_to_create(launch.vm, launch.fence)?;
        self.stores().allow_preemption(launch);
        self.disks().check_disks_exist(launch, &record)?;

        // A migration from or to this host left disks behind. Reset the rest of its record.
        if record.sending || record.receiving {
            if record.receiving {
                self.firmware().disclaim_firmware(launch.vm)?;
            }
            self.stores().forget_claims(launch.vm)?;
            record.reset();
            self.records.write(launch.vm, &record)?;
        }
        self.nics().record_network(launch, &mut record)?;

        let domain = self.libvirt().find_domain(launch.vm)?;
        let is_active = domain.as_ref().map_or(Ok(false), Domain::is_active);
        let offline = !is_active.map_err(|error| self.libvirt().failed(&error))?;
        if domain.is_none() {
            self.stores().forget_claims(launch.vm)?;
        }
        let new_disks = self.stores().uncreated_disks(launch)?;
        let instance_files = self.instance_files(launch, offline)?;
        self.stores().claim_disks(launch, &new_disks)?;
        if domain.is_none() || is_adopted && offline {
            self.define(launch, &instance_files)?;
        }

        // Last, because the node takes this count as proof that the disks have changed.
        if offline {
            self.disks().record_changes(launch, &mut record)?;
            self.records.write(launch.vm, &record)?;
        }
        Ok(())
    }

    /// Creates and lists the instance's files on this host. If `offline`, also reconciles the disks with `launch`; the
    /// disks of a running or incoming guest are left as they are.
    pub(crate) fn instance_files(
        &self,
        launch: &LaunchSpec,
        offline: bool,
    ) -> Result<InstanceFiles, DriverError> {
        // First, since only the last definition shows which files its guest had.
        if offline && let Some(domain) = self.libvirt().find_domain(launch.vm)? {
            self.stores().check_no_copy_was_used(&domain)?;
        }

        let directory = self.files().directory(launch.vm);
        firmware::check_installed(&launch.spec)?;
        self.libvirt().create_qemu_directory(&directory)?;
        let kernel = launch.image_file(&[FileKind::Kernel])?;
        let initrd = launch.image_file(&[FileKind::Initrd])?;
        let base = launch.image_file(&[FileKind::Qcow2, FileKind::Raw])?;
        if kernel.is_none() && base.is_none() && !launch.disks.adopted {
            let name = &launch.image.name;
            let message = format!("image {name} has no files; it works only on simulated hosts");
            return Err(DriverError::new(ErrorKind::Permanent, message));
        }
        let boots_disk = kernel.is_none();
        let (disks, volumes) = self.disks().ensure_disks(launch, base, offline)?;
        let has_answer_file = offline && self.gets_answer_file(launch)?;
        Ok(InstanceFiles {
            kernel: kernel.map(|(path, _)| path.to_owned()),
            initrd: initrd.map(|(path, _)| path.to_owned()),
            disks,
            volumes,
            nvram: self
                .firmware()
                .nvram(launch, &directory)?
                .map(|path| self.stores().source(path))
                .transpose()?,
            seed: seed::ensure(
                launch,
                &directory,
                seed::Boot { boots_disk, has_answer_file },
                offline,
            )?,
            has_direct_io: [&*self.files().state_directory().join("lock")]
                .into_iter()
                .chain(base.map(|it| it.0))
                .all(has_direct_io),
            devices: Vec::new(),
            directory,
        })
    }

    pub(crate) fn define(
        &self,
        launch: &LaunchSpec,
        instance_files: &InstanceFiles,
    ) -> Result<Domain, DriverError> {
        let text = xml::domain(launch, instance_files, &nics::desired(launch)?, &self.virt_type)?;
        self.rename_domain(launch)?;
        let connect = self.libvirt().connect()?;
        connect.define_domain_xml(&text).map_err(|error| self.libvirt().failed(&error))
    }

    pub(crate) fn start(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        self.promote_replica(launch)?;
        let id = launch.vm;
        let mut record = self.records.claim_to_create(id, launch.fence)?;
        self.libvirt().require_domain(id)?;
        match self.inspect(id, &mut record)? {
            ObservedState::Running => return Ok(()),
            ObservedState::Paused | ObservedState::Incoming | ObservedState::Arrived => {
                return Err(DriverError::new(ErrorKind::Conflict, "the guest is paused"));
            }
            ObservedState::Absent | ObservedState::Ready | ObservedState::Stopped(_) => {}
        }
        if record.offline
            && self
                .libvirt()
                .require_domain(id)?
                .is_active()
                .map_err(|error| self.libvirt().failed(&error))?
        {
            return Err(DriverError::new(
                ErrorKind::Conflict,
                "its disks are being copied to another host",
            ));
        }
        self.nics().create_network(launch, &mut record)?;
        self.stores().allow_preemption(launch);
        self.disks().check_disks_exist(launch, &record)?;
        self.disks().exclude_earlier_clients(launch, &record)?;
        // Redefine with the newest spec. Never create the domain directly from XML: a late start must fail if the
        // definition has been removed.
        let instance_files = self.instance_files(launch, true)?;
        let instance_files =
            InstanceFiles { devices: self.take_devices(launch)?, ..instance_files };
        if let Some(memory) = self.saved_memory(launch)? {
            return self.wake(launch, &instance_files, record, memory);
        }

        let domain = self.define(launch, &instance_files)?;
        self.firmware().install_restored_firmware(id, &domain)?;
        self.disks().record_changes(launch, &mut record)?;
        self.boot(launch, &domain, record)
    }

    /// Starts a new guest from the instance's definition.
    fn boot(
        &self,
        launch: &LaunchSpec,
        domain: &Domain,
        record: Record,
    ) -> Result<(), DriverError> {
        // Force a fresh boot: a managed save of an earlier guest must not be restored.
        let flags = sys::VIR_DOMAIN_START_PAUSED | sys::VIR_DOMAIN_START_FORCE_BOOT;
        let create = || {
            domain.create_with_flags(flags).map(drop).map_err(|error| self.libvirt().failed(&error))
        };
        self.launch_guest(launch, domain, record, (&create, None))
    }

    /// Runs a guest. `create` starts its QEMU paused, so that the NICs' rules and the last fence check precede the
    /// guest's first instruction. A guest that continues from memory has `record_wake`, which comes last before that.
    pub(crate) fn launch_guest(
        &self,
        launch: &LaunchSpec,
        domain: &Domain,
        mut record: Record,
        (create, record_wake): (Step, Option<Step>),
    ) -> Result<(), DriverError> {
        let (id, nics) = (launch.vm, live::nics(domain)?);
        let before = record.clone();
        problems::forget(id);
        let storage = live::storage(domain)?;
        let has_taps = nics.iter().any(|nic| nic.attachment.is_connected_by_driver());
        record.begin_boot(
            launch,
            has_taps || storage.iter().any(has_ledger) || record_wake.is_some(),
        );
        self.records.write(id, &record)?;
        if let Err(error) = create() {
            // Restore the record, so that a failed start does not look like a guest that ended.
            if domain.is_active().is_ok_and(|active| !active) {
                self.records.write(id, &before)?;
            }
            return Err(error);
        }
        record.process = Process::find_qemu(id);
        self.records.write(id, &record)?;
        let connected = nics.iter().try_for_each(|nic| self.nics().connect_new_tap(id, nic));
        let connected = connected.and_then(|()| self.stores().record_qemu(&storage, Opened::Now));
        if let Err(fenced) = self.records.claim(id, launch.fence) {
            let _ = self.end_guest(id, Some(domain), &mut record);
            return Err(fenced);
        }
        let allowed =
            connected.and_then(|()| self.guard().check_guard_allows(id, launch.lease_fence));
        let allowed =
            allowed.and_then(|()| record_wake.map_or(Ok(()), |record_wake| record_wake()));
        if let Err(refused) = allowed {
            // The guest has not run, so record neither a start nor an end.
            self.end_guest(id, Some(domain), &mut record)?;
            self.records.write(id, &before)?;
            return Err(refused);
        }
        domain.resume().map_err(|error| self.libvirt().failed(&error))?;
        if record_wake.is_none() {
            self.libvirt().confirm_boot_from_cdrom(launch, before.starts == 0);
        }
        if record.starting {
            record.end_boot();
            self.records.write(id, &record)?;
        }
        Ok(())
    }

    pub(crate) fn shutdown(&self, id: VmId, fence: Fence) -> Result<(), DriverError> {
        let mut record = self.records.claim(id, fence)?;
        match self.inspect(id, &mut record)? {
            ObservedState::Running => {
                let domain = self.libvirt().require_domain(id)?;
                self.events.record_shutdown_request(id);
                self.libvirt().shut_down_windows(&domain);
                let pressed = domain.shutdown_flags(sys::VIR_DOMAIN_SHUTDOWN_ACPI_POWER_BTN);
                pressed.map_err(|error| self.libvirt().failed(&error))
            }
            ObservedState::Paused | ObservedState::Incoming | ObservedState::Arrived => {
                Err(DriverError::new(ErrorKind::Conflict, "the guest is paused"))
            }
            ObservedState::Absent => self.libvirt().require_domain(id).map(drop),
            ObservedState::Ready | ObservedState::Stopped(_) => Ok(()),
        }
    }

    pub(crate) fn kill(&self, id: VmId, fence: Fence) -> Result<(), DriverError> {
        let mut record = self.records.claim(id, fence)?;
        let state = self.inspect(id, &mut record)?;
        if matches!(
            state,
            ObservedState::Running
                | ObservedState::Paused
                | ObservedState::Incoming
                | ObservedState::Arrived
        ) {
            let domain = self.libvirt().require_domain(id)?;
            record.ended = Some(EndReason::Killed);
            self.records.write(id, &record)?;
            self.end_guest(id, Some(&domain), &mut record)?;
            if record.receiving {
                record.end_receiving();
                self.records.write(id, &record)?;
            }
        } else {
            self.libvirt().require_domain(id)?;
        }
        Ok(())
    }

    pub(crate) fn reboot(&self, id: VmId, fence: Fence) -> Result<(), DriverError> {
        /// A guest that is reset within 10 ms of its first instruction may hang in its firmware forever, as SeaBIOS
        /// does on QEMU 7.2.
        const FIRMWARE_DELAY: Duration = Duration::from_millis(250);
        let mut record = self.records.claim(id, fence)?;
        if self.inspect(id, &mut record)? != ObservedState::Running {
            return Err(DriverError::new(ErrorKind::Conflict, "the guest is not running"));
        }
        let domain = self.libvirt().require_domain(id)?;
        // A hard reset, because the commonest reason to reboot is a guest that does not respond.
        std::thread::sleep(FIRMWARE_DELAY);
        domain.reset().map_err(|error| self.libvirt().failed(&error))?;
        record.reboots += 1;
        self.records.write(id, &record)
    }

    pub(crate) fn pause(&self, id: VmId, fence: Fence) -> Result<(), DriverError> {
        let mut record = self.records.claim(id, fence)?;
        let domain = self.libvirt().require_domain(id)?;
        match self.inspect(id, &mut record)? {
            ObservedState::Paused => Ok(()),
            ObservedState::Running => {
                domain.suspend().map(drop).map_err(|error| self.libvirt().failed(&error))
            }
            ObservedState::Absent
            | ObservedState::Ready
            | ObservedState::Stopped(_)
            | ObservedState::Incoming
            | ObservedState::Arrived => {
                Err(DriverError::new(ErrorKind::Conflict, "the guest is not running"))
            }
        }
    }

    pub(crate) fn resume(&self, id: VmId, fence: Fence, lease: Fence) -> Result<(), DriverError> {
        let mut record = self.records.claim(id, fence)?;
        let domain = self.libvirt().require_domain(id)?;
        // Until these are complete, the guest may lack its newest layers, or a disk its snapshot.
        if matches!(record.held, Some(HoldReason::Repair(_) | HoldReason::Snapshot(_))) {
            self.live_disks().resume_held_guest(id, &mut record)?;
        }
        let state = self.inspect_details(id, &mut record)?;
        match state.observed {
            ObservedState::Running => Ok(()),
            // The guest stays paused. The next observation shows why.
            ObservedState::Paused if self.libvirt().waits_for_space(id, &domain, &state)? => Ok(()),
            ObservedState::Paused | ObservedState::Arrived => {
                self.stores().refresh_volumes(&domain)?;
                self.nics().connect_taps(id, &domain)?;
                let storage = live::storage(&domain)?;
                if record.receiving {
                    self.stores().record_qemu(&storage, Opened::Now)?;
                } else if let Err(error) = self.stores().record_qemu(&storage, Opened::Earlier) {
                    tracing::warn!(vm = %id, %error, "cannot check that the guest's Ceph clients are recorded");
                }
                // The guard (which kills guests when the host's lease expires) does not know an adopted guest before
                // its next start, so there is nothing to ask it.
                if !record.runs_as_adopted() {
                    self.guard().check_guard_allows(id, lease)?;
                }
                if record.receiving {
                    record.end_receiving();
                    self.records.write(id, &record)?;
                }
                let resumed =
                    domain.resume().map(drop).map_err(|error| self.libvirt().failed(&error));
                resumed.or_else(|error| self.end_after_internal_error(id, &mut record, error))
            }
            ObservedState::Absent
            | ObservedState::Ready
            | ObservedState::Stopped(_)
            | ObservedState::Incoming => {
                Err(DriverError::new(ErrorKind::Conflict, "the guest is not running"))
            }
        }
    }

    /// Ends the guest and removes the instance with its disks. Succeeds when libvirt has reported twice that the domain
    /// is missing. Files are removed first, so that a missing instance never leaves files behind. Retained files stay.
    pub(crate) fn release(&self, id: VmId, fence: Fence) -> Result<(), DriverError> {
        let mut record = self.claim_to_release(id, fence)?;
        let domain = self.libvirt().find_domain(id)?;
        self.end_guest(id, domain.as_ref(), &mut record)?;
        self.devices.free_surplus(id, &[].into())?;
        if !record.foreign && !record.sending {
            self.files().remove_original_paths(id)?;
        }
        let is_retained = self.files().is_retained(id)?;
        if let Some(domain) = domain {
            self.remove_files(id)?;
            // Also remove what a backup tool may have left, or libvirt refuses. UEFI variables are removed with the
            // VM's disks, now or later, and the TPM's state with the domain.
            let flags = sys::VIR_DOMAIN_UNDEFINE_KEEP_NVRAM
                | sys::VIR_DOMAIN_UNDEFINE_MANAGED_SAVE
                | sys::VIR_DOMAIN_UNDEFINE_SNAPSHOTS_METADATA
                | sys::VIR_DOMAIN_UNDEFINE_CHECKPOINTS_METADATA;
            // libvirt before 8.9 refuses this flag, so pass it only where it matters.
            let keeps_tpm = is_retained && self.firmware().has_tpm(&domain)?;
            let flags = flags | if keeps_tpm { sys::VIR_DOMAIN_UNDEFINE_KEEP_TPM } else { 0 };
            match domain.undefine_flags(flags) {
                Err(error) if !is_no_domain(&error) => {
                    return Err(self.libvirt().failed(&error));
                }
                Ok(()) | Err(_) => {}
            }
        }
        for _ in 0..2 {
            if self.libvirt().find_domain(id)?.is_some() {
                let message = "libvirt still has the domain after removing it";
                return Err(DriverError::new(ErrorKind::Transient, message));
            }
        }
        self.remove_files(id)?;

        let had_network = record.network.is_some();
        problems::forget(id);
        record.release(is_retained);
        self.records.write(id, &record)?;
        if had_network {
            self.nics().remove_idle_networks();
        }
        Ok(())
    }

    fn remove_files(&self, id: VmId) -> Result<(), DriverError> {
        self.files().remove_vm_directory(id, &self.files().directory(id))
    }
}

#[async_trait]
impl Pause for LibvirtHost {
    async fn pause(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.with_lock(vm, move |ctx| ctx.pause(vm, fence)).await
    }
}
