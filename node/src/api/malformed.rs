//! Explains a malformed REST request by checking its fields against the OpenAPI document.

use axum::{body::Bytes, extract::Query};
use domain::rejected::Violation;
use http::{Method as Verb, Uri};
use proto::{
    Method,
    field::{OPENAPI, camel_case},
};
use serde_json::Value;

/// A copy of the request, kept in case it fails to parse.
#[derive(Default)]
pub(super) struct RequestCopy {
    pub(super) verb: Verb,
    pub(super) uri: Uri,
    pub(super) body: Bytes,
}

impl RequestCopy {
    /// Returns every invalid field. A body that is not JSON yields none.
    pub(super) fn problems(&self) -> Vec<Violation> {
        let mut problems = Vec::new();
        let Some(call) = self.call() else { return problems };
        let body = &call["requestBody"]["content"]["application/json"]["schema"];
        if let Ok(value) = serde_json::from_slice(&self.body) {
            check_value(body, &value, "", &mut problems);
        }
        let pairs = Query::<Vec<(String, String)>>::try_from_uri(&self.uri);
        for (name, text) in pairs.map(|Query(pairs)| pairs).unwrap_or_default() {
            let mut parameter = call["parameters"].as_array().into_iter().flatten();
            let parameter =
                parameter.find(|it| it["in"] == "query" && it["name"] == camel_case(&name));
            let name = snake_case(&name);
            match parameter.map(|it| &it["schema"]) {
                Some(schema) if schema["type"] == "boolean" && is_boolean(&text) => {}
                // A repeated parameter has one item in each occurrence.
                Some(schema) if schema["type"] == "array" => {
                    check_value(&schema["items"], &text.into(), &name, &mut problems);
                }
                Some(schema) => check_value(schema, &text.into(), &name, &mut problems),
                None => problems.push(unknown_field(&name)),
            }
        }
        problems
    }

    /// Finds the call in the OpenAPI document.
    fn call(&self) -> Option<&'static Value> {
        let method = Method::of(self.verb.as_str(), self.uri.path())?;
        let (_, name) = method.name.split_once('/')?;
        let mut calls = OPENAPI["paths"].as_object()?.values().filter_map(Value::as_object);
        calls.find_map(|verbs| verbs.values().find(|call| call["operationId"] == name))
    }
}

fn is_boolean(text: &str) -> bool {
    matches!(text, "true" | "false")
}

fn unknown_field(field: &str) -> Violation {
    Violation::new(field, "there is no such field")
}

/// Checks a value against its schema, recursively.
fn check_value(schema: &Value, value: &Value, field: &str, problems: &mut Vec<Violation>) {
    if let Some(reference) = schema["$ref"].as_str() {
        let name = reference.rsplit('/').next().unwrap_or_default();
        return check_value(&OPENAPI["components"]["schemas"][name], value, field, problems);
    }
    let child_path = |name: &str| match field {
        "" => name.to_owned(),
        field => format!("{field}.{name}"),
    };
    let is_64_bit = matches!(schema["format"].as_str(), Some("int64" | "uint64"));
    let fits = |number: i128| match schema["format"].as_str() {
        Some("int32") => i32::try_from(number).is_ok(),
        Some(_) | None => u32::try_from(number).is_ok(),
    };
    let expected = match (schema["type"].as_str(), value) {
        (_, Value::Null) | (None, _) => return,
        (Some("object"), Value::Object(fields)) => {
            for (name, value) in fields {
                let (map_values, property) =
                    (&schema["additionalProperties"], &schema["properties"][camel_case(name)]);
                if map_values.is_object() {
                    // The keys of a map are user data, so their case is not converted.
                    check_value(map_values, value, &child_path(name), problems);
                } else if property.is_null() {
                    problems.push(unknown_field(&child_path(&snake_case(name))));
                } else {
                    check_value(property, value, &child_path(&snake_case(name)), problems);
                }
            }
            return;
        }
        (Some("array"), Value::Array(items)) => {
            for (index, item) in items.iter().enumerate() {
                check_value(&schema["items"], item, &format!("{field}[{index}]"), problems);
            }
            return;
        }
        (Some("string"), value) if is_64_bit && parse_integer(value).is_some() => return,
        (Some("integer"), value) if parse_integer(value).is_some_and(fits) => return,
        (Some("string"), _) if is_64_bit => "a whole number",
        (Some("integer"), value) if parse_integer(value).is_some() => {
            "a smaller number, and not negative"
        }
        (Some("integer"), _) => "a whole number",
        (Some("string"), Value::String(_)) | (Some("boolean"), Value::Bool(_)) => return,
        (Some("number"), Value::Number(_)) => return,
        (Some("string"), _) => "text",
        (Some("boolean"), _) => "true or false",
        (Some("array"), _) => "a list",
        (Some("object"), _) => "an object",
        (Some(other), _) => other,
    };
    let message = format!("is {value}; it must be {expected}");
    let field = if field.is_empty() { "body" } else { field };
    problems.push(Violation::new(field, message));
}

/// Parses an integer, which may be a JSON string; 64-bit ones have to be.
fn parse_integer(value: &Value) -> Option<i128> {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned).parse().ok()
}

/// Converts a field's path to snake case, as in errors and .proto files.
fn snake_case(camel: &str) -> String {
    let mut snake_case = String::with_capacity(camel.len() + 4);
    for letter in camel.chars() {
        if letter.is_ascii_uppercase() {
            snake_case.push('_');
        }
        snake_case.push(letter.to_ascii_lowercase());
    }
    snake_case
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn each_invalid_field_is_named() {
        let assert_problems = |verb: Verb, uri: &str, body: Value, expected: &[(&str, &str)]| {
            let body = if body.is_null() { Bytes::new() } else { body.to_string().into() };
            let request = RequestCopy { verb, uri: uri.parse().unwrap(), body };
            let found = request.problems();
            let mut found: Vec<_> =
                found.iter().map(|it| (it.field.as_str(), it.message.as_str())).collect();
            found.sort_unstable();
            assert_eq!(found, expected, "{uri}");
        };
        assert_problems(
            Verb::POST,
            "/v1/projects/default/vms",
            json!({"name": 7, "colour": "red", "stopped": "yes", "spec": {"vcpus": "two",
                "memoryMib": "256", "memory_mib": -1, "disks": [{"sizeMib": 1.5}, 3],
                "labels": {"Tier": 1}, "image": null}}),
            &[
                ("colour", "there is no such field"),
                ("name", "is 7; it must be text"),
                ("spec.disks[0].size_mib", "is 1.5; it must be a whole number"),
                ("spec.disks[1]", "is 3; it must be an object"),
                ("spec.labels.Tier", "is 1; it must be text"),
                ("spec.memory_mib", "is -1; it must be a smaller number, and not negative"),
                ("spec.vcpus", "is \"two\"; it must be a whole number"),
                ("stopped", "is \"yes\"; it must be true or false"),
            ],
        );
        assert_problems(
            Verb::POST,
            "/v1/projects/p/vms",
            json!([1]),
            &[("body", "is [1]; it must be an object")],
        );
        assert_problems(
            Verb::GET,
            "/v1/projects/p/vms?page.pageSize=many&freshness.stale=true&page.colour=1",
            Value::Null,
            &[
                ("page.colour", "there is no such field"),
                ("page.page_size", "is \"many\"; it must be a whole number"),
            ],
        );
        assert_problems(
            Verb::GET,
            "/v1/events?kinds=vm&limit=x",
            Value::Null,
            &[("limit", "is \"x\"; it must be a whole number")],
        );
        assert_problems(Verb::GET, "/v1/nowhere?a=b", Value::Null, &[]);
    }
}
