//! The fields of a manifest and their parsers. A test compares them with docs/manifests.md.

use serde_json::{Map, Value as Json, json};

use super::tree::{LineError, Node, Value};
use crate::{
    price,
    spec::{parse_mib, parse_whole},
};

/// A field of a manifest.
pub(super) struct Field {
    /// Its name in the API's JSON.
    name: &'static str,
    /// Its alias, the name of its option in `vm create`; empty if that is the same as `name`.
    short: &'static str,
    kind: Kind,
    example: &'static str,
}

/// The type of a field.
enum Kind {
    Text,
    /// A whole number, 0 or more.
    Number,
    /// MiB, or with a unit.
    Size,
    /// An amount per hour or month.
    Price,
    /// A price as in the API: millionths per hour.
    Micros,
    Bool,
    Word(&'static [&'static str]),
    Base64,
    Labels,
    List(&'static Kind),
    Fields(&'static [Field]),
}

const fn field(name: &'static str, kind: Kind, example: &'static str) -> Field {
    Field { name, short: "", kind, example }
}

const fn short(field: Field, short: &'static str) -> Field {
    Field { short, ..field }
}

/// The top-level fields of a document.
pub(super) const MANIFEST: &[Field] = &[
    field("kind", Kind::Word(&["vm"]), "kind: vm"),
    field("name", Kind::Text, "name: web"),
    field("project", Kind::Text, "project: default"),
    field("spec", Kind::Fields(SPEC), "spec: {image: debian-12}"),
];

const SPEC: &[Field] = &[
    field("image", Kind::Text, "image: debian-12"),
    field("vcpus", Kind::Number, "vcpus: 2"),
    short(field("memoryMib", Kind::Size, "memory: 2G"), "memory"),
    short(field("rootDiskMib", Kind::Size, "rootDisk: 20G"), "rootDisk"),
    short(field("disks", Kind::List(&Kind::Fields(DISK)), "disks: [20G, 100G]"), "disk"),
    field("pool", Kind::Text, "pool: shared"),
    short(field("nics", Kind::List(&Kind::Fields(NIC)), "nics: [nat, 'bridge:br0']"), "nic"),
    field("cpu", Kind::Text, "cpu: x86-64-v3"),
    field("firmware", Kind::Word(&["bios", "uefi", "uefi-secure"]), "firmware: uefi"),
    field("tpm", Kind::Bool, "tpm: true"),
    field("diskBus", Kind::Word(&["virtio", "sata"]), "diskBus: sata"),
    field("cmdline", Kind::Text, "cmdline: quiet"),
    field("userData", Kind::Text, "userData: \"#cloud-config\""),
    field("userDataBytes", Kind::Base64, "userDataBytes: H4sIAAAAAAAA"),
    field("networkConfig", Kind::Text, "networkConfig: 'version: 2'"),
    field("labels", Kind::Labels, "labels: {tier: gold}"),
    field("runPolicy", Kind::Word(&["always", "on_failure", "manual"]), "runPolicy: always"),
    field("failover", Kind::Word(&["stay", "rebuild", "restart"]), "failover: rebuild"),
    field("failoverPriority", Kind::Number, "failoverPriority: 80"),
    field("failoverAfter", Kind::List(&Kind::Text), "failoverAfter: [db]"),
    field("deletionProtection", Kind::Bool, "deletionProtection: true"),
    field("host", Kind::Text, "host: h1"),
    field("placement", Kind::Fields(PLACEMENT), "placement: {scoring: pack}"),
    field("rent", Kind::Fields(RENT), "rent: {priceMax: 0.10/h}"),
];

const DISK: &[Field] = &[short(field("sizeMib", Kind::Size, "size: 20G"), "size")];

const NIC: &[Field] = &[field("network", Kind::Text, "network: nat")];

const PLACEMENT: &[Field] = &[
    field("hostLabels", Kind::Labels, "hostLabels: {disk: ssd}"),
    field("near", Kind::Labels, "near: {app: db}"),
    field("apartFrom", Kind::Labels, "apartFrom: {app: web}"),
    field("domain", Kind::Text, "domain: rack"),
    field("scoring", Kind::Word(&["spread", "pack"]), "scoring: pack"),
];

const RENT: &[Field] = &[
    short(field("priceMaxMicrosPerHour", Kind::Price, "priceMax: 0.10/h"), "priceMax"),
    field("provider", Kind::Text, "provider: aws"),
    field("region", Kind::Text, "region: eu-central-1"),
    field("zone", Kind::Text, "zone: eu-central-1a"),
    field("machine", Kind::Text, "machine: m6a.large"),
    field("sharedCpus", Kind::Bool, "sharedCpus: true"),
    field("spot", Kind::Bool, "spot: true"),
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
        [self.name, self.short].into_iter().filter(|name| !name.is_empty())
    }

    fn has_name(&self, name: &str) -> bool {
        let name = normalize(name);
        self.names().any(|own| normalize(own) == name)
    }

    /// Converts a value to the API's JSON; null if it is empty or invalid.
    fn read(&self, kind: &Kind, node: &Node, at: &str, problems: &mut Problems) -> Json {
        if let (Kind::Fields([only]), Value::Text(_)) = (kind, &node.value) {
            // `nat` is short for `{network: nat}`.
            return json!({ (only.name): only.read(&only.kind, node, at, problems) });
        }
        match (kind, &node.value) {
            (_, Value::Null) => Json::Null,
            (Kind::Fields(fields), Value::Fields(_)) => read(fields, node, at, problems).into(),
            (Kind::Labels, Value::Fields(labels)) => {
                let mut read = Map::new();
                for label in labels {
                    let at = format!("{at}.{}", label.name);
                    let value = self.read(&Kind::Text, &label.value, &at, problems);
                    read.insert(label.name.clone(), value);
                }
                read.into()
            }
            (Kind::List(kind), Value::List(items)) => {
                let mut read = Vec::new();
                for (index, item) in items.iter().enumerate() {
                    let mut value = self.read(kind, item, &format!("{at}[{index}]"), problems);
                    if let Some(fields) = value.as_object_mut() {
                        fields.retain(|_, value| !value.is_null());
                    }
                    read.push(value);
                }
                read.retain(|value| !value.is_null());
                read.into()
            }
            // One item needs no brackets.
            (Kind::List(_), Value::Text(_) | Value::Fields(_)) => {
                let list = Value::List(vec![node.clone()]);
                self.read(kind, &Node { line: node.line, value: list }, at, problems)
            }
            (kind, Value::Text(text)) => kind.parse_scalar(text).unwrap_or_else(|| {
                let (remedy, example) = (kind.remedy(), self.example);
                problems.add(
                    node.line,
                    at,
                    format!("{text:?} is not valid; {remedy}, as in `{example}`"),
                );
                Json::Null
            }),
            (kind, Value::List(_) | Value::Fields(_)) => {
                let (remedy, example) = (kind.remedy(), self.example);
                problems.add(
                    node.line,
                    at,
                    format!("has several values; {remedy}, as in `{example}`"),
                );
                Json::Null
            }
        }
    }
}

impl Kind {
    fn parse_scalar(&self, text: &str) -> Option<Json> {
        match self {
            Kind::Text => Some(text.into()),
            Kind::Number => parse_whole(text, 1.0).map(Json::from),
            Kind::Size => parse_mib(text).ok().map(Json::from),
            Kind::Price => price::parse(text).ok().map(Json::from),
            Kind::Micros => text.parse::<u64>().ok().map(Json::from),
            Kind::Bool => match &*text.to_lowercase() {
                "true" | "yes" | "on" => Some(true.into()),
                "false" | "no" | "off" => Some(false.into()),
                _ => None,
            },
            Kind::Word(words) => words
                .iter()
                .find(|word| normalize(word) == normalize(text))
                .map(|word| (*word).into()),
            Kind::Base64 => {
                let spec = json!({ "userDataBytes": text });
                serde_json::from_value::<client::v1::VmSpec>(spec).ok().map(|_| text.into())
            }
            Kind::Labels | Kind::List(_) | Kind::Fields(_) => None,
        }
    }

    fn remedy(&self) -> String {
        match self {
            Kind::Text => "use one text, quoted if necessary".to_owned(),
            Kind::Number => "use a whole number".to_owned(),
            Kind::Size => "use a number of MiB, or one with M, G or T".to_owned(),
            Kind::Price | Kind::Micros => "use an amount per hour or month".to_owned(),
            Kind::Bool => "use true or false".to_owned(),
            Kind::Word(words) => format!("use {}", words.join(" or ")),
            Kind::Base64 => "use base64".to_owned(),
            Kind::Labels | Kind::Fields(_) => "use names and values".to_owned(),
            Kind::List(_) => "use a list".to_owned(),
        }
    }
}

/// Converts a node's fields to the API's JSON. A cleared field is null.
pub(super) fn read(
    fields: &'static [Field],
    node: &Node,
    at: &str,
    problems: &mut Problems,
) -> Map<String, Json> {
    let mut read = Map::new();
    let Value::Fields(entries) = &node.value else {
        problems.add(node.line, at, "needs names and values, as in `name: web`");
        return read;
    };
    for entry in entries {
        let at = format!("{at}.{}", entry.name);
        let Some(field) = fields.iter().find(|field| field.has_name(&entry.name)) else {
            problems.add(entry.line, &at, unknown(fields, &entry.name));
            continue;
        };
        // Under its API name the price is in millionths, as `vm get -o manifest` writes it.
        let is_micros =
            matches!(field.kind, Kind::Price) && normalize(field.name) == normalize(&entry.name);
        let kind = if is_micros { &Kind::Micros } else { &field.kind };
        let value = field.read(kind, &entry.value, &at, problems);
        if read.insert(field.name.to_owned(), value).is_some() {
            let names: Vec<_> = field.names().collect();
            let problem = format!("{} appears twice; remove one", names.join(" or "));
            problems.add(entry.line, &at, problem);
        }
    }
    read
}

/// Returns the message for an unknown field, with a suggestion.
fn unknown(fields: &'static [Field], name: &str) -> String {
    for field in fields {
        if let Kind::Fields(within) = field.kind
            && within.iter().any(|field| field.has_name(name))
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

    impl Kind {
        fn word(&self) -> String {
            match self {
                Kind::Text => "text".to_owned(),
                Kind::Number => "number".to_owned(),
                Kind::Size => "size".to_owned(),
                Kind::Price | Kind::Micros => "price".to_owned(),
                Kind::Bool => "true or false".to_owned(),
                Kind::Word(words) => words.join(", "),
                Kind::Base64 => "base64".to_owned(),
                Kind::Labels => "labels".to_owned(),
                Kind::List(Kind::Fields(_)) => "list".to_owned(),
                Kind::List(kind) => format!("list of {}", kind.word()),
                Kind::Fields(_) => "fields".to_owned(),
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
