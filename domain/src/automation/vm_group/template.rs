//! Templates: their checks, their trial, and the creation of members from them.

use std::sync::Arc;

use newtype_uuid::GenericUuid;
use serde::{Deserialize, Serialize};

use super::{HealthCheck, Membership, VmGroup};
use crate::{
    Draft, State,
    admission::{self, Admitted},
    id::{Digest, ImageId, OperationId, VmId},
    limit,
    name::Name,
    network,
    principal::Principal,
    project::{self, Project, Quota},
    rejected::{Reason, Rejected, Violation},
    vm::{self, NewVm, Origin, Vm, VmSpec},
};

/// The hexadecimal digits that follow the group's name in a member's name.
const SUFFIX_LEN: usize = 5;
/// The longest name of a group.
pub(super) const NAME_LEN_MAX: usize = 63 - 1 - SUFFIX_LEN;

/// One version of the spec of a group's members.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Template {
    /// Counts from 1. A template keeps its version when a rollback returns to it.
    pub version: u32,
    /// The spec, which members share.
    pub spec: Arc<VmSpec>,
    /// The group's check while this template was the current one. A rollback restores it.
    pub health_check: Option<HealthCheck>,
    /// Whether its author had a role in the project only. New members then get only what the project is still offered,
    /// and count against its share of the cluster's VMs.
    pub restricted: bool,
    /// Whether one of its members has been healthy.
    pub was_healthy: bool,
}

/// A template whose members failed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RolledBack {
    /// The template, for a retry.
    pub template: Template,
    /// The message for users, with the problem of a failed member.
    pub reason: String,
    /// The time of the rollback, Unix milliseconds.
    pub wall_ms: u64,
}

pub(super) fn is_spot(spec: &VmSpec) -> bool {
    spec.rent.as_ref().is_some_and(|rent| rent.spot)
}

impl Template {
    /// The names of its image and its CDs.
    pub(crate) fn images(&self) -> impl Iterator<Item = &Name> {
        self.spec.cdroms.iter().flatten().chain([&self.spec.image])
    }

    /// The same template for members that must not be spot machines.
    pub(super) fn without_spot(&self) -> Template {
        let mut spec = VmSpec::clone(&self.spec);
        spec.rent.iter_mut().for_each(|rent| rent.spot = false);
        Template { spec: Arc::new(spec), ..self.clone() }
    }
}

impl VmGroup {
    /// Begins the time of the template's trial again, if anything depends on its end.
    pub(super) fn extend_trial(&mut self, state: &State) {
        let is_on_trial = self.fallback.is_some() || self.failures > 0;
        self.trial_until_ms = is_on_trial.then_some(state.now_ms + limit::TEMPLATE_TRIAL_MS);
    }

    /// Makes `template` the current one, without failures. Returns the previous one.
    pub(super) fn switch_to(&mut self, state: &State, template: Template) -> Template {
        (self.failures, self.backoff_until_ms) = (0, 0);
        self.failed_hosts.clear();
        self.extend_trial(state);
        std::mem::replace(&mut self.template, template)
    }
}

impl State {
    /// A group that creates members from this image, or would after a rollback.
    pub(crate) fn group_using_image(&self, image: ImageId) -> Option<&Arc<VmGroup>> {
        self.vm_groups.values().find(|group| {
            let names = group.templates().flat_map(Template::images);
            names.filter_map(|name| self.image_in(&group.project, name)).any(|it| it.id == image)
        })
    }

    /// Returns why a member cannot be created now. It tries on a copy of the state, so it misses no check.
    pub(super) fn member_refusal(&self, group: &VmGroup, template: &Template) -> Option<Rejected> {
        if self.node_with_full_disk().is_some() {
            let message = "the data disk of a node is full; ask an admin of the cluster";
            return Some(Rejected::new(Reason::DiskFull, message));
        }
        create_member(&mut dry_run(self), group, template, dry_run_ids()).err()
    }
}

fn dry_run(state: &State) -> Draft {
    Draft::new(state.clone(), Principal::Node(0), state.last_wall_ms)
}

fn dry_run_ids() -> (VmId, OperationId) {
    (VmId::max(), OperationId::max())
}

/// The end of the name of the member with this id.
pub(crate) fn name_suffix(id: VmId) -> String {
    Digest::fast_hash(&[id.as_untyped_uuid().as_bytes()]).to_string()[..SUFFIX_LEN].to_owned()
}

/// Creates and starts a member.
pub(super) fn create_member(
    draft: &mut Draft,
    group: &VmGroup,
    template: &Template,
    (id, operation): (VmId, OperationId),
) -> Result<(), Rejected> {
    let (state, project) = (draft.state(), &group.project);
    if template.restricted {
        let offers = state.projects.get(project).map(|project| &project.offers);
        admission::admit(state, project, offers, &template.spec, Admitted::Nothing)?;
        project::check_share::<Vm>(state, project, "VMs", limit::VMS_MAX)?;
    }
    let wanted = format!("{}-{}", group.name, name_suffix(id));
    let name = Name::unused(&wanted, |name| state.vm_named(project, name).is_some());
    let (project, spec) = (project.clone(), template.spec.clone());
    let origin = Origin::Member(Membership::new(group.id, template.version));
    NewVm { id, project, name, spec, start: true, operation, origin }.create(draft).map(drop)
}

/// Checks a group's template and published ports. A full quota is no error: the group then waits.
pub(super) fn check(state: &State, group: &VmGroup) -> Result<(), Rejected> {
    Rejected::check_violations(single_vm_fields(&group.template.spec))?;
    if vm::has_empty_root(state, &group.project, &group.template.spec) {
        let message =
            "a member cannot begin with an empty disk; install one VM, and make an image from it";
        Rejected::check_violations(vec![Violation::new("template.image", message)])?;
    }
    let earlier = state.vm_groups.get(&group.id).into_iter().flat_map(|old| old.templates());
    let earlier: Vec<_> = earlier.map(|template| &*template.spec).collect();
    state.check_not_retired(&group.project, "template", &group.template.spec, &earlier)?;
    let old_limits = state.vm_groups.get(&group.id).map(|old| old.template.spec.disk_limits);
    state.check_disk_maximum(
        &group.project,
        "template",
        group.template.spec.disk_limits,
        old_limits,
    )?;
    Rejected::check_violations(network::reach_violations(state, group))?;
    let mut draft = dry_run(state);
    if let Some(project) = state.projects.get(&group.project) {
        // A device quota of 0 is still an error.
        let kinds = project.device_quota.iter().filter(|(_, quota)| **quota > 0);
        let device_quota = kinds.map(|(kind, _)| (kind.clone(), u32::MAX)).collect();
        draft.put(Project { quota: Quota::default(), device_quota, ..Project::clone(project) });
    }
    if let Err(refusal) = create_member(&mut draft, group, &group.template, dry_run_ids()) {
        let renamed = refusal.violations.iter().map(|violation| {
            Violation::new(violation.field.replacen("spec", "template", 1), &*violation.message)
        });
        Rejected::check_violations(renamed.collect())?;
        return Err(refusal);
    }
    let sample = vm::find_vm(&draft, dry_run_ids().0, None)?;
    Rejected::check_violations(network::group_violations(draft.state(), group, &sample))
}

/// The fields that suit only a single VM.
fn single_vm_fields(spec: &VmSpec) -> Vec<Violation> {
    let mut violations = Vec::new();
    let mut refuse = |is_set: bool, field: &str, remedy: &str| {
        let message = format!("suits only a single VM; {remedy}");
        violations.extend(is_set.then(|| Violation::new(format!("template.{field}"), message)));
    };
    refuse(!spec.publish.is_empty(), "publish", "publish the ports of the group instead");
    refuse(spec.until_wall_ms.is_some(), "until", "set the group's count for a time instead");
    refuse(spec.deletion_protection, "deletion_protection", "protect single members instead");
    for (at, nic) in spec.nics.iter().enumerate() {
        let remedy = "leave it out, and each member gets its own";
        refuse(nic.address.is_some(), &format!("nics[{at}].address"), remedy);
        refuse(nic.mac.is_some(), &format!("nics[{at}].mac"), remedy);
    }
    violations
}
