//! The driver protocol: the `Driver` trait over a Unix socket. A driver that is heavy or may crash runs in its own
//! process, so that it cannot take the node down.

mod backup;
mod client;
mod foreign;
mod guest_access;
mod hardware;
mod host;
mod listener;
mod listing;
mod machine;
mod server;
mod storage;
mod transfer;

pub use client::RemoteDriver;
pub use listener::serve;

use std::{collections::BTreeSet, sync::Arc};

use domain::{
    Fence, codec,
    disk::{AttachedVolume, DesiredDisks, Layer},
    id::{Digest, VmId},
    image::Image,
    instance::{EndReason, MigrationEndpoint, ObservedState},
    label::Labels,
    name::Name,
    operation::CopyPolicy,
    vm::{DiskLimits, Nic, Os, PlacementRules, VmSpec},
};
use proto::driver as pb;
use tonic::Status;

use crate::{DriverError, ErrorKind, HaltReason, LaunchSpec, Observation, OutgoingMigration};

/// The version of the driver protocol. Node and driver must have the same one.
pub const PROTOCOL: u32 = 5;

/// The gRPC metadata key that carries the `ErrorKind` of a failure.
const ERROR_KIND_KEY: &str = "novacron-kind";

impl From<DriverError> for Status {
    fn from(error: DriverError) -> Status {
        let mut status = Status::unknown(error.message);
        let kind = tonic::metadata::MetadataValue::from_static(error.kind.as_str());
        status.metadata_mut().insert(ERROR_KIND_KEY, kind);
        status
    }
}

/// Converts a gRPC status. One without a kind is a transport error, so the call may have taken effect.
fn from_status(status: &Status) -> DriverError {
    if status.code() == tonic::Code::Unimplemented {
        let message = "the host's driver does not support this; if it is an older version, restart the node to replace it";
        return protocol_error(message);
    }
    let kind = status.metadata().get(ERROR_KIND_KEY).and_then(|kind| kind.to_str().ok());
    DriverError::new(parse_kind(kind.unwrap_or_default()), status.message())
}

fn parse_kind(name: &str) -> ErrorKind {
    let kind = ErrorKind::ALL.into_iter().find(|kind| kind.as_str() == name);
    kind.unwrap_or(ErrorKind::Ambiguous)
}

fn protocol_error(what: impl std::fmt::Display) -> DriverError {
    DriverError::new(ErrorKind::Protocol, what.to_string())
}

const fn observed_name(observed: ObservedState) -> &'static str {
    match observed {
        ObservedState::Absent => "absent",
        ObservedState::Ready => "ready",
        ObservedState::Running => "running",
        ObservedState::Paused => "paused",
        ObservedState::Stopped(EndReason::Shutdown) => "shutdown",
        ObservedState::Stopped(EndReason::Killed) => "killed",
        ObservedState::Stopped(EndReason::Crashed) => "crashed",
        ObservedState::Stopped(EndReason::Migrated) => "migrated",
        ObservedState::Stopped(EndReason::HandedOver) => "handed_over",
        ObservedState::Incoming => "incoming",
        ObservedState::Arrived => "arrived",
    }
}

fn parse_observed(name: &str) -> Option<ObservedState> {
    let all = [
        ObservedState::Absent,
        ObservedState::Ready,
        ObservedState::Running,
        ObservedState::Paused,
        ObservedState::Stopped(EndReason::Shutdown),
        ObservedState::Stopped(EndReason::Killed),
        ObservedState::Stopped(EndReason::Crashed),
        ObservedState::Stopped(EndReason::Migrated),
        ObservedState::Stopped(EndReason::HandedOver),
        ObservedState::Incoming,
        ObservedState::Arrived,
    ];
    all.into_iter().find(|observed| observed_name(*observed) == name)
}

fn parse_vm(text: &str) -> Result<VmId, DriverError> {
    text.parse().map_err(protocol_error)
}

fn write_earlier_layers(volume: &AttachedVolume) -> Option<(String, pb::Layers)> {
    let numbers: Vec<_> = volume.earlier_layers.iter().map(|layer| layer.as_u64()).collect();
    (!numbers.is_empty()).then(|| (volume.volume.to_string(), pb::Layers { numbers }))
}

fn read_disks(order: &pb::Order) -> Result<DesiredDisks, DriverError> {
    if order.disks.is_empty() {
        return Ok(DesiredDisks::default());
    }
    let mut disks: DesiredDisks = codec::decode(&order.disks).map_err(protocol_error)?;
    for id in &order.unclaimed_volumes {
        disks.unclaimed_volumes.push(id.parse().map_err(protocol_error)?);
    }
    for volume in &mut disks.volumes {
        let serial_id = order.serial_ids.get(&volume.volume.to_string());
        volume.serial_id = serial_id.map(|id| id.parse().map_err(protocol_error)).transpose()?;
        volume.may_be_open = order.open_volumes.contains(&volume.volume.to_string());
        if let Some(layers) = order.earlier_layers.get(&volume.volume.to_string()) {
            volume.earlier_layers = layers.numbers.iter().copied().map(Layer::from_u64).collect();
        }
    }
    Ok(disks)
}

/// Encodes a `LaunchSpec`, which the protocol calls `Order`. Clears the fields that no driver needs, so that they
/// can grow: a driver outlives the upgrade of its node, and rejects unknown fields.
fn write_launch(launch: &LaunchSpec) -> pb::Order {
    let spec = VmSpec {
        labels: Labels::new(),
        placement: PlacementRules::default(),
        rent: None,
        until_wall_ms: None,
        description: String::new(),
        nics: launch.spec.nics.iter().map(|nic| Nic::on(nic.network.clone())).collect(),
        publish: BTreeSet::new(),
        disk_limits: DiskLimits::default(),
        start_delay_s: 0,
        ..VmSpec::clone(&launch.spec)
    };
    let image = Image {
        disk_mib: 0,
        project: None,
        os: Os::Linux,
        retired: false,
        kept_until_ms: 0,
        ..Image::clone(&launch.image)
    };
    pb::Order {
        vm: launch.vm.to_string(),
        fence: launch.fence.as_u64(),
        project: launch.project.to_string(),
        name: launch.name.to_string(),
        spec: codec::encode(&spec).into(),
        generation: launch.generation,
        reboots: launch.reboots,
        pool: launch.pool.map(|pool| pool.to_string()).unwrap_or_default(),
        disks_made: launch.disks_created,
        disks: if launch.disks == DesiredDisks::default() {
            Vec::new().into()
        } else {
            codec::encode(&launch.disks).into()
        },
        unclaimed_volumes: launch.disks.unclaimed_volumes.iter().map(ToString::to_string).collect(),
        open_volumes: launch
            .disks
            .volumes
            .iter()
            .filter(|volume| volume.may_be_open)
            .map(|volume| volume.volume.to_string())
            .collect(),
        earlier_layers: launch.disks.volumes.iter().filter_map(write_earlier_layers).collect(),
        serial_ids: (launch.disks.volumes.iter())
            .filter_map(|it| Some((it.volume.to_string(), it.serial_id?.to_string())))
            .collect(),
        first_id: launch.first_id.map(|id| id.to_string()).unwrap_or_default(),
        lease: launch.lease_fence.as_u64(),
        macs: launch.macs.iter().map(ToString::to_string).collect(),
        seeded: launch.always_seed,
        isolated: launch.isolated,
        image: codec::encode(&image).into(),
        files: launch
            .image_paths
            .iter()
            .map(|(file, path)| (file.to_string(), path_text(path)))
            .collect(),
        machine: Some(machine::write_machine(launch)),
        rebuild_from: launch.rebuild_from.as_ref().map(hardware::write_image_file),
        hardware: hardware::write_hardware(&launch.hardware),
    }
}

fn write_outgoing(outgoing: &OutgoingMigration) -> pb::Departure {
    pb::Departure {
        vm: outgoing.vm.to_string(),
        fence: outgoing.fence.as_u64(),
        address: outgoing.target.address.clone(),
        definition: outgoing.target.definition.clone(),
        bandwidth_mib_s: outgoing.policy.bandwidth_mib_s,
        downtime_ms: outgoing.policy.downtime_ms,
        auto_converge: outgoing.policy.auto_converge,
        rounds_max: outgoing.policy.rounds_max,
        connections: outgoing.policy.connections.into(),
        stalled_downtime_ms: outgoing.policy.stalled_downtime_ms,
        at_rest: outgoing.offline,
        pooled: outgoing.pooled,
    }
}

fn read_outgoing(outgoing: pb::Departure) -> Result<OutgoingMigration, DriverError> {
    Ok(OutgoingMigration {
        vm: parse_vm(&outgoing.vm)?,
        fence: Fence::from_u64(outgoing.fence),
        target: MigrationEndpoint { address: outgoing.address, definition: outgoing.definition },
        policy: CopyPolicy {
            bandwidth_mib_s: outgoing.bandwidth_mib_s,
            downtime_ms: outgoing.downtime_ms,
            auto_converge: outgoing.auto_converge,
            connections: u8::try_from(outgoing.connections).unwrap_or(u8::MAX),
            rounds_max: outgoing.rounds_max,
            stalled_downtime_ms: outgoing.stalled_downtime_ms,
        },
        offline: outgoing.at_rest,
        pooled: outgoing.pooled,
        keys: Vec::new(),
    })
}

fn path_text(path: &std::path::Path) -> String {
    path.to_string_lossy().into_owned()
}

fn read_launch(order: &pb::Order) -> Result<LaunchSpec, DriverError> {
    let name = |text: &str| Name::new(text).map_err(protocol_error);
    let file = |(sha256, path): (&String, &String)| {
        let digest =
            Digest::from_hex(sha256).ok_or_else(|| protocol_error(format!("file {sha256:?}")))?;
        Ok((digest, path.into()))
    };
    Ok(LaunchSpec {
        nic_script: String::new(),
        vm: parse_vm(&order.vm)?,
        fence: Fence::from_u64(order.fence),
        lease_fence: Fence::from_u64(order.lease),
        project: name(&order.project)?,
        isolated: order.isolated,
        name: name(&order.name)?,
        spec: Arc::new(codec::decode(&order.spec).map_err(protocol_error)?),
        generation: order.generation,
        reboots: order.reboots,
        pool: match order.pool.as_str() {
            "" => None,
            pool => Some(pool.parse().map_err(protocol_error)?),
        },
        rental: None,
        disks_created: order.disks_made,
        disks: read_disks(order)?,
        macs: order
            .macs
            .iter()
            .map(|mac| mac.parse().map_err(protocol_error))
            .collect::<Result<_, _>>()?,
        connections: machine::read_connections(order)?,
        always_seed: order.seeded,
        first_id: (!order.first_id.is_empty()).then(|| parse_vm(&order.first_id)).transpose()?,
        image: std::sync::Arc::new(codec::decode(&order.image).map_err(protocol_error)?),
        image_paths: order.files.iter().map(file).collect::<Result<_, DriverError>>()?,
        rebuild_from: order.rebuild_from.as_ref().map(hardware::read_image_file),
        hardware: order.hardware.clone().map(hardware::read_hardware).unwrap_or_default(),
    })
}

fn write_observation(observation: &Observation) -> pb::Observation {
    pb::Observation {
        vm: observation.vm.to_string(),
        fence: observation.fence.as_u64(),
        body: observed_name(observation.observed).to_owned(),
        generation: observation.generation,
        reboots: observation.reboots,
        starts: observation.starts,
        changes: observation.applied_changes,
        frozen: observation.frozen_layer.as_u64(),
        halted: observation.halt_reason.map(HaltReason::as_str).unwrap_or_default().to_owned(),
    }
}

fn read_observation(observation: &pb::Observation) -> Result<Observation, DriverError> {
    let observed = parse_observed(&observation.body)
        .ok_or_else(|| protocol_error(format!("body {:?}", observation.body)))?;
    Ok(Observation {
        vm: parse_vm(&observation.vm)?,
        fence: Fence::from_u64(observation.fence),
        observed,
        generation: observation.generation,
        reboots: observation.reboots,
        starts: observation.starts,
        applied_changes: observation.changes,
        frozen_layer: Layer::from_u64(observation.frozen),
        // An unknown reason from a newer driver is dropped; the guest is still reported as paused.
        halt_reason: HaltReason::ALL.into_iter().find(|halt| halt.as_str() == observation.halted),
    })
}

#[cfg(test)]
mod tests {
    use domain::{Revision, label::LabelKey};
    use newtype_uuid::{GenericUuid, TypedUuid};

    use super::*;

    /// An older driver must still accept VMs with newer labels and images.
    #[test]
    fn encoded_launch_spec_omits_fields_that_older_drivers_reject() {
        let name = Name::new("web").unwrap();
        let mut spec = VmSpec::new(name.clone(), 1, 64);
        let order = |spec: &VmSpec, disk_mib| LaunchSpec {
            vm: TypedUuid::from_untyped_uuid(uuid::Uuid::nil()),
            fence: Revision::new(1, 2),
            lease_fence: Revision::new(1, 2),
            project: name.clone(),
            isolated: false,
            name: name.clone(),
            spec: Arc::new(spec.clone()),
            generation: 1,
            reboots: 0,
            image: Arc::new(Image {
                id: TypedUuid::from_untyped_uuid(uuid::Uuid::nil()),
                name: name.clone(),
                project: None,
                files: Vec::new(),
                disk_mib,
                origin: String::new(),
                holders: Default::default(),
                revision: Revision::ZERO,
                os: Default::default(),
                retired: false,
                kept_until_ms: 0,
            }),
            pool: None,
            rental: None,
            disks_created: false,
            disks: DesiredDisks::default(),
            macs: Vec::new(),
            connections: Default::default(),
            always_seed: false,
            first_id: None,
            image_paths: Default::default(),
            rebuild_from: None,
            nic_script: String::new(),
            hardware: Default::default(),
        };
        // Older drivers skip unknown protobuf fields.
        let write = |order: &LaunchSpec| pb::Order { machine: None, ..write_launch(order) };
        let plain = write(&order(&spec, 0));
        let key = LabelKey::new("app.kubernetes.io/name").unwrap();
        spec.labels.insert(key.clone(), "web".to_owned());
        spec.placement.near.insert(key, "web".to_owned());
        spec.placement.countries.insert("DE".to_owned());
        spec.placement.attested.insert(name.clone());
        spec.placement.latency_ms.insert(name.clone(), 30);
        spec.until_wall_ms = Some(1);
        spec.disk_limits.iops = 100;
        assert_eq!(write(&order(&spec, 48)), plain);
    }
}
