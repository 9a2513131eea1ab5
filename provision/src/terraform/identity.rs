//! Tells objects by their ids where a configuration has only names: after a rename, a restore or a migration.

use anyhow::Result;
use serde_json::Value;

use super::{
    Warning,
    private::Private,
    run::{Fate, Run},
    undelete,
    value::{at, has_unknown, set_at},
};
use crate::{Attribute, Cluster, Kind, Values, get, text};

/// The attributes that name the VM from which an object was made, by kind. Another VM there means another object.
const ORIGINS: [(&str, &[&str]); 3] =
    [("image", &["from_vm"]), ("snapshot", &["vm"]), ("vm", &["from", "vm"])];

fn origin_path(kind: &Kind) -> Option<&'static [&'static str]> {
    ORIGINS.iter().find(|(name, _)| *name == kind.name).map(|(_, path)| *path)
}

/// Whether the attribute names the VM from which the object was made.
pub(super) fn is_origin(kind: &Kind, attribute: &Attribute) -> bool {
    origin_path(kind).is_some_and(|path| path[0] == attribute.name)
}

/// Whether the attribute has another name for the origin. Its id in place of its name is only another spelling.
pub(super) fn is_renamed(kind: &Kind, attribute: &Attribute, [old, new]: [&Value; 2]) -> bool {
    let is_id = |value: &Value| value.as_str().is_some_and(|id| id.parse::<uuid::Uuid>().is_ok());
    let is_spelling = !attribute.input.refers.is_empty() && is_id(old) != is_id(new);
    is_origin(kind, attribute) && old != new && !is_spelling
}

/// Returns the state as a key that survives a rename of the VM in it.
pub(super) fn key(kind: &Kind, state: &Values, private: &Private) -> Values {
    let mut key = state.clone();
    if let Some((path, id)) = origin_path(kind).zip(private.origin.as_deref()) {
        set_at(&mut key, path, id.into());
    }
    key
}

pub(super) fn project<'a>(cluster: &'a Cluster<'_>, object: &'a Values) -> &'a str {
    Some(text(object, "project")).filter(|name| !name.is_empty()).unwrap_or(cluster.project())
}

/// Finds a VM by its name or id.
pub(super) async fn read_vm(cluster: &Cluster<'_>, beside: &Values, vm: &Value) -> Option<Values> {
    let name = vm.as_str().filter(|name| !name.is_empty() && !has_unknown(vm))?;
    let key = Values::from_iter([
        ("project".to_owned(), project(cluster, beside).into()),
        ("name".to_owned(), name.into()),
    ]);
    cluster.read(Kind::named("vm")?, &key).await.ok().flatten()
}

/// Returns a VM's id, and those of its predecessors.
fn ids(vm: &Values) -> impl Iterator<Item = &str> {
    let predecessors = get(vm, "predecessors").as_array().into_iter().flatten();
    predecessors.filter_map(Value::as_str).chain([text(vm, "id")]).filter(|id| !id.is_empty())
}

/// Records the ids behind the state's names, unless they are known.
pub(super) async fn record(
    cluster: &Cluster<'_>,
    kind: &Kind,
    (state, object): (&Values, &Values),
    private: &mut Private,
) {
    let predecessors = ids(object).filter(|id| *id != text(object, "id"));
    private.predecessors.extend(predecessors.map(str::to_owned));

    if kind.name == "snapshot" && private.taken_at.is_none() {
        private.taken_at = get(object, "created_at").as_str().map(str::to_owned);
    }

    if let Some(path) = origin_path(kind).filter(|_| private.origin.is_none()) {
        // A clone knows the present name of its source.
        let name = Some(&get(object, "cloned_from")["vm"]).filter(|name| name.is_string());
        let origin = read_vm(cluster, state, name.unwrap_or(at(state, path))).await;
        private.origin = origin.map(|vm| text(&vm, "id").to_owned());
    }
}

/// Whether others have taken this snapshot under the name of the resource's.
pub(super) fn is_namesake(snapshot: &Values, private: &Private) -> bool {
    private.taken_at.as_deref().is_some_and(|time| time != text(snapshot, "created_at"))
}

/// Whether the object stays as it is although the attribute that names its origin has changed. That holds for another
/// name of the same VM, and once that VM is gone: nothing that happens to the origin may destroy its clone.
pub(super) async fn keeps_origin(
    cluster: &Cluster<'_>,
    run: &Run,
    kind: &Kind,
    [prior, state]: [&Values; 2],
    private: &Private,
) -> bool {
    let Some(path) = origin_path(kind) else { return false };
    if get(state, path[0]).is_null() {
        return true;
    }

    let [old, new] = [prior, state].map(|values| {
        let mut values = values.clone();
        let has_vm = !at(&values, path).is_null();
        set_at(&mut values, path, has_vm.into());
        values.remove(path[0])
    });
    if old != new {
        return false;
    }

    let origin = private.origin.as_deref().unwrap_or_default();
    if read_vm(cluster, state, &origin.into()).await.is_none() {
        return kind.name != "snapshot";
    }

    let vm = at(state, path);
    match run.vm(project(cluster, state), vm.as_str().unwrap_or_default()) {
        Some(Fate::Changed(id)) if id == origin => true,
        // A snapshot goes with its VM.
        Some(Fate::Replaced(id)) => id == origin && kind.name != "snapshot",
        Some(Fate::Created | Fate::Deleted(_)) => false,
        Some(Fate::Changed(_)) | None => {
            let vm = read_vm(cluster, state, vm).await;
            vm.is_some_and(|vm| ids(&vm).any(|id| id == origin))
        }
    }
}

/// Returns the resource's object. If a restore or a migration has put another in its place, that is the successor.
pub(super) async fn find(
    cluster: &Cluster<'_>,
    kind: &Kind,
    state: &Values,
    private: &Private,
    warnings: &mut Vec<Warning>,
) -> Result<Option<Values>> {
    let id = text(state, "id");
    let object = cluster.read_even_if_ended(kind, &key(kind, state, private)).await?;

    // A retired image stays in the state. The id of a new one would replace the VMs that name it.
    if kind.name == "image" && object.as_ref().is_some_and(|image| kind.has_ended(image)) {
        let detail = "New VMs cannot use it. To put it back into use, run `-replace` on it.";
        warnings
            .push((format!("{} was retired by others", kind.describe(state)), detail.to_owned()));
        return Ok(object);
    }

    let object = object.filter(|object| !kind.has_ended(object));
    let is_active = object.as_ref().is_some_and(|object| text(object, "phase") != "passive");
    if is_active || id.is_empty() {
        return Ok(object);
    }

    let mut name = state.clone();
    name.remove("id");
    let namesake = cluster.read(kind, &name).await?.filter(|other| text(other, "id") != id);
    let Some(namesake) = namesake else {
        warnings.extend(undelete::warning(cluster, kind, state).await);
        return Ok(object);
    };

    let subject = kind.describe(state);
    // A restored volume keeps its serial number.
    let has_serial =
        !text(state, "serial").is_empty() && get(state, "serial") == get(&namesake, "serial");
    if has_serial || ids(&namesake).any(|other| other == id || private.predecessors.contains(other))
    {
        let detail = format!("The state follows its successor {}.", text(&namesake, "id"));
        warnings.push((format!("{subject} was restored or migrated"), detail));
        return Ok(Some(namesake));
    }

    if object.is_none() {
        let detail = "The state does not manage that one, and no destroy removes it. To manage it, import it.";
        warnings.push((format!("{subject} is gone, and another has its name"), detail.to_owned()));
    }
    Ok(object)
}
