//! Image mappings that name a filter instead of one image: `newest:KEY=VALUE,KEY=VALUE`.

use std::{collections::BTreeMap, fmt};

use drivers::{DriverError, ErrorKind};

const PREFIX: &str = "newest:";

/// Conditions that an image must all meet. Each cloud defines the keys.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ImageFilter {
    /// Never empty.
    pub terms: BTreeMap<String, String>,
}

impl ImageFilter {
    /// Parses the mapping of an image. None if it names a single image.
    ///
    /// # Errors
    /// If it begins with `newest:`, and the rest is malformed.
    pub fn parse(mapping: &str) -> Result<Option<ImageFilter>, DriverError> {
        let Some(list) = mapping.strip_prefix(PREFIX) else { return Ok(None) };
        let mut terms = BTreeMap::new();
        for term in list.split(',') {
            let (key, value) = term.split_once('=').unwrap_or_default();
            let (key, value) = (key.trim().to_owned(), value.trim().to_owned());
            if key.is_empty() || value.is_empty() || terms.insert(key, value).is_some() {
                let message = format!(
                    "{mapping} is not a filter; write {PREFIX}KEY=VALUE,KEY=VALUE, with each key once"
                );
                return Err(DriverError::new(ErrorKind::Permanent, message));
            }
        }
        Ok(Some(ImageFilter { terms }))
    }

    /// Builds the error for a filter that the cloud cannot apply.
    pub(crate) fn refusal(&self, reason: impl fmt::Display) -> DriverError {
        DriverError::new(ErrorKind::Permanent, format!("image filter {self}: {reason}"))
    }

    /// Builds the error for a filter that matches no image.
    pub(crate) fn no_match(&self) -> DriverError {
        self.refusal("no image matches; correct it with `novacron provider map-image`")
    }
}

impl fmt::Display for ImageFilter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let terms: Vec<_> =
            self.terms.iter().map(|(key, value)| format!("{key}={value}")).collect();
        write!(f, "{PREFIX}{}", terms.join(","))
    }
}

/// Whether `text` matches `pattern`, in which `*` stands for any characters.
pub(crate) fn matches_pattern(pattern: &str, text: &str) -> bool {
    let Some((first, rest)) = pattern.split_once('*') else { return pattern == text };
    let (middle, last) = rest.rsplit_once('*').unwrap_or(("", rest));
    let inner = text.strip_prefix(first).and_then(|text| text.strip_suffix(last));
    let skip_part = |text: &'_ str, from: usize, part: &str| {
        text[from..].find(part).map(|at| from + at + part.len())
    };
    inner.is_some_and(|inner| {
        middle.split('*').try_fold(0, |from, part| skip_part(inner, from, part)).is_some()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mapping_is_an_image_a_filter_or_malformed() {
        for (mapping, expected) in [
            ("ami-1", Some(None)),
            ("Debian:debian-12:12-gen2:latest", Some(None)),
            ("newest:owner=1, name=a=b *", Some(Some("newest:name=a=b *,owner=1"))),
            ("newest:", None),
            ("newest:name", None),
            ("newest:name=", None),
            ("newest:name=a,name=b", None),
        ] {
            let found = ImageFilter::parse(mapping).ok().map(|it| it.map(|it| it.to_string()));
            assert_eq!(found.as_ref().map(Option::as_deref), expected, "{mapping}");
        }
    }

    #[test]
    fn star_matches_any_characters() {
        for (pattern, text, expected) in [
            ("debian", "debian", true),
            ("debian", "debian-13", false),
            ("debian-*", "debian-13", true),
            ("*-13-*-amd64", "debian-13-é-amd64", true),
            ("a*b*c*d", "acbd", false),
            ("ab*ba", "aba", false),
            ("*", "", true),
        ] {
            assert_eq!(matches_pattern(pattern, text), expected, "{pattern} {text}");
        }
    }
}
