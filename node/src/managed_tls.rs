//! TLS for live migration, set up by the node: the certificates of libvirtd and QEMU, and libvirtd's TLS port.
//!
//! The certificates are in libvirt's default locations, so its configuration files stay as they are. See
//! docs/adr/0045.

mod certificates;
mod etc;
#[cfg(test)]
mod tests;

use std::{
    sync::{Arc, Weak},
    time::{Duration, Instant},
};

use actors::Problems;
use anyhow::{Context, Result, ensure};
use domain::id::NodeId;
use drivers::Retry;
use raft_store::Store;

use crate::{
    clock::wall_ms,
    config::Config,
    files::IdentityFiles,
    keyring::{Keyring, Keys},
    systemd::{self, systemctl},
};
use certificates::Issuer;
pub(crate) use etc::Etc;

const SERVICE: &str = "libvirtd.service";
pub(crate) const TLS_SOCKET: &str = "libvirtd-tls.socket";

/// Keeps this machine's certificates current and its port open.
pub struct ManagedTls {
    keyring: Keyring,
    node: NodeId,
    /// The name or IP address at which other hosts reach this one.
    address: String,
    etc: Etc,
}

impl ManagedTls {
    /// Returns `None` unless a host of this configuration has `managed_tls`.
    ///
    /// # Errors
    /// If the host's `migration_uri` names no machine.
    pub fn of(config: &Config, files: &IdentityFiles) -> Result<Option<ManagedTls>> {
        let Some(host) = config.host.iter().find(|host| host.managed_tls) else { return Ok(None) };
        let uri = host.migration_uri.as_deref().unwrap_or_default();
        let address = host_of(uri).with_context(|| format!("{uri} has no host name or address"))?;
        let (keyring, node) = (files.authority.clone(), files.node.node);
        keyring.set_in_libvirt(Weak::new());
        Ok(Some(ManagedTls { keyring, node, address, etc: Etc::system() }))
    }

    /// Writes the certificates and opens the port before the node runs. Only this node is trusted until then.
    ///
    /// # Errors
    /// If an admin has set up libvirt's TLS, a file cannot be written, or libvirtd does not start.
    pub async fn prepare(&self) -> Result<()> {
        self.write(&self.keyring.keys(), &[])?;
        activate().await
    }

    /// Follows the cluster's members and its CA, and renews the certificates, until the task is dropped.
    pub async fn maintain(self, store: Store, problems: Arc<Problems>) {
        const POLL_INTERVAL: Duration = Duration::from_millis(500);
        const CHECK_INTERVAL: Duration = Duration::from_secs(60);
        const RETRY_DELAY: Duration = Duration::from_secs(5);
        // A retry may restart libvirtd, so lasting failures are retried rarely.
        const RETRY_DELAY_MAX: Duration = Duration::from_secs(3_600);
        let (mut trusted, mut due, mut delay) = (Vec::new(), Instant::now(), RETRY_DELAY);
        // An earlier process may have ended between writing the files and loading them.
        let mut is_loaded = false;
        let mut used = self.keyring.keys();
        loop {
            let members: Vec<NodeId> = store.view().state.nodes.keys().copied().collect();
            let keys = self.keyring.keys();
            if members != trusted || !Arc::ptr_eq(&keys, &used) || due <= Instant::now() {
                let applied = match self.write(&keys, &members) {
                    Ok(false) if is_loaded => Ok(()),
                    Ok(_) => activate().await,
                    Err(error) => Err(error),
                };
                (trusted, used, is_loaded) = (members, keys, applied.is_ok());

                let step = problems.task("migration_tls", "set up TLS for live migration");
                let applied = applied.map_err(|error| format!("{error:#}"));
                if step.report_with(Retry::After(delay), applied).is_none() {
                    (due, delay) = (Instant::now() + delay, (delay * 2).min(RETRY_DELAY_MAX));
                } else {
                    self.keyring.set_in_libvirt(Arc::downgrade(&used));
                    (due, delay) = (Instant::now() + CHECK_INTERVAL, RETRY_DELAY);
                }
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Returns whether a file has changed.
    fn write(&self, keys: &Keys, members: &[NodeId]) -> Result<bool> {
        let mut issuer = Issuer::new(keys.issuing(), self.node, self.address.clone())?;
        for other in keys.trusted().filter(|it| !Arc::ptr_eq(it, keys.issuing())) {
            issuer.other = Some(Issuer::new(other, self.node, String::new())?.into());
        }
        tokio::task::block_in_place(|| self.etc.write(&issuer, members, wall_ms() / 1_000))
    }
}

/// Returns the host name or address in a URI, without the brackets of an IPv6 address.
pub(crate) fn host_of(uri: &str) -> Option<String> {
    let uri: http::Uri = uri.parse().ok()?;
    let host = uri.scheme().and(uri.host())?.trim_matches(['[', ']']);
    (!host.is_empty()).then(|| host.to_owned())
}

/// Checks that the node can manage libvirt's TLS on this machine.
///
/// # Errors
/// If systemd does not start libvirtd, or an admin has set up its TLS.
pub async fn check_machine() -> Result<()> {
    ensure!(
        systemd::is_active("libvirtd.socket").await,
        "libvirtd is not started by the systemd unit libvirtd.socket"
    );
    Etc::system().check_unclaimed()
}

/// Makes libvirtd listen with the current files. Guests keep running.
async fn activate() -> Result<()> {
    const RELOAD_TIMEOUT: Duration = Duration::from_secs(30);
    if systemd::is_active(TLS_SOCKET).await {
        // Unlike a restart, this does not abort migrations.
        let reload = ["-c", "libvirtd:///system", "server-update-tls", "libvirtd"];
        return systemd::run("virt-admin", &reload, RELOAD_TIMEOUT).await;
    }
    // systemd refuses to start a socket whose service is running. With this dependency, one restart does both, and no
    // client can start the service in between.
    systemctl(&["add-wants", SERVICE, TLS_SOCKET]).await?;
    // libvirtd does not start with an expired certificate, so its units may have reached their start limit.
    systemctl(&["reset-failed", "libvirtd*"]).await?;
    systemctl(&["restart", SERVICE]).await?;
    ensure!(
        systemd::is_active(TLS_SOCKET).await,
        "{TLS_SOCKET} does not start; `systemctl status {TLS_SOCKET}` says why"
    );
    Ok(())
}

/// Closes the port and deletes the certificates, unless an admin has replaced one of them or set other ones in
/// libvirtd.conf. Returns whether it did. Guests keep running.
///
/// # Errors
/// If systemd fails or a file cannot be deleted.
pub async fn close() -> Result<bool> {
    let etc = Etc::system();
    if !etc.is_managed() {
        return Ok(false);
    }
    // libvirt may have been uninstalled.
    if systemd::is_running() && systemctl(&["cat", TLS_SOCKET]).await.is_ok() {
        systemctl(&["disable", "--now", TLS_SOCKET]).await?;
        // libvirtd keeps listening on its copy of the socket until it exits.
        systemctl(&["try-restart", SERVICE]).await?;
    }
    etc.remove()?;
    Ok(true)
}
