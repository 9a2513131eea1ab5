//! cloud-init user data.

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

/// Arbitrary bytes. Valid UTF-8 is serialized as a string.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct UserData(Vec<u8>);

impl UserData {
    /// The bytes.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    /// The data as a string, if it is valid UTF-8.
    #[must_use]
    pub fn as_text(&self) -> Option<&str> {
        std::str::from_utf8(&self.0).ok()
    }

    /// Whether it has no bytes.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl From<String> for UserData {
    fn from(text: String) -> UserData {
        UserData(text.into_bytes())
    }
}

impl From<&[u8]> for UserData {
    fn from(bytes: &[u8]) -> UserData {
        UserData(bytes.to_vec())
    }
}

/// Shows only the length, since the data may hold secrets.
impl std::fmt::Debug for UserData {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} bytes", self.0.len())
    }
}

impl Serialize for UserData {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.as_text() {
            Some(text) => serializer.serialize_str(text),
            None => serializer.serialize_bytes(&self.0),
        }
    }
}

impl<'de> Deserialize<'de> for UserData {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<UserData, D::Error> {
        struct TextOrBytesVisitor;

        impl<'de> de::Visitor<'de> for TextOrBytesVisitor {
            type Value = UserData;

            fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str("a text or bytes")
            }
            fn visit_str<E: de::Error>(self, text: &str) -> Result<UserData, E> {
                Ok(text.as_bytes().into())
            }
            fn visit_bytes<E: de::Error>(self, bytes: &[u8]) -> Result<UserData, E> {
                Ok(bytes.into())
            }
            // JSON, as in the manifests of backups, writes bytes as a list.
            fn visit_seq<A: de::SeqAccess<'de>>(self, list: A) -> Result<UserData, A::Error> {
                let bytes = Vec::<u8>::deserialize(de::value::SeqAccessDeserializer::new(list))?;
                Ok(bytes.as_slice().into())
            }
        }
        deserializer.deserialize_any(TextOrBytesVisitor)
    }
}
