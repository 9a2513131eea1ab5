//! Networks that span hosts. In `cluster()`, hosts 1 to 3 can connect them, and the default project has the network
//! `lab` with 10.200.0.0/24. VM n is named `vm{n}`. Credential 1 is the cluster's admin.

mod addresses;
pub mod commands;
mod far;
mod health;
mod nat;
mod packet;
mod plans;
mod prefixes;
mod property;
mod rented;
mod shares;
mod vm_groups;
mod ways_in;
mod why;

use std::net::Ipv4Addr;

use commands::*;
use novacron_domain::{
    State,
    credential::CredentialCommand,
    envelope::Command,
    host::{Capability, Grant, HostCommand},
    id::Digest,
    instance::{Instance, InstanceCommand, ObservedState, Phase, PlacementProposal, Report},
    network::{
        FirewallCommand, HostNetwork, LinkCommand, LinkReport, NetworkCommand, NetworkSpec, Prefix,
        plan,
    },
    principal::{Principal, Role},
    project::ProjectCommand,
    rejected::{Reason, Rejected},
    scope::Scope,
    vm::{SpecPatch, VmCommand, VmSpec},
};

use crate::{
    compute::{disks::place, undelete::set_opt_ins},
    sample::networks::link,
    world::{World, id, name},
};

type Reply = Result<(), Rejected>;

fn cluster() -> World {
    let mut world = World::new();
    (1..=3).for_each(|host| connect_host(&mut world, host));
    admin(&mut world, create_network("lab", with_prefix("10.200.0.0/24"))).unwrap();
    world
}

fn connect_host(world: &mut World, host: u128) {
    world.apply_as_node(Command::Host(HostCommand::Grant(Box::new(large_grant(host))))).unwrap();
    set_opt_ins(world, host, &[Capability::Networks, Capability::Undelete]);
    report_link(world, host, link(host)).unwrap();
}

fn report_link(world: &mut World, host: u128, report: LinkReport) -> Reply {
    let (host, fence) = (id(host), world.state.hosts[&id(host)].fence);
    let command = LinkCommand::Report { host, fence, report: Box::new(report) };
    world.apply_as_node(Command::Link(command)).map(drop)
}

fn admin(world: &mut World, command: Command) -> Reply {
    world.apply_as_admin(command).map(drop)
}

/// Creates the project `shop`, with credential 9 as its admin.
fn add_shop(world: &mut World) {
    admin(world, Command::Project(ProjectCommand::Create { name: name("shop") })).unwrap();
    let create = CredentialCommand::Create {
        credential: id(9),
        name: name("shop"),
        role: Role::Admin,
        scope: Scope::Project(name("shop")),
        secret_sha256: Digest::sha256(b"shop"),
        expires_wall_ms: 0,
        only: None,
        is_invitation: false,
    };
    admin(world, Command::Credential(create)).unwrap();
}

fn as_shop(world: &mut World, command: Command) -> Reply {
    world.apply(Principal::Credential(id(9)), None, command).reply.map(drop)
}

#[track_caller]
fn check_refused(reply: Reply, reason: Reason, expected: &str) {
    let refused = reply.expect_err(expected);
    assert!(refused.reason == reason && refused.message.contains(expected), "{refused:?}");
}

/// Lets a host do one action. Returns whether any had one.
fn step(world: &mut World) -> bool {
    let state = &world.state;
    let report = state.instances.values().find_map(|row| next_report(state, row));
    report.map(|report| world.apply_as_node(report).unwrap()).is_some()
}

fn settle(world: &mut World) {
    assert!((0..100).any(|_| !step(world)), "the hosts never finish");
}

/// Creates a VM and runs it on a host.
fn run(world: &mut World, n: u128, host: u128, text: &str) {
    run_in(world, "default", n, host, text);
}

fn run_in(world: &mut World, project: &str, n: u128, host: u128, text: &str) {
    admin(world, create_in(project, n, vm_spec(text))).unwrap();
    place(world, id(n), host);
    settle(world);
    assert_eq!(world.state.instance_of(id(n)).map(|row| row.phase), Some(Phase::Running));
}

fn stop(world: &mut World, n: u128) {
    let stop = VmCommand::Stop { vm: id(n), force: true, operation: new_id(&world.state) };
    admin(world, Command::Vm(stop)).unwrap();
    settle(world);
}

fn start(world: &mut World, n: u128) {
    let start = VmCommand::Start { vm: id(n), operation: new_id(&world.state) };
    admin(world, Command::Vm(start)).unwrap();
    settle(world);
}

fn delete(world: &mut World, n: u128) {
    let operation = new_id(&world.state);
    let delete = VmCommand::Delete { vm: id(n), etag: None, operation, now: false };
    admin(world, Command::Vm(delete)).unwrap();
    settle(world);
    assert!(!world.state.vms.contains_key(&id(n)));
}

fn begin_migration(world: &mut World, n: u128, host: u128) {
    let [migrate, reserve] = migration(&world.state, n, host);
    admin(world, migrate).unwrap();
    world.apply_as_node(reserve).unwrap();
}

fn migrate(world: &mut World, n: u128, host: u128) {
    begin_migration(world, n, host);
    settle(world);
    assert_eq!(world.state.instance_of(id(n)).unwrap().host, id(host));
}

fn ips(world: &World, n: u128) -> Vec<Ipv4Addr> {
    world.state.vms[&id(n)].addresses.iter().map(|address| address.ipv4).collect()
}

fn plan_of(world: &World, host: u128) -> HostNetwork {
    plan(&world.state, id(host)).unwrap()
}
