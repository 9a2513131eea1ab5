//! Histories with backups, replicas, standbys, groups, advice and migrations between sites, and the hash that a release
//! had after each entry. They are stored as bytes, so no change of a test's fixture changes them.
//!
//! A file in `tests/recorded` never changes. If a hash differs, nodes of that release would diverge from this one.

mod acts;
mod history;
mod record;

#[test]
fn hashes_of_protocol_6_are_stable() {
    history::replay!(novacron_domain, history::PROTOCOL_6);
}
