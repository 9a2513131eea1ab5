//! `novacron recovery start` on a machine that is no node yet: it restores the cluster here, and starts the node. The
//! cluster does the rest.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, anyhow, bail};
use backup_job::Location;
use clap::{Args, Subcommand};
use cli::{GlobalOptions, RecoveryAction, store_secret::SecretOptions};
use novacron::{
    config::Config,
    doctor,
    files::{self, IdentityFiles},
    node_setup::{self, InitResult},
};

use super::{
    ConfigFile, access_file,
    fetch_backup::{self, FetchBackup, Fetched},
    membership, service,
    setup::{AddressSource, MachineOptions, MachineSetup},
};

/// The directory in the node's data directory that holds the cluster's backup until it is restored.
const FETCHED: &str = "recovery";
/// The file that says which backup that is. It stays with the node's identity.
const CHOICE: &str = "backup.json";
const CLUSTER_HEADING: &str = "The cluster's backup";

#[derive(Subcommand)]
pub(super) enum Verb {
    /// Bring back the VMs of lost hosts from their backups, with their ids and addresses.
    ///
    /// Given a store's address on a machine that is no node, it first restores the cluster there. It shows the age of the
    /// data and the price, and asks. If it is interrupted, or a VM does not come back, run it again.
    #[command(after_help = "Examples:
  novacron recovery start /mnt/backups --recovery-key key.txt --site-is-off
  novacron recovery start s3:https://s3.example.com/backups --recovery-key key.txt --to aws --site-is-off")]
    Start(Box<Start>),
    #[command(flatten)]
    Other(cli::RecoveryVerb),
}

#[derive(Args)]
pub(super) struct Start {
    #[command(flatten)]
    flags: cli::RecoveryFlags,
    #[command(flatten, next_help_heading = CLUSTER_HEADING)]
    secret: SecretOptions,
    /// The id of the cluster's backup, from `node fetch-backup --list`. Default: the newest.
    #[arg(long, value_name = "ID", help_heading = CLUSTER_HEADING)]
    backup: Option<String>,
    /// The epoch of the restored cluster, as for `init --restore`. Default: above all in the store.
    #[arg(long, value_name = "N", help_heading = CLUSTER_HEADING)]
    epoch: Option<u16>,
    #[command(flatten)]
    config: ConfigFile,
    #[command(flatten)]
    machine: MachineOptions,
}

pub(super) async fn run(verb: Verb, common: GlobalOptions) -> Result<()> {
    let mut start = match verb {
        Verb::Start(start) => *start,
        Verb::Other(verb) => {
            return cli::run(cli::Command::Recovery(RecoveryAction::Other(verb)), common).await;
        }
    };

    // A name belongs to the selected cluster, and an address to that of this machine.
    let is_address = start.flags.store.contains(['/', ':']);

    if is_address {
        let location: Location =
            start.flags.store.parse().map_err(|why| anyhow!("the address {why}"))?;
        start.flags.store = location.to_string();
    }

    if !is_address && (start.backup.is_some() || start.epoch.is_some()) {
        return Err(cli::Exit::Usage(
            "--backup and --epoch need the store's address, and not its name".to_owned(),
        )
        .into());
    }
    start.flags.ignore_newer_state |= start.backup.is_some();

    let flags = Box::new(start.flags.clone());
    let common = if is_address { common.with_access(&ensure_node(start).await?) } else { common };
    cli::run(cli::Command::Recovery(RecoveryAction::Start(flags)), common).await
}

/// Makes this machine a running node, unless it is one. Returns its access file.
async fn ensure_node(start: Start) -> Result<PathBuf> {
    let Start { flags, secret, backup, epoch, config, machine } = start;
    let machine = if flags.rents_hosts() && config.find().is_err() {
        machine.without_host()
    } else {
        machine
    };
    let setup = MachineSetup::prepare(&config, &machine, None, AddressSource::DefaultRoute).await?;

    let data = &setup.config.node.data_directory;
    let access = if setup.is_system() {
        cli::Access::SYSTEM.into()
    } else {
        setup.file.with_file_name("novacron-access.json")
    };
    if !files::is_set_up(data) {
        let fetch =
            FetchBackup::new(flags.store.clone(), data.join(FETCHED), backup.clone(), secret);
        let fetched = async {
            flags.ensure_can_restore()?;
            remove_fetched(data)?;
            let fetched = fetch_backup::open_and_fetch(&fetch, |line| eprintln!("{line}")).await?;
            membership::write_secret(
                &data.join(FETCHED).join(CHOICE),
                &serde_json::to_string(&fetched)?,
            )
        };
        fetched.await.inspect_err(|_| setup.roll_back())?;
    }
    if !files::is_set_up(data) || InitResult::load(data)?.is_some() {
        restore(&setup, &access, epoch).await?;
    }

    let restored = read_choice(&data.join("identity"));
    if let Some(wanted) = backup.filter(|id| !restored.is_ok_and(|it| it.id.ends_with(id))) {
        bail!(
            "this machine is a node already, and not from backup {wanted}; stop it, and run `novacron node reset` first"
        );
    }

    start_node(&setup).await?;
    Ok(access)
}

fn read_choice(directory: &Path) -> Result<Fetched> {
    let file = directory.join(CHOICE);
    let text = cli::read_text(&file).with_context(|| format!("cannot read {}", file.display()))?;
    Ok(serde_json::from_str(&text)?)
}

async fn restore(setup: &MachineSetup, access: &Path, epoch: Option<u16>) -> Result<()> {
    let data = &setup.config.node.data_directory;
    let directory = data.join(FETCHED);
    let fetched = read_choice(&directory)
        .context("`novacron init` has not finished on this machine; run it again")?;

    // A node that was reset leaves the access file of its former cluster.
    if !files::is_set_up(data) {
        access_file::set_aside(access)?;
    }
    let created =
        membership::create_cluster(setup, access, Some(&directory), epoch.or(fetched.epoch)).await;
    created.inspect_err(|_| setup.roll_back())?;
    membership::write_secret(
        &data.join("identity").join(CHOICE),
        &serde_json::to_string(&fetched)?,
    )?;

    let name = IdentityFiles::load(data)?.node.cluster_name;
    setup.set_cluster_name(&name)?;
    membership::prepare_hosts(setup).await?;
    eprintln!(
        "Cluster {name} is restored on this machine. Its admin credential is in {}.",
        access.display()
    );

    node_setup::finish(data)?;
    remove_fetched(data)
}

fn remove_fetched(data: &Path) -> Result<()> {
    let path = data.join(FETCHED);
    if !path.exists() {
        return Ok(());
    }
    std::fs::remove_dir_all(&path).with_context(|| format!("cannot remove {}", path.display()))
}

async fn start_node(setup: &MachineSetup) -> Result<()> {
    let config: &Config = &setup.config;
    if doctor::running_version(config).await.is_some() {
        return Ok(());
    }

    if !setup.is_service {
        bail!(
            "the node does not run yet; start it with `{}`, and run this command again",
            setup.run_command()
        );
    }
    service::start(config)
        .await
        .context("cannot start the node; see `journalctl -u novacron`, and run this command again")
}
