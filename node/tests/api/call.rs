//! Makes API calls from protobuf descriptors and JSON messages, over gRPC or REST.

use client::{Client, Error};
use http::{Method, StatusCode};
use prost_reflect::{
    DescriptorPool, DynamicMessage, MessageDescriptor, MethodDescriptor, ReflectMessage,
    prost::Message,
};
use serde_json::{Map, Value};
use tonic::{
    Status,
    codec::{Codec, DecodeBuf, Decoder, EncodeBuf, Encoder},
};

use crate::{harness::Lab, transports::rest_as};

/// An API method: its gRPC path, message types and REST route.
pub struct Call {
    pub grpc: String,
    pub input: MessageDescriptor,
    pub output: MessageDescriptor,
    pub method: Method,
    pub path: String,
    /// Whether REST sends the fields as a JSON body, rather than in the query.
    pub body: bool,
}

impl Call {
    /// Reads the HTTP annotation; `None` for a gRPC-only method.
    pub fn from_method(method: &MethodDescriptor) -> Option<Call> {
        let pool = method.parent_pool();
        let annotation = pool.get_extension_by_name("google.api.http")?;
        let options = method.options();
        let rule = options.get_extension(&annotation);
        let rule = rule.as_message().filter(|_| options.has_extension(&annotation))?;
        let (verb, path) = ["get", "put", "post", "delete", "patch"]
            .into_iter()
            .find(|verb| rule.has_field_by_name(verb))
            .map(|verb| (verb, rule.get_field_by_name(verb).unwrap()))?;
        Some(Call {
            grpc: format!("/{}/{}", method.parent_service().full_name(), method.name()),
            input: method.input(),
            output: method.output(),
            method: verb.to_uppercase().parse().unwrap(),
            path: path.as_str().unwrap().to_owned(),
            body: rule.has_field_by_name("body"),
        })
    }

    pub async fn over_grpc(&self, client: &Client, message: &Value) -> Reply {
        let message = DynamicMessage::deserialize(self.input.clone(), message).unwrap();
        let message = proto::EncodedRequest {
            name: self.input.name().to_owned(),
            is_change: self.input.get_field_by_name("mutation").is_some(),
            bytes: message.encode_to_vec().into(),
        };

        let result = client.call(message, async |channel, request| {
            let mut grpc = tonic::client::Grpc::new(channel);
            grpc.ready().await.map_err(|error| Status::unavailable(error.to_string()))?;
            let path = self.grpc.parse().unwrap();
            grpc.unary(request.map(|encoded| encoded.bytes), path, proto::BytesCodec).await
        });
        match result.await {
            Ok(response) => {
                let response = DynamicMessage::decode(self.output.clone(), response).unwrap();
                assert_eq!(response.unknown_fields().count(), 0, "{}", self.output.name());

                // Convert through text, as REST does: a `Value` would widen a float and give it more digits.
                let text = serde_json::to_string(&response).unwrap();
                Reply::Done(serde_json::from_str(&text).unwrap())
            }
            Err(Error::Refused(status)) => {
                let code = status.code() as i64;
                let error = Error::Refused(status);
                Reply::Refused {
                    code,
                    reason: error.reason(),
                    message: error.to_string(),
                    fields: error.violations().into_iter().map(|(field, _)| field).collect(),
                }
            }
            Err(error) => panic!("{}: {error}", self.grpc),
        }
    }

    pub async fn over_rest(&self, lab: &Lab, bearer: &str, message: &Value) -> (StatusCode, Reply) {
        let mut remaining = message.as_object().unwrap().clone();
        let mut path = self.path.clone();
        for field in self.input.fields() {
            let placeholder = format!("{{{}}}", field.name());
            if path.contains(&placeholder) {
                let value = remaining.remove(field.json_name()).unwrap();
                let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
                path = path.replace(&placeholder, &text);
            }
        }
        let body = self.body.then(|| Value::Object(remaining.clone()));
        if body.is_none() {
            let mut query = Vec::new();
            flatten("", &remaining, &mut query);
            path = format!("{path}?{}", query.join("&"));
        }
        let (status, response) = rest_as(lab, bearer, self.method.clone(), &path, body).await;
        if status == StatusCode::OK {
            return (status, Reply::Done(response));
        }
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let details = response["details"].as_array().cloned().unwrap_or_default();
        let fields = details.iter().filter_map(|detail| detail["fieldViolations"].as_array());
        let refused = Reply::Refused {
            code: response["code"].as_i64().unwrap(),
            reason: text(&response["details"][0]["reason"]),
            message: text(&response["message"]),
            fields: fields.flatten().map(|field| text(&field["field"])).collect(),
        };
        (status, refused)
    }
}

/// Calls the method of this name over gRPC.
pub async fn call(client: &Client, name: &str, message: &Value) -> Reply {
    let pool = DescriptorPool::decode(proto::DESCRIPTORS).unwrap();
    let method = pool.services().find_map(|service| service.methods().find(|it| it.name() == name));
    let (call, mut message) = (Call::from_method(&method.unwrap()).unwrap(), message.clone());
    if call.input.get_field_by_name("mutation").is_some() && message.get("mutation").is_none() {
        message["mutation"] = serde_json::to_value(client.new_mutation().await.unwrap()).unwrap();
    }
    call.over_grpc(client, &message).await
}

/// Makes a call that must succeed, and returns its response. Later calls of this client see its change.
pub async fn ok(client: &Client, name: &str, message: Value) -> Value {
    match call(client, name, &message).await {
        Reply::Done(response) => {
            client.record_revision(number(&response["revision"]));
            response
        }
        refused @ Reply::Refused { .. } => panic!("{name} {message}: {refused:?}"),
    }
}

/// Checks that each call is refused. A case has the call, its message, and a part of `REASON: message`.
pub async fn check_refusals(client: &Client, cases: &[(&str, Value, &str)]) {
    for (name, request, expected) in cases {
        let reply = call(client, name, request).await;
        let Reply::Refused { reason, message, .. } = &reply else {
            panic!("{name} {request} was accepted: {reply:?}");
        };
        assert!(format!("{reason}: {message}").contains(expected), "{name} {request}: {reply:?}");
    }
}

/// Reads a 64-bit number. JSON has it as text, and omits 0.
pub fn number(value: &Value) -> u64 {
    value.as_str().map_or(0, |text| text.parse().unwrap())
}

/// Reads a list. JSON omits an empty one.
pub fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// Turns nested fields into query parameters, such as `page.pageSize=1`.
fn flatten(prefix: &str, fields: &Map<String, Value>, query: &mut Vec<String>) {
    for (key, value) in fields {
        match value {
            Value::Object(inner) => flatten(&format!("{prefix}{key}."), inner, query),
            Value::String(text) => {
                query.push(format!("{prefix}{key}={}", text.replace('=', "%3D")));
            }
            Value::Array(items) => {
                for item in items {
                    flatten(prefix, &Map::from_iter([(key.clone(), item.clone())]), query);
                }
            }
            Value::Null | Value::Bool(_) | Value::Number(_) => {
                query.push(format!("{prefix}{key}={value}"));
            }
        }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub enum Reply {
    Done(Value),
    Refused { code: i64, reason: String, message: String, fields: Vec<String> },
}

impl Reply {
    /// Returns the response that a retry of this change gets, which has no losses and no warnings.
    pub fn as_retried(&self) -> Reply {
        let Reply::Done(mut response) = self.clone() else { return self.clone() };
        let has_nested_outcome = response.get("outcome").is_some();
        let outcome = if has_nested_outcome { &mut response["outcome"] } else { &mut response };

        if let Some(fields) = outcome.as_object_mut() {
            fields.retain(|name, _| !["losses", "warnings"].contains(&name.as_str()));
        }
        Reply::Done(response)
    }

    /// Removes secrets that are returned only once, and fields that change between reads.
    pub fn comparable(mut self) -> Reply {
        if let Reply::Done(Value::Object(fields)) = &mut self {
            fields.remove("bearer");
            fields.remove("token");
            fields.remove("recoveryKey");
            fields.remove("code");
            fields.remove("expiresAt");
            fields.remove("asOf");
            // The time left on each guarded host counts down between reads.
            for guarded in
                fields.get_mut("guardedHosts").and_then(Value::as_array_mut).into_iter().flatten()
            {
                guarded["endsInMs"] = Value::Null;
            }
            let nodes = fields.get_mut("nodes").and_then(Value::as_array_mut);
            for node in nodes.into_iter().flatten().filter(|node| node["silentMs"] != Value::Null) {
                node["silentMs"] = "some".into();
            }
        }
        self
    }
}

/// A gRPC codec for messages of any type.
#[derive(Clone)]
pub struct DynamicCodec(pub MessageDescriptor);

impl Codec for DynamicCodec {
    type Encode = DynamicMessage;
    type Decode = DynamicMessage;
    type Encoder = DynamicCodec;
    type Decoder = DynamicCodec;

    fn encoder(&mut self) -> DynamicCodec {
        self.clone()
    }

    fn decoder(&mut self) -> DynamicCodec {
        self.clone()
    }
}

impl Encoder for DynamicCodec {
    type Item = DynamicMessage;
    type Error = Status;

    fn encode(&mut self, item: DynamicMessage, out: &mut EncodeBuf<'_>) -> Result<(), Status> {
        item.encode(out).map_err(|error| Status::internal(error.to_string()))
    }
}

impl Decoder for DynamicCodec {
    type Item = DynamicMessage;
    type Error = Status;

    fn decode(&mut self, from: &mut DecodeBuf<'_>) -> Result<Option<DynamicMessage>, Status> {
        let mut message = DynamicMessage::new(self.0.clone());
        message.merge(from).map_err(|error| Status::internal(error.to_string()))?;
        assert_eq!(message.unknown_fields().count(), 0, "{}", message.descriptor().name());
        Ok(Some(message))
    }
}
