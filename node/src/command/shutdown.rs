//! `cluster shutdown` on one of the cluster's machines. A UPS relies on it, so this machine goes down even if the
//! cluster cannot help (docs/adr/0092).

use std::{
    io::Write as _,
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    time::{Duration, SystemTime},
};

use anyhow::{Context, Result};
use cli::{GlobalOptions, ShutdownEnd};
use client::v1::{self, clusters_client::ClustersClient};
use novacron::{
    config::{PowerOffConfig, location},
    files::IdentityFiles,
    power_off,
};
use tokio::time::{Instant, sleep, timeout};

use super::access_file;

pub(super) async fn run(within_seconds: u32, common: GlobalOptions) -> Result<()> {
    let config = own_config(&common);
    let data = config.as_ref().and_then(|own| own.data_directory.as_deref());
    let earlier = data.and_then(power_off::last_success);

    let bring_down = async |end| {
        let Some(config) = &config else { return Ok(()) };
        if config.program.is_empty() {
            warn("this machine stays on: its cluster.toml has no valid maintenance.power_off");
            return Ok(());
        }

        match end {
            ShutdownEnd::GuestsStopped => {
                if await_node(data, earlier).await || has_started_again(&common).await {
                    return Ok(());
                }
                warn("its node has not powered this machine off, so this command does");
            }
            ShutdownEnd::Failed => {
                warn("the cluster cannot shut down, so this machine powers off by itself");
            }
        }

        power_off::ask_unattended_guests(config).await;
        let ended = power_off::run(&config.program, data, || true).await;
        ended.context("cannot power this machine off")
    };
    cli::shut_down(within_seconds, common.clone(), bring_down).await
}

/// Prints a warning. Unlike `eprintln!`, it survives a standard error that was closed.
fn warn(text: &str) {
    let _ = writeln!(std::io::stderr(), "warning: {text}");
}

/// Returns this machine's configuration, if it is a node of the selected cluster and the caller is the node's user.
fn own_config(common: &GlobalOptions) -> Option<PowerOffConfig> {
    let access_path = common.access_file().ok();
    let selected = access_path.as_deref().and_then(access_file::read);
    let beside_access = access_path.as_ref().map(|path| path.with_file_name("cluster.toml"));

    let file = std::env::var_os("NOVACRON_CONFIG").map(PathBuf::from);
    let file = file.or_else(|| beside_access.clone().filter(|path| is_trusted(path)));
    let file = file.unwrap_or_else(|| location::SYSTEM.into());
    if !is_trusted(&file) {
        return None;
    }
    let config = PowerOffConfig::read(&file)
        .inspect_err(|error| {
            warn(&format!("this machine may stay on: {}: {error}", file.display()));
        })
        .ok()?;

    let data = config.data_directory.as_deref();
    let identity = data.and_then(|data| IdentityFiles::load(data).ok());
    let is_member = match selected.zip(identity) {
        Some((access, files)) => {
            access.server_name == raft_store::identity::cluster_name(files.node.cluster)
        }
        // A lost file must not keep the machine on, and a mistyped one must not power it off.
        None => access_path.is_none_or(|path| path == file.with_file_name("access.json")),
    };
    is_member.then_some(config)
}

/// Whether a file belongs to the caller. Another user's file must not choose a program for root, who gets a warning.
fn is_trusted(path: &Path) -> bool {
    let Ok(file) = path.metadata() else { return false };
    let caller = rustix::process::geteuid();
    let is_own = file.uid() == caller.as_raw();

    if !is_own && caller.is_root() {
        let path = path.display();
        warn(&format!("this machine may stay on: {path} is ignored, since root does not own it"));
    }
    is_own
}

/// Waits for the node to run the program. Returns whether it has.
async fn await_node(data: Option<&Path>, earlier: Option<SystemTime>) -> bool {
    let deadline = Instant::now() + Duration::from_secs(12);
    while data.and_then(power_off::last_success) == earlier {
        if Instant::now() >= deadline {
            return false;
        }
        sleep(Duration::from_millis(200)).await;
    }
    true
}

/// Whether a quorum says that the shutdown has ended.
async fn has_started_again(common: &GlobalOptions) -> bool {
    let Ok(client) = common.client() else { return false };
    let call = client.call(v1::GetClusterRequest::default(), async |channel, request| {
        ClustersClient::new(channel).get_cluster(request).await
    });
    let Ok(Ok(cluster)) = timeout(Duration::from_secs(3), call).await else { return false };

    let is_down = |activity: &v1::Activity| activity.kind == "shutdown" && activity.step != "start";
    !cluster.activities.iter().any(is_down)
}
