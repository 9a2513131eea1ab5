//! A node's own admin credential lasts as long as the node is a member.
//!
//! Node 1 created the cluster, whose permanent admin is credential 1. Node 2 has joined, and registers credential 100.

use novacron_domain::{
    credential::{CredentialCommand, NodeCredential},
    envelope::Command,
    id::Digest,
    node::{Node, NodeCommand},
    principal::{Principal, Role},
    rejected::Reason,
    state::NewEpoch,
};

use crate::world::{FIRST_WALL_MS, World, id, name};

fn register() -> Command {
    let request = NodeCredential { credential: id(100), secret_sha256: Digest::sha256(b"secret") };
    Command::Credential(CredentialCommand::ForNode(request))
}

fn revoke(credential: u128) -> Command {
    Command::Credential(CredentialCommand::Revoke { credential: id(credential) })
}

fn world(node_name: &str) -> World {
    let mut world = World::new();
    let node = Node { id: 2, name: name(node_name), ..Node::clone(&world.state.nodes[&1]) };
    world.state.nodes.insert(2, node.into());
    world.apply(Principal::Node(2), None, register()).reply.unwrap();
    world
}

fn recover_with(world: &mut World, survivor: u64) {
    let node = Node::clone(&world.state.nodes[&survivor]);
    let epoch = NewEpoch { node, epoch: 2, credentials: Vec::new(), tokens: Vec::new() };
    world.state = world.state.with_single_member(epoch, FIRST_WALL_MS);
}

#[test]
fn credential_ends_only_with_its_node_or_a_revocation() {
    const TEN_YEARS_MS: u64 = 10 * 365 * 86_400_000;
    let check = |change: &dyn Fn(&mut World), expected: Option<Role>| {
        let mut world = world("n2");
        change(&mut world);
        let role = |n| {
            world.state.role_of(&Principal::Credential(id(n)), FIRST_WALL_MS + TEN_YEARS_MS).ok()
        };
        assert_eq!((role(1), role(100)), (Some(Role::Admin), expected));
    };
    let remove = |world: &mut World| {
        world.apply_as_admin(Command::Node(NodeCommand::Remove { node: 2 })).unwrap();
    };
    let revoke_and_repeat = |world: &mut World| {
        world.apply_as_admin(revoke(100)).unwrap();
        world.apply(Principal::Node(2), None, register()).reply.unwrap();
    };
    check(&|_| {}, Some(Role::Admin));
    check(&|world| recover_with(world, 2), Some(Role::Admin));
    check(&|world| recover_with(world, 1), None);
    check(&remove, None);
    check(&revoke_and_repeat, None);
}

#[test]
fn credential_is_named_after_its_node_if_that_fits() {
    let credential_name = |node: &str| world(node).state.credentials[&id(100)].name.to_string();
    assert_eq!(credential_name("n2"), "node-n2");
    assert_eq!(credential_name(&"n".repeat(63)), "node-00000000-0000-0000-0000-000000000064");
}

#[test]
fn only_nodes_register_one_and_it_does_not_replace_the_last_admin() {
    let mut world = world("n2");
    assert_eq!(world.apply_as_admin(register()).unwrap_err().reason, Reason::PermissionDenied);
    assert_eq!(world.apply_as_admin(revoke(1)).unwrap_err().reason, Reason::LastAdmin);
}
