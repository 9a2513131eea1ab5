//! Turns the cluster's dry run of a plan into warnings and errors.
//!
//! A refusal is a warning, since other changes of the run may come first. It is an error where the apply would delete
//! something before it meets the refusal.

use std::{collections::BTreeSet, path::Path};

use anyhow::{Error, Result, anyhow, ensure};
use client::{Code, v1};

use super::{
    Warning, difference::Difference, identity, plan::Planner, replacement::is_project_with_disks,
    run::Need, value::has_unknown, vm,
};
use crate::{Attribute, Cluster, Kind, Values, dry_run::Refusal, get, text};

/// The result of checking both halves of a replacement.
pub(super) struct Replacement {
    pub(super) warnings: Vec<Warning>,
    error: Option<Error>,
}

impl Replacement {
    pub(super) fn into_warnings(self) -> Result<Vec<Warning>> {
        self.error.map_or(Ok(self.warnings), Err)
    }
}

/// Returns a warning for each loss, and for those of the cluster's warnings that concern a run of Terraform.
pub(super) fn warnings(cluster: &Cluster<'_>, outcome: &v1::Outcome) -> Vec<Warning> {
    let place = |project: &str| match project {
        "" => String::new(),
        project => format!("It is in project {project}."),
    };
    let losses = outcome.losses.iter().map(|loss| {
        let mut detail = place(&loss.project);
        if cluster.client().is_refused_for(loss) {
            detail += &format!(
                " If that still holds in the apply, it is refused. To accept it, set `accept_losses = [\"{0}\"]` in the \
                 provider, or NOVACRON_ACCEPT_LOSSES={0} for one run.",
                loss.what
            );
        }
        (loss.message.clone(), detail.trim_start().to_owned())
    });

    // Terraform is the tool that manages it.
    let warnings = outcome.warnings.iter().filter(|warning| warning.what != "managed");
    losses
        .chain(warnings.map(|warning| (warning.message.clone(), place(&warning.project))))
        .collect()
}

/// Returns the data that deleting a VM, group or volume would take along, or remove for good. `None` for other kinds, and
/// if the cluster would refuse it now.
pub(super) async fn lost_data(
    cluster: &Cluster<'_>,
    kind: &Kind,
    current: &Values,
) -> Result<Option<BTreeSet<String>>> {
    if !["vm", "vm-group", "volume"].contains(&kind.name.as_str()) {
        return Ok(None);
    }

    let run = cluster.dry_run(&kind.deletion(current), None).await?;
    let volumes = run.outcome.losses.iter().filter(|loss| loss.what == "data");
    let mut lost: BTreeSet<_> = volumes.map(|loss| format!("volume {}", loss.name)).collect();

    // The members of a group come and go.
    if kind.name != "vm-group" && run.outcome.warnings.iter().any(|row| row.what == "purge") {
        lost.insert("the chance to undelete it".to_owned());
    }
    Ok(run.refusals.is_empty().then_some(lost))
}

/// Returns the values without those that are known only after the apply.
fn known(values: &Values) -> Values {
    values.clone().into_iter().filter(|(_, value)| !has_unknown(value)).collect()
}

impl Planner<'_> {
    pub(super) async fn losses_of_deletion(
        &self,
        current: &Values,
    ) -> Result<Option<BTreeSet<String>>> {
        lost_data(self.cluster, self.kind, current).await
    }

    /// Whether the cluster can check the creation as the apply will send it. No secret decides whether it is accepted.
    fn is_complete(&self, wanted: &Values) -> bool {
        let is_known = |row: &Attribute| row.input.secret || !has_unknown(get(wanted, &row.name));
        !self.kind.needs_files(wanted) && self.kind.inputs().all(is_known)
    }

    fn is_expected(&self, object: &Values, refusal: &Refusal) -> bool {
        refusal.is_denial() || self.run.may_cure(self.kind, object, &refusal.error)
    }

    fn would_refuse(&self, object: &Values, refusal: &Refusal) -> Warning {
        let summary = format!("The cluster would refuse {} now", self.kind.describe(object));
        (summary, refusal.error.to_string())
    }

    /// Warns of an image's file that does not exist. Another resource may still make it.
    pub(super) fn missing_files(&self, wanted: &Values) -> Vec<Warning> {
        let files = ["disk", "iso"].map(|name| get(wanted, name)).into_iter();
        let paths = files.filter(|file| !has_unknown(file)).filter_map(|file| file.as_str());
        let missing = paths.filter(|path| !path.contains("://") && !Path::new(path).exists());

        let summary = format!("The file of {} is missing", self.kind.describe(wanted));
        missing
            .map(|path| (summary.clone(), format!("The apply fails unless {path} exists by then.")))
            .collect()
    }

    pub(super) async fn check_creation(&self, wanted: &Values) -> Result<Vec<Warning>> {
        if self.kind.needs_files(wanted) {
            return Ok(self.missing_files(wanted));
        }

        let run = self.cluster.dry_run(self.kind.creation(&known(wanted)).as_slice(), None).await?;
        let mut warnings = warnings(self.cluster, &run.outcome);

        // A tainted object still has the name.
        let refusal = run.refusals.first().filter(|refusal| {
            self.is_complete(wanted)
                && refusal.is_certain
                && refusal.error.code() != Some(Code::AlreadyExists)
                && !self.is_expected(wanted, refusal)
        });
        warnings.extend(refusal.map(|refusal| self.would_refuse(wanted, refusal)));
        Ok(warnings)
    }

    pub(super) async fn check_update(
        &self,
        difference: Difference<'_>,
        current: &Values,
        pending: &[&'static Attribute],
    ) -> Result<Vec<Warning>> {
        let Difference { kind, state, wanted, .. } = difference;
        let is_known = |attribute: &&Attribute| !has_unknown(get(wanted, &attribute.name));
        let checked: Vec<_> = pending.iter().copied().filter(is_known).collect();

        let (migration, notice) = difference.migration(self.cluster, current).await.unzip();
        let mut calls: Vec<_> =
            migration.into_iter().chain(difference.calls(current, &checked)).collect();

        // Some calls send the whole object.
        calls.retain(|call| !call.fields.values().any(has_unknown));
        let mut run = self.cluster.dry_run(&calls, Some((kind, current))).await?;

        let is_whole = checked.len() == pending.len() && run.refusals.is_empty();
        let after = run.object.as_ref().filter(|_| is_whole);
        let mut warnings = vm::warnings(kind, state, pending, (current, after));
        if vm::may_restart(state) {
            run.outcome.warnings.retain(|warning| warning.what != "restart_needed");
        }
        warnings.extend(self::warnings(self.cluster, &run.outcome));
        warnings.extend(notice.map(|notice| (notice, String::new())));

        let refusal = run.refusals.first().filter(|refusal| {
            refusal.is_certain
                && checked.len() == pending.len()
                && !self.is_expected(wanted, refusal)
        });
        warnings.extend(refusal.map(|refusal| self.would_refuse(wanted, refusal)));
        Ok(warnings)
    }

    /// Other refusals than a protection are left out: the objects that need this one may go first.
    pub(super) async fn check_deletion(&self, current: &Values) -> Result<Vec<Warning>> {
        let mut run = self.cluster.dry_run(&self.kind.deletion(current), None).await?;
        if let Some(refusal) = run.refusals.iter().find(|refusal| refusal.is_protection()) {
            return Err(self.protected(current, refusal));
        }

        // The plan says that it is destroyed, which includes a detachment.
        run.outcome.warnings.retain(|warning| warning.what != "detach");
        if identity::is_namesake(current, self.private) {
            let summary =
                format!("{} was taken again by others, and stays", self.kind.describe(current));
            return Ok(vec![(summary, "`novacron snapshot delete` deletes it.".to_owned())]);
        }
        if self.kind.name == "snapshot" {
            let summary = format!(
                "{} is deleted for good, unless its VM is destroyed too",
                self.kind.describe(current)
            );
            return Ok(vec![(summary, "`novacron vm undelete` then brings both back.".to_owned())]);
        }
        Ok(warnings(self.cluster, &run.outcome))
    }

    fn protected(&self, current: &Values, refusal: &Refusal) -> Error {
        let vm = if self.kind.name == "vm" { text(current, "name") } else { text(current, "vm") };
        let subject = self.kind.describe(current);
        if vm.is_empty() {
            return anyhow!("{subject} cannot be deleted: {}", refusal.error);
        }
        anyhow!(
            "{subject} cannot be deleted or replaced, since VM {vm} is protected; first apply \
             `deletion_protection = false` alone or, if others have set it, run `novacron vm update {vm} \
             --deletion-protection false`"
        )
    }

    /// Refuses the replacements whose harm no dry run of their own calls shows.
    async fn ensure_replaceable(&self, current: &Values, wanted: &Values) -> Result<()> {
        let subject = self.kind.describe(current);
        ensure!(
            !is_project_with_disks(self.kind, current),
            "{subject} cannot be renamed or replaced, since its VMs and volumes would lose their data; keep it, and add \
             the new project as another resource"
        );
        ensure!(
            self.missing_files(wanted).is_empty(),
            "{subject} would be deleted, and the file of its successor is missing; correct the path or, if this run makes \
             the file, first apply that resource with `-target`"
        );

        let source = get(wanted, "from_vm");
        if let Some(name) = source.as_str().filter(|_| !has_unknown(source)) {
            let is_planned = self.run.vm(identity::project(self.cluster, wanted), name).is_some();
            let vm = identity::read_vm(self.cluster, wanted, source).await;
            let problem = format!(
                "{subject} would be deleted, and there is no VM {name} for its successor; undo the edit, or name another VM"
            );
            ensure!(is_planned || vm.is_some(), problem);

            if let Some(vm_id) = vm.map(|vm| text(&vm, "id").to_owned()) {
                self.run.add_need(Need { vm_id, accepts_successor: true, problem });
            }
        }
        Ok(())
    }

    pub(super) async fn check_replacement(
        &self,
        current: &Values,
        state: &Values,
        wanted: &Values,
    ) -> Result<Replacement> {
        self.ensure_replaceable(current, wanted).await?;

        let mut calls = self.kind.deletion(current);
        let creation = calls.len();
        calls.extend(self.kind.creation(&known(wanted)));

        let run = self.cluster.dry_run(&calls, None).await?;
        let mut checked =
            Replacement { warnings: warnings(self.cluster, &run.outcome), error: None };

        if let Some(refusal) = run.refusals.iter().find(|refusal| refusal.is_protection()) {
            checked.error = Some(self.protected(current, refusal));
            return Ok(checked);
        }

        // With a timeout, the user waits for a host. A rented machine may need an image that this run maps.
        let subject = self.kind.describe(current);
        let may_wait =
            !get(state, "timeouts")["create"].is_null() || !get(wanted, "rent").is_null();
        let unplaceable = run.outcome.warnings.iter().find(|warning| warning.what == "unplaceable");
        if let Some(warning) = unplaceable.filter(|_| !may_wait && self.is_complete(wanted)) {
            checked.error = Some(anyhow!(
                "{subject} would be deleted, and its successor could not run: {}. If this run makes room for it, set \
                 `timeouts.create`",
                warning.message
            ));
        }

        for refusal in run.refusals.iter().filter(|refusal| !refusal.is_denial()) {
            let problem = refusal.error.to_string();
            let has_own_name =
                !refusal.is_certain && refusal.error.code() == Some(Code::AlreadyExists);

            if refusal.call < creation {
                let summary = format!("The cluster would refuse to delete {subject} now");
                checked.warnings.extend(refusal.is_certain.then_some((summary, problem)));
            } else if refusal.is_certain
                && self.is_complete(wanted)
                && !self.is_expected(wanted, refusal)
            {
                let remedy = if self.kind.name == "store" {
                    "A store cannot be renamed or moved: keep it, and add the new one as another resource"
                } else {
                    "If this run creates what is missing, refer to that resource or add `depends_on`"
                };
                checked.error = Some(anyhow!(
                    "{subject} would be deleted, and its successor refused: {problem}. {remedy}"
                ));
            } else if !has_own_name {
                let summary =
                    format!("The successor of {subject} can be checked only in the apply");
                checked
                    .warnings
                    .push((summary, format!("The cluster would refuse it now: {problem}")));
            }
        }
        Ok(checked)
    }
}
