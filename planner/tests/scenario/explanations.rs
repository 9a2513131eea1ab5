//! Scenarios for a group of 2 to 20 VMs with 2 vCPUs. A row has the minute after a Monday's midnight, what happens, and
//! the expected explanation: its summary, the decisive source in brackets, and a part of each note after `|`.

use std::sync::Arc;

use domain::{
    Revision, State,
    id::VmGroupId,
    name::Name,
    schedule::Schedule,
    vm::VmSpec,
    vm_group::{ManualCount, Rules, Template, VmGroup},
};

use novacron_planner::vm_group::{Measurement, Tracker, explain_with_budget};

const MONDAY_S: u64 = 1_799_020_800;

fn group(target: &str) -> VmGroup {
    let name = Name::new("web").unwrap();
    let schedule = Schedule::parse("mon-fri 7-20=6", "", MONDAY_S * 1_000).ok();
    let spec = Arc::new(VmSpec::new(name.clone(), 2, 1_024));
    VmGroup {
        id: VmGroupId::nil(),
        project: name.clone(),
        name,
        rules: Arc::new(Rules { target: target.parse().ok(), schedule, ..Rules::new(2, 20) }),
        template: Template {
            version: 1,
            spec,
            restricted: false,
            was_healthy: true,
            health_check: None,
        },
        older_fallback: None,
        on_hold: false,
        failed_hosts: Vec::new(),
        fallback: None,
        rolled_back: None,
        last_version: 1,
        desired: 2,
        desired_wall_ms: 0,
        manual: None,
        before_manual: None,
        removed_for_money: 0,
        paused: false,
        failures: 0,
        trial_until_ms: None,
        backoff_until_ms: 0,
        ready_ms: 180_000,
        load_since_wall_ms: 0,
        history: Vec::new(),
        created_wall_ms: 0,
        scaled: Revision::ZERO,
        etag: Revision::ZERO,
        revision: Revision::ZERO,
    }
}

#[track_caller]
fn check(target: &str, history: &[Option<f32>], rows: &[(u64, &str, &str)]) {
    let (mut group, mut state) = (group(target), State::default());
    let mut tracker = Tracker::new(&group, None);
    for (minute, events, expected) in rows {
        let (mut parts, mut members, mut budget) = (Vec::new(), 0, None);
        state.last_wall_ms = (MONDAY_S + minute * 60) * 1_000;
        for event in events.split_whitespace() {
            let (word, value) = event.split_once('=').unwrap_or((event, "0"));
            let (value, mut part) = (value.parse::<u32>().unwrap(), Measurement::default());
            match word {
                "post" => part.posted = Some((0, value as f32)),
                "old-post" => part.posted = Some((300_000, value as f32)),
                "cpus" => (part.vms, part.cpus, members) = (2, value as f32, members + 2),
                "unknown" => members += value,
                "nanos" => part.metering_nanos = value.into(),
                "denied" => part.metering_problem = Some("denied".to_owned()),
                "budget" => budget = Some(value),
                "manual" => {
                    group.before_manual = Some((group.desired, group.desired_wall_ms));
                    group.manual = Some(ManualCount { count: value, until_wall_ms: 0 });
                }
                "pause" => group.paused = true,
                "auto" => (group.manual, group.paused) = (None, false),
                "desired" => group.desired = value,
                "new-unit" => group.load_since_wall_ms = state.last_wall_ms,
                "new-leader" => tracker = Tracker::new(&group, Some(tracker.demand())),
                "restart" => tracker = Tracker::new(&group, None),
                "min" => Arc::make_mut(&mut group.rules).min = value,
                _ => panic!("unknown event {event}"),
            }
            parts.push(part);
        }
        tracker.update(&group, state.last_wall_ms / 1_000, (&parts, members), || history.to_vec());
        if group.desired != tracker.demand().desired {
            (group.desired, group.desired_wall_ms) = (tracker.demand().desired, state.last_wall_ms);
        }
        group.before_manual.take_if(|_| group.manual.is_none());
        let why = explain_with_budget(&state, &group, Some(tracker.demand()), budget);
        assert_eq!(why.count, group.desired.min(budget.unwrap_or(u32::MAX)), "minute {minute}");
        let expected: Vec<_> = expected.split(" | ").collect();
        let found = format!("{} [{}]", why.summary(), why.decided_by.as_str());
        assert_eq!(found, expected[0], "minute {minute}");
        let has_notes = why.notes.iter().zip(&expected[1..]).all(|(note, it)| note.contains(it));
        assert!(has_notes && why.notes.len() == expected.len() - 1, "{minute}: {:?}", why.notes);
    }
}

#[test]
fn highest_count_wins_within_bounds_and_overrides() {
    let rows = [
        (0, "post=0", "2 VMs: now 0, min 2 [min]"),
        (1, "post=340", "7 VMs: now 7 [now]"),
        (2, "post=1000000000", "20 VMs: now 19999980, max 20 [max]"),
        (3, "post=200", "20 VMs: now 4, delay 20 [delay]"),
        (13, "post=200", "4 VMs: now 4 [now]"),
        (420, "post=200 budget=14", "6 VMs: now 4, schedule 6, budget allows 14 [schedule]"),
        (421, "budget=5", "5 VMs: now 4, schedule 6, budget allows 5 [budget]"),
        (422, "pause post=450", "6 VMs: now 9, schedule 6, paused 6 [paused]"),
        (423, "auto manual=3", "3 VMs: now 9, schedule 6, manual 3 [manual]"),
        (424, "auto", "9 VMs: now 9, schedule 6 [now]"),
    ];
    check("load=50", &[], &rows);
}

#[test]
fn without_a_load_only_the_schedule_changes_the_count() {
    let rows = [
        (0, "", "2 VMs: min 2 [min] | no load has been posted, so"),
        (1, "post=200", "4 VMs: now 4 [now]"),
        (16, "", "4 VMs: now 4 [now]"),
        (17, "", "4 VMs: delay 4 [delay] | no load has been posted for 16 min"),
        (420, "", "6 VMs: schedule 6 [schedule] | for 6 h"),
        (1_200, "new-leader", "4 VMs: delay 4 [delay] | vm-group load web"),
        (1_201, "desired=9 new-leader", "9 VMs: delay 9 [delay] | for 20 h"),
    ];
    check("load=50", &[], &rows);
    let rows = [(420, "", "6 VMs: schedule 6 [schedule]"), (1_200, "", "2 VMs: min 2 [min]")];
    check("none", &[], &rows);
}

#[test]
fn counts_that_no_load_asked_for_end_with_their_cause() {
    let rows = [
        (0, "min=10", "10 VMs: min 10 [min] | no load"),
        (1, "min=2", "2 VMs: min 2 [min] | no load"),
        (2, "manual=15", "15 VMs: manual 15 [manual] | no load"),
        (3, "restart", "15 VMs: manual 15 [manual] | no load"),
        (420, "auto", "6 VMs: schedule 6 [schedule] | no load"),
        (1_200, "restart", "2 VMs: min 2 [min] | no load"),
        (1_201, "post=200", "4 VMs: now 4 [now]"),
        (1_202, "manual=15", "15 VMs: now 4, manual 15 [manual]"),
        // The manual count expires while all nodes are down.
        (1_300, "auto restart", "4 VMs: delay 4 [delay] | no load"),
    ];
    check("load=50", &[], &rows);
}

#[test]
fn latest_post_wins_and_outlives_its_node_and_the_leader() {
    let rows = [
        (60, "old-post=900 post=200", "4 VMs: now 4 [now]"),
        (61, "old-post=900", "4 VMs: now 4 [now]"),
        (62, "new-leader", "4 VMs: now 4 [now]"),
        // The clock is set back.
        (10, "post=250", "5 VMs: now 5 [now]"),
        (11, "new-unit", "5 VMs: delay 5 [delay] | no load has been posted, so"),
    ];
    check("load=50", &[], &rows);
}

#[test]
fn partly_unknown_cpu_usage_grows_a_group_but_never_shrinks_it() {
    let rows = [
        (0, "unknown=2 denied", "2 VMs: min 2 [min] | no VM's CPU usage | monitoring (denied)"),
        (1, "cpus=4 cpus=3 nanos=40000", "7 VMs: now 7 [now] | about 0.35 USD a month"),
        (2, "cpus=4 cpus=4 unknown=1", "8 VMs: now 8 [now] | of 1 VM is unknown"),
        (10, "cpus=3 unknown=2", "8 VMs: now 3, delay 8 [delay] | does not shrink"),
        (20, "cpus=3 unknown=2", "8 VMs: now 3, delay 8 [delay] | does not shrink"),
        (21, "cpus=3", "8 VMs: now 3, delay 8 [delay]"),
        (31, "cpus=3", "3 VMs: now 3 [now]"),
    ];
    check("cpu=50", &[], &rows);
}

#[test]
fn group_grows_a_start_time_before_a_forecast_peak() {
    let history = [100.0, 600.0, 100.0, 100.0, 100.0, 100.0].map(Some).repeat(12);
    let rows = [
        (5, "post=150", "3 VMs: forecast 2, now 3 [now]"),
        (6, "post=150", "12 VMs: forecast 12, now 3 [forecast]"),
    ];
    check("load=50", &history, &rows);
}
