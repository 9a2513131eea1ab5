//! The fields of VM groups.

use super::{Field, FieldType, SPEC, TIME_ZONE, alias, document, field};

pub(super) const VM_GROUP_DOCUMENT: &[Field] =
    &document(VM_GROUP, "spec: {max: 4, template: {image: debian-12}}");

pub(super) const VM_GROUP: &[Field] = &[
    field("template", FieldType::Fields(SPEC), "template: {image: debian-12}"),
    field("min", FieldType::Number, "min: 2"),
    field("max", FieldType::Number, "max: 20"),
    field("target", FieldType::Text, "target: cpu=90"),
    field("schedule", FieldType::List(&FieldType::Text), "schedule: ['mon-fri 7-20=6']"),
    TIME_ZONE,
    alias(field("healthCheck", FieldType::Text, "health: 'http:80/ready'"), "health"),
    alias(field("graceSeconds", FieldType::Seconds, "grace: 10m"), "grace"),
    alias(field("drainSeconds", FieldType::Seconds, "drain: 2m"), "drain"),
    field("notSpot", FieldType::Number, "notSpot: 2"),
];
