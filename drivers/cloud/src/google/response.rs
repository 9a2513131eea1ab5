//! The parts of Google's responses that the driver reads. Other fields are not requested.

use std::{collections::BTreeMap, net::IpAddr};

use domain::region::Offer;
use serde::Deserialize;

use crate::{Key, Machine, State, adoption::is_adopted};

/// The requested fields of an instance. A whole one has up to 512 KiB, with its user data.
pub(super) const INSTANCE_FIELDS: &str = "name,zone,machineType,status,labels,\
    scheduling(preemptible,provisioningModel),\
    networkInterfaces(networkIP,accessConfigs/natIP,ipv6Address,ipv6AccessConfigs/externalIpv6)";

/// One page of a list.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Page<T> {
    #[serde(default = "Vec::new")]
    pub items: Vec<T>,
    pub next_page_token: Option<String>,
}

/// One page of a list over all zones of the project.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct AggregatedPage {
    #[serde(default)]
    items: BTreeMap<String, Scope>,
    pub next_page_token: Option<String>,
    #[serde(default)]
    unreachables: Vec<String>,
}

/// One zone's part of an aggregated list.
#[derive(Deserialize)]
pub(super) struct Scope {
    #[serde(default)]
    pub instances: Vec<Instance>,
    #[serde(default)]
    pub disks: Vec<Disk>,
    #[serde(default)]
    pub operations: Vec<Preemption>,
    warning: Option<Warning>,
}

#[derive(Deserialize)]
struct Warning {
    code: String,
}

impl AggregatedPage {
    /// Returns the scopes of a region's zones, or as the error a zone that Google could not reach.
    pub fn in_region(self, region: &str) -> Result<impl Iterator<Item = Scope>, String> {
        let is_in_region = |path: &str| region_of(last_segment(path)) == Some(region);
        if let Some(zone) = self.unreachables.into_iter().find(|zone| is_in_region(zone)) {
            return Err(zone);
        }
        let scopes: Vec<_> =
            self.items.into_iter().filter(|(zone, _)| is_in_region(zone)).collect();
        let is_unreachable = |in_region: &Scope| {
            in_region.warning.as_ref().is_some_and(|it| it.code == "UNREACHABLE")
        };
        match scopes.iter().find(|(_, scope)| is_unreachable(scope)) {
            Some((zone, _)) => Err(zone.clone()),
            None => Ok(scopes.into_iter().map(|(_, scope)| scope)),
        }
    }
}

/// Returns the last segment of a URL, which is the resource's name.
pub(super) fn last_segment(url: &str) -> &str {
    url.rsplit('/').next().unwrap_or_default()
}

fn region_of(zone: &str) -> Option<&str> {
    zone.rsplit_once('-').map(|(region, _)| region)
}

#[derive(Deserialize)]
pub(super) struct Zone {
    pub name: String,
    status: String,
}

impl Zone {
    /// Whether it is one of the region's general zones. Those for accelerators have longer names, and few machine
    /// types.
    pub fn is_general(&self, region: &str) -> bool {
        let letter = self.name.strip_prefix(region).and_then(|rest| rest.strip_prefix('-'));
        self.status == "UP" && letter.is_some_and(|letter| letter.len() == 1)
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct MachineType {
    pub name: String,
    guest_cpus: u32,
    memory_mb: u32,
    #[serde(default)]
    is_shared_cpu: bool,
    #[serde(default)]
    architecture: String,
}

impl MachineType {
    pub fn offer(self, price_micros_per_hour: u64) -> Offer {
        Offer {
            price_micros_per_hour,
            vcpus: self.guest_cpus,
            memory_mib: self.memory_mb,
            shared_cpu: self.is_shared_cpu,
            arm: self.architecture == "ARM64",
            machine_type: self.name,
            spot_price_micros_per_hour: 0,
            disk_mib: 0,
        }
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Image {
    pub name: String,
    /// GiB, as a string.
    pub disk_size_gb: String,
    #[serde(default)]
    pub guest_os_features: Vec<serde_json::Value>,
}

#[derive(Deserialize)]
pub(super) struct Disk {
    pub name: String,
    zone: String,
    /// The machines to which it is attached.
    #[serde(default)]
    users: Vec<String>,
    #[serde(default)]
    labels: BTreeMap<String, String>,
}

impl Disk {
    /// Returns its path in the project, if it was created for this key and is not attached.
    pub fn leftover_path(&self, key: &Key) -> Option<String> {
        let is_leftover = key_of(&self.labels, &self.name) == Some(*key) && self.users.is_empty();
        is_leftover.then(|| format!("zones/{}/disks/{}", last_segment(&self.zone), self.name))
    }
}

/// Returns the key in a resource's labels, unless the resource is a copy: "Create similar" copies labels.
pub(super) fn key_of(labels: &BTreeMap<String, String>, name: &str) -> Option<Key> {
    Key::from_tags(|label| labels.get(label).map(String::as_str))?
        .unless_copied(|key| name.ends_with(&key.suffix()))
}

/// The operation that records a spot machine's preemption.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Preemption {
    target_link: String,
}

impl Preemption {
    /// The machine's id.
    pub fn machine_id(&self) -> Option<String> {
        self.target_link.split_once("/zones/").map(|(_, place)| format!("zones/{place}"))
    }
}

/// An instance's provisioning model.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Scheduling {
    /// Set for legacy preemptible machines, which behave like spot ones.
    preemptible: bool,
    provisioning_model: String,
}

impl Scheduling {
    /// Whether Google can preempt the machine.
    pub fn is_spot(&self) -> bool {
        self.preemptible || self.provisioning_model == "SPOT"
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Instance {
    name: String,
    zone: String,
    machine_type: String,
    status: String,
    #[serde(default)]
    labels: BTreeMap<String, String>,
    #[serde(default)]
    scheduling: Scheduling,
    #[serde(default)]
    network_interfaces: Vec<Interface>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Interface {
    #[serde(rename = "networkIP")]
    network_ip: Option<String>,
    ipv6_address: Option<String>,
    #[serde(default)]
    access_configs: Vec<Access>,
    #[serde(default)]
    ipv6_access_configs: Vec<Access>,
}

/// An external address.
#[derive(Deserialize)]
struct Access {
    #[serde(alias = "natIP", alias = "externalIpv6")]
    address: Option<String>,
}

impl Instance {
    pub fn is_suspended(&self) -> bool {
        self.status == "SUSPENDED"
    }
}

impl From<Instance> for Machine {
    /// Marks every stopped spot machine as preempted. The caller must confirm that from the operations.
    fn from(instance: Instance) -> Machine {
        let state = match instance.status.as_str() {
            "RUNNING" => State::Running,
            "TERMINATED" | "STOPPED" | "SUSPENDED" => State::Stopped,
            _ => State::Changing,
        };
        let nics = &instance.network_interfaces;
        let external =
            nics.iter().flat_map(|it| it.access_configs.iter().chain(&it.ipv6_access_configs));
        let external = external.filter_map(|it| it.address.as_deref());
        let internal = nics.iter().flat_map(|it| [&it.network_ip, &it.ipv6_address]);
        let addresses = external.chain(internal.filter_map(Option::as_deref));
        let addresses: Vec<IpAddr> = addresses.filter_map(|it| it.parse().ok()).collect();
        let zone = last_segment(&instance.zone);
        let key = key_of(&instance.labels, &instance.name);
        // An adopted machine has a user's data, and can be started again.
        let is_rented = key.is_some_and(|key| !is_adopted(key.vm));
        Machine {
            id: instance_path(zone, &instance.name),
            key,
            zone: zone.to_owned(),
            machine_type: last_segment(&instance.machine_type).to_owned(),
            state,
            fault: None,
            addresses,
            name: instance.name,
            preempted: is_rented && instance.scheduling.is_spot() && state == State::Stopped,
            client_token: None,
            disk_mib: 0,
        }
    }
}

/// Returns a machine's path in the project. It serves as the id, since names are unique only within a zone.
pub(super) fn instance_path(zone: &str, name: &str) -> String {
    format!("zones/{zone}/instances/{name}")
}

/// The status of an asynchronous change.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Operation {
    name: String,
    zone: String,
    status: String,
    error: Option<Failure>,
    http_error_status_code: Option<u16>,
}

#[derive(Deserialize)]
struct Failure {
    errors: Vec<ApiError>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct ApiError {
    #[serde(alias = "reason")]
    pub code: String,
    pub message: String,
}

impl Operation {
    /// Returns its path in the project.
    pub fn path(&self) -> String {
        format!("zones/{}/operations/{}", last_segment(&self.zone), self.name)
    }

    pub fn is_done(&self) -> bool {
        self.status == "DONE"
    }

    /// Returns its error, with the equivalent HTTP status.
    pub fn failure(self) -> Option<(u16, ApiError)> {
        let errors = self.error?.errors;
        Some((
            self.http_error_status_code.unwrap_or(400),
            errors.into_iter().next().unwrap_or_default(),
        ))
    }

    pub fn has_failed(&self) -> bool {
        self.is_done() && self.error.is_some()
    }
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct ErrorResponse {
    pub error: ErrorBody,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct ErrorBody {
    pub message: String,
    pub errors: Vec<ApiError>,
}

#[derive(Deserialize)]
pub(super) struct Console {
    #[serde(default)]
    pub contents: String,
}
