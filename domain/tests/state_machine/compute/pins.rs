//! A VM's pin changes in place, and never to a host that the VM is not on.

use novacron_domain::{
    cluster::PROTOCOL_VERSION,
    credential::CredentialCommand,
    envelope::Command,
    id::Digest,
    principal::{Principal, Role},
    scope::Scope,
    vm::{Failover, SpecPatch, VmCommand, VmSpec},
};

use crate::{
    compute::disks::{add_running_vms, create},
    world::{World, id, name, spec},
};

const CLUSTER_ADMIN: u128 = 1;
const PROJECT_ADMIN: u128 = 11;

fn pinned(host: Option<&str>) -> VmSpec {
    VmSpec { host: host.map(name), ..spec() }
}

/// VM 1 runs on host `h1`.
fn running(protocol: u32, spec: &VmSpec) -> World {
    add_running_vms(World::at_protocol(protocol), &[(1, 1)], spec)
}

/// Changes the pin of VM 1. `refusal` is a part of the expected message.
#[track_caller]
fn check(mut world: World, caller: u128, host: Option<&str>, refusal: Option<&str>) {
    let old = world.state.vms[&id(1)].clone();
    let spec = VmSpec { host: host.map(name), ..VmSpec::clone(&old.spec) };
    let patch = Box::new(SpecPatch { full_spec: Some(Box::new(spec)), ..SpecPatch::default() });
    let update = Command::Vm(VmCommand::Update { vm: id(1), patch, etag: None });
    let reply = world.apply(Principal::Credential(id(caller)), None, update).reply;

    if let Some(part) = refusal {
        let refused = reply.unwrap_err();
        assert!(refused.message.contains(part), "{refused}");
    } else {
        reply.unwrap();
        let new = &world.state.vms[&id(1)];
        assert_eq!(new.spec.host, host.map(name));
        assert_eq!(new.generation, old.generation, "it needs no restart");
    }
}

#[test]
fn pin_changes_only_where_the_vm_stays() {
    let rebuilt = VmSpec { failover: Failover::Rebuild, ..spec() };
    for (spec, host, refusal) in [
        (pinned(Some("h1")), None, None),
        (pinned(None), Some("h1"), None),
        (pinned(None), Some("h2"), Some("on host h1; run `novacron vm migrate vm1 --to h2`")),
        (pinned(Some("h1")), Some("h2"), Some("remove its pin, run")),
        (pinned(None), Some("h9"), Some("there is no host h9")),
        (rebuilt, Some("h1"), Some("cannot fail over")),
    ] {
        check(running(PROTOCOL_VERSION, &spec), CLUSTER_ADMIN, host, refusal);
    }
}

#[test]
fn vm_without_a_host_takes_any_pin() {
    let mut world = World::new();
    create(&mut world, 1, pinned(Some("h1")));
    check(world, CLUSTER_ADMIN, Some("h2"), None);
}

#[test]
fn migrating_vm_cannot_be_pinned() {
    let mut world = running(PROTOCOL_VERSION, &spec());
    let migrate = VmCommand::Migrate {
        vm: id(1),
        to: None,
        overrides: Default::default(),
        priority: 0,
        operation: id(9),
    };
    world.apply_as_admin(Command::Vm(migrate)).unwrap();
    check(world, CLUSTER_ADMIN, Some("h1"), Some("is busy with operation"));
}

#[test]
fn role_in_a_project_neither_sets_nor_removes_a_pin() {
    for (old, new) in [(Some("h1"), None), (None, Some("h1"))] {
        let mut world = running(PROTOCOL_VERSION, &pinned(old));
        let create = CredentialCommand::Create {
            credential: id(PROJECT_ADMIN),
            name: name("tenant"),
            role: Role::Admin,
            scope: Scope::Project(name("default")),
            secret_sha256: Digest::sha256(b"tenant"),
            expires_wall_ms: 0,
            only: None,
            is_invitation: false,
        };
        world.apply_as_admin(Command::Credential(create)).unwrap();

        check(world, PROJECT_ADMIN, new, Some("needs a role in the cluster"));
    }
}

#[test]
fn protocol_7_changes_no_pin() {
    let refusal = Some("spec.host cannot be changed; create a new VM");
    check(running(7, &pinned(Some("h1"))), CLUSTER_ADMIN, None, refusal);
}
