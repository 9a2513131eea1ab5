//! A server of nova as a machine.

use std::{collections::BTreeMap, net::IpAddr};

use drivers::{DriverError, ErrorKind};
use serde::Deserialize;

use crate::{AdoptionInfo, Cause, Key, Machine, Reason, State};

/// A server, as nova returns it.
#[derive(Deserialize)]
pub(super) struct Server {
    pub(super) id: String,
    status: String,
    /// These fields are missing while the server's cell database is unreachable. The status is then `UNKNOWN`.
    #[serde(default)]
    name: String,
    #[serde(default)]
    metadata: BTreeMap<String, String>,
    #[serde(default)]
    addresses: BTreeMap<String, Vec<Address>>,
    flavor: Option<Flavor>,
    /// An object, or an empty string if it boots from a volume.
    #[serde(default)]
    image: serde_json::Value,
    #[serde(rename = "OS-EXT-AZ:availability_zone")]
    zone: Option<String>,
    #[serde(rename = "OS-EXT-STS:task_state")]
    task: Option<String>,
    #[serde(default, rename = "OS-EXT-STS:power_state")]
    power: u8,
    fault: Option<Fault>,
    /// Whether nova refuses to change it.
    #[serde(default)]
    locked: bool,
    #[serde(default, rename = "os-extended-volumes:volumes_attached")]
    volumes: Vec<Volume>,
}

#[derive(Deserialize)]
struct Volume {
    id: String,
    #[serde(default)]
    delete_on_termination: bool,
}

#[derive(Deserialize)]
struct Address {
    addr: IpAddr,
    #[serde(default, rename = "OS-EXT-IPS:type")]
    kind: String,
}

#[derive(Deserialize)]
struct Flavor {
    original_name: String,
    /// GiB.
    #[serde(default)]
    disk: u32,
}

#[derive(Deserialize)]
struct Fault {
    message: String,
}

impl Fault {
    /// Classifies by message, since nova has no code for lack of capacity.
    fn reason(self) -> Reason {
        let text = self.message.to_ascii_lowercase();
        let cause = if text.contains("quota") {
            Cause::Quota
        } else if text.contains("no valid host") || text.contains("insufficient compute resources")
        {
            Cause::Capacity
        } else {
            Cause::Other
        };
        Reason::new(cause, self.message)
    }
}

/// nova's power states.
const POWER_STATE_RUNNING: u8 = 1;
const POWER_STATE_SHUTDOWN: u8 = 4;

impl Server {
    /// The server as a machine.
    pub(super) fn machine(self) -> Result<Machine, DriverError> {
        if self.status == "UNKNOWN" {
            let message =
                "nova cannot reach the database of some of its servers; ask the cloud's operator";
            return Err(DriverError::new(ErrorKind::Transient, message));
        }
        let state = self.state();
        let key = Key::from_tags(|name| self.metadata.get(name).map(String::as_str));
        // Report no type for an unconfirmed resize, so that the caller repeats the resize, which confirms it.
        let flavor = self.flavor.filter(|_| self.status != "VERIFY_RESIZE");
        let on_flavors_disk = flavor.as_ref().filter(|_| self.image.is_object());
        let disk_mib = on_flavors_disk.map_or(0, |flavor| flavor.disk.saturating_mul(1024));
        let mut addresses: Vec<_> = self.addresses.into_values().flatten().collect();
        addresses.sort_by_key(|address| address.kind != "floating");
        let machine = Machine {
            id: self.id,
            name: self.name,
            key,
            zone: self.zone.unwrap_or_default(),
            machine_type: flavor.map(|flavor| flavor.original_name).unwrap_or_default(),
            state,
            fault: self.fault.filter(|_| state == State::Broken).map(Fault::reason),
            addresses: addresses.into_iter().map(|address| address.addr).collect(),
            preempted: false,
            client_token: None,
            disk_mib,
        };
        Ok(machine.without_copied_key())
    }

    /// Returns the ids of the volumes that nova deletes with the server.
    pub(super) fn own_volumes(self) -> impl Iterator<Item = String> {
        self.volumes.into_iter().filter(|it| it.delete_on_termination).map(|it| it.id)
    }

    /// Returns the action that makes it run, if that is not `os-start`.
    pub(super) fn wake_action(&self) -> Option<&'static str> {
        match self.status.as_str() {
            "SHELVED" | "SHELVED_OFFLOADED" => Some("unshelve"),
            "PAUSED" => Some("unpause"),
            "SUSPENDED" => Some("resume"),
            _ => None,
        }
    }

    /// Extracts the properties that matter for adoption.
    pub(super) fn adoption_info(&self) -> AdoptionInfo {
        let kept = self.volumes.iter().filter(|volume| !volume.delete_on_termination);
        let kept = kept.map(|it| format!("volume {}: it stays after the VM is deleted", it.id));
        let locked = || "it is locked; unlock it: openstack server unlock".to_owned();
        let obstacles = self.locked.then(locked).into_iter().collect();
        AdoptionInfo { lost_features: kept.collect(), obstacles, ..AdoptionInfo::default() }
    }

    fn state(&self) -> State {
        match (self.status.as_str(), self.task.as_deref()) {
            ("DELETED" | "SOFT_DELETED", _) => State::Ended,
            // Guests keep running during a live migration or a snapshot.
            ("MIGRATING", _) => State::Running,
            (_, Some(task)) if !task.starts_with("image_") => State::Changing,
            // After a failed migration, for example, the guest still runs.
            ("ERROR", _) if self.power == POWER_STATE_RUNNING => State::Running,
            ("ERROR", _) => State::Broken,
            ("VERIFY_RESIZE", _) if self.power == POWER_STATE_SHUTDOWN => State::Stopped,
            ("ACTIVE" | "RESCUE" | "VERIFY_RESIZE", _) => State::Running,
            ("SHUTOFF" | "PAUSED" | "SUSPENDED" | "SHELVED" | "SHELVED_OFFLOADED", _) => {
                State::Stopped
            }
            _ => State::Changing,
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn machine(changes: &Value) -> Result<Machine, DriverError> {
        let mut server = json!({
            "id": "1", "name": "web", "status": "ACTIVE",
            "metadata": {
                "novacron-cluster": "0197f6a0-0000-7000-8000-000000000001",
                "novacron-vm": "0197f6a0-0000-7000-8000-000000000002",
                "novacron-fence": "7", "example.org:tier": "front",
            },
            "flavor": { "original_name": "small" },
            "addresses": {
                "a": [
                    { "addr": "10.0.0.1", "OS-EXT-IPS:type": "fixed" },
                    { "addr": "192.0.2.1", "OS-EXT-IPS:type": "floating" },
                ],
                "b": [{ "addr": "fd00::1", "OS-EXT-IPS:type": "fixed" }],
            },
            "OS-EXT-AZ:availability_zone": "nova",
            "OS-EXT-STS:task_state": null,
            "OS-EXT-STS:power_state": 1,
        });
        let changes = changes.as_object().unwrap().clone();
        server.as_object_mut().unwrap().extend(changes);
        serde_json::from_value::<Server>(server).unwrap().machine()
    }

    #[test]
    fn server_converts_to_a_machine() {
        let id = |last| format!("0197f6a0-0000-7000-8000-00000000000{last}");
        let tags =
            BTreeMap::from([(Key::CLUSTER, id(1)), (Key::VM, id(2)), (Key::FENCE, "7".into())]);
        let key = Key::from_tags(|name| tags.get(name).map(String::as_str)).unwrap();
        assert_eq!(machine(&json!({})).unwrap().key, None, "a copy has another name");
        let machine = machine(&json!({ "name": format!("web{}", key.suffix()) })).unwrap();
        assert_eq!(machine.key, Some(key));
        let addresses: Vec<_> = machine.addresses.iter().map(ToString::to_string).collect();
        assert_eq!(addresses, ["192.0.2.1", "10.0.0.1", "fd00::1"]);
        assert_eq!((machine.machine_type.as_str(), machine.zone.as_str()), ("small", "nova"));
    }

    #[test]
    fn its_state_follows_from_status_task_and_power() {
        for (status, task, power, expected) in [
            ("BUILD", Some("spawning"), 0, State::Changing),
            ("ACTIVE", None, 1, State::Running),
            ("ACTIVE", Some("image_uploading"), 1, State::Running),
            ("ACTIVE", Some("powering-off"), 1, State::Changing),
            ("ACTIVE", Some("deleting"), 1, State::Changing),
            ("SHUTOFF", None, 4, State::Stopped),
            ("VERIFY_RESIZE", None, 4, State::Stopped),
            ("VERIFY_RESIZE", None, 1, State::Running),
            ("ERROR", None, 0, State::Broken),
            ("ERROR", None, 1, State::Running),
            ("ERROR", Some("deleting"), 0, State::Changing),
            ("DELETED", None, 0, State::Ended),
        ] {
            let fields = json!({
                "status": status, "OS-EXT-STS:task_state": task, "OS-EXT-STS:power_state": power,
                "fault": { "message": "No valid host was found." },
            });
            let machine = machine(&fields).unwrap();
            assert_eq!(machine.state, expected, "{status} {task:?}");
            assert_eq!(machine.fault.is_some(), expected == State::Broken, "{status}");
            assert_eq!(machine.machine_type.is_empty(), status == "VERIFY_RESIZE", "{status}");
        }
    }

    #[test]
    fn server_with_unknown_status_fails_the_listing() {
        let one: Server =
            serde_json::from_value(json!({ "id": "1", "status": "UNKNOWN" })).unwrap();
        assert_eq!(one.machine().unwrap_err().kind, ErrorKind::Transient);
    }
}
