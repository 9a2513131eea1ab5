//! Commands that create, update and delete projects.

use serde::{Deserialize, Serialize};

use super::{Offers, Quota, decide};
use crate::{
    Draft, Revision,
    advice::AdvicePolicy,
    device::Counts,
    label::LabelKey,
    name::Name,
    patch::Patch,
    rejected::Rejected,
    resource::{Facts, ResourceCommand},
    vm::DiskLimits,
};

/// A command about a project.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[expect(clippy::large_enum_variant, reason = "project commands are rare and short-lived")]
pub enum ProjectCommand {
    /// Create a project.
    Create {
        /// The new project's name, unique in the cluster.
        name: Name,
    },
    /// Change what it may use. Fields that are `None` stay unchanged.
    Update {
        /// The project's name.
        name: Name,
        /// See [`Project::quota`](super::Project::quota).
        quota: Option<Quota>,
        /// See [`Project::offers`](super::Project::offers).
        offers: Option<Box<Offers>>,
        /// See [`Project::isolated`](super::Project::isolated).
        isolated: Option<bool>,
        /// The revision that the change is based on.
        etag: Option<Revision>,
        /// See [`Project::budget_micros`](super::Project::budget_micros).
        #[serde(default, skip_serializing_if = "Patch::is_keep")]
        budget_micros: Patch<u64>,
        /// See [`Project::cost_label`](super::Project::cost_label).
        #[serde(default, skip_serializing_if = "Patch::is_keep")]
        cost_label: Patch<LabelKey>,
        /// See [`Project::description`](super::Project::description).
        #[serde(default, skip_serializing_if = "Option::is_none")]
        description: Option<String>,
        /// See [`Project::advice`](super::Project::advice). Setting it also resumes a policy that has paused.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        advice: Option<AdvicePolicy>,
        /// See [`Project::requires_encryption`](super::Project::requires_encryption).
        #[serde(default, skip_serializing_if = "Option::is_none")]
        requires_encryption: Option<bool>,
        /// The entries of [`Project::device_quota`](super::Project::device_quota) that change; 0 removes one.
        #[serde(default, skip_serializing_if = "Counts::is_empty")]
        device_quota: Counts,
        /// See [`Project::disk_limits`](super::Project::disk_limits).
        #[serde(default, skip_serializing_if = "Option::is_none")]
        disk_limits: Option<DiskLimits>,
    },
    /// Delete an empty project.
    Delete {
        /// The project's name.
        name: Name,
    },
}

impl ResourceCommand for ProjectCommand {
    fn facts(&self) -> Facts {
        match self {
            ProjectCommand::Create { .. } => Facts::ADMIN.grows(),
            ProjectCommand::Update { .. } | ProjectCommand::Delete { .. } => Facts::ADMIN,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        decide::decide(draft, self)
    }
}
