//! `vm create`, and the defaults for what the user does not type.

use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use client::v1::{self, images_client::ImagesClient, vms_client::VmsClient};
use domain::vm::EMPTY_IMAGE;
use proto::convert::vm::{apply_defaults, failover_obstacle};

use super::{Project, clone, identity, placement};
use crate::{
    Session, call,
    exit::Exit,
    spec::{SpecFlags, help, ssh_keys},
};

/// The image without files that VMs name if they bring their disks along.
const IMPORTED: &str = "adopted";

/// The options of `vm create`.
#[derive(Args, Clone, Debug)]
#[command(mut_args(help::for_create))]
pub struct Create {
    /// The name of the VM.
    name: String,
    #[command(flatten)]
    project: Project,
    #[command(flatten)]
    spec: Box<SpecFlags>,
    #[command(flatten)]
    keys: SshKeyFlags,
    /// Start with the disks of a snapshot instead of an image. Unset options come from the snapshot, except
    /// for fixed addresses: without --network-config, the clone of such a VM uses DHCP. --root-disk and
    /// --disk then grow its disks.
    #[arg(long, value_name = "VM/SNAPSHOT", value_parser = snapshot_of, conflicts_with_all = ["image", "ssh_keys"])]
    from: Option<(String, String)>,
    /// Start with a clone of this RBD image in --pool, which a stopped VM of OpenStack or another system has. The first
    /// is the root disk; repeat for each --disk. Give their sizes with --root-disk and --disk.
    #[arg(long = "import-disk", value_name = "IMAGE", requires_all = ["pool", "root_disk"], conflicts_with_all = ["image", "ssh_keys", "from", "dry_run"], help_heading = "Disks")]
    import_disks: Vec<String>,
    /// Do not start the VM.
    #[arg(long)]
    stopped: bool,
    /// Only show where the VM would run, on what machine and for what price, and why not elsewhere.
    #[arg(long)]
    dry_run: bool,
}

/// The options for the SSH keys of a new VM.
#[derive(Args, Clone, Debug)]
pub(crate) struct SshKeyFlags {
    /// A file with SSH public keys for the guest's default user; repeat for more. Default, unless there is user data:
    /// ~/.ssh/*.pub and the keys of your SSH agent.
    #[arg(
        long = "ssh-key",
        value_name = "FILE",
        conflicts_with = "user_data",
        help_heading = "Guest"
    )]
    ssh_keys: Vec<PathBuf>,
    /// Do not give the guest your SSH keys.
    #[arg(long, conflicts_with = "ssh_keys", help_heading = "Guest")]
    no_ssh_keys: bool,
}

impl SshKeyFlags {
    /// Sets the spec's user data to the keys. Returns a hint if the user has none.
    pub(crate) async fn add_to(
        &self,
        session: &Session,
        spec: &mut v1::VmSpec,
    ) -> Result<Option<&'static str>> {
        if self.no_ssh_keys {
            return Ok(None);
        }
        spec.user_data = user_data_with_keys(session, &self.ssh_keys).await?;
        let hint = "the guest has no SSH key: ~/.ssh and the SSH agent have none; see --ssh-key";
        Ok(spec.user_data.is_empty().then_some(hint))
    }
}

/// Parses `VM/SNAPSHOT`, such as `web/before-upgrade`.
fn snapshot_of(text: &str) -> Result<(String, String), String> {
    let parts =
        text.split_once('/').filter(|(vm, snapshot)| !vm.is_empty() && !snapshot.is_empty());
    let parts = parts.map(|(vm, snapshot)| (vm.to_owned(), snapshot.to_owned()));
    parts.ok_or_else(|| "use VM/SNAPSHOT, such as web/before-upgrade".to_owned())
}

pub(super) async fn run(session: &Session, options: Create) -> Result<()> {
    let Create { name, project, spec: flags, keys, from, import_disks, stopped, dry_run } = options;
    let project = project.resolve(session);
    if !import_disks.is_empty() {
        let spec = Some(spec_with_image(session, &project, *flags, IMPORTED).await?);
        let request = v1::CreateVmRequest {
            project,
            name,
            spec,
            stopped,
            import_disks,
            ..Default::default()
        };
        return super::send_create(session, request).await;
    }
    let wants_keys = !flags.sets_user_data() && from.is_none();
    let mut spec = match &from {
        Some((vm, snapshot)) => clone::spec(session, &project, vm, snapshot, *flags).await?,
        None => new_spec(session, &project, *flags).await?,
    };
    // An installer reads no such keys, and Windows only with cloudbase-init.
    let reads_keys =
        (spec.os != "windows" && spec.image != EMPTY_IMAGE) || !keys.ssh_keys.is_empty();
    let missing_keys =
        if wants_keys && reads_keys { keys.add_to(session, &mut spec).await? } else { None };
    identity::warn_of_duplicates(session, &[(&project, &name, &spec)]).await?;
    if dry_run {
        return placement::dry_run(session, project, name, spec, from).await;
    }
    super::create(session, name, project, spec, from, stopped).await?;
    if let Some(hint) = missing_keys {
        session.hint(hint);
    }
    Ok(())
}

/// Returns user data with the keys in `files`, or else with the user's own, and names them. Empty without keys.
pub(super) async fn user_data_with_keys(session: &Session, files: &[PathBuf]) -> Result<String> {
    let keys = if files.is_empty() { ssh_keys::of_user().await } else { ssh_keys::read(files)? };
    if keys.is_empty() {
        return Ok(String::new());
    }
    // With JSON, scripts read standard error as one object.
    if !session.output.is_structured() {
        eprintln!("{}", ssh_keys::describe(&keys));
    }
    Ok(ssh_keys::cloud_config(&keys))
}

/// Returns the project's defaults with the flags applied.
pub(crate) async fn new_spec(
    session: &Session,
    project: &str,
    flags: SpecFlags,
) -> Result<v1::VmSpec> {
    spec_with_image(session, project, flags, "").await
}

/// Like `new_spec`, with the image that applies unless a flag names one.
pub(crate) async fn spec_with_image(
    session: &Session,
    project: &str,
    flags: SpecFlags,
    image: &str,
) -> Result<v1::VmSpec> {
    let defaults = defaults(session, project).await?;
    let v1::VmDefaults { vcpus, memory_mib, nics, hardware_version, windows, .. } =
        defaults.clone();
    let image = image.to_owned();
    let mut spec = v1::VmSpec { vcpus, memory_mib, nics, image, ..Default::default() };
    flags.clone().apply_to(&mut spec)?;
    if spec.image.is_empty() {
        let problem = match (spec.cdroms.is_empty(), spec.root_disk_mib) {
            (true, _) => {
                Some("a VM needs an image: name one with --image; `novacron image list` shows all")
            }
            (false, 0) => Some("the system on the CD needs a disk: give its size with --root-disk"),
            (false, _) => None,
        };
        problem.map_or(Ok(()), |text| Err(Exit::Usage(text.to_owned())))?;
        EMPTY_IMAGE.clone_into(&mut spec.image);
    }
    if spec.os.is_empty() && hardware_version > 1 && has_windows(session, project, &spec).await {
        "windows".clone_into(&mut spec.os);
    }
    if spec.os == "windows" {
        flags.complete_for_windows(
            &mut spec,
            windows.unwrap_or_else(proto::convert::vm::windows_defaults),
        );
    }

    // The cluster does the same, but the command's hints and checks need the result.
    apply_defaults(&mut spec, &defaults);
    let wants_restart = defaults.failover_in_pool == "restart" && !flags.sets_failover();
    if let Some(reason) = failover_obstacle(&spec).filter(|_| wants_restart) {
        session.hint(&format!("the VM does not fail over: {reason}"));
    }
    Ok(spec)
}

/// Whether the image or the CD that a new VM boots from has Windows. The cluster reports a missing one.
async fn has_windows(session: &Session, project: &str, spec: &v1::VmSpec) -> bool {
    let image = spec.cdroms.first().filter(|_| spec.image == EMPTY_IMAGE).unwrap_or(&spec.image);
    let request =
        v1::GetImageRequest { image: image.clone(), project: project.to_owned(), freshness: None };
    call!(session, ImagesClient, get_image, request).await.is_ok_and(|image| image.os == "windows")
}

pub(super) async fn defaults(session: &Session, project: &str) -> Result<v1::VmDefaults> {
    let request = v1::GetVmDefaultsRequest { project: project.to_owned() };
    Ok(call!(session, VmsClient, get_vm_defaults, request).await?)
}
