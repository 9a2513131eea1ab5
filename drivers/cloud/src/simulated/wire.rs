//! The HTTP protocol of the simulated cloud. Each request and response is one JSON document.

use std::{collections::BTreeMap, net::IpAddr};

use serde::{Deserialize, Serialize};

use crate::{Key, Machine, MachineRequest, Reason, State};

/// A request.
#[derive(Serialize, Deserialize)]
pub(super) enum ApiCall {
    Account,
    Offers,
    Machines,
    Machine(String),
    Create(CreateRequest),
    Start(String),
    Stop(String, bool),
    Reboot(String),
    Resize(String, String),
    Delete(Tags, Option<String>),
    ConsoleLog(String),
}

impl ApiCall {
    /// Returns its name in metrics and logs, and whether it changes something.
    pub(super) const fn name(&self) -> (&'static str, bool) {
        match self {
            ApiCall::Account => ("Account", false),
            ApiCall::Offers => ("Offers", false),
            ApiCall::Machines => ("Machines", false),
            ApiCall::Machine(_) => ("Machine", false),
            ApiCall::Create(_) => ("Create", true),
            ApiCall::Start(_) => ("Start", true),
            ApiCall::Stop(..) => ("Stop", true),
            ApiCall::Reboot(_) => ("Reboot", true),
            ApiCall::Resize(..) => ("Resize", true),
            ApiCall::Delete(..) => ("Delete", true),
            ApiCall::ConsoleLog(_) => ("ConsoleLog", false),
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
    Key::read(|name| tags.get(name).map(String::as_str))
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
}

impl From<&MachineRequest> for CreateRequest {
    fn from(wanted: &MachineRequest) -> CreateRequest {
        CreateRequest {
            tags: tags(&wanted.key),
            name: wanted.name.clone(),
            zone: wanted.zone.clone(),
            machine: wanted.machine.clone(),
            image: wanted.image.clone(),
            spot_max: wanted.spot_max,
        }
    }
}

impl CreateRequest {
    /// Converts it back. None if its tags hold no key.
    pub(super) fn wanted(self) -> Option<MachineRequest> {
        Some(MachineRequest {
            key: key(&self.tags)?,
            name: self.name,
            zone: self.zone,
            machine: self.machine,
            image: self.image,
            disk_mib: 0,
            user_data: Vec::new(),
            labels: BTreeMap::new(),
            spot_max: self.spot_max,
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
    fn from(machine: Machine) -> WireMachine {
        let Machine { id, name, key, zone, machine, state, fault, addresses, preempted, .. } =
            machine;
        let tags = key.as_ref().map(tags).unwrap_or_default();
        WireMachine { id, name, tags, zone, machine, state, fault, addresses, preempted }
    }
}

impl From<WireMachine> for Machine {
    fn from(row: WireMachine) -> Machine {
        let WireMachine { id, name, tags, zone, machine, state, fault, addresses, preempted } = row;
        let key = key(&tags);
        let (token, disk_mib) = (None, 0);
        Machine {
            id,
            name,
            key,
            zone,
            machine,
            state,
            fault,
            addresses,
            preempted,
            token,
            disk_mib,
        }
    }
}
