//! Parses Google's credential files: a service account's key, and the files that `gcloud` writes for workload identity
//! federation and for impersonation.

use drivers::{DriverError, ErrorKind};
use serde_json::Value;

use super::login::{Impersonation, Login, ServiceAccountKey, Source};
use crate::{Credentials, InputError, Secret, login};

/// The stored fields of a key without impersonation.
const PROJECT_FIELD: &str = "project_id";
const KEY_FIELDS: [&str; 4] = ["client_email", "private_key_id", "private_key", "token_uri"];

const IMPERSONATION_URL: &str = "service_account_impersonation_url";
const REMEDY: &str = "use a JSON key for a service account, the file of `gcloud iam workload-identity-pools create-cred-config`, \
    or --node-role";

/// Reads a file. `profile` chooses the project, except with a key, which names its own.
pub(crate) fn read(text: &str, profile: &str) -> Result<Credentials, InputError> {
    // The parser's own message may show a value.
    let file = serde_json::from_str::<Value>(text).ok().filter(Value::is_object);
    let file = file.ok_or_else(|| InputError(format!("the file is not a JSON key: {REMEDY}")))?;
    if !["", "googleapis.com"].contains(&optional(&file, "universe_domain")) {
        return Err(problem(
            "universe_domain",
            "must be googleapis.com: other clouds of Google are not supported",
        ));
    }
    let source = match optional(&file, "type") {
        "service_account" => {
            key(&file)?;
            check_project(&required(&file, PROJECT_FIELD)?)?;
            let names = KEY_FIELDS.into_iter().chain([PROJECT_FIELD]);
            let fields = names.map(|name| (name.to_owned(), Secret::new(optional(&file, name))));
            return Ok(Credentials { fields: fields.collect(), ..Credentials::default() });
        }
        "external_account" => external(&file)?,
        "impersonated_service_account" => {
            required(&file, IMPERSONATION_URL)?;
            impersonator(&file["source_credentials"])?
        }
        "authorized_user" => {
            return Err(problem("type", &format!("`authorized_user` is not supported: {REMEDY}")));
        }
        _ => return Err(problem("type", &format!("is not supported: {REMEDY}"))),
    };
    let url = optional(&file, IMPERSONATION_URL);
    let delegates = serde_json::from_value(file["delegates"].clone()).unwrap_or_default();
    let impersonation = (!url.is_empty()).then(|| Impersonation { url: url.to_owned(), delegates });
    let projects = [profile, optional(&file, PROJECT_FIELD), project_of_account(url)];
    let project = projects.into_iter().find(|it| !it.is_empty());
    let project =
        project.ok_or_else(|| problem(PROJECT_FIELD, "is missing: choose one with --profile"))?;
    let way = Login { project: check_project(project)?, source, impersonation };
    Ok(Credentials { fields: [login::to_field(&way)].into(), ..Credentials::default() })
}

impl Login {
    /// Returns the login of stored credentials.
    pub(super) fn of(credentials: &Credentials) -> Result<Login, DriverError> {
        if credentials.is_node_role() {
            return node_login(credentials.field(Credentials::PROFILE));
        }
        let with_key = || {
            let [email, id, pem, token_url] = KEY_FIELDS.map(|it| credentials.field(it).to_owned());
            let source = Source::Key(ServiceAccountKey { email, id, pem, token_url });
            let project = credentials.field(PROJECT_FIELD).to_owned();
            Login { project, source, impersonation: None }
        };
        Ok(login::from_field(credentials)?.unwrap_or_else(with_key))
    }
}

/// `profile` is empty, a project, or a service account to impersonate.
fn node_login(profile: &str) -> Result<Login, DriverError> {
    if !profile.split('@').all(is_project_id) && !profile.is_empty() {
        let message =
            "profile: with the node's role, it is a project's id or a service account's address";
        return Err(DriverError::new(ErrorKind::Permanent, message));
    }
    let impersonation = profile.contains('@').then(|| {
        let accounts = "https://iamcredentials.googleapis.com/v1/projects/-/serviceAccounts";
        Impersonation {
            url: format!("{accounts}/{profile}:generateAccessToken"),
            delegates: Vec::new(),
        }
    });
    let project = if impersonation.is_some() { project_of_account(profile) } else { profile };
    Ok(Login { project: project.to_owned(), source: Source::Node, impersonation })
}

/// Returns the project in a service account's address, or in a URL with one; empty if it has none.
fn project_of_account(text: &str) -> &str {
    let domain = text.rsplit_once('@').unwrap_or_default().1;
    domain.split_once(".iam.gserviceaccount.com").unwrap_or_default().0
}

/// The id becomes part of URLs.
pub(super) fn is_project_id(id: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || "-.:".contains(c);
    id.starts_with(|c: char| c.is_ascii_alphanumeric()) && id.chars().all(is_allowed)
}

fn check_project(id: &str) -> Result<String, InputError> {
    let id = Some(id.to_owned()).filter(|id| is_project_id(id));
    id.ok_or_else(|| problem(PROJECT_FIELD, "has invalid characters: copy it again"))
}

fn key(file: &Value) -> Result<Source, InputError> {
    let [email, id, pem, token_url] = KEY_FIELDS.map(|name| required(file, name));
    let key = ServiceAccountKey { email: email?, id: id?, pem: pem?, token_url: token_url? };
    if login::key_pair(&key.pem).is_none() {
        return Err(problem("private_key", "is damaged: download the key again"));
    }
    Ok(Source::Key(key))
}

fn impersonator(source: &Value) -> Result<Source, InputError> {
    match optional(source, "type") {
        "service_account" => key(source),
        "authorized_user" => Ok(Source::User {
            client_id: required(source, "client_id")?,
            client_secret: required(source, "client_secret")?,
            refresh_token: required(source, "refresh_token")?,
        }),
        _ => Err(problem("source_credentials", "must be a service_account or an authorized_user")),
    }
}

fn external(file: &Value) -> Result<Source, InputError> {
    let source = &file["credential_source"];
    let mut others = ["executable", "environment_id", "url", "certificate"].into_iter();
    if let Some(name) = others.find(|name| !source[*name].is_null()) {
        let reason = "is not supported: create the file with --credential-source-file";
        return Err(problem(&format!("credential_source.{name}"), reason));
    }
    let mut workforce = ["workforce_pool_user_project", "client_id"].into_iter();
    if let Some(name) = workforce.find(|name| !file[*name].is_null()) {
        return Err(problem(name, "is not supported: use a workload identity pool"));
    }
    let is_json = optional(&source["format"], "type") == "json";
    let field = is_json.then(|| required(&source["format"], "subject_token_field_name"));
    Ok(Source::External {
        token_url: required(file, "token_url")?,
        audience: required(file, "audience")?,
        token_type: required(file, "subject_token_type")?,
        file: login::check_token_path("credential_source.file", optional(source, "file"))?,
        field: field.transpose()?,
    })
}

fn optional<'a>(object: &'a Value, name: &str) -> &'a str {
    object[name].as_str().unwrap_or_default()
}

fn required(object: &Value, name: &str) -> Result<String, InputError> {
    match optional(object, name) {
        "" => Err(problem(name, "is missing: download or create the file again")),
        value => Ok(value.to_owned()),
    }
}

fn problem(field: &str, reason: &str) -> InputError {
    InputError(format!("{field} {reason}"))
}

#[cfg(test)]
mod tests {
    use serde_json::{Map, json};

    use super::*;

    /// Parses the test key with some fields overridden; `null` removes a field.
    #[track_caller]
    fn check(changes: Value, expected: Result<&str, &str>) {
        let mut file: Map<String, Value> =
            serde_json::from_str(include_str!("tests/key.json")).unwrap();
        file.extend(changes.as_object().unwrap().clone());
        let text = Value::Object(file).to_string();
        match (read(&text, ""), expected) {
            (Ok(read), Ok(project)) => assert_eq!(Login::of(&read).unwrap().project, project),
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

    #[test]
    fn external_account_needs_a_token_file_and_a_project() {
        let url = "https://iam.example/v1/a@shop-2.iam.gserviceaccount.com:generateAccessToken";
        let file = json!({ "file": "/token" });
        for (source, url, expected) in [
            (&file, url, Ok("shop-2")),
            (&file, "", Err("project_id is missing: choose one with --profile")),
            (&json!({ "file": "hunter2" }), url, Err("credential_source.file must be")),
            (&json!({ "executable": {} }), url, Err("credential_source.executable is not")),
            (&json!({ "url": "hunter2" }), url, Err("credential_source.url is not")),
            (&json!({ "environment_id": "aws1" }), url, Err("environment_id is not")),
        ] {
            let changes = json!({
                "type": "external_account", "project_id": null, "client_id": null, "token_url": "u", "audience": "a",
                "subject_token_type": "t", "credential_source": source, IMPERSONATION_URL: url,
            });
            check(changes, expected);
        }
    }
}
