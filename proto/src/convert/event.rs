//! Events.

mod description;

pub use description::{DeletedNames, author_name, author_of, name_of};

use domain::{
    State,
    advice::{CpuUse, Saving, VmNeeds},
    cost::{Bill, Charge},
    event::{Change, Event, KINDS, RowKey},
    instance::Instance,
    principal::Principal,
    remote::Takeover,
    table::{Resource, Row},
    vm::Vm,
};

use super::{alert, format_time, host, image, lock, operation, vm};
use crate::v1;

/// An event as the API shows it, with only the changes that `include` accepts. Values derived from other rows, such as
/// a VM's phase, come from `state`, which is at least as new as the event. `names` has the names of the objects that
/// the event deletes.
#[must_use]
pub fn event(
    state: &State,
    names: &DeletedNames,
    event: &Event,
    include: impl Fn(&Change) -> bool,
) -> v1::Event {
    let changes = event.changes.iter().filter(|row| !is_bookkeeping(row.kind()) && include(row));
    let changes = changes.filter_map(|row| {
        let (project, name) = name_of(state, names, event, row);
        let change = change(state, event, row)?;
        Some(v1::Change {
            key: super::change_key(&row.key(), &change.object),
            name: name.to_owned(),
            project: project.to_owned(),
            verb: description::verb(event, row).to_owned(),
            by: author_name(state, author_of(event, row)),
            ..change
        })
    });
    v1::Event {
        revision: event.revision.as_u64(),
        at: format_time(event.wall_ms),
        author: author(&event.principal),
        changes: changes.collect(),
    }
}

fn author(principal: &Principal) -> String {
    match principal {
        Principal::Node(node) => format!("node:{node}"),
        Principal::Credential(id) => format!("credential:{id}"),
        Principal::Joiner => "joiner".to_owned(),
        Principal::Founder => "founder".to_owned(),
    }
}

/// Whether rows of this kind are the cluster's bookkeeping. They change regularly without a request, so events omit
/// them.
#[must_use]
pub fn is_bookkeeping(kind: &str) -> bool {
    [Charge::KIND, Bill::KIND, Saving::KIND, VmNeeds::KIND, CpuUse::KIND, Takeover::KIND]
        .contains(&kind)
}

/// The kinds of objects in events. A change of an instance is shown as a change of its VM.
pub fn kinds() -> impl Iterator<Item = &'static str> {
    KINDS.iter().copied().filter(|kind| *kind != Instance::KIND && !is_bookkeeping(kind))
}

/// Reads the kinds that a list or a watch of events asks for. `vm-group`, as in paths and manifests, means `vm group`.
///
/// # Errors
/// If one is unknown.
pub fn read_kinds(texts: &[String]) -> Result<Vec<String>, domain::rejected::Rejected> {
    let read = |text: &String| {
        let spaced = |kind: &str| kind.to_lowercase().replace(['-', '_'], " ");
        let found = kinds().find(|kind| spaced(kind) == spaced(text));
        found.map(str::to_owned).ok_or_else(|| {
            let text: String = text.chars().take(64).collect();
            let known = kinds().collect::<Vec<_>>().join(", ");
            super::invalid("kinds", format!("{text:?} is not a kind; use {known}"))
        })
    };
    texts.iter().map(read).collect()
}

fn change(state: &State, event: &Event, row: &Change) -> Option<v1::Change> {
    if let Change::Instance(row) = row {
        return instance(state, event, row);
    }
    let mut change = v1::Change {
        kind: row.kind().to_owned(),
        object: row.id_text(),
        // The row of a deleted volume stays while its files are kept.
        deleted: row.is_delete()
            || matches!(row, Change::Volume(Row::Put(row)) if row.retention.is_some()),
        ..Default::default()
    };
    // For some resources the change includes the whole object.
    if let Change::Vm(Row::Put(row)) = row {
        change.vm = Some(vm::vm(state, row).into());
    } else if let Change::Operation(Row::Put(row)) = row {
        change.operation = Some(operation::operation(row).into());
    } else if let Change::Host(Row::Put(row)) = row {
        change.host = Some(host::host(state, row).into());
    } else if let Change::Image(Row::Put(row)) = row {
        change.image = Some(image::image(state, row).into());
    } else if let Change::Lock(Row::Put(row)) = row {
        change.lock = Some(lock::lock(state, row).into());
    } else if let Change::Alert(Row::Put(row)) = row {
        change.alert = Some(alert::alert(state, row, event.wall_ms).into());
    }
    Some(change)
}

/// Shows a changed instance as a change of its VM, unless the event changes the VM too. If the VM has been deleted
/// since, the change is sent without the object, so that late readers get the same changes.
fn instance(state: &State, event: &Event, row: &Row<Instance>) -> Option<v1::Change> {
    let Row::Put(instance) = row else { return None };
    let has_vm_change = event.changes.iter().any(|change| change.key() == RowKey::Vm(instance.vm));
    (!has_vm_change).then(|| v1::Change {
        kind: Vm::KIND.to_owned(),
        object: instance.vm.to_string(),
        vm: state.vms.get(&instance.vm).map(|row| vm::vm(state, row).into()),
        ..Default::default()
    })
}
