//! Short runs of `chaos-tests months`, `week`, `advice` and `budget-race`. `SEED` sets the seed.

use std::process::Command;

pub fn check(arguments: &[&str]) {
    let programs = lab::built_programs();
    let mut command = Command::new(programs.join("chaos-tests"));
    command.args(arguments).arg("--out").arg(programs.join("chaos"));
    command.arg(format!("--seed={}", lab::seed()));
    let output = command.output().unwrap();
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(output.status.success(), "{text}");
    println!("{text}");
}

fn check_on_moved_clock(arguments: &[&str]) {
    if let Err(reason) = lab::wall_clocks_are_possible() {
        assert!(std::env::var_os("REQUIRE_REAL_VMS").is_none(), "{reason}");
        return println!("SKIPPED: {reason}");
    }
    check(arguments);
}

#[test]
fn bills_match_those_of_the_clouds_across_the_end_of_a_month() {
    check_on_moved_clock(&["months", "--days", "8"]);
}

#[test]
fn vm_groups_follow_a_day_of_loads_under_faults() {
    check_on_moved_clock(&["week", "--days", "1"]);
}

#[test]
fn savings_match_the_bills_after_a_window_under_faults() {
    check_on_moved_clock(&["advice", "--days", "0", "--vms", "12"]);
}

#[test]
fn budget_for_one_more_vm_rents_one_machine() {
    check(&["budget-race", "--rounds", "4"]);
}
