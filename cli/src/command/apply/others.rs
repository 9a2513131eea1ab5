//! Plans and applies objects by the options of the .proto files.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result};
use client::v1;
use provision::{Attribute, Call, Change, Invalid, Kind, Source, Values, get, mentions};
use serde_json::Value;

use super::{announce, objects::Step, show::format_value};
use crate::{
    Session,
    exit::Exit,
    manifest::{Described, Manifest, dialect},
};

/// The kinds and names of the objects that the manifest creates or changes, and whether each is new.
pub(super) type Awaited = BTreeMap<(&'static str, String), bool>;

/// Whether the object is applied before networks and VMs, which may need it.
pub(super) fn is_early(object: &Described) -> bool {
    Kind::named("vm").is_some_and(|vm| object.kind.rank() <= vm.rank())
}

/// Whether the object is an image of one of these VMs.
pub(super) fn copies(object: &Described, vms: &[String]) -> bool {
    vms.iter().any(|vm| get(&object.fields, "from_vm").as_str() == Some(vm.as_str()))
}

pub(super) fn new_row(project: &str, name: &str, action: &str) -> v1::PlannedVm {
    let [project, name, action] = [project, name, action].map(str::to_owned);
    v1::PlannedVm { project, name, action, ..Default::default() }
}

/// Records a refusal in the row. Fails for any other error.
pub(super) fn settle(kind: &str, row: &mut v1::PlannedVm, checked: Result<()>) -> Result<()> {
    let Err(error) = checked else { return Ok(()) };
    if !is_refusal(&error) {
        return Err(error.context(format!("{kind} {}", row.name)));
    }

    "refused".clone_into(&mut row.action);
    row.message = error.to_string();
    Ok(())
}

fn is_refusal(error: &anyhow::Error) -> bool {
    error.is::<Exit>()
        || error.is::<Invalid>()
        || matches!(error.downcast_ref(), Some(client::Error::Refused(_)))
}

/// Returns a step for each of these objects, in the manifest's order, and those that other objects may wait for.
pub(super) async fn plan(session: &Session, manifest: &Manifest) -> Result<(Vec<Step>, Awaited)> {
    let (mut steps, mut awaited) = (Vec::new(), Awaited::new());
    for object in &manifest.others {
        let kind = object.kind.name.as_str();
        let mut row = new_row(object.project(), &object.name(), "create");
        let checked = check(session, object, &mut row).await;
        if row.action != "unchanged" && is_early(object) {
            awaited.insert((kind, row.name.clone()), row.action == "create");
        }
        settle(kind, &mut row, checked)?;
        steps.push(Step::new(kind, row));
    }
    let vms = manifest.vms.iter().map(|it| ("vm", &it.name));
    let groups = manifest.groups.iter().map(|it| ("vm-group", &it.name));
    let mut all = awaited.clone();
    all.extend(vms.chain(groups).map(|(kind, name)| ((kind, name.clone()), true)));
    for (object, step) in manifest.others.iter().zip(&mut steps) {
        let wanted = object.wanted(None);
        let named = object.kind.references(&wanted);
        let needed = all.iter().filter(|((kind, name), _)| named.get(name.as_str()) == Some(kind));
        defer(&mut step.row, &needed.map(|(key, is_new)| (key.clone(), *is_new)).collect());
    }
    Ok((steps, awaited))
}

/// Withdraws a refusal that names an awaited object. Returns whether it has.
pub(super) fn defer(row: &mut v1::PlannedVm, awaited: &Awaited) -> bool {
    let cause =
        awaited.keys().find(|(_, name)| row.action == "refused" && mentions(&row.message, name));
    let Some((kind, name)) = cause else { return false };
    row.action = if row.fields.is_empty() { "create" } else { "update" }.to_owned();
    (row.message, row.violations) = (format!("it is checked after {kind} {name}"), Vec::new());
    true
}

/// Removes the objects of projects that the manifest creates, and returns their steps. None can be checked yet.
pub(super) fn take_from_new_projects(manifest: &mut Manifest, awaited: &Awaited) -> Vec<Step> {
    let mut steps = Vec::new();
    let mut keep = |kind, project: &str, name: &str| {
        let is_new = awaited.get(&("project", project.to_owned())) == Some(&true);
        let message = format!("it is checked after project {project}");
        let row = v1::PlannedVm { message, ..new_row(project, name, "create") };
        steps.extend(is_new.then(|| Step::new(kind, row)));
        !is_new
    };
    manifest
        .objects
        .retain(|object| keep(object.kind.name.as_str(), object.project(), &object.name()));
    manifest.groups.retain(|it| keep("vm-group", &it.project, &it.name));
    manifest.vms.retain(|it| keep("VM", &it.project, &it.name));
    steps
}

/// An object in the cluster and in the file.
struct Difference {
    kind: &'static Kind,
    /// `None` for a new object.
    current: Option<Values>,
    wanted: Values,
    /// The attributes of an existing object that differ.
    changed: Vec<&'static Attribute>,
}

impl Difference {
    async fn read(session: &Session, object: &Described) -> Result<Difference> {
        let kind = object.kind;
        let current = session.cluster().read(kind, &object.fields).await?;

        // A project's image is another object than a shared one of that name.
        let current =
            current.filter(|found| kind.name != "image" || !object.names_other_project(found));
        let wanted = object.wanted(current.as_ref());

        let mut changed = Vec::new();
        if let Some(current) = &current {
            let is_readable = |input: &&Attribute| {
                input.source == Source::Object && !kind.key.contains(&input.name)
            };
            let readable = kind.inputs().filter(is_readable).collect();
            changed = session.cluster().pending(kind, (current, &wanted), readable).await;
        }
        Ok(Difference { kind, current, wanted, changed })
    }

    /// Returns the calls that the cluster can check. Fails if an attribute cannot change.
    fn calls(&self) -> Result<Vec<Call>, Invalid> {
        let Difference { kind, current, wanted, changed } = self;
        let Some(current) = current else {
            return Ok(Vec::from_iter(kind.creation(wanted).filter(|_| !kind.needs_files(wanted))));
        };

        if let Some(fixed) = changed.iter().find(|input| input.input.change == Change::Never) {
            let problem = format!("`{}` cannot change; delete the {} first", fixed.name, kind.name);
            return Err(Invalid(problem));
        }
        Ok(kind.changes(current, wanted, changed))
    }

    /// Returns the changed fields, as a file writes them.
    fn changes(&self) -> Vec<v1::FieldChange> {
        let Some(current) = &self.current else { return Vec::new() };
        let old = dialect::show(self.kind, &self.kind.complete(current));
        let new = dialect::show(self.kind, &self.wanted);

        let mut names: Vec<_> = self.changed.iter().map(|input| input.name.clone()).collect();
        if dialect::exists(self.kind) {
            let all = [&old, &new].into_iter().filter_map(Value::as_object).flat_map(Values::keys);
            let all: BTreeSet<_> = all.collect();
            names = all.into_iter().filter(|name| old[*name] != new[*name]).cloned().collect();
        }

        let change = |field: String| v1::FieldChange {
            old: format_value(&old[&field]),
            new: format_value(&new[&field]),
            field,
        };
        names.into_iter().map(change).collect()
    }
}

/// Describes an object's changes in `row`, and asks whether the cluster would accept them.
pub(super) async fn check(
    session: &Session,
    object: &Described,
    row: &mut v1::PlannedVm,
) -> Result<()> {
    let kind = object.kind;
    let difference = Difference::read(session, object).await?;
    let is_new = difference.current.is_none();
    kind.check(&difference.wanted)?;
    // A null removes a label. A new object has none, so there the null would only lift a limit.
    if is_new && !dialect::exists(kind) {
        kind.check(&object.fields)?;
    }

    let is_missing =
        |input: &&Attribute| input.input.required && get(&object.fields, &input.name).is_null();
    if let Some(missing) = kind.inputs().find(is_missing).filter(|_| is_new) {
        let problem = format!("it is new and has no `{}`; add it under `spec`", missing.name);
        return Err(Invalid(problem).into());
    }

    row.changes = difference.changes();
    row.fields = row.changes.iter().map(|change| change.field.clone()).collect();
    let calls = difference.calls()?;
    if !is_new {
        "update".clone_into(&mut row.action);
        "live".clone_into(&mut row.takes);
    }
    let all_ports = if kind.name == "firewall" {
        dialect::check_empty_ports(object, difference.current.as_ref())?
    } else {
        None
    };

    let checked = session.cluster().check(&calls).await?;
    // The file may only spell a value differently.
    if checked.unchanged && !is_new {
        *row = new_row(&row.project, &row.name, "unchanged");
    }
    row.losses = checked.losses;
    row.warnings = checked.warnings;

    if let Some(current) = &difference.current {
        row.message = doubts(object, current).join("; ");
    } else {
        let messages = null_limits(object).into_iter().chain(all_ports);
        row.losses.extend(messages.map(|message| wide_scope(object, message)));
    }
    Ok(())
}

/// Describes each limit of a new object that is null, as an unset variable makes it.
fn null_limits(object: &Described) -> Vec<String> {
    let Described { kind, fields } = object;
    let is_null_limit = |Attribute { name, input, .. }: &&Attribute| {
        let is_limit = input.restricts || ["only", "project"].contains(&name.as_str());
        is_limit && !dialect::exists(kind) && fields.get(name) == Some(&Value::Null)
    };

    let describe = |Attribute { name, .. }: &Attribute| {
        format!("`{name}` of {} is null, so it sets no limit", kind.describe(fields))
    };
    kind.inputs().filter(is_null_limit).map(describe).collect()
}

/// A loss that only the file shows, since the request has no trace of an empty value.
fn wide_scope(object: &Described, message: String) -> v1::Loss {
    v1::Loss {
        kind: object.kind.name.replace('-', " "),
        project: object.project().to_owned(),
        name: object.name(),
        what: "scope".to_owned(),
        message,
        needs_acceptance: true,
    }
}

/// Returns the reasons why an existing object may not be what the file describes, although no field shows it.
fn doubts(object: &Described, current: &Values) -> Vec<String> {
    let mut doubts = Vec::new();
    let kind = &object.kind.name;

    let end = provision::text(current, "expires_at").parse::<jiff::Timestamp>();
    if end.is_ok_and(|end| end <= jiff::Timestamp::now()) {
        let project = provision::text(current, "project");
        let option = if project.is_empty() { String::new() } else { format!(" -p {project}") };
        doubts.push(format!(
            "it has expired: to renew it, run `novacron {kind} revoke {}{option}` and apply again",
            object.name()
        ));
    }

    let unreadable: Vec<_> = object.unreadable().map(|input| input.name.as_str()).collect();
    if !unreadable.is_empty() {
        let names = unreadable.join("`, `");
        doubts.push(format!("not compared: `{names}` is used only when the {kind} is new"));
    }
    doubts
}

/// Applies the objects, each after those that it may need, and stops at the first failure.
pub(super) async fn run(session: &Session, mut objects: Vec<(Described, Step)>) -> Result<()> {
    objects.sort_by_key(|(object, _)| object.kind.rank());
    for (object, Step { kind, row, .. }) in objects {
        announce(kind, &row);
        if row.action != "create" && !row.message.is_empty() {
            eprintln!("{kind} {}: {}", row.name, row.message);
        }
        if row.action != "unchanged" {
            apply(session, &object).await.with_context(|| format!("{kind} {}", row.name))?;
        }
    }
    Ok(())
}

/// Creates or updates an object.
pub(super) async fn apply(session: &Session, object: &Described) -> Result<()> {
    let kind = object.kind;
    let cluster = session.cluster();
    let difference = Difference::read(session, object).await?;
    let calls = difference.calls()?;

    // The plan could not know the effects of the objects before this one.
    match cluster.check(&calls).await {
        Ok(checked) => super::approve_effects(session, &checked).await?,
        // Half of a change can do harm, such as a detachment without the new attachment.
        Err(error) if calls.len() > 1 && is_refusal(&error) => return Err(error),
        // The call below gets the same error.
        Err(_) => {}
    }

    if difference.current.is_some() {
        return report(session, object, "updated", cluster.run(&calls).await?).await;
    }
    let wanted = difference.wanted;
    let created = cluster.create(kind, &wanted).await?;
    report(session, object, "created", cluster.finish_creation(kind, &wanted, &created).await?)
        .await?;
    for Attribute { name, .. } in kind.attributes.iter().filter(|it| it.source == Source::Response)
    {
        match session.output.is_structured() {
            true => session.add_to_result(name, get(&created.response, name).clone()),
            false => println!("{}", provision::text(&created.response, name)),
        }
    }
    Ok(())
}

/// Prints the result of a change whose operations have ended.
pub(super) async fn report(
    session: &Session,
    object: &Described,
    done: &str,
    outcome: v1::Outcome,
) -> Result<()> {
    let what = if object.kind.name == "standby" && done != "deleted" {
        format!("standby of project {} set", object.project())
    } else {
        format!("{} {done}", object.kind.describe(&object.fields))
    };
    session.finish(&what, Some(v1::Outcome { operation: String::new(), ..outcome })).await?;
    session.add_to_result("name", object.name());
    Ok(())
}
