//! The fields of requests that an older release lacks. Its nodes would ignore them and report success.

use prost::{
    Message,
    encoding::{DecodeContext, WireType, decode_key, skip_field},
};

use crate::v1;

include!(concat!(env!("OUT_DIR"), "/since.rs"));

/// The request of a call.
pub trait ApiRequest: Message + Clone {
    /// Whether it changes the cluster.
    const IS_CHANGE: bool;
    /// Its fields with the option `since`, at any depth.
    const NEW_FIELDS: &[NewField];

    /// Returns the newest of those fields that is set.
    fn newest_field(&self) -> Option<&'static NewField> {
        if Self::NEW_FIELDS.is_empty() {
            return None;
        }
        NewField::newest_in(Self::NEW_FIELDS, &self.encode_to_vec())
    }
}

/// A field with the option `since`.
#[derive(Debug, PartialEq, Eq)]
pub struct NewField {
    /// Its name in the .proto file.
    pub name: &'static str,
    /// The numbers of the fields that lead to it from the request, and its own.
    pub numbers: &'static [u32],
    /// The first protocol that has it.
    pub protocol: u32,
}

impl NewField {
    /// Returns the newest of `fields` that an encoded message has.
    #[doc(hidden)]
    #[must_use]
    pub fn newest_in<'a>(fields: &'a [NewField], message: &[u8]) -> Option<&'a NewField> {
        let set = fields.iter().filter(|field| contains(message, field.numbers));
        set.max_by_key(|field| field.protocol)
    }
}

/// Fields with their default value are not encoded, so they do not count.
fn contains(mut message: &[u8], numbers: &[u32]) -> bool {
    let Some((wanted, inner)) = numbers.split_first() else { return true };

    while let Ok((number, wire_type)) = decode_key(&mut message) {
        let mut value = message;
        if skip_field(wire_type, number, &mut message, DecodeContext::default()).is_err() {
            return false;
        }
        if number != *wanted {
            continue;
        }

        let length = match wire_type {
            WireType::LengthDelimited => prost::decode_length_delimiter(&mut value).unwrap_or(0),
            WireType::Varint
            | WireType::SixtyFourBit
            | WireType::ThirtyTwoBit
            | WireType::StartGroup
            | WireType::EndGroup => 0,
        };
        if contains(&value[..length], inner) {
            return true;
        }
    }
    false
}
