//! Clones: `vm clone`, and the spec for `vm create --from`.

use super::{Project, create, ensure_name_free, identity, look_up, placement};
use crate::{
    Session,
    command::compute::snapshot,
    exit::Exit,
    output::plain,
    spec::{SpecFlags, help, place},
};
use anyhow::Result;
use clap::Args;
use client::v1;

/// The options of `vm clone`.
#[derive(Args, Clone, Debug)]
#[command(mut_args(help::for_clone))]
pub struct CloneVm {
    /// The name or id of the VM.
    name: String,
    /// The name of the clone.
    new_name: String,
    #[command(flatten)]
    project: Project,
    /// Do not start the clone.
    #[arg(long)]
    stopped: bool,
    #[command(flatten)]
    spec: Box<SpecFlags>,
}

pub(super) async fn run(session: &Session, options: CloneVm) -> Result<()> {
    if session.no_wait {
        let text = "`vm clone` must wait to delete its snapshot; with --async, use `snapshot create` and \
                    `vm create --from`";
        return Err(Exit::Usage(text.to_owned()).into());
    }
    let CloneVm { name, new_name, project, stopped, spec: flags } = options;
    let project = project.resolve(session);
    let v1::Vm { name: vm, spec: source, .. } = look_up(session, &project, &name).await?;
    ensure_name_free(session, &project, &new_name, "").await?;
    let temporary = snapshot::Temporary::new(&project, &vm, "clone");
    let snapshot::Temporary { project, vm, name: snapshot } = &temporary;
    let cloned = async {
        let spec = spec(session, project, vm, snapshot, *flags).await?;
        identity::warn_of_duplicates(session, &[(project.as_str(), new_name.as_str(), &spec)])
            .await?;
        let from = Some((vm.clone(), snapshot.clone()));
        let planned =
            placement::plan(session, project.clone(), new_name.clone(), spec.clone(), from.clone())
                .await?;
        // A pending clone would keep the snapshot. `create` reports all other refusals.
        if let Some(row) = planned.filter(|row| row.action == "create" && !row.message.is_empty()) {
            let remedy = remedy(vm, &source.unwrap_or_default(), &spec);
            let text = format!("VM {vm} was not cloned: {}; {remedy}", plain(&row.message));
            return Err(Exit::Stuck(text).into());
        }
        create(session, new_name, project.clone(), spec, from, stopped).await
    };
    temporary.with(session, cloned).await
}

/// Returns what the user can do about a clone that no host can take.
fn remedy(vm: &str, source: &v1::VmSpec, clone: &v1::VmSpec) -> String {
    const GENERAL: &str = "free capacity there, or change the clone's size or rules with options \
                           such as --memory and --host-label";
    if !source.pool.is_empty() {
        return format!("a clone needs a host with pool {}: {GENERAL}", source.pool);
    }
    // Anti-affinity is symmetric: the clone must lose its rule, and a label that the source's rule selects.
    let options = [("--apart-from", clone, source), ("--label", source, clone)];
    let mut removals = Vec::new();
    for (option, owner, other) in options {
        let rule = owner.placement.clone().unwrap_or_default().apart_from;
        if rule.iter().all(|(key, value)| other.labels.get(key) == Some(value)) {
            removals.extend(rule.keys().map(|key| format!("{option} {}-", plain(key))));
        }
    }
    let advice = match removals.join(" ").as_str() {
        "" => GENERAL.to_owned(),
        removals => format!(
            "add `{removals}`; once you have migrated the clone, `vm update` can set them again"
        ),
    };
    format!("a clone starts on the host of VM {vm}, which has the disks: {advice}")
}

/// Returns the spec of a clone: the snapshot's with the flags applied, without deletion protection, end and fixed
/// addresses. Its rules for places are the VM's current ones.
pub(super) async fn spec(
    session: &Session,
    project: &str,
    vm: &str,
    snapshot: &str,
    flags: SpecFlags,
) -> Result<v1::VmSpec> {
    let found =
        snapshot::get(session, project.to_owned(), vm.to_owned(), snapshot.to_owned(), false)
            .await?;
    let skipped = found.skipped_volumes.iter().filter(|volume| volume.reason != "attached_later");
    for volume in found.volumes.iter().chain(skipped.map(|volume| &volume.name)) {
        eprintln!("warning: volume {volume} of VM {vm} is not cloned; a clone gets no volumes");
    }
    let origin = found.spec.unwrap_or_default();
    let mut spec = v1::VmSpec { deletion_protection: false, ..identity::for_clone(&origin) };
    spec.until.clear();
    let current = look_up(session, project, vm).await?.spec.unwrap_or_default();
    place::inherit(&mut spec, &current);
    flags.apply_to(&mut spec)?;
    place::ensure_inherited(&spec, &current)?;
    identity::explain_clone(vm, &origin, &spec);
    Ok(spec)
}
