//! Weekly schedules, and VMs that follow one. 1 December 2026 is a Tuesday. Times in tests are UTC.

use novacron_domain::{
    envelope::Command,
    instance::{EndReason, ObservedState},
    schedule::{Schedule, VmScheduleCommand},
    vm::{Desired, VmCommand},
};

use crate::{
    money::cost_steps::{
        Step::{At, Do, Refused, Run, Started, With},
        apply, check, new_id, report, report_started, vm, wall_ms,
    },
    world::{World, id},
};

const BERLIN: &str = "Europe/Berlin";

fn parse(text: &str, zone: &str) -> Result<Schedule, String> {
    Schedule::parse(text, zone, wall_ms("2026-12-01T00:00"))
}

#[test]
fn schedules_are_read_as_they_are_written() {
    let cases = [
        ("mon-fri 7-20", "mon-fri 7-20"),
        (" Sat, Sun 09:30-14:00 ; ", "sat,sun 9:30-14"),
        ("22-6 = 1", "daily 22-6=1"),
        ("fri-mon 0-24", "mon,fri-sun 0-24"),
        ("mon 7-12=2; mon 12-20=4; mon 8-9=2", "mon 7-12=2; mon 12-20=4; mon 8-9=2"),
        ("mon-sat 2:30-4", "mon-sat 2:30-4"),
    ];
    for (text, expected) in cases {
        assert_eq!(parse(text, BERLIN).unwrap().to_string(), expected);
        assert_eq!(parse(text, BERLIN), parse(expected, BERLIN));
    }
}

#[test]
fn bad_schedules_are_refused() {
    let long = "mon 1-2;".repeat(33);
    let cases = [
        ("", "", "must have 1 to 32 entries"),
        (&long, "", "must have 1 to 32 entries"),
        ("mon-fri 7-20=4; fri 19-22=2", "", "\"mon-fri 7-20=4\" contradicts \"fri 19-22=2\""),
        ("mon 5-7=2; sun 22-6=1", "", "contradicts"),
        ("mon 5-7=2; tue 5-7", "", "\"tue 5-7\" has no number of VMs"),
        ("sun 2:30-8", BERLIN, "summer time in Europe/Berlin skips 02:30 on 2027-03-28"),
        ("sat 22-2", BERLIN, "skips 02:00 on 2027-03-28"),
        ("mon 7-20", "Mars/Olympus", "there is no time zone"),
    ];
    let malformed = ["mon", "mon 7-7", "mon 7-25", "mon 24-3", "mo 7-8", "7:5-8", "7-8=-1", "ä-ö"];
    for (text, zone, part) in cases.into_iter().chain(malformed.map(|it| (it, "", "must be days")))
    {
        let message = parse(text, zone).unwrap_err();
        assert!(message.contains(part), "{text}: {message}");
    }
}

#[test]
fn counts_and_edges_follow_the_local_time() {
    // A schedule, a time, the count then, and the next edge.
    let cases = [
        ("mon-fri 7-20=4", "2026-12-01T05:59", None, Some("2026-12-01T06:00")),
        ("mon-fri 7-20=4", "2026-12-01T06:00", Some(4), Some("2026-12-01T19:00")),
        ("mon-fri 7-20=4", "2027-03-26T19:00", None, Some("2027-03-29T05:00")),
        ("sun 22-6=1", "2026-12-07T01:00", Some(1), Some("2026-12-07T05:00")),
        ("mon-fri 0-24=2", "2026-12-01T12:00", Some(2), Some("2026-12-04T23:00")),
        ("0-24=3", "2026-12-01T12:00", Some(3), None),
        // This night has an hour more.
        ("sun 1-4=2", "2027-10-31T01:30", Some(2), Some("2027-10-31T03:00")),
    ];
    for (text, time, count, next) in cases {
        let (schedule, now) = (parse(text, BERLIN).unwrap(), wall_ms(time));
        let found = (schedule.count_at(now), schedule.next_edge(now).map(|edge| edge.wall_ms));
        assert_eq!(found, (count, next.map(wall_ms)), "{text} at {time}");
    }
}

fn set(text: &str) -> Command {
    Command::VmSchedule(VmScheduleCommand::Set { vm: id(1), schedule: parse(text, "").ok() })
}

/// Applies the due edge twice, as two leaders might, and expects the desired state of VM 1.
fn follow(world: &mut World, expected: Desired) {
    let now = world.state.last_wall_ms;
    let due: Vec<_> = world.state.due_schedules(now).collect();
    for (vm, edge) in due.repeat(2) {
        let command = VmScheduleCommand::Apply(vec![(vm, edge, new_id(world))]);
        apply(world, Command::VmSchedule(command)).unwrap();
    }
    assert_eq!(world.state.vms[&id(1)].desired, expected, "at {now}");
    match expected {
        Desired::Running => report_started(world, 1),
        _ => report(world, 1, ObservedState::Stopped(EndReason::Shutdown), |_| ()),
    }
    assert_eq!(world.state.due_schedules(now).count(), 0);
}

#[test]
fn vm_is_started_and_stopped_only_at_edges() {
    let runs = || With(|world| follow(world, Desired::Running));
    let is_off = || With(|world| follow(world, Desired::Stopped));
    check([
        Run(1, vm(1)),
        Refused(set("mon-fri 7-20=2"), "leave it out for a single VM"),
        Do(set("mon-fri 7-20")),
        runs(),
        At("2026-12-01T20:00"),
        is_off(),
        Do(Command::Vm(VmCommand::Start { vm: id(1), operation: id(9) })),
        Started(1),
        At("2026-12-02T03:00"),
        runs(),
        // Only the last of the missed edges is made up.
        At("2026-12-05T12:00"),
        is_off(),
        At("2026-12-07T07:00"),
        runs(),
        // The clock goes back across that edge.
        At("2026-12-07T06:00"),
        runs(),
        Do(set("")),
        At("2026-12-07T21:00"),
        runs(),
    ]);
}

#[test]
fn spot_machine_cannot_have_a_schedule() {
    let mut spec = vm(1);
    spec.rent.as_mut().unwrap().spot = true;
    check([Run(1, spec), Refused(set("7-20"), "is lost with its disks when it stops")]);
}
