//! Hashes what an entry has changed, so that nodes can compare their states. The bytes are never decoded.
//!
//! During an upgrade, nodes of two releases apply the same entries. So the bytes contain only the fields that are set,
//! each with its name, and enum variants have their names too: a field or variant that only the newer release has
//! changes nothing until it is used. Protocol 5 used positions instead of names; [`released`] has its layout.

use std::fmt;

use serde::{
    Serialize, Serializer,
    ser::{
        SerializeMap, SerializeSeq, SerializeStruct, SerializeStructVariant, SerializeTuple,
        SerializeTupleStruct, SerializeTupleVariant,
    },
};

use crate::released::protocol5::fingerprint as released;

/// A value follows.
const PRESENT: u8 = 1;
/// No value, or the end of a sequence.
const ABSENT: u8 = 0;

/// How fields and variants are written.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Format {
    /// As the release a5b2af1b does, for clusters in which protocol 5 is in force.
    Protocol5,
    /// By name, since protocol 6.
    Named,
}

/// Appends the bytes of a value.
///
/// # Panics
/// Never for the types of this crate: none of them refuses to be serialized.
pub fn append<T: Serialize>(bytes: &mut Vec<u8>, value: &T, format: Format) {
    value.serialize(&mut Writer { bytes, format }).expect("plain data serializes");
}

struct Writer<'a> {
    bytes: &'a mut Vec<u8>,
    format: Format,
}

type Written = Result<(), fmt::Error>;

macro_rules! numbers {
    ($($method:ident: $number:ty),*) => {
        $(fn $method(self, value: $number) -> Written {
            self.bytes.extend_from_slice(&value.to_le_bytes());
            Ok(())
        })*
    };
}

impl Serializer for &mut Writer<'_> {
    type Ok = ();
    type Error = fmt::Error;
    type SerializeSeq = Self;
    type SerializeTuple = Self;
    type SerializeTupleStruct = Self;
    type SerializeTupleVariant = Self;
    type SerializeMap = Self;
    type SerializeStruct = Fields<Self>;
    type SerializeStructVariant = Fields<Self>;

    numbers! {
        serialize_i8: i8, serialize_i16: i16, serialize_i32: i32, serialize_i64: i64, serialize_i128: i128,
        serialize_u8: u8, serialize_u16: u16, serialize_u32: u32, serialize_u64: u64, serialize_u128: u128,
        serialize_f32: f32, serialize_f64: f64
    }

    fn serialize_bool(self, value: bool) -> Written {
        self.serialize_u8(value.into())
    }

    fn serialize_char(self, value: char) -> Written {
        self.serialize_u32(value.into())
    }

    fn serialize_str(self, value: &str) -> Written {
        self.serialize_bytes(value.as_bytes())
    }

    fn serialize_bytes(self, value: &[u8]) -> Written {
        self.bytes.extend_from_slice(&value.len().to_le_bytes());
        self.bytes.extend_from_slice(value);
        Ok(())
    }

    fn serialize_none(self) -> Written {
        self.serialize_u8(ABSENT)
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Written {
        self.bytes.push(PRESENT);
        value.serialize(self)
    }

    fn serialize_unit(self) -> Written {
        Ok(())
    }

    fn serialize_unit_struct(self, _: &'static str) -> Written {
        Ok(())
    }

    fn serialize_unit_variant(self, of: &'static str, index: u32, name: &'static str) -> Written {
        self.variant(of, index, name)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        value: &T,
    ) -> Written {
        value.serialize(self)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        of: &'static str,
        index: u32,
        name: &'static str,
        value: &T,
    ) -> Written {
        self.variant(of, index, name)?;
        value.serialize(self)
    }

    fn serialize_seq(self, _: Option<usize>) -> Result<Self, fmt::Error> {
        Ok(self)
    }

    fn serialize_tuple(self, _: usize) -> Result<Self, fmt::Error> {
        Ok(self)
    }

    fn serialize_tuple_struct(self, _: &'static str, _: usize) -> Result<Self, fmt::Error> {
        Ok(self)
    }

    fn serialize_tuple_variant(
        self,
        of: &'static str,
        index: u32,
        name: &'static str,
        _: usize,
    ) -> Result<Self, fmt::Error> {
        self.variant(of, index, name)?;
        Ok(self)
    }

    fn serialize_map(self, _: Option<usize>) -> Result<Self, fmt::Error> {
        Ok(self)
    }

    fn serialize_struct(
        self,
        of: &'static str,
        count: usize,
    ) -> Result<Self::SerializeStruct, fmt::Error> {
        self.fields(of, count)
    }

    fn serialize_struct_variant(
        self,
        of: &'static str,
        index: u32,
        name: &'static str,
        count: usize,
    ) -> Result<Self::SerializeStructVariant, fmt::Error> {
        self.variant(of, index, name)?;
        self.fields(of, count)
    }

    /// As in the codec, so that ids are written as bytes, not as text.
    fn is_human_readable(&self) -> bool {
        false
    }
}

impl<'a> Writer<'a> {
    fn name(&mut self, name: &str) {
        self.bytes.extend_from_slice(&name.len().to_le_bytes());
        self.bytes.extend_from_slice(name.as_bytes());
    }

    fn variant(&mut self, of: &str, index: u32, name: &str) -> Written {
        match self.format {
            Format::Named => self.name(name),
            Format::Protocol5 => {
                let index = released::position(of, name).unwrap_or(index);
                self.bytes.extend_from_slice(&index.to_le_bytes());
            }
        }
        Ok(())
    }

    /// `count` is the number of fields that are not left out.
    fn fields<'w>(
        &'w mut self,
        of: &'static str,
        count: usize,
    ) -> Result<Fields<&'w mut Writer<'a>>, fmt::Error> {
        if self.format == Format::Named {
            self.bytes.extend_from_slice(&count.to_le_bytes());
        }
        Ok(Fields { of, writer: self })
    }

    fn part<T: Serialize + ?Sized>(&mut self, value: &T) -> Written {
        self.bytes.push(PRESENT);
        value.serialize(self)
    }

    fn mark(&mut self) -> Written {
        self.bytes.push(ABSENT);
        Ok(())
    }
}

/// Tuples: their length is known from the type.
macro_rules! fixed {
    ($($kind:ident $method:ident),*) => {
        $(impl $kind for &mut Writer<'_> {
            type Ok = ();
            type Error = fmt::Error;

            fn $method<T: Serialize + ?Sized>(&mut self, value: &T) -> Written {
                value.serialize(&mut **self)
            }

            fn end(self) -> Written {
                Ok(())
            }
        })*
    };
}

fixed!(SerializeTuple serialize_element, SerializeTupleStruct serialize_field, SerializeTupleVariant serialize_field);

/// Writes the fields of a struct, or of a variant that has fields.
struct Fields<W> {
    /// The type's name.
    of: &'static str,
    writer: W,
}

macro_rules! fields {
    ($($kind:ident),*) => {
        $(impl $kind for Fields<&mut Writer<'_>> {
            type Ok = ();
            type Error = fmt::Error;

            fn serialize_field<T: Serialize + ?Sized>(&mut self, name: &'static str, value: &T) -> Written {
                match self.writer.format {
                    Format::Named => {
                        self.writer.name(name);
                        value.serialize(&mut *self.writer)
                    }
                    Format::Protocol5 => self.writer.part(value),
                }
            }

            fn skip_field(&mut self, name: &'static str) -> Written {
                if self.writer.format == Format::Protocol5 && released::has_optional_field(self.of, name) {
                    return self.writer.mark();
                }
                Ok(())
            }

            fn end(self) -> Written {
                Ok(())
            }
        })*
    };
}

fields!(SerializeStruct, SerializeStructVariant);

impl SerializeSeq for &mut Writer<'_> {
    type Ok = ();
    type Error = fmt::Error;

    fn serialize_element<T: Serialize + ?Sized>(&mut self, value: &T) -> Written {
        self.part(value)
    }

    fn end(self) -> Written {
        self.mark()
    }
}

impl SerializeMap for &mut Writer<'_> {
    type Ok = ();
    type Error = fmt::Error;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Written {
        self.part(key)
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Written {
        value.serialize(&mut **self)
    }

    fn end(self) -> Written {
        self.mark()
    }
}
