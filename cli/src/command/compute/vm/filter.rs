//! Converts what users type after `-l` to the API's filter for VMs, in which labels have the prefix `labels.`.

use crate::spec::with_tag_value;

/// The fields of a VM.
const FIELDS: &[&str] = &[
    "id",
    "project",
    "name",
    "phase",
    "host",
    "instance",
    "operation",
    "message",
    "restarts",
    "restart_needed",
    "created_at",
    "etag",
    "adopted",
    "suspended",
    "cost_micros_per_hour",
    "misplacement",
    "macs",
    "addresses",
    "spec",
    "rental",
    "labels",
];
/// Words that users take for fields.
const NO_LABELS: &[&str] = &["vcpus", "memory", "image", "pool", "failover", "state", "status"];

pub(super) fn from_selector(selector: &str) -> String {
    let terms = selector.split(" AND ").map(str::trim);
    let terms = terms.map(|term| match with_tag_value(term) {
        label if is_label(&label) => format!("labels.{label}"),
        _ => term.to_owned(),
    });
    terms.collect::<Vec<_>>().join(" AND ")
}

/// Whether a term is `KEY=VALUE` with a key that is not like any field. The API refuses the rest with a hint: with `!=`
/// or an empty value, a misspelt field would select every VM.
fn is_label(term: &str) -> bool {
    let Some((key, value)) = term.split_once('=') else { return false };
    let normalize = |name: &str| name.trim().replace('_', "").to_lowercase();
    let first = normalize(key.split('.').next().unwrap_or_default());
    let is_like = |field: &&str| {
        strsim::damerau_levenshtein(&normalize(field), &first) <= usize::from(field.len() > 3)
    };
    !key.contains(['!', ':'])
        && !value.trim().trim_matches('"').is_empty()
        && !FIELDS.iter().chain(NO_LABELS).any(is_like)
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_exact_matches_of_other_keys_become_labels() {
        // A selector, and the filter if it differs.
        for (selector, filter) in [
            ("app=web AND phase=running", Some("labels.app=web AND phase=running")),
            ("app.kubernetes.io/name=web", Some("labels.app.kubernetes.io/name=web")),
            ("prod AND phase", Some("labels.prod=true AND phase")),
            ("", None),
            ("restartNeeded=true AND spec.vcpus=2 AND labels.a=b", None),
            ("tier!=gold AND tier= AND tier:a=b", None),
            ("phse=running AND state=running", None),
        ] {
            assert_eq!(super::from_selector(selector), filter.unwrap_or(selector));
        }
    }
}
