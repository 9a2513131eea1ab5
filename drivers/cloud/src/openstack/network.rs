//! The network, subnet and security groups of new servers. They belong to the user, and are only read.

use drivers::{DriverError, ErrorKind};
use serde::Deserialize;

use super::{call::Service, session::Session};
use crate::Options;

/// Advice on how to select a network.
const REMEDY: &str = "name one with `novacron provider update --option network=NAME`";

/// The ids of what the options name.
#[derive(Clone)]
pub(super) struct Attachment {
    /// None: nova uses the project's only network, creates one if it may, or refuses if there are several.
    pub(super) network: Option<String>,
    pub(super) subnet: Option<String>,
    /// Empty: the project's default group.
    pub(super) security_groups: Vec<String>,
    pub(super) floating_network: Option<String>,
}

#[derive(Deserialize)]
struct List {
    #[serde(alias = "networks", alias = "subnets", alias = "security_groups")]
    items: Vec<Named>,
}

#[derive(Deserialize)]
struct Named {
    id: String,
    name: String,
    /// Only subnets have one.
    network_id: Option<String>,
}

/// A kind of neutron's resources: the call's name, its path, and the plural for messages.
type Collection = (&'static str, &'static str, &'static str);

const NETWORKS: Collection = ("list-networks", "/networks?fields=id&fields=name", "networks");
const SUBNETS: Collection =
    ("list-subnets", "/subnets?fields=id&fields=name&fields=network_id", "subnets");
const GROUPS: Collection =
    ("list-security-groups", "/security-groups?fields=id&fields=name", "security groups");

/// Finds the one resource with the name or id `wanted`.
async fn find(
    session: &Session,
    (call, path, plural): Collection,
    wanted: &str,
) -> Result<Named, DriverError> {
    let mut found = session.get::<List>(call, Service::Network, path).await?.items;
    found.retain(|it| it.id == wanted || it.name == wanted);
    let count = found.len();
    found.pop().filter(|_| count == 1).ok_or_else(|| {
        let message =
            format!("the project has {count} {plural} named {wanted}; name one by its id");
        DriverError::new(ErrorKind::Permanent, message)
    })
}

/// Looks up what the options name.
pub(super) async fn resolve(
    session: &Session,
    options: &Options,
) -> Result<Attachment, DriverError> {
    let refused = |message: &str| Err(DriverError::new(ErrorKind::Permanent, message));
    let (mut network, mut subnet, mut floating_network) = (None, None, None);
    if let Some(name) = &options.network {
        network = Some(find(session, NETWORKS, name).await?.id);
    }
    if let Some(name) = options.subnets.first() {
        let found = find(session, SUBNETS, name).await?;
        if network.is_some() && network != found.network_id {
            return refused("option subnet: it is not in the network that is named");
        }
        (network, subnet) = (found.network_id, Some(found.id));
    }
    if let Some(name) = &options.floating_network {
        if network.is_none() {
            return refused("option floating-network: it needs the option network or subnet");
        }
        floating_network = Some(find(session, NETWORKS, name).await?.id);
    }
    let mut security_groups = Vec::new();
    for name in &options.security_groups {
        security_groups.push(find(session, GROUPS, name).await?.id);
    }
    Ok(Attachment { network, subnet, security_groups, floating_network })
}

/// Adds the remedy to nova's error for a project with several networks.
pub(super) fn add_remedy(error: DriverError) -> DriverError {
    if error.message.contains("Multiple possible networks") {
        return DriverError::new(error.kind, format!("{}; {REMEDY}", error.message));
    }
    error
}
