//! Parses OpenStack credentials from `clouds.yaml` or an `openrc` script.

use std::collections::BTreeMap;

use rustls::ClientConfig;

use super::{clouds_yaml, openrc};
use crate::{Credentials, InputError, Secret, authorities};

/// The field with the name or id of the network for new machines. If it is empty, nova chooses.
pub(super) const NETWORK_FIELD: &str = "network";
/// The field that selects the catalogue's URLs: `public`, `internal` or `admin`. It is not called `interface`, which
/// older releases stored from openrc files and ignored.
pub(super) const INTERFACE_FIELD: &str = "catalogue_interface";

/// Fields that make OpenStack's client log in otherwise than NovaCron would.
pub(super) const UNSUPPORTED_FIELDS: [&str; 3] = ["passcode", "system_scope", "trust_id"];

/// A parsed file. Fields are named as under `auth` in `clouds.yaml`.
pub(super) struct Parsed {
    pub(super) fields: BTreeMap<String, String>,
    pub(super) region: Option<String>,
    /// Converts a field's name to the file's spelling, for errors.
    pub(super) field_spelling: fn(&str) -> String,
}

/// Reads one cloud of a file: the one called `profile`, or the only one. The cloud's CA certificates may follow it,
/// since nodes lack the file that `cacert` names.
pub(crate) fn read(text: &str, profile: &str) -> Result<Credentials, InputError> {
    let (text, pem) = text.split_at(text.find("\n-----BEGIN ").unwrap_or(text.len()));
    let mut parsed = if openrc::is_openrc(text) {
        openrc::read(text)?
    } else {
        clouds_yaml::read(text, profile)?
    };
    normalize(&mut parsed.fields);
    check(&parsed)?;
    if !pem.is_empty() {
        let is_valid = |field: &String| authorities::roots(field).is_some_and(|it| !it.is_empty());
        let field = authorities::from_pem(pem).filter(is_valid).ok_or_else(invalid_certificate)?;
        parsed.fields.insert(Credentials::CA_CERTIFICATES.to_owned(), field);
    }
    let secret = |(name, value)| (name, Secret::new(value));
    Ok(Credentials {
        endpoint: parsed.fields.get("auth_url").cloned(),
        region: parsed.region,
        fields: parsed.fields.into_iter().map(secret).collect(),
    })
}

fn invalid_certificate() -> InputError {
    let message = "the file does not end in valid certificates: append the file that cacert names";
    InputError(message.to_owned())
}

/// Builds a TLS configuration that trusts only the cloud's own CAs, as `cacert` does; none to use the system's.
pub(super) fn tls_config(credentials: &Credentials) -> Result<Option<ClientConfig>, InputError> {
    let roots = authorities::roots(credentials.field(Credentials::CA_CERTIFICATES));
    let roots = roots.ok_or_else(invalid_certificate)?;
    if roots.is_empty() {
        return Ok(None);
    }
    let config = ClientConfig::builder_with_provider(plumbing::tls::provider())
        .with_safe_default_protocol_versions()
        .map_err(|error| InputError(format!("cannot prepare TLS: {error}")))?;
    Ok(Some(config.with_root_certificates(roots).with_no_client_auth()))
}

/// Applies a common domain to user and project, and reads `internalURL` as `internal`.
fn normalize(fields: &mut BTreeMap<String, String>) {
    for owner in ["user", "project"] {
        let has_domain = fields.keys().any(|name| name.starts_with(&format!("{owner}_domain_")));
        if has_domain {
            continue;
        }

        let common = [
            ("domain_id", "id"),
            ("domain_name", "name"),
            ("default_domain", "id"),
            ("default_domain_id", "id"),
            ("default_domain_name", "name"),
        ];
        let domain = common.into_iter().find_map(|(name, form)| {
            Some((format!("{owner}_domain_{form}"), fields.get(name)?.clone()))
        });
        fields.extend(domain);
    }
    if let Some(interface) = fields.remove("interface").or_else(|| fields.remove("endpoint_type")) {
        fields.insert(INTERFACE_FIELD.to_owned(), interface.trim_end_matches("URL").to_owned());
    }
}

/// Checks that the fields suffice to request a token.
fn check(parsed: &Parsed) -> Result<(), InputError> {
    let field = |name: &str| parsed.fields.get(name).map_or("", String::as_str);
    let has = |name: &str| !field(name).is_empty();
    let problem = |name: &str, text: &str| {
        Err(InputError(format!("{} {text}", (parsed.field_spelling)(name))))
    };
    let known = ["", "password", "v3password", "v3applicationcredential"];
    if !known.contains(&field("auth_type")) {
        let text = "must be `password` or `v3applicationcredential`: create an application credential for NovaCron";
        return problem("auth_type", text);
    }
    if let Some(name) = UNSUPPORTED_FIELDS.into_iter().find(|name| has(name)) {
        return problem(name, "is not supported: create an application credential for NovaCron");
    }
    if !field("auth_url").starts_with("http://") && !field("auth_url").starts_with("https://") {
        return problem(
            "auth_url",
            "must be the URL of Keystone, such as https://cloud.example:5000/v3",
        );
    }
    let has_user = has("username") || has("user_id");
    if has("application_credential_id") || has("application_credential_name") {
        if !has("application_credential_secret") {
            return problem(
                "application_credential_secret",
                "is missing: add it, or copy it from secure.yaml",
            );
        }
        if !has("application_credential_id") && !has_user {
            return problem(
                "application_credential_id",
                "is missing: a name alone does not identify the user",
            );
        }
        return Ok(());
    }
    if !has_user {
        return problem("username", "is missing: add it, or use an application credential");
    }
    if !has("password") {
        return problem("password", "is missing: add it, or copy it from secure.yaml");
    }
    if !has("project_name") && !has("project_id") {
        return problem(
            "project_name",
            "is missing: add the project in which machines are to be rented",
        );
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    const ONE: &str = "clouds:\n  one:\n    auth:\n      auth_url: https://one.example/v3\n      username: ann\n      password: PASSWORD\n      project_name: shop\n    region_name: north\n";
    const TOKEN: &str =
        "clouds: {a: {auth_type: v3token, auth: {auth_url: 'https://a', token: hunter2}}}";
    const DAMAGED: &str = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";
    const OPENRC: &str = "#!/usr/bin/env bash\n# hunter2\nexport OS_AUTH_URL=https://one.example/v3\nexport OS_PROJECT_NAME=\"shop\"\nif [ -z \"$OS_REGION_NAME\" ]; then unset OS_REGION_NAME; fi\nexport OS_USERNAME='ann'   # a comment\nexport OS_PASSWORD=PASSWORD\nexport OS_REGION_NAME=\"north\"\n";

    /// Checks the parsed password or the error, with both LF and CRLF.
    fn check(text: &str, profile: &str, expected: Result<&str, &str>) {
        for text in [text.to_owned(), text.replace('\n', "\r\n")] {
            let read = read(&text, profile);
            if let Ok(credentials) = &read {
                assert_eq!(
                    credentials.endpoint.as_deref(),
                    Some("https://one.example/v3"),
                    "{text}"
                );
                assert_eq!(credentials.region.as_deref(), Some("north"), "{text}");
                assert_eq!(credentials.field("username"), "ann", "{text}");
                assert_eq!(credentials.field("project_name"), "shop", "{text}");
            }
            match (read, expected) {
                (Ok(read), Ok(expected)) => assert_eq!(read.field("password"), expected, "{text}"),
                (Err(InputError(problem)), Err(expected)) => {
                    assert!(problem.contains(expected), "{problem:?} for {text}");
                    assert!(!problem.contains("hunter2"), "{problem:?} shows a value");
                }
                (read, expected) => panic!("{read:?}, not {expected:?}, for {text}"),
            }
        }
    }

    #[test]
    fn files_are_read_as_their_own_tools_read_them() {
        let two = format!("{ONE}  two: {{}}\n");
        for (text, profile, expected) in [
            (ONE, "", Ok("PASSWORD")),
            (&two, "one", Ok("PASSWORD")),
            (&two, "", Err("choose one of one, two")),
            (&two, "hunter2", Err("it has one, two")),
            (&two, "two", Err("auth_url must be the URL")),
            (&ONE.replace("https://one", "one"), "", Err("auth_url must be the URL")),
            (&ONE.replace("password:", "pass:"), "", Err("copy it from secure.yaml")),
            (&ONE.replace("project_name", "project"), "", Err("project_name is missing")),
            ("clouds: {a: {profile: ovh}}", "", Err("profile is not supported")),
            (&ONE.replace("      project_name", "    project_name"), "", Ok("PASSWORD")),
            (&format!("{ONE}{DAMAGED}"), "", Err("append the file that cacert names")),
            (&format!("{OPENRC}export OS_CACERT=$HOME/ca.pem\n"), "", Ok("PASSWORD")),
            (
                &format!("{ONE}    networks: [{{name: a, default_interface: 'true'}}]\n"),
                "",
                Ok("PASSWORD"),
            ),
            (
                &format!("{ONE}  two: {{interface: a, endpoint_type: b, auth: 7}}\n"),
                "one",
                Ok("PASSWORD"),
            ),
            (
                &format!(
                    "{}    password: PASSWORD\n",
                    ONE.replace("      password: PASSWORD\n", "")
                ),
                "",
                Ok("PASSWORD"),
            ),
            (&format!("{ONE}    password: other\n"), "", Ok("PASSWORD")),
            (&ONE.replace("project_name", "tenant-name"), "", Ok("PASSWORD")),
            (
                &ONE.replace("//one.", "//{site}.")
                    .replace("    auth:", "    site: one\n    auth:"),
                "",
                Err("placeholder"),
            ),
            (&format!("{ONE}    trust_id: hunter2\n"), "", Err("trust_id is not supported")),
            (TOKEN, "", Err("auth_type must be")),
            ("clouds: {}", "", Err("no cloud below")),
            ("clouds:\n  one:\n    auth: hunter2\n", "", Err("see line 3")),
            ("hunter2", "", Err("neither a clouds.yaml nor an openrc")),
            (OPENRC, "", Ok("PASSWORD")),
            (&OPENRC.replace("OS_PROJECT_NAME", "OS_TENANT_NAME"), "", Ok("PASSWORD")),
            (&OPENRC.replace("OS_PROJECT_NAME", "NAME"), "", Err("OS_PROJECT_NAME is missing")),
        ] {
            check(text, profile, expected);
        }
    }

    #[test]
    fn common_domain_and_interface_are_heeded() {
        let yaml = ONE.replace(
            "    region_name",
            "      domain_name: eu\n    interface: internal\n    region_name",
        );
        let openrc =
            format!("{OPENRC}export OS_DOMAIN_NAME=eu\nexport OS_ENDPOINT_TYPE=internalURL\n");
        let beside = format!(
            "{}    user_domain_name: eu\n    project-domain-name: eu\n    endpoint_type: internal\n    interface: public\n",
            ONE.replace("      username", "      user_domain_name: us\n      username")
        );
        let default = format!("{ONE}    default_domain_name: eu\n    interface: internal\n");
        for text in [yaml, openrc, beside, default] {
            let credentials = read(&text, "").unwrap();
            let names = ["user_domain_name", "project_domain_name", INTERFACE_FIELD];
            assert_eq!(
                names.map(|name| credentials.field(name)),
                ["eu", "eu", "internal"],
                "{text}"
            );
        }
    }

    #[test]
    fn passwords_are_read_as_they_are_quoted() {
        for (written, expected) in
            [("'0012'", "0012"), ("0012", "0012"), ("'${a}#b'", "${a}#b"), ("\"a'b\"", "a'b")]
        {
            check(&ONE.replace("PASSWORD", written), "", Ok(expected));
            check(&OPENRC.replace("=PASSWORD", &format!("={written}")), "", Ok(expected));
        }
        for (written, expected) in [
            (r#""a\"\$b\n" # hunter2"#, Ok(r#"a"$b\n"#)),
            (r"a\ b'c d'; export A=b", Ok("a bc d")),
            ("a#b", Ok("a#b")),
            ("", Err("OS_PASSWORD is missing")),
            ("'hunter2", Err("OS_PASSWORD has a quote that is not closed")),
            (
                "$OS_PASSWORD_INPUT",
                Err("OS_PASSWORD gets its value only when a shell runs the file"),
            ),
            (
                "\"$(pass hunter2)\"",
                Err("OS_PASSWORD gets its value only when a shell runs the file"),
            ),
        ] {
            check(&OPENRC.replace("=PASSWORD", &format!("={written}")), "", expected);
        }
    }
}
