//! Messages for VMs that no host can run. Project members read them too, but must not learn which hosts exist or how
//! full they are.

/// The beginning of a refusal that the members of the project may read. It ends with a closing parenthesis.
pub(crate) const OVER_PROJECT_BUDGET: &str = "over the budget of project";

/// The prefix by which the host details are found and redacted.
const PREFIX: &str = "no host of ";
const REDACTED: &str = "no host can run it at present";

/// The message for callers who may see hosts: the number of hosts, and the reasons by host count.
#[must_use]
pub fn unplaceable_message(hosts: usize, reasons: &str) -> String {
    format!("{PREFIX}{hosts} can run it: {reasons}")
}

/// Redacts a message for project members, by cutting off the number of hosts and the reasons. Only their own project's
/// budget is still named.
#[must_use]
pub fn redact_hosts(text: &str) -> String {
    let Some((before, reasons)) = text.split_once(PREFIX) else { return text.to_owned() };
    let budget = reasons.find(OVER_PROJECT_BUDGET).map(|start| &reasons[start..]);
    match budget.and_then(|budget| budget.split_inclusive(')').next()) {
        Some(budget) => format!("{before}{REDACTED}: renting a machine would go {budget}"),
        None => format!("{before}{REDACTED}"),
    }
}
