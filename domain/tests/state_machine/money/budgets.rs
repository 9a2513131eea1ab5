//! Monthly budgets of projects and providers. `cost_steps.rs` describes the cluster: a CPU costs 1.00/h, and the tests
//! begin on 1 December, which has 744 hours.

use novacron_domain::{
    cost::{HOUR_MS, StoppedBilling, Tariff},
    envelope::Command,
    instance::{Failure, InstanceCommand, ObservedState, PlacementProposal},
    provider::ProviderCommand,
    rejected::Reason,
    rental::MachineRecord,
    vm::{VmCommand, VmSpec},
};

use crate::{
    money::cost_steps::{
        NORTH, SOUTH,
        Step::{
            At, Delete, Do, Host, Place, Project, Refused, Run, Started, Stop, Use, Waits, With,
        },
        apply, assert_ledger_matches_rows, budget, check, check_in, create, delete, micros,
        move_clock, new_id, payer, place, reading, rented_micros, report, report_started, stop,
        tariff, until, update, vm, with_cloud,
    },
    random_cluster::Rng,
    world::{World, id, rented_spec, spec},
};

const SHOP_IS_FULL: &str = "over the budget of project shop (744.00 of 744.00 are taken)";

#[test]
fn budget_of_744_covers_one_an_hour() {
    let world = check([
        Do(budget("shop", "743.999999")),
        Waits(1, vm(1), "over the budget of project shop (0.00 of 744.00 are taken)"),
        Do(budget("shop", "744")),
        Run(1, vm(1)),
        Use("shop", ["0", "744", "744"]),
        Waits(2, vm(1), SHOP_IS_FULL),
        At("2026-12-11T00:00"),
        Use("shop", ["240", "744", "744"]),
        // The money that a deleted VM has not spent is free again.
        Delete(1),
        Use("shop", ["240", "240", "0"]),
        Run(2, vm(1)),
        At("2027-01-02T00:00"),
        Use("shop", ["24", "744", "744"]),
        At("2027-02-02T00:00"),
        Use("shop", ["24", "672", "744"]),
    ]);
    assert_eq!(world.state.budget_use(&payer("shop")).percent(), Some(100));
    assert_eq!(world.state.budget_use(&payer("blog")).percent(), None);
}

#[test]
fn vm_without_an_end_must_fit_into_the_next_month() {
    for (holder, reason) in [
        (
            "shop",
            "over the budget of project shop (from January 5952.00 of 3000.00 would be taken; see --until)",
        ),
        ("cloud", "over the budget of provider cloud (from January; see --until)"),
    ] {
        check([
            At("2026-12-31T12:00"),
            Do(budget(holder, "3000")),
            Run(1, vm(4)),
            Use(holder, ["0", "48", "2976"]),
            Waits(2, vm(4), reason),
            // January has 24.00 left, which is six hours.
            Run(3, until("2027-01-01T06:00", vm(4))),
            Use(holder, ["0", "96", "3000"]),
            Run(4, until("2027-01-01T00:00", vm(4))),
            Use(holder, ["0", "144", "3000"]),
        ]);
    }
}

#[test]
fn provider_budget_covers_all_projects_and_regions() {
    check([
        Do(budget("cloud", "1488")),
        Do(budget("shop", "744")),
        Run(1, vm(1)),
        Host(SOUTH),
        Waits(2, vm(1), SHOP_IS_FULL),
        Project("blog"),
        Run(3, vm(1)),
        // The reason does not show what other projects spend.
        Waits(4, vm(1), "over the budget of provider cloud"),
        Use("cloud", ["0", "1488", "1488"]),
        Use("blog", ["0", "744", "744"]),
        Do(budget("cloud", "none")),
        Run(4, vm(1)),
    ]);
}

#[test]
fn disks_and_address_count_in_budgets_but_not_in_the_price_cap() {
    let capped = || VmSpec { rent: rented_spec(micros("1")).rent, ..vm(1) };
    // The size of the disk, and the VM's cost for 744 hours. A GiB costs 0.001/h and the address 0.10/h.
    for (image_disk_mib, taken) in [(10_240, "825.84"), (10_241, "826.584")] {
        check([
            Do(reading("north", "1", Tariff { image_disk_mib, ..tariff("0.73", "0.10") })),
            Do(budget("shop", "825")),
            Waits(1, capped(), "over the budget of project shop (0.00 of 825.00 are taken)"),
            Do(budget("shop", taken)),
            Run(1, capped()),
            Use("shop", ["0", taken, taken]),
        ]);
    }
}

#[test]
fn later_end_must_fit_into_the_budget() {
    let too_long = "VM vm1 cannot run that long: it would be over the budget of project shop (8.00 of 10.00 are taken)";
    let mut world = check([
        Do(budget("shop", "10")),
        Run(1, until("2026-12-01T08:00", vm(1))),
        At("2026-12-01T03:00"),
        Use("shop", ["3", "8", "0"]),
        Refused(update(1, until("2026-12-01T10:01", vm(1))), too_long),
        Refused(update(1, vm(1)), too_long),
        Do(update(1, until("2026-12-01T10:00", vm(1)))),
        Use("shop", ["3", "10", "0"]),
        // One update may exchange time for size.
        Refused(update(1, until("2026-12-01T07:00", vm(2))), "over the budget of project shop"),
        Do(update(1, until("2026-12-01T06:00", vm(2)))),
        Use("shop", ["3", "9", "0"]),
        // Until its restart a smaller VM has the larger machine.
        Started(1),
        Refused(update(1, until("2026-12-01T08:00", vm(1))), "cannot run that long"),
    ]);
    let refused = apply(&mut world, update(1, vm(2))).unwrap_err();
    assert_eq!(refused.reason, Reason::BudgetExceeded);
}

#[test]
fn resized_vm_takes_the_higher_price_until_it_restarts() {
    check([
        Do(budget("shop", "1488")),
        Run(1, vm(1)),
        Refused(update(1, vm(4)), "it is over the budget of project shop (744.00 of 1488.00 are"),
        Do(update(1, vm(2))),
        Use("shop", ["0", "1488", "1488"]),
        At("2026-12-02T00:00"),
        Use("shop", ["24", "1464", "1488"]),
        Started(1),
        Do(update(1, vm(1))),
        At("2026-12-03T00:00"),
        Use("shop", ["72", "1464", "1488"]),
        Started(1),
        Use("shop", ["72", "768", "744"]),
    ]);
}

#[test]
fn machine_counts_with_its_real_type_if_the_vm_is_made_smaller_during_a_resize() {
    let mut world = check([Run(1, vm(1)), Do(update(1, vm(2)))]);
    let enlarged = world.state.instance_of(id(1)).unwrap().rental.clone().unwrap();
    apply(&mut world, update(1, vm(1))).unwrap();
    let old = world.state.instance_of(id(1)).unwrap().machine.clone().unwrap();
    let machine_type = enlarged.machine_type.clone();
    let machine = Some(MachineRecord { machine_type, ..MachineRecord::clone(&old) }.into());
    report(&mut world, 1, ObservedState::Running, |report| {
        (report.generation, report.machine) = (Some(2), machine);
    });
    check_in(world, [At("2026-12-02T00:00"), Use("shop", ["48", "1488", "1488"])]);
}

#[test]
fn stopped_machine_stays_taken() {
    check([
        Do(reading("north", "1", Tariff { stopped: StoppedBilling::Free, ..Tariff::default() })),
        Do(budget("shop", "744")),
        Run(1, vm(1)),
        Stop(1),
        Waits(2, vm(1), SHOP_IS_FULL),
        At("2026-12-02T00:00"),
        Use("shop", ["0", "720", "744"]),
        // A short VM may use what the stopped one has saved.
        Run(3, until("2026-12-03T00:00", vm(1))),
        Use("shop", ["0", "744", "744"]),
    ]);
}

#[test]
fn refused_machine_costs_nothing() {
    check([
        Place(1, vm(1)),
        At("2026-12-01T00:06"),
        Use("shop", ["0", "743.9", "744"]),
        With(|world| {
            let failure = Failure { permanent: false, message: "full".to_owned(), refused: true };
            report(world, 1, ObservedState::Absent, |report| report.failure = Some(failure));
            assert!(world.state.charges.values().all(|it| it.is_hold()));
            assert_eq!(world.state.bills.len(), 0);
        }),
        // The money stays taken for the VM's next machine.
        Use("shop", ["0", "743.9", "744"]),
    ]);
}

#[test]
fn placements_in_one_entry_share_the_budget() {
    // The payer, its budget, and how many of 64 VMs get a machine.
    for (holder, amount, expected) in
        [("shop", "744", 1), ("cloud", "1487.99", 1), ("shop", "2232", 3), ("cloud", "0", 0)]
    {
        let mut world = check([Do(budget(holder, amount))]);
        (1..=64).for_each(|n| create(&mut world, n, "shop", vm(1)));
        let rows = (1..=64).map(|n| PlacementProposal {
            vm: id(n),
            instance: id(n),
            host: id(NORTH + n % 2),
        });
        apply(&mut world, Command::Instance(InstanceCommand::Place(rows.collect()))).unwrap();
        assert_eq!(world.state.instances.len(), expected, "{holder} {amount}");
    }
}

#[test]
fn budget_below_what_is_taken_allows_only_changes_that_take_less() {
    let world = check([
        Run(1, vm(2)),
        Do(budget("shop", "100")),
        Waits(
            2,
            until("2026-12-01T01:00", vm(1)),
            "over the budget of project shop (1488.00 of 100.00 are taken)",
        ),
        Refused(update(1, vm(4)), "over the budget"),
        Do(update(1, vm(1))),
        Started(1),
        Do(update(1, until("2026-12-11T00:00", vm(1)))),
        Use("shop", ["0", "240", "0"]),
        // Own hosts are in no budget.
        Host(1),
        Run(3, spec()),
    ]);
    assert_eq!(world.state.budget_use(&payer("shop")).percent(), Some(240));
}

#[test]
fn price_rise_may_exceed_a_budget_and_then_nothing_is_rented() {
    check([
        Do(budget("shop", "750")),
        Run(1, vm(1)),
        At("2026-12-11T00:00"),
        Do(reading("north", "1.1", Tariff::default())),
        At("2026-12-12T00:00"),
        Use("shop", ["266.4", "794.4", "818.4"]),
        Waits(
            2,
            until("2026-12-12T01:00", vm(1)),
            "over the budget of project shop (794.40 of 750.00 are taken)",
        ),
    ]);
}

#[test]
fn machine_that_cannot_be_released_counts_without_an_end() {
    check([
        Run(1, until("2026-12-02T00:00", vm(1))),
        At("2026-12-02T00:00"),
        Do(Command::Vm(VmCommand::Expire(vec![(id(1), id(1))]))),
        At("2026-12-02T00:06"),
        Use("shop", ["24.1", "24.1", "0"]),
        At("2026-12-02T00:12"),
        Use("shop", ["24.2", "744", "744"]),
        Use("blog", ["0", "0", "0"]),
        At("2027-01-02T00:00"),
        Use("cloud", ["24", "744", "744"]),
        Delete(1),
        Use("cloud", ["24", "24", "0"]),
    ]);
}

#[test]
fn overdue_vm_may_get_a_new_end_in_a_full_budget() {
    check([
        Do(budget("shop", "744")),
        Run(1, until("2026-12-02T00:00", vm(1))),
        At("2026-12-03T00:00"),
        Use("shop", ["48", "744", "744"]),
        Do(update(1, until("2026-12-04T00:00", vm(1)))),
        Use("shop", ["48", "72", "0"]),
    ]);
}

#[test]
fn nothing_is_rented_without_a_price_or_after_the_end() {
    let (provider, region, reason) = (id(1), "north".to_owned(), "denied".to_owned());
    let failed = ProviderCommand::OffersFailed { provider, region: region.clone(), reason };
    let (offers, tariff) = (Vec::new(), Tariff::default());
    let empty = ProviderCommand::Offers { provider, region, offers, priced_wall_ms: 2, tariff };
    check([
        Do(reading("north", "0", tariff)),
        Waits(1, until("2026-12-01T01:00", vm(1)), "without a machine type of this size"),
        Do(Command::Provider(empty)),
        Do(Command::Provider(failed)),
        Waits(1, vm(1), "without known prices"),
        At("2026-12-01T01:00"),
        Host(SOUTH),
        Waits(1, vm(1), "rented, and the VM has expired"),
    ]);
}

#[test]
fn machines_of_protocol_5_count_from_the_upgrade() {
    let steps = [
        Run(1, vm(1)),
        At("2026-12-11T00:00"),
        Use("shop", ["0", "0", "0"]),
        With(|world| world.raise_protocol(6)),
        Use("shop", ["0", "504", "744"]),
        At("2026-12-12T00:00"),
        Use("shop", ["24", "504", "744"]),
    ];
    check_in(with_cloud(5), steps);
}

/// The payers of the random histories, and their budgets.
const BUDGETS: [(&str, &str); 3] = [("shop", "2500"), ("blog", "900"), ("cloud", "3000")];

/// Applies a random action to VM 1 to 8, which may be refused.
fn random_action(world: &mut World, rng: &mut Rng) {
    let n = 1 + rng.below(8) as u128;
    let (vcpus, minutes) = (rng.choose([1, 1, 2, 4]).unwrap(), 1 + rng.below(28 * 24 * 60) as u64);
    let until_wall_ms = (!rng.one_in(4)).then_some(world.state.last_wall_ms + minutes * 60_000);
    let spec = VmSpec { until_wall_ms, ..vm(vcpus) };
    if !world.state.vms.contains_key(&id(n)) {
        let (project, zone) = (BUDGETS[rng.below(2)].0, NORTH + rng.below(2) as u128);
        return match place(world, n, project, spec, zone) {
            true => report_started(world, n),
            false => delete(world, n),
        };
    }
    match rng.below(8) {
        0 => delete(world, n),
        1 | 2 => stop(world, n),
        3 | 4 => {
            let operation = new_id(world);
            apply(world, Command::Vm(VmCommand::Start { vm: id(n), operation })).unwrap();
            report_started(world, n);
        }
        _ => drop(apply(world, update(n, spec))),
    }
}

/// Advances the clock by up to three days. VMs that expire in that time are released at their end.
fn random_wait(world: &mut World, rng: &mut Rng) {
    let to = world.state.last_wall_ms + rng.below(72 * 3_600_000) as u64;
    let ends = (1..=8).filter_map(|n| Some((world.state.vms.get(&id(n))?.spec.until_wall_ms?, n)));
    let mut ends: Vec<_> = ends.filter(|(end, _)| *end <= to).collect();
    ends.sort_unstable();
    for (end, n) in ends {
        move_clock(world, end);
        delete(world, n);
    }
    move_clock(world, to);
}

#[test]
fn no_month_exceeds_a_budget_in_random_histories() {
    let mut highest_percent = 0;
    for seed in 0..6 {
        let mut rng = Rng(seed);
        let stopped = rng.choose([StoppedBilling::Free, StoppedBilling::FreeAfterStop]).unwrap();
        let north = reading("north", "0.937", Tariff { stopped, ..tariff("0.0952", "0.005") });
        let budgets = BUDGETS.map(|(holder, amount)| Do(budget(holder, amount)));
        let mut world = check(budgets.into_iter().chain([Do(north)]));
        let start = world.state.last_wall_ms;
        for step in 0..200 {
            if rng.one_in(4) {
                random_wait(&mut world, &mut rng);
            } else {
                random_action(&mut world, &mut rng);
            }
            let (state, what) = (&world.state, format!("seed {seed}, step {step}"));
            for (holder, amount) in BUDGETS {
                assert_ledger_matches_rows(state, holder, &what);
                for month in [state.month().minus(1), state.month()] {
                    let spent = rented_micros(state, holder, month);
                    assert!(spent <= micros(amount), "{what}: {holder} spent {spent} in {month}");
                    highest_percent = highest_percent.max(spent * 100 / micros(amount));
                }
            }
        }
        assert!(world.state.last_wall_ms > start + 744 * HOUR_MS, "seed {seed} ends in December");
    }
    assert!(highest_percent >= 90, "no budget was nearly used: {highest_percent} %");
}

#[test]
fn vm_that_loses_its_machine_keeps_its_money() {
    let rebuilt = || VmSpec { failover: novacron_domain::vm::Failover::Rebuild, ..vm(1) };
    let lose = |world: &mut World| {
        report(world, 1, novacron_domain::instance::ObservedState::Absent, |_| ())
    };
    let full = "over the budget of project shop (744.00 of 744.00 are taken)";
    check([
        Do(budget("shop", "744")),
        Run(1, rebuilt()),
        With(lose),
        Waits(2, vm(1), full),
        Run(1, rebuilt()),
        Use("shop", ["0", "744", "744"]),
        With(lose),
        Do(crate::protection::backups::delete_vm(id(1))),
        At("2026-12-01T00:01"),
        Run(2, vm(1)),
    ]);
}

#[test]
fn vm_is_placed_again_if_its_machine_ends_before_it_has_run() {
    use novacron_domain::instance::{EndReason, ObservedState};
    for has_run in [false, true] {
        let mut world = check([if has_run { Run(1, vm(1)) } else { Place(1, vm(1)) }]);
        for observed in [ObservedState::Stopped(EndReason::Crashed), ObservedState::Absent] {
            report(&mut world, 1, observed, |_| ());
        }
        assert_eq!(world.state.unplaced().count(), usize::from(!has_run));
    }
}
