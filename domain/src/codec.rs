//! The encoding of everything that is stored or sent: MessagePack with field names.
//!
//! A missing field takes its default; an unknown field or variant is an error. So an older program stops before it
//! applies an entry that it does not fully understand, and never silently skips a part.

use std::io::ErrorKind;

use serde::{
    Deserialize, Serialize,
    de::{DeserializeOwned, IgnoredAny},
};

/// The bytes are not a valid value of the expected type.
#[derive(Debug, thiserror::Error)]
#[error("cannot decode {what}: {source}")]
pub struct DecodeError {
    /// The name of the expected type.
    what: &'static str,
    source: rmp_serde::decode::Error,
}

/// Encodes `value`.
///
/// # Panics
/// Never for the types of this crate: all of them are maps, sequences, texts and integers.
#[must_use]
pub fn encode<T: Serialize>(value: &T) -> Vec<u8> {
    // Enough for most values, which avoids repeated reallocation.
    let mut bytes = Vec::with_capacity(1024);
    append(&mut bytes, value);
    bytes
}

/// Appends the encoding of `value` to `bytes`.
///
/// # Panics
/// As [`encode`].
pub fn append<T: Serialize>(bytes: &mut Vec<u8>, value: &T) {
    rmp_serde::encode::write_named(bytes, value).expect("plain data encodes");
}

/// Decodes one value that fills `bytes`.
///
/// # Errors
/// [`DecodeError`] for anything unknown, malformed or left over.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, DecodeError> {
    let what = std::any::type_name::<T>();
    let mut decoder = rmp_serde::Deserializer::from_read_ref(bytes);
    decoder.set_max_depth(64);
    let value = T::deserialize(&mut decoder).map_err(|source| DecodeError { what, source })?;
    // The input is fully consumed only if reading the first byte of another value hits its end.
    match IgnoredAny::deserialize(&mut decoder) {
        Err(rmp_serde::decode::Error::InvalidMarkerRead(error))
            if error.kind() == ErrorKind::UnexpectedEof =>
        {
            Ok(value)
        }
        Ok(_) | Err(_) => {
            let source = rmp_serde::decode::Error::Uncategorized("bytes are left over".to_owned());
            Err(DecodeError { what, source })
        }
    }
}
