//! Asks a type's `Deserialize` what it reads, one position at a time.
//!
//! A probe follows a path into the type, notes what the type asks for there, and stops with an error. It never has to
//! build the value, so types that validate their input need no samples.
//!
//! `serde-reflection` does not fit: it identifies types by their bare names, so all `Row<T>` collide, and it needs a
//! list of the nested enums.

use std::{any::type_name, iter::once, mem::needs_drop};

use serde::de::{
    self, DeserializeOwned, DeserializeSeed, Deserializer, EnumAccess, IntoDeserializer,
    VariantAccess, Visitor,
    value::{MapDeserializer, SeqDeserializer},
};

type Names = &'static [&'static str];

/// The shape that a type reads at one position. The position of its nth part is the same path followed by n.
#[derive(Debug)]
pub enum Shape {
    Scalar(String),
    /// An option, list, map or tuple, and the number of its parts.
    Container(&'static str, usize),
    /// A struct or an enum. `rust_type` serves only to recognize the same type at two positions.
    Named {
        keyword: &'static str,
        rust_type: &'static str,
        parts: Names,
    },
    /// The fields of a struct variant.
    Fields(Names),
}

/// The shape at `path` in `T`.
pub fn shape_at<T: DeserializeOwned>(path: &[usize]) -> Shape {
    match T::deserialize(Probe::Follow(path)).err() {
        Some(Stop::Found(shape)) => shape,
        other => panic!("cannot reach {path:?} in {}: {other:?}", type_name::<T>()),
    }
}

#[derive(Debug, thiserror::Error)]
#[error("{self:?}")]
/// The error that ends a probe: it has found the shape, or the type has refused the probe's input.
enum Stop {
    Found(Shape),
    Refused(String),
}

impl de::Error for Stop {
    fn custom<T: std::fmt::Display>(message: T) -> Stop {
        Stop::Refused(message.to_string())
    }
}

#[derive(Clone, Copy)]
enum Probe<'a> {
    /// Follows the rest of the path.
    Follow(&'a [usize]),
    /// Supplies any value, for a map's key or a tuple's element that comes before the wanted part.
    Fill,
}

impl<'a> Probe<'a> {
    /// Stops at the end of the path.
    fn report(self, shape: Shape) -> Result<(), Stop> {
        if matches!(self, Probe::Follow([])) { Err(Stop::Found(shape)) } else { Ok(()) }
    }

    /// The probe for part `index`: it follows the path if that leads there, and otherwise fills in a value.
    fn part(self, index: usize) -> Probe<'a> {
        match self {
            Probe::Follow([next, rest @ ..]) if *next == index => Probe::Follow(rest),
            _ => Probe::Fill,
        }
    }

    /// The index of the part that the path leads to.
    fn next(self) -> Option<usize> {
        if let Probe::Follow([next, ..]) = self { Some(*next) } else { None }
    }

    /// Offers the visitor only the field on the path, or all fields when filling in a value.
    fn visit_fields<'de, V: Visitor<'de>>(self, fields: Names, visitor: V) -> Visited<'de, V> {
        let wanted = (0..fields.len()).filter(|&n| self.next().is_none_or(|next| next == n));
        visitor.visit_map(MapDeserializer::new(wanted.map(|n| (fields[n], self.part(n)))))
    }
}

type Visited<'de, V> = Result<<V as Visitor<'de>>::Value, Stop>;

/// Implements the methods for scalars. Columns: the method, the type's name in the schema, and the value to fill in.
macro_rules! scalars {
    ($($method:ident $name:literal $visit:ident($($value:expr)?),)+) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Visited<'de, V> {
            self.report(Shape::Scalar($name.to_owned()))?;
            visitor.$visit($($value)?)
        }
    )+};
}

impl<'de> Deserializer<'de> for Probe<'_> {
    type Error = Stop;

    scalars! {
        deserialize_bool "bool" visit_bool(false),
        deserialize_u8 "u8" visit_u8(1),
        deserialize_u16 "u16" visit_u16(1),
        deserialize_u32 "u32" visit_u32(1),
        deserialize_u64 "u64" visit_u64(1),
        deserialize_i8 "i8" visit_i8(1),
        deserialize_i16 "i16" visit_i16(1),
        deserialize_i32 "i32" visit_i32(1),
        deserialize_i64 "i64" visit_i64(1),
        deserialize_str "text" visit_str("a"),
        deserialize_string "text" visit_str("a"),
        deserialize_byte_buf "bytes" visit_bytes(&[]),
        deserialize_unit "nil" visit_unit(),
    }

    serde::forward_to_deserialize_any!(f32 f64 char unit_struct identifier ignored_any);

    /// Fails for a type that hides its parts, such as an untagged enum: the schema would not cover them.
    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Visited<'de, V> {
        if type_name::<V::Value>() == type_name::<novacron_domain::vm::UserData>() {
            self.report(Shape::Scalar("text or bytes".to_owned()))?;
            return visitor.visit_str("");
        }
        if type_name::<V::Value>() == type_name::<novacron_domain::vm::Restored>() {
            self.report(Shape::Scalar("bool or 16 bytes".to_owned()))?;
            return visitor.visit_bool(false);
        }
        Err(Stop::Refused(format!("{} does not say what it reads", type_name::<V::Value>())))
    }

    fn deserialize_bytes<V: Visitor<'de>>(self, visitor: V) -> Visited<'de, V> {
        if needs_drop::<V::Value>() {
            return self.deserialize_byte_buf(visitor);
        }
        // A value without heap memory is an array: a UUID, a digest, a MAC address.
        let length = size_of::<V::Value>();
        self.report(Shape::Scalar(format!("{length} bytes")))?;
        visitor.visit_bytes(&vec![0; length])
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Visited<'de, V> {
        self.report(Shape::Container("option", 1))?;
        if self.next().is_some() { visitor.visit_some(self.part(0)) } else { visitor.visit_none() }
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Visited<'de, V> {
        self.report(Shape::Container("list", 1))?;
        visitor.visit_seq(SeqDeserializer::new(self.next().map(|n| self.part(n)).into_iter()))
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Visited<'de, V> {
        self.report(Shape::Container("map", 2))?;
        visitor.visit_map(MapDeserializer::new(once((self.part(0), self.part(1)))))
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, length: usize, visitor: V) -> Visited<'de, V> {
        self.report(Shape::Container("tuple", length))?;
        visitor.visit_seq(SeqDeserializer::new((0..length).map(|n| self.part(n))))
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(
        self,
        _: &str,
        length: usize,
        visitor: V,
    ) -> Visited<'de, V> {
        self.deserialize_tuple(length, visitor)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Visited<'de, V> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &str,
        parts: Names,
        visitor: V,
    ) -> Visited<'de, V> {
        self.report(Shape::Named { keyword: "struct", rust_type: type_name::<V::Value>(), parts })?;
        self.visit_fields(parts, visitor)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &str,
        parts: Names,
        visitor: V,
    ) -> Visited<'de, V> {
        self.report(Shape::Named { keyword: "enum", rust_type: type_name::<V::Value>(), parts })?;
        let index = self.next().unwrap_or(0);
        visitor.visit_enum(Variant(parts[index], self.part(index)))
    }

    fn is_human_readable(&self) -> bool {
        false
    }
}

impl IntoDeserializer<'_, Stop> for Probe<'_> {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

/// The name of the chosen variant, and the probe for its content.
struct Variant<'a>(&'static str, Probe<'a>);

impl<'de, 'a> EnumAccess<'de> for Variant<'a> {
    type Error = Stop;
    type Variant = Probe<'a>;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Probe<'a>), Stop> {
        seed.deserialize(self.0.into_deserializer()).map(|variant| (variant, self.1))
    }
}

impl<'de> VariantAccess<'de> for Probe<'_> {
    type Error = Stop;

    fn unit_variant(self) -> Result<(), Stop> {
        self.report(Shape::Scalar(String::new()))
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, Stop> {
        seed.deserialize(self)
    }

    fn tuple_variant<V: Visitor<'de>>(self, length: usize, visitor: V) -> Visited<'de, V> {
        self.deserialize_tuple(length, visitor)
    }

    fn struct_variant<V: Visitor<'de>>(self, fields: Names, visitor: V) -> Visited<'de, V> {
        self.report(Shape::Fields(fields))?;
        self.visit_fields(fields, visitor)
    }
}
