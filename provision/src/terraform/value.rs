//! Terraform's values as JSON, and their encoding in MessagePack.

use std::fmt;

use anyhow::Result;
use serde::{
    Deserialize, Deserializer, Serialize, Serializer,
    de::{MapAccess, SeqAccess, Visitor},
};
use serde_bytes::{ByteBuf, Bytes};
use serde_json::{Value, json};

use crate::Values;

/// Stands for a value that is known only after the apply. No field accepts this text, since it has a NUL.
const UNKNOWN: &str = "\0unknown";

/// The keys of an object that stands for a value with its type, as an attribute without a type has it.
const TYPE: &str = "\0type";
const VALUE: &str = "\0value";

pub(super) fn unknown() -> Value {
    UNKNOWN.into()
}

pub(super) fn is_unknown(value: &Value) -> bool {
    *value == UNKNOWN
}

pub(super) fn typed(type_of_value: &Value, value: Value) -> Value {
    json!({TYPE: type_of_value.to_string(), VALUE: value})
}

/// Returns a decoded value without the types of its parts.
pub(super) fn untyped(value: &Value) -> Value {
    match value {
        Value::Object(fields) if fields.contains_key(TYPE) => untyped(&value[VALUE]),
        Value::Object(fields) => {
            fields.iter().map(|(name, field)| (name.clone(), untyped(field))).collect()
        }
        Value::Array(items) => items.iter().map(untyped).collect(),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => value.clone(),
    }
}

/// Whether the value or a part of it is unknown.
pub(super) fn has_unknown(value: &Value) -> bool {
    match value {
        Value::String(text) => text == UNKNOWN,
        Value::Array(items) => items.iter().any(has_unknown),
        Value::Object(fields) => fields.values().any(has_unknown),
        Value::Null | Value::Bool(_) | Value::Number(_) => false,
    }
}

/// Whether the value is null, or an object whose fields all are, as in a generated configuration.
pub(super) fn is_absent(value: &Value) -> bool {
    value.is_null() || value.as_object().is_some_and(|fields| fields.values().all(is_absent))
}

/// Replaces the unknown parts of a value with those of `actual`.
pub(super) fn resolve(value: &mut Value, actual: &Value) {
    match value {
        Value::String(text) if text == UNKNOWN => *value = actual.clone(),
        Value::Array(items) => {
            items.iter_mut().enumerate().for_each(|(at, it)| resolve(it, &actual[at]))
        }
        Value::Object(fields) => {
            fields.iter_mut().for_each(|(name, it)| resolve(it, &actual[name]))
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

/// Returns the value at a path; unknown if an object on the way is.
pub(super) fn at<'a>(values: &'a Values, path: &[&str]) -> &'a Value {
    let Some((first, rest)) = path.split_first() else { return &Value::Null };
    rest.iter().fold(crate::get(values, first), |value, name| {
        if value.is_string() { value } else { &value[*name] }
    })
}

/// Sets the value at a path, unless an object on the way is absent or unknown.
pub(super) fn set_at(values: &mut Values, path: &[&str], value: Value) {
    match path {
        [name] => drop(values.insert((*name).to_owned(), value)),
        [name, rest @ ..] => {
            if let Some(Value::Object(fields)) = values.get_mut(*name) {
                set_at(fields, rest, value);
            }
        }
        [] => {}
    }
}

pub(super) fn decode(msgpack: &[u8]) -> Result<Value> {
    Ok(if msgpack.is_empty() { Value::Null } else { rmp_serde::from_slice::<Decoded>(msgpack)?.0 })
}

pub(super) fn encode(value: &Value) -> Vec<u8> {
    // Writing to a vector cannot fail.
    rmp_serde::to_vec(&Encoded(value)).unwrap_or_default()
}

struct Encoded<'a>(&'a Value);

impl Serialize for Encoded<'_> {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        match self.0 {
            Value::String(text) if text == UNKNOWN => to.serialize_newtype_struct(
                rmp_serde::MSGPACK_EXT_STRUCT_NAME,
                &(0_i8, Bytes::new(&[0])),
            ),
            Value::Object(fields) if let Some(Value::String(type_of_value)) = fields.get(TYPE) => {
                (Bytes::new(type_of_value.as_bytes()), Encoded(&self.0[VALUE])).serialize(to)
            }
            Value::Array(items) => to.collect_seq(items.iter().map(Encoded)),
            Value::Object(fields) => {
                to.collect_map(fields.iter().map(|(name, it)| (name, Encoded(it))))
            }
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {
                self.0.serialize(to)
            }
        }
    }
}

struct Decoded(Value);

impl<'de> Deserialize<'de> for Decoded {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Decoded, D::Error> {
        from.deserialize_any(ValueVisitor).map(Decoded)
    }
}

struct ValueVisitor;

macro_rules! scalars {
    ($($method:ident($type:ty)),+) => {
        $(fn $method<E>(self, value: $type) -> Result<Value, E> {
            Ok(value.into())
        })+
    };
}

impl<'de> Visitor<'de> for ValueVisitor {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a value of Terraform")
    }

    scalars!(visit_bool(bool), visit_i64(i64), visit_u64(u64), visit_f64(f64), visit_str(&str));

    fn visit_unit<E>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }

    /// Only the type before a value is sent as bytes.
    fn visit_bytes<E>(self, bytes: &[u8]) -> Result<Value, E> {
        Ok(json!({TYPE: String::from_utf8_lossy(bytes)}))
    }

    /// Every extension type is an unknown value.
    fn visit_newtype_struct<D: Deserializer<'de>>(self, from: D) -> Result<Value, D::Error> {
        <(i8, ByteBuf)>::deserialize(from).map(|_| unknown())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut from: A) -> Result<Value, A::Error> {
        let mut items = Vec::new();
        while let Some(Decoded(item)) = from.next_element()? {
            items.push(item);
        }

        if let [Value::Object(header), value] = &mut items[..]
            && header.contains_key(TYPE)
            && !header.contains_key(VALUE)
        {
            header.insert(VALUE.to_owned(), value.take());
            return Ok(items.swap_remove(0));
        }
        Ok(items.into())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut from: A) -> Result<Value, A::Error> {
        let mut fields = Values::new();
        while let Some((name, Decoded(value))) = from.next_entry()? {
            fields.insert(name, value);
        }
        Ok(fields.into())
    }
}
