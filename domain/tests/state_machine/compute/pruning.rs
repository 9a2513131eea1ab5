//! Old operations are pruned when there are too many, but stuck ones are kept.
//!
//! An operation tracks a user's request. It is stuck if it cannot finish without the user. Operation 1,000,000 + n
//! creates VM n, and 2,000,000 + n deletes it.

use std::sync::Arc;

use novacron_domain::{
    Applier,
    envelope::{Command, Envelope},
    limit,
    operation::{OperationCommand, Status},
    principal::Principal,
    vm::VmCommand,
};

use crate::world::{World, id, name, spec};

/// A user can retry a stuck operation, however many others have ended since.
#[test]
fn stuck_operation_is_not_pruned() {
    let create = |n: u128| VmCommand::Create {
        vm: id(n),
        project: name("default"),
        name: name(&format!("v{n}")),
        spec: Arc::new(spec()),
        start: true,
        operation: id(1_000_000 + n),
    };
    let stuck = id(1_000_001);
    let mut world = World::new();
    world.apply_as_admin(Command::Vm(create(1))).unwrap();
    // The VM is never placed, so the operation misses its deadline.
    world.tick(601_000);
    assert_eq!(world.state.operations[&stuck].status, Status::Stuck);

    // Skips the invariant checks, which are slow.
    let (mut applier, at_ms) = (Applier::new(world.state.clone()), world.now_ms);
    let mut apply = |command: VmCommand| {
        let (index, principal) = (applier.state().index + 1, Principal::Credential(id(1)));
        let (request, trace, command) = (None, None, Command::Vm(command));
        let envelope =
            Envelope { at_ms, wall_ms: 1, principal, request, origin: None, trace, command };
        applier.apply(index, envelope).unwrap();
    };
    // Each round ends two operations, so these are more than the cluster keeps.
    for n in 2..100 + limit::OPERATIONS_KEPT_MAX as u128 / 2 {
        apply(create(n));
        apply(VmCommand::Delete {
            vm: id(n),
            etag: None,
            operation: id(2_000_000 + n),
            now: false,
        });
    }
    world.state = applier.finish();
    assert!(world.state.operations.len() <= limit::OPERATIONS_KEPT_MAX + 1);
    assert!(!world.state.operations.contains_key(&id(1_000_002)), "nothing was pruned");
    // This would fail if the operation had been pruned.
    world.apply_as_admin(Command::Operation(OperationCommand::Retry { operation: stuck })).unwrap();
}
