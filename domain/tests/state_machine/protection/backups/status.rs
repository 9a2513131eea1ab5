//! The backup status of VMs, the problems of stores, and their alerts.

use jiff::tz::TimeZone;
use novacron_domain::{
    alert::AlertState,
    backup::{Coverage, EXEMPT_LABEL},
    backup_store::{Job, PendingJob, StoreUsage},
    vm::Failover,
};

use super::*;

#[derive(Clone, Copy, Debug)]
enum Step {
    Policy,
    Backup,
    FailedBackup,
    Damage,
    Test { passes: bool },
    Days(u64),
    IncapableHost,
}

/// Renews the leases after a jump, and evaluates the alert rules.
fn firing(world: &mut World) -> Vec<String> {
    for host in 1..=3 {
        send(world, crate::world::grant(host)).unwrap();
    }
    pass(world, 70_000);
    let firing = world.state.alerts.values().filter(|it| it.state == AlertState::Firing);
    firing.map(|alert| format!("{}: {}", alert.rule, world.state.alert_summary(alert))).collect()
}

fn after(steps: &[Step]) -> World {
    let mut world = cluster();
    for step in steps {
        let newest = world.state.newest_backup(id(1)).map(|row| row.id());
        match *step {
            Step::Policy => set_policy(&mut world, daily()),
            Step::Backup => drop(back_up(&mut world)),
            Step::FailedBackup => {
                let (_, operation) = begin_backup(&mut world);
                fail(&mut world, operation);
                run_hosts(&mut world);
            }
            Step::Damage => mark_damaged(&mut world, newest.unwrap()),
            Step::Test { passes } => boot_tests::test(&mut world, newest.unwrap(), passes),
            Step::Days(days) => jump(&mut world, days * DAY_MS),
            Step::IncapableHost => {
                let (host, fence, has) = (id(1), world.state.hosts[&id(1)].fence, [].into());
                send(&mut world, Command::Host(HostCommand::OptIns { host, fence, has })).unwrap();
            }
        }
    }
    world
}

#[test]
fn status_names_the_reason_and_only_vms_with_a_policy_raise_alerts() {
    use Coverage::{FailedTest, Missing, Pending, Recent};
    use Step::{Backup, Damage, Days, FailedBackup, IncapableHost, Policy, Test};
    let (hangs, boots) = (Test { passes: false }, Test { passes: true });
    // The steps, the state, a part of the message, and the rule that fires with that message.
    let cases: [(&[Step], Coverage, &str, Option<&str>); 14] = [
        (&[], Missing, "it has no backup: no backup policy applies", None),
        (&[Backup, Days(7)], Recent, "", None),
        (&[Backup, Days(8)], Missing, "8 days old: no backup policy", None),
        (&[Backup, Damage], Missing, "the last one is damaged", None),
        (&[Backup, hangs], FailedTest, "failed its boot test", None),
        (&[Days(9), Policy, Days(1)], Pending, "its first backup has not begun", None),
        (&[Policy, Days(3)], Missing, "novacron backup create vm1", Some("backup-overdue")),
        (&[Policy, FailedBackup], Missing, "failed: the store is full", None),
        (&[Policy, IncapableHost], Missing, "cannot back up or restore disks", None),
        (&[Policy, Backup, Days(1), FailedBackup], Recent, "", None),
        (
            &[Policy, Backup, Days(3), FailedBackup],
            Missing,
            "3 days old: the last",
            Some("backup-overdue"),
        ),
        (&[Policy, Backup, hangs], FailedTest, "within 60 s", Some("boot-test-failed")),
        (&[Policy, Backup, hangs, Backup], FailedTest, "within 60 s", Some("boot-test-failed")),
        (&[Policy, Backup, hangs, Backup, boots], Recent, "", None),
    ];
    for (steps, expected, text, rule) in cases {
        let mut world = after(steps);
        let status = world.state.backup_status(&world.state.vms[&id(1)]);
        assert_eq!(status.state, expected, "{steps:?}");
        assert!(status.message.contains(text), "{steps:?}: {}", status.message);
        assert_eq!(status.message.is_empty(), expected == Recent, "{steps:?}");
        let mut alerts = firing(&mut world);
        alerts.retain(|alert| alert.starts_with("backup-") || alert.starts_with("boot-"));
        let rules: Vec<_> = alerts.iter().map(|it| it.split(':').next().unwrap()).collect();
        assert_eq!(rules, rule.as_slice(), "{steps:?}");
        assert!(alerts.iter().all(|alert| alert.contains(text)), "{alerts:?}");
    }
}

#[test]
fn exempt_vms_raise_no_alert_and_rented_ones_are_missing() {
    let labels = [(name(EXEMPT_LABEL).into(), "a cache".to_owned())].into();
    let mut world = cluster();
    crate::compute::disks::create(&mut world, 2, VmSpec { labels, ..vm_spec() });
    crate::compute::disks::create(
        &mut world,
        3,
        VmSpec { failover: Failover::Rebuild, ..vm_spec() },
    );
    set_policy(&mut world, daily());
    jump(&mut world, 3 * DAY_MS);
    assert_eq!(firing(&mut world).iter().filter(|it| it.starts_with("backup-")).count(), 1);
    let mut zone = (*world.state.hosts[&id(1)]).clone();
    let mut cloud = World::new();
    cloud.add_provider();
    zone.kind = cloud.state.hosts[&id(11)].kind.clone();
    world.state.hosts.insert(zone.id, zone.into());
    for (vm, expected, text) in [
        (1, Coverage::Missing, "the disks of rented machines cannot be read"),
        (2, Coverage::Exempt, "a cache"),
        (3, Coverage::Exempt, "recreated from its image"),
    ] {
        let status = world.state.backup_status(&world.state.vms[&id(vm)]);
        assert!(status.state == expected && status.message.contains(text), "{status:?}");
    }
}

#[test]
fn backup_dated_in_the_future_is_not_the_newest_and_hides_nothing() {
    let mut world = after(&[Step::Policy, Step::Days(400), Step::Backup]);
    set_clock(&mut world, FIRST_WALL_MS + DAY_MS);
    assert_eq!(world.state.backup_status(&world.state.vms[&id(1)]).state, Coverage::Missing);
    let newest = back_up(&mut world);
    let status = world.state.backup_status(&world.state.vms[&id(1)]);
    assert_eq!((status.state, status.newest.unwrap().id()), (Coverage::Recent, newest));
}

#[test]
fn each_day_shows_its_best_backup() {
    use Step::{Backup, Damage, Days, FailedBackup, Test};
    let day = Days(1);
    let world = after(&[
        Backup,
        Test { passes: true },
        day,
        FailedBackup,
        day,
        FailedBackup,
        Backup,
        day,
        day,
        Backup,
        Damage,
    ]);
    let vm = &world.state.vms[&id(1)];
    let days: Vec<_> =
        world.state.backup_days(vm, &TimeZone::UTC).iter().map(|it| it.as_str()).collect();
    assert_eq!(days[..9], ["none"; 9]);
    assert_eq!(days[9..], ["tested", "failed", "backed_up", "none", "failed"]);
    assert_eq!(world.state.backup_status(vm).tested_wall_ms, Some(FIRST_WALL_MS + 1_000));
}

#[test]
fn stores_with_a_problem_or_little_space_raise_alerts() {
    fn scan(world: &mut World) -> OperationId {
        let (store, job) = (name("vault"), PendingJob::new(Job::Scan, new_id()));
        send(world, Command::BackupStore(StoreCommand::Run { store, job })).unwrap();
        job.operation
    }
    fn measure(world: &mut World, free_bytes: Option<u64>) {
        let (store, operation, message) = (name("vault"), scan(world), String::new());
        let usage = Some(StoreUsage { used_bytes: 81, free_bytes });
        let done = StoreCommand::JobDone { store, operation, message, usage };
        send(world, Command::BackupStore(done)).unwrap();
    }
    fn fail_scan(world: &mut World) {
        let operation = scan(world);
        fail(world, operation);
    }
    type Change = fn(&mut World);
    let cases: [(Change, Option<&str>); 7] = [
        (|world| measure(world, Some(20)), None),
        (|world| measure(world, None), None),
        (|world| measure(world, Some(19)), Some("more than 80 % full")),
        (fail_scan, Some("its last scan failed: the store is full")),
        (|world| (fail_scan(world), measure(world, None)).1, None),
        (|world| *world = after(&[Step::Backup, Step::Damage]), Some("damaged backups")),
        (
            |world| add_store(world, NewStore { is_empty: false, ..new_store("used") }),
            Some("novacron store confirm used"),
        ),
    ];
    for (case, (change, expected)) in cases.into_iter().enumerate() {
        let mut world = cluster();
        change(&mut world);
        let alerts = firing(&mut world);
        assert_eq!(alerts.len(), usize::from(expected.is_some()), "case {case}: {alerts:?}");
        assert!(expected.is_none_or(|text| alerts[0].contains(text)), "{alerts:?}");
    }
}

#[test]
fn label_that_says_no_exempts_nothing() {
    for (value, is_exempt) in [
        ("", true),
        ("true", true),
        ("not needed", true),
        ("false", false),
        ("No", false),
        (" 0", false),
        ("OFF", false),
    ] {
        let mut world = cluster();
        let labels =
            [EXEMPT_LABEL, "no-advice"].map(|key| (name(key).into(), value.to_owned())).into();
        crate::compute::disks::create(&mut world, 2, VmSpec { labels, ..vm_spec() });
        set_policy(&mut world, daily());
        let (state, vm) = (&world.state, &world.state.vms[&id(2)]);
        assert_eq!(
            [state.backup_policy_of(vm).is_none(), state.is_exempt_from_advice(vm)],
            [is_exempt; 2],
            "{value:?}"
        );
    }
}
