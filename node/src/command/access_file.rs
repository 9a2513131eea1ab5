//! The access file that `init` and `join` leave on a machine.

use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context, Result};
use client::{Client, Options, v1};
use novacron::{api::JoinSecret, config::Config, files::IdentityFiles, node_setup};
use tokio::time::Instant;

use super::{membership::write_secret, setup::create_parent};

/// Returns `None` if the file is missing or is not an access file.
pub(super) fn read(path: &Path) -> Option<cli::Access> {
    serde_json::from_str(&cli::read_text(path).ok()?).ok()
}

/// Writes an access file with mode 0600.
pub(super) fn write(path: &Path, access: &cli::Access) -> Result<()> {
    set_aside(path)?;
    write_secret(path, &serde_json::to_string_pretty(access)?)
}

/// Renames an existing access file. It may hold the only credential of a cluster.
pub(super) fn set_aside(path: &Path) -> Result<()> {
    if !path.exists() {
        return Ok(());
    }

    let mut names = (1..1_000).map(|n| PathBuf::from(format!("{}.old{n}", path.display())));
    let old = names.find(|name| !name.exists());
    let old = old.with_context(|| format!("{} exists already; move it away", path.display()))?;
    std::fs::rename(path, &old).with_context(|| format!("cannot rename {}", path.display()))?;
    println!("The previous {} is now {}.", path.display(), old.display());
    Ok(())
}

/// Gives a machine that has joined a credential of its own, unless the file has one that works.
pub(super) async fn grant(config: &Config, token: &str, path: &Path) -> Result<()> {
    let data = &config.node.data_directory;
    let files = IdentityFiles::load(data)?;
    let mut access = cli::Access {
        endpoints: JoinSecret::parse(token).map_err(anyhow::Error::msg)?.addresses,
        fixed_endpoints: false,
        authority: files.authority.client_pem(),
        server_name: raft_store::identity::cluster_name(files.node.cluster),
        bearer: String::new(),
        project: None,
    };
    let existing = read(path).filter(|old| old.authority == access.authority);
    let existing = existing.map(|old| old.bearer);
    if let Some(bearer) = &existing
        && !is_refused(&access, bearer).await?
    {
        return Ok(());
    }
    access.bearer = node_setup::request_credential(data)?;
    if existing.as_ref() == Some(&access.bearer) {
        return Ok(());
    }
    access.endpoints.insert(0, config.node.api_address.get_ref().clone());
    create_parent(path)?;
    write(path, &access)
}

/// Whether the cluster says that the credential is unknown, revoked or expired.
async fn is_refused(access: &cli::Access, bearer: &str) -> Result<bool> {
    let client = Client::new(Options {
        endpoints: access.endpoints.clone(),
        ca_pem: access.authority.clone(),
        server_name: access.server_name.clone(),
        bearer: bearer.to_owned(),
        deadline: Duration::from_secs(20),
        traceparent: None,
    })?;
    let call = client.call(v1::ListCredentialsRequest::default(), async |channel, request| {
        v1::credentials_client::CredentialsClient::new(channel).list_credentials(request).await
    });
    let is_unauthenticated = |status: &tonic::Status| status.code() == tonic::Code::Unauthenticated;
    Ok(matches!(call.await, Err(client::Error::Refused(status)) if is_unauthenticated(&status)))
}

/// Waits until the node, which has just been started, has registered the credential. Returns whether it has.
pub(super) async fn await_registration(data: &Path) -> bool {
    let deadline = Instant::now() + Duration::from_secs(20);
    while node_setup::is_credential_pending(data) && Instant::now() < deadline {
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    !node_setup::is_credential_pending(data)
}

/// Prints how to use an access file.
pub(super) fn print_usage(path: &Path) {
    if path == Path::new(cli::Access::SYSTEM) {
        println!("Manage the cluster:      novacron cluster status");
    } else {
        println!("Manage the cluster:      export NOVACRON_ACCESS={}", path.display());
        println!("                         novacron cluster status");
    }
}
