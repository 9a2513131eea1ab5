//! Keeps a successor from getting another project, or more rights, unnoticed.

use proto::{convert::WHOLE_CLUSTER, v1};
use serde_json::Value;

use super::{Warning, value::has_unknown};
use crate::{Cluster, Invalid, Kind, Values, get, text};

/// Whether objects of this kind give access to the cluster.
pub(super) fn has_rights(kind: &Kind) -> bool {
    ["credential", "member"].contains(&kind.name.as_str())
}

/// Returns the project of a new object whose configuration names none. Empty for the whole cluster.
pub(super) fn default_project<'a>(
    cluster: &'a Cluster<'_>,
    kind: &Kind,
    config: &Values,
) -> &'a str {
    if get(config, "from_vm").is_null() {
        cluster.project_of_new(kind).or(cluster.caller_project()).unwrap_or_default()
    } else {
        cluster.project()
    }
}

/// Refuses a successor of `old` that would get another project only because the file names none.
///
/// It cannot inherit the project: Terraform plans it again in the apply, without its predecessor.
pub(super) fn ensure_same_project(
    cluster: &Cluster<'_>,
    kind: &Kind,
    old: &Values,
    config: &Values,
) -> Result<(), Invalid> {
    let is_kept = kind.inputs().any(|row| row.name == "project" && row.input.chosen);
    let present = text(old, "project");
    let default = default_project(cluster, kind, config);

    let is_same = ["", WHOLE_CLUSTER].contains(&present) || present.eq_ignore_ascii_case(default);
    if !is_kept || is_same || !get(config, "project").is_null() {
        return Ok(());
    }

    let (place, default) = match default {
        "" => ("the whole cluster".to_owned(), WHOLE_CLUSTER),
        project => (format!("project {project}"), project),
    };
    Err(Invalid(format!(
        "{} is in project {present}, but the file names none, so its successor would belong to {place}; set \
         `project = \"{present}\"` or, if you mean that, `project = \"{default}\"`",
        kind.describe(old)
    )))
}

/// Refuses the successor of a credential or member that lacks one of its limits, or warns of it if that is accepted.
/// The cluster sees only a deletion and a creation.
pub(super) fn check_limits(
    cluster: &Cluster<'_>,
    kind: &Kind,
    old: &Values,
    wanted: &Values,
) -> Result<Option<Warning>, Invalid> {
    if !has_rights(kind) {
        return Ok(None);
    }

    let mut limits = Vec::new();
    for name in ["project", "only"] {
        let limits_it = |values: &Values| !["", WHOLE_CLUSTER].contains(&text(values, name));
        if limits_it(old) && !limits_it(wanted) {
            limits.push(format!("{name} = {}", get(old, name)));
        }
    }

    let labels = get(wanted, "labels");
    for (key, value) in get(old, "labels").as_object().into_iter().flatten() {
        if !has_unknown(labels) && labels.get(key).is_none_or(Value::is_null) {
            limits.push(format!("labels.{key} = {value}"));
        }
    }

    if limits.is_empty() {
        return Ok(None);
    }

    let summary = format!("The successor of {} has wider rights", kind.describe(old));
    let detail = format!("It lacks the limit `{}`.", limits.join("`, `"));
    let loss = v1::Loss { what: "scope".to_owned(), needs_acceptance: true, ..Default::default() };
    if cluster.client().is_refused_for(&loss) {
        let remedy = "To accept that, add \"scope\" to the provider's `accept_losses`";
        return Err(Invalid(format!("{summary}. {detail} {remedy}")));
    }
    Ok(Some((summary, detail)))
}
