//! Fetches the temporary credentials of roles, from STS and from the node's metadata service (IMDSv2).

use std::{collections::BTreeMap, time::Duration};

use drivers::{DriverError, ErrorKind};
use http::Method;
use serde::{Deserialize, Serialize};

use super::{
    credentials::{ACCESS_KEY_FIELD, SECRET_KEY_FIELD, SESSION_TOKEN_FIELD},
    query::{self, Query},
    session::Session,
};
use crate::{Credentials, Secret, login};

const ROLES_PATH: &str = "/latest/meta-data/iam/security-credentials/";

/// A way to log in. It is stored with the provider, and has no `Debug` because it holds keys.
#[derive(Serialize, Deserialize)]
pub(super) struct Login {
    pub source: Source,
    /// Each is assumed with the credentials of the one before, the first with those of `source`.
    pub roles: Vec<Role>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Source {
    /// An access key, by the fields of AWS's file.
    Keys(BTreeMap<String, String>),
    /// The role of the node's machine.
    Node,
    /// A role that trusts the token in a file on the node.
    WebIdentity { file: String, role: Role },
}

#[derive(Serialize, Deserialize)]
pub(super) struct Role {
    pub arn: String,
    pub external_id: Option<String>,
    pub session_name: Option<String>,
}

impl Login {
    /// Returns the login of stored credentials. None for an access key without a role.
    pub(super) fn of(credentials: &Credentials) -> Result<Option<Login>, DriverError> {
        if !credentials.is_node_role() {
            return login::from_field(credentials);
        }
        let roles = match credentials.field(Credentials::PROFILE) {
            "" => Vec::new(),
            arn if arn.starts_with("arn:") => {
                vec![Role { arn: arn.to_owned(), external_id: None, session_name: None }]
            }
            _ => {
                let message = "profile: with the node's role, it is the ARN of a role to assume";
                return Err(DriverError::new(ErrorKind::Permanent, message));
            }
        };
        Ok(Some(Login { source: Source::Node, roles }))
    }
}

#[derive(Deserialize)]
struct AssumedRole {
    #[serde(rename = "AssumeRoleResult", alias = "AssumeRoleWithWebIdentityResult")]
    result: AssumeResult,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct AssumeResult {
    credentials: TemporaryKeys,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct TemporaryKeys {
    access_key_id: String,
    secret_access_key: String,
    #[serde(alias = "Token")]
    session_token: String,
    expiration: String,
}

fn to_credentials<'a>(fields: impl IntoIterator<Item = (&'a str, &'a String)>) -> Credentials {
    let fields = fields.into_iter().map(|(name, it)| (name.to_owned(), Secret::new(it.trim())));
    Credentials { fields: fields.collect(), ..Credentials::default() }
}

impl Session {
    /// Returns the credentials of the login's last role, with their lifetime.
    pub(super) async fn log_in(&self, way: &Login) -> Result<(Duration, Credentials), DriverError> {
        let mut current = match &way.source {
            Source::Keys(keys) => {
                (Duration::MAX, to_credentials(keys.iter().map(|(name, it)| (name.as_str(), it))))
            }
            Source::Node => self.node_credentials().await?,
            Source::WebIdentity { file, role } => {
                let token = login::read_token_file(file, None).await?;
                let assumed = self.assume(&query::assume_role(role, Some(&token)), None).await;
                assumed.map_err(|error| login::redact(error, &token))?
            }
        };
        for role in &way.roles {
            current = self.assume(&query::assume_role(role, None), Some(&current.1)).await?;
        }
        Ok(current)
    }

    async fn assume(
        &self,
        query: &Query,
        signer: Option<&Credentials>,
    ) -> Result<(Duration, Credentials), DriverError> {
        let response = self.send_as(query, signer).await.map_err(|error| {
            // `Permanent` would fail a VM, although the provider's credentials are at fault.
            let kind =
                if error.kind == ErrorKind::Permanent { ErrorKind::Auth } else { error.kind };
            DriverError::new(kind, format!("cannot assume the role: {}", error.message))
        })?;
        let assumed: AssumedRole =
            quick_xml::de::from_str(&String::from_utf8_lossy(&response.body))
                .map_err(|_| login::no_token())?;
        self.with_lifetime(&assumed.result.credentials)
    }

    /// Never falls back to IMDSv1, which has no session token.
    async fn node_credentials(&self) -> Result<(Duration, Credentials), DriverError> {
        let lifetime_s = ("x-aws-ec2-metadata-token-ttl-seconds", "120");
        let token = self.metadata.send(Method::PUT, "/latest/api/token", lifetime_s).await?;
        let token = String::from_utf8_lossy(&token.body);
        let header = ("x-aws-ec2-metadata-token", token.trim());
        let role = self.metadata.send(Method::GET, ROLES_PATH, header).await?;
        let path = format!("{ROLES_PATH}{}", String::from_utf8_lossy(&role.body).trim());
        let response = self.metadata.send(Method::GET, &path, header).await?;
        // If EC2 may not assume the role, the status is 200 too.
        let keys = login::parse_token(&response).map_err(|_| {
            let body: serde_json::Value =
                serde_json::from_slice(&response.body).unwrap_or_default();
            let words = body["Message"].as_str().unwrap_or("it returned no credentials");
            DriverError::new(ErrorKind::Auth, format!("metadata service: {words}"))
        })?;
        self.with_lifetime(&keys)
    }

    fn with_lifetime(&self, keys: &TemporaryKeys) -> Result<(Duration, Credentials), DriverError> {
        let credentials = to_credentials([
            (ACCESS_KEY_FIELD, &keys.access_key_id),
            (SECRET_KEY_FIELD, &keys.secret_access_key),
            (SESSION_TOKEN_FIELD, &keys.session_token),
        ]);
        Ok((login::lifetime_until(keys.expiration.trim(), self.http.now())?, credentials))
    }
}
