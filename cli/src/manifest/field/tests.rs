//! Compares the fields with the manual and with the API.

use client::v1;
use serde::de::DeserializeOwned;

use super::{
    standby::{REMOTE, STANDBY},
    vm_group::VM_GROUP,
    *,
};
use crate::manifest::tree;

const PAGE: &str = include_str!("../../../../docs/vms/manifests.md");

impl FieldType {
    fn word(&self) -> String {
        match self {
            FieldType::Text => "text".to_owned(),
            FieldType::Number => "number".to_owned(),
            FieldType::Size => "size".to_owned(),
            FieldType::Price | FieldType::Micros => "price".to_owned(),
            FieldType::Bool => "true or false".to_owned(),
            FieldType::OneOf(words) => words.join(", "),
            FieldType::Base64 => "base64".to_owned(),
            FieldType::Ipv4 => "IPv4 address".to_owned(),
            FieldType::Prefix => "prefix".to_owned(),
            FieldType::Ports | FieldType::Publish => "port".to_owned(),
            FieldType::Bandwidth => "bandwidth".to_owned(),
            FieldType::Seconds => "duration".to_owned(),
            FieldType::Time => "time".to_owned(),
            FieldType::Milliseconds => "milliseconds".to_owned(),
            FieldType::Map(FieldType::Text) => "labels".to_owned(),
            FieldType::Map(kind) => format!("names and {}", kind.word()),
            FieldType::List(FieldType::Fields(_)) => "list".to_owned(),
            FieldType::List(kind) => format!("list of {}", kind.word()),
            FieldType::Fields(_) => "fields".to_owned(),
        }
    }
}

#[test]
fn every_field_is_documented_with_an_example_that_works() {
    for fields in [
        MANIFEST, SPEC, DISK, NIC, PLACEMENT, RENT, NETWORK, FIREWALL, ADDRESS, SCHEDULE, VM_GROUP,
        STANDBY, REMOTE,
    ] {
        for field in fields {
            let names: Vec<_> = field.names().map(|name| format!("`{name}`")).collect();
            let (names, kind) = (names.join(", "), field.kind.word());
            let row = format!("| {names} | {kind} | `{}` | ", field.example);
            assert!(
                PAGE.contains(&row),
                "docs/vms/manifests.md has no row that begins with\n{row}"
            );
            let mut problems = Problems::default();
            let example = tree::documents(field.example).unwrap();
            read(fields, &example[0], "", &mut problems);
            assert!(problems.found.is_empty(), "{}: {:?}", field.example, problems.found);
        }
    }
}

/// Checks that `fields` are exactly the fields of the API message `M`.
fn check<M: DeserializeOwned>(fields: &[Field]) {
    let unknown = |name: &str| match serde_json::from_value::<M>(json!({ name: null })) {
        Err(error) if error.to_string().starts_with("unknown field") => error.to_string(),
        _ => String::new(),
    };
    let known = unknown("?");
    let known: Vec<&str> = known.split('`').skip(1).step_by(2).skip(1).collect();
    assert!(!known.is_empty());
    for name in known {
        assert!(fields.iter().any(|field| field.has_name(name)), "{name} cannot be in a file");
    }
    for field in fields {
        assert_eq!(unknown(field.name), "", "the API has no such field");
    }
}

#[test]
fn manifest_fields_match_the_api() {
    check::<v1::VmSpec>(SPEC);
    check::<v1::Disk>(DISK);
    check::<v1::Nic>(NIC);
    check::<v1::PlacementRules>(PLACEMENT);
    check::<v1::Rent>(RENT);
    check::<v1::VmSchedule>(SCHEDULE);
    check::<v1::VmGroupSpec>(VM_GROUP);
    check::<v1::StandbySpec>(STANDBY);
    check::<v1::RemoteOptions>(REMOTE);
}
