//! The fields of standbys.

use super::{Field, FieldType, TIME_ZONE, alias, document, field};

pub(in crate::manifest) const STANDBY_DOCUMENT: &[Field] = &document(STANDBY, "spec: {to: muc}");

const NAMES: FieldType = FieldType::Map(&FieldType::Text);

pub(super) const STANDBY: &[Field] = &[
    field("to", FieldType::Text, "to: muc"),
    field("witness", FieldType::Text, "witness: ham"),
    alias(field("leaseSeconds", FieldType::Seconds, "lease: 2m"), "lease"),
    alias(field("rpoSeconds", FieldType::Seconds, "rpo: 5m"), "rpo"),
    alias(field("rtoSeconds", FieldType::Seconds, "rto: 15m"), "rto"),
    field("check", FieldType::Text, "check: 'tcp:22'"),
    field("checks", NAMES, "checks: {db: 'tcp:5432'}"),
    alias(field("timeoutSeconds", FieldType::Seconds, "checkTimeout: 2m"), "checkTimeout"),
    alias(field("rehearsals", FieldType::Text, "rehearse: sun 3-5"), "rehearse"),
    TIME_ZONE,
    alias(field("bandwidthMibPerSecond", FieldType::Size, "bandwidth: 50M"), "bandwidth"),
    field("remote", FieldType::Fields(REMOTE), "remote: {keep: 1d}"),
];

pub(super) const REMOTE: &[Field] = &[
    field("networks", NAMES, "networks: {lan: lan-muc}"),
    field("pools", NAMES, "pools: {shared: ceph}"),
    alias(field("keepSeconds", FieldType::Seconds, "keep: 1d"), "keep"),
];
