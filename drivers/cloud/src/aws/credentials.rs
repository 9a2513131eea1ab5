//! Parses AWS credentials: a credentials or config file, an access key's CSV file, or `export` lines.

use std::collections::BTreeMap;

use super::login::{Login, Role, Source};
use crate::{Credentials, InputError, Secret, login};

pub(super) const ACCESS_KEY_FIELD: &str = "aws_access_key_id";
pub(super) const SECRET_KEY_FIELD: &str = "aws_secret_access_key";
pub(super) const SESSION_TOKEN_FIELD: &str = "aws_session_token";
/// Followed by a service's name in the field with its endpoint.
pub(super) const ENDPOINT_PREFIX: &str = "aws_endpoint_url_";

/// Fields with which AWS's tools ask a user or run a program. Ignoring them could rent in the wrong account.
const UNSUPPORTED_FIELDS: [&str; 4] =
    ["sso_session", "sso_start_url", "login_session", "credential_process"];
/// Limit on roles that are assumed one after the other. It also ends a loop of `source_profile`.
const ROLES_MAX: usize = 4;

type Fields = BTreeMap<String, String>;

/// Reads a file; `profile` chooses the section of a credentials file.
pub(crate) fn read(text: &str, profile: &str) -> Result<Credentials, InputError> {
    let profiles = profiles(text);
    let found = match parse_csv(text) {
        Some(fields) => fields,
        None => select_profile(profiles.clone(), profile)?,
    };
    let mut fields: BTreeMap<String, Secret> = match resolve(&profiles, &found)? {
        Login { source: Source::Keys(keys), roles } if roles.is_empty() => {
            keys.into_iter().map(|(name, value)| (name, Secret::new(value))).collect()
        }
        with_role => [login::to_field(&with_role)].into(),
    };
    let endpoints = found.iter().filter(|(name, _)| name.starts_with(ENDPOINT_PREFIX));
    fields.extend(endpoints.map(|(name, url)| (name.clone(), Secret::new(url))));
    let region = value(&found, "region").or_else(|| value(&found, "default_region"));
    Ok(Credentials { endpoint: value(&found, "endpoint_url"), region, fields })
}

/// Returns a field of a profile, or its shell variable, which begins with `AWS_`.
fn value(fields: &Fields, name: &str) -> Option<String> {
    let values = [fields.get(name), fields.get(&format!("aws_{name}"))];
    values.into_iter().flatten().find(|value| !value.is_empty()).cloned()
}

/// Follows `source_profile` until a profile has credentials of its own.
fn resolve(profiles: &BTreeMap<String, Fields>, chosen: &Fields) -> Result<Login, InputError> {
    let (mut fields, mut roles) = (chosen, Vec::new());
    while roles.len() <= ROLES_MAX {
        let get = |name: &str| value(fields, name);
        if let Some(name) = UNSUPPORTED_FIELDS.into_iter().find(|name| get(name).is_some()) {
            let reason = "is not supported: nodes log in unattended; use an access key, a role or --node-role";
            return Err(problem(name, reason));
        }
        // As in AWS's tools, the keys of a source profile come before its role. So a profile can name itself.
        let uses_keys = !roles.is_empty() && get(ACCESS_KEY_FIELD).is_some();
        let token_file = get("web_identity_token_file").filter(|_| !uses_keys);
        let Some(arn) = get("role_arn").filter(|_| !uses_keys) else {
            if token_file.is_some() {
                return Err(problem("web_identity_token_file", "needs role_arn beside it"));
            }
            return Ok(Login { source: Source::Keys(keys(fields)?), roles });
        };
        if get("mfa_serial").is_some() {
            return Err(problem("mfa_serial", "is not supported: nodes renew the role unattended"));
        }
        let role =
            Role { arn, external_id: get("external_id"), session_name: get("role_session_name") };
        if let Some(file) = token_file {
            let file = login::check_token_path("web_identity_token_file", &file)?;
            return Ok(Login { source: Source::WebIdentity { file, role }, roles });
        }
        roles.insert(0, role);
        fields = match (get("source_profile"), get("credential_source").as_deref()) {
            (Some(name), None) => profiles.get(&name).ok_or_else(|| {
                let remedy = "put the config file and the credentials file into one";
                problem(
                    "source_profile",
                    &format!("names a profile that is not in the file: {remedy}"),
                )
            })?,
            (None, Some("Ec2InstanceMetadata")) => {
                return Ok(Login { source: Source::Node, roles });
            }
            (None, Some(_)) => {
                let reason =
                    "is not supported with Environment or EcsContainer: use Ec2InstanceMetadata";
                return Err(problem("credential_source", reason));
            }
            (None, None) | (Some(_), Some(_)) => {
                let reason =
                    "needs one of source_profile, credential_source and web_identity_token_file";
                return Err(problem("role_arn", reason));
            }
        };
    }
    Err(problem("source_profile", &format!("leads to no access key within {ROLES_MAX} roles")))
}

/// Returns the fields of a profile's access key.
fn keys(found: &Fields) -> Result<Fields, InputError> {
    let temporary = value(found, ACCESS_KEY_FIELD).is_some_and(|key| key.starts_with("ASIA"));
    let mut fields = Fields::new();
    for (name, needed) in
        [(ACCESS_KEY_FIELD, true), (SECRET_KEY_FIELD, true), (SESSION_TOKEN_FIELD, temporary)]
    {
        match value(found, name) {
            Some(value) if value.chars().all(|c| c.is_ascii_graphic()) => {
                fields.insert(name.to_owned(), value);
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
    Ok(fields)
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

    #[test]
    fn roles_are_resolved_or_refused_by_field() {
        let keys = "aws_access_key_id=A\naws_secret_access_key=hidden";
        let own_source = format!("role_arn=r1\nsource_profile=default\n{keys}");
        let chain = format!(
            "role_arn=r2\nsource_profile=b\n[b]\nrole_arn=r1\nsource_profile=c\n[c]\n{keys}"
        );
        for (profile, expected) in [
            (own_source.as_str(), "r1"),
            (chain.as_str(), "r1 r2"),
            ("role_arn=r1\ncredential_source=Ec2InstanceMetadata", "r1"),
            ("role_arn=r\nmfa_serial=hidden", "mfa_serial is not supported"),
            ("role_arn=hidden", "role_arn needs one of"),
            ("role_arn=r\nsource_profile=hidden", "source_profile names a profile that is not"),
            ("role_arn=r\nsource_profile=default", "source_profile leads to no access key"),
            (
                "role_arn=r\nsource_profile=b\n[b]\nsso_session=hidden",
                "sso_session is not supported",
            ),
            ("role_arn=r\ncredential_source=EcsContainer", "credential_source is not supported"),
            ("role_arn=r\nweb_identity_token_file=hidden", "web_identity_token_file must be"),
            ("web_identity_token_file=/hidden", "web_identity_token_file needs role_arn"),
        ] {
            let actual = match read(&format!("[default]\n{profile}"), "") {
                Ok(read) => {
                    // The key must not be usable without the role.
                    assert_eq!(read.field(ACCESS_KEY_FIELD), "");
                    let login: Login = login::from_field(&read).unwrap().unwrap();
                    login.roles.into_iter().map(|role| role.arn).collect::<Vec<_>>().join(" ")
                }
                Err(problem) => problem.0,
            };
            assert!(actual.starts_with(expected) && !actual.contains("hidden"), "{actual}");
        }
    }
}
