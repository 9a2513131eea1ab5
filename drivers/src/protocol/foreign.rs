//! Protobuf conversions for adoptable domains.

use domain::{codec, vm::Desired};
use proto::driver as pb;

use super::{parse_vm, protocol_error};
use crate::{Adoptable, DriverError};

const STATES: [(&str, Desired); 3] =
    [("running", Desired::Running), ("paused", Desired::Paused), ("stopped", Desired::Stopped)];

pub(super) fn write_adoptable(adoptable: Adoptable) -> pb::Adoptable {
    let state = STATES.iter().find(|(_, desired)| *desired == adoptable.desired);
    pb::Adoptable {
        vm: adoptable.vm.to_string(),
        name: adoptable.name,
        state: state.map_or("stopped", |(name, _)| *name).to_owned(),
        spec: codec::encode(&adoptable.spec).into(),
        macs: adoptable.macs.iter().map(ToString::to_string).collect(),
        disks: adoptable.disk_paths,
        lost: adoptable.lost_settings,
        obstacles: adoptable.obstacles,
    }
}

pub(super) fn read_adoptable(adoptable: pb::Adoptable) -> Result<Adoptable, DriverError> {
    let state = STATES.iter().find(|(name, _)| *name == adoptable.state);
    Ok(Adoptable {
        vm: parse_vm(&adoptable.vm)?,
        name: adoptable.name,
        desired: state.ok_or_else(|| protocol_error("an unknown state"))?.1,
        spec: codec::decode(&adoptable.spec).map_err(protocol_error)?,
        macs: adoptable
            .macs
            .iter()
            .map(|mac| mac.parse().map_err(protocol_error))
            .collect::<Result<_, _>>()?,
        disk_paths: adoptable.disks,
        lost_settings: adoptable.lost,
        obstacles: adoptable.obstacles,
    })
}
