//! Adds the empty lists and maps that protobuf's JSON leaves out. Generated clients cannot iterate over an absent one.

use std::{collections::HashMap, sync::LazyLock};

use axum::{
    body::{Body, HttpBody as _},
    response::Response,
};
use http::header;
use proto::{Method, field::OPENAPI};
use serde_json::{Map, Value};

/// The schema of each call's response, by the call's name without its service.
static RESPONSES: LazyLock<HashMap<&str, &Value>> = LazyLock::new(|| {
    let paths = OPENAPI["paths"].as_object().into_iter().flat_map(Map::values);
    let calls = paths.filter_map(Value::as_object).flat_map(Map::values);
    let schema =
        |call: &'static Value| &call["responses"]["200"]["content"]["application/json"]["schema"];
    calls.filter_map(|call| Some((call["operationId"].as_str()?, schema(call)))).collect()
});

/// Completes the response to a call, unless it is an error or a stream.
pub(super) async fn add(method: Option<&Method>, response: Response) -> Response {
    let schema = method.and_then(|it| RESPONSES.get(it.name.split_once('/')?.1));
    let is_whole = response.status().is_success() && response.body().size_hint().exact().is_some();
    let Some(schema) = schema.filter(|_| is_whole) else { return response };
    let (mut parts, body) = response.into_parts();
    // The body is already in memory, so it needs no limit.
    let bytes = axum::body::to_bytes(body, usize::MAX).await.unwrap_or_default();
    let Ok(mut message) = serde_json::from_slice(&bytes) else {
        return Response::from_parts(parts, Body::from(bytes));
    };
    complete(&mut message, schema);
    parts.headers.remove(header::CONTENT_LENGTH);
    Response::from_parts(parts, Body::from(message.to_string()))
}

fn complete(value: &mut Value, schema: &Value) {
    if let Value::Array(items) = value {
        return items.iter_mut().for_each(|item| complete(item, &schema["items"]));
    }
    let name = schema["$ref"].as_str().and_then(|it| it.rsplit('/').next());
    let (Some(name), Value::Object(fields)) = (name, value) else { return };
    for (field, schema) in
        OPENAPI["components"]["schemas"][name]["properties"].as_object().into_iter().flatten()
    {
        match (fields.get_mut(field), schema["type"].as_str()) {
            (Some(value), _) => complete(value, schema),
            (None, Some("array")) => drop(fields.insert(field.clone(), Value::Array(Vec::new()))),
            (None, Some("object")) => drop(fields.insert(field.clone(), Map::new().into())),
            (None, _) => {}
        }
    }
}
