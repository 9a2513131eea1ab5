//! `apply` and `plan`: create and update VMs and other objects from a manifest.

mod change;
pub(crate) mod delete;
mod joins;
mod objects;
mod others;
mod show;
mod vm_groups;
mod vms;

pub(crate) use change::Change;

use std::path::PathBuf;

use anyhow::{Result, bail};
use clap::Args;
use client::v1;

use self::{
    objects::{Stage, Step},
    show::{PLAN_COLUMNS, describe_changes},
    vms::DesiredVm,
};
use super::compute::vm;
use crate::{
    Session,
    confirm::Question,
    exit::Exit,
    manifest::{self, Manifest},
    output::{at, column, plain},
};

/// The options that `apply` and `plan` share.
#[derive(Clone, Debug, Args)]
#[command(
    after_help = "A manifest is a YAML or JSON file with one or more documents:\n  kind: vm\n  name: web\n  spec:\n    image: tiny\n    vcpus: 2\n    memory: 1G\n    labels: {tier: gold}\nFields that it does not set keep their values; null or an empty value removes the old one.\nA VM without `project:` is in the project of --project. `novacron terraform docs` lists the other kinds, such as network or backup-policy.\n`novacron vm get web -o manifest` prints the manifest of a VM; docs/vms/manifests.md lists all fields."
)]
pub struct ManifestFile {
    /// The manifest; `-` for standard input.
    #[arg(short, long, value_name = "FILE")]
    file: PathBuf,
    #[command(flatten)]
    project: vm::Project,
}

impl ManifestFile {
    async fn read(&self, session: &Session) -> Result<Manifest> {
        let mut manifest = manifest::read(&self.file, &self.project.resolve(session))?;
        for object in &mut manifest.others {
            // A policy is found by its name alone, and an existing one keeps its project.
            let is_found_by_name = object.kind.key.iter().all(|name| name != "project");
            let may_exist = is_found_by_name
                && object.kind.has_optional_project()
                && self.project.chosen().is_some();
            if !may_exist || session.cluster().read(object.kind, &object.fields).await?.is_none() {
                object.default_to(self.project.chosen());
            }
        }
        Ok(manifest)
    }
}

/// The options of `apply`.
#[derive(Clone, Debug, Args)]
pub struct Apply {
    #[command(flatten)]
    manifest: ManifestFile,
    /// Create new VMs without starting them. Existing VMs stay as they are.
    #[arg(long)]
    stopped: bool,
    /// Also fail for a loss that can be undone, such as a rollout or a removed deletion protection. An unattended run then
    /// cannot undo such changes by others.
    #[arg(long)]
    no_losses: bool,
}

/// The effects of applying a manifest.
struct Plan {
    /// Its objects other than VMs.
    steps: Vec<Step>,
    vms: Vec<(DesiredVm, v1::PlannedVm)>,
    /// Whether some objects can be checked only after others exist.
    is_tentative: bool,
}

impl Plan {
    /// Returns the kind and the row of each object.
    fn rows(&self) -> impl Iterator<Item = (&'static str, &v1::PlannedVm)> {
        let steps = self.steps.iter().map(|step| (step.kind, &step.row));
        steps.chain(self.vms.iter().map(|(_, row)| ("VM", row)))
    }

    /// The losses and warnings of all objects.
    fn effects(&self) -> v1::Outcome {
        // The plans of VMs and addresses do not know the manifest's firewalls.
        let has_firewalls =
            self.steps.iter().any(|step| step.kind == "firewall" && step.object.is_some());
        let mut losses = Vec::new();
        for (kind, row) in self.rows() {
            let is_blind = has_firewalls && matches!(kind, "VM" | "address");
            let known = row.losses.iter().filter(|loss| !(is_blind && loss.what == "firewall"));
            losses.extend(known.cloned());
        }

        // An unchanged file also starts a rollout, if others have changed the template. So the user is asked.
        let mut warnings: Vec<_> = self.rows().flat_map(|(_, row)| row.warnings.clone()).collect();
        for rollout in warnings.extract_if(.., |warning| warning.what == "rollout") {
            let v1::Warning { kind, project, name, message, .. } = rollout;
            losses.push(v1::Loss {
                kind,
                project,
                name,
                what: "vms".to_owned(),
                message,
                needs_acceptance: false,
            });
        }

        v1::Outcome { losses, warnings, ..Default::default() }
    }

    /// Fails if any object would lose something.
    fn ensure_no_losses(&self) -> Result<()> {
        let losses: Vec<_> = self.effects().losses.into_iter().map(|loss| loss.message).collect();
        if !losses.is_empty() {
            bail!("--no-losses refuses the plan: {}", plain(&losses.join("; ")));
        }
        Ok(())
    }

    /// Counts the objects that would be refused, as in `1 of 2 VMs would be refused`. `None` for none.
    fn refusal(&self) -> Option<String> {
        let count = self.rows().filter(|(_, row)| row.action == "refused").count();
        let (total, noun) =
            (self.rows().count(), if self.steps.is_empty() { "VMs" } else { "objects" });
        (count > 0).then(|| format!("{count} of {total} {noun} would be refused"))
    }
}

/// Asks the cluster what applying the manifest would do to each object.
async fn planned(session: &Session, mut manifest: Manifest) -> Result<Plan> {
    let (mut steps, awaited) = others::plan(session, &manifest).await?;
    let others = steps.len();
    steps.extend(others::take_from_new_projects(&mut manifest, &awaited));
    let is_tentative = steps.len() > others;
    steps.extend(objects::plan(session, &mut manifest).await?);
    let networks = objects::assumed_networks(&steps)?;
    for group in &manifest.groups {
        steps.push(vm_groups::plan(session, group, networks.clone()).await?);
    }
    let mut plan =
        Plan { steps, vms: vms::plan(session, manifest.vms, networks).await?, is_tentative };
    // The cluster cannot check an object that names one of these.
    let rows = plan.steps.iter_mut().skip(others).map(|step| &mut step.row);
    for row in rows.chain(plan.vms.iter_mut().map(|(_, row)| row)) {
        plan.is_tentative |= others::defer(row, &awaited);
    }
    Ok(plan)
}

/// Fails if the plan refuses an object, and asks about its losses. `state` says what has been changed so far.
async fn approve(session: &Session, plan: &Plan, state: &str) -> Result<()> {
    // A single refused VM is sent anyway, so that the user gets the cluster's own error.
    if let Some(refusal) = plan.refusal().filter(|_| plan.vms.len() > 1 || !plan.steps.is_empty()) {
        let mut text = format!("{state}, since {refusal}:");
        for (kind, row) in plan.rows().filter(|(_, row)| row.action == "refused") {
            text.push_str(&format!("\n       {kind} {}: {}", row.name, plain(&row.message)));
        }
        return Err(Exit::Usage(text).into());
    }
    approve_effects(session, &plan.effects()).await
}

/// Shows the losses and warnings of a dry run. On a terminal it asks about the losses.
async fn approve_effects(session: &Session, dry_run: &v1::Outcome) -> Result<()> {
    if session.confirm.is_interactive() {
        session.confirm_change(dry_run, Question::IfLosses).await?;
    }
    session.ensure_accepted(&dry_run.losses)?;
    session.warn_of(dry_run);
    Ok(())
}

/// Makes the changes in the order of their dependencies. Makes none if the plan refuses any.
pub(crate) async fn run(session: &Session, apply: Apply) -> Result<()> {
    let mut manifest = apply.manifest.read(session).await?;
    let mut plan = planned(session, manifest.clone()).await?;
    if apply.no_losses {
        plan.ensure_no_losses()?;
    }
    approve(session, &plan, "nothing was changed").await?;

    let new_vms = plan.rows().filter(|(kind, row)| *kind == "VM" && row.action == "create");
    let new_vms: Vec<_> = new_vms.map(|(_, row)| row.name.clone()).collect();

    let described = std::mem::take(&mut manifest.others);
    let steps = plan.steps.drain(..described.len());
    let (early, late): (Vec<_>, Vec<_>) = described
        .into_iter()
        .zip(steps)
        .partition(|(object, _)| others::is_early(object) && !others::copies(object, &new_vms));
    others::run(session, early).await?;
    if plan.is_tentative {
        plan = planned(session, manifest).await?;
        if apply.no_losses {
            plan.ensure_no_losses()?;
        }
        approve(session, &plan, "nothing more was changed").await?;
    }
    for Step { kind, row, .. } in &plan.steps {
        announce(kind, row);
    }
    for stage in [Stage::Networks, Stage::Firewalls, Stage::Joins] {
        objects::run(session, &plan.steps, stage).await?;
    }
    let applied = vms::run(session, plan.vms, apply.stopped).await;
    // A VM that failed or still waits for a host does not hold up the rest.
    let applied = applied.and(objects::run(session, &plan.steps, Stage::AfterVms).await);
    applied.and(others::run(session, late).await)
}

/// Prints what changes in an existing object.
fn announce(kind: &str, row: &v1::PlannedVm) {
    match row.action.as_str() {
        "unchanged" => eprintln!("{kind} {}: unchanged", row.name),
        "update" => eprintln!("{kind} {}: {}", row.name, describe_changes(row)),
        _ => {}
    }
}

/// Shows what `apply` would do. Fails if any object would be refused.
pub(crate) async fn plan(session: &Session, file: ManifestFile) -> Result<()> {
    let plan = planned(session, file.read(session).await?).await?;
    let (mut rows, mut columns) = (Vec::new(), PLAN_COLUMNS.to_vec());
    // Scripts rely on the columns and fields for a manifest that has only VMs.
    let has_kinds = !plan.steps.is_empty();
    for (kind, row) in plan.rows() {
        let mut row = serde_json::to_value(row)?;
        if has_kinds {
            row["kind"] = kind.to_lowercase().into();
        }
        rows.push(row);
    }
    if has_kinds {
        columns[0].header = "NAME";
        columns.insert(0, column("KIND", |row| at(row, "kind")));
    }
    session.output.rows(&rows, &columns)?;
    session.warn_of(&plan.effects());
    plan.refusal().map_or(Ok(()), |refusal| bail!(refusal))
}
