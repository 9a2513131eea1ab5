//! Finds a message's fields by the names that users type, and sorts rows by them.

use std::sync::LazyLock;

use serde::Serialize;
use serde_json::Value;

mod pick;

pub use pick::text_at;

/// The parsed OpenAPI document.
pub static OPENAPI: LazyLock<Value> =
    LazyLock::new(|| serde_json::from_str(crate::OPENAPI).unwrap_or_default());

/// Resolves a field to its path in the JSON of `message`, and to its schema in the OpenAPI document.
#[must_use]
pub fn resolve(field: &str, message: &str) -> Option<(Vec<String>, &'static Value)> {
    let mut schema = &OPENAPI["components"]["schemas"][message];
    // Hosts have labels of their own, VMs have them in their spec.
    let is_shorthand = field.starts_with("labels.") && schema["properties"]["labels"].is_null();
    let mut path = if is_shorthand { vec!["spec".to_owned()] } else { Vec::new() };
    if is_shorthand {
        schema = &schema["properties"]["spec"];
    }
    let mut rest = Some(field);
    while let Some(steps) = rest {
        if let Some(reference) = schema["$ref"].as_str() {
            let name = reference.rsplit('/').next().unwrap_or_default();
            schema = &OPENAPI["components"]["schemas"][name];
        }
        if schema["additionalProperties"].is_object() {
            // In a map, the rest of the path is one key: it keeps its case and may contain dots.
            path.push(steps.to_owned());
            break;
        }
        let (step, after) = steps.split_once('.').map_or((steps, None), |(a, b)| (a, Some(b)));
        rest = after;
        let step = camel_case(step);
        schema = schema["properties"].get(&step)?;
        path.push(step);
    }
    Some((path, schema))
}

/// Like [`resolve`], but finds no lists.
#[must_use]
pub fn resolve_comparable(field: &str, message: &str) -> Option<(Vec<String>, &'static Value)> {
    resolve(field, message).filter(|(_, schema)| schema["type"] != "array")
}

/// A field's name in JSON.
#[must_use]
pub fn camel_case(snake: &str) -> String {
    let mut upper = false;
    let mut camel_case = String::with_capacity(snake.len());
    for letter in snake.chars() {
        match letter {
            '_' => upper = true,
            letter if upper => {
                camel_case.push(letter.to_ascii_uppercase());
                upper = false;
            }
            letter => camel_case.push(letter),
        }
    }
    camel_case
}

/// A parsed `order_by`.
#[derive(Debug)]
pub struct Order {
    path: Vec<String>,
    /// Whether the largest key comes first.
    pub descending: bool,
}

impl Order {
    /// Parses an order for rows of `message`. An empty text gives `None`.
    ///
    /// # Errors
    ///
    /// Returns the field's name if `message` has no such field, or if it is a list.
    pub fn parse<'a>(text: &'a str, message: &str) -> Result<Option<Order>, &'a str> {
        let text = text.trim();
        if text.is_empty() {
            return Ok(None);
        }
        let (field, descending) = match text.strip_suffix(" desc") {
            Some(field) => (field.trim(), true),
            None => (text, false),
        };
        let (path, _) = resolve_comparable(field, message).ok_or(field)?;
        Ok(Some(Order { path, descending }))
    }

    /// Returns a row's sort key. Numbers sort by value, everything else as text.
    pub fn key<T: Serialize>(&self, row: &T) -> String {
        let text = text_at(row, &self.path);
        match text.parse::<u64>() {
            Ok(number) => format!("{number:020}"),
            Err(_) => text,
        }
    }
}
