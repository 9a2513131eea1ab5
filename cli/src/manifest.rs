//! Manifests: files that describe VMs, and how they are merged with existing specs.

mod field;
mod space;
mod tree;

pub(crate) use space::find_unusual_space;
pub(crate) use tree::{LineError, document_starts};

use std::{collections::BTreeMap, io::Read, path::Path, slice};

use anyhow::{Context, Result};
use client::v1;
use serde::Serialize;
use serde_json::{Map, Value, json};

use crate::{
    exit::Exit,
    spec::{network_config, user_data},
    text::{NOT_TEXT, decode},
};
use field::Problems;
use tree::Node;

/// A VM as a file describes it.
#[derive(Debug)]
pub(crate) struct VmManifest {
    pub(crate) project: String,
    pub(crate) name: String,
    /// The spec fields that the file sets, by their JSON names.
    fields: Map<String, Value>,
}

/// Reads and validates a manifest. `project` is the default project.
pub(crate) fn read(file: &Path, project: &str) -> Result<Vec<VmManifest>> {
    let (name, bytes) = if file.as_os_str() == "-" {
        let mut bytes = Vec::new();
        std::io::stdin().read_to_end(&mut bytes)?;
        ("standard input".to_owned(), bytes)
    } else {
        let name = file.display().to_string();
        let bytes = std::fs::read(file).with_context(|| format!("cannot read {name}"))?;
        (name, bytes)
    };
    parse(&bytes, project).map_err(|problem| Exit::Usage(format!("{name}: {problem}")).into())
}

fn parse(bytes: &[u8], project: &str) -> Result<Vec<VmManifest>, String> {
    let text = decode(bytes).ok_or(NOT_TEXT)?;
    let mut problems = Problems::default();
    let mut vms = Vec::new();
    match tree::documents(&text) {
        Ok(documents) => vms = wanted(&documents, project, &mut problems),
        Err(error) => problems.found.push(error),
    }
    // YAML's own errors about an unusual space are misleading.
    let space = find_unusual_space(&text);
    let space = space.filter(|space| problems.found.iter().any(|it| it.line >= space.line));
    if let Some(space) = space {
        problems.found = vec![space];
    }
    match problems.found.as_slice() {
        [] if vms.is_empty() => {
            Err("the file contains no VM; a VM begins with `kind: vm` and `name: …`".to_owned())
        }
        [] => Ok(vms),
        [only] => Err(only.to_string()),
        found => {
            /// More errors would scroll the first ones off the screen.
            const ERRORS_MAX: usize = 20;
            let mut text = format!("{} errors", found.len());
            for error in found.iter().take(ERRORS_MAX) {
                text.push_str(&format!("\n  {error}"));
            }
            Err(text)
        }
    }
}

/// Returns the VMs of all documents. A document has one VM or a list of them.
fn wanted(documents: &[Node], project: &str, problems: &mut Problems) -> Vec<VmManifest> {
    let (mut all, mut lines, mut count) = (Vec::new(), BTreeMap::new(), 0);
    for (index, document) in documents.iter().enumerate() {
        problems.document = (documents.len() > 1).then_some(index + 1);
        let vms = match &document.value {
            tree::Value::List(vms) => vms.as_slice(),
            tree::Value::Null => &[],
            tree::Value::Text(_) | tree::Value::Fields(_) => slice::from_ref(document),
        };
        for vm in vms {
            let path = format!("vms[{count}]");
            count += 1;
            let Some(mut wanted) = VmManifest::parse(vm, &path, problems) else { continue };
            if wanted.project.is_empty() {
                project.clone_into(&mut wanted.project);
            }
            let VmManifest { project, name, .. } = &wanted;
            if let Some(line) = lines.insert((project.clone(), name.clone()), vm.line) {
                let problem = format!(
                    "VM {name} of project {project} appears twice, first in line {line}; remove one"
                );
                problems.add(vm.line, &path, problem);
            }
            all.push(wanted);
        }
    }
    all
}

impl VmManifest {
    fn parse(vm: &Node, path: &str, problems: &mut Problems) -> Option<VmManifest> {
        if vm.field("kind").is_none() && vm.field("etag").is_some() {
            problems.add(
                vm.line,
                path,
                "this is the output of `-o yaml` or `-o json`; use that of `vm get NAME -o manifest`",
            );
            return None;
        }
        let before = problems.found.len();
        let mut fields = field::read(field::MANIFEST, vm, path, problems);
        if problems.found.len() > before {
            return None;
        }
        let mut text = |name: &str| match fields.remove(name) {
            Some(Value::String(text)) => text,
            _ => String::new(),
        };
        let [kind, name, project] = ["kind", "name", "project"].map(&mut text);
        let spec = fields.remove("spec");
        let missing = [
            (kind.is_empty(), "kind", "add `kind: vm`"),
            (name.is_empty(), "name", "add one, as in `name: web`"),
            (!matches!(spec, Some(Value::Object(_))), "spec", "add one, as in `spec: {image: …}`"),
        ];
        for (_, field, remedy) in missing.iter().filter(|(missing, ..)| *missing) {
            problems.add(vm.line, &format!("{path}.{field}"), format!("is missing; {remedy}"));
        }
        let Some(Value::Object(fields)) = spec else { return None };
        let text_of = |field: &str| fields.get(field).and_then(Value::as_str).unwrap_or_default();
        let checks = [
            ("userData", "user data", user_data::check(text_of("userData").as_bytes())),
            (
                "networkConfig",
                "network configuration",
                network_config::check(text_of("networkConfig")),
            ),
        ];
        for (field, what, checked) in checks {
            match checked {
                Ok(None) => {}
                Ok(Some(warning)) => eprintln!("warning: the {what} of VM {name}: {warning}"),
                Err(error) => {
                    let line = vm.field("spec").and_then(|spec| spec.field(field));
                    let line = line.map_or(vm.line, |data| data.line);
                    problems.add(line, &format!("{path}.spec.{field}"), format!("in its {error}"));
                }
            }
        }
        Some(VmManifest { project, name, fields })
    }

    /// Whether the manifest sets an image.
    pub(crate) fn has_image(&self) -> bool {
        self.fields.get("image").and_then(Value::as_str).is_some_and(|image| !image.is_empty())
    }

    /// Returns the full spec: the manifest's fields merged into `old`, or into the defaults for a new VM.
    pub(crate) fn spec(&self, old: Option<&v1::VmSpec>) -> Result<v1::VmSpec> {
        let mut spec = serde_json::to_value(old.unwrap_or(&default_spec()))?;
        merge(&mut spec, &Value::Object(self.fields.clone()));
        if let (Value::Object(spec), Value::Object(defaults)) =
            (&mut spec, serde_json::to_value(default_spec())?)
        {
            // A required field that was cleared gets its default again.
            for (name, value) in defaults {
                spec.entry(name).or_insert(value);
            }
            // Setting one form of user data clears the other.
            for (one, other) in [("userData", "userDataBytes"), ("userDataBytes", "userData")] {
                if self.fields.get(one).is_some_and(|data| !data.is_null())
                    && !self.fields.contains_key(other)
                {
                    spec.remove(other);
                }
            }
        }
        serde_json::from_value(spec)
            .with_context(|| format!("the spec of VM {} is not valid", self.name))
    }
}

/// Returns the defaults of a manifest. They never change, so that a file means the same in every release.
fn default_spec() -> v1::VmSpec {
    v1::VmSpec { vcpus: 1, memory_mib: 256, ..Default::default() }
}

/// Formats VMs as a manifest for `apply`.
pub(crate) fn write(vms: &[v1::Vm]) -> Result<String> {
    #[derive(Serialize)]
    struct Manifest<'a> {
        kind: &'static str,
        name: &'a str,
        project: &'a str,
        spec: Option<&'a v1::VmSpec>,
    }
    // Do not fold long lines: they are easier to search.
    let options = serde_saphyr::ser_options! { folded_wrap_chars: 1 << 30 };
    let texts = vms.iter().map(|vm| {
        let v1::Vm { name, project, spec, .. } = vm;
        let manifest = Manifest { kind: "vm", name, project, spec: spec.as_ref() };
        serde_saphyr::to_string_with_options(&manifest, options.clone())
    });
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
