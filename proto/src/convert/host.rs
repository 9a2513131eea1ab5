//! Hosts.

use base64::{Engine, engine::general_purpose::STANDARD};
use domain::{
    State,
    host::{Capability, Host, Kind, Schedule},
    network::LinkReport,
};

use super::{format_time, text_or_empty};
use crate::v1;

/// A host as the API shows it.
#[must_use]
pub fn host(state: &State, host: &Host) -> v1::Host {
    let node = state.nodes.get(&host.node);
    let (total, used) =
        (host.machine_allocatable().unwrap_or_default(), state.allocated_on(host.id));
    let physical = host.machine().map(|machine| machine.capacity).unwrap_or_default();
    let capabilities = Capability::ALL.into_iter().filter(|it| host.supports(*it));
    let unreachable_peers =
        state.unreachable_peers(host).map(|(peer, heard_wall_ms)| v1::UnreachablePeer {
            host: peer.name.to_string(),
            heard_at: heard_wall_ms.map(format_time).unwrap_or_default(),
        });
    let (power, devices) = (host.power(), || host.devices().iter());
    let delay = host.is_emptying().then(|| state.power_off_refusal(host)).flatten();
    v1::Host {
        id: host.id.to_string(),
        name: host.name.to_string(),
        node: node.map(|node| node.name.to_string()).unwrap_or_default(),
        driver: host.driver.to_string(),
        status: host.status.as_str().to_owned(),
        cpu_millicores: total.cpu_millicores,
        memory_mib: total.memory_mib,
        disk_mib: total.disk_mib,
        physical_cpu_millicores: physical.cpu_millicores,
        physical_memory_mib: physical.memory_mib,
        used_cpu_millicores: used.cpu_millicores,
        used_memory_mib: used.memory_mib,
        used_disk_mib: used.disk_mib,
        vms: u32::try_from(state.instance_count_on(host.id)).unwrap_or(u32::MAX),
        foreign: match &host.kind {
            Kind::Machine(machine) => machine.foreign_vms,
            Kind::Zone(zone) => zone.foreign,
        },
        etag: host.revision.as_u64(),
        schedule: match host.schedule {
            Schedule::Draining if state.instances_on(host.id).next().is_none() => "drained",
            Schedule::Open | Schedule::Cordoned | Schedule::Draining => host.schedule.as_str(),
        }
        .to_owned(),
        fencing: host.fencing().as_str().to_owned(),
        ended: host.fencing_evidence().map(|ended| ended.as_str().to_owned()).unwrap_or_default(),
        pools: host.pools().keys().map(ToString::to_string).collect(),
        cpu: host.cpus().own.clone(),
        cpu_models: host.cpus().models.iter().cloned().collect(),
        capabilities: capabilities.map(|it| it.as_str().to_owned()).collect(),
        labels: host.labels.iter().map(|(k, v)| (k.to_string(), v.clone())).collect(),
        free_disk_mib: host.space().and_then(|space| space.disk).map(|disk| disk.free_mib),
        away_ms: state.absence_left_ms(host.id).unwrap_or_default(),
        description: host.description.clone(),
        bridges: host.bridges().into_iter().flatten().map(ToString::to_string).collect(),
        bridges_known: host.bridges().is_some(),
        link: state.host_links.get(&host.id).map(|row| link(&row.report)),
        network_problem: state.network_problem(host).unwrap_or_default(),
        unreachable_peers: unreachable_peers.collect(),
        power: power.as_str().to_owned(),
        power_reason: delay.unwrap_or_else(|| power.reason.clone()),
        power_failure: power.failure.clone().unwrap_or_default(),
        sleep_refusal: state.sleep_refusal(host).unwrap_or_default(),
        has_off_program: power.has_off_program,
        devices: devices().map(|(kind, stock)| (kind.to_string(), stock.units)).collect(),
        used_devices: devices()
            .map(|(kind, _)| (kind.to_string(), state.devices_allocated(host.id, kind)))
            .collect(),
        machine_types: host.cpus().machine_types.iter().cloned().collect(),
        lowers_baseline: state.baseline_loss(host).into_iter().cloned().collect(),
        far: state.far_of(host).is_some(),
        problems: state.host_problems(host).map(|problem| problem.message.clone()).collect(),
    }
}

fn link(report: &LinkReport) -> v1::HostLink {
    v1::HostLink {
        key: STANDARD.encode(report.key.0),
        endpoint: text_or_empty(report.endpoint),
        mtu: report.mtu.into(),
    }
}
