//! The commands that a node may propose while the cluster has an older protocol.

use novacron_domain::{
    State,
    cluster::{ClusterCommand, PROTOCOL_OLDEST, PROTOCOL_PREVIOUS, PROTOCOL_VERSION},
    codec::encode,
    envelope::Command,
    node::NodeCommand,
    proposal::{self, PREVIOUS_SCHEMA, Schema},
    rejected::Reason,
};

use crate::{sample, world::health};

fn check(protocol: u32, command: &Command) -> Result<(), Reason> {
    let mut state = State::default();
    state.protocol_version = protocol;
    proposal::check(&state, command).map_err(|rejected| rejected.reason)
}

#[test]
fn older_protocols_allow_only_what_leads_to_the_upgrade() {
    let refused = Err(Reason::UpgradeFirst);
    for (command, expected) in [
        (Command::Node(NodeCommand::Report(Box::new(health(1)))), Ok(())),
        (Command::Node(NodeCommand::Remove { node: 2 }), Ok(())),
        (Command::Cluster(ClusterCommand::Raise { to: PROTOCOL_VERSION }), Ok(())),
        (Command::Cluster(ClusterCommand::Tick(State::default().last_tick_hash)), refused),
        (Command::Node(NodeCommand::SetFar { node: 2, far: None }), refused),
    ] {
        for protocol in PROTOCOL_OLDEST..PROTOCOL_PREVIOUS {
            assert_eq!(check(protocol, &command), expected, "{command:?} at {protocol}");
        }
        assert_eq!(check(PROTOCOL_PREVIOUS, &command), Ok(()), "{command:?}");
    }
}

/// Removes each field and variant from the schema in turn. A command that has it must then be refused for that name.
#[test]
fn name_that_the_schema_lacks_is_found() {
    let commands: Vec<_> = sample::commands().iter().map(encode).collect();
    for (title, line, name) in [
        ("enum envelope.command", "  Volume: envelope.command.Volume", "Volume"),
        ("enum envelope.command.Cluster", "  Raise", "Raise"),
        ("enum envelope.command.Node", "    node: u64", "node"),
        ("struct spec", "  memory_mib: u32", "memory_mib"),
    ] {
        let (before, after) = PREVIOUS_SCHEMA.split_once(&format!("{title}\n")).unwrap();
        let after = after.replacen(&format!("{line}\n"), "", 1);
        let schema = Schema::parse(&format!("{before}{title}\n{after}"));

        let mut found = commands.iter().filter_map(|command| schema.first_unknown_name(command));
        assert!(found.any(|unknown| unknown == name), "{title}: {name}");
    }
}
