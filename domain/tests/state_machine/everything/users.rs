//! The commands of users that need more than a sample: those that make the features meet, and those that take their word.

use std::{net::Ipv4Addr, sync::Arc};

use newtype_uuid::GenericUuid;
use novacron_domain::{
    advice::{AdviceChange, AdviceCommand, AdviceStatus, Bounds, Needs, Proposal, Shape, When},
    backup::TestOptions,
    deleted_vm::DeletedVmCommand,
    network::{Protocol, Publish},
    remote::{NewImport, RemoteCommand},
    restore::{RestoreCommand, RestoreRequest, RestoreTarget},
    snapshot::SnapshotCommand,
    standby::{EXEMPT_LABEL, StandbyCommand},
    vm::{Desired, EMPTY_IMAGE, Failover, Network, Nic, SpecPatch, Vm, VmCommand, VmSpec},
    vm_group::VmGroupCommand,
    volume::VolumeCommand,
};

use super::{
    setup::{destination, set_standby},
    *,
};
use crate::world::rented_spec;

/// The VMs that users keep at one site.
const VMS_MAX: usize = 6;

impl Walk {
    pub(super) fn send_commands_of_users(&mut self) {
        if self.is_up(WITNESS) {
            self.send_samples(WITNESS);
        }
        for at in (0..2).filter(|at| self.is_up(*at)).collect::<Vec<_>>() {
            self.send_samples(at);
            if self.rng.one_in(3) {
                self.intervene(at);
            }
            match self.rng.below(12) {
                0..=2 => self.use_standby(at),
                3 if self.state(at).protocol_version > 7 && self.rng.one_in(4) => {
                    self.import_vm(at)
                }
                3 => self.create_vm(at),
                4 => self.administer(at),
                _ => {
                    let vms = self.state(at).vms.values().cloned().collect::<Vec<_>>();
                    let Some(vm) = self.rng.choose(vms) else { continue };
                    let command = if self.rng.one_in(2) {
                        self.change_vm(at, &vm)
                    } else {
                        self.change_disks(at, &vm)
                    };
                    command.into_iter().for_each(|command| self.try_send(at, command));
                }
            }
        }
    }

    /// Names, addresses and ports are few, so that a VM often gets those of a deleted one.
    pub(super) fn create_vm(&mut self, at: usize) {
        let state = self.state(at);
        let n = u8::try_from(self.rng.below(4)).unwrap();
        let mut nic = Nic::on(if n == 0 { Network::Nat } else { Network::Named(name("lan")) });
        nic.address = (n == 1).then_some(Ipv4Addr::new(10, 201, 0, [77, 78][at]));
        let publish = Publish { protocol: Protocol::Tcp, port: [443, 444][at], to_port: 443 };
        let spec = VmSpec {
            nics: vec![nic],
            publish: (n == 2).then_some(publish).into_iter().collect(),
            failover: if self.rng.one_in(4) { Failover::Stay } else { Failover::Restart },
            pool: self.rng.one_in(5).then(|| name("fast")),
            until_wall_ms: self.rng.one_in(8).then_some(FIRST_WALL_MS + self.now_ms + 200_000),
            encrypt: n == 3 && state.protocol_version > 6 && state.data_key().is_some(),
            ..VmSpec::new(name("disk2"), 2, 64)
        };
        let mut rented = VmSpec { until_wall_ms: spec.until_wall_ms, ..rented_spec(30_000) };
        if n == 2 && state.protocol_version > 7 {
            rented.nics.clone_from(&spec.nics);
            rented.publish.clone_from(&spec.publish);
        }
        let spec = if rented.until_wall_ms.is_some() && n >= 2 { rented } else { spec };
        if state.vms.values().filter(|vm| vm.passive().is_none()).count() < VMS_MAX {
            let (vm, operation, name, spec) =
                (self.new_id(), self.new_id(), own_name(at, format_args!("vm{n}")), spec.into());
            self.try_send(
                at,
                Command::Vm(VmCommand::Create {
                    vm,
                    project: project(),
                    name,
                    spec,
                    start: true,
                    operation,
                }),
            );
        }
    }

    fn import_vm(&mut self, at: usize) {
        let spec = VmSpec { root_disk_mib: 8, ..VmSpec::new(name(EMPTY_IMAGE), 2, 64) };
        let new = NewImport {
            vm: self.new_id(),
            project: project(),
            name: own_name(at, "imported"),
            spec: spec.into(),
            operation: self.new_id(),
        };
        self.try_send(at, Command::Remote(RemoteCommand::Import(Box::new(new))));
    }

    fn change_vm(&mut self, at: usize, row: &Vm) -> Option<Command> {
        let (state, vm, operation) = (self.state(at), row.id, self.new_id());
        if row.is_being_imported() && self.rng.one_in(2) {
            return Some(Command::Remote(RemoteCommand::FinishImport {
                vm,
                fence: state.write_fence(row)?,
            }));
        }

        if state.protocol_version > 7 && row.desired != Desired::Running && self.rng.one_in(2) {
            let move_to = |project| {
                Command::Vm(VmCommand::Move {
                    vm,
                    project,
                    name: None,
                    network: Some(Network::Nat),
                })
            };
            self.send_kinds(at, &["project.create"]);
            self.try_send(at, move_to(name("p")));
            return Some(move_to(project()));
        }

        if row.group.is_some() && self.rng.one_in(4) {
            return Some(Command::VmGroup(VmGroupCommand::Protect {
                vm,
                protected: self.rng.one_in(2),
            }));
        }

        let command = match self.rng.below(18) {
            0 | 1 => VmCommand::Start { vm, operation },
            2 => VmCommand::Delete { vm, etag: None, operation, now: self.rng.one_in(3) },
            3 => VmCommand::Rename {
                vm,
                name: own_name(at, format_args!("vm{}", self.rng.below(4))),
            },
            4 => VmCommand::Rebuild {
                vm,
                image: Some(name("disk3")),
                user_data: None,
                etag: None,
                operation,
            },
            5 | 6 => {
                let mut spec = VmSpec::clone(&row.spec);
                if spec.labels.remove(&name(EXEMPT_LABEL).into()).is_none() && self.rng.one_in(2) {
                    spec.labels.insert(name(EXEMPT_LABEL).into(), String::new());
                }
                let patch = SpecPatch { full_spec: Some(spec.into()), ..SpecPatch::default() };
                VmCommand::Update { vm, patch: patch.into(), etag: None }
            }
            7..=9 if self.calls(at, 1 - at) => {
                let there = self.sites[1 - at].state.peer_vm(&project(), vm);
                let (to, target_term) =
                    (destination(at, 20), there.map(|it| it.term).unwrap_or_default());
                return Some(Command::Remote(RemoteCommand::Migrate {
                    vm,
                    to,
                    target_term,
                    operation,
                }));
            }
            10 | 11 if !self.is_careful => return self.activate(at, row).then_some(None)?,
            12..=15 => return self.advise(at, row),
            _ => {
                let vm = self.rng.choose(state.deleted_vms.keys().copied())?;
                let (name, instance) = (None, self.new_id());
                return Some(Command::DeletedVm(DeletedVmCommand::Undelete {
                    vm,
                    name,
                    stopped: false,
                    operation,
                    instance,
                }));
            }
        };
        Some(Command::Vm(command))
    }

    /// Runs `vm activate`, with the question that the API asks first. Returns whether it was accepted.
    pub(super) fn activate(&mut self, at: usize, vm: &Vm) -> bool {
        let (state, there) = (self.state(at), self.sites[1 - at].state.peer_vm(&project(), vm.id));
        let is_asked = self.calls(at, 1 - at) && !state.possible_sites(vm).is_empty();
        let is_accepted = !there.is_some_and(|it| is_asked && state.forbids_activation(vm, &it))
            && self.send(at, Command::Remote(RemoteCommand::Activate(vm.id))).is_ok();
        self.trusted.extend(is_accepted.then_some(vm.id));
        is_accepted
    }

    fn advise(&mut self, at: usize, vm: &Vm) -> Option<Command> {
        let state = self.state(at);
        let seed = self.new_id();
        if let Some(row) =
            state.advice_with(AdviceStatus::Applied).next().filter(|_| self.rng.one_in(2))
        {
            return Some(Command::Advice(AdviceCommand::Undo { id: row.id, seed }));
        }
        let needs = Needs { cpu_millicores: 100, memory_mib: None, days: 14, quiet_hour: None };
        self.try_send(at, Command::Advice(AdviceCommand::ReportNeeds(vec![(vm.id, needs)])));
        let (state, from) = (self.state(at), state.shape_of(vm)?);
        let change = AdviceChange::Vm { vm: vm.id, to: Shape { vcpus: 1, ..from.clone() }, from };
        let (reason, runner_up) = ("it is idle".to_owned(), String::new());
        let proposal =
            Proposal { change, saves_micros_per_month: 1, cost_micros: 0, reason, runner_up };
        for command in state.plan_commands(vec![proposal], Bounds::default()) {
            self.try_send(at, Command::Advice(command));
        }
        let ids = vec![self.sites[at].state.advice_plan().last_id];
        Some(Command::Advice(match self.rng.one_in(4) {
            true => AdviceCommand::Dismiss(ids),
            false => AdviceCommand::Apply { ids, when: When::Now, seed },
        }))
    }

    fn change_disks(&mut self, at: usize, row: &Vm) -> Option<Command> {
        let (state, vm, operation) = (self.state(at), row.id, self.new_id());
        let is_free =
            |it: &&Arc<novacron_domain::volume::Volume>| it.attached.is_none_or(|it| it.vm == vm);
        let volume = self.rng.choose(state.volumes.values().filter(is_free));
        let snapshot = self.rng.choose(state.snapshots_of(vm).map(|it| it.name.clone()));
        if state.protocol_version > 7 && self.rng.one_in(4) {
            let volume = self.new_id();
            return Some(Command::Snapshot(match self.rng.below(5) {
                0 | 1 => {
                    SnapshotCommand::CreateWithMemory { vm, name: name("live"), volume, operation }
                }
                2 => SnapshotCommand::Suspend { vm, volume, operation },
                3 => SnapshotCommand::RollBack { vm, name: name("live"), operation },
                _ => SnapshotCommand::DiscardMemory { vm },
            }));
        }

        let command = match (self.rng.below(12), volume) {
            (0 | 1, _) => SnapshotCommand::Create {
                vm,
                name: name(&format!("s{}", self.rng.below(3))),
                must_freeze: false,
                operation,
            },
            (2, _)
                if state.protocol_version > 7
                    && state.snapshots_of(vm).all(|it| it.memory.is_none())
                    && at == 1 =>
            {
                SnapshotCommand::RollBackDisks { vm, name: snapshot?, operation }
            }
            (2, _) => SnapshotCommand::RollBack { vm, name: snapshot?, operation },
            (3, _) => SnapshotCommand::Delete { vm, name: snapshot? },
            (4, _) if state.vms.len() < VMS_MAX => {
                let spec =
                    VmSpec { nics: Vec::new(), publish: [].into(), ..VmSpec::clone(&row.spec) }
                        .into();
                let (snapshot, vm, project, name) =
                    ((vm, snapshot?), self.new_id(), project(), own_name(at, "clone"));
                return Some(Command::Vm(VmCommand::Clone {
                    vm,
                    snapshot,
                    project,
                    name,
                    spec,
                    start: true,
                    operation,
                }));
            }
            (4..=6, _) => {
                let backup = self.rng.choose(state.backups.keys().copied())?;
                let test =
                    RestoreTarget::Test(TestOptions { timeout_s: 40, ..TestOptions::default() });
                let target = self.rng.choose([test, RestoreTarget::InPlace])?;
                let new_uuid = || self.new_id::<novacron_domain::id::VmKind>().into_untyped_uuid();
                return Some(Command::Restore(RestoreCommand::Begin(
                    RestoreRequest::new(backup, None, target, new_uuid).into(),
                )));
            }
            (_, None) => {
                let (volume, project, name) = (
                    self.new_id(),
                    project(),
                    own_name(at, format_args!("data{}", self.rng.below(2))),
                );
                let (size_mib, pool, delete_with_vm) =
                    (10, row.spec.pool.clone(), self.rng.one_in(3));
                return Some(Command::Volume(VolumeCommand::Create {
                    volume,
                    project,
                    name,
                    size_mib,
                    pool,
                    delete_with_vm,
                    encrypt: row.spec.encrypt,
                }));
            }
            (choice, Some(row)) if row.can_be_undeleted() => {
                let volume = row.id;
                return Some(Command::Volume(match choice % 2 {
                    0 => VolumeCommand::Purge { volume },
                    _ => VolumeCommand::Undelete { volume, name: None },
                }));
            }
            (7, Some(row)) if row.attached.is_none() && state.protocol_version > 7 => {
                return Some(Command::Volume(VolumeCommand::SoftDelete {
                    volume: row.id,
                    etag: None,
                }));
            }
            (_, Some(row)) if row.attached.is_none() => {
                return Some(Command::Volume(VolumeCommand::Attach {
                    volume: row.id,
                    vm,
                    operation,
                }));
            }
            (choice, Some(row)) => {
                return (choice == 7).then_some(Command::Volume(VolumeCommand::Detach {
                    volume: row.id,
                    operation,
                }));
            }
        };
        Some(Command::Snapshot(command))
    }

    pub(super) fn purge_a_volume(&mut self, at: usize) {
        if self.state(at).protocol_version < 8 {
            return;
        }

        let free =
            self.state(at).volumes.values().find(|it| it.attached.is_none() && it.created).cloned();
        let Some(volume) = free.map(|it| it.id) else { return };
        self.try_send(at, Command::Volume(VolumeCommand::SoftDelete { volume, etag: None }));
        self.try_send(at, Command::Volume(VolumeCommand::Purge { volume }));
    }

    fn use_standby(&mut self, at: usize) {
        let is_source_off = self.sites[1 - at].is_off;
        let (command, is_trusted) = match self.rng.below(16) {
            _ if is_source_off && self.rng.one_in(2) => {
                (StandbyCommand::FailOver { project: project(), force: true }, false)
            }
            0 | 1 => (StandbyCommand::Rehearse(project()), false),
            2 => (StandbyCommand::RehearseBySchedule(project()), false),
            3 | 4 => (StandbyCommand::Cancel(project()), false),
            5..=9 => (StandbyCommand::SwitchOver(project()), false),
            10 | 11 => {
                let has_witness = self.rng.one_in(2);
                return self.try_send(at, set_standby(at, has_witness));
            }
            _ if self.is_careful => return,
            12 => (StandbyCommand::Confirm(project()), true),
            13 => (StandbyCommand::Delete(project()), true),
            _ => (StandbyCommand::FailOver { project: project(), force: self.rng.one_in(2) }, true),
        };
        let is_accepted = self.send(at, Command::Standby(command)).is_ok();
        if is_accepted && is_trusted {
            self.trust_all();
        } else if is_accepted && self.rng.one_in(4) {
            self.step(1);
            self.try_send(at, Command::Standby(StandbyCommand::Cancel(project())));
        }
    }
}
