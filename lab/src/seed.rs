//! The seed of random tests.

/// Returns the variable `SEED`, or a fixed seed if it is not set.
///
/// # Panics
/// If it is not a number.
#[must_use]
pub fn seed() -> u64 {
    std::env::var("SEED").map_or(1, |text| text.parse().expect("SEED is a number"))
}
