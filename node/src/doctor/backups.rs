//! Checks backups: VMs without a recent one, the stores, and the programs that this machine needs for them.

use cli::Finding;
use client::{Client, Error, v1};
use v1::{stores_client::StoresClient, vm_backups_client::VmBackupsClient};

use crate::{backup_program, config::Config};

/// The number of VMs that a finding names.
const NAMED_MAX: u32 = 5;

/// The programs that a machine runs for backups.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Programs {
    /// It is not a node.
    None,
    /// Its node runs the jobs of stores.
    Backup,
    /// Its node also reads and writes the disks of VMs.
    BackupAndNbd,
}

impl Programs {
    pub(super) fn of(config: &Config) -> Programs {
        let has_disks = config.host.iter().any(|host| host.driver.get_ref() == "libvirt");
        if has_disks { Programs::BackupAndNbd } else { Programs::Backup }
    }
}

/// Leaves out the stores for a project's credential, which may not list them.
pub(super) async fn check(client: &Client, programs: Programs) -> Vec<Finding> {
    let call = client.call(v1::ListStoresRequest::default(), async |channel, request| {
        StoresClient::new(channel).list_stores(request).await
    });
    let stores = call.await.map(|response| response.stores).ok();
    let has_no_store = stores.as_ref().is_some_and(Vec::is_empty);
    let mut findings = match check_vms(client, has_no_store).await {
        Ok(findings) => findings,
        Err(error) => {
            let found = format!("the backups could not be listed: {error}");
            vec![Finding::skipped("backups", found, "retry in a moment")]
        }
    };
    findings.extend(check_replicas(client).await);
    if let Some(stores) = stores.filter(|stores| !stores.is_empty()) {
        findings.extend(stores.iter().filter_map(check_store));
        findings.extend(check_programs(programs));
    }
    findings
}

async fn check_replicas(client: &Client) -> Option<Finding> {
    let page =
        v1::Page { page_size: NAMED_MAX, filter: "state=blocked".to_owned(), ..Default::default() };
    let request =
        v1::ListReplicasRequest { project: "-".to_owned(), page: Some(page), freshness: None };
    let call = client.call(request, async |channel, request| {
        v1::replicas_client::ReplicasClient::new(channel).list_replicas(request).await
    });
    let blocked = Some(call.await.ok()?.replicas).filter(|rows| !rows.is_empty())?;
    let names = blocked.iter().map(|it| format!("{}/{} ({})", it.project, it.vm, it.message));
    let found = format!("VMs that could not fail over: {}", Vec::from_iter(names).join(", "));
    let remedy = "free or add a host that suits them; `novacron replica list -A` lists them all";
    Some(Finding::warning("replicas", found, remedy))
}

async fn check_vms(client: &Client, has_no_store: bool) -> Result<Vec<Finding>, Error> {
    let mut findings = Vec::new();
    let missing = list(client, "state=missing").await?;
    if let Some(vms) = describe(&missing, "missing", !has_no_store) {
        let found = format!("VMs without a recent backup: {vms}");
        let remedy = if has_no_store {
            "add a store with `novacron store create`, then a policy with `novacron backup-policy set`"
        } else {
            "`novacron backup status` lists them all; label those that need no backup with no-backup=REASON"
        };
        // The check fails only if a policy is not met.
        findings.push(
            match list(client, "state=missing AND policy!=").await?.statuses.is_empty() {
                true => Finding::warning("backups", found, remedy),
                false => Finding::bad("backups", found, remedy),
            },
        );
    }
    if let Some(vms) = describe(&list(client, "state=failed_test").await?, "failed_test", true) {
        let found = format!("VMs whose backup failed its boot test: {vms}");
        let remedy = "restore the backup to a new VM, and look at its console";
        findings.push(Finding::bad("backups.tests", found, remedy));
    }
    let recent = missing.counts.get("recent").copied().unwrap_or(0);
    if findings.is_empty() && recent > 0 {
        findings.push(Finding::good("backups", format!("VMs with a recent backup: {recent}")));
    }
    Ok(findings)
}

async fn list(client: &Client, filter: &str) -> Result<v1::ListBackupStatusesResponse, Error> {
    let page = v1::Page { page_size: NAMED_MAX, filter: filter.to_owned(), ..Default::default() };
    let (project, page) = ("-".to_owned(), Some(page));
    let request = v1::ListBackupStatusesRequest { project, page, freshness: None };
    let call = client.call(request, async |channel, request| {
        VmBackupsClient::new(channel).list_backup_statuses(request).await
    });
    call.await
}

/// Names the VMs of a page, and counts the others in this state. `None` if there are none.
fn describe(
    list: &v1::ListBackupStatusesResponse,
    state: &str,
    with_reasons: bool,
) -> Option<String> {
    let names = list.statuses.iter().map(|it| match with_reasons {
        true => format!("{}/{} ({})", it.project, it.vm, it.message),
        false => format!("{}/{}", it.project, it.vm),
    });
    let names = Vec::from_iter(names).join(", ");
    match list.counts.get(state)?.saturating_sub(list.statuses.len() as u64) {
        0 => Some(names).filter(|names| !names.is_empty()),
        more => Some(format!("{names} and {more} more")),
    }
}

fn check_store(store: &v1::Store) -> Option<Finding> {
    let (name, check) = (&store.name, format!("store.{}", store.name));
    let confirm = format!("novacron store confirm {name}");
    // A hold is the last of all problems, and endangers no backup.
    if store.on_hold && store.problem.contains(&confirm) {
        let found =
            "it is on hold: no backup in it expires, since another cluster may still use it";
        return Some(Finding::warning(&check, found, format!("if none does, run `{confirm}`")));
    }
    let remedy = format!("`novacron store get {name}` shows the results of its jobs");
    (!store.problem.is_empty()).then(|| Finding::bad(&check, &store.problem, remedy))
}

fn check_programs(programs: Programs) -> impl Iterator<Item = Finding> {
    let backup = (programs != Programs::None && backup_program::find().is_none()).then(|| {
        let found = "novacron-backup is neither beside novacron nor on PATH";
        Finding::bad("backups.program", found, "install it beside novacron; the package has it")
    });
    let lacks_nbd =
        programs == Programs::BackupAndNbd && backup_program::on_path("qemu-nbd").is_none();
    let nbd = lacks_nbd.then(|| {
        let found = "qemu-nbd is not on PATH, so disks cannot be backed up or restored";
        Finding::bad("backups.qemu-nbd", found, "install the package qemu-utils")
    });
    backup.into_iter().chain(nbd)
}
