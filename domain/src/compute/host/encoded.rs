//! The stored and transmitted form of a host: one flat map. Older nodes read it and the history's hash covers it, so
//! the encoding of a machine must not change.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::{
    Capability, Capacity, DiskUsage, Evidence, Fencing, Host, Kind, Machine, Power, Schedule,
    Status, Zone,
};
use crate::{
    Fence, Revision,
    device::Stock,
    id::{BootId, HostId, NodeId, OperationId, PoolId},
    label::Labels,
    name::Name,
    orphan::Comparison,
    vm::{BridgeName, Cpus},
};

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Encoded {
    id: HostId,
    name: Name,
    node: NodeId,
    driver: Name,
    capacity: Capacity,
    reserved: Capacity,
    status: Status,
    boot: BootId,
    fence: Fence,
    #[serde(default)]
    foreign: u32,
    #[serde(default)]
    schedule: Schedule,
    #[serde(default, skip_serializing_if = "Labels::is_empty")]
    labels: Labels,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pools: BTreeMap<Name, PoolId>,
    #[serde(default, skip_serializing_if = "DiskUsage::is_empty")]
    space: DiskUsage,
    #[serde(default, skip_serializing_if = "Cpus::is_unknown")]
    cpus: Cpus,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    drain: Option<OperationId>,
    #[serde(default)]
    shrank: bool,
    #[serde(default)]
    fencing: Fencing,
    #[serde(default)]
    granted_ms: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    ended: Option<Evidence>,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    lacks: BTreeSet<Capability>,
    /// Set for a zone. The fields of machines then have their defaults and are ignored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    zone: Option<Zone>,
    revision: Revision,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    opt_ins: BTreeSet<Capability>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    cpu_overcommit_percent: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    bridges: Option<BTreeSet<BridgeName>>,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    description: String,
    #[serde(default, skip_serializing_if = "Power::is_default")]
    power: Power,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    devices: BTreeMap<Name, Stock>,
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    comparison: Comparison,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    was_far: bool,
}

impl From<Encoded> for Host {
    fn from(row: Encoded) -> Host {
        let kind = match row.zone {
            Some(zone) => Kind::Zone(zone),
            None => Kind::Machine(Machine {
                capacity: row.capacity,
                reserved: row.reserved,
                boot: row.boot,
                foreign_vms: row.foreign,
                pools: row.pools,
                space: row.space,
                cpus: row.cpus,
                overcommitted: row.shrank,
                fencing: row.fencing,
                fencing_evidence: row.ended,
                cpu_overcommit_percent: row.cpu_overcommit_percent,
                bridges: row.bridges,
                power: row.power,
                devices: row.devices,
                comparison: row.comparison,
                was_far: row.was_far,
            }),
        };
        Host {
            id: row.id,
            name: row.name,
            node: row.node,
            driver: row.driver,
            lacks: row.lacks,
            opt_ins: row.opt_ins,
            status: row.status,
            fence: row.fence,
            schedule: row.schedule,
            labels: row.labels,
            drain: row.drain,
            granted_ms: row.granted_ms,
            description: row.description,
            kind,
            revision: row.revision,
        }
    }
}

impl From<Host> for Encoded {
    fn from(host: Host) -> Encoded {
        let (machine, zone) = match host.kind {
            Kind::Machine(machine) => (machine, None),
            Kind::Zone(zone) => (Machine::default(), Some(zone)),
        };
        Encoded {
            id: host.id,
            name: host.name,
            node: host.node,
            driver: host.driver,
            capacity: machine.capacity,
            reserved: machine.reserved,
            status: host.status,
            boot: machine.boot,
            fence: host.fence,
            foreign: machine.foreign_vms,
            schedule: host.schedule,
            labels: host.labels,
            pools: machine.pools,
            space: machine.space,
            cpus: machine.cpus,
            drain: host.drain,
            shrank: machine.overcommitted,
            fencing: machine.fencing,
            granted_ms: host.granted_ms,
            ended: machine.fencing_evidence,
            lacks: host.lacks,
            zone,
            revision: host.revision,
            opt_ins: host.opt_ins,
            cpu_overcommit_percent: machine.cpu_overcommit_percent,
            bridges: machine.bridges,
            power: machine.power,
            devices: machine.devices,
            comparison: machine.comparison,
            was_far: machine.was_far,
            description: host.description,
        }
    }
}
