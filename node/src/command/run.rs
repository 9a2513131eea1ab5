//! `novacron run`: runs a node in the foreground until it gets a signal.

use std::{path::Path, sync::Arc};

use actors::StopReason;
use anyhow::Result;
use novacron::{
    config::{Config, location},
    daemon::{Daemon, DaemonOptions},
    files::IdentityFiles,
    hosts,
    links::PeerLinks,
    logs,
    managed_tls::{self, ManagedTls},
    node_setup,
    systemd::is_shutting_down,
    upkeep::UpkeepOptions,
};
use raft_store::WalOptions;
use tokio::{process::Command, task::JoinSet};

use super::{ConfigFile, notify};

pub(super) async fn run(file: &ConfigFile) -> Result<()> {
    let file = file.find()?;
    let config = Config::read(&file)?;
    logs::start(&config.log);
    let data = config.node.data_directory.clone();
    let files = IdentityFiles::load(&data)?;
    logs::set_node_name(files.node.name.as_str());
    if let Err(error) = super::resident::lock_code() {
        tracing::warn!(%error, "cannot lock the node's code in memory; a host without free memory may lose its lease");
    }
    start_traces(&config, files.node.name.as_str())?;
    let tls = ManagedTls::of(&config, &files)?;
    let links = Arc::<PeerLinks>::default();
    let options = DaemonOptions {
        peer_listen: config.peer_listen(),
        peer_address: config.node.peer_address.get_ref().clone(),
        api_listen: config.api_listen(),
        api_address: config.node.api_address.get_ref().clone(),
        timing: config.timing(),
        wal: wal_options(),
        hosts: hosts::local_hosts(&data, &config.host, &links)?,
        links,
        drives_zones: config.node.rents,
        fencing_agents: config.fencing_agents(),
        power_programs: config.power_programs(),
        standby_program: config.standby_program(),
        receivers: config.receivers().map_err(anyhow::Error::msg)?,
        upkeep: UpkeepOptions {
            audit_receivers: config.audit_receivers().map_err(anyhow::Error::msg)?,
            programs: config.maintenance,
            config_file: Some(file.clone()),
        },
        api: config.api,
        directory: data.clone(),
    };
    actors::injected_panic::watch();
    let daemon = Daemon::start(options, files).await?;
    let mut tasks = JoinSet::new();
    tasks.spawn(node_setup::register_credential(daemon.store.clone(), data));
    if let Some(tls) = tls {
        tasks.spawn(tls.maintain(daemon.store.clone(), daemon.problems.clone()));
    } else if file == Path::new(location::SYSTEM) {
        // A node with another file leaves the port alone: it may belong to the machine's own node.
        tasks.spawn(close_migration_port());
    }
    let node = daemon.store.node();
    tracing::info!(node_id = node, "the node is running");
    notify::send_state(notify::READY);
    let mut removed = daemon.store.removed();
    let end = tokio::select! {
        signal = stop_signal() => signal.map(|name| tracing::info!(signal = name, "stopping")),
        _ = removed.wait_for(|removed| *removed) => Err(anyhow::anyhow!(
            "this node was removed from the cluster; run `novacron node reset` and join again"
        )),
        error = daemon.store.stopped() => Err(anyhow::Error::new(error).context("the store has stopped")),
    };
    tasks.abort_all();
    notify::send_state(notify::STOPPING);
    match &end {
        Ok(()) if is_shutting_down(Command::new("systemctl")).await => {
            daemon.stop_for_maintenance(StopReason::Machine).await
        }
        Ok(()) => daemon.stop_for_maintenance(StopReason::Node).await,
        Err(_) => daemon.stop().await,
    }
    // Flush pending spans.
    let _ = tokio::task::spawn_blocking(telemetry::trace::stop).await;
    end
}

fn start_traces(config: &Config, node: &str) -> Result<()> {
    let Some(traces) = &config.traces else { return Ok(()) };
    let started = traces.export_options(node).and_then(telemetry::trace::start);
    started.map_err(|error| anyhow::anyhow!("cannot send traces: {error}"))
}

/// Closes the port after `managed_tls` was turned off. It would otherwise keep admitting nodes that are removed later.
async fn close_migration_port() {
    if let Err(error) = managed_tls::close().await {
        let error = format!("{error:#}");
        tracing::error!(%error, "cannot close libvirt's TLS port");
    }
}

/// Returns the options of the write-ahead log.
fn wal_options() -> WalOptions {
    // Release builds lack this sync policy.
    #[cfg(debug_assertions)]
    if raft_store::InjectedBug::NeverSyncs.is_active() {
        return WalOptions { sync: raft_store::SyncPolicy::NeverForTests, ..WalOptions::default() };
    }
    WalOptions::default()
}

/// Waits for SIGTERM or SIGINT, and returns the signal's name.
pub(super) async fn stop_signal() -> Result<&'static str> {
    use tokio::signal::unix::{SignalKind, signal};
    let (mut term, mut int) = (signal(SignalKind::terminate())?, signal(SignalKind::interrupt())?);
    Ok(tokio::select! {
        _ = term.recv() => "SIGTERM",
        _ = int.recv() => "SIGINT",
    })
}
