//! Parses a service account's JSON key, as downloaded from Google's console.

use serde_json::{Map, Value};

use super::token;
use crate::{Credentials, InputError, Secret};

pub(super) const PROJECT_FIELD: &str = "project_id";
pub(super) const EMAIL_FIELD: &str = "client_email";
pub(super) const PRIVATE_KEY_FIELD: &str = "private_key";
pub(super) const KEY_ID: &str = "private_key_id";
pub(super) const TOKEN_URI: &str = "token_uri";

const REMEDY: &str = "create a JSON key for a service account: in Google's console, IAM & Admin, Service Accounts, Keys";

/// Reads a key. It has no profiles.
pub(crate) fn read(text: &str, _: &str) -> Result<Credentials, InputError> {
    // The parser's own message may show a value.
    let file: Map<String, Value> = serde_json::from_str(text)
        .map_err(|_| InputError(format!("the file is not a JSON key: {REMEDY}")))?;
    let field = |name: &str| file.get(name).and_then(Value::as_str).unwrap_or_default();
    if field("type") != "service_account" {
        return Err(InputError(format!("type is not `service_account`: {REMEDY}")));
    }
    if !["", "googleapis.com"].contains(&field("universe_domain")) {
        return Err(problem(
            "universe_domain",
            "must be googleapis.com: other clouds of Google are not supported",
        ));
    }
    for name in [PROJECT_FIELD, EMAIL_FIELD, PRIVATE_KEY_FIELD, KEY_ID, TOKEN_URI] {
        if field(name).is_empty() {
            return Err(problem(name, "is missing: download the key again"));
        }
    }
    // It becomes part of URLs.
    let is_id = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || "-.:".contains(c);
    if !field(PROJECT_FIELD).chars().all(is_id) {
        return Err(problem(PROJECT_FIELD, "has invalid characters: download the key again"));
    }
    if token::key_pair(field(PRIVATE_KEY_FIELD)).is_none() {
        return Err(problem(PRIVATE_KEY_FIELD, "is damaged: download the key again"));
    }
    let fields = [PROJECT_FIELD, EMAIL_FIELD, PRIVATE_KEY_FIELD, KEY_ID, TOKEN_URI];
    let fields = fields.map(|name| (name.to_owned(), Secret::new(field(name))));
    Ok(Credentials { fields: fields.into(), ..Credentials::default() })
}

fn problem(field: &str, reason: &str) -> InputError {
    InputError(format!("{field} {reason}"))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Parses the test key with some fields overridden; `null` removes a field.
    #[track_caller]
    fn check(changes: Value, expected: Result<&str, &str>) {
        let mut file: Map<String, Value> =
            serde_json::from_str(include_str!("tests/key.json")).unwrap();
        file.extend(changes.as_object().unwrap().clone());
        let text = Value::Object(file).to_string();
        match (read(&text, ""), expected) {
            (Ok(read), Ok(project)) => assert_eq!(read.field(PROJECT_FIELD), project),
            (Err(InputError(problem)), Err(part)) => {
                assert!(problem.contains(part) && !problem.contains("hunter2"), "{problem}");
            }
            (read, expected) => panic!("{read:?}, not {expected:?}"),
        }
    }

    #[test]
    fn reads_the_key_of_a_service_account() {
        check(json!({}), Ok("shop-1"));
        check(json!({ "universe_domain": null }), Ok("shop-1"));
        check(json!({ "universe_domain": "hunter2.example" }), Err("universe_domain must be"));
        check(json!({ "type": "authorized_user" }), Err("JSON key for a service account"));
        check(json!({ "project_id": "../hunter2" }), Err("project_id has invalid characters"));
        check(json!({ "client_email": null }), Err("client_email is missing"));
        check(json!({ "private_key": "hunter2" }), Err("private_key is damaged"));
        for other in ["", "hunter2", "[\"hunter2\"]"] {
            let InputError(problem) = read(other, "").unwrap_err();
            assert!(
                problem.contains("not a JSON key") && !problem.contains("hunter2"),
                "{problem}"
            );
        }
    }
}
