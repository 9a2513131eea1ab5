//! Google's answers, as far as they are read. Others of their fields are not asked for.

use std::{collections::BTreeMap, net::IpAddr};

use domain::region::Offer;
use serde::Deserialize;

use crate::{Key, Machine, State, adopting::is_adopted};

/// What is asked for of an instance. All of one would be up to 512 KiB, with its user data.
pub(super) const INSTANCE: &str = "name,zone,machineType,status,labels,\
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
pub(super) struct Everywhere {
    #[serde(default)]
    items: BTreeMap<String, Scope>,
    pub next_page_token: Option<String>,
    #[serde(default)]
    unreachables: Vec<String>,
}

/// What a zone has.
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

impl Everywhere {
    /// What the zones of a region have; or the zone of which Google says that it could not be asked.
    pub fn of(self, region: &str) -> Result<impl Iterator<Item = Scope>, String> {
        let is_there = |path: &str| region_of(last(path)) == Some(region);
        if let Some(zone) = self.unreachables.into_iter().find(|zone| is_there(zone)) {
            return Err(zone);
        }
        let scopes: Vec<_> = self.items.into_iter().filter(|(zone, _)| is_there(zone)).collect();
        let is_cut = |of: &Scope| of.warning.as_ref().is_some_and(|it| it.code == "UNREACHABLE");
        match scopes.iter().find(|(_, scope)| is_cut(scope)) {
            Some((zone, _)) => Err(zone.clone()),
            None => Ok(scopes.into_iter().map(|(_, scope)| scope)),
        }
    }
}

/// The last part of a URL: the name of what it leads to.
pub(super) fn last(url: &str) -> &str {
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
    /// Whether it is one of the region's general zones. Those for accelerators have longer names, and few machine types.
    pub fn is_for_all(&self, region: &str) -> bool {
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
            shared: self.is_shared_cpu,
            arm: self.architecture == "ARM64",
            machine: self.name,
            spot_price_micros_per_hour: 0,
            disk_mib: 0,
        }
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Image {
    /// GiB, as a text.
    pub disk_size_gb: String,
}

#[derive(Deserialize)]
pub(super) struct Disk {
    pub name: String,
    zone: String,
    /// The machines that have it.
    #[serde(default)]
    users: Vec<String>,
    #[serde(default)]
    labels: BTreeMap<String, String>,
}

impl Disk {
    /// Its path in the project, if it was made for a key and no machine has it.
    pub fn left_of(&self, key: &Key) -> Option<String> {
        let is_left = key_of(&self.labels, &self.name) == Some(*key) && self.users.is_empty();
        is_left.then(|| format!("zones/{}/disks/{}", last(&self.zone), self.name))
    }
}

/// The key in labels, if what has them was rented under it: "Create similar" copies them.
pub(super) fn key_of(labels: &BTreeMap<String, String>, name: &str) -> Option<Key> {
    Key::read(|label| labels.get(label).map(String::as_str))?
        .unless_copied(|key| name.ends_with(&key.suffix()))
}

/// That a spot machine was taken back.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Preemption {
    target_link: String,
}

impl Preemption {
    /// The machine's id.
    pub fn machine(&self) -> Option<String> {
        self.target_link.split_once("/zones/").map(|(_, place)| format!("zones/{place}"))
    }
}

/// On what terms a machine runs.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Scheduling {
    /// So it is with older ones that are much the same.
    preemptible: bool,
    provisioning_model: String,
}

impl Scheduling {
    /// Whether Google can take the machine back.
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

impl From<Instance> for Machine {
    /// A spot machine that has stopped counts as taken back. Whether it was, only an operation says.
    fn from(of: Instance) -> Machine {
        let state = match of.status.as_str() {
            "RUNNING" => State::Running,
            "TERMINATED" | "STOPPED" | "SUSPENDED" => State::Stopped,
            _ => State::Changing,
        };
        let cards = &of.network_interfaces;
        let outside =
            cards.iter().flat_map(|it| it.access_configs.iter().chain(&it.ipv6_access_configs));
        let outside = outside.filter_map(|it| it.address.as_deref());
        let inside = cards.iter().flat_map(|it| [&it.network_ip, &it.ipv6_address]);
        let addresses = outside.chain(inside.filter_map(Option::as_deref));
        let addresses: Vec<IpAddr> = addresses.filter_map(|it| it.parse().ok()).collect();
        let zone = last(&of.zone);
        let key = key_of(&of.labels, &of.name);
        // One that was adopted has a person's data, and can be started again.
        let is_rented = key.is_some_and(|key| !is_adopted(key.vm));
        Machine {
            id: instance_path(zone, &of.name),
            key,
            zone: zone.to_owned(),
            machine: last(&of.machine_type).to_owned(),
            state,
            fault: None,
            addresses,
            name: of.name,
            taken_back: is_rented && of.scheduling.is_spot() && state == State::Stopped,
            token: None,
            disk_mib: 0,
        }
    }
}

/// Where a machine is in the project. This is its id: its name is free for others in other zones.
pub(super) fn instance_path(zone: &str, name: &str) -> String {
    format!("zones/{zone}/instances/{name}")
}

/// What became of a request that changes something.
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
    errors: Vec<Said>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Said {
    #[serde(alias = "reason")]
    pub code: String,
    pub message: String,
}

impl Operation {
    /// Where it is in the project.
    pub fn path(&self) -> String {
        format!("zones/{}/operations/{}", last(&self.zone), self.name)
    }

    pub fn is_done(&self) -> bool {
        self.status == "DONE"
    }

    /// Why it has failed, with the status that a refused request would have had.
    pub fn failure(self) -> Option<(u16, Said)> {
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

/// A request that was refused.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Refusal {
    pub error: Refused,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Refused {
    pub message: String,
    pub errors: Vec<Said>,
}

#[derive(Deserialize)]
pub(super) struct Console {
    #[serde(default)]
    pub contents: String,
}
