//! Builds the request for a machine. Azure creates and deletes its NIC, address and disk along with it.

use std::collections::{BTreeMap, BTreeSet};

use base64::{Engine, engine::general_purpose::STANDARD};
use drivers::{DriverError, ErrorKind};
use ring::{
    rand::SystemRandom,
    signature::{Ed25519KeyPair, KeyPair},
};
use serde_json::{Value, json};

use super::{machine::ZONE_TAG, spot};
use crate::MachineRequest;

/// The admin account that Azure creates in the guest. cloud-init gives it the SSH keys that are in the user data.
const ADMIN_USER: &str = "azureuser";
/// The network API version with which Azure creates the NIC.
const NIC_API_VERSION: &str = "2022-11-01";
/// GB. Azure refuses a disk smaller than the image, and nearly all Linux images have this size.
const DISK_GIB_MIN: u32 = 30;
/// Azure's limit for one resource.
pub(super) const TAGS_MAX: usize = 50;
/// Azure reserves tag names with these prefixes.
const RESERVED_TAG_PREFIXES: [&str; 3] = ["azure", "microsoft", "windows"];

/// The region and network of a new machine.
pub(super) struct Placement<'a> {
    pub(super) region: &'a str,
    pub(super) subnet: &'a str,
    /// The id of the NIC's network security group.
    pub(super) security_group: Option<&'a str>,
    /// Whether it gets a public address.
    pub(super) is_public: bool,
}

/// Builds the request body.
pub(super) fn request(
    wanted: &MachineRequest,
    placement: &Placement<'_>,
) -> Result<Value, DriverError> {
    let (name, tags) = (wanted.machine_name(), tags(wanted));
    let mut address = json!({ "subnet": { "id": placement.subnet }, "primary": true });
    if placement.is_public {
        address["publicIPAddressConfiguration"] = json!({
            "name": name,
            "sku": { "name": "Standard" },
            "tags": tags,
            "properties": { "deleteOption": "Delete", "publicIPAllocationMethod": "Static" },
        });
    }
    let mut nic = json!({
        "name": name,
        "tags": tags,
        "properties": {
            "primary": true,
            "deleteOption": "Delete",
            "ipConfigurations": [{ "name": name, "properties": address }],
        },
    });
    if let Some(id) = placement.security_group {
        nic["properties"]["networkSecurityGroup"] = json!({ "id": id });
    }
    let mut disk = json!({
        "name": name,
        "createOption": "FromImage",
        "deleteOption": "Delete",
        "managedDisk": { "storageAccountType": "StandardSSD_LRS" },
    });
    if wanted.disk_mib > 0 {
        disk["diskSizeGB"] = wanted.disk_mib.div_ceil(1024).max(DISK_GIB_MIN).into();
    }
    let path = format!("/home/{ADMIN_USER}/.ssh/authorized_keys");
    let keys = json!([{ "path": path, "keyData": placeholder_key()? }]);
    let mut os_profile = json!({
        "computerName": name,
        "adminUsername": ADMIN_USER,
        "linuxConfiguration": { "disablePasswordAuthentication": true, "ssh": { "publicKeys": keys } },
    });
    if !wanted.user_data.is_empty() {
        os_profile["customData"] = STANDARD.encode(&wanted.user_data).into();
    }
    let mut machine = json!({
        "location": placement.region,
        "tags": tags,
        "properties": {
            "hardwareProfile": { "vmSize": wanted.machine_type },
            "storageProfile": { "imageReference": image_reference(&wanted.image), "osDisk": disk },
            "osProfile": os_profile,
            "networkProfile": { "networkApiVersion": NIC_API_VERSION, "networkInterfaceConfigurations": [nic] },
            // Without it there is no console log.
            "diagnosticsProfile": { "bootDiagnostics": { "enabled": true } },
        },
    });
    if let Some(max_micros) = wanted.spot_max_micros {
        spot::make_spot(&mut machine["properties"], max_micros);
    }
    if let Some(zone) =
        wanted.zone.strip_prefix(placement.region).and_then(|it| it.strip_prefix('-'))
    {
        machine["zones"] = json!([zone]);
    }
    Ok(machine)
}

/// Returns tags for the key, the zone, and as many labels as fit. Azure copies them to the disk.
fn tags(wanted: &MachineRequest) -> BTreeMap<String, String> {
    let key_tags = wanted.key.tags().map(|(name, value)| (name.to_owned(), value));
    let zone = (ZONE_TAG.to_owned(), wanted.zone.clone());
    let mut tags: BTreeMap<String, String> = key_tags.into_iter().chain([zone]).collect();
    // Azure compares names without case.
    let mut taken: BTreeSet<String> = tags.keys().cloned().collect();
    // Tag names cannot contain a slash.
    let labels = wanted.labels.iter().map(|(key, value)| (key.replace('/', ":"), value.clone()));
    let labels = labels.filter(|(name, _)| {
        let name = name.to_lowercase();
        !RESERVED_TAG_PREFIXES.iter().any(|prefix| name.starts_with(prefix)) && taken.insert(name)
    });
    let free = TAGS_MAX - tags.len();
    tags.extend(labels.take(free));
    tags
}

/// Builds an image reference: `publisher:offer:sku:version` for the marketplace, else an id.
fn image_reference(reference: &str) -> Value {
    if let [publisher, offer, sku, version] = reference.split(':').collect::<Vec<_>>()[..] {
        return json!({ "publisher": publisher, "offer": offer, "sku": sku, "version": version });
    }
    let lower = reference.to_lowercase();
    let kinds = [
        ("/communitygalleries/", "communityGalleryImageId"),
        ("/sharedgalleries/", "sharedGalleryImageId"),
    ];
    let field = kinds.iter().find(|(begin, _)| lower.starts_with(begin));
    let field = field.map_or("id", |(_, field)| field);
    json!({ field: reference })
}

/// Generates a placeholder SSH key, since Azure requires a password or a key for Linux. The private half is discarded;
/// users put their own keys in the user data.
///
/// A retry has another key, which does no harm: the request fails if the machine exists.
fn placeholder_key() -> Result<String, DriverError> {
    const KIND: &str = "ssh-ed25519";
    let document = Ed25519KeyPair::generate_pkcs8(&SystemRandom::new()).ok();
    let pair = document.and_then(|document| Ed25519KeyPair::from_pkcs8(document.as_ref()).ok());
    let pair =
        pair.ok_or_else(|| DriverError::new(ErrorKind::Transient, "cannot generate an SSH key"))?;
    let mut wire = Vec::new();
    for part in [KIND.as_bytes(), pair.public_key().as_ref()] {
        wire.extend(u32::try_from(part.len()).unwrap_or_default().to_be_bytes());
        wire.extend(part);
    }
    Ok(format!("{KIND} {}", STANDARD.encode(wire)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn labels_that_azure_refuses_as_tags_are_left_out() {
        let labels = ["Tier", "tier", "NovaCron-VM", "azure.example/a", "Windows", "a/b"];
        let labels = labels.map(|name| (name.to_owned(), "label".to_owned())).into();
        let mut tags = tags(&MachineRequest { labels, ..crate::azure::tests::wanted("") });
        tags.retain(|_, value| value == "label");
        assert_eq!(tags.into_keys().collect::<Vec<_>>(), ["Tier", "a:b"]);
    }
}
