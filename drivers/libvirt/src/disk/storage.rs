//! The host's disks: their owner, checks for missing disks, and orphaned disks.

use std::{
    collections::BTreeSet,
    fs::File,
    io::ErrorKind as Io,
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    time::{SystemTime, UNIX_EPOCH},
};

use domain::{Fence, id::VmId, instance::Observed};
use drivers::{
    Aside, DriverError, ErrorKind, ORPHANS_MAX, Order, Orphan, Owner, Ownership,
    owner::{self, is_orphan_id, orphan_id},
};
use serde::Deserialize;
use virt::{domain::Domain, sys};

use crate::{
    disk::{self, definition},
    guest::xml,
    host::Inner,
    libvirt::error::io,
    record::Record,
};

/// Files next to orphaned disks: their description, and the guest's definition.
const NOTE: &str = "orphan.json";
const DEFINITION: &str = "domain.xml";

impl Inner {
    /// The driver's state directory.
    pub(crate) fn state(&self) -> &Path {
        self.instances.parent().unwrap_or(&self.instances)
    }

    fn aside(&self) -> PathBuf {
        self.state().join("orphans")
    }

    pub(crate) fn ownership(&self) -> Result<Ownership, DriverError> {
        owner::read(self.state()).map_err(io("the owner file"))
    }

    /// Makes `owner` the owner of all disks on this host.
    pub(crate) fn own(&self, owner: &Owner) -> Result<(), DriverError> {
        // Link the backing images first: the new owner may not know them, and would delete the files.
        for entry in std::fs::read_dir(&self.instances).map_err(io("the directory of VMs"))? {
            let instance = entry.map_err(io("the directory of VMs"))?.path();
            if let Err(error) = disk::keep_base(&instance) {
                tracing::warn!(body = %instance.display(), %error, "cannot link the image; it may get deleted");
            }
        }
        owner::write(self.state(), owner).map_err(io("the owner file"))
    }

    /// Fails if disks that a guest may have written are missing, so that they are not recreated empty.
    pub(crate) fn must_have_disks(
        &self,
        order: &Order,
        record: &Record,
    ) -> Result<(), DriverError> {
        let started = order.disks_made
            || order.disks.are_taken_over()
            || record.starts > 0
            || record.sending
            || record.receiving;
        // Pools are checked in `ensure_in_pool`. For an instance from an older release, it is unknown whether it was
        // started.
        if order.spec.pool.is_some() || !started && (record.blank || self.find(order.vm)?.is_none())
        {
            return Ok(());
        }
        disk::must_be_there(&self.own_disks(order)?)
    }

    /// Removes an instance and keeps its disks as orphaned disks, unless they were never written.
    pub(crate) fn set_aside(&self, aside: &Aside, fence: Fence) -> Result<(), DriverError> {
        let id = aside.vm;
        let mut record = self.claim_to_end(id, fence)?;
        let directory = self.directory(id);
        let is_blank = record.blank && record.starts == 0;
        if !is_blank && directory.try_exists().map_err(io("the VM's directory"))? {
            let domain = self.find(id)?;
            self.end(id, domain.as_ref(), &mut record)?;
            let kept = self.aside().join(orphan_id(id, fence));
            write_note(aside, domain.as_ref(), &directory, &kept)
                .map_err(io("the description of the orphaned disks"))?;
            move_to(&directory, &kept).map_err(io("the directory of the orphaned disks"))?;
            tracing::warn!(vm = %id, disks = %kept.display(), why = aside.why, "kept orphaned disks");
        }
        self.release(id, fence)
    }

    pub(crate) fn orphans(&self, placed: &BTreeSet<VmId>) -> Result<Vec<Orphan>, DriverError> {
        let mut orphans = Vec::new();
        match std::fs::read_dir(self.aside()) {
            Err(error) if error.kind() == Io::NotFound => {}
            Err(error) => return Err(io("the orphaned disks")(error)),
            Ok(entries) => {
                let ids = entries.filter_map(|entry| entry.ok()?.file_name().into_string().ok());
                let ids = ids.filter(|id| is_orphan_id(id));
                orphans.extend(ids.map(|id| read_note(&self.aside().join(&id), id)));
            }
        }
        let (all, _) = self.observe_all()?;
        for stray in all.instances.iter().filter(|seen| !placed.contains(&seen.vm)) {
            if orphans.len() >= ORPHANS_MAX {
                break;
            }
            orphans.push(self.stray(stray.vm, stray.observed)?);
        }
        orphans.truncate(ORPHANS_MAX);
        Ok(orphans)
    }

    /// Describes an instance that is not placed on this host but has not been removed.
    fn stray(&self, vm: VmId, observed: Observed) -> Result<Orphan, DriverError> {
        let running = match observed {
            Observed::Running | Observed::Paused | Observed::Incoming | Observed::Arrived => true,
            Observed::Absent | Observed::Ready | Observed::Stopped(_) => false,
        };
        let named = self.find(vm)?.and_then(|domain| Named::of(&domain)).unwrap_or_default();
        Ok(Orphan {
            id: vm.to_string(),
            vm: vm.to_string(),
            project: named.project,
            name: named.name,
            size_bytes: size(&self.directory(vm)),
            since_wall_ms: 0,
            why: owner::NOT_PLACED.to_owned(),
            running,
        })
    }

    pub(crate) fn delete_orphan(&self, id: &str) -> Result<(), DriverError> {
        if !is_orphan_id(id) {
            let message = format!("{id:?} is not the id of orphaned disks");
            return Err(DriverError::new(ErrorKind::Permanent, message));
        }
        match std::fs::remove_dir_all(self.aside().join(id)) {
            Err(error) if error.kind() != Io::NotFound => Err(io("the orphaned disks")(error)),
            Ok(()) | Err(_) => Ok(()),
        }
    }
}

/// The VM's project and name, from the domain's metadata.
#[derive(Default, Deserialize)]
pub(crate) struct Named {
    #[serde(rename = "@project")]
    project: String,
    #[serde(rename = "@name")]
    name: String,
}

impl Named {
    pub(crate) fn of(domain: &Domain) -> Option<Named> {
        let element = i32::try_from(sys::VIR_DOMAIN_METADATA_ELEMENT).ok()?;
        let text = domain.metadata(element, Some(xml::NAMESPACE), 0).ok()?;
        quick_xml::de::from_str(&text).ok()
    }
}

/// Writes the orphan's description and the guest's definition into `directory`. Paths in the definition point to
/// `kept`.
fn write_note(
    aside: &Aside,
    domain: Option<&Domain>,
    directory: &Path,
    kept: &Path,
) -> std::io::Result<()> {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let orphan = Orphan {
        project: aside.project.clone(),
        name: aside.name.clone(),
        why: aside.why.clone(),
        since_wall_ms: u64::try_from(since.as_millis()).unwrap_or(u64::MAX),
        ..Orphan::default()
    };
    let note = directory.join(NOTE);
    std::fs::write(&note, serde_json::to_vec(&orphan)?)?;
    File::open(&note)?.sync_all()?;
    let definition = domain.and_then(|it| it.xml_desc(sys::VIR_DOMAIN_XML_INACTIVE).ok());
    if let Some(definition) = definition {
        let definition = definition::newest(&definition).unwrap_or(definition);
        let (from, to) = (directory.to_string_lossy(), kept.to_string_lossy());
        std::fs::write(directory.join(DEFINITION), definition.replace(&*from, &to))?;
    }
    Ok(())
}

fn read_note(directory: &Path, id: String) -> Orphan {
    let note = std::fs::read(directory.join(NOTE)).ok();
    let orphan = note.and_then(|note| serde_json::from_slice(&note).ok());
    let vm = id.split_once('.').map(|(vm, _)| vm.to_owned()).unwrap_or_default();
    Orphan { id, vm, size_bytes: size(directory), running: false, ..orphan.unwrap_or_default() }
}

/// Moves a directory durably. After a crash it is at exactly one of the two paths.
fn move_to(from: &Path, to: &Path) -> std::io::Result<()> {
    let above = to.parent().unwrap_or(to);
    std::fs::create_dir_all(above)?;
    File::open(from)?.sync_all()?;
    std::fs::rename(from, to)?;
    File::open(above)?.sync_all()?;
    from.parent().map_or(Ok(()), |above| File::open(above)?.sync_all())
}

/// Bytes that deleting a directory would free. Files with other hard links are not counted.
fn size(directory: &Path) -> u64 {
    const BLOCK_BYTES: u64 = 512;
    let Ok(entries) = std::fs::read_dir(directory) else { return 0 };
    let sizes = entries.flatten().filter_map(|entry| {
        let metadata = entry.metadata().ok()?;
        Some(match metadata.is_dir() {
            true => size(&entry.path()),
            false if metadata.nlink() > 1 => 0,
            false => metadata.blocks() * BLOCK_BYTES,
        })
    });
    sizes.sum()
}

#[cfg(test)]
mod tests {
    use newtype_uuid::GenericUuid;

    use super::*;

    #[test]
    fn metadata_gives_project_and_name() {
        let text = r#"<novacron:body xmlns:novacron="https://x" project="p" vm="1" name="web" fence="3"/>"#;
        let named: Named = quick_xml::de::from_str(text).unwrap();
        assert_eq!((&*named.project, &*named.name), ("p", "web"));
    }

    #[test]
    fn orphaned_disks_keep_their_description() {
        let state = tempfile::tempdir().unwrap();
        let (from, to) = (state.path().join("bodies/1"), state.path().join("orphans/1.2"));
        std::fs::create_dir_all(&from).unwrap();
        std::fs::write(from.join("root.qcow2"), vec![1; 1 << 20]).unwrap();
        let image = state.path().join("image");
        std::fs::write(&image, vec![1; 1 << 21]).unwrap();
        std::fs::hard_link(&image, from.join("base")).unwrap();
        let vm = VmId::from_untyped_uuid(uuid::Uuid::nil());
        let text = |text: &str| text.to_owned();
        let aside = Aside { vm, project: text("p"), name: text("web"), why: text("so") };
        write_note(&aside, None, &from, &to).unwrap();
        move_to(&from, &to).unwrap();
        assert!(!from.exists());
        let orphan = read_note(&to, "1.2".to_owned());
        assert_eq!((&*orphan.vm, &*orphan.name, &*orphan.why), ("1", "web", "so"));
        assert!((1 << 20..1 << 21).contains(&orphan.size_bytes), "{orphan:?}");
        // Disks without a description are still listed, so that they can be deleted.
        std::fs::remove_file(to.join(NOTE)).unwrap();
        assert_eq!(read_note(&to, "1.2".to_owned()).vm, "1");
    }
}
