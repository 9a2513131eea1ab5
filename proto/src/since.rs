//! The fields of requests that an older release lacks. Its nodes would ignore them and report success.

use prost::{
    Message,
    bytes::Bytes,
    encoding::{DecodeContext, WireType, decode_key, skip_field},
};

use crate::v1;

include!(concat!(env!("OUT_DIR"), "/since.rs"));

/// The request of a call.
pub trait ApiRequest: Clone {
    /// Whether it changes the cluster.
    fn is_change(&self) -> bool;

    /// Returns the newest field with the option `since` that is set, at any depth.
    fn newest_field(&self) -> Option<&'static NewField>;
}

/// A request whose type is known only at run time.
#[derive(Clone, Debug)]
pub struct EncodedRequest {
    /// The name of its message, without the package.
    pub name: String,
    /// Whether that message has the field `mutation`.
    pub is_change: bool,
    /// The message in protobuf's encoding.
    pub bytes: Bytes,
}

impl ApiRequest for EncodedRequest {
    fn is_change(&self) -> bool {
        self.is_change
    }

    fn newest_field(&self) -> Option<&'static NewField> {
        NewField::newest_in(new_fields(&self.name)?, &self.bytes)
    }
}

/// Returns the fields with the option `since` in the request with this name; `None` if it has none.
fn new_fields(request: &str) -> Option<&'static [NewField]> {
    NEW_FIELDS.iter().find(|(name, _)| *name == request).map(|(_, fields)| *fields)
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
