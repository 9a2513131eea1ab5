//! Backups of VMs.

mod boot_test;
mod delete;
mod files;
mod restore;
mod status;

use anyhow::{Result, ensure};
use clap::{Args, Subcommand};
use client::v1::{self, vm_backups_client::VmBackupsClient};
use jiff::Timestamp;
use serde_json::Value;

use crate::{
    Session, all_pages, call, change,
    command::compute::vm::{Change, Project, Response, Selection, Target, change_all},
    confirm::Question,
    exit::Exit,
    output::{Column, at, bytes, column, figure, mib, number, plain, wide, yes_no},
    when,
};

/// Subcommands for backups.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Back up all disks of VMs now, even while their guests run. A backup stays until you delete it.
    ///
    /// If the guest has a guest agent, its file systems are frozen for a moment. Otherwise the backup is as after a
    /// power failure.
    #[command(
        after_help = "Examples:\n  novacron backup create web\n  novacron backup create -l tier=gold --store offsite"
    )]
    Create {
        #[command(flatten)]
        selection: Selection,
        /// The store. Default: that of the VM's policy, or else the only one.
        #[arg(long, value_name = "STORE")]
        store: Option<String>,
        /// Fail if the guest agent cannot freeze the file systems.
        #[arg(long)]
        must_freeze: bool,
    },
    /// List backups, oldest first, including backups of deleted VMs. With a path, list the files in a backup.
    #[command(
        after_help = "Examples:\n  novacron backup ls web\n  novacron backup ls web:/etc/nginx --at 3d"
    )]
    List {
        /// The name of a VM. Default: all VMs of the project. `VM:/PATH` is a directory in its newest backup, and
        /// `ID:/PATH` one in the backup with that id.
        #[arg(value_name = "VM[:/PATH]")]
        vm: Option<String>,
        #[command(flatten)]
        project: Project,
        /// List the backups of all projects.
        #[arg(short = 'A', long)]
        all_projects: bool,
        /// A filter, such as `state=failed` or `policy=nightly`.
        #[arg(short = 'l', long, value_name = "FILTER", default_value = "")]
        selector: String,
        #[command(flatten)]
        files: files::Options,
    },
    /// Copy a file out of a backup, or a directory as a tar archive.
    ///
    /// A host reads only the blocks that the file needs, in a small VM of its own. That takes some seconds at first.
    #[command(after_help = "Examples:
  novacron backup cp web:/etc/nginx/nginx.conf .
  novacron backup cp web:/srv/shop shop.tar --at 3d
  novacron backup cp web:/etc/nginx/nginx.conf web:/etc/nginx/    # back into the running guest")]
    Cp(files::Cp),
    /// Show one backup and its disks.
    Get {
        /// The id of a backup, or the name of a VM for its newest backup.
        #[arg(value_name = "VM|ID")]
        backup: String,
        #[command(flatten)]
        project: Project,
    },
    /// Show how well each VM is backed up. VMs without a recent backup come first.
    Status {
        #[command(flatten)]
        project: Project,
        /// Show the VMs of all projects.
        #[arg(short = 'A', long)]
        all_projects: bool,
    },
    /// Restore a backup: to a new VM, over its own VM, or as volumes of a VM.
    ///
    /// By default it creates a VM without a network, which cannot disturb the original.
    #[command(after_help = "Examples:
  novacron backup restore web                          # a new VM, to look at
  novacron backup restore web --network                # a replacement for a VM that is lost
  novacron backup restore web --at 2026-12-19 --in-place
  novacron backup restore 5c1e07aa --attach-to web --disk root")]
    Restore(Box<restore::Restore>),
    /// Boot a backup in a temporary VM without a network.
    ///
    /// The test passes if the guest's agent responds, or its serial console shows a text. The exit code is 1 if it
    /// fails, and 3 if it could not be carried out.
    #[command(
        after_help = "Examples:\n  novacron backup test web\n  novacron backup test 5c1e07aa --console-text 'Started PostgreSQL' --test-timeout 5m"
    )]
    Test(boot_test::Test),
    /// Keep a backup: neither its policy nor `backup delete` removes it.
    Protect(BackupRef),
    /// End the protection of a backup. Its policy may then delete it.
    Unprotect(BackupRef),
    /// Delete backups from all stores that are not append-only. `store get` shows the ids of a cluster's backups.
    #[command(
        after_help = "Examples:\n  novacron backup delete 3f9c2a1b\n  novacron backup delete --vm old-web\n  novacron backup delete --filter vm_exists=false --dry-run"
    )]
    Delete(delete::Options),
}

impl Verb {
    /// Whether the command waits while disks are copied.
    pub(crate) const fn copies_disks(&self) -> bool {
        matches!(self, Verb::Create { .. } | Verb::Restore(_) | Verb::Test(_))
    }
}

/// A backup, by id.
#[derive(Args, Clone, Debug)]
pub struct BackupRef {
    /// The id of the backup, as `backup list` shows it.
    id: String,
    #[command(flatten)]
    project: Project,
}

/// A backup to read, and its store.
#[derive(Args, Clone, Debug)]
struct Source {
    /// The id of a backup, or the name of a VM for its newest backup.
    #[arg(value_name = "VM|ID")]
    backup: String,
    /// Take the VM's newest backup up to this time: `3d` ago, "2026-12-19 14:00" in local time, or the end of the day
    /// 2026-12-19.
    #[arg(long, value_name = "TIME", value_parser = when::moment)]
    at: Option<Timestamp>,
    /// The store to read. Default: any that has the backup intact.
    #[arg(long, value_name = "STORE")]
    from: Option<String>,
    #[command(flatten)]
    project: Project,
}

const COLUMNS: &[Column] = &[
    column("ID", |row| short_id(&at(row, "id")).to_owned()),
    column("VM", |row| at(row, "vm")),
    wide("PROJECT", |row| at(row, "project")),
    column("TAKEN", |row| at(row, "takenAt")),
    column("STATE", |row| at(row, "state")),
    column("STORES", stores),
    column("SIZE", |row| mib(row, "sizeMib")),
    column("ADDED", |row| bytes(row, "addedBytes")),
    column("KEPT BY", |row| match (row["protected"] == true, at(row, "policy").as_str()) {
        (true, _) => "protection".to_owned(),
        (false, "-") => "user".to_owned(),
        (false, policy) => format!("policy {policy}"),
    }),
    column("TEST", |row| at(row, "test.result")),
    wide("READ", |row| bytes(row, "readBytes")),
    wide("FROZEN", |row| yes_no(row, "frozen")),
    wide("VM EXISTS", |row| yes_no(row, "vmExists")),
    column("MESSAGE", |row| {
        let mut texts = ["failure", "message", "test.message"].into_iter().map(|it| at(row, it));
        let otherwise = if row["foreign"] == true {
            "made by another cluster or an earlier project"
        } else if row["vmExists"] != true {
            "its VM was deleted"
        } else {
            "-"
        };
        texts.find(|text| text != "-").unwrap_or_else(|| otherwise.to_owned())
    }),
    figure("SIZE MIB", |row| number(row, "sizeMib")),
    figure("ADDED BYTES", |row| number(row, "addedBytes")),
];

const DISK_COLUMNS: &[Column] = &[
    column("DISK", |row| at(row, "name")),
    column("SIZE", |row| mib(row, "sizeMib")),
    column("PATH", |row| at(row, "path")),
];

/// Joins the stores of a backup, each with its state unless that is `complete`.
fn stores(row: &Value) -> String {
    let copies = row["copies"].as_array().into_iter().flatten();
    let copies = copies.map(|copy| match at(copy, "state").as_str() {
        "complete" => at(copy, "store"),
        state => format!("{} ({state})", at(copy, "store")),
    });
    let text = copies.collect::<Vec<_>>().join(",");
    if text.is_empty() { "-".to_owned() } else { text }
}

/// Returns the last 8 characters, since an id begins with its time.
pub(crate) fn short_id(id: &str) -> &str {
    id.get(id.len().saturating_sub(8)..).unwrap_or(id)
}

/// Returns a text such as `backup 5c1e07aa of VM web from 2026-12-19 03:00:07`.
fn describe(backup: &v1::Backup) -> String {
    let (id, taken) = (short_id(&backup.id), when::local(&backup.taken_at));
    plain(&format!("backup {id} of VM {} from {taken}", backup.vm))
}

impl Change for v1::CreateBackupRequest {
    /// Begins a backup after that of the VM's policy. An upload can take hours, and so outlast a request id.
    async fn send(
        &self,
        session: &Session,
        vm: &Target,
        mutation: Option<v1::Mutation>,
    ) -> Response {
        let started = std::time::Instant::now();
        let mut request = v1::CreateBackupRequest {
            mutation,
            project: vm.project.clone(),
            vm: vm.vm.clone(),
            ..self.clone()
        };

        loop {
            match call!(session, VmBackupsClient, create_backup, request.clone()).await {
                Err(error) if error.is_background() && started.elapsed() < session.timeout => {}
                response => return response,
            }

            let new = session.client.new_mutation().await?.unwrap_or_default();
            let mutation = request.mutation.get_or_insert_default();
            mutation.request_id = new.request_id;
            mutation.since_revision = new.since_revision;
        }
    }

    fn done(&self, vm: &Target, outcome: &v1::Outcome) -> String {
        format!("backup {} of VM {} created", short_id(&outcome.object), vm.label)
    }
}

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    match verb {
        Verb::Create { selection, store, must_freeze } => {
            let store = store.unwrap_or_default();
            let request = v1::CreateBackupRequest { store, must_freeze, ..Default::default() };
            change_all(session, &selection.targets(session).await?, &request, Question::IfLosses)
                .await
        }
        Verb::List { vm: Some(path), project, all_projects: false, selector, files }
            if path.contains(':') && selector.is_empty() =>
        {
            files::list(session, &path, project, files).await
        }
        Verb::List { vm, project, all_projects, selector, files } => {
            let has_path = vm.as_ref().is_some_and(|vm| vm.contains(':'));
            let text = "--at, --from and --filesystem need a path, as in web:/etc, and a path excludes -A and -l";
            ensure!(!has_path && files == files::Options::default(), Exit::Usage(text.to_owned()));

            let project = if all_projects { "-".to_owned() } else { project.resolve(session) };
            let backups = list(session, project, vm.unwrap_or_default(), selector).await?;
            session.output.of("novacron.v1.Backup").rows(&backups, COLUMNS)
        }
        Verb::Get { backup, project } => {
            let backup = get(session, &project.resolve(session), &backup).await?;
            let show_read = |it: &Column| Column { wide: it.wide && it.header != "READ", ..*it };
            session.output.row(&backup, &COLUMNS.iter().map(show_read).collect::<Vec<_>>())?;
            session.output.details(&backup.disks, DISK_COLUMNS)
        }
        Verb::Status { project, all_projects } => {
            let project = if all_projects { "-".to_owned() } else { project.resolve(session) };
            status::run(session, project).await
        }
        Verb::Cp(cp) => files::copy(session, cp).await,
        Verb::Restore(restore) => restore::run(session, *restore).await,
        Verb::Test(test) => boot_test::run(session, test).await,
        Verb::Protect(which) => protect(session, which, true).await,
        Verb::Unprotect(which) => protect(session, which, false).await,
        Verb::Delete(options) => delete::run(session, options).await,
    }
}

/// Returns a backup with the secrets that the output shows.
async fn get(session: &Session, project: &str, backup: &str) -> Result<v1::Backup> {
    read(session, project, backup, !session.output.shows_secrets()).await
}

async fn read(
    session: &Session,
    project: &str,
    backup: &str,
    omit_secrets: bool,
) -> Result<v1::Backup> {
    let request = v1::GetBackupRequest {
        project: project.to_owned(),
        backup: backup.to_owned(),
        freshness: None,
        omit_secrets,
    };
    Ok(call!(session, VmBackupsClient, get_backup, request).await?)
}

fn is_not_found(error: &anyhow::Error) -> bool {
    error.downcast_ref::<client::Error>().and_then(client::Error::code)
        == Some(tonic::Code::NotFound)
}

async fn list(
    session: &Session,
    project: String,
    vm: String,
    filter: String,
) -> Result<Vec<v1::Backup>> {
    let page = Some(v1::Page { filter, page_size: 1000, ..Default::default() });
    let request = v1::ListBackupsRequest { project, page, freshness: None, vm };
    Ok(all_pages!(session, VmBackupsClient, list_backups, request, backups).0)
}

impl Source {
    /// Returns the backup that the options select.
    async fn find(&self, session: &Session) -> Result<v1::Backup> {
        let project = self.project.resolve(session);
        let found = get(session, &project, &self.backup).await?;
        let is_id = found.vm != self.backup;
        if is_id && self.at.is_some() {
            return Err(Exit::Usage("--at needs the name of a VM, not an id".to_owned()).into());
        }
        if is_id || self.at.is_none() && self.from.is_none() {
            return Ok(found);
        }
        let all = list(session, project.clone(), found.vm, String::new()).await?;
        let Some(newest) = newest(&all, self.at, self.from.as_deref()) else {
            let vm = &self.backup;
            let store = self.from.as_ref().map(|it| format!(" in store {it}")).unwrap_or_default();
            let time = self.at.map(|it| format!(" up to {}", when::local(&it.to_string())));
            let time = time.unwrap_or_default();
            let text = format!(
                "VM {vm} has no complete backup{store}{time}; see `novacron backup list {vm}`"
            );
            return Err(Exit::NotFound(text).into());
        };
        get(session, &project, &newest.id).await
    }
}

/// Returns the newest backup up to a time that is complete in `store`, or in any store.
fn newest<'a>(
    backups: &'a [v1::Backup],
    at: Option<Timestamp>,
    store: Option<&str>,
) -> Option<&'a v1::Backup> {
    let is_usable = |copy: &v1::BackupCopy| {
        copy.state == "complete" && store.is_none_or(|store| copy.store == store)
    };
    let usable = backups.iter().filter(|backup| backup.copies.iter().any(is_usable));
    let dated = usable.filter_map(|it| Some((it.taken_at.parse::<Timestamp>().ok()?, it)));
    // Lists show whole seconds, and a time that is copied from one must find its backup.
    let early = dated.filter(|(taken, _)| at.is_none_or(|at| taken.as_second() <= at.as_second()));
    early.max_by_key(|(taken, _)| *taken).map(|(_, backup)| backup)
}

async fn protect(session: &Session, which: BackupRef, protected: bool) -> Result<()> {
    let verb = if protected { "protected" } else { "unprotected" };
    let done = format!("backup {} {verb}", which.id);
    let request = v1::ProtectBackupRequest {
        mutation: None,
        project: which.project.resolve(session),
        backup: which.id,
        protected,
    };
    let outcome = change!(session, VmBackupsClient, protect_backup, request).await?;
    session.finish(&done, Some(outcome)).await
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn newest_complete_backup_up_to_a_time_is_chosen() {
        let copy = |store: &str, state: &str| json!({"store": store, "state": state});
        let both = [copy("nas", "complete"), copy("s3", "complete")];
        let one = [copy("nas", "complete"), copy("s3", "copying")];
        let backups: Vec<v1::Backup> = serde_json::from_value(json!([
            {"id": "mon", "takenAt": "2026-12-14T03:00:07.5Z", "copies": both},
            {"id": "tue", "takenAt": "2026-12-15T03:00:00Z", "copies": [copy("nas", "damaged")]},
            {"id": "wed", "takenAt": "2026-12-16T03:00:00Z", "copies": one},
            {"id": "thu", "takenAt": "2026-12-17T03:00:00Z", "state": "failed"},
        ]))
        .unwrap();
        for (at, store, expected) in [
            (None, None, Some("wed")),
            (None, Some("s3"), Some("mon")),
            (None, Some("tape"), None),
            (Some("2026-12-15T12:00:00Z"), None, Some("mon")),
            (Some("2026-12-14T03:00:07Z"), None, Some("mon")),
            (Some("2026-12-14T03:00:06Z"), None, None),
        ] {
            let found = newest(&backups, at.map(|at| at.parse().unwrap()), store);
            assert_eq!(found.map(|it| it.id.as_str()), expected, "{at:?} {store:?}");
        }
        assert_eq!(stores(&json!({"copies": one})), "nas,s3 (copying)");
    }

    #[test]
    fn short_ids_are_the_last_8_characters() {
        for (id, short) in [("019b5a4e-7d1c-7b52-9f3a-41d25c1e07aa", "5c1e07aa"), ("-", "-")] {
            assert_eq!(short_id(id), short);
        }
    }
}
