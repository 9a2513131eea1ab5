//! Waits for other clusters. Each has a reason, and a remedy that works even if these never respond again.

use std::fmt;

use crate::{
    State,
    name::Name,
    remote::{Content, Step},
    standby::{Standby, Switchover},
    vm::{Desired, Vm},
};

/// A host's report that its guard has no deadline for a guest.
pub const NO_SITE_LEASE: &str = "it waits for the site lease of its project";

/// A wait for another cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Wait {
    /// The event that it waits for.
    pub reason: String,
    /// The command that ends it, or leads to the next remedy.
    pub remedy: Remedy,
}

/// A user's command that ends a wait.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Remedy {
    /// `standby confirm` for this project.
    ConfirmStandby(Name),
    /// `standby set` for this project and this standby site, without a witness.
    RemoveWitness(Name, String),
    /// `standby cancel` for this project.
    CancelSwitchover(Name),
    /// `vm activate` for this project and VM.
    Activate(Name, Name),
    /// `provider confirm` for this provider.
    ConfirmProvider(Name),
}

impl fmt::Display for Wait {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}; ", self.reason)?;
        match &self.remedy {
            Remedy::ConfirmStandby(project) => write!(
                f,
                "if you know that it has not taken over and will not, run `novacron standby confirm {project}`"
            ),
            Remedy::RemoveWitness(project, to) => write!(
                f,
                "to do without the witness, run `novacron standby set {project} --to {to}` with your other options"
            ),
            Remedy::CancelSwitchover(project) => {
                write!(f, "to roll it back, run `novacron standby cancel {project}`")
            }
            Remedy::Activate(project, vm) => write!(
                f,
                "if the VM runs nowhere else, run `novacron vm activate {vm} --project {project}`"
            ),
            Remedy::ConfirmProvider(name) => {
                write!(
                    f,
                    "if no other cluster has replaced this one, run `novacron provider confirm {name}`"
                )
            }
        }
    }
}

impl State {
    /// Returns the wait that keeps a VM from starting here, while no other cluster is known to run it.
    #[must_use]
    pub fn wait_of(&self, vm: &Vm) -> Option<Wait> {
        match vm.passive() {
            Some(_) if vm.deleting || vm.cloud_role().is_some() => None,
            Some(_) => self.handover_wait(vm),
            None => self.start_wait(vm),
        }
    }

    fn handover_wait(&self, vm: &Vm) -> Option<Wait> {
        let (passive, project) = (vm.passive()?, vm.project.clone());
        let switchover = vm.handover().and_then(|_| self.standbys.get(&project)?.switchover());
        let peer = &passive.peer;
        let reason = if passive.content == Content::Unknown {
            format!("this cluster was restored, and the VM may be active elsewhere ({peer})")
        } else if switchover.is_some() || vm.outgoing()?.step == Step::Activate {
            format!("it is being handed over to cluster {peer}")
        } else {
            return None;
        };
        let remedy = match switchover {
            Some(Switchover::Sending(_)) => Remedy::CancelSwitchover(project),
            Some(Switchover::Committed) | None => Remedy::Activate(project, vm.name.clone()),
        };
        Some(Wait { reason, remedy })
    }

    fn start_wait(&self, vm: &Vm) -> Option<Wait> {
        let is_off = || self.instance_of(vm.id).is_some_and(|it| it.phase.is_powered_off());
        if vm.remote.is_some() && vm.desired == Desired::Running && is_off() {
            if self.awaits_standby(vm) {
                let site = self.peer_name(&self.outbound(&vm.project)?.to);
                let reason = format!("it starts when cluster {site} responds");
                return Some(Wait { reason, remedy: Remedy::ConfirmStandby(vm.project.clone()) });
            }
            let awaited = self.awaited(vm.id).map(|awaited| awaited.reason.as_str());
            let failure = awaited.or(self.instance_of(vm.id)?.failure.as_deref());
            if self.needs_site_lease(vm) && failure.is_some_and(|it| it.contains(NO_SITE_LEASE)) {
                let remedy = self.lease_remedy(self.standbys.get(&vm.project)?)?;
                return Some(Wait { reason: NO_SITE_LEASE.to_owned(), remedy });
            }
        }
        let name = self.possible_owner(vm)?.name.clone();
        let reason = format!(
            "it may have migrated to cluster {name} before this one was restored, so delete it or start it"
        );
        Some(Wait { reason, remedy: Remedy::ConfirmProvider(name) })
    }

    /// The next step towards the end of a standby's site lease.
    fn lease_remedy(&self, row: &Standby) -> Option<Remedy> {
        let (to, project) = (&row.outbound.as_ref()?.to, row.project.clone());
        row.lease()?;
        let held = self.providers.get(&to.provider).filter(|it| it.is_on_hold(self));
        Some(if self.can_end_lease(row) {
            Remedy::ConfirmStandby(project)
        } else if let Some(provider) = held {
            Remedy::ConfirmProvider(provider.name.clone())
        } else {
            Remedy::RemoveWitness(project, format!("{}/{}", self.peer_name(to), to.project))
        })
    }

    /// Returns the wait that keeps a standby from being deleted: its switchover, or its site lease.
    #[must_use]
    pub fn standby_wait(&self, row: &Standby) -> Option<Wait> {
        let project = &row.project;
        if row.switchover().is_some() {
            let mut vms = self.vms_in(project).filter(|vm| vm.handover().is_some());
            let Wait { remedy, .. } = vms.find_map(|vm| self.handover_wait(vm))?;
            return Some(Wait { reason: format!("project {project} is switching over"), remedy });
        }
        let reason = "the standby site would fail over when the site lease expires".to_owned();
        Some(Wait { reason, remedy: self.lease_remedy(row)? })
    }
}
