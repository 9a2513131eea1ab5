//! The work of one site's nodes and hosts, as the actors and drivers do it.

use newtype_uuid::GenericUuid;
use novacron_domain::{
    backup::BackupCommand,
    backup_policy::Scheduler,
    backup_store::StoreCommand,
    canary::CanaryCommand,
    cluster::ClusterCommand,
    disk::CopyReport,
    disk::{MemoryTask, MemoryUse},
    host::{Capability, Capacity, DiskUsage, Grant, Host, HostCommand, Schedule},
    instance::{
        Action, EndReason, Failure, Instance, InstanceCommand, Liveness, MigrationEndpoint,
        ObservedState, Phase, PlacementProposal, Report, Role,
    },
    network::{Dialled, LinkCommand, LinkReport, TunnelReport, TunnelStatus},
    node::{HealthReport, NodeCommand, ReportedCondition},
    operation::{OperationCommand, Status},
    orphan::OrphanCommand,
    pool::{PoolKind, PoolState},
    replica::{Replica, ReplicaCommand},
    restore::RestoreCommand,
    standby::{Notification, StandbyCommand},
    vm::{Vm, VmCommand, awaits_failover},
    volume::VolumeCommand,
    wait::NO_SITE_LEASE,
};

use super::*;
use crate::{
    sample::networks::link,
    world::{default_fencing, health},
};

/// The zones from which a site rents. An admin may add the last, and a restored VM then waits for it too.
const ZONES: [u128; 3] = [11, 12, 13];

impl Walk {
    /// The hosts that are on and have a lease.
    fn live_hosts(&self, at: usize) -> Vec<HostId> {
        let site = &self.sites[at];
        let is_on = |host: &&std::sync::Arc<Host>| {
            ZONES.map(id).contains(&host.id)
                || host.boot().is_some() && site.boots.get(&host.id) == host.boot().as_ref()
        };
        site.state
            .hosts
            .values()
            .filter(|it| it.is_reachable())
            .filter(is_on)
            .map(|it| it.id)
            .collect()
    }

    pub(super) fn renew_hosts_and_tick(&mut self, at: usize) {
        if at != WITNESS {
            let (live, state) = (self.live_hosts(at), self.state(at));
            let hosts = live.iter().map(|host| (*host, state.hosts[host].fence)).collect();
            self.try_send(at, Command::Host(HostCommand::Renew(hosts)));
            for n in (1..=3).chain(ZONES).filter(|n| !live.contains(&id(*n))) {
                self.connect_host(at, n);
            }
            if self.now_ms % (4 * STEP_MS) < STEP_MS {
                let (wall_ms, protocol_max) = (FIRST_WALL_MS + self.now_ms, state.protocol_version);
                let condition = ReportedCondition {
                    slowest_sync_ms: 0,
                    certificate_until_wall_ms: u64::MAX,
                    wall_ms,
                };
                let report = HealthReport { condition: Some(condition), protocol_max, ..health(1) };
                self.try_send(at, Command::Node(NodeCommand::Report(report.into())));
            }
        }
        self.try_send(
            at,
            Command::Cluster(ClusterCommand::Tick(self.sites[at].state.last_tick_hash)),
        );
    }

    fn connect_host(&mut self, at: usize, n: u128) {
        let host = id(n);
        let zone = self.sites[at].state.hosts.get(&host).filter(|_| ZONES.contains(&n)).cloned();
        let Some(boot) = zone.as_ref().map(|_| id(n)).or(self.sites[at].boots.get(&host).copied())
        else {
            return;
        };
        let capacity = Capacity { cpu_millicores: 32_000, memory_mib: 8_192, disk_mib: 100_000 };
        let grant = Grant {
            host,
            name: zone.as_ref().map_or(name(&format!("h{n}")), |it| it.name.clone()),
            driver: name("simulator"),
            capacity: if zone.is_some() { Capacity::default() } else { capacity },
            reserved: Capacity::default(),
            boot,
            foreign: 0,
        };
        match self.send(at, Command::Host(HostCommand::Grant(grant.into()))) {
            Err(refusal) if refusal.reason == Reason::HostSaidDead => {
                return self.power_off_host(at, host);
            }
            Ok(_) if zone.is_none() => {}
            _ => return,
        }
        let state = self.state(at);
        let fence = state.hosts[&host].fence;
        let is_known = |it: &Capability| {
            if matches!(
                it,
                Capability::ListDisks
                    | Capability::RateLimits
                    | Capability::Hotplug
                    | Capability::SavedMemory
            ) {
                return state.protocol_version > 7;
            }
            !matches!(
                it,
                Capability::ReplicaVolumes | Capability::Encryption | Capability::Hardware
            ) || state.protocol_version > 6
        };
        let has =
            Capability::ALL.into_iter().filter(|it| it.is_opt_in()).filter(is_known).collect();
        let ceph = (id(7 + at as u128), PoolState { kind: PoolKind::Ceph, is_silent: false });
        let states = (state.protocol_version > 6).then_some(ceph).into_iter().collect();
        for command in [
            HostCommand::OptIns { host, fence, has },
            HostCommand::Capabilities { host, fence, lacks: [].into() },
            HostCommand::Fencing { host, fence, fencing: default_fencing(&state) },
            HostCommand::Pools { host, fence, pools: [(name("fast"), id(7 + at as u128))].into() },
            HostCommand::Space { host, fence, space: DiskUsage { states, ..DiskUsage::default() } },
        ] {
            self.try_send(at, Command::Host(command));
        }
        let state = self.state(at);
        let link = LinkReport { dials: state.protocol_version > 7, ..link(n) };
        if let Some(report) = state.link_report(&state.hosts[&host], link) {
            self.try_send(at, Command::Link(report));
        }
    }

    /// Takes one step of each piece of work inside a site.
    pub(super) fn work(&mut self, at: usize) {
        let (state, live) = (self.state(at), self.live_hosts(at));
        for host in live.iter().copied() {
            let fence = state.hosts[&host].fence;
            for Dialled { instance, .. } in state.dialled_by(host) {
                let reports = vec![TunnelReport {
                    instance,
                    status: TunnelStatus::Up,
                    egress_bytes_per_s: 9,
                }];
                self.try_send(at, Command::Link(LinkCommand::Tunnels { host, fence, reports }));
            }
            for place in state.uncompared_places(host) {
                let compare = OrphanCommand::Compare {
                    host,
                    fence,
                    place,
                    copies: Vec::new(),
                    is_last: true,
                };
                self.try_send(at, Command::Orphan(compare));
            }
        }
        self.lead(at, &state, &live);
        for instance in self.state(at).instances.values().filter(|it| live.contains(&it.host)) {
            self.drive(at, instance.id);
        }
        for host in &live {
            self.move_files(at, *host);
            self.run_store_jobs(at, *host);
        }
        for row in self.state(at).replicas.values() {
            self.replicate(at, row, &live);
        }
        self.check_run(at);
    }

    fn lead(&mut self, at: usize, state: &State, live: &[HostId]) {
        let is_queued =
            |vm: &Vm| state.migration_of(vm.id).is_some_and(|it| it.0.status == Status::Queued);
        for vm in state.vms.values() {
            let host = self.rng.choose(
                live.iter()
                    .copied()
                    .filter(|it| vm.spec.rent.is_some() || state.hosts[it].zone().is_none()),
            );
            let (instance, operation) = (self.new_id(), self.new_id());
            let place =
                Vec::from_iter(host.map(|host| PlacementProposal { vm: vm.id, instance, host }));
            let command = match state.host_of(vm) {
                None if !vm.deleting => InstanceCommand::Place(place),
                _ if is_queued(vm) => InstanceCommand::Reserve(place),
                _ if awaits_failover(state, vm) => {
                    InstanceCommand::FailOver(vec![(vm.id, operation)])
                }
                Some(host) if host.schedule == Schedule::Draining && vm.operation.is_none() => {
                    InstanceCommand::Evacuate(vec![(vm.id, operation)])
                }
                _ => continue,
            };
            self.try_send(at, Command::Instance(command));
        }
        for vm in state.expired_vms() {
            let vms = vec![(vm.id, self.new_id())];
            self.try_send(at, Command::Vm(VmCommand::Expire(vms)));
        }
        for group in state.vm_groups.values() {
            if let Some(step) = state.next_step(group, group.desired) {
                let command = step.command(group, || (self.new_id(), self.new_id()));
                self.try_send(at, command);
            }
        }
        if let Some(host) = state.host_with_canary_due() {
            let (vm, operation) = (self.new_id(), self.new_id());
            self.try_send(at, Command::Canary(CanaryCommand::Turn { host, vm, operation }));
        }
        for operation in live.iter().flat_map(|host| state.running_probes(*host)) {
            self.try_send(
                at,
                Command::Operation(OperationCommand::Probed { operation, result: Ok(3) }),
            );
        }
        if self.rng.one_in(6) {
            let new_uuid = || self.new_id::<novacron_domain::id::VmKind>().into_untyped_uuid();
            for command in Scheduler::default().plan(state, new_uuid) {
                self.try_send(at, command);
            }
        }
    }

    /// Reports what has changed on an instance's host, or takes its next action.
    fn drive(&mut self, at: usize, instance: InstanceId) {
        let (state, site) = (self.state(at), &mut self.sites[at]);
        let Some(row) = state.instances.get(&instance) else { return };
        let (vm, guest) = (&state.vms[&row.vm], site.guests.get(&instance));
        let observed = match guest {
            Some(guest) if guest.is_running => ObservedState::Running,
            Some(_) if row.phase == Phase::Arrived => ObservedState::Arrived,
            Some(_) => ObservedState::Paused,
            None if row.phase.is_in_memory() => ObservedState::Stopped(EndReason::Crashed),
            None if row.phase == Phase::Reserved => ObservedState::Absent,
            None => row.ended.map_or(ObservedState::Ready, ObservedState::Stopped),
        };
        let seen = Report {
            reboots: row.reboots,
            starts: row.starts,
            changes: row.changes,
            ..Report::new(row.id, row.fence, observed)
        };
        let is_new = site.reported.insert(instance, row.fence) != Some(row.fence)
            && (row.phase.has_disks() || row.inherited);
        let action = state.next_action(row);
        let lacks_deadline = state.needs_site_lease(vm) && self.now_ms >= site.deadline_ms;
        let is_release = matches!(
            action,
            Action::Release | Action::ReleaseKeepingDisks | Action::ReleaseRetaining
        );
        let report = if !is_release && (is_new || guest.is_none() && row.phase.is_in_memory()) {
            seen
        } else if lacks_deadline
            && matches!(action, Action::Start | Action::Resume | Action::Receive)
        {
            let failure =
                Failure { permanent: false, message: NO_SITE_LEASE.to_owned(), refused: false };
            Report { failure: Some(failure), ..seen }
        } else {
            let Some(report) = result_of(action, &state, row, vm, seen) else { return };
            report
        };
        let is_running = report.observed == ObservedState::Running;
        if is_running || matches!(report.observed, ObservedState::Paused | ObservedState::Arrived) {
            site.guests.insert(instance, Guest { host: row.host, vm: row.vm, is_running });
        } else {
            site.guests.remove(&instance);
        }
        self.try_send(at, Command::Instance(InstanceCommand::Report(vec![report])));
    }

    fn move_files(&mut self, at: usize, host: HostId) {
        let state = self.state(at);
        let (files, fence) =
            (Vec::from_iter(state.files_to_remove(host)), state.hosts[&host].fence);
        if !files.is_empty() {
            self.try_send(at, Command::Volume(VolumeCommand::FilesRemoved { host, fence, files }));
        }
        for task in state.files_to_copy(host) {
            let copied = match task.vm.is_none() || task.may_pivot {
                true => CopyReport::Complete,
                false => CopyReport::InProgress(Default::default()),
            };
            let (owner, copy) = (task.to.owner, task.to.copy);
            self.try_send(at, Command::Volume(VolumeCommand::Copied { owner, copy, copied }));
        }
    }

    fn run_store_jobs(&mut self, at: usize, host: HostId) {
        let (state, is_down) = (self.state(at), self.sites[at].is_store_down);
        for task in state.upload_tasks(host) {
            let (backup, operation) = (task.manifest.id, task.upload.operation);
            self.try_send(
                at,
                Command::Backup(match is_down {
                    true => BackupCommand::Failed { operation, message: "it is down".to_owned() },
                    false => BackupCommand::Uploaded { backup, added_bytes: 5, read_bytes: 6 },
                }),
            );
        }
        for task in state.restore_tasks(host).into_iter().filter(|_| !is_down) {
            let (vm, operation, fence) = (task.vm, task.restore.operation, task.fence);
            self.try_send(at, Command::Restore(RestoreCommand::Done { vm, operation, fence }));
        }
        for row in state.backup_stores.values().filter(|_| !is_down) {
            let Some(job) = row.job else { continue };
            let (store, operation, message) = (row.name.clone(), job.operation, String::new());
            self.try_send(
                at,
                Command::BackupStore(StoreCommand::JobDone {
                    store,
                    operation,
                    message,
                    usage: None,
                }),
            );
        }
    }

    fn replicate(&mut self, at: usize, row: &Replica, live: &[HostId]) {
        let (state, vm) = (self.state(at), row.vm);
        let unused = row.unused.iter().filter(|it| live.contains(&it.host));
        let mut commands: Vec<_> = unused.map(|copy| ReplicaCommand::Removed(vm, *copy)).collect();
        let volumes = row.unused_volumes.iter().filter(|it| live.contains(&it.host));
        commands.extend(volumes.map(|copy| ReplicaCommand::Released(vm, copy.to_owned())));
        if let Some(sender) = state.instance_of(vm).filter(|it| live.contains(&it.host)) {
            let complete =
                |goal| ReplicaCommand::Complete { vm, instance: sender.id, goal, sent_bytes: 5 };
            let rescue = row.rescue.as_ref().filter(|it| live.contains(&it.host));
            commands.extend(
                rescue
                    .filter(|_| state.rescue_transfers(vm).is_some())
                    .map(|it| complete(it.layer)),
            );
            commands.extend(replica_host(&state, row, live).and_then(|host| {
                match row.update_for(&state, host) {
                    Some(update) => {
                        (sender.changes >= state.vms[&vm].changes).then(|| complete(update.layer))
                    }
                    None => state
                        .is_replica_due(&state.vms[&vm], host)
                        .then_some(ReplicaCommand::Begin { vm, host }),
                }
            }));
        }
        commands.into_iter().for_each(|command| self.try_send(at, Command::Replica(command)));
    }

    /// Applies changed replica policies, and ends the checks and the notification of a run.
    fn check_run(&mut self, at: usize) {
        let state = self.state(at);
        let changed = state.vms.values().filter(|vm| state.has_replica_policy_changed(vm));
        for vm in changed {
            self.try_send(at, Command::Replica(ReplicaCommand::ApplyPolicies(vec![vm.id])));
        }
        let Some(run) = state.standbys.get(&project()).and_then(|row| row.runs.last()) else {
            return;
        };
        for instance in run.due_checks().filter_map(|(vm, ..)| state.instance_of(vm)) {
            let (vm, starts) = (instance.vm, instance.starts);
            self.try_send(
                at,
                Command::Standby(StandbyCommand::Checked { vm, starts, problem: None }),
            );
        }
        if run.took_ms.is_some() && run.notification == Notification::Pending {
            self.try_send(
                at,
                Command::Standby(StandbyCommand::Notified(project(), run.number, None)),
            );
        }
    }
}

/// The host that receives a replica's next update.
fn replica_host(state: &State, row: &Replica, live: &[HostId]) -> Option<HostId> {
    let vm = state.vms.get(&row.vm).filter(|vm| !vm.deleting && vm.copies.moving.is_none())?;
    let is_migrating = state.secondary_of(vm.id).is_some_and(|it| it.role == Role::Incoming);
    if is_migrating || state.awaits_old_host(vm) || state.replica_obstacle(vm).is_some() {
        return None;
    }
    let used = row.update.iter().chain(&row.complete).map(|it| it.copy.host);
    let mut hosts = used.chain(row.old_host).chain(live.iter().copied());
    hosts.find(|host| live.contains(host) && state.can_receive_replica(vm, &state.hosts[host]))
}

/// The report that follows a successful action. `seen` is the report before it.
fn result_of(
    action: Action,
    state: &State,
    row: &Instance,
    vm: &Vm,
    seen: Report,
) -> Option<Report> {
    use ObservedState::{Absent, Arrived, Paused, Ready, Running, Stopped};
    let changes = if row.rental.is_some() { 0 } else { vm.changes };
    let running = Report { observed: Running, generation: Some(vm.generation), ..seen.clone() };
    Some(match action {
        Action::Idle | Action::Wait(_) | Action::FetchImage => return None,
        Action::Prepare if row.rental.is_none() => Report { observed: Ready, changes, ..seen },
        Action::Prepare | Action::Start => {
            Report { starts: row.starts + 1, reboots: vm.reboots, changes, ..running }
        }
        Action::Resume => running,
        Action::Reboot => Report { reboots: vm.reboots, ..running },
        Action::Validate => Report { liveness: Some(Liveness::Alive), ..running },
        Action::Shutdown { .. } => Report { observed: Stopped(EndReason::Shutdown), ..seen },
        Action::Kill => Report { observed: Stopped(EndReason::Killed), ..seen },
        Action::Send => {
            Report { observed: Stopped(EndReason::Migrated), agent_responded: true, ..seen }
        }
        Action::Pause => Report { observed: Paused, ..seen },
        Action::Observe => Report { observed: Arrived, ..seen },
        Action::Abort => Report { send_aborted: true, ..seen },
        Action::Reconfigure => match state.disks_of(vm).memory {
            Some(MemoryTask { layer, purpose: MemoryUse::Save, .. }) => {
                Report { changes, frozen: layer, ..seen }
            }
            Some(MemoryTask { layer, purpose: MemoryUse::Suspend, .. })
                if row.phase == Phase::Running =>
            {
                Report { changes, frozen: layer, observed: Paused, ..seen }
            }
            Some(_) | None => Report { changes, ..seen },
        },
        Action::Release | Action::ReleaseKeepingDisks | Action::ReleaseRetaining => {
            Report { observed: Absent, released: vm.deleting, ..seen }
        }
        Action::Receive => {
            let endpoint = MigrationEndpoint { address: "a:1".into(), definition: "<x/>".into() };
            Report { observed: Ready, endpoint: Some(endpoint), ..seen }
        }
    })
}
