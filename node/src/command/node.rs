//! `novacron node …`: maintenance of this machine's node, mostly while it is stopped.

use std::{
    io::ErrorKind,
    path::{Path, PathBuf},
};

use anyhow::{Context, Result, anyhow, bail};
use clap::Subcommand;
use domain::name::Name;
use drivers::pool::{Location, ceph, lvm};
use novacron::{
    adoption::HostInventory,
    config::{Config, NETWORK_SOCKET, location},
    emergency,
    files::IdentityFiles,
    managed_tls, node_setup, pool_growth,
};

use super::{
    ConfigFile,
    fetch_backup::{self, FetchBackup},
};

#[derive(Subcommand)]
pub(super) enum Node {
    /// The same as `cluster status`, which lists the nodes.
    #[command(hide = true)]
    List,
    /// Close the migration port that a node has opened. The package runs this when it is removed.
    #[command(hide = true)]
    CloseMigrationPort,
    /// Remove the namespaces, devices and rules of novacron-net. The package runs this when it is removed.
    #[command(hide = true)]
    ClearNetworks,
    /// Delete this node's data, so that the machine can join a cluster again.
    ///
    /// It also closes the migration port, if the node has opened it, and removes the hosts' networks, unless guests use
    /// them. Guests keep running.
    Reset {
        #[command(flatten)]
        config: ConfigFile,
        /// Confirm the deletion. Without this option nothing is deleted.
        #[arg(long)]
        yes: bool,
    },
    /// Make a shared directory, a Ceph pool or a shared volume group a pool for the disks of VMs.
    ///
    /// Run it once for each pool: it stores an id there, by which all hosts recognise the pool. Then add the pool to
    /// the section of each host in its configuration file.
    MakePool {
        /// A directory on storage that several hosts share, `rbd:POOL` or `lvm:GROUP`.
        location: String,
        /// The Ceph user, without `client.`. The default is admin.
        #[arg(long, value_name = "NAME")]
        ceph_user: Option<String>,
    },
    /// Extend a pool on a SAN after its LUN was enlarged.
    ///
    /// Run it as root on one of the pool's hosts. Nodes and guests keep running, and the other hosts notice the new
    /// size by themselves.
    GrowPool {
        /// The pool's name, or `lvm:GROUP`.
        pool: String,
        #[command(flatten)]
        config: ConfigFile,
    },
    /// Let a host take over disks from another cluster, or from before it was renamed.
    ///
    /// Use it after you renamed a host, replaced its machine or created the cluster again. Nothing is deleted, and
    /// guests keep running.
    AdoptHost {
        /// The host's name in the configuration file.
        name: String,
        #[command(flatten)]
        config: ConfigFile,
        /// The id of the host that the disks belonged to, from `novacron host list -o wide`, or `new` if it is not in
        /// this cluster. Needed only if the command asks for it.
        #[arg(long, value_name = "ID")]
        id: Option<String>,
    },
    /// Delete the guests and disks that another cluster or host left on a host of this machine.
    EmptyHost {
        /// The host's name in the configuration file.
        name: String,
        #[command(flatten)]
        config: ConfigFile,
        /// Confirm the deletion. Without this option nothing is deleted.
        #[arg(long)]
        yes: bool,
    },
    /// Get admin access to the cluster for an hour, if no admin has a credential or can sign in. Needs root.
    ///
    /// The reason is shown in `novacron credential list -o wide`, and an alert fires while the access lasts.
    EmergencyAccess {
        #[command(flatten)]
        config: ConfigFile,
        /// Why it is needed.
        #[arg(long, value_name = "TEXT")]
        reason: String,
        /// The access file to write.
        #[arg(long, value_name = "FILE", default_value = "emergency.json")]
        access_out: PathBuf,
    },
    /// Recover the cluster with this node alone, after a majority of its voters is lost for good.
    ///
    /// Changes that this node has not received are lost. The VMs of its own hosts are known again when it runs. Those
    /// of other hosts are unknown until the hosts join again, or until you confirm that they are off.
    Recover {
        #[command(flatten)]
        config: ConfigFile,
        /// A lost node; name every other node of the cluster. Make sure that each is off, and stays off until you reset
        /// it.
        #[arg(long, value_name = "NODE")]
        lost: Vec<String>,
        /// Confirm the recovery. Without this option nothing is changed.
        #[arg(long)]
        yes: bool,
    },
    /// Copy a backup of the cluster and its images out of a store, for `novacron init --restore`.
    ///
    /// It needs no cluster, only the store's address, password and credentials. It changes nothing in the store.
    FetchBackup(Box<FetchBackup>),
}

impl Node {
    /// The configuration of the node that the command changes.
    const fn config(&self) -> Option<&ConfigFile> {
        match self {
            Node::Reset { config, .. }
            | Node::GrowPool { config, .. }
            | Node::AdoptHost { config, .. }
            | Node::EmptyHost { config, .. }
            | Node::EmergencyAccess { config, .. }
            | Node::Recover { config, .. } => Some(config),
            Node::List
            | Node::CloseMigrationPort
            | Node::ClearNetworks
            | Node::MakePool { .. }
            | Node::FetchBackup(_) => None,
        }
    }
}

/// Refuses to change this machine's node if `--access` or `--context` asks for another cluster.
fn ensure_own_cluster(file: &ConfigFile, common: &cli::GlobalOptions) -> Result<()> {
    let Some(selected) = common.typed_cluster()? else { return Ok(()) };
    let config = Config::read(&file.find()?)?;
    let Ok(files) = IdentityFiles::load(&config.node.data_directory) else { return Ok(()) };

    if selected != raft_store::identity::cluster_name(files.node.cluster) {
        let text = "this command changes the node of this machine, but --access or --context selects another cluster; \
                    run it on a machine of that cluster, or leave out the option";
        return Err(cli::Exit::Usage(text.to_owned()).into());
    }
    Ok(())
}

pub(super) async fn run(verb: Node, common: cli::GlobalOptions) -> Result<()> {
    if let Some(file) = verb.config() {
        ensure_own_cluster(file, &common)?;
    }

    match verb {
        Node::List => cli::run(cli::Command::Status, common).await,
        Node::Reset { config, yes } => reset(&config, yes).await,
        Node::CloseMigrationPort => close_migration_port().await,
        Node::ClearNetworks => clear_networks(NETWORK_SOCKET.into()).await,
        Node::MakePool { location, ceph_user } => make_pool(&location, ceph_user.as_deref()),
        Node::GrowPool { pool, config } => {
            println!(
                "{}",
                pool_growth::grow(&Config::read(&config.find()?)?.with_cluster_pools(), &pool)?
            );
            Ok(())
        }
        Node::AdoptHost { name, config, id } => {
            let inventory = HostInventory::read(&Config::read(&config.find()?)?, &name).await?;
            println!("{}", inventory.adopt(id.as_deref()).await?);
            Ok(())
        }
        Node::EmptyHost { name, config, yes } => empty_host(&config, &name, yes).await,
        Node::EmergencyAccess { config, reason, access_out } => {
            let config = Config::read(&config.find()?)?;
            let file = cli::NewAccessFile::prepare(access_out)?;
            let file = file.write(&emergency::access(&config, &reason).await?)?;
            println!("Commands with --access {} have admin rights for an hour.", file.display());
            Ok(())
        }
        Node::Recover { config, lost, yes } => recover(&config, &lost, yes).await,
        Node::FetchBackup(options) => fetch_backup::run(*options).await,
    }
}

fn make_pool(text: &str, ceph_user: Option<&str>) -> Result<()> {
    let location = match (text.starts_with(ceph::SCHEME), ceph_user) {
        (false, None) if text.starts_with(lvm::SCHEME) => text.parse(),
        (false, None) => Ok(Location::Directory(text.into())),
        (false, Some(_)) => bail!("--ceph-user needs a Ceph pool; write it as rbd:{text}"),
        (true, None) => text.parse(),
        (true, Some(user)) => {
            format!("{text}{}user={user}", if text.contains('?') { '&' } else { '?' }).parse()
        }
    };
    let location = location.map_err(|problem| anyhow!("{text} is {problem}"))?;
    let id = location.create().with_context(|| format!("cannot make {location} a pool"))?;
    println!("{location} is pool {id}");
    Ok(())
}

async fn empty_host(file: &ConfigFile, name: &str, yes: bool) -> Result<()> {
    let inventory = HostInventory::read(&Config::read(&file.find()?)?, name).await?;
    if inventory.is_ours() {
        bail!(
            "host {name} owns its disks; to delete them, delete its VMs with `novacron vm delete`"
        );
    }
    if !yes {
        bail!(
            "this deletes {} from host {name} for good. Add --yes to confirm",
            inventory.summary()
        );
    }
    inventory.remove_all().await?;
    println!("Host {name} is empty. Start the node to use it: novacron run");
    Ok(())
}

async fn recover(file: &ConfigFile, lost: &[String], yes: bool) -> Result<()> {
    let config = Config::read(&file.find()?)?;
    let plan = node_setup::RecoveryPlan::load(&config.node.data_directory)?;
    let is_declared_lost = |name: &&Name| lost.iter().any(|lost| lost == name.as_str());
    let undeclared: Vec<_> =
        plan.other_nodes.iter().filter(|name| !is_declared_lost(name)).collect();
    let is_unknown =
        |lost: &&String| plan.other_nodes.iter().all(|name| name.as_str() != lost.as_str());
    // An interrupted recovery has already removed the other nodes, so accept any names.
    if !plan.other_nodes.is_empty()
        && let Some(unknown) = lost.iter().find(is_unknown)
    {
        bail!("{unknown} is not another node of this cluster");
    }
    println!(
        "This node has revision {} of the cluster, with {} VMs.",
        plan.revision, plan.vm_count
    );
    if !undeclared.is_empty() {
        let flags: Vec<_> = plan.other_nodes.iter().map(|name| format!("--lost {name}")).collect();
        bail!(
            "if other nodes still run, there will be two clusters. Make sure that they are all off, then run: \
             novacron node recover {}",
            flags.join(" ")
        );
    }
    if !yes {
        bail!(
            "this removes {} from the cluster for good, and loses all changes that this node has not received. Add --yes \
             to confirm",
            lost.join(", ")
        );
    }
    plan.recover().await?;
    let start =
        if novacron::systemd::is_running() { "systemctl start novacron" } else { "novacron run" };
    println!("This node is now the only one of the cluster. Start it: {start}");
    println!(
        "To add the others again, run `novacron node reset --yes` on each, and then the join command of"
    );
    println!("  novacron token create --node NAME");
    Ok(())
}

async fn close_migration_port() -> Result<()> {
    if managed_tls::close().await.context("cannot close libvirt's TLS port")? {
        println!("libvirt's TLS port is closed, and its certificates are deleted.");
    }
    Ok(())
}

async fn clear_networks(socket: PathBuf) -> Result<()> {
    match tokio::task::spawn_blocking(|| net_protocol::Client::new(socket).clear()).await? {
        // The process has not run since the machine booted.
        Err(net_protocol::Error::Unreachable(_, error)) if error.kind() == ErrorKind::NotFound => {
            Ok(())
        }
        cleared => cleared.context("the host's networks are kept"),
    }
}

/// Removes the hosts' networks and the WireGuard key. Both stay for running guests, as during a restore of the cluster.
async fn reset_networks(config: &Config) -> Result<()> {
    for socket in config.host.iter().filter_map(|host| host.network_socket.clone()) {
        if let Err(error) = clear_networks(socket).await {
            println!("Note: {error:#}.");
            println!("To remove them later, run this command again.");
            return Ok(());
        }
    }
    // The cluster refuses a new host with the key of a former one.
    let key = config.node.data_directory.join("net/wireguard.key");
    match std::fs::remove_file(&key) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        removed => removed.with_context(|| format!("cannot delete {}", key.display())),
    }
}

async fn reset(file: &ConfigFile, yes: bool) -> Result<()> {
    let file = file.find()?;
    let config = Config::read(&file)?;
    let data = &config.node.data_directory;
    if !yes {
        bail!(
            "this deletes the node's data in {}. If it is the only node, the whole cluster is lost. Add --yes to \
             confirm",
            data.display()
        );
    }
    node_setup::reset(data)?;
    println!("The data in {} is deleted.", data.display());
    if file == Path::new(location::SYSTEM) || config.host.iter().any(|host| host.managed_tls) {
        close_migration_port().await?;
    }
    reset_networks(&config).await?;
    println!("The machine's name and address are still in {}.", file.display());
    println!("To change them, edit or delete that file first.");
    println!("Add this machine to a cluster:  novacron join TOKEN");
    println!("Or create a new cluster:        novacron init");
    Ok(())
}
