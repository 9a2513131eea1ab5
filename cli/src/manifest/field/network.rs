//! The fields of networks, firewalls and addresses.

use super::{Field, FieldType, LABELS, PREFIXES, alias, document, field};

pub(in crate::manifest) const NETWORK_DOCUMENT: &[Field] =
    &document(NETWORK, "spec: {private: true}");
pub(in crate::manifest) const FIREWALL_DOCUMENT: &[Field] =
    &document(FIREWALL, "spec: {ports: [443]}");
pub(in crate::manifest) const ADDRESS_DOCUMENT: &[Field] =
    &document(ADDRESS, "spec: {pool: office}");

pub(super) const NETWORK: &[Field] = &[
    field("private", FieldType::Bool, "private: true"),
    field("prefix", FieldType::Prefix, "prefix: 10.200.0.0/22"),
    field("ipv6", FieldType::Prefix, "ipv6: 'fd00:1::/64'"),
    field("routed", PREFIXES, "routed: [10.201.0.0/16]"),
    field("joined", FieldType::List(&FieldType::Text), "joined: [shop, red/tools]"),
    field("vlan", FieldType::Number, "vlan: 20"),
    alias(field("bridge", FieldType::Text, "bridge: br0"), "on"),
];

pub(super) const FIREWALL: &[Field] = &[
    field("to", LABELS, "to: {app: db}"),
    field("from", LABELS, "from: {app: web}"),
    field("fromPrefixes", PREFIXES, "fromPrefixes: [192.0.2.0/24]"),
    alias(field("ports", FieldType::List(&FieldType::Ports), "ports: [5432, icmp]"), "port"),
];

pub(super) const ADDRESS: &[Field] = &[
    field("pool", FieldType::Text, "pool: office"),
    field("ip", FieldType::Ipv4, "ip: 192.0.2.100"),
    field("vm", FieldType::Text, "vm: web"),
];
