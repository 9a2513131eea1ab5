//! When policies begin backups and snapshots. Times are in UTC, in 2026; 5 January is a Monday.

use novacron_domain::{
    backup_policy::Hours,
    backup_store::{Job, PendingJob},
    label::Labels,
    limit,
    vm::Failover,
};

use super::*;

fn at(world: &mut World, time: &str) {
    set_clock(world, wall_ms(&format!("2026-{time}")));
}

/// Begins the backups and snapshots that are due, and returns their operations.
fn begin_due(world: &mut World, scheduler: &mut Scheduler) -> Vec<OperationId> {
    let outcomes = run_scheduler(world, scheduler, |command| {
        matches!(
            command,
            Command::Backup(BackupCommand::CreateByPolicy { .. })
                | Command::Snapshot(SnapshotCommand::CreateByPolicy { .. })
        )
    });
    let of_snapshot = |outcome: &Outcome| {
        let mut operations = world.state.operations.values();
        operations.find(|it| it.accepted_revision == outcome.revision).unwrap().id
    };
    outcomes.iter().map(|it| it.operation.unwrap_or_else(|| of_snapshot(it))).collect()
}

/// Finishes the backups and snapshots that have begun.
fn finish_all(world: &mut World) {
    run_hosts(world);
    for backup in world.state.uploads().map(|row| row.id()).collect::<Vec<_>>() {
        report_upload(world, backup);
    }
    delete_released_snapshots(world);
}

/// Sets a policy at the first of `times`, and runs the scheduler at each. Exactly those with a `+` begin a backup or a
/// snapshot, whether or not the leader changes between them.
#[track_caller]
fn check(every_hours: u32, hours: &str, zone: &str, times: &str) {
    let (every_s, hours, time_zone) = (every_hours * 3_600, hours.parse().ok(), zone.to_owned());
    let rules = Rules { every_s, hours, time_zone, max_age_s: u32::MAX, ..daily() };
    let snapshots = Rules { store: None, keep: Retention::SNAPSHOTS, ..rules.clone() };
    for (rules, is_leader_stable) in [(&rules, true), (&rules, false), (&snapshots, false)] {
        let (mut world, mut scheduler) = (cluster(), Scheduler::default());
        for (step, time) in times.split_whitespace().enumerate() {
            at(&mut world, time.trim_start_matches('+'));
            if step == 0 {
                set_policy(&mut world, rules.clone());
            }
            if !is_leader_stable {
                scheduler = Scheduler::default();
            }
            let begun = begin_due(&mut world, &mut scheduler).len();
            assert_eq!(begun, usize::from(time.starts_with('+')), "{time}, {:?}", rules.store);
            finish_all(&mut world);
            assert_eq!(begin_due(&mut world, &mut Scheduler::default()), [], "again at {time}");
        }
    }
}

#[test]
fn periods_follow_the_local_calendar() {
    check(24, "", "", "+01-05T15:00 01-05T23:59 +01-06T00:00 01-06T12:00 +01-09T08:00");
    check(24, "", "Asia/Tokyo", "+01-05T10:00 01-05T14:59 +01-05T15:00 01-06T00:00");
    check(168, "", "", "+01-07T10:00 01-11T23:59 +01-12T00:00 01-18T12:00");
    check(7, "", "", "+01-05T13:00 +01-05T14:00 01-05T20:59 +01-05T21:00 +01-06T00:00");
    check(24, "", "No/Where", "+01-05T15:00 01-05T23:59 +01-06T00:00");
}

#[test]
fn backups_begin_within_their_hours() {
    let night = "22:00-06:00";
    check(
        24,
        night,
        "",
        "01-05T12:00 01-05T21:59 +01-05T22:00 01-06T00:00 01-06T12:00 +01-06T22:00",
    );
    check(24, night, "", "+01-05T03:00 01-05T06:00 +01-05T22:00");
    check(3, night, "", "+01-05T22:00 01-06T00:59 +01-06T01:00 01-06T06:00 01-06T07:00");
    check(168, night, "", "01-07T12:00 +01-07T22:00 01-08T22:00 01-12T21:00 +01-12T22:00");
}

#[test]
fn backups_begin_only_on_their_days() {
    check(
        24,
        "sat 2-5",
        "",
        "01-05T03:00 01-10T01:59 +01-10T02:00 01-11T03:00 01-16T03:00 +01-17T04:59",
    );
    check(168, "SUN 22-6", "", "01-05T23:00 +01-11T22:00 01-12T05:00 01-17T23:00 +01-19T01:00");
    check(
        12,
        "sat,sun",
        "Asia/Tokyo",
        "01-09T14:59 +01-09T15:00 +01-10T03:00 +01-10T15:00 +01-11T14:59 01-11T15:00",
    );
    for (text, shown) in
        [("22-6", "22:00-06:00"), ("sun", "sun 00:00-24:00"), ("daily 2-24", "02:00-00:00")]
    {
        let hours: Hours = text.parse().unwrap();
        assert_eq!((hours.to_string().as_str(), shown.parse()), (shown, Ok(hours)));
    }
    assert_eq!(Rules::default_max_age_s(86_400, "sat 0-12".parse().ok()), 17 * 43_200);
}

#[test]
fn paused_policy_begins_nothing() {
    let mut world = cluster();
    for (paused, expected) in [(true, 0), (false, 1)] {
        set_policy(&mut world, Rules { paused, ..daily() });
        assert_eq!(begin_due(&mut world, &mut Scheduler::default()).len(), expected);
    }
}

#[test]
fn missed_window_is_caught_up_at_once() {
    let hour = "02:00-03:00";
    check(24, hour, "", "01-05T01:00 +01-05T04:00 01-05T05:00 +01-06T02:00");
    check(24, hour, "", "+01-05T02:00 01-06T01:59 +01-09T12:00 01-09T13:00 +01-10T02:30");
    check(168, hour, "", "+01-05T02:00 01-06T12:00 01-12T01:00 +01-12T12:00 01-13T02:00");
}

#[test]
fn summer_time_neither_skips_nor_repeats_a_backup() {
    // Berlin skips 02:00 to 03:00 on 29 March, and repeats it on 25 October, both at 01:00 UTC.
    let (zone, window) = ("Europe/Berlin", "02:15-02:45");
    check(24, window, zone, "+03-28T01:15 03-29T00:59 +03-29T01:00 03-29T01:20 +03-30T00:15");
    check(24, window, zone, "+10-25T00:15 10-25T01:15 10-25T02:00 10-26T00:15 +10-26T01:15");
    check(24, "", zone, "+10-24T22:00 10-25T12:00 10-25T22:59 +10-25T23:00");
    check(1, "", zone, "+10-25T00:00 10-25T00:59 +10-25T01:00 10-25T01:59 +10-25T02:00");
}

#[test]
fn backups_stay_on_schedule_when_the_clock_goes_back() {
    check(24, "", "", "+01-05T00:00 +12-01T00:00 +01-06T09:00 01-06T10:00 +01-07T00:00");
    check(
        1,
        "",
        "",
        "+01-05T01:00 +01-05T02:00 +01-05T03:00 +01-05T01:10 +01-05T02:05 01-05T02:30",
    );
    check(24, "", "", "+01-05T12:00 +01-06T00:00:01 01-05T23:59:59 01-06T00:00:02");
}

#[test]
fn window_that_was_too_short_or_had_nothing_to_do_is_not_caught_up() {
    let rules = || Rules { hours: "02:00-03:00".parse().ok(), ..daily() };
    let mut world = cluster_with(&[(1, 1), (2, 1), (3, 1)], &vm_spec());
    set_policy(&mut world, rules());
    for (time, expected) in [("01-05T02:59", 2), ("01-05T03:00", 0), ("01-06T02:00", 2)] {
        at(&mut world, time);
        assert_eq!(begin_due(&mut world, &mut Scheduler::default()).len(), expected, "{time}");
        finish_all(&mut world);
    }
    assert!(world.state.newest_backup(id(3)).is_some(), "the VM that was left out comes first");

    let (mut world, mut scheduler) = (cluster(), Scheduler::default());
    set_policy(&mut world, rules());
    send(&mut world, kill_vm(id(1))).unwrap();
    for time in ["01-05T02:59", "01-05T12:00"] {
        at(&mut world, time);
        assert_eq!(begin_due(&mut world, &mut scheduler), [], "{time}");
        run_hosts(&mut world);
    }
}

#[test]
fn failures_are_retried_with_a_growing_delay() {
    for store in [Some(name("vault")), None] {
        let (mut world, mut scheduler) = (cluster(), Scheduler::default());
        at(&mut world, "01-05T00:00");
        set_policy(
            &mut world,
            Rules { store: store.clone(), keep: Retention::SNAPSHOTS, ..daily() },
        );
        let mut attempts = Vec::new();
        for minute in 0..=24 * 60 {
            for operation in begin_due(&mut world, &mut scheduler) {
                attempts.push(minute);
                assert_eq!(begin_due(&mut world, &mut scheduler), []);
                match store {
                    Some(_) => fail(&mut world, operation),
                    // Another operation takes the place of the snapshot's.
                    None => drop(send(&mut world, kill_vm(id(1))).unwrap()),
                }
                finish_all(&mut world);
            }
            jump(&mut world, MINUTE_MS);
        }
        assert_eq!(attempts, [0, 1, 5, 21, 85, 341, 1_365, 1_440], "{store:?}");
    }
}

#[test]
fn uploads_per_host_are_limited_and_refused_vms_are_skipped() {
    let vms: Vec<_> = (10..19).map(|vm| (vm, 1 + vm % 3)).collect();
    for store in [Some(name("vault")), None] {
        let mut world = cluster_with(&vms, &vm_spec());
        let rebuilt = VmSpec { failover: Failover::Rebuild, ..vm_spec() };
        crate::compute::disks::create(&mut world, 1, rebuilt);
        crate::compute::disks::create(&mut world, 2, vm_spec());
        set_policy(&mut world, Rules { store, keep: Retention::SNAPSHOTS, ..daily() });
        let mut scheduler = Scheduler::default();
        assert_eq!(begin_due(&mut world, &mut scheduler).len(), 3 * limit::UPLOADS_PER_HOST_MAX);
        assert_eq!(begin_due(&mut world, &mut scheduler), []);
        for _ in 0..3 {
            finish_all(&mut world);
            begin_due(&mut world, &mut scheduler);
        }
        let counts = |vm| world.state.snapshots_of(id(vm)).count();
        assert!(vms.iter().all(|(vm, _)| counts(*vm) == 1));
        assert_eq!(counts(1), 0);
    }
}

#[test]
fn no_backup_begins_while_a_prune_is_pending() {
    let (mut world, mut scheduler) = (cluster(), Scheduler::default());
    set_policy(&mut world, daily());
    let job = PendingJob::new(Job::Prune, new_id());
    send(&mut world, Command::BackupStore(StoreCommand::Run { store: name("vault"), job }))
        .unwrap();
    assert_eq!(begin_due(&mut world, &mut scheduler), []);
    finish_job(&mut world, "vault");
    assert_eq!(begin_due(&mut world, &mut scheduler).len(), 1);
}

#[test]
fn stopped_vm_gets_one_more_scheduled_snapshot() {
    let (mut world, mut scheduler) = (cluster(), Scheduler::default());
    set_policy(&mut world, Rules { store: None, keep: Retention::SNAPSHOTS, ..daily() });
    let start = Command::Vm(VmCommand::Start { vm: id(1), operation: new_id() });
    let days = [(None, 1), (Some(kill_vm(id(1))), 1), (None, 0), (None, 0), (Some(start), 1)];
    for (day, (command, expected)) in days.into_iter().enumerate() {
        if let Some(command) = command {
            send(&mut world, command).unwrap();
            run_hosts(&mut world);
        }
        jump(&mut world, DAY_MS);
        assert_eq!(begin_due(&mut world, &mut scheduler).len(), expected, "day {day}");
        finish_all(&mut world);
    }
}

#[test]
fn scheduled_snapshots_leave_ten_places_for_those_of_users() {
    let (mut world, mut scheduler) = (cluster(), Scheduler::default());
    set_policy(&mut world, Rules { store: None, keep: Retention::SNAPSHOTS, ..daily() });
    // Nothing expires here, as in a cluster whose clocks disagree.
    for day in 0..=limit::AUTOMATIC_SNAPSHOTS_MAX {
        let expected = usize::from(day < limit::AUTOMATIC_SNAPSHOTS_MAX);
        assert_eq!(begin_due(&mut world, &mut scheduler).len(), expected, "day {day}");
        finish_all(&mut world);
        jump(&mut world, DAY_MS);
    }
    for n in 0..10 {
        crate::compute::disks::snapshot(&mut world, 1, &format!("own{n}")).unwrap();
        run_hosts(&mut world);
    }
}

#[test]
fn policy_takes_no_snapshot_that_would_keep_a_vm_on_its_host() {
    for store in [Some(name("vault")), None] {
        let (mut world, mut scheduler) = (cluster(), Scheduler::default());
        set_policy(&mut world, Rules { store, keep: Retention::SNAPSHOTS, ..daily() });
        let has = [Capability::Backup, Capability::MigrateLayers];
        for (has, expected) in [(&has[..1], 0), (&has[..], 1)] {
            crate::compute::undelete::set_opt_ins(&mut world, 1, has);
            assert_eq!(begin_due(&mut world, &mut scheduler).len(), expected, "{has:?}");
        }
    }
}

#[test]
fn most_specific_policy_applies() {
    let tier = |tier: &str| Labels::from([(name("tier").into(), tier.to_owned())]);
    let mut world = cluster_with(&[(1, 1)], &VmSpec { labels: tier("gold"), ..vm_spec() });
    // Each policy is added to the earlier ones. The last column has the one that then applies.
    for (policy, project, labels, expected) in [
        ("all", None, Labels::new(), "all"),
        ("silver", None, tier("silver"), "all"),
        ("project", Some("default"), Labels::new(), "project"),
        ("gold", None, tier("gold"), "gold"),
        ("later", None, tier("gold"), "gold"),
    ] {
        let (project, rules) = (project.map(name), Box::new(daily()));
        let set = BackupPolicyCommand::Set { name: name(policy), project, labels, rules };
        send(&mut world, Command::BackupPolicy(set)).unwrap();
        let chosen = world.state.backup_policy_of(&world.state.vms[&id(1)]).unwrap();
        assert_eq!(chosen.name, name(expected));
    }
}

#[test]
fn hours_are_parsed_and_set_the_default_age() {
    // The text, its normal form, and the default age of a daily policy in hours.
    for (text, expected) in [
        ("22:00-06:00", Some(("22:00-06:00", 64))),
        ("2:30-24:00", Some(("02:30-00:00", 50))),
        ("06:00-06:00", None),
        ("22:60-06:00", None),
        ("25:00-06:00", None),
        ("22-06", Some(("22:00-06:00", 64))),
        ("", None),
    ] {
        let hours = text.parse::<Hours>().ok();
        let found =
            hours.map(|it| (it.to_string(), Rules::default_max_age_s(86_400, hours) / 3_600));
        assert_eq!(found, expected.map(|(text, age)| (text.to_owned(), age)), "{text}");
    }
}
