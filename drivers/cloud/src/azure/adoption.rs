//! Adoption of existing Azure machines. Only their tags change.
//!
//! Attached resources are not tagged, so the driver never deletes them. When the VM is deleted, Azure deletes those
//! that the user configured for that, and the rest stays.

use async_trait::async_trait;
use drivers::DriverError;
use http::Method;
use serde::{Deserialize, de::IgnoredAny};
use serde_json::json;

use super::{
    Azure, COMPUTE_API, NETWORK_API,
    machine::Resource,
    request::TAGS_MAX,
    session::{Call, Session},
};
use crate::{Adoption, AdoptionInfo, Key};

const LOCKS_API: &str = "2016-09-01";

/// The properties of a machine that matter for adoption.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Details {
    priority: String,
    storage_profile: Storage,
    network_profile: Network,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Storage {
    os_disk: Disk,
    data_disks: Vec<Disk>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Disk {
    name: String,
    /// Azure omits it for a deallocated machine.
    #[serde(rename = "diskSizeGB")]
    size_gib: u32,
    delete_option: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Network {
    network_interfaces: Vec<Attached>,
}

/// A NIC, or a public address on one.
#[derive(Deserialize)]
struct Attached {
    id: String,
    #[serde(default)]
    properties: DeletePolicy,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct DeletePolicy {
    delete_option: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Nic {
    ip_configurations: Vec<Configuration>,
}

#[derive(Deserialize)]
struct Configuration {
    properties: Address,
}

#[derive(Deserialize)]
struct Address {
    #[serde(rename = "publicIPAddress")]
    public: Option<Attached>,
}

#[derive(Deserialize)]
struct Lock {
    name: String,
    properties: Level,
}

#[derive(Deserialize)]
struct Level {
    level: String,
}

/// Whether a resource is deleted with its machine. By default it stays.
fn deleted_with_vm(delete_option: &Option<String>) -> bool {
    delete_option.as_deref() == Some("Delete")
}

fn last_segment(id: &str) -> &str {
    id.rsplit('/').next().unwrap_or(id)
}

impl Disk {
    fn lost_feature(&self, is_os_disk: bool) -> Option<String> {
        let what = match (deleted_with_vm(&self.delete_option), is_os_disk) {
            (true, true) => return None,
            (true, false) => "it stays, is not shown, and is deleted with the VM",
            (false, _) => "it stays, and costs money after the VM is deleted",
        };
        Some(format!("disk {}: {what}", self.name))
    }
}

/// Describes which of a NIC and its public addresses outlive the machine.
async fn surviving_resources(
    session: &Session,
    nic: &Attached,
) -> Result<Vec<String>, DriverError> {
    let all = "$expand=ipConfigurations/publicIPAddress";
    let path = format!("{}?api-version={NETWORK_API}&{all}", nic.id);
    let found: Resource<Nic> = session.get("get-network-interface", path).await?;
    let stays = !deleted_with_vm(&nic.properties.delete_option);
    let public =
        found.properties.ip_configurations.into_iter().filter_map(|it| it.properties.public);
    let public =
        public.filter(|it| stays || !deleted_with_vm(&it.properties.delete_option)).map(|it| {
            let name = last_segment(&it.id);
            format!("public address {name}: it stays, and costs money after the VM is deleted")
        });
    let nic =
        stays.then(|| format!("NIC {}: it stays after the VM is deleted", last_segment(&nic.id)));
    Ok(nic.into_iter().chain(public).collect())
}

/// Lists the machine's features that a VM lacks, and the obstacles to adoption.
fn adoption_info(machine: &Resource<Details>, locks: &[Lock]) -> AdoptionInfo {
    let Details { priority, storage_profile: Storage { os_disk, data_disks }, .. } =
        &machine.properties;
    let data = data_disks.iter().filter_map(|disk| disk.lost_feature(false));
    let mut lost_features: Vec<String> =
        os_disk.lost_feature(true).into_iter().chain(data).collect();
    let mut obstacles = Vec::new();
    for Lock { name, properties } in locks {
        match properties.level.as_str() {
            "ReadOnly" => obstacles.push(format!(
                "lock {name} prevents changes to it; remove the lock in Azure first"
            )),
            _ => lost_features.push(format!(
                "lock {name} in Azure: it stays; remove it there before you delete the VM"
            )),
        }
    }
    if let Some(owner) = &machine.managed_by {
        let owner = last_segment(owner);
        obstacles
            .push(format!("{owner} manages it, and may replace it; detach it from there first"));
    }
    if priority == "Spot" {
        // A stopped spot machine cannot be distinguished from a preempted one.
        let message = "it is a spot machine; create a new VM with `novacron vm create --spot`";
        obstacles.push(message.to_owned());
    }
    let key_tag_names = [Key::CLUSTER, Key::VM, Key::FENCE];
    let tags = machine.tags.iter().flat_map(|tags| tags.keys());
    let user_tag_count = tags.filter(|name| !key_tag_names.contains(&name.as_str())).count();
    let tags_max = TAGS_MAX - key_tag_names.len();
    if user_tag_count > tags_max {
        obstacles.push(format!(
            "it has {user_tag_count} tags; remove some, so that it has at most {tags_max}"
        ));
    }
    let disk_mib = os_disk.size_gib.saturating_mul(1024);
    AdoptionInfo { disk_mib, protected: !locks.is_empty(), lost_features, obstacles }
}

#[async_trait]
impl Adoption for Azure {
    async fn inspect(&self, id: &str) -> Result<AdoptionInfo, DriverError> {
        let path = format!("{id}?api-version={COMPUTE_API}");
        let machine: Resource<Details> = self.session.get("get-machine", path).await?;
        let path = format!("{id}/providers/Microsoft.Authorization/locks?api-version={LOCKS_API}");
        let mut adoption_info =
            adoption_info(&machine, &self.session.list("list-locks", path).await?);
        for nic in &machine.properties.network_profile.network_interfaces {
            adoption_info.lost_features.extend(surviving_resources(&self.session, nic).await?);
        }
        Ok(adoption_info)
    }

    /// Writes conditionally on the machine's etag.
    async fn tag_machine(&self, id: &str, key: &Key) -> Result<(), DriverError> {
        let path = format!("{id}?api-version={COMPUTE_API}");
        let machine: Resource<IgnoredAny> = self.session.get("get-machine", path.clone()).await?;
        if !key.needs_tagging(&machine.name, machine.key())? {
            return Ok(());
        }
        let mut tags = machine.tags.unwrap_or_default();
        tags.extend(key.tags().map(|(name, value)| (name.to_owned(), value)));
        let call = Call {
            body: Some(json!({ "tags": tags })),
            condition: machine.etag.map(|etag| ("if-match", etag)),
            ..Call::change("tag-machine", Method::PATCH, path)
        };
        self.session.wait(self.session.send(&call).await?).await.map(drop)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde_json::Value;

    use super::*;

    /// Examines a machine with a system and a data disk. `deleted_with_vm` has their delete options; `field_override` overrides
    /// one JSON field.
    fn check(
        deleted_with_vm: [&str; 2],
        field_override: (&str, Value),
        lock: Option<&str>,
        lost: &[&str],
        obstacle: &str,
    ) {
        let disk =
            |name: &str, end: &str| json!({ "name": name, "diskSizeGB": 30, "deleteOption": end });
        let mut machine = json!({
            "id": "/a/virtualMachines/web", "name": "web", "tags": {}, "managedBy": null,
            "properties": {
                "priority": "Regular",
                "storageProfile": { "osDisk": disk("system", deleted_with_vm[0]), "dataDisks": [disk("data", deleted_with_vm[1])] },
            },
        });
        *machine.pointer_mut(field_override.0).unwrap() = field_override.1;
        let machine: Resource<Details> = serde_json::from_value(machine).unwrap();
        let lock = lock.map(|level| json!([{ "name": "safe", "properties": { "level": level } }]));
        let locks: Vec<Lock> = serde_json::from_value(lock.unwrap_or(json!([]))).unwrap();
        let found = adoption_info(&machine, &locks);
        assert_eq!((found.disk_mib, found.protected), (30 << 10, !locks.is_empty()));
        assert_eq!(found.lost_features.len(), lost.len(), "{found:?}");
        assert!(
            found.lost_features.iter().zip(lost).all(|(text, has)| text.contains(has)),
            "{found:?}"
        );
        assert_eq!(found.obstacles.is_empty(), obstacle.is_empty(), "{found:?}");
        assert!(found.obstacles.iter().all(|text| text.contains(obstacle)), "{found:?}");
    }

    #[test]
    fn examination_reports_lost_features_and_obstacles() {
        let (gone, hidden) = (["Delete", "Delete"], "disk data: it stays, is not shown");
        let spot = |priority: &str| ("/properties/priority", json!(priority));
        check(gone, spot("Regular"), None, &[hidden], "");
        check(
            ["Detach", ""],
            spot(""),
            None,
            &["disk system: it stays, and", "disk data: it stays, and"],
            "",
        );
        check(gone, spot("Spot"), None, &[hidden], "vm create --spot");
        check(gone, spot(""), Some("CanNotDelete"), &[hidden, "lock safe"], "");
        check(gone, spot(""), Some("ReadOnly"), &[hidden], "lock safe");
        check(
            gone,
            ("/managedBy", json!("/a/virtualMachineScaleSets/many")),
            None,
            &[hidden],
            "many manages",
        );
        let tags = |count| (0..count).map(|n| (format!("t{n}"), "")).collect::<BTreeMap<_, _>>();
        check(gone, ("/tags", json!(tags(47))), None, &[hidden], "");
        check(gone, ("/tags", json!(tags(48))), None, &[hidden], "at most 47");
    }
}
