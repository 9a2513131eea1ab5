//! VM groups.

use domain::{
    State, network,
    rejected::Rejected,
    schedule::Schedule,
    vm::{Failover, Vm, VmSpec},
    vm_group::{GroupStatus, Rules, VmGroup},
};

use super::{
    format_time, invalid,
    network::{parse_optional, texts},
    text_or_empty, vm,
};
use crate::v1;

/// A group as the API shows it, without its load and its activities.
#[must_use]
pub fn vm_group(state: &State, group: &VmGroup) -> v1::VmGroup {
    let (status, problem) = (state.group_status(group), state.group_problem(group));
    let counts = v1::VmGroupCounts {
        vms: status.healthy + status.unknown + status.starting + status.waiting + status.unhealthy,
        healthy: status.healthy,
        unplaceable: status.waiting,
        outdated: status.outdated,
        draining: status.draining,
    };
    let is_cut_off = status.unknown > 0 && status.short + status.outdated == 0;
    // VMs that are only starting are no problem.
    let problem = problem.filter(|_| is_cut_off || state.group_obstacle(group).is_some());
    let (word, summary) = summarize(group, &status, problem.is_some());
    let members = || state.group_members(group.id);
    let has_name = network::has_name(state, group);
    let rollback = group.rolled_back.as_ref().map(|failed| {
        let kept = members().find(|vm| vm.group.as_ref().is_some_and(|member| member.kept));
        v1::VmGroupRollback {
            template: Some(template(&failed.template.spec, &group.rules)),
            message: failed.reason.clone(),
            kept_vm: text_or_empty(kept.map(|vm| &vm.name)),
            at: format_time(failed.wall_ms),
            health_check: text_or_empty(failed.template.health_check.as_ref()),
        }
    });
    v1::VmGroup {
        id: group.id.to_string(),
        project: group.project.to_string(),
        name: group.name.to_string(),
        spec: Some(spec(&group.template.spec, &group.rules)),
        state: word.to_owned(),
        summary,
        message: problem.unwrap_or_default(),
        desired: group.desired,
        counts: Some(counts),
        template_version: group.template.version,
        rollback,
        paused: group.paused,
        manual_count: group.manual.map(|manual| manual.count),
        manual_until: text_or_empty(group.manual.map(|manual| format_time(manual.until_wall_ms))),
        load: None,
        cost_micros_per_hour: members()
            .filter_map(|vm| state.vm_micros_per_hour(vm))
            .reduce(u64::saturating_add),
        dns_name: text_or_empty(
            has_name.then(|| format!("{}.{}.internal", group.name, group.project)),
        ),
        created_at: format_time(group.created_wall_ms),
        etag: group.etag.as_u64(),
        activities: Vec::new(),
        failover: group.template.spec.failover.as_str().to_owned(),
        hidden: Vec::new(),
    }
}

/// A VM's part in its group, if it has one.
pub(super) fn membership(state: &State, vm: &Vm) -> Option<v1::VmMembership> {
    let member = vm.group.as_ref()?;
    let (status, message) = state.member_status(vm, member);
    let (template_version, protected) = (member.version, member.protected);
    let paid_until = member.paid_until_wall_ms.map(format_time).unwrap_or_default();
    Some(v1::VmMembership {
        template_version,
        state: status.to_owned(),
        protected,
        message,
        paid_until,
    })
}

/// The group's latest changes, newest first.
#[must_use]
pub fn activities(group: &VmGroup) -> Vec<v1::VmGroupActivity> {
    let entries = group.history.iter().rev().map(|entry| v1::VmGroupActivity {
        at: format_time(entry.wall_ms),
        message: entry.message.clone(),
        failure: entry.is_failure,
    });
    entries.collect()
}

/// Returns the group's `state` and `summary`.
fn summarize(group: &VmGroup, status: &GroupStatus, has_problem: bool) -> (&'static str, String) {
    // A user's change counts at once, although the leader applies it with its next step.
    let desired = group.desired_for(group.desired);
    let running = status.healthy + status.unknown;
    if group.rolled_back.is_some() {
        ("rolled_back", "rolled back".to_owned())
    } else if group.paused {
        ("paused", "paused".to_owned())
    } else if has_problem && running < desired {
        ("short", format!("{} of {desired} missing", desired - running))
    } else if status.outdated > 0 {
        ("replacing", format!("replacing {} of {}", status.outdated, desired.max(status.outdated)))
    } else if running < desired {
        ("growing", format!("growing to {desired}"))
    } else if status.draining > 0 || running > desired {
        ("shrinking", format!("shrinking to {desired}"))
    } else if status.unknown > 0 {
        ("short", format!("{} of {desired} unreachable", status.unknown))
    } else {
        ("complete", "complete".to_owned())
    }
}

/// The API has the group's published ports in the template, where a single VM has them. It leaves out the default
/// failover, so that a spec which is written back with a pool gets the default for that.
fn template(spec: &VmSpec, rules: &Rules) -> v1::VmSpec {
    let failover = (spec.failover != default_failover(spec)).then(|| spec.failover.as_str());
    v1::VmSpec {
        publish: texts(&rules.publish),
        failover: text_or_empty(failover),
        ..vm::spec(spec)
    }
}

/// A group's template and rules as the API shows them.
#[must_use]
pub fn spec(member: &VmSpec, rules: &Rules) -> v1::VmGroupSpec {
    let schedule = rules.schedule.as_ref();
    v1::VmGroupSpec {
        template: Some(template(member, rules)),
        min: rules.min,
        max: rules.max,
        target: text_or_empty(rules.target),
        schedule: texts(schedule.iter().flat_map(|schedule| &schedule.windows)),
        time_zone: text_or_empty(schedule.map(|schedule| &schedule.time_zone)),
        health_check: text_or_empty(rules.health_check.as_ref()),
        grace_seconds: Some(rules.grace_s),
        drain_seconds: Some(rules.drain_s),
        not_spot: rules.not_spot,
    }
}

/// Reads a group's template and rules. The schedule is checked against the clock changes after `wall_ms`.
///
/// # Errors
/// If the spec is missing or has invalid fields. The error lists all of them, by their paths within the spec.
pub fn read_spec(
    state: &State,
    spec: Option<&v1::VmGroupSpec>,
    wall_ms: u64,
) -> Result<(VmSpec, Rules), Rejected> {
    let spec = spec.ok_or_else(|| invalid("spec", "is missing"))?;
    let template = vm::read_spec(state, spec.template.clone());
    let target = parse_optional("target", &spec.target);
    let health_check = parse_optional("health_check", &spec.health_check);
    let schedule = (!spec.schedule.is_empty())
        .then(|| Schedule::parse(&spec.schedule.join("; "), &spec.time_zone, wall_ms));
    let schedule = schedule.transpose().map_err(|problem| invalid("schedule", problem));
    let errors = [
        template.as_ref().err(),
        target.as_ref().err(),
        health_check.as_ref().err(),
        schedule.as_ref().err(),
    ];
    let mut violations: Vec<_> =
        errors.into_iter().flatten().flat_map(|it| it.violations.clone()).collect();
    for violation in &mut violations {
        if let Some(rest) = violation.field.strip_prefix("spec") {
            violation.field = format!("template{rest}");
        }
    }
    Rejected::check_violations(violations)?;
    let (mut template, defaults) = (template?, Rules::new(spec.min, spec.max));
    if spec.template.as_ref().is_some_and(|it| it.failover.is_empty()) {
        template.failover = default_failover(&template);
    }
    let rules = Rules {
        target: target?,
        schedule: schedule?,
        publish: std::mem::take(&mut template.publish),
        health_check: health_check?,
        grace_s: spec.grace_seconds.unwrap_or(defaults.grace_s),
        drain_s: spec.drain_seconds.unwrap_or(defaults.drain_s),
        not_spot: spec.not_spot,
        ..defaults
    };
    Ok((template, rules))
}

/// Members fail over if their template allows it. Only then do guards and fencing agents prove that the members on a lost
/// host have ended.
const fn default_failover(template: &VmSpec) -> Failover {
    match (&template.host, &template.pool) {
        (None, None) => Failover::Rebuild,
        (None, Some(_)) if !template.tpm => Failover::Restart,
        _ => Failover::Stay,
    }
}
