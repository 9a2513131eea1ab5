//! The number of cases that random tests run.

/// Scales a test's full number of cases by `CASES_PERCENT`. The default is 25, and CI sets 100.
pub fn cases(full: u32) -> u32 {
    let percent = std::env::var("CASES_PERCENT").map_or(25, |text| {
        text.parse().unwrap_or_else(|_| panic!("CASES_PERCENT is {text:?}; it must be a number"))
    });
    (full * percent).div_ceil(100).max(1)
}
