//! `backup restore`: to a new VM, in place, or as volumes.

use anyhow::Result;
use clap::Args;
use client::v1::{self, vm_backups_client::VmBackupsClient};

use super::{Source, describe, is_not_found, read};
use crate::{
    Session, call, change,
    command::compute::{snapshot, vm, volume},
    confirm::{Confirm, Question},
    exit::Exit,
    spec::{nic, restore::RestoreFlags},
};

/// The options of `backup restore`.
#[derive(Args, Clone, Debug)]
pub struct Restore {
    #[command(flatten)]
    source: Source,
    /// Overwrite the disks of the VM that was backed up. A running guest is powered off and started again. A snapshot
    /// keeps the present disks.
    #[arg(long, conflicts_with = "attach_to")]
    in_place: bool,
    /// Attach copies of the backup's disks to this VM as volumes, to copy single files from them.
    #[arg(long, value_name = "VM", help_heading = "Attaching")]
    attach_to: Option<String>,
    /// Attach only this disk: `root`, `disk-0`, or the name of a volume; repeat for more.
    #[arg(long = "disk", value_name = "NAME", help_heading = "Attaching")]
    disks: Vec<String>,
    /// Attach them read-only. The guest then cannot replay a journal, so the newest files may be missing.
    #[arg(long, help_heading = "Attaching")]
    read_only: bool,
    /// Only show which backup would be restored, and check that the cluster would accept it.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    confirm: Confirm,
    #[command(flatten)]
    new_vm: NewVm,
}

/// The options that apply only to a new VM.
#[derive(Args, Clone, Debug, Default, PartialEq)]
struct NewVm {
    /// The name of the new VM. Default: the original's if it is free, else NAME-restored.
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// Create the new VM in this project instead of the backup's.
    #[arg(long, value_name = "NAME")]
    to_project: Option<String>,
    /// Do not start the new VM.
    #[arg(long)]
    stopped: bool,
    #[command(flatten)]
    spec: RestoreFlags,
}

impl Restore {
    /// Refuses options that the chosen destination would ignore.
    fn check(&self) -> Result<(), Exit> {
        let is_new_vm = !self.in_place && self.attach_to.is_none();
        let problem = if !is_new_vm && self.new_vm != NewVm::default() {
            "options for a new VM, such as --name or --network, do not apply to --in-place and --attach-to"
        } else if self.attach_to.is_none() && !self.disks.is_empty() {
            "--disk needs --attach-to VM; other restores take all disks of the backup"
        } else if self.attach_to.is_none() && self.read_only {
            "--read-only needs --attach-to VM"
        } else {
            return Ok(());
        };
        Err(Exit::Usage(problem.to_owned()))
    }
}

/// A restore whose backup has been chosen.
struct Job<'a> {
    session: &'a Session,
    backup: v1::Backup,
    store: String,
    dry_run: bool,
}

pub(super) async fn run(session: &Session, restore: Restore) -> Result<()> {
    restore.check()?;
    let Restore { source, in_place, attach_to, disks, read_only, dry_run, confirm, new_vm } =
        restore;
    let backup = source.find(session).await?;
    let job = Job { session, backup, store: source.from.unwrap_or_default(), dry_run };
    match attach_to {
        Some(vm) => job.attach(vm, disks, read_only).await,
        None if in_place => job.overwrite(confirm).await,
        None => job.create_vm(new_vm).await,
    }
}

impl Job<'_> {
    /// Sends the request, of which `target` has the destination. Returns `None` after a dry run.
    async fn send(
        &self,
        target: v1::RestoreBackupRequest,
        destination: &str,
        question: Question<'_>,
    ) -> Result<Option<v1::Outcome>> {
        let session = self.session;
        let mut request = v1::RestoreBackupRequest {
            project: self.backup.project.clone(),
            backup: self.backup.id.clone(),
            store: self.store.clone(),
            ..target
        };
        let what = describe(&self.backup);

        if self.dry_run {
            request.mutation = session.mutation(true).await?;
            session.warn_of(&call!(session, VmBackupsClient, restore_backup, request).await?);
            session.report(&format!("{what} would be restored {destination}"), &self.backup)?;
            return Ok(None);
        }

        let outcome = change!(session, VmBackupsClient, restore_backup, request, question).await?;
        session.hint(&format!("restoring {what} {destination}"));
        Ok(Some(outcome))
    }

    async fn create_vm(&self, NewVm { name, to_project, stopped, spec }: NewVm) -> Result<()> {
        let session = self.session;
        let project = to_project.unwrap_or_else(|| self.backup.project.clone());
        let name = match name {
            Some(name) => name,
            None => default_name(session, &project, &self.backup.vm).await?,
        };
        // The new VM gets the secrets of the original.
        let whole = read(session, &self.backup.project, &self.backup.id, false).await?;
        let original = whole.spec.unwrap_or_default();
        let (mut base, keeps_network) = (original.clone(), spec.network);
        if self.backup.vm_exists {
            nic::remove_unique(&mut base);
        }
        let spec = spec.spec_from(&base)?;
        if keeps_network && self.backup.vm_exists {
            nic::warn_of_removed(&self.backup.vm, &original, &spec);
        }
        vm::identity::warn_of_duplicates(session, &[(&project, &name, &spec)]).await?;
        let destination = match spec.nics.is_empty() && !original.nics.is_empty() {
            true => format!("to a new VM {name} without a network (--network keeps the NICs)"),
            false => format!("to a new VM {name}"),
        };
        let new_vm = v1::RestoreToNewVm {
            name: name.clone(),
            project,
            spec: Some(spec),
            stopped,
            ..Default::default()
        };
        let target = v1::RestoreBackupRequest { new_vm: Some(new_vm), ..Default::default() };
        let Some(outcome) = self.send(target, &destination, Question::IfLosses).await? else {
            return Ok(());
        };
        session.finish_vm(&name, "restored", &outcome).await
    }

    async fn overwrite(&self, confirm: Confirm) -> Result<()> {
        let (session, v1::Backup { project, vm, vm_id, .. }) = (self.session, &self.backup);
        let mut question = Question::IfLosses;
        if confirm.is_interactive() && self.backup.vm_exists && !self.dry_run {
            eprintln!(
                "warning: VM {vm} is powered off, and its disks are overwritten with {}. A snapshot keeps the present disks.",
                describe(&self.backup)
            );
            question = Question::Continue;
        }
        let target = v1::RestoreBackupRequest { in_place: true, ..Default::default() };
        let Some(outcome) = self.send(target, "in place", question).await? else { return Ok(()) };
        session.finish_vm(vm, "restored", &outcome).await?;
        let snapshots = snapshot::list(session, project.clone(), vm_id.clone(), true).await?;
        let kept = snapshots.iter().filter(|it| it.name.starts_with("before-restore-"));
        if let Some(v1::Snapshot { name, vm, .. }) =
            kept.max_by_key(|it| (&it.created_at, &it.name))
        {
            session.add_to_result("snapshot", name.clone());
            session.hint(&format!(
                "snapshot {name} keeps the previous disks until you delete it; `novacron vm rollback {vm} {name}` \
                 returns to them"
            ));
        }
        Ok(())
    }

    async fn attach(&self, vm: String, disks: Vec<String>, read_only: bool) -> Result<()> {
        let (session, project) = (self.session, &self.backup.project);
        let vm = vm::look_up(session, project, &vm).await?;
        let before = volume::list_all(session, project).await?;
        let attach = Some(v1::RestoreAsVolumes { vm: vm.id, disks, prefer_writable: !read_only });
        let target = v1::RestoreBackupRequest { attach, ..Default::default() };
        let destination = format!("to volumes of VM {}", vm.name);
        let Some(outcome) = self.send(target, &destination, Question::IfLosses).await? else {
            return Ok(());
        };
        // The VM takes no other volume while it is busy with the restore.
        let mut volumes = volume::list_all(session, project).await?;
        volumes.retain(|it| it.vm == vm.name && before.iter().all(|old| old.id != it.id));
        session.finish("backup attached", Some(outcome)).await?;
        let names: Vec<_> = volumes.iter().map(|volume| volume.name.clone()).collect();
        session.add_to_result("volumes", names);
        session.hint(&instructions(&vm.name, &volumes));
        Ok(())
    }
}

async fn default_name(session: &Session, project: &str, original: &str) -> Result<String> {
    match vm::look_up(session, project, original).await {
        Err(error) if is_not_found(&error) => Ok(original.to_owned()),
        found => found.map(|_| restored_name(original)),
    }
}

/// Appends `-restored`, within the 63 characters of a name.
fn restored_name(original: &str) -> String {
    format!("{}-restored", original.get(..54).unwrap_or(original).trim_end_matches('-'))
}

/// Explains how to find, mount and remove the volumes of a backup.
fn instructions(vm: &str, volumes: &[v1::Volume]) -> String {
    let device = |volume: &v1::Volume| {
        format!("  {}  /dev/disk/by-id/virtio-{}\n", volume.name, volume.serial)
    };
    let removal = |volume: &v1::Volume| {
        format!("\n  novacron vm detach {vm} {0} && novacron volume delete {0}", volume.name)
    };

    // Even for a read-only mount, the kernel replays the journal if it can write to the device.
    let mount = if volumes.iter().any(|volume| volume.read_only) {
        "mount -o ro,norecovery DEVICE-part1 /mnt\n\
         The volumes are read-only, so files that were only in the journal are missing."
    } else {
        "mount -o ro DEVICE-part1 /mnt\n\
         The VM's snapshots and backups include the volumes while they are attached."
    };
    format!(
        "\nThe volumes, and their devices in a Linux guest:\n{}\
         `lsblk -f` shows their partitions. Mount one there, with `nouuid` too for XFS:\n  \
         {mount}\n\
         Unmount and remove them before the guest reboots, or it may take them for its own disks:{}",
        volumes.iter().map(device).collect::<String>(),
        volumes.iter().map(removal).collect::<String>(),
    )
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Flags {
        #[command(flatten)]
        restore: Restore,
    }

    #[test]
    fn options_of_another_destination_are_refused() {
        for (flags, expected) in [
            ("--name copy --network --no-pool --where none --stopped", true),
            ("--in-place --at 3d --from nas --yes --dry-run", true),
            ("--attach-to db --disk root --disk data", true),
            ("--in-place --attach-to db", false),
            ("--in-place --network", false),
            ("--in-place --where DE", false),
            ("--in-place --disk root", false),
            ("--attach-to db --name copy", false),
            ("--disk root", false),
            ("--attach-to db --read-only", true),
            ("--in-place --read-only", false),
            ("--pool fast --no-pool", false),
        ] {
            let parsed =
                Flags::try_parse_from(["restore", "web"].into_iter().chain(flags.split(' ')));
            assert_eq!(parsed.is_ok_and(|it| it.restore.check().is_ok()), expected, "{flags}");
        }
    }

    #[test]
    fn default_names_are_valid() {
        assert_eq!(restored_name("web"), "web-restored");
        for long in ["a".repeat(63), format!("{}-b", "a".repeat(53))] {
            assert!(domain::name::Name::new(&restored_name(&long)).is_ok(), "{long}");
        }
    }

    #[test]
    fn instructions_name_the_device_and_the_removal() {
        let serial = "019b5a4e7d1c7b529f3a".to_owned();
        let volume = v1::Volume { serial, name: "old".to_owned(), ..Default::default() };
        let text = instructions("web", &[volume]);
        assert!(text.contains("  old  /dev/disk/by-id/virtio-019b5a4e7d1c7b529f3a\n"), "{text}");
        assert!(text.contains("mount -o ro DEVICE"), "{text}");
        assert!(text.ends_with("vm detach web old && novacron volume delete old"), "{text}");
    }
}
