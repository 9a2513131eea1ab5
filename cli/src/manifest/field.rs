//! The fields of a manifest, with their aliases and units, and their parsers. A test compares them with docs/vms/manifests.md.

pub(super) mod derived;
mod network;
mod standby;
mod vm_group;

pub(super) use network::{ADDRESS_DOCUMENT, FIREWALL_DOCUMENT, NETWORK_DOCUMENT};
pub(super) use standby::STANDBY_DOCUMENT;

use std::{net::Ipv4Addr, str::FromStr};

use domain::network::{Ports, Prefix, Publish};
use drivers::cloud_init::LineError;
use provision::Input;
use serde_json::{Map, Value as Json, json};

use super::tree::{Node, Value};
use crate::{
    price,
    spec::place::parse_ms,
    unit::{parse_mbit, parse_mib, whole},
    when,
};

/// A field of a manifest.
#[derive(Clone, Copy)]
pub(super) struct Field {
    /// Its name in the API's JSON.
    name: &'static str,
    /// Its alias, the name of its option in `vm create`; empty if that is the same as `name`.
    alias: &'static str,
    kind: FieldType,
    example: &'static str,
    /// Its options in the .proto files, if it has been matched with them.
    input: Option<&'static Input>,
}

/// The type of a field.
#[derive(Clone, Copy)]
enum FieldType {
    Text,
    /// A whole number, 0 or more.
    Number,
    /// Any whole number. Its field has the limits.
    Integer,
    /// MiB, or with a unit.
    Size,
    /// An amount per hour or month.
    Price,
    /// A price as in the API: millionths per hour.
    Micros,
    /// RFC 3339. A duration is refused, because it would give another time with each `apply`.
    Time,
    Milliseconds,
    /// Seconds, or with a unit.
    Seconds,
    Bool,
    OneOf(&'static [&'static str]),
    Base64,
    Ipv4,
    /// A prefix, or one address.
    Prefix,
    /// Ports that a firewall opens.
    Ports,
    Publish,
    /// Mbit/s, or with a unit.
    Bandwidth,
    /// Names that the user chooses, with values of this type.
    Map(&'static FieldType),
    List(&'static FieldType),
    Fields(&'static [Field]),
}

const LABELS: FieldType = FieldType::Map(&FieldType::Text);
const PREFIXES: FieldType = FieldType::List(&FieldType::Prefix);

const fn field(name: &'static str, kind: FieldType, example: &'static str) -> Field {
    Field { name, alias: "", kind, example, input: None }
}

const fn alias(field: Field, alias: &'static str) -> Field {
    Field { alias, ..field }
}

/// Returns the top-level fields of a document.
const fn document(spec: &'static [Field], example: &'static str) -> [Field; 4] {
    [
        field(
            "kind",
            FieldType::OneOf(&["vm", "vm-group", "network", "firewall", "address", "standby"]),
            "kind: vm",
        ),
        field("name", FieldType::Text, "name: web"),
        field("project", FieldType::Text, "project: default"),
        field("spec", FieldType::Fields(spec), example),
    ]
}

const MANIFEST: &[Field] = &{
    let [kind, name, project, spec] = document(SPEC, "spec: {image: debian-12}");
    let example = "schedule: {times: mon-fri 7-20}";
    [kind, name, project, spec, field("schedule", FieldType::Fields(SCHEDULE), example)]
};

const SPEC: &[Field] = &[
    field("image", FieldType::Text, "image: debian-12"),
    field("vcpus", FieldType::Number, "vcpus: 2"),
    alias(field("memoryMib", FieldType::Size, "memory: 2G"), "memory"),
    alias(field("rootDiskMib", FieldType::Size, "rootDisk: 20G"), "rootDisk"),
    alias(field("disks", FieldType::List(&FieldType::Fields(DISK)), "disks: [20G, 100G]"), "disk"),
    field("encrypt", FieldType::Bool, "encrypt: true"),
    field("pool", FieldType::Text, "pool: shared"),
    alias(
        field("nics", FieldType::List(&FieldType::Fields(NIC)), "nics: [nat, 'bridge:br0']"),
        "nic",
    ),
    field("publish", FieldType::List(&FieldType::Publish), "publish: [443, 53/udp, '2222:22']"),
    field("cpu", FieldType::Text, "cpu: x86-64-v3"),
    field("firmware", FieldType::OneOf(&["bios", "uefi", "uefi-secure"]), "firmware: uefi"),
    field("tpm", FieldType::Bool, "tpm: true"),
    field("diskBus", FieldType::OneOf(&["virtio", "sata"]), "diskBus: sata"),
    field("diskLimits", FieldType::Fields(DISK_LIMITS), "diskLimits: {iops: 2000}"),
    alias(field("cdroms", FieldType::List(&FieldType::Text), "cdroms: [debian-cd]"), "cdrom"),
    alias(field("devices", FieldType::Map(&FieldType::Number), "devices: {l40s: 2}"), "device"),
    field("os", FieldType::OneOf(&["linux", "windows"]), "os: windows"),
    field("hardwareVersion", FieldType::Number, "hardwareVersion: 2"),
    alias(field("machineType", FieldType::Text, "qemuMachine: pc-q35-7.2"), "qemuMachine"),
    field("timeZone", FieldType::Text, "timeZone: Asia/Tokyo"),
    field("unattend", FieldType::Text, "unattend: <unattend/>"),
    field("cmdline", FieldType::Text, "cmdline: quiet"),
    field("userData", FieldType::Text, "userData: \"#cloud-config\""),
    field("userDataBytes", FieldType::Base64, "userDataBytes: H4sIAAAAAAAA"),
    field("networkConfig", FieldType::Text, "networkConfig: 'version: 2'"),
    field("labels", LABELS, "labels: {tier: gold}"),
    field("description", FieldType::Text, "description: The shop"),
    field("runPolicy", FieldType::OneOf(&["always", "on_failure", "manual"]), "runPolicy: always"),
    field("failover", FieldType::OneOf(&["stay", "rebuild", "restart"]), "failover: rebuild"),
    field("failoverPriority", FieldType::Number, "failoverPriority: 80"),
    field("failoverAfter", FieldType::List(&FieldType::Text), "failoverAfter: [db]"),
    alias(field("startDelaySeconds", FieldType::Seconds, "startDelay: 30s"), "startDelay"),
    field("deletionProtection", FieldType::Bool, "deletionProtection: true"),
    field("until", FieldType::Time, "until: 2026-12-31T18:00:00Z"),
    field("host", FieldType::Text, "host: h1"),
    field("placement", FieldType::Fields(PLACEMENT), "placement: {scoring: pack}"),
    field("rent", FieldType::Fields(RENT), "rent: {priceMax: 0.10/h}"),
];

const TIME_ZONE: Field = field("timeZone", FieldType::Text, "timeZone: Europe/Berlin");
const SCHEDULE: &[Field] = &[field("times", FieldType::Text, "times: mon-fri 7-20"), TIME_ZONE];

const DISK: &[Field] = &[alias(field("sizeMib", FieldType::Size, "size: 20G"), "size")];

const DISK_LIMITS: &[Field] = &[
    field("iops", FieldType::Number, "iops: 2000"),
    alias(field("bandwidthMibPerSecond", FieldType::Size, "bandwidth: 200M"), "bandwidth"),
];

const NIC: &[Field] = &[
    field("network", FieldType::Text, "network: nat"),
    field("address", FieldType::Ipv4, "address: 10.200.0.5"),
    field("mac", FieldType::Text, "mac: '52:54:00:12:34:56'"),
    alias(field("allowed", PREFIXES, "allow: [10.200.0.100]"), "allow"),
    alias(field("bandwidthMbit", FieldType::Bandwidth, "bandwidth: 100mbit"), "bandwidth"),
];

const PLACEMENT: &[Field] = &[
    field("hostLabels", LABELS, "hostLabels: {disk: ssd}"),
    field("near", LABELS, "near: {app: db}"),
    field("apartFrom", LABELS, "apartFrom: {app: web}"),
    field("preferApartFrom", LABELS, "preferApartFrom: {app: web}"),
    field("domain", FieldType::Text, "domain: rack"),
    field("scoring", FieldType::OneOf(&["spread", "pack"]), "scoring: pack"),
    alias(field("countries", FieldType::List(&FieldType::Text), "where: [eu, CH]"), "where"),
    field("attested", FieldType::List(&FieldType::Text), "attested: [hipaa]"),
    alias(
        field("latencyMs", FieldType::Map(&FieldType::Milliseconds), "latency: {frankfurt: 30}"),
        "latency",
    ),
];

const RENT: &[Field] = &[
    alias(field("priceMaxMicrosPerHour", FieldType::Price, "priceMax: 0.10/h"), "priceMax"),
    field("provider", FieldType::Text, "provider: aws"),
    field("region", FieldType::Text, "region: eu-central-1"),
    field("zone", FieldType::Text, "zone: eu-central-1a"),
    field("machine", FieldType::Text, "machine: m6a.large"),
    field("sharedCpus", FieldType::Bool, "sharedCpus: true"),
    field("spot", FieldType::Bool, "spot: true"),
    field("nested", FieldType::Bool, "nested: true"),
];

/// The errors found in a file.
#[derive(Default)]
pub(super) struct Problems {
    /// The number of the current document, if the file has several.
    pub(super) document: Option<usize>,
    pub(super) found: Vec<LineError>,
}

impl Problems {
    pub(super) fn add(&mut self, line: usize, field: &str, problem: impl std::fmt::Display) {
        let document = self.document.map(|number| format!("document {number}, "));
        let text = format!("{}{field}: {problem}", document.unwrap_or_default());
        self.found.push(LineError { line, text });
    }
}

/// Drops case and separators, so that `memoryMib`, `memory_mib` and `Memory-MiB` are equal.
pub(super) fn normalize(name: &str) -> String {
    name.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

impl Field {
    fn names(&self) -> impl Iterator<Item = &'static str> {
        [self.name, self.alias].into_iter().filter(|name| !name.is_empty())
    }

    fn has_name(&self, name: &str) -> bool {
        let name = normalize(name);
        self.names().any(|own| normalize(own) == name)
    }

    /// Converts a value to the API's JSON; null if it is empty or invalid.
    fn read(&self, kind: &FieldType, node: &Node, path: &str, problems: &mut Problems) -> Json {
        match (kind, &node.value) {
            (_, Value::Null) => Json::Null,
            // In a list, `nat` is short for `{network: nat}`.
            (FieldType::Fields([first, ..]), Value::Text(_))
                if matches!(self.kind, FieldType::List(_)) =>
            {
                json!({ (first.name): first.read(&first.kind, node, path, problems) })
            }
            (FieldType::Fields(fields), Value::Fields(_)) => {
                read(fields, node, path, problems).into()
            }
            (FieldType::Map(kind), Value::Fields(labels)) => {
                let mut read = Map::new();
                for label in labels {
                    let path = format!("{path}.{}", label.name);
                    let value = self.read(kind, &label.value, &path, problems);
                    read.insert(label.name.clone(), value);
                }
                read.into()
            }
            (FieldType::List(kind), Value::List(items)) => {
                let mut read = Vec::new();
                for (index, item) in items.iter().enumerate() {
                    let path = format!("{path}[{index}]");
                    if self.input.is_some_and(|input| input.restricts)
                        && matches!(item.value, Value::Null)
                    {
                        let problem =
                            "has no value, which would lift a limit; add one or remove it";
                        problems.add(item.line, &path, problem);
                    }

                    let mut value = self.read(kind, item, &path, problems);
                    if let Some(fields) = value.as_object_mut() {
                        fields.retain(|_, value| !value.is_null());
                    }
                    // A range of ports is read as a list.
                    read.extend(value.as_array().cloned().unwrap_or_else(|| vec![value]));
                }
                read.retain(|value| !value.is_null());

                // `[null]`, as an unset variable gives, must not pass for a deliberate `[]`.
                if read.is_empty() && !items.is_empty() { Json::Null } else { read.into() }
            }
            // One item needs no brackets.
            (FieldType::List(_), Value::Text(_) | Value::Fields(_)) => {
                let list = Value::List(vec![node.clone()]);
                self.read(kind, &Node { line: node.line, value: list }, path, problems)
            }
            (kind, Value::Text(text)) => kind.parse_scalar(text).unwrap_or_else(|| {
                let (remedy, example) = (kind.remedy(), self.example);

                let is_secret = self.input.is_some_and(|input| input.secret);
                let value = if is_secret { "its value".to_owned() } else { format!("{text:?}") };
                problems.add(
                    node.line,
                    path,
                    format!("{value} is not valid; {remedy}, as in `{example}`"),
                );
                Json::Null
            }),
            (kind, Value::List(_) | Value::Fields(_)) => {
                let (remedy, example) = (kind.remedy(), self.example);
                problems.add(
                    node.line,
                    path,
                    format!("has several values; {remedy}, as in `{example}`"),
                );
                Json::Null
            }
        }
    }
}

/// Returns a value as the cluster writes it, so that equal values have equal texts.
fn canonical<T: FromStr + ToString>(text: &str) -> Option<Json> {
    text.parse::<T>().ok().map(|value| value.to_string().into())
}

impl FieldType {
    fn parse_scalar(&self, text: &str) -> Option<Json> {
        match self {
            FieldType::Text => Some(text.into()),
            FieldType::Number => u32::try_from(whole(text.trim(), 1)?).ok().map(Json::from),
            FieldType::Integer => text.trim().parse::<i64>().ok().map(Json::from),
            FieldType::Size => parse_mib(text).ok().map(Json::from),
            FieldType::Price => price::parse(text).ok().map(Json::from),
            FieldType::Micros => text.parse::<u64>().ok().map(Json::from),
            FieldType::Time => canonical::<jiff::Timestamp>(text),
            FieldType::Ipv4 => canonical::<Ipv4Addr>(text),
            FieldType::Prefix => canonical::<Prefix>(text),
            FieldType::Ports => canonical::<Ports>(text),
            FieldType::Publish => {
                Some(Publish::parse_range(text).ok()?.iter().map(ToString::to_string).collect())
            }
            FieldType::Bandwidth => text.parse().ok().or(parse_mbit(text).ok()).map(Json::from),
            FieldType::Milliseconds => parse_ms(text).map(Json::from),
            FieldType::Seconds => when::seconds(text).ok().map(Json::from),
            FieldType::Bool => match &*text.to_lowercase() {
                "true" | "yes" | "on" => Some(true.into()),
                "false" | "no" | "off" => Some(false.into()),
                _ => None,
            },
            FieldType::OneOf(words) => words
                .iter()
                .find(|word| normalize(word) == normalize(text))
                .map(|word| (*word).into()),
            FieldType::Base64 => {
                let spec = json!({ "userDataBytes": text });
                serde_json::from_value::<client::v1::VmSpec>(spec).ok().map(|_| text.into())
            }
            FieldType::Map(_) | FieldType::List(_) | FieldType::Fields(_) => None,
        }
    }

    fn remedy(&self) -> String {
        match self {
            FieldType::Text => "use one text, quoted if necessary".to_owned(),
            FieldType::Time => "use a date and time with its zone, not a duration".to_owned(),
            FieldType::Number | FieldType::Integer | FieldType::Milliseconds => {
                "use a whole number".to_owned()
            }
            FieldType::Size => "use a number of MiB, or one with M, G or T".to_owned(),
            FieldType::Price | FieldType::Micros => "use an amount per hour or month".to_owned(),
            FieldType::Seconds => "use a number of seconds, or one with s, m or h".to_owned(),
            FieldType::Bool => "use true or false".to_owned(),
            FieldType::OneOf(words) => format!("use one of {}", words.join(", ")),
            FieldType::Base64 => "use base64".to_owned(),
            FieldType::Ipv4 => "use an IPv4 address".to_owned(),
            FieldType::Prefix => "use an address, or a prefix without host bits".to_owned(),
            FieldType::Ports => "use 443, 53/udp, 8000-8100 or icmp".to_owned(),
            FieldType::Publish => {
                "use a port, a range of up to 64, or the hosts' port and the guest's".to_owned()
            }
            FieldType::Bandwidth => "use a number with mbit or gbit".to_owned(),
            FieldType::Map(_) | FieldType::Fields(_) => "use names and values".to_owned(),
            FieldType::List(_) => "use a list".to_owned(),
        }
    }
}

/// Converts a node's fields to the API's JSON. A cleared field is null.
pub(super) fn read(
    fields: &'static [Field],
    node: &Node,
    path: &str,
    problems: &mut Problems,
) -> Map<String, Json> {
    let mut read = Map::new();
    let Value::Fields(entries) = &node.value else {
        problems.add(node.line, path, "needs names and values, as in `name: web`");
        return read;
    };
    for entry in entries {
        let path = format!("{path}.{}", entry.name);
        let Some(field) = fields.iter().find(|field| field.has_name(&entry.name)) else {
            problems.add(entry.line, &path, unknown(fields, &entry.name));
            continue;
        };
        // Under its API name the price is in millionths, as `vm get -o manifest` writes it.
        let is_micros = matches!(field.kind, FieldType::Price)
            && normalize(field.name) == normalize(&entry.name);
        let kind = if is_micros { &FieldType::Micros } else { &field.kind };
        let value = field.read(kind, &entry.value, &path, problems);
        if read.insert(field.name.to_owned(), value).is_some() {
            let names: Vec<_> = field.names().collect();
            let problem = format!("{} appears twice; remove one", names.join(" or "));
            problems.add(entry.line, &path, problem);
        }
    }
    read
}

/// Returns the message for an unknown field, with a suggestion.
fn unknown(fields: &'static [Field], name: &str) -> String {
    for field in fields {
        if let FieldType::Fields(nested) = field.kind
            && nested.iter().any(|field| field.has_name(name))
        {
            return format!("belongs under `{}`; move it there", field.name);
        }
    }
    let names = || fields.iter().flat_map(Field::names);
    let nearest = names().min_by_key(|known| strsim::damerau_levenshtein(known, name));
    match nearest.filter(|known| strsim::damerau_levenshtein(known, name) * 3 <= known.len()) {
        Some(known) => format!("is not a field; did you mean `{known}`?"),
        None => format!("is not a field; use one of {}", names().collect::<Vec<_>>().join(", ")),
    }
}

#[cfg(test)]
mod tests;
