//! The objects of a manifest other than VMs and their groups, and the keys of all objects.

use proto::convert::WHOLE_CLUSTER;
use provision::{Kind, Source, Values, get};
use serde_json::Value;

use super::{
    Document, dialect,
    field::{self, Problems, derived},
    has_kind, merge,
    tree::Node,
    vm_group,
};

/// An object as a file describes it.
#[derive(Clone, Debug)]
pub(crate) struct Described {
    pub(crate) kind: &'static Kind,
    /// The attributes that the file sets, and the object's project.
    pub(crate) fields: Values,
}

/// Returns the kind of a document, if users create objects of it.
pub(super) fn kind_of(node: &Node) -> Option<&'static Kind> {
    Kind::all().iter().find(|kind| kind.is_managed() && has_kind(node, &kind.name))
}

/// Whether the kind has a reader of its own, which keeps the meaning of released manifests.
pub(super) fn has_own_reader(kind: &Kind) -> bool {
    ["vm", vm_group::KIND].contains(&kind.name.as_str())
}

impl Described {
    /// Reads a document whose default project is `project`. With a reader or a dialect, only the key is usable.
    pub(super) fn parse(
        node: &Node,
        path: &str,
        project: &str,
        problems: &mut Problems,
    ) -> Option<Described> {
        let (kind, before) = (kind_of(node), problems.found.len());
        let name = kind.map_or("vm", |it| it.name.as_str());
        let own = kind.and_then(dialect::document).map(|(fields, _)| fields);
        let mut fields =
            field::read(own.unwrap_or_else(|| derived::document(name)), node, path, problems);
        if problems.found.len() > before {
            return None;
        }
        let Some(kind) = kind else {
            problems.add(node.line, &format!("{path}.kind"), "is missing; add `kind: vm`");
            return None;
        };
        fields.remove("kind");
        if let Some(Value::Object(spec)) = fields.remove("spec") {
            fields.extend(spec);
        }
        if kind.key == ["project"] {
            // A standby has the name of its project.
            let name = fields.remove("name").unwrap_or_default();
            fields.insert("project".to_owned(), name);
        } else if kind.in_project && provision::text(&fields, "project").is_empty() {
            fields.insert("project".to_owned(), project.into());
        }
        let mut needed = kind
            .inputs()
            .filter(|it| (it.input.required || kind.in_project) && kind.key.contains(&it.name));
        if let Some(missing) = needed.find(|it| provision::text(&fields, &it.name).is_empty()) {
            problems.add(node.line, path, format!("`{}` is missing; add it", missing.name));
            return None;
        }
        Some(Described { kind, fields })
    }

    /// Translates a document that is written in its kind's dialect.
    pub(super) fn from_dialect(
        kind: &'static Kind,
        document: Document,
    ) -> Result<Described, String> {
        let mut fields = dialect::read(kind, document.spec.unwrap_or_default())?;

        // A standby has the name of its project.
        let key = kind.key.iter().rev().zip([document.name, document.project]);
        fields.extend(key.map(|(name, value)| (name.clone(), value.into())));
        Ok(Described { kind, fields })
    }

    /// Puts an object that could belong to the whole cluster into the chosen project, unless the file says where it is.
    pub(crate) fn default_to(&mut self, chosen: Option<&str>) {
        if let Some(project) = chosen.filter(|_| self.kind.has_optional_project()) {
            self.fields.entry("project").or_insert_with(|| project.into());
        }
    }

    /// Its project; empty if it has none.
    pub(crate) fn project(&self) -> &str {
        Some(provision::text(&self.fields, "project"))
            .filter(|name| *name != WHOLE_CLUSTER)
            .unwrap_or_default()
    }

    /// Whether the object that its key has found belongs to another project than the file names. A policy's key has no
    /// project, and an image's key also finds a shared image.
    pub(crate) fn names_other_project(&self, found: &Values) -> bool {
        let project = self.project();
        !project.is_empty() && !project.eq_ignore_ascii_case(provision::text(found, "project"))
    }

    /// Its key without the project.
    pub(crate) fn name(&self) -> String {
        self.kind.short_name(&self.fields)
    }

    /// The attributes that the file sets, and that count only for a new object.
    pub(crate) fn unreadable(&self) -> impl Iterator<Item = &provision::Attribute> {
        self.kind
            .inputs()
            .filter(|it| it.source == Source::Request && !get(&self.fields, &it.name).is_null())
    }

    /// Returns the complete attributes: the file's, merged into those of `current` or into the defaults.
    pub(crate) fn wanted(&self, current: Option<&Values>) -> Values {
        // These are replaced as a whole. A merge could leave a source or a port open that the file does not show.
        if ["firewall", "standby"].contains(&self.kind.name.as_str()) {
            let mut wanted = self.fields.clone();

            // A file may name a standby's sites without their projects.
            for name in ["to", "witness"] {
                let site = current.map_or("", |current| provision::text(current, name));
                if site.split_once('/').is_some_and(|(provider, _)| get(&wanted, name) == provider)
                {
                    wanted.insert(name.to_owned(), site.into());
                }
            }
            return self.kind.complete(&wanted);
        }

        let mut old = current.map(|it| self.kind.complete(it)).unwrap_or_default();
        // A default follows the attributes that it depends on.
        let followers = self.kind.inputs().filter(|it| !it.input.default_with.is_empty());
        for attribute in followers.filter(|it| !self.fields.contains_key(&it.name)) {
            if *get(&old, &attribute.name) == attribute.default_beside(&old) {
                old.remove(&attribute.name);
            }
        }
        let mut merged = Value::Object(old);
        merge(&mut merged, &self.fields.clone().into());
        self.kind.complete(merged.as_object().unwrap_or(&Values::new()))
    }
}
