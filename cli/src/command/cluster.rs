//! The cluster.

mod authority;
pub(crate) mod far;
mod follow;
mod maintain;
pub(crate) mod shutdown;
mod theft;

use std::{
    io::{IsTerminal, Write},
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context, Result};
use clap::Subcommand;
use client::v1::{self, clusters_client::ClustersClient};
use indicatif::ProgressBar;
use serde_json::json;

use super::protection::store::run_job;
use crate::{
    Session, call, change, metrics,
    output::{Column, Format, at, column, count, number, plain, wide},
};

/// Subcommands for the cluster.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Show the cluster and its nodes, and how many of them can fail.
    #[command(visible_alias = "show")]
    Status,
    /// Show when memory, CPUs and disk space will be full. The options try changes without making them.
    #[command(after_help = "Example:\n  novacron cluster capacity --remove-hosts 1 --add-vms 40")]
    Capacity(metrics::WhatIf),
    /// Remove a node for good.
    ///
    /// To join again, the machine needs `novacron node reset` first.
    #[command(visible_alias = "rm")]
    Remove {
        /// The name or id of the node.
        node: String,
    },
    /// Make a node far, or change the work that a far node takes.
    ///
    /// A far node is behind a line that may be slow or cut, such as a branch office or a dedicated server. It never
    /// votes, and its guests run on without the line. An option that you leave out keeps its value.
    #[command(
        after_help = "Example:\n  novacron cluster mark-far branch --for shop,blog --replicas"
    )]
    MarkFar {
        /// The name or id of the node.
        node: String,
        #[command(flatten)]
        options: far::FarOptions,
    },
    /// Make a far node an ordinary one, which may vote and get any VM.
    MarkNear {
        /// The name or id of the node.
        node: String,
    },
    /// Back up the cluster's state while it runs.
    ///
    /// The backup has everything except image files and the disks of VMs. `novacron init --restore FILE` restores it.
    /// A backup in a store has the image files too.
    #[command(
        after_help = "Examples:\n  novacron cluster backup --out monday.backup\n  novacron cluster backup --out - | gpg --encrypt -r ops > monday.backup.gpg\n  novacron cluster backup --store nas"
    )]
    Backup {
        /// The file to write, or `-` for standard output. It contains hashes of secrets and the user data of VMs: keep
        /// it safe.
        #[arg(long, value_name = "FILE", required_unless_present = "store")]
        out: Option<PathBuf>,
        /// Write it to this store instead, with the images. Stores also get one every day.
        #[arg(long, value_name = "STORE", conflicts_with = "out")]
        store: Option<String>,
    },
    /// Drain, patch, reboot and check one machine after the other.
    ///
    /// Each machine runs the `maintenance.program` of its cluster.toml. The cluster continues without this command,
    /// and stops at the first failure.
    #[command(
        after_help = "Examples:\n  novacron cluster maintain --dry-run\n  novacron cluster maintain --hours 22:00-05:00 -l rack=a"
    )]
    Maintain(Box<maintain::Options>),
    /// Replace the cluster's CA without interrupting guests or clients.
    RotateCa(authority::Options),
    /// Show the cluster's CA, and what its rotation waits for.
    Ca {
        /// Print the certificates that a client should trust.
        #[arg(long)]
        pem: bool,
    },
    /// Stop all guests on the cluster's own machines, and power the machines off.
    ///
    /// A machine powers off if its cluster.toml has `maintenance.power_off`. The guests start again when the machines
    /// have rebooted, or after `cluster start`. Far nodes and rented machines run on.
    ///
    /// If root runs it on a node, that machine powers off even without a quorum or a running node. The exit code is 3 if
    /// some guests may still run.
    Shutdown {
        /// The time after which the power of the remaining guests is cut.
        #[arg(long, value_name = "TIME", default_value = "5m", value_parser = crate::when::seconds)]
        within: u32,
    },
    /// Start the guests of a shutdown now.
    Start,
    /// Make another node the leader.
    TransferLeader {
        /// The new leader. It must be a voter. Default: any voter.
        #[arg(default_value = "")]
        node: String,
    },
}

pub(crate) const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    column("ID", |row| at(row, "id")),
    column("ROLE", |row| at(row, "role")),
    column("API", |row| at(row, "apiAddress")),
    wide("PEER", |row| at(row, "peerAddress")),
    column("DISK", |row| format!("{} %", number(row, "diskUsedPercent"))),
    column("BEHIND", |row| at(row, "behind")),
    wide("SILENT", |row| at(row, "silentMs")),
    wide("VERSION", |row| at(row, "version")),
    wide("PROTOCOL", |row| at(row, "protocolMax")),
];

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    match verb {
        Verb::Status => status(session).await,
        Verb::Capacity(what_if) => metrics::show_capacity(session, what_if).await,
        Verb::Remove { node } => {
            let what = format!("node {node} removed");
            let request = v1::RemoveNodeRequest { mutation: None, node };
            let outcome = change!(session, ClustersClient, remove_node, request).await?;
            session.finish(&what, Some(outcome)).await?;
            super::identity::audit::warn_of_lost_accesses(session).await;
            session.hint("Its disk has the key of the cluster's CA. Unless you wipe it, run `novacron cluster rotate-ca`, with --compromised if it was stolen.");
            Ok(())
        }
        Verb::MarkFar { node, options } => far::mark_far(session, node, options).await,
        Verb::MarkNear { node } => far::mark_near(session, node).await,
        Verb::Maintain(options) => maintain::run(session, *options).await,
        Verb::RotateCa(options) => authority::rotate(session, options).await,
        Verb::Ca { pem } => authority::show(session, pem).await,
        Verb::Shutdown { within } => shutdown::stop_guests(session, within).await.result,
        Verb::Start => shutdown::start(session).await,
        Verb::Backup { out: Some(out), .. } if out.as_os_str() == "-" => {
            back_up_to_stdout(session).await
        }
        Verb::Backup { out: Some(out), .. } => back_up(session, &out).await,
        Verb::Backup { out: None, store } => {
            let store = store.unwrap_or_default();
            let done = format!("backup of the cluster in store {store} created");
            run_job(session, &store, "cluster_backup", 0, &done).await
        }
        Verb::TransferLeader { node } => {
            let request = v1::TransferLeaderRequest { node };
            let response = call!(session, ClustersClient, transfer_leader, request).await?;
            session.report(&format!("node {} is the leader now", response.leader), response)
        }
    }
}

async fn back_up(session: &Session, out: &Path) -> Result<()> {
    anyhow::ensure!(!out.exists(), "{} exists already; give another --out", out.display());
    // A partial file must not look like a backup. It is removed with its directory, even after Ctrl-C.
    let write_error = || format!("cannot write {}", out.display());
    let parent = out.parent().filter(|parent| !parent.as_os_str().is_empty());
    let folder =
        tempfile::tempdir_in(parent.unwrap_or(Path::new("."))).with_context(write_error)?;
    let temp_file = folder.path().join("backup");
    let bar = ProgressBar::no_length();
    let download = session.client.back_up(&temp_file, |bytes, all| {
        bar.set_length(all);
        bar.set_position(bytes);
    });
    let download = download.await;
    bar.finish_and_clear();
    let backup = download?;
    std::fs::rename(&temp_file, out).with_context(write_error)?;
    let text = format!(
        "cluster backed up to {}: revision {}, {} KiB",
        out.display(),
        backup.revision,
        backup.size_bytes.div_ceil(1_024)
    );
    // 64-bit numbers are strings, as in the API's JSON.
    let response = json!({
        "file": out.display().to_string(),
        "revision": backup.revision.to_string(),
        "sizeBytes": backup.size_bytes.to_string(),
    });
    session.report(&text, response)
}

/// Writes a backup to standard output. It is downloaded in full first, so that a pipe never gets a partial one.
async fn back_up_to_stdout(session: &Session) -> Result<()> {
    let mut stdout = std::io::stdout();
    anyhow::ensure!(
        !stdout.is_terminal(),
        "a backup is not text: redirect it to a file or a program"
    );
    let directory = tempfile::tempdir()?;
    let temp_file = directory.path().join("backup");
    session.client.back_up(&temp_file, |_, _| ()).await?;
    std::io::copy(&mut std::fs::File::open(temp_file)?, &mut stdout)?;
    Ok(stdout.flush()?)
}

/// The columns of `cluster status` for a project's credential.
const ADDRESS_COLUMNS: &[Column] =
    &[column("NAME", |row| at(row, "name")), column("API", |row| at(row, "apiAddress"))];

/// Whether the leader can reach the node.
const STATE_COLUMN: Column = column("STATE", |row| at(row, "state"));

async fn status(session: &Session) -> Result<()> {
    // Without a quorum, one node's possibly stale view is all that can be shown.
    const TIMEOUT: Duration = Duration::from_secs(4);
    let stale_view = stale_view(session).await?;
    let request = v1::GetClusterRequest::default();
    let response = async { call!(session, ClustersClient, get_cluster, request).await };
    let Ok(cluster) = tokio::time::timeout(TIMEOUT, response).await else {
        return status_without_quorum(session, &stale_view).await;
    };
    let cluster = cluster?;
    if is_stalled(&cluster) {
        return status_without_quorum(session, &cluster).await;
    }

    let is_text = match session.output.format {
        Format::Table | Format::Wide => true,
        Format::Csv => false,
        Format::Json
        | Format::Yaml
        | Format::Ndjson
        | Format::Name
        | Format::Manifest
        | Format::Focus => {
            return session.output.row(&cluster, COLUMNS);
        }
    };
    // A project's credential and a grant see only the nodes' API addresses.
    let sees_all = cluster.nodes.iter().any(|node| !node.peer_address.is_empty());
    if is_text {
        println!("cluster    {} ({})", cluster.name, cluster.id);
        println!("leader     {} (term {})", cluster.leader, cluster.term);
        if sees_all {
            print_health(&cluster);
        }
        println!("protocol   {}", cluster.protocol_version);
        println!();
    }
    if !sees_all {
        return session.output.rows(&cluster.nodes, ADDRESS_COLUMNS);
    }
    nodes(session, &cluster, |node| reachability(&cluster, node))
}

fn is_voter(node: &&v1::Node) -> bool {
    matches!(node.role.as_str(), "leader" | "voter")
}

/// Whether the leader's disk has stalled, and the other voters are too few. Reads still succeed then, but no change does.
fn is_stalled(cluster: &v1::Cluster) -> bool {
    let is_silent = |node: &&v1::Node| node.silent_ms.is_some_and(|ms| ms >= 10_000);
    let voters = || cluster.nodes.iter().filter(is_voter);

    voters().filter(is_silent).any(|node| node.role == "leader")
        && 2 * voters().filter(is_silent).count() >= voters().count()
}

fn print_health(cluster: &v1::Cluster) {
    let voters = cluster.nodes.iter().filter(is_voter).count();
    // Only the leader knows which voters are reachable.
    if cluster.from_leader {
        println!("voters     {voters}, of which {} can fail", cluster.losable);
    } else {
        println!("voters     {voters}; the leader did not report how many of them can fail");
    }
    let asleep = match cluster.hosts_asleep {
        0 => String::new(),
        count => format!(", {count} asleep"),
    };
    println!("hosts      {} of {} ready{asleep}", cluster.hosts_ready, cluster.hosts);
    undriven_hosts(cluster).iter().for_each(|host| println!("           {host}"));
    for (node, work) in cluster.nodes.iter().filter_map(|node| Some((node, node.far.as_ref()?))) {
        println!("far        {}, {}", node.name, far::describe_far(work));
    }
    if cluster.zones > 0 {
        println!("zones      {} of {} ready", cluster.zones_ready, cluster.zones);
    }
    println!("vms        {}", cluster.vms);
    println!("operations {} unfinished", cluster.open_operations);
    print_activities(cluster);
    for (name, reason) in other_receiver_failures(cluster) {
        println!("receiver   {name} did not accept its last notification: {reason}");
    }
    for node in &cluster.nodes {
        for problem in &node.problems {
            let vm =
                if problem.kind == "vm" { format!(", VM {}", problem.name) } else { String::new() };
            println!("problem    {}{vm}: {}", node.name, plain(&problem.message));
        }
    }
}

/// Returns the names and failures of the receivers, without those that a node lists as its problem.
pub fn other_receiver_failures(cluster: &v1::Cluster) -> impl Iterator<Item = (&String, &String)> {
    cluster.receiver_failures.iter().filter(|(_, reason)| {
        let mut problems = cluster.nodes.iter().flat_map(|node| &node.problems);
        problems.all(|problem| problem.message != **reason)
    })
}

fn print_activities(cluster: &v1::Cluster) {
    for activity in &cluster.activities {
        // The step `each` stands for one turn after another, which the message describes.
        let step = if activity.step == "each" {
            String::new()
        } else {
            format!("step {}, ", activity.step)
        };
        println!("{:<10} {step}operation {}", activity.kind, activity.operation);

        let lines = std::iter::once(&activity.message).chain(&activity.problems);
        for line in lines.filter(|line| !line.is_empty()) {
            println!("           {}", plain(line));
        }
    }
}

/// Returns one node's view of the cluster, which may be stale.
pub(crate) async fn stale_view(session: &Session) -> Result<v1::Cluster> {
    let freshness = Some(v1::Freshness { stale: true, ..Default::default() });
    let request = v1::GetClusterRequest { freshness };
    Ok(call!(session, ClustersClient, get_cluster, request).await?)
}

/// Returns a message for each host that is in a node's configuration, but that the node has not taken over.
pub(crate) fn undriven_hosts(cluster: &v1::Cluster) -> Vec<String> {
    let mut hosts = Vec::new();
    for node in &cluster.nodes {
        for (host, reason) in &node.hosts_not_taken_up {
            hosts.push(format!("{} does not drive host {host}: {}", node.name, plain(reason)));
        }
    }
    hosts.sort();
    hosts
}

fn nodes(
    session: &Session,
    cluster: &v1::Cluster,
    state: impl Fn(&v1::Node) -> String,
) -> Result<()> {
    let mut rows = Vec::new();
    for node in &cluster.nodes {
        let mut row = serde_json::to_value(node)?;
        row["state"] = state(node).into();
        rows.push(row);
    }
    session.output.rows(&rows, &[COLUMNS, &[STATE_COLUMN]].concat())
}

/// Describes whether the leader can reach a node.
fn reachability(cluster: &v1::Cluster, node: &v1::Node) -> String {
    /// A voter that has not responded for longer counts as unreachable.
    const SILENCE_MS_MAX: u64 = 2_000;
    match node.silent_ms {
        _ if node.asleep => "asleep".to_owned(),
        _ if !cluster.from_leader => "unknown".to_owned(),
        Some(ms) if node.role == "leader" && ms > SILENCE_MS_MAX => {
            format!("disk stalled for {} s", ms / 1_000)
        }
        _ if node.role == "leader" => "reachable".to_owned(),
        _ if node.role == "joining" => "not started yet".to_owned(),
        None => format!("unreachable since {} became leader", cluster.leader),
        Some(..=SILENCE_MS_MAX) => "reachable".to_owned(),
        Some(ms) => format!("unreachable for {} s", ms / 1_000),
    }
}

/// Shows the status without a quorum: one node's view, which nodes are reachable, and how long that node's guests keep
/// running. Without a quorum, host leases cannot be renewed, and each host's guard process then kills the guests that
/// may fail over.
async fn status_without_quorum(session: &Session, stale_view: &v1::Cluster) -> Result<()> {
    const TIMEOUT: Duration = Duration::from_secs(2);
    if matches!(session.output.format, Format::Table | Format::Wide) {
        let probes = session.client.probe_all(TIMEOUT).await;
        println!("cluster    {} ({})", stale_view.name, stale_view.id);
        println!("quorum     none, as node {} sees it", stale_view.answered_by);
        println!(
            "known      {} on {} at revision {}, which may be outdated. Lists show them with --stale",
            count(stale_view.vms as usize, "VM"),
            count(stale_view.hosts as usize, "host"),
            stale_view.revision
        );
        print_activities(stale_view);
        for row in &stale_view.guarded_hosts {
            let left = match row.ends_in_ms {
                0 => "its guard ends guests that may fail over".to_owned(),
                ms => format!(
                    "in {} s its guard ends guests that may fail over, unless the quorum is back",
                    ms.div_ceil(1_000)
                ),
            };
            println!("host       {}: {left}", row.host);
        }
        println!();
        nodes(session, stale_view, |node| match probes.get(&node.api_address) {
            _ if node.role == "leader" && is_stalled(stale_view) => reachability(stale_view, node),
            Some(None) => "reachable".to_owned(),
            Some(Some(reason)) => format!("unreachable: {}", plain(reason)),
            None => "unknown".to_owned(),
        })?;
    } else if session.output.format == Format::Csv {
        nodes(session, stale_view, |_| "unknown".to_owned())?;
    } else {
        session.output.row(stale_view, COLUMNS)?;
    }
    anyhow::bail!("the cluster has no quorum; start the missing nodes")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stalled_leader_needs_a_majority_of_other_voters() {
        let check = |silent_seconds: &[u64], expected: bool| {
            let nodes = silent_seconds.iter().enumerate().map(|(index, seconds)| v1::Node {
                role: if index == 0 { "leader" } else { "voter" }.to_owned(),
                silent_ms: Some(seconds * 1_000),
                ..Default::default()
            });
            let cluster = v1::Cluster { nodes: nodes.collect(), ..Default::default() };
            assert_eq!(is_stalled(&cluster), expected, "{silent_seconds:?}");
        };
        check(&[24], true);
        check(&[24, 0, 0], false);
        check(&[24, 0, 24], true);
        check(&[0, 0, 24], false);
        check(&[24, 0, 0, 0, 24], false);
    }

    #[test]
    fn reachability_is_described_from_the_leaders_view() {
        let node = |role: &str, silent_ms| v1::Node {
            role: role.to_owned(),
            silent_ms,
            ..Default::default()
        };
        let check = |from_leader: bool, node: v1::Node, expected: &str| {
            let (leader, answered_by) = ("n2".to_owned(), "n3".to_owned());
            let cluster = v1::Cluster { leader, answered_by, from_leader, ..Default::default() };
            assert_eq!(reachability(&cluster, &node), expected);
        };
        check(true, node("leader", None), "reachable");
        check(true, node("leader", Some(140_000)), "disk stalled for 140 s");
        check(true, node("voter", Some(300)), "reachable");
        check(true, node("voter", Some(40_700)), "unreachable for 40 s");
        check(true, node("voter", None), "unreachable since n2 became leader");
        check(true, node("joining", None), "not started yet");
        check(false, node("voter", None), "unknown");
    }
}
