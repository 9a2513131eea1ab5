//! The schemas of resources and data sources.

use anyhow::Result;
use serde_json::{Value, json};

use super::{
    dynamic::{self, is_dynamic},
    plugin::{self, nested::Nesting},
    private::VERSION,
    value::{self, untyped},
    vm,
};
use crate::{Attribute, Change, Kind, Role, Shape, Source, Values};

/// The attribute that counts the changes of secrets. A plan cannot show write-only values.
pub(super) const SECRETS_VERSION: &str = "secrets_version";
/// The provider's setting that lets a state move to another cluster.
pub(super) const FORMER_CLUSTERS: &str = "former_clusters";
pub(super) const ACCEPT_LOSSES: &str = "accept_losses";
/// Terraform reserves the first name, so the attribute has the second.
const RENAMED: (&str, &str) = ("provider", "provider_name");

/// The party that sets a field.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Usage {
    Required,
    Optional,
    /// The provider sets it if the user does not.
    Defaulted,
    /// Optional, and in no plan or state.
    WriteOnly,
    Computed,
}

/// An attribute as Terraform sees it.
pub(super) struct Field {
    pub(super) name: String,
    pub(super) description: String,
    pub(super) shape: Shape<Field>,
    pub(super) usage: Usage,
    pub(super) is_sensitive: bool,
}

impl Field {
    /// Returns an optional field that only the provider reads.
    pub(super) fn local(name: &str, shape: Shape<Field>, description: &str) -> Field {
        let (name, description) = (name.to_owned(), description.to_owned());
        Field { name, description, shape, usage: Usage::Optional, is_sensitive: false }
    }

    fn of(attribute: &Attribute, usage: Usage, nested: &dyn Fn(&Attribute) -> Vec<Field>) -> Field {
        fn convert(shape: &Shape, nested: &dyn Fn(&Attribute) -> Vec<Field>) -> Shape<Field> {
            match shape {
                Shape::Bool => Shape::Bool,
                Shape::Number => Shape::Number,
                Shape::Text => Shape::Text,
                Shape::Bytes => Shape::Bytes,
                Shape::List(item) => Shape::List(convert(item, nested).into()),
                Shape::Map(item) => Shape::Map(convert(item, nested).into()),
                Shape::Object(fields) => Shape::Object(fields.iter().flat_map(nested).collect()),
            }
        }
        Field {
            name: attribute.name.clone(),
            description: attribute.description.clone(),
            shape: convert(&attribute.shape, nested),
            usage,
            is_sensitive: attribute.input.secret,
        }
    }

    fn to_plugin(&self) -> plugin::Attribute {
        let nested = |nesting: Nesting| plugin::Nested {
            attributes: self.shape.fields().iter().map(Field::to_plugin).collect(),
            nesting: nesting.into(),
        };
        let nested = match &self.shape {
            _ if is_dynamic(self) => None,
            Shape::Object(_) => Some(nested(Nesting::Single)),
            Shape::List(item) if matches!(**item, Shape::Object(_)) => Some(nested(Nesting::List)),
            Shape::Map(item) if matches!(**item, Shape::Object(_)) => Some(nested(Nesting::Map)),
            Shape::Bool
            | Shape::Number
            | Shape::Text
            | Shape::Bytes
            | Shape::List(_)
            | Shape::Map(_) => None,
        };
        plugin::Attribute {
            name: self.name.clone(),
            r#type: if nested.is_some() {
                Vec::new()
            } else if is_dynamic(self) {
                json!("dynamic").to_string().into()
            } else {
                type_of(&self.shape).to_string().into()
            },
            description: self.description.clone(),
            required: self.usage == Usage::Required,
            optional: matches!(self.usage, Usage::Optional | Usage::Defaulted | Usage::WriteOnly),
            computed: matches!(self.usage, Usage::Defaulted | Usage::Computed),
            sensitive: self.is_sensitive,
            write_only: self.usage == Usage::WriteOnly,
            nested,
        }
    }
}

fn type_of(shape: &Shape<Field>) -> Value {
    match shape {
        Shape::Bool => "bool".into(),
        Shape::Number => "number".into(),
        Shape::Text | Shape::Bytes | Shape::Object(_) => "string".into(),
        Shape::List(item) => json!(["list", type_of(item)]),
        Shape::Map(item) => json!(["map", type_of(item)]),
    }
}

/// Returns a normalized value as the state has it: a plain bool or number is never null, so that `false` in a
/// configuration equals an imported value.
pub(super) fn shown(attribute: &Attribute, value: &Value) -> Value {
    let has_zero = matches!(attribute.shape, Shape::Bool | Shape::Number) && !attribute.keeps_zero;
    if value.is_null() && has_zero { attribute.shape.zero() } else { value.clone() }
}

/// Whether the provider sets an input that the configuration leaves out.
pub(super) fn is_defaulted(attribute: &Attribute) -> bool {
    let (input, default) = (&attribute.input, attribute.default_beside(&Values::new()));
    !input.required
        && (input.chosen || !input.default_with.is_empty() || !shown(attribute, &default).is_null())
}

/// Whether an input only decides if the creation succeeds, and says nothing about the object.
pub(super) fn is_check_of_creation(attribute: &Attribute) -> bool {
    attribute.source == Source::Request
        && ["must_freeze", "existing"].contains(&attribute.name.as_str())
}

/// Returns the field of an input, and for a secret also its write-only form.
fn input(attribute: &Attribute, is_nested: bool) -> Vec<Field> {
    fn write_only(attribute: &Attribute) -> Field {
        Field::of(attribute, Usage::WriteOnly, &|it| vec![write_only(it)])
    }
    let usage = match attribute.role {
        // Terraform would refuse a file that has only the write-only form of a required secret.
        Role::Input if attribute.input.required && !attribute.input.secret => Usage::Required,
        Role::Input if !is_nested && is_defaulted(attribute) => Usage::Defaulted,
        Role::Input => Usage::Optional,
        Role::Stable | Role::Output => return Vec::new(),
    };
    let mut field = Field::of(attribute, usage, &|it| input(it, true));
    let timing = match attribute.input.change {
        Change::NextStart if !is_nested => " A change needs a restart.",
        Change::Never if is_check_of_creation(attribute) => " It applies only to the creation.",
        Change::Never if !is_nested => " A change needs a new object.",
        Change::Grows if !is_nested && matches!(attribute.shape, Shape::Bool) => {
            " It is turned on in place; `false` then needs a new object."
        }
        Change::Grows if !is_nested => " It never shrinks.",
        Change::Undeclared | Change::Live | Change::NextStart | Change::Never | Change::Grows => "",
    };
    let known = field.description.contains("next start") || field.description.contains("only grow");
    field.description =
        format!("{}{}", field.description, if known { "" } else { timing }).trim().to_owned();
    if attribute.input.chosen
        && !attribute.input.grants
        && !is_nested
        && attribute.name != "project"
    {
        field.description += " If it is left out, it stays as it is.";
    }

    let name = &attribute.name;
    if attribute.input.required && attribute.input.secret {
        field.description = format!("{} Set either this or `{name}_wo`.", field.description);
    }

    let secret = attribute.input.secret.then(|| Field {
        name: format!("{name}_wo"),
        description: format!("Like `{name}`, but kept out of the plan and the state."),
        ..write_only(attribute)
    });
    [field].into_iter().chain(secret).collect()
}

/// Returns the field of an output, with the nested fields that `is_shown` selects.
fn output(attribute: &Attribute, is_shown: fn(&Attribute) -> bool) -> Vec<Field> {
    let field = || Field::of(attribute, Usage::Computed, &|it| output(it, is_shown));
    is_shown(attribute).then(field).into_iter().collect()
}

/// The attributes of a resource, a data source or the provider.
pub(super) struct Schema {
    pub(super) description: String,
    pub(super) fields: Vec<Field>,
}

impl Schema {
    pub(super) fn of_provider() -> Schema {
        let fields = [
            ("access", "The access file. Default: the one that the command line uses."),
            ("context", "A context of the command line, instead of an access file."),
            (
                "project",
                "The project of new objects that name none. Default: that of the command line.",
            ),
        ];
        let mut fields =
            Vec::from(fields.map(|(name, text)| Field::local(name, Shape::Text, text)));
        fields.push(Field::local(
            FORMER_CLUSTERS,
            Shape::List(Shape::Text.into()),
            "The ids of clusters whose objects are now in this one, as after the failover of a site.",
        ));
        fields.push(Field::local(
            ACCEPT_LOSSES,
            Shape::List(Shape::Text.into()),
            "The losses that changes may have although they cannot be undone, such as firewall or backups.",
        ));
        Schema { description: String::new(), fields }
    }

    pub(super) fn of_resource(kind: &Kind) -> Schema {
        let mut fields: Vec<_> = kind.attributes.iter().flat_map(|it| input(it, false)).collect();
        fields.extend(vm::fields(kind));
        let limit = |name| Field::local(name, Shape::Text, "Such as 90s or 1h. Default: 20m.");
        let limits = Shape::Object(["create", "update", "delete"].map(limit).into());
        fields.push(Field::local("timeouts", limits, "The longest waits."));
        let stable = kind.attributes.iter().filter(|it| it.role == Role::Stable);
        fields.extend(stable.flat_map(|it| output(it, |it| it.role != Role::Output)));
        if kind.inputs().any(|it| !it.secrets().is_empty()) {
            let field =
                Field::local(SECRETS_VERSION, Shape::Number, "Counts the changes of its secrets.");
            fields.push(Field { usage: Usage::Computed, ..field });
        }
        Schema::new(kind, fields)
    }

    pub(super) fn of_data_source(kind: &Kind) -> Schema {
        let is_shown = |it: &Attribute| it.source == Source::Object && !it.input.secret;
        let mut fields: Vec<_> =
            kind.attributes.iter().flat_map(|it| output(it, is_shown)).collect();
        for field in fields.iter_mut().filter(|it| kind.key.contains(&it.name)) {
            let is_optional = kind.inputs().any(|it| it.name == field.name && !it.input.required);
            field.usage = if is_optional { Usage::Defaulted } else { Usage::Required };
        }
        Schema::new(kind, fields)
    }

    fn new(kind: &Kind, mut fields: Vec<Field>) -> Schema {
        fields
            .iter_mut()
            .filter(|it| it.name == RENAMED.0)
            .for_each(|it| RENAMED.1.clone_into(&mut it.name));
        Schema { description: kind.description.clone(), fields }
    }

    pub(super) fn to_plugin(&self) -> plugin::Schema {
        let attributes = self.fields.iter().map(Field::to_plugin).collect();
        plugin::Schema {
            version: VERSION.into(),
            block: Some(plugin::Block { attributes, description: self.description.clone() }),
        }
    }

    /// Encodes an object with exactly the schema's attributes, and without its write-only values. A dynamic value gets
    /// the form that it has in the first of `sources` with an equal one.
    pub(super) fn encode(
        &self,
        values: Option<Values>,
        sources: &[&Decoded],
    ) -> Option<plugin::Encoded> {
        let sources: Vec<_> = sources.iter().map(|source| &source.raw).collect();
        let object = values.map(|mut values| {
            let renamed = values.remove(RENAMED.0);
            values.extend(renamed.map(|value| (RENAMED.1.to_owned(), value)));
            conform_fields(&self.fields, &values.into(), &sources)
        });
        Some(plugin::Encoded { msgpack: value::encode(&object.unwrap_or_default()) })
    }

    /// Decodes an object, and checks its dynamic values.
    pub(super) fn decode(&self, encoded: Option<&plugin::Encoded>) -> Result<Decoded> {
        self.read(value::decode(encoded.map_or(&[], |it| &it.msgpack))?)
    }

    /// Reads a stored state. Since version 2, its dynamic values have their types.
    pub(super) fn read_stored(&self, json: &[u8], version: i64) -> Result<Decoded> {
        fn mark_types(fields: &[Field], object: &mut Value) {
            for field in fields {
                let Some(stored) = object.get_mut(&field.name).filter(|value| value.is_object())
                else {
                    continue;
                };
                if is_dynamic(field) {
                    *stored = value::typed(&stored["type"], stored["value"].clone());
                } else {
                    mark_types(field.shape.fields(), stored);
                }
            }
        }

        let mut stored = serde_json::from_slice(json)?;
        if version < 2 {
            stored = conform_fields(&self.fields, &stored, &[]);
        } else {
            mark_types(&self.fields, &mut stored);
        }
        self.read(stored)
    }

    fn read(&self, raw: Value) -> Result<Decoded> {
        fn convert(fields: &[Field], object: &mut Value, prefix: &str) -> Result<()> {
            for field in fields {
                let Some(value) = object.get_mut(&field.name) else { continue };
                let path = format!("{prefix}{}", field.name);
                if is_dynamic(field) {
                    *value = dynamic::convert(&field.shape, value, &path)?;
                } else {
                    convert(field.shape.fields(), value, &format!("{path}."))?;
                }
            }
            Ok(())
        }

        let mut plain = untyped(&raw);
        convert(&self.fields, &mut plain, "")?;

        let Value::Object(mut values) = plain else { return Ok(Decoded { values: None, raw }) };
        let renamed = values.remove(RENAMED.1);
        values.extend(renamed.map(|value| (RENAMED.0.to_owned(), value)));
        Ok(Decoded { values: Some(values), raw })
    }
}

/// An object that Terraform has sent.
pub(super) struct Decoded {
    /// `None` if it does not exist.
    pub(super) values: Option<Values>,
    /// The object as it came, with the types of its dynamic values.
    raw: Value,
}

/// Returns Terraform's name for an attribute.
pub(super) fn field_name(name: &str) -> &str {
    if name == RENAMED.0 { RENAMED.1 } else { name }
}

/// Returns the name of a kind's resource and data source.
pub(super) fn type_name(kind: &Kind) -> String {
    format!("novacron_{}", kind.name.replace('-', "_"))
}

fn conform_fields(fields: &[Field], object: &Value, sources: &[&Value]) -> Value {
    let value = |field: &Field| {
        let sources: Vec<_> = sources.iter().map(|source| &source[&field.name]).collect();
        let value = conform(&field.shape, &object[&field.name], &sources);

        if field.usage == Usage::WriteOnly {
            Value::Null
        } else if is_dynamic(field) {
            with_type(field, &value, &sources)
        } else {
            value
        }
    };
    fields.iter().map(|field| (field.name.clone(), value(field))).collect()
}

/// Returns a dynamic value as a source has it, or else as a literal.
fn with_type(field: &Field, value: &Value, sources: &[&Value]) -> Value {
    let read = |raw: &Value| dynamic::convert(&field.shape, &untyped(raw), "").ok();
    let wanted = read(value);

    // Terraform accepts no other null than that of the configuration, which is the last source of a plan.
    let mut equal = sources.iter().filter(|source| wanted.is_some() && read(source) == wanted);
    let found = if value.is_null() { equal.next_back() } else { equal.next() };
    found.map_or_else(|| dynamic::as_literal(&untyped(value)), |source| Value::clone(source))
}

fn conform(shape: &Shape<Field>, value: &Value, sources: &[&Value]) -> Value {
    match (shape, value) {
        (Shape::Object(fields), Value::Object(_)) => conform_fields(fields, value, sources),
        (Shape::List(item), Value::Array(items)) => {
            items.iter().map(|it| conform(item, it, &[])).collect()
        }
        (Shape::Map(item), Value::Object(entries)) => {
            entries.iter().map(|(name, it)| (name.clone(), conform(item, it, &[]))).collect()
        }
        _ => value.clone(),
    }
}
