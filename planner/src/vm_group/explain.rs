//! Explains a group's desired count.

use domain::{
    State,
    cost::{HOURS_PER_MONTH, format_cents},
    vm_group::{Target, VmGroup},
};

use super::{Demand, METERING_INTERVAL_S, follows_cpu, lead_s, needed};

/// An input to a group's count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// The peak that is expected until a new VM would be ready.
    Forecast,
    /// The current load.
    Now,
    /// The group's schedule.
    Schedule,
    /// The lower bound.
    Min,
    /// The upper bound.
    Max,
    /// A count that a user has set.
    Manual,
    /// A pause, which keeps the count.
    Paused,
    /// An earlier count, which stays because the group shrinks slowly or its load is unknown.
    Delay,
    /// The project's budget. It does not lower the desired count: further members wait for money.
    Budget,
}

impl Source {
    /// The name in the API.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Source::Forecast => "forecast",
            Source::Now => "now",
            Source::Schedule => "schedule",
            Source::Min => "min",
            Source::Max => "max",
            Source::Manual => "manual",
            Source::Paused => "paused",
            Source::Delay => "delay",
            Source::Budget => "budget",
        }
    }
}

/// The count that one input asks for or allows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reason {
    /// Unique in an explanation.
    pub source: Source,
    /// `None` if it asks for nothing now.
    pub count: Option<u32>,
    /// The facts behind the count, for users.
    pub detail: String,
}

/// A group's count with its reasons.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Explanation {
    /// The desired count, or fewer if the budget pays for no more.
    pub count: u32,
    /// The input that determined `count`.
    pub decided_by: Source,
    /// The inputs that apply to the group.
    pub reasons: Vec<Reason>,
    /// Problems with the load, and the price of the clouds' monitoring.
    pub notes: Vec<String>,
}

impl Explanation {
    /// Returns one line, such as `12 VMs: forecast 12, now 9, schedule 4, budget allows 14`.
    #[must_use]
    pub fn summary(&self) -> String {
        let parts = self.reasons.iter().filter_map(|&Reason { source, count, .. }| {
            let is_shown =
                source == self.decided_by || !matches!(source, Source::Min | Source::Max);
            let verb = if source == Source::Budget { " allows" } else { "" };
            Some(format!("{}{verb} {}", source.as_str(), count.filter(|_| is_shown)?))
        });
        format!("{}: {}", vms(self.count), parts.collect::<Vec<_>>().join(", "))
    }
}

/// Explains a group's count. `demand` is `None` if this node has no recent one.
#[must_use]
pub fn explain(state: &State, group: &VmGroup, demand: Option<&Demand>) -> Explanation {
    explain_with_budget(state, group, demand, state.budget_allows(group))
}

/// Like [`explain`], with the number of VMs that the budget allows; `None` if there is no limit.
#[must_use]
pub fn explain_with_budget(
    state: &State,
    group: &VmGroup,
    demand: Option<&Demand>,
    affordable: Option<u32>,
) -> Explanation {
    let (rules, wall_ms) = (&group.rules, state.last_wall_ms);
    let unknown = Demand { count: group.desired, ..Demand::default() };
    let demand = demand.unwrap_or(&unknown);
    let mut reasons = Vec::new();
    reasons.extend(rules.target.into_iter().flat_map(|it| load_reasons(group, it, demand)));
    reasons.extend(rules.schedule.as_ref().map(|schedule| Reason {
        source: Source::Schedule,
        count: schedule.count_at(wall_ms),
        detail: schedule.to_string(),
    }));
    reasons.push(reason(Source::Min, rules.min, "the lower bound"));
    let highest = reasons.iter().rev().max_by_key(|reason| reason.count);
    let (mut decided_by, highest) =
        highest.map_or((Source::Min, 0), |it| (it.source, it.count.unwrap_or(0)));
    let held = rules.target.map_or(0, |_| demand.count.min(rules.max));
    reasons.push(reason(Source::Max, rules.max, "the upper bound"));
    if highest > rules.max {
        decided_by = Source::Max;
    }
    // Each of these overrides those before it.
    let overrides = [
        (held > highest).then(|| reason(Source::Delay, held, hold_detail(demand))),
        group.paused.then(|| reason(Source::Paused, group.desired, "until the group is resumed")),
        group.manual.map(|manual| {
            let left = minutes(manual.until_wall_ms.saturating_sub(wall_ms) / 1_000);
            reason(Source::Manual, manual.count, &format!("set by a user; ends in {left}"))
        }),
    ];
    for reason in overrides.into_iter().flatten() {
        decided_by = reason.source;
        reasons.push(reason);
    }
    let mut count = group.desired_for(held.max(highest));
    if let Some(affordable) = affordable {
        reasons.push(reason(Source::Budget, affordable, "VMs above min need money for an hour"));
        if affordable < count {
            (count, decided_by) = (affordable, Source::Budget);
        }
    }
    let mut notes = warnings(group, demand);
    notes.extend((demand.metering_nanos > 0).then(|| metering_price(state, demand)));
    Explanation { count, decided_by, reasons, notes }
}

fn metering_price(state: &State, demand: &Demand) -> String {
    let (readings, currency) = (HOURS_PER_MONTH * 3_600 / METERING_INTERVAL_S, state.currency());
    let micros = currency.convert_dollars(demand.metering_nanos.saturating_mul(readings) / 1_000);
    let (price, code) = (format_cents(micros), &currency.code);
    format!(
        "reading the cloud's monitoring costs about {price} {code} a month, which budgets do not count"
    )
}

fn reason(source: Source, count: u32, detail: &str) -> Reason {
    Reason { source, count: Some(count), detail: detail.to_owned() }
}

fn load_reasons(group: &VmGroup, target: Target, demand: &Demand) -> [Reason; 2] {
    let unit = if follows_cpu(group) { " CPUs" } else { "" };
    let forecast = match (demand.load, demand.expected_peak) {
        (None, _) => "not used without a current load".to_owned(),
        (Some(_), None) => "needs three hours of history".to_owned(),
        (Some(_), Some(peak)) => {
            format!("a load of up to {}{unit} within {}", rounded(peak), minutes(lead_s(group)))
        }
    };
    let now = match (demand.load, target) {
        (None, _) => "no current load".to_owned(),
        (Some(cpus), Target::CpuPercent(target)) => {
            let vcpus = demand.measured_vms.max(1) as f32 * group.template.spec.vcpus as f32;
            let (percent, vms) = (100.0 * cpus / vcpus, vms(demand.measured_vms));
            format!("{percent:.0} % CPU on {vms}; the target is {target} %")
        }
        (Some(load), Target::LoadMillis(millis)) => {
            format!("a load of {load}; the target is {} for each VM", millis as f64 / 1_000.0)
        }
    };
    [(Source::Forecast, demand.expected_peak, forecast), (Source::Now, demand.load, now)].map(
        |(source, load, detail)| Reason {
            source,
            count: load.and_then(|load| needed(group, load)),
            detail,
        },
    )
}

const fn hold_detail(demand: &Demand) -> &'static str {
    if demand.load.is_none() || demand.unmeasured_vms > 0 {
        "the count stays until the whole load is known"
    } else {
        "the group shrinks after ten minutes, and by a single VM after an hour"
    }
}

fn warnings(group: &VmGroup, demand: &Demand) -> Vec<String> {
    const EFFECT: &str = "only the schedule changes the count";
    let remedy = format!("post one with `novacron vm-group load {} NUMBER`", group.name);
    let load = match (group.rules.target, demand.load, demand.posted) {
        (None, ..) => None,
        (Some(_), Some(_), _) => (demand.unmeasured_vms > 0).then(|| {
            let vms = vms(demand.unmeasured_vms);
            format!("the CPU usage of {vms} is unknown, so the group does not shrink")
        }),
        (Some(Target::CpuPercent(_)), None, _) => {
            Some(format!("no VM's CPU usage is known, so {EFFECT}"))
        }
        (Some(Target::LoadMillis(_)), None, None) => {
            Some(format!("no load has been posted, so {EFFECT}; {remedy}"))
        }
        (Some(Target::LoadMillis(_)), None, Some((at_s, _))) => {
            let age = minutes(demand.at_s.saturating_sub(at_s));
            Some(format!("no load has been posted for {age}, so {EFFECT}; {remedy}"))
        }
    };
    let metering = demand.metering_problem.as_ref().map(|problem| {
        format!("cannot read the cloud's monitoring ({problem}); with `--target load=N` the group follows a posted load instead")
    });
    let zone = group.rules.schedule.iter().filter(|it| it.zone().is_none()).map(|schedule| {
        format!("this node does not know the time zone {}; install tzdata", schedule.time_zone)
    });
    load.into_iter().chain(metering).chain(zone).collect()
}

fn vms(count: u32) -> String {
    format!("{count} VM{}", if count == 1 { "" } else { "s" })
}

fn minutes(seconds: u64) -> String {
    match (seconds + 30) / 60 {
        minutes @ ..120 => format!("{} min", minutes.max(1)),
        minutes => format!("{} h", minutes / 60),
    }
}

fn rounded(load: f32) -> f32 {
    if load < 100.0 { (load * 100.0).round() / 100.0 } else { load.round() }
}
