//! Why no host takes a VM, in words. They lie in texts that people of one project read too, who are not told which
//! hosts there are, and how full they are.

/// What comes before the reasons.
const BEGINS: &str = "no host of ";
const ENDS: &str = "no host can run it at present";

/// The sentence for who may know of all hosts: of so many, each has one of the reasons.
#[must_use]
pub fn unplaceable_message(hosts: usize, reasons: &str) -> String {
    format!("{BEGINS}{hosts} can run it: {reasons}")
}

/// The same text for people of one project: it ends where the reasons begin.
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
    fn a_project_is_not_told_of_hosts() {
        let why = unplaceable_message(5, "3 cordoned, 2 without enough memory");
        let check = |text: &str, expected: &str| assert_eq!(without_hosts(text), expected);
        check("", "");
        check("the guest ended with 1", "the guest ended with 1");
        check(&why, ENDS);
        check(&format!("the deadline passed: {why}"), &format!("the deadline passed: {ENDS}"));
    }
}
