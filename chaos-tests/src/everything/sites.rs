//! The three clusters, the links between them, and their faults.

use std::{
    cell::RefCell,
    collections::BTreeMap,
    net::{Ipv4Addr, TcpListener},
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context, Result, bail};
use base64::{Engine, prelude::BASE64_STANDARD};
use lab::{Cluster, ClusterOptions, Fencing, HostRecords, Hosts, SimulatedCloud};
use serde_json::json;
use tokio::{net::TcpStream, sync::watch, task::JoinSet};

use super::api::Api;

/// The clusters that run the projects.
pub(super) const SITES: [&str; 2] = ["ber", "muc"];
const WITNESS: &str = "ham";
/// The ports of the simulated cloud and the identity provider, on each host's loopback address.
const CLOUD_PORT: u16 = 7001;
const ISSUER_PORT: u16 = 7002;

pub(super) fn other(site: &str) -> &'static str {
    SITES[usize::from(site == SITES[0])]
}

pub(super) struct Site {
    cluster: RefCell<Cluster>,
    nodes: usize,
    pub(super) api: Api,
    pub(super) records: HostRecords,
}

pub(super) struct Sites {
    all: BTreeMap<&'static str, Site>,
    /// Whether the link between two clusters is up, by their sorted names.
    links: BTreeMap<[String; 2], watch::Sender<bool>>,
    /// The access files with which the first cluster reaches the second, in base64.
    access: BTreeMap<[String; 2], String>,
    /// It has a directory for each store.
    pub(super) stores: tempfile::TempDir,
    _cloud: SimulatedCloud,
}

/// A fault that lasts until it is healed.
pub(super) struct Fault {
    pub(super) kind: String,
    pub(super) site: String,
    /// A node's number from 1, or the cluster at a link's other end, or a store's name.
    pub(super) target: String,
}

fn link_name(one: &str, other: &str) -> [String; 2] {
    [one.min(other), one.max(other)].map(str::to_owned)
}

impl Sites {
    /// `novacrons` has the program of each of [`SITES`], if it is not the one in `programs`.
    pub(super) async fn start(programs: &Path, novacrons: [&Option<PathBuf>; 2]) -> Result<Sites> {
        let cloud = SimulatedCloud::start(3).await?;
        let endpoint = cloud.idempotent_endpoint();
        let cloud_address = endpoint.split('/').nth(2).context("the cloud has no address")?;
        let issuer_address = serve_issuer().await?;
        let mut all = BTreeMap::new();
        for (name, novacron) in SITES.into_iter().zip(novacrons).chain([(WITNESS, &None)]) {
            let nodes = if name == WITNESS { 1 } else { 3 };
            let options = ClusterOptions {
                fencing: Fencing::Guards,
                networks: true,
                previous_binary: novacron.as_deref().map(Path::canonicalize).transpose()?,
                ..ClusterOptions::new(nodes, Hosts::Processes, programs.to_owned())
            };
            let cluster = Cluster::start(options, |_| ()).await?;
            cluster.await_voters(nodes).await?;
            for (port, target) in [(CLOUD_PORT, cloud_address), (ISSUER_PORT, &*issuer_address)] {
                for listener in cluster.listen_on_all_hosts(port)? {
                    relay(listener, target.to_owned(), watch::channel(true).1)?;
                }
            }
            let (api, records) = (Api::new(&cluster)?, cluster.host_records());
            all.insert(name, Site { cluster: RefCell::new(cluster), nodes, api, records });
        }
        let (mut links, mut access) = (BTreeMap::new(), BTreeMap::new());
        for (from, to) in SITES.into_iter().flat_map(|it| [(it, other(it)), (it, WITNESS)]) {
            let link = links.entry(link_name(from, to)).or_insert_with(|| watch::Sender::new(true));
            let mut file = all[to].cluster.borrow().access.clone();
            for endpoint in &mut file.endpoints {
                let listener = all[from].cluster.borrow().listen(0)?;
                let target = std::mem::replace(endpoint, listener.local_addr()?.to_string());
                relay(listener, target, link.subscribe())?;
            }
            let file = BASE64_STANDARD.encode(serde_json::to_vec(&file)?);
            access.insert([from, to].map(str::to_owned), file);
        }
        Ok(Sites { all, links, access, stores: tempfile::tempdir()?, _cloud: cloud })
    }

    pub(super) fn get(&self, site: &str) -> Result<&Site> {
        self.all.get(site).with_context(|| format!("there is no site {site}"))
    }

    pub(super) fn access(&self, from: &str, to: &str) -> Option<String> {
        self.access.get(&[from, to].map(str::to_owned)).cloned()
    }

    /// Injects a fault, or heals it.
    pub(super) fn set(&self, Fault { kind, site, target }: &Fault, is_on: bool) -> Result<()> {
        let mut cluster = self.get(site)?.cluster.borrow_mut();
        let node = target.parse::<usize>().map(|number| number - 1);
        match (kind.as_str(), is_on) {
            ("cut", _) => {
                let link = self.links.get(&link_name(site, target)).context("no such link")?;
                link.send_replace(!is_on);
            }
            ("unmount", _) => {
                let store = self.stores.path().join(format!("{site}-{target}"));
                let away = store.with_extension("away");
                // A file in its place keeps jobs from creating the directory again.
                if is_on {
                    std::fs::rename(&store, away)?;
                    std::fs::write(store, "")?;
                } else {
                    std::fs::remove_file(&store)?;
                    std::fs::rename(away, store)?;
                }
            }
            ("kill", true) => drop(cluster.kill(node?)?),
            ("kill", false) => cluster.start_node(node?)?,
            ("reboot", true) => cluster.boot_host(node?)?,
            ("pause", true) => cluster.pause(node?)?,
            ("pause", false) => cluster.resume(node?)?,
            ("power-off", true) => drop(cluster.power_off_host(node?)?),
            ("power-off", false) => cluster.boot_host(node?)?,
            ("isolate", true) => cluster.isolate(&[node?])?,
            ("isolate", false) => cluster.heal_partitions()?,
            // A driver that has just been started is not found.
            ("kill-driver", true) => drop(cluster.kill_driver(node?)),
            ("crash-guests", true) => drop(cluster.crash_guests(node?)),
            ("reboot" | "kill-driver" | "crash-guests", false) => {}
            _ => bail!("there is no step {kind}"),
        }
        Ok(())
    }

    /// Returns each node's name, cluster and number.
    fn nodes(&self) -> impl Iterator<Item = (String, &RefCell<Cluster>, usize)> {
        self.all.iter().flat_map(|(name, site)| {
            (0..site.nodes).map(move |node| (format!("{name}-n{}", node + 1), &site.cluster, node))
        })
    }

    /// Describes the nodes that have exited by themselves.
    pub(super) fn exits(&self) -> Vec<String> {
        let exits = self.nodes().filter_map(|(name, cluster, node)| {
            Some(format!("node {name} has exited: {}", cluster.borrow_mut().exit_status(node)?))
        });
        exits.collect()
    }

    /// Describes each node's first panic. A debug build panics if an invariant of its state is broken.
    pub(super) fn panics(&self) -> Vec<String> {
        let panics = self.nodes().filter_map(|(name, cluster, node)| {
            let log = cluster.borrow().log(node);
            let lines: Vec<_> = log[log.find("panicked at")?..].lines().take(2).collect();
            Some(format!("node {name} has {}", lines.join(" ")))
        });
        panics.collect()
    }

    pub(super) fn save_logs(&self, out: &Path) -> Result<()> {
        for (name, cluster, node) in self.nodes() {
            std::fs::write(out.join(format!("{name}.log")), cluster.borrow().log(node))?;
        }
        Ok(())
    }
}

/// Forwards connections to `target`, and drops them all while `is_up` is false.
fn relay(listener: TcpListener, target: String, mut is_up: watch::Receiver<bool>) -> Result<()> {
    listener.set_nonblocking(true)?;
    let listener = tokio::net::TcpListener::from_std(listener)?;
    tokio::spawn(async move {
        let mut connections = JoinSet::new();
        loop {
            tokio::select! {
                Ok(()) = is_up.changed() => connections.abort_all(),
                Some(_) = connections.join_next() => {}
                accepted = listener.accept() => match accepted {
                    Ok((from, _)) if *is_up.borrow() => {
                        connections.spawn(forward(from, target.clone()));
                    }
                    Ok(_) => {}
                    Err(_) => tokio::time::sleep(Duration::from_millis(100)).await,
                },
            }
        }
    });
    Ok(())
}

async fn forward(mut from: TcpStream, target: String) -> std::io::Result<(u64, u64)> {
    let mut to = TcpStream::connect(target).await?;
    from.set_nodelay(true).and(to.set_nodelay(true))?;
    tokio::io::copy_bidirectional(&mut from, &mut to).await
}

/// Starts an identity provider without users, and returns its address. One document is both its configuration and its
/// keys.
async fn serve_issuer() -> Result<String> {
    let url = format!("http://127.0.0.1:{ISSUER_PORT}");
    let document = json!({"issuer": url, "authorization_endpoint": url, "token_endpoint": url,
        "jwks_uri": url, "keys": []});
    let router =
        axum::Router::new().fallback(move || std::future::ready(axum::Json(document.clone())));
    let listener = tokio::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    let address = listener.local_addr()?.to_string();
    tokio::spawn(async move { axum::serve(listener, router).await });
    Ok(address)
}
