//! `novacron node fetch-backup`: copies a backup of the cluster out of a store. It needs no cluster.

use std::{collections::BTreeSet, fs::DirBuilder, os::unix::fs::DirBuilderExt, path::PathBuf};

use actors::{backup_program::BackupProgram, backup_revision};
use anyhow::{Context, Result, anyhow, bail};
use backup_job::{Entry, FailureKind, Kind, Location, Output, StoreAccess, StoreSecret, Task};
use clap::Args;
use cli::store_secret::SecretOptions;
use domain::name::Name;
use novacron::{
    backup_program,
    node_setup::{self, FETCHED_IMAGES, FETCHED_STATE},
};
use proto::convert::format_time;

#[derive(Args)]
pub(super) struct FetchBackup {
    /// The store's address, as for `novacron store create`.
    url: String,
    /// The directory to write.
    #[arg(long, value_name = "DIRECTORY", default_value = "novacron-backup.d")]
    out: PathBuf,
    /// The backup's id, or the end of it. Default: the newest.
    #[arg(long, value_name = "ID")]
    backup: Option<String>,
    /// Only list the store's backups of clusters.
    #[arg(long, conflicts_with_all = ["backup", "out"])]
    list: bool,
    /// Read the files that the S3 bucket had at this time: `3d` ago, or "2027-01-12 03:00" in local time.
    #[arg(long, value_name = "TIME", value_parser = cli::moment)]
    as_of: Option<jiff::Timestamp>,
    #[command(flatten)]
    secret: SecretOptions,
}

/// The backup that was fetched.
#[derive(Default, serde::Serialize, serde::Deserialize)]
pub(super) struct Fetched {
    pub(super) id: String,
    /// An epoch above all that the store's backups have, if that of this one is lower.
    pub(super) epoch: Option<u16>,
}

impl FetchBackup {
    pub(super) const fn new(
        url: String,
        out: PathBuf,
        backup: Option<String>,
        secret: SecretOptions,
    ) -> FetchBackup {
        FetchBackup { url, out, backup, list: false, as_of: None, secret }
    }
}

/// Runs the command, and prints the next one.
pub(super) async fn run(options: FetchBackup) -> Result<()> {
    open_and_fetch(&options, |line| println!("{line}")).await?;
    if options.list {
        return Ok(());
    }

    println!("Restore the cluster:  novacron init --restore {}", options.out.display());
    if let Some(time) = options.as_of {
        println!("After `novacron secret unlock`:  novacron store update STORE --as-of {time:.0}");
    }
    Ok(())
}

/// `say` prints the progress.
pub(super) async fn open_and_fetch(options: &FetchBackup, say: fn(&str)) -> Result<Fetched> {
    let location: Location = options.url.parse().map_err(|why| anyhow!("the address {why}"))?;
    let secret = options.secret.read_for(&options.url, false)?;
    let secret = backup_program::merge_secret(StoreSecret::default(), secret);
    if let Some((field, reason)) = location.missing_secret(&secret) {
        bail!("{field} {reason}; see --help");
    }

    let as_of = options.as_of.map(|time| u64::try_from(time.as_millisecond()));
    let store = StoreAccess {
        url: location.to_string(),
        secret,
        repository: None,
        append_only: true,
        damaged_files: [].into(),
        as_of_wall_ms: as_of.transpose().context("--as-of must be after 1970")?,
    };
    let work = std::env::temp_dir().join(format!("novacron-{}", uuid::Uuid::new_v4().simple()));
    let created = DirBuilder::new().mode(0o700).create(&work);
    created.with_context(|| format!("cannot create {}", work.display()))?;
    let result = fetch(&backup_program::open(&work), &store, options, say).await;
    let _ = std::fs::remove_dir_all(&work);
    result
}

async fn fetch(
    program: &BackupProgram,
    store: &StoreAccess,
    options: &FetchBackup,
    say: fn(&str),
) -> Result<Fetched> {
    let listed = program.run(store.clone(), Task::List, 0, |_, _| ()).await;
    let Output::Listed { mut backups, .. } = listed.map_err(|it| anyhow!(it.message))? else {
        bail!("novacron-backup gave an unexpected result; install this version's");
    };
    let highest_epoch = backups.iter().map(epoch).max().unwrap_or_default();
    backups.retain(|entry| entry.kind == Kind::Cluster);
    if options.list {
        for entry in &backups {
            println!(
                "{}  {}  {}, epoch {}",
                entry.backup,
                format_time(entry.taken_wall_ms),
                cluster_of(entry),
                epoch(entry)
            );
        }
        return Ok(Fetched::default());
    }

    let (chosen, out) = (choose(&backups, options.backup.as_deref())?, &options.out);
    let successor = backups
        .iter()
        .filter(|it| it.name == chosen.name && epoch(it) > epoch(chosen))
        .max_by_key(|it| epoch(it));
    if let Some(other) = successor
        && options.backup.is_none()
    {
        bail!(fork_message(chosen, other));
    }

    let taken = format_time(chosen.taken_wall_ms);
    say(&format!("Fetching backup {} of {}, taken at {taken}.", chosen.backup, cluster_of(chosen)));
    // The state has user data, which is not encrypted.
    let created = DirBuilder::new().mode(0o700).recursive(true).create(out);
    created.with_context(|| format!("cannot create {}", out.display()))?;
    let restore = |path: String, target| {
        let (backup, files) = (chosen.backup.clone(), [(path, out.join(target))].into());
        program.run(store.clone(), Task::Restore { backup, disks: [].into(), files }, 0, |_, _| ())
    };
    let state = restore(FETCHED_STATE.to_owned(), FETCHED_STATE).await;
    state.map_err(|it| {
        anyhow!("{}; choose an older backup from --list with --backup ID", it.message)
    })?;
    match restore(format!("{FETCHED_IMAGES}/"), FETCHED_IMAGES).await {
        Err(failure) if failure.kind != FailureKind::Damaged => bail!(failure.message),
        Err(failure) => eprintln!("warning: {}", failure.message),
        Ok(_) => {}
    }
    node_setup::missing_images(out)?.inspect(|text| eprintln!("warning: {text}"));
    Ok(Fetched {
        id: chosen.backup.clone(),
        epoch: (highest_epoch > epoch(chosen)).then(|| highest_epoch.saturating_add(1)),
    })
}

/// The epoch in which a backup of a cluster or a VM was made.
fn epoch(entry: &Entry) -> u16 {
    let of_vm = serde_json::from_str::<domain::backup::Manifest>(&entry.manifest);
    of_vm.map_or_else(|_| backup_revision(entry), |it| it.layer.revision()).epoch()
}

fn fork_message(newest: &Entry, successor: &Entry) -> String {
    format!(
        "the cluster was restored before, and its original has run since. Choose with --backup ID: {} is of the restored \
         cluster, from {}, and {} is of the original, from {}",
        successor.backup,
        format_time(successor.taken_wall_ms),
        newest.backup,
        format_time(newest.taken_wall_ms)
    )
}

/// Returns the name of the backup's cluster, and its name in the store, which has the id.
fn cluster_of(entry: &Entry) -> String {
    let manifest: serde_json::Value = serde_json::from_str(&entry.manifest).unwrap_or_default();
    let name = manifest["cluster"]["name"].as_str().and_then(|name| Name::new(name).ok());
    name.map_or(entry.name.clone(), |name| format!("{name} ({})", entry.name))
}

/// Chooses among backups that are ordered oldest first.
fn choose<'a>(backups: &'a [Entry], id: Option<&str>) -> Result<&'a Entry> {
    const REMEDY: &str = "choose one from `novacron node fetch-backup --list` with --backup ID";
    if let Some(id) = id {
        let mut matching = backups.iter().filter(|entry| entry.backup.ends_with(id));
        return match (matching.next(), matching.next()) {
            (Some(only), None) => Ok(only),
            (Some(_), Some(_)) => bail!("several ids end with {id}; {REMEDY}"),
            (None, _) => bail!("the store has no backup {id} of a cluster; {REMEDY}"),
        };
    }
    if backups.iter().map(|entry| &entry.name).collect::<BTreeSet<_>>().len() > 1 {
        bail!("the store has backups of several clusters; {REMEDY}");
    }
    backups.last().context(
        "the store has no backup of a cluster; create a cluster, add the store to it, and restore the VMs",
    )
}
