//! The checks of a walk. They use what the hosts run, and not what the clusters believe.

use std::sync::Arc;

use novacron_domain::{
    backup::Coverage,
    backup_store::StoreCommand,
    host::{DiskUsage, FileSystemUsage, HostCommand, Schedule},
    instance::Action,
    instance::Instance,
    invariant,
    network::LinkCommand,
    operation::{OperationCommand, Status},
    provider::ProviderCommand,
    reference::Target,
    remote::{Content, RemoteCommand},
    replica::{ReplicaState, ReplicaStatus},
    setting::SettingCommand,
    shutdown::ShutdownCommand,
    standby::StandbyCommand,
    vm::{Desired, Nic, Vm, VmCommand},
    wait::{Remedy, Wait},
};

use super::{
    setup::{add_peer, set_policies, set_standby},
    *,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Violation {
    Bug,
    Invariant,
    RunsTwice,
    DeletedUnasked,
    MissingProvider,
    MissingCheckpoint,
    MissingStandby,
    StandbyCopyStops,
    ReplicaStops,
    BackupStops,
    TemporaryVmIsCopied,
    NoWayOut,
    ExceedsBudget,
}

/// The reasons for an old copy that a user has caused, and that name their remedy.
const CAUSED_BY_USERS: &[&str] = &[
    "give it the label",
    "is active in cluster",
    "before a restore of its cluster",
    "older copy of volume",
    "there is no network",
    "no firewall",
    "is not offered",
    "start or reboot it",
    "undelete it, or purge it",
];

fn takeovers(term: Term) -> u64 {
    term.as_u64() >> 32
}

/// Whether a VM or volume of the other site's own has a name, port or address that the VM's copy needs.
fn has_rival(state: &State, vm: &Vm, other: &State) -> bool {
    let is_own = |it: &Vm| it.id != vm.id && (it.incoming().is_none() || it.is_being_imported());
    let vms = other.vms.values().chain(other.deleted_vms.values().map(|it| &it.vm));
    let has_port_or_address = |it: &Vm| {
        let is_taken = |nic: &Nic| it.addresses.iter().any(|it| nic.address == Some(it.ipv4));
        it.spec.publish.iter().any(|it| vm.spec.publish.iter().any(|own| own.port == it.port))
            || vm.spec.nics.iter().any(is_taken)
    };
    let volumes = state
        .volumes_of(vm.id)
        .filter_map(|own| other.volume_named(&project(), &own.name).filter(|it| it.id != own.id));
    other.vm_named(&project(), &vm.name).is_some_and(|it| is_own(it))
        || vms.filter(|it| is_own(it)).any(|it| has_port_or_address(it))
        || volumes
            .into_iter()
            .any(|it| it.attached.is_none_or(|it| other.vms[&it.vm].incoming().is_none()))
}

impl Walk {
    pub(super) fn violate(&mut self, kind: Violation, text: impl std::fmt::Display) {
        let text = format!("at {} s: {text}", self.now_ms / 1_000);
        self.violations.entry(kind).or_insert(text);
    }

    pub(super) fn trust_all(&mut self) {
        for Site { state, .. } in &self.sites {
            self.trusted.extend(state.vms.keys().chain(state.deleted_vms.keys()));
        }
    }

    /// The VM, if a site runs its guest on the real networks.
    fn serving(&self, at: usize, vm: VmId) -> Option<Arc<Vm>> {
        let site = &self.sites[at];
        let is_running = site.guests.values().any(|it| it.vm == vm && it.is_running);
        site.state.vms.get(&vm).filter(|it| is_running && it.isolation().is_none()).cloned()
    }

    /// No guest runs beside another, or after another site has taken it over. If a user has caused that, it ends within
    /// a few plans.
    pub(super) fn check_guests(&mut self) {
        let states = [0, 1].map(|at| self.state(at));
        for vm in states.iter().flat_map(|it| it.vms.values()) {
            let term = self.terms.entry(vm.id).or_default();
            *term = vm.remote_term().max(*term);
        }
        for (at, state) in states.iter().enumerate() {
            for vm in state.vms.keys().filter_map(|vm| self.serving(at, *vm)).collect::<Vec<_>>() {
                let (own, rival) = (takeovers(vm.remote_term()), self.serving(1 - at, vm.id));
                let is_stale = rival.is_some() || own < takeovers(self.terms[&vm.id]);
                let can_learn = rival.is_some_and(|it| takeovers(it.remote_term()) > own)
                    && self.is_up(at)
                    && self.calls(at, 1 - at)
                    && state.outbound(&project()).is_some();
                let steps = self.steps_twice.remove(&vm.id).filter(|_| can_learn).unwrap_or(0);
                if is_stale && !self.trusted.contains(&vm.id) || steps > 5 {
                    self.violate(
                        Violation::RunsTwice,
                        format!("site {at} runs {} {}", vm.name, vm.id),
                    );
                }
                self.steps_twice.extend(can_learn.then_some((vm.id, steps + 1)));
            }
            self.check_rows(at, state);
        }
    }

    fn check_rows(&mut self, at: usize, state: &State) {
        if let Some(Err(violation)) = self.rng.one_in(4).then(|| invariant::check(state)) {
            self.violate(Violation::Invariant, violation);
        }
        for (row, target, _) in state.dangling_references() {
            let kind = match target {
                Target::Provider(_) | Target::Region(..) => Violation::MissingProvider,
                Target::Snapshot(..) => Violation::MissingCheckpoint,
                Target::Outbound(_) => Violation::MissingStandby,
            };
            self.violate(kind, format!("site {at}: {row:?} refers to {target:?}"));
        }
        // Budgets count a machine only until its VM's end, so no feature may delay the deletion.
        for vm in state.charges.values().filter_map(|it| state.vms.get(&it.vm)) {
            let has_ended = vm.expires_wall_ms().is_some_and(|end| end < state.last_wall_ms);
            if has_ended && !vm.deleting && state.expired_vms().all(|it| it.id != vm.id) {
                self.violate(Violation::ExceedsBudget, format!("{} outlives its end", vm.name));
            }
        }
        for (vm, _) in state.backups_under_test().filter_map(|it| it.test_vm()) {
            if state.vms.get(&vm).is_some_and(|it| it.replication().is_some()) {
                self.violate(Violation::TemporaryVmIsCopied, vm);
            }
        }
    }

    /// Checks what an entry has deleted, unless a user of this site has sent it.
    pub(super) fn check_deletions(
        &mut self,
        at: usize,
        before: &State,
        command: &Command,
        kind: &str,
    ) {
        let is_from_peer = matches!(
            command,
            Command::Remote(RemoteCommand::Receive { .. })
                | Command::Standby(StandbyCommand::Receive(..))
        );
        if command.access() != Access::Node && !is_from_peer {
            return;
        }
        let (after, other) = (self.state(at), self.state((1 + at) % 2));
        for vm in before.vms.values().filter(|vm| !vm.deleting) {
            let is_deleted = after.vms.get(&vm.id).is_none_or(|it| it.deleting);
            let diverged = |state: &State| {
                state.diverged_snapshots(vm.id).filter(|it| it.until_ms == 0).count()
            };
            let is_needed = match vm.passive() {
                Some(it) => {
                    it.content == Content::Own
                        && vm.incoming().is_none()
                        && !other.vms.contains_key(&vm.id)
                }
                None => {
                    vm.group.is_none()
                        && vm.project == project()
                        && vm.spec.until_wall_ms.is_none()
                        && vm.restore.is_none()
                        && before.backups_under_test().all(|it| it.test_vm().unwrap().0 != vm.id)
                }
            };
            // A failover from a replica says which snapshots it lacks.
            let has_lost_snapshot =
                diverged(&after) < diverged(before) && kind != "instance.relocate";
            let is_volume_lost = vm.passive().is_none()
                && !is_deleted
                && before
                    .volumes_of(vm.id)
                    .any(|it| it.created && after.volumes.get(&it.id).is_none_or(|it| it.deleting));
            if is_deleted && (is_needed || diverged(before) > 0)
                || has_lost_snapshot
                || is_volume_lost
            {
                self.violate(
                    Violation::DeletedUnasked,
                    format!("{kind} at site {at} takes from {} {}", vm.name, vm.id),
                );
            }
        }
    }

    /// Undoes what an admin has switched off, and ends the operations that wait for a user.
    fn tidy(&mut self, at: usize) {
        let state = self.state(at);
        let mut commands = Vec::from(set_policies());
        commands.extend(
            state.settings.keys().map(|key| Command::Setting(SettingCommand::Reset { key: *key })),
        );
        // A site that was down or restored can still be in maintenance, which keeps its hosts closed.
        if let Some(row) = state.running_maintenance() {
            let cancel = OperationCommand::Cancel { operation: row.operation };
            commands.push(Command::Operation(cancel));
        }
        commands.extend(state.shutdown().map(|_| Command::Shutdown(ShutdownCommand::Start)));
        for host in state.hosts.values().filter(|it| it.schedule != Schedule::Open) {
            commands.push(Command::Host(HostCommand::Schedule {
                host: host.id,
                schedule: Schedule::Open,
                operation: None,
            }));
        }
        for host in state.hosts.values() {
            let disk = Some(FileSystemUsage { size_mib: 100_000, free_mib: 90_000 });
            let (host, fence, space) = (
                host.id,
                host.fence,
                DiskUsage { disk, pools: [].into(), states: Default::default() },
            );
            commands.push(Command::Host(HostCommand::Space { host, fence, space }));
            commands.push(Command::Link(LinkCommand::Health {
                host,
                fence,
                health: Default::default(),
            }));
        }
        let waiting = state.cloud_migrations.keys();
        commands.extend(
            waiting.map(|id| Command::Operation(OperationCommand::Cancel { operation: *id })),
        );
        let stuck = state.operations.values().filter(|it| it.status == Status::Stuck);
        commands.extend(
            stuck.map(|it| Command::Operation(OperationCommand::Abandon { operation: it.id })),
        );
        commands.into_iter().for_each(|command| self.try_send(at, command));
    }

    pub(super) fn check_copies_become_current(&mut self) {
        self.is_cut = [false; 3];
        (0..3).for_each(|at| self.heal(at));
        for step in 0..60 {
            for at in (0..2).filter(|_| step == 0 || step == 20) {
                self.tidy(at);
                [1 - at, WITNESS].into_iter().for_each(|to| self.try_send(at, add_peer(to)));
                for provider in self.state(at).providers.keys().copied() {
                    self.try_send(at, Command::Provider(ProviderCommand::Confirm { provider }));
                }
                self.try_send(
                    at,
                    Command::BackupStore(StoreCommand::Confirm { store: name("vault") }),
                );
                self.try_send(at, set_standby(at, false));
            }
            self.step(3);
        }
        (0..2).for_each(|at| self.check_copies(at));
    }

    fn check_copies(&mut self, at: usize) {
        let (state, other) = (self.state(at), self.state(1 - at));
        let describe = |vm: &Vm| {
            let (instance, operation) =
                (state.instance_of(vm.id), vm.operation.map(|id| &state.operations[&id]));
            format!(
                "site {at}: {vm:?}
{instance:?}
{:?}
{operation:?}
volumes here and there: {:?}",
                instance.map(|it| state.next_action(it)),
                [&state, &other].map(|site| Vec::from_iter(site.volumes_of(vm.id)))
            )
        };
        let copies = state.standbys.get(&project()).map(|row| state.outbound_copies(row));
        for copy in copies.unwrap_or_default() {
            let vm = state.vm_named(&project(), &copy.name).unwrap();
            let is_explained = |it: &String| {
                // A VM that no host takes has no disks yet.
                state.instance_of(vm.id).is_none()
                    || has_rival(&state, vm, &other)
                    || CAUSED_BY_USERS.iter().any(|cause| it.contains(cause))
            };
            if let Some(fault) = copy.fault().filter(|it| !is_explained(it)) {
                self.violate(Violation::StandbyCopyStops, format!("{fault}; {}", describe(vm)));
            }
        }
        // After a restore, a VM that was rented waits for every zone, and the walk leases none of other clusters.
        let is_rented = |vm: &Vm| {
            let awaits_zones =
                |it: &Instance| it.spec.rent.is_some() && state.may_run_elsewhere(it);
            vm.spec.rent.is_some() || state.instance_of(vm.id).is_some_and(|it| awaits_zones(it))
        };
        for vm in state.vms.values().filter(|vm| vm.passive().is_none() && !is_rented(vm)) {
            let is_old = |it: &ReplicaStatus| {
                matches!(it.state, ReplicaState::Overdue | ReplicaState::Waiting)
            };
            if let Some(status) = state.replica_status(vm).filter(is_old) {
                self.violate(Violation::ReplicaStops, format!("{status:?}; {}", describe(vm)));
            }
            let status = state.backup_status(vm);
            if status.state == Coverage::Missing && state.instance_of(vm.id).is_some() {
                self.violate(
                    Violation::BackupStops,
                    format!("{}; {}", status.message, describe(vm)),
                );
            }
        }
    }

    fn follow(&mut self, at: usize, Wait { remedy, .. }: Wait) {
        let state = self.state(at);
        let command = match remedy {
            Remedy::ConfirmStandby(project) => Command::Standby(StandbyCommand::Confirm(project)),
            Remedy::CancelSwitchover(project) => Command::Standby(StandbyCommand::Cancel(project)),
            Remedy::RemoveWitness(..) => set_standby(at, false),
            Remedy::ConfirmProvider(name) => Command::Provider(ProviderCommand::Confirm {
                provider: state.provider_named(&name).unwrap().id,
            }),
            Remedy::Activate(project, vm) => {
                self.activate(at, state.vm_named(&project, &vm).unwrap());
                return;
            }
        };
        self.try_send(at, command);
    }

    /// On a copy of the walk, one site restarts and never reaches the others again. Its users follow the remedies.
    pub(super) fn check_way_out(&mut self) {
        let (at, mut walk) = (self.rng.below(2), self.clone());
        (0..3).for_each(|at| walk.power_off(at));
        walk.heal(at);
        walk.trust_all();
        walk.tidy(at);
        for _ in 0..16 {
            walk.step(2);
            let state = walk.state(at);
            let of_standby = state.standbys.get(&project()).and_then(|row| state.standby_wait(row));
            let waits = state.vms.values().filter_map(|vm| state.wait_of(vm)).chain(of_standby);
            waits.for_each(|wait| walk.follow(at, wait));
        }
        if let Err(text) = walk.leave(at) {
            self.violate(Violation::NoWayOut, format!("site {at}: {text}"));
        }
    }

    /// Checks that every guest can start, and deletes all that refers to the other clusters.
    fn leave(&mut self, at: usize) -> Result<(), String> {
        let state = self.state(at);
        for vm in
            state.vms.values().filter(|vm| vm.desired == Desired::Running && vm.passive().is_none())
        {
            let instance = state
                .instance_of(vm.id)
                .filter(|it| it.phase.is_powered_off() && vm.restore.is_none());
            if instance.is_some_and(|it| {
                state.next_action(it) == Action::Idle || state.needs_site_lease(vm)
            }) {
                return Err(format!("{} does not start: {:?}", vm.name, vm.remote));
            }
        }
        let standby = state
            .standbys
            .get(&project())
            .map(|_| Command::Standby(StandbyCommand::Delete(project())));
        let mut delete = |is_chosen: fn(&Vm) -> bool| {
            let vms = state.vms.values().filter(|vm| is_chosen(vm) && !vm.deleting);
            let commands = vms.map(|vm| {
                let (vm, operation) = (vm.id, self.new_id());
                Command::Vm(VmCommand::Delete { vm, etag: None, operation, now: true })
            });
            commands.collect::<Vec<_>>()
        };
        // The refusal of `standby delete` names this remedy.
        let isolated = delete(|vm| vm.isolation().is_some());
        let copies = delete(|vm| vm.passive().is_some() && vm.isolation().is_none());
        let peers = state.providers.values().filter(|it| it.kind == name("novacron"));
        let peers = peers.map(|it| {
            Command::Provider(ProviderCommand::Delete { provider: it.id, abandon: true })
        });
        for command in isolated.into_iter().chain(standby).chain(copies).chain(peers) {
            self.send(at, command).map_err(|refusal| refusal.message)?;
        }
        Ok(())
    }
}
