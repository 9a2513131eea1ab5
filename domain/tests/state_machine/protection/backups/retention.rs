//! Which backups and snapshots a policy keeps. Times are in UTC; 5 January 2026 is a Monday.

use novacron_domain::{
    backup::{Backup, BootTest, Manifest, TestResult},
    event::Change,
    table::Row,
};

use super::*;
use crate::world::with_rows;

/// Builds a backup from `TIME` or `TIME/KIND`.
fn backup(template: &Backup, text: &str) -> Backup {
    let (time, kind) = text.split_once('/').unwrap_or((text, ""));
    let time = if time.contains('T') { time.to_owned() } else { format!("{time}T12:00") };
    let (taken_wall_ms, mut row) = (wall_ms(&time), template.clone());
    let mut manifest = Manifest { id: new_id(), taken_wall_ms, ..Manifest::clone(&row.manifest) };
    let test = |result| Some(BootTest { begun_wall_ms: taken_wall_ms, result });
    match kind {
        "" => {}
        "manual" => manifest.policy = None,
        "former" => manifest.policy = Some(name("deleted")),
        "namesake" => manifest.layer = novacron_domain::disk::Layer::FIRST,
        "other-vm" => manifest.vm = id(2),
        "gone" => manifest.vm = id(9),
        "gone-manual" => (manifest.vm, manifest.policy) = (id(9), None),
        "gone-elsewhere" => {
            (manifest.vm, manifest.owner.as_mut().unwrap().cluster) = (id(9), id(9))
        }
        "protected" => row.protected = true,
        "failed" => (row.copies, row.failure) = ([].into(), Some(String::new())),
        "damaged" => row.copies = [(name("vault"), CopyState::Damaged)].into(),
        "copying" => _ = row.copies.insert(name("offsite"), CopyState::Copying),
        "boots" => row.test = test(TestResult::Passed),
        "hangs" => row.test = test(TestResult::Failed(String::new())),
        _ => panic!("{kind}"),
    }
    Backup { manifest: manifest.into(), ..row }
}

/// Checks that exactly the backups with a `-` expire at the end of 31 January 2026.
#[track_caller]
fn check(rules: Rules, backups: &str) {
    let mut source = cluster();
    set_policy(&mut source, daily());
    let template = back_up(&mut source);
    let template = &source.state.backups[&template];
    let mut world = cluster();
    set_policy(&mut world, rules);
    let rows =
        backups.split_whitespace().map(|it| (it, backup(template, it.trim_start_matches('-'))));
    let rows: Vec<_> = rows.collect();
    let changes = rows.iter().map(|(_, row)| Change::Backup(Row::Put(row.clone().into())));
    world.state = with_rows(&world.state, changes);
    let is_expiry = |it: &Command| matches!(it, Command::Backup(BackupCommand::Expire(_)));
    world.now_ms = wall_ms("2026-01-31T23:00") - FIRST_WALL_MS;
    send(&mut world, Command::Node(NodeCommand::Report(Box::new(health(1))))).unwrap();
    let mut scheduler = Scheduler::default();
    assert_eq!(run_scheduler(&mut world, &mut scheduler, is_expiry), [], "no clock is confirmed");
    jump(&mut world, 0);
    run_scheduler(&mut world, &mut scheduler, is_expiry);
    for (text, row) in rows {
        let now = world.state.backups.get(&row.id());
        let has_expired = now.is_none_or(|it| it.stores(CopyState::Deleting).next().is_some());
        assert_eq!(has_expired, text.starts_with('-'), "{text}");
    }
    assert_eq!(world.state.expired_backups(), []);
}

fn keep([last, hours, days, weeks, months, years]: [u16; 6]) -> Rules {
    Rules { keep: Retention { last, hours, days, weeks, months, years }, ..daily() }
}

fn last(count: u16) -> Rules {
    keep([count, 0, 0, 0, 0, 0])
}

#[test]
fn newest_backup_of_each_period_is_kept() {
    check(last(2), "-2026-01-29 2026-01-30T01:00 2026-01-30T01:01");
    check(
        keep([0, 2, 0, 0, 0, 0]),
        "-2026-01-30T01:00 2026-01-30T02:59 -2026-01-30T05:00 2026-01-30T05:59",
    );
    check(
        keep([0, 0, 3, 0, 0, 0]),
        "-2025-01-01 2025-06-01 -2026-01-02T01:00 2026-01-02 2026-01-30",
    );
    check(keep([0, 0, 0, 2, 0, 0]), "-2025-12-28 -2025-12-31 2026-01-04 -2026-01-05 2026-01-11");
    check(
        keep([0, 0, 0, 0, 2, 3]),
        "-2023-05-01 2024-05-01 -2025-11-30 -2025-12-01 2025-12-31 2026-01-01",
    );
    check(keep([1, 0, 2, 2, 0, 0]), "-2026-01-24 2026-01-25 -2026-01-26 2026-01-27 2026-01-28");
}

#[test]
fn days_are_those_of_the_time_zone_and_an_unknown_zone_expires_nothing() {
    let zone = |name: &str| Rules { time_zone: name.to_owned(), ..keep([0, 0, 2, 0, 0, 0]) };
    check(zone(""), "2026-01-28 -2026-01-29T14:00 2026-01-29T16:00");
    check(zone("Asia/Tokyo"), "-2026-01-28 2026-01-29T14:00 2026-01-29T16:00");
    check(zone("No/Where"), "2026-01-27 2026-01-28 2026-01-29T14:00 2026-01-29T16:00");
}

#[test]
fn only_complete_backups_of_the_same_vm_and_policy_displace_one() {
    check(
        last(1),
        "-2026-01-01 2026-01-02 2026-01-03/manual 2026-01-04/former 2026-01-05/other-vm",
    );
    check(
        last(1),
        "2026-01-01/manual 2026-01-02/former 2026-01-03/former 2026-01-04/protected 2026-01-05",
    );
    check(last(2), "2026-01-25 2026-01-26/damaged 2026-01-27 2026-01-28 2026-01-29/failed");
    check(last(1), "2026-01-25/namesake -2026-01-26 2026-01-27");
    check(last(2), "-2026-01-27 2026-01-28 2026-01-29 2030-01-01 2030-01-02");
}

#[test]
fn failed_backups_are_kept_for_14_days_one_a_day() {
    let failed =
        "-2026-01-17/failed 2026-01-18/failed -2026-01-30T01:00/failed 2026-01-30T02:00/failed";
    check(last(1), failed);
}

#[test]
fn backup_stays_for_a_week_while_its_second_copy_is_pending() {
    check(last(1), "-2026-01-24/copying 2026-01-25/copying -2026-01-26 2026-01-27");
}

#[test]
fn backup_that_booted_stays_while_a_newer_one_has_not() {
    check(last(1), "-2026-01-01/boots 2026-01-02/boots -2026-01-03 2026-01-04/hangs");
    check(last(1), "-2026-01-01/boots -2026-01-02/hangs 2026-01-03/boots");
    check(last(1), "-2026-01-01/boots 2026-01-02");
    let tested = || Rules { test_every_s: 7 * 86_400, ..last(1) };
    check(tested(), "-2026-01-01/boots 2026-01-02/boots -2026-01-03 2026-01-04");
    check(tested(), "2026-01-01/boots -2026-01-02/hangs 2026-01-03/hangs 2026-01-04");
}

#[test]
fn scheduled_snapshots_expire_and_those_of_users_stay() {
    let (mut world, mut scheduler) = (cluster(), Scheduler::default());
    crate::compute::disks::snapshot(&mut world, 1, "mine").unwrap();
    run_hosts(&mut world);
    set_policy(&mut world, Rules { store: None, ..last(2) });
    set_clock(&mut world, wall_ms("2026-01-01T00:00"));
    for _ in 0..50 {
        run_scheduler(&mut world, &mut scheduler, |it| matches!(it, Command::Snapshot(_)));
        run_hosts(&mut world);
        delete_released_snapshots(&mut world);
        jump(&mut world, 12 * HOUR_MS);
    }
    let names: Vec<_> = world.state.snapshots_of(id(1)).map(|row| row.name.as_str()).collect();
    assert_eq!(names, ["auto-20260124-0000", "auto-20260125-0000", "mine"]);
}

#[test]
fn backups_of_a_deleted_vm_expire_with_its_newest() {
    let rules = || Rules { keep_deleted_s: 10 * 86_400, ..last(2) };
    check(rules(), "2026-01-02 2026-01-03 -2026-01-20/gone -2026-01-21/gone");
    check(rules(), "-2026-01-01/gone 2026-01-02/gone 2026-01-22/gone");
    check(rules(), "-2026-01-01/gone 2026-01-02/gone-manual");
    check(rules(), "2026-01-01/gone-elsewhere");
    check(last(2), "2026-01-01/gone");
    check(Rules { paused: true, ..rules() }, "2026-01-01 2026-01-02 2026-01-03 2026-01-04/gone");
}

#[test]
fn lower_retention_waits_for_a_day_and_can_be_undone() {
    // The count that is set again after half a day, and the backups that expire after the whole day.
    for (count, expected) in [(1, 2), (3, 0)] {
        let mut world = cluster();
        set_policy(&mut world, last(3));
        for _ in 0..3 {
            back_up(&mut world);
            jump(&mut world, 60_000);
        }

        set_policy(&mut world, last(1));
        jump(&mut world, 43_200_000);
        assert_eq!(world.state.expired_backups(), []);

        set_policy(&mut world, last(count));
        jump(&mut world, 43_200_000);
        assert_eq!(world.state.expired_backups().len(), expected);
    }
}
