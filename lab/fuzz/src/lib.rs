//! The seed corpus of the fuzz targets: valid samples that NovaCron's own code generates.
#![allow(clippy::expect_used, reason = "an invalid sample ends the run")]

use std::{fs, path::PathBuf};

use domain::{
    State,
    cluster::{Cluster, ClusterCommand, ClusterInit, InitialToken, PROTOCOL_VERSION},
    codec,
    envelope::{Command, Envelope, Request},
    id::Digest,
    lock::LockCommand,
    name::Name,
    principal::Principal,
    project::ProjectCommand,
};
use newtype_uuid::{GenericUuid, TypedUuid, TypedUuidKind};

/// Writes the samples to the directory in `SAMPLES`, if that variable is set.
pub fn write_samples(samples: impl IntoIterator<Item = Vec<u8>>) {
    let Some(directory) = std::env::var_os("SAMPLES").map(PathBuf::from) else { return };
    for (n, sample) in samples.into_iter().enumerate() {
        fs::write(directory.join(format!("sample-{n}")), sample).expect("samples can be written");
    }
}

fn id<K: TypedUuidKind>(n: u128) -> TypedUuid<K> {
    TypedUuid::from_untyped_uuid(uuid::Uuid::from_u128(n))
}

/// A few encoded commands, and the state after applying them.
#[must_use]
pub fn history() -> (Vec<Vec<u8>>, State) {
    let name = |text: &str| Name::new(text).expect("the name is valid");
    let lock = (name("default"), name("deploy"));
    let commands = [
        Command::Cluster(ClusterCommand::Create(Box::new(ClusterInit {
            cluster: Cluster { id: id(1), name: name("sample") },
            protocol_version: PROTOCOL_VERSION,
            node: 1,
            node_name: name("n1"),
            peer_address: "10.0.0.1:7443".to_owned(),
            api_address: "10.0.0.1:8443".to_owned(),
            store: id(2),
            key_sha256: Digest::ZERO,
            admin: id(3),
            admin_sha256: Digest::ZERO,
            tokens: vec![InitialToken {
                token: id(4),
                secret_sha256: Digest::ZERO,
                node: Some(name("n2")),
                expires_wall_ms: 9,
            }],
        }))),
        Command::Project(ProjectCommand::Create { name: name("web") }),
        Command::Lock(LockCommand::Acquire {
            lock,
            ticket: id(5),
            owner: "client".to_owned(),
            ttl_ms: 5_000,
            wait_ms: 0,
        }),
    ];
    let (mut state, mut samples) = (State::default(), Vec::new());
    for (index, command) in (1..).zip(commands) {
        let principal = if index == 1 { Principal::Founder } else { Principal::Credential(id(3)) };
        let request = Request { id: id(index.into()), digest: Digest::ZERO, since: None };
        let request = (index > 1).then_some(request);
        let envelope =
            Envelope { at_ms: index, wall_ms: index, principal, request, origin: None, trace: None, command };
        samples.push(codec::encode(&envelope));
        state = state.apply(index, envelope).state;
    }
    (samples, state)
}
