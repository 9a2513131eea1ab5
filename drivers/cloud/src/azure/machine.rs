//! Azure's machines and other tagged resources, as the API returns them.

use std::{collections::BTreeMap, net::IpAddr};

use serde::Deserialize;

use super::{delete::is_machine, response::cause};
use crate::{Cause, Key, Machine, Reason, State, adoption::is_adopted};

/// The tag with the zone, for resources that have none.
pub(super) const ZONE_TAG: &str = "novacron-zone";

/// Anything in a resource group.
#[derive(Deserialize)]
pub(super) struct Resource<P> {
    id: String,
    #[serde(default)]
    pub(super) name: String,
    #[serde(default)]
    pub(super) location: String,
    pub(super) tags: Option<BTreeMap<String, String>>,
    /// Changes with each update. Only machines have it.
    pub(super) etag: Option<String>,
    zones: Option<Vec<String>>,
    /// The owner: a machine's scale set, or a disk's machine.
    #[serde(rename = "managedBy")]
    pub(super) managed_by: Option<String>,
    pub(super) properties: P,
}

/// The properties of a machine that the driver reads.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Vm {
    hardware_profile: Hardware,
    /// `Spot` for spot machines.
    priority: String,
    provisioning_state: String,
    instance_view: InstanceView,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Hardware {
    vm_size: String,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub(super) struct InstanceView {
    statuses: Vec<Status>,
}

/// `PowerState/running`, or `ProvisioningState/failed/AllocationFailed` with a message.
#[derive(Clone, Default, Deserialize)]
#[serde(default)]
struct Status {
    code: String,
    message: String,
}

impl<P> Resource<P> {
    /// Returns the id in lower case, since Azure's capitalization varies.
    pub(super) fn id(&self) -> String {
        self.id.to_lowercase()
    }

    /// Returns the key in its tags, unless the resource is a user's copy.
    pub(super) fn key(&self) -> Option<Key> {
        let (id, key) = (self.id(), Key::from_tags(|name| self.tag(name))?);
        if is_adopted(key.vm) {
            // Only the machine itself was tagged. Its NICs and disks predate the adoption, and are never deleted as
            // leftovers.
            return is_machine(&id).then_some(key);
        }
        // Azure chooses the names of NICs and addresses.
        let is_named_by_azure = id.contains("/microsoft.network/");
        key.unless_copied(|key| is_named_by_azure || self.name.ends_with(&key.suffix()))
    }

    fn tag(&self, name: &str) -> Option<&str> {
        self.tags.as_ref()?.get(name).map(String::as_str)
    }

    fn zone(&self) -> String {
        let zone = self.zones.as_ref().and_then(|zones| zones.first());
        let own = || zone.map(|zone| format!("{}-{zone}", self.location));
        let zone = self.tag(ZONE_TAG).map(str::to_owned).or_else(own);
        zone.unwrap_or_else(|| self.location.clone())
    }

    /// Presents the resource as the leftover of a machine. It counts as a broken machine, so that it is listed and
    /// deleted like one.
    pub(super) fn to_leftover(&self) -> Machine {
        Machine {
            id: self.id(),
            name: self.name.clone(),
            key: self.key(),
            zone: self.zone(),
            machine_type: String::new(),
            state: State::Broken,
            fault: Some(Reason::new(Cause::Other, "leftover resource of a deleted machine")),
            addresses: Vec::new(),
            preempted: false,
            client_token: None,
            disk_mib: 0,
        }
    }
}

impl Resource<Vm> {
    /// Attaches the instance view, which comes from a separate list.
    pub(super) fn with_instance_view(mut self, view: Option<&InstanceView>) -> Resource<Vm> {
        self.properties.instance_view = view.cloned().unwrap_or_default();
        self
    }

    pub(super) fn into_view(self) -> (String, InstanceView) {
        (self.id(), self.properties.instance_view)
    }

    /// Whether this is our machine, its last change failed, and its power state is missing, so that it may be running.
    /// The list of states omits a machine in rare cases.
    pub(super) fn lacks_power_state(&self) -> bool {
        let vm = &self.properties;
        let has_failed = matches!(vm.provisioning_state.as_str(), "Failed" | "Canceled");
        has_failed && vm.status_with_prefix("PowerState/").is_none() && self.key().is_some()
    }

    /// Whether it is powered off, and still allocated. A spot machine does not count: deallocated, it would look preempted.
    pub(super) fn is_billed_while_off(&self) -> bool {
        let vm = &self.properties;
        let power = vm.status_with_prefix("PowerState/").map(|(power, _)| power);
        vm.state() == State::Stopped && power == Some("stopped") && vm.priority != "Spot"
    }

    pub(super) fn machine(self, addresses: Vec<IpAddr>) -> Machine {
        let state = self.properties.state();
        // A machine that found no capacity may be deallocated.
        let fault = self.properties.fault().filter(|fault| {
            state == State::Broken || (state == State::Stopped && fault.cause != Cause::Other)
        });
        Machine {
            machine_type: self.properties.hardware_profile.vm_size.clone(),
            state,
            fault,
            addresses,
            preempted: self.properties.is_preempted(),
            client_token: None,
            disk_mib: 0,
            ..self.to_leftover()
        }
    }
}

impl Vm {
    fn status_with_prefix(&self, prefix: &str) -> Option<(&str, &Status)> {
        let mut statuses = self.instance_view.statuses.iter();
        statuses.find_map(|it| Some((it.code.strip_prefix(prefix)?, it)))
    }

    fn state(&self) -> State {
        let power = self.status_with_prefix("PowerState/").map_or("", |(power, _)| power);
        match (self.provisioning_state.as_str(), power) {
            ("Deleting", _) => State::Changing,
            // It runs before its guest reports to Azure, and even if the guest never does.
            (_, "running") => State::Running,
            ("Succeeded" | "Failed" | "Canceled", "stopped" | "deallocated") => State::Stopped,
            ("Failed" | "Canceled", _) => State::Broken,
            _ => State::Changing,
        }
    }

    /// Whether it was preempted. The driver never stops a spot machine, so only Azure deallocates one.
    fn is_preempted(&self) -> bool {
        let power = self.status_with_prefix("PowerState/").map(|(power, _)| power);
        self.priority == "Spot" && self.state() == State::Stopped && power == Some("deallocated")
    }

    fn fault(&self) -> Option<Reason> {
        let (code, status) = self.status_with_prefix("ProvisioningState/failed/")?;
        Some(Reason::new(cause(code, &status.message), format!("{code}: {}", status.message)))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn machine(provisioning: &str, power: &str, failure: &str) -> Machine {
        with_priority("Regular", provisioning, power, failure)
    }

    fn with_priority(priority: &str, provisioning: &str, power: &str, failure: &str) -> Machine {
        let statuses = json!([
            { "code": format!("ProvisioningState/{}{failure}", provisioning.to_lowercase()), "message": "So it is." },
            { "code": power },
        ]);
        let vm: Resource<Vm> = serde_json::from_value(json!({
            "id": "/Subscriptions/S", "name": "web", "location": "westeurope", "zones": ["2"],
            "properties": {
                "priority": priority,
                "provisioningState": provisioning, "instanceView": { "statuses": statuses },
                "hardwareProfile": { "vmSize": "Standard_D2as_v5" },
            },
        }))
        .unwrap();
        vm.machine(Vec::new())
    }

    #[test]
    fn only_an_ordinary_machine_that_is_still_allocated_is_billed_while_off() {
        for (priority, power, is_billed) in [
            ("Regular", "stopped", true),
            ("Regular", "deallocated", false),
            ("Regular", "running", false),
            ("Regular", "starting", false),
            ("Spot", "stopped", false),
        ] {
            let view = json!({"statuses": [{"code": format!("PowerState/{power}")}]});
            let properties = json!({"priority": priority, "provisioningState": "Succeeded", "instanceView": view});
            let found =
                json!({"id": "/m", "name": "m", "location": "eu", "properties": properties});

            let found: Resource<Vm> = serde_json::from_value(found).unwrap();
            assert_eq!(found.is_billed_while_off(), is_billed, "{priority} {power}");
        }
    }

    #[test]
    fn state_follows_from_provisioning_and_power_state() {
        for (provisioning, power, state) in [
            ("Creating", "PowerState/creating", State::Changing),
            ("Creating", "PowerState/running", State::Running),
            ("Succeeded", "PowerState/running", State::Running),
            ("Updating", "PowerState/starting", State::Changing),
            ("Updating", "PowerState/deallocated", State::Changing),
            ("Succeeded", "PowerState/deallocated", State::Stopped),
            ("Succeeded", "PowerState/stopped", State::Stopped),
            // Azure sometimes reports no power state.
            ("Succeeded", "", State::Changing),
            // The start failed, and may be retried.
            ("Failed", "PowerState/deallocated", State::Stopped),
            // The guest has not reported to Azure.
            ("Failed", "PowerState/running", State::Running),
            ("Failed", "PowerState/creating", State::Broken),
            ("Deleting", "PowerState/running", State::Changing),
        ] {
            let found = machine(provisioning, power, "");
            assert_eq!(found.state, state, "{provisioning} {power}");
        }
        for (priority, power, preempted) in [
            ("Spot", "PowerState/deallocated", true),
            ("Spot", "PowerState/stopped", false),
            ("Spot", "PowerState/running", false),
            ("Regular", "PowerState/deallocated", false),
        ] {
            let found = with_priority(priority, "Succeeded", power, "");
            assert_eq!(found.preempted, preempted, "{priority} {power}");
        }
        let stopped = machine("Failed", "PowerState/deallocated", "/AllocationFailed");
        assert_eq!(
            (stopped.state, stopped.fault.unwrap().cause),
            (State::Stopped, Cause::Capacity)
        );
        let failed = machine("Failed", "", "/AllocationFailed");
        assert_eq!(failed.fault, Some(Reason::new(Cause::Capacity, "AllocationFailed: So it is.")));
        assert_eq!(
            (failed.id.as_str(), failed.zone.as_str()),
            ("/subscriptions/s", "westeurope-2")
        );
    }
}
