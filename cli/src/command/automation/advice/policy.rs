//! The options of `project update` about advice.

use clap::Args;
use client::v1;

use crate::{
    command::compute::vm::schedule::with_zone,
    output::{Column, at, wide},
};

/// A project's mode, in its table.
pub(crate) const COLUMN: Column = wide("ADVICE", |row| match row["advice"]["paused"] == true {
    true => "paused".to_owned(),
    false => at(row, "advice.mode"),
});

/// A change of a project's policy for advice.
#[derive(Args, Clone, Debug, Default, PartialEq)]
pub(crate) struct PolicyFlags {
    /// Whether its VMs get advice, as in a new project, and whether the cluster applies it automatically. `apply` restarts
    /// VMs, and can give new disks to those with `--failover rebuild`.
    #[arg(long, value_name = "MODE", value_parser = ["off", "advise", "apply"], help_heading = "Advice")]
    advice: Option<String>,
    /// The times at which advice may be applied automatically, such as "sat 02:00-05:00"; `none` for each VM's quiet
    /// hour.
    #[arg(long, value_name = "TIMES", value_parser = parse_window, help_heading = "Advice")]
    window: Option<String>,
    /// The time zone of the window, such as Europe/Berlin. Default: that of the present window, or UTC.
    #[arg(long, value_name = "ZONE", help_heading = "Advice")]
    time_zone: Option<String>,
    /// The most VMs that are changed automatically in a day, in percent; 5 in a new project. One is always allowed.
    #[arg(long, value_name = "PERCENT", value_parser = parse_share, help_heading = "Advice")]
    advice_share: Option<u32>,
    /// Whether to read the CPU use of its rented VMs from the clouds' monitoring, for advice on their sizes. A provider
    /// may charge for that. `--advice apply` always reads it.
    #[arg(long, value_name = "BOOL", help_heading = "Advice")]
    metered: Option<bool>,
}

/// Refuses an empty text: an unset variable in a script must not remove the window.
fn parse_window(text: &str) -> Result<String, String> {
    match text.trim() {
        "" => Err("it would never open; use times such as \"sat 02:00-05:00\", or `none`".into()),
        "none" => Ok(String::new()),
        times => Ok(times.to_owned()),
    }
}

fn parse_share(text: &str) -> Result<u32, String> {
    let percent = text.trim_end_matches('%').parse().ok().filter(|it| (1..=100).contains(it));
    percent.ok_or_else(|| "use a percentage from 1 to 100".to_owned())
}

impl PolicyFlags {
    /// Returns the new policy. `None` without options, because setting a policy also resumes it.
    pub(crate) fn apply_to(self, old: v1::AdvicePolicy) -> Option<v1::AdvicePolicy> {
        if self == PolicyFlags::default() {
            return None;
        }
        let window = self.window.unwrap_or(old.window);
        let old_zone = if window.is_empty() { String::new() } else { old.time_zone };
        Some(v1::AdvicePolicy {
            mode: self.advice.unwrap_or(old.mode),
            window,
            time_zone: self.time_zone.unwrap_or(old_zone),
            daily_percent: self.advice_share.unwrap_or(old.daily_percent),
            paused: false,
            metered: self.metered.unwrap_or(old.metered),
        })
    }
}

/// Describes the effect of a policy.
pub(crate) fn describe(policy: &v1::AdvicePolicy) -> String {
    let time = match policy.window.as_str() {
        "" => "each VM's quiet hour".to_owned(),
        times => format!("the window {}", with_zone(times, &policy.time_zone)),
    };
    match policy.mode.as_str() {
        "off" => "its VMs get no advice".to_owned(),
        "apply" if policy.paused => {
            "advice is paused, because changes were undone; `--advice apply` resumes it".to_owned()
        }
        "apply" => format!(
            "advice is applied in {time}, to {} % of its VMs a day: they restart, and those with --failover rebuild can \
             get new disks\nthe CPU use of its rented VMs is read from the clouds' monitoring, which can cost money",
            policy.daily_percent
        ),
        _ => format!("advice is only listed; `--advice apply` applies it in {time}"),
    }
}
