//! Joins a node to a cluster.

use std::{net::IpAddr, path::Path, time::Duration};

use anyhow::{Context, Result, bail};
use domain::{cluster::PROTOCOL_VERSION, id::StoreId, name::Name};
use proto::v1;
use raft_store::identity::{self, CertAuthority};
use tokio::net::TcpStream;

use super::{NodeSetup, init_result::INIT_RESULT_FILE, new_id, reset};
use crate::{
    api::JoinSecret,
    files::{self, IdentityFiles, NodeFile},
    hosts, pinning,
};

/// The subdirectory with the key and store id for joining. It is kept until the setup is [finished](super::write_identity), so
/// that a retry after a lost response uses the same key and gets the same result.
pub(super) const JOIN_DIRECTORY: &str = "joining";

/// Joins the token's cluster, so that the node can be run, and returns the cluster's name. Repeating a join that was
/// interrupted after it had succeeded changes nothing. `far` is set for a far node.
///
/// # Errors
/// If the token is malformed, unknown, used, expired or for another name; if no node is reachable or another cluster
/// responds; or if the clocks differ.
pub async fn join(setup: &NodeSetup<'_>, token: &str, far: Option<&v1::Far>) -> Result<Name> {
    let token = JoinSecret::parse(token).map_err(anyhow::Error::msg)?;
    if files::is_set_up(setup.directory) {
        let IdentityFiles { node, authority, .. } = IdentityFiles::load(setup.directory)?;
        let is_same = identity::pin(authority.keys().current.certificate_pem())? == token.ca_pin;
        if is_same && setup.directory.join(JOIN_DIRECTORY).exists() {
            return Ok(node.cluster_name);
        }
        bail!("{} is set up already; `novacron run` starts it", setup.directory.display());
    }
    if setup.directory.join(INIT_RESULT_FILE).exists() {
        // An `init` was interrupted, and left the log of another cluster.
        reset(setup.directory)?;
    }
    let (request, key_pem) = load_or_create_request(setup.directory)?;
    let store_id = load_or_create_store_id(setup.directory)?;
    let mut failures = Vec::new();
    for address in &token.addresses {
        match request_join(setup, &token, address, &request, store_id, far).await {
            Ok(joined) => return write_identity(setup, &joined, store_id, &key_pem),
            // A refusal is final: all nodes have the same state.
            Err(JoinFailure::Refused(reason)) => bail!("{address} refuses: {reason}"),
            Err(JoinFailure::Unreachable(reason)) => {
                failures.push(format!("  {address}: {reason}"))
            }
        }
    }
    Err(unreachable_error(&failures))
}

/// Returns the local address from which this machine reaches the token's cluster.
///
/// # Errors
/// If the token is malformed, or no node accepts a connection.
pub async fn local_address(token: &str) -> Result<IpAddr> {
    const TIMEOUT: Duration = Duration::from_secs(5);
    let token = JoinSecret::parse(token).map_err(anyhow::Error::msg)?;
    let mut failures = Vec::new();
    for address in &token.addresses {
        match tokio::time::timeout(TIMEOUT, TcpStream::connect(address)).await {
            Ok(Ok(stream)) => return Ok(stream.local_addr()?.ip()),
            Ok(Err(error)) => failures.push(format!("  {address}: {error}")),
            Err(_) => failures.push(format!("  {address}: no response within {TIMEOUT:?}")),
        }
    }
    Err(unreachable_error(&failures))
}

fn unreachable_error(failures: &[String]) -> anyhow::Error {
    anyhow::anyhow!(
        "no node of the cluster could be reached:\n{}\nIs the first node running, and is its API address \
         reachable from here?",
        failures.join("\n")
    )
}

enum JoinFailure {
    Refused(String),
    Unreachable(String),
}

async fn request_join(
    setup: &NodeSetup<'_>,
    token: &JoinSecret,
    address: &str,
    request: &str,
    store_id: StoreId,
    far: Option<&v1::Far>,
) -> Result<v1::JoinResponse, JoinFailure> {
    let unreachable = |error: &dyn std::fmt::Display| JoinFailure::Unreachable(error.to_string());
    let (ca_pem, cluster) = match pinning::fetch_authority(address, token.ca_pin).await {
        Ok(found) => found,
        Err(pinning::PinError::Unreachable(reason)) => {
            return Err(JoinFailure::Unreachable(reason));
        }
        Err(error @ pinning::PinError::OtherCluster) => {
            return Err(JoinFailure::Refused(error.to_string()));
        }
    };
    let client = client::Client::new(client::Options {
        endpoints: vec![address.to_owned()],
        ca_pem,
        server_name: identity::cluster_name(cluster),
        bearer: String::new(),
        deadline: Duration::from_secs(20),
        traceparent: None,
    })
    .map_err(|error| unreachable(&error))?;
    let hosts: Result<_> = setup
        .hosts
        .iter()
        .map(|name| {
            let id = hosts::load_or_create_id(setup.directory, name)?.to_string();
            Ok(v1::JoiningHost { id, name: name.to_string() })
        })
        .collect();
    let message = v1::JoinRequest {
        secret: token.secret.clone(),
        name: setup.name.to_string(),
        peer_address: setup.peer_address.to_owned(),
        api_address: setup.api_address.to_owned(),
        store_id: store_id.to_string(),
        signing_request: request.to_owned(),
        protocol_max: PROTOCOL_VERSION,
        wall_ms: crate::clock::wall_ms(),
        hosts: hosts.map_err(|error| unreachable(&error))?,
        far: far.cloned(),
    };
    let joined = client.call(message, async |channel, request| {
        v1::clusters_client::ClustersClient::new(channel).join(request).await
    });
    joined.await.map_err(|error| match error {
        client::Error::Refused(_) if error.reason() == "NAME_TAKEN" => JoinFailure::Refused(format!(
            "{error}. Change node.name or host.name in the configuration; without one, give --node NAME"
        )),
        client::Error::Refused(_) => JoinFailure::Refused(error.to_string()),
        client::Error::InvalidOption(_) | client::Error::Unreachable(_) | client::Error::Timeout(_) => {
            unreachable(&error)
        }
    })
}

fn write_identity(
    setup: &NodeSetup<'_>,
    joined: &v1::JoinResponse,
    store: StoreId,
    key_pem: &str,
) -> Result<Name> {
    let authority = CertAuthority::load(&joined.authority, &joined.authority_key)?;
    let node_file = NodeFile {
        cluster: joined.cluster_id.parse()?,
        cluster_name: Name::new(&joined.cluster_name)?,
        node: joined.node_id,
        name: setup.name.clone(),
        store,
    };
    if !joined.next_authority.is_empty() {
        let next = CertAuthority::load(&joined.next_authority, &joined.next_authority_key)?;
        files::write_next_authority(setup.directory, &next, domain::authority::Step::Wait)?;
    }
    IdentityFiles::create(setup.directory, &node_file, &authority, &joined.certificate, key_pem)?;
    Ok(node_file.cluster_name)
}

/// Returns the saved signing request and key, creating them on first use.
fn load_or_create_request(data: &Path) -> Result<(String, String)> {
    let path = |name: &str| data.join(JOIN_DIRECTORY).join(name);
    let pair = (std::fs::read_to_string(path("request")), std::fs::read_to_string(path("key")));
    if let (Ok(request), Ok(key)) = pair {
        return Ok((request, key));
    }
    let (request, key) = identity::signing_request()?;
    save_join_file(data, "request", &request)?;
    save_join_file(data, "key", &key)?;
    Ok((request, key))
}

fn load_or_create_store_id(data: &Path) -> Result<StoreId> {
    if let Ok(text) = std::fs::read_to_string(data.join(JOIN_DIRECTORY).join("store")) {
        return text.parse().context("the file joining/store is damaged; remove the directory");
    }
    let store: StoreId = new_id();
    save_join_file(data, "store", &store.to_string())?;
    Ok(store)
}

fn save_join_file(data: &Path, name: &str, text: &str) -> Result<()> {
    let directory = data.join(JOIN_DIRECTORY);
    files::make_directory(&directory)?;
    files::write(&directory.join(name), text)
}
