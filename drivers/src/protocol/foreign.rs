//! Protobuf conversions for adoptable domains.

use domain::{codec, vm::Desired};
use proto::driver as pb;

use super::{protocol, vm};
use crate::{Adoptable, DriverError};

const STATES: [(&str, Desired); 3] =
    [("running", Desired::Running), ("paused", Desired::Paused), ("stopped", Desired::Stopped)];

pub(super) fn write_adoptable(found: Adoptable) -> pb::Adoptable {
    let state = STATES.iter().find(|(_, desired)| *desired == found.desired);
    pb::Adoptable {
        vm: found.vm.to_string(),
        name: found.name,
        state: state.map_or("stopped", |(name, _)| *name).to_owned(),
        spec: codec::encode(&found.spec).into(),
        macs: found.macs.iter().map(ToString::to_string).collect(),
        disks: found.disks,
        lost: found.lost,
        obstacles: found.obstacles,
    }
}

pub(super) fn read_adoptable(found: pb::Adoptable) -> Result<Adoptable, DriverError> {
    let state = STATES.iter().find(|(name, _)| *name == found.state);
    Ok(Adoptable {
        vm: vm(&found.vm)?,
        name: found.name,
        desired: state.ok_or_else(|| protocol("an unknown state"))?.1,
        spec: codec::decode(&found.spec).map_err(protocol)?,
        macs: found
            .macs
            .iter()
            .map(|mac| mac.parse().map_err(protocol))
            .collect::<Result<_, _>>()?,
        disks: found.disks,
        lost: found.lost,
        obstacles: found.obstacles,
    })
}
