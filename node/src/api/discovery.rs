//! Prometheus HTTP service discovery.

use std::net::{IpAddr, SocketAddr};

use axum::{
    Json,
    extract::Query,
    response::{IntoResponse, Response},
};
use domain::{State, vm::Vm};
use serde::Deserialize;
use serde_json::{Map, Value, json};
use tonic::Status;

use super::{caller_store::CallerStore, errors, rest, visible::CallerView};

pub(super) const PATH: &str = "/v1/prometheus/sd";
/// The VM label with the address of the VM's own exporter.
const ADDRESS_LABEL: &str = "metrics-address";

/// The query string.
#[derive(Deserialize)]
pub(super) struct Params {
    #[serde(default)]
    of: String,
}

/// Lists scrape targets: nodes for `?of=nodes`, the default, and VMs for `?of=vms`.
pub(super) async fn targets(store: CallerStore, Query(params): Query<Params>) -> Response {
    match list_targets(&store, &params.of) {
        Ok(targets) => Json(targets).into_response(),
        Err(status) => rest::response(&status),
    }
}

fn list_targets(store: &CallerStore, of: &str) -> Result<Vec<Value>, Status> {
    let view = store.latest()?;
    match of {
        "" | "nodes" => Ok(node_targets(view.full_state()?, view.cluster_name())),
        "vms" => {
            let vms = view.projects_of("-")?.into_iter().flat_map(|it| view.vms_from(it, None));
            Ok(vms.filter_map(|vm| vm_target(&view, vm)).collect())
        }
        other => Err(unknown_kind(other)),
    }
}

fn unknown_kind(of: &str) -> Status {
    let message = format!("of={of:?} is not known; ask for of=nodes or of=vms");
    errors::status(tonic::Code::InvalidArgument, &message, "INVALID")
}

/// The targets have the cluster's name as a label, since one Prometheus may scrape several clusters.
fn node_targets(state: &State, name: &str) -> Vec<Value> {
    let target_group = |node: &domain::node::Node| {
        json!({
            "targets": [node.api_address],
            "labels": {
                "__scheme__": "https",
                "__metrics_path__": "/metrics",
                "cluster": name,
                "node": node.name.as_str(),
            },
        })
    };
    state
        .nodes
        .values()
        .filter(|node| !state.is_node_asleep(node.id))
        .map(|node| target_group(node))
        .collect()
}

/// Returns the target of a VM that has the [`ADDRESS_LABEL`] label.
fn vm_target(view: &CallerView, vm: &Vm) -> Option<Value> {
    let address = vm.spec.labels.iter().find(|(name, _)| name.as_str() == ADDRESS_LABEL)?.1;
    let shown = view.show_vm_without_secrets(vm);
    let addresses: Vec<_> = shown.addresses.iter().filter_map(|it| it.parse().ok()).collect();
    let address = own_address(address, &addresses)?.to_string();
    let mut labels: Map<String, Value> = Map::new();
    labels.insert("cluster".to_owned(), view.cluster_name().into());
    labels.insert("vm".to_owned(), shown.name.into());
    labels.insert("project".to_owned(), shown.project.into());
    labels.insert("__meta_novacron_vm_id".to_owned(), shown.id.into());
    labels.insert("__meta_novacron_phase".to_owned(), shown.phase.into());
    if !shown.host.is_empty() {
        labels.insert("__meta_novacron_host".to_owned(), shown.host.into());
    }
    for (name, value) in &vm.spec.labels {
        // Prometheus label names cannot contain dashes, dots or slashes.
        let name = name.as_str().replace(['-', '.', '/'], "_");
        labels.insert(format!("__meta_novacron_label_{name}"), value.as_str().into());
    }
    Some(json!({ "targets": [address], "labels": labels }))
}

/// Parses a label's value; `:PORT` is at the VM's first address. Members of a project set it, and must not direct an
/// admin's Prometheus to other machines.
fn own_address(text: &str, addresses: &[IpAddr]) -> Option<SocketAddr> {
    // A guest's agent can report any address.
    let is_local = |ip: IpAddr| match ip.to_canonical() {
        IpAddr::V4(ip) => ip.is_loopback() || ip.is_link_local() || ip.is_unspecified(),
        IpAddr::V6(ip) => ip.is_loopback() || ip.is_unicast_link_local() || ip.is_unspecified(),
    };
    let at_first =
        || Some(SocketAddr::new(*addresses.first()?, text.strip_prefix(':')?.parse().ok()?));
    text.parse()
        .ok()
        .or_else(at_first)
        .filter(|it| addresses.contains(&it.ip()) && !is_local(it.ip()))
}

#[cfg(test)]
mod tests {
    #[test]
    fn target_is_an_address_of_the_vm_with_a_port() {
        let addresses = ["10.0.0.5", "fd00::5", "127.0.0.1"].map(|it| it.parse().unwrap());
        for (text, is_target) in [
            ("10.0.0.5:9100", true),
            ("[fd00::5]:9100", true),
            (":9100", true),
            (":http", false),
            ("10.0.0.6:9100", false),
            ("127.0.0.1:9100", false),
            ("10.0.0.5", false),
            ("10.0.0.5:9100/path", false),
            ("http://a b/\"ü\"", false),
        ] {
            assert_eq!(super::own_address(text, &addresses).is_some(), is_target, "{text}");
        }
    }
}
