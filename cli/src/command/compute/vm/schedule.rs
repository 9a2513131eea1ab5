//! `vm schedule`.

use anyhow::Result;
use clap::Args;
use client::v1;
use domain::schedule::Schedule as Times;
use jiff::Timestamp;

use super::{Selecting, Target, for_each, look_up};
use crate::{Session, command::apply::Change, output::plain};

/// The options of `vm schedule`.
#[derive(Args, Clone, Debug)]
#[command(
    after_help = "Examples:\n  novacron vm schedule dev \"mon-fri 7-20\" --time-zone Europe/Berlin\n  novacron vm schedule dev none"
)]
pub struct Schedule {
    /// The name or id of the VM. Leave it out with --selector.
    name: String,
    /// The days and hours at which it runs, such as "mon-fri 7-20"; `none` for no schedule.
    #[arg(required_unless_present = "selector")]
    times: Vec<String>,
    /// The time zone, such as Europe/Berlin. Default: that of its present schedule, or UTC.
    #[arg(long, value_name = "ZONE")]
    time_zone: Option<String>,
    #[command(flatten)]
    pub(super) selecting: Selecting,
}

pub(super) async fn run(session: &Session, options: Schedule) -> Result<()> {
    let Schedule { name, mut times, time_zone, selecting } = options;
    times.insert(0, name);

    let vms = selecting.take_targets(session, &mut times).await?;
    for_each(session, &vms, async |vm| set(session, vm, &times, time_zone.clone()).await).await
}

async fn set(
    session: &Session,
    vm: &Target,
    times: &[String],
    time_zone: Option<String>,
) -> Result<()> {
    let v1::Vm { project, name, schedule: old, .. } = look_up(session, &vm.project, &vm.vm).await?;
    let time_zone = time_zone.or(old.map(|old| old.time_zone)).unwrap_or_default();
    let schedule =
        (times != ["none"]).then(|| v1::VmSchedule { times: times.join(" "), time_zone });
    let next_changes = schedule.as_ref().map(|it| next_changes(it, Timestamp::now()));

    session.track("vm", &[("project", &project), ("name", &name)]).await;
    let request = v1::ScheduleVmRequest { mutation: None, project, vm: name, schedule };
    Change::ScheduleVm(request).make(session).await?;
    if let Some(next_changes) = next_changes {
        session.hint("it stays as it is until the next period begins or ends");
        next_changes.iter().for_each(|line| session.hint(line));
    }
    Ok(())
}

/// Formats times with their time zone, which is UTC if it is empty.
pub(crate) fn with_zone(times: &str, zone: &str) -> String {
    plain(&format!("{times} {}", if zone.is_empty() { "UTC" } else { zone }))
}

fn parse(times: &str, zone: &str, now: Timestamp) -> Option<Times> {
    Times::parse(times, zone, now.as_millisecond().unsigned_abs()).ok()
}

/// Describes the next start and the next stop, in their order and in the schedule's time zone.
fn next_changes(schedule: &v1::VmSchedule, now: Timestamp) -> Vec<String> {
    let Some(schedule) = parse(&schedule.times, &schedule.time_zone, now) else {
        return Vec::new();
    };
    let first = schedule.next_edge(now.as_millisecond().unsigned_abs());
    let edges = std::iter::successors(first, |edge| schedule.next_edge(edge.wall_ms));
    let lines = edges.take(2).filter_map(|edge| {
        let time = Timestamp::from_millisecond(edge.wall_ms.cast_signed()).ok()?;
        let time =
            time.to_zoned_datetime(schedule.zone()?).strftime("%a %Y-%m-%d %H:%M").to_string();
        Some(format!("next {}: {time}", if edge.on { "start" } else { "stop" }))
    });
    lines.collect()
}

/// Returns a warning for each period that begins in the morning and crosses midnight, as `9-5` does.
pub(crate) fn long_periods(times: &str) -> Vec<String> {
    const NOON: u16 = 12 * 60;
    let windows = parse(times, "", Timestamp::now()).into_iter().flat_map(|it| it.windows);
    let warnings = windows.filter(|it| it.until < it.from && it.from < NOON).map(|window| {
        let [from, until, afternoon] = [window.from, window.until, window.until + NOON]
            .map(|minutes| format!("{:02}:{:02}", minutes / 60, minutes % 60));
        format!(
            "\"{window}\" lasts from {from} to {until} on the next day; to end in the afternoon, write {from}-{afternoon}"
        )
    });
    warnings.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn schedule_is_printed_as_it_is_understood() {
        let tuesday = "2026-12-29T19:00:00Z".parse().unwrap();
        for (times, next, warnings) in [
            (
                "mon-fri 9-17",
                ["next start: Wed 2026-12-30 09:00", "next stop: Wed 2026-12-30 17:00"],
                0,
            ),
            (
                "mon-fri 9-5",
                ["next stop: Wed 2026-12-30 05:00", "next start: Wed 2026-12-30 09:00"],
                1,
            ),
            (
                "mon-fri 22-6",
                ["next start: Tue 2026-12-29 22:00", "next stop: Wed 2026-12-30 06:00"],
                0,
            ),
        ] {
            let schedule = v1::VmSchedule { times: times.to_owned(), time_zone: String::new() };
            assert_eq!(next_changes(&schedule, tuesday), next);
            assert_eq!(long_periods(times).len(), warnings, "{times}");
        }
    }
}
