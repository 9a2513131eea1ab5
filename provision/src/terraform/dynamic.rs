//! Nested objects as values of any type.
//!
//! Terraform converts a value to the type of its attribute, and silently drops the keys that the type lacks. So the
//! schema gives these attributes no type, and the provider checks and converts them. It must then return each value with
//! the type that it came with.

use serde_json::{Map, Value, json};

use super::{
    schema::{Field, Usage},
    value::{is_unknown, typed},
};
use crate::{Invalid, Shape};

/// Whether an attribute has no type in the schema. A secret needs one, and so does the object around it.
pub(super) fn is_dynamic(field: &Field) -> bool {
    fn has_secret(field: &Field) -> bool {
        field.is_sensitive
            || field.usage == Usage::WriteOnly
            || field.shape.fields().iter().any(has_secret)
    }
    !field.shape.fields().is_empty() && field.usage != Usage::Computed && !has_secret(field)
}

/// Converts a value as Terraform would for a type, but refuses unknown keys. `path` names it for users.
pub(super) fn convert(shape: &Shape<Field>, value: &Value, path: &str) -> Result<Value, Invalid> {
    let wrong = |expected: &str| Invalid(format!("`{path}` must be {expected}"));
    if value.is_null() || is_unknown(value) {
        return Ok(value.clone());
    }

    match (shape, value) {
        (Shape::Object(fields), Value::Object(entries)) => convert_object(fields, entries, path),
        (Shape::Map(item), Value::Object(entries)) => entries
            .iter()
            .map(|(key, value)| Ok((key.clone(), convert(item, value, &format!("{path}.{key}"))?)))
            .collect(),
        (Shape::List(item), Value::Array(items)) => items
            .iter()
            .enumerate()
            .map(|(index, value)| convert(item, value, &format!("{path}[{index}]")))
            .collect(),
        (Shape::Text | Shape::Bytes, Value::String(_))
        | (Shape::Number, Value::Number(_))
        | (Shape::Bool, Value::Bool(_)) => Ok(value.clone()),
        (Shape::Text | Shape::Bytes, Value::Number(_) | Value::Bool(_)) => {
            Ok(value.to_string().into())
        }
        (Shape::Number, Value::String(text)) => {
            text.parse().map(Value::Number).map_err(|_| wrong("a number"))
        }
        (Shape::Bool, Value::String(text)) => {
            text.parse().map(Value::Bool).map_err(|_| wrong("true or false"))
        }
        (Shape::Object(_) | Shape::Map(_), _) => Err(wrong("an object, in `{ }`")),
        (Shape::List(_), _) => Err(wrong("a list, in `[ ]`")),
        (Shape::Text | Shape::Bytes, _) => Err(wrong("a string")),
        (Shape::Number, _) => Err(wrong("a number")),
        (Shape::Bool, _) => Err(wrong("true or false")),
    }
}

fn convert_object(
    fields: &[Field],
    entries: &Map<String, Value>,
    path: &str,
) -> Result<Value, Invalid> {
    let is_known = |key: &&String| fields.iter().any(|field| field.name == **key);
    if let Some(key) = entries.keys().find(|key| !is_known(key)) {
        let known: Vec<_> = fields.iter().map(|field| field.name.as_str()).collect();
        return Err(Invalid(format!("`{path}` has no key `{key}`; use `{}`", known.join("`, `"))));
    }

    let converted = fields.iter().map(|Field { name, shape, usage, .. }| {
        let value = entries.get(name).unwrap_or(&Value::Null);
        if value.is_null() && *usage == Usage::Required {
            return Err(Invalid(format!("`{path}` needs the key `{name}`")));
        }
        Ok((name.clone(), convert(shape, value, &format!("{path}.{name}"))?))
    });
    converted.collect()
}

/// Returns a value with the type that a literal would give it, and without its null keys.
pub(super) fn as_literal(value: &Value) -> Value {
    fn literal(value: &Value) -> (Value, Value) {
        match value {
            Value::Object(entries) => {
                let set = entries.iter().filter(|(_, value)| !value.is_null());
                let (types, values): (Map<_, _>, Map<_, _>) = set
                    .map(|(key, value)| {
                        let (type_of_value, value) = literal(value);
                        ((key.clone(), type_of_value), (key.clone(), value))
                    })
                    .unzip();
                (json!(["object", types]), values.into())
            }
            Value::Array(items) => {
                let (types, values): (Vec<_>, Vec<_>) = items.iter().map(literal).unzip();
                (json!(["tuple", types]), values.into())
            }
            Value::Bool(_) => ("bool".into(), value.clone()),
            Value::Number(_) => ("number".into(), value.clone()),
            Value::Null | Value::String(_) => ("string".into(), value.clone()),
        }
    }

    if value.is_null() || is_unknown(value) {
        return value.clone();
    }
    let (type_of_value, value) = literal(value);
    typed(&type_of_value, value)
}
