//! The part of `host check` that only the host's node can do.

use std::path::Path;

use cli::{CheckStatus, Finding};
use domain::{
    State,
    host::{Fencing, Host},
};
use proto::{convert, v1};

use crate::doctor;

pub(super) async fn run(
    state: &State,
    host: &Host,
    config_file: Option<&Path>,
) -> v1::ExamineHostResponse {
    let check = |what: &str| format!("host.{}.{what}", host.name);
    let mut findings = Vec::new();

    if let Some(file) = config_file {
        let all = doctor::check_host(file, host.name.as_str()).await;
        let (passed, others): (Vec<_>, _) =
            all.into_iter().partition(|finding| finding.verdict == CheckStatus::Good);

        let found = format!(
            "{} of {} checks of `novacron doctor` pass",
            passed.len(),
            passed.len() + others.len()
        );
        if others.iter().all(|finding| finding.verdict != CheckStatus::Bad) {
            findings.push(Finding::good(check("machine"), found));
        }
        findings.extend(others);
        findings.extend(doctor::check_guest_limits(&convert::host::host(state, host)));
    }

    if let Some(remedy) = actors::missing_watchdog(state, host.id) {
        let found = "if it is lost, its VMs wait until it is known to be off";
        findings.push(Finding::warning(&check("watchdog"), found, remedy));
    } else if host.fencing() == Fencing::Watchdog {
        findings.push(Finding::good(check("watchdog"), "it resets the machine if the guard hangs"));
    }

    v1::ExamineHostResponse { findings: findings.into_iter().map(Into::into).collect() }
}
