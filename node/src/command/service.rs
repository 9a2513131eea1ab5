//! The node's systemd service.

use std::{path::Path, process::Stdio, time::Duration};

use anyhow::{Context, Result, bail, ensure};
use novacron::{config::Config, doctor};
use tokio::{process::Command, time::Instant};

const NODE: &str = "novacron.service";

/// Whether systemd runs on this machine and knows the node's unit.
pub(super) async fn is_installed() -> bool {
    has_unit(NODE).await
}

/// Whether systemd runs on this machine and knows the guard's unit.
pub(super) async fn can_guard() -> bool {
    has_unit("novacron-guard@.service").await
}

async fn has_unit(unit: &str) -> bool {
    Path::new("/run/systemd/system").is_dir() && systemctl(&["cat", unit]).await.is_ok()
}

/// Enables and starts the configured guards and then the node, and waits until the node responds.
pub(super) async fn start(config: &Config) -> Result<()> {
    const PATIENCE: Duration = Duration::from_secs(60);
    for host in config.host.iter().filter(|host| host.guard.is_some()) {
        let unit = format!("novacron-guard@{}.service", host.name.get_ref());
        systemctl(&["enable", "--now", &unit]).await?;
    }
    systemctl(&["enable", "--now", NODE]).await?;
    let deadline = Instant::now() + PATIENCE;
    while doctor::answers(config).await.is_none() {
        if Instant::now() > deadline {
            bail!("the service was started, but the node does not respond after {PATIENCE:?}");
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    Ok(())
}

async fn systemctl(arguments: &[&str]) -> Result<()> {
    // systemd itself gives a service 90 s to start, unless its unit says otherwise.
    const PATIENCE: Duration = Duration::from_secs(100);
    let what = format!("systemctl {}", arguments.join(" "));
    let mut command = Command::new("systemctl");
    command.arg("--no-ask-password").args(arguments).stdin(Stdio::null()).kill_on_drop(true);
    let done = tokio::time::timeout(PATIENCE, command.output()).await;
    let output = done
        .with_context(|| format!("`{what}` did not finish within {PATIENCE:?}"))?
        .with_context(|| format!("cannot run `{what}`"))?;
    let said = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "`{what}` failed: {}", said.trim());
    Ok(())
}
