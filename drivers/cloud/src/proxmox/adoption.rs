//! Adoption of existing Proxmox VE VMs. Only their tags change.

use async_trait::async_trait;
use drivers::DriverError;

use super::{
    Proxmox,
    create::path,
    disk::{self, Config, option},
    guest::{Resource, read_key, tags, vmid_of, without_key},
};
use crate::{Adoption, AdoptionInfo, Key};

#[async_trait]
impl Adoption for Proxmox {
    async fn inspect(&self, id: &str) -> Result<AdoptionInfo, DriverError> {
        let guest = self.find(id).await?;
        if guest.kind == "lxc" {
            let obstacles = vec!["it is a container; only VMs can be adopted".to_owned()];
            return Ok(AdoptionInfo { obstacles, ..AdoptionInfo::default() });
        }
        Ok(adoption_info(&self.config(&guest.node, guest.vmid).await?))
    }

    /// Writes conditionally on the configuration's digest.
    async fn tag_machine(&self, id: &str, key: &Key) -> Result<(), DriverError> {
        let guest = self.find(id).await?;
        let config = self.config(&guest.node, guest.vmid).await?;
        let Some(tags) = tags_with_key(&guest, option(&config, "tags"), key)? else {
            return Ok(());
        };
        let digest = option(&config, "digest").to_owned();
        let fields = [("tags", tags), ("digest", digest)];
        self.set_options(&path(&guest.node, guest.vmid), &fields).await
    }
}

/// Returns the VM's tags with the key added; none if it has the key already.
fn tags_with_key(guest: &Resource, old: &str, key: &Key) -> Result<Option<String>, DriverError> {
    let existing = read_key(old)
        .and_then(|existing| existing.unless_copied(|existing| vmid_of(existing) == guest.vmid));
    if !key.needs_tagging(&guest.name, existing)? {
        return Ok(None);
    }
    // Drops the key that a copy has inherited.
    let others = without_key(old).map(str::to_owned);
    Ok(Some(others.chain([tags(key)]).collect::<Vec<_>>().join(";")))
}

/// Extracts the properties that matter for adoption from a VM's configuration.
fn adoption_info(config: &Config) -> AdoptionInfo {
    let boot_disk = disk::boot_disk(config);
    let disk_mib = boot_disk.and_then(|(_, size)| size).unwrap_or_default();
    let protected = disk::number(config, "protection") == 1;
    let mut lost_features = Vec::new();
    for name in disk::data_disks(config) {
        lost_features
            .push(format!("disk {name}: it stays, is not shown, and is deleted with the VM"));
    }
    if config.contains_key("parent") {
        lost_features.push(
            "its snapshots: they stay, are not shown, and are deleted with the VM".to_owned(),
        );
    }
    if protected {
        lost_features.push(
            "deletion protection in Proxmox VE: it stays; remove it there before you delete the VM"
                .to_owned(),
        );
    }
    let mut obstacles = Vec::new();
    let lock = option(config, "lock");
    if !lock.is_empty() {
        obstacles.push(format!("Proxmox VE has locked it ({lock}); wait until that is done"));
    }
    AdoptionInfo {
        disk_mib: u32::try_from(disk_mib).unwrap_or(u32::MAX),
        protected,
        lost_features,
        obstacles,
    }
}

#[cfg(test)]
mod tests {
    use domain::{
        Revision,
        id::{ClusterId, VmId},
    };
    use newtype_uuid::GenericUuid;
    use serde_json::json;
    use uuid::Uuid;

    use super::*;
    use crate::adoption::new_adopted_id;

    #[test]
    fn examination_reports_lost_features_and_obstacles() {
        for (config, disk_mib, protected, lost, obstacles) in [
            (json!({ "scsi0": "a:b,size=3G", "boot": "order=scsi0;net0" }), 3072, false, 0, 0),
            (json!({ "scsi0": "a:b,size=3G", "ide2": "none,media=cdrom" }), 3072, false, 0, 0),
            (json!({ "scsi0": "a:b,size=3G", "scsi1": "a:c,size=9G" }), 3072, false, 1, 0),
            (json!({ "scsi0": "a:b,size=3G", "parent": "before" }), 3072, false, 1, 0),
            (json!({ "scsi0": "a:b,size=3G", "protection": 1 }), 3072, true, 1, 0),
            (json!({ "lock": "backup" }), 0, false, 0, 1),
        ] {
            let config: Config = serde_json::from_value(config).unwrap();
            let found = adoption_info(&config);
            let counts = (found.lost_features.len(), found.obstacles.len());
            assert_eq!((found.disk_mib, found.protected), (disk_mib, protected), "{config:?}");
            assert_eq!(counts, (lost, obstacles), "{config:?}: {found:?}");
        }
    }

    #[test]
    fn a_copy_of_a_rented_vm_loses_the_tags_of_its_origin() {
        let key = |vm, since| Key {
            cluster: ClusterId::from_untyped_uuid(Uuid::from_u128(1)),
            vm,
            since: Revision::from_u64(since),
        };
        let (rented, adopted) =
            (VmId::from_untyped_uuid(Uuid::from_u128(2)), new_adopted_id("100"));
        let (origin, own) = (key(rented, 7), key(adopted, 8));
        // The existing tags, the VM's number, and whether it gets new tags (none: refused).
        for (existing_tags, vmid, expected) in [
            (String::new(), 100, Some(true)),
            (tags(&origin), 100, Some(true)),
            (tags(&own), 100, Some(false)),
            (tags(&key(adopted, 9)), 100, None),
            (tags(&origin), vmid_of(&origin), None),
        ] {
            let body = json!({ "type": "qemu", "vmid": vmid, "name": "legacy" });
            let guest: Resource = serde_json::from_value(body).unwrap();
            let found = tags_with_key(&guest, &format!("{existing_tags};production"), &own);
            assert_eq!(
                found.as_ref().ok().map(Option::is_some),
                expected,
                "{existing_tags} {vmid}"
            );
            if let Ok(Some(found)) = found {
                assert_eq!(found, format!("production;{}", tags(&own)));
            }
        }
    }
}
