//! Projects: namespaces with their own members, quota and network.

mod command;
mod decide;
mod offers;
mod quota;
mod share;
mod usage;

pub use command::ProjectCommand;
pub use offers::Offers;
pub(crate) use offers::{forget_provider, is_project_scoped, offers_for_caller};
pub use quota::Quota;
pub(crate) use quota::{
    check_operation_quota, check_snapshot_quota, check_vm_quota, check_volume_quota,
};
pub(crate) use share::{check_count, check_row_limit, check_share};
pub use usage::Usage;
pub(crate) use usage::{
    allocation_before, allocation_changed, operation_changed, snapshot_changed, vm_changed,
    volume_changed,
};

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Feature, Revision, State,
    advice::AdvicePolicy,
    device::Counts,
    label::LabelKey,
    limit,
    name::Name,
    rejected::{Rejected, Violation},
    scope::CommandScope,
    table::{Resource, identify},
    vm::DiskLimits,
};

/// A project.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Project {
    /// Also its key.
    pub name: Name,
    /// The most that it may use.
    #[serde(default, skip_serializing_if = "Quota::is_unlimited")]
    pub quota: Quota,
    /// The bridges, pools, host labels and providers that its members may use.
    #[serde(default, skip_serializing_if = "Offers::is_empty")]
    pub offers: Offers,
    /// Whether its VMs have a `nat` network of their own on each host, which no other project reaches.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub isolated: bool,
    /// The entry that created it. Anything older belonged to an earlier project with the same name. Since protocol 5.
    #[serde(rename = "made", default, skip_serializing_if = "is_unknown")]
    pub created_revision: Revision,
    /// The most that its rented machines may cost in a calendar month, millionths of the currency.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub budget_micros: Option<u64>,
    /// The label of VMs by which its bills are split.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cost_label: Option<LabelKey>,
    /// Notes for its members.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub description: String,
    /// Whether `nat` is a network that spans hosts for its new VMs. Since protocol 6.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub nat_spans_hosts: bool,
    /// Its rules for advice about its VMs.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub advice: AdvicePolicy,
    /// Whether its new VMs and volumes must be encrypted.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub requires_encryption: bool,
    /// The most devices of each kind that its VMs may have; none of other kinds.
    #[serde(default, skip_serializing_if = "Counts::is_empty")]
    pub device_quota: Counts,
    /// The highest rates of the disks of each of its VMs on own hosts.
    #[serde(default, skip_serializing_if = "DiskLimits::is_unlimited")]
    pub disk_limits: DiskLimits,
    /// The entry that changed it last.
    pub revision: Revision,
}

fn is_unknown(created_revision: &Revision) -> bool {
    *created_revision == Revision::ZERO
}

impl Project {
    /// Creates a project without a quota.
    #[must_use]
    pub(crate) fn new(name: Name, isolated: bool) -> Project {
        let (quota, offers) = (Quota::default(), Offers::default());
        let (created_revision, revision) = (Revision::ZERO, Revision::ZERO);
        let (budget_micros, cost_label) = (None, None);
        Project {
            name,
            quota,
            offers,
            isolated,
            created_revision,
            budget_micros,
            cost_label,
            description: String::new(),
            nat_spans_hosts: false,
            advice: AdvicePolicy::default(),
            device_quota: Counts::new(),
            disk_limits: DiskLimits::default(),
            requires_encryption: false,
            revision,
        }
    }

    /// Whether it may have its own credentials. A credential gives access to the project's VMs, so these must not reach
    /// other projects. The default project is allowed too; it shares its network with all projects that are not
    /// isolated.
    fn may_have_credentials(&self) -> bool {
        self.isolated || self.name == Name::default_project()
    }
}

impl Resource for Project {
    identify! { "project", |row| key: Name = row.name.clone(), name: row.name.as_str(), project: Some(&row.name) }

    // A project's own row does not block its deletion.
    const BLOCKS_PROJECT_DELETION: bool = false;

    fn text_bytes(&self) -> usize {
        self.description.len()
    }
}

fn find_project<'a>(state: &'a State, name: &Name) -> Result<&'a Arc<Project>, Rejected> {
    state.projects.get(name).ok_or_else(|| Rejected::not_found(Project::KIND, name))
}

/// Creates a project, unless the limit is reached.
pub(crate) fn create(draft: &mut Draft, name: Name) -> Result<(), Rejected> {
    let state = draft.state();
    draft.ensure_below_limit("projects", state.projects.len(), limit::PROJECTS_MAX)?;
    let isolated = state.has(Feature::Tenants);
    let created_revision = if isolated { draft.revision() } else { Revision::ZERO };
    let nat_spans_hosts = state.has(Feature::Networks);
    draft.put(Project { created_revision, nat_spans_hosts, ..Project::new(name, isolated) });
    Ok(())
}

/// Refuses a credential for a project whose VMs reach those of others.
pub(crate) fn may_have_credentials(state: &State, name: &Name) -> Result<(), Rejected> {
    crate::hooks::ensure_open_to_roles(state, name)?;

    if find_project(state, name)?.may_have_credentials() {
        return Ok(());
    }
    let message = format!(
        "{name} shares a network with other projects; isolate it first with `novacron project update {name} --isolated true`"
    );
    Rejected::check_violations(vec![Violation::new("project", message)])
}

/// The name of the canaries' project, and of their image.
#[must_use]
pub fn canary_name() -> Name {
    Name::new("canary").expect("the literal is a name")
}

impl CommandScope {
    /// A project, or an object to be created in it.
    pub(crate) fn project(name: &Name) -> CommandScope {
        CommandScope::object(Project::KIND, name, Some(name))
    }
}
