//! Plans the change of one resource. The provider decides which calls to make, and the cluster says what they do.

use std::collections::BTreeSet;

use anyhow::Result;
use serde_json::Value;

use super::{
    Warning,
    config::{wanted, with_defaults},
    difference::Difference,
    identity,
    private::Private,
    run::{Fate, Need, Run},
    schema::SECRETS_VERSION,
    scope, surprises,
    value::{at, has_unknown, unknown},
    vm,
};
use crate::{Attribute, Change, Cluster, Invalid, Kind, Source, Values, get, text};

/// The attribute with the time at which a credential ends.
const EXPIRES_AT: &str = "expires_at";

/// The planned change of a resource.
#[derive(Default)]
pub(super) struct Plan {
    /// `None` for a deletion.
    pub(super) state: Option<Values>,
    /// The attributes whose change needs a new object.
    pub(super) replaces: Vec<String>,
    pub(super) warnings: Vec<Warning>,
    /// See [`Private::shown_losses`].
    pub(super) shown_losses: Option<BTreeSet<String>>,
    /// See [`Private::is_superseded`].
    pub(super) is_superseded: bool,
}

/// Plans the change of one resource.
pub(super) struct Planner<'a> {
    pub(super) cluster: &'a Cluster<'a>,
    pub(super) run: &'a Run,
    pub(super) kind: &'static Kind,
    pub(super) private: &'a Private,
}

impl Planner<'_> {
    pub(super) async fn plan(
        &self,
        prior: Option<&Values>,
        config: Option<&Values>,
    ) -> Result<Plan> {
        match (prior, config) {
            (None, Some(config)) => self.creation(config).await,
            (Some(prior), Some(config)) => self.update(prior, config).await,
            (Some(prior), None) => self.deletion(prior).await,
            (None, None) => Ok(Plan::default()),
        }
    }

    async fn read(&self, state: &Values) -> Result<Option<Values>> {
        self.cluster.read(self.kind, &identity::key(self.kind, state, self.private)).await
    }

    /// Terraform plans a replacement twice: as an update, whose warnings it shows, and then as a creation, whose errors it
    /// shows. Only the creation has the values that `ignore_changes` hides, and only it is planned for `-replace`.
    async fn creation(&self, config: &Values) -> Result<Plan> {
        let state = with_defaults(self.kind, None, config, self.cluster.project_of_new(self.kind));
        let wanted = wanted(self.kind, &state, config);

        let replaced = match &self.private.replaced {
            Some(key) => self.read(key).await?,
            None => None,
        };

        let mut key = wanted.clone();
        if get(config, "project").is_null() {
            let project = scope::default_project(self.cluster, self.kind, config);
            key.insert("project".to_owned(), project.into());
        }
        self.run.ensure_not_moved(self.kind, None, Some(&key))?;
        self.run.ensure_not_moved(self.kind, None, self.with_id_of_vm(&wanted).await.as_ref())?;

        let ended = self.run.ended(self.kind, config);
        if let Some(old) = replaced.as_ref().or(ended.as_ref()) {
            scope::ensure_same_project(self.cluster, self.kind, old, config)?;
        }

        let mut shown_losses = None;
        let mut warnings = match &replaced {
            Some(current) => {
                shown_losses = self.losses_of_deletion(current).await?;
                self.check_replacement(current, &state, &wanted).await?.into_warnings()?
            }
            None => self.check_creation(&wanted).await?,
        };
        if let Some(old) = &ended {
            let summary = format!("{} was revoked, and is granted again", self.kind.describe(old));
            warnings.push((summary, "To end the access, remove it from the file.".to_owned()));
        }
        warnings.extend(surprises::of_new_object(self.kind, config));

        let fate =
            replaced.map_or(Fate::Created, |old| Fate::Replaced(text(&old, "id").to_owned()));
        // No VM is replaced in the hope of an image that lacks its file.
        if self.missing_files(&wanted).is_empty() {
            self.run.record(self.kind, &state, fate);
        }
        Ok(Plan {
            state: Some(state),
            replaces: Vec::new(),
            warnings,
            shown_losses,
            is_superseded: self.private.is_superseded,
        })
    }

    /// Returns a new snapshot with the id of its VM, which may have had another name. `None` if the VM is new too.
    async fn with_id_of_vm(&self, wanted: &Values) -> Option<Values> {
        if self.kind.name != "snapshot" {
            return None;
        }

        let id = match self.run.vm(text(wanted, "project"), text(wanted, "vm")) {
            Some(Fate::Changed(id)) => id.into(),
            Some(Fate::Created | Fate::Replaced(_) | Fate::Deleted(_)) => return None,
            None => {
                identity::read_vm(self.cluster, wanted, get(wanted, "vm")).await?.remove("id")?
            }
        };
        let mut snapshot = wanted.clone();
        snapshot.insert("vm".to_owned(), id);
        Some(snapshot)
    }

    async fn deletion(&self, prior: &Values) -> Result<Plan> {
        self.run.ensure_not_moved(self.kind, Some(prior), None)?;
        self.run.ensure_not_moved(
            self.kind,
            Some(&identity::key(self.kind, prior, self.private)),
            None,
        )?;

        // A successor that exists beside the object has another key.
        if self.run.has_applied() && outlives_replacement(self.kind, prior, &self.kind.key) {
            return Ok(Plan { is_superseded: true, ..Plan::default() });
        }

        let mut plan = Plan::default();
        if let Some(current) = self.read(prior).await? {
            plan.shown_losses = match &self.private.shown_losses {
                Some(shown) if !self.run.is_first_plan(self.kind, prior) => Some(shown.clone()),
                Some(_) | None => self.losses_of_deletion(&current).await?,
            };
            plan.warnings = self.check_deletion(&current).await?;
        }

        self.run.record(self.kind, prior, Fate::Deleted(text(prior, "id").to_owned()));
        Ok(plan)
    }

    /// Keeps the run from destroying a VM that would take a volume along, although the file keeps it or has it elsewhere.
    /// Terraform deletes the VM before it updates the volume.
    fn outlive_vm(&self, current: &Values) {
        let vm_id = text(current, "vm_id").to_owned();
        if *get(current, "delete_with_vm") != true || vm_id.is_empty() {
            return;
        }

        let problem = format!(
            "{} would be deleted with VM {}, since it still has `delete_with_vm`; first apply the file without the \
             change that destroys the VM",
            self.kind.describe(current),
            text(current, "vm")
        );
        self.run.add_need(Need { vm_id, accepts_successor: false, problem });
    }

    /// Whether a volume is replaced together with its VM. Fails if its unknown `vm` may be another VM than the successor.
    fn goes_with_vm(&self, current: &Values, wanted: &Values) -> Result<bool, Invalid> {
        let is_bound =
            [current, wanted].iter().all(|volume| *get(volume, "delete_with_vm") == true);
        if !is_bound
            || !has_unknown(get(wanted, "vm"))
            || !self.run.replaces(text(current, "vm_id"))
        {
            return Ok(false);
        }

        if self.run.new_vms(text(current, "project")) > 1 {
            return Err(Invalid(format!(
                "{} would be deleted with VM {}, although the file may move it to another new VM. To move it, apply that \
                 change alone first. To get an empty volume, `taint` it",
                self.kind.describe(current),
                text(current, "vm")
            )));
        }
        Ok(true)
    }

    async fn update(&self, prior: &Values, config: &Values) -> Result<Plan> {
        let Planner { cluster, run, kind, private } = *self;
        let state =
            with_defaults(kind, Some((prior, private)), config, cluster.project_of_new(kind));
        let wanted = wanted(kind, &state, config);
        let difference =
            Difference { kind, prior, config, state: &state, wanted: &wanted, private };

        let is_renamed = get(prior, "name") != get(&state, "name");
        run.ensure_not_moved(kind, is_renamed.then_some(prior), Some(&wanted))?;

        let changed = difference.attributes(cluster, run).await;
        let mut planned = planned_state(difference, &changed);
        let mut warnings = drift_warnings(difference, &changed);
        warnings.extend(difference.kept_secrets());
        if let Err(Invalid(problem)) = scope::ensure_same_project(cluster, kind, prior, config) {
            warnings.push((format!("{} stays in its project", kind.describe(prior)), problem));
        }

        if kind.name == "snapshot" && run.destroys(private.origin.as_deref().unwrap_or_default()) {
            let summary = format!(
                "{} is deleted with its VM, and taken again only in the next run",
                kind.describe(prior)
            );
            warnings.push((summary, "To take it in the same run, name the VM by `id`.".to_owned()));
        }

        let has_work =
            !changed.is_empty() || vm::allows_restart_now(prior, &state) || has_expired(prior);
        let current = if has_work { self.read(prior).await? } else { None };
        let Some(current) = current else {
            return Ok(Plan { state: Some(planned), warnings, ..Plan::default() });
        };

        let mut pending = difference.pending(cluster, &current, &changed).await;
        let unasked = difference.take_unasked(&current, &mut pending);
        if !unasked.is_empty() {
            // `-replace` first plans an update, and does not say for which resources it is meant.
            let refusal = difference.refusal(&unasked);
            if !run.has_forced_replacements()
                && !unasked.iter().all(|attribute| difference.is_unknown(attribute))
            {
                return Err(refusal.into());
            }

            let summary = format!(
                "The apply stops at {}, unless it is replaced or its values stay",
                kind.describe(prior)
            );
            warnings.push((summary, format!("Otherwise {refusal}.")));
        }

        let causes = pending.iter().filter(|attribute| difference.replaces(&current, attribute));
        let mut causes: Vec<_> = causes.map(|attribute| attribute.name.as_str()).collect();
        if has_expired(prior) {
            planned.insert(EXPIRES_AT.to_owned(), unknown());
            causes.push(EXPIRES_AT);
        }

        // An update would come too late for a volume that its VM takes along.
        if self.goes_with_vm(&current, &wanted)? {
            causes.push("vm");
        }

        if causes.is_empty() {
            self.outlive_vm(&current);
            ensure_growth(difference, &current, &pending)?;
            vm::forget_addresses(kind, prior, &mut planned);
            vm::mark_rebuild(&pending, &mut planned);
            warnings.extend(surprises::wider_firewall(kind, &current, &wanted, &pending));
            warnings.extend(self.check_update(difference, &current, &pending).await?);
            run.record(kind, &state, Fate::Changed(text(prior, "id").to_owned()));
        } else {
            run.ensure_not_moved(kind, Some(prior), Some(&wanted))?;
            warnings = vec![replacement_warning(kind, prior, &causes)];
            warnings.extend(surprises::not_inherited(kind, &current, config));
            warnings.extend(surprises::undone_changes(kind, prior, private));
            warnings.extend(scope::check_limits(cluster, kind, &current, &wanted)?);

            // The old snapshot is not deleted.
            if kind.name != "snapshot" {
                warnings.extend(self.check_replacement(&current, &state, &wanted).await?.warnings);
            }
        }

        let is_superseded = outlives_replacement(kind, prior, &causes);

        // A plan cannot show the change of a write-only value.
        let is_secret = |name: &str| kind.inputs().any(|row| row.name == name && row.input.secret);
        let replaces =
            causes.into_iter().map(|name| if is_secret(name) { SECRETS_VERSION } else { name });
        let replaces = replaces.map(str::to_owned).collect();
        Ok(Plan { state: Some(planned), replaces, warnings, shown_losses: None, is_superseded })
    }
}

/// Returns the state after the update. Another spelling of the same value is no change.
fn planned_state(difference: Difference, changed: &[&Attribute]) -> Values {
    let Difference { kind, prior, config, state, wanted, private } = difference;
    let mut planned = state.clone();
    let old = kind.complete(prior);
    let new = kind.complete(state);

    for attribute in kind.inputs().filter(|row| changed.iter().all(|other| other.name != row.name))
    {
        let name = &attribute.name;
        let has_same_secrets =
            attribute.secrets().iter().all(|(path, _)| at(&old, path) == at(&new, path));
        let is_adopted = private.is_imported && attribute.source == Source::Request;
        // The state needs the origin's present name, to tell a later edit from this one.
        let is_renamed = identity::is_renamed(kind, attribute, [get(&old, name), get(&new, name)]);
        let is_equal = has_same_secrets && !is_adopted && !is_renamed;

        // Terraform accepts the prior value unless one of them is null.
        let has_both = !get(prior, name).is_null() && !get(config, name).is_null();
        if has_both && (is_equal || vm::is_ignored(state, attribute)) {
            planned.insert(name.clone(), get(prior, name).clone());
        }
    }
    vm::keep_order_of_keys(prior, &mut planned);

    let with_new_secret: Vec<_> =
        changed.iter().filter(|row| difference.has_new_secret(row)).collect();
    if with_new_secret.iter().any(|attribute| has_unknown(get(wanted, &attribute.name))) {
        // The secret may turn out unchanged.
        planned.insert(SECRETS_VERSION.to_owned(), unknown());
    } else if !with_new_secret.is_empty() {
        planned.insert(SECRETS_VERSION.to_owned(), difference.secrets_version(changed));
    }
    planned
}

/// Warns of the changes by others that the plan leaves, because undoing them would destroy disks.
fn drift_warnings(difference: Difference, changed: &[&Attribute]) -> Vec<Warning> {
    let Difference { kind, prior, config, state, private, .. } = difference;
    let is_managed = |attribute: &&Attribute| {
        let is_open = attribute.input.chosen && get(config, &attribute.name).is_null();
        let is_edited = changed.iter().any(|other| other.name == attribute.name);
        // A rebuild has the file's image.
        let is_rebuilt =
            attribute.name == "image" && changed.iter().any(|other| vm::rebuilds(state, other));
        !is_open && !is_edited && !is_rebuilt && !vm::is_ignored(state, attribute)
    };

    let warnings = kind.inputs().filter(is_managed).filter_map(|Attribute { name, input, .. }| {
        let summary = format!("`{name}` of {} was changed by others, and stays", kind.describe(prior));
        let remedy = match input.change {
            Change::Never | Change::Grows => "Put that into the file. To get the file's value in a new, empty object, use `-replace`.",
            Change::Undeclared | Change::Live | Change::NextStart => "Put that into the file, or change it back by hand.",
        };
        Some((summary, format!("It is {}. {remedy}", private.drift.get(name)?)))
    });
    warnings.collect()
}

fn ensure_growth(
    difference: Difference,
    current: &Values,
    pending: &[&Attribute],
) -> Result<(), Invalid> {
    let old = difference.kind.complete(current);
    for Attribute { name, .. } in pending.iter().filter(|row| row.input.change == Change::Grows) {
        let old = get(&old, name);
        let new = get(difference.wanted, name);

        if !has_unknown(new) && Attribute::shrinks(old, new) {
            let remedy = match old {
                Value::Number(_) => format!("set it to {old} or more"),
                Value::Null
                | Value::Bool(_)
                | Value::String(_)
                | Value::Array(_)
                | Value::Object(_) => {
                    format!("it is {old}, and keeps its number of items; add a volume instead")
                }
            };
            return Err(Invalid(format!("`{name}` can only grow; {remedy}")));
        }
    }
    Ok(())
}

/// Whether the object is a credential that no longer works. Its replacement renews it.
fn has_expired(state: &Values) -> bool {
    let end = text(state, EXPIRES_AT).parse::<jiff::Timestamp>();
    end.is_ok_and(|end| end <= jiff::Timestamp::now())
}

/// Whether a replaced object stays in the cluster, since nothing could bring its data back.
fn outlives_replacement(kind: &Kind, prior: &Values, causes: &[impl AsRef<str>]) -> bool {
    let has_new_key = causes.iter().any(|cause| kind.key.iter().any(|name| name == cause.as_ref()));
    has_new_key && (kind.name == "snapshot" || !get(prior, "from_vm").is_null())
}

fn replacement_warning(kind: &Kind, prior: &Values, causes: &[&str]) -> Warning {
    let subject = kind.describe(prior);
    if causes == [EXPIRES_AT] {
        return (
            format!("{subject} has expired, and is replaced"),
            "Its `bearer` changes.".to_owned(),
        );
    }

    let loss = match kind.name.as_str() {
        "vm" => ", and loses its disks",
        "vm-group" => ", and its VMs lose their disks",
        "volume" => ", and loses its data",
        "snapshot" => ", and stays with its VM until `novacron snapshot delete`",
        "image" if outlives_replacement(kind, prior, causes) => {
            " by a copy of the VM's present disk, and stays until `novacron image retire`"
        }
        "image" if !get(prior, "from_vm").is_null() => {
            " by a copy of the VM's present disk, and is retired"
        }
        _ => "",
    };
    (format!("{subject} is replaced{loss}"), format!("Changed: {}.", causes.join(", ")))
}
