//! Parses AWS credentials: a credentials file, an access key's CSV file, or `export` lines.

use std::collections::BTreeMap;

use crate::{Credentials, InputError, Secret};

pub(super) const ACCESS_KEY_FIELD: &str = "aws_access_key_id";
pub(super) const SECRET_KEY_FIELD: &str = "aws_secret_access_key";
pub(super) const SESSION_TOKEN_FIELD: &str = "aws_session_token";

/// Fields with which AWS's tools assume a role or fetch other keys. Ignoring them could rent in the wrong account.
const UNSUPPORTED_FIELDS: [&str; 7] = [
    "role_arn",
    "aws_role_arn",
    "sso_session",
    "sso_start_url",
    "credential_process",
    "web_identity_token_file",
    "aws_web_identity_token_file",
];

type Fields = BTreeMap<String, String>;

/// Reads a file; `profile` chooses the section of a credentials file.
pub(crate) fn read(text: &str, profile: &str) -> Result<Credentials, InputError> {
    let found = match parse_csv(text) {
        Some(fields) => fields,
        None => select_profile(profiles(text), profile)?,
    };
    let first = |names: &[&str]| {
        let mut values = names.iter().filter_map(|name| found.get(*name));
        values.find(|value| !value.is_empty()).cloned()
    };
    if let Some(name) = UNSUPPORTED_FIELDS.into_iter().find(|name| first(&[name]).is_some()) {
        let reason = "is not supported: use a profile with only the access key of an IAM user in the account that is to pay";
        return Err(problem(name, reason));
    }
    let temporary = first(&[ACCESS_KEY_FIELD]).is_some_and(|key| key.starts_with("ASIA"));
    let mut fields = BTreeMap::new();
    for (name, needed) in
        [(ACCESS_KEY_FIELD, true), (SECRET_KEY_FIELD, true), (SESSION_TOKEN_FIELD, temporary)]
    {
        match first(&[name]) {
            Some(value) if value.chars().all(|c| c.is_ascii_graphic()) => {
                fields.insert(name.to_owned(), Secret::new(value));
            }
            Some(_) => return Err(problem(name, "has invalid characters: copy it again")),
            None if needed && name == SESSION_TOKEN_FIELD => {
                return Err(problem(name, "is missing: a temporary access key needs it"));
            }
            None if needed => {
                return Err(problem(name, "is missing: create an access key for an IAM user"));
            }
            None => {}
        }
    }
    let region = first(&["region", "aws_region", "aws_default_region"]);
    Ok(Credentials { endpoint: first(&["endpoint_url", "aws_endpoint_url"]), region, fields })
}

fn problem(field: &str, reason: &str) -> InputError {
    InputError(format!("{field} {reason}"))
}

/// Parses the console's CSV file for a new access key: a header line and a line of values.
fn parse_csv(text: &str) -> Option<Fields> {
    let mut lines = text.lines().filter(|line| !line.trim().is_empty());
    let cells = |line: &str| -> Vec<String> {
        line.split(',').map(|cell| cell.trim().trim_matches('"').to_owned()).collect()
    };
    let names = cells(&lines.next()?.to_lowercase());
    let values = cells(lines.next().unwrap_or_default());
    let value = |name: &str| {
        let at = names.iter().position(|cell| cell == name)?;
        Some(values.get(at).cloned().unwrap_or_default())
    };
    let key = value("access key id")?;
    let secret = value("secret access key").unwrap_or_default();
    Some(Fields::from([(ACCESS_KEY_FIELD.to_owned(), key), (SECRET_KEY_FIELD.to_owned(), secret)]))
}

/// Parses all sections, with field names in lower case. Shell variables go into an unnamed section. AWS's config file
/// has `[profile x]` where its credentials file has `[x]`.
fn profiles(text: &str) -> BTreeMap<String, Fields> {
    let mut profiles: BTreeMap<String, Fields> = BTreeMap::new();
    let mut section = String::new();
    for line in text.lines().map(str::trim).filter(|line| !line.starts_with(['#', ';'])) {
        if let Some(name) = line.strip_prefix('[') {
            let name = name.trim_end_matches(']').trim();
            name.strip_prefix("profile ").unwrap_or(name).trim().clone_into(&mut section);
        } else if let Some((name, value)) = line.split_once('=') {
            // Strips the shell syntax of `export NAME`, `set NAME` and `$Env:NAME`.
            let name = name.trim().rsplit([' ', ':']).next().unwrap_or_default().to_lowercase();
            let value = value.trim().trim_end_matches(';').trim_matches(['"', '\'']);
            profiles.entry(section.clone()).or_default().insert(name, value.to_owned());
        }
    }
    profiles
}

/// Selects the shell variables if there are any, else the requested profile, else `default`, else the only one.
fn select_profile(
    mut profiles: BTreeMap<String, Fields>,
    profile: &str,
) -> Result<Fields, InputError> {
    if let Some(variables) = profiles.remove("") {
        return Ok(variables);
    }
    let wanted = if profile.is_empty() { "default" } else { profile };
    if let Some(fields) = profiles.remove(wanted) {
        return Ok(fields);
    }
    let names: Vec<String> = profiles.keys().cloned().collect();
    match profiles.pop_first() {
        None => Err(problem(
            ACCESS_KEY_FIELD,
            "is missing: use a credentials file or access key CSV from AWS",
        )),
        Some((_, only)) if profile.is_empty() && names.len() == 1 => Ok(only),
        Some(_) => {
            let names = names.join(", ");
            Err(InputError(format!("profile {wanted} is not in the file: choose one of {names}")))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Compares the parsed values, or the error message, with `expected`.
    #[track_caller]
    fn check(text: &str, profile: &str, expected: &str) {
        let actual = match read(text, profile) {
            Ok(read) => {
                let mut actual: Vec<&str> = read.fields.values().map(Secret::reveal).collect();
                actual.extend(read.region.as_deref());
                actual.extend(read.endpoint.as_deref());
                actual.join(" ")
            }
            Err(problem) => problem.to_string(),
        };
        assert_eq!(actual, expected, "of profile {profile:?} in:\n{text}");
    }

    #[test]
    fn all_aws_credential_formats_are_parsed() {
        let file = "# mine\n[default]\naws_access_key_id = AKIA1\naws_secret_access_key=s/1+=\nregion = eu-central-1\n\n\
                    [profile work]\nAWS_ACCESS_KEY_ID=AKIA2\naws_secret_access_key = s2\n[old]\nregion = us-east-1\n";
        check(file, "", "AKIA1 s/1+= eu-central-1");
        check(file, "default", "AKIA1 s/1+= eu-central-1");
        check(file, "work", "AKIA2 s2");
        check("[only]\naws_access_key_id=A\naws_secret_access_key=s", "", "A s");
        check("Access key ID,Secret access key\nAKIA3,s3\n", "", "AKIA3 s3");
        check("User name,\"Access key ID\",Secret access key\r\nme,AKIA3,s3\r\n", "x", "AKIA3 s3");
        let shell = "export AWS_ACCESS_KEY_ID=\"ASIA4\"\nexport AWS_SECRET_ACCESS_KEY='s4';\n\
                     AWS_SESSION_TOKEN=t4==\n$Env:AWS_REGION=\"eu-west-1\"\nset AWS_ENDPOINT_URL=http://localhost:1\n";
        check(shell, "", "ASIA4 s4 t4== eu-west-1 http://localhost:1");
    }

    #[test]
    fn errors_name_field_and_remedy_but_no_value() {
        let file = "[a]\naws_access_key_id=AKIA1\n[b]\naws_access_key_id=ASIA1\naws_secret_access_key=hid den\n";
        check(file, "", "profile default is not in the file: choose one of a, b");
        check(file, "c", "profile c is not in the file: choose one of a, b");
        check(file, "a", "aws_secret_access_key is missing: create an access key for an IAM user");
        check(file, "b", "aws_secret_access_key has invalid characters: copy it again");
        let temporary = "AWS_ACCESS_KEY_ID=ASIA1\nAWS_SECRET_ACCESS_KEY=s";
        check(temporary, "", "aws_session_token is missing: a temporary access key needs it");
        for other in ["", "hidden", "{\"hidden\": 1}"] {
            check(
                other,
                "",
                "aws_access_key_id is missing: use a credentials file or access key CSV from AWS",
            );
        }
        let cut = "Access key ID,Secret access key\n";
        check(cut, "", "aws_access_key_id is missing: create an access key for an IAM user");
    }
}
