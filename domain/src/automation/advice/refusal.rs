//! Checks whether a change is possible now. The planner, the stored plan and the start of a change share these rules.

use std::collections::{BTreeMap, BTreeSet};

use super::{AdviceChange, AdviceMode, AdviceSubject, HostGoal, Shape, replace, resize};
use crate::{
    Feature, State,
    conflicts::Act,
    host::Capacity,
    id::{HostId, VmId},
    instance::{Phase, is_allowed_on},
    label, limit, released,
    rental::Rental,
    vm::{self, Affinity, Desired, Vm},
};

/// Returns the reason as an error unless the condition holds.
pub(super) fn require(condition: bool, reason: &str) -> Result<(), String> {
    if condition { Ok(()) } else { Err(reason.to_owned()) }
}

impl State {
    /// Whether advice is changing a VM or host, or has done so within [`limit::ADVICE_REST_MS`].
    #[must_use]
    pub fn is_resting(&self, subject: AdviceSubject) -> bool {
        self.advice_about(subject).any(|row| {
            let is_recent = row.age_ms(self) < limit::ADVICE_REST_MS;
            row.status.is_running() || (row.has_begun() && is_recent)
        })
    }

    /// Whether advice is changing a VM or host, or it rests after rebalancing.
    #[must_use]
    pub fn was_rebalanced(&self, subject: AdviceSubject) -> bool {
        self.running_advice_about(subject).is_some() || self.rebalance_rest_left_ms(subject) > 0
    }

    /// The time until a VM or host may be rebalanced again, milliseconds.
    #[must_use]
    pub fn rebalance_rest_left_ms(&self, subject: AdviceSubject) -> u64 {
        if !self.has(Feature::Balancing) {
            return released::protocol7::rebalance_rest_left_ms(self, subject);
        }
        let AdviceSubject::Vm(vm) = subject else { return 0 };

        // A drain or a user may have taken the VM to a host that balancing has not chosen.
        let host = self.instance_of(vm).map(|instance| instance.host);
        let is_source_or_target = |change: &AdviceChange| {
            host.is_none_or(|host| {
                change.subject() == AdviceSubject::Host(host)
                    || change.moves().contains(&(vm, host))
            })
        };

        let reliefs = self.advice_about(subject).filter(|row| {
            row.has_begun()
                && row.proposal.change.is_relief()
                && is_source_or_target(&row.proposal.change)
        });
        reliefs
            .map(|row| limit::REBALANCE_REST_MS.saturating_sub(row.age_ms(self)))
            .max()
            .unwrap_or(0)
    }

    /// Whether the label `no-advice` keeps advice from resizing or moving a VM.
    #[must_use]
    pub fn is_exempt_from_advice(&self, vm: &Vm) -> bool {
        self.has(Feature::FlagLabels) && label::flag(self, &vm.spec.labels, "no-advice").is_some()
    }

    /// Whether advice may restart the VM with another size or machine type.
    #[must_use]
    pub fn may_resize(&self, vm: &Vm) -> bool {
        self.check_advisable(vm).is_ok()
    }

    /// Whether advice may give the rented VM new disks in another region or on an own host.
    #[must_use]
    pub fn may_recreate(&self, vm: &Vm) -> bool {
        self.instance_of(vm.id).is_some_and(|instance| instance.rental.is_some())
            && replace::check_disposable(self, vm).is_ok()
            && self.may_resize(vm)
    }

    /// Returns why the change cannot begin now. For a VM, the members of its project may read the reason.
    #[must_use]
    pub fn advice_refusal(&self, change: &AdviceChange) -> Option<String> {
        match change {
            AdviceChange::Vm { vm, from, to } => self.check_vm_change(*vm, from, to).err(),
            AdviceChange::Migrate { vm, from, to } => {
                self.check_disk_migration(*vm, from, to).err()
            }
            AdviceChange::Host { host, goal, moves } => self.check_moves(*host, *goal, moves).err(),
        }
    }

    /// Refuses unless the VM's guest runs and nothing else is happening to it.
    pub(super) fn check_steady(&self, vm: &Vm) -> Result<(), String> {
        let instance = self.instance_of(vm.id).filter(|it| it.phase == Phase::Running);
        let instance = instance.filter(|_| vm.desired == Desired::Running && !vm.deleting);
        require(
            self.is_reachable(instance.ok_or("the VM is not running")?),
            "the VM's host is unreachable",
        )?;
        let is_idle = self.ensure_allowed(vm, Act::Advise).is_ok();
        require(is_idle && self.secondary_of(vm.id).is_none(), "the VM is busy")
    }

    fn check_advisable(&self, vm: &Vm) -> Result<(), String> {
        let is_on =
            self.projects.get(&vm.project).is_some_and(|it| it.advice.mode != AdviceMode::Off);
        require(is_on, "the project has switched advice off")?;
        require(!self.is_exempt_from_advice(vm), "the VM has the label no-advice")?;
        require(vm.group.is_none(), "the VM belongs to a group")?;
        require(vm.spec.until_wall_ms.is_none(), "the VM expires")?;
        require(vm.spec.rent.as_ref().is_none_or(|rent| !rent.spot), "the VM uses spot machines")?;
        self.check_steady(vm)?;
        // A restart would apply a pending update earlier than the user has planned.
        let is_current = self.instance_of(vm.id).is_some_and(|it| {
            it.generation == vm.generation || (it.rental.is_some() && vm.generation == 1)
        });
        require(is_current, "the VM has an update that waits for its next start")?;
        require(
            !self.is_resting(AdviceSubject::Vm(vm.id)),
            "other advice has changed the VM recently",
        )
    }

    fn check_vm_change(&self, id: VmId, from: &Shape, to: &Shape) -> Result<(), String> {
        let vm = self.vms.get(&id).ok_or("the VM was deleted")?;
        require(self.shape_of(vm).is_some_and(|now| now.matches(from)), "the VM has changed")?;
        require(!from.matches(to), "nothing would change")?;
        self.check_advisable(vm)?;
        let needs = self.needs_of(id);
        let has_cpu = needs.is_some_and(|it| it.cpu_millicores <= u64::from(to.vcpus) * 1000);
        require(to.vcpus >= from.vcpus || has_cpu, "the VM may need its CPUs")?;
        let has_memory =
            needs.and_then(|it| it.memory_mib).is_some_and(|mib| mib <= u64::from(to.memory_mib));
        require(to.memory_mib >= from.memory_mib || has_memory, "the VM may need its memory")?;
        let rental = if from.host == to.host {
            resize::check(self, vm, to)?
        } else {
            require(from.machine_type.is_some(), "the VM is not rented")?;
            replace::check(self, vm, to)?
        };
        let old = self.instance_of(id).and_then(|instance| instance.rental.as_deref());
        let before = self.avoidable_price(vm, from.host, old);
        let after = self.avoidable_price(vm, to.host, rental.as_ref());
        require(old.is_none() || after < before, "it would save nothing")
    }

    /// The hourly price of a machine with its disks and address, without what a commitment pays anyway.
    fn avoidable_price(&self, vm: &Vm, host: HostId, rental: Option<&Rental>) -> u64 {
        let zone = self.hosts.get(&host).and_then(|host| host.zone());
        let Some((zone, rental)) = zone.zip(rental) else { return 0 };
        let is_paid = self.is_committed(vm, zone, &rental.machine_type, rental.vcpus);
        let machine = if is_paid { 0 } else { rental.price_micros_per_hour };
        machine.saturating_add(self.extra_prices(vm, zone).total())
    }

    /// Checks that the targets can take the VMs. Each migration checks that again when it reserves its target.
    fn check_moves(
        &self,
        id: HostId,
        goal: HostGoal,
        moves: &[(VmId, HostId)],
    ) -> Result<(), String> {
        let host = self.hosts.get(&id).ok_or("the host was removed")?;
        let vms: BTreeSet<_> = moves.iter().map(|(vm, _)| *vm).collect();
        require(
            vms.len() == moves.len() && vms.len() <= limit::BATCH_MAX,
            "it has too many moves",
        )?;
        let rests = |subject| match goal {
            HostGoal::Relieve | HostGoal::AddHost => self.was_rebalanced(subject),
            HostGoal::Sleep | HostGoal::MakeRoom => self.is_resting(subject),
        };
        require(!rests(AdviceSubject::Host(id)), "other advice has changed the host recently")?;
        if goal == HostGoal::Sleep {
            self.sleep_refusal(host).map_or(Ok(()), Err)?;
            require(self.may_advise_sleep(host), "the host is closed, or was needed recently")?;
            require(self.instances_on(id).all(|it| vms.contains(&it.vm)), "the host has new VMs")?;
        } else if goal != HostGoal::AddHost {
            require(!moves.is_empty(), "nothing would change")?;
        }
        let mut allocated: BTreeMap<HostId, Capacity> = BTreeMap::new();
        for (index, (vm, to)) in moves.iter().enumerate() {
            let instance = self.instance_of(*vm).filter(|instance| instance.host == id);
            let (vm, instance) = self.vms.get(vm).zip(instance).ok_or("a VM has left the host")?;
            vm::ensure_migratable(self, vm).map_err(|rejected| rejected.message)?;
            if self.is_exempt_from_advice(vm) {
                return Err(format!("VM {} has the label no-advice", vm.name));
            }
            if rests(AdviceSubject::Vm(vm.id)) {
                return Err(format!("other advice has changed VM {} recently", vm.name));
            }
            let target = self.hosts.get(to).filter(|it| it.id != id && it.zone().is_none());
            let Some(target) = target.filter(|it| it.is_schedulable()) else {
                return Err(format!("the target of VM {} no longer takes VMs", vm.name));
            };
            let used = allocated.entry(*to).or_insert_with(|| self.allocated_on(*to));
            let needed = self.migration_capacity(instance);
            if !needed.fits(target.allocatable(), *used) {
                return Err(format!("VM {} no longer fits on its target", vm.name));
            }
            // The drain of a host that goes to sleep finds other targets.
            let is_checked = self.has(Feature::Balancing) && goal != HostGoal::Sleep;
            let is_allowed = || {
                let after_earlier_moves = Affinity::of(self, vm, &moves[..index]);
                is_allowed_on(self, vm, target)
                    && after_earlier_moves.anti_affinity_refusal(target).is_none()
            };
            if is_checked && !is_allowed() {
                return Err(format!(
                    "the placement rules of VM {} exclude its target now",
                    vm.name
                ));
            }
            *used = used.plus(needed);
        }
        Ok(())
    }
}
