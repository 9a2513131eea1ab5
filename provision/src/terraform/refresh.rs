//! Reads objects into the state: refreshes, imports and data sources.

use anyhow::{Context, Result};
use proto::convert::WHOLE_CLUSTER;
use serde_json::Value;

use super::{
    Warning, check, identity,
    private::Private,
    safeguard,
    schema::{SECRETS_VERSION, is_defaulted, shown, type_name},
    value::{at, set_at},
    vm,
};
use crate::{Attribute, Change, Cluster, Invalid, Kind, Role, Source, Values, get, text};

/// Stands in the state for a secret that others have changed. `ignore_changes` then puts it into the configuration.
pub(super) const CHANGED_SECRET: &str = "(changed by others)";

/// Returns the [complete](Kind::complete) inputs without their secrets.
pub(super) fn without_secrets(kind: &Kind, values: &Values) -> Values {
    let mut values = values.clone();
    for (path, _) in kind.inputs().flat_map(Attribute::secrets) {
        set_at(&mut values, &path, Value::Null);
    }
    kind.complete(&values)
}

/// Returns the attributes that the cluster knows, in the form of the state.
pub(super) fn as_state(kind: &Kind, object: &Values) -> Values {
    let object = vm::as_state(kind, object.clone());
    let inputs = without_secrets(kind, &object);
    let value = |it: &Attribute| match it.role {
        Role::Input => shown(it, get(&inputs, &it.name)),
        Role::Stable | Role::Output => get(&object, &it.name).clone(),
    };
    let known =
        kind.attributes.iter().filter(|it| it.role != Role::Output && it.source == Source::Object);
    known.filter(|it| !it.input.secret).map(|it| (it.name.clone(), value(it))).collect()
}

/// Returns the state with the object's present values. `None` if the object is missing.
///
/// A change stays out of the state if undoing it would destroy the object, or disks. A plan therefore replaces an object only if its
/// configuration has changed.
pub(super) async fn refresh(
    cluster: &Cluster<'_>,
    kind: &Kind,
    old: &Values,
    private: &mut Private,
    warnings: &mut Vec<Warning>,
) -> Result<Option<Values>> {
    let Some(object) = identity::find(cluster, kind, old, private, warnings).await? else {
        return Ok(None);
    };
    identity::record(cluster, kind, (old, &object), private).await;
    private.shown_losses = check::lost_data(cluster, kind, &object).await.ok().flatten();
    warnings.extend(vm::label_warning(kind, &object));

    let actual = as_state(kind, &object);
    let compared = [old, &actual].map(|values| without_secrets(kind, values));
    let mut state = old.clone();
    fill_options(kind, &mut state);
    private.drift.clear();

    for attribute in &kind.attributes {
        let name = &attribute.name;
        let Some(value) = actual.get(name) else { continue };

        if attribute.role == Role::Input {
            // The key has found the object through the id of that VM.
            if private.was_returned(name, value) || identity::is_origin(kind, attribute) {
                continue;
            }

            let values = compared.each_ref().map(|values| get(values, name));
            let has_value =
                !get(old, name).is_null() || !(is_defaulted(attribute) || attribute.input.required);
            let is_same =
                has_value && cluster.is_same(attribute, text(&actual, "project"), values).await;
            let is_open = attribute.input.chosen && private.sets(name) == Some(false);
            if has_value && !is_same && !is_open && is_destructive_to_undo(kind, attribute, values)
            {
                private.drift.insert(name.clone(), value.to_string());
                continue;
            }

            private.record_returned(name, value);
            if is_same {
                continue;
            }
        }

        state.insert(name.clone(), value.clone());
        for (path, _) in attribute.secrets() {
            set_at(&mut state, &path, at(old, &path).clone());
        }
    }

    for path in private.observe_secrets(kind, &object) {
        if at(old, &path).is_string() {
            set_at(&mut state, &path, CHANGED_SECRET.into());
        }
    }
    Ok(Some(state))
}

/// Gives the state the options of a request that it lacks, as one from an import or an older release does. The cluster
/// cannot return those.
fn fill_options(kind: &Kind, state: &mut Values) {
    for option in kind.inputs().filter(|it| it.source == Source::Request) {
        let value = shown(option, get(state, &option.name));
        state.insert(option.name.clone(), value);
    }
}

/// Whether the way back from the attribute's new value to the old one destroys the object, or disks.
fn is_destructive_to_undo(kind: &Kind, attribute: &Attribute, [old, new]: [&Value; 2]) -> bool {
    match attribute.input.change {
        Change::Never => true,
        Change::Grows => Attribute::shrinks(new, old),
        Change::Undeclared | Change::Live | Change::NextStart => {
            vm::rolls_out(attribute) || safeguard::keeps_more(kind, attribute, old, new)
        }
    }
}

/// Returns the state of the object with this id: the parts of its key, joined by `/`. The project may be left out.
pub(super) async fn import(
    cluster: &Cluster<'_>,
    kind: &Kind,
    id: &str,
    private: &mut Private,
) -> Result<Values> {
    let mut parts: Vec<_> = id.splitn(kind.key.len(), '/').collect();
    if parts.len() + 1 == kind.key.len() && kind.key.first().is_some_and(|it| it == "project") {
        parts.insert(0, cluster.project_of_new(kind).unwrap_or_default());
    }
    if parts.len() != kind.key.len() {
        let form = kind.key.join("/").to_uppercase();
        return Err(Invalid(format!("the id of a {} has the form {form}", type_name(kind))).into());
    }
    let key: Values = kind.key.iter().cloned().zip(parts.into_iter().map(Value::from)).collect();

    // An image's key also finds a shared image.
    let project = text(&key, "project");
    let is_named = |found: &Values| {
        ["", WHOLE_CLUSTER].contains(&project)
            || project.eq_ignore_ascii_case(text(found, "project"))
    };
    let object = cluster
        .read(kind, &key)
        .await?
        .filter(is_named)
        .with_context(|| format!("there is no {} {id}", kind.name))?;
    let mut state = as_state(kind, &object);
    fill_options(kind, &mut state);
    state.insert(SECRETS_VERSION.to_owned(), 1.into());
    private.is_imported = true;
    private.observe_secrets(kind, &object);
    Ok(state)
}

/// Returns the state of a data source.
pub(super) async fn look_up(cluster: &Cluster<'_>, kind: &Kind, mut key: Values) -> Result<Values> {
    key.retain(|_, value| !value.is_null());
    if let Some(project) =
        cluster.project_of_new(kind).filter(|_| kind.key.iter().any(|name| name == "project"))
    {
        key.entry("project").or_insert_with(|| project.into());
    }
    let found = cluster.read(kind, &key).await?;
    let mut object = found.with_context(|| format!("there is no {}", kind.describe(&key)))?;
    object.extend(key);
    Ok(object)
}
