//! How a release handles data from a newer protocol.

use std::assert_matches;

use domain::{
    cluster::{ClusterCommand, PROTOCOL_VERSION},
    codec,
    envelope::{Command, Envelope},
    node::{HealthReport, NodeCommand},
    principal::Principal,
};

use super::{at, command, view};
use crate::{
    DataDirError,
    snapshot::{Header, list, read, write},
    state_machine::ViewBuilder,
    types::{ApplyResult, LogEntry, Members, Payload},
    view::View,
};

const NEWER: u32 = PROTOCOL_VERSION + 1;

fn apply_entry(
    builder: &mut ViewBuilder,
    index: u64,
    envelope: &Envelope,
) -> std::io::Result<ApplyResult> {
    let payload = Payload::Proposal(codec::encode(envelope).into());
    builder.apply(LogEntry { at: at(index), payload })
}

fn by_node(command: Command) -> Envelope {
    let (principal, request) = (Principal::Node(1), None);
    Envelope { at_ms: 9, wall_ms: 9, principal, request, origin: None, trace: None, command }
}

fn has_remedy(stopped: &std::io::Result<ApplyResult>) -> bool {
    let error = stopped.as_ref().err().map(ToString::to_string).unwrap_or_default();
    error.contains("install the newer program")
}

#[test]
fn node_stops_at_the_entry_that_starts_a_newer_protocol() {
    let mut created = command(1);
    if let Command::Cluster(ClusterCommand::Create(founding)) = &mut created.command {
        founding.protocol_version = NEWER;
    }
    assert!(has_remedy(&apply_entry(&mut ViewBuilder::of(View::default()), 1, &created)));

    // A refused command to raise the protocol changes nothing and does not stop the node.
    let raise = by_node(Command::Cluster(ClusterCommand::Raise { to: NEWER }));
    let mut builder = ViewBuilder::of(view(3));
    let refused = apply_entry(&mut builder, 4, &raise).unwrap();
    assert_matches!(refused, ApplyResult(Some(Err(_))));
    let report = HealthReport {
        disk_used_percent: 1,
        condition: None,
        version: "0.9.0".to_owned(),
        protocol_max: NEWER,
        peer_address: String::new(),
        api_address: String::new(),
        refused_hosts: Default::default(),
        problems: Vec::new(),
    };
    let report = by_node(Command::Node(NodeCommand::Report(Box::new(report))));
    apply_entry(&mut builder, 5, &report).unwrap().0.unwrap().unwrap();
    assert!(has_remedy(&apply_entry(&mut builder, 6, &raise)));
}

#[test]
fn snapshot_of_a_newer_protocol_is_refused_and_kept() {
    let directory = tempfile::tempdir().unwrap();
    let mut state = view(30).state;
    state.protocol_version = NEWER;
    let header = Header { at: Some(at(30)), members: Members::default(), members_at: None };
    let file = write(directory.path(), header, &state).unwrap();
    let refused = read(&file.path).unwrap_err();
    assert!(matches!(refused, DataDirError::NewerFormat { .. }), "{refused}");
    assert!(refused.to_string().contains("install the newer program"), "{refused}");
    assert_eq!(list(directory.path()).unwrap(), [file.path]);
}
