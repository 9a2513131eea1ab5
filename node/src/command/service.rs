//! The node's systemd service.

use std::time::Duration;

use anyhow::{Result, bail};
use novacron::{
    config::{Config, NETWORK_SOCKET},
    doctor,
    systemd::{self, systemctl},
};
use tokio::time::Instant;

const NODE_UNIT: &str = "novacron.service";
const NETWORK_UNIT: &str = "novacron-net.service";

/// Whether systemd runs on this machine and knows the node's unit.
pub(super) async fn is_installed() -> bool {
    has_unit(NODE_UNIT).await
}

/// Whether systemd runs on this machine and knows the unit of the guard, which kills a host's guests when its lease
/// expires.
pub(super) async fn is_guard_installed() -> bool {
    has_unit("novacron-guard@.service").await
}

/// Whether systemd runs on this machine and knows the unit of `novacron-net`.
pub(super) async fn is_network_installed() -> bool {
    has_unit(NETWORK_UNIT).await
}

async fn has_unit(unit: &str) -> bool {
    systemd::is_running() && systemctl(&["cat", unit]).await.is_ok()
}

/// Enables and starts the configured guards, `novacron-net` and then the node, and waits until the node responds.
pub(super) async fn start(config: &Config) -> Result<()> {
    const TIMEOUT: Duration = Duration::from_secs(60);
    for host in config.host.iter().filter(|host| host.guard.is_some()) {
        let unit = format!("novacron-guard@{}.service", host.name.get_ref());
        systemctl(&["enable", "--now", &unit]).await?;
    }
    let socket = Some(NETWORK_SOCKET.into());
    let has_networks = config.host.iter().any(|host| host.network_socket == socket)
        && is_network_installed().await;
    if has_networks {
        systemctl(&["enable", "--now", NETWORK_UNIT]).await?;
    }
    systemctl(&["enable", "--now", NODE_UNIT]).await?;
    let deadline = Instant::now() + TIMEOUT;
    while doctor::running_version(config).await.is_none() {
        if Instant::now() > deadline {
            bail!("the service was started, but the node does not respond after {TIMEOUT:?}");
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    if has_networks {
        tokio::task::spawn_blocking(await_plan).await?;
    }
    Ok(())
}

/// Waits until the cluster knows that the host can connect networks: a VM that is created earlier stays on its host's
/// NAT. A timeout is no error, because a cluster without a quorum makes no plans.
fn await_plan() {
    const TIMEOUT: Duration = Duration::from_secs(10);
    let client = net_protocol::Client { socket: NETWORK_SOCKET.into(), timeout: TIMEOUT };
    let deadline = Instant::now() + TIMEOUT;
    while !client.status().is_ok_and(|status| status.has_plan) && Instant::now() < deadline {
        std::thread::sleep(Duration::from_millis(100));
    }
}
