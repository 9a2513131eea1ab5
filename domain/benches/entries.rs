//! Finds commands whose cost grows with the cluster. While a node applies an entry it renews no lease.
//!
//! `make bench NAME=entries` applies one of each command to a small cluster and to one that is eight times as large. It
//! fails if a command takes more than three times as long there, and exceeds its budget.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a panic fails the benchmark")]
#![allow(clippy::print_stdout, reason = "it prints its results")]
#![allow(dead_code, reason = "the tests use the rest of the shared modules")]

#[path = "../tests/state_machine/sample.rs"]
mod sample;
#[path = "../tests/state_machine/world.rs"]
mod world;

use std::{
    process::ExitCode,
    sync::Arc,
    time::{Duration, Instant},
};

use novacron_domain::{
    Applier, State, disk,
    envelope::Command,
    event::Change,
    host::{Capacity, Grant, HostCommand},
    instance::{InstanceCommand, PlacementProposal},
    limit::BATCH_MAX,
    table::Row,
    vm::VmCommand,
    volume::{Volume, VolumeCommand},
};
use world::{World, apply_as, grant, id, name, spec, with_rows};

const HOSTS: u128 = 300;
/// VMs in the small cluster and in the large one. Each also has as many volumes that wait for removal.
const SIZES: [u128; 2] = [2_500, 20_000];
const BUDGET: Duration = Duration::from_millis(20);
/// One tick in 5 s evaluates the alert rules, which read each VM once.
const TICK_BUDGET: Duration = Duration::from_millis(200);

/// Builds a command that places `count` VMs, starting with number `first`.
fn place(first: u128, count: usize) -> Command {
    let place = |n| PlacementProposal { vm: id(n), instance: id(n), host: id(1 + n % HOSTS) };
    Command::Instance(InstanceCommand::Place((first..).take(count).map(place).collect()))
}

/// Builds a cluster whose VMs form anti-affinity groups of four. The last `BATCH_MAX` VMs have no host.
fn cluster(vms: u128) -> State {
    let mut applier = Applier::new(World::new().state);
    let mut apply = |command| drop(apply_as(&mut applier, 1, command).unwrap());
    for host in 1..=HOSTS {
        let Command::Host(HostCommand::Grant(template)) = grant(host) else { unreachable!() };
        let capacity = Capacity { cpu_millicores: 1 << 30, memory_mib: 1 << 30, disk_mib: 1 << 30 };
        apply(Command::Host(HostCommand::Grant(Box::new(Grant { capacity, ..*template }))));
    }
    for n in 0..vms {
        let mut spec = spec();
        spec.labels = [(name("service").into(), (n / 4).to_string())].into();
        spec.placement.apart_from = spec.labels.clone();
        let (vm, project, name) = (id(n), name("default"), name(&format!("vm{n}")));
        let (spec, start, operation) = (spec.into(), true, id(1_000_000 + n));
        apply(Command::Vm(VmCommand::Create { vm, project, name, spec, start, operation }));
        if n + (BATCH_MAX as u128) < vms {
            apply(place(n, 1));
        }
    }
    let (volume, project, volume_name) = (id(8), name("default"), name("first"));
    let (size_mib, pool, delete_with_vm) = (1, None, false);
    let create = VolumeCommand::Create {
        volume,
        project,
        name: volume_name,
        size_mib,
        pool,
        delete_with_vm,
        encrypt: false,
    };
    apply(Command::Volume(create));
    let template = &applier.state().volumes[&volume];
    let deleted = (100..100 + vms).map(|n| {
        let (pool, place) = (Some(name("unmounted")), Some(disk::DiskPlace::Pool(id(99))));
        let row = Volume { id: id(n), pool, place, deleting: true, ..Volume::clone(template) };
        Change::Volume(Row::Put(Arc::new(row)))
    });
    with_rows(applier.state(), deleted)
}

/// The fastest of five runs.
fn time(mut run: impl FnMut()) -> Duration {
    let once = |_| {
        let started = Instant::now();
        run();
        started.elapsed()
    };
    (0..5).map(once).min().unwrap()
}

/// Times each command, and a host's queries, in a cluster of this size.
fn measure(vms: u128) -> Vec<(String, Duration)> {
    let state = cluster(vms);
    let command = |command: Command| {
        let mut accepted = false;
        let took = time(|| {
            accepted = apply_as(&mut Applier::new(state.clone()), 1, command.clone()).is_ok();
        });
        let debug = format!("{command:?}");
        let parts: Vec<_> = debug.split(|c: char| !c.is_alphanumeric()).take(2).collect();
        (parts.join(" ") + if accepted { "" } else { " (refused)" }, took)
    };
    let mut rows: Vec<_> = sample::commands().into_iter().chain([grant(1)]).map(command).collect();
    let full = command(place(vms - BATCH_MAX as u128, BATCH_MAX)).1;
    rows.push((format!("Instance Place, {BATCH_MAX} VMs"), full));
    let files = || state.files_to_copy(id(1)).count() + state.files_to_remove(id(1)).count();
    rows.push(("files of one host".to_owned(), time(|| assert_eq!(files(), 0))));
    rows
}

fn main() -> ExitCode {
    let [small, large] = SIZES.map(measure);
    let mut code = ExitCode::SUCCESS;
    println!("{:36} {:>6} VMs {:>6} VMs", "", SIZES[0], SIZES[1]);
    for ((what, small), (_, large)) in small.into_iter().zip(large) {
        let budget = if what == "Cluster Tick" { TICK_BUDGET } else { BUDGET };
        let grows = large > budget && large > 3 * small;
        println!("{what:36} {small:>10.1?} {large:>10.1?}{}", if grows { "  GROWS" } else { "" });
        if grows {
            code = ExitCode::FAILURE;
        }
    }
    code
}
