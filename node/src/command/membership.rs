//! `novacron init` and `join`: make this machine a node of a cluster.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, anyhow, bail};
use clap::{ArgGroup, Args};
use domain::name::Name;
use novacron::{
    config::Config,
    files::{self, IdentityFiles},
    hosts,
    managed_tls::{self, ManagedTls},
    node_setup::{self, InitResult, NodeSetup},
};
use proto::v1;

use super::{
    ConfigFile, access_file,
    run::stop_signal,
    service,
    setup::{
        AddressSource, MachineOptions, MachineSetup, NEW_MACHINE_HEADING, create_parent,
        write_atomically,
    },
};

#[derive(Args)]
pub(super) struct Init {
    #[command(flatten)]
    config: ConfigFile,
    /// Where to write the access file, which commands need: the node's address, the cluster's CA certificate and an
    /// admin credential. Default: novacron-access.json; on a machine without a configuration file
    /// /etc/novacron/access.json, where root's commands find it.
    #[arg(long, value_name = "FILE")]
    access_out: Option<PathBuf>,
    /// Restore a cluster from a file that `novacron cluster backup` wrote, or from the directory of
    /// `novacron node fetch-backup`. This machine becomes its only node.
    #[arg(long, value_name = "FILE")]
    restore: Option<PathBuf>,
    /// The epoch of the restored cluster, higher than any it has had. Needed if you restore a backup for the second
    /// time, or one from before a recovery.
    #[arg(long, value_name = "N", requires = "restore", conflicts_with = "name")]
    epoch: Option<u16>,
    /// The name of the cluster. Default: novacron.
    #[arg(long, value_name = "NAME", value_parser = Name::new, conflicts_with = "restore", help_heading = NEW_MACHINE_HEADING)]
    name: Option<Name>,
    #[command(flatten)]
    machine: MachineOptions,
}

#[derive(Args)]
#[command(group(ArgGroup::new("work").args(["for", "replicas", "ports"]).multiple(true).requires("far")))]
pub(super) struct Join {
    /// The join token.
    token: String,
    #[command(flatten)]
    config: ConfigFile,
    /// Where to write an access file with this machine's own admin credential. Default: /etc/novacron/access.json, if
    /// the configuration is /etc/novacron/cluster.toml. A file whose credential the cluster accepts is kept.
    #[arg(long, value_name = "FILE")]
    access_out: Option<PathBuf>,
    /// Join as a far node: one behind a line that may be slow or cut, such as a branch office or a dedicated server. It
    /// never votes, and its guests run on without the line.
    #[arg(long, help_heading = FAR_HEADING)]
    far: bool,
    #[command(flatten)]
    machine: MachineOptions,
    #[command(flatten, next_help_heading = FAR_HEADING)]
    work: cli::FarOptions,
}

const FAR_HEADING: &str = "Far nodes";

fn setup(config: &Config) -> NodeSetup<'_> {
    NodeSetup {
        directory: &config.node.data_directory,
        name: config.node_name(),
        peer_address: config.node.peer_address.get_ref(),
        api_address: config.node.api_address.get_ref(),
        hosts: config.host_names(),
    }
}

pub(super) async fn init(options: Init) -> Result<()> {
    let Init { config, access_out, restore, epoch, name, machine } = options;
    let machine_setup =
        MachineSetup::prepare(&config, &machine, name.as_ref(), AddressSource::DefaultRoute)
            .await?;
    let is_drafted = machine_setup.config.is_drafted;
    let default_path = if is_drafted { cli::Access::SYSTEM } else { "novacron-access.json" };
    let access_out = access_out.unwrap_or_else(|| default_path.into());
    let result = create_cluster(&machine_setup, &access_out, restore.as_deref(), epoch).await;
    let result = result.inspect_err(|_| machine_setup.roll_back())?;
    let data = machine_setup.config.node.data_directory.clone();
    match restore {
        Some(file) => {
            println!(
                "If a new machine has the name of a lost host, run `novacron host confirm-dead NAME`."
            );
            println!("The cluster is restored from {}.", file.display());
            machine_setup.set_cluster_name(&IdentityFiles::load(&data)?.node.cluster_name)?;
        }
        None => println!("Cluster {} is created.", machine_setup.config.cluster.name.get_ref()),
    }
    machine_setup.print_summary();
    println!();
    println!("The admin credential is in {}; keep it safe.", access_out.display());
    println!(
        "The key of the cluster's CA is {}/identity/ca.key. Every node that joins gets a copy.",
        data.display()
    );
    println!();
    let started = start_node(&machine_setup).await;
    for (name, token) in result.tokens {
        match name {
            Some(name) => println!("To add {name}, run this there within an hour:"),
            None => println!("To add another machine, run this there within an hour:"),
        }
        println!("  novacron join {token}");
        if !is_drafted {
            println!("  novacron run");
        }
    }
    if is_drafted {
        println!("`novacron token create` prints a join command for each further machine.");
        println!();
    }
    access_file::print_usage(&access_out);
    // The user has all secrets now, so delete the saved result. Otherwise a later `init` would take a cluster that is
    // in use for an interrupted setup.
    node_setup::finish(&data)?;
    started
}

/// Creates or restores the cluster, and writes the access file. Skips the steps that an interrupted attempt completed.
pub(super) async fn create_cluster(
    machine_setup: &MachineSetup,
    access_out: &Path,
    restore: Option<&Path>,
    epoch: Option<u16>,
) -> Result<InitResult> {
    let config = &machine_setup.config;
    let data = &config.node.data_directory;
    let saved = InitResult::load(data)?;
    let existing = access_file::read(access_out);
    let is_ours =
        |saved: &InitResult| existing.as_ref().is_some_and(|it| it.bearer == saved.bearer);
    let is_written = saved.as_ref().is_some_and(is_ours);
    // A machine that was reset still has the access file of its former cluster.
    let is_left_over = machine_setup.is_system()
        && access_out == Path::new(cli::Access::SYSTEM)
        && (saved.is_some() || !files::is_set_up(data));
    if access_out.exists() && !is_written && !is_left_over {
        bail!(
            "{} exists already; move it away, or give another --access-out",
            access_out.display()
        );
    }
    let result = match saved {
        Some(saved) if saved.restored == restore.map(|file| (file.to_owned(), epoch)) => saved,
        Some(_) => bail!(
            "{} holds a cluster that another `novacron init` created; `novacron node reset` deletes it",
            data.display()
        ),
        None => create_or_restore(machine_setup, access_out, restore, epoch).await?,
    };
    if !is_written {
        let access = cli::Access {
            endpoints: vec![config.node.api_address.get_ref().clone()],
            fixed_endpoints: false,
            authority: result.authority.clone(),
            server_name: raft_store::identity::cluster_name(result.cluster),
            bearer: result.bearer.clone(),
            project: None,
        };
        access_file::write(access_out, &access)?;
    }
    Ok(result)
}

async fn create_or_restore(
    machine_setup: &MachineSetup,
    access_out: &Path,
    restore: Option<&Path>,
    epoch: Option<u16>,
) -> Result<InitResult> {
    let config = &machine_setup.config;
    let expected_nodes =
        config.cluster.expect.iter().map(|name| Name::new(name.get_ref()).map(Some));
    let mut expected_nodes = expected_nodes.collect::<Result<Vec<_>, _>>()?;
    if config.is_drafted {
        create_parent(access_out)?;
        // No further nodes are named, so create a token that any name can use.
        expected_nodes.push(None);
    }
    match restore {
        Some(file) => {
            let result = node_setup::restore(&setup(config), file, epoch, &expected_nodes).await?;
            if file.is_dir() {
                node_setup::missing_images(file)?.inspect(|text| eprintln!("warning: {text}"));
            }
            for warning in node_setup::revived_access(file)? {
                eprintln!("warning: {warning}");
            }
            Ok(result)
        }
        None => {
            let name = Name::new(config.cluster.name.get_ref())?;
            node_setup::init(&setup(config), name, &expected_nodes).await
        }
    }
}

/// Sets up TLS for migration, and prints what keeps a host from running or receiving VMs. Neither fails the setup.
pub(super) async fn prepare_hosts(machine_setup: &MachineSetup) -> Result<()> {
    let config = &machine_setup.config;
    let data = &config.node.data_directory;
    let files = IdentityFiles::load(data)?;
    let has_libvirt = config.host.iter().any(|host| host.driver.get_ref() == "libvirt");
    let prepared = match ManagedTls::of(config, &files)? {
        Some(tls) => tls.prepare().await,
        None if has_libvirt && machine_setup.is_service => managed_tls::check_machine().await,
        None => Ok(()),
    };
    if let Err(error) = prepared {
        println!("The node has not set up TLS for migration: {error:#}.");
        println!("`novacron doctor` says what to do.");
    }
    for host in &config.host {
        if hosts::belongs_to_other_cluster(data, host, files.node.cluster) {
            let name = host.name.get_ref();
            println!("Host {name} runs no VMs yet, because its disks belong to another cluster.");
            println!("Stop the node, run one of these, and start the node again:");
            println!("  novacron node adopt-host {name}    # keeps them");
            println!("  novacron node empty-host {name}    # deletes them");
        }
    }
    Ok(())
}

/// Starts the systemd service, or prints how to start the node by hand.
async fn start_node(machine_setup: &MachineSetup) -> Result<()> {
    prepare_hosts(machine_setup).await?;
    if !machine_setup.is_service {
        println!("Start this node:         {}", machine_setup.run_command());
        return Ok(());
    }
    let started = service::start(&machine_setup.config).await;
    match &started {
        Ok(()) => println!("The node is running, and starts when the machine boots."),
        Err(_) => println!("The node is not running yet; the error below says why."),
    }
    started.map_err(|error| {
        anyhow!(
            "{error:#}\nThis machine is set up, but its node is not running. Find the cause with `journalctl -u novacron` \
             and `novacron doctor`, then run: systemctl enable --now novacron"
        )
    })
}

/// Writes a file with mode 0600.
pub(super) fn write_secret(path: &Path, text: &str) -> Result<()> {
    write_atomically(path, 0o600, text).with_context(|| format!("cannot write {}", path.display()))
}

pub(super) async fn join(options: Join) -> Result<()> {
    let Join { token, config, access_out, far, machine, work } = options;
    let far = far.then(|| work.applied_to(v1::Far::default()));
    let machine_setup =
        MachineSetup::prepare(&config, &machine, None, AddressSource::RouteToCluster(&token))
            .await?;
    let cluster = join_cluster(&machine_setup.config, &token, far.as_ref())
        .await
        .inspect_err(|_| machine_setup.roll_back())?;
    let data = machine_setup.config.node.data_directory.clone();
    println!("This machine belongs to cluster {cluster} now.");
    if let Some(far) = &far {
        let name = machine_setup.config.node_name();
        println!(
            "It is far, {}; `novacron cluster mark-far {name}` changes that.",
            cli::describe_far(far)
        );
    }
    machine_setup.set_cluster_name(&cluster)?;
    let access_out =
        access_out.or_else(|| machine_setup.is_system().then(|| cli::Access::SYSTEM.into()));
    if let Some(path) = &access_out {
        access_file::grant(&machine_setup.config, &token, path).await?;
    }
    machine_setup.print_summary();
    println!();
    start_node(&machine_setup).await?;
    match &access_out {
        Some(path) => {
            if machine_setup.is_service && !access_file::await_registration(&data).await {
                println!(
                    "This machine's credential does not work yet: it needs a quorum, and this version on all nodes."
                );
            }
            access_file::print_usage(path);
        }
        None => println!(
            "To manage the cluster from here, copy an access file. Without one, root gets access for an hour:\n  \
             novacron node emergency-access --reason TEXT"
        ),
    }
    node_setup::finish(&data)
}

/// Joins the token's cluster. Ctrl-C cancels the wait.
async fn join_cluster(config: &Config, token: &str, far: Option<&v1::Far>) -> Result<Name> {
    let setup = setup(config);
    tokio::select! {
        joined = node_setup::join(&setup, token, far) => joined,
        signal = stop_signal() => {
            signal?;
            let text = "interrupted before the cluster responded; run the command again";
            Err(cli::Exit::Interrupted(text.to_owned()).into())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn interrupted_init_resumes() {
        let directory = tempfile::tempdir().unwrap();
        let [data, file, access] =
            ["data", "cluster.toml", "access.json"].map(|name| directory.path().join(name));
        let text = format!(
            "[cluster]\nname = \"c\"\nexpect = [\"n2\"]\n[node]\nname = \"n1\"\ndata_directory = {data:?}\n\
             peer_address = \"127.0.0.1:7401\"\napi_address = \"127.0.0.1:7400\"\n"
        );
        std::fs::create_dir(&data).unwrap();
        let config = Config::parse(&text).unwrap();
        let machine_setup =
            MachineSetup { config, file, is_new: false, is_service: false, no_host_reason: None };
        let attempt = async |access_out: &Path| {
            let result = create_cluster(&machine_setup, access_out, None, None).await;
            result.map(|it| (it.bearer, it.tokens)).map_err(|error| error.to_string())
        };

        let unwritable = directory.path().join("nowhere/access.json");
        assert!(attempt(&unwritable).await.unwrap_err().contains("cannot write"));
        // The cluster exists, but its credential was not delivered. Each further attempt returns the same one.
        let first = attempt(&access).await.unwrap();
        assert_eq!((attempt(&access).await.unwrap(), first.1.len()), (first.clone(), 1));
        // An incomplete node is set up again from scratch.
        std::fs::remove_file(data.join("identity/node.json")).unwrap();
        std::fs::remove_file(&access).unwrap();
        let second = attempt(&access).await.unwrap();
        assert!(second != first && files::is_set_up(&data));

        node_setup::finish(&data).unwrap();
        assert!(attempt(&access).await.unwrap_err().contains("give another --access-out"));
        let other = directory.path().join("other.json");
        assert!(attempt(&other).await.unwrap_err().contains("is set up already"));
    }
}
