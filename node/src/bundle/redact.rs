//! Redacts secrets, recognised by their format or by the name of their field.

use serde_json::Value;

/// The replacement for a secret.
const REDACTED: &str = "[redacted]";
/// Prefixes of NovaCron's secrets: credentials, sessions, join tokens and recovery keys.
const SECRET_PREFIXES: [&str; 4] = ["nct.", "ncs.", "ncj.", "ncr."];
/// Suffixes of field names whose values may be secret, in JSON, TOML or logs. Case, `_` and `-` are ignored.
const SECRET_FIELDS: &[&str] = &[
    "userdata",
    "userdatabytes",
    "networkconfig",
    "cmdline",
    "unattend",
    "arguments",
    "password",
    "passwd",
    "passphrase",
    "secret",
    "token",
    "bearer",
    "authorization",
    "authoritykey",
    "privatekey",
    "apikey",
    "accesskey",
    "credentials",
    "recoverykey",
    // Addresses of webhooks are secrets.
    "url",
];

/// The text without secrets.
pub(super) fn redacted(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    let mut lines = text.split_inclusive('\n');
    while let Some(line) = lines.next() {
        if line.contains("-----BEGIN") && line.contains("PRIVATE KEY") {
            out.push_str(REDACTED);
            out.push('\n');
            // Skip to the end of the key, or of the text.
            if !line.contains("-----END") {
                lines.by_ref().find(|rest| rest.contains("-----END"));
            }
            continue;
        }
        out.push_str(&without_url_logins(&without_tokens(&without_secret_fields(line))));
    }
    out
}

/// Redacts the values of secret fields, and anything that looks like a secret in other strings.
pub(super) fn without_secrets(value: Value) -> Value {
    match value {
        Value::String(text) => redacted(&text).into(),
        Value::Array(values) => values.into_iter().map(without_secrets).collect(),
        Value::Object(fields) => fields
            .into_iter()
            .map(|(field, value)| {
                let value =
                    if is_secret_field(&field) { REDACTED.into() } else { without_secrets(value) };
                (field, value)
            })
            .collect(),
        Value::Null | Value::Bool(_) | Value::Number(_) => value,
    }
}

/// Whether a field with this name may hold a secret.
fn is_secret_field(field: &str) -> bool {
    let plain: String =
        field.chars().filter(char::is_ascii_alphanumeric).collect::<String>().to_ascii_lowercase();
    // The command lines in `[[power]]`. As suffixes these would match too much.
    matches!(field, "off" | "wake") || SECRET_FIELDS.iter().any(|end| plain.ends_with(end))
}

/// Cuts a line of `field = value`, `"field": value` or `field=value` after the first field name that may hold a secret.
fn without_secret_fields(line: &str) -> String {
    for (at, _) in line.match_indices(['=', ':']) {
        let before = line[..at].trim_end_matches(['"', '\'', ' ', '\\']);
        let is_name_char = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '-');
        let start = before.rfind(|c: char| !is_name_char(c)).map_or(0, |last| last + 1);
        // The letter of an escape such as `\n` is not part of the name.
        let start = if line[..start].ends_with('\\') { start + 1 } else { start };
        if before.get(start..).is_some_and(is_secret_field) {
            let ends = if line.ends_with('\n') { "\n" } else { "" };
            return format!("{} {REDACTED}{ends}", &line[..=at]);
        }
    }
    line.to_owned()
}

fn without_tokens(line: &str) -> String {
    let mut out = String::new();
    let mut rest = line;
    while let Some(at) = SECRET_PREFIXES.iter().filter_map(|start| rest.find(start)).min() {
        // An escape such as `\n` counts as a word boundary.
        let before = rest[..at].strip_suffix(['n', 't', 'r']).filter(|it| it.ends_with('\\'));
        let before = before.unwrap_or(&rest[..at]);
        let starts_word = !before.ends_with(|c: char| c.is_ascii_alphanumeric());
        let length = rest[at..]
            .find(|c: char| !(c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_')))
            .unwrap_or(rest.len() - at);
        out.push_str(&rest[..at]);
        out.push_str(if starts_word { REDACTED } else { &rest[at..at + length] });
        rest = &rest[at + length..];
    }
    out + rest
}

/// Redacts user and password in `scheme://user:password@host`.
fn without_url_logins(line: &str) -> String {
    let mut out = String::new();
    let mut rest = line;
    while let Some(at) = rest.find("://").map(|at| at + 3) {
        out.push_str(&rest[..at]);
        rest = &rest[at..];
        let ends = |c: char| c.is_whitespace() || matches!(c, '"' | '\'' | '<' | '>');
        let url = &rest[..rest.find(ends).unwrap_or(rest.len())];
        // Up to the last `@`: a password may contain a slash.
        if let Some(at_sign) = url.rfind('@') {
            out.push_str(REDACTED);
            rest = &rest[at_sign..];
        }
    }
    out + rest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn redacted_json_keeps_its_structure() {
        let value = serde_json::json!({
            "name": "web", "spec": {"userData": "x", "vcpus": 1}, "said": ["see https://u:p@h/", "nct.a.b"],
        });
        let expected = serde_json::json!({
            "name": "web", "spec": {"userData": REDACTED, "vcpus": 1}, "said": ["see https://[redacted]@h/", REDACTED],
        });
        assert_eq!(without_secrets(value), expected);
    }

    #[test]
    fn only_secrets_are_redacted() {
        for (text, expected) in [
            ("host h1 is lost\n", "host h1 is lost\n"),
            ("\"userData\": \"#cloud-config\\npassword: x\",\n", "\"userData\": [redacted]\n"),
            ("arguments = [\"--password\", \"hunter2\"]\n", "arguments = [redacted]\n"),
            ("wake = [\"/bin/on\", \"-p\", \"hunter2\"]\n", "wake = [redacted]\n"),
            ("  password=hunter2 and more", "  password= [redacted]"),
            ("sent nct.AAAA.b-c_d to n2", "sent [redacted] to n2"),
            ("novacron join ncj.a.b.c", "novacron join [redacted]"),
            ("found ncr.AbC-d_e there", "found [redacted] there"),
            ("\"Authorization: Bearer x\"\n", "\"Authorization: [redacted]\n"),
            ("get https://u:p@h.example/x?y", "get https://[redacted]@h.example/x?y"),
            ("qemu+tls://h1.example/system", "qemu+tls://h1.example/system"),
            (
                "a\n-----BEGIN EC PRIVATE KEY-----\nMIIB\n-----END EC PRIVATE KEY-----\nb\n",
                "a\n[redacted]\nb\n",
            ),
            ("token=abc password=x\n", "token= [redacted]\n"),
            ("{\"secret\":\"s\",\"password\":\"p\"}", "{\"secret\": [redacted]"),
            ("accessToken: x", "accessToken: [redacted]"),
            ("API_KEY=x", "API_KEY= [redacted]"),
            ("said \"two lines\\nnct.AAAA.b\"", "said \"two lines\\n[redacted]\""),
            ("https://u:p/w@h/x", "https://[redacted]@h/x"),
            ("-----BEGIN PRIVATE KEY-----\\nMIIB\\n-----END PRIVATE KEY-----\nb", "[redacted]\nb"),
            ("tokens-max = 7\n", "tokens-max = 7\n"),
            ("conduct.example is no secret", "conduct.example is no secret"),
        ] {
            assert_eq!(redacted(text), expected, "{text:?}");
        }
    }
}
