//! Classifies Proxmox VE's responses. Most errors have status 500, and differ only in their message.

use std::collections::BTreeMap;

use drivers::{DriverError, ErrorKind};
use serde::{Deserialize, Deserializer, de::Error};
use serde_json::Value;

use crate::http::Response;

/// Message fragments in lower case. The first match wins.
const ERROR_KINDS: [(&str, ErrorKind); 18] = [
    ("is locked", ErrorKind::Conflict),
    ("can't lock file", ErrorKind::Conflict),
    ("already exists", ErrorKind::Conflict),
    ("not running", ErrorKind::Conflict),
    ("is running - destroy failed", ErrorKind::Conflict),
    // The VM has changed since it was read.
    ("file change by other user", ErrorKind::Conflict),
    ("modified configuration", ErrorKind::Conflict),
    // The VM may have moved to another node. Only the cluster-wide list proves that it is missing.
    ("configuration file", ErrorKind::Transient),
    ("no quorum", ErrorKind::Transient),
    ("timeout", ErrorKind::Transient),
    ("timed out", ErrorKind::Transient),
    ("no space left", ErrorKind::Capacity),
    ("out of space", ErrorKind::Capacity),
    ("free space", ErrorKind::Capacity),
    ("disk quota exceeded", ErrorKind::Capacity),
    ("allowed per vm on this node", ErrorKind::Capacity),
    ("cannot allocate memory", ErrorKind::Capacity),
    ("not enough memory", ErrorKind::Capacity),
];

#[derive(Deserialize)]
struct Envelope {
    #[serde(deserialize_with = "lenient_u64")]
    success: u64,
    #[serde(default)]
    data: Value,
    #[serde(default)]
    message: String,
    #[serde(default)]
    status: u16,
    /// Errors by parameter name.
    #[serde(default)]
    errors: BTreeMap<String, String>,
}

/// Returns a response's data, or converts an error response into an error.
pub(super) fn into_data(response: &Response, mutates: bool) -> Result<Value, DriverError> {
    // A refused token gets a response without a body.
    let Ok(envelope) = serde_json::from_slice::<Envelope>(&response.body) else {
        return Err(response.to_error(mutates, &[], "", ""));
    };
    if envelope.success == 1 {
        return Ok(envelope.data);
    }
    let errors = envelope.errors.iter().map(|(name, reason)| format!(" {name}: {}", reason.trim()));
    let text = format!("{}{}", envelope.message.trim(), errors.collect::<String>());
    Err(classify(envelope.status, &text, mutates))
}

/// Classifies an error response by its status and message.
pub(super) fn classify(status: u16, text: &str, mutates: bool) -> DriverError {
    let text = text.trim().replace('\n', " ");
    let lower = text.to_ascii_lowercase();
    let known = ERROR_KINDS.iter().find(|(fragment, _)| status == 500 && lower.contains(fragment));
    let kind = match (status, known) {
        (_, Some((_, kind))) => *kind,
        (401, None) => ErrorKind::Auth,
        // On a write, 403 is `Permanent` too: the token is valid, and other VMs may not need the missing privilege.
        (..=500, None) if mutates => ErrorKind::Permanent,
        (403, None) => ErrorKind::Auth,
        (..=500, None) => ErrorKind::Transient,
        // Above 500, such as 595: one Proxmox node could not forward the request to another.
        (_, None) if mutates => ErrorKind::Ambiguous,
        (_, None) => ErrorKind::Transient,
    };
    let remedy = match kind == ErrorKind::Auth {
        true => "; check that the API token exists, has not expired, and has the privileges",
        false => "",
    };
    DriverError::new(kind, format!("Proxmox VE returned: {text}{remedy}"))
}

/// Deserializes a number, which may be a string or a boolean. Fractions, such as a container's half CPU, are rounded
/// down.
pub(super) fn lenient_u64<'de, D: Deserializer<'de>>(from: D) -> Result<u64, D::Error> {
    let value = Value::deserialize(from)?;
    to_integer(&value).ok_or_else(|| D::Error::custom(format!("{value} is not an integer")))
}

/// The integer part of a number. Null counts as 0.
pub(super) fn to_integer(value: &Value) -> Option<u64> {
    let read = |text: &str| text.split('.').next()?.parse().ok();
    match value {
        Value::Null => Some(0),
        Value::Bool(flag) => Some(u64::from(*flag)),
        Value::Number(number) => read(&number.to_string()),
        Value::String(text) => read(text),
        Value::Array(_) | Value::Object(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use http::HeaderMap;
    use serde_json::json;

    use super::*;

    #[test]
    fn refusals_are_classified_by_message() {
        use ErrorKind::{Ambiguous, Auth, Capacity, Conflict, Permanent, Transient};
        for (status, text, mutates, expected) in [
            (500, "VM 100 is locked (clone)\n", true, Conflict),
            (
                500,
                "can't lock file '/var/lock/qemu-server/lock-100.conf' - got timeout",
                true,
                Conflict,
            ),
            (500, "unable to create VM 100: config file already exists\n", true, Conflict),
            (
                500,
                "Configuration file 'nodes/pve1/qemu-server/100.conf' does not exist",
                false,
                Transient,
            ),
            (500, "checksum mismatch (file change by other user?)\n", true, Conflict),
            (500, "checksum missmatch (file change by other user?)\n", true, Conflict),
            (500, "detected modified configuration - file changed by other user?", true, Conflict),
            (500, "VM 100 is running - destroy failed\n", true, Conflict),
            (500, "cluster not ready - no quorum?", true, Transient),
            (500, "MAX 4 vcpus allowed per VM on this node", true, Capacity),
            (500, "storage 'fast' is not available on node 'pve1'", true, Permanent),
            (500, "something else", false, Transient),
            (400, "Parameter verification failed.", true, Permanent),
            (403, "Permission check failed (/vms/100, VM.Clone)", true, Permanent),
            (403, "Permission check failed", false, Auth),
            (401, "authentication failure", true, Auth),
            (595, "No route to host", true, Ambiguous),
            (595, "No route to host", false, Transient),
        ] {
            let body = json!({ "data": null, "success": 0, "message": text, "status": status });
            let body = body.to_string().into_bytes();
            let response = Response { status: 200, headers: HeaderMap::new(), body };
            let error = into_data(&response, mutates).unwrap_err();
            assert_eq!(error.kind, expected, "{status} {text}");
            assert!(error.message.contains(text.trim()), "{}", error.message);
        }
    }

    #[test]
    fn a_401_without_a_body_is_an_auth_error() {
        let response = Response { status: 401, headers: HeaderMap::new(), body: Vec::new() };
        assert_eq!(into_data(&response, true).unwrap_err().kind, ErrorKind::Auth);
    }
}
