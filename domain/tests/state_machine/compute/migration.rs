//! Migrations under faults: driver calls are late, lost or repeated, guests crash, and copies end at any moment. At
//! most one guest runs, none if the VM is stopped, and the state eventually records its host.
//! The target prepares (`Receive`), the source copies (`Send`) and ends, and only then the target resumes the guest.
//! `Model` pairs the real state machine with simulated hosts. Their indexes 0 and 1 are the hosts with ids 1 and 2, and
//! the VM begins on index 0. `migrate(n)` starts operation 1,000 + n. A fence is a number that only rises; drivers use
//! it to refuse stale calls.

use std::assert_matches;

use novacron_domain::{
    Fence,
    disk::Layer,
    envelope::Command,
    host::{self, HostCommand},
    id::{HostId, VmId},
    instance::{
        Action, EndReason, Failure, InstanceCommand, Liveness, MigrationEndpoint, ObservedState,
        Phase, PlacementProposal, Report, Role,
    },
    migration_policy::MigrationPolicyCommand,
    operation::{
        Class, CopyOverrides, Kind, MigrationOptions, OnNoResponse, OperationCommand, Status, Step,
    },
    vm::{Failover, VmCommand, VmSpec, why_unknown},
};
use proptest::prelude::*;

use crate::world::{World, default_fencing, grant, id, name, spec};

/// The VM's actual state on a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ActualState {
    Nothing,
    /// Disks and no guest.
    Disks,
    /// A guest. Its incarnation number grows with each boot, and whenever it resumes after it was copied. A copy with a
    /// lower number is stale.
    Guest {
        incarnation: u32,
        is_running: bool,
    },
    /// A guest that is still being received.
    Incoming,
    /// A guest that was received completely and is paused.
    Arrived {
        incarnation: u32,
    },
    /// The guest has terminated.
    Ended,
    /// The guest has migrated away, and its disks remain.
    MigratedAway,
}

/// A driver call that a host has decided on but not made yet.
#[derive(Clone, Debug)]
struct DriverCall {
    action: Action,
    fence: Fence,
    /// The fence of the host's lease when it decided.
    lease: Fence,
}

#[derive(Clone, Debug)]
struct HostModel {
    id: HostId,
    actual: ActualState,
    fence: Fence,
    calls: Vec<DriverCall>,
    /// The lease under which the guard (the process that kills guests when the lease expires) lets guests run. `None`
    /// after it has killed them.
    guard_lease: Option<Fence>,
}

/// Two hosts, a VM, and the copy in progress, if any.
struct Model {
    world: World,
    vm: VmId,
    hosts: [HostModel; 2],
    /// The source of the copy in progress.
    copy_source: Option<usize>,
    /// The source whose hypervisor does not know yet that the guest has arrived.
    unconfirmed_source: Option<usize>,
    incarnations: u32,
    boots: u32,
    crashes: u32,
    /// Whether the hosts have guards. Without them the VM never fails over, although its spec allows it.
    guarded: bool,
    /// Whether the VM is stopped: only its disks are copied, and no guest runs.
    stopped: bool,
    /// The incarnation of the guest that ran last.
    last_incarnation: u32,
    /// For each host, whether the guest fails its liveness check there.
    unresponsive: [bool; 2],
}

impl Model {
    /// A VM that runs on the first of two hosts.
    fn new() -> Model {
        Model::with_guards(false)
    }

    fn with_guards(guarded: bool) -> Model {
        let mut world = World::new();
        let vm = id(50);
        world.apply_as_node(Command::Host(HostCommand::Remove { host: id(3) })).unwrap_err();
        let policy = MigrationPolicyCommand::Set {
            name: name("all"),
            project: None,
            labels: Default::default(),
            options: MigrationOptions {
                on_no_response: OnNoResponse::Return,
                ..MigrationOptions::default()
            },
        };
        world.apply_as_admin(Command::MigrationPolicy(policy)).unwrap();
        let create = VmCommand::Create {
            vm,
            project: name("default"),
            name: name("vm"),
            spec: VmSpec { failover: Failover::Rebuild, ..spec() }.into(),
            start: true,
            operation: id(51),
        };
        world.apply_as_admin(Command::Vm(create)).unwrap();
        let place = PlacementProposal { vm, instance: id(52), host: id(1) };
        world.apply_as_node(Command::Instance(InstanceCommand::Place(vec![place]))).unwrap();
        let host = |n| HostModel {
            id: id(n),
            actual: ActualState::Nothing,
            fence: Fence::ZERO,
            calls: vec![],
            guard_lease: Some(Fence::ZERO),
        };
        let mut model = Model {
            world,
            vm,
            hosts: [host(1), host(2)],
            copy_source: None,
            unconfirmed_source: None,
            incarnations: 0,
            boots: 0,
            crashes: 0,
            guarded,
            stopped: false,
            last_incarnation: 0,
            unresponsive: [false; 2],
        };
        model.run_healthy(40);
        assert_eq!(model.running_hosts(), [0]);
        model
    }

    /// A stopped VM that has run on the first of two hosts.
    fn stopped(guarded: bool) -> Model {
        let mut model = Model::with_guards(guarded);
        let stop = VmCommand::Stop { vm: model.vm, force: true, operation: id(53) };
        model.world.apply_as_admin(Command::Vm(stop)).unwrap();
        model.queue_call(0);
        model.make_call(0, 0, true);
        model.stopped = true;
        assert!(model.is_idle());
        model
    }

    /// The hosts on which the guest runs.
    fn running_hosts(&self) -> Vec<usize> {
        let runs =
            |host: &HostModel| matches!(host.actual, ActualState::Guest { is_running: true, .. });
        (0..2).filter(|n| runs(&self.hosts[*n])).collect()
    }

    /// Queues the host's next action as a call.
    fn queue_call(&mut self, n: usize) {
        let state = &self.world.state;
        let Some(instance) = state.instance_on(self.vm, self.hosts[n].id) else { return };
        let action = state.next_action(instance);
        if !matches!(action, Action::Idle | Action::Wait(_)) && self.hosts[n].calls.len() < 3 {
            let lease = state.hosts[&self.hosts[n].id].fence;
            self.hosts[n].calls.push(DriverCall { action, fence: instance.fence, lease });
        }
    }

    /// Makes one of the host's queued calls, which may be stale, and reports the result if `is_reported`.
    fn make_call(&mut self, n: usize, pick: usize, is_reported: bool) {
        if self.hosts[n].calls.is_empty() {
            return;
        }
        let pick = pick % self.hosts[n].calls.len();
        let call = self.hosts[n].calls.remove(pick);
        let done = self.execute(n, &call);
        if is_reported {
            self.report(n, done.err(), done.is_ok().then_some(call.action));
        }
    }

    /// Models the driver, which refuses a fence lower than the highest that it has seen.
    fn execute(&mut self, n: usize, call: &DriverCall) -> Result<(), &'static str> {
        if call.fence < self.hosts[n].fence {
            return Err("fenced");
        }
        self.hosts[n].fence = call.fence;
        let runs = matches!(call.action, Action::Start | Action::Resume);
        if self.guarded && runs && self.hosts[n].guard_lease != Some(call.lease) {
            return Err("the lease has run out");
        }
        let actual = self.hosts[n].actual;
        self.hosts[n].actual = match (call.action, actual) {
            // A stopped VM's disks keep the data that its guest wrote.
            (Action::Prepare, ActualState::MigratedAway) if self.stopped => ActualState::Ended,
            (Action::Prepare, ActualState::Nothing | ActualState::MigratedAway)
            | (Action::Receive, ActualState::Nothing) => ActualState::Disks,
            (Action::Start, ActualState::Disks | ActualState::Ended) => {
                self.boots += 1;
                self.new_incarnation()
            }
            (Action::Resume, ActualState::Guest { .. }) => self.new_incarnation(),
            (Action::Resume, ActualState::Arrived { incarnation }) => {
                ActualState::Guest { incarnation, is_running: true }
            }
            (Action::Kill, ActualState::Guest { .. } | ActualState::Arrived { .. }) => {
                ActualState::Ended
            }
            (Action::Release | Action::ReleaseKeepingDisks, _) => ActualState::Nothing,
            (Action::Send, actual) if self.can_be_sent(actual) => {
                let target = &mut self.hosts[1 - n];
                match (self.copy_source, target.actual) {
                    (Some(from), _) if from == n => {}
                    _ if self.unconfirmed_source == Some(n) => return Err("the copy is ending"),
                    // A guard whose lease has expired kills incoming guests.
                    (None, ActualState::Disks) if target.guard_lease.is_some() => {
                        target.actual = ActualState::Incoming;
                        self.copy_source = Some(n);
                    }
                    _ => return Err("the target takes nothing"),
                }
                actual
            }
            // An abort fails until the copy has fully ended.
            (Action::Abort, _) if self.unconfirmed_source == Some(n) => {
                return Err("the copy is ending");
            }
            (Action::Abort, _) if self.copy_source == Some(n) => {
                self.end_copy(false);
                self.hosts[n].actual
            }
            (_, unchanged) => unchanged,
        };
        // The copy fails if its source or target no longer exists.
        if let Some(from) = self.copy_source {
            let source = self.can_be_sent(self.hosts[from].actual);
            if !source || self.hosts[1 - from].actual != ActualState::Incoming {
                self.end_copy(false);
            }
        }
        self.check_single_guest();
        Ok(())
    }

    const fn can_be_sent(&self, actual: ActualState) -> bool {
        match actual {
            ActualState::Guest { .. } => !self.stopped,
            ActualState::Ended => self.stopped,
            ActualState::Nothing
            | ActualState::Disks
            | ActualState::Incoming
            | ActualState::Arrived { .. }
            | ActualState::MigratedAway => false,
        }
    }

    /// Starts or resumes a guest as a new incarnation, which makes all copies of it stale.
    fn new_incarnation(&mut self) -> ActualState {
        self.incarnations += 1;
        ActualState::Guest { incarnation: self.incarnations, is_running: true }
    }

    /// Ends the copy, successfully if `succeeds`.
    fn end_copy(&mut self, succeeds: bool) {
        let Some(from) = self.copy_source.take() else { return };
        let (source, target) = (self.hosts[from].actual, self.hosts[1 - from].actual);
        match (source, target, succeeds) {
            (ActualState::Guest { incarnation, .. }, ActualState::Incoming, true) => {
                self.hosts[1 - from].actual = ActualState::Arrived { incarnation };
                self.hosts[from].actual = ActualState::Guest { incarnation, is_running: false };
                self.unconfirmed_source = Some(from);
            }
            (ActualState::Ended, ActualState::Incoming, true) => {
                self.hosts[1 - from].actual =
                    ActualState::Arrived { incarnation: self.last_incarnation };
                self.unconfirmed_source = Some(from);
            }
            (_, ActualState::Incoming, _) => self.hosts[1 - from].actual = ActualState::Disks,
            _ => {}
        }
    }

    /// Finishes on the source after the guest has arrived. With `confirmation` 0 the hypervisor gets no confirmation
    /// and resumes the guest. With 1 it was restarted and leaves the guest as it is. Otherwise it terminates the guest.
    fn end_source(&mut self, confirmation: u8) {
        let Some(n) = self.unconfirmed_source.take() else { return };
        if !self.can_be_sent(self.hosts[n].actual) {
            return;
        }
        self.hosts[n].actual = match confirmation {
            0 if !self.stopped => self.new_incarnation(),
            0 | 1 => self.hosts[n].actual,
            _ => ActualState::MigratedAway,
        };
        self.check_single_guest();
    }

    /// Crashes the guest, or the process that copies, on host `n`.
    fn crash(&mut self, n: usize) {
        match self.hosts[n].actual {
            ActualState::Guest { .. } | ActualState::Arrived { .. } => {
                self.hosts[n].actual = ActualState::Ended;
                self.crashes += 1;
                self.end_copy(false);
                self.unconfirmed_source =
                    self.unconfirmed_source.filter(|unconfirmed_source| *unconfirmed_source != n);
            }
            // The process that sends a stopped VM's disks crashes.
            ActualState::Ended if self.copy_source == Some(n) => self.end_copy(false),
            ActualState::Ended => {
                self.unconfirmed_source =
                    self.unconfirmed_source.filter(|unconfirmed_source| *unconfirmed_source != n)
            }
            ActualState::Incoming if self.guarded => self.end_copy(false),
            ActualState::Nothing
            | ActualState::Disks
            | ActualState::Incoming
            | ActualState::MigratedAway => {}
        }
    }

    /// Reports host `n`'s actual state, with the error or the completed action of its last call.
    fn report(&mut self, n: usize, failure: Option<&str>, done: Option<Action>) {
        let host = &self.hosts[n];
        let Some(row) = self.world.state.instance_on(self.vm, host.id).cloned() else { return };
        // An action done under an older fence proves nothing.
        let done = done.filter(|_| host.fence == row.fence);
        let is_running = matches!(host.actual, ActualState::Guest { is_running: true, .. });
        let report = Report {
            instance: row.id,
            fence: row.fence,
            observed: match host.actual {
                ActualState::Nothing => ObservedState::Absent,
                ActualState::Disks => ObservedState::Ready,
                ActualState::Guest { is_running: true, .. } => ObservedState::Running,
                ActualState::Guest { is_running: false, .. } => ObservedState::Paused,
                ActualState::Incoming => ObservedState::Incoming,
                ActualState::Arrived { .. } => ObservedState::Arrived,
                ActualState::Ended => ObservedState::Stopped(EndReason::Crashed),
                ActualState::MigratedAway => ObservedState::Stopped(EndReason::Migrated),
            },
            generation: None,
            reboots: 0,
            starts: u32::from(
                host.actual != ActualState::Nothing && host.actual != ActualState::Disks,
            ),
            changes: 0,
            frozen: Layer::FIRST,
            // The address is known only from a successful `Receive`.
            endpoint: (done == Some(Action::Receive))
                .then(|| MigrationEndpoint { address: "there".into(), definition: String::new() }),
            progress: None,
            send_aborted: done == Some(Action::Abort),
            agent_responded: n == 0,
            liveness: is_running.then_some(if self.unresponsive[n] {
                Liveness::TimedOut
            } else {
                Liveness::Alive
            }),
            released: done == Some(Action::Release),
            failure: failure.map(|message| Failure {
                permanent: false,
                message: message.into(),
                refused: false,
            }),
            preempted: None,
            machine: None,
            shortage: None,
            unobserved: false,
            awaited: None,
            rate_limit_failure: Default::default(),
        };
        self.world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
    }

    /// Checks that at most one guest runs, and that it is not a stale copy.
    fn check_single_guest(&mut self) {
        let runs = self.running_hosts();
        let guests_max = usize::from(!self.stopped);
        assert!(runs.len() <= guests_max, "{} guests run: {:?}", runs.len(), self.hosts);
        if let [n] = runs[..]
            && let ActualState::Guest { incarnation, .. } = self.hosts[n].actual
        {
            assert!(
                incarnation >= self.last_incarnation,
                "a stale guest executes: {incarnation} after {}",
                self.last_incarnation
            );
            self.last_incarnation = incarnation;
        }
    }

    /// Requests a migration as operation 1,000 + `count`. A refusal is ignored.
    fn migrate(&mut self, count: u32) {
        let (operation, overrides) = (id(1_000 + u128::from(count)), CopyOverrides::default());
        let command =
            VmCommand::Migrate { vm: self.vm, to: None, overrides, priority: 0, operation };
        if self.world.apply_as_admin(Command::Vm(command)).is_ok() {
            self.reserve();
        }
    }

    /// Acts as the leader: reserves the other host for a queued migration.
    fn reserve(&mut self) {
        let state = &self.world.state;
        let waits = state.waiting(Class::Migrations).any(|row| row.vm() == Some(self.vm));
        let Some(instance) = state.instance_of(self.vm).filter(|_| waits) else { return };
        let host = if instance.host == id(1) { id(2) } else { id(1) };
        let instance = id(2_000 + u128::from(self.world.state.index));
        let place = PlacementProposal { vm: self.vm, instance, host };
        self.world.apply_as_node(Command::Instance(InstanceCommand::Reserve(vec![place]))).unwrap();
    }

    /// Acts as a host: releases an instance that the state does not have there.
    fn release_stray(&mut self, n: usize) {
        if self.world.state.instance_on(self.vm, self.hosts[n].id).is_none() {
            let fence = self.hosts[n].fence;
            let _ =
                self.execute(n, &DriverCall { action: Action::Release, fence, lease: Fence::ZERO });
        }
    }

    fn cancel(&mut self) {
        let operation = self.world.state.migration_of(self.vm).map(|(operation, _)| operation.id);
        if let Some(operation) = operation {
            let _ = self
                .world
                .apply_as_admin(Command::Operation(OperationCommand::Cancel { operation }));
        }
    }

    /// Expires the lease of one host. `grant_leases` grants it a new one in the same boot.
    fn expire_lease(&mut self, n: usize) {
        if n == 0 {
            self.world.tick(0);
        }
        let ids = [self.hosts[0].id, self.hosts[1].id];
        let fences = ids.map(|id| (id, self.world.state.hosts[&id].fence));
        self.world.now_ms += 15_000;
        self.world.apply_as_node(Command::Host(HostCommand::Renew(vec![fences[1 - n]]))).unwrap();
        self.fire_guard(n);
        self.world.tick(15_000);
    }

    /// Advances the time by 700 s, in which no host renews its lease.
    fn expire_all_leases(&mut self) {
        self.fire_guard(0);
        self.fire_guard(1);
        self.world.tick(700_000);
    }

    /// Acts as the host's guard, if it has one: kills the guest and blocks new starts.
    fn fire_guard(&mut self, n: usize) {
        if self.guarded {
            self.hosts[n].guard_lease = None;
            self.crash(n);
            // Always counts as a crash: it is unknown whether a guest migrating from this host had resumed.
            self.crashes += 1;
        }
    }

    /// Acts as the leader: fails the VM over if its host is lost.
    fn fail_over(&mut self) {
        let index = u128::from(self.world.state.index);
        let rows = vec![(self.vm, id(4_000 + index))];
        self.world.apply_as_node(Command::Instance(InstanceCommand::FailOver(rows))).unwrap();
        for host in [id(1), id(2)] {
            let place = PlacementProposal { vm: self.vm, instance: id(5_000 + index), host };
            self.world
                .apply_as_node(Command::Instance(InstanceCommand::Place(vec![place])))
                .unwrap();
        }
    }

    fn grant_leases(&mut self) {
        for n in 1..=2 {
            self.world.apply_as_node(grant(n)).unwrap();
            if self.guarded {
                let (host, fencing) = (id(n), default_fencing(&self.world.state));
                let fence = self.world.state.hosts[&host].fence;
                let command = HostCommand::Fencing { host, fence, fencing };
                self.world.apply_as_node(Command::Host(command)).unwrap();
            }
        }
        for host in &mut self.hosts {
            host.guard_lease = Some(self.world.state.hosts[&host.id].fence);
        }
    }

    /// Runs up to this many rounds without faults, with all calls in order.
    fn run_healthy(&mut self, rounds: usize) {
        for round in 0..rounds {
            // Each host reports at least once, because the state may be stale.
            if round > 0 && self.is_idle() {
                return;
            }
            self.grant_leases();
            self.fail_over();
            self.reserve();
            for n in 0..2 {
                self.release_stray(n);
                self.hosts[n].calls.clear();
                self.queue_call(n);
                self.make_call(n, 0, true);
                self.report(n, None, None);
            }
            self.end_copy(true);
            self.end_source(2);
            for n in 0..2 {
                self.report(n, None, None);
            }
            self.world.now_ms += 1_000;
        }
    }

    /// Whether there is nothing left to do.
    fn is_idle(&self) -> bool {
        let state = &self.world.state;
        let is_idle = |host: &HostModel| match state.instance_on(self.vm, host.id) {
            Some(instance) => {
                instance.phase == self.expected_phase() && instance.role == Role::Active
            }
            None => host.actual == ActualState::Nothing,
        };
        state.migration_of(self.vm).is_none()
            && state.hosts.values().take(2).all(|host| host.status == host::Status::Ready)
            && self.hosts.iter().all(is_idle)
            && self.running_hosts().len() == usize::from(!self.stopped)
    }

    /// The phase that the VM's instance must end in.
    const fn expected_phase(&self) -> Phase {
        if self.stopped { Phase::Stopped } else { Phase::Running }
    }

    /// Checks, after `run_healthy`, that the state matches the hosts: one guest runs, or a stopped VM's disks are
    /// intact on one host.
    fn assert_consistent(&self) {
        let state = &self.world.state;
        let instance = state.instance_of(self.vm).unwrap();
        assert_eq!(instance.phase, self.expected_phase(), "{instance:?}\n{:?}", self.hosts);
        assert!(state.secondary_of(self.vm).is_none(), "{:?}", state.secondary_of(self.vm));
        let has_vm = |host: &HostModel| match host.actual {
            ActualState::Guest { is_running, .. } => is_running && !self.stopped,
            ActualState::Ended => self.stopped,
            ActualState::Nothing
            | ActualState::Disks
            | ActualState::Incoming
            | ActualState::Arrived { .. }
            | ActualState::MigratedAway => false,
        };
        let at = self.hosts.iter().position(has_vm);
        let at = at.unwrap_or_else(|| panic!("no host has the VM: {:?}", self.hosts));
        assert_eq!(self.hosts[at].id, instance.host);
        assert_eq!(
            self.hosts[1 - at].actual,
            ActualState::Nothing,
            "the other host still has an instance"
        );
        for row in state.operations.values() {
            // A migration cannot be rolled back after the switch to the target host, so a missed deadline makes it
            // stuck.
            let switched = row.migration.as_ref().is_some_and(|row| row.step.is_past_switch());
            // A failover is never rolled back either. Stuck only means that it is late.
            let is_irreversible = switched || row.kind == Kind::Failover;
            // A migration is also stuck if the guest could not migrate back.
            let is_returning = row.migration.as_ref().is_some_and(|row| row.back_to.is_some());
            let is_final = row.status.is_final()
                && (row.status != Status::Stuck || is_irreversible || is_returning);
            assert!(is_final, "{row:?}");
        }
    }
}

#[test]
fn a_stopped_vm_moves_with_its_disks() {
    let mut model = Model::stopped(false);
    for count in 1..=3 {
        model.migrate(count);
        model.run_healthy(20);
        model.assert_consistent();
        // The disks alternate between the two hosts.
        assert_eq!(model.hosts[count as usize % 2].actual, ActualState::Ended);
    }
    let done = model.world.state.operations.values().filter(|row| row.status == Status::Done);
    // The creation, the stop and three migrations.
    assert_eq!(done.count(), 5);
}

#[test]
fn migration_does_not_restart_the_guest() {
    let mut model = Model::new();
    for count in 1..=3 {
        model.migrate(count);
        model.run_healthy(20);
        model.assert_consistent();
        assert_eq!(model.running_hosts(), [count as usize % 2]);
        assert_eq!(model.boots, 1, "the guest was restarted");
    }
    let done = model.world.state.operations.values().filter(|row| row.status == Status::Done);
    // The creation and three migrations.
    assert_eq!(done.count(), 4);
}

/// The guest fails its liveness check on the target and migrates back, unless that is cancelled after some rounds.
#[test]
fn unresponsive_guest_migrates_back() {
    let mut statuses = Vec::new();
    for cancel_after in [None, Some(4), Some(5), Some(6), Some(7), Some(8)] {
        let mut model = Model::new();
        model.unresponsive[1] = true;
        model.migrate(1);
        if let Some(rounds) = cancel_after {
            model.run_healthy(rounds);
            model.cancel();
        }
        model.run_healthy(20);
        model.assert_consistent();
        assert_eq!(model.boots, 1, "the guest was restarted");
        let status = model.world.state.operations[&id(1_001)].status;
        match model.running_hosts()[..] {
            [0] => assert_eq!(status, Status::RolledBack, "{cancel_after:?}"),
            [1] => {
                assert_eq!(
                    (cancel_after.is_some(), status),
                    (true, Status::Stuck),
                    "{cancel_after:?}"
                )
            }
            _ => unreachable!(),
        }
        statuses.push(status);
        // An admin resumes the stuck operation.
        if status == Status::Stuck {
            let resume = OperationCommand::Resume { operation: id(1_001) };
            model.world.apply_as_admin(Command::Operation(resume)).unwrap();
            model.run_healthy(20);
            model.assert_consistent();
            assert_eq!(model.running_hosts(), [0]);
        }
    }
    assert!(statuses.contains(&Status::Stuck), "no migration back was cancelled: {statuses:?}");
}

/// The operation gets stuck before the guest migrates back, and an admin resumes it.
#[test]
fn stuck_migration_back_can_be_resumed() {
    let mut model = Model::new();
    model.unresponsive[1] = true;
    model.migrate(1);
    // `Retire` is the step that removes the source's instance.
    let is_retiring = |model: &Model| {
        let migration = model.world.state.operations[&id(1_001)].migration.as_ref();
        migration.is_some_and(|migration| migration.step == Step::Retire)
    };
    for _ in 0..20 {
        if !is_retiring(&model) {
            model.run_healthy(1);
        }
    }
    assert!(is_retiring(&model));
    model.unresponsive[1] = false;
    // One failure more than the 10 that an operation survives.
    for _ in 0..=10 {
        model.report(1, Some("it fails"), None);
    }
    assert_eq!(model.world.state.operations[&id(1_001)].status, Status::Stuck);
    let resume = OperationCommand::Resume { operation: id(1_001) };
    model.world.apply_as_admin(Command::Operation(resume)).unwrap();
    model.run_healthy(20);
    model.assert_consistent();
    assert_eq!(model.running_hosts(), [0]);
    assert_eq!(model.world.state.operations[&id(1_001)].status, Status::RolledBack);
}

/// The guest fails its liveness check, and either the source is cordoned or a forced stop supersedes the migration.
#[test]
fn unresponsive_guest_stays_if_it_cannot_migrate_back() {
    let unresponsive = || {
        let mut model = Model::new();
        model.unresponsive[1] = true;
        model.migrate(1);
        model
    };
    let mut model = unresponsive();
    let (host, schedule, operation) = (id(1), host::Schedule::Cordoned, None);
    let cordon = HostCommand::Schedule { host, schedule, operation };
    model.world.apply_as_admin(Command::Host(cordon)).unwrap();
    model.run_healthy(8);
    let row = model.world.state.operations[&id(1_001)].clone();
    let migration = row.migration.as_ref().unwrap();
    assert_eq!(
        (row.status, migration.step, migration.back_to),
        (Status::Running, Step::Validate, None)
    );
    assert!(model.world.state.secondary_of(model.vm).is_some(), "its old disks are gone");
    // The target is lost too, so the old disks may be the only copy.
    model.expire_lease(1);
    let confirm = HostCommand::ConfirmDead { host: id(2), boot: id(2) };
    model.world.apply_as_admin(Command::Host(confirm)).unwrap();
    let state = &model.world.state;
    assert_eq!(state.operations[&id(1_001)].status, Status::Stuck);
    let next = state.next_action(state.secondary_of(model.vm).unwrap());
    assert_matches!(next, Action::Wait(_));

    let mut model = unresponsive();
    while model.world.state.operations[&id(1_001)].status != Status::Queued
        || model.running_hosts() != [1]
    {
        model.run_healthy(1);
        assert!(model.world.now_ms < 1_000_000, "the migration back never started");
    }
    let (vm, operation) = (model.vm, id(54));
    model
        .world
        .apply_as_admin(Command::Vm(VmCommand::Stop { vm, force: true, operation }))
        .unwrap();
    assert_eq!(
        model.world.state.operations[&id(1_001)].status,
        Status::Done,
        "the VM has migrated"
    );
}

/// The guest has left the source, and the target is lost before it reports the arrival.
#[test]
fn explanation_names_the_unreachable_target() {
    let mut model = Model::new();
    model.migrate(1);
    // The target prepares, then the source sends.
    for n in [1, 0] {
        model.queue_call(n);
        model.make_call(n, 0, true);
    }
    model.end_copy(true);
    model.end_source(2);
    model.report(0, None, None);
    let explanation = |model: &Model| {
        let state = &model.world.state;
        why_unknown(state, &state.vms[&model.vm]).unwrap_or_default()
    };
    assert_eq!(explanation(&model), "");
    model.expire_lease(1);
    let text = explanation(&model);
    assert!(text.starts_with("the guest has left for host h2, which is unreachable"), "{text}");
    assert!(text.ends_with("novacron host confirm-dead h2"), "{text}");
}

#[test]
fn copy_to_a_lost_host_is_rolled_back_and_counts_as_stuck_while_that_hangs() {
    let mut model = Model::new();
    model.migrate(1);
    for n in [1, 0] {
        model.queue_call(n);
        model.make_call(n, 0, true);
    }
    model.expire_lease(1);
    let seen = |model: &Model| {
        let state = &model.world.state;
        (state.operations[&id(1_001)].status, state.stuck_operation_count())
    };
    assert_eq!(seen(&model), (Status::RollingBack, 0));
    (0..30).for_each(|_| model.expire_lease(1));
    assert_eq!(seen(&model), (Status::RollingBack, 1));
    model.run_healthy(40);
    assert_eq!((seen(&model), model.running_hosts()), ((Status::RolledBack, 0), vec![0]));
}

/// Cancels the migration after each step, with one or two calls per host and round.
#[test]
fn migration_can_be_cancelled_at_every_step() {
    for rounds in 0..12 {
        for twice in [false, true] {
            for stopped in [false, true] {
                let mut model = if stopped { Model::stopped(false) } else { Model::new() };
                model.migrate(1);
                for round in 0..rounds {
                    let n = round % 2;
                    model.queue_call(n);
                    model.make_call(n, 0, true);
                    if twice {
                        model.queue_call(n);
                        model.make_call(n, 0, true);
                    }
                }
                model.cancel();
                model.run_healthy(20);
                model.assert_consistent();
                assert_eq!(model.boots, 1, "the guest was restarted");
            }
        }
    }
}

/// Injects a sequence of actions and faults, then heals all faults and checks the result.
/// Each step is (action, argument). Actions with more numbers are more likely. The argument's lowest bit selects the
/// host, and it also selects the action's variant.
fn run_with_faults(steps: &[(u8, u8)], guarded: bool, stopped: bool) -> Model {
    let mut model = if stopped { Model::stopped(guarded) } else { Model::with_guards(guarded) };
    for (count, (step, argument)) in (1..).zip(steps.iter().copied()) {
        let n = usize::from(argument % 2);
        match step {
            0..=7 => model.queue_call(n),
            8..=17 => model.make_call(n, usize::from(argument / 4), argument % 8 > 1),
            18..=20 => model.report(n, None, None),
            21 => model.end_copy(argument % 8 > 1),
            22 | 23 => model.end_source(argument % 4),
            24 | 25 => model.migrate(count),
            26 => model.cancel(),
            27 => model.expire_lease(n),
            28 | 29 => model.grant_leases(),
            30 if argument > 200 => model.crash(n),
            31 if argument > 200 => model.expire_all_leases(),
            32 | 33 => model.fail_over(),
            34 => model.unresponsive[n] = argument % 4 > 1,
            _ => {}
        }
        model.check_single_guest();
    }
    model.unresponsive = [false; 2];
    model.run_healthy(60);
    model.assert_consistent();
    model
}

/// A stopped VM's disks were sent, the source is lost before it reports that, and the target is given up. The VM stays
/// on the source with its disks intact.
#[test]
fn stopped_vm_stays_on_the_source_if_the_target_is_given_up() {
    let (migrate, lease_expiry) = ((24, 0), (27, 0));
    // The pairs are steps of `run_with_faults`. The target queues a call, makes it and reports.
    let received = [(0, 1), (8, 5)];
    // The source does the same. Then the copy succeeds, and the source ends without a report.
    let sent = [(0, 0), (8, 2), (21, 2), (22, 2)];
    // The target queues a call, the leases return, and it makes the call.
    let given_up = [(0, 1), (28, 0), (8, 5)];
    let steps = [&[migrate][..], &received, &sent, &[lease_expiry], &given_up].concat();
    let model = run_with_faults(&steps, true, true);
    assert_eq!(
        model.hosts.each_ref().map(|host| host.actual),
        [ActualState::Ended, ActualState::Nothing]
    );
}

proptest! {
    #![proptest_config(crate::cases::config(300))]

    #[test]
    fn at_most_one_guest_runs_under_any_faults(
        steps in prop::collection::vec((0_u8..35, any::<u8>()), 1..120),
        guarded: bool,
        stopped: bool,
    ) {
        let model = run_with_faults(&steps, guarded, stopped);
        if model.crashes == 0 {
            prop_assert_eq!(model.boots, 1, "the guest was restarted without a crash");
        }
    }
}
