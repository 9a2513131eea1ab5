//! Identifies a token's project. The API has no project id, so the driver uses the id of a marker: an empty placement
//! group, which is free. Creating it also rejects a read-only token before any VM needs a machine.

use drivers::{DriverError, ErrorKind};
use http::Method;
use serde::Deserialize;
use serde_json::json;

use super::{api::Api, response};

/// The marker's name. Placement group names are unique in a project.
const MARKER_NAME: &str = "novacron";

#[derive(Deserialize)]
struct Created {
    placement_group: Marker,
}

#[derive(Deserialize)]
struct Marker {
    id: u64,
}

/// Returns the id of the project's marker, creating it if needed.
pub(super) async fn id(api: &Api) -> Result<String, DriverError> {
    let (path, marker) = ("/placement_groups", json!({ "name": MARKER_NAME, "type": "spread" }));
    let marker = match api.send("create-placement-group", Method::POST, path, Some(&marker)).await {
        Ok(response) => response::parse::<Created>(&response, true)?.placement_group,
        Err(error) if error.kind == ErrorKind::Conflict => {
            let filter = format!("&name={MARKER_NAME}");
            let markers: Vec<Marker> = api.list("list-placement-groups", path, &filter).await?;
            markers.into_iter().next().ok_or(error)?
        }
        Err(error) => return Err(error),
    };
    Ok(marker.id.to_string())
}
