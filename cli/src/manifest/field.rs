//! The fields of a manifest and their parsers. A test compares them with docs/manifests.md.

use serde_json::{Map, Value as Json, json};

use super::tree::{LineError, Node, Value};
use crate::{
    price,
    spec::place::parse_ms,
    unit::{parse_mib, whole},
};

/// A field of a manifest.
pub(super) struct Field {
    /// Its name in the API's JSON.
    name: &'static str,
    /// Its alias, the name of its option in `vm create`; empty if that is the same as `name`.
    alias: &'static str,
    kind: FieldType,
    example: &'static str,
}

/// The type of a field.
enum FieldType {
    Text,
    /// A whole number, 0 or more.
    Number,
    /// MiB, or with a unit.
    Size,
    /// An amount per hour or month.
    Price,
    /// A price as in the API: millionths per hour.
    Micros,
    /// RFC 3339. A duration is refused, because it would give another time with each `apply`.
    Time,
    Milliseconds,
    Bool,
    OneOf(&'static [&'static str]),
    Base64,
    /// Names that the user chooses, with values of this type.
    Map(&'static FieldType),
    List(&'static FieldType),
    Fields(&'static [Field]),
}

const LABELS: FieldType = FieldType::Map(&FieldType::Text);

const fn field(name: &'static str, kind: FieldType, example: &'static str) -> Field {
    Field { name, alias: "", kind, example }
}

const fn alias(field: Field, alias: &'static str) -> Field {
    Field { alias, ..field }
}

/// The top-level fields of a document.
pub(super) const MANIFEST: &[Field] = &[
    field("kind", FieldType::OneOf(&["vm"]), "kind: vm"),
    field("name", FieldType::Text, "name: web"),
    field("project", FieldType::Text, "project: default"),
    field("spec", FieldType::Fields(SPEC), "spec: {image: debian-12}"),
];

const SPEC: &[Field] = &[
    field("image", FieldType::Text, "image: debian-12"),
    field("vcpus", FieldType::Number, "vcpus: 2"),
    alias(field("memoryMib", FieldType::Size, "memory: 2G"), "memory"),
    alias(field("rootDiskMib", FieldType::Size, "rootDisk: 20G"), "rootDisk"),
    alias(field("disks", FieldType::List(&FieldType::Fields(DISK)), "disks: [20G, 100G]"), "disk"),
    field("pool", FieldType::Text, "pool: shared"),
    alias(
        field("nics", FieldType::List(&FieldType::Fields(NIC)), "nics: [nat, 'bridge:br0']"),
        "nic",
    ),
    field("cpu", FieldType::Text, "cpu: x86-64-v3"),
    field("firmware", FieldType::OneOf(&["bios", "uefi", "uefi-secure"]), "firmware: uefi"),
    field("tpm", FieldType::Bool, "tpm: true"),
    field("diskBus", FieldType::OneOf(&["virtio", "sata"]), "diskBus: sata"),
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
    field("deletionProtection", FieldType::Bool, "deletionProtection: true"),
    field("until", FieldType::Time, "until: 2026-12-31T18:00:00Z"),
    field("host", FieldType::Text, "host: h1"),
    field("placement", FieldType::Fields(PLACEMENT), "placement: {scoring: pack}"),
    field("rent", FieldType::Fields(RENT), "rent: {priceMax: 0.10/h}"),
];

const DISK: &[Field] = &[alias(field("sizeMib", FieldType::Size, "size: 20G"), "size")];

const NIC: &[Field] = &[field("network", FieldType::Text, "network: nat")];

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
fn normalize(name: &str) -> String {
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
        if let (FieldType::Fields([only]), Value::Text(_)) = (kind, &node.value) {
            // `nat` is short for `{network: nat}`.
            return json!({ (only.name): only.read(&only.kind, node, path, problems) });
        }
        match (kind, &node.value) {
            (_, Value::Null) => Json::Null,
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
                    let mut value = self.read(kind, item, &format!("{path}[{index}]"), problems);
                    if let Some(fields) = value.as_object_mut() {
                        fields.retain(|_, value| !value.is_null());
                    }
                    read.push(value);
                }
                read.retain(|value| !value.is_null());
                read.into()
            }
            // One item needs no brackets.
            (FieldType::List(_), Value::Text(_) | Value::Fields(_)) => {
                let list = Value::List(vec![node.clone()]);
                self.read(kind, &Node { line: node.line, value: list }, path, problems)
            }
            (kind, Value::Text(text)) => kind.parse_scalar(text).unwrap_or_else(|| {
                let (remedy, example) = (kind.remedy(), self.example);
                problems.add(
                    node.line,
                    path,
                    format!("{text:?} is not valid; {remedy}, as in `{example}`"),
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

impl FieldType {
    fn parse_scalar(&self, text: &str) -> Option<Json> {
        match self {
            FieldType::Text => Some(text.into()),
            FieldType::Number => u32::try_from(whole(text.trim(), 1)?).ok().map(Json::from),
            FieldType::Size => parse_mib(text).ok().map(Json::from),
            FieldType::Price => price::parse(text).ok().map(Json::from),
            FieldType::Micros => text.parse::<u64>().ok().map(Json::from),
            FieldType::Time => text.parse::<jiff::Timestamp>().ok().map(|it| it.to_string().into()),
            FieldType::Milliseconds => parse_ms(text).map(Json::from),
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
            FieldType::Number | FieldType::Milliseconds => "use a whole number".to_owned(),
            FieldType::Size => "use a number of MiB, or one with M, G or T".to_owned(),
            FieldType::Price | FieldType::Micros => "use an amount per hour or month".to_owned(),
            FieldType::Bool => "use true or false".to_owned(),
            FieldType::OneOf(words) => format!("use {}", words.join(" or ")),
            FieldType::Base64 => "use base64".to_owned(),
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
mod tests {
    use client::v1;
    use serde::de::DeserializeOwned;

    use super::*;
    use crate::manifest::tree;

    const PAGE: &str = include_str!("../../../docs/manifests.md");

    impl FieldType {
        fn word(&self) -> String {
            match self {
                FieldType::Text => "text".to_owned(),
                FieldType::Number => "number".to_owned(),
                FieldType::Size => "size".to_owned(),
                FieldType::Price | FieldType::Micros => "price".to_owned(),
                FieldType::Bool => "true or false".to_owned(),
                FieldType::OneOf(words) => words.join(", "),
                FieldType::Base64 => "base64".to_owned(),
                FieldType::Time => "time".to_owned(),
                FieldType::Milliseconds => "milliseconds".to_owned(),
                FieldType::Map(FieldType::Text) => "labels".to_owned(),
                FieldType::Map(kind) => format!("names and {}", kind.word()),
                FieldType::List(FieldType::Fields(_)) => "list".to_owned(),
                FieldType::List(kind) => format!("list of {}", kind.word()),
                FieldType::Fields(_) => "fields".to_owned(),
            }
        }
    }

    #[test]
    fn every_field_is_documented_with_an_example_that_works() {
        for fields in [MANIFEST, SPEC, DISK, NIC, PLACEMENT, RENT] {
            for field in fields {
                let names: Vec<_> = field.names().map(|name| format!("`{name}`")).collect();
                let (names, kind) = (names.join(", "), field.kind.word());
                let row = format!("| {names} | {kind} | `{}` | ", field.example);
                assert!(
                    PAGE.contains(&row),
                    "docs/manifests.md has no row that begins with\n{row}"
                );
                let mut problems = Problems::default();
                let example = tree::documents(field.example).unwrap();
                read(fields, &example[0], "", &mut problems);
                assert!(problems.found.is_empty(), "{}: {:?}", field.example, problems.found);
            }
        }
    }

    /// Checks that `fields` are exactly the fields of the API message `M`.
    fn check<M: DeserializeOwned>(fields: &[Field]) {
        let unknown = |name: &str| match serde_json::from_value::<M>(json!({ name: null })) {
            Err(error) if error.to_string().starts_with("unknown field") => error.to_string(),
            _ => String::new(),
        };
        let known = unknown("?");
        let known: Vec<&str> = known.split('`').skip(1).step_by(2).skip(1).collect();
        assert!(!known.is_empty());
        for name in known {
            assert!(fields.iter().any(|field| field.has_name(name)), "{name} cannot be in a file");
        }
        for field in fields {
            assert_eq!(unknown(field.name), "", "the API has no such field");
        }
    }

    #[test]
    fn manifest_fields_match_the_api() {
        check::<v1::VmSpec>(SPEC);
        check::<v1::Disk>(DISK);
        check::<v1::Nic>(NIC);
        check::<v1::PlacementRules>(PLACEMENT);
        check::<v1::Rent>(RENT);
    }
}
