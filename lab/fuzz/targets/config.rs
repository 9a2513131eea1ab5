//! Parses `cluster.toml` and formats its errors with their lines.
#![no_main]

use novacron::config::Config;

/// The example file, and a copy with its commented-out options enabled.
fn samples() -> [Vec<u8>; 2] {
    let whole = include_str!("../../../cluster.toml");
    let on = whole.lines().map(|line| line.strip_prefix("# ").unwrap_or(line));
    [whole.into(), on.collect::<Vec<_>>().join("\n").into()]
}

libfuzzer_sys::fuzz_target!(
    init: novacron_fuzz::write_samples(samples()),
    |text: &str| {
        if let Err(problems) = Config::parse(text) {
            assert!(!problems.to_string().is_empty());
        }
    }
);
