//! Tests of the simulator: regression seeds pass, runs are deterministic, and injected bugs are detected.
//! `scripts/test` also runs new seeds.
//!
//! `chaos-tests simulate` runs a whole cluster in one process, with simulated time and with faults that the seed
//! determines.

use std::process::{Command, Stdio};

use lab::InjectedBug;

/// Seeds that once found a bug.
const REGRESSION_SEEDS: [u64; 4] = [1, 64_734_316_491_875, 64_734_316_491_954, 105_744_350_751_413];

fn simulate(arguments: &[&str]) -> Command {
    let mut command = Command::new(lab::built_programs().join("chaos-tests"));
    command.arg("simulate").args(arguments).stderr(Stdio::null());
    command
}

#[test]
fn regression_seeds_pass() {
    let mut with_expired = 0;
    for seed in REGRESSION_SEEDS {
        let output = simulate(&["--seed", &seed.to_string(), "--seconds", "8"]).output().unwrap();
        let stdout = String::from_utf8_lossy(&output.stdout);
        assert!(output.status.success(), "{stdout}");
        // `forgotten` counts the repeated requests that were refused because their id had expired.
        with_expired += usize::from(!stdout.contains(r#""forgotten":0,"#));
    }
    // Not every seed has one: if the leader changes after the suspend, the cluster's clock (lease time) skips the
    // suspended time.
    assert!(with_expired > 0, "no request was repeated after its id had expired");
}

/// Runs a seed in two processes at once and compares the traces. It tries seeds until one has all main faults and
/// enough operations.
#[test]
fn one_seed_is_one_run() {
    if let Err(reason) = lab::frozen_clock_env() {
        assert!(std::env::var_os("REQUIRE_REAL_VMS").is_none(), "{reason}");
        return println!("SKIPPED one_seed_is_one_run: {reason}");
    }
    let directory = tempfile::tempdir().unwrap();
    let traces = [1, 2].map(|run| directory.path().join(run.to_string()));
    let is_eventful = |seed: u64| {
        let seed = seed.to_string();
        let runs = traces.each_ref().map(|trace| {
            let trace = trace.to_str().unwrap();
            let arguments = ["--seed", &seed, "--seconds", "30", "--trace", trace];
            simulate(&arguments).stdout(Stdio::null()).spawn().unwrap()
        });
        for mut run in runs {
            assert!(run.wait().unwrap().success(), "seed {seed}");
        }
        let [one, other] = traces.each_ref().map(|trace| std::fs::read_to_string(trace).unwrap());
        let difference = one.lines().zip(other.lines()).find(|(one, other)| one != other);
        assert_eq!(difference, None, "seed {seed}");
        let events = one.lines().count();
        assert_eq!(other.lines().count(), events, "seed {seed}");
        // The trace's words for a power cut, an isolated node, and a partition into two halves.
        let faults = [" power-cut ", " alone ", " halves "];
        events > 10_000 && faults.iter().all(|fault| one.contains(fault))
    };
    assert!((77..97).any(is_eventful), "no seed has enough faults and operations");
}

#[test]
fn injected_bugs_are_detected() {
    for bug in InjectedBug::FOUND_BY_SIMULATION {
        // The first seed to try, chosen near one that has revealed the bug.
        let seed = if bug == InjectedBug::WallClockLeases { "9" } else { "1" };
        let bug = bug.to_string();
        let arguments = ["--seed", seed, "--count", "100", "--seconds", "12", "--break", &bug];
        // With `--break`, success means that the bug was detected.
        let output = simulate(&arguments).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
    }
}
