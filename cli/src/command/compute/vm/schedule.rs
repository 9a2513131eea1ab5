//! `vm schedule`.

use anyhow::Result;
use clap::Args;
use client::v1;

use super::{Project, get};
use crate::{Session, command::apply::Change, output::plain};

/// The options of `vm schedule`.
#[derive(Args, Clone, Debug)]
#[command(
    after_help = "Examples:\n  novacron vm schedule dev \"mon-fri 7-20\" --time-zone Europe/Berlin\n  novacron vm schedule dev none"
)]
pub struct Schedule {
    /// The name or id of the VM.
    name: String,
    /// The days and hours at which it runs, such as "mon-fri 7-20"; `none` for no schedule.
    #[arg(required = true)]
    times: Vec<String>,
    /// The time zone, such as Europe/Berlin. Default: that of its present schedule, or UTC.
    #[arg(long, value_name = "ZONE")]
    time_zone: Option<String>,
    #[command(flatten)]
    project: Project,
}

pub(super) async fn run(session: &Session, options: Schedule) -> Result<()> {
    let Schedule { name, times, time_zone, project } = options;
    let v1::Vm { project, name, schedule: old, .. } =
        get(session, &project.resolve(session), &name).await?;
    let time_zone = time_zone.or(old.map(|old| old.time_zone)).unwrap_or_default();
    let schedule =
        (times != ["none"]).then(|| v1::VmSchedule { times: times.join(" "), time_zone });
    let has_times = schedule.is_some();
    let request = v1::ScheduleVmRequest { mutation: None, project, vm: name, schedule };
    Change::ScheduleVm(request).make(session).await?;
    if has_times {
        session.hint("it stays as it is until the next period begins or ends");
    }
    Ok(())
}

/// Formats times with their time zone, which is UTC if it is empty.
pub(crate) fn with_zone(times: &str, zone: &str) -> String {
    plain(&format!("{times} {}", if zone.is_empty() { "UTC" } else { zone }))
}
