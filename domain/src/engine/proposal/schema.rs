//! Compares an encoded command with a recorded schema.
//!
//! The schema has a paragraph for each struct and enum, and a line for each field or variant. The fields of a variant
//! are indented once more:
//!
//! ```text
//! enum envelope.command.Node
//!   Join: envelope.command.Node.Join
//!   SetFar
//!     far: option<envelope.command.Node.SetFar.far>
//! ```

use std::collections::BTreeMap;

use rmpv::ValueRef;

const COMMAND: &str = "envelope.command";

/// The structs and enums of a release by their titles, each with the type of every field or variant.
pub struct Schema(BTreeMap<String, BTreeMap<String, String>>);

impl Schema {
    /// Reads a snapshot of the test `schema::stored_formats`.
    #[must_use]
    pub fn parse(text: &str) -> Schema {
        let mut types = BTreeMap::<_, BTreeMap<_, _>>::new();
        let mut title = String::new();
        let mut variant = String::new();

        for line in text.lines() {
            let part = line.trim_start();
            let (name, shape) = part.split_once(": ").unwrap_or((part, ""));
            let (owner, shape) = match line.len() - part.len() {
                0 => {
                    title = part.split_once(' ').unwrap_or_default().1.to_owned();
                    continue;
                }
                2 if shape.is_empty() => {
                    variant = format!("{title}::{name}");
                    (&title, variant.as_str())
                }
                2 => (&title, shape),
                _ => (&variant, shape),
            };
            types.entry(owner.clone()).or_default().insert(name.to_owned(), shape.to_owned());
        }
        Schema(types)
    }

    /// Returns the first field or variant of an encoded command that the schema lacks.
    ///
    /// # Panics
    /// If the bytes are not MessagePack.
    #[must_use]
    pub fn first_unknown_name(&self, mut command: &[u8]) -> Option<String> {
        let value = rmpv::decode::read_value_ref(&mut command).expect("commands are MessagePack");
        self.check(&value, COMMAND).err()
    }

    fn check(&self, value: &ValueRef, shape: &str) -> Result<(), String> {
        let (container, parts) = split_container(shape);
        match (container, value) {
            ("option", _) => self.check(value, parts[0])?,
            ("list", ValueRef::Array(items)) => {
                for item in items {
                    self.check(item, parts[0])?;
                }
            }
            ("tuple", ValueRef::Array(items)) => {
                for (item, part) in items.iter().zip(parts) {
                    self.check(item, part)?;
                }
            }
            ("map", ValueRef::Map(entries)) => {
                for (key, item) in entries {
                    self.check(key, parts[0])?;
                    self.check(item, parts[1])?;
                }
            }
            // The fields of a struct, or a variant with its content.
            (_, ValueRef::Map(entries)) => {
                for (name, item) in entries {
                    self.check(item, self.shape_of(shape, name)?)?;
                }
            }
            // A variant without content.
            (_, ValueRef::String(_)) if self.0.contains_key(shape) => {
                self.shape_of(shape, value)?;
            }
            _ => {}
        }
        Ok(())
    }

    /// Returns the type of a field or variant, or its name as the error.
    fn shape_of(&self, title: &str, name: &ValueRef) -> Result<&str, String> {
        let ValueRef::String(name) = name else { return Err(name.to_string()) };
        let name = name.as_str().unwrap_or_default();

        let shape = self.0.get(title).and_then(|parts| parts.get(name));
        shape.map(String::as_str).ok_or_else(|| name.to_owned())
    }
}

/// Splits `map<text, list<u64>>` into `map` and its two parts. Other types have no container.
fn split_container(shape: &str) -> (&str, Vec<&str>) {
    let Some((container, inner)) = shape.trim_suffix('>').split_once('<') else {
        return ("", Vec::new());
    };

    let mut depth = 0;
    let parts = inner.split(|letter| {
        match letter {
            '<' => depth += 1,
            '>' => depth -= 1,
            _ => {}
        }
        letter == ',' && depth == 0
    });
    (container, parts.map(str::trim).collect())
}
