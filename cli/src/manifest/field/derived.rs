//! The fields that follow from the .proto files. The end of a name gives its unit and its alias.

use std::{collections::BTreeMap, sync::LazyLock};

use provision::{Attribute, Kind, Shape};

use super::{Field, FieldType, MANIFEST, vm_group::VM_GROUP_DOCUMENT};

/// The fields of each kind's document.
static DOCUMENTS: LazyLock<BTreeMap<&str, &[Field]>> = LazyLock::new(|| {
    let kinds = || Kind::all().iter().filter(|kind| kind.is_managed());
    let mut names: Vec<_> = kinds().map(|kind| kind.name.as_str()).collect();
    names.sort_by_key(|name| *name != "vm");
    let names = &*names.leak();
    kinds().map(|kind| (kind.name.as_str(), build_document(kind, names))).collect()
});

/// Returns the top-level fields of a kind's document.
pub(in crate::manifest) fn document(kind: &str) -> &'static [Field] {
    DOCUMENTS.get(kind).copied().unwrap_or(MANIFEST)
}

/// Whether an attribute is beside `kind`, and not under `spec`.
pub(in crate::manifest) fn is_top_level(name: &str) -> bool {
    name == "name" || name == "project"
}

fn build_document(kind: &'static Kind, kinds: &'static [&'static str]) -> &'static [Field] {
    let in_spec =
        |it: &&Attribute| !is_top_level(&it.name) && (kind.name != "vm" || it.is_in_spec());
    let inputs: Vec<_> = kind.inputs().filter(in_spec).collect();
    // The specs of VMs and groups are merged in the API's JSON.
    let (written, is_json) = match kind.name.as_str() {
        "vm" => (MANIFEST, true),
        "vm-group" => (VM_GROUP_DOCUMENT, true),
        _ => (&super::document(&[], "spec: {}")[..], false),
    };
    let complete = |field: &Field| match (field.name, field.kind) {
        ("kind", _) => Some(Field { kind: FieldType::OneOf(kinds), ..*field }),
        ("spec", FieldType::Fields(own)) => {
            Some(Field { kind: FieldType::Fields(merge(own, &inputs, is_json)), ..*field })
        }
        (name, _) if is_top_level(name) => {
            kind.inputs().any(|it| it.name == name).then_some(*field)
        }
        _ => Some(*field),
    };
    written.iter().filter_map(complete).collect::<Vec<_>>().leak()
}

/// Returns the `written` fields, and one for each attribute that they lack.
pub(super) fn merge(
    written: &[Field],
    attributes: &[&'static Attribute],
    is_json: bool,
) -> &'static [Field] {
    let deepen = |field: &Field| {
        let attribute = attributes.iter().find(|it| field.has_name(&it.name));
        let nested: Vec<_> = attribute.into_iter().flat_map(|it| it.inputs()).collect();
        let kind = if let FieldType::Fields(own) = field.kind {
            FieldType::Fields(merge(own, &nested, is_json))
        } else if let FieldType::List(FieldType::Fields(own)) = field.kind {
            FieldType::List(Box::leak(FieldType::Fields(merge(own, &nested, is_json)).into()))
        } else {
            field.kind
        };
        Field { kind, input: attribute.map(|&attribute| &attribute.input), ..*field }
    };
    let missing =
        attributes.iter().filter(|it| !written.iter().any(|field| field.has_name(&it.name)));
    written
        .iter()
        .map(deepen)
        .chain(missing.map(|it| derive(it, is_json)))
        .collect::<Vec<_>>()
        .leak()
}

fn derive(attribute: &'static Attribute, is_json: bool) -> Field {
    const UNITS: [(&str, FieldType, &str); 3] = [
        ("_mib", FieldType::Size, "2G"),
        ("_seconds", FieldType::Seconds, "6h"),
        ("_micros_per_hour", FieldType::Price, "0.10/h"),
    ];
    let name = if is_json { attribute.json_name() } else { &attribute.name };
    let with_unit = UNITS
        .iter()
        .find_map(|(end, kind, value)| Some((attribute.name.strip_suffix(end)?, *kind, *value)));
    let (alias, kind, value) = with_unit.unwrap_or_else(|| {
        let (kind, value) = type_of(attribute, &attribute.shape, is_json);
        ("", kind, value)
    });
    let example = format!("{}: {value}", if alias.is_empty() { name } else { alias }).leak();
    Field { name, alias, kind, example, input: Some(&attribute.input) }
}

/// Returns the type of a value, and an example.
fn type_of(
    attribute: &'static Attribute,
    shape: &Shape,
    is_json: bool,
) -> (FieldType, &'static str) {
    let item = |shape| &*Box::leak(type_of(attribute, shape, is_json).0.into());
    match shape {
        Shape::Bool => (FieldType::Bool, "true"),
        Shape::Number => (FieldType::Integer, "2"),
        Shape::Text => (FieldType::Text, "text"),
        Shape::Bytes => (FieldType::Base64, "dGV4dA=="),
        Shape::List(shape) => (FieldType::List(item(shape)), "[…]"),
        Shape::Map(shape) => (FieldType::Map(item(shape)), "{name: …}"),
        Shape::Object(_) => {
            (FieldType::Fields(merge(&[], &attribute.inputs().collect::<Vec<_>>(), is_json)), "{…}")
        }
    }
}
