//! The cluster-wide resource list, which all nodes share.

use drivers::{DriverError, ErrorKind};

use super::guest::Resource;

/// Nodes, VMs and containers. Power states lag by a few seconds; existence, location and tags are current.
pub(super) struct ResourceList(pub(super) Vec<Resource>);

impl ResourceList {
    pub(super) fn nodes(&self) -> impl Iterator<Item = &Resource> {
        self.0.iter().filter(|it| it.kind == "node")
    }

    pub(super) fn guests(&self) -> impl Iterator<Item = &Resource> {
        self.0.iter().filter(|it| matches!(it.kind.as_str(), "qemu" | "lxc") && !it.is_template())
    }

    /// The VM or container with this number.
    pub(super) fn find(&self, vmid: u64) -> Option<&Resource> {
        self.guests().find(|guest| guest.vmid == vmid)
    }

    /// The VM with this number, be it a template or not.
    pub(super) fn vm(&self, vmid: u64) -> Option<&Resource> {
        self.0.iter().find(|it| it.kind == "qemu" && it.vmid == vmid)
    }

    /// Finds a template by name or number. Without shared storage each node has its own template of the same name, so
    /// the one on `node` is preferred.
    pub(super) fn template(&self, wanted: &str, node: &str) -> Result<&Resource, DriverError> {
        let vms = || self.0.iter().filter(|it| it.kind == "qemu");
        let is_match = |it: &&Resource| it.name == wanted || it.vmid.to_string() == wanted;
        let found = vms().filter(|it| it.is_template()).filter(is_match);
        found.min_by_key(|it| it.node != node).ok_or_else(|| {
            // If a node has not reported for five minutes, the list has only the numbers of its VMs.
            if let Some(Resource { vmid, node, .. }) = vms().find(|it| it.name.is_empty()) {
                let message = format!(
                    "Proxmox VE does not report whether VM {vmid} on node {node} is template {wanted}: check that \
                     the node is up, and that pvestatd runs on it"
                );
                return DriverError::new(ErrorKind::Transient, message);
            }
            let message = format!(
                "Proxmox VE has no template {wanted}: map the image to the name or number of one, and let the API token see it"
            );
            DriverError::new(ErrorKind::Permanent, message)
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn template_on_the_target_node_is_preferred() {
        let template = |vmid: u64, name: &str, node: &str, template: u64| json!({ "type": "qemu", "vmid": vmid, "name": name, "node": node, "template": template });
        let all = json!([
            template(9001, "debian-12", "pve1", 1),
            template(9002, "debian-12", "pve2", 1),
            template(9003, "debian-13", "pve1", 1),
            template(100, "web", "pve1", 0),
        ]);
        let mut index = ResourceList(serde_json::from_value(all).unwrap());
        for (wanted, node, expected) in [
            ("debian-12", "pve1", Some(9001)),
            ("debian-12", "pve2", Some(9002)),
            ("debian-12", "pve3", Some(9001)),
            ("debian-13", "pve2", Some(9003)),
            ("9001", "pve2", Some(9001)),
            ("web", "pve1", None),
            ("100", "pve1", None),
        ] {
            let found = index.template(wanted, node).map(|it| it.vmid).map_err(|error| error.kind);
            assert_eq!(found, expected.ok_or(ErrorKind::Permanent), "{wanted} {node}");
        }
        // A node has not reported for five minutes.
        let stale = json!({ "type": "qemu", "vmid": 9004, "node": "pve3", "status": "unknown" });
        index.0.push(serde_json::from_value(stale).unwrap());
        for (wanted, expected) in [
            ("debian-12", Ok(9001)),
            ("9004", Err(ErrorKind::Transient)),
            ("debian-14", Err(ErrorKind::Transient)),
        ] {
            let found =
                index.template(wanted, "pve1").map(|it| it.vmid).map_err(|error| error.kind);
            assert_eq!(found, expected, "{wanted}");
        }
    }
}
