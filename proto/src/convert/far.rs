//! Far nodes.

use domain::{
    node::{Far, Node},
    rejected::Rejected,
};

use super::name;
use crate::v1;

/// The work that a node takes, as the API shows it. `None` unless it is far.
#[must_use]
pub fn far(node: &Node) -> Option<v1::Far> {
    let stores = node.reached_stores.iter().map(ToString::to_string).collect();
    Some(v1::Far { stores, ..work(node.far.as_ref()?) })
}

pub(super) fn work(far: &Far) -> v1::Far {
    v1::Far {
        projects: far.projects.iter().map(ToString::to_string).collect(),
        replicas: far.holds_replicas,
        ports: far.publishes_ports,
        stores: Vec::new(),
    }
}

/// Reads the field `far` of a request.
///
/// # Errors
/// If a project's name is invalid.
pub fn read_far(far: &v1::Far) -> Result<Far, Rejected> {
    let projects = far.projects.iter().map(|project| name("far.projects", project));

    Ok(Far {
        projects: projects.collect::<Result<_, _>>()?,
        holds_replicas: far.replicas,
        publishes_ports: far.ports,
    })
}
