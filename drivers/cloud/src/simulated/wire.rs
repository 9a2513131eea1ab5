//! The HTTP protocol of the simulated cloud. Each request and response is one JSON document.

use std::{collections::BTreeMap, net::IpAddr};

use serde::{Deserialize, Serialize};

use crate::{Key, Machine, MachineRequest, Reason, State};

/// A request.
#[derive(Serialize, Deserialize)]
pub(super) enum ApiCall {
    Account,
    Offers,
    Tariff,
    Machines,
    Machine(String),
    Create(CreateRequest),
    Start(String),
    Stop(String, bool),
    Reboot(String),
    Resize(String, String),
    Delete(Tags, Option<String>),
    ConsoleLog(String),
    CpuUsage(Vec<String>),
    CpuHistory(Vec<String>, std::ops::Range<u64>),
}

impl ApiCall {
    /// Returns its name in metrics and logs, and whether it changes something.
    pub(super) const fn name(&self) -> (&'static str, bool) {
        match self {
            ApiCall::Account => ("Account", false),
            ApiCall::Offers => ("Offers", false),
            ApiCall::Tariff => ("Tariff", false),
            ApiCall::Machines => ("Machines", false),
            ApiCall::Machine(_) => ("Machine", false),
            ApiCall::Create(_) => ("Create", true),
            ApiCall::Start(_) => ("Start", true),
            ApiCall::Stop(..) => ("Stop", true),
            ApiCall::Reboot(_) => ("Reboot", true),
            ApiCall::Resize(..) => ("Resize", true),
            ApiCall::Delete(..) => ("Delete", true),
            ApiCall::ConsoleLog(_) => ("ConsoleLog", false),
            ApiCall::CpuUsage(_) => ("CpuUsage", false),
            ApiCall::CpuHistory(..) => ("CpuHistory", false),
        }
    }
}

/// Why a request was refused.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Refusal {
    /// The name of an [`ErrorKind`](drivers::ErrorKind).
    pub(super) code: String,
    pub(super) message: String,
}

/// A machine's tags, with its key among them as at other clouds.
pub(super) type Tags = BTreeMap<String, String>;

pub(super) fn tags(key: &Key) -> Tags {
    key.tags().map(|(name, value)| (name.to_owned(), value)).into()
}

pub(super) fn key(tags: &Tags) -> Option<Key> {
    Key::from_tags(|name| tags.get(name).map(String::as_str))
}

/// A request to rent a machine, with only the fields that the simulator uses.
#[derive(Serialize, Deserialize)]
pub(super) struct CreateRequest {
    tags: Tags,
    name: String,
    zone: String,
    machine: String,
    image: String,
    spot_max: Option<u64>,
    #[serde(default)]
    disk_mib: u32,
    #[serde(default)]
    user_data: Vec<u8>,
}

impl From<&MachineRequest> for CreateRequest {
    fn from(request: &MachineRequest) -> CreateRequest {
        CreateRequest {
            tags: tags(&request.key),
            name: request.name.clone(),
            zone: request.zone.clone(),
            machine: request.machine_type.clone(),
            image: request.image.clone(),
            spot_max: request.spot_max_micros,
            disk_mib: request.disk_mib,
            user_data: request.user_data.clone(),
        }
    }
}

impl CreateRequest {
    /// Converts it back. None if its tags hold no key.
    pub(super) fn into_request(self) -> Option<MachineRequest> {
        Some(MachineRequest {
            key: key(&self.tags)?,
            name: self.name,
            zone: self.zone,
            machine_type: self.machine,
            image: self.image,
            disk_mib: self.disk_mib,
            user_data: self.user_data,
            startup_script: String::new(),
            labels: BTreeMap::new(),
            spot_max_micros: self.spot_max,
            nested: false,
        })
    }
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "State")]
enum StateName {
    Changing,
    Running,
    Stopped,
    Broken,
    Ended,
}

/// A machine in a response.
#[derive(Serialize, Deserialize)]
pub(super) struct WireMachine {
    id: String,
    name: String,
    tags: Tags,
    zone: String,
    machine: String,
    #[serde(with = "StateName")]
    state: State,
    fault: Option<Reason>,
    addresses: Vec<IpAddr>,
    #[serde(rename = "taken_back")]
    preempted: bool,
}

impl From<Machine> for WireMachine {
    fn from(machine_type: Machine) -> WireMachine {
        let Machine {
            id, name, key, zone, machine_type, state, fault, addresses, preempted, ..
        } = machine_type;
        let tags = key.as_ref().map(tags).unwrap_or_default();
        WireMachine {
            id,
            name,
            tags,
            zone,
            machine: machine_type,
            state,
            fault,
            addresses,
            preempted,
        }
    }
}

impl From<WireMachine> for Machine {
    fn from(row: WireMachine) -> Machine {
        let WireMachine {
            id,
            name,
            tags,
            zone,
            machine: machine_type,
            state,
            fault,
            addresses,
            preempted,
        } = row;
        let key = key(&tags);
        let (client_token, disk_mib) = (None, 0);
        Machine {
            id,
            name,
            key,
            zone,
            machine_type,
            state,
            fault,
            addresses,
            preempted,
            client_token,
            disk_mib,
        }
    }
}
