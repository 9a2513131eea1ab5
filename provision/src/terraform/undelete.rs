//! Points to the way back for a resource whose object others have deleted.

use serde_json::json;

use super::Warning;
use crate::{Cluster, Kind, Values, text};

/// Warns of a resource's VM or volume that others have deleted, and that can be brought back.
pub(super) async fn warning(cluster: &Cluster<'_>, kind: &Kind, state: &Values) -> Option<Warning> {
    let (call, field) = match kind.name.as_str() {
        "vm" => ("ListDeletedVms", "deleted_vms"),
        "volume" => ("ListDeletedVolumes", "deleted_volumes"),
        _ => return None,
    };
    let project = text(state, "project");
    let id = text(state, "id");

    let mut list = kind.verb(call, state)?.with("omit_secrets", true);
    list = list.with("page", json!({"filter": format!("id={id}")}));
    let request = list.method.input();
    list.fields.retain(|name, _| request.get_field_by_name(name).is_some());
    cluster.ask(&list).await.ok()?[field].get(0)?;

    let summary = format!("{} was deleted, and a new one would be empty", kind.describe(state));
    let command = format!("novacron {} undelete {id} -p {project}", kind.name);
    Some((summary, format!("To keep its data, run `{command}` before the apply.")))
}
