//! docs/reference/api.md has every method and message, as the OpenAPI document describes them.

use std::{collections::BTreeMap, fmt::Write};

use serde_json::Value;

use super::check_part;

#[test]
fn the_api_is_documented() {
    let document: Value = serde_json::from_str(proto::OPENAPI).unwrap();
    let mut services: BTreeMap<&str, String> = BTreeMap::new();
    for (path, methods) in document["paths"].as_object().unwrap() {
        for (verb, method) in methods.as_object().unwrap() {
            let Some(name) = method["operationId"].as_str() else { continue };
            let text = method["description"].as_str().unwrap_or_default();
            assert!(!text.is_empty(), "{name} has no comment in its .proto file");
            let rows = services.entry(method["tags"][0].as_str().unwrap()).or_default();
            let role = role(&method["x-novacron-access"]);
            writeln!(rows, "| `{name}` | `{} {path}` | {role} | {text} |", verb.to_uppercase())
                .unwrap();
        }
    }
    let mut page = String::new();
    for (service, rows) in services {
        let head = "| method | path | role | what it does |\n|---|---|---|---|";
        write!(page, "## {service}\n{head}\n{rows}\n").unwrap();
    }
    page.push_str("## Messages\n64-bit numbers are strings in JSON. Fields that have their default value can be left out.\n");
    for (name, schema) in document["components"]["schemas"].as_object().unwrap() {
        let Some(name) = name.strip_prefix("novacron.v1.") else { continue };
        let text = schema["description"].as_str().unwrap_or_default();
        write!(page, "\n### {name}\n").unwrap();
        if !text.is_empty() {
            writeln!(page, "{text}\n").unwrap();
        }
        for (field, property) in schema["properties"].as_object().into_iter().flatten() {
            let text = property["description"].as_str().unwrap_or_default();
            writeln!(page, "- `{field}`: {}. {text}", type_name(property)).unwrap();
        }
    }
    let lines: Vec<&str> = page.lines().map(str::trim_end).collect();
    check_part("reference/api.md", &(lines.join("\n") + "\n"));
}

/// The minimum role for a call and its scope, as the .proto files declare them.
fn role(access: &Value) -> String {
    match (access["role"].as_str().unwrap(), access["scope"].as_str().unwrap()) {
        ("none", _) => "none".to_owned(),
        ("join_token", _) => "join token".to_owned(),
        ("sign_in", _) => "none; it brings a credential".to_owned(),
        (role, "project") => format!("{role} of a project"),
        (role, _) => format!("{role} of the cluster"),
    }
}

/// A property's type, as the page shows it.
fn type_name(property: &Value) -> String {
    let reference = property["$ref"].as_str().or_else(|| property["allOf"][0]["$ref"].as_str());
    if let Some(reference) = reference {
        let name = reference.rsplit('.').next().unwrap();
        return format!("[{name}](#{})", name.to_lowercase());
    }
    match property["type"].as_str() {
        Some("array") => format!("list of {}", type_name(&property["items"])),
        Some("object") => format!("map to {}", type_name(&property["additionalProperties"])),
        Some("string") => match property["format"].as_str() {
            Some(format @ ("uint64" | "int64")) => format.to_owned(),
            Some(_) | None => "text".to_owned(),
        },
        Some(other) => other.to_owned(),
        None => "any".to_owned(),
    }
}
