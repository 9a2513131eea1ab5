//! The subnet for machines: the one that the user named, or one that the driver creates in each region.

use drivers::{DriverError, ErrorKind};
use http::Method;
use serde::de::IgnoredAny;
use serde_json::{Value, json};

use super::{
    Azure, GROUPS_API, NETWORK_API, credentials,
    session::{Call, Session},
};
use crate::{Credentials, Options};

/// The only subnet in the networks that the driver creates.
const SUBNET_NAME: &str = "default";
const ADDRESS_RANGE: &str = "10.0.0.0/16";

/// The network resources that the user has named, by their ids. The driver only reads them.
pub(super) struct UserNetwork {
    pub(super) subnet: Option<String>,
    pub(super) security_group: Option<String>,
    pub(super) has_public_address: bool,
}

impl UserNetwork {
    pub(super) fn new(credentials: &Credentials, options: &Options) -> Result<Self, DriverError> {
        let subnet = single_id("subnet", "/subnets/", &options.subnets)?;
        let in_file = Some(credentials.field(credentials::SUBNET_FIELD));
        let in_file = in_file.filter(|id| !id.is_empty() && subnet.is_none()).map(str::to_owned);
        let groups = &options.security_groups;
        Ok(UserNetwork {
            // Machines in the subnet of a credentials file have never had one.
            has_public_address: options.public_address && in_file.is_none(),
            subnet: subnet.or(in_file),
            security_group: single_id("security-groups", "/networksecuritygroups/", groups)?,
        })
    }
}

/// Checks an option that names at most one resource. The id becomes part of URLs.
fn single_id(option: &str, kind: &str, ids: &[String]) -> Result<Option<String>, DriverError> {
    let is_id = |id: &str| {
        let is_plain = id.chars().all(|c| c.is_ascii_alphanumeric() || "-._()/".contains(c));
        is_plain && id.starts_with("/subscriptions/") && id.contains(kind)
    };
    match ids {
        [] => Ok(None),
        [id] if is_id(&id.to_lowercase()) => Ok(Some(id.clone())),
        _ => {
            let message =
                format!("option {option}: name one, by its whole id: /subscriptions/…{kind}NAME");
            Err(DriverError::new(ErrorKind::Permanent, message))
        }
    }
}

impl Azure {
    pub(super) async fn subnet(&self) -> Result<String, DriverError> {
        if let Some(subnet) = &self.network.subnet {
            return Ok(subnet.clone());
        }
        let mut cached = self.subnet.lock().await;
        if let Some(subnet) = &*cached {
            return Ok(subnet.clone());
        }
        let subnet = ensure_subnet(&self.session, &self.group().await?, &self.region).await?;
        Ok(cached.insert(subnet).clone())
    }
}

/// Creates the region's network if it is missing, and returns the subnet's id. `group` is the path of the resource
/// group.
///
/// Existing resources are never changed, since users add rules and subnets.
async fn ensure_subnet(
    session: &Session,
    group: &str,
    region: &str,
) -> Result<String, DriverError> {
    let path_for =
        |kind: &str| format!("{group}/providers/Microsoft.Network/{kind}/novacron-{region}");
    let (security_group, network) =
        (path_for("networkSecurityGroups"), path_for("virtualNetworks"));
    let (subnet, network_path) = (
        format!("{network}/subnets/{SUBNET_NAME}"),
        format!("{network}?api-version={NETWORK_API}"),
    );
    if exists(session, "get-network", network_path.clone()).await? {
        return Ok(subnet);
    }
    let path = format!("{group}?api-version={GROUPS_API}");
    if !exists(session, "get-resource-group", path.clone()).await? {
        create(session, "create-resource-group", path, json!({ "location": region })).await?;
    }
    let path = format!("{security_group}?api-version={NETWORK_API}");
    if !exists(session, "get-security-group", path.clone()).await? {
        create(session, "create-security-group", path, json!({ "location": region })).await?;
    }
    let body = json!({
        "location": region,
        "properties": {
            "addressSpace": { "addressPrefixes": [ADDRESS_RANGE] },
            "subnets": [{
                "name": SUBNET_NAME,
                "properties": { "addressPrefix": ADDRESS_RANGE, "networkSecurityGroup": { "id": security_group } },
            }],
        },
    });
    create(session, "create-network", network_path, body).await?;
    Ok(subnet)
}

async fn exists(session: &Session, name: &'static str, path: String) -> Result<bool, DriverError> {
    match session.get::<IgnoredAny>(name, path).await {
        Err(error) if error.kind == ErrorKind::NotFound => Ok(false),
        response => response.map(|_| true),
    }
}

async fn create(
    session: &Session,
    name: &'static str,
    path: String,
    body: Value,
) -> Result<(), DriverError> {
    let call = Call { body: Some(body), ..Call::change(name, Method::PUT, path) };
    session.wait(session.send(&call).await?).await.map(drop)
}
