//! Emergency access: root on a node gets an admin credential by proving that it can read the key of the cluster's CA.

use anyhow::{Context, Result, ensure};
use client::{Client, Options, v1, v1::credentials_client::CredentialsClient};
use raft_store::identity::cluster_name;
use serde::{Deserialize, Serialize};
use std::time::Duration;

use crate::{
    clock::wall_ms, config::Config, files::IdentityFiles, keyring::Keyring, sealing::Sealer,
};

const PURPOSE: &str = "emergency";
/// Lifetime of a proof, ms. Long enough to tolerate clock skew between two nodes.
const PROOF_TTL_MS: u64 = 300_000;
/// Timeout of the request.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The request, sealed with a key that only this cluster's nodes have.
#[derive(Serialize, Deserialize)]
struct Proof {
    reason: String,
    until_ms: u64,
}

/// Verifies a proof and returns the reason in it.
///
/// # Errors
/// If the proof is invalid or has expired.
pub(crate) fn reason(authority: &Keyring, proof: &str) -> Result<String, &'static str> {
    let text = Sealer::new(authority).open_token(proof, PURPOSE);
    let proof = text.and_then(|text| serde_json::from_slice::<Proof>(&text).ok());
    let proof = proof.ok_or("the proof was not created by root on a node of this cluster")?;
    if wall_ms() < proof.until_ms { Ok(proof.reason) } else { Err("the proof has expired") }
}

/// Asks the cluster for an admin credential, as root on the node with this configuration.
///
/// # Errors
/// If this machine is not a node, its key cannot be read, or the cluster does not grant access.
pub async fn access(config: &Config, reason: &str) -> Result<cli::Access> {
    ensure!(!reason.trim().is_empty(), "--reason is empty; say why this is needed");
    let files = IdentityFiles::load(&config.node.data_directory)?;
    let proof = Proof { reason: reason.trim().to_owned(), until_ms: wall_ms() + PROOF_TTL_MS };
    let proof = Sealer::new(&files.authority).seal_token(&serde_json::to_vec(&proof)?, PURPOSE);
    let access = cli::Access {
        endpoints: vec![config.node.api_address.get_ref().clone()],
        fixed_endpoints: false,
        authority: files.authority.client_pem(),
        server_name: cluster_name(files.node.cluster),
        bearer: String::new(),
        project: None,
    };
    let client = Client::new(Options {
        endpoints: access.endpoints.clone(),
        ca_pem: access.authority.clone(),
        server_name: access.server_name.clone(),
        bearer: String::new(),
        deadline: TIMEOUT,
        traceparent: None,
    })?;
    let request = v1::CreateEmergencyCredentialRequest { proof };
    let response = client.call(request, async |channel, request| {
        CredentialsClient::new(channel).create_emergency_credential(request).await
    });
    let response = response.await.context("the cluster did not grant emergency access")?;
    Ok(cli::Access { bearer: response.bearer, ..access })
}
