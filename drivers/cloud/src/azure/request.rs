//! Builds the request for a machine. Azure creates and deletes its NIC, address and disk along with it.

use std::collections::BTreeMap;

use base64::{Engine, engine::general_purpose::STANDARD};
use drivers::{DriverError, ErrorKind};
use ring::{
    hmac,
    signature::{Ed25519KeyPair, KeyPair},
};
use serde_json::{Value, json};

use super::{machine::ZONE_TAG, spot};
use crate::{Key, MachineRequest};

/// The admin account that Azure creates in the guest. cloud-init gives it the SSH keys that are in the user data.
const ADMIN_USER: &str = "azureuser";
/// The network API version with which Azure creates the NIC.
const NIC_API_VERSION: &str = "2022-11-01";
/// GB. Azure refuses a disk smaller than the image, and nearly all Linux images have this size.
const DISK_GIB_MIN: u32 = 30;
/// Azure's limit for one resource.
pub(super) const TAGS_MAX: usize = 50;

/// The region and network of a new machine.
pub(super) struct Placement<'a> {
    pub(super) region: &'a str,
    pub(super) subnet: &'a str,
    /// Whether it gets a public address.
    pub(super) is_public: bool,
}

/// Builds the request body. `secret` is the service principal's.
pub(super) fn request(
    wanted: &MachineRequest,
    placement: &Placement<'_>,
    secret: &str,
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
    let nic = json!({
        "name": name,
        "tags": tags,
        "properties": {
            "primary": true,
            "deleteOption": "Delete",
            "ipConfigurations": [{ "name": name, "properties": address }],
        },
    });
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
    let keys = json!([{ "path": path, "keyData": placeholder_key(secret, &wanted.key)? }]);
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
    let labels = wanted.labels.iter().take(TAGS_MAX - key_tags.len() - 1);
    // Tag names cannot contain a slash.
    let labels = labels.map(|(key, value)| (key.replace('/', ":"), value.clone()));
    labels.chain(key_tags).chain([zone]).collect()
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
/// The key derives from the service principal's secret, so that a retry is identical. That secret gives full control of
/// the machine anyway.
fn placeholder_key(secret: &str, key: &Key) -> Result<String, DriverError> {
    const KIND: &str = "ssh-ed25519";
    let seed = hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes());
    let seed = hmac::sign(&seed, key.to_string().as_bytes());
    let pair = Ed25519KeyPair::from_seed_unchecked(seed.as_ref()).map_err(|error| {
        DriverError::new(ErrorKind::Permanent, format!("cannot generate an SSH key: {error}"))
    })?;
    let mut wire = Vec::new();
    for part in [KIND.as_bytes(), pair.public_key().as_ref()] {
        wire.extend(u32::try_from(part.len()).unwrap_or_default().to_be_bytes());
        wire.extend(part);
    }
    Ok(format!("{KIND} {}", STANDARD.encode(wire)))
}
