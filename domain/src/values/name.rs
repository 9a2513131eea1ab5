//! Validated names of resources.

use smol_str::SmolStr;

/// A name that matches `^[a-z0-9-]{1,63}$`. It is safe in paths, URLs, host names and libvirt domain names, so it never
/// needs escaping.
///
/// Up to 23 characters are stored inline. Indexes hold many names and are copied in chunks, and each name on the heap
/// would cost a reference count update per copy.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Name(SmolStr);

/// The error for a string that is not a valid [`Name`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}: use 1 to 63 of a-z, 0-9 and '-'", describe_invalid(.0))]
pub struct InvalidName(String);

fn describe_invalid(text: &str) -> String {
    if text.is_empty() {
        "the name is empty".to_owned()
    } else {
        format!("{text:?} is not a valid name")
    }
}

impl Name {
    /// Checks `text`.
    ///
    /// # Errors
    /// [`InvalidName`] unless it matches `^[a-z0-9-]{1,63}$`.
    pub fn new(text: &str) -> Result<Name, InvalidName> {
        let is_valid = (1..=63).contains(&text.len())
            && text.bytes().all(|b| matches!(b, b'a'..=b'z' | b'0'..=b'9' | b'-'));
        // The input may be long or hostile, so the error keeps only its beginning.
        if is_valid {
            Ok(Name(SmolStr::new(text)))
        } else {
            Err(InvalidName(text.chars().take(64).collect()))
        }
    }

    /// Returns `wanted`, or else the first of `wanted-2`, `wanted-3` and so on that is not taken. Shortens it to fit.
    pub(crate) fn unused(wanted: &str, is_taken: impl Fn(&Name) -> bool) -> Name {
        let stem = crate::limit::truncate_to(wanted, 56);
        let numbered = (2..1_000_000).map(|number| format!("{stem}-{number}"));
        let all = [crate::limit::truncate_to(wanted, 63)].into_iter().chain(numbered);
        let mut names = all.map_while(|text| Name::new(&text).ok());
        names.find(|name| !is_taken(name)).unwrap_or_else(Name::first)
    }

    /// The project every cluster has from its first entry.
    #[must_use]
    pub fn default_project() -> Name {
        Name(SmolStr::new_static("default"))
    }

    /// The name that sorts before all others.
    #[must_use]
    pub fn first() -> Name {
        Name(SmolStr::new_static("-"))
    }

    /// The name as a string.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// Implements `Display`, `FromStr` and serde for a validated string type.
macro_rules! checked_text {
    ($kind:ident, $invalid:ident, $expected:literal) => {
        impl std::fmt::Display for $kind {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.pad(&self.0)
            }
        }

        impl std::str::FromStr for $kind {
            type Err = $invalid;
            fn from_str(text: &str) -> Result<$kind, $invalid> {
                $kind::new(text)
            }
        }

        impl serde::Serialize for $kind {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.serialize_str(&self.0)
            }
        }

        impl<'de> serde::Deserialize<'de> for $kind {
            fn deserialize<D: serde::Deserializer<'de>>(
                deserializer: D,
            ) -> Result<$kind, D::Error> {
                // A visitor avoids an allocation: every log entry has several of these strings.
                struct Text;

                impl serde::de::Visitor<'_> for Text {
                    type Value = $kind;

                    fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                        f.write_str($expected)
                    }

                    fn visit_str<E: serde::de::Error>(self, text: &str) -> Result<$kind, E> {
                        $kind::new(text).map_err(E::custom)
                    }
                }

                deserializer.deserialize_str(Text)
            }
        }
    };
}
pub(crate) use checked_text;

checked_text!(Name, InvalidName, "a name");
