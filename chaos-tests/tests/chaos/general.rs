//! The general run: all workloads under every kind of fault, several at a time. `CHAOS_SECONDS` sets its length, and
//! `SEED` its seed.
//!
//! Five node processes serve clients whose operations are recorded and then checked for violations. An `InjectedBug` is
//! a deliberate defect, which proves that the checkers can fail.

use std::time::Duration;

use lab::InjectedBug;
use novacron_chaos_tests::{Plan, Summary, is_detected, is_possible, run};

fn env_u64(variable: &str) -> Option<u64> {
    std::env::var(variable).ok()?.parse().ok()
}

/// Injects faults for `seconds`. Returns `None` if this machine cannot run the test.
async fn run_with(bug: InjectedBug, seconds: u64) -> Option<Summary> {
    if let Err(reason) = is_possible() {
        assert!(std::env::var_os("REQUIRE_REAL_VMS").is_none(), "{reason}");
        println!("SKIPPED the general run: {reason}");
        return None;
    }
    let seed = lab::seed();
    let programs = lab::built_programs();
    // The previous version's binary, for upgrades during the run.
    let previous = programs.with_file_name("previous").join("novacron");
    if !previous.exists() {
        println!("SKIPPED upgrades: {} is missing; scripts/previous builds it", previous.display());
    }
    let plan = Plan {
        seed,
        nodes: 5,
        previous: Some(previous).filter(|file| file.exists() && bug == InjectedBug::Nothing),
        fault_time: Duration::from_secs(seconds),
        bug,
        out: programs.join("chaos").join(format!("{seed}-{bug}")),
        programs,
    };
    println!("SEED={seed}, with the bug {bug}");
    let summary = run(&plan, &|step| println!("{step}")).await.unwrap();
    println!("{summary}");
    Some(summary)
}

#[tokio::test(flavor = "multi_thread")]
async fn nothing_breaks_under_any_fault() {
    if !lab::isolate_test() {
        return;
    }
    let Some(summary) =
        run_with(InjectedBug::Nothing, env_u64("CHAOS_SECONDS").unwrap_or(90)).await
    else {
        return;
    };
    assert!(summary.is_good(), "seed {}: {summary}", summary.seed);
}

/// The same run detects injected bugs. This test has those that the simulator cannot detect, and a missing fsync.
/// `chaos-tests planted` runs all of them.
#[tokio::test(flavor = "multi_thread")]
async fn injected_bugs_are_detected() {
    if !lab::isolate_test() {
        return;
    }
    let bugs = [
        InjectedBug::NeverSyncs,
        InjectedBug::ForgetsRequests,
        InjectedBug::DropsEvents,
        InjectedBug::NoPause,
    ];
    for bug in bugs {
        let Some(summary) = run_with(bug, 300).await else { return };
        assert!(is_detected(bug, &summary.violations), "{bug} was not detected: {summary}");
    }
}
