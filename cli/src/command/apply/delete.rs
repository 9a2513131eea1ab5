//! `delete`: removes the objects of a manifest.

use std::{cmp::Reverse, path::PathBuf};

use anyhow::{Context, Result, ensure};
use clap::Args;
use client::v1;
use provision::Values;
use serde_json::json;

use super::others::report;
use crate::{
    Session,
    command::compute::vm,
    manifest::{self, Described},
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
    /// Only show which objects would be deleted, and what else would be lost.
    #[arg(long)]
    pub(crate) dry_run: bool,
}

const COLUMNS: &[Column] = &[
    column("KIND", |row| at(row, "kind")),
    column("NAME", |row| at(row, "name")),
    column("PROJECT", |row| at(row, "project")),
];

/// An object of the manifest, and its attributes in the cluster.
type Existing = (Described, Values);

/// Reads the objects that exist.
async fn find_existing(session: &Session, objects: Vec<Described>) -> Result<Vec<Existing>> {
    let mut existing = Vec::new();
    for object in objects {
        let kind = object.kind;
        let subject = kind.describe(&object.fields);
        let Some(current) = session.cluster().read(kind, &object.fields).await? else {
            session.hint(&format!("{subject}: does not exist"));
            continue;
        };
        if object.names_other_project(&current) {
            session.hint(&format!("{subject}: does not exist in project {}", object.project()));
            continue;
        }

        // A setting that has its default counts as missing.
        let is_default = kind.is_only_set()
            && session.cluster().check(&kind.deletion(&current)).await?.unchanged;
        if !is_default {
            existing.push((object, current));
        }
    }
    Ok(existing)
}

/// Whether an object is a snapshot of a VM that is deleted too. Deleted by itself it would be gone for good, but with
/// its VM it can be undeleted.
fn is_snapshot_of_listed_vm(entry: &Existing, all: &[Existing]) -> bool {
    let (object, current) = entry;
    let is_its_vm = |(other, vm): &Existing| {
        other.kind.name == "vm"
            && provision::text(vm, "project") == provision::text(current, "project")
            && provision::text(vm, "name") == provision::text(current, "vm")
    };
    object.kind.name == "snapshot" && all.iter().any(is_its_vm)
}

/// Checks all deletions in their order. Returns their warnings, and the losses that outlast them.
async fn check(session: &Session, existing: &[Existing]) -> Result<v1::Outcome> {
    let separate = existing.iter().filter(|entry| !is_snapshot_of_listed_vm(entry, existing));
    let calls = separate.flat_map(|(object, current)| object.kind.deletion(current));
    let mut checked = session.cluster().check(&calls.collect::<Vec<_>>()).await?;

    let is_deleted = |loss: &v1::Loss| {
        existing.iter().any(|(object, current)| {
            object.kind.name == loss.kind.replace(' ', "-")
                && provision::text(current, "project") == loss.project
                && object.name() == loss.name
        })
    };
    checked.losses.retain(|loss| loss.what == "undelete" || !is_deleted(loss));
    Ok(checked)
}

/// Deletes each object before those that it needs. Deletes none if the cluster would refuse any.
pub(crate) async fn run(session: &Session, options: Delete) -> Result<()> {
    let mut objects = manifest::read_keys(&options.file, &options.project.resolve(session))?;
    for object in &mut objects {
        object.default_to(options.project.chosen());
    }
    objects.sort_by_key(|object| Reverse(object.kind.rank()));

    let existing = find_existing(session, objects).await.context("nothing was deleted")?;
    let checked = check(session, &existing).await.context("nothing was deleted")?;

    // The rows of a dry run have no place for these, so they are printed in every format.
    if options.dry_run || session.confirm.is_interactive() || !session.output.is_structured() {
        session.warn_of_losses(&checked.losses, checked.more_losses);
        session.print_warnings(&checked.warnings);
    }
    if options.dry_run {
        let row = |(object, _): &Existing| json!({"kind": object.kind.name, "name": object.name(), "project": object.project()});
        return session.output.rows(&existing.iter().map(row).collect::<Vec<_>>(), COLUMNS);
    }
    if !existing.is_empty() {
        let names = existing.iter().map(|(object, _)| object.kind.describe(&object.fields));
        let names = names.collect::<Vec<_>>().join(", ");
        session.confirm.ask(&format!("Delete {names}, with their disks?")).await?;
    }
    if session.confirm.is_interactive() {
        let again = check(session, &existing).await.context("nothing was deleted")?;
        ensure!(
            again.fingerprint == checked.fingerprint,
            "nothing was deleted: the objects or the losses have changed since you were asked; try again"
        );
    }
    session.accept_confirmed(&checked.losses);
    session.ensure_accepted(&checked.losses)?;

    // Any other loss is that of an object which goes too.
    session.client.accept_losses([client::ALL_LOSSES.to_owned()]);

    for (object, planned) in
        existing.iter().filter(|entry| !is_snapshot_of_listed_vm(entry, &existing))
    {
        let (kind, cluster) = (object.kind, session.cluster());
        // An earlier deletion may have taken it along.
        let Some(current) = cluster.read(kind, planned).await? else { continue };
        let outcome =
            cluster.delete(kind, &current).await.with_context(|| kind.describe(planned))?;
        report(session, object, "deleted", outcome).await?;
    }
    Ok(())
}
