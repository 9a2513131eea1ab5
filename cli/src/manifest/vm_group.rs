//! The VM groups of a manifest.

use anyhow::{Context, Result};
use client::v1;
use serde_json::{Map, Value, json};

use super::{Document, merge, merged_spec};
use crate::exit::Exit;

pub(crate) const KIND: &str = "vm-group";

/// A VM group as a file describes it.
#[derive(Clone, Debug)]
pub(crate) struct GroupManifest {
    pub(crate) project: String,
    pub(crate) name: String,
    /// The spec fields that the file sets, by their JSON names, without the template.
    fields: Map<String, Value>,
    template: Map<String, Value>,
}

impl GroupManifest {
    pub(super) fn new(read: Document) -> GroupManifest {
        let Document { project, name, spec, .. } = read;
        let mut fields = spec.unwrap_or_default();
        let template = fields.remove("template").and_then(|it| serde_json::from_value(it).ok());
        let template = template.unwrap_or_default();
        GroupManifest { project, name, fields, template }
    }

    /// Whether the file describes the VMs. The published ports belong to the group.
    pub(crate) fn sets_template(&self) -> bool {
        self.template.keys().any(|field| field != "publish")
    }

    /// Returns the full spec: the manifest's fields merged into `old`, or into the defaults for a new group.
    pub(crate) fn spec(&self, old: Option<&v1::VmGroupSpec>) -> Result<v1::VmGroupSpec> {
        let invalid = || format!("the spec of VM group {} is not valid", self.name);
        let mut json = serde_json::to_value(old)?;
        merge(&mut json, &Value::Object(self.fields.clone()));
        let mut spec: v1::VmGroupSpec = serde_json::from_value(json).with_context(invalid)?;
        let template = merged_spec(&self.template, spec.template.as_ref()).with_context(invalid)?;
        let is_unset = |field: &str| self.fields.get(field).map_or(old.is_none(), Value::is_null);
        let required = [("max", is_unset("max")), ("template.image", template.image.is_empty())];
        if let Some((field, _)) = required.iter().find(|(_, is_missing)| *is_missing) {
            let text = format!("VM group {} has no `{field}`; add it under `spec`", self.name);
            return Err(Exit::Usage(text).into());
        }
        if is_unset("min") {
            spec.min = 1;
        }
        Ok(v1::VmGroupSpec { template: Some(template), ..spec })
    }
}

/// Formats groups as a manifest for `apply`.
pub(crate) fn write(groups: &[v1::VmGroup]) -> Result<String> {
    super::documents(groups.iter().map(|v1::VmGroup { project, name, spec, .. }| {
        let mut document = json!({"kind": KIND, "name": name, "project": project, "spec": spec});
        // The API's JSON omits zeros, but these two fields do not default to 0.
        document["spec"]["min"] = spec.as_ref().map(|spec| spec.min).into();
        document["spec"]["max"] = spec.as_ref().map(|spec| spec.max).into();
        document
    }))
}
