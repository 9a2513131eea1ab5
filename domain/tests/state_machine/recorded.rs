//! Histories with backups, replicas, standbys, groups, advice and migrations between sites, and the hash that a release
//! had after each entry. They are stored as bytes, so no change of a test's fixture changes them. Protocol 7
//! adds encryption, devices, maintenance, grants, and the head of the audit trail.
//!
//! A file in `tests/recorded` never changes. If a hash differs, nodes of that release would diverge from this one.

mod acts;
mod conflicts;
mod history;
mod record;

#[test]
fn hashes_of_protocol_6_are_stable() {
    history::replay!(novacron_domain, "tests/recorded/protocol-6.zst");
}

#[test]
fn hashes_of_protocol_7_are_stable() {
    history::replay!(novacron_domain, "tests/recorded/protocol-7.zst");
}
