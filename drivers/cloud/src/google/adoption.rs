//! Adoption of existing Compute Engine instances. Only their labels change.

use std::collections::BTreeMap;

use async_trait::async_trait;
use drivers::DriverError;
use serde::Deserialize;

use super::{
    Google, request,
    response::{Scheduling, key_of, last_segment},
};
use crate::{Adoption, AdoptionInfo, Key};

/// The fields that adoption reads.
pub(super) const ADOPTION_FIELDS: &str = "labels,labelFingerprint,deletionProtection,\
    scheduling(preemptible,provisioningModel),disks(source,boot,autoDelete,diskSizeGb)";

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Details {
    #[serde(default)]
    labels: BTreeMap<String, String>,
    /// Sent back with new labels, to make the write conditional.
    label_fingerprint: String,
    #[serde(default)]
    deletion_protection: bool,
    #[serde(default)]
    scheduling: Scheduling,
    disks: Vec<AttachedDisk>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct AttachedDisk {
    #[serde(default)]
    source: String,
    #[serde(default)]
    boot: bool,
    #[serde(default)]
    auto_delete: bool,
    /// GiB, as a string.
    #[serde(default)]
    disk_size_gb: String,
}

impl Details {
    fn adoption_info(&self) -> AdoptionInfo {
        let boot_disk = self.disks.iter().find(|disk| disk.boot);
        let gib =
            boot_disk.and_then(|disk| disk.disk_size_gb.parse::<u32>().ok()).unwrap_or_default();
        let kept = self.disks.iter().filter(|disk| !disk.auto_delete);
        let mut lost_features: Vec<String> = kept
            .map(|disk| {
                let name = last_segment(&disk.source);
                format!("disk {name}: it stays, and costs money after the VM is deleted")
            })
            .collect();
        let protected = self.deletion_protection;
        if protected {
            let note =
                "deletion protection at Google: it stays; remove it there before you delete the VM";
            lost_features.push(note.to_owned());
        }
        if self.scheduling.is_spot() {
            let price =
                "spot price: the on-demand price is counted, and Google may stop the machine";
            lost_features.push(price.to_owned());
        }
        AdoptionInfo {
            disk_mib: gib.saturating_mul(1024),
            protected,
            lost_features,
            obstacles: Vec::new(),
        }
    }

    /// Returns the machine's labels with the key added; none if it has the key already.
    fn labels_with_key(
        &self,
        id: &str,
        key: &Key,
    ) -> Result<Option<BTreeMap<String, String>>, DriverError> {
        let name = last_segment(id);
        if !key.needs_tagging(name, key_of(&self.labels, name))? {
            return Ok(None);
        }
        // Replaces the key that a copy has inherited.
        let key_labels = key.tags().map(|(name, value)| (name.to_owned(), value));
        Ok(Some(self.labels.clone().into_iter().chain(key_labels).collect()))
    }
}

#[async_trait]
impl Adoption for Google {
    async fn inspect(&self, id: &str) -> Result<AdoptionInfo, DriverError> {
        Ok(self.session.send::<Details>(&request::adoption_details(id)).await?.adoption_info())
    }

    /// Writes conditionally on the labels' fingerprint.
    async fn tag_machine(&self, id: &str, key: &Key) -> Result<(), DriverError> {
        let details: Details = self.session.send(&request::adoption_details(id)).await?;
        let Some(labels) = details.labels_with_key(id, key)? else { return Ok(()) };
        self.session
            .send_and_wait(&request::set_labels(id, &labels, &details.label_fingerprint))
            .await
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

    const ID: &str = "zones/europe-west3-a/instances/legacy";

    #[test]
    fn examination_reports_disk_size_protection_and_lost_features() {
        for (auto_delete, protected, model, lost) in [
            (true, false, "STANDARD", 0),
            (false, false, "STANDARD", 1),
            (false, true, "STANDARD", 2),
            (true, false, "SPOT", 1),
        ] {
            let disk = json!({ "source": "x/disks/web", "boot": true, "autoDelete": auto_delete, "diskSizeGb": "10" });
            let body = json!({
                "labelFingerprint": "a", "deletionProtection": protected, "disks": [disk],
                "scheduling": { "provisioningModel": model },
            });
            let found = serde_json::from_value::<Details>(body).unwrap().adoption_info();
            assert_eq!(
                (found.disk_mib, found.protected, found.lost_features.len()),
                (10_240, protected, lost)
            );
        }
    }

    #[test]
    fn a_copy_of_a_rented_machine_loses_the_labels_of_its_origin() {
        let key = |vm, since| Key {
            cluster: ClusterId::from_untyped_uuid(Uuid::from_u128(1)),
            vm,
            since: Revision::from_u64(since),
        };
        let (rented, adopted) = (VmId::from_untyped_uuid(Uuid::from_u128(2)), new_adopted_id(ID));
        let (origin, own) = (key(rented, 7), key(adopted, 8));
        let original = format!("zones/europe-west3-a/instances/web{}", origin.suffix());
        // The existing key, the machine's id, and whether it gets new labels (none: refused).
        for (has, id, expected) in [
            (None, ID, Some(true)),
            (Some(origin), ID, Some(true)),
            (Some(own), ID, Some(false)),
            (Some(key(adopted, 9)), ID, None),
            (Some(origin), original.as_str(), None),
        ] {
            let mut labels = BTreeMap::from([("team".to_owned(), "front".to_owned())]);
            labels.extend(has.iter().flat_map(Key::tags).map(|(name, of)| (name.to_owned(), of)));
            let body = json!({ "labels": labels, "labelFingerprint": "a", "disks": [] });
            let details: Details = serde_json::from_value(body).unwrap();
            let labels_with_key = details.labels_with_key(id, &own);
            assert_eq!(
                labels_with_key.as_ref().ok().map(Option::is_some),
                expected,
                "{has:?} {id}"
            );
            if let Ok(Some(labels)) = labels_with_key {
                assert_eq!(key_of(&labels, "legacy"), Some(own));
                assert_eq!((labels.len(), labels["team"].as_str()), (4, "front"));
            }
        }
    }
}
