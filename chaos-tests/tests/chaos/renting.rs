//! Rents machines while nodes are killed and responses are lost: a short `chaos-tests rent`. `SEED` sets the seed.
//!
//! In the end the simulated cloud must bill exactly one machine for each VM. The second test injects a bug, a launch
//! that is retried without looking for its machine first, to prove that the check can fail.

use lab::InjectedBug;
use novacron_chaos_tests::{RentingPlan, RentingResult, is_detected, rent};

/// Enough for each region to lose a response, and for a node to be killed meanwhile.
const VMS: usize = 20;

async fn rent_with(bug: InjectedBug) -> RentingResult {
    let seed = lab::seed();
    let programs = lab::built_programs();
    let out = programs.join("chaos").join(format!("rent-{seed}-{bug}"));
    let plan = RentingPlan { seed, vms: VMS, bug, programs, out };
    println!("SEED={seed}, with the bug {bug}");
    let rented = rent(&plan, &|step| println!("{step}")).await.unwrap();
    println!("{rented}");
    rented
}

#[tokio::test(flavor = "multi_thread")]
async fn billed_machines_match_the_vms() {
    if !lab::isolate_test() {
        return;
    }
    let rented = rent_with(InjectedBug::Nothing).await;
    assert!(rented.is_good(), "{rented}");
}

#[tokio::test(flavor = "multi_thread")]
async fn blind_retry_of_a_launch_is_detected() {
    if !lab::isolate_test() {
        return;
    }
    let bug = InjectedBug::RetryWithoutLooking;
    let rented = rent_with(bug).await;
    assert!(is_detected(bug, &rented.violations), "{rented}");
}
