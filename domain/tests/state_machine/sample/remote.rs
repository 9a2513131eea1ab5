//! One of each command about remote migrations and standbys, and of each order.

use novacron_domain::{
    Revision,
    backup::{ImageManifest, VolumeManifest},
    disk::Layer,
    envelope::Command,
    id::Digest,
    remote::{Destination, Offer, Order, RemoteCommand, SnapshotOffer, SourceReport, Term},
    snapshot::Purpose,
    standby::{CopyReport, Plan, PlannedVm, Rules, StandbyCommand},
    vm::Network,
    vm_group::HealthCheck,
};

use crate::world::{id, name, spec};

const TERM: Term = Term::from_u64(1);

pub fn commands() -> impl Iterator<Item = Command> {
    let (vm, operation, snapshot) = (id(2), id(3), Digest::ZERO);
    let to = Destination {
        provider: id(1),
        project: name("shop"),
        networks: vec![(Network::Nat, Network::Named(name("lan")))],
        pools: vec![(name("fast"), None)],
        keep_s: 4,
        bandwidth_mib_s: 5,
    };
    let volume = VolumeManifest {
        id: id(8),
        name: name("data"),
        size_mib: 6,
        pool: None,
        delete_with_vm: true,
    };
    let offer = Offer {
        cluster: name("ber"),
        is_standby: false,
        name: name("web"),
        first_name: None,
        spec: spec(),
        image: ImageManifest { files: Vec::new(), disk_mib: 7 },
        macs: Vec::new(),
        addresses: Vec::new(),
        seeded: true,
        adopted: false,
        volumes: vec![volume],
        firewalls: vec![name("web")],
        snapshots: vec![snapshot],
    };
    let offered = SnapshotOffer {
        id: snapshot,
        name: name("before"),
        purpose: Some(Purpose::Checkpoint),
        expires: false,
        created_wall_ms: 9,
        volumes: vec![id(8)],
    };
    let orders = [
        Order::Offer(Box::new(offer)),
        Order::Begin { snapshot: offered, base: None },
        Order::Commit { snapshot, fence: Revision::new(1, 5) },
        Order::Activate { snapshot, start: true, keep_s: 4 },
        Order::Cancel,
    ];
    let received = orders.map(|order| {
        let (project, order) = (name("shop"), Box::new(order));
        RemoteCommand::Receive { project, vm, term: TERM, order, operation, trial_image: None }
    });
    let others = [
        RemoteCommand::Migrate { vm, to: to.clone(), target_term: TERM, operation },
        RemoteCommand::Report { vm, operation, report: SourceReport::Copied(Layer::from_u64(4)) },
        RemoteCommand::Activate(vm),
        RemoteCommand::Yield {
            vm,
            peer: name("muc"),
            term: TERM,
            snapshots: vec![snapshot],
            operation,
        },
    ];
    received.into_iter().chain(others).map(Command::Remote).chain(standby(to).map(Command::Standby))
}

fn standby(to: Destination) -> [StandbyCommand; 13] {
    let (shop, vm) = (|| name("shop"), id(2));
    let rules = Rules {
        rpo_s: 60,
        rto_s: 600,
        check: Some(HealthCheck::Agent),
        checks: [(name("db"), HealthCheck::Tcp { port: 5 })].into(),
        timeout_s: 30,
        rehearsals: None,
    };
    let planned = PlannedVm {
        id: vm,
        name: name("db"),
        is_running: true,
        is_copied: true,
        problem: "full".to_owned(),
    };
    let plan = Plan {
        source: (id(4), shop()),
        cluster: name("ber"),
        revision: Revision::new(1, 6),
        rules: rules.clone().into(),
        keep_s: 7,
        vms: vec![planned],
        handed_over: vec![(vm, TERM)],
    };
    [
        StandbyCommand::Set(shop(), to, Box::new(rules)),
        StandbyCommand::Delete(shop()),
        StandbyCommand::Confirm(shop()),
        StandbyCommand::SwitchOver(shop()),
        StandbyCommand::Rehearse(shop()),
        StandbyCommand::RehearseBySchedule(shop()),
        StandbyCommand::FailOver { project: shop(), force: true },
        StandbyCommand::Cancel(shop()),
        StandbyCommand::Receive(shop(), Box::new(plan)),
        StandbyCommand::Sent(shop(), Ok(vec![(vm, TERM)])),
        StandbyCommand::Report {
            vm,
            term: TERM,
            lease: Revision::new(1, 5),
            report: CopyReport::Copied,
        },
        StandbyCommand::Checked { vm, starts: 1, problem: None },
        StandbyCommand::Notified(shop(), 1, Some(Ok(()))),
    ]
}
