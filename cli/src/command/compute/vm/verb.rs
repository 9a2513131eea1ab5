//! The commands for VMs.

use clap::{Args, Subcommand};

use super::{
    Adopt, MigrateFlags, Selecting, Selection,
    clone::CloneVm,
    create::Create,
    delete::Delete,
    deleted::{Purge, Undelete},
    import::Import,
    listing::List,
    rebuild::Rebuild,
    screen::Screen,
    ssh::Ssh,
};
use crate::{
    Session,
    command::compute::{snapshot, volume::Destination},
    metrics,
};

/// The `--project` option.
#[derive(Clone, Debug, Args)]
pub struct Project {
    /// The project. Default: the one that the access file is for, or `default`.
    #[arg(short, long, env = "NOVACRON_PROJECT", value_name = "NAME")]
    project: Option<String>,
}

impl Project {
    /// Returns the given project, or the session's default.
    pub(crate) fn resolve(&self, session: &Session) -> String {
        let project = self.project.as_deref().unwrap_or(session.project());
        session.chosen_project.get_or_init(|| project.to_owned());
        project.to_owned()
    }

    /// The project that the option or its variable names.
    pub(crate) fn chosen(&self) -> Option<&str> {
        self.project.as_deref()
    }

    /// Whether the option or its variable names a project.
    pub(super) const fn is_chosen(&self) -> bool {
        self.project.is_some()
    }
}

/// Subcommands for VMs.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Create a VM and start it.
    ///
    /// Without further options it has 1 vCPU, 1 GiB of memory, a NIC on `nat`, a disk of the image's size, and your SSH
    /// public keys. It has no password. If its host is lost it waits for it, unless the setting failover-by-default is 1
    /// and its disks are in a pool.
    #[command(
        after_help = "Examples:\n  novacron vm create web --image debian-13\n  novacron vm create web --image tiny --vcpus 2 --memory 2G --label tier=gold\n  novacron vm create web --image debian-12 --rent 0.10/h --dry-run\n  novacron vm create job --image debian-12 --rent 0.10/h --until 8h\n  novacron vm create db --image debian-12 --where eu --attested hipaa --latency frankfurt=30\n  novacron vm create web-copy --from web/before-upgrade\n  novacron vm create dc1 --os windows --root-disk 80G --cdrom win2025 --cdrom virtio"
    )]
    Create(Create),
    /// Copy a VM with its disks, even while its guest runs. Volumes are not copied.
    ///
    /// It takes a snapshot, creates the clone from it, and deletes the snapshot. Unset options come from the VM, except
    /// for fixed addresses: without --network-config, the clone of such a VM uses DHCP.
    #[command(after_help = "Example:\n  novacron vm clone web web2 --memory 2G")]
    Clone(CloneVm),
    /// Replace the root disk of a VM with an image. On a terminal it asks first.
    ///
    /// A running guest is powered off and started again. The VM keeps its MAC addresses, other disks, volumes and
    /// rules. The disks' previous contents are kept as a snapshot for a day.
    #[command(after_help = "Example:\n  novacron vm rebuild web --image debian-13")]
    Rebuild(Rebuild),
    /// Give a VM another name. Its guest keeps running, and keeps its host name.
    Rename {
        /// The name or id of the VM.
        name: String,
        /// The new name.
        new_name: String,
        #[command(flatten)]
        project: Project,
    },
    /// Import a VM from the files of Proxmox VE, VMware, VirtualBox or libvirt.
    ///
    /// Shut the VM down there first. Unsupported settings are listed first. Options for the new VM, such as
    /// --nic, override what the configuration says.
    #[command(
        after_help = "Examples:\n  novacron vm import web.ova --dry-run\n  novacron vm import 100.conf vm-100-disk-*.qcow2 --keep-macs --keep-vlans"
    )]
    Import(Import),
    /// Export a VM with its disks and volumes, even while its guest runs.
    ///
    /// It takes a snapshot, downloads that, and deletes the snapshot. It needs qemu-img on this machine. Snapshots, UEFI
    /// variables and the TPM's keys are left out.
    #[command(after_help = "Examples:
  novacron vm export web web/                         # an OVF file, and a qcow2 file for each disk
  novacron vm export web web.ova --snapshot friday    # for VMware and VirtualBox")]
    Export(super::export::Export),
    /// Move a stopped VM to another project, with its volumes and snapshots.
    ///
    /// Nothing is copied. Its backups stay in the old project. `vm migrate` moves a VM to another host.
    #[command(after_help = "Example:\n  novacron vm move web -p test --to-project shop")]
    Move(super::move_project::Move),
    /// Adopt a VM that is on a libvirt host already, or at a provider. It keeps running, and nothing is copied.
    ///
    /// If the VM would lose devices or settings, they are listed first, and --yes is required.
    #[command(
        after_help = "Examples:\n  novacron host foreign h1\n  novacron vm adopt h1 web --dry-run\n  novacron vm adopt h1 web\n  novacron vm adopt pve-pve1 web           # a VM in Proxmox VE"
    )]
    Adopt(Adopt),
    /// Show one VM.
    #[command(
        after_help = "Example:\n  novacron vm get web -o manifest > web.yaml    # a file for `novacron apply -f`"
    )]
    Get {
        /// The name or id of the VM.
        name: String,
        #[command(flatten)]
        project: Project,
    },
    /// List VMs.
    List(List),
    /// Show every field of a VM, and its last operations.
    Describe {
        /// The name or id of the VM.
        name: String,
        #[command(flatten)]
        project: Project,
    },
    /// Explain placement: for each host, whether the VM would fit there now, and why not.
    #[command(
        visible_alias = "why-not",
        after_help = "Examples:\n  novacron vm why web\n  novacron vm why-not web --host h2"
    )]
    Why {
        /// The name or id of the VM.
        name: String,
        #[command(flatten)]
        project: Project,
        /// Explain this host only.
        #[arg(long, value_name = "HOST", default_value = "")]
        host: String,
    },
    /// Print the output of a VM's serial console.
    Logs {
        /// The name or id of the VM.
        name: String,
        #[command(flatten)]
        project: Project,
        /// Keep running, and print new output as it comes.
        #[arg(short, long)]
        follow: bool,
    },
    /// Attach to the serial console of a VM. Ctrl-] detaches.
    ///
    /// Input from a pipe is typed into the console.
    Console {
        /// The name or id of the VM.
        name: String,
        #[command(flatten)]
        project: Project,
    },
    /// Open the screen of a VM in a VNC viewer, or save a picture of it.
    ///
    /// The screen is served on a local port until you close the viewer or press Ctrl-C. Meanwhile any user of this
    /// machine can connect to it.
    #[command(
        after_help = "Examples:\n  novacron vm screen web\n  novacron vm screen web --picture screen.png"
    )]
    Screen(Screen),
    /// Open an SSH session to a VM, or run a command in it.
    #[command(
        after_help = "Examples:\n  novacron vm ssh web -l debian\n  novacron vm ssh web -l debian -- uptime -p"
    )]
    Ssh(Ssh),
    /// Run a command in a VM, through its guest agent or else over SSH.
    #[command(
        after_help = "Examples:\n  novacron vm exec web -- systemctl status nginx\n  novacron vm exec web --stdin -- sh <setup.sh"
    )]
    Exec(super::exec::Exec),
    /// Copy a file to or from a VM, through its guest agent or else over SSH.
    #[command(
        after_help = "Examples:\n  novacron vm cp index.html web:/var/www/html/\n  novacron vm cp web:/etc/hosts ."
    )]
    Cp(super::cp::Cp),
    /// Show the CPU time, memory and I/O of a running VM.
    Usage {
        /// The name or id of the VM.
        name: String,
        #[command(flatten)]
        project: Project,
    },
    /// Show what VMs use now, the busiest first.
    Top {
        /// Show the VMs of this project only.
        #[arg(short, long, env = "NOVACRON_PROJECT", default_value = "", value_name = "NAME")]
        project: String,
        #[command(flatten)]
        top: metrics::TopOptions,
    },
    /// Show what a VM used over time, up to 30 days back.
    #[command(after_help = "Example:\n  novacron vm metrics web --since 7d")]
    Metrics {
        /// The name or id of the VM.
        name: String,
        #[command(flatten)]
        project: Project,
        #[command(flatten)]
        window: metrics::TimeRange,
    },
    /// Show what a VM is expected to use in the next 1, 4 and 24 hours, and how yesterday's forecast held.
    Forecast {
        /// The name or id of the VM.
        name: String,
        #[command(flatten)]
        project: Project,
    },
    /// Change VMs. Options that are not given keep their values.
    ///
    /// `vm rebuild` changes its image or user data, and `vm move-disks` its pool or encryption.
    #[command(
        after_help = "Examples:\n  novacron vm update web --vcpus 4 --memory 8G\n  novacron vm update db --add-disk 100G --add-nic backup\n  novacron vm update -l tier=test --label owner=qa\n  novacron vm update job --until none --where DE,FR"
    )]
    Update(super::update::Update),
    /// Run a VM only at certain times of the week.
    ///
    /// It is started when a period begins, and shut down when it ends. A manual start or stop holds until then.
    Schedule(super::schedule::Schedule),
    /// Start VMs. A suspended guest continues where it was.
    Start {
        #[command(flatten)]
        selection: Selection,
        /// Boot from the CD in the first drive, until the VM is stopped again.
        #[arg(long, value_name = "DEVICE", value_parser = ["cdrom"])]
        boot: Option<String>,
        /// Boot a suspended guest instead, as after a power failure.
        #[arg(long)]
        discard_memory: bool,
    },
    /// Shut VMs down. A guest that does not do so within the grace period is powered off.
    Stop {
        #[command(flatten)]
        selection: Selection,
        /// Power the VMs off at once.
        #[arg(long)]
        force: bool,
        /// Delete the memory of a suspended guest. Its next start is a boot, as after a power failure.
        #[arg(long)]
        discard_memory: bool,
    },
    /// Reboot VMs, and apply their pending changes.
    ///
    /// A guest that does not shut down within the grace period is powered off.
    #[command(visible_alias = "restart")]
    Reboot {
        #[command(flatten)]
        selection: Selection,
        /// Reset the VMs at once. Data that guests have not written to their disks is lost.
        #[arg(long)]
        force: bool,
    },
    /// Pause VMs. They stay in memory.
    Pause(Selection),
    /// Save the memory of VMs to their storage, and end their guests. `vm start` continues them.
    ///
    /// A suspended VM uses no CPU and no memory, and survives a reboot of its host.
    #[command(visible_alias = "hibernate")]
    Suspend(Selection),
    /// Resume paused or suspended VMs.
    Resume(Selection),
    /// Migrate VMs to other hosts: running ones live, stopped ones with their disks.
    ///
    /// A VM that migrates to another cluster takes its image, snapshots and volumes along, and reboots there.
    #[command(
        after_help = "Examples:\n  novacron vm migrate web --to h2 --bandwidth 100\n  novacron vm migrate web --to muc --live --map-network lan=lan-muc\n  novacron vm migrate web --to aws --at 22:00 --check tcp:443\n  novacron vm migrate web --to-own"
    )]
    Migrate {
        #[command(flatten)]
        selection: Selection,
        #[command(flatten)]
        flags: MigrateFlags,
    },
    /// Print the script for which a migration to or from a cloud waits. Run it as root in the guest.
    #[command(
        after_help = "Example:\n  novacron vm migration-script web | ssh admin@192.0.2.7 sudo sh"
    )]
    MigrationScript(super::cloud::Script),
    /// Make a passive copy the active VM, when its successor is lost. On a terminal it asks first.
    ///
    /// The VM must run in no other cluster, and must not start there again.
    Activate(super::remote::Activate),
    /// Move the disks of a VM to another pool, even while its guest runs.
    ///
    /// All disks that the VM was created with are moved. If you cancel the operation, they stay where they were.
    /// Volumes are moved with `novacron volume move`.
    #[command(
        visible_alias = "move-disk",
        after_help = "Examples:\n  novacron vm move-disks web --to fast\n  novacron vm move-disks web --to-host\n  novacron vm move-disks web --encrypt"
    )]
    MoveDisks {
        /// The name or id of the VM.
        #[arg(required_unless_present = "selector", conflicts_with = "selector")]
        name: Option<String>,
        #[command(flatten)]
        to: Destination,
        #[command(flatten)]
        selecting: Selecting,
    },
    /// Attach a volume to a VM, even while its guest runs.
    #[command(
        after_help = "Examples:\n  novacron volume create data --size 20G\n  novacron vm attach web data"
    )]
    Attach {
        /// The name or id of the VM.
        name: String,
        /// The name or id of the volume.
        volume: String,
        #[command(flatten)]
        project: Project,
    },
    /// Detach a volume from its VM. The volume is kept.
    ///
    /// Unmount its file systems in the guest first: a guest does not release a disk that it uses.
    Detach {
        /// The name or id of the VM.
        name: String,
        /// The name or id of the volume.
        volume: String,
        #[command(flatten)]
        project: Project,
    },
    /// Return all disks of a VM to a snapshot.
    ///
    /// A running guest is powered off and started again. If the snapshot has memory, the guest continues from that. The
    /// disks' previous contents are kept as a snapshot for a day.
    #[command(after_help = "Example:\n  novacron vm rollback web before-upgrade")]
    Rollback {
        #[command(flatten)]
        which: snapshot::Snapshots,
        /// Boot the guest, even if the snapshot has memory. The snapshot keeps it.
        #[arg(long)]
        discard_memory: bool,
    },
    /// Delete VMs and their disks. Volumes are kept, unless they were created with `--delete-with-vm`.
    ///
    /// On a terminal it lists the snapshots and volumes that are deleted too, and asks. The original files of adopted
    /// VMs are deleted too. `vm undelete` brings a VM back for up to a day, unless it was rented.
    #[command(after_help = "Example:\n  novacron vm delete -l labels.tier=test --dry-run")]
    Delete(Delete),
    /// Bring back a VM that was deleted within the last day, with its disks, snapshots and MAC addresses.
    #[command(
        after_help = "Examples:\n  novacron vm list --deleted\n  novacron vm undelete web\n  novacron vm undelete web --name old-web --stopped"
    )]
    Undelete(Undelete),
    /// Remove the disks of a deleted VM now, instead of after a day.
    Purge(Purge),
}

impl Verb {
    /// The options of a command that takes one VM, or a selector.
    const fn selecting(&self) -> Option<&Selecting> {
        if let Verb::Rebuild(Rebuild { selecting, .. })
        | Verb::Move(super::move_project::Move { selecting, .. })
        | Verb::Schedule(super::schedule::Schedule { selecting, .. })
        | Verb::MoveDisks { selecting, .. }
        | Verb::Rollback { which: snapshot::Snapshots { selecting, .. }, .. } = self
        {
            return Some(selecting);
        }
        None
    }

    /// Whether the command changes a selection of VMs.
    pub(crate) fn changes_many(&self) -> bool {
        matches!(self, Verb::Update(update) if update.changes_many())
            || self.selecting().is_some_and(Selecting::has_selector)
            || matches!(
                self,
                Verb::Start { .. }
                    | Verb::Stop { .. }
                    | Verb::Reboot { .. }
                    | Verb::Pause(_)
                    | Verb::Suspend(_)
                    | Verb::Resume(_)
                    | Verb::Migrate { .. }
                    | Verb::Delete(Delete { dry_run: false, .. })
            )
    }
}
