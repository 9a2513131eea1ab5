//! The rows and values that audit records show. The head in the state covers the records, so these lists are part of the
//! protocol: a change for a released field needs a `Feature`. Fields have their stored names.

use newtype_uuid::{GenericUuid, TypedUuid};
use uuid::Uuid;

use crate::{State, name::Name, table::Resource};

/// Whether rows of this kind only follow from others, or change too often to describe.
pub(crate) fn is_derived(kind: &str) -> bool {
    #[rustfmt::skip]
    const KINDS: &[&str] = &[
        "instance", "operation", "lock", "session", "charge", "bill", "host link", "vm needs", "cpu use", "saving",
    ];
    KINDS.contains(&kind)
}

/// Whether a field is the cluster's own bookkeeping.
pub(crate) fn is_bookkeeping(field: &str) -> bool {
    #[rustfmt::skip]
    const FIELDS: &[&str] = &[
        "revision", "etag", "generation", "operation", "changes", "fence", "updated", "defined", "scaled", "history",
        "since", "since_ms", "desired_since_ms", "stopping_since_ms", "stop_recalled_until_ms", "changed_wall_ms",
        "desired_wall_ms", "restarts", "placement_failure",
    ];
    FIELDS.contains(&field)
}

/// Whether a field is an IPv4 address, which is stored as four numbers.
pub(crate) fn is_ipv4(field: &str) -> bool {
    ["ip", "first", "last"].contains(&field)
}

/// The fields whose values are shown, with all that they contain. Of any other field a record has only the name, a
/// number or a flag. Free text does not belong here, nor does a URL that may have a login.
#[rustfmt::skip]
pub(crate) fn public_fields(kind: &str) -> &'static [&'static str] {
    match kind {
        "vm" => &[
            "desired", "schedule", "spec.vcpus", "spec.memory_mib", "spec.image", "spec.disks", "spec.pool",
            "spec.encrypt", "spec.nics", "spec.firmware", "spec.disk_bus", "spec.run_policy", "spec.failover",
            "spec.failover_after", "spec.deletion_protection", "spec.host", "spec.labels", "spec.placement",
            "spec.publish", "spec.cdroms", "spec.devices", "spec.disk_limits", "spec.start_delay_s",
        ],
        "credential" => &["role", "scope", "only", "expires_wall_ms"],
        "member" => &["role", "grant"],
        "issuer" => &["client_id", "groups_claim", "scopes"],
        "token" => &["expires_wall_ms"],
        "setting" => &["value"],
        "project" => &[
            "quota", "offers", "isolated", "budget_micros", "cost_label", "advice", "requires_encryption", "device_quota",
            "disk_limits",
        ],
        "node" => &["peer_address", "api_address"],
        "host" => &["status", "schedule", "labels"],
        "volume" => &["size_mib", "pool", "encrypt", "attached", "read_only"],
        "provider" => &["kind", "limit", "budget_micros"],
        "rented host" => &["provider", "far", "step", "until_wall_ms"],
        "recovery" => &["request", "machines", "step"],
        "network" => &["private", "prefixes", "routed", "joined", "vlan"],
        "firewall" => &["spec"],
        "address" => &["pool", "ip", "vm"],
        "address pool" => &["first", "last", "quotas"],
        "store" => &["append_only", "labels", "cluster_backups", "object_lock", "as_of_wall_ms"],
        "backup policy" => &[
            "labels", "rules.store", "rules.copy_to", "rules.every_s", "rules.hours", "rules.keep", "rules.skip_disks",
            "rules.replica", "rules.paused",
        ],
        "migration policy" => &["labels", "options"],
        "vm group" => &[
            "rules.min", "rules.max", "rules.target", "rules.schedule", "rules.publish", "template.spec.image",
            "template.spec.labels",
        ],
        "alert rule" => &["signal", "test", "for_ms", "labels", "severity"],
        "receiver" => &["kind", "server", "from", "to", "user", "min_severity"],
        "pool" => &["location", "only_hosts"],
        "silence" => &["rule", "of", "until_wall_ms"],
        "territory" => &["countries"],
        "advice" | "maintenance" => &["status"],
        "rotation" | "shutdown" => &["step"],
        _ => &[],
    }
}

/// Returns the name and the project of the row that has this id.
pub(crate) fn find_by_id(state: &State, id: Uuid) -> Option<(&str, Option<&Name>)> {
    macro_rules! find_in {
        ($($table:ident),+) => {
            $(if let Some(row) = state.$table.get(&TypedUuid::from_untyped_uuid(id)) {
                return Some((Resource::name(&**row), Resource::project(&**row)));
            })+
        };
    }
    find_in!(vms, deleted_vms, volumes, backups, images, hosts, credentials, tokens);
    find_in!(providers, vm_groups, operations);
    None
}
