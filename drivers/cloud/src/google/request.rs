//! Requests to Compute Engine.

use std::{collections::BTreeMap, fmt::Display};

use drivers::{DriverError, ErrorKind};
use http::Method;
use serde_json::{Value, json};
use tokio::time::Instant;
use uuid::{Builder, Uuid};

use super::{
    adoption::ADOPTION_FIELDS,
    network::Network,
    response::{INSTANCE_FIELDS, Image},
};
use crate::{Key, MachineRequest};

/// Google's limit on labels per machine. The driver uses three.
const LABELS_MAX: usize = 64;
/// The longest key or value of a label.
const LABEL_BYTES_MAX: usize = 63;
/// The provisioning model of spot machines.
const SPOT: &str = "SPOT";

/// A request.
#[derive(Clone)]
pub(super) struct Call {
    /// Google's name for the method, for logs and metrics.
    pub name: &'static str,
    pub method: Method,
    /// Relative to the project, unless it begins with `projects/`.
    pub path: String,
    pub query: Vec<(&'static str, String)>,
    pub body: Option<Value>,
    /// For a change, when the driver began it. Its deadline counts from then.
    pub change_started: Option<Instant>,
}

impl Call {
    pub fn get(name: &'static str, path: impl Into<String>) -> Call {
        let (method, path, query) = (Method::GET, path.into(), Vec::new());
        Call { name, method, path, query, body: None, change_started: None }
    }

    pub fn change(name: &'static str, method: Method, path: impl Into<String>) -> Call {
        Call { method, change_started: Some(Instant::now()), ..Call::get(name, path) }
    }

    pub fn with_query(mut self, name: &'static str, value: impl Display) -> Call {
        self.query.push((name, value.to_string()));
        self
    }

    /// Whether the request is conditional on a label fingerprint.
    pub fn is_conditional(&self) -> bool {
        self.body.as_ref().is_some_and(|body| body.get("labelFingerprint").is_some())
    }
}

pub(super) fn zones() -> Call {
    Call::get("zones.list", "zones").with_query("fields", "items(name,status),nextPageToken")
}

pub(super) fn machine_types(zone: &str) -> Call {
    let fields = "items(name,guestCpus,memoryMb,isSharedCpu,architecture),nextPageToken";
    Call::get("machineTypes.list", format!("zones/{zone}/machineTypes"))
        .with_query("fields", fields)
}

pub(super) fn instances() -> Call {
    let fields = format!(
        "items/*/instances({INSTANCE_FIELDS}),items/*/warning/code,unreachables,nextPageToken"
    );
    Call::get("instances.aggregatedList", "aggregated/instances").with_query("fields", fields)
}

pub(super) fn instance(id: &str) -> Call {
    Call::get("instances.get", id).with_query("fields", INSTANCE_FIELDS)
}

/// Gets the fields that adoption needs.
pub(super) fn adoption_details(id: &str) -> Call {
    Call::get("instances.get", id).with_query("fields", ADOPTION_FIELDS)
}

/// Replaces all labels of a machine, if they are still those with this fingerprint.
pub(super) fn set_labels(id: &str, labels: &BTreeMap<String, String>, fingerprint: &str) -> Call {
    let call = Call::change("instances.setLabels", Method::POST, format!("{id}/setLabels"));
    Call { body: Some(json!({ "labels": labels, "labelFingerprint": fingerprint })), ..call }
}

/// Lists the disks that were created for a key.
pub(super) fn disks(key: &Key) -> Call {
    let fields =
        "items/*/disks(name,zone,users,labels),items/*/warning/code,unreachables,nextPageToken";
    let filter = key.tags().map(|(name, value)| format!("(labels.{name} = \"{value}\")"));
    Call::get("disks.aggregatedList", "aggregated/disks")
        .with_query("filter", filter.join(" "))
        .with_query("fields", fields)
}

/// Lists recent preemptions.
pub(super) fn preemptions() -> Call {
    let fields = "items/*/operations/targetLink,items/*/warning/code,unreachables,nextPageToken";
    Call::get("globalOperations.aggregatedList", "aggregated/operations")
        .with_query("filter", "operationType = \"compute.instances.preempted\"")
        .with_query("fields", fields)
}

/// Gets a year of a type's spot prices in a region. It is a POST, but changes nothing.
pub(super) fn spot_prices(region: &str, machine_type: &str) -> Call {
    let scheduling = json!({ "provisioningModel": SPOT });
    let properties = json!({ "machineType": machine_type, "scheduling": scheduling });
    let body = Some(json!({ "types": ["PRICE"], "instanceProperties": properties }));
    let path = format!("regions/{region}/advice/capacityHistory");
    let call = Call::get("advice.capacityHistory", path);
    Call { method: Method::POST, body, ..call }
        .with_query("fields", "priceHistory(interval/startTime,listPrice)")
}

pub(super) fn delete_disk(path: &str) -> Call {
    Call::change("disks.delete", Method::DELETE, path)
}

/// Returns the path of a resource from its URL, its path from `projects/` on, or its name in this project's
/// `collection`. None if it has other characters than those of a path.
pub(super) fn resource_path(collection: &str, id: &str) -> Option<String> {
    let path = id.find("projects/").map_or(id, |at| &id[at..]);
    let path = match path.strip_prefix(collection).unwrap_or(path) {
        name if name.starts_with("projects/") => name.to_owned(),
        name => format!("{collection}{name}"),
    };
    let is_part = |part: &str| {
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-_.:".contains(c);
        !part.is_empty() && part.chars().all(is_allowed) && !part.starts_with('.')
    };
    Some(path).filter(|path| path.split('/').all(is_part))
}

/// Gets an image. A family resolves to its newest image.
pub(super) fn image(id: &str) -> Result<Call, DriverError> {
    let path = resource_path("global/images/", id).ok_or_else(|| {
        let message = format!(
            "{id} is not a Google image: map the image to one like projects/debian-cloud/global/images/NAME"
        );
        DriverError::new(ErrorKind::Permanent, message)
    })?;
    Ok(Call::get("images.get", path).with_query("fields", "name,diskSizeGb,guestOsFeatures"))
}

/// One image, never a family.
#[derive(Clone)]
pub(super) struct SourceImage {
    pub path: String,
    pub size_gib: u32,
}

impl SourceImage {
    /// Takes the response to the request `image`.
    pub fn new(image: &Call, found: &Image) -> SourceImage {
        let path = match image.path.split_once("/images/family/") {
            Some((scope, _)) => format!("{scope}/images/{}", found.name),
            None => image.path.clone(),
        };
        SourceImage { path, size_gib: found.disk_size_gb.parse().unwrap_or_default() }
    }
}

/// Returns the machine's name. Google requires a letter at the start.
pub(super) fn name(wanted: &MachineRequest) -> String {
    if wanted.name.starts_with(|c: char| c.is_ascii_lowercase()) {
        return wanted.machine_name();
    }
    MachineRequest { name: format!("vm-{}", wanted.name), ..wanted.clone() }.machine_name()
}

/// Rents a machine. Its disk and address are deleted with it.
pub(super) fn insert(
    wanted: &MachineRequest,
    image: &SourceImage,
    network: &Network,
    started_at: Instant,
) -> Call {
    let MachineRequest { zone, machine_type, .. } = wanted;
    // A disk is at least as large as its image.
    let disk_gib = image.size_gib.max(wanted.disk_mib.div_ceil(1024));
    let labels = labels(wanted);
    let user_data = String::from_utf8_lossy(&wanted.user_data);
    let items = [("user-data", &*user_data), ("startup-script", &wanted.startup_script)];
    let items = items.into_iter().filter(|(_, value)| !value.is_empty());
    let metadata: Vec<_> =
        items.map(|(key, value)| json!({ "key": key, "value": value })).collect();
    let mut body = json!({
        "name": name(wanted),
        "machineType": format!("zones/{zone}/machineTypes/{machine_type}"),
        "labels": labels,
        "metadata": { "items": metadata },
        "disks": [{
            "boot": true,
            "autoDelete": true,
            "initializeParams": {
                "sourceImage": image.path,
                "diskSizeGb": disk_gib.to_string(),
                "diskType": format!("zones/{zone}/diskTypes/pd-balanced"),
                "labels": labels,
            },
        }],
    });
    network.add_to(&mut body);
    if wanted.spot_max_micros.is_some() {
        // Stop on preemption: a deleted machine would look the same as one that a user deleted.
        body["scheduling"] =
            json!({ "provisioningModel": SPOT, "instanceTerminationAction": "STOP" });
    }
    if wanted.nested {
        body["advancedMachineFeatures"] = json!({ "enableNestedVirtualization": true });
    }

    let path = format!("zones/{zone}/instances");
    let call = Call::change("instances.insert", Method::POST, path);
    Call {
        body: Some(body),
        change_started: Some(started_at),
        ..call.with_query("requestId", request_id(&wanted.key))
    }
}

/// Derives the request id from the key. Google deduplicates requests by this UUID.
fn request_id(key: &Key) -> Uuid {
    let digits: Uuid = key.to_string().parse().unwrap_or_default();
    Builder::from_random_bytes(digits.into_bytes()).into_uuid()
}

/// Returns the key's labels, and as many of the VM's labels as fit, in Google's character set.
fn labels(wanted: &MachineRequest) -> BTreeMap<String, String> {
    let sanitize = |text: &str| -> String {
        let is_allowed = |c: &char| c.is_ascii_lowercase() || c.is_ascii_digit() || *c == '-';
        let text =
            text.chars().map(|c| Some(c.to_ascii_lowercase()).filter(is_allowed).unwrap_or('_'));
        text.take(LABEL_BYTES_MAX).collect()
    };
    let key_labels = wanted.key.tags().map(|(name, value)| (name.to_owned(), value));
    let labels = wanted.labels.iter().map(|(key, value)| (sanitize(key), sanitize(value)));
    let labels = labels.filter(|(key, _)| key.starts_with(|c: char| c.is_ascii_lowercase()));
    labels.take(LABELS_MAX - key_labels.len()).chain(key_labels).collect()
}

pub(super) fn delete(id: &str) -> Call {
    Call::change("instances.delete", Method::DELETE, id).with_query("noGracefulShutdown", true)
}

/// Google cannot cut a machine's power: it always signals the guest first.
pub(super) fn stop(id: &str, force: bool) -> Call {
    let call = Call::change("instances.stop", Method::POST, format!("{id}/stop"));
    if force { call.with_query("noGracefulShutdown", true) } else { call }
}

/// Google refuses to start a suspended machine: it must be resumed.
pub(super) fn start(id: &str, is_suspended: bool) -> Call {
    match is_suspended {
        true => Call::change("instances.resume", Method::POST, format!("{id}/resume")),
        false => Call::change("instances.start", Method::POST, format!("{id}/start")),
    }
}

pub(super) fn reset(id: &str) -> Call {
    Call::change("instances.reset", Method::POST, format!("{id}/reset"))
}

pub(super) fn set_machine_type(id: &str, machine_type: &str) -> Call {
    let zone = id.split('/').nth(1).unwrap_or_default();
    let body = json!({ "machineType": format!("zones/{zone}/machineTypes/{machine_type}") });
    let path = format!("{id}/setMachineType");
    let call = Call::change("instances.setMachineType", Method::POST, path);
    Call { body: Some(body), ..call }
}

pub(super) fn console(id: &str) -> Call {
    let call = Call::get("instances.getSerialPortOutput", format!("{id}/serialPort"));
    call.with_query("fields", "contents")
}

pub(super) fn operation(path: &str) -> Call {
    let fields = "name,zone,status,httpErrorStatusCode,error/errors(code,message)";
    Call::get("zoneOperations.get", path).with_query("fields", fields)
}
