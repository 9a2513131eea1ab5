//! The subnet for machines: the one that the user named, or one that the driver creates in each region.

use drivers::{DriverError, ErrorKind};
use http::Method;
use serde::de::IgnoredAny;
use serde_json::{Value, json};

use super::{
    GROUPS, NETWORK,
    session::{Call, Session},
};

/// The only subnet in the networks that the driver creates.
const NAME: &str = "default";
const ADDRESSES: &str = "10.0.0.0/16";

/// Creates the region's network if it is missing, and returns the subnet's id. `group` is the path of the resource
/// group.
///
/// Existing resources are never changed, since users add rules and subnets.
pub(super) async fn ensure(
    session: &Session,
    group: &str,
    region: &str,
) -> Result<String, DriverError> {
    let path_for =
        |kind: &str| format!("{group}/providers/Microsoft.Network/{kind}/novacron-{region}");
    let (rules, network) = (path_for("networkSecurityGroups"), path_for("virtualNetworks"));
    let (subnet, network_path) =
        (format!("{network}/subnets/{NAME}"), format!("{network}?api-version={NETWORK}"));
    if exists(session, "get-network", network_path.clone()).await? {
        return Ok(subnet);
    }
    let path = format!("{group}?api-version={GROUPS}");
    if !exists(session, "get-resource-group", path.clone()).await? {
        create(session, "create-resource-group", path, json!({ "location": region })).await?;
    }
    let path = format!("{rules}?api-version={NETWORK}");
    if !exists(session, "get-security-group", path.clone()).await? {
        create(session, "create-security-group", path, json!({ "location": region })).await?;
    }
    let body = json!({
        "location": region,
        "properties": {
            "addressSpace": { "addressPrefixes": [ADDRESSES] },
            "subnets": [{
                "name": NAME,
                "properties": { "addressPrefix": ADDRESSES, "networkSecurityGroup": { "id": rules } },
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
