//! Grants, which limit a credential to some actions on the VMs with some labels.

use novacron_domain::{
    backup::BackupCommand,
    credential::{CredentialCommand, Only},
    envelope::Command,
    grant::{Action, Grant},
    id::{Digest, VmId},
    issuer::IssuerCommand,
    label::Labels,
    member::{MemberCommand, MemberIdentity},
    principal::{Principal, Role},
    rejected::Reason,
    scope::Scope,
    snapshot::SnapshotCommand,
    vm::{BatchAction, VmCommand, VmSpec},
};

use crate::{
    compute::disks::{add_running_vms, with_running_spec},
    sample,
    world::{World, id, name, spec},
};

/// The id of the credential with the grant.
const HOLDER: u128 = 20;

fn shop() -> Labels {
    [(name("team").into(), "shop".to_owned())].into()
}

fn grant(action: Action) -> Grant {
    Grant { actions: [action].into(), labels: shop() }
}

fn create_holder(action: Action, role: Role) -> Command {
    Command::Credential(CredentialCommand::Create {
        credential: id(HOLDER),
        name: name("help"),
        role,
        scope: Scope::Cluster,
        secret_sha256: Digest::sha256(b"help"),
        expires_wall_ms: 0,
        only: Some(Only::Vms(grant(action).into())),
        is_invitation: false,
    })
}

/// Two VMs run, and the grant selects only VM 1.
fn world(action: Action) -> World {
    let world = with_running_spec(&[(1, 1)], &VmSpec { labels: shop(), ..spec() });
    let mut world = add_running_vms(world, &[(2, 1)], &spec());
    world.apply_as_admin(create_holder(action, grant(action).role())).unwrap();
    world
}

fn refusal_for_holder(world: &mut World, command: Command) -> Option<Reason> {
    let applied = world.apply(Principal::Credential(id(HOLDER)), None, command);
    applied.reply.err().map(|refusal| refusal.reason)
}

/// Returns commands on a VM, each with the action that allows it.
fn commands(vm: VmId) -> [(Option<Action>, Command); 13] {
    let operation = id(50);
    let batch =
        |action| VmCommand::Batch { operation, project: None, action, vms: vec![(vm, id(51))] };
    let snapshot = SnapshotCommand::Create { vm, name: name("one"), must_freeze: false, operation };
    let roll_back = SnapshotCommand::RollBack { vm, name: name("one"), operation };
    let backup = BackupCommand::Create {
        backup: id(1),
        vm,
        store: None,
        must_freeze: false,
        operations: [operation, id(51)],
    };

    [
        (Some(Action::Power), Command::Vm(VmCommand::Start { vm, operation })),
        (Some(Action::Power), Command::Vm(VmCommand::Stop { vm, force: true, operation })),
        (Some(Action::Power), Command::Vm(VmCommand::Reboot { vm, force: false, operation })),
        (Some(Action::Power), Command::Vm(VmCommand::Pause { vm, operation })),
        (Some(Action::Power), Command::Vm(VmCommand::Resume { vm, operation })),
        (Some(Action::Power), Command::Vm(batch(BatchAction::Stop))),
        (Some(Action::Snapshot), Command::Snapshot(snapshot)),
        (
            Some(Action::Snapshot),
            Command::Snapshot(SnapshotCommand::Delete { vm, name: name("one") }),
        ),
        (Some(Action::Restore), Command::Snapshot(roll_back)),
        (Some(Action::Backup), Command::Backup(backup)),
        (None, Command::Vm(batch(BatchAction::Delete))),
        (None, Command::Vm(VmCommand::Rescue { vm, operation })),
        (None, Command::Vm(VmCommand::Delete { vm, etag: None, operation, now: false })),
    ]
}

#[test]
fn holder_is_treated_like_an_admin_only_for_the_granted_action() {
    for action in Action::ALL {
        let world = world(action);
        for (needed, command) in commands(id(1)) {
            let refusal = refusal_for_holder(&mut world.clone(), command.clone());

            let expected = if needed == Some(action) {
                world.clone().apply_as_admin(command.clone()).err().map(|refusal| refusal.reason)
            } else {
                Some(Reason::PermissionDenied)
            };
            assert_eq!(refusal, expected, "{action:?}: {command:?}");
        }
    }
}

#[test]
fn vm_without_the_labels_is_not_found() {
    for (needed, command) in commands(id(2)) {
        let Some(action) = needed else { continue };
        let refusal = refusal_for_holder(&mut world(action), command.clone());
        assert_eq!(refusal, Some(Reason::NotFound), "{command:?}");
    }
}

#[test]
fn holder_of_a_console_grant_changes_no_vm_with_any_command() {
    let mut world = world(Action::Console);
    let before = world.state.vms.clone();

    for command in sample::commands() {
        refusal_for_holder(&mut world, command.clone());
        assert_eq!(world.state.vms, before, "{command:?}");
    }
}

#[test]
fn role_must_be_the_lowest_that_has_the_actions() {
    let mut world = World::new();
    for command in sample::commands() {
        if let Command::Issuer(IssuerCommand::Create(mut issuer)) = command {
            // This cluster has no data key.
            issuer.client_secret = None;
            world.apply_as_admin(Command::Issuer(IssuerCommand::Create(issuer))).unwrap();
            break;
        }
    }

    for (action, role, is_accepted) in [
        (Action::View, Role::Viewer, true),
        (Action::View, Role::Operator, false),
        (Action::Power, Role::Viewer, false),
        (Action::Power, Role::Operator, true),
        (Action::Power, Role::Admin, false),
    ] {
        let set_member = MemberCommand::Set {
            member: (Scope::Cluster, name("corp"), MemberIdentity::Group("help".to_owned())),
            role,
            grant: Some(grant(action).into()),
        };
        for command in [create_holder(action, role), Command::Member(set_member)] {
            let reply = world.clone().apply_as_admin(command);
            assert_eq!(reply.is_ok(), is_accepted, "{action:?}, {role}: {reply:?}");
        }
    }
}
