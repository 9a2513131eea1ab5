//! The machine types in which KVM runs, by the vendors' documentation. The tools that render the built-in price lists
//! know the same types.
//!
//! They all have Intel CPUs, so a running guest can migrate among them. Adding a type needs a new protocol.

/// Whether a type can run guests of its own at a provider of this kind. Where only a trial tells, every type can.
pub(crate) fn can_nest(kind: &str, machine_type: &str) -> bool {
    match kind {
        "aws" => is_nesting_at_aws(machine_type),
        "azure" => is_nesting_at_azure(machine_type),
        "google" => ["n2-", "c2-", "c3-"].iter().any(|series| machine_type.starts_with(series)),
        _ => has_nesting(kind),
    }
}

/// Whether any type can run guests at a provider of this kind.
#[must_use]
pub fn has_nesting(kind: &str) -> bool {
    matches!(kind, "aws" | "azure" | "google" | "openstack" | "simulator")
}

fn is_nesting_at_aws(machine_type: &str) -> bool {
    #[rustfmt::skip]
    const FAMILIES: &[&str] = &[
        "c7i", "c7i-flex", "m7i", "m7i-flex", "r7i", "r7iz",
        "c8i", "c8id", "c8i-flex", "m8i", "m8id", "m8i-flex", "r8i", "r8id", "r8i-flex",
    ];
    let (family, size) = machine_type.split_once('.').unwrap_or_default();
    FAMILIES.contains(&family) && !size.starts_with("metal")
}

fn is_nesting_at_azure(machine_type: &str) -> bool {
    const SERIES: &[(&str, &str)] = &[
        ("D", "s_v4"),
        ("D", "s_v5"),
        ("D", "ls_v5"),
        ("E", "s_v4"),
        ("E", "s_v5"),
        ("F", "s_v2"),
    ];

    let name = machine_type.strip_prefix("Standard_").unwrap_or_default();
    let (family, rest) = name.split_at_checked(1).unwrap_or_default();
    SERIES.contains(&(family, rest.trim_start_matches(|it: char| it.is_ascii_digit())))
}
