//! The node's systemd service.

use std::time::Duration;

use anyhow::{Result, bail};
use novacron::{
    config::Config,
    doctor,
    systemd::{self, systemctl},
};
use tokio::time::Instant;

const NODE_UNIT: &str = "novacron.service";

/// Whether systemd runs on this machine and knows the node's unit.
pub(super) async fn is_installed() -> bool {
    has_unit(NODE_UNIT).await
}

/// Whether systemd runs on this machine and knows the unit of the guard, which kills a host's guests when its lease
/// expires.
pub(super) async fn is_guard_installed() -> bool {
    has_unit("novacron-guard@.service").await
}

async fn has_unit(unit: &str) -> bool {
    systemd::is_running() && systemctl(&["cat", unit]).await.is_ok()
}

/// Enables and starts the configured guards and then the node, and waits until the node responds.
pub(super) async fn start(config: &Config) -> Result<()> {
    const TIMEOUT: Duration = Duration::from_secs(60);
    for host in config.host.iter().filter(|host| host.guard.is_some()) {
        let unit = format!("novacron-guard@{}.service", host.name.get_ref());
        systemctl(&["enable", "--now", &unit]).await?;
    }
    systemctl(&["enable", "--now", NODE_UNIT]).await?;
    let deadline = Instant::now() + TIMEOUT;
    while doctor::running_version(config).await.is_none() {
        if Instant::now() > deadline {
            bail!("the service was started, but the node does not respond after {TIMEOUT:?}");
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    Ok(())
}
