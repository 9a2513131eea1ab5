//! Commands about recoveries, and their beginning.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{Recovery, Step, hosts, names, rehearsal, steps};
use crate::{
    Draft, State,
    health_check::HealthCheck,
    host::{self, HostCommand},
    id::{Digest, OperationId, ProviderId, TokenId, VmId},
    limit,
    name::Name,
    provider::ProviderCommand,
    rejected::{Reason, Rejected, Violation},
    remote::CLUSTER_KIND,
    resource::{Facts, ResourceCommand},
    table::Resource,
};

/// The number of reports that stay, of recoveries and of rehearsals each.
const REPORTS_KEPT: usize = 8;

/// The choices for a recovery or a rehearsal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RecoveryRequest {
    /// Whether it restores copies of all VMs, and removes them again.
    pub is_rehearsal: bool,
    /// The store with the backups.
    pub store: Name,
    /// Only the VMs of these projects. Empty: all.
    pub projects: Vec<Name>,
    /// Where it rents hosts. `None`: it uses those that the cluster has.
    pub cloud: Option<Cloud>,
    /// Whether it may begin although the store has a newer backup of the cluster than this state is from.
    pub ignores_newer_state: bool,
    /// The checks that a restored VM must pass.
    pub checks: Checks,
    /// The time after which it gives up, seconds.
    pub within_s: u32,
}

/// The place of a recovery's rented hosts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Cloud {
    /// The provider.
    pub provider: ProviderId,
    /// The region. `None`: the provider's only one.
    pub region: Option<String>,
    /// The only machine type. `None`: the one that holds the VMs at the lowest price.
    pub machine_type: Option<String>,
    /// See [`NewRentedHost::image`](crate::rented_host::NewRentedHost::image).
    pub image: Name,
    /// See [`NewRentedHost::ignores_places`](crate::rented_host::NewRentedHost::ignores_places).
    pub ignores_places: bool,
}

/// The tests that show a VM to be up.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Checks {
    /// The check of each VM that has none in `by_name`. `None`: it is up once its guest runs.
    pub default: Option<HealthCheck>,
    /// The checks of single VMs.
    pub by_name: BTreeMap<Name, HealthCheck>,
    /// The time for each VM to come up, once it has its disks, seconds.
    pub timeout_s: u32,
}

impl Checks {
    /// The check of the VM with this name.
    #[must_use]
    pub fn of(&self, vm: &Name) -> Option<&HealthCheck> {
        self.by_name.get(vm).or(self.default.as_ref())
    }
}

impl RecoveryRequest {
    pub(super) fn validate(&self, state: &State) -> Result<(), Rejected> {
        let Checks { default, by_name, timeout_s } = &self.checks;
        let is_valid = default.iter().chain(by_name.values()).all(HealthCheck::is_valid);
        let unknown = self.projects.iter().find(|name| !state.projects.contains_key(*name));

        let violations = [
            Violation::check_range("within_seconds", self.within_s, 1..=limit::RECOVERY_S_MAX),
            Violation::check_range("timeout_seconds", *timeout_s, 1..=limit::BOOT_TEST_S_MAX),
            Violation::check_range("checks", by_name.len(), 0..=limit::RECOVERY_VMS_MAX),
            Violation::check_range("projects", self.projects.len(), 0..=limit::PROJECTS_MAX),
            (!is_valid).then(|| Violation::new("checks", HealthCheck::EXPECTED)),
            unknown.map(|name| Violation::new("projects", format!("there is no project {name}"))),
        ];
        Rejected::check_violations(violations.into_iter().flatten().collect())
    }
}

/// The ids for one rented host. See [`NewRentedHost`](crate::rented_host::NewRentedHost).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HostIds {
    /// The VM for its machine.
    pub vm: VmId,
    /// The operation that creates that VM.
    pub operation: OperationId,
    /// The host's join token.
    pub token: TokenId,
    /// SHA-256 of the token's secret.
    pub secret_sha256: Digest,
}

/// A recovery or a rehearsal to begin.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NewRecovery {
    /// The choices.
    pub request: Arc<RecoveryRequest>,
    /// The ids for the hosts of its plan.
    pub hosts: Vec<HostIds>,
    /// The price of the plan that the user has seen, millionths of the currency. `None`: any.
    pub price_max_micros_per_hour: Option<u64>,
}

/// A command about a recovery.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum RecoveryCommand {
    /// Begin one. For a recovery, the admin confirms that the site is off.
    Begin(Box<NewRecovery>),
    /// End one early. The restores that a recovery has begun continue, and its hosts stay.
    Cancel {
        /// The recovery's number.
        number: u64,
    },
    /// The result of a guest's check.
    Checked {
        /// The guest's VM.
        vm: VmId,
        /// The number of its starts at that time.
        starts: u32,
        /// Why it has failed. `None`: it has passed.
        problem: Option<String>,
    },
}

impl ResourceCommand for RecoveryCommand {
    fn facts(&self) -> Facts {
        match self {
            RecoveryCommand::Begin(_) => Facts::ADMIN.grows(),
            RecoveryCommand::Cancel { .. } => Facts::ADMIN,
            RecoveryCommand::Checked { .. } => Facts::NODE,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        match self {
            RecoveryCommand::Begin(new) => begin(draft, &new),
            RecoveryCommand::Cancel { number } => steps::cancel(draft, number),
            RecoveryCommand::Checked { vm, starts, problem } => {
                steps::record_check(draft, vm, starts, problem.as_deref());
                Ok(())
            }
        }
    }
}

fn begin(draft: &mut Draft, new: &NewRecovery) -> Result<(), Rejected> {
    let mut row = draft.state().plan_recovery(new.request.clone())?;
    row.begun_wall_ms = draft.wall_ms();

    let price = row.machines.as_ref().map_or(0, |it| it.price_micros_per_hour);
    let count = row.machines.as_ref().map_or(0, |it| it.count);
    if new.price_max_micros_per_hour.is_some_and(|max| price > max) || new.hosts.len() < count {
        let message = "the recovery needs other hosts than when it was planned; plan it again";
        return Err(Rejected::new(Reason::PlanStale, message));
    }

    // The hosts need their projects, and a provider that is not on hold.
    if row.request.is_rehearsal {
        rehearsal::create_projects(draft, &mut row)?;
    } else {
        confirm_site_off(draft)?;
        draft.step(|draft| names::apply(draft, &row));
    }
    hosts::rent(draft, &mut row, &new.hosts)?;

    forget_oldest(draft, row.request.is_rehearsal);
    draft.reply_object(Recovery::KIND, row.number);
    draft.put(row);
    Ok(())
}

/// Records what follows from the admin's word: the site's hosts are dead, and it no longer uses its accounts.
fn confirm_site_off(draft: &mut Draft) -> Result<(), Rejected> {
    let state = draft.state();
    let hosts: Vec<_> =
        state.hosts_of_lost_site().filter_map(|host| Some((host.id, host.boot()?))).collect();

    // Another cluster may have taken over VMs, whether or not the site is off.
    let clouds = state.providers.values().filter(|it| it.kind.as_str() != CLUSTER_KIND);
    let clouds: Vec<_> = clouds.filter(|it| it.is_on_hold(state)).map(|it| it.id).collect();

    for (host, boot) in hosts {
        host::decide(draft, HostCommand::ConfirmDead { host, boot })?;
    }
    clouds.into_iter().try_for_each(|provider| ProviderCommand::Confirm { provider }.decide(draft))
}

fn forget_oldest(draft: &mut Draft, is_rehearsal: bool) {
    let rows = draft.state().recoveries.values().rev();
    let rows = rows.filter(|row| row.request.is_rehearsal == is_rehearsal).skip(REPORTS_KEPT - 1);
    let ended: Vec<_> = rows.filter(|it| it.step == Step::Ended).map(|it| it.number).collect();

    ended.into_iter().for_each(|number| draft.delete::<Recovery>(number));
}
