//! Protocol versions: when the cluster raises its protocol, and how older nodes are refused.
//!
//! The protocol decides which commands and fields may be written. Each node reports the highest one that it supports
//! (`protocol_max`). `protocol_since` is the log index at which the current protocol began. A cluster starts with node
//! 1.

use novacron_domain::{
    State,
    cluster::{ClusterCommand, PROTOCOL_OLDEST, PROTOCOL_VERSION},
    codec::{decode, encode},
    envelope::Command,
    id::Digest,
    node::{HealthReport, NodeCommand},
    principal::Principal,
    rejected::Reason,
    state::{Loader, Record, RecordError},
    token::TokenCommand,
};

use crate::world::{World, create_cluster, health, id, join};

fn raise(to: u32) -> Command {
    Command::Cluster(ClusterCommand::Raise { to })
}

/// A cluster at the oldest protocol.
fn world() -> World {
    let mut world = World { state: State::default(), now_ms: 1_000 };
    world.apply(Principal::Founder, None, create_cluster(PROTOCOL_OLDEST)).reply.unwrap();
    world
}

/// Joins a node that supports protocols up to `protocol_max`. Returns its id.
pub fn join_node(world: &mut World, n: u128, protocol_max: u32) -> Result<u64, Reason> {
    let secret_sha256 = Digest::sha256(&n.to_be_bytes());
    let token = id(n);
    let create =
        TokenCommand::Create { token, secret_sha256, node: None, expires_wall_ms: u64::MAX };
    world.apply_as_admin(Command::Token(create)).unwrap();
    let joined = NodeCommand::Join(Box::new(join(n, secret_sha256, protocol_max)));
    let joined = Command::Node(joined);
    let reply = world.apply(Principal::Joiner, None, joined).reply;
    reply.map(|outcome| outcome.object.parse().unwrap()).map_err(|rejected| rejected.reason)
}

fn report_protocol(world: &mut World, node: u64, protocol_max: u32) {
    let health = HealthReport { protocol_max, ..health(1) };
    let command = Command::Node(NodeCommand::Report(Box::new(health)));
    world.apply(Principal::Node(node), None, command).reply.unwrap();
}

#[test]
fn protocol_is_raised_only_if_all_nodes_support_it() {
    let mut world = world();
    assert_eq!(world.state.protocol_version, 4);
    let second = join_node(&mut world, 2, 4).unwrap();
    let third = join_node(&mut world, 3, 5).unwrap();
    // The highest protocol of each node, the requested protocol, and whether the raise is accepted.
    let steps = [
        ([4, 4, 5], 5, false),
        ([5, 4, 5], 5, false),
        ([5, 5, 5], 6, false),
        // The cluster has this protocol already.
        ([5, 5, 5], 4, false),
        ([5, 4, 5], 5, false),
        ([6, 5, 6], 5, true),
        // Likewise, now that it was raised.
        ([6, 5, 6], 5, false),
    ];
    let mut since = world.state.protocol_since;
    for (protocol_maxima, to, is_accepted) in steps {
        for (node, max) in [1, second, third].into_iter().zip(protocol_maxima) {
            report_protocol(&mut world, node, max);
        }
        let before = world.state.protocol_version;
        let reply = world.apply_as_node(raise(to));
        assert_eq!(reply.is_ok(), is_accepted, "{protocol_maxima:?} to {to}: {reply:?}");
        assert_eq!(world.state.protocol_version, if is_accepted { to } else { before });
        since = if is_accepted { world.state.index } else { since };
        assert_eq!(world.state.protocol_since, since);
    }
    // An older node can no longer join. Only nodes may raise the protocol.
    assert_eq!(join_node(&mut world, 4, 4), Err(Reason::Invalid));
    assert!(join_node(&mut world, 5, 5).is_ok());
    report_protocol(&mut world, second, 6);
    assert_eq!(world.apply_as_admin(raise(6)).unwrap_err().reason, Reason::PermissionDenied);
}

#[test]
fn a_state_of_a_newer_protocol_is_refused() {
    let mut world = world();
    let load = |state: &State| {
        let mut loader = Loader::default();
        for record in state.records() {
            loader.push(decode::<Record>(&encode(&record)).unwrap())?;
        }
        loader.finish()
    };
    world.state.protocol_version = PROTOCOL_VERSION;
    world.state.protocol_since = 7;
    assert_eq!(load(&world.state).unwrap(), world.state);
    world.state.protocol_version = PROTOCOL_VERSION + 1;
    let refused = load(&world.state).unwrap_err();
    assert_eq!(refused, RecordError::Newer(PROTOCOL_VERSION + 1));
    assert!(refused.to_string().contains("install the newer program"), "{refused}");
}

#[test]
fn new_cluster_starts_at_the_newest_protocol() {
    let mut world = World { state: State::default(), now_ms: 1_000 };
    world.apply(Principal::Founder, None, create_cluster(PROTOCOL_VERSION)).reply.unwrap();
    assert_eq!((world.state.protocol_version, world.state.protocol_since), (PROTOCOL_VERSION, 1));
}
