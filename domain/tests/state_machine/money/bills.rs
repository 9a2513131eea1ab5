//! Bills for rented machines and own hosts. `cost_steps.rs` describes the cluster: a rented CPU costs 1.00/h, and the
//! tests begin on 1 December.

use novacron_domain::{
    cluster::PROTOCOL_VERSION,
    cost::{CostCommand, Extra, HostPricePatch, StoppedBilling, Tariff},
    envelope::Command,
    host::{Capacity, Grant, HostCommand},
    instance::ObservedState,
    project::ProjectCommand,
    provider::ProviderCommand,
    rental::RentalPolicy,
    vm::{VmCommand, VmSpec},
};

use crate::{
    compute::duplicate::after_restore,
    money::cost_steps::{
        NORTH, SOUTH,
        Step::{
            self, At, Delete, Do, Expected, Host, Project, Refused, Run, ShutDown, Spent, Started,
            Stop, Use, With,
        },
        allow_cloud, apply, budget, check, check_in, cost_label, micros, payer, reading, report,
        tariff, until, update, vm, wall_ms, with_cloud, without_cloud,
    },
    world::{grant, id, name, spec},
};

fn provider(command: ProviderCommand) -> Step {
    Do(Command::Provider(command))
}

/// Sets or removes the price of `m1` in `north`.
fn set_price(price_micros_per_hour: Option<u64>) -> Command {
    let (provider, region, machine_type) = (id(1), "north".to_owned(), "m1".to_owned());
    let set = ProviderCommand::SetPrice { provider, region, machine_type, price_micros_per_hour };
    Command::Provider(set)
}

fn set_extra(extra: Extra, price: Option<&str>) -> Command {
    let micros = price.map(micros);
    Command::Provider(ProviderCommand::SetExtraPrice { provider: id(1), extra, micros })
}

fn set_currency(code: &str, dollar: &str) -> Command {
    let (code, dollar_micros) = (code.to_owned(), micros(dollar));
    Command::Provider(ProviderCommand::SetCurrency { code, dollar_micros })
}

fn keeps_price() -> Tariff {
    Tariff { keeps_price: true, ..Tariff::default() }
}

fn in_team(team: &str, spec: VmSpec) -> VmSpec {
    VmSpec { labels: [(name("team").into(), team.to_owned())].into(), ..spec }
}

#[test]
fn costs_are_split_by_day_and_month_without_entries_in_between() {
    let world = check([
        At("2026-12-29T18:00"),
        Run(1, vm(1)),
        Project("blog"),
        Host(SOUTH),
        Run(2, until("2027-01-05T00:00", vm(2))),
        Expected("2026-12", &["blog cloud south 108.00", "shop cloud north 54.00"]),
        At("2027-01-03T06:00"),
        Spent("2026-12", &["blog cloud south 108.00", "shop cloud north 54.00"]),
        Expected("2026-12", &[]),
        Expected("2027-01", &["blog cloud south 84.00", "shop cloud north 690.00"]),
        // Storing a bill changes no amount.
        Delete(1),
        Spent("2026-12", &["blog cloud south 108.00", "shop cloud north 54.00"]),
        Spent("2027-01", &["blog cloud south 108.00", "shop cloud north 54.00"]),
        Use("cloud", ["162", "246", "0"]),
    ]);
    let days: Vec<_> = world.state.bills.values().map(|bill| bill.days.0.clone()).collect();
    let december = [vec![0; 28], ["6", "24", "24"].map(micros).into()].concat();
    assert_eq!(days, [december, ["24", "24", "6"].map(micros).into()]);
}

#[test]
fn stopped_machine_is_billed_as_its_tariff_says() {
    use StoppedBilling::{Billed, Free, FreeAfterStop};
    const FULL: &[&str] = &["shop cloud north 12.21"];
    const EXTRAS: &[&str] = &["shop cloud north 2.21"];
    let start = || Do(Command::Vm(VmCommand::Start { vm: id(1), operation: id(1) }));
    let kill = || Do(Command::Vm(VmCommand::Stop { vm: id(1), force: true, operation: id(1) }));
    // The machine runs for one hour and is off for ten. Its disk and address cost 0.11/h.
    for (stopped, steps, expected) in [
        (Billed, vec![Stop(1)], FULL),
        (Billed, vec![ShutDown(1)], FULL),
        (Free, vec![Stop(1)], EXTRAS),
        (Free, vec![ShutDown(1)], EXTRAS),
        (Free, vec![Stop(1), start(), Started(1)], FULL),
        (FreeAfterStop, vec![Stop(1)], EXTRAS),
        (FreeAfterStop, vec![kill(), ShutDown(1)], EXTRAS),
        (FreeAfterStop, vec![ShutDown(1)], FULL),
        // A command that does not reach the machine changes nothing.
        (FreeAfterStop, vec![Stop(1), At("2026-12-01T02:00"), start()], EXTRAS),
        (FreeAfterStop, vec![ShutDown(1), At("2026-12-01T02:00"), kill()], FULL),
    ] {
        println!("{stopped:?} {steps:?}");
        let north = reading("north", "1", Tariff { stopped, ..tariff("0.73", "0.10") });
        let before = [Do(north), Run(1, vm(1)), At("2026-12-01T01:00")];
        let after = [At("2026-12-01T11:00"), Spent("2026-12", expected)];
        check(before.into_iter().chain(steps).chain(after));
    }
}

#[test]
fn running_machine_follows_prices_unless_its_tariff_keeps_them() {
    let (follows, keeps) = (Tariff::default(), keeps_price());
    let rise = |tariff| Do(reading("north", "1.5", tariff));
    let adjust = provider(ProviderCommand::AdjustPrices { provider: id(1), percent: -20 });
    let resize = |vcpus| Do(update(1, vm(vcpus)));
    // The tariff, the changes after one hour, and the cost after another.
    for (tariff, steps, spent) in [
        (follows, vec![rise(follows)], "2.5"),
        (follows, vec![Do(reading("south", "1.5", follows))], "2"),
        (follows, vec![adjust], "1.8"),
        (follows, vec![Do(set_currency("USD", "1"))], "2"),
        (follows, vec![Do(set_price(Some(micros("0.3"))))], "1.3"),
        (follows, vec![Do(set_price(Some(micros("0.3")))), Do(set_price(None))], "2"),
        // A price of 0 is unknown.
        (follows, vec![Do(reading("north", "0", follows))], "2"),
        (follows, vec![Refused(set_price(Some(0)), "must be more than 0")], "2"),
        // The machine has its old type until it restarts.
        (follows, vec![resize(2), rise(follows)], "2.5"),
        (follows, vec![resize(2), rise(follows), Started(1)], "4"),
        (follows, vec![Do(set_extra(Extra::Address, Some("0.25")))], "2.25"),
        (follows, vec![Do(set_extra(Extra::Egress, Some("0.25")))], "2"),
        (follows, vec![Refused(set_extra(Extra::Address, Some("5")), "at most 4.00 USD")], "2"),
        (keeps, vec![rise(keeps)], "2"),
        (keeps, vec![Do(set_price(Some(micros("0.3"))))], "1.3"),
        (keeps, vec![rise(keeps), resize(2), Started(1)], "4"),
        (keeps, vec![rise(keeps), resize(2), resize(1)], "2"),
    ] {
        println!("{tariff:?} {steps:?}");
        let before = [Do(reading("north", "1", tariff)), Run(1, vm(1)), At("2026-12-01T01:00")];
        let world = check(before.into_iter().chain(steps).chain([At("2026-12-01T02:00")]));
        let used = world.state.budget_use(&payer("shop"));
        assert_eq!(used.spent_micros, micros(spent));
    }
}

#[test]
fn absurd_price_does_not_reach_the_bills() {
    for price in [micros("1000"), u64::MAX] {
        let mut world = check([Run(1, vm(1)), Run(2, vm(1))]);
        drop(apply(&mut world, set_price(Some(price))));
        let spent = Spent("2026-12", &["shop cloud north 2.00"]);
        check_in(world, [At("2026-12-01T01:00"), Do(set_price(None)), spent]);
    }
}

#[test]
fn admin_can_make_disks_and_addresses_free() {
    check([
        Do(reading("north", "1", tariff("0.73", "0.10"))),
        Run(1, vm(1)),
        Do(set_extra(Extra::Disk, Some("0"))),
        Do(set_extra(Extra::Address, Some("0"))),
        Use("shop", ["0", "744", "744"]),
        Do(set_extra(Extra::Disk, None)),
        Use("shop", ["0", "751.44", "751.44"]),
    ]);
}

#[test]
fn spot_machine_is_billed_at_its_own_price_until_it_is_preempted() {
    let rent = vm(1).rent.map(|rent| RentalPolicy { spot: true, ..rent });
    check([
        Run(1, VmSpec { rent, ..vm(1) }),
        At("2026-12-01T04:00"),
        Do(reading("north", "2", Tariff::default())),
        At("2026-12-01T08:00"),
        With(|world| report(world, 1, ObservedState::Absent, |it| it.preempted = Some(id(1)))),
        At("2026-12-02T00:00"),
        Spent("2026-12", &["shop cloud north 3.00"]),
        Use("shop", ["3", "3", "0"]),
    ]);
}

/// Regions are read one by one, and before that it is unknown whether their machines keep their prices.
#[test]
fn machine_keeps_its_price_through_an_upgrade() {
    let steps = [
        Host(SOUTH),
        Run(1, vm(1)),
        Do(reading("south", "1.5", Tariff::default())),
        At("2026-12-02T00:00"),
        With(|world| world.raise_protocol(6)),
        Do(reading("north", "1", keeps_price())),
        Do(reading("south", "1.5", keeps_price())),
        At("2026-12-03T00:00"),
        Spent("2026-12", &["shop cloud south 24.00"]),
    ];
    check_in(with_cloud(5), steps);
}

#[test]
fn clock_set_back_does_not_bill_time_twice() {
    check([
        Do(host_price(1, Some(monthly("730")))),
        Run(1, vm(1)),
        At("2027-01-01T00:30"),
        Do(update(1, vm(2))),
        At("2026-12-31T23:30"),
        // This changes the terms of the charge, and of the host.
        Do(update(1, vm(1))),
        Do(host_price(1, Some(monthly("730")))),
        At("2027-01-01T02:00"),
        Spent("2026-12", &["(unused) own 744.00", "shop cloud north 744.00"]),
        Spent("2027-01", &["(unused) own 2.00", "shop cloud north 2.00"]),
        Use("shop", ["2", "744", "744"]),
    ]);
}

#[test]
fn restored_cluster_keeps_its_bills_and_charges() {
    let world = check([Run(1, vm(1)), Run(2, vm(2)), At("2026-12-02T00:00"), Delete(2)]);
    let steps = [
        Use("shop", ["72", "792", "744"]),
        // The machine is paid for while its provider is on hold.
        At("2026-12-04T00:00"),
        Spent("2026-12", &["shop cloud north 120.00"]),
    ];
    check_in(after_restore(world), steps);
}

#[test]
fn bills_are_kept_for_13_months() {
    let world = check([
        Run(1, vm(1)),
        Project("blog"),
        Run(2, vm(1)),
        At("2026-12-02T00:00"),
        Delete(1),
        At("2027-12-31T23:59"),
        Spent("2026-12", &["blog cloud north 744.00", "shop cloud north 24.00"]),
        At("2028-01-01T01:00"),
        With(|world| assert!(world.state.bills.is_empty())),
        Delete(2),
    ]);
    let months: Vec<_> = world.state.bills.keys().map(|key| key.month.to_string()).collect();
    assert_eq!((months.len(), &*months[0], &*months[12]), (13, "2027-01", "2028-01"));
}

#[test]
fn cost_label_splits_bills_from_then_on() {
    check([
        Run(1, in_team("red", vm(1))),
        Run(2, vm(2)),
        At("2026-12-01T01:00"),
        Do(cost_label("shop", "team")),
        At("2026-12-01T03:00"),
        Do(update(1, in_team("blue", vm(1)))),
        At("2026-12-01T07:00"),
        Spent(
            "2026-12",
            &[
                "shop cloud north 15.00",
                "shop team=blue cloud north 4.00",
                "shop team=red cloud north 2.00",
            ],
        ),
        Use("shop", ["21", "2232", "2232"]),
    ]);
}

#[test]
fn label_values_beyond_100_are_billed_as_other() {
    let mut world = check([Do(cost_label("shop", "team")), Run(1, vm(1))]);
    // One hour for each of 103 values. The last one is in an open charge.
    for n in 0..103 {
        apply(&mut world, update(1, in_team(&format!("t{n}"), vm(1)))).unwrap();
        world.tick(3_600_000);
    }
    let statement = world.state.statement(world.state.month());
    let value = |account: &novacron_domain::cost::Account| account.label.clone().unwrap().1;
    let mut lines = statement.iter().map(|(account, line)| (value(account), line.spent.total()));
    assert_eq!(lines.next(), Some(("other".to_owned(), micros("3"))));
    assert_eq!(lines.map(|(_, spent)| spent).collect::<Vec<_>>(), [micros("1"); 100]);
}

#[test]
fn recreated_project_begins_without_costs() {
    let cycle = |time| {
        [
            Run(1, vm(1)),
            At(time),
            Delete(1),
            Do(Command::Project(ProjectCommand::Delete { name: name("shop") })),
            Do(Command::Project(ProjectCommand::Create { name: name("shop") })),
            Do(allow_cloud("shop")),
            Use("shop", ["0", "0", "0"]),
        ]
    };
    let end = [
        Run(1, vm(1)),
        At("2026-12-03T01:00"),
        Spent("2026-12", &["shop cloud north 1.00", "shop (deleted) cloud north 48.00"]),
        Use("cloud", ["49", "744", "744"]),
    ];
    check(cycle("2026-12-02T00:00").into_iter().chain(cycle("2026-12-03T00:00")).chain(end));
}

#[test]
fn currency_changes_only_without_prices_and_budgets() {
    let euro = || set_currency("EUR", "0.5");
    let steps = [
        Do(budget("shop", "1")),
        Refused(euro(), "project shop has prices or limits in USD"),
        Do(budget("shop", "none")),
        Do(host_price(1, Some(monthly("730")))),
        Refused(euro(), "host h1 has prices or limits in USD"),
        At("2026-12-02T00:00"),
        Do(host_price(1, None)),
        Do(power_price("0.30")),
        Refused(euro(), "`price power` has prices or limits in USD"),
        Do(power_price("0")),
        Do(euro()),
        Spent("2026-12", &["(unused) own 12.00"]),
        // A new rate for the same currency changes no bill.
        Do(set_currency("EUR", "0.8")),
        Spent("2026-12", &["(unused) own 12.00"]),
    ];
    check_in(without_cloud(PROTOCOL_VERSION), steps);
}

fn host_price(host: u128, patch: Option<HostPricePatch>) -> Command {
    Command::Cost(CostCommand::SetHostPrices { hosts: vec![id(host)], patch })
}

fn power_price(kwh: &str) -> Command {
    Command::Cost(CostCommand::SetPowerPrice { micros_per_kwh: micros(kwh) })
}

fn monthly(amount: &str) -> HostPricePatch {
    HostPricePatch { monthly_micros: Some(micros(amount)), ..HostPricePatch::default() }
}

fn purchase(amount: &str, years: u32) -> HostPricePatch {
    let (purchase_micros, years) = (Some(micros(amount)), Some(years));
    HostPricePatch { purchase_micros, years, ..HostPricePatch::default() }
}

#[test]
fn rows_of_a_host_add_up_to_its_price() {
    let server = HostPricePatch {
        watts: Some(350),
        monthly_micros: Some(micros("50")),
        ..purchase("14000", 5)
    };
    let world = check([
        Do(power_price("0.30")),
        Do(host_price(1, Some(server))),
        At("2026-12-01T01:00"),
        Spent("2026-12", &["(unused) own 0.493127"]),
        Host(1),
        // A quarter of the CPUs and of the memory; then half of the CPUs and an eighth of the memory.
        Run(1, spec()),
        Project("blog"),
        Run(2, VmSpec { vcpus: 2, memory_mib: 128, ..spec() }),
        // This host has no price.
        Host(2),
        Run(3, spec()),
        At("2026-12-01T02:00"),
        // Each half of a share is rounded down, and the rest is unused.
        Spent("2026-12", &["(unused) own 0.708873", "blog own 0.154101", "shop own 0.12328"]),
        Use("shop", ["0", "0", "0"]),
        At("2026-12-17T05:30"),
    ]);
    let statement = world.state.statement(world.state.month());
    let total: u64 = statement.values().map(|it| it.spent.total() + it.expected.total()).sum();
    // Each of the three lines is rounded down at the half hour.
    assert!((0..=3).contains(&(744 * 493_127 - total)), "{total}");
    let prices = [1, 3].map(|n| world.state.vm_micros_per_hour(&world.state.vms[&id(n)]));
    assert_eq!(prices, [Some(123_280), None]);
}

#[test]
fn purchase_costs_nothing_once_it_is_written_off() {
    let bought_wall_ms = Some(wall_ms("2025-12-02T00:30"));
    check([
        Do(host_price(1, Some(HostPricePatch { bought_wall_ms, ..purchase("8760", 1) }))),
        // This keeps the other fields.
        Do(host_price(1, Some(monthly("73")))),
        Expected("2026-12", &["(unused) own 98.90"]),
        At("2026-12-03T00:00"),
        Spent("2026-12", &["(unused) own 29.30"]),
    ]);
}

#[test]
fn host_price_applies_from_the_moment_of_its_change() {
    check([
        At("2026-12-05T00:15"),
        Do(host_price(1, Some(HostPricePatch { watts: Some(1000), ..monthly("730") }))),
        At("2026-12-05T00:30"),
        Spent("2026-12", &["(unused) own 0.25"]),
        Do(power_price("1")),
        At("2026-12-05T00:45"),
        Do(host_price(2, Some(monthly("1460")))),
        At("2026-12-05T01:15"),
        Spent("2026-12", &["(unused) own 2.75"]),
        Do(host_price(1, None)),
        Do(host_price(2, None)),
        At("2026-12-09T00:00"),
        Do(host_price(1, Some(monthly("730")))),
        At("2026-12-09T01:00"),
        Spent("2026-12", &["(unused) own 3.75"]),
    ]);
}

#[test]
fn removed_host_is_billed_until_its_removal() {
    let labels = [(name("region").into(), Some("west".to_owned()))].into();
    let world = check([
        Do(Command::Host(HostCommand::Label { host: id(1), labels })),
        Do(host_price(1, Some(monthly("730")))),
        // The leases expire.
        With(|world| world.tick(5_400_000)),
        Do(Command::Host(HostCommand::Remove { host: id(1) })),
        At("2026-12-02T00:00"),
        // The last part of an hour is billed when the host's labels are gone.
        Spent("2026-12", &["(unused) own 0.50", "(unused) own west 1.00"]),
    ]);
    assert!(world.state.host_prices.is_empty());
}

#[test]
fn vms_of_an_overcommitted_host_pay_no_more_than_its_price() {
    let Command::Host(HostCommand::Grant(host)) = grant(1) else { unreachable!() };
    let capacity = Capacity { cpu_millicores: 1000, memory_mib: 256, ..host.capacity };
    check([
        Do(host_price(1, Some(monthly("730")))),
        Host(1),
        Run(1, spec()),
        Project("blog"),
        Run(2, VmSpec { vcpus: 3, memory_mib: 768, ..spec() }),
        Do(Command::Host(HostCommand::Grant(Box::new(Grant { capacity, ..*host })))),
        At("2026-12-01T01:00"),
        Spent("2026-12", &["blog own 0.75", "shop own 0.25"]),
    ]);
}

#[test]
fn implausible_host_prices_are_refused() {
    let none = HostPricePatch::default();
    let next_week = Some(wall_ms("2026-12-08T00:00"));
    let cases = [
        (host_price(1, Some(none)), "h1 would cost nothing"),
        (host_price(1, Some(monthly("0"))), "h1 would cost nothing"),
        (host_price(1, Some(purchase("14000000", 5))), "at most 900000.00 USD"),
        (host_price(1, Some(purchase("14000", 0))), "must be 1 to 30"),
        (host_price(1, Some(monthly("50000"))), "at most 25000.00 USD"),
        (
            host_price(1, Some(HostPricePatch { watts: Some(350_000), ..none })),
            "must be 0 to 30000",
        ),
        (
            host_price(1, Some(HostPricePatch { bought_wall_ms: next_week, ..monthly("1") })),
            "future",
        ),
        (host_price(NORTH, Some(monthly("1"))), "z11 is a provider's zone"),
        (host_price(99, Some(monthly("1"))), "there is no host"),
        (power_price("300"), "at most 4.00 USD"),
    ];
    check(cases.map(|(command, message)| Refused(command, message)));
}
