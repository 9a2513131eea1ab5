//! Parses a Hetzner API token: bare, in a shell assignment, or in the CLI's config file.

use std::collections::BTreeMap;

use serde::Deserialize;

use crate::{Credentials, InputError, Secret};

/// The token's name in the CLI's file.
pub(super) const TOKEN_FIELD: &str = "token";
/// The advice for a missing token.
const REMEDY: &str = "create one with the permission Read & Write in the Hetzner Console, under Security, API tokens";

/// `cli.toml` of the CLI `hcloud`.
#[derive(Deserialize)]
struct File {
    #[serde(default)]
    active_context: String,
    contexts: Vec<Context>,
    #[serde(default)]
    preferences: Preferences,
}

#[derive(Deserialize)]
struct Context {
    name: String,
    /// Empty if the CLI gets it from a command.
    #[serde(default)]
    token: String,
    #[serde(default)]
    preferences: Preferences,
}

#[derive(Default, Deserialize)]
struct Preferences {
    endpoint: Option<String>,
}

/// Reads a file; `profile` chooses a context of the CLI's.
pub(crate) fn read(text: &str, profile: &str) -> Result<Credentials, InputError> {
    let (token, endpoint) = match text.contains("[[contexts]]") {
        true => select_context(text, profile)?,
        false => parse_plain(text),
    };
    if token.is_empty() {
        return Err(InputError(format!("token is missing: {REMEDY}")));
    }
    if !token.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.')) {
        return Err(InputError("token has invalid characters: copy it again".to_owned()));
    }
    let fields = BTreeMap::from([(TOKEN_FIELD.to_owned(), Secret::new(token))]);
    Ok(Credentials { endpoint, region: None, fields })
}

/// Returns token and endpoint of the requested context, else the active one, else the only one.
fn select_context(text: &str, profile: &str) -> Result<(String, Option<String>), InputError> {
    // The parser's message quotes the line, which may hold a token.
    let broken =
        |_| InputError("the file is not valid TOML: copy cli.toml of hcloud again".to_owned());
    let file: File = toml::from_str(text).map_err(broken)?;
    let wanted: &str = if profile.is_empty() { &file.active_context } else { profile };
    let names = file.contexts.iter().map(|context| context.name.clone());
    let names = Vec::from_iter(names).join(", ");
    let only = profile.is_empty() && file.contexts.len() == 1;
    let mut contexts = file.contexts.into_iter();
    let found = contexts.find(|context| only || context.name == wanted);
    let context = found.ok_or_else(|| match wanted {
        "" => InputError(format!("the file has several contexts: choose one of {names}")),
        _ => InputError(format!("context {wanted} is not in the file: choose one of {names}")),
    })?;
    if context.token.is_empty() {
        let name = context.name;
        return Err(InputError(format!("token is not in context {name} of the file: {REMEDY}")));
    }
    Ok((context.token, context.preferences.endpoint.or(file.preferences.endpoint)))
}

/// Parses a bare token, or shell assignments such as `export HCLOUD_TOKEN=…`.
fn parse_plain(text: &str) -> (String, Option<String>) {
    let lines =
        text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'));
    let (mut token, mut endpoint) = (String::new(), None);
    for line in lines {
        let (name, value) = line.split_once('=').unwrap_or(("HCLOUD_TOKEN", line));
        let value = value.trim().trim_end_matches(';').trim_matches(['"', '\'']).to_owned();
        // Strips the shell syntax of `export NAME`, `set NAME` and `$Env:NAME`.
        match name.trim().rsplit([' ', ':']).next() {
            Some("HCLOUD_TOKEN") => token = value,
            Some("HCLOUD_ENDPOINT") => endpoint = Some(value),
            Some(_) | None => {}
        }
    }
    (token, endpoint)
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: &str = r#"
active_context = "work"
[preferences]
endpoint = "https://one.example/v1"
[[contexts]]
name = "home"
token = "t1"
[[contexts]]
name = "work"
token = "t2"
  [contexts.preferences]
  endpoint = "https://two.example/v1"
  default_ssh_keys = ["a"]
[[contexts]]
name = "vault"
token_command = "pass hetzner"
"#;

    /// Compares the parsed values, or the error message, with `expected`.
    #[track_caller]
    fn check(text: &str, profile: &str, expected: &str) {
        let actual = match read(text, profile) {
            Ok(read) => {
                format!(
                    "{} {}",
                    read.field(TOKEN_FIELD),
                    read.endpoint.as_deref().unwrap_or_default()
                )
            }
            Err(problem) => problem.to_string(),
        };
        assert_eq!(actual.trim_end(), expected, "of context {profile:?} in:\n{text}");
    }

    #[test]
    fn all_hetzner_credential_formats_are_parsed() {
        check(FILE, "", "t2 https://two.example/v1");
        check(FILE, "home", "t1 https://one.example/v1");
        check("[[contexts]]\nname = \"only\"\ntoken = \"t3\"", "", "t3");
        check("\n t4 \n", "", "t4");
        let shell =
            "# mine\nexport HCLOUD_TOKEN='t5';\nHCLOUD_ENDPOINT=http://localhost:1/v1\nA=b\n";
        check(shell, "", "t5 http://localhost:1/v1");
        check("$Env:HCLOUD_TOKEN = \"t6\"", "", "t6");
    }

    #[test]
    fn errors_name_field_and_remedy_but_no_value() {
        let missing = format!("token is missing: {REMEDY}");
        for text in ["", "# t\n", "AWS_TOKEN=hidden"] {
            check(text, "", &missing);
        }
        check("hidden text", "", "token has invalid characters: copy it again");
        let names = "choose one of home, work, vault";
        check(FILE, "x", &format!("context x is not in the file: {names}"));
        let none_active = FILE.replace("active_context", "other");
        check(&none_active, "", &format!("the file has several contexts: {names}"));
        check(FILE, "vault", &format!("token is not in context vault of the file: {REMEDY}"));
        let broken = "[[contexts]]\ntoken = hidden";
        check(broken, "", "the file is not valid TOML: copy cli.toml of hcloud again");
    }
}
