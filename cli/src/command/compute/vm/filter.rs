//! Converts what users type after `-l` to the API's filter for VMs, in which labels have the prefix `labels.`.

use proto::selector::{Comparison, Selector, Term};

/// The keys that mean fields of a VM. Do not add to them: a script may have a label with that key.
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

pub(super) fn from_selector(mut selector: Selector) -> String {
    for term in selector.0.iter_mut().filter(|term| is_label(term)) {
        term.qualify();
    }
    selector.to_string()
}

/// Whether a term is `KEY=VALUE` with a key that is not like any field. The API refuses the rest with a hint: with `!=`
/// or an empty value, a misspelt field would select every VM.
fn is_label(term: &Term) -> bool {
    let normalize = |name: &str| name.replace('_', "").to_lowercase();
    let first = normalize(term.key.split('.').next().unwrap_or_default());
    let is_like = |field: &&str| {
        strsim::damerau_levenshtein(&normalize(field), &first) <= usize::from(field.len() > 3)
    };

    term.comparison == Comparison::Equals
        && term.value.as_ref().is_some_and(|value| !value.is_empty())
        && !FIELDS.iter().chain(NO_LABELS).any(is_like)
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_exact_matches_of_other_keys_become_labels() {
        // A selector, and the filter if it differs.
        for (selector, filter) in [
            ("app=web,phase=running", Some("labels.app=web AND phase=running")),
            ("app.kubernetes.io/name=web", Some("labels.app.kubernetes.io/name=web")),
            ("prod AND image", Some("labels.prod=true AND labels.image=true")),
            ("", None),
            ("restartNeeded=true AND spec.vcpus=2 AND labels.a=b", None),
            ("tier!=gold AND tier= AND tier:a", None),
            ("phse=running AND state=running", None),
        ] {
            assert_eq!(super::from_selector(selector.parse().unwrap()), filter.unwrap_or(selector));
        }
    }
}
