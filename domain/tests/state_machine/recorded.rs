//! Histories with backups, replicas, standbys, groups, advice and migrations between sites, and the hash that a release
//! had after each entry. They are stored as bytes, so no change of a test's fixture changes them. Protocol 7
//! adds encryption, devices, maintenance, grants, and the head of the audit trail. Protocol 8 has every feature of 0.2.0.
//!
//! A file in `tests/recorded` never changes. If a hash differs, nodes of that release would diverge from this one.

mod acts;
mod conflicts;
pub mod history;
mod record;

use novacron_domain::{
    State, cluster::PROTOCOL_PREVIOUS, codec::decode, envelope::Envelope, proposal,
};

#[test]
fn hashes_of_protocol_6_are_stable() {
    history::replay!(novacron_domain, "tests/recorded/protocol-6.zst");
}

#[test]
fn hashes_of_protocol_7_are_stable() {
    history::replay!(novacron_domain, "tests/recorded/protocol-7.zst");
}

#[test]
fn hashes_of_protocol_8_are_stable() {
    history::replay!(novacron_domain, "tests/recorded/protocol-8.zst");
}

#[test]
fn commands_of_the_previous_release_may_be_proposed_during_an_upgrade() {
    let mut state = State::default();
    state.protocol_version = PROTOCOL_PREVIOUS;

    for history in history::read(&format!("tests/recorded/protocol-{PROTOCOL_PREVIOUS}.zst")) {
        for entry in history.entries {
            let command = decode::<Envelope>(&entry.envelope).unwrap().command;
            assert_eq!(proposal::check(&state, &command), Ok(()), "{command:?}");
        }
    }
}
