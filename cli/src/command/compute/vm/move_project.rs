//! `vm move`.

use anyhow::Result;
use clap::Args;
use client::v1::{self, vms_client::VmsClient};

use super::{Selecting, Target, for_each};
use crate::{Session, change};

/// The options of `vm move`.
#[derive(Clone, Debug, Args)]
pub struct Move {
    /// The name or id of the VM.
    #[arg(required_unless_present = "selector", conflicts_with = "selector")]
    vm: Option<String>,
    #[command(flatten)]
    pub(super) selecting: Selecting,
    /// Its new project.
    #[arg(long, value_name = "NAME")]
    to_project: String,
    /// Its name there. Default: its present one.
    #[arg(long, value_name = "NAME", conflicts_with = "selector")]
    name: Option<String>,
    /// `nat` or a network of the new project, for all its NICs that are not on a bridge. Default: the networks that have
    /// the same names there.
    #[arg(long, value_name = "NAME")]
    network: Option<String>,
}

pub(super) async fn run(session: &Session, options: Move) -> Result<()> {
    let vms = options.selecting.targets(session, options.vm.clone()).await?;
    for_each(session, &vms, async |vm| move_vm(session, vm, options.clone()).await).await
}

async fn move_vm(session: &Session, vm: &Target, options: Move) -> Result<()> {
    let Move { to_project, name, network, .. } = options;

    let done = format!("VM {} moved to project {to_project}", vm.label);
    let start = format!("novacron vm start {} -p {to_project}", name.as_ref().unwrap_or(&vm.name));
    let request = v1::MoveVmRequest {
        mutation: None,
        project: vm.project.clone(),
        vm: vm.vm.clone(),
        to_project,
        new_name: name.unwrap_or_default(),
        network: network.unwrap_or_default(),
    };

    let outcome = change!(session, VmsClient, move_vm, request).await?;
    session.finish(&done, Some(outcome)).await?;
    session.hint(&format!("`{start}` starts it"));
    Ok(())
}
