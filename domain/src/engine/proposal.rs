//! Decides whether a command may enter the log under the protocol in force.
//!
//! A node stops at a field or variant that it does not know. During an upgrade, commands are therefore limited to the names
//! that the previous release knows. No command declares anything for that: its encoding is compared with that release's
//! schema.

mod schema;

#[doc(hidden)]
pub use schema::Schema;

use std::sync::LazyLock;

use crate::{
    State,
    cluster::ClusterCommand,
    codec,
    envelope::Command,
    node::NodeCommand,
    protocol::{PROTOCOL_PREVIOUS, PROTOCOL_VERSION},
    rejected::{Reason, Rejected},
};

/// The snapshot of the test `schema::stored_formats` in the previous release.
#[doc(hidden)]
pub const PREVIOUS_SCHEMA: &str = include_str!("proposal/previous-schema.txt");

static PREVIOUS: LazyLock<Schema> = LazyLock::new(|| Schema::parse(PREVIOUS_SCHEMA));

/// Whether the protocol is one that this release only replays. The leader raises it as soon as it can.
#[must_use]
pub fn awaits_upgrade(state: &State) -> bool {
    state.protocol_version < PROTOCOL_PREVIOUS
}

/// Checks that every member of the cluster can apply the command.
///
/// # Errors
/// [`Reason::UpgradeFirst`] if one may not.
pub fn check(state: &State, command: &Command) -> Result<(), Rejected> {
    let protocol = state.protocol_version;
    if protocol >= PROTOCOL_VERSION {
        return Ok(());
    }

    if awaits_upgrade(state) && !leads_to_upgrade(command) {
        let message = format!(
            "the cluster has protocol {protocol}, and takes no changes until every node runs this version; start the \
             others with it, or remove those that are gone for good with `novacron cluster remove`"
        );
        return Err(Rejected::new(Reason::UpgradeFirst, message));
    }

    if let Some(name) = PREVIOUS.first_unknown_name(&codec::encode(command)) {
        let message = format!(
            "`{name}` needs protocol {PROTOCOL_VERSION}, but the cluster uses {protocol} until every node runs this \
             version; upgrade the others first"
        );
        return Err(Rejected::new(Reason::UpgradeFirst, message));
    }
    Ok(())
}

/// The protocol is raised when all nodes have reported that they support it, or are removed. An empty state has the
/// oldest protocol until the cluster is created.
fn leads_to_upgrade(command: &Command) -> bool {
    matches!(
        command,
        Command::Cluster(ClusterCommand::Create(_) | ClusterCommand::Raise { .. })
            | Command::Node(NodeCommand::Report(_) | NodeCommand::Remove { .. })
    )
}
