//! Plans and applies the objects of a manifest that only the .proto files describe.

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use client::v1;
use provision::{Attribute, Change, Invalid, Kind, Source, Values, get, mentions};

use super::{
    announce,
    objects::{Step, is_refusal, text},
};
use crate::{
    Session,
    manifest::{Described, Manifest},
};

/// The kinds and names of the objects that the manifest creates or changes, and whether each is new.
pub(super) type Awaited = BTreeMap<(&'static str, String), bool>;

/// Whether the object is applied before networks and VMs, which may need it.
pub(super) fn is_early(object: &Described) -> bool {
    Kind::named("vm").is_some_and(|vm| object.kind.rank() <= vm.rank())
}

fn row(project: &str, name: &str, action: &str) -> v1::PlannedVm {
    let [project, name, action] = [project, name, action].map(str::to_owned);
    v1::PlannedVm { project, name, action, ..Default::default() }
}

/// Returns a step for each of these objects, in the manifest's order, and those that other objects may wait for.
pub(super) async fn plan(session: &Session, manifest: &Manifest) -> Result<(Vec<Step>, Awaited)> {
    let (mut steps, mut awaited) = (Vec::new(), Awaited::new());
    if let Some(first) = manifest.others.first() {
        session.ensure_provisioning(&format!("`kind: {}`", first.kind.name)).await?;
    }
    for object in &manifest.others {
        let (kind, mut row) =
            (object.kind.name.as_str(), row(object.project(), &object.name(), "create"));
        let checked = check(session, object, &mut row).await;
        if row.action != "unchanged" && is_early(object) {
            awaited.insert((kind, row.name.clone()), row.action == "create");
        }
        match checked {
            Ok(()) => {}
            Err(error) if is_refusal(&error) => {
                (row.action, row.message) = ("refused".to_owned(), error.to_string())
            }
            Err(error) => return Err(error.context(format!("{kind} {}", row.name))),
        }
        steps.push(Step { kind, row, changes: Vec::new() });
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
        let row = v1::PlannedVm { message, ..row(project, name, "create") };
        steps.extend(is_new.then(|| Step { kind, row, changes: Vec::new() }));
        !is_new
    };
    manifest.objects.retain(|it| {
        keep(it.kind, if it.kind == "standby" { &it.name } else { &it.project }, &it.name)
    });
    manifest.groups.retain(|it| keep("vm-group", &it.project, &it.name));
    manifest.vms.retain(|it| keep("VM", &it.project, &it.name));
    steps
}

/// Returns the attributes that differ between the object and the file.
async fn differences(
    session: &Session,
    object: &Described,
    values: (&Values, &Values),
) -> Result<Vec<&'static Attribute>> {
    let kind = object.kind;
    let readable =
        kind.inputs().filter(|it| it.source == Source::Object && !kind.key.contains(&it.name));
    let changed = session.cluster().pending(kind, values, readable.collect()).await;
    match changed.iter().find(|it| it.input.change == Change::Never) {
        Some(fixed) => {
            Err(Invalid(format!("`{}` cannot change; delete the {} first", fixed.name, kind.name))
                .into())
        }
        None => Ok(changed),
    }
}

/// Describes an object's changes in `row`, and asks whether the cluster would accept them.
async fn check(session: &Session, object: &Described, row: &mut v1::PlannedVm) -> Result<()> {
    let (kind, cluster) = (object.kind, session.cluster());
    let current = cluster.read(kind, &object.fields).await?;
    let wanted = object.wanted(current.as_ref());
    kind.check(&wanted)?;
    let Some(current) = current else {
        if let Some(missing) =
            kind.inputs().find(|it| it.input.required && get(&object.fields, &it.name).is_null())
        {
            return Err(Invalid(format!(
                "it is new and has no `{}`; add it under `spec`",
                missing.name
            ))
            .into());
        }
        let call = kind.creation(&wanted).filter(|_| !kind.needs_files(&wanted));
        row.losses = cluster.check(call.as_slice()).await?.losses;
        return Ok(());
    };
    (row.action, row.takes) = ("update".to_owned(), "live".to_owned());
    let (old, changed) =
        (kind.complete(&current), differences(session, object, (&current, &wanted)).await?);
    for Attribute { name, .. } in &changed {
        let [old, new] = [&old, &wanted].map(|it| text(get(it, name)));
        row.fields.push(name.clone());
        row.changes.push(v1::FieldChange { field: name.clone(), old, new });
    }
    let checked = cluster.check(&kind.changes(&current, &wanted, &changed)).await?;
    // The file may only spell a value differently.
    if checked.unchanged {
        *row = self::row(&row.project, &row.name, "unchanged");
    }
    let secrets: Vec<_> =
        object.unreadable().filter(|it| it.input.secret).map(|it| it.name.as_str()).collect();
    if !secrets.is_empty() {
        row.message =
            format!("`{}` is used only when the {} is new", secrets.join("`, `"), kind.name);
    }
    row.losses = checked.losses;
    Ok(())
}

/// Applies the objects, each after those that it may need, and stops at the first failure.
pub(super) async fn run(session: &Session, mut objects: Vec<(Described, Step)>) -> Result<()> {
    objects.sort_by_key(|(object, _)| object.kind.rank());
    for (object, Step { kind, row, .. }) in objects {
        announce(kind, &row);
        if row.action != "create" && !row.message.is_empty() {
            session.hint(&format!("{kind} {}: {}", row.name, row.message));
        }
        if row.action != "unchanged" {
            apply(session, &object).await.with_context(|| format!("{kind} {}", row.name))?;
        }
    }
    Ok(())
}

async fn apply(session: &Session, object: &Described) -> Result<()> {
    let (kind, cluster) = (object.kind, session.cluster());
    let current = cluster.read(kind, &object.fields).await?;
    let wanted = object.wanted(current.as_ref());
    if let Some(current) = current {
        let changed = differences(session, object, (&current, &wanted)).await?;
        let outcome = cluster.run(&kind.changes(&current, &wanted, &changed)).await?;
        return report(session, object, "updated", outcome).await;
    }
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
    let what = format!("{} {done}", object.kind.describe(&object.fields));
    session.finish(&what, Some(v1::Outcome { operation: String::new(), ..outcome })).await?;
    session.add_to_result("name", object.name());
    Ok(())
}
