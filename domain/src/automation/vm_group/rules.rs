//! The settings of a group besides its template.

use std::{collections::BTreeSet, fmt, str::FromStr};

use serde::{Deserialize, Serialize};

use crate::{
    health_check::HealthCheck, limit, port::Publish, rejected::Violation, weekly::Schedule,
};

/// The settings of a group. They need no rollout.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rules {
    /// The lowest desired count.
    pub min: u32,
    /// The highest desired count. A rollout adds up to a fifth for a time.
    pub max: u32,
    /// The load that one VM should carry. `None`: the count follows only the schedule.
    pub target: Option<Target>,
    /// The lowest counts at certain times of the week.
    pub schedule: Option<Schedule>,
    /// The ports of every host that lead to the serving members.
    pub publish: BTreeSet<Publish>,
    /// The check for members of the current template. `None`: a member is healthy while its guest runs.
    pub health_check: Option<HealthCheck>,
    /// The time that a started guest has to become healthy, seconds.
    pub grace_s: u32,
    /// The time without new connections before a member is deleted, seconds.
    pub drain_s: u32,
    /// The number of members that get no spot machine, although the template asks for one.
    pub not_spot: u32,
}

/// The load that one member should carry, written as `cpu=90` or `load=2.5`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Target {
    /// A share of its CPUs, 1 to 99. At 100 even full VMs would not call for more.
    CpuPercent(u32),
    /// A part of the posted load, thousandths.
    LoadMillis(u64),
}

impl Rules {
    /// Whether a load or a schedule changes the count.
    #[must_use]
    pub const fn scales_automatically(&self) -> bool {
        self.min < self.max && (self.target.is_some() || self.schedule.is_some())
    }

    /// Creates rules with these bounds, and defaults for all other fields.
    #[must_use]
    pub const fn new(min: u32, max: u32) -> Rules {
        Rules {
            min,
            max,
            target: None,
            schedule: None,
            publish: BTreeSet::new(),
            health_check: None,
            grace_s: 300,
            drain_s: 30,
            not_spot: 0,
        }
    }

    pub(super) fn violations(&self) -> Vec<Violation> {
        let Rules { min, max, not_spot, .. } = *self;
        let above_max = |count: u32| {
            (count > max).then(|| format!("asks for {count} VMs, but max is {max}; raise max"))
        };
        let schedule = self.schedule.as_ref().and_then(|schedule| {
            let highest = schedule.windows.iter().filter_map(|window| window.count).max();
            schedule.problem(true).or_else(|| above_max(highest?))
        });
        let below_min = || format!("is {max}, which is below min ({min}); raise max or lower min");
        let check = self.health_check.as_ref().filter(|check| !check.is_valid());
        let never_starts = min == 0
            && max > 0
            && self.schedule.is_none()
            && matches!(self.target, Some(Target::CpuPercent(_)));
        let no_cpu = "is 0, and without VMs there is no CPU use; raise min, or add a schedule";
        let problems = [
            ("min", never_starts.then(|| no_cpu.to_owned())),
            ("max", (max < min).then(below_min)),
            ("target", self.target.and_then(Target::problem)),
            ("schedule", schedule),
            ("health_check", check.map(|_| HealthCheck::EXPECTED.to_owned())),
            ("not_spot", above_max(not_spot)),
        ];
        let ranges = [
            Violation::check_range("max", max, 0..=limit::GROUP_VMS_MAX),
            Violation::check_range("grace_seconds", self.grace_s, 1..=limit::GROUP_WAIT_S_MAX),
            Violation::check_range("drain_seconds", self.drain_s, 0..=limit::GROUP_WAIT_S_MAX),
        ];
        let problems = problems.map(|(field, message)| Some(Violation::new(field, message?)));
        problems.into_iter().chain(ranges).flatten().collect()
    }
}

impl Target {
    fn problem(self) -> Option<String> {
        match self {
            Target::CpuPercent(percent) => (!(1..=99).contains(&percent))
                .then(|| "must be 1 to 99 percent, such as cpu=90".to_owned()),
            Target::LoadMillis(load) => (!(1..=limit::LOAD_MAX * 1_000).contains(&load))
                .then(|| format!("must be 0.001 to {}, such as load=50", limit::LOAD_MAX)),
        }
    }
}

impl FromStr for Target {
    type Err = String;

    fn from_str(text: &str) -> Result<Target, String> {
        let parse = || match text.to_ascii_lowercase().split_once('=')? {
            ("cpu", percent) => percent.trim_end_matches('%').parse().ok().map(Target::CpuPercent),
            ("load", load) => {
                let (whole, fraction) = load.split_once('.').unwrap_or((load, ""));
                let millis = format!("{whole}{fraction:0<3}").parse().ok();
                millis.filter(|_| fraction.len() <= 3).map(Target::LoadMillis)
            }
            _ => None,
        };
        let target = parse().ok_or("must be cpu=PERCENT or load=NUMBER, such as cpu=90")?;
        target.problem().map_or(Ok(target), Err)
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Target::CpuPercent(percent) => write!(f, "cpu={percent}"),
            Target::LoadMillis(load) => {
                let number = format!("{}.{:03}", load / 1_000, load % 1_000);
                write!(f, "load={}", number.trim_end_matches('0').trim_end_matches('.'))
            }
        }
    }
}
