//! The kinds that manifests write otherwise than the API, and the translation in both directions.

use std::collections::BTreeSet;

use anyhow::{Context, Result};
use client::v1;
use domain::{remote::Destination, schedule::Schedule};
use provision::{Attribute, Change, Invalid, Kind, Shape, Values, get, text};
use serde::{Serialize, Serializer};
use serde_json::{Value, json};

use super::{
    Described,
    field::{self, Field},
};

/// Returns the fields of a kind's document, and the name of its list in the paths of errors. `None` for a kind that
/// manifests write as the API does.
pub(super) fn document(kind: &Kind) -> Option<(&'static [Field], &'static str)> {
    match kind.name.as_str() {
        "network" => Some((field::NETWORK_DOCUMENT, "networks")),
        "firewall" => Some((field::FIREWALL_DOCUMENT, "firewalls")),
        "address" => Some((field::ADDRESS_DOCUMENT, "addresses")),
        "standby" => Some((field::STANDBY_DOCUMENT, "standbys")),
        _ => None,
    }
}

/// Whether the kind has a dialect.
pub(crate) fn exists(kind: &Kind) -> bool {
    document(kind).is_some()
}

/// Checks a file's spec, and turns it into attributes.
pub(super) fn read(kind: &Kind, mut spec: Values) -> Result<Values, String> {
    match kind.name.as_str() {
        "network" => read_network(&mut spec)?,
        "firewall" => read_firewall(&mut spec)?,
        "standby" => read_standby(&mut spec)?,
        _ => {}
    }
    from_json(&kind.attributes, &spec)
}

/// Renames the fields of the API's JSON to their attributes.
fn from_json(attributes: &[Attribute], json: &Values) -> Result<Values, String> {
    let mut values = Values::new();
    for attribute in attributes {
        let value = match (&attribute.shape, json.get(attribute.json_name())) {
            (_, None) => continue,
            // A field that cannot change cannot be reset either.
            (_, Some(Value::Null)) if attribute.input.change == Change::Never => continue,
            (Shape::Map(_), Some(Value::Object(labels))) if labels.values().any(Value::is_null) => {
                return Err("a label has no value; add one".to_owned());
            }
            (Shape::Object(nested), Some(Value::Object(json))) => from_json(nested, json)?.into(),
            (_, Some(value)) => value.clone(),
        };
        values.insert(attribute.name.clone(), value);
    }
    Ok(values)
}

/// Leaves the names in `joined` as they are, since `apply` joins networks in a step of its own.
fn read_network(spec: &mut Values) -> Result<(), String> {
    let id = spec.remove("vlan").unwrap_or_default();
    let bridge = spec.remove("bridge").unwrap_or_default();
    if id.is_null() != bridge.is_null() {
        return Err("a VLAN needs both fields, as in `{vlan: 20, bridge: br0}`".to_owned());
    }

    if !id.is_null() {
        spec.insert("vlan".to_owned(), json!({"id": id, "bridge": bridge}));
    }
    Ok(())
}

fn read_firewall(spec: &mut Values) -> Result<(), String> {
    let is_blank = |name: &str| spec.get(name).is_some_and(Value::is_null);
    let has_prefixes = get(spec, "fromPrefixes").get(0).is_some();
    let has_sources = has_prefixes || !get(spec, "from").is_null();

    // Taking the last entry out of a field must not let more in.
    let widenings = [
        ("from", !has_sources && spec.contains_key("from"), "accept every source"),
        ("fromPrefixes", !has_sources && spec.contains_key("fromPrefixes"), "accept every source"),
        ("to", is_blank("to"), "select all VMs of the project"),
        ("ports", is_blank("ports"), "open all ports"),
    ];
    if let Some((field, _, effect)) = widenings.iter().find(|(_, is_empty, _)| *is_empty) {
        return Err(format!(
            "`{field}` is empty, which would {effect}; add an entry or, if you mean that, remove the field"
        ));
    }
    if !has_sources && !spec.contains_key("ports") {
        let remedy = "add `from`, `fromPrefixes` or `ports`, or confirm it with `ports: []`";
        return Err(format!("would accept everything; {remedy}"));
    }

    if let Some(from) = spec.get_mut("from").filter(|from| !from.is_null()) {
        *from = json!({"labels": from.take()});
    }
    Ok(())
}

fn read_standby(spec: &mut Values) -> Result<(), String> {
    if text(spec, "to").is_empty() {
        return Err("has no `to`; add the standby site, as in `to: muc`".to_owned());
    }

    // Write the times as the cluster does, so that equal ones compare as equal.
    let zone = spec.remove("timeZone").unwrap_or_default();
    let times = text(spec, "rehearsals");
    if !times.is_empty() {
        let schedule = Schedule::parse(times, zone.as_str().unwrap_or_default(), super::now_ms())?;
        spec.insert("rehearsals".to_owned(), schedule.to_string().into());
        spec.insert("timeZone".to_owned(), schedule.time_zone.into());
    }
    Ok(())
}

/// Checks `ports: []`, which may be a list that has lost its last port. Manifests that 0.1.0 exported have it for all
/// ports, so a new firewall may have it as a loss, whose message this returns.
pub(crate) fn check_empty_ports(
    file: &Described,
    current: Option<&Values>,
) -> Result<Option<String>, Invalid> {
    if *get(&file.fields, "ports") != json!([]) || !has_sources(&file.wanted(None)) {
        return Ok(None);
    }

    let problem = "`ports: []` opens all ports; if you mean that, remove the field";
    let message = format!("firewall {}: {problem}", file.name());
    let Some(current) = current else { return Ok(Some(message)) };
    if get(current, "ports").get(0).is_some() {
        return Err(Invalid(problem.to_owned()));
    }

    eprintln!("warning: {message}");
    Ok(None)
}

/// Whether a firewall with these [complete](Kind::complete) values accepts only some sources.
fn has_sources(firewall: &Values) -> bool {
    !get(firewall, "from").is_null() || !get(firewall, "from_prefixes").is_null()
}

/// Returns the fields that a file has for [complete](Kind::complete) values, in their order. An absent one is null.
fn write(kind: &Kind, values: &Values) -> Vec<(&'static str, Value)> {
    let same = |name: &'static str| (name, get(values, name).clone());
    match kind.name.as_str() {
        "network" => vec![
            same("private"),
            same("prefix"),
            same("ipv6"),
            same("routed"),
            ("joined", joined_names(get(values, "joined"))),
            ("vlan", get(values, "vlan")["id"].clone()),
            ("bridge", get(values, "vlan")["bridge"].clone()),
        ],
        "firewall" => {
            let labels = |labels: &Value| labels.as_object().cloned().unwrap_or_default();
            let from = get(values, "from").as_object().map(|from| labels(get(from, "labels")));
            vec![
                ("to", labels(get(values, "to")).into()),
                ("from", from.into()),
                ("fromPrefixes", get(values, "from_prefixes").clone()),
                same("ports"),
            ]
        }
        _ => vec![same("pool"), same("ip"), same("vm")],
    }
}

fn joined_names(joined: &Value) -> Value {
    let Value::Array(networks) = joined else { return Value::Null };
    let name = |network: &Value| {
        let parts = [&network["project"], &network["name"]].into_iter().filter_map(Value::as_str);
        parts.collect::<Vec<_>>().join("/")
    };
    networks.iter().map(name).collect::<BTreeSet<_>>().into_iter().collect()
}

/// Returns the fields that a plan compares for [complete](Kind::complete) values.
pub(crate) fn show(kind: &Kind, values: &Values) -> Value {
    if !exists(kind) {
        return values.clone().into();
    }
    if kind.name == "standby" {
        let mut fields = values.clone();
        fields.retain(|name, value| name != "project" && !value.is_null());
        let mut spec: v1::StandbySpec = serde_json::from_value(fields.into()).unwrap_or_default();
        spec.remote.get_or_insert_default().keep_seconds.get_or_insert(Destination::DEFAULT_KEEP_S);
        return json!(spec);
    }

    // An empty field opens a firewall, which a plan must not show as a removal.
    let shown = write(kind, values).into_iter().map(|(name, value)| match name {
        "from" if !has_sources(values) => (name, "any".into()),
        "ports" if value.is_null() => (name, "all".into()),
        _ => (name, value),
    });
    shown.collect()
}

/// An object for `-o manifest`.
#[derive(Serialize)]
pub(crate) struct Export<'a, S> {
    pub(crate) kind: &'a str,
    pub(crate) name: &'a str,
    pub(crate) project: &'a str,
    pub(crate) spec: S,
}

/// Serializes as a map that keeps its order.
struct Spec(Vec<(&'static str, Value)>);

impl Serialize for Spec {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().cloned())
    }
}

/// Formats the API's networks, firewalls or addresses as a manifest for `apply`.
pub(crate) fn export(kind: &str, rows: &[impl Serialize]) -> Result<String> {
    let kind = Kind::named(kind).context("the kind is not declared")?;
    let mut objects = Vec::new();
    for mut json in serde_json::from_value::<Vec<Values>>(serde_json::to_value(rows)?)? {
        if let Some(Value::Object(spec)) = json.remove("spec") {
            json.extend(spec);
        }
        let values = from_json(&kind.attributes, &json).map_err(anyhow::Error::msg)?;
        objects.push(kind.complete(&values));
    }

    super::documents(objects.iter().map(|values| {
        let spec = write(kind, values).into_iter().filter_map(|(name, value)| match name {
            // Only a private network takes it.
            "ipv6" if *get(values, "private") != true => None,
            // A firewall that accepts everything needs this confirmation.
            "ports" if value.is_null() && !has_sources(values) => Some((name, json!([]))),
            _ => (!value.is_null()).then_some((name, value)),
        });
        let spec = Spec(spec.collect());
        Export {
            kind: &kind.name,
            name: text(values, "name"),
            project: text(values, "project"),
            spec,
        }
    }))
}
