//! A cluster with random users, hosts and faults, mostly realistic and sometimes not. The seed determines everything.
//!
//! Another test program can include this file by `#[path]`, with `world.rs` and `sample.rs` beside it. `entries`
//! records the applied entries, so that another release can replay them.
//!
//! It starts with hosts 1 to 3. Pool `fast` has id 7, and `slow` id 8. Commands may be refused, but never as a `Bug`.

use std::{collections::BTreeMap, sync::Arc};

use novacron_domain::{
    Applier, State,
    cluster::{ClusterCommand, PROTOCOL_OLDEST, PROTOCOL_PREVIOUS},
    envelope::{Command, Envelope},
    host::{Evidence, Grant, HostCommand, Schedule, Status as HostStatus},
    id::{Digest, HostId, PoolId},
    instance::{
        Action, EndReason, Failure, Instance, InstanceCommand, Liveness, MigrationEndpoint,
        ObservedState, Phase, PlacementProposal, Report, Role,
    },
    name::Name,
    operation::{Class, CopyOverrides, OperationCommand, Status},
    principal::{Access, Principal},
    proposal,
    rejected::Reason,
    setting::{Key, SettingCommand},
    vm::{Desired, Failover, RunPolicy, SpecPatch, Vm, VmCommand, awaits_failover},
};

use crate::world::{FIRST_WALL_MS, World, default_fencing, grant, id, name, spec};

#[path = "random_cluster/costs.rs"]
mod costs;
#[path = "random_cluster/deleted_vms.rs"]
mod deleted_vms;
#[path = "random_cluster/networks.rs"]
mod networks;
#[path = "random_cluster/newer.rs"]
mod newer;
#[path = "random_cluster/vm_changes.rs"]
mod vm_changes;

/// A seeded random number generator.
#[derive(Clone)]
pub struct Rng(pub u64);

impl Rng {
    /// A number below `bound`, by splitmix64.
    pub fn below(&mut self, bound: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        let bound = bound.max(1) as u64;
        usize::try_from((z ^ (z >> 31)) % bound).unwrap()
    }

    pub fn one_in(&mut self, bound: usize) -> bool {
        self.below(bound) == 0
    }

    pub fn choose<T: Clone>(&mut self, all: impl IntoIterator<Item = T>) -> Option<T> {
        let all: Vec<T> = all.into_iter().collect();
        let index = self.below(all.len());
        all.get(index).cloned()
    }
}

/// A label for the statistics, and the next command. `None` stands for a tick, which only advances the cluster's clock.
type LabelledCommand = (&'static str, Option<Command>);

const TICK: LabelledCommand = ("tick", None);

/// An entry, and the hash of the history up to it.
#[allow(dead_code, reason = "upgrade-tests reads all fields")]
pub struct Entry {
    pub index: u64,
    pub envelope: Envelope,
    pub chain: Digest,
}

pub struct RandomCluster {
    rng: Rng,
    applier: Applier,
    now_ms: u64,
    /// The wall time less `now_ms`. It grows while the cluster has no leader.
    wall_offset_ms: u64,
    /// Whether it uses commands added after the first release. If not, its history is the same in every release.
    uses_all_commands: bool,
    /// Whether all actions of hosts succeed.
    is_healthy: bool,
    /// The host that cannot renew its lease.
    unreachable_host: Option<HostId>,
    /// How often each command was accepted.
    pub accepted: BTreeMap<&'static str, u32>,
    pub entries: Vec<Entry>,
}

impl RandomCluster {
    /// A cluster that uses only the commands of the first release.
    pub fn new(seed: u64, protocol: u32) -> RandomCluster {
        RandomCluster::from_world(World::at_protocol(protocol), seed)
    }

    fn from_world(mut world: World, seed: u64) -> RandomCluster {
        for (key, value) in [
            (Key::FailoverByGuard, 1),
            (Key::OperationRetries, 3),
            (Key::MigrationsWorkers, 2),
            (Key::VmOperationsWorkers, 3),
            (Key::HostAwayMs, 30_000),
        ] {
            world.apply_as_admin(Command::Setting(SettingCommand::Set { key, value })).unwrap();
        }
        let (applier, now_ms) = (Applier::new(world.state), world.now_ms);
        RandomCluster {
            rng: Rng(seed),
            applier,
            now_ms,
            wall_offset_ms: FIRST_WALL_MS,
            uses_all_commands: false,
            is_healthy: false,
            unreachable_host: None,
            accepted: BTreeMap::new(),
            entries: Vec::new(),
        }
    }

    pub fn state(&self) -> &State {
        self.applier.state()
    }

    fn wall_ms(&self) -> u64 {
        self.wall_offset_ms + self.now_ms
    }

    /// An unused id, derived from the log index. `offset` tells apart the ids of one command.
    fn new_id<K: newtype_uuid::TypedUuidKind>(&self, offset: u128) -> newtype_uuid::TypedUuid<K> {
        id(u128::from(self.state().index) * 1_000 + 10_000 + offset)
    }

    /// Advances the time, renews leases and applies one random command.
    pub fn step(&mut self) {
        self.now_ms += 100 * self.rng.below(20) as u64;
        // Rarely, a jump in time that outlasts the leases and the 10-minute deadlines.
        if self.rng.one_in(200) {
            self.now_ms += 700_000;
        }
        if self.rng.one_in(40) {
            self.unreachable_host = self.rng.one_in(2).then(|| id(1 + self.rng.below(3) as u128));
        }
        self.renew();
        let (label, command) = if self.uses_all_commands && self.rng.one_in(3) {
            self.newer_command()
        } else {
            match self.rng.below(100) {
                0..=11 => self.user_command(),
                12..=59 => self.host_reports(),
                60..=79 => self.leader_command(),
                80..=86 => self.host_command(),
                87..=91 => self.admin_command(),
                92 => self.unexpected_report(),
                _ => TICK,
            }
        };
        self.apply(label, command);
    }

    fn renew(&mut self) {
        let hosts = self.state().hosts.values();
        let reachable = hosts.filter(|host| {
            host.status == HostStatus::Ready && self.unreachable_host != Some(host.id)
        });
        let renewed = reachable.map(|host| (host.id, host.fence)).collect();
        self.apply("renew", Some(Command::Host(HostCommand::Renew(renewed))));
    }

    /// Applies the command, or a tick if there is none.
    fn apply(&mut self, label: &'static str, command: Option<Command>) {
        let tick = || Command::Cluster(ClusterCommand::Tick(self.state().last_tick_hash));
        let command = command.unwrap_or_else(tick);
        let principal = match command.access() {
            Access::Node => Principal::Node(1),
            Access::Role(_) | Access::Token | Access::Init => Principal::Credential(id(1)),
        };
        if !self.would_propose(&command) {
            return;
        }
        let (at_ms, wall_ms) = (self.now_ms, self.wall_ms());
        let envelope = Envelope {
            at_ms,
            wall_ms,
            principal,
            request: None,
            origin: None,
            trace: None,
            command,
        };
        let index = self.state().index + 1;
        let applied = self.applier.apply(index, envelope.clone());
        match applied {
            Ok(_) => *self.accepted.entry(label).or_default() += 1,
            Err(rejected) => {
                assert_ne!(rejected.reason, Reason::Bug, "{rejected:?}: {envelope:?}");
            }
        }
        self.entries.push(Entry { index, envelope, chain: self.state().chain });
    }

    /// Whether a node that has the protocol in force would propose the command.
    fn would_propose(&self, command: &Command) -> bool {
        // Below the previous release's protocol only `new` generates commands. Two of those came with protocol 5.
        match self.state().protocol_version {
            PROTOCOL_OLDEST => !matches!(
                command,
                Command::Host(HostCommand::Away { .. })
                    | Command::Vm(VmCommand::Reboot { force: true, .. })
            ),
            ..PROTOCOL_PREVIOUS => true,
            _ => proposal::check(self.state(), command).is_ok(),
        }
    }

    fn random_host(&mut self) -> HostId {
        if self.uses_all_commands {
            let hosts: Vec<_> = self.state().hosts.keys().copied().collect();
            return self.rng.choose(hosts).unwrap_or_default();
        }
        id(1 + self.rng.below(3) as u128)
    }

    fn pools(&self) -> BTreeMap<Name, PoolId> {
        let slow = self.uses_all_commands.then(|| (name("slow"), id(8)));
        slow.into_iter().chain([(name("fast"), id(7))]).collect()
    }

    fn vm(&mut self) -> Option<Vm> {
        let vms: Vec<_> = self.state().vms.values().cloned().collect();
        self.rng.choose(vms).map(|vm| Vm::clone(&vm))
    }

    /// A user's command about a VM.
    fn user_command(&mut self) -> LabelledCommand {
        let operation = self.new_id(1);
        if self.state().vms.len() < 5 && !self.rng.one_in(3) {
            let mut spec = spec();
            spec.run_policy = self
                .rng
                .choose([RunPolicy::Always, RunPolicy::OnFailure, RunPolicy::Manual])
                .unwrap();
            spec.failover =
                self.rng.choose([Failover::Stay, Failover::Rebuild, Failover::Restart]).unwrap();
            spec.pool =
                (spec.failover == Failover::Restart || self.rng.one_in(8)).then(|| name("fast"));
            spec.memory_mib = 64 * (1 + u32::try_from(self.rng.below(6)).unwrap());
            if self.uses_all_commands {
                self.add_options(&mut spec);
            }
            let create = VmCommand::Create {
                vm: self.new_id(2),
                project: name("default"),
                name: name(&format!("vm{}", self.rng.below(7))),
                spec: spec.into(),
                start: !self.rng.one_in(4),
                operation,
            };
            return ("create", Some(Command::Vm(create)));
        }
        let Some(row) = self.vm() else { return TICK };
        let vm = row.id;
        let (label, command) = match self.rng.below(20) {
            0..=2 => ("start", VmCommand::Start { vm, operation }),
            3 | 4 => ("stop", VmCommand::Stop { vm, force: false, operation }),
            5 => ("kill", VmCommand::Stop { vm, force: true, operation }),
            6 => ("reboot", VmCommand::Reboot { vm, force: false, operation }),
            7 => ("reset", VmCommand::Reboot { vm, force: true, operation }),
            8 => ("pause", VmCommand::Pause { vm, operation }),
            9 => ("resume", VmCommand::Resume { vm, operation }),
            10 | 11 => ("delete", VmCommand::Delete { vm, etag: None, operation, now: false }),
            12 | 13 => {
                let patch = match self.rng.below(3) {
                    0 => SpecPatch { failover: Some(Failover::Stay), ..SpecPatch::default() },
                    1 => SpecPatch { vcpus: Some(2), ..SpecPatch::default() },
                    _ => SpecPatch {
                        memory_mib: Some(row.spec.memory_mib + 16),
                        ..SpecPatch::default()
                    },
                };
                ("update", VmCommand::Update { vm, patch: Box::new(patch), etag: None })
            }
            _ => {
                let to = self.rng.one_in(2).then(|| id(1 + self.rng.below(3) as u128));
                let priority = u8::try_from(self.rng.below(100)).unwrap();
                (
                    "migrate",
                    VmCommand::Migrate {
                        vm,
                        to,
                        overrides: CopyOverrides::default(),
                        priority,
                        operation,
                    },
                )
            }
        };
        (label, Some(Command::Vm(command)))
    }

    /// An operator's command about a host or an operation.
    fn admin_command(&mut self) -> LabelledCommand {
        let host = id(1 + self.rng.below(3) as u128);
        let operation = self.new_id(1);
        let all: Vec<_> = self.state().operations.values().rev().take(12).cloned().collect();
        let stuck: Vec<_> =
            all.iter().filter(|row| row.status == Status::Stuck).map(|row| row.id).collect();
        let open: Vec<_> =
            all.iter().filter(|row| !row.status.is_final()).map(|row| row.id).collect();
        match self.rng.below(12) {
            0 | 1 => {
                let drain = HostCommand::Schedule {
                    host,
                    schedule: Schedule::Draining,
                    operation: Some(operation),
                };
                ("drain", Some(Command::Host(drain)))
            }
            2 => {
                let open =
                    HostCommand::Schedule { host, schedule: Schedule::Open, operation: None };
                ("uncordon", Some(Command::Host(open)))
            }
            3 => {
                let displaced = self.state().vms.values().filter(|vm| vm.home == Some(host));
                let moves = displaced
                    .enumerate()
                    .map(|(n, vm)| (vm.id, self.new_id(10 + n as u128)))
                    .collect();
                ("restore", Some(Command::Host(HostCommand::Restore { host, operation, moves })))
            }
            4..=6 => {
                let Some(operation) = self.rng.choose(open) else { return TICK };
                ("cancel", Some(Command::Operation(OperationCommand::Cancel { operation })))
            }
            7..=9 => {
                let Some(operation) = self.rng.choose(stuck) else { return TICK };
                let (label, command) = match self.rng.below(3) {
                    0 => ("retry", OperationCommand::Retry { operation }),
                    1 => ("resume operation", OperationCommand::Resume { operation }),
                    _ => ("abandon", OperationCommand::Abandon { operation }),
                };
                (label, Some(Command::Operation(command)))
            }
            10 => {
                let hosts = vec![(id(1), self.new_id(2)), (id(2), self.new_id(3))];
                let probe =
                    OperationCommand::Probe { operation, class: Class::MonitoringAlerts, hosts };
                ("probe", Some(Command::Operation(probe)))
            }
            _ => {
                let key =
                    self.rng.choose([Key::VmOperationsWorkers, Key::MigrationsWorkers]).unwrap();
                let value = self.rng.below(4) as u64;
                ("workers", Some(Command::Setting(SettingCommand::Set { key, value })))
            }
        }
    }

    /// A command that the leader's actors would propose.
    fn leader_command(&mut self) -> LabelledCommand {
        let state = self.state();
        let mut places = Vec::new();
        let unplaced: Vec<_> = state.unplaced().map(|vm| vm.id).collect();
        let lost: Vec<_> =
            state.vms.values().filter(|vm| awaits_failover(state, vm)).map(|vm| vm.id).collect();
        let is_queued = |vm: &&Arc<Vm>| {
            state
                .migration_of(vm.id)
                .is_some_and(|(operation, _)| operation.status == Status::Queued)
        };
        let migrating: Vec<_> = state.vms.values().filter(is_queued).map(|vm| vm.id).collect();
        let draining = |instance: &&Arc<Instance>| {
            state.hosts.get(&instance.host).is_some_and(|host| host.schedule == Schedule::Draining)
        };
        let on_draining_hosts: Vec<_> =
            state.instances.values().filter(draining).map(|instance| instance.vm).collect();
        let probes: Vec<_> =
            state.hosts.keys().flat_map(|host| state.running_probes(*host)).collect();
        let choice = self.rng.below(8);
        // Choices 0 to 2 place new VMs; 3 and 4 reserve targets for migrations.
        let rows = if choice < 3 { unplaced.clone() } else { migrating.clone() };
        for (n, vm) in rows.iter().enumerate() {
            let host = self.random_host();
            places.push(PlacementProposal { vm: *vm, instance: self.new_id(50 + n as u128), host });
        }
        let with_operation_ids = |vms: Vec<_>| {
            let vms = vms.into_iter().enumerate();
            vms.map(|(n, vm)| (vm, self.new_id(100 + n as u128))).collect::<Vec<_>>()
        };
        match choice {
            0..=2 if !unplaced.is_empty() => {
                ("place", Some(Command::Instance(InstanceCommand::Place(places))))
            }
            3 | 4 if !migrating.is_empty() => {
                ("reserve", Some(Command::Instance(InstanceCommand::Reserve(places))))
            }
            5 if !on_draining_hosts.is_empty() => (
                "evacuate",
                Some(Command::Instance(InstanceCommand::Evacuate(with_operation_ids(
                    on_draining_hosts,
                )))),
            ),
            6 if !probes.is_empty() => {
                let result = if self.rng.one_in(3) { Err("no answer".to_owned()) } else { Ok(3) };
                let probed = OperationCommand::Probed { operation: probes[0], result };
                ("probed", Some(Command::Operation(probed)))
            }
            _ if !lost.is_empty() => (
                "relocate",
                Some(Command::Instance(InstanceCommand::FailOver(with_operation_ids(lost)))),
            ),
            7 => {
                let reasons = unplaced
                    .into_iter()
                    .chain(migrating)
                    .map(|vm| (vm, "no host fits".to_owned()))
                    .collect();
                ("unplaceable", Some(Command::Vm(VmCommand::Unplaceable(reasons))))
            }
            _ => TICK,
        }
    }

    /// A command about a host: a grant, a report of pools or fencing, an absence, a power-off or a removal.
    fn host_command(&mut self) -> LabelledCommand {
        let n = 1 + self.rng.below(3) as u128;
        let Some(row) = self.state().hosts.get(&id(n)).cloned() else {
            return ("grant", Some(grant(n)));
        };
        let (host, boot, fence) = (row.id, row.boot().unwrap_or_default(), row.fence);
        let ready = row.status == HostStatus::Ready;
        let (label, command) = match self.rng.below(12) {
            0 | 1 if ready => (
                "fencing",
                HostCommand::Fencing { host, fence, fencing: default_fencing(self.state()) },
            ),
            2..=4 if ready => {
                let pools = if self.rng.one_in(8) { BTreeMap::new() } else { self.pools() };
                ("pools", HostCommand::Pools { host, fence, pools })
            }
            5 if ready => {
                let (hosts, with_guests) = (vec![(host, fence)], self.rng.one_in(2));
                ("away", HostCommand::Away { hosts, for_ms: 30_000, with_guests })
            }
            6 if self.rng.one_in(if ready { 8 } else { 2 }) => {
                ("powered off", HostCommand::PoweredOff { host, boot, fence })
            }
            7 if !ready => ("confirm dead", HostCommand::ConfirmDead { host, boot }),
            8 if !ready && self.rng.one_in(4) => ("remove", HostCommand::Remove { host }),
            _ if !ready || self.rng.one_in(6) => {
                let Command::Host(HostCommand::Grant(again)) = grant(n) else { unreachable!() };
                // A host that was fenced by more than its guard must return with a new boot id. Others sometimes do.
                let reboots = row.fencing_evidence() > Some(Evidence::Guard) || self.rng.one_in(3);
                let boot = if reboots { self.new_id(5) } else { boot };
                self.unreachable_host =
                    self.unreachable_host.filter(|unreachable_host| *unreachable_host != host);
                ("grant", HostCommand::Grant(Box::new(Grant { boot, ..*again })))
            }
            _ => return TICK,
        };
        (label, Some(Command::Host(command)))
    }

    /// Reports the results of a few instances' next actions. Some of them fail.
    fn host_reports(&mut self) -> LabelledCommand {
        let mut rows: Vec<_> = self.state().instances.values().cloned().collect();
        if self.uses_all_commands {
            rows.retain(|row| self.state().next_action(row) != Action::Idle);
        }
        let mut reports = Vec::new();
        for _ in 0..=self.rng.below(3) {
            let Some(instance) = self.rng.choose(rows.clone()) else { break };
            let action = self.state().next_action(&instance);
            reports.extend(self.report_after(&instance, action));
        }
        if reports.is_empty() {
            return TICK;
        }
        ("report", Some(Command::Instance(InstanceCommand::Report(reports))))
    }

    /// The report that follows an action.
    fn report_after(&mut self, instance: &Instance, action: Action) -> Option<Report> {
        let vm = self.state().vms.get(&instance.vm)?.clone();
        // The number of disk changes to report as completed. Rented machines have none.
        let changes = if instance.rental.is_some() { 0 } else { vm.changes };
        let seen = |observed| Report {
            reboots: instance.reboots,
            starts: instance.starts,
            ..Report::new(instance.id, instance.fence, observed)
        };
        let running = Report { generation: Some(vm.generation), ..seen(ObservedState::Running) };
        let started = Report { starts: instance.starts + 1, changes, ..running.clone() };
        let mut report = match action {
            Action::Idle | Action::Wait(_) => return None,
            Action::Prepare if instance.rental.is_none() => {
                Report { changes, ..seen(ObservedState::Ready) }
            }
            Action::Prepare | Action::Start => started,
            Action::Resume => running,
            Action::Shutdown { .. } => seen(ObservedState::Stopped(self.rng.choose([
                EndReason::Shutdown,
                EndReason::Shutdown,
                EndReason::Killed,
            ])?)),
            Action::Kill => seen(ObservedState::Stopped(EndReason::Killed)),
            Action::Reboot => Report { reboots: vm.reboots, ..running },
            Action::Pause => seen(ObservedState::Paused),
            Action::Release | Action::ReleaseKeepingDisks | Action::ReleaseRetaining => {
                Report { released: vm.deleting, ..seen(ObservedState::Absent) }
            }
            Action::Receive => {
                let endpoint =
                    MigrationEndpoint { address: "a:1".into(), definition: "<x/>".into() };
                Report { endpoint: Some(endpoint), ..seen(ObservedState::Ready) }
            }
            Action::Observe if self.is_healthy => seen(ObservedState::Arrived),
            Action::Observe => seen(self.rng.choose([
                ObservedState::Arrived,
                ObservedState::Arrived,
                ObservedState::Incoming,
                ObservedState::Absent,
            ])?),
            Action::Send if self.rng.one_in(3) => seen(ObservedState::Running),
            Action::Send => Report {
                agent_responded: true,
                ..seen(ObservedState::Stopped(EndReason::Migrated))
            },
            Action::Abort => Report {
                send_aborted: true,
                ..seen(match vm.desired {
                    _ if instance.phase == Phase::Failed => ObservedState::Ready,
                    Desired::Running => ObservedState::Running,
                    Desired::Paused => ObservedState::Paused,
                    Desired::Stopped | Desired::Killed => ObservedState::Ready,
                })
            },
            // Only rebuilds from an image with files wait for it.
            Action::FetchImage => return None,
            Action::Reconfigure => {
                let seen = seen(match instance.phase {
                    Phase::Paused => ObservedState::Paused,
                    phase if phase.is_in_memory() => ObservedState::Running,
                    _ => ObservedState::Ready,
                });
                Report { changes, ..seen }
            }
            Action::Validate if self.is_healthy => {
                Report { liveness: Some(Liveness::Alive), ..running }
            }
            Action::Validate => {
                let liveness =
                    self.rng.choose([Liveness::Alive, Liveness::Alive, Liveness::TimedOut]);
                Report { liveness, ..running }
            }
        };
        // Replaces the success by a failure that leaves the guest and its disks as they were.
        if !self.is_healthy && self.rng.one_in(12) {
            let permanent = self.rng.one_in(3);
            report.observed = if instance.phase.is_in_memory() {
                ObservedState::Running
            } else {
                ObservedState::Ready
            };
            report.changes = instance.changes;
            report.failure =
                Some(Failure { permanent, message: "it failed".into(), refused: false });
        }
        Some(report)
    }

    /// An unexpected report, as after a crash or a manual change on the host.
    fn unexpected_report(&mut self) -> LabelledCommand {
        let rows: Vec<_> = self.state().instances.values().cloned().collect();
        let Some(row) = self.rng.choose(rows) else { return TICK };
        let all = [
            ObservedState::Absent,
            ObservedState::Ready,
            ObservedState::Running,
            ObservedState::Paused,
            ObservedState::Arrived,
            ObservedState::Incoming,
            ObservedState::Stopped(EndReason::Crashed),
            ObservedState::Stopped(EndReason::Crashed),
            ObservedState::Stopped(EndReason::Shutdown),
            ObservedState::Stopped(EndReason::Migrated),
        ];
        let observed = self.rng.choose(all).unwrap();
        let label = if row.role == Role::Active { "odd report" } else { "odd report of a spare" };
        let report = Report {
            starts: row.starts,
            reboots: row.reboots,
            ..Report::new(row.id, row.fence, observed)
        };
        (label, Some(Command::Instance(InstanceCommand::Report(vec![report]))))
    }
}
