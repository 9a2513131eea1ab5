//! The layout that fingerprints of protocol 5 depend on. It is that of release a5b2af1b and must never change: a
//! renamed type keeps its old name for serde, and fields and variants keep their order.

use crate::{
    Feature, State, codec,
    event::Event,
    fingerprint::{self, Format},
};

/// The variants of `Change` and `RowKey`, in the order of a5b2af1b.
const RESOURCES: &[&str] = &[
    "Project",
    "Node",
    "Token",
    "Credential",
    "Session",
    "Issuer",
    "Member",
    "Setting",
    "MigrationPolicy",
    "AlertRule",
    "Alert",
    "Silence",
    "Image",
    "DataKey",
    "Provider",
    "Region",
    "Currency",
    "Host",
    "Vm",
    "Instance",
    "Volume",
    "Snapshot",
    "Operation",
    "Lock",
];

/// The fields that a5b2af1b may leave out, by type. Each one that is left out adds a byte.
const OPTIONAL_FIELDS: &[(&str, &[&str])] = &[
    ("Alert", &["project", "acknowledged", "notice"]),
    ("Attachment", &["leaves"]),
    ("Copies", &["counts", "moving", "left"]),
    ("Credential", &["scope", "login", "emergency"]),
    ("Encoded", &["labels", "pools", "space", "cpus", "drain", "ended", "lacks", "zone"]),
    ("Event", &["projects"]),
    ("Failure", &["refused"]),
    ("Image", &["project", "disk_mib"]),
    (
        "Instance",
        &["changes", "frozen", "guarded", "inherited", "keeps", "landing", "addresses", "rental"],
    ),
    ("Issuer", &["client_secret", "scopes"]),
    ("Migration", &["policy", "agent", "home", "way_back"]),
    ("Moving", &["pivots"]),
    ("Node", &["hosts_not_taken_up"]),
    ("Offer", &["shared", "arm", "spot_price_micros_per_hour"]),
    ("Offers", &["host_labels", "providers"]),
    ("Operation", &["trace", "parent", "changes", "rented", "migration", "progress"]),
    ("Origin", &["copy"]),
    ("Prices", &["set"]),
    ("Project", &["quota", "offers", "isolated", "made"]),
    ("Provider", &["endpoint", "images", "prices", "refusal"]),
    ("Quota", &["vms", "vcpus", "memory_mib", "disk_mib", "operations"]),
    ("Rent", &["spot"]),
    ("Rental", &["spot", "until_start"]),
    ("Rule", &["project", "labels"]),
    ("Silence", &["rule", "project", "of"]),
    ("Snapshot", &["must_freeze", "until_ms"]),
    ("Space", &["disk", "pools"]),
    (
        "Vm",
        &[
            "image_disk_mib",
            "reset",
            "home",
            "pool",
            "disks_made",
            "copies",
            "macs",
            "seeded",
            "changes",
            "rollback",
            "origin",
            "cloned",
            "adopted",
        ],
    ),
    (
        "VmSpec",
        &["pool", "cpu", "firmware", "tpm", "disk_bus", "network_config", "placement", "rent"],
    ),
    ("Volume", &["pool", "place", "copies", "made", "attached", "goes_with_vm", "deleting"]),
    ("Zone", &["closed"]),
];

/// The position of a variant, if it does not follow from the type's declaration.
pub(crate) fn position(of: &str, variant: &str) -> Option<u32> {
    if !matches!(of, "Change" | "RowKey") {
        return None;
    }
    let position = RESOURCES.iter().position(|name| *name == variant)?;
    u32::try_from(position).ok()
}

/// Whether a5b2af1b has this field in this type, and may leave it out.
pub(crate) fn has_optional_field(of: &str, field: &str) -> bool {
    OPTIONAL_FIELDS.iter().any(|(name, fields)| *name == of && fields.contains(&field))
}

/// Appends the bytes of an event that the history's hash covers. Protocol 4 has no fingerprints, and takes the stored
/// form.
pub(crate) fn append_event(state: &State, bytes: &mut Vec<u8>, event: &Event) {
    if state.has(Feature::Fingerprints) {
        fingerprint::append(bytes, event, Format::Protocol5);
    } else {
        codec::append(bytes, event);
    }
}
