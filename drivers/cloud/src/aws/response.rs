//! The parts of EC2's responses that the driver reads. Other elements are ignored.

use domain::region::Offer;
use serde::Deserialize;

use super::query::is_burstable;
use crate::{AdoptionInfo, Cause, Key, Machine, Reason, State};

/// A list in EC2's XML.
#[derive(Default, Deserialize)]
pub(super) struct List<T> {
    #[serde(default = "Vec::new")]
    pub item: Vec<T>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Identity {
    pub get_caller_identity_result: Caller,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Caller {
    pub account: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Zones {
    pub availability_zone_info: List<Zone>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Zone {
    pub zone_name: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Types {
    pub instance_type_set: List<Type>,
    pub next_token: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Type {
    pub instance_type: String,
    pub supported_boot_modes: Option<List<String>>,
    processor_info: Processor,
    v_cpu_info: Cpus,
    memory_info: Memory,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Processor {
    supported_architectures: List<String>,
}

#[derive(Deserialize)]
struct Cpus {
    #[serde(rename = "defaultVCpus")]
    default: u32,
}

#[derive(Deserialize)]
struct Memory {
    #[serde(rename = "sizeInMiB")]
    mib: u32,
}

impl Type {
    pub fn offer(self, price_micros_per_hour: u64, spot_price_micros_per_hour: u64) -> Offer {
        Offer {
            price_micros_per_hour,
            vcpus: self.v_cpu_info.default,
            memory_mib: self.memory_info.mib,
            shared_cpu: is_burstable(&self.instance_type),
            arm: self.processor_info.supported_architectures.item.iter().any(|of| of == "arm64"),
            machine_type: self.instance_type,
            spot_price_micros_per_hour,
            disk_mib: 0,
        }
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct SpotPrices {
    pub spot_price_history_set: List<SpotPrice>,
    pub next_token: Option<String>,
}

/// The spot price of a type in one zone.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct SpotPrice {
    pub instance_type: String,
    /// US dollars an hour.
    pub spot_price: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Images {
    pub images_set: List<Image>,
    pub next_token: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Image {
    #[serde(default)]
    pub image_id: String,
    /// Always UTC in one format, so string order is time order.
    #[serde(default)]
    pub creation_date: String,
    /// `uefi`, `uefi-preferred`, `legacy-bios`, or empty.
    #[serde(default)]
    pub boot_mode: String,
    #[serde(default)]
    root_device_name: String,
    block_device_mapping: List<Disk>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Disk {
    pub device_name: String,
    /// None for instance store, which has no separate cost.
    ebs: Option<Volume>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Volume {
    /// GiB.
    #[serde(default)]
    volume_size: u32,
}

impl Image {
    /// Returns the disks that become EBS volumes.
    pub fn disks(&self) -> impl Iterator<Item = &Disk> {
        self.block_device_mapping.item.iter().filter(|disk| disk.ebs.is_some())
    }

    /// Whether it is the root disk. Some images call their only disk `/dev/sda`, and their root device `/dev/sda1`.
    pub fn is_root(&self, disk: &Disk) -> bool {
        disk.device_name == self.root_device_name || self.disks().count() == 1
    }
}

impl Disk {
    pub fn ebs_gib(&self) -> u32 {
        self.ebs.as_ref().map_or(0, |volume| volume.volume_size)
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Reservations {
    pub reservation_set: List<Reservation>,
    pub next_token: Option<String>,
}

/// Machines that were rented with one request.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Reservation {
    pub instances_set: List<Instance>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Instance {
    instance_id: String,
    instance_type: String,
    instance_state: Named,
    placement: Placement,
    state_reason: Option<StateReason>,
    #[serde(default = "List::default")]
    tag_set: List<Tag>,
    ip_address: Option<String>,
    ipv6_address: Option<String>,
    private_ip_address: Option<String>,
    #[serde(default = "List::default")]
    block_device_mapping: List<AttachedDevice>,
    #[serde(default)]
    instance_lifecycle: String,
    #[serde(default)]
    client_token: String,
}

/// A volume of a machine.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct AttachedDevice {
    device_name: String,
    ebs: Option<AttachedEbs>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct AttachedEbs {
    volume_id: String,
    delete_on_termination: bool,
}

impl Instance {
    /// Extracts the properties that matter for adoption.
    pub fn adoption_info(&self) -> AdoptionInfo {
        let volumes = self.block_device_mapping.item.iter();
        let volumes = volumes.filter_map(|at| Some((&at.device_name, at.ebs.as_ref()?)));
        let kept = volumes.filter(|(_, volume)| !volume.delete_on_termination);
        let mut lost_features: Vec<String> = kept
            .map(|(device, volume)| {
                let id = &volume.volume_id;
                format!("volume {id} ({device}): it stays, and costs money after the VM is deleted")
            })
            .collect();
        if self.instance_lifecycle == "spot" {
            lost_features.push(
                "spot price: the on-demand price is counted, and AWS may preempt the machine"
                    .into(),
            );
        }
        let group = self.tag_set.item.iter().find(|tag| tag.key == "aws:autoscaling:groupName");
        let obstacles = group.map(|group| {
            let name = &group.value;
            format!("Auto Scaling group {name} would replace it; detach it from the group first")
        });
        AdoptionInfo {
            lost_features,
            obstacles: obstacles.into_iter().collect(),
            ..AdoptionInfo::default()
        }
    }
}

#[derive(Deserialize)]
struct Named {
    name: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Placement {
    availability_zone: String,
}

#[derive(Deserialize)]
struct StateReason {
    #[serde(default)]
    code: String,
    #[serde(default)]
    message: String,
}

/// The state reason of a preempted spot machine.
const PREEMPTED: &str = "Server.SpotInstanceTermination";

impl StateReason {
    /// Why a machine in this state does not run. None if its guest shut it down.
    fn reason(self, state: State) -> Option<Reason> {
        let cause = match (state, self.code.as_str()) {
            (State::Running | State::Changing | State::Broken, _)
            | (_, "" | "Client.InstanceInitiatedShutdown") => return None,
            (_, "Client.UserInitiatedShutdown") => Cause::User,
            (_, "Server.InsufficientInstanceCapacity" | PREEMPTED) => Cause::Capacity,
            (State::Stopped, code) if !code.starts_with("Server.") => return None,
            (State::Stopped | State::Ended, _) => Cause::Other,
        };
        let message = if self.message.is_empty() { self.code } else { self.message };
        Some(Reason::new(cause, message))
    }
}

#[derive(Default, Deserialize)]
struct Tag {
    key: String,
    #[serde(default)]
    value: String,
}

impl From<Instance> for Machine {
    fn from(instance: Instance) -> Machine {
        let tag = |key: &str| {
            let tag = instance.tag_set.item.iter().find(|tag| tag.key == key)?;
            Some(tag.value.as_str())
        };
        let state = match instance.instance_state.name.as_str() {
            "running" => State::Running,
            "stopped" => State::Stopped,
            "terminated" => State::Ended,
            _ => State::Changing,
        };
        let was_preempted =
            instance.state_reason.as_ref().is_some_and(|reason| reason.code == PREEMPTED);
        let preempted = was_preempted && state == State::Ended;
        let addresses = [instance.ip_address, instance.ipv6_address, instance.private_ip_address];
        // "Launch more like this" copies the tags.
        let token = &instance.client_token;
        let key = Key::from_tags(tag)
            .and_then(|key| key.unless_copied(|key| token.is_empty() || *token == key.to_string()));
        Machine {
            name: tag("Name").unwrap_or_default().to_owned(),
            key,
            zone: instance.placement.availability_zone,
            state,
            fault: instance.state_reason.and_then(|reason| reason.reason(state)),
            addresses: addresses.into_iter().flatten().filter_map(|at| at.parse().ok()).collect(),
            id: instance.instance_id,
            machine_type: instance.instance_type,
            preempted,
            client_token: Some(instance.client_token).filter(|token| !token.is_empty()),
            disk_mib: 0,
        }
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Credits {
    pub unsuccessful_instance_credit_specification_set: Option<List<FailedItem>>,
}

#[derive(Deserialize)]
pub(super) struct FailedItem {
    pub error: ApiError,
}

#[derive(Deserialize)]
pub(super) struct Console {
    pub output: Option<String>,
}

/// An error response. EC2 wraps its single error in a list; STS does not.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub(super) struct ErrorResponse {
    errors: Option<Errors>,
    error: ApiError,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Errors {
    error: ApiError,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct ApiError {
    #[serde(alias = "Code")]
    pub code: String,
    #[serde(alias = "Message")]
    pub message: String,
}

impl ErrorResponse {
    pub fn into_error(self) -> ApiError {
        self.errors.map_or(self.error, |errors| errors.error)
    }
}
