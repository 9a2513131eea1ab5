//! Manifests: files that describe VMs and other objects, and how they are merged with existing specs.

pub(crate) mod dialect;
mod field;
mod file;
mod other;
mod tree;
pub(crate) mod vm_group;

pub(crate) use file::{read, read_keys};
pub(crate) use other::Described;

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use client::v1;
use domain::{patch::Patch, schedule::Schedule};
use serde::Serialize;
use serde_json::{Map, Value, json};

use field::{Field, Problems};
use tree::Node;
use vm_group::GroupManifest;

/// The contents of a file.
#[derive(Clone, Debug, Default)]
pub(crate) struct Manifest {
    pub(crate) vms: Vec<VmManifest>,
    pub(crate) groups: Vec<GroupManifest>,
    /// Networks, firewalls, addresses and standbys.
    pub(crate) objects: Vec<Described>,
    /// The objects of all further kinds.
    pub(crate) others: Vec<Described>,
}

/// A VM as a file describes it.
#[derive(Clone, Debug)]
pub(crate) struct VmManifest {
    pub(crate) project: String,
    pub(crate) name: String,
    /// The spec fields that the file sets, by their JSON names.
    fields: Map<String, Value>,
    pub(crate) schedule: Patch<v1::VmSchedule>,
}

/// Returns the objects of all documents.
fn wanted(documents: &[Node], project: &str, problems: &mut Problems) -> Manifest {
    let (mut all, mut lines, mut counts) = (Manifest::default(), BTreeMap::new(), BTreeMap::new());
    file::for_each_object(documents, problems, |node, problems| {
        let kind = other::kind_of(node).filter(|kind| !other::has_own_reader(kind));
        let dialect = kind.and_then(dialect::document);
        let is_group = has_kind(node, vm_group::KIND);
        let (noun, plural, fields) = match (kind, dialect) {
            (Some(kind), Some((fields, plural))) => (kind.name.as_str(), plural, fields),
            (Some(kind), None) => (kind.name.as_str(), kind.name.as_str(), &[][..]),
            _ if is_group => ("VM group", "vm-groups", field::derived::document(vm_group::KIND)),
            // Also a kind that is missing or unknown.
            _ => ("VM", "vms", field::derived::document("vm")),
        };
        let count = counts.entry(noun).or_insert(0);
        let path = format!("{plural}[{count}]");
        *count += 1;
        let mut claim = |project: &str, name: &str, problems: &mut Problems| {
            if let Some(line) = lines.insert((noun, project.to_owned(), name.to_owned()), node.line)
            {
                let place = if project.is_empty() {
                    String::new()
                } else {
                    format!(" of project {project}")
                };
                let problem =
                    format!("{noun} {name}{place} appears twice, first in line {line}; remove one");
                problems.add(node.line, &path, problem);
            }
        };
        if let (Some(kind), None) = (kind, dialect) {
            let Some(read) = Described::parse(node, &path, project, problems) else { return };
            let is_key = kind.key.iter().any(|it| it == "project");
            claim(if is_key { read.project() } else { "" }, &read.name(), problems);
            return all.others.push(read);
        }
        let Some(read) = Document::parse(fields, node, &path, project, problems) else { return };
        claim(&read.project, &read.name, problems);
        if is_group {
            return all.groups.push(GroupManifest::new(read));
        }
        let Some(kind) = kind else {
            return all.vms.extend(VmManifest::check(read, node, &path, problems));
        };
        match Described::from_dialect(kind, read) {
            Ok(object) => all.objects.push(object),
            Err(problem) => problems.add(node.line, &format!("{path}.spec"), problem),
        }
    });
    all
}

fn has_kind(node: &Node, kind: &str) -> bool {
    let value = node.field("kind").map(|node| &node.value);
    matches!(value, Some(tree::Value::Text(name)) if field::normalize(name) == field::normalize(kind))
}

/// The fields that every kind has.
struct Document {
    project: String,
    name: String,
    spec: Option<Map<String, Value>>,
    /// Only VMs have it.
    schedule: Option<Value>,
}

impl Document {
    /// Reads a document whose default project is `project`.
    fn parse(
        fields: &'static [Field],
        node: &Node,
        path: &str,
        project: &str,
        problems: &mut Problems,
    ) -> Option<Document> {
        if node.field("etag").is_some() {
            problems.add(
                node.line,
                path,
                "this is the output of `-o yaml` or `-o json`; use that of `vm get NAME -o manifest`",
            );
            return None;
        }
        let before = problems.found.len();
        let mut fields = field::read(fields, node, path, problems);
        if problems.found.len() > before {
            return None;
        }
        let mut text = |name: &str| match fields.remove(name) {
            Some(Value::String(text)) => text,
            _ => String::new(),
        };
        let [kind, name, own] = ["kind", "name", "project"].map(&mut text);
        let missing = [
            (kind.is_empty(), "kind", "add `kind: vm`"),
            (name.is_empty(), "name", "add one, as in `name: web`"),
        ];
        for (_, field, remedy) in missing.iter().filter(|(missing, ..)| *missing) {
            problems.add(node.line, &format!("{path}.{field}"), format!("is missing; {remedy}"));
        }
        let project = if own.is_empty() { project.to_owned() } else { own };
        let spec = fields.remove("spec").and_then(|spec| serde_json::from_value(spec).ok());
        Some(Document { project, name, spec, schedule: fields.remove("schedule") })
    }
}

impl VmManifest {
    /// Checks that a VM has a spec, and reads its schedule.
    fn check(read: Document, vm: &Node, path: &str, problems: &mut Problems) -> Option<VmManifest> {
        let Document { project, name, spec, schedule } = read;
        let Some(fields) = spec else {
            let problem = "is missing; add one, as in `spec: {image: …}`";
            problems.add(vm.line, &format!("{path}.spec"), problem);
            return None;
        };
        let schedule = read_schedule(schedule).unwrap_or_else(|problem| {
            problems.add(
                vm.field("schedule").unwrap_or(vm).line,
                &format!("{path}.schedule"),
                problem,
            );
            Patch::Keep
        });
        Some(VmManifest { project, name, fields, schedule })
    }

    /// Whether the manifest sets an image.
    pub(crate) fn has_image(&self) -> bool {
        self.fields.get("image").and_then(Value::as_str).is_some_and(|image| !image.is_empty())
    }

    /// Returns the full spec: the manifest's fields merged into `old`, or into the defaults for a new VM.
    pub(crate) fn spec(&self, old: Option<&v1::VmSpec>) -> Result<v1::VmSpec> {
        merged_spec(&self.fields, old)
            .with_context(|| format!("the spec of VM {} is not valid", self.name))
    }
}

/// Reads a VM's schedule, in the form in which the cluster shows it.
fn read_schedule(value: Option<Value>) -> Result<Patch<v1::VmSchedule>, String> {
    let Some(value) = value else { return Ok(Patch::Keep) };
    if clears_field(&value) {
        return Ok(Patch::Clear);
    }
    let [times, zone] =
        ["times", "timeZone"].map(|field| value[field].as_str().unwrap_or_default());
    let schedule = Schedule::parse(times, zone, now_ms())?;
    Ok(Patch::Set(v1::VmSchedule { times: schedule.to_string(), time_zone: schedule.time_zone }))
}

fn now_ms() -> u64 {
    u64::try_from(jiff::Timestamp::now().as_millisecond()).unwrap_or_default()
}

/// Merges the `fields` of a manifest into `old`, or into the defaults.
fn merged_spec(
    fields: &Map<String, Value>,
    old: Option<&v1::VmSpec>,
) -> serde_json::Result<v1::VmSpec> {
    let mut spec = serde_json::to_value(old.unwrap_or(&default_spec()))?;
    merge(&mut spec, &Value::Object(fields.clone()));
    if let (Value::Object(spec), Value::Object(defaults)) =
        (&mut spec, serde_json::to_value(default_spec())?)
    {
        // A required field that was cleared gets its default again.
        for (name, value) in defaults {
            spec.entry(name).or_insert(value);
        }
        // The cluster keeps the limits and the delay that a spec omits.
        if old.is_some_and(|old| old.disk_limits.is_some()) {
            spec.entry("diskLimits").or_insert(json!({}));
        }
        if old.is_some_and(|old| old.start_delay_seconds.is_some()) {
            spec.entry("startDelaySeconds").or_insert(json!(0));
        }
        // Setting one form of user data clears the other.
        for (one, other) in [("userData", "userDataBytes"), ("userDataBytes", "userData")] {
            if fields.get(one).is_some_and(|data| !data.is_null()) && !fields.contains_key(other) {
                spec.remove(other);
            }
        }
    }
    serde_json::from_value(spec)
}

/// Returns the defaults of a manifest. They never change, so that a file means the same in every release.
fn default_spec() -> v1::VmSpec {
    v1::VmSpec { vcpus: 1, memory_mib: 256, ..Default::default() }
}

/// Formats VMs as a manifest for `apply`.
pub(crate) fn write(vms: &[v1::Vm]) -> Result<String> {
    #[derive(Serialize)]
    struct Written<'a> {
        kind: &'static str,
        name: &'a str,
        project: &'a str,
        spec: Option<&'a v1::VmSpec>,
        #[serde(skip_serializing_if = "Option::is_none")]
        schedule: Option<&'a v1::VmSchedule>,
    }
    documents(vms.iter().map(|vm| {
        let v1::Vm { name, project, spec, schedule, .. } = vm;
        Written { kind: "vm", name, project, spec: spec.as_ref(), schedule: schedule.as_ref() }
    }))
}

/// Formats each object as a YAML document.
pub(crate) fn documents(objects: impl Iterator<Item = impl Serialize>) -> Result<String> {
    // Do not fold long lines: they are easier to search.
    let options = serde_saphyr::ser_options! { folded_wrap_chars: 1 << 30 };
    let texts = objects.map(|it| serde_saphyr::to_string_with_options(&it, options.clone()));
    Ok(texts.collect::<Result<Vec<_>, _>>()?.join("---\n"))
}

/// Whether a value clears its field.
fn clears_field(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::Array(values) => values.is_empty(),
        Value::Object(fields) => fields.is_empty(),
        Value::Bool(_) | Value::Number(_) | Value::String(_) => false,
    }
}

/// Merges `patch` into `target`: maps key by key, other values as a whole.
fn merge(target: &mut Value, patch: &Value) {
    let Value::Object(fields) = patch else {
        *target = patch.clone();
        return;
    };
    if !target.is_object() {
        *target = json!({});
    }
    let Value::Object(target) = target else { return };
    for (name, value) in fields {
        if clears_field(value) {
            target.remove(name);
        } else {
            merge(target.entry(name.clone()).or_insert(Value::Null), value);
        }
    }
}

#[cfg(test)]
mod tests;
