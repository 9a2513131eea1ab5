//! Batches: each VM has its own operation, a refusal for one VM does not block the others, and a project's batch
//! affects only its own VMs.
//!
//! `World::new()` has the hosts 1 to 3 and the project `default`. The tests create the stopped VMs 1 and 2.

use novacron_domain::{
    credential::CredentialCommand,
    envelope::Command,
    id::{Digest, InstanceId, OperationId, VmId},
    instance::{InstanceCommand, ObservedState, PlacementProposal, Report},
    limit,
    name::Name,
    operation::{Kind, OperationCommand, Status},
    principal::{Principal, Role},
    project::ProjectCommand,
    rejected::Reason,
    scope::Scope,
    vm::{BatchAction, Desired, SpecPatch, VmCommand},
};

use crate::world::{World, id, name, spec};

/// The id of the batch's operation. The child operation for VM n has the id `PARENT + n`.
const PARENT: u128 = 100;

fn create(world: &mut World, n: u128, project: &str) {
    let create = VmCommand::Create {
        vm: id(n),
        project: name(project),
        name: name(&format!("vm-{n}")),
        spec: spec().into(),
        start: false,
        operation: id(50 + n),
    };
    world.apply_as_admin(Command::Vm(create)).unwrap();
}

/// A batch for these VMs, limited to `project` if one is given.
fn batch(project: Option<Name>, action: BatchAction, vms: &[u128]) -> Command {
    let vms: Vec<(VmId, OperationId)> = vms.iter().map(|n| (id(*n), id(PARENT + n))).collect();
    Command::Vm(VmCommand::Batch { operation: id(PARENT), project, action, vms })
}

/// The status of the parent operation, and of each VM's child operation.
fn statuses(world: &World, vms: &[u128]) -> (Status, Vec<Option<Status>>) {
    let status = |n: u128| world.state.operations.get(&id(n)).map(|row| row.status);
    (status(PARENT).unwrap(), vms.iter().map(|n| status(PARENT + n)).collect())
}

#[test]
fn refusal_for_one_vm_does_not_block_the_others() {
    let mut world = World::new();
    for n in [1, 2] {
        create(&mut world, n, "default");
    }
    // The second VM has deletion protection, and the third does not exist.
    let patch = Box::new(SpecPatch { deletion_protection: Some(true), ..SpecPatch::default() });
    world.apply_as_admin(Command::Vm(VmCommand::Update { vm: id(2), patch, etag: None })).unwrap();
    let outcome = world.apply_as_admin(batch(None, BatchAction::Delete, &[1, 2, 3])).unwrap();
    assert_eq!(outcome.operation, Some(id(PARENT)));
    let refused = &world.state.operations[&id(PARENT + 2)];
    assert!(refused.message.contains("is protected"), "{}", refused.message);
    assert_eq!((refused.kind, refused.parent), (Kind::Delete, Some(id(PARENT))));
    // The first VM had no instance, so it is deleted at once and the batch ends.
    // A batch with a refused child ends as stuck. The missing VM gets no child.
    let (parent, children) = statuses(&world, &[1, 2, 3]);
    assert_eq!(
        (parent, children),
        (Status::Stuck, vec![Some(Status::Done), Some(Status::RolledBack), None])
    );
}

/// Gives a VM an instance that is ready, so that it is idle.
fn place_and_prepare(world: &mut World, n: u128) {
    let instance: InstanceId = id(200 + n);
    let place = PlacementProposal { vm: id(n), instance, host: id(1) };
    world.apply_as_node(Command::Instance(InstanceCommand::Place(vec![place]))).unwrap();
    let report =
        Report::new(instance, world.state.instances[&instance].fence, ObservedState::Ready);
    world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
}

#[test]
fn cancelling_a_batch_cancels_its_children() {
    let mut world = World::new();
    for n in [1, 2] {
        create(&mut world, n, "default");
        place_and_prepare(&mut world, n);
    }
    world.apply_as_admin(batch(None, BatchAction::Start, &[1, 2])).unwrap();
    assert_eq!(statuses(&world, &[]).0, Status::Running);
    assert!(world.state.vms.values().all(|vm| vm.desired == Desired::Running));
    world
        .apply_as_admin(Command::Operation(OperationCommand::Cancel { operation: id(PARENT) }))
        .unwrap();

    // The host confirms that neither guest has started.
    for n in [1, 2] {
        super::disks::report(&mut world, id(n), ObservedState::Ready, 1);
    }
    let rolled_back = Status::RolledBack;
    assert_eq!(statuses(&world, &[1, 2]), (rolled_back, vec![Some(rolled_back); 2]));
    assert!(world.state.vms.values().all(|vm| vm.desired == Desired::Stopped));
    // An empty batch and an oversized one are invalid.
    for count in [0, limit::BATCH_MAX + 1] {
        let vms: Vec<u128> = (0..).take(count).collect();
        let refused = world.apply_as_admin(batch(None, BatchAction::Start, &vms)).unwrap_err();
        assert_eq!(refused.reason, Reason::Invalid, "{count}");
    }
}

#[test]
fn batch_of_a_project_affects_only_its_vms() {
    let mut world = World::new();
    world.apply_as_admin(Command::Project(ProjectCommand::Create { name: name("red") })).unwrap();
    create(&mut world, 1, "default");
    create(&mut world, 2, "red");
    let member = CredentialCommand::Create {
        credential: id(9),
        name: name("them"),
        role: Role::Operator,
        scope: Scope::Project(name("red")),
        secret_sha256: Digest::sha256(b"x"),
        expires_wall_ms: 0,
        only: None,
        is_invitation: false,
    };
    world.apply_as_admin(Command::Credential(member)).unwrap();
    let mut delete_batch = |project: Option<&str>| {
        let command = batch(project.map(name), BatchAction::Delete, &[1, 2]);
        world.apply(Principal::Credential(id(9)), None, command).reply.map_err(|it| it.reason)
    };
    // Credential 9 belongs to `red`. It may not act on the whole cluster, and does not see other projects.
    assert_eq!(delete_batch(None).unwrap_err(), Reason::PermissionDenied);
    assert_eq!(delete_batch(Some("default")).unwrap_err(), Reason::NotFound);
    delete_batch(Some("red")).unwrap();
    assert!(world.state.vms.contains_key(&id(1)) && !world.state.vms.contains_key(&id(2)));
}
