//! Standbys.

use domain::{
    State,
    id::ProviderId,
    limit,
    name::Name,
    rejected::Rejected,
    remote::Destination,
    schedule::Schedule,
    standby::{Claim, CopyStatus, Notification, Outbound, Rules, Run, RunVm, Standby, VmProgress},
    vm_group::HealthCheck,
};

use super::{
    format_time, invalid, name,
    network::texts,
    text_or_empty,
    vm::{network_text, read_remote_options},
};
use crate::v1;

/// Converts a standby.
#[must_use]
pub fn standby(state: &State, row: &Standby) -> v1::Standby {
    let copies =
        |all: Vec<CopyStatus>, rules: &Rules| all.iter().map(|it| copy(it, rules)).collect();
    let outbound = row.outbound.as_ref().map(|it| v1::StandbySide {
        cluster: state.peer_name(&it.to).to_string(),
        spec: Some(outbound_spec(state, it)),
        copies: copies(state.outbound_copies(row), &it.rules),
        problem: it.problem.clone().unwrap_or_default(),
        rolled_back: it.rolled_back.clone().unwrap_or_default(),
        heard_at: String::new(),
    });
    let inbound = row.inbound.as_ref().map(|it| v1::StandbySide {
        cluster: it.plan.cluster.to_string(),
        spec: Some(with_witness(state, rules(&it.plan.rules), it.plan.claim.as_ref())),
        copies: copies(state.inbound_copies(row), &it.plan.rules),
        heard_at: format_time(it.received_wall_ms),
        ..Default::default()
    });
    let (status, message) = status(state, row);
    v1::Standby {
        project: row.project.to_string(),
        state: status.to_owned(),
        message,
        outbound,
        inbound,
        unoffered: state.unoffered_in_standby(row).unwrap_or_default(),
        runs: row.runs.iter().rev().map(|it| run(it)).collect(),
    }
}

fn status(state: &State, row: &Standby) -> (&'static str, String) {
    let summary = |faults: Vec<String>| match &faults[..] {
        [] => None,
        [only] => Some(only.clone()),
        [first, others @ ..] => Some(format!("{first}; and {} more", others.len())),
    };
    let problem = row.outbound.as_ref().and_then(|it| it.problem.clone()).unwrap_or_default();
    if row.switchover().is_some() {
        let wait = state.standby_wait(row).filter(|_| !problem.is_empty());
        ("switchover", wait.map(|wait| format!("{problem}; {wait}")).unwrap_or(problem))
    } else if let Some(run) = row.current_run() {
        (run.kind.as_str(), String::new())
    } else if let Some(message) = summary(state.standby_faults(row)) {
        let is_witness = state.witness_fault(row).as_ref() == Some(&message);
        (if is_witness { "degraded" } else { "overdue" }, message)
    } else {
        summary(state.rehearsal_faults(row)).map_or(("ok", problem), |message| ("failing", message))
    }
}

fn rules(rules: &Rules) -> v1::StandbySpec {
    let schedule = rules.rehearsals.as_ref();
    v1::StandbySpec {
        rpo_seconds: rules.rpo_s,
        rto_seconds: rules.rto_s,
        check: text_or_empty(rules.check.as_ref()),
        checks: rules.checks.iter().map(|(vm, it)| (vm.to_string(), it.to_string())).collect(),
        timeout_seconds: rules.timeout_s,
        rehearsals: text_or_empty(schedule),
        time_zone: text_or_empty(schedule.map(|it| &it.time_zone)),
        ..Default::default()
    }
}

fn with_witness(state: &State, spec: v1::StandbySpec, claim: Option<&Claim>) -> v1::StandbySpec {
    let Some(claim) = claim else { return spec };
    let name = state.witness_of(claim).map_or(claim.cluster.as_str(), |it| it.name.as_str());
    v1::StandbySpec {
        witness: format!("{name}/{}", claim.project),
        lease_seconds: claim.ttl_s,
        ..spec
    }
}

fn outbound_spec(state: &State, outbound: &Outbound) -> v1::StandbySpec {
    let (to, lease) = (&outbound.to, outbound.lease.as_ref().filter(|it| !it.is_withdrawn));
    let networks =
        to.networks.iter().map(|(here, there)| (network_text(here), network_text(there)));
    let pools =
        to.pools.iter().map(|(here, there)| (here.to_string(), text_or_empty(there.as_ref())));
    v1::StandbySpec {
        to: format!("{}/{}", state.peer_name(to), to.project),
        remote: Some(v1::RemoteOptions {
            keep_seconds: Some(to.keep_s),
            networks: networks.collect(),
            pools: pools.collect(),
        }),
        bandwidth_mib_per_second: to.bandwidth_mib_s,
        ..with_witness(state, rules(&outbound.rules), lease.map(|it| &it.claim))
    }
}

fn copy(status: &CopyStatus, rules: &Rules) -> v1::StandbyCopy {
    v1::StandbyCopy {
        vm: status.name.to_string(),
        age_seconds: status.age_s,
        overdue: status.fault().is_some(),
        message: status.problem.clone(),
        after: texts(&status.after),
        check: text_or_empty(rules.check_of(&status.name)),
    }
}

fn run(run: &Run) -> v1::StandbyRun {
    let findings = run.findings();
    let result = match run.took_ms {
        None => "running",
        Some(_) if run.is_cancelled => "cancelled",
        Some(_) if findings.is_empty() => "passed",
        Some(_) => "failed",
    };
    let program = match run.notification {
        Notification::None => "none",
        Notification::Pending => "pending",
        Notification::Done => "done",
        Notification::Failed(_) => "failed",
    };
    v1::StandbyRun {
        number: run.number,
        kind: run.kind.as_str().to_owned(),
        result: result.to_owned(),
        begun_at: format_time(run.begun_wall_ms),
        recovery_ms: run.recovery_ms(),
        rpo_seconds: run.rules.rpo_s,
        rto_seconds: run.rules.rto_s,
        vms: run.vms.iter().map(|vm| run_vm(vm, &run.rules)).collect(),
        findings,
        program: program.to_owned(),
    }
}

fn run_vm(vm: &RunVm, rules: &Rules) -> v1::StandbyRunVm {
    let (state, started_ms, up_ms, message) = match &vm.progress {
        VmProgress::Waiting => ("waiting", None, None, ""),
        VmProgress::Preparing(started_ms) => ("starting", Some(*started_ms), None, ""),
        VmProgress::Booting(started_ms, problem) => {
            ("starting", Some(*started_ms), None, &**problem)
        }
        VmProgress::Up(started_ms, up_ms) => ("up", Some(*started_ms), Some(*up_ms), ""),
        VmProgress::Stopped => ("stopped", None, None, ""),
        VmProgress::Failed(reason) => ("failed", None, None, &**reason),
    };
    v1::StandbyRunVm {
        vm: vm.name.to_string(),
        state: state.to_owned(),
        age_seconds: vm.age_s,
        started_ms,
        up_ms,
        check: text_or_empty(rules.check_of(&vm.name)),
        message: message.to_owned(),
    }
}

/// Reads the spec of a standby in this project of a provider. The schedule is checked against the clock changes after
/// `wall_ms`.
///
/// # Errors
/// If a name, a check or the schedule is malformed.
pub fn read(
    spec: &v1::StandbySpec,
    site: (ProviderId, Name),
    wall_ms: u64,
) -> Result<(Destination, Rules), Rejected> {
    if spec.checks.len() > limit::STANDBY_VMS_MAX {
        return Err(invalid("checks", "names too many VMs"));
    }
    let check = |field, text: &str| text.parse::<HealthCheck>().map_err(|it| invalid(field, it));
    let checks =
        spec.checks.iter().map(|(vm, text)| Ok((name("checks", vm)?, check("checks", text)?)));
    let schedule = (!spec.rehearsals.is_empty())
        .then(|| Schedule::parse(&spec.rehearsals, &spec.time_zone, wall_ms));
    let or = |seconds, default| if seconds == 0 { default } else { seconds };
    let rules = Rules {
        rpo_s: or(spec.rpo_seconds, Rules::DEFAULT_RPO_S),
        rto_s: or(spec.rto_seconds, Rules::DEFAULT_RTO_S),
        check: (!spec.check.is_empty()).then(|| check("check", &spec.check)).transpose()?,
        checks: checks.collect::<Result<_, Rejected>>()?,
        timeout_s: or(spec.timeout_seconds, Rules::DEFAULT_TIMEOUT_S),
        rehearsals: schedule.transpose().map_err(|problem| invalid("rehearsals", problem))?,
    };
    Ok((read_remote_options(spec.remote.as_ref(), site, spec.bandwidth_mib_per_second)?, rules))
}
