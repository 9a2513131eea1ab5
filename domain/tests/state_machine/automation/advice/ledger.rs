//! Savings and commitments.

use novacron_domain::{
    cost::{StoppedBilling, Tariff},
    provider::ProviderCommand,
};

use super::{Step::*, *};

fn saved(fleet: &Fleet) -> i64 {
    fleet.state().saved_by_region(fleet.state().last_wall_ms).values().sum()
}

/// The bill of `blog` minus that of `shop`, and the savings, in December and in January.
fn differences(fleet: &Fleet) -> [(i64, i64); 2] {
    let state = fleet.state();
    ["2026-12", "2027-01"].map(|month| {
        let month = month.parse().unwrap();
        let [blog, shop] =
            ["blog", "shop"].map(|it| cost_steps::rented_micros(state, it, month).cast_signed());
        (blog - shop, state.savings.values().map(|it| it.saved_in(month, state.last_wall_ms)).sum())
    })
}

#[test]
fn savings_equal_the_difference_of_two_bills_while_prices_change_daily() {
    use StoppedBilling::{Billed, Free, FreeAfterStop};
    for (stopped, keeps_price) in
        [(Billed, true), (Billed, false), (Free, false), (FreeAfterStop, false)]
    {
        let prices = |day: u64| {
            [("north", 90 + day % 7, "0.08"), ("south", 50 - day % 5, "0.11")].map(
                |(region, cents, disk)| {
                    let tariff =
                        Tariff { stopped, keeps_price, ..cost_steps::tariff(disk, "0.005") };
                    Do(reading(region, &format!("0.{cents}"), tariff))
                },
            )
        };
        let mut fleet = check(prices(0));
        fleet.check([Run(1, vm(4), NORTH), With(|it| it.run(2, "blog", vm(4), NORTH))]);
        let offsets = differences(&fleet).map(|(bills, _)| bills);
        for day in 1..=40 {
            fleet.check(match day {
                1 => vec![Plan(&[(1, SOUTH, 1)]), Do(apply(1)), Faults(&[Fault::Broken("m1")])],
                9 => vec![Is(1, "failed"), Faults(&[]), Plan(&[(1, NORTH, 2)]), Do(apply(2))],
                17 => vec![Plan(&[(1, SOUTH, 1)]), Do(apply(3))],
                20 => vec![With(|it| {
                    [1, 2].into_iter().for_each(|n| cost_steps::stop(&mut it.world, n))
                })],
                22 => vec![
                    Do(start(1)),
                    Do(start(2)),
                    With(|it| {
                        [1, 2]
                            .into_iter()
                            .for_each(|n| cost_steps::report_started(&mut it.world, n))
                    }),
                ],
                34 => vec![Do(undo(3))],
                // A machine that keeps its price gets today's when it is resized back.
                38 if !keeps_price => vec![Do(short(2))],
                _ => Vec::new(),
            });
            fleet.check([Settle, Pass(DAY_MS)].into_iter().chain(prices(day)));
            for ((bills, savings), offset) in differences(&fleet).into_iter().zip(offsets) {
                // Each side rounds down to a millionth whenever a price changes.
                assert!(
                    (bills - offset).abs_diff(savings) < 200,
                    "{stopped:?}, day {day}: {bills} - {offset}, {savings}"
                );
            }
        }
        assert!(saved(&fleet) > micros("1000").cast_signed());
    }
}

#[test]
fn saving_ends_with_its_reason_and_keeps_its_amount() {
    let delete_project = Command::Project(ProjectCommand::Delete { name: name("shop") });
    // The VM saves 3.00/h from the second minute of the change on.
    for (steps, end, amount) in [
        (vec![Do(resize(1, 2))], SavingEnd::Changed, "30.05"),
        (vec![Do(undo(1)), Settle], SavingEnd::Undone, "30.10"),
        (
            vec![Do(delete(1)), Settle, Do(delete_project), Is(1, "missing")],
            SavingEnd::Deleted,
            "30.05",
        ),
        (vec![Pass(400 * DAY_MS)], SavingEnd::Expired, "26279.95"),
    ] {
        let mut fleet = check([
            Run(1, vm(4), NORTH),
            Plan(&[(1, NORTH, 1)]),
            Do(apply(1)),
            Settle,
            Pass(10 * HOUR_MS),
        ]);
        fleet.check(steps.into_iter().chain([Pass(DAY_MS)]));
        let row = &fleet.state().savings[&1];
        assert_eq!(
            (row.end, &*row.change, saved(&fleet)),
            (Some(end), "m4 → m1", micros(amount).cast_signed())
        );
        assert_eq!(row.project.is_none(), end == SavingEnd::Deleted);
        fleet.pass(365 * DAY_MS);
        assert!(fleet.state().savings.is_empty() && fleet.state().advice.is_empty());
    }
}

#[test]
fn used_cpu_time_counts_each_day_once() {
    let report = |time: &str, used| {
        let seconds = vec![(name("shop"), used), (name("blog"), 1), (name("none"), 1)];
        Do(Command::Advice(AdviceCommand::ReportCpuUse { day: wall_ms(time) / DAY_MS, seconds }))
    };
    let days = [
        ("2027-05-01T00:00", 7),
        ("2026-11-30T00:00", 10),
        ("2026-12-01T00:00", 20),
        ("2026-12-01T00:00", 20),
    ];
    let fleet =
        check([Pass(DAY_MS)].into_iter().chain(days.map(|(time, used)| report(time, used))));
    let used =
        |project, month: &str| fleet.state().used_cpu_seconds(project, month.parse().unwrap());
    let shop = name("shop");
    assert_eq!(
        [used(Some(&shop), "2026-11"), used(Some(&shop), "2026-12"), used(None, "2026-12")],
        [10, 20, 21]
    );
}

fn key(region: &str, family: &str) -> CommitmentKey {
    CommitmentKey { provider: id(1), region: region.to_owned(), family: family.to_owned() }
}

fn commit(region: &str, family: &str, vcpus: u32, until: &str) -> Command {
    Command::Commitment(CommitmentCommand::Set {
        key: key(region, family),
        vcpus,
        until_wall_ms: wall_ms(until),
    })
}

const END: &str = "2026-12-10T00:00";

#[test]
fn family_is_the_type_without_its_size() {
    for (machine_type, family) in [
        ("m7i.large", "m7i"),
        ("m7i-flex.large", "m7i-flex"),
        ("n2-standard-4", "n2"),
        ("cx22", "cx"),
        ("Standard_D4s_v5", "Ds_v5"),
        ("Standard_E16-4ds_v5", "Eds_v5"),
        ("small", "small"),
    ] {
        assert_eq!(machine_family(machine_type), family);
    }
}

#[test]
fn bad_commitment_is_refused() {
    let delete = || Command::Commitment(CommitmentCommand::Delete { key: key("north", "m") });
    check([
        Refused(
            commit("north", "m7i", 4, END),
            "region north has no family m7i; name one such as m",
        ),
        Refused(commit("west", "m", 4, END), "no prices for region west"),
        Refused(commit("north", "m", 0, END), "vcpus"),
        Refused(commit("north", "m", 4, "2026-11-30T00:00"), "must be in the future"),
        Refused(commit("north", "m", 4, "2062-01-01T00:00"), "at most 10 years"),
        Do(commit("north", "m", 4, END)),
        Do(delete()),
        Refused(delete(), "cloud/north/m"),
    ]);
}

#[test]
fn placement_fills_a_commitment_before_cheaper_types() {
    let mut offers = reading("north", "1", Tariff::default());
    if let Command::Provider(ProviderCommand::Offers { offers, .. }) = &mut offers {
        "c2".clone_into(&mut offers[1].machine_type);
    }
    let mut fleet = check([
        Do(offers),
        Do(commit("north", "c", 3, END)),
        Run(1, vm(1), NORTH),
        Run(2, vm(1), NORTH),
    ]);
    fleet.check([Has(1, "1: z11 c2 #1 on"), Has(2, "1: z11 m1 #2 on")]);
    // Leaving it saves nothing until it ends. Then only the type changes.
    fleet.check([Plan(&[(1, NORTH, 1)]), Is(1, "missing"), At(END), Plan(&[(1, NORTH, 1)])]);
    fleet.check([Do(apply(1)), Settle, Has(1, "1: z11 m1 #1 on")]);
}

#[test]
fn machine_in_a_commitment_counts_as_free_until_that_ends() {
    let mut fleet =
        check([Run(1, vm(2), SOUTH), Do(commit("north", "m", 2, END)), Plan(&[(1, NORTH, 2)])]);
    for (steps, after) in [(vec![Do(apply(1)), Settle], "0"), (vec![At(END)], "2")] {
        fleet.check(steps);
        let row = &fleet.state().savings[&1];
        assert_eq!(
            [row.before_micros_per_hour, row.after_micros_per_hour],
            ["1", after].map(micros)
        );
    }
}
