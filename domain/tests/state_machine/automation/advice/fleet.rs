//! Simulated hosts and zones. After each action they assert that no VM runs twice and no machine is forgotten.

use std::collections::BTreeMap;

use novacron_domain::{
    State,
    cluster::PROTOCOL_VERSION,
    envelope::Outcome,
    host::HostCommand,
    id::{HostId, InstanceId, VmId},
    instance::{
        Action, EndReason, Failure, Instance, InstanceCommand, Liveness, MigrationEndpoint,
        ObservedState, PlacementProposal, Report,
    },
    operation::Status,
    principal::Principal,
    rejected::Rejected,
    rental::MachineRecord,
};

use super::*;
use crate::world::World;

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Fault {
    /// The type cannot be rented. A machine that is resized to it starts on its old type.
    SoldOut(&'static str),
    /// Machines of this type exist, but fail to start.
    Broken(&'static str),
    /// The host takes no action.
    Hangs(u128),
    /// The zone starts new machines, but reports nothing and releases none.
    Mute(u128),
    /// Reports lack the generation, as after a zone has passed to another node.
    NewDriver,
}

struct Machine {
    vm: VmId,
    host: HostId,
    machine_type: Option<String>,
    observed: ObservedState,
    /// The count of machines when it was created, which identifies its disks.
    serial: usize,
}

pub struct Fleet {
    pub world: World,
    pub faults: Vec<Fault>,
    machines: BTreeMap<InstanceId, Machine>,
    created: usize,
}

impl Fleet {
    /// In `south` a CPU costs 0.50/h, half as much as in `north`.
    pub fn new() -> Fleet {
        let mut world = cost_steps::with_cloud(PROTOCOL_VERSION);
        world.apply_as_node(reading("south", "0.5", Default::default())).unwrap();
        Fleet { world, faults: Vec::new(), machines: BTreeMap::new(), created: 0 }
    }

    pub fn state(&self) -> &State {
        &self.world.state
    }

    pub fn send(&mut self, mut command: Command) -> Result<Outcome, Rejected> {
        use AdviceCommand::{Apply, Begin, Relieve, ReportShortage, Undo};
        use VmCommand::{Delete, Start, Stop};
        match &mut command {
            Command::Advice(
                Apply { seed, .. }
                | Undo { seed, .. }
                | Begin { seed, .. }
                | ReportShortage { seed, .. }
                | Relieve { seed, .. },
            ) => *seed = new_id(&self.world),
            Command::Vm(
                Start { operation, .. } | Stop { operation, .. } | Delete { operation, .. },
            ) => {
                *operation = new_id(&self.world);
            }
            _ => {}
        }
        cost_steps::apply(&mut self.world, command)
    }

    pub fn send_as_host(&mut self, host: HostId, command: Command) {
        let node = Principal::Node(self.state().hosts[&host].node);
        self.world.apply(node, None, command).reply.unwrap();
    }

    pub fn pass(&mut self, ms: u64) {
        self.world.now_ms += ms;
        for node in self.state().nodes.clone().keys() {
            let hosts =
                self.state().hosts.values().filter(|it| it.node == *node && it.is_reachable());
            let renew = HostCommand::Renew(hosts.map(|it| (it.id, it.fence)).collect());
            self.world.apply(Principal::Node(*node), None, Command::Host(renew)).reply.unwrap();
        }
        self.world.tick(0);
    }

    /// Returns `VCPUS[ pending]: HOST [TYPE] #SERIAL on|off, …`.
    pub fn describe(&self, n: u128) -> String {
        let state = self.state();
        let mut machines: Vec<_> = self.machines.values().filter(|it| it.vm == id(n)).collect();
        machines.sort_by_key(|machine| machine.serial);
        let machines = machines.iter().map(|it| {
            let machine_type =
                it.machine_type.as_ref().map_or(String::new(), |it| format!(" {it}"));
            let power = if it.observed == ObservedState::Running { "on" } else { "off" };
            format!("{}{machine_type} #{} {power}", state.hosts[&it.host].name, it.serial)
        });
        let size = state.vms.get(&id(n)).map_or("deleted".to_owned(), |vm| {
            let is_pending = state.instance_of(vm.id).is_some_and(|it| {
                it.generation != vm.generation
                    || it.current_rental().as_ref() != it.rental.as_deref()
            });
            format!("{}{}", vm.spec.vcpus, if is_pending { " pending" } else { "" })
        });
        format!("{size}: {}", machines.collect::<Vec<_>>().join(", "))
    }

    pub fn settle(&mut self) {
        assert!((0..200).any(|_| !self.act(0)), "the hosts never finish");
    }

    pub fn crash(&mut self, n: u128) {
        let Some(row) = self.state().instance_of(id(n)).cloned() else { return };
        let machine = self.machines.get_mut(&row.id);
        let Some(machine) = machine.filter(|it| it.observed == ObservedState::Running) else {
            return;
        };
        machine.observed = ObservedState::Stopped(EndReason::Crashed);
        let report = Report::new(row.id, row.fence, machine.observed);
        self.send_as_host(row.host, Command::Instance(InstanceCommand::Report(vec![report])));
    }

    /// Takes one of the possible actions, and lets a minute pass. Returns false if there is none.
    pub fn act(&mut self, choice: usize) -> bool {
        self.reserve_targets();
        let state = self.state().clone();
        let is_mute = |row: &Instance| {
            self.faults.iter().any(|it| matches!(it, Fault::Mute(n) if id(*n) == row.host))
        };
        let hangs = |row: &Instance| {
            self.faults.iter().any(|it| matches!(it, Fault::Hangs(n) if id(*n) == row.host))
        };
        let rows = state.instances.values().filter(|row| !hangs(row));
        let rows = rows.filter(|row| {
            !is_mute(row)
                || (!self.machines.contains_key(&row.id)
                    && state.next_action(row) == Action::Prepare)
        });
        let rows: Vec<_> = rows
            .filter(|row| !matches!(state.next_action(row), Action::Idle | Action::Wait(_)))
            .collect();
        let Some(row) = rows.get(choice % rows.len().max(1)) else { return false };
        let (is_mute, report) = (is_mute(row), self.execute(row, state.next_action(row)));
        let running = self
            .machines
            .values()
            .filter(|it| it.vm == row.vm && it.observed == ObservedState::Running);
        assert!(running.count() <= 1, "VM {} runs twice", row.vm);
        if !is_mute {
            self.send_as_host(row.host, Command::Instance(InstanceCommand::Report(vec![report])));
        }
        self.pass(MINUTE_MS);
        assert!(
            self.machines.keys().all(|it| self.state().instances.contains_key(it)),
            "a machine is forgotten"
        );
        true
    }

    fn reserve_targets(&mut self) {
        for vm in self.state().vms.clone().keys().copied() {
            let queued =
                self.state().migration_of(vm).filter(|(it, _)| it.status == Status::Queued);
            if let Some(host) = queued.and_then(|(_, migration)| migration.to) {
                let place = PlacementProposal { vm, instance: new_id(&self.world), host };
                self.send(Command::Instance(InstanceCommand::Reserve(vec![place]))).unwrap();
            }
        }
    }

    fn execute(&mut self, row: &Instance, action: Action) -> Report {
        let vm = &self.world.state.vms[&row.vm];
        let wanted = row.rental.as_ref().map(|rental| rental.machine_type.clone());
        let is_wanted = |name: &str| wanted.as_deref() == Some(name);
        let is_sold_out =
            self.faults.iter().any(|it| matches!(it, Fault::SoldOut(name) if is_wanted(name)));
        let is_broken =
            self.faults.iter().any(|it| matches!(it, Fault::Broken(name) if is_wanted(name)));
        let failure =
            |permanent, refused| Some(Failure { permanent, message: "no".to_owned(), refused });
        let mut report = Report {
            starts: row.starts,
            changes: vm.changes,
            ..Report::new(row.id, row.fence, ObservedState::Absent)
        };
        if action == Action::Release || (action == Action::ReleaseKeepingDisks && wanted.is_none())
        {
            self.machines.remove(&row.id);
            return Report { released: vm.deleting, ..report };
        }
        let is_new = !self.machines.contains_key(&row.id);
        if is_new && is_sold_out {
            return Report { failure: failure(false, true), ..report };
        }
        self.created += usize::from(is_new);
        let (machine_type, observed, serial) = (wanted.clone(), ObservedState::Ready, self.created);
        let new = Machine { vm: row.vm, host: row.host, machine_type, observed, serial };
        let machine = self.machines.entry(row.id).or_insert(new);
        match action {
            // A new rented machine starts at once.
            Action::Prepare if !is_new || wanted.is_none() => {}
            Action::Prepare | Action::Start if is_broken => {
                (machine.machine_type, report.failure) = (wanted, failure(true, false));
            }
            Action::Prepare | Action::Start | Action::Reboot => {
                if is_sold_out && machine.machine_type != wanted {
                    report.failure = failure(false, false);
                } else {
                    machine.machine_type = wanted;
                    report.generation =
                        (!self.faults.contains(&Fault::NewDriver)).then_some(vm.generation);
                }
                (report.reboots, report.starts) = (vm.reboots, row.starts + 1);
                machine.observed = ObservedState::Running;
            }
            Action::Shutdown { .. } => {
                machine.observed = ObservedState::Stopped(EndReason::Shutdown)
            }
            Action::Kill => machine.observed = ObservedState::Stopped(EndReason::Killed),
            Action::Receive => {
                report.endpoint =
                    Some(MigrationEndpoint { address: "a".to_owned(), definition: "d".to_owned() });
            }
            Action::Send => machine.observed = ObservedState::Stopped(EndReason::Migrated),
            Action::Abort => report.send_aborted = true,
            Action::Observe => machine.observed = ObservedState::Arrived,
            Action::Resume => machine.observed = ObservedState::Running,
            Action::Validate => report.liveness = Some(Liveness::Alive),
            // The report confirms that a cancelled start has not taken effect.
            Action::Reconfigure => {}
            other => panic!("unexpected {other:?}"),
        }
        report.machine =
            row.rental.as_ref().zip(machine.machine_type.clone()).map(|(rental, machine_type)| {
                let id = machine.serial.to_string();
                MachineRecord {
                    id,
                    since: rental.since,
                    machine_type,
                    disk_mib: 0,
                    graceful_reboot: true,
                }
                .into()
            });
        Report { observed: machine.observed, ..report }
    }
}
