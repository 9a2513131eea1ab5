//! Parts of a spec that must be unique to one VM, and that copying the spec would duplicate.

use std::collections::{BTreeMap, BTreeSet, btree_map::Entry};

use anyhow::Result;
use client::v1;
use serde_json::Value;

use crate::{Session, output::plain, spec::nic};

/// The label with the address at which Prometheus scrapes a VM.
const METRICS_ADDRESS: &str = "metrics-address";
/// Keys of a `#cloud-config` that identify the guest.
const USER_DATA_KEYS: [&str; 3] = ["hostname", "fqdn", "ssh_keys"];

/// Returns the spec that a clone starts from: the original VM's, without its addresses and published ports. An empty
/// network configuration means DHCP.
pub(super) fn for_clone(origin: &v1::VmSpec) -> v1::VmSpec {
    let mut spec = origin.clone();
    if !fixed_addresses(&spec.network_config).is_empty() {
        spec.network_config.clear();
    }
    spec.labels.remove(METRICS_ADDRESS);
    spec.labels.retain(|key, value| (key.as_str(), value.as_str()) != domain::label::MANAGED_BY);
    nic::remove_unique(&mut spec);
    spec
}

/// Prints what the clone does not inherit from the original VM, and which identifying settings they still share.
pub(super) fn explain_clone(vm: &str, origin: &v1::VmSpec, clone: &v1::VmSpec) {
    nic::warn_of_removed(vm, origin, clone);
    let addresses = fixed_addresses(&origin.network_config);
    if !addresses.is_empty() && clone.network_config.is_empty() {
        eprintln!(
            "warning: the clone uses DHCP, since the network configuration of VM {vm} has {}; give it addresses of its \
             own with --network-config FILE",
            join_addresses(&addresses)
        );
    }
    if origin.labels.contains_key(METRICS_ADDRESS) && !clone.labels.contains_key(METRICS_ADDRESS) {
        eprintln!(
            "warning: the clone does not get the label {METRICS_ADDRESS} of VM {vm}; set its own with --label \
             {METRICS_ADDRESS}=ADDRESS"
        );
    }
    if clone.user_data == origin.user_data {
        let config = parse_yaml(&origin.user_data);
        for key in USER_DATA_KEYS.into_iter().filter(|key| config.get(key).is_some()) {
            eprintln!(
                "warning: the user data of VM {vm} set `{key}`, so the clone gets the same; replace them with \
                 --user-data FILE"
            );
        }
    }
}

/// Warns of new VMs with a fixed address that another VM of their project has on the same network. `new` has each one's
/// project, name and spec.
pub(crate) async fn warn_of_duplicates(
    session: &Session,
    new: &[(&str, &str, &v1::VmSpec)],
) -> Result<()> {
    let mut owners_by_project = BTreeMap::new();
    for (project, name, spec) in new {
        let claims = claims(spec);
        if claims.is_empty() {
            continue;
        }
        let owners = match owners_by_project.entry(*project) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => new.insert(owners(session, project).await?),
        };
        for claim in claims {
            let (network, address) = (plain(&claim.0), plain(&claim.1));
            let owner = owners.entry(claim).or_insert_with(|| (*name).to_owned());
            if owner != name {
                eprintln!(
                    "warning: the network configuration of VM {name} has {address}, which VM {owner} has on {network} \
                     too; do not run both at once"
                );
            }
        }
    }
    Ok(())
}

/// A network, and a fixed address on it.
type AddressClaim = (String, String);

/// Returns the VM that has each fixed address in a project.
async fn owners(session: &Session, project: &str) -> Result<BTreeMap<AddressClaim, String>> {
    let page = v1::Page { page_size: 1000, ..Default::default() };
    let mut owners = BTreeMap::new();
    // The addresses are in the network configurations, which count as secrets.
    for vm in super::list(session, project, page, false).await? {
        let claims = vm.spec.iter().flat_map(claims);
        owners.extend(claims.map(|claim| (claim, vm.name.clone())));
    }
    Ok(owners)
}

/// Pairs each address with each of the VM's networks: only the guest knows which NIC gets it.
fn claims(spec: &v1::VmSpec) -> BTreeSet<AddressClaim> {
    let mut claims = BTreeSet::new();
    for address in fixed_addresses(&spec.network_config) {
        claims.extend(spec.nics.iter().map(|nic| (nic.network.clone(), address.clone())));
    }
    claims
}

fn join_addresses(addresses: &BTreeSet<String>) -> String {
    addresses.iter().map(|address| plain(address)).collect::<Vec<_>>().join(", ")
}

/// Parses YAML. Invalid text gives null: cloud-init takes no address from it either.
fn parse_yaml(text: &str) -> Value {
    if text.is_empty() { Value::Null } else { serde_saphyr::from_str(text).unwrap_or_default() }
}

/// Returns the guest's own IP and MAC addresses in a cloud-init network configuration of version 1 or 2.
fn fixed_addresses(network_config: &str) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    collect_addresses(&parse_yaml(network_config), &mut found);
    found
}

fn collect_addresses(value: &Value, found: &mut BTreeSet<String>) {
    if let Some(items) = value.as_array() {
        items.iter().for_each(|item| collect_addresses(item, found));
    }
    if value["type"] == "nameserver" {
        return;
    }
    for (key, value) in value.as_object().into_iter().flatten() {
        match key.as_str() {
            "nameservers" => {}
            "addresses" | "address" | "macaddress" | "mac_address" => add_addresses(value, found),
            _ => collect_addresses(value, found),
        }
    }
}

/// Adds an address without its prefix length. In a list, netplan also takes an address as the key of its options.
fn add_addresses(value: &Value, found: &mut BTreeSet<String>) {
    value.as_array().into_iter().flatten().for_each(|item| add_addresses(item, found));
    let keys = value.as_object().into_iter().flat_map(|options| options.keys());
    for text in keys.map(String::as_str).chain(value.as_str()) {
        found.insert(text.split_once('/').map_or(text, |(address, _)| address).to_lowercase());
    }
}
