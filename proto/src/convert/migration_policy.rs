//! Migration policies.

use domain::{
    limit::MIGRATION_CONNECTIONS_MAX,
    migration_policy::{MigrationPolicy, MigrationPolicyCommand},
    operation::{CopyPolicy, MigrationOptions, OnNoResponse},
    rejected::Rejected,
};

use super::{invalid, name};
use crate::v1;

/// A policy as the API shows it.
#[must_use]
pub fn migration_policy(policy: &MigrationPolicy) -> v1::MigrationPolicy {
    let MigrationOptions { copy, deadline_ms, deadline_ms_per_gib, on_no_response } =
        policy.options;
    let labels = policy.labels.iter();
    v1::MigrationPolicy {
        name: policy.name.to_string(),
        project: policy.project.as_ref().map(ToString::to_string).unwrap_or_default(),
        labels: labels.map(|(label, value)| (label.to_string(), value.clone())).collect(),
        bandwidth_mib_per_second: copy.bandwidth_mib_s,
        downtime_ms: copy.downtime_ms,
        never_slow_down: !copy.auto_converge,
        connections: copy.connections.into(),
        rounds_max: copy.rounds_max,
        stalled_downtime_ms: copy.stalled_downtime_ms,
        deadline_ms,
        deadline_ms_per_gib,
        when_silent: on_no_response.as_str().to_owned(),
        etag: policy.revision.as_u64(),
    }
}

/// Builds the command that sets a policy. Its handler checks the numeric ranges.
///
/// # Errors
/// If a name, a label or `when_silent` is invalid, or `connections` exceeds 255.
pub fn read(
    name_text: &str,
    policy: v1::MigrationPolicy,
) -> Result<MigrationPolicyCommand, Rejected> {
    let project = super::optional_project("policy.project", &policy.project)?;
    let labels = super::labels("policy.labels", policy.labels)?;
    let on_no_response = match policy.when_silent.as_str() {
        "" => OnNoResponse::default(),
        text => OnNoResponse::ALL
            .into_iter()
            .find(|choice| choice.as_str() == text)
            .ok_or_else(|| invalid("policy.when_silent", "use stay or return"))?,
    };
    let default = CopyPolicy::default();
    let or_default = |value: u32, default: u32| if value == 0 { default } else { value };
    let connections = or_default(policy.connections, default.connections.into());
    let connections = u8::try_from(connections).map_err(|_| {
        let max = MIGRATION_CONNECTIONS_MAX;
        invalid("policy.connections", format!("is {connections}; it must be 1 to {max}"))
    })?;
    let copy = CopyPolicy {
        bandwidth_mib_s: policy.bandwidth_mib_per_second,
        downtime_ms: or_default(policy.downtime_ms, default.downtime_ms),
        auto_converge: !policy.never_slow_down,
        connections,
        rounds_max: or_default(policy.rounds_max, default.rounds_max),
        stalled_downtime_ms: policy.stalled_downtime_ms,
    };
    let (deadline_ms, deadline_ms_per_gib) = (policy.deadline_ms, policy.deadline_ms_per_gib);
    let options = MigrationOptions { copy, deadline_ms, deadline_ms_per_gib, on_no_response };
    Ok(MigrationPolicyCommand::Set {
        name: name("migration_policy", name_text)?,
        project,
        labels,
        options,
    })
}
