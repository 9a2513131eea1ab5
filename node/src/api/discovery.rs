//! Prometheus HTTP service discovery.

use std::net::{IpAddr, SocketAddr};

use axum::{
    Json,
    extract::Query,
    response::{IntoResponse, Response},
};
use domain::State;
use serde::Deserialize;
use serde_json::{Map, Value, json};
use tonic::Status;

use super::{caller_store::CallerStore, errors, rest};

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
    let state = view.full_state()?;
    match of {
        "" | "nodes" => Ok(node_targets(state)),
        "vms" => Ok(vm_targets(state)),
        other => Err(unknown_kind(other)),
    }
}

fn unknown_kind(of: &str) -> Status {
    let message = format!("of={of:?} is not known; ask for of=nodes or of=vms");
    errors::status(tonic::Code::InvalidArgument, &message, "INVALID")
}

/// The cluster's name, as a label: one Prometheus may scrape several clusters.
fn cluster_label(state: &State) -> &str {
    state.cluster.as_ref().map_or("", |cluster| cluster.name.as_str())
}

fn node_targets(state: &State) -> Vec<Value> {
    let name = cluster_label(state);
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

/// Returns the VMs that have the [`ADDRESS_LABEL`] label.
fn vm_targets(state: &State) -> Vec<Value> {
    let target_group = |vm: &domain::vm::Vm| {
        let address = vm.spec.labels.iter().find(|(name, _)| name.as_str() == ADDRESS_LABEL)?.1;
        let address = own_address(address, &state.addresses_of(vm))?.to_string();
        let mut labels: Map<String, Value> = Map::new();
        labels.insert("cluster".to_owned(), cluster_label(state).into());
        labels.insert("vm".to_owned(), vm.name.as_str().into());
        labels.insert("project".to_owned(), vm.project.as_str().into());
        labels.insert("__meta_novacron_vm_id".to_owned(), vm.id.to_string().into());
        labels.insert("__meta_novacron_phase".to_owned(), state.phase(vm).as_str().into());
        let host = state.instance_of(vm.id).and_then(|instance| state.hosts.get(&instance.host));
        if let Some(host) = host {
            labels.insert("__meta_novacron_host".to_owned(), host.name.as_str().into());
        }
        for (name, value) in &vm.spec.labels {
            // Prometheus label names cannot contain dashes, dots or slashes.
            let name = name.as_str().replace(['-', '.', '/'], "_");
            labels.insert(format!("__meta_novacron_label_{name}"), value.as_str().into());
        }
        Some(json!({ "targets": [address], "labels": labels }))
    };
    state.vms.values().filter_map(|vm| target_group(vm)).collect()
}

/// Parses a label's value. Members of a project set it, and must not direct an admin's Prometheus to other machines.
fn own_address(text: &str, addresses: &[IpAddr]) -> Option<SocketAddr> {
    // A guest's agent can report any address.
    let is_local = |ip: IpAddr| match ip.to_canonical() {
        IpAddr::V4(ip) => ip.is_loopback() || ip.is_link_local() || ip.is_unspecified(),
        IpAddr::V6(ip) => ip.is_loopback() || ip.is_unicast_link_local() || ip.is_unspecified(),
    };
    text.parse::<SocketAddr>().ok().filter(|it| addresses.contains(&it.ip()) && !is_local(it.ip()))
}

#[cfg(test)]
mod tests {
    #[test]
    fn target_is_an_address_of_the_vm_with_a_port() {
        let addresses = ["10.0.0.5", "fd00::5", "127.0.0.1"].map(|it| it.parse().unwrap());
        for (text, is_target) in [
            ("10.0.0.5:9100", true),
            ("[fd00::5]:9100", true),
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
