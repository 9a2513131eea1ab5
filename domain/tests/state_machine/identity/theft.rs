//! A rotation after a theft. Credential 1 is that of `init`, and its replacement 9 reports the theft.

use novacron_domain::{
    authority::{Rotation, RotationCommand, Step},
    credential::{CredentialCommand, Emergency},
    data_key::DataKeyCommand,
    envelope::Command,
    id::Digest,
    node::NodeCommand,
    operation::OperationCommand,
    principal::{Principal, Role},
    rejected::Reason,
    token::TokenCommand,
};

use crate::world::{World, id, join, name};

fn world() -> World {
    let mut world = World::new();
    create_replacement(&mut world, 9, "own");
    world
}

fn create_replacement(world: &mut World, credential: u128, credential_name: &str) {
    let create = CredentialCommand::Create {
        credential: id(credential),
        name: name(credential_name),
        role: Role::Admin,
        scope: Default::default(),
        secret_sha256: Digest::ZERO,
        expires_wall_ms: 0,
        only: None,
        is_invitation: false,
    };
    world.apply_as_admin(Command::Credential(create)).unwrap();
}

fn send(world: &mut World, credential: u128, command: Command) -> Result<(), Reason> {
    let reply = world.apply(Principal::Credential(id(credential)), None, command).reply;
    reply.map(drop).map_err(|refusal| refusal.reason)
}

fn begin(compromised: bool) -> Command {
    Command::Rotation(RotationCommand::Begin {
        operation: id(50),
        after_ms: None,
        compromised,
        replaces_initial: compromised,
    })
}

fn confirm(world: &mut World, credential: u128) {
    send(world, credential, Command::Rotation(RotationCommand::Confirm(id(credential)))).unwrap();
}

fn create_token(world: &mut World) {
    let create = TokenCommand::Create {
        token: id(7),
        secret_sha256: Digest::ZERO,
        node: None,
        expires_wall_ms: u64::MAX,
    };
    send(world, 9, Command::Token(create)).unwrap();
}

fn create_key(world: &mut World, version: u32) {
    let create = DataKeyCommand::Create {
        version,
        by_authority: vec![1],
        by_recovery: vec![1],
        resealed: None,
    };
    send(world, 9, Command::DataKey(create)).unwrap();
}

fn show_key(world: &mut World, version: u32) {
    send(world, 9, Command::Rotation(RotationCommand::KeyShown(version))).unwrap();
}

fn row(world: &World) -> &Rotation {
    world.state.rotation().unwrap()
}

/// Lets node 1 take all steps that are due. A new CA gets this certificate.
fn run_node(world: &mut World, certificate: &str) {
    while let Some(row) = world.state.rotation() {
        let command = if row.needs_key(&world.state) {
            RotationCommand::Publish(certificate.to_owned())
        } else if row.awaited(&world.state).any(|node| node.id == 1) {
            RotationCommand::Reached(row.step, Digest::sha256(row.certificate.as_bytes()))
        } else {
            return;
        };
        world.apply_as_node(Command::Rotation(command)).unwrap();
    }
}

#[test]
fn access_from_a_nodes_disk_ends_without_a_client() {
    let mut world = world();
    assert_eq!(send(&mut world, 1, begin(true)), Err(Reason::PermissionDenied));

    send(&mut world, 9, begin(true)).unwrap();
    assert!(world.state.credentials[&id(1)].revoked);
    assert!(world.state.credentials[&id(9)].is_initial(), "the next theft revokes it");

    // The nodes still trust the old key.
    let emergency = Emergency {
        credential: id(10),
        name: name("late"),
        reason: "test".to_owned(),
        secret_sha256: Digest::ZERO,
    };
    world
        .apply_as_node(Command::Credential(CredentialCommand::Emergency(emergency.into())))
        .unwrap();
    create_token(&mut world);
    let cancel = Command::Operation(OperationCommand::Cancel { operation: id(50) });
    assert_eq!(send(&mut world, 10, cancel), Err(Reason::NotCancellable));

    run_node(&mut world, "first");
    let valid = world.state.credentials.values().filter(|row| !row.revoked);
    assert_eq!(Vec::from_iter(valid.map(|row| row.name.as_str())), ["operator", "viewer", "own"]);
    assert!(world.state.tokens.is_empty());
}

#[test]
fn rotation_ends_only_with_an_informed_admin_and_a_later_data_key() {
    let mut world = world();
    create_key(&mut world, 1);
    send(&mut world, 9, begin(true)).unwrap();

    // The old CA still opens this one.
    create_key(&mut world, 2);
    show_key(&mut world, 2);
    run_node(&mut world, "first");
    confirm(&mut world, 3);
    send(&mut world, 9, begin(true)).unwrap();
    assert_eq!(row(&world).step, Step::Wait);

    confirm(&mut world, 9);
    run_node(&mut world, "unused");
    send(&mut world, 9, Command::Operation(OperationCommand::Resume { operation: id(50) }))
        .unwrap();
    world.tick(1);
    assert!(row(&world).awaits_data_key(&world.state));

    create_key(&mut world, 3);
    show_key(&mut world, 3);
    assert_eq!(world.state.rotation(), None);
}

#[test]
fn rotation_waits_until_the_recovery_key_of_the_last_data_key_was_shown() {
    let check = |last_key: u32, shown: &[u32], has_ended: bool| {
        let mut world = world();
        create_key(&mut world, 1);
        send(&mut world, 9, begin(true)).unwrap();
        run_node(&mut world, "first");
        confirm(&mut world, 9);
        run_node(&mut world, "unused");

        for version in 2..=last_key {
            create_key(&mut world, version);
        }
        for version in shown {
            show_key(&mut world, *version);
        }
        world.tick(1);

        let waits = world.state.rotation().map(|row| row.awaits_data_key(&world.state));
        assert_eq!(waits, (!has_ended).then_some(true), "{last_key} {shown:?}");
    };

    check(1, &[1], false);
    check(2, &[], false);
    check(2, &[3], false);
    check(3, &[2], false);
    check(3, &[3, 3], true);
}

#[test]
fn replacements_from_interrupted_commands_are_revoked() {
    for leftovers in [&[][..], &[7], &[7, 8]] {
        let mut world = World::new();
        for credential in leftovers.iter().chain(&[9]) {
            create_replacement(&mut world, *credential, &format!("admin-{credential}"));
        }
        send(&mut world, 9, begin(true)).unwrap();

        let admins = world.state.credentials.values().filter(|row| row.is_cluster_admin());
        let valid = admins.filter(|row| !row.revoked).map(|row| row.name.as_str());
        assert_eq!(Vec::from_iter(valid), ["admin-9"]);
    }
}

#[test]
fn second_report_revokes_the_first_reporter() {
    let mut world = world();
    send(&mut world, 9, begin(true)).unwrap();
    send(&mut world, 9, begin(true)).unwrap();
    assert!(!world.state.credentials[&id(9)].revoked, "a repetition changes nothing");

    let create = CredentialCommand::Create {
        credential: id(10),
        name: name("second"),
        role: Role::Admin,
        scope: Default::default(),
        secret_sha256: Digest::ZERO,
        expires_wall_ms: 0,
        only: None,
        is_invitation: false,
    };
    send(&mut world, 9, Command::Credential(create)).unwrap();
    send(&mut world, 10, begin(true)).unwrap();

    assert!(world.state.credentials[&id(9)].revoked);
    assert!(!world.state.credentials[&id(10)].revoked);
}

#[test]
fn new_ca_that_the_thief_may_have_is_replaced_again() {
    let during_rotation = |world: &mut World| {
        send(world, 9, begin(false)).unwrap();
        run_node(world, "first");
        send(world, 9, begin(true)).unwrap();
    };
    let before_removal = |world: &mut World| {
        create_token(world);
        let request = join(2, Digest::ZERO, world.state.protocol_version);
        world.apply_as_node(Command::Node(NodeCommand::Join(request.into()))).unwrap();
        let node = *world.state.nodes.keys().next_back().unwrap();

        send(world, 9, begin(true)).unwrap();
        run_node(world, "first");
        send(world, 9, Command::Node(NodeCommand::Remove { node })).unwrap();
    };

    for report_theft in [during_rotation, before_removal] {
        let mut world = world();
        report_theft(&mut world);
        confirm(&mut world, 9);
        run_node(&mut world, "second");
        assert_eq!(row(&world).certificate, "second");

        confirm(&mut world, 9);
        run_node(&mut world, "unused");
        assert_eq!(world.state.rotation(), None);
    }
}
