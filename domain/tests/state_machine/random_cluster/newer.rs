//! Commands added after the first release: volumes, snapshots, clones, disk moves, rented machines and restores from
//! backups.
//!
//! These methods extend `RandomCluster`. Each generator returns a label for the statistics and a random command, or
//! `TICK` if it finds nothing to act on. Hosts 1 to 3 are machines; 11 and 12 are the zones of provider 1.

use novacron_domain::{
    Applier, State,
    cluster::{ClusterCommand, PROTOCOL_PREVIOUS, PROTOCOL_VERSION},
    disk::{Copies, CopyReport},
    envelope::Command,
    host::{Capability, Capacity, Grant, HostCommand, Schedule},
    instance::InstanceCommand,
    node::{HealthReport, NodeCommand},
    operation::{Kind, Progress},
    provider::ProviderCommand,
    setting::{Key, SettingCommand},
    snapshot::SnapshotCommand,
    state::NewEpoch,
    vm::{BatchAction as Each, Disk, Failover, Network, Nic, SpecPatch, VmCommand, VmSpec},
    volume::VolumeCommand,
};

use super::{LabelledCommand, RandomCluster, Rng, TICK};
use crate::{
    sample::commands,
    world::{FIRST_WALL_MS, World, grant, health, id, name, rented_spec},
};

const DAY_MS: u64 = 86_400_000;

impl RandomCluster {
    /// A cluster that uses all commands, at the protocol of this release or the previous one. Every third seed also rents
    /// machines.
    pub fn with_all_commands(seed: u64, protocol: u32) -> RandomCluster {
        assert!(protocol >= PROTOCOL_PREVIOUS, "older protocols have recorded histories");
        let mut world = World::at_protocol(protocol);
        if seed.is_multiple_of(3) {
            world.add_provider();
        }
        let mut cluster =
            RandomCluster { uses_all_commands: true, ..RandomCluster::from_world(world, seed) };
        for host in 1..=3 {
            let (label, command) = cluster.opt_ins(id(host), true);
            cluster.apply(label, command);
            let (label, command) = cluster.link(host);
            cluster.apply(label, command);
        }
        // Another release starts from this state, so it must not replay the setup.
        cluster.entries.clear();
        cluster
    }

    /// A cluster that continues a state of an older protocol with all commands, after it has raised that to the newest.
    pub fn upgraded(state: State, seed: u64) -> RandomCluster {
        let now_ms = state.now_ms;
        let mut cluster = RandomCluster {
            rng: Rng(seed),
            now_ms,
            // A state before protocol 6 has no wall time.
            wall_offset_ms: state.last_wall_ms.checked_sub(now_ms).unwrap_or(FIRST_WALL_MS),
            applier: Applier::new(state),
            uses_all_commands: true,
            is_healthy: false,
            unreachable_host: None,
            accepted: Default::default(),
            entries: Vec::new(),
        };

        let to = PROTOCOL_VERSION;
        let report = HealthReport { protocol_max: to, ..health(1) };
        cluster.apply("health", Some(Command::Node(NodeCommand::Report(Box::new(report)))));
        cluster.apply("raise", Some(Command::Cluster(ClusterCommand::Raise { to })));
        assert_eq!(cluster.state().protocol_version, to);
        cluster
    }

    /// Restores the cluster from a backup of its current state.
    pub fn restore(&mut self) {
        let state = self.state();
        let (node, epoch) = ((*state.nodes[&1]).clone(), state.epoch + 1);
        let recovery = NewEpoch { node, epoch, credentials: Vec::new(), tokens: Vec::new() };
        self.applier = Applier::new(state.with_single_member(recovery, self.wall_ms()));
    }

    pub(super) fn newer_command(&mut self) -> LabelledCommand {
        if self.rng.one_in(5) {
            return self.cost_command();
        }
        if self.rng.one_in(8) {
            return self.deleted_vm_command();
        }
        if self.rng.one_in(8) {
            return self.vm_change();
        }
        if self.rng.one_in(6) {
            return self.network_command();
        }
        match self.rng.below(24) {
            0..=6 => self.volume(),
            7..=11 => self.snapshot(),
            12..=17 => self.files(),
            18 => self.batch(),
            19 | 20 => self.zone(),
            21 | 22 => self.other_command(),
            _ => {
                self.now_ms += if self.rng.one_in(8) { DAY_MS } else { 0 };
                TICK
            }
        }
    }

    /// Randomly adds a rental policy, a disk and a NIC, anti-affinity and deletion protection.
    pub(super) fn add_options(&mut self, spec: &mut VmSpec) {
        if !self.state().providers.is_empty() && self.rng.one_in(3) {
            spec.rent = rented_spec(90_000).rent;
            spec.rent.as_mut().unwrap().spot = self.rng.one_in(3);
        }
        if self.rng.one_in(3) {
            spec.disks = vec![Disk { size_mib: 10 }];
            spec.nics = vec![Nic::on(Network::Nat)];
        }
        if self.rng.one_in(4) {
            spec.labels = [(name("tier").into(), "gold".to_owned())].into();
            spec.placement.apart_from = spec.labels.clone();
        }
        self.add_end_and_demands(spec);
        if self.state().image_named(&name("empty0")).is_some() && self.rng.one_in(2) {
            spec.image = name("empty0");
        }
        spec.deletion_protection = self.rng.one_in(30);
    }

    /// A command about a volume. It creates volumes until there are three.
    fn volume(&mut self) -> LabelledCommand {
        let operation = self.new_id(1);
        let pool = self.rng.choose([None, Some(name("fast")), Some(name("slow"))]).unwrap();
        let volumes: Vec<_> = self.state().volumes.values().cloned().collect();
        let volume = if volumes.len() < 3 { None } else { self.rng.choose(volumes) };
        let Some(row) = volume else {
            let create = VolumeCommand::Create {
                volume: self.new_id(2),
                project: name("default"),
                name: name(&format!("data{}", self.rng.below(9))),
                size_mib: 10,
                pool,
                delete_with_vm: self.rng.one_in(3),
                encrypt: false,
            };
            return ("create volume", Some(Command::Volume(create)));
        };
        let (volume, etag) = (row.id, None);
        let vm = self.vm().map_or(id(0), |vm| vm.id);
        let (label, command) = match self.rng.below(12) {
            0..=5 => ("attach", VolumeCommand::Attach { volume, vm, operation }),
            6 | 7 => ("detach", VolumeCommand::Detach { volume, operation }),
            8 => {
                let (size_mib, delete_with_vm) =
                    (Some(row.size_mib + 3), Some(!row.delete_with_vm));
                let update = VolumeCommand::Update { volume, size_mib, delete_with_vm, etag };
                ("update volume", update)
            }
            9 => ("delete volume", VolumeCommand::Delete { volume, etag }),
            _ => ("move volume", VolumeCommand::Move { volume, pool, operation, encrypt: false }),
        };
        (label, Some(Command::Volume(command)))
    }

    /// A command about a VM's own disks: a snapshot, rollback, clone, move or resize.
    fn snapshot(&mut self) -> LabelledCommand {
        let operation = self.new_id(1);
        let Some(row) = self.vm() else { return TICK };
        let (vm, snapshot_name) = (row.id, name(&format!("s{}", self.rng.below(5))));
        let snapshots: Vec<_> = self.state().snapshots.values().cloned().collect();
        let (choice, snapshot) = (self.rng.below(8), self.rng.choose(snapshots));
        let (label, command) = match (choice, snapshot) {
            (0, _) => {
                let pool = self.rng.choose([None, Some(name("fast")), Some(name("slow"))]).unwrap();
                let moves = VmCommand::MoveDisks { vm, pool, operation, encrypt: false };
                return ("move disks", Some(Command::Vm(moves)));
            }
            (1, _) => {
                let mut whole = VmSpec::clone(&row.spec);
                whole.disks.iter_mut().for_each(|disk| disk.size_mib += 5);
                whole.nics.push(Nic::on(Network::Nat));
                let patch = SpecPatch { full_spec: Some(Box::new(whole)), ..SpecPatch::default() };
                let update = VmCommand::Update { vm, patch: Box::new(patch), etag: None };
                return ("update disks", Some(Command::Vm(update)));
            }
            (2, Some(row)) => {
                let source = self.state().vms.get(&row.vm);
                let pool = source.and_then(|vm| vm.spec.pool.clone());
                let failover = if pool.is_some() { Failover::Restart } else { Failover::Stay };
                let clone = VmCommand::Clone {
                    vm: self.new_id(2),
                    snapshot: (row.vm, row.name.clone()),
                    project: row.project.clone(),
                    name: name(&format!("vm{}", self.rng.below(9))),
                    spec: VmSpec { pool, failover, rent: None, ..VmSpec::clone(&row.spec) }.into(),
                    start: !self.rng.one_in(3),
                    operation,
                };
                return ("clone", Some(Command::Vm(clone)));
            }
            (3, Some(row)) => {
                let (vm, name) = (row.vm, row.name.clone());
                ("delete snapshot", SnapshotCommand::Delete { vm, name })
            }
            (4 | 5, Some(row)) => {
                let (vm, name) = (row.vm, row.name.clone());
                ("rollback", SnapshotCommand::RollBack { vm, name, operation })
            }
            _ => {
                let must_freeze = self.rng.one_in(4);
                (
                    "snapshot",
                    SnapshotCommand::Create { vm, name: snapshot_name, must_freeze, operation },
                )
            }
        };
        (label, Some(Command::Snapshot(command)))
    }

    /// A host copies or removes files.
    fn files(&mut self) -> LabelledCommand {
        let host = self.random_host();
        if !self.state().hosts.get(&host).is_some_and(|host| host.is_reachable()) {
            return TICK;
        }
        let removed: Vec<_> = self.state().files_to_remove(host).collect();
        if !removed.is_empty() && self.rng.one_in(2) {
            let fence = self.state().hosts[&host].fence;
            let removed = VolumeCommand::FilesRemoved { host, fence, files: removed };
            return ("removed", Some(Command::Volume(removed)));
        }
        let tasks: Vec<_> = self.state().files_to_copy(host).collect();
        let Some(task) = self.rng.choose(tasks) else { return TICK };
        let copied = match self.rng.below(6) {
            0 if !self.is_healthy => CopyReport::Failed("it failed".into()),
            1 => CopyReport::InProgress(Progress { remaining_bytes: 7, ..Progress::default() }),
            // The copy of a disk in use completes only when the guest may pivot (switch) to it.
            _ if task.vm.is_none() || task.may_pivot => CopyReport::Complete,
            _ => CopyReport::InProgress(Progress::default()),
        };
        let (owner, copy) = (task.to.owner, task.to.copy);
        ("copied", Some(Command::Volume(VolumeCommand::Copied { owner, copy, copied })))
    }

    fn batch(&mut self) -> LabelledCommand {
        let actions = [Each::Start, Each::Stop, Each::Reset, Each::Migrate, Each::Delete];
        let action = self.rng.choose(actions).unwrap();
        let vms = self.state().vms.keys().take(3).enumerate();
        let vms = vms.map(|(n, vm)| (*vm, self.new_id(200 + n as u128))).collect();
        let batch = VmCommand::Batch { operation: self.new_id(1), project: None, action, vms };
        ("batch", Some(Command::Vm(batch)))
    }

    /// Grants the lease of a provider's zone (stored as a host) that no node manages.
    fn zone(&mut self) -> LabelledCommand {
        let needs_lease = |id: &_| {
            let host = self.state().hosts.get(id);
            host.is_some_and(|host| host.zone().is_some() && !host.is_reachable())
        };
        let Some(zone) = [id(11), id(12)].into_iter().find(needs_lease) else { return TICK };
        let row = &self.state().hosts[&zone];
        let grant = Grant {
            host: zone,
            name: row.name.clone(),
            driver: row.driver.clone(),
            capacity: Capacity::default(),
            reserved: Capacity::default(),
            boot: self.new_id(6),
            foreign: 2,
        };
        ("zone", Some(Command::Host(HostCommand::Grant(Box::new(grant)))))
    }

    /// A sample command that is not about VMs, disks, hosts or nodes.
    fn other_command(&mut self) -> LabelledCommand {
        let is_other = |command: &Command| {
            !matches!(
                command,
                Command::Cluster(_)
                    | Command::Node(_)
                    | Command::Host(_)
                    | Command::Canary(_)
                    | Command::Vm(_)
                    | Command::Volume(_)
                    | Command::Snapshot(_)
                    | Command::Instance(_)
                    | Command::Operation(_)
            )
        };
        ("other", self.rng.choose(commands().into_iter().filter(is_other)))
    }

    /// Heals all faults, then runs until no work is left, for at most 20 simulated minutes.
    pub fn recover(&mut self) {
        (self.is_healthy, self.unreachable_host) = (true, None);
        for key in [Key::VmOperationsWorkers, Key::MigrationsWorkers] {
            let set = SettingCommand::Set { key, value: 20 };
            self.apply("workers", Some(Command::Setting(set)));
        }
        // 600 rounds of 2 s.
        for _ in 0..600 {
            if self.unfinished().is_empty() {
                return;
            }
            self.now_ms += 2_000;
            (1..=3).for_each(|n| self.heal_host(n));
            for command in [
                ProviderCommand::Refused { provider: id(1), reason: None },
                ProviderCommand::Confirm { provider: id(1) },
            ] {
                self.apply("provider", Some(Command::Provider(command)));
            }
            self.renew();
            for _ in 0..4 {
                for next in [
                    RandomCluster::leader_command,
                    RandomCluster::files,
                    RandomCluster::zone,
                    RandomCluster::expire,
                ] {
                    let (label, command) = next(self);
                    self.apply(label, command);
                }
            }
            for row in self.state().instances.values().cloned().collect::<Vec<_>>() {
                let action = self.state().next_action(&row);
                let report = self.report_after(&row, action).map(|report| vec![report]);
                let report = report.map(|rows| Command::Instance(InstanceCommand::Report(rows)));
                self.apply("report", report);
            }
        }
    }

    /// Gives host `n` a lease, all pools and networks, and opens it for placement.
    fn heal_host(&mut self, n: u128) {
        if self.state().hosts.get(&id(n)).is_none_or(|host| !host.is_reachable()) {
            let Command::Host(HostCommand::Grant(again)) = grant(n) else { unreachable!() };
            let again = Grant { boot: self.new_id(5), ..*again };
            self.apply("grant", Some(Command::Host(HostCommand::Grant(Box::new(again)))));
        }
        let Some(row) = self.state().hosts.get(&id(n)).cloned() else { return };
        let (host, fence, pools) = (row.id, row.fence, self.pools());
        if *row.pools() != pools {
            let pools = HostCommand::Pools { host, fence, pools };
            self.apply("pools", Some(Command::Host(pools)));
        }
        if !row.supports(Capability::Networks) || !self.state().host_links.contains_key(&host) {
            for (label, command) in [self.opt_ins(host, true), self.link(n)] {
                self.apply(label, command);
            }
        }
        if row.schedule != Schedule::Open {
            let open = HostCommand::Schedule { host, schedule: Schedule::Open, operation: None };
            self.apply("uncordon", Some(Command::Host(open)));
        }
    }

    /// Describes all unfinished operations, deletions, detaches, moves and secondary instances.
    pub fn unfinished(&self) -> Vec<String> {
        let state = self.state();
        let describe_vm = |vm| {
            let instance = state.instance_of(vm);
            let action = instance.map(|instance| state.next_action(instance));
            format!("{:?}\n  {instance:?}\n  {action:?}", state.vms.get(&vm))
        };
        let moves = |copies: &Copies| copies.moving.is_some() || !copies.unused.is_empty();
        let vms = state.vms.values().filter(|vm| vm.deleting || moves(&vm.copies));
        let vms = vms.map(|vm| describe_vm(vm.id));
        let volumes = state.volumes.values().filter(|row| {
            let is_detaching =
                row.attached.is_some_and(|attached| attached.detach_change.is_some());
            row.deleting || is_detaching || moves(&row.copies)
        });
        let volumes = volumes.map(|row| {
            let vm = row.attached.map(|attached| describe_vm(attached.vm));
            format!("{row:?}\n  {}", vm.unwrap_or_default())
        });
        // No node of this cluster runs the jobs of backup stores, or takes a new CA.
        let operations = state
            .operations
            .values()
            .filter(|row| !matches!(row.kind, Kind::StoreJob | Kind::RotateCa));
        let operations = operations.filter(|row| !row.status.is_final());
        let operations = operations
            .map(|row| format!("{row:?}\n  {}", row.vm().map(describe_vm).unwrap_or_default()));
        let secondaries =
            state.secondaries().map(|row| format!("{row:?}\n  {}", describe_vm(row.vm)));
        let deleted = state.deleted_vms.values().filter(|row| !row.removals.is_empty());
        let deleted = deleted.map(|row| format!("{row:?}"));
        vms.chain(volumes).chain(operations).chain(secondaries).chain(deleted).collect()
    }
}
