//! Backup policies.

mod replica;

pub use replica::replica;

use std::collections::BTreeMap;

use domain::{
    State,
    backup::TestOptions,
    backup_policy::{BackupPolicy, BackupPolicyCommand, Hours, Retention, Rules},
    name::Name,
    rejected::Rejected,
};

use super::{backup::read_test, invalid, label_map, name, optional_name, text_or_empty};
use crate::v1;

const DAY_S: u32 = 86_400;

/// Counts the VMs to which each policy applies.
#[must_use]
pub fn vm_counts(state: &State) -> BTreeMap<&Name, u64> {
    let vms = state.vms.values().filter(|vm| !vm.deleting && !vm.keeps_no_data(state));
    let policies = vms.flat_map(|vm| {
        [state.backup_policy_of(vm), state.snapshot_policy_of(vm), state.replica_policy_of(vm)]
    });
    let mut counts = BTreeMap::new();
    for policy in policies.flatten() {
        *counts.entry(&policy.name).or_default() += 1;
    }
    counts
}

/// A policy as the API shows it. `vm_counts` comes from [`vm_counts`].
#[must_use]
pub fn backup_policy(policy: &BackupPolicy, vm_counts: &BTreeMap<&Name, u64>) -> v1::BackupPolicy {
    let rules = &policy.rules;
    let Retention { last, hours, days, weeks, months, years } = rules.keep;
    let [last, hours, days, weeks, months, years] =
        [last, hours, days, weeks, months, years].map(u32::from);
    v1::BackupPolicy {
        name: policy.name.to_string(),
        project: text_or_empty(policy.project.as_ref()),
        labels: label_map(&policy.labels),
        store: text_or_empty(rules.store.as_ref()),
        copy_to: text_or_empty(rules.copy_to.as_ref()),
        every_seconds: rules.every_s,
        hours: text_or_empty(rules.hours),
        time_zone: rules.time_zone.clone(),
        keep: Some(v1::Retention { last, hours, days, weeks, months, years }),
        skip_disks: rules.skip_disks.iter().map(ToString::to_string).collect(),
        bandwidth_mib_per_second: rules.bandwidth_mib_s,
        must_freeze: rules.must_freeze,
        // The default follows the interval, also when a client writes the policy back.
        max_age_seconds: match Rules::default_max_age_s(rules.every_s, rules.hours) {
            default if default == rules.max_age_s => 0,
            _ => rules.max_age_s,
        },
        effective_max_age_seconds: rules.max_age_s,
        test_every_seconds: rules.test_every_s,
        test_console_text: rules.test.console_text.clone(),
        test_timeout_seconds: rules.test.timeout_s,
        vms: vm_counts.get(&policy.name).copied().unwrap_or(0),
        etag: policy.revision.as_u64(),
        replica: rules.replica,
        paused: rules.paused,
        keep_deleted_seconds: rules.keep_deleted_s,
    }
}

/// Builds the command that sets a policy. Its handler checks the numeric ranges.
///
/// # Errors
/// If a name, a label, the hours or the time zone is invalid.
pub fn read(name_text: &str, policy: v1::BackupPolicy) -> Result<BackupPolicyCommand, Rejected> {
    Ok(BackupPolicyCommand::Set {
        name: name("backup_policy", name_text)?,
        project: super::optional_project("policy.project", &policy.project)?,
        rules: Box::new(read_rules(&policy)?),
        labels: super::labels("policy.labels", policy.labels)?,
    })
}

fn read_rules(policy: &v1::BackupPolicy) -> Result<Rules, Rejected> {
    let store = optional_name("policy.store", &policy.store)?;
    let every_s = match policy.every_seconds {
        0 if policy.replica => domain::limit::BACKUP_INTERVAL_S_MIN,
        0 => DAY_S,
        every_s => every_s,
    };
    let hours = (!policy.hours.is_empty()).then(|| policy.hours.parse::<Hours>()).transpose();
    let hours = hours.map_err(|_| {
        invalid(
            "policy.hours",
            "must be two different times of day, such as 22:00-06:00 or \"sat 2-5\"",
        )
    })?;
    let keep = match (&policy.keep, &store) {
        (Some(keep), _) => read_retention(keep),
        (None, _) if policy.replica => Retention::default(),
        (None, Some(_)) => Retention::BACKUPS,
        (None, None) => Retention::SNAPSHOTS,
    };
    let skip_disks = policy.skip_disks.iter().map(|disk| name("policy.skip_disks", disk));
    let (console_text, timeout_s) = (&policy.test_console_text, policy.test_timeout_seconds);
    let rules = Rules {
        store,
        copy_to: optional_name("policy.copy_to", &policy.copy_to)?,
        every_s,
        hours,
        time_zone: if policy.time_zone.is_empty() { "UTC" } else { &policy.time_zone }.to_owned(),
        keep,
        skip_disks: skip_disks.collect::<Result<_, _>>()?,
        bandwidth_mib_s: policy.bandwidth_mib_per_second,
        must_freeze: policy.must_freeze,
        max_age_s: match policy.max_age_seconds {
            0 => Rules::default_max_age_s(every_s, hours),
            max_age_s => max_age_s,
        },
        replica: policy.replica,
        paused: policy.paused,
        keep_deleted_s: policy.keep_deleted_seconds,
        test_every_s: policy.test_every_seconds,
        test: read_test(console_text, timeout_s, &TestOptions::default()),
    };
    if rules.zone().is_none() {
        let message = "is not in the node's time zone database; use a name such as Europe/Berlin";
        return Err(invalid("policy.time_zone", message));
    }
    Ok(rules)
}

/// A count that does not fit is far above the limit, so the handler refuses it.
fn read_retention(keep: &v1::Retention) -> Retention {
    let v1::Retention { last, hours, days, weeks, months, years } = *keep;
    let [last, hours, days, weeks, months, years] = [last, hours, days, weeks, months, years]
        .map(|count| u16::try_from(count).unwrap_or(u16::MAX));
    Retention { last, hours, days, weeks, months, years }
}
