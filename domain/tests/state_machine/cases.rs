//! The number of cases that random tests run, and their seed.

use proptest::test_runner::{Config, RngSeed};

/// Returns proptest's options for a test of `full` cases. The seed is fixed, unless `SEED` sets it. It also reproduces a
/// failure, so none is written to the source tree.
pub fn config(full: u32) -> Config {
    let seed = std::env::var("SEED").map_or(51, |text| text.parse().expect("SEED is a number"));
    Config {
        cases: cases(full),
        rng_seed: RngSeed::Fixed(seed),
        failure_persistence: None,
        ..Config::default()
    }
}

/// Scales a test's full number of cases by `CASES_PERCENT`. The default is 25, and `make long` sets 100.
pub fn cases(full: u32) -> u32 {
    let percent = std::env::var("CASES_PERCENT").map_or(25, |text| {
        text.parse().unwrap_or_else(|_| panic!("CASES_PERCENT is {text:?}; it must be a number"))
    });
    (full * percent).div_ceil(100).max(1)
}
