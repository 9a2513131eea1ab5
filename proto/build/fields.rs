//! Adds comments and the options of field.proto to the schemas of the OpenAPI document.

use std::error::Error;

use protox::prost_reflect::{FieldDescriptor, MessageDescriptor, prost_types::FileDescriptorProto};
use serde_json::{Value, json};

use crate::kinds;

/// Completes the schema of one message.
pub fn describe(message: &MessageDescriptor, schema: &mut Value) -> Result<(), Box<dyn Error>> {
    let file = message.parent_file_descriptor_proto();
    if let Some(text) = comment(file, message.path()) {
        schema["description"] = text.into();
    }
    schema["title"] = message.name().into();
    let (is_request, mut required) = (message.name().ends_with("Request"), Vec::new());
    for field in message.fields() {
        let Some(property) = schema["properties"].get_mut(field.json_name()) else { continue };
        let text = comment(file, field.path());
        if let Some(text) = &text {
            property["description"] = json!(text);
        }
        if has_option(&field, "novacron.listed") {
            let missing = || format!("the comment of {} has no list", field.full_name());
            // A generated client would fail on a word that a later release adds to a response.
            let key = if is_request { "enum" } else { "x-extensible-enum" };
            property[key] = json!(text.as_deref().and_then(listed_values).ok_or_else(missing)?);
        }
        if property["type"] == "string" && text.is_some_and(|it| it.contains("RFC 3339")) {
            property["format"] = "date-time".into();
        }
        let is_object =
            kinds::option(message.parent_pool(), &message.options(), "resource").is_some();
        let is_input = kinds::option(message.parent_pool(), &field.options(), "input").is_some();
        if is_object && !is_input && field.name() != "spec" {
            property["readOnly"] = true.into();
        }
        let is_new_name =
            message.name().starts_with("Create") && is_request && field.name() == "name";
        if is_new_name || has_option(&field, "novacron.always_set") {
            required.push(field.json_name().to_owned());
        }
    }
    if !required.is_empty() {
        required.sort();
        schema["required"] = json!(required);
    }
    Ok(())
}

fn has_option(field: &FieldDescriptor, name: &str) -> bool {
    let option = field.parent_pool().get_extension_by_name(name);
    option.is_some_and(|option| field.options().get_extension(&option).as_bool() == Some(true))
}

/// The comment before the element at `path`.
pub fn comment(file: &FileDescriptorProto, path: &[i32]) -> Option<String> {
    let locations = &file.source_code_info.as_ref()?.location;
    let location = locations.iter().find(|location| location.path == path)?;
    let lines = location.leading_comments.as_deref()?.lines().map(str::trim);
    Some(lines.collect::<Vec<_>>().join(" ").trim().to_owned()).filter(|text| !text.is_empty())
}

/// Extracts the values of a list `a, b or c`. It must be delimited by `.`, `:`, `;` or the ends of the comment.
fn listed_values(comment: &str) -> Option<Vec<&str>> {
    let is_word = |word: &&str| {
        let is_allowed =
            |letter: u8| matches!(letter, b'a'..=b'z' | b'0'..=b'9' | b'_' | b'-' | b' ');
        word.bytes().all(is_allowed)
    };
    comment.split(['.', ':', ';']).find_map(|part| {
        let (first, last) = part.trim().split_once(" or ")?;
        let values: Vec<&str> = first.split(", ").chain([last]).collect();
        values.iter().all(is_word).then_some(values)
    })
}
