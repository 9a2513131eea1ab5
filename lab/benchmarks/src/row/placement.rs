//! Row 7: the throughput of the planner, which chooses hosts for VMs, without a cluster.

use std::{sync::Arc, time::Instant};

use anyhow::{Result, anyhow, ensure};
use domain::{
    State,
    cluster::{Cluster, ClusterCommand, ClusterInit, PROTOCOL_VERSION},
    envelope::{Command, Envelope},
    host::{Capacity, Grant, HostCommand},
    id::Digest,
    image::ImageCommand,
    name::Name,
    principal::Principal,
    vm::{VmCommand, VmSpec},
};
use newtype_uuid::{GenericUuid, TypedUuid, TypedUuidKind};
use planner::place::place;

use crate::{
    results::{Results, Target},
    test_bed::RunConfig,
};

/// Numbers of hosts, and the target placements per second.
const TARGETS: [(u64, f64); 2] = [(1_000, 50_000.0), (10_000, 20_000.0)];
/// Number of VMs to place.
const VMS: u64 = 10_000;

pub(crate) fn measure(config: &RunConfig, results: &mut Results) -> Result<()> {
    for (hosts, target) in TARGETS {
        let (hosts, vms) = (hosts / config.scale_divisor, VMS / config.scale_divisor);
        let state = build_state(hosts, vms)?;
        let mut per_s = Vec::new();
        for _ in 0..config.rounds {
            let begun = Instant::now();
            let placement = place(&state, usize::MAX);
            per_s.push(vms as f64 / begun.elapsed().as_secs_f64());
            ensure!(placement.placed.len() as u64 == vms, "some VMs are unplaceable");
        }
        results.add(
            7,
            &format!("{hosts} hosts"),
            "placements per s",
            per_s,
            Target::AtLeast(target),
        );
    }
    Ok(())
}

pub(crate) fn id<K: TypedUuidKind>(number: u64) -> TypedUuid<K> {
    TypedUuid::from_untyped_uuid(uuid::Uuid::from_u128(number.into()))
}

/// Returns a state with `hosts` empty hosts and `vms` unplaced VMs.
pub(crate) fn build_state(hosts: u64, vms: u64) -> Result<State> {
    let mut state = State::default();
    let init = ClusterInit {
        cluster: Cluster { id: id(1), name: Name::new("bench")? },
        protocol_version: PROTOCOL_VERSION,
        node: 1,
        node_name: Name::new("n1")?,
        peer_address: String::new(),
        api_address: String::new(),
        store: id(1),
        key_sha256: Digest::ZERO,
        admin: id(1),
        admin_sha256: Digest::ZERO,
        tokens: Vec::new(),
    };
    let create_cluster = Command::Cluster(ClusterCommand::Create(Box::new(init)));
    apply(&mut state, Principal::Founder, create_cluster)?;
    for number in 1..=hosts {
        let grant = Grant {
            host: id(number),
            name: Name::new(&format!("h{number}"))?,
            driver: Name::new("simulator")?,
            capacity: Capacity {
                cpu_millicores: 64_000,
                memory_mib: 256 * 1024,
                disk_mib: 1 << 30,
            },
            reserved: Capacity::default(),
            boot: id(number),
            foreign: 0,
        };
        let grant = Command::Host(HostCommand::Grant(Box::new(grant)));
        apply(&mut state, Principal::Node(1), grant)?;
    }
    let admin = Principal::Credential(id(1));
    let image = Name::new("none")?;
    let create = ImageCommand::Create {
        image: id(1),
        name: image.clone(),
        project: None,
        files: Vec::new(),
        disk_mib: 0,
        origin: String::new(),
        holder: None,
        os: Default::default(),
    };
    apply(&mut state, admin.clone(), Command::Image(create))?;
    let spec = serde_json::json!({ "vcpus": 1, "memory_mib": 128, "image": image.as_str() });
    let spec: Arc<VmSpec> = Arc::new(serde_json::from_value(spec)?);
    for number in 1..=vms {
        let create = VmCommand::Create {
            vm: id(number),
            project: Name::default_project(),
            name: Name::new(&format!("vm{number}"))?,
            spec: spec.clone(),
            start: true,
            operation: id(number),
        };
        apply(&mut state, admin.clone(), Command::Vm(create))?;
    }
    Ok(state)
}

pub(crate) fn apply(state: &mut State, principal: Principal, command: Command) -> Result<()> {
    let envelope = Envelope {
        at_ms: 1,
        wall_ms: 1,
        principal,
        request: None,
        origin: None,
        trace: None,
        command,
    };
    let applied = state.apply(state.index + 1, envelope);
    applied.reply.map_err(|rejected| anyhow!("{rejected}"))?;
    *state = applied.state;
    Ok(())
}
