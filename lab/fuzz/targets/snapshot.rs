//! Snapshots and backups.
#![no_main]

use raft_store::fuzzed;

libfuzzer_sys::fuzz_target!(
    init: novacron_fuzz::write_samples([fuzzed::snapshot_sample(&novacron_fuzz::history().1)]),
    |bytes: &[u8]| fuzzed::snapshot(bytes)
);
