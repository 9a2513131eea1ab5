//! Suggestions for misspelt fields and values in filters.

use proto::field::OPENAPI;
use serde_json::Value;

/// The names that resources have for their state.
const STATE_FIELDS: [&str; 3] = ["phase", "state", "status"];

/// Returns the known word that `typed` is a misspelling of.
pub(in crate::api) fn nearest<'a>(
    typed: &str,
    known: impl Iterator<Item = &'a str>,
) -> Option<&'a str> {
    let typed = typed.to_lowercase();
    let distances = known.map(|word| (strsim::damerau_levenshtein(word, &typed), word));
    // Stricter than one in three, so that a label such as `role` is not taken for a field.
    distances.filter(|(distance, word)| distance * 4 <= word.len()).min().map(|(_, word)| word)
}

/// Returns the fields of a schema that hold no list, as the .proto files name them.
fn fields(schema: &Value) -> Vec<String> {
    let snake_case = |letter: char| {
        let separator = letter.is_ascii_uppercase().then_some('_');
        separator.into_iter().chain([letter.to_ascii_lowercase()])
    };
    let properties = schema["properties"].as_object().into_iter().flatten();
    let names = properties.filter(|(_, property)| property["type"] != "array");
    names.map(|(name, _)| name.chars().flat_map(snake_case).collect()).collect()
}

/// Suggests another field, or else a label, for a field that `message` lacks. The text continues an error message.
pub(super) fn for_field(field: &str, message: &str) -> String {
    let schemas = &OPENAPI["components"]["schemas"];
    let spec = schemas[message]["properties"]["spec"]["$ref"].as_str().unwrap_or_default();
    let own = fields(&schemas[message]);
    let in_spec = fields(&schemas[spec.rsplit('/').next().unwrap_or_default()]);
    let name = field.strip_prefix("spec.").unwrap_or(field);
    let is_state = |word: &&str| STATE_FIELDS.contains(word);
    let own_names = || own.iter().map(String::as_str);
    let state = own_names().find(is_state).filter(|_| is_state(&name));
    if let Some(found) = state.or_else(|| nearest(name, own_names())) {
        return format!("; did you mean {found:?}?");
    }
    if let Some(found) = nearest(name, in_spec.iter().map(String::as_str)) {
        return format!("; did you mean \"spec.{found}\"?");
    }
    if name == field && own.iter().chain(&in_spec).any(|known| known == "labels") {
        return format!("; did you mean the label \"labels.{field}\"?");
    }
    format!("; the fields are {}", own.join(", "))
}

/// Describes a value that a field never has. An empty value stands for the default.
pub(super) fn for_value(field: &str, schema: &Value, value: &str) -> Option<String> {
    let known: Vec<&str> = match (schema["type"].as_str(), schema["format"].as_str()) {
        (Some("boolean"), _) => vec!["true", "false"],
        (Some("integer"), _) | (_, Some("uint64" | "int64")) => {
            // Values are compared as text, so `01` would never be equal.
            let is_number = value.parse::<i128>().is_ok_and(|number| number.to_string() == value);
            return (!value.is_empty() && !is_number).then(|| {
                format!("{field} is never {value:?}; use a whole number, without a unit")
            });
        }
        _ => schema["x-extensible-enum"].as_array()?.iter().filter_map(Value::as_str).collect(),
    };
    if value.is_empty() || known.contains(&value) {
        return None;
    }
    let remedy = match nearest(value, known.iter().copied()) {
        Some(found) => format!("did you mean {found:?}?"),
        None => format!("use {}", known.join(", ")),
    };
    Some(format!("{field} is never {value:?}; {remedy}"))
}
