//! `vm rebuild`: gives a VM a new root disk from an image.

use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use client::v1::{self, vms_client::VmsClient};

use super::{Selecting, Target, create::user_data_with_keys, for_each, look_up};
use crate::{
    Session, change,
    confirm::{Confirm, Question},
    output::plain,
    spec::user_data,
};

/// The options of `vm rebuild`.
#[derive(Args, Clone, Debug)]
pub struct Rebuild {
    /// The name or id of the VM.
    #[arg(required_unless_present = "selector", conflicts_with = "selector")]
    name: Option<String>,
    #[command(flatten)]
    pub(super) selecting: Selecting,
    /// The image for the new root disk. Default: the VM's image.
    #[arg(long, value_name = "NAME")]
    image: Option<String>,
    /// A file with new cloud-init user data. Default: the VM keeps its own, with the SSH keys in it.
    #[arg(long, value_name = "FILE")]
    user_data: Option<PathBuf>,
    /// Replace the user data by the SSH public keys in this file; repeat for more.
    #[arg(long = "ssh-key", value_name = "FILE", conflicts_with = "user_data")]
    ssh_keys: Vec<PathBuf>,
    #[command(flatten)]
    confirm: Confirm,
}

pub(super) async fn run(session: &Session, options: Rebuild) -> Result<()> {
    let Rebuild { name, selecting, image, user_data, ssh_keys, .. } = options;
    let (user_data, user_data_bytes) = match user_data {
        Some(path) => {
            let (text, bytes) = user_data::read(&path)?;
            (bytes.is_empty().then_some(text), bytes)
        }
        None if ssh_keys.is_empty() => (None, Vec::new()),
        None => (Some(user_data_with_keys(session, &ssh_keys).await?), Vec::new()),
    };
    let request = v1::RebuildVmRequest { user_data, user_data_bytes, ..Default::default() };

    let vms = selecting.targets(session, name).await?;
    for_each(session, &vms, async |vm| rebuild(session, vm, image.clone(), request.clone()).await)
        .await
}

async fn rebuild(
    session: &Session,
    target: &Target,
    image: Option<String>,
    request: v1::RebuildVmRequest,
) -> Result<()> {
    let vm = look_up(session, &target.project, &target.vm).await?;
    let image = image.unwrap_or(vm.spec.unwrap_or_default().image);
    let question = format!(
        "Power off VM {} of project {}, and replace its root disk with image {}?",
        vm.name,
        vm.project,
        plain(&image)
    );
    let question = Question::Ask(&question);
    let request = v1::RebuildVmRequest {
        project: vm.project,
        // The id, since another VM may have got the name while the question was open.
        name: vm.id,
        image,
        ..request
    };
    let outcome = change!(session, VmsClient, rebuild_vm, request, question).await?;
    session.finish_vm(&vm.name, "rebuilt", &outcome).await?;
    session.hint(&format!(
        "the disks' previous contents are kept for a day: `novacron snapshot list {}` shows them as replaced-N",
        vm.name
    ));
    Ok(())
}
