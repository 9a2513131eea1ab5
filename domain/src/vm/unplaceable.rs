//! Messages for VMs that no host can run. Project members read them too, but must not learn which hosts exist or how
//! full they are.

/// The prefix by which the host details are found and redacted.
const BEGINS: &str = "no host of ";
const ENDS: &str = "no host can run it at present";

/// The message for callers who may see hosts: the number of hosts, and the reasons by host count.
#[must_use]
pub fn unplaceable_message(hosts: usize, reasons: &str) -> String {
    format!("{BEGINS}{hosts} can run it: {reasons}")
}

/// Redacts a message for project members, by cutting off the number of hosts and the reasons.
#[must_use]
pub fn without_hosts(text: &str) -> String {
    match text.split_once(BEGINS) {
        Some((before, _)) => format!("{before}{ENDS}"),
        None => text.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn host_details_are_redacted_for_projects() {
        let why = unplaceable_message(5, "3 cordoned, 2 without enough memory");
        let check = |text: &str, expected: &str| assert_eq!(without_hosts(text), expected);
        check("", "");
        check("the guest ended with 1", "the guest ended with 1");
        check(&why, ENDS);
        check(&format!("the deadline passed: {why}"), &format!("the deadline passed: {ENDS}"));
    }
}
