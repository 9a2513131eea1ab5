//! Commands about networks.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{Prefix, ProjectKey, Vlan, decide, nat};
use crate::{
    Draft, Revision, State,
    name::Name,
    rejected::Rejected,
    resource::{Facts, ResourceCommand},
    scope::CommandScope,
};

/// The choices for a new network. The default is a network with prefixes that the cluster draws.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct NetworkSpec {
    /// See [`Network::private`](super::Network::private).
    pub private: bool,
    /// Its first IPv4 prefix, /16 to /29.
    pub prefix: Option<Prefix>,
    /// Its IPv6 prefix, a /64. Only for a private network.
    pub ipv6: Option<Prefix>,
    /// See [`Network::routed`](super::Network::routed).
    pub routed: BTreeSet<Prefix>,
    /// See [`Network::vlan`](super::Network::vlan). It excludes all other fields.
    pub vlan: Option<Vlan>,
}

/// A command about a network. `etag`, if given, must be the network's revision.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum NetworkCommand {
    /// Creates a network.
    Create {
        /// The network's project and name.
        network: ProjectKey,
        /// The network's kind and prefixes.
        spec: NetworkSpec,
    },
    /// Replaces its routed prefixes.
    Update {
        /// The network.
        network: ProjectKey,
        /// See [`Network::routed`](super::Network::routed).
        routed: BTreeSet<Prefix>,
        /// The revision that the change is based on.
        etag: Option<Revision>,
    },
    /// Deletes a network that no VM uses.
    Delete {
        /// The network.
        network: ProjectKey,
        /// The revision that the decision is based on.
        etag: Option<Revision>,
    },
    /// Allows traffic between two networks. It is not transitive.
    Join {
        /// One network.
        network: ProjectKey,
        /// The other one. If it is in another project, the author needs a role in the cluster.
        other: ProjectKey,
    },
    /// Separates two joined networks.
    Leave {
        /// A network of the author's project.
        network: ProjectKey,
        /// The network that it is joined to.
        other: ProjectKey,
    },
    /// Makes a project's `nat` a network that spans hosts, as [`conversion`](super::conversion) previews it. Repeating
    /// it converts the VMs that were left out.
    Convert {
        /// The project.
        project: Name,
    },
}

impl ResourceCommand for NetworkCommand {
    fn facts(&self) -> Facts {
        match self {
            NetworkCommand::Create { spec, .. } if spec.vlan.is_some() => Facts::ADMIN.grows(),
            NetworkCommand::Create { .. } | NetworkCommand::Update { .. } => {
                Facts::OPERATOR.grows()
            }
            NetworkCommand::Delete { .. } => Facts::OPERATOR,
            NetworkCommand::Join { .. } | NetworkCommand::Convert { .. } => Facts::ADMIN.grows(),
            NetworkCommand::Leave { .. } => Facts::ADMIN,
        }
    }

    fn scope(&self, state: &State) -> CommandScope {
        match self {
            NetworkCommand::Create { spec, .. } if spec.vlan.is_some() => CommandScope::Cluster,
            NetworkCommand::Join { network, other } if network.0 != other.0 => {
                CommandScope::Cluster
            }
            NetworkCommand::Create { network: (project, _), .. }
            | NetworkCommand::Convert { project } => CommandScope::project(project),
            NetworkCommand::Update { network, .. }
            | NetworkCommand::Delete { network, .. }
            | NetworkCommand::Join { network, .. }
            | NetworkCommand::Leave { network, .. } => {
                let project = state.networks.get(network).map(|row| &row.project);
                CommandScope::object("network", &network.1, project)
            }
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        match self {
            NetworkCommand::Create { network, spec } => decide::create(draft, network, spec),
            NetworkCommand::Update { network, routed, etag } => {
                decide::update(draft, &network, routed, etag)
            }
            NetworkCommand::Delete { network, etag } => decide::delete(draft, &network, etag),
            NetworkCommand::Join { network, other } => decide::join(draft, &network, &other),
            NetworkCommand::Leave { network, other } => decide::leave(draft, &network, &other),
            NetworkCommand::Convert { project } => nat::convert(draft, &project),
        }
    }
}
