//! The calls that create, change and delete an object. Nothing here talks to a cluster.

use prost_reflect::{FieldDescriptor, MethodDescriptor};
use serde_json::{Value, json};

use crate::{
    Attribute, Kind, Shape, Source, Values, attribute::option_json, get, kind::method, text,
};

/// A request that still lacks its mutation.
#[derive(Clone, Debug)]
pub struct Call {
    pub(crate) method: MethodDescriptor,
    pub(crate) fields: Values,
    /// The paths of the fields that have a value of an attribute.
    mask: Vec<String>,
    /// The names of these attributes.
    pub(crate) attributes: Vec<String>,
}

impl Call {
    fn field(&self, name: &str) -> Option<FieldDescriptor> {
        self.method.input().get_field_by_name(name)
    }

    /// Sets a field of the request.
    pub(crate) fn with(mut self, name: &str, value: impl Into<Value>) -> Call {
        self.fields.insert(name.to_owned(), value.into());
        self
    }

    /// Puts an attribute's value into the request's body, or else into `field`. Does nothing if it has neither.
    fn put(&mut self, kind: &Kind, attribute: &Attribute, field: &str, value: Value) {
        let is_body = |it: &FieldDescriptor| {
            let kind_of_field = it.kind();
            let body = kind_of_field.as_message().filter(|it| kind.bodies.contains(it));
            body.is_some_and(|it| it.get_field_by_name(field).is_some())
        };
        let body = self.method.input().fields().find(is_body);
        if let Some(body) = body {
            self.fields.entry(body.name()).or_insert_with(|| json!({}))[field] = value;
            self.mask.push(format!("{}.{field}", body.name()));
        } else if let Some(own) = self.field(field) {
            // An absent optional field would keep its value.
            let is_reset = value.is_null() && own.supports_presence() && !attribute.input.chosen;
            let value = if is_reset { attribute.shape.zero() } else { value };
            if value.is_null() && attribute.source == Source::Request {
                return;
            }
            match (self.fields.get_mut(field), value) {
                (Some(Value::Object(entries)), Value::Object(more)) => entries.extend(more),
                (_, value) => drop(self.fields.insert(field.to_owned(), value)),
            }
            self.mask.push(field.to_owned());
        } else {
            return;
        }
        self.attributes.push(attribute.name.clone());
    }

    /// Returns the request as JSON.
    pub(crate) fn message(&self) -> Values {
        let mut fields = self.fields.clone();
        if self.field("update_mask").is_some() {
            fields.insert("update_mask".to_owned(), self.mask.join(",").into());
        }
        fields
    }
}

/// Splits `METHOD.FIELD`.
fn target(text: &str) -> Option<(MethodDescriptor, &str)> {
    let (name, field) = text.split_once('.').unwrap_or((text, ""));
    Some((method(name)?, field))
}

/// Returns the items of `list` that `other` lacks, or likewise the keys of a map. Letter case counts only in keys.
fn missing(list: &Value, other: &Value) -> Vec<Value> {
    if let Value::Object(entries) = list {
        return entries
            .keys()
            .filter(|key| other.get(key).is_none())
            .map(|key| key.as_str().into())
            .collect();
    }
    let others = || other.as_array().into_iter().flatten().map(Value::to_string);
    let is_missing = |item: &&Value| !others().any(|it| it.eq_ignore_ascii_case(&item.to_string()));
    list.as_array().into_iter().flatten().filter(is_missing).cloned().collect()
}

/// The calls of one update.
struct Update<'a> {
    kind: &'a Kind,
    current: &'a Values,
    wanted: &'a Values,
    main: Option<Call>,
    /// The calls that add something, which `main` may need.
    before: Vec<Call>,
    /// The calls that remove something, which `main` may have to release.
    after: Vec<Call>,
}

impl Update<'_> {
    /// Sends a value to `METHOD.FIELD`. A field that is no list gets one call for each item.
    fn send(&mut self, attribute: &Attribute, to: &str, value: Value) {
        let Some((method, field)) = target(to) else { return };
        if let Some(main) = self.main.as_mut().filter(|it| it.method == method) {
            return main.put(self.kind, attribute, field, value);
        }

        let siblings = self.kind.changed_by(&method);
        if siblings.len() > 1 {
            return self.send_together(method, &siblings);
        }

        let is_removal = value.is_null() && !field.is_empty();
        let calls = if is_removal { &mut self.after } else { &mut self.before };
        let items = value.as_array().cloned().unwrap_or_else(|| vec![value]);
        for item in items {
            let mut call = self.kind.call(method.clone(), self.current);
            call.put(self.kind, attribute, field, item);
            calls.push(call);
        }
    }

    /// Makes one call for the attributes that share a method. A move without its `pool` would go to the host.
    fn send_together(&mut self, method: MethodDescriptor, siblings: &[(&Attribute, &str)]) {
        if self.before.iter().chain(&self.after).any(|call| call.method == method) {
            return;
        }

        let mut call = self.kind.call(method, self.current);
        for (attribute, field) in siblings {
            call.put(self.kind, attribute, field, value_of(attribute, self.wanted));
        }

        let old = self.kind.complete(self.current);
        let is_removal = siblings.iter().any(|(Attribute { name, .. }, _)| {
            get(self.wanted, name).is_null() && get(&old, name).is_string()
        });
        if is_removal { self.after.push(call) } else { self.before.push(call) }
    }

    fn replace(&mut self, attribute: &Attribute, old: &Value, new: &Value) {
        let (by, removed_by) = (&attribute.input.by, &attribute.input.removed_by);
        let (removed, added) = match attribute.shape {
            _ if removed_by.is_empty() => {
                return self.send(attribute, by, attribute.with_defaults(new));
            }
            // In one field for both, an empty value removes an entry.
            Shape::Map(_) if by == removed_by => {
                let keys = missing(old, new).into_iter();
                (keys.filter_map(|key| Some((key.as_str()?.to_owned(), ""))).collect(), new.clone())
            }
            Shape::Map(_) => (missing(old, new).into(), new.clone()),
            Shape::List(_) => (missing(old, new).into(), missing(new, old).into()),
            Shape::Bool | Shape::Number | Shape::Text | Shape::Bytes | Shape::Object(_) => {
                (old.clone(), new.clone())
            }
        };
        for (to, value) in [(removed_by, removed), (by, added)] {
            if !value.is_null() && value != json!([]) && value != json!({}) {
                self.send(attribute, to, value);
            }
        }
    }

    /// A VM's power has a call for each value, and comes last so that the guest starts with all changes.
    fn switch_power(&mut self, old: &Value, new: &Value) {
        let names: &[&str] = match (old.as_str(), new.as_str()) {
            (Some("paused"), Some("running")) => &["ResumeVm"],
            (_, Some("running")) => &["StartVm"],
            (Some("stopped"), Some("paused")) => &["StartVm", "PauseVm"],
            (_, Some("paused")) => &["PauseVm"],
            (_, Some("stopped")) => &["StopVm"],
            _ => &[],
        };
        self.after.extend(names.iter().filter_map(|name| self.kind.verb(name, self.current)));
    }
}

impl Kind {
    /// Returns a request that has only the object's key and the options that tools set.
    pub(crate) fn call(&self, method: MethodDescriptor, object: &Values) -> Call {
        let mut call =
            Call { method, fields: Values::new(), mask: Vec::new(), attributes: self.key.clone() };
        let own = self.name.replace('-', "_");
        for name in &self.key {
            let (field, value) = match (name.as_str(), text(object, "id")) {
                ("name", id) => (
                    if call.field(&own).is_some() { own.as_str() } else { "name" },
                    if id.is_empty() { text(object, name) } else { id },
                ),
                (name, _) => (name, text(object, name)),
            };
            call = call.with(field, value);
        }
        let request = call.method.input();
        let options = request
            .fields()
            .filter(|it| option_json(&it.options(), "tools_set") == Some(true.into()));
        options.fold(call, |call, field| call.with(field.name(), true))
    }

    /// Returns a call of this name for an object.
    pub(crate) fn verb(&self, name: &str, object: &Values) -> Option<Call> {
        Some(self.call(method(name)?, object))
    }

    /// Returns the attributes that a method other than the update changes, each with its field in the request.
    fn changed_by(&self, method: &MethodDescriptor) -> Vec<(&Attribute, &str)> {
        let fields = self.inputs().filter_map(|attribute| {
            let (name, field) = attribute.input.by.split_once('.')?;
            (name == method.name()).then_some((attribute, field))
        });
        fields.collect()
    }

    fn other_inputs(&self) -> impl Iterator<Item = &Attribute> {
        self.inputs().filter(|it| !self.key.contains(&it.name))
    }

    /// Returns the call that creates an object with these [complete](Kind::complete) values. It may not take them all.
    #[must_use]
    pub fn creation(&self, wanted: &Values) -> Option<Call> {
        let mut call = self.call(self.create.clone()?, wanted);
        for attribute in self.other_inputs() {
            let own = target(&attribute.input.by).filter(|(method, _)| *method == call.method);
            let field = own.map_or(attribute.name.as_str(), |(_, field)| field);
            call.put(self, attribute, field, value_of(attribute, wanted));
        }
        if call.field("create_only").is_some() {
            call = call.with("create_only", true);
        }
        Some(if self.name == "vm" {
            call.with("stopped", text(wanted, "power") == "stopped")
        } else {
            call
        })
    }

    /// Returns the calls that give the `changed` attributes their [complete](Kind::complete) values.
    #[must_use]
    pub fn changes(&self, current: &Values, wanted: &Values, changed: &[&Attribute]) -> Vec<Call> {
        let main = self.update.clone().map(|method| self.call(method, current));
        let mut update =
            Update { kind: self, current, wanted, main, before: Vec::new(), after: Vec::new() };
        let old = self.complete(current);
        let (own, others): (Vec<&Attribute>, Vec<&Attribute>) =
            changed.iter().partition(|it| it.input.by.is_empty());
        for attribute in others.iter().filter(|it| it.name != "power") {
            update.replace(attribute, get(&old, &attribute.name), get(wanted, &attribute.name));
        }
        if others.iter().any(|it| it.name == "power") {
            update.switch_power(get(&old, "power"), get(wanted, "power"));
        }
        let Update { main, before, after, .. } = update;
        let main = main.filter(|it| !own.is_empty() || !it.mask.is_empty());
        let main = main
            .map(|main| self.fill(main, current, wanted, &own))
            .filter(|it| !it.mask.is_empty());
        before.into_iter().chain(main).chain(after).collect()
    }

    /// Adds the `changed` attributes to an update, and the others that it needs.
    fn fill(
        &self,
        mut call: Call,
        current: &Values,
        wanted: &Values,
        changed: &[&Attribute],
    ) -> Call {
        let is_whole = call.field("update_mask").is_none();
        // The cluster checks them together, such as credentials and their profile.
        let has_unreadable = changed.iter().any(|it| it.source == Source::Request);
        for attribute in self.other_inputs().filter(|it| it.input.by.is_empty()) {
            let is_changed = changed.iter().any(|it| it.name == attribute.name);
            if is_whole || is_changed || (has_unreadable && attribute.source == Source::Request) {
                call.put(self, attribute, &attribute.name, value_of(attribute, wanted));
            }
        }
        match is_whole && call.field("etag").is_some() {
            true => call.with("etag", get(current, "etag").clone()),
            false => call,
        }
    }

    /// Returns the calls that delete an object. It is detached first, unless its VM is protected.
    #[must_use]
    pub fn deletion(&self, current: &Values) -> Vec<Call> {
        let attached = self.inputs().filter(|it| !text(current, &it.name).is_empty());
        let detachments = attached.filter_map(|it| self.verb(&it.input.removed_by, current));
        let detachments = detachments.map(|call| match call.field("for_deletion") {
            Some(_) => call.with("for_deletion", true),
            None => call,
        });
        detachments.chain(self.delete.clone().map(|method| self.call(method, current))).collect()
    }
}

fn value_of(attribute: &Attribute, wanted: &Values) -> Value {
    attribute.with_defaults(get(wanted, &attribute.name))
}
