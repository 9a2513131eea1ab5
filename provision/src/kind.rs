//! The kinds of objects, as the .proto files declare them.

use std::{collections::BTreeMap, sync::LazyLock};

use prost_reflect::{
    DescriptorPool, DynamicMessage, FieldDescriptor, MessageDescriptor, MethodDescriptor,
};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::{
    Attribute, Change, Input, Invalid, Role, Shape, Source, Values,
    attribute::{comment, option, option_json},
    get, text,
};

#[expect(clippy::expect_used, reason = "the build has encoded them")]
static POOL: LazyLock<DescriptorPool> = LazyLock::new(|| {
    DescriptorPool::decode(proto::DESCRIPTORS).expect("the descriptors are valid")
});
static KINDS: LazyLock<Vec<Kind>> = LazyLock::new(|| {
    let mut kinds: Vec<_> = POOL.all_messages().filter_map(Kind::new).collect();
    kinds.sort_by(|a, b| a.name.cmp(&b.name));
    kinds
});

/// The attributes from which this program makes an image's files.
const IMAGE_SOURCES: [(&str, &str); 5] = [
    ("from", "A well-known image, such as debian:13."),
    ("disk", "A disk, as a file or URL."),
    ("iso", "A CD or DVD, as a file or URL."),
    ("checksum", "The checksum of `disk` or `iso`, or a file or URL with a list of them."),
    ("from_vm", "A VM whose root disk becomes the image."),
];

/// `Resource` of field.proto.
#[derive(Deserialize)]
struct Resource {
    kind: String,
    key: Vec<String>,
    in_project: bool,
    spec: String,
    ended: String,
    get: String,
    create: String,
    update: String,
    delete: String,
}

/// A kind of object.
#[derive(Debug)]
pub struct Kind {
    /// Such as `vm-group`.
    pub name: String,
    /// The comment of its message.
    pub description: String,
    /// The attributes that identify an object.
    pub key: Vec<String>,
    /// Whether every object belongs to a project.
    pub in_project: bool,
    /// Its inputs and outputs, with those of its spec in place of that.
    pub attributes: Vec<Attribute>,
    pub(crate) get: MethodDescriptor,
    pub(crate) create: Option<MethodDescriptor>,
    pub(crate) update: Option<MethodDescriptor>,
    pub(crate) delete: Option<MethodDescriptor>,
    /// The object's message and that of its spec. A request may have either as its body.
    pub(crate) bodies: Vec<MessageDescriptor>,
    spec: Vec<String>,
    ended: String,
}

/// Finds a method of the API.
pub(crate) fn method(name: &str) -> Option<MethodDescriptor> {
    POOL.services().find_map(|service| service.methods().find(|it| it.name() == name))
}

fn is_declared(field: &FieldDescriptor, name: &str) -> bool {
    option_json(&field.options(), name).is_some()
}

impl Kind {
    /// All kinds, by name.
    #[must_use]
    pub fn all() -> &'static [Kind] {
        &KINDS
    }

    /// Finds a kind by its exact name.
    #[must_use]
    pub fn named(name: &str) -> Option<&'static Kind> {
        KINDS.iter().find(|kind| kind.name == name)
    }

    fn new(object: MessageDescriptor) -> Option<Kind> {
        let declared: Resource = option(&object.options(), "resource")?;
        let path: Vec<_> = declared.spec.split_terminator('.').map(str::to_owned).collect();
        let nested = |message: MessageDescriptor, name: &String| {
            message.get_field_by_name(name)?.kind().as_message().cloned()
        };
        let spec = path.iter().try_fold(object.clone(), nested).filter(|_| !path.is_empty());
        let own = object.fields().filter(|it| it.name() != declared.spec);
        let fields = own.chain(spec.iter().flat_map(MessageDescriptor::fields));
        let mut kind = Kind {
            description: comment(object.parent_file_descriptor_proto(), object.path()),
            attributes: fields.map(|it| Attribute::new(&it, Role::Output)).collect(),
            name: declared.kind,
            key: declared.key,
            in_project: declared.in_project,
            get: method(&declared.get)?,
            create: method(&declared.create),
            update: method(&declared.update),
            delete: method(&declared.delete),
            bodies: [object].into_iter().chain(spec).collect(),
            spec: path,
            ended: declared.ended,
        };
        kind.add_fields_of_calls();
        Some(kind)
    }

    fn add_fields_of_calls(&mut self) {
        let Some(create) = &self.create else { return };
        for attribute in self.attributes.iter_mut().filter(|it| it.role == Role::Input) {
            let calls = [create].into_iter().chain(&self.update);
            for field in calls.filter_map(|it| it.input().get_field_by_name(&attribute.name)) {
                let has_default = attribute.input.chosen || !attribute.input.default.is_empty();
                attribute.keeps_zero |= field.supports_presence() && has_default;
                if attribute.description.is_empty() {
                    attribute.description = Attribute::new(&field, Role::Input).description;
                }
            }
        }
        let messages = [
            (create.input(), "input", Source::Request),
            (create.output(), "output", Source::Response),
        ];
        for (message, option, source) in messages {
            let fields = message.fields().filter(|it| is_declared(it, option));
            self.attributes
                .extend(fields.map(|it| Attribute { source, ..Attribute::new(&it, Role::Input) }));
        }
        let sources = IMAGE_SOURCES.iter().filter(|_| self.name == "image");
        self.attributes.extend(sources.map(|(name, description)| Attribute {
            name: (*name).to_owned(),
            description: (*description).to_owned(),
            shape: Shape::Text,
            role: Role::Input,
            source: Source::Request,
            input: Input { change: Change::Never, ..Input::default() },
            keeps_zero: false,
            field: None,
        }));
    }

    /// Whether users create objects of this kind.
    #[must_use]
    pub const fn is_managed(&self) -> bool {
        self.create.is_some()
    }

    /// Whether an object belongs either to a project or to the whole cluster.
    #[must_use]
    pub fn has_optional_project(&self) -> bool {
        !self.in_project
            && self.key != ["project"]
            && self.inputs().any(|row| row.name == "project")
    }

    /// Whether its objects have a value without being created, as settings do. A deletion only resets it.
    #[must_use]
    pub fn is_only_set(&self) -> bool {
        self.create == self.delete
    }

    /// The attributes that users set.
    pub fn inputs(&self) -> impl Iterator<Item = &Attribute> {
        self.attributes.iter().filter(|it| it.role == Role::Input)
    }

    /// Whether this program must make files before it creates the object.
    #[must_use]
    pub fn needs_files(&self, wanted: &Values) -> bool {
        self.inputs().any(|it| it.field.is_none() && !get(wanted, &it.name).is_null())
    }

    /// Names an object for users, as in `vm-group web`.
    #[must_use]
    pub fn describe(&self, values: &Values) -> String {
        format!("{} {}", if self.name == "vm" { "VM" } else { &self.name }, self.short_name(values))
    }

    /// Returns an object's key without its project, unless that is the whole key.
    #[must_use]
    pub fn short_name(&self, values: &Values) -> String {
        let names = self.key.iter().filter(|it| *it != "project" || self.key.len() == 1);
        names.map(|it| text(values, it)).filter(|it| !it.is_empty()).collect::<Vec<_>>().join("/")
    }

    /// Turns a response into attributes. `None` if the object lacks its spec.
    pub(crate) fn flatten(&self, object: Value) -> Option<Values> {
        let spec = self.spec.iter().fold(&object, |value, name| &value[name]).as_object()?.clone();
        let Value::Object(mut values) = object else { return None };
        values.extend(spec);
        Some(values)
    }

    /// Whether an object no longer counts as existing, although it can be read.
    pub(crate) fn has_ended(&self, object: &Values) -> bool {
        *get(object, &self.ended) == true
    }

    /// Returns all inputs, normalized and with their defaults. Equal descriptions give equal results.
    #[must_use]
    pub fn complete(&self, values: &Values) -> Values {
        let normalized = |it: &Attribute| {
            let mut value = get(values, &it.name).clone();
            // A list's items are in the object's own project, unless they name another.
            for item in value.as_array_mut().into_iter().flatten().filter_map(Value::as_object_mut)
            {
                item.retain(|name, value| name != "project" || value != get(values, "project"));
            }
            (it.name.clone(), it.normalize(&value))
        };
        let set: Values = self.inputs().map(normalized).collect();
        let complete = |it: &Attribute| match get(&set, &it.name) {
            Value::Null => (it.name.clone(), it.default_beside(&set)),
            value @ (Value::Bool(_)
            | Value::Number(_)
            | Value::String(_)
            | Value::Array(_)
            | Value::Object(_)) => (it.name.clone(), value.clone()),
        };
        self.inputs().map(complete).collect()
    }

    /// Checks the values that need no cluster.
    ///
    /// # Errors
    /// If a number or Base64 does not fit its field, or an empty value or a null would widen a rule.
    pub fn check(&self, values: &Values) -> Result<(), Invalid> {
        for Attribute { name, input, .. } in self.inputs() {
            let value = get(values, name);
            if name == "project" && *value == "" {
                let all = if self.in_project { "" } else { ", write `-` for the whole cluster" };
                return Err(Invalid(format!("`project` is empty; name one{all}, or leave it out")));
            }
            if !input.if_empty.is_empty() && [json!([]), json!({}), json!("")].contains(value) {
                let (effect, remedy) =
                    (&input.if_empty, "give it a value or, if you mean that, remove it");
                return Err(Invalid(format!("`{name}` is empty, which would {effect}; {remedy}")));
            }
        }
        for attribute in self.inputs() {
            attribute.check_nulls(&attribute.name, get(values, &attribute.name))?;

            let (name, value) =
                (&attribute.name, attribute.normalize(get(values, &attribute.name)));
            let Some(field) = attribute.field.as_ref().filter(|_| !value.is_null()) else {
                continue;
            };
            let read =
                DynamicMessage::deserialize(field.parent_message().clone(), json!({name: value}));
            read.map_err(|error| {
                let problem = error.to_string();
                let is_number =
                    ["out of range", "to fit in target type"].iter().any(|it| problem.contains(it));
                let problem =
                    if is_number { "a number is negative or too large" } else { &problem };
                Invalid(format!("`{name}`: {problem}"))
            })?;
        }
        Ok(())
    }

    /// Returns the objects that the values name, as their kinds by their names.
    #[must_use]
    pub fn references<'a>(&'a self, values: &'a Values) -> BTreeMap<&'a str, &'a str> {
        let mut found = BTreeMap::new();
        self.inputs().for_each(|it| it.add_references(get(values, &it.name), &mut found));
        found
    }

    /// Returns the kinds that its objects can name.
    #[must_use]
    pub fn needs(&self) -> Vec<&'static Kind> {
        let (mut attributes, mut kinds): (Vec<_>, _) = (self.inputs().collect(), Vec::new());
        while let Some(attribute) = attributes.pop() {
            kinds.extend(Kind::named(&attribute.input.refers));
            attributes.extend(attribute.inputs());
        }
        kinds
    }

    /// Its position in the order of creation, which is after all kinds that it needs.
    #[must_use]
    pub fn rank(&self) -> usize {
        self.needs().into_iter().map(|it| it.rank() + 1).max().unwrap_or(0)
    }
}
