//! Extracts one value from a row without building its JSON. Fields off the path are not serialized.

use std::fmt::Display;

use serde::{
    Serialize, Serializer,
    ser::{Impossible, SerializeMap, SerializeStruct},
};

/// Returns the value at a path as text. It is empty for a default value, which JSON omits, and for objects and lists.
pub fn text_at<T: Serialize + ?Sized>(row: &T, path: &[String]) -> String {
    row.serialize(PathPicker { path }).unwrap_or_default()
}

/// A serializer that outputs only the value at a path.
#[derive(Clone, Copy)]
struct PathPicker<'p> {
    path: &'p [String],
}

/// There is no such value.
#[derive(Debug, thiserror::Error)]
#[error("there is no value")]
struct NoValue;

impl serde::ser::Error for NoValue {
    fn custom<T: Display>(_: T) -> NoValue {
        NoValue
    }
}

type Found = Result<String, NoValue>;

impl PathPicker<'_> {
    fn found(self, value: impl ToString) -> Found {
        if self.path.is_empty() { Ok(value.to_string()) } else { Err(NoValue) }
    }
}

/// A message or a map, field by field.
struct FieldPicker<'p> {
    pick: PathPicker<'p>,
    /// For maps: whether the last key matched the path.
    key_matches: bool,
    found: Option<String>,
}

impl<'p> FieldPicker<'p> {
    fn new(pick: PathPicker<'p>) -> FieldPicker<'p> {
        FieldPicker { pick, key_matches: false, found: None }
    }

    fn visit<T: Serialize + ?Sized>(&mut self, is_match: bool, value: &T) {
        if let (true, [_, rest @ ..]) = (is_match, self.pick.path) {
            self.found = value.serialize(PathPicker { path: rest }).ok();
        }
    }

    fn matches_key(&self, key: &str) -> bool {
        self.pick.path.first().is_some_and(|step| step == key)
    }
}

impl SerializeStruct for FieldPicker<'_> {
    type Ok = String;
    type Error = NoValue;

    fn serialize_field<T: Serialize + ?Sized>(
        &mut self,
        key: &'static str,
        value: &T,
    ) -> Result<(), NoValue> {
        self.visit(self.matches_key(key), value);
        Ok(())
    }

    fn end(self) -> Found {
        self.found.ok_or(NoValue)
    }
}

impl SerializeMap for FieldPicker<'_> {
    type Ok = String;
    type Error = NoValue;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<(), NoValue> {
        self.key_matches = self.matches_key(&key.serialize(PathPicker { path: &[] })?);
        Ok(())
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), NoValue> {
        self.visit(self.key_matches, value);
        Ok(())
    }

    fn end(self) -> Found {
        self.found.ok_or(NoValue)
    }
}

/// Defines the methods for scalar values.
macro_rules! texts {
    ($($method:ident($kind:ty);)*) => {
        $(fn $method(self, value: $kind) -> Found {
            self.found(value)
        })*
    };
}

impl<'p> Serializer for PathPicker<'p> {
    type Ok = String;
    type Error = NoValue;
    type SerializeSeq = Impossible<String, NoValue>;
    type SerializeTuple = Impossible<String, NoValue>;
    type SerializeTupleStruct = Impossible<String, NoValue>;
    type SerializeTupleVariant = Impossible<String, NoValue>;
    type SerializeMap = FieldPicker<'p>;
    type SerializeStruct = FieldPicker<'p>;
    type SerializeStructVariant = Impossible<String, NoValue>;

    texts! {
        serialize_bool(bool);
        serialize_i8(i8);
        serialize_i16(i16);
        serialize_i32(i32);
        serialize_i64(i64);
        serialize_u8(u8);
        serialize_u16(u16);
        serialize_u32(u32);
        serialize_u64(u64);
        serialize_f32(f32);
        serialize_f64(f64);
        serialize_char(char);
        serialize_str(&str);
    }

    fn serialize_bytes(self, _: &[u8]) -> Found {
        Err(NoValue)
    }

    fn serialize_none(self) -> Found {
        Err(NoValue)
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Found {
        value.serialize(self)
    }

    fn serialize_unit(self) -> Found {
        Err(NoValue)
    }

    fn serialize_unit_struct(self, _: &'static str) -> Found {
        Err(NoValue)
    }

    fn serialize_unit_variant(self, _: &'static str, _: u32, variant: &'static str) -> Found {
        self.found(variant)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: &'static str, value: &T) -> Found {
        value.serialize(self)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        _: u32,
        _: &'static str,
        _: &T,
    ) -> Found {
        Err(NoValue)
    }

    fn serialize_seq(self, _: Option<usize>) -> Result<Self::SerializeSeq, NoValue> {
        Err(NoValue)
    }

    fn serialize_tuple(self, _: usize) -> Result<Self::SerializeTuple, NoValue> {
        Err(NoValue)
    }

    fn serialize_tuple_struct(
        self,
        _: &'static str,
        _: usize,
    ) -> Result<Self::SerializeTupleStruct, NoValue> {
        Err(NoValue)
    }

    fn serialize_tuple_variant(
        self,
        _: &'static str,
        _: u32,
        _: &'static str,
        _: usize,
    ) -> Result<Self::SerializeTupleVariant, NoValue> {
        Err(NoValue)
    }

    fn serialize_map(self, _: Option<usize>) -> Result<FieldPicker<'p>, NoValue> {
        Ok(FieldPicker::new(self))
    }

    fn serialize_struct(self, _: &'static str, _: usize) -> Result<FieldPicker<'p>, NoValue> {
        Ok(FieldPicker::new(self))
    }

    fn serialize_struct_variant(
        self,
        _: &'static str,
        _: u32,
        _: &'static str,
        _: usize,
    ) -> Result<Self::SerializeStructVariant, NoValue> {
        Err(NoValue)
    }
}
