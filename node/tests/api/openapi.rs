//! Validates responses against the OpenAPI document: required fields and enum values.

use serde_json::Value;

/// Checks a message and all nested messages.
pub fn check(message: &str, value: &Value) {
    let document: Value = serde_json::from_str(proto::OPENAPI).unwrap();
    check_at(&document["components"]["schemas"], &format!("novacron.v1.{message}"), value);
}

fn check_at(schemas: &Value, name: &str, value: &Value) {
    let schema = &schemas[name];
    for field in schema["required"].as_array().into_iter().flatten() {
        let field = field.as_str().unwrap();
        assert!(!value[field].is_null(), "{name} lacks {field}: {value}");
    }
    for (field, property) in schema["properties"].as_object().into_iter().flatten() {
        let value = &value[field];
        let listed = property.get("enum").unwrap_or(&property["x-extensible-enum"]);
        if let (Some(allowed), false) = (listed.as_array(), value.is_null()) {
            assert!(
                allowed.contains(value),
                "{name}.{field} is {value}, and not one of {allowed:?}"
            );
        }
        let is_list = property["type"] == "array";
        let schema_ref = if is_list { &property["items"]["$ref"] } else { &property["$ref"] };
        let Some(schema_ref) =
            schema_ref.as_str().and_then(|schema_ref| schema_ref.rsplit('/').next())
        else {
            continue;
        };
        let values = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
        for value in values.iter().filter(|value| value.is_object()) {
            check_at(schemas, schema_ref, value);
        }
    }
}
