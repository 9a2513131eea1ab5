//! Completes the generated OpenAPI document.

use std::{collections::HashMap, error::Error, fs, path::Path};

use protox::prost_reflect::{DescriptorPool, MessageDescriptor};
use serde_json::{Value, json};

use crate::{
    PACKAGE, access,
    fields::{self, comment},
};

/// Adds what the generator leaves out: descriptions, tags, access rules, the media type of streams, enum values and
/// required fields.
pub fn write(pool: &DescriptorPool, out: &Path) -> Result<(), Box<dyn Error>> {
    let generated = fs::read(out.join(format!("{PACKAGE}.openapi.json")))?;
    let mut document: Value = serde_json::from_slice(&generated)?;
    document["components"]["securitySchemes"] =
        json!({"bearer": {"type": "http", "scheme": "bearer"}});
    document["security"] = json!([{"bearer": []}]);
    for message in pool.all_messages() {
        if let Some(schema) = document["components"]["schemas"].get_mut(message.full_name()) {
            fields::describe(&message, schema)?;
        }
    }
    let mut methods = HashMap::new();
    for service in access::services(pool) {
        for method in service.methods() {
            methods.insert(method.name().to_owned(), method);
        }
    }
    for (_, path) in document["paths"].as_object_mut().into_iter().flatten() {
        for (_, operation) in path.as_object_mut().into_iter().flatten() {
            let id = operation["operationId"].as_str().unwrap_or_default().to_owned();
            let Some(method) = methods.get(&id) else { continue };
            let service = method.parent_service();
            operation["tags"] = json!([service.name()]);
            if let Some(text) = comment(service.parent_file_descriptor_proto(), method.path()) {
                operation["description"] = text.into();
            }
            for parameter in
                operation.get_mut("parameters").and_then(Value::as_array_mut).into_iter().flatten()
            {
                describe_parameter(method.input(), parameter);
            }
            if method.is_server_streaming() {
                let content = &mut operation["responses"]["200"]["content"];
                let item = content["application/json"]["schema"]["items"].clone();
                content["text/event-stream"] = json!({"schema": item});
            }
            let (role, scope) = access::declared(method)?;
            operation["x-novacron-access"] = json!({
                "role": role.to_lowercase(),
                "scope": scope.to_lowercase(),
            });
            if matches!(role.as_str(), "NONE" | "JOIN_TOKEN" | "SIGN_IN") {
                operation["security"] = json!([]);
            }
        }
    }
    document["paths"]["/v1/prometheus/sd"] = service_discovery();
    fs::write(out.join("openapi.json"), serde_json::to_string_pretty(&document)?)?;
    Ok(())
}

/// Gives a parameter such as `page.pageSize` the comment of its field.
fn describe_parameter(request: MessageDescriptor, parameter: &mut Value) {
    let (mut message, mut text) = (Some(request), None);
    for name in parameter["name"].as_str().unwrap_or_default().split('.') {
        let find =
            |it: MessageDescriptor| it.get_field_by_json_name(name).or(it.get_field_by_name(name));
        let Some(field) = message.and_then(find) else { return };
        text = comment(field.parent_message().parent_file_descriptor_proto(), field.path());
        message = field.kind().as_message().cloned();
    }
    if let Some(text) = text {
        parameter["description"] = text.into();
    }
}

/// The one path of the API that has no gRPC method.
fn service_discovery() -> Value {
    let texts = json!({"type": "string"});
    let group = json!({"type": "object", "required": ["targets", "labels"], "properties": {
        "targets": {"type": "array", "items": texts},
        "labels": {"type": "object", "additionalProperties": texts},
    }});
    json!({"get": {
        "tags": ["Monitoring"],
        "description": "Lists targets for Prometheus' HTTP service discovery. Nodes need a role in the whole cluster.",
        "parameters": [{"name": "of", "in": "query", "schema": {"type": "string", "enum": ["nodes", "vms"]}}],
        "responses": {"200": {
            "description": "The target groups.",
            "content": {"application/json": {"schema": {"type": "array", "items": group}}},
        }},
    }})
}
