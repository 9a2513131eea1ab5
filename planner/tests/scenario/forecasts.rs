//! Forecasts, the scaling policy and the capacity forecast.

use std::assert_matches;

use domain::host::Capacity;
use novacron_planner::{
    capacity::{DAY_S, Trend, WhatIf, WhatIfError, daily_peaks, totals},
    forecast::{DAY, HOUR, STEP_S, forecast, history},
    scaling::{Scaler, count},
};

/// The load in a step.
type Load = fn(usize) -> f32;

const HOURLY: Load = |step| if step % HOUR == 3 { 40.0 } else { 20.0 };
const DAILY: Load = |step| if (50..110).contains(&(step % DAY)) { 8.0 } else { 1.0 };
const WEEKLY: Load = |step| if step / DAY % 7 < 5 { DAILY(step) } else { 1.0 };

/// Returns a number from -1 to 1 that depends only on the seed.
fn noise(seed: usize) -> f32 {
    let mix = |it: u64| (it ^ (it >> 31)).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    (mix(mix(mix(seed as u64 + 1))) >> 48) as f32 / 32_768.0 - 1.0
}

#[test]
fn repeating_loads_are_forecast() {
    let check = |what: &str, load: Load, steps: usize, is_gap: fn(usize) -> bool| {
        let past: Vec<_> = (0..steps).map(|step| (!is_gap(step)).then(|| load(step))).collect();
        let expected: Vec<f32> = forecast(&past).unwrap().iter().map(|it| it.expected).collect();
        assert_eq!(expected, (steps..steps + DAY).map(load).collect::<Vec<_>>(), "{what}");
    };
    check("idle", |_| 0.0, DAY, |_| false);
    check("hourly, after three hours", HOURLY, 3 * HOUR, |_| false);
    check("daily", DAILY, 3 * DAY, |_| false);
    check("a Saturday", WEEKLY, 19 * DAY, |_| false);
    check("a Monday", WEEKLY, 21 * DAY, |_| false);
    check("many short gaps", DAILY, 9 * DAY, |step| noise(step) > 0.6);
    check("two days missing", DAILY, 9 * DAY, |step| (6..8).contains(&(step / DAY)));
    let backup: Load = |step| if (50..60).contains(&(step % DAY)) { 8.0 } else { 1.0 };
    check("an outage yesterday", backup, 6 * DAY, |step| {
        (5 * DAY + 45..5 * DAY + 55).contains(&step)
    });
    check("the last hours missing", DAILY, 9 * DAY, |step| step > 8 * DAY + 80);
    check("a new level", |step| DAILY(step) + (step / (8 * DAY)) as f32, 8 * DAY + 30, |_| false);
    let summer_time: Load = |step| DAILY(step + step / (8 * DAY) * HOUR);
    check("three days after summer time began", summer_time, 11 * DAY, |_| false);
}

#[test]
fn band_holds_nine_times_in_ten() {
    let load: Load = |step| DAILY(step) + 2.0 + noise(step) + noise(step + 10_000);
    let past: Vec<_> = (0..30 * DAY).map(|step| Some(load(step))).collect();
    let days = (10..30).flat_map(|day| (day * DAY..).zip(forecast(&past[..day * DAY]).unwrap()));
    let held = days.filter(|(step, point)| (point.low..=point.high).contains(&load(*step)));
    let percent = 100 * held.count() / (20 * DAY);
    assert!((87..=93).contains(&percent), "{percent}");
}

#[test]
fn any_history_gives_an_ordered_band_or_no_forecast() {
    for steps in (0..40).chain([143, 144, 287, 288, 289, 1_151, 1_152, 1_177, 4_320]) {
        for (gaps, scale) in [(-1.0, 1e12), (0.0, 1e-9), (0.97, 1.0)] {
            let value = |step| (noise(step + steps) >= gaps).then(|| noise(step).abs() * scale);
            let past: Vec<_> = (0..steps).map(value).collect();
            let points = forecast(&past).unwrap_or_default();
            assert!(gaps >= 0.0 || points.len() == if steps < 18 { 0 } else { DAY });
            for it in points {
                assert!(
                    [0.0, it.low, it.expected, it.high, f32::MAX].is_sorted(),
                    "{steps}: {it:?}"
                );
            }
        }
    }
    assert_eq!(forecast(&[[Some(1.0); DAY], [None; DAY]].concat()), None);
}

#[test]
fn history_drops_invalid_incomplete_and_future_samples() {
    let samples = [(9_998, 2.0), (1, 9.0), (9_995, 1.0), (9_996, -1.0), (9_997, f32::NAN)];
    let samples = samples.into_iter().chain([(10_000, 9.0), (20_000, 9.0)]);
    let steps = history(samples.map(|(step, it)| (step * STEP_S, it)), 10_000 * STEP_S + 5);
    assert_eq!(steps, [Some(1.0), None, None, Some(2.0), None]);
}

#[test]
fn vms_are_ready_before_an_hourly_load_and_leave_after_it() {
    for (idle_hours, learning_hours) in [(0, 3), (200, 4)] {
        let load = |step| noise(step) + if step < idle_hours * HOUR { 20.0 } else { HOURLY(step) };
        let (mut scaler, mut vms, mut counts) = (Scaler::default(), 2, Vec::new());
        let first = (idle_hours + learning_hours) * 60;
        for minute in first..first + 60 {
            let now_s = minute as u64 * 60;
            if scaler.needs_history(now_s) {
                scaler.learn(now_s, &(0..minute / 10).map(load).map(Some).collect::<Vec<_>>());
            }
            vms = scaler.damp(now_s, vms, count(scaler.expected_peak(now_s, 120).unwrap(), 12.0));
            counts.push(vms);
        }
        // The load comes from minute 30 to 39.
        assert_eq!(counts, [&[2; 28][..], &[4; 22], &[2; 10]].concat(), "{idle_hours}");
        assert_eq!([0, u64::MAX].map(|now_s| scaler.expected_peak(now_s, 120)), [None; 2]);
    }
}

#[test]
fn groups_grow_at_once_and_shrink_slowly() {
    let check = |what: &str, minutes: &[u64], needed: &[u32], expected: &[u32]| {
        let (mut scaler, mut vms) = (Scaler::default(), 5);
        let counts = minutes.iter().zip(needed).map(|(minute, needed)| {
            vms = scaler.damp(60 * minute, vms, *needed);
            vms
        });
        assert_eq!(counts.collect::<Vec<_>>(), expected, "{what}");
    };
    check("up", &[0, 1], &[6, 20], &[6, 20]);
    check("down", &[0, 5, 10, 11], &[1, 3, 1, 1], &[5, 5, 5, 3]);
    check("one too many", &[0, 10, 20, 30, 40, 50, 60], &[4; 7], &[5, 5, 5, 5, 5, 5, 4]);
    check("no load for a while", &[0, 90, 100, 101], &[1; 4], &[5, 5, 5, 1]);
    check("clock set back", &[90, 0, 10, 11], &[1; 4], &[5, 5, 5, 1]);
    let counts = [0.0, 0.1, 2.7, 2.71, 1e30, f32::NAN].map(|load| count(load, 0.9));
    assert_eq!(counts, [0, 1, 3, 4, u32::MAX, 0]);
}

#[test]
fn trend_says_when_capacity_is_full() {
    // 400 of 1,000 are allocated.
    let days_until = |days: &[usize], allocated: Load| {
        let samples = days.iter().map(|day| (*day as u64 * DAY_S, allocated(*day)));
        Trend::fit(&daily_peaks(samples, 29 * DAY_S)).map(|trend| trend.days_until(400.0, 1_000.0))
    };
    let month: Vec<usize> = (0..30).collect();
    let steady: Load = |day| 10.0 * day as f32;
    assert_eq!(days_until(&[3, 4, 20, 29], steady), Some([Some(60); 3]));
    assert_eq!(days_until(&[27, 28, 29, 30], steady), None, "day 30 is in the future");
    assert_eq!(days_until(&month, |day| 500.0 - day as f32), Some([None; 3]));
    let import = days_until(&month, |day| if day < 3 { 0.0 } else { 400.0 });
    assert_matches!(import, Some([Some(_), None, None]));
    let uneven = days_until(&month, |day| 10.0 * (day as f32 + noise(day)));
    assert_matches!(uneven, Some([Some(35..=55), Some(57..=63), Some(66..=110)]));
}

#[test]
fn what_if_adds_and_removes_hosts_and_vms() {
    let state = crate::build_state(&["8/1000", "8/3000", "8/1000", "64/9000$30"], &[]);
    let host = |name: &str| state.host_named(&crate::name(name)).map(|host| &**host);
    let none = WhatIf::default();
    let vm_size = Capacity { cpu_millicores: 1_000, memory_mib: 600, disk_mib: 0 };
    // The results are memory, allocated memory and unplaceable VMs.
    for (what_if, expected) in [
        (none, Ok((5_000, 0, 0))),
        (WhatIf { reserve_hosts: 1, ..none }, Ok((2_000, 0, 0))),
        (WhatIf { add_hosts: 2, ..none }, Ok((11_000, 0, 0))),
        (WhatIf { add_hosts: 1, like: host("h1"), ..none }, Ok((6_000, 0, 0))),
        (WhatIf { add_hosts: -1, reserve_hosts: 1, ..none }, Ok((1_000, 0, 0))),
        (WhatIf { add_hosts: -2, like: host("h1"), ..none }, Ok((3_000, 0, 0))),
        (WhatIf { add_hosts: i32::MIN, ..none }, Err(WhatIfError::TooFewHosts(3))),
        (WhatIf { add_vms: 8, vm_size, ..none }, Ok((5_000, 4_800, 1))),
        (WhatIf { add_vms: 8, vm_size, reserve_hosts: 1, ..none }, Ok((2_000, 4_800, 5))),
        (WhatIf { add_vms: 8, ..none }, Err(WhatIfError::NoVmToCopy)),
    ] {
        let found = totals(&state, &what_if)
            .map(|it| (it.capacity.memory_mib, it.allocated.memory_mib, it.unplaceable_vms));
        assert_eq!(found, expected, "{what_if:?}");
    }
}
