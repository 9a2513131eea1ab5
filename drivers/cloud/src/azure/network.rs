//! The subnet for machines: the one that the user named, or one that the driver creates in each region.

use drivers::{DriverError, ErrorKind};
use http::Method;
use serde::de::IgnoredAny;
use serde_json::{Value, json};

use super::{
    GROUPS_API, NETWORK_API,
    session::{Call, Session},
};

/// The only subnet in the networks that the driver creates.
const SUBNET_NAME: &str = "default";
const ADDRESS_RANGE: &str = "10.0.0.0/16";

/// Creates the region's network if it is missing, and returns the subnet's id. `group` is the path of the resource
/// group.
///
/// Existing resources are never changed, since users add rules and subnets.
pub(super) async fn ensure_subnet(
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
