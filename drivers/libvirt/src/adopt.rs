//! Adoption: turns a foreign domain into an instance without interrupting its guest.
//!
//! ```text
//!  1. record: foreign        the driver treats the domain as absent, and stops or removes nothing of it
//!  2. hard links             its disks are linked into the instance's directory
//!  3. record: ours           from here on it is a normal instance
//! ```
//!
//! After a crash, the next call starts over or finds the adoption complete. The guest keeps its old definition and disk
//! paths until its next start. `root.was` points to the original path of `root.qcow2`.

mod foreign;

use std::{
    fs::Metadata,
    os::unix::fs::{MetadataExt, symlink},
    path::{Path, PathBuf},
};

use domain::{Fence, id::VmId, vm::Desired};
use drivers::{Adoptable, DriverError, ErrorKind, LaunchSpec};
use newtype_uuid::GenericUuid;
use virt::{domain::Domain, sys};

use crate::{
    context::{HostFiles, Libvirt},
    disk::{self, qcow2, reconcile::sync, storage::VmMetadata},
    guest::{process::Process, xml},
    host::CallContext,
    libvirt::{
        error::{io, is_no_domain},
        live, observe,
    },
    record::{Record, Records},
};
use foreign::HostLookup;

/// Extension of the symlink next to an adopted disk that points to the disk's original path.
pub(crate) const OLD_PATH_EXTENSION: &str = "was";

impl Record {
    /// Whether the guest has run without a restart since its adoption, and so still has its old definition and disk
    /// paths.
    pub(crate) const fn runs_as_adopted(&self) -> bool {
        self.generation.is_none() && self.starts > 0
    }
}

impl Records {
    /// Checks and raises the fence of a foreign domain, so that a late call cannot adopt it after its VM was deleted.
    fn claim_foreign(&self, id: VmId, fence: Fence, blank: bool) -> Result<Record, DriverError> {
        let stored = self.read(id)?.unwrap_or_default();
        if fence < stored.fence || stored.released && fence == stored.fence {
            let message =
                format!("fence {fence} is not above {}, which was seen before", stored.fence);
            return Err(DriverError::new(ErrorKind::Fenced, message));
        }
        let record = Record { fence, blank, foreign: true, ..Record::default() };
        self.write(id, &record)?;
        Ok(record)
    }
}

impl Libvirt<'_> {
    /// Looks up a domain by id, foreign or not.
    fn find_any_domain(&self, id: VmId) -> Result<Option<Domain>, DriverError> {
        match self.connect()?.lookup_domain_by_uuid_string(&id.to_string()) {
            Ok(domain) => Ok(Some(domain)),
            Err(error) if is_no_domain(&error) => Ok(None),
            Err(error) => Err(self.failed(&error)),
        }
    }

    /// Looks up an instance's domain. `None` if the domain is missing or foreign.
    pub(crate) fn find_domain(&self, id: VmId) -> Result<Option<Domain>, DriverError> {
        Ok(self.find_any_domain(id)?.filter(|domain| self.is_instance(id, domain)))
    }

    /// Whether a domain is an instance. Without a record, or with a released one, the domain's metadata decides.
    pub(crate) fn is_instance(&self, id: VmId, domain: &Domain) -> bool {
        match self.records.read(id) {
            Ok(Some(record)) if record.foreign => false,
            Ok(Some(record)) if !record.released => true,
            Ok(_) => VmMetadata::of(domain).is_some(),
            // A record exists but cannot be read, so the driver has handled this id before.
            Err(_) => true,
        }
    }
}

impl CallContext {
    /// Claims a foreign domain. The record is `blank` (disks unwritten) only if the instance has no directory yet.
    fn claim_foreign(&self, id: VmId, fence: Fence) -> Result<Record, DriverError> {
        self.records.claim_foreign(id, fence, !self.files().directory(id).exists())
    }

    /// Raises the fence of an instance that is about to be released. If nothing was ever created for it, a domain with
    /// its id was only about to be adopted, and stays foreign.
    pub(crate) fn claim_to_release(&self, id: VmId, fence: Fence) -> Result<Record, DriverError> {
        if !self.records.has(id) && self.libvirt().find_domain(id)?.is_none() {
            return self.claim_foreign(id, fence);
        }
        self.records.claim(id, fence)
    }

    /// Finds a foreign domain by name or id, and describes the VM that it would become.
    pub(crate) fn adoptable(&self, name_or_id: &str) -> Result<Adoptable, DriverError> {
        let missing =
            || DriverError::new(ErrorKind::NotFound, format!("there is no domain {name_or_id}"));
        let domain = match name_or_id.parse::<VmId>() {
            Ok(id) => self.libvirt().find_any_domain(id)?,
            Err(_) => match self.libvirt().connect()?.lookup_domain_by_name(name_or_id) {
                Ok(domain) => Some(domain),
                Err(error) if is_no_domain(&error) => None,
                Err(error) => return Err(self.libvirt().failed(&error)),
            },
        };
        let domain = domain.ok_or_else(missing)?;
        let id =
            VmId::from_untyped_uuid(domain.uuid().map_err(|error| self.libvirt().failed(&error))?);
        if self.records.has(id) && self.libvirt().is_instance(id, &domain) {
            return Err(missing());
        }
        self.describe_as_vm(id, &domain)
    }

    fn describe_as_vm(&self, id: VmId, domain: &Domain) -> Result<Adoptable, DriverError> {
        let failed = |error| self.libvirt().failed(&error);
        let desired = match domain.is_active().map_err(failed)? {
            false => Desired::Stopped,
            true if observe::is_paused(domain).map_err(failed)? => Desired::Paused,
            true => Desired::Running,
        };
        let definition = domain.xml_desc(0).map_err(failed)?;
        let mut adoptable = foreign::to_adoptable(&definition, id, desired, self)?;
        if domain.has_managed_save(0).map_err(failed)? {
            adoptable.obstacles.push(
                "it has a managed save image; start it, or run `virsh managedsave-remove`"
                    .to_owned(),
            );
        }
        let snapshots = domain.list_all_snapshots(0).map_err(failed)?.len();
        if snapshots > 0 {
            adoptable.obstacles.push(format!(
                "libvirt has {snapshots} snapshots of it; delete them with `virsh snapshot-delete`"
            ));
        }
        adoptable.obstacles.extend(self.shared_disk_obstacles(id, &adoptable.disk_paths)?);
        Ok(adoptable)
    }

    /// Returns an obstacle for each disk that another domain also uses. VMs cannot share disks.
    fn shared_disk_obstacles(
        &self,
        id: VmId,
        files: &[String],
    ) -> Result<Vec<String>, DriverError> {
        let mut shared = Vec::new();
        for (other, domain) in self.domains()? {
            if other == id {
                continue;
            }
            // A domain that has disappeared meanwhile has no disks.
            let disks = live::disks(&domain).unwrap_or_default();
            let is_shared = |file: &&String| {
                disks.iter().any(|disk| disk.file.as_path() == Some(Path::new(file)))
            };
            let name = domain.name().unwrap_or_default();
            let obstacle =
                |file| format!("its disk {file} is also used by domain {name}; detach it there");
            shared.extend(files.iter().filter(is_shared).map(obstacle));
        }
        Ok(shared)
    }

    /// Adopts the domain with the VM's id, unless it is already adopted.
    pub(crate) fn adopt(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        let id = launch.vm;
        let stored = self.records.read(id)?;
        if stored.is_some_and(|record| !record.foreign && !record.released) {
            return Ok(());
        }
        let refuse = |reason: &str| {
            let message =
                format!("the guest was not adopted: {reason}; delete the VM and adopt it again");
            Err(DriverError::new(ErrorKind::Permanent, message))
        };
        let mut record = self.claim_foreign(id, launch.fence)?;
        let Some(domain) = self.libvirt().find_any_domain(id)? else {
            return refuse("its domain no longer exists");
        };
        let adoptable = self.describe_as_vm(id, &domain)?;
        if let Some(reason) = adoptable.obstacles.first() {
            return refuse(reason);
        }
        let directory = self.files().directory(id);
        let own = disk::own_disks(launch, &directory);
        if own.len() != adoptable.disk_paths.len() {
            return refuse("its disks have changed");
        }
        std::fs::create_dir_all(&directory).map_err(io("the VM's directory"))?;
        for (disk, old) in own.iter().zip(&adoptable.disk_paths) {
            link_disk(Path::new(old), &disk.first)?;
        }
        sync(&directory)?;
        sync(&self.instances_dir)?;
        let is_active = adoptable.desired != Desired::Stopped;
        let process = if is_active { Process::find_qemu(id) } else { None };
        record.adopt(is_active, process);
        self.records.write(id, &record)?;
        // Best effort: the next start sets the metadata and turns off autostart anyway.
        if let Err(error) = self.tag_domain(launch, &domain) {
            tracing::warn!(vm = %id, %error, "cannot add metadata to the adopted domain");
        }
        Ok(())
    }

    /// Adds NovaCron's metadata to a domain and turns off its autostart.
    fn tag_domain(&self, launch: &LaunchSpec, domain: &Domain) -> Result<(), DriverError> {
        let failed = |error| self.libvirt().failed(&error);
        let mut flags = 0;
        if domain.is_active().map_err(failed)? {
            flags |= sys::VIR_DOMAIN_AFFECT_LIVE;
        }
        if domain.is_persistent().map_err(failed)? {
            flags |= sys::VIR_DOMAIN_AFFECT_CONFIG;
            domain.set_autostart(false).map_err(failed)?;
        }
        let kind = i32::try_from(sys::VIR_DOMAIN_METADATA_ELEMENT).unwrap_or_default();
        let (text, key) = (xml::metadata_element(launch)?, Some(xml::PREFIX));
        let tagged = domain.set_metadata(kind, Some(&text), key, Some(xml::NAMESPACE), flags);
        tagged.map_err(failed)
    }

    /// Renames an inactive domain to the driver's name for it. libvirt refuses to define one id under two names.
    pub(crate) fn rename_domain(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        let failed = |error| self.libvirt().failed(&error);
        let Some(domain) = self.libvirt().find_domain(launch.vm)? else { return Ok(()) };
        let name = xml::name(launch);
        if domain.name().map_err(failed)? == name {
            return Ok(());
        }
        domain.set_autostart(false).map_err(failed)?;
        domain.rename(&name, 0).map_err(failed)
    }
}

impl HostFiles<'_> {
    /// Unlinks the original paths of adopted disks when the disks are deleted.
    pub(crate) fn remove_original_paths(&self, id: VmId) -> Result<(), DriverError> {
        let Ok(files) = std::fs::read_dir(self.directory(id)) else { return Ok(()) };
        for file in files.flatten() {
            let disk = file.path().with_extension("qcow2");
            if file.path().extension().is_some_and(|it| it == OLD_PATH_EXTENSION)
                && let Some(old) = original_path(&disk)
            {
                std::fs::remove_file(old).map_err(io("the original path of the VM's disk"))?;
            }
        }
        Ok(())
    }
}

impl HostLookup for CallContext {
    fn bridge(&self, network: &str) -> Option<String> {
        self.libvirt().connect().ok()?.lookup_network_by_name(network).ok()?.bridge_name().ok()
    }

    fn disk(&self, file: &Path) -> Result<u32, String> {
        let metadata = self.instances_dir.metadata().map_err(|error| error.to_string())?;
        check_disk(file, &self.instances_dir, metadata.dev())
    }
}

/// Checks that a disk has no backing file and can be hard-linked into `directory`. Returns its size, MiB.
fn check_disk(file: &Path, directory: &Path, device: u64) -> Result<u32, String> {
    let (file_name, directory) = (file.display(), directory.display());
    let unreadable = |error: std::io::Error| format!("({file_name}) cannot be read: {error}");
    let opened = std::fs::File::open(file).map_err(unreadable)?;
    let metadata = opened.metadata().map_err(unreadable)?;
    if metadata.dev() != device {
        return Err(format!(
            "({file_name}) is not on the file system of {directory}; move it there with `virsh blockcopy --pivot`, or \
             shut the guest down and move it by hand"
        ));
    }
    if let Some(backing) = qcow2::backing_file(&opened).map_err(unreadable)? {
        return Err(format!(
            "({file_name}) has the backing file {}; merge that into it while the guest runs, with \
             `virsh blockpull --wait`",
            backing.display()
        ));
    }
    // Round up, or the end of the disk would be cut off.
    let mib = qcow2::size_bytes(&opened).map_err(unreadable)?.div_ceil(1 << 20);
    u32::try_from(mib).map_err(|_| format!("({file_name}) is too large"))
}

fn is_same_file(one: &Metadata, other: &Metadata) -> bool {
    (one.dev(), one.ino()) == (other.dev(), other.ino())
}

/// Hard-links a disk and records its original path. Idempotent.
fn link_disk(old: &Path, new: &Path) -> Result<(), DriverError> {
    let metadata = old.metadata().map_err(io("the guest's disk"))?;
    match new.metadata() {
        Ok(existing) if is_same_file(&existing, &metadata) => {}
        // A different file: from an earlier attempt with another disk, or not the driver's at all.
        Ok(_) => {
            let message =
                format!("{} already exists; remove it if it is not needed", new.display());
            return Err(DriverError::new(ErrorKind::Permanent, message));
        }
        Err(_) => std::fs::hard_link(old, new).map_err(io("a hard link to the guest's disk"))?,
    }
    match symlink(old, new.with_extension(OLD_PATH_EXTENSION)) {
        Err(error) if error.kind() != std::io::ErrorKind::AlreadyExists => {
            Err(io("the symlink to the disk's original path")(error))
        }
        Ok(()) | Err(_) => Ok(()),
    }
}

/// The original path of an adopted disk, if it still names the same file.
pub(crate) fn original_path(disk: &Path) -> Option<PathBuf> {
    let old = std::fs::read_link(disk.with_extension(OLD_PATH_EXTENSION)).ok()?;
    let (existing, metadata) = (old.symlink_metadata().ok()?, disk.metadata().ok()?);
    (old != disk && is_same_file(&existing, &metadata)).then_some(old)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::FileExt;

    use super::*;

    /// Writes the header of a 5.5 MiB qcow2 disk, with a backing file if `has_backing`.
    fn disk(path: &Path, has_backing: bool) {
        let file = std::fs::File::create(path).unwrap();
        file.write_all_at(&[0; 300], 0).unwrap();
        file.write_all_at(&(11_u64 << 19).to_be_bytes(), 24).unwrap();
        if has_backing {
            file.write_all_at(&200_u64.to_be_bytes(), 8).unwrap();
            file.write_all_at(&5_u32.to_be_bytes(), 16).unwrap();
            file.write_all_at(b"/base", 200).unwrap();
        }
    }

    #[test]
    fn disks_are_checked_before_adoption() {
        let directory = tempfile::tempdir().unwrap();
        let (standalone, upper) =
            (directory.path().join("a.qcow2"), directory.path().join("b.qcow2"));
        disk(&standalone, false);
        disk(&upper, true);
        let device = directory.path().metadata().unwrap().dev();
        assert_eq!(check_disk(&standalone, directory.path(), device), Ok(6));
        for (file, device, reason) in [
            (&upper, device, "has the backing file /base; merge that into it"),
            (&standalone, device + 1, "is not on the file system of"),
            (&directory.path().join("none"), device, "cannot be read"),
        ] {
            let refused = check_disk(file, directory.path(), device).unwrap_err();
            assert!(refused.contains(reason), "{refused}");
        }
    }

    #[test]
    fn adoption_under_a_stale_fence_is_refused() {
        let directory = tempfile::tempdir().unwrap();
        let (id, records) =
            (VmId::from_untyped_uuid(uuid::Uuid::nil()), Records::open(directory.path()).unwrap());
        let fence = |index| Fence::new(1, index);
        for _ in 0..2 {
            assert!(records.claim_foreign(id, fence(5), true).unwrap().foreign);
        }
        assert_eq!(records.claim_foreign(id, fence(4), true).unwrap_err().kind, ErrorKind::Fenced);
        let released =
            Record { fence: fence(5), foreign: true, released: true, ..Record::default() };
        records.write(id, &released).unwrap();
        assert_eq!(records.claim_foreign(id, fence(5), true).unwrap_err().kind, ErrorKind::Fenced);
        records.claim_foreign(id, fence(6), true).unwrap();
    }

    #[test]
    fn linked_disk_remembers_its_original_path() {
        let directory = tempfile::tempdir().unwrap();
        let [old, new] = ["web.qcow2", "root.qcow2"].map(|name| directory.path().join(name));
        disk(&old, false);
        assert_eq!(original_path(&new), None);
        for _ in 0..2 {
            link_disk(&old, &new).unwrap();
        }
        assert_eq!(original_path(&new), Some(old.clone()));
        // A different file at the original path is not the VM's disk.
        std::fs::remove_file(&old).unwrap();
        disk(&old, false);
        assert_eq!(original_path(&new), None);
        assert_eq!(link_disk(&old, &new).unwrap_err().kind, ErrorKind::Permanent);
    }
}
