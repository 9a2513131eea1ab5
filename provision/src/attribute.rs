//! The attributes of a kind, and the one form in which their values are compared.

use std::collections::BTreeMap;

use prost_reflect::{
    DynamicMessage, FieldDescriptor, Kind as Type, MessageDescriptor, ReflectMessage,
    SerializeOptions, prost_types::FileDescriptorProto,
};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::{Value, json};

use crate::{Invalid, Values};

/// The type of a value. An object has fields of the type `F`.
#[derive(Clone, Debug)]
pub enum Shape<F = Attribute> {
    /// True or false.
    Bool,
    /// Any number.
    Number,
    /// UTF-8.
    Text,
    /// Base64.
    Bytes,
    /// Items of one type.
    List(Box<Shape<F>>),
    /// Names that users choose, with values of one type.
    Map(Box<Shape<F>>),
    /// Fixed fields.
    Object(Vec<F>),
}

impl<F> Shape<F> {
    /// The fields of the object, or of each item.
    #[must_use]
    pub fn fields(&self) -> &[F] {
        match self {
            Shape::Object(fields) => fields,
            Shape::List(item) | Shape::Map(item) => item.fields(),
            Shape::Bool | Shape::Number | Shape::Text | Shape::Bytes => &[],
        }
    }

    /// The value that protobuf leaves out; null for all but scalars.
    pub(crate) fn zero(&self) -> Value {
        match self {
            Shape::Bool => false.into(),
            Shape::Number => 0.into(),
            Shape::Text | Shape::Bytes => "".into(),
            Shape::List(_) | Shape::Map(_) | Shape::Object(_) => Value::Null,
        }
    }
}

/// `Input.Change` of field.proto.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[allow(missing_docs, reason = "field.proto has the documentation")]
pub enum Change {
    #[default]
    Undeclared,
    Live,
    NextStart,
    Never,
    Grows,
}

/// `Input` of field.proto.
#[derive(Clone, Debug, Default, Deserialize)]
#[allow(missing_docs, reason = "field.proto has the documentation")]
pub struct Input {
    pub change: Change,
    pub required: bool,
    pub default: String,
    pub default_with: Vec<String>,
    pub derived: String,
    pub chosen: bool,
    pub unordered: bool,
    pub secret: bool,
    pub refers: String,
    pub by: String,
    pub removed_by: String,
    pub if_empty: String,
    pub restricts: bool,
    pub grants: bool,
}

#[derive(Deserialize)]
struct Output {
    stable: bool,
    secret: bool,
}

/// The party that sets an attribute.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// The user. A nested field has this role unless it declares another.
    Input,
    /// The cluster, and only when an input changes.
    Stable,
    /// The cluster, at any time.
    Output,
}

/// The message that has an attribute.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// The object or its spec.
    Object,
    /// Only requests, so it cannot be read back.
    Request,
    /// Only the response to the creation.
    Response,
}

/// A field of an object.
#[derive(Clone, Debug)]
pub struct Attribute {
    /// As in the .proto file.
    pub name: String,
    /// The field's comment.
    pub description: String,
    /// Its type.
    pub shape: Shape,
    /// The party that sets it.
    pub role: Role,
    /// The message that has it.
    pub source: Source,
    /// Its options. An output has only `secret`.
    pub input: Input,
    /// Whether 0, false and the empty text differ from an absent value.
    pub(crate) keeps_zero: bool,
    /// `None` for an attribute that the API lacks.
    pub(crate) field: Option<FieldDescriptor>,
}

/// Converts a message to JSON with the names of the .proto files, and with zeros.
pub(crate) fn to_json(message: &DynamicMessage) -> Value {
    let options = SerializeOptions::new()
        .use_proto_field_name(true)
        .stringify_64_bit_integers(false)
        .skip_default_fields(false);
    message.serialize_with_options(serde_json::value::Serializer, &options).unwrap_or_default()
}

/// Returns an option of field.proto as JSON, if it is set.
pub(crate) fn option_json(options: &DynamicMessage, name: &str) -> Option<Value> {
    let extension =
        options.descriptor().parent_pool().get_extension_by_name(&format!("novacron.{name}"))?;
    let value = options.has_extension(&extension).then(|| options.get_extension(&extension))?;
    value.as_message().map(to_json).or_else(|| value.as_bool().map(Value::from))
}

pub(crate) fn option<T: DeserializeOwned>(options: &DynamicMessage, name: &str) -> Option<T> {
    serde_json::from_value(option_json(options, name)?).ok()
}

/// Returns the comment before the element at `path`, as one line.
pub(crate) fn comment(file: &FileDescriptorProto, path: &[i32]) -> String {
    let mut locations = file.source_code_info.iter().flat_map(|it| &it.location);
    let text = locations.find(|it| it.path == path).map_or("", |it| it.leading_comments());
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn object(message: &MessageDescriptor, derived: &str) -> Shape {
    let mut fields: Vec<_> = message.fields().map(|it| Attribute::new(&it, Role::Input)).collect();
    fields.iter_mut().filter(|it| it.name == derived).for_each(|it| it.input.default.clear());
    Shape::Object(fields)
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the enum belongs to another crate")]
fn shape(field: &FieldDescriptor, derived: &str) -> Shape {
    let item = match field.kind() {
        Type::Message(entry) if field.is_map() => {
            return Shape::Map(shape(&entry.map_entry_value_field(), "").into());
        }
        Type::Message(message) => object(&message, derived),
        Type::Bool => Shape::Bool,
        Type::String | Type::Enum(_) => Shape::Text,
        Type::Bytes => Shape::Bytes,
        _ => Shape::Number,
    };
    if field.is_list() { Shape::List(item.into()) } else { item }
}

impl Attribute {
    /// `role` applies if the field declares none.
    pub(crate) fn new(field: &FieldDescriptor, role: Role) -> Attribute {
        let options = field.options();
        let (role, input) = match (option(&options, "input"), option(&options, "output")) {
            (Some(input), _) => (Role::Input, input),
            (None, Some(Output { stable, secret })) => (
                if stable { Role::Stable } else { Role::Output },
                Input { secret, ..Input::default() },
            ),
            (None, None) => (role, Input::default()),
        };
        Attribute {
            name: field.name().to_owned(),
            description: comment(
                field.parent_message().parent_file_descriptor_proto(),
                field.path(),
            ),
            shape: shape(field, &input.derived),
            role,
            source: Source::Object,
            input,
            keeps_zero: field.supports_presence(),
            field: Some(field.clone()),
        }
    }

    /// Its name in the API's JSON.
    #[must_use]
    pub fn json_name(&self) -> &str {
        self.field.as_ref().map_or(&self.name, FieldDescriptor::json_name)
    }

    /// Whether it is a field of a spec.
    #[must_use]
    pub fn is_in_spec(&self) -> bool {
        self.field.as_ref().is_some_and(|it| it.parent_message().name().ends_with("Spec"))
    }

    /// The nested fields that users set.
    pub fn inputs(&self) -> impl Iterator<Item = &Attribute> {
        self.shape.fields().iter().filter(|it| it.role == Role::Input)
    }

    /// Whether an empty object equals an absent one.
    fn is_always_present(&self) -> bool {
        self.input.default == "{}"
    }

    fn parse(&self, default: &str) -> Value {
        match self.shape {
            _ if default.is_empty() => Value::Null,
            Shape::Text => default.into(),
            Shape::Bool
            | Shape::Number
            | Shape::Bytes
            | Shape::List(_)
            | Shape::Map(_)
            | Shape::Object(_) => {
                self.normalize(&serde_json::from_str(default).unwrap_or_default())
            }
        }
    }

    /// Returns the attributes on which the default depends, each with the default that applies if it is set.
    pub(crate) fn conditional_defaults(&self) -> impl Iterator<Item = (&str, &str)> {
        self.input.default_with.iter().filter_map(|it| it.split_once('='))
    }

    /// Returns the value that an absent one stands for, beside these normalized attributes.
    #[must_use]
    pub fn default_beside(&self, others: &Values) -> Value {
        let found =
            self.conditional_defaults().find(|(name, _)| !crate::get(others, name).is_null());
        self.parse(found.map_or(&self.input.default, |(_, default)| default))
    }

    /// Returns the form in which equal values are equal: without zeros, nested defaults and outputs, and with sorted sets.
    #[must_use]
    pub fn normalize(&self, value: &Value) -> Value {
        let mut value = self.normalize_as(&self.shape, value);
        if let (Value::Array(items), true) = (&mut value, self.input.unordered) {
            items.sort_by_key(Value::to_string);
            items.dedup();
        }
        let is_absent = match &value {
            Value::Array(items) => items.is_empty(),
            Value::Object(fields) => {
                fields.is_empty()
                    && (matches!(self.shape, Shape::Map(_)) || self.is_always_present())
            }
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {
                !self.keeps_zero && value == self.shape.zero()
            }
        };
        if is_absent { Value::Null } else { value }
    }

    fn normalize_as(&self, shape: &Shape, value: &Value) -> Value {
        match (shape, value) {
            (Shape::List(item), Value::Array(items)) => items
                .iter()
                .filter(|it| !it.is_null())
                .map(|it| self.normalize_as(item, it))
                .collect(),
            (Shape::Map(_), Value::Object(entries)) => {
                entries.clone().into_iter().filter(|(_, value)| !value.is_null()).collect()
            }
            (Shape::Object(_), Value::Object(_)) => {
                let fields = self.inputs().map(|it| (it, it.normalize(&value[&it.name])));
                let set = fields.filter(|(it, value)| {
                    !value.is_null() && *value != it.parse(&it.input.default)
                });
                set.map(|(it, value)| (it.name.clone(), value)).collect()
            }
            _ => value.clone(),
        }
    }

    /// Returns a normalized value with its nested defaults, since some calls keep what is absent.
    pub(crate) fn with_defaults(&self, value: &Value) -> Value {
        match (value, &self.shape) {
            (Value::Null, _) if self.is_always_present() => self.with_defaults(&json!({})),
            (Value::Null, _) => self.parse(&self.input.default),
            (Value::Array(items), _) => items.iter().map(|it| self.with_defaults(it)).collect(),
            (Value::Object(_), Shape::Object(_) | Shape::List(_)) => {
                let fields =
                    self.inputs().map(|it| (it.name.clone(), it.with_defaults(&value[&it.name])));
                fields.filter(|(_, value)| !value.is_null()).collect()
            }
            _ => value.clone(),
        }
    }

    /// Refuses a null entry that would lift a limit, as an unset variable gives. `path` leads to the value.
    pub(crate) fn check_nulls(&self, path: &str, value: &Value) -> Result<(), Invalid> {
        let refuse = |path: String, effect: &str| {
            Err(Invalid(format!(
                "`{path}` is null, which would {effect}; give it a value or, if you mean that, remove it"
            )))
        };

        match (value, &self.shape) {
            (Value::Array(items), _) => {
                let first_null = items.iter().position(Value::is_null);
                if let Some(index) = first_null.filter(|_| self.input.restricts) {
                    return refuse(format!("{path}[{index}]"), "lift a limit");
                }
                if first_null.is_some()
                    && items.iter().all(Value::is_null)
                    && !self.input.if_empty.is_empty()
                {
                    return refuse(format!("{path}[0]"), &self.input.if_empty);
                }
                Ok(())
            }
            (Value::Object(entries), Shape::Map(_)) => {
                let null =
                    entries.iter().find(|(_, value)| value.is_null() && self.input.restricts);
                null.map_or(Ok(()), |(key, _)| refuse(format!("{path}.{key}"), "lift a limit"))
            }
            (Value::Object(_), _) => self.inputs().try_for_each(|field| {
                field.check_nulls(&format!("{path}.{}", field.name), &value[&field.name])
            }),
            (Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_), _) => Ok(()),
        }
    }

    /// Returns the paths of the secrets in it, each with its attribute. No list has secrets.
    pub(crate) fn secrets(&self) -> Vec<(Vec<&str>, &Attribute)> {
        if self.input.secret {
            return vec![(vec![&self.name], self)];
        }
        let nested = self.inputs().flat_map(Attribute::secrets);
        nested.map(|(path, secret)| ([vec![self.name.as_str()], path].concat(), secret)).collect()
    }

    /// Adds the objects that a value names, as their kinds by their names.
    pub(crate) fn add_references<'a>(
        &'a self,
        value: &'a Value,
        found: &mut BTreeMap<&'a str, &'a str>,
    ) {
        let mut add = |name: &'a str| {
            if !self.input.refers.is_empty() {
                // Such as `PROVIDER/REGION` and `load:GROUP`.
                found.extend(name.split(['/', ':']).map(|part| (part, self.input.refers.as_str())));
            }
        };
        match (value, &self.shape) {
            (Value::String(name), _) => add(name),
            (Value::Object(entries), Shape::Map(_)) => entries.keys().for_each(|name| add(name)),
            (Value::Object(_), _) => {
                self.inputs().for_each(|it| it.add_references(&value[&it.name], found))
            }
            (Value::Array(items), _) => items.iter().for_each(|it| self.add_references(it, found)),
            (Value::Null | Value::Bool(_) | Value::Number(_), _) => {}
        }
    }

    /// Whether a number in `new` is below its counterpart in `old`, or has none. Normalized, false is none.
    #[must_use]
    pub fn shrinks(old: &Value, new: &Value) -> bool {
        match (old, new) {
            (Value::Number(old), Value::Number(new)) => new.as_f64() < old.as_f64(),
            (Value::Array(old), Value::Array(new)) => {
                old.len() != new.len() || old.iter().zip(new).any(|(a, b)| Attribute::shrinks(a, b))
            }
            (Value::Object(old), Value::Object(_)) => {
                old.iter().any(|(name, it)| Attribute::shrinks(it, &new[name]))
            }
            (Value::Null, Value::Array(_)) => true,
            _ => !old.is_null() && new.is_null(),
        }
    }
}
