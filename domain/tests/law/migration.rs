//! Migrations under faults: driver calls are late, lost or repeated, guests crash, and copies end at any moment. At
//! most one guest executes, none if the VM is stopped, and the state eventually records its host.

use novacron_domain::{
    Fence,
    disk::Layer,
    envelope::Command,
    host::{self, Fencing, HostCommand},
    id::{HostId, VmId},
    instance::{
        Action, Ended, Failure, InstanceCommand, Landing, Life, Observed, Phase, Place, Report,
        Role,
    },
    migration_policy::MigrationPolicyCommand,
    operation::{Class, CopyWish, Kind, OperationCommand, Status, Step, Terms, WhenSilent},
    vm::{Failover, VmCommand, VmSpec, why_unknown},
};
use proptest::prelude::*;

use crate::world::{World, grant, id, name, spec};

/// The VM's actual state on a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Real {
    Nothing,
    /// Disks and no guest.
    Disks,
    /// A guest. `life` grows with each boot, and whenever the guest resumes after it was copied.
    Guest {
        life: u32,
        executes: bool,
    },
    /// A guest that is still being received.
    Coming,
    /// A guest that was received completely and is paused.
    Arrived {
        life: u32,
    },
    /// The guest has terminated.
    Ended,
    /// The guest has migrated away, and its disks remain.
    Left,
}

/// A driver call that a host has decided on but not made yet.
#[derive(Clone, Debug)]
struct Call {
    action: Action,
    fence: Fence,
    /// The fence of the host's lease when it decided.
    lease: Fence,
}

#[derive(Clone, Debug)]
struct Host {
    id: HostId,
    real: Real,
    fence: Fence,
    calls: Vec<Call>,
    /// The lease under which the guard lets guests run. `None` after the guard has killed them.
    held: Option<Fence>,
}

/// Two hosts, a VM, and the copy in progress, if any.
struct Machines {
    world: World,
    vm: VmId,
    hosts: [Host; 2],
    /// The source of the copy in progress.
    copying: Option<usize>,
    /// The source whose hypervisor does not know yet that the guest has arrived.
    ending: Option<usize>,
    lives: u32,
    boots: u32,
    crashes: u32,
    /// Whether the hosts have guards. Without them the VM never fails over, although its spec allows it.
    guarded: bool,
    /// Whether the VM is stopped: only its disks are copied, and no guest executes.
    stopped: bool,
    /// The `life` of the guest that executed last.
    last: u32,
    /// For each host, whether the guest fails its liveness check there.
    silent: [bool; 2],
}

impl Machines {
    /// A VM that runs on the first of two hosts.
    fn new() -> Machines {
        Machines::of(false)
    }

    fn of(guarded: bool) -> Machines {
        let mut world = World::new();
        let vm = id(50);
        world.node(Command::Host(HostCommand::Remove { host: id(3) })).unwrap_err();
        let policy = MigrationPolicyCommand::Set {
            name: name("all"),
            project: None,
            labels: Default::default(),
            terms: Terms { when_silent: WhenSilent::Return, ..Terms::default() },
        };
        world.admin(Command::MigrationPolicy(policy)).unwrap();
        let create = VmCommand::Create {
            vm,
            project: name("default"),
            name: name("vm"),
            spec: VmSpec { failover: Failover::Rebuild, ..spec() }.into(),
            start: true,
            operation: id(51),
        };
        world.admin(Command::Vm(create)).unwrap();
        let place = Place { vm, instance: id(52), host: id(1) };
        world.node(Command::Instance(InstanceCommand::Place(vec![place]))).unwrap();
        let host = |n| Host {
            id: id(n),
            real: Real::Nothing,
            fence: Fence::ZERO,
            calls: vec![],
            held: Some(Fence::ZERO),
        };
        let mut machines = Machines {
            world,
            vm,
            hosts: [host(1), host(2)],
            copying: None,
            ending: None,
            lives: 0,
            boots: 0,
            crashes: 0,
            guarded,
            stopped: false,
            last: 0,
            silent: [false; 2],
        };
        machines.calm(40);
        assert_eq!(machines.executing(), [0]);
        machines
    }

    /// A stopped VM that has run on the first of two hosts.
    fn stopped(guarded: bool) -> Machines {
        let mut machines = Machines::of(guarded);
        let stop = VmCommand::Stop { vm: machines.vm, force: true, operation: id(53) };
        machines.world.admin(Command::Vm(stop)).unwrap();
        machines.decide(0);
        machines.act(0, 0, true);
        machines.stopped = true;
        assert!(machines.rests());
        machines
    }

    /// The hosts on which the guest executes.
    fn executing(&self) -> Vec<usize> {
        let runs = |host: &Host| matches!(host.real, Real::Guest { executes: true, .. });
        (0..2).filter(|n| runs(&self.hosts[*n])).collect()
    }

    /// Queues the host's next action as a call.
    fn decide(&mut self, n: usize) {
        let state = &self.world.state;
        let Some(instance) = state.instance_on(self.vm, self.hosts[n].id) else { return };
        let action = state.next_action(instance);
        if !matches!(action, Action::Rest | Action::Wait(_)) && self.hosts[n].calls.len() < 3 {
            let lease = state.hosts[&self.hosts[n].id].fence;
            self.hosts[n].calls.push(Call { action, fence: instance.fence, lease });
        }
    }

    /// Makes one of the host's queued calls, which may be stale, and reports the result if `heard`.
    fn act(&mut self, n: usize, pick: usize, heard: bool) {
        if self.hosts[n].calls.is_empty() {
            return;
        }
        let pick = pick % self.hosts[n].calls.len();
        let call = self.hosts[n].calls.remove(pick);
        let done = self.execute(n, &call);
        if heard {
            self.report(n, done.err(), done.is_ok().then_some(call.action));
        }
    }

    /// Models the driver, which refuses a fence lower than the highest that it has seen.
    fn execute(&mut self, n: usize, call: &Call) -> Result<(), &'static str> {
        if call.fence < self.hosts[n].fence {
            return Err("fenced");
        }
        self.hosts[n].fence = call.fence;
        let runs = matches!(call.action, Action::Start | Action::Resume);
        if self.guarded && runs && self.hosts[n].held != Some(call.lease) {
            return Err("the lease has run out");
        }
        let real = self.hosts[n].real;
        self.hosts[n].real = match (call.action, real) {
            // A stopped VM's disks keep the data that its guest wrote.
            (Action::Prepare, Real::Left) if self.stopped => Real::Ended,
            (Action::Prepare, Real::Nothing | Real::Left) | (Action::Receive, Real::Nothing) => {
                Real::Disks
            }
            (Action::Start, Real::Disks | Real::Ended) => {
                self.boots += 1;
                self.go_on()
            }
            (Action::Resume, Real::Guest { .. }) => self.go_on(),
            (Action::Resume, Real::Arrived { life }) => Real::Guest { life, executes: true },
            (Action::Kill, Real::Guest { .. } | Real::Arrived { .. }) => Real::Ended,
            (Action::Release | Action::SetAside, _) => Real::Nothing,
            (Action::Send, real) if self.can_be_sent(real) => {
                let target = &mut self.hosts[1 - n];
                match (self.copying, target.real) {
                    (Some(from), _) if from == n => {}
                    _ if self.ending == Some(n) => return Err("the copy is ending"),
                    // A guard whose lease has expired kills incoming guests.
                    (None, Real::Disks) if target.held.is_some() => {
                        target.real = Real::Coming;
                        self.copying = Some(n);
                    }
                    _ => return Err("the target takes nothing"),
                }
                real
            }
            // An abort fails until the copy has fully ended.
            (Action::Abort, _) if self.ending == Some(n) => return Err("the copy is ending"),
            (Action::Abort, _) if self.copying == Some(n) => {
                self.end_copy(false);
                self.hosts[n].real
            }
            (_, unchanged) => unchanged,
        };
        // The copy fails if its source or target no longer exists.
        if let Some(from) = self.copying {
            let source = self.can_be_sent(self.hosts[from].real);
            if !source || self.hosts[1 - from].real != Real::Coming {
                self.end_copy(false);
            }
        }
        self.look();
        Ok(())
    }

    const fn can_be_sent(&self, real: Real) -> bool {
        match real {
            Real::Guest { .. } => !self.stopped,
            Real::Ended => self.stopped,
            Real::Nothing | Real::Disks | Real::Coming | Real::Arrived { .. } | Real::Left => false,
        }
    }

    /// Starts or resumes a guest with a new `life`, which makes all copies of it stale.
    fn go_on(&mut self) -> Real {
        self.lives += 1;
        Real::Guest { life: self.lives, executes: true }
    }

    /// Ends the copy, successfully if `well`.
    fn end_copy(&mut self, well: bool) {
        let Some(from) = self.copying.take() else { return };
        let (source, target) = (self.hosts[from].real, self.hosts[1 - from].real);
        match (source, target, well) {
            (Real::Guest { life, .. }, Real::Coming, true) => {
                self.hosts[1 - from].real = Real::Arrived { life };
                self.hosts[from].real = Real::Guest { life, executes: false };
                self.ending = Some(from);
            }
            (Real::Ended, Real::Coming, true) => {
                self.hosts[1 - from].real = Real::Arrived { life: self.last };
                self.ending = Some(from);
            }
            (_, Real::Coming, _) => self.hosts[1 - from].real = Real::Disks,
            _ => {}
        }
    }

    /// Finishes on the source after the guest has arrived. With `hears` 0 the hypervisor gets no confirmation and
    /// resumes the guest. With 1 it was restarted and leaves the guest as it is. Otherwise it terminates the guest.
    fn end_source(&mut self, hears: u8) {
        let Some(n) = self.ending.take() else { return };
        if !self.can_be_sent(self.hosts[n].real) {
            return;
        }
        self.hosts[n].real = match hears {
            0 if !self.stopped => self.go_on(),
            0 | 1 => self.hosts[n].real,
            _ => Real::Left,
        };
        self.look();
    }

    fn crash(&mut self, n: usize) {
        match self.hosts[n].real {
            Real::Guest { .. } | Real::Arrived { .. } => {
                self.hosts[n].real = Real::Ended;
                self.crashes += 1;
                self.end_copy(false);
                self.ending = self.ending.filter(|ending| *ending != n);
            }
            // The process that sends a stopped VM's disks crashes.
            Real::Ended if self.copying == Some(n) => self.end_copy(false),
            Real::Ended => self.ending = self.ending.filter(|ending| *ending != n),
            Real::Coming if self.guarded => self.end_copy(false),
            Real::Nothing | Real::Disks | Real::Coming | Real::Left => {}
        }
    }

    fn report(&mut self, n: usize, failure: Option<&str>, done: Option<Action>) {
        let host = &self.hosts[n];
        let Some(row) = self.world.state.instance_on(self.vm, host.id).cloned() else { return };
        // An action done under an older fence proves nothing.
        let done = done.filter(|_| host.fence == row.fence);
        let executes = matches!(host.real, Real::Guest { executes: true, .. });
        let report = Report {
            instance: row.id,
            fence: row.fence,
            observed: match host.real {
                Real::Nothing => Observed::Absent,
                Real::Disks => Observed::Ready,
                Real::Guest { executes: true, .. } => Observed::Running,
                Real::Guest { executes: false, .. } => Observed::Paused,
                Real::Coming => Observed::Incoming,
                Real::Arrived { .. } => Observed::Arrived,
                Real::Ended => Observed::Stopped(Ended::Crashed),
                Real::Left => Observed::Stopped(Ended::Migrated),
            },
            generation: None,
            reboots: 0,
            starts: u32::from(host.real != Real::Nothing && host.real != Real::Disks),
            changes: 0,
            frozen: Layer::FIRST,
            // The address is known only from a successful `Receive`.
            landing: (done == Some(Action::Receive))
                .then(|| Landing { address: "there".into(), definition: String::new() }),
            progress: None,
            still: done == Some(Action::Abort),
            agent: n == 0,
            life: executes.then_some(if self.silent[n] { Life::Missed } else { Life::Seen }),
            cleared: done == Some(Action::Release),
            failure: failure.map(|message| Failure {
                permanent: false,
                message: message.into(),
                refused: false,
            }),
            taken_back: None,
            machine: None,
            shortage: None,
        };
        self.world.node(Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
    }

    /// Checks that at most one guest executes, and that it is not a stale copy.
    fn look(&mut self) {
        let runs = self.executing();
        let most = usize::from(!self.stopped);
        assert!(runs.len() <= most, "{} guests run: {:?}", runs.len(), self.hosts);
        if let [n] = runs[..]
            && let Real::Guest { life, .. } = self.hosts[n].real
        {
            assert!(life >= self.last, "a stale guest executes: {life} after {}", self.last);
            self.last = life;
        }
    }

    fn migrate(&mut self, count: u32) {
        let (operation, wish) = (id(1_000 + u128::from(count)), CopyWish::default());
        let command = VmCommand::Migrate { vm: self.vm, to: None, wish, priority: 0, operation };
        if self.world.admin(Command::Vm(command)).is_ok() {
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
        let place = Place { vm: self.vm, instance, host };
        self.world.node(Command::Instance(InstanceCommand::Reserve(vec![place]))).unwrap();
    }

    /// Acts as a host: releases an instance that the state does not have there.
    fn sweep(&mut self, n: usize) {
        if self.world.state.instance_on(self.vm, self.hosts[n].id).is_none() {
            let fence = self.hosts[n].fence;
            let _ = self.execute(n, &Call { action: Action::Release, fence, lease: Fence::ZERO });
        }
    }

    fn cancel(&mut self) {
        let operation = self.world.state.migration_of(self.vm).map(|(operation, _)| operation.id);
        if let Some(operation) = operation {
            let _ = self.world.admin(Command::Operation(OperationCommand::Cancel { operation }));
        }
    }

    /// Expires the lease of one host. `take_up` grants it a new one in the same boot.
    fn lapse(&mut self, n: usize) {
        if n == 0 {
            self.world.tick(0);
        }
        let ids = [self.hosts[0].id, self.hosts[1].id];
        let fences = ids.map(|id| (id, self.world.state.hosts[&id].fence));
        self.world.now_ms += 15_000;
        self.world.node(Command::Host(HostCommand::Renew(vec![fences[1 - n]]))).unwrap();
        self.guard(n);
        self.world.tick(15_000);
    }

    /// Advances the time by 700 s, in which no host renews its lease.
    fn wait(&mut self) {
        self.guard(0);
        self.guard(1);
        self.world.tick(700_000);
    }

    /// Acts as the host's guard, if it has one: kills the guest and blocks new starts.
    fn guard(&mut self, n: usize) {
        if self.guarded {
            self.hosts[n].held = None;
            self.crash(n);
            // Always counts as a crash: it is unknown whether a guest migrating from this host had resumed.
            self.crashes += 1;
        }
    }

    /// Acts as the leader: fails the VM over if its host is lost.
    fn relocate(&mut self) {
        let index = u128::from(self.world.state.index);
        let rows = vec![(self.vm, id(4_000 + index))];
        self.world.node(Command::Instance(InstanceCommand::Relocate(rows))).unwrap();
        for host in [id(1), id(2)] {
            let place = Place { vm: self.vm, instance: id(5_000 + index), host };
            self.world.node(Command::Instance(InstanceCommand::Place(vec![place]))).unwrap();
        }
    }

    fn take_up(&mut self) {
        for n in 1..=2 {
            self.world.node(grant(n)).unwrap();
            if self.guarded {
                let (host, fencing) = (id(n), Fencing::Guard);
                let fence = self.world.state.hosts[&host].fence;
                let command = HostCommand::Fencing { host, fence, fencing };
                self.world.node(Command::Host(command)).unwrap();
            }
        }
        for host in &mut self.hosts {
            host.held = Some(self.world.state.hosts[&host.id].fence);
        }
    }

    /// Runs up to this many rounds without faults, with all calls in order.
    fn calm(&mut self, rounds: usize) {
        for round in 0..rounds {
            // Each host reports at least once, because the state may be stale.
            if round > 0 && self.rests() {
                return;
            }
            self.take_up();
            self.relocate();
            self.reserve();
            for n in 0..2 {
                self.sweep(n);
                self.hosts[n].calls.clear();
                self.decide(n);
                self.act(n, 0, true);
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
    fn rests(&self) -> bool {
        let state = &self.world.state;
        let rests = |host: &Host| match state.instance_on(self.vm, host.id) {
            Some(instance) => instance.phase == self.phase() && instance.role == Role::Active,
            None => host.real == Real::Nothing,
        };
        state.migration_of(self.vm).is_none()
            && state.hosts.values().take(2).all(|host| host.status == host::Status::Ready)
            && self.hosts.iter().all(rests)
            && self.executing().len() == usize::from(!self.stopped)
    }

    /// The phase that the VM's instance must end in.
    const fn phase(&self) -> Phase {
        if self.stopped { Phase::Stopped } else { Phase::Running }
    }

    /// Checks, after `calm`, that the state matches the hosts: one guest executes, or a stopped VM's disks are intact
    /// on one host.
    fn assert_whole(&self) {
        let state = &self.world.state;
        let instance = state.instance_of(self.vm).unwrap();
        assert_eq!(instance.phase, self.phase(), "{instance:?}\n{:?}", self.hosts);
        assert!(state.spare_of(self.vm).is_none(), "{:?}", state.spare_of(self.vm));
        let has_it = |host: &Host| match host.real {
            Real::Guest { executes, .. } => executes && !self.stopped,
            Real::Ended => self.stopped,
            Real::Nothing | Real::Disks | Real::Coming | Real::Arrived { .. } | Real::Left => false,
        };
        let at = self.hosts.iter().position(has_it);
        let at = at.unwrap_or_else(|| panic!("no host has the VM: {:?}", self.hosts));
        assert_eq!(self.hosts[at].id, instance.host);
        assert_eq!(self.hosts[1 - at].real, Real::Nothing, "the other host still has an instance");
        for row in state.operations.values() {
            // A migration cannot be rolled back after the switch, so a missed deadline makes it stuck.
            let switched = row.migration.as_ref().is_some_and(|row| row.step.is_past_switch());
            // A failover is never given up either. Stuck only means that it is late.
            let forward = switched || row.kind == Kind::Failover;
            // A migration is also stuck if the guest could not migrate back.
            let away = row.migration.as_ref().is_some_and(|row| row.way_back.is_some());
            let over = row.status.is_final() && (row.status != Status::Stuck || forward || away);
            assert!(over, "{row:?}");
        }
    }
}

#[test]
fn a_stopped_vm_moves_with_its_disks() {
    let mut machines = Machines::stopped(false);
    for count in 1..=3 {
        machines.migrate(count);
        machines.calm(20);
        machines.assert_whole();
        assert_eq!(machines.hosts[count as usize % 2].real, Real::Ended);
    }
    let done = machines.world.state.operations.values().filter(|row| row.status == Status::Done);
    assert_eq!(done.count(), 5);
}

#[test]
fn a_migration_keeps_the_guest() {
    let mut machines = Machines::new();
    for count in 1..=3 {
        machines.migrate(count);
        machines.calm(20);
        machines.assert_whole();
        assert_eq!(machines.executing(), [count as usize % 2]);
        assert_eq!(machines.boots, 1, "the guest was restarted");
    }
    let done = machines.world.state.operations.values().filter(|row| row.status == Status::Done);
    assert_eq!(done.count(), 4);
}

/// The guest fails its liveness check on the target and migrates back, unless that is cancelled after some rounds.
#[test]
fn unresponsive_guest_migrates_back() {
    let mut ended = Vec::new();
    for cancelled in [None, Some(4), Some(5), Some(6), Some(7), Some(8)] {
        let mut machines = Machines::new();
        machines.silent[1] = true;
        machines.migrate(1);
        if let Some(rounds) = cancelled {
            machines.calm(rounds);
            machines.cancel();
        }
        machines.calm(20);
        machines.assert_whole();
        assert_eq!(machines.boots, 1, "the guest was restarted");
        let status = machines.world.state.operations[&id(1_001)].status;
        match machines.executing()[..] {
            [0] => assert_eq!(status, Status::RolledBack, "{cancelled:?}"),
            [1] => {
                assert_eq!((cancelled.is_some(), status), (true, Status::Stuck), "{cancelled:?}")
            }
            _ => unreachable!(),
        }
        ended.push(status);
        // An admin resumes the stuck operation.
        if status == Status::Stuck {
            let resume = OperationCommand::Resume { operation: id(1_001) };
            machines.world.admin(Command::Operation(resume)).unwrap();
            machines.calm(20);
            machines.assert_whole();
            assert_eq!(machines.executing(), [0]);
        }
    }
    assert!(ended.contains(&Status::Stuck), "no migration back was cancelled: {ended:?}");
}

/// The operation gets stuck before the guest migrates back, and an admin resumes it.
#[test]
fn stuck_migration_back_can_be_resumed() {
    let mut machines = Machines::new();
    machines.silent[1] = true;
    machines.migrate(1);
    let retires = |machines: &Machines| {
        let migration = machines.world.state.operations[&id(1_001)].migration.as_ref();
        migration.is_some_and(|migration| migration.step == Step::Retire)
    };
    for _ in 0..20 {
        if !retires(&machines) {
            machines.calm(1);
        }
    }
    assert!(retires(&machines));
    machines.silent[1] = false;
    for _ in 0..=10 {
        machines.report(1, Some("it fails"), None);
    }
    assert_eq!(machines.world.state.operations[&id(1_001)].status, Status::Stuck);
    let resume = OperationCommand::Resume { operation: id(1_001) };
    machines.world.admin(Command::Operation(resume)).unwrap();
    machines.calm(20);
    machines.assert_whole();
    assert_eq!(machines.executing(), [0]);
    assert_eq!(machines.world.state.operations[&id(1_001)].status, Status::RolledBack);
}

/// The guest fails its liveness check, and either the source is cordoned or a forced stop supersedes the migration.
#[test]
fn unresponsive_guest_stays_if_it_cannot_migrate_back() {
    let silent = || {
        let mut machines = Machines::new();
        machines.silent[1] = true;
        machines.migrate(1);
        machines
    };
    let mut machines = silent();
    let (host, schedule, operation) = (id(1), host::Schedule::Cordoned, None);
    let cordon = HostCommand::Schedule { host, schedule, operation };
    machines.world.admin(Command::Host(cordon)).unwrap();
    machines.calm(8);
    let row = machines.world.state.operations[&id(1_001)].clone();
    let migration = row.migration.as_ref().unwrap();
    assert_eq!(
        (row.status, migration.step, migration.way_back),
        (Status::Running, Step::Validate, None)
    );
    assert!(machines.world.state.spare_of(machines.vm).is_some(), "its old disks are gone");
    // The target is lost too, so the old disks may be the only copy.
    machines.lapse(1);
    let confirm = HostCommand::ConfirmDead { host: id(2), boot: id(2) };
    machines.world.admin(Command::Host(confirm)).unwrap();
    let state = &machines.world.state;
    assert_eq!(state.operations[&id(1_001)].status, Status::Stuck);
    let next = state.next_action(state.spare_of(machines.vm).unwrap());
    assert!(matches!(next, Action::Wait(_)), "{next:?}");

    let mut machines = silent();
    while machines.world.state.operations[&id(1_001)].status != Status::Queued
        || machines.executing() != [1]
    {
        machines.calm(1);
        assert!(machines.world.now_ms < 1_000_000, "the migration back never started");
    }
    let (vm, operation) = (machines.vm, id(54));
    machines.world.admin(Command::Vm(VmCommand::Stop { vm, force: true, operation })).unwrap();
    assert_eq!(machines.world.state.operations[&id(1_001)].status, Status::Done, "the VM has migrated");
}

/// The guest has left the source, and the target is lost before it reports the arrival.
#[test]
fn explanation_names_the_unreachable_target() {
    let mut machines = Machines::new();
    machines.migrate(1);
    for n in [1, 0] {
        machines.decide(n);
        machines.act(n, 0, true);
    }
    machines.end_copy(true);
    machines.end_source(2);
    machines.report(0, None, None);
    let why = |machines: &Machines| {
        let state = &machines.world.state;
        why_unknown(state, &state.vms[&machines.vm]).unwrap_or_default()
    };
    assert_eq!(why(&machines), "");
    machines.lapse(1);
    let told = why(&machines);
    assert!(told.starts_with("the guest has left for host h2, which is unreachable"), "{told}");
    assert!(told.ends_with("novacron host confirm-dead h2"), "{told}");
}

/// Cancels the migration after each step, with one or two calls per host and round.
#[test]
fn every_step_can_be_undone() {
    for rounds in 0..12 {
        for twice in [false, true] {
            for stopped in [false, true] {
                let mut machines = if stopped { Machines::stopped(false) } else { Machines::new() };
                machines.migrate(1);
                for round in 0..rounds {
                    let n = round % 2;
                    machines.decide(n);
                    machines.act(n, 0, true);
                    if twice {
                        machines.decide(n);
                        machines.act(n, 0, true);
                    }
                }
                machines.cancel();
                machines.calm(20);
                machines.assert_whole();
                assert_eq!(machines.boots, 1, "the guest was restarted");
            }
        }
    }
}

/// Injects a sequence of actions and faults, then heals all faults and checks the result.
fn befall(steps: &[(u8, u8)], guarded: bool, stopped: bool) -> Machines {
    let mut machines = if stopped { Machines::stopped(guarded) } else { Machines::of(guarded) };
    for (count, (step, more)) in (1..).zip(steps.iter().copied()) {
        let n = usize::from(more % 2);
        match step {
            0..=7 => machines.decide(n),
            8..=17 => machines.act(n, usize::from(more / 4), more % 8 > 1),
            18..=20 => machines.report(n, None, None),
            21 => machines.end_copy(more % 8 > 1),
            22 | 23 => machines.end_source(more % 4),
            24 | 25 => machines.migrate(count),
            26 => machines.cancel(),
            27 => machines.lapse(n),
            28 | 29 => machines.take_up(),
            30 if more > 200 => machines.crash(n),
            31 if more > 200 => machines.wait(),
            32 | 33 => machines.relocate(),
            34 => machines.silent[n] = more % 4 > 1,
            _ => {}
        }
        machines.look();
    }
    machines.silent = [false; 2];
    machines.calm(60);
    machines.assert_whole();
    machines
}

/// A stopped VM's disks were sent, the source is lost before it reports that, and the target is given up. The VM stays
/// on the source with its disks intact.
#[test]
fn stopped_vm_stays_on_the_source_if_the_target_is_given_up() {
    let (migrate, cut) = ((24, 0), (27, 0));
    let received = [(0, 1), (8, 5)];
    let sent = [(0, 0), (8, 2), (21, 2), (22, 2)];
    let given_up = [(0, 1), (28, 0), (8, 5)];
    let steps = [&[migrate][..], &received, &sent, &[cut], &given_up].concat();
    let machines = befall(&steps, true, true);
    assert_eq!(machines.hosts.each_ref().map(|host| host.real), [Real::Ended, Real::Nothing]);
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, ..ProptestConfig::default() })]

    #[test]
    fn at_most_one_guest_executes_under_any_faults(
        steps in prop::collection::vec((0_u8..35, any::<u8>()), 1..120),
        guarded: bool,
        stopped: bool,
    ) {
        let machines = befall(&steps, guarded, stopped);
        if machines.crashes == 0 {
            prop_assert_eq!(machines.boots, 1, "the guest was restarted without a crash");
        }
    }
}
