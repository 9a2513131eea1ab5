//! `delete`: removes the objects of a manifest.

use std::{cmp::Reverse, path::PathBuf};

use anyhow::{Context, Result};
use clap::Args;
use serde_json::json;

use super::others::report;
use crate::{
    Session,
    command::compute::vm,
    manifest,
    output::{Column, at, column},
};

/// The options of `delete`.
#[derive(Clone, Debug, Args)]
pub struct Delete {
    /// The manifest; `-` for standard input. Its objects need only their kind and name.
    #[arg(short, long, value_name = "FILE")]
    file: PathBuf,
    #[command(flatten)]
    project: vm::Project,
    /// Only show which objects would be deleted.
    #[arg(long)]
    pub(crate) dry_run: bool,
}

const COLUMNS: &[Column] = &[
    column("KIND", |row| at(row, "kind")),
    column("NAME", |row| at(row, "name")),
    column("PROJECT", |row| at(row, "project")),
];

/// Deletes each object before those that it needs.
pub(crate) async fn run(session: &Session, options: Delete) -> Result<()> {
    let mut objects = manifest::read_keys(&options.file, &options.project.resolve(session))?;
    objects.sort_by_key(|object| Reverse(object.kind.rank()));
    session.ensure_provisioning("`delete`").await?;
    let (mut existing, mut losses) = (Vec::new(), Vec::new());
    for object in objects {
        let (kind, cluster) = (object.kind, session.cluster());
        let Some(current) = cluster.read(kind, &object.fields).await? else {
            session.hint(&format!("{}: does not exist", kind.describe(&object.fields)));
            continue;
        };
        match cluster.check(&kind.deletion(&current)).await {
            // A setting that has its default.
            Ok(checked) if checked.unchanged && kind.is_only_set() => continue,
            Ok(checked) => losses.extend(checked.losses),
            Err(error)
                if matches!(
                    reason(&error).as_str(),
                    "DELETION_PROTECTED" | "PERMISSION_DENIED"
                ) =>
            {
                return Err(error.context("nothing was deleted"));
            }
            // The objects that keep it from being deleted may go first.
            Err(_) => {}
        }
        existing.push((object, current));
    }
    if options.dry_run {
        let row = |it: &manifest::Described| json!({"kind": it.kind.name, "name": it.name(), "project": it.project()});
        return session
            .output
            .rows(&existing.iter().map(|(object, _)| row(object)).collect::<Vec<_>>(), COLUMNS);
    }
    if session.confirm.is_interactive() && !existing.is_empty() {
        let is_deleted = |kind: &str, name: &str| {
            existing
                .iter()
                .any(|(it, _)| it.kind.name == kind.replace(' ', "-") && it.name() == name)
        };
        losses.retain(|loss| !is_deleted(&loss.kind, &loss.name));
        session.warn_of_losses(&losses, 0);
        let names: Vec<_> = existing.iter().map(|(it, _)| it.kind.describe(&it.fields)).collect();
        session.confirm.ask(&format!("Delete {}, with their disks?", names.join(", "))).await?;
    }
    for (object, planned) in &existing {
        let (kind, cluster) = (object.kind, session.cluster());
        // An earlier deletion may have taken it along.
        let Some(current) = cluster.read(kind, planned).await? else { continue };
        let outcome =
            cluster.delete(kind, &current).await.with_context(|| kind.describe(planned))?;
        report(session, object, "deleted", outcome).await?;
    }
    Ok(())
}

fn reason(error: &anyhow::Error) -> String {
    error.downcast_ref().map(client::Error::reason).unwrap_or_default()
}
