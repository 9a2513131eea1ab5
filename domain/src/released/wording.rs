//! The earlier words of messages that rows store. The history's hash covers them.

use super::Feature;
use crate::{Draft, alert::Rule};

/// The feature that has brought a text, the text, and the one before it. In a table, the newest changes come first.
type Change = (Feature, &'static str, &'static str);

/// The summaries of default alert rules.
#[rustfmt::skip]
const SUMMARIES: &[Change] = &[
    (Feature::PlainWords, "at least half of the budget is committed", "at least half of the budget is taken"),
    (Feature::PlainWords, "at least 80 % of the budget is committed", "at least 80 % of the budget is taken"),
    (Feature::PlainWords, "the whole budget is committed: VMs keep running, and new ones wait",
        "the whole budget is taken: VMs keep running, and new ones wait"),
    (Feature::CommonWords, "the host is unreachable: its VMs are unknown, or start elsewhere",
        "the host is not heard of: its VMs are unknown, or start elsewhere"),
    (Feature::CommonWords, "a node that votes is unreachable", "a node that votes is not heard of"),
    (Feature::CommonWords, "a canary VM could not be created, run or deleted on the host",
        "a VM could not be made, run or deleted on the host, as a canary tried"),
];

/// Messages of operations and refusals, or parts of them.
#[rustfmt::skip]
const MESSAGES: &[Change] = &[
    (Feature::Gates, "an address or a bandwidth on `nat`, instead of a network of its project,",
        "a network or address of the cluster"),
    (Feature::Gates, "published ports on `nat`, instead of a network of its project,", "published ports"),
    (Feature::PlainWords, "clean shutdown", "the guest shut itself down"),
    (Feature::AnyGuest, "the state of its TPM is not replicated; use hardware version 2",
        "the state of a TPM is not replicated; use backups"),
    (Feature::ReplicaVolumes, "volumes in pools", "volumes"),
    (Feature::CommonWords, "recreated", "made anew"),
    (Feature::DrainMessage, "instances", "bodies"),
];

/// Returns one of today's texts as a protocol stores it.
pub(crate) fn wording(protocol: u32, mut text: &'static str) -> &'static str {
    for (feature, new, old) in SUMMARIES.iter().chain(MESSAGES) {
        if protocol < feature.protocol() && text == *new {
            text = old;
        }
    }
    text
}

/// Gives the alert rules that still have a default summary the one that a feature has brought.
pub(super) fn reword_alert_rules(draft: &mut Draft, feature: Feature) {
    for rule in draft.state().alert_rules.clone().values() {
        let change =
            SUMMARIES.iter().find(|(cause, _, old)| *cause == feature && *old == rule.summary);
        if let Some((_, summary, _)) = change {
            draft.put(Rule { summary: (*summary).to_owned(), ..Rule::clone(rule) });
        }
    }
}
