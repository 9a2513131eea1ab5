//! The HTTP protocol of the simulated cloud. Each request and response is one JSON document.

use std::{collections::BTreeMap, net::IpAddr};

use serde::{Deserialize, Serialize};

use crate::{Key, Machine, Reason, State, Wanted};

/// A request.
#[derive(Serialize, Deserialize)]
pub(super) enum Ask {
    Account,
    Offers,
    Machines,
    Machine(String),
    Create(New),
    Start(String),
    Stop(String, bool),
    Reboot(String),
    Resize(String, String),
    Delete(Tags, Option<String>),
    ConsoleLog(String),
}

impl Ask {
    /// Returns its name in metrics and logs, and whether it changes something.
    pub(super) const fn name(&self) -> (&'static str, bool) {
        match self {
            Ask::Account => ("Account", false),
            Ask::Offers => ("Offers", false),
            Ask::Machines => ("Machines", false),
            Ask::Machine(_) => ("Machine", false),
            Ask::Create(_) => ("Create", true),
            Ask::Start(_) => ("Start", true),
            Ask::Stop(..) => ("Stop", true),
            Ask::Reboot(_) => ("Reboot", true),
            Ask::Resize(..) => ("Resize", true),
            Ask::Delete(..) => ("Delete", true),
            Ask::ConsoleLog(_) => ("ConsoleLog", false),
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
pub(super) struct New {
    tags: Tags,
    name: String,
    zone: String,
    machine: String,
    image: String,
    spot_max: Option<u64>,
}

impl From<&Wanted> for New {
    fn from(wanted: &Wanted) -> New {
        New {
            tags: tags(&wanted.key),
            name: wanted.name.clone(),
            zone: wanted.zone.clone(),
            machine: wanted.machine.clone(),
            image: wanted.image.clone(),
            spot_max: wanted.spot_max,
        }
    }
}

impl New {
    /// None without a key.
    pub(super) fn wanted(self) -> Option<Wanted> {
        Some(Wanted {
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
pub(super) struct Row {
    id: String,
    name: String,
    tags: Tags,
    zone: String,
    machine: String,
    #[serde(with = "StateName")]
    state: State,
    fault: Option<Reason>,
    addresses: Vec<IpAddr>,
    taken_back: bool,
}

impl From<Machine> for Row {
    fn from(machine: Machine) -> Row {
        let Machine { id, name, key, zone, machine, state, fault, addresses, taken_back, .. } =
            machine;
        let tags = key.as_ref().map(tags).unwrap_or_default();
        Row { id, name, tags, zone, machine, state, fault, addresses, taken_back }
    }
}

impl From<Row> for Machine {
    fn from(row: Row) -> Machine {
        let Row { id, name, tags, zone, machine, state, fault, addresses, taken_back } = row;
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
            taken_back,
            token,
            disk_mib,
        }
    }
}
