//! Identifies a token's project. The API has no project id, so the driver uses the id of a marker: an empty placement
//! group, which is free. Creating it also rejects a read-only token before any VM needs a machine.

use drivers::{DriverError, ErrorKind};
use http::Method;
use serde::Deserialize;
use serde_json::json;

use super::{answer, api::Api};

/// The marker's name. Placement group names are unique in a project.
const MARK: &str = "novacron";

#[derive(Deserialize)]
struct Made {
    placement_group: Mark,
}

#[derive(Deserialize)]
struct Mark {
    id: u64,
}

/// Returns the id of the project's marker, creating it if needed.
pub(super) async fn id(api: &Api) -> Result<String, DriverError> {
    let (path, mark) = ("/placement_groups", json!({ "name": MARK, "type": "spread" }));
    let mark = match api.ask("create-placement-group", Method::POST, path, Some(&mark)).await {
        Ok(answer) => answer::parse::<Made>(&answer, true)?.placement_group,
        Err(error) if error.kind == ErrorKind::Conflict => {
            let filter = format!("&name={MARK}");
            let marks: Vec<Mark> = api.list("list-placement-groups", path, &filter).await?;
            marks.into_iter().next().ok_or(error)?
        }
        Err(error) => return Err(error),
    };
    Ok(mark.id.to_string())
}
