//! The access file of another cluster, as `novacron credential create --access-out` writes it.

use std::{collections::BTreeMap, time::Duration};

use client::{Client, Options};
use drivers::{DriverError, ErrorKind};
use serde_json::{Map, Value};

use crate::credentials::{Credentials, InputError, Secret};

/// The project to use with a cluster-wide credential.
pub(super) const DEFAULT_PROJECT: &str = "default";
/// The field that keeps the client from using the addresses that the nodes advertise.
const FIXED: &str = "fixed_endpoints";
/// Timeout of a call, including retries on other nodes.
const CALL_TIMEOUT: Duration = Duration::from_secs(10);

/// Parses the file. The project becomes the region: a cluster may offer several projects, which are isolated from each
/// other.
pub(crate) fn read(text: &str, profile: &str) -> Result<Credentials, InputError> {
    if !profile.is_empty() {
        let message = "an access file has one credential and no profiles; leave out the profile";
        return Err(InputError(message.to_owned()));
    }
    // The parser's message would quote the file.
    let access: Map<String, Value> = serde_json::from_str(text).map_err(|error| {
        InputError(format!("this is not an access file (line {}); {REMEDY}", error.line()))
    })?;
    let mut fields = BTreeMap::new();
    for field in ["authority", "server_name", "bearer"] {
        let value = access.get(field).and_then(Value::as_str).filter(|value| !value.is_empty());
        let value = value.ok_or_else(|| missing(field))?;
        fields.insert(field.to_owned(), Secret::new(value));
    }
    let endpoints = access.get("endpoints").and_then(Value::as_array);
    let endpoints: Option<Vec<&str>> = endpoints.into_iter().flatten().map(Value::as_str).collect();
    let endpoints = endpoints.filter(|it| !it.is_empty()).ok_or_else(|| missing("endpoints"))?;
    fields.insert("endpoints".to_owned(), Secret::new(endpoints.join(",")));
    if access.get(FIXED) == Some(&Value::Bool(true)) {
        fields.insert(FIXED.to_owned(), Secret::new("true"));
    }
    let project = access.get("project").and_then(Value::as_str).unwrap_or(DEFAULT_PROJECT);
    Ok(Credentials { endpoint: None, region: Some(project.to_owned()), fields })
}

const REMEDY: &str = "use one that `novacron credential create --access-out FILE` has written";

fn missing(field: &str) -> InputError {
    InputError(format!("the access file has no {field}; {REMEDY}"))
}

/// Creates a client for the cluster. `endpoint` replaces the file's addresses: a comma-separated list of `host:port`.
pub(super) fn connect(credentials: &Credentials, endpoint: &str) -> Result<Client, DriverError> {
    let endpoints = if endpoint.is_empty() { credentials.field("endpoints") } else { endpoint };
    let endpoints = endpoints.split(',').map(|address| {
        let address = address.trim();
        address.strip_prefix("https://").unwrap_or(address).trim_end_matches('/').to_owned()
    });
    let options = Options {
        endpoints: endpoints.collect(),
        ca_pem: credentials.field("authority").to_owned(),
        server_name: credentials.field("server_name").to_owned(),
        bearer: credentials.field("bearer").to_owned(),
        deadline: CALL_TIMEOUT,
        traceparent: None,
    };
    let client = Client::new(options).map_err(|error| {
        let message = format!("cannot use the other cluster's access file: {error}");
        DriverError::new(ErrorKind::Permanent, message)
    })?;
    Ok(if credentials.fields.contains_key(FIXED) { client.with_fixed_endpoints() } else { client })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn file() -> Value {
        json!({"endpoints": ["10.0.0.1:7400", "10.0.0.2:7400"], "authority": "PEM",
            "server_name": "x.novacron", "bearer": "nct.secret"})
    }

    #[test]
    fn an_access_file_names_the_project() {
        for (project, region) in [(None, "default"), (Some("red"), "red")] {
            let mut file = file();
            file["project"] = project.into();
            let read = read(&file.to_string(), "").unwrap();
            assert_eq!(read.region.as_deref(), Some(region));
            assert_eq!(read.field("endpoints"), "10.0.0.1:7400,10.0.0.2:7400");
            assert_eq!(read.field("bearer"), "nct.secret");
        }
    }

    #[test]
    fn errors_name_the_problem_without_quoting_the_file() {
        let check = |text: &str, profile: &str, expected: &str| {
            let problem = read(text, profile).unwrap_err().0;
            assert!(problem.contains(expected), "{problem}");
            assert!(!problem.contains("secret"), "{problem}");
        };
        check("", "", "(line 1)");
        check("{\n\"bearer\": secret}", "", "(line 2)");
        check("\"nct.secret\"", "", "(line 1)");
        check(&file().to_string(), "staging", "no profiles");
        for field in ["endpoints", "authority", "server_name", "bearer"] {
            for value in [json!(null), json!(""), json!([]), json!({"nct": "secret"}), json!([7])] {
                let mut file = file();
                file[field] = value;
                check(&file.to_string(), "", field);
            }
        }
    }
}
