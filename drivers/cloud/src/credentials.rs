//! Account credentials, read from the vendor's file.

use std::{collections::BTreeMap, fmt};

use serde_json::{Map, Value};

/// A string that is never displayed or logged. It is used only in requests to the cloud.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(String);

impl Secret {
    /// Wraps `text`.
    #[must_use]
    pub fn new(text: impl Into<String>) -> Secret {
        Secret(text.into())
    }

    /// Returns the text, for a request to the cloud or to encrypt it for storage.
    #[must_use]
    pub fn reveal(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("(secret)")
    }
}

/// Account credentials. Fields are named as in the vendor's file: `aws_secret_access_key`, `auth_url`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Credentials {
    /// The URL of the cloud's API, if the file names one.
    pub endpoint: Option<String>,
    /// The region, if the file names one.
    pub region: Option<String>,
    /// All fields that the driver needs.
    pub fields: BTreeMap<String, Secret>,
}

impl Credentials {
    /// The field that names the way to log in. A permanent key has none.
    pub const LOGIN: &str = "login";
    /// The value of [`Credentials::LOGIN`] for the role of the node's own machine.
    pub const NODE_ROLE: &str = "node-role";
    /// The field with the `--profile` that was given with the node's role; may be empty.
    pub const PROFILE: &str = "profile";
    /// The field with an OpenStack cloud's own CA certificates. Older releases stored a path in the field
    /// `cacert`.
    pub const CA_CERTIFICATES: &str = "ca_certificates";
    /// The field with the password of the provider's proxy.
    pub const PROXY_PASSWORD: &str = "proxy_password";

    /// Whether the node logs in with the role of its own machine.
    #[must_use]
    pub fn is_node_role(&self) -> bool {
        self.field(Credentials::LOGIN) == Credentials::NODE_ROLE
    }

    /// Serializes the fields, to be stored encrypted. Endpoint and region are stored separately, in clear text.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let fields =
            self.fields.iter().map(|(name, secret)| (name.clone(), secret.reveal().into()));
        Value::Object(fields.collect::<Map<String, Value>>()).to_string().into_bytes()
    }

    /// Parses the output of [`Credentials::to_bytes`].
    ///
    /// # Errors
    /// If the bytes are not a JSON object of strings.
    pub fn from_bytes(bytes: &[u8]) -> Result<Credentials, InputError> {
        let damaged =
            |_| InputError("the stored credentials are damaged; enter them again".to_owned());
        let fields: BTreeMap<String, String> = serde_json::from_slice(bytes).map_err(damaged)?;
        let fields = fields.into_iter().map(|(name, text)| (name, Secret::new(text))).collect();
        Ok(Credentials { fields, ..Credentials::default() })
    }

    /// Returns a field's value; empty if it is missing.
    #[must_use]
    pub fn field(&self, name: &str) -> &str {
        self.fields.get(name).map_or("", Secret::reveal)
    }
}

/// An error in a credentials file. The message names the field and the remedy, never a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InputError(pub String);

impl fmt::Display for InputError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credentials_round_trip_and_debug_hides_them() {
        let fields = [("token".to_owned(), Secret::new("a \"b\"\n"))].into();
        let credentials = Credentials { fields, ..Credentials::default() };
        assert_eq!(Credentials::from_bytes(&credentials.to_bytes()), Ok(credentials.clone()));
        assert!(!format!("{credentials:?}").contains("\\\"b"), "{credentials:?}");
        let problem = Credentials::from_bytes(b"{\"token\": 1}").unwrap_err();
        assert!(problem.0.contains("enter them again"), "{problem}");
    }
}
