//! Silences suppress notifications about matching alerts for a while. The alerts still exist.

use serde::{Deserialize, Serialize};

use super::Alert;
use crate::{
    Draft, Revision, State, limit,
    name::Name,
    principal::Principal,
    rejected::{Rejected, Violation},
    table::{Resource, identify},
};

/// Suppresses notifications about the alerts that match all its filters.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Silence {
    /// Unique in the cluster; also the silence's key.
    pub name: Name,
    /// Matches the alerts of this rule. `None`: any rule.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rule: Option<Name>,
    /// Matches the alerts of this project. `None`: any alert, with or without a project.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub project: Option<Name>,
    /// Matches the alerts whose subject has this name. `None`: any subject.
    #[serde(rename = "of", default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<Name>,
    /// Expiry: wall time, Unix milliseconds.
    pub until_wall_ms: u64,
    /// The author's reason; never empty.
    pub reason: String,
    /// The principal that set it.
    pub author: Principal,
    /// The entry that changed it last.
    pub revision: Revision,
}

impl Resource for Silence {
    identify! { "silence", |row| key: Name = row.name.clone(), name: row.name.as_str(), project: row.project.as_ref() }

    // A silence expires by itself, so it does not block the deletion of its project.
    const BLOCKS_PROJECT_DELETION: bool = false;

    fn text_bytes(&self) -> usize {
        self.reason.len()
    }
}

impl State {
    /// Returns a silence that matches the alert at this wall time.
    #[must_use]
    pub fn silence_of(&self, alert: &Alert, wall_ms: u64) -> Option<&Silence> {
        let applies = |silence: &&Silence| {
            let matches_filter = |wanted: &Option<Name>, actual: &str| {
                wanted.as_ref().is_none_or(|wanted| wanted.as_str() == actual)
            };
            wall_ms < silence.until_wall_ms
                && matches_filter(&silence.rule, alert.rule.as_str())
                && matches_filter(&silence.project, alert.project.as_ref().map_or("", Name::as_str))
                && matches_filter(&silence.subject, &alert.name)
        };
        self.silences.values().map(|silence| &**silence).find(applies)
    }
}

pub(super) fn set(draft: &mut Draft, silence: Silence) -> Result<(), Rejected> {
    let mut violations = Vec::new();
    let mut refuse = |field: &str, message: String| violations.push(Violation::new(field, message));
    let (now_ms, max_ms) = (draft.wall_ms(), limit::SILENCE_MS_MAX);
    if silence.until_wall_ms <= now_ms {
        refuse("what.until", "is in the past".to_owned());
    } else if silence.until_wall_ms > now_ms + max_ms {
        refuse("what.until", format!("is more than {} days away", max_ms / 86_400_000));
    }
    if silence.reason.trim().is_empty() || silence.reason.len() > limit::ALERT_SUMMARY_BYTES_MAX {
        let max = limit::ALERT_SUMMARY_BYTES_MAX;
        refuse("what.reason", format!("must be 1 to {max} bytes; say why the alerts are silenced"));
    }
    Rejected::check_violations(violations)?;
    let state = draft.state();
    if !state.silences.contains_key(&silence.name) {
        draft.ensure_below_limit("silences", state.silences.len(), limit::SILENCES_MAX)?;
    }
    draft.reply_object(Silence::KIND, &silence.name);
    let author = draft.principal().clone();
    draft.put(Silence { author, ..silence });
    Ok(())
}

pub(super) fn delete(draft: &mut Draft, name: Name) -> Result<(), Rejected> {
    if !draft.state().silences.contains_key(&name) {
        return Err(Rejected::not_found(Silence::KIND, name));
    }
    draft.reply_object(Silence::KIND, &name);
    draft.delete::<Silence>(name);
    Ok(())
}
