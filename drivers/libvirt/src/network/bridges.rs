//! Lists the host's bridges.

use std::collections::BTreeSet;

use domain::vm::BridgeName;
use serde::Deserialize;

/// `ip` prints an empty object for each link of another kind.
#[derive(Deserialize)]
struct Link {
    ifname: Option<String>,
}

/// Lists Linux and Open vSwitch bridges; `None` without a working `ip`. The kernel does not tell the latter from their
/// internal ports, so those are listed too.
///
/// sysfs would show the network namespace in which it was mounted, which need not be the driver's.
pub(crate) fn list() -> Option<BTreeSet<BridgeName>> {
    let mut bridges = BTreeSet::new();
    for kind in ["bridge", "openvswitch"] {
        let output = super::vlan::run("ip", &["-json", "link", "show", "type", kind]).ok()?;
        bridges.extend(parse(&output)?);
    }
    Some(bridges)
}

fn parse(json: &[u8]) -> Option<Vec<BridgeName>> {
    let links: Vec<Link> = serde_json::from_slice(json).ok()?;
    Some(links.into_iter().filter_map(|link| BridgeName::new(&link.ifname?).ok()).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_read_and_unreadable_output_means_unknown() {
        let check = |json: &str, expected: Option<&[&str]>| {
            let names = |names: &[&str]| names.iter().map(|it| it.parse().unwrap()).collect();
            assert_eq!(parse(json.as_bytes()), expected.map(names), "{json}");
        };
        check(r#"[{},{"ifname":"br_lan"},{"ifname":"b<r&\"x"}]"#, Some(&["br_lan", "b<r&\"x"]));
        check("[{},{}]", Some(&[]));
        check("", None);
    }
}
