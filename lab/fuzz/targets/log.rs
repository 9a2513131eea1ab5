//! Parses frames of the Raft log.
#![no_main]

use raft_store::fuzzed;

libfuzzer_sys::fuzz_target!(
    init: novacron_fuzz::write_samples([fuzzed::log_sample()]),
    |bytes: &[u8]| fuzzed::log(bytes)
);
