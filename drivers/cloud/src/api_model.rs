//! Validates requests against an extract of the vendor's API description, `model.txt`: a line for each call, then a row
//! for each field.

use serde_json::{Value, json};

/// One call of the description: its first line, and a row for each field.
pub(crate) struct ApiModel {
    pub(crate) call: &'static str,
    rows: Vec<Vec<&'static str>>,
}

impl ApiModel {
    /// Finds the call that matches a request. A path segment in braces matches anything.
    pub(crate) fn find(model: &'static str, method: &str, path: &str) -> ApiModel {
        let request = format!("{method} {path}");
        let is_same = |call: &str| {
            let (known, request) = (call.split('/'), request.split('/'));
            known.clone().count() == request.clone().count()
                && known.zip(request).all(|(known, part)| known == part || known.starts_with('{'))
        };
        let mut calls = model.split("\n\n").skip(1).map(str::lines);
        let found =
            calls.find_map(|mut lines| Some((lines.next().filter(|it| is_same(it))?, lines)));
        let (call, rows) = found.unwrap_or_else(|| panic!("there is no {request}"));
        ApiModel { call, rows: rows.map(|row| row.split(' ').collect()).collect() }
    }

    /// Validates the parameters of a query string.
    pub(crate) fn check_query(&self, query: &str) {
        for (name, value) in query.split('&').filter_map(|pair| pair.split_once('=')) {
            self.check("?", &json!({ name: value }));
        }
    }

    /// Validates `value` recursively. The names of its fields' rows begin with `prefix`.
    pub(crate) fn check(&self, prefix: &str, value: &Value) {
        let fields: Vec<(&str, &Value)> = match value {
            Value::Object(fields) => {
                fields.iter().map(|(name, field)| (name.as_str(), field)).collect()
            }
            Value::Array(items) => items.iter().map(|item| ("N", item)).collect(),
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => return,
        };
        let call = self.call;
        for (name, value) in &fields {
            let row = |name: &str| self.rows.iter().find(|row| row[0] == format!("{prefix}{name}"));
            let row = row(name).or_else(|| row("*"));
            let row = row.unwrap_or_else(|| panic!("{call} has no {prefix}{name}"));
            let fits = row[1].split('|').any(|kind| has_type(value, kind));
            assert!(fits, "{call}: {prefix}{name} is {value}, not {}", row[1]);
            self.check(&format!("{}.", row[0]), value);
        }
        for row in self.rows.iter().filter(|row| row.get(2) == Some(&"required")) {
            let field = row[0].strip_prefix(prefix).filter(|field| !field.contains('.'));
            let is_present = |field: &str| fields.iter().any(|(name, _)| *name == field);
            assert!(value.is_array() || field.is_none_or(is_present), "{call} lacks {}", row[0]);
        }
    }
}

/// Whether a value has the type `kind`, or equals it as a JSON literal.
fn has_type(value: &Value, kind: &str) -> bool {
    match kind {
        "any" => true,
        "array" => value.is_array(),
        "boolean" => value.is_boolean(),
        "integer" => value.is_i64() || value.is_u64(),
        "null" => value.is_null(),
        "object" => value.is_object(),
        "string" => value.is_string(),
        literal => serde_json::from_str::<Value>(literal).is_ok_and(|literal| literal == *value),
    }
}

/// Asserts that every call of the description was made.
pub(crate) fn assert_all_called(model: &str, called: &[&str]) {
    for call in model.split("\n\n").skip(1).filter_map(|call| call.lines().next()) {
        assert!(called.contains(&call), "the driver never calls {call}");
    }
}
