//! Keeps a request from a node that is too old for it. Such a node would ignore the fields that it does not know.

use std::{collections::HashMap, sync::atomic::Ordering};

use proto::{ApiRequest, PROTOCOL_PREVIOUS, v1};
use tonic::{Code, Request, Status};
use tonic_types::{ErrorDetails, StatusExt};

use crate::nodes::Node;

/// The protocol that a node must know to understand a request.
#[derive(Clone, Copy)]
pub(crate) struct Requirement {
    protocol: u32,
    /// The field that needs it; `None` if every change does.
    field: Option<&'static str>,
}

impl Requirement {
    pub(crate) fn of<Q: ApiRequest>(message: &Q) -> Requirement {
        match message.newest_field() {
            Some(field) => Requirement { protocol: field.protocol, field: Some(field.name) },
            None if message.is_change() => Requirement { protocol: PROTOCOL_PREVIOUS, field: None },
            None => Requirement { protocol: 0, field: None },
        }
    }

    /// Asks the node for its version, unless it is known to be new enough.
    pub(crate) async fn check(self, node: &Node) -> Result<(), Status> {
        if node.protocol.load(Ordering::Relaxed) >= self.protocol {
            return Ok(());
        }

        let mut clusters = v1::clusters_client::ClustersClient::new(node.channel.clone());
        let version = clusters.get_version(Request::new(v1::GetVersionRequest {})).await?;
        let protocol = version.into_inner().protocol_version;
        node.protocol.store(protocol, Ordering::Relaxed);
        if protocol >= self.protocol {
            return Ok(());
        }
        Err(self.refusal(&node.address, protocol))
    }

    fn refusal(self, address: &str, protocol: u32) -> Status {
        let needed = self.protocol;
        let message = match self.field {
            Some(field) => format!(
                "`{field}` needs protocol {needed}, but the node at {address} has {protocol}; upgrade the cluster first"
            ),
            None => format!(
                "this program needs protocol {needed}, but the node at {address} has {protocol}; upgrade the cluster \
                 first, or use the program of its release"
            ),
        };
        let details = ErrorDetails::with_error_info("UPGRADE_FIRST", "novacron", HashMap::new());
        Status::with_error_details(Code::FailedPrecondition, message, details)
    }
}
