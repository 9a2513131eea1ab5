//! The Python client's module `api` has a type for each message and a method for each call.

use std::{collections::BTreeSet, fmt::Write};

use prost_reflect::{DescriptorPool, FieldDescriptor, Kind, MessageDescriptor, MethodDescriptor};
use serde_json::Value;

use crate::call::Call;

const KEYWORDS: [&str; 6] = ["class", "from", "global", "import", "in", "pass"];
const HEADER: &str = r#""""The messages and calls of the API. `make snapshots` writes this file; change the .proto files instead.

Messages have the API's JSON: 64-bit numbers are strings, bytes are Base64, and zeros are left out. A response
yields the zero when such a field is read with `[]`, or None if the type allows that.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, TypedDict, cast

from .rows import Rows
"#;
const METHODS: &str = r#"

class Methods:
    """A method for each call. `Client` sends them."""

    def call(self, method: str, request: Mapping[str, Any]) -> Any:
        raise NotImplementedError

    def rows(self, method: str, field: str, request: Mapping[str, Any]) -> Rows[Any]:
        raise NotImplementedError
"#;

#[expect(clippy::wildcard_enum_match_arm, reason = "the enum belongs to another crate")]
fn type_of(field: &FieldDescriptor) -> String {
    let item = match field.kind() {
        Kind::Message(entry) if field.is_map() => {
            return format!("dict[str, {}]", type_of(&entry.map_entry_value_field()));
        }
        Kind::Message(message) => message.name().to_owned(),
        Kind::Bool => "bool".to_owned(),
        Kind::String | Kind::Bytes => "str".to_owned(),
        Kind::Float | Kind::Double => "float".to_owned(),
        Kind::Uint64 | Kind::Int64 => "int | str".to_owned(),
        _ => "int".to_owned(),
    };
    if field.is_list() { format!("list[{item}]") } else { item }
}

/// Returns the type of a message's field. It allows `None` if an absent value differs from zero.
fn field_type(field: &FieldDescriptor) -> String {
    let always_set = field.parent_pool().get_extension_by_name("novacron.always_set").unwrap();
    let may_be_absent = field.supports_presence() && !field.options().has_extension(&always_set);
    format!("{}{}", type_of(field), if may_be_absent { " | None" } else { "" })
}

fn nested(message: &MessageDescriptor) -> Vec<MessageDescriptor> {
    message.fields().filter_map(|field| field.kind().as_message().cloned()).collect()
}

fn class(message: &MessageDescriptor) -> String {
    let name = message.name();
    if message.fields().any(|it| KEYWORDS.contains(&it.name())) {
        let fields: Vec<_> = message
            .fields()
            .map(|field| format!("{:?}: {:?}", field.json_name(), field_type(&field)))
            .collect();
        return format!("{name} = TypedDict({name:?}, {{{}}}, total=False)\n", fields.join(", "));
    }
    let fields: String = message
        .fields()
        .map(|field| format!("    {}: {}\n", field.json_name(), field_type(&field)))
        .collect();
    format!(
        "class {name}(TypedDict, total=False):\n{}",
        if fields.is_empty() { "    pass\n" } else { &fields }
    )
}

fn function(method: &MethodDescriptor, path: &str, description: &str) -> String {
    let (mut parameters, mut fields) = (Vec::new(), Vec::new());
    for field in method.input().fields() {
        let name =
            format!("{}{}", field.name(), if KEYWORDS.contains(&field.name()) { "_" } else { "" });
        let is_required =
            field.name() != "project" && path.contains(&format!("{{{}}}", field.name()));
        parameters.push(format!(
            "{name}: {}{}",
            type_of(&field),
            if is_required { "" } else { " | None = None" }
        ));
        fields.push(format!("{:?}: {name}", field.json_name()));
    }
    let (call, output, request) =
        (method.name(), method.output(), format!("{{{}}}", fields.join(", ")));
    let is_paged = output.get_field_by_name("next_page_token").is_some();
    let (result, body) = match output.fields().find(|it| is_paged && it.is_list()) {
        Some(rows) => (
            type_of(&rows).replace("list", "Rows"),
            format!("self.rows({call:?}, {:?}, {request})", rows.json_name()),
        ),
        None => (
            output.name().to_owned(),
            format!("cast({}, self.call({call:?}, {request}))", output.name()),
        ),
    };
    let words = call
        .chars()
        .flat_map(|it| [it.is_uppercase().then_some('_'), Some(it.to_ascii_lowercase())]);
    let name: String = words.flatten().skip(1).collect();
    let parameters = if parameters.is_empty() {
        String::new()
    } else {
        format!(", *, {}", parameters.join(", "))
    };
    format!(
        "\n    def {name}(self{parameters}) -> {result}:\n        \"\"\"{description}\"\"\"\n        return {body}\n"
    )
}

#[test]
fn python_client_has_every_call() {
    let document: Value = serde_json::from_str(proto::OPENAPI).unwrap();
    let pool = DescriptorPool::decode(proto::DESCRIPTORS).unwrap();
    let (mut table, mut functions, mut open) = (String::new(), String::new(), Vec::new());
    for method in pool.services().flat_map(|service| service.methods().collect::<Vec<_>>()) {
        let Some(call) = Call::from_method(&method).filter(|_| !method.is_server_streaming())
        else {
            continue;
        };
        let (verb, path) = (call.method.as_str(), &call.path);
        let [has_body, is_change] = [call.body, call.input.get_field_by_name("mutation").is_some()]
            .map(|it| if it { "True" } else { "False" });
        writeln!(table, "    {:?}: ({verb:?}, {path:?}, {has_body}, {is_change}),", method.name())
            .unwrap();
        let mut described =
            document["paths"].as_object().unwrap().values().map(|it| &it[verb.to_lowercase()]);
        let described = described.find(|it| it["operationId"] == method.name()).unwrap();
        functions += &function(&method, path, described["description"].as_str().unwrap());
        open.extend(nested(&method.input()).into_iter().chain([method.output()]));
    }
    let mut classes = BTreeSet::new();
    while let Some(message) = open.pop() {
        if message.is_map_entry() || classes.insert((message.name().to_owned(), class(&message))) {
            open.extend(nested(&message));
        }
    }
    let classes: String = classes.iter().map(|(_, text)| format!("\n\n{text}")).collect();
    let heading = "# The HTTP method and path of each call, whether it has a body, and whether it takes a request id.";
    let table =
        format!("\n{heading}\nMETHODS: dict[str, tuple[str, str, bool, bool]] = {{\n{table}}}\n");
    super::check(
        "../provision/python/novacron/api.py",
        &format!("{HEADER}{table}{classes}{METHODS}{functions}"),
    );
}
