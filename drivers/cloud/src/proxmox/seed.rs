//! Translates cloud-init user data to Proxmox VE's options, from which it generates the cloud-init drive. Whole files
//! would have to be on its storage, and the API cannot upload them.

use std::collections::BTreeMap;

use drivers::{DriverError, ErrorKind};
use serde_json::Value;

use super::session::encode;

const HEADER: &str = "#cloud-config";
const REMEDY: &str = "in user data it supports only `user`, `ssh_authorized_keys` and `package_upgrade`; put the \
                      rest into the template, or into a snippet that the template names with `cicustom`";

/// Returns the options equivalent to the user data. Fails if a field has no equivalent.
pub(super) fn options(user_data: &[u8]) -> Result<Vec<(&'static str, String)>, DriverError> {
    if user_data.trim_ascii().is_empty() {
        return Ok(Vec::new());
    }
    let text = std::str::from_utf8(user_data).ok().filter(|text| text.starts_with(HEADER));
    let text = text.ok_or_else(|| refused("supports neither scripts nor archives".to_owned()))?;
    let fields: Option<BTreeMap<String, Value>> =
        serde_saphyr::from_str(text).map_err(|error| {
            let line = error.location().map(|it| format!(" in line {}", it.line()));
            refused(format!("cannot read the YAML{}", line.unwrap_or_default()))
        })?;
    // Proxmox VE upgrades all packages by default; cloud-init does not.
    let mut options = BTreeMap::from([("ciupgrade", "0".to_owned())]);
    let mut others = Vec::new();
    for (name, value) in fields.unwrap_or_default() {
        match option(&name, &value) {
            Some((name, value)) => drop(options.insert(name, value)),
            None => others.push(format!("`{name}`")),
        }
    }
    if others.is_empty() {
        return Ok(options.into_iter().collect());
    }
    Err(refused(format!("cannot pass on {}", others.join(", "))))
}

fn option(name: &str, value: &Value) -> Option<(&'static str, String)> {
    match (name, value) {
        ("user", Value::String(user)) => Some(("ciuser", user.clone())),
        ("package_upgrade", Value::Bool(flag)) => Some(("ciupgrade", u8::from(*flag).to_string())),
        ("ssh_authorized_keys", Value::Array(keys)) => {
            let keys: Option<Vec<&str>> = keys.iter().map(Value::as_str).collect();
            // Proxmox VE wants them percent-encoded, on top of the form's own encoding.
            Some(("sshkeys", encode(&keys?.join("\n"))))
        }
        _ => None,
    }
}

fn refused(what: String) -> DriverError {
    DriverError::new(ErrorKind::Permanent, format!("user data: Proxmox VE {what}; {REMEDY}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(user_data: &str, expected: Result<&[(&str, &str)], &str>) {
        match (options(user_data.as_bytes()), expected) {
            (Ok(found), Ok(expected)) => {
                let found: Vec<_> = found.iter().map(|(name, of)| (*name, of.as_str())).collect();
                assert_eq!(found, expected, "{user_data}");
            }
            (Err(error), Err(part)) => assert!(error.message.contains(part), "{error}"),
            (found, expected) => panic!("{found:?}, not {expected:?}, for {user_data}"),
        }
    }

    #[test]
    fn supported_fields_become_options_and_others_are_named_in_the_error() {
        check("", Ok(&[]));
        check("#cloud-config\n", Ok(&[("ciupgrade", "0")]));
        let keys = "#cloud-config\nuser: ann\npackage_upgrade: true\nssh_authorized_keys:\n- ssh-ed25519 A+ a\n- b\n";
        let encoded = "ssh-ed25519%20A%2B%20a%0Ab";
        check(keys, Ok(&[("ciupgrade", "1"), ("ciuser", "ann"), ("sshkeys", encoded)]));
        check(
            "#cloud-config\nruncmd: [ls]\nuser: {name: a}\n",
            Err("`runcmd`, `user`; in user data"),
        );
        check("#!/bin/sh\nls\n", Err("neither scripts"));
        check("#cloud-config\n\t- [", Err("cannot read the YAML"));
    }
}
