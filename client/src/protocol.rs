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

#[cfg(test)]
mod tests {
    use prost::Message;
    use tokio::net::TcpListener;
    use tonic::{codegen::http, transport::Endpoint};

    use super::*;

    /// A node that answers every call with its version.
    async fn node_with(protocol_version: u32) -> Node {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let version = v1::Version { protocol_version, ..Default::default() }.encode_to_vec();
        let frame = [&[0, 0, 0, 0, u8::try_from(version.len()).unwrap()], &version[..]].concat();

        tokio::spawn(async move {
            let socket = listener.accept().await.unwrap().0;
            let mut connection = h2::server::handshake(socket).await.unwrap();
            while let Some(Ok((_, mut response))) = connection.accept().await {
                let mut body = response.send_response(http::Response::new(()), false).unwrap();
                body.send_data(frame.clone().into(), false).unwrap();

                let mut trailers = http::HeaderMap::new();
                Status::ok("").add_header(&mut trailers).unwrap();
                body.send_trailers(trailers).unwrap();
            }
        });

        let channel = Endpoint::from_shared(format!("http://{address}")).unwrap().connect_lazy();
        Node { address: address.into(), channel, protocol: Default::default() }
    }

    #[tokio::test]
    async fn old_node_gets_only_requests_that_it_understands() {
        let read = Requirement::of(&v1::ListVmsRequest::default());
        let change = Requirement::of(&v1::CreateVmRequest::default());
        let new_field = Requirement { protocol: 9, field: Some("note") };

        for (requirement, protocol, refusal) in [
            (read, 7, None),
            (change, 7, Some("this program needs protocol 8, but the node at")),
            (change, 8, None),
            (new_field, 8, Some("`note` needs protocol 9, but the node at")),
            (new_field, 9, None),
        ] {
            let checked = requirement.check(&node_with(protocol).await).await;

            match (checked, refusal) {
                (Ok(()), None) => {}
                (Err(status), Some(start)) if status.message().starts_with(start) => {
                    assert_eq!(crate::Error::Refused(Box::new(status)).reason(), "UPGRADE_FIRST");
                }
                (checked, _) => panic!("protocol {protocol}: {checked:?}, not {refusal:?}"),
            }
        }
    }
}
