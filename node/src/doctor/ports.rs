//! Checks the node's listen addresses.

use std::{io::ErrorKind, net::SocketAddr, time::Duration};

use cli::Finding;
use client::{Client, Options, v1};

use crate::{
    config::Config,
    files::{self, IdentityFiles},
};

pub(super) async fn check_ports(config: &Config) -> Vec<Finding> {
    let node_version = running_version(config).await;
    check_listeners(config, node_version.as_ref())
}

/// Checks both ports. `node_version` is this node's version, if it is running.
pub(super) fn check_listeners(config: &Config, node_version: Option<&String>) -> Vec<Finding> {
    [
        ("port.peer", "node.peer_listen", config.peer_listen()),
        ("port.api", "node.api_listen", config.api_listen()),
    ]
    .map(|(check, field, address)| check_port(check, field, address, node_version))
    .into()
}

fn check_port(
    check: &str,
    field: &str,
    address: SocketAddr,
    node_version: Option<&String>,
) -> Finding {
    match std::net::TcpListener::bind(address) {
        Ok(_) if node_version.is_some() => Finding::bad(
            check,
            format!("this node is running, but does not listen on {address}"),
            format!("restart the node: {field} has changed since it started"),
        ),
        Ok(_) => Finding::good(check, format!("{address} is free")),
        Err(error) if error.kind() == ErrorKind::AddrInUse => match node_version {
            Some(version) => {
                Finding::good(check, format!("this node listens on {address} ({version})"))
            }
            None => Finding::bad(
                check,
                format!(
                    "{address} is in use by another program, or by a node that does not respond"
                ),
                format!("`ss -ltnp` shows the program; stop it, or change {field}"),
            ),
        },
        Err(error) if error.kind() == ErrorKind::AddrNotAvailable => Finding::bad(
            check,
            format!("{address} is not an address of this machine"),
            format!("set {field} to an address that `ip address` lists, or to 0.0.0.0"),
        ),
        Err(error) => Finding::bad(check, format!("{address}: {error}"), format!("change {field}")),
    }
}

/// Returns this node's version, if it is running and responds.
pub async fn running_version(config: &Config) -> Option<String> {
    let data = &config.node.data_directory;
    let files = files::is_set_up(data).then(|| IdentityFiles::load(data).ok()).flatten()?;
    let client = Client::new(Options {
        endpoints: vec![config.node.api_address.get_ref().clone()],
        ca_pem: files.authority.client_pem(),
        server_name: raft_store::identity::cluster_name(files.node.cluster),
        bearer: String::new(),
        deadline: Duration::from_secs(3),
        traceparent: None,
    });
    let client = client.ok()?;
    let call = client.call(v1::GetVersionRequest {}, async |channel, request| {
        v1::clusters_client::ClustersClient::new(channel).get_version(request).await
    });
    call.await.ok().map(|version| version.version)
}
