//! The admin credential of a machine that has joined. `join` creates its secret, and the running node registers it.

use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context, Result};
use domain::{
    credential::{CredentialCommand, NodeCredential},
    envelope::Command,
    id::{CredentialId, Digest},
};
use raft_store::Store;

use super::{joining::JOIN_DIRECTORY, new_id, remove_if_exists};
use crate::{
    api::{format_bearer, random_secret},
    files,
};

/// The credential's id and hash, until the cluster has them. A reset deletes it with the node's identity.
fn request_file(data: &Path) -> PathBuf {
    data.join("identity/credential.json")
}

/// Creates a credential for the node to register, and returns its bearer text. A `join` that is repeated after an
/// interruption gets the same one.
///
/// # Errors
/// If the data directory cannot be written.
pub fn request_credential(data: &Path) -> Result<String> {
    let saved = data.join(JOIN_DIRECTORY).join("credential");
    let (credential, secret): (CredentialId, String) = match std::fs::read_to_string(&saved) {
        Ok(text) => serde_json::from_str(&text)
            .with_context(|| format!("{} is damaged; remove it", saved.display()))?,
        Err(_) => (new_id(), random_secret()),
    };
    files::write(&saved, &serde_json::to_string(&(credential, &secret))?)?;
    let request = NodeCredential { credential, secret_sha256: Digest::sha256(secret.as_bytes()) };
    files::write(&request_file(data), &serde_json::to_string(&request)?)?;
    Ok(format_bearer(credential, &secret))
}

/// Whether a requested credential is not registered yet.
#[must_use]
pub fn is_credential_pending(data: &Path) -> bool {
    request_file(data).exists()
}

/// Registers the requested credential, if there is one.
pub async fn register_credential(store: Store, data: PathBuf) {
    const RETRY_DELAY_MAX: Duration = Duration::from_secs(600);

    // A node that has just joined has no state yet.
    store.await_upgrade().await;

    let mut delay = Duration::from_secs(1);
    while raft_store::off_worker(|| is_credential_pending(&data)) {
        if let Err(error) = propose(&store, &request_file(&data)).await {
            let error = format!("{error:#}");
            tracing::warn!(%error, "cannot register this machine's credential; retrying");
            tokio::time::sleep(delay).await;
            delay = (delay * 2).min(RETRY_DELAY_MAX);
        }
    }
}

async fn propose(store: &Store, file: &Path) -> Result<()> {
    let request = serde_json::from_str(&raft_store::off_worker(|| std::fs::read_to_string(file))?)
        .with_context(|| format!("{} is damaged; remove it", file.display()))?;
    store.propose_as_node(Command::Credential(CredentialCommand::ForNode(request))).await?;
    raft_store::off_worker(|| remove_if_exists(file))
}
