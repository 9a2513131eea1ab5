//! Migrations to other clusters: their options, and `vm activate`.

use anyhow::Result;
use clap::Args;
use client::v1::{self, remote_migrations_client::RemoteMigrationsClient};

use super::{Project, look_up};
use crate::{
    Session, change,
    confirm::{Confirm, Question},
    output::plain,
    when,
};

/// The options for another cluster.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "To another cluster")]
pub(in crate::command) struct RemoteFlags {
    /// How long to keep a passive copy that is no longer updated. It applies to clouds too. Default: 7d.
    #[arg(long, value_name = "TIME", value_parser = when::seconds)]
    keep: Option<u32>,
    /// A network that has another name there. Can be repeated.
    #[arg(long, value_name = "HERE=THERE", value_parser = parse_pair)]
    map_network: Vec<(String, String)>,
    /// A pool that has another name there; `HERE=` puts the disks on the VM's host. Can be repeated.
    #[arg(long, value_name = "HERE=THERE", value_parser = parse_pair)]
    map_pool: Vec<(String, String)>,
}

fn parse_pair(text: &str) -> Result<(String, String), String> {
    let (here, there) = text.split_once('=').ok_or("give both names, as in lan=lan-muc")?;
    Ok((here.to_owned(), there.to_owned()))
}

impl RemoteFlags {
    /// `None` if no option is given, as for a migration to a host.
    pub(in crate::command) fn options(&self) -> Option<v1::RemoteOptions> {
        let options = v1::RemoteOptions {
            keep_seconds: self.keep,
            networks: self.map_network.iter().cloned().collect(),
            pools: self.map_pool.iter().cloned().collect(),
        };
        (options != v1::RemoteOptions::default()).then_some(options)
    }

    /// Replaces the options that are given.
    pub(in crate::command) fn apply_to(&self, options: &mut Option<v1::RemoteOptions>) {
        let Some(given) = self.options() else { return };
        let options = options.get_or_insert_default();

        options.keep_seconds = given.keep_seconds.or(options.keep_seconds);
        if !given.networks.is_empty() {
            options.networks = given.networks;
        }
        if !given.pools.is_empty() {
            options.pools = given.pools;
        }
    }
}

/// The options of `vm activate`.
#[derive(Args, Clone, Debug)]
pub struct Activate {
    /// The name or id of the passive copy.
    name: String,
    #[command(flatten)]
    project: Project,
    #[command(flatten)]
    confirm: Confirm,
}

pub(super) async fn activate(session: &Session, options: Activate) -> Result<()> {
    let vm = look_up(session, &options.project.resolve(session), &options.name).await?;
    let v1::Vm { project, name, phase, message, .. } = vm;
    let mut question = Question::IfLosses;
    if phase == "passive" {
        eprintln!(
            "warning: VM {name} must run in no other cluster, and must not start there: {}",
            plain(&message)
        );
        question = Question::Continue;
    }
    let request =
        v1::ActivateVmRequest { mutation: None, project, vm: name.clone(), import_fence: 0 };
    let outcome = change!(session, RemoteMigrationsClient, activate_vm, request, question).await?;
    session.finish(&format!("VM {name} activated"), Some(outcome)).await?;
    session.hint(&format!("start it with `novacron vm start {name}`"));
    Ok(())
}
