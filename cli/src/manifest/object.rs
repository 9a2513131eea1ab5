//! The objects of a manifest with typed specs.

use std::collections::{BTreeMap, BTreeSet};

use client::v1;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Map, Value, json};

use super::{
    field::{self, Field},
    standby,
};
use crate::exit::Exit;

type Labels = BTreeMap<String, String>;

/// A network, firewall, address or standby. It serializes to its document.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Object {
    pub(crate) kind: &'static str,
    pub(crate) name: String,
    pub(crate) project: String,
    pub(crate) spec: Spec,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(untagged)]
pub(crate) enum Spec {
    Network(NetworkSpec),
    Firewall(FirewallSpec),
    Address(AddressSpec),
    Standby(Box<v1::StandbySpec>),
}

/// `None`: the file does not mention the field.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct NetworkSpec {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) private: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) prefix: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) ipv6: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) routed: Option<BTreeSet<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) joined: Option<BTreeSet<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) vlan: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) bridge: Option<String>,
}

/// The whole rule. A merge with the old one could leave a source or a port open that the file does not show.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct FirewallSpec {
    to: Labels,
    #[serde(skip_serializing_if = "Option::is_none")]
    from: Option<Labels>,
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    from_prefixes: BTreeSet<String>,
    /// `None` and an empty set both open all ports.
    #[serde(skip_serializing_if = "Option::is_none")]
    ports: Option<BTreeSet<String>>,
}

impl FirewallSpec {
    fn has_sources(&self) -> bool {
        self.from.is_some() || !self.from_prefixes.is_empty()
    }

    /// Checks `ports: []`, which may be a list that has lost its last port. Older releases export it for all ports, so it
    /// is refused only if it opens a port.
    pub(crate) fn check_empty_ports(
        &self,
        name: &str,
        old: Option<&v1::Firewall>,
    ) -> Result<(), Exit> {
        if !self.has_sources() || !self.ports.as_ref().is_some_and(BTreeSet::is_empty) {
            return Ok(());
        }
        let text = "`ports: []` opens all ports; if you mean that, remove the field";
        if old.and_then(|old| old.spec.as_ref()).is_some_and(|old| !old.ports.is_empty()) {
            return Err(Exit::Usage(text.to_owned()));
        }
        eprintln!("warning: firewall {name}: {text}");
        Ok(())
    }
}

/// `None`: the file does not mention the field. An empty `vm` detaches the address.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct AddressSpec {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) pool: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) ip: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) vm: Option<String>,
}

/// A kind of document other than `vm` and `vm-group`.
pub(super) struct Kind {
    pub(super) name: &'static str,
    /// The name of the list in the paths of errors.
    pub(super) plural: &'static str,
    pub(super) fields: &'static [Field],
    /// Converts the fields of a spec in this project.
    pub(super) read: fn(Map<String, Value>, &str) -> Result<Spec, String>,
}

pub(super) const KINDS: &[Kind] = &[
    Kind { name: "network", plural: "networks", fields: field::NETWORK_DOCUMENT, read: network },
    Kind {
        name: "firewall",
        plural: "firewalls",
        fields: field::FIREWALL_DOCUMENT,
        read: firewall,
    },
    Kind { name: "address", plural: "addresses", fields: field::ADDRESS_DOCUMENT, read: address },
    Kind {
        name: standby::KIND,
        plural: "standbys",
        fields: field::STANDBY_DOCUMENT,
        read: standby::read,
    },
];

/// Deserializes fields that have their types already. `resets` has the values for which `null` stands.
pub(super) fn typed<T: DeserializeOwned>(
    mut fields: Map<String, Value>,
    resets: &Value,
) -> Result<T, String> {
    for (name, value) in fields.iter_mut().filter(|(_, value)| value.is_null()) {
        *value = resets[name].clone();
    }
    fields.retain(|_, value| !value.is_null());
    // A label without a value is the only mistake that is left.
    serde_json::from_value(fields.into()).map_err(|_| "a label has no value; add one".to_owned())
}

fn network(fields: Map<String, Value>, project: &str) -> Result<Spec, String> {
    let mut spec: NetworkSpec = typed(fields, &json!({"routed": [], "joined": []}))?;
    if spec.vlan.is_some() != spec.bridge.is_some() {
        return Err("a VLAN needs both fields, as in `{vlan: 20, bridge: br0}`".to_owned());
    }
    let own = format!("{project}/");
    let shorten = |name: &String| name.strip_prefix(&own).unwrap_or(name).to_owned();
    spec.joined = spec.joined.map(|names| names.iter().map(shorten).collect());
    Ok(Spec::Network(spec))
}

fn firewall(fields: Map<String, Value>, _: &str) -> Result<Spec, String> {
    let is_blank = |name| fields.get(name).is_some_and(Value::is_null);
    let (blank_to, blank_ports) = (is_blank("to"), is_blank("ports"));
    let source = ["from", "fromPrefixes"].into_iter().find(|name| fields.contains_key(*name));
    let spec: FirewallSpec = typed(fields, &json!({}))?;
    // Taking the last entry out of a field must not let more in.
    let widened = [
        source.filter(|_| !spec.has_sources()).map(|field| (field, "accept every source")),
        blank_to.then_some(("to", "select all VMs of the project")),
        blank_ports.then_some(("ports", "open all ports")),
    ];
    if let Some((field, effect)) = widened.into_iter().flatten().next() {
        return Err(format!(
            "`{field}` is empty, which would {effect}; add an entry or, if you mean that, remove the field"
        ));
    }
    if spec.ports.is_none() && !spec.has_sources() {
        return Err(
            "would accept everything; add `from`, `fromPrefixes` or `ports`, or confirm it with `ports: []`"
                .to_owned(),
        );
    }
    Ok(Spec::Firewall(spec))
}

fn address(fields: Map<String, Value>, _: &str) -> Result<Spec, String> {
    typed(fields, &json!({"vm": ""})).map(Spec::Address)
}

impl Spec {
    /// Returns the fields that the spec determines, by their names in a file.
    pub(crate) fn fields(&self) -> serde_json::Result<Map<String, Value>> {
        let mut fields: Map<String, Value> = serde_json::from_value(serde_json::to_value(self)?)?;
        if let Spec::Firewall(spec) = self {
            // An empty field opens the firewall, which a plan must not show as a removal.
            let from = if spec.from_prefixes.is_empty() { "any".into() } else { Value::Null };
            fields.entry("from").or_insert(from);
            fields.entry("fromPrefixes").or_insert(Value::Null);
            if spec.ports.as_ref().is_none_or(BTreeSet::is_empty) {
                fields.insert("ports".to_owned(), "all".into());
            }
        }
        if matches!(self, Spec::Standby(_)) {
            // The API's JSON omits empty fields, but the spec is replaced as a whole.
            for name in ["check", "checks", "rehearsals", "timeZone", "bandwidthMibPerSecond"] {
                fields.entry(name).or_insert(Value::Null);
            }
        }
        Ok(fields)
    }
}

/// Returns the joined networks: by name in the network's own project, else as `PROJECT/NAME`.
pub(crate) fn joined_names(network: &v1::Network) -> BTreeSet<String> {
    let name = |v1::NetworkName { project, name }: &v1::NetworkName| {
        if *project == network.project { name.clone() } else { format!("{project}/{name}") }
    };
    network.joined.iter().map(name).collect()
}

impl From<&v1::Network> for Object {
    fn from(network: &v1::Network) -> Object {
        let unless_empty = |set: BTreeSet<String>| Some(set).filter(|set| !set.is_empty());
        let is_private = network.kind == "private";
        let spec = Spec::Network(NetworkSpec {
            private: is_private.then_some(true),
            prefix: network.prefixes.first().cloned(),
            // The cluster chooses that of any other network.
            ipv6: is_private.then(|| network.ipv6.clone()),
            routed: unless_empty(network.routed.iter().cloned().collect()),
            joined: unless_empty(joined_names(network)),
            vlan: network.vlan.as_ref().map(|vlan| vlan.id),
            bridge: network.vlan.as_ref().map(|vlan| vlan.bridge.clone()),
        });
        Object {
            kind: "network",
            name: network.name.clone(),
            project: network.project.clone(),
            spec,
        }
    }
}

impl From<&v1::Firewall> for Object {
    fn from(firewall: &v1::Firewall) -> Object {
        let v1::Firewall { project, name, spec, .. } = firewall.clone();
        let v1::FirewallSpec { to, from, from_prefixes, ports } = spec.unwrap_or_default();
        // A firewall that accepts everything needs `ports: []` as a confirmation.
        let needs_ports = !ports.is_empty() || (from.is_none() && from_prefixes.is_empty());
        let spec = Spec::Firewall(FirewallSpec {
            to,
            from: from.map(|from| from.labels),
            from_prefixes: from_prefixes.into_iter().collect(),
            ports: needs_ports.then(|| ports.into_iter().collect()),
        });
        Object { kind: "firewall", name, project, spec }
    }
}

impl From<&FirewallSpec> for v1::FirewallSpec {
    fn from(spec: &FirewallSpec) -> v1::FirewallSpec {
        v1::FirewallSpec {
            to: spec.to.clone(),
            from: spec.from.clone().map(|labels| v1::LabelSelector { labels }),
            from_prefixes: spec.from_prefixes.iter().cloned().collect(),
            ports: spec.ports.iter().flatten().cloned().collect(),
        }
    }
}

impl From<&v1::Address> for Object {
    fn from(address: &v1::Address) -> Object {
        let v1::Address { project, name, pool, ip, vm, .. } = address.clone();
        let vm = Some(vm).filter(|vm| !vm.is_empty());
        let spec = Spec::Address(AddressSpec { pool: Some(pool), ip: Some(ip), vm });
        Object { kind: "address", name, project, spec }
    }
}
