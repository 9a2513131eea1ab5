//! The calls between the clusters: copies, migrations, plans and locks. Any of them can be lost.

use novacron_domain::{
    disk::Layer,
    image::{Image, ImageCommand},
    lock::LockCommand,
    remote::{Offer, Order, Outgoing, PeerVm, RemoteCommand, Right, SourceReport, Step},
    standby::{CopyReport, Grantor, LeaseReport, Locks, StandbyCommand, WitnessReport},
    vm::{Phase, Vm},
};

use super::{
    setup::{SITE_LEASE_S, cluster_id, destination},
    *,
};

const TTL_MS: u64 = SITE_LEASE_S as u64 * 1_000;

impl Walk {
    /// Whether a site has the provider for another cluster, and reaches it.
    pub(super) fn calls(&self, from: usize, to: usize) -> bool {
        self.reaches(from, to)
            && self.sites[from].state.providers.contains_key(&id(20 + to as u128))
    }

    /// Returns the reason if the other site refuses the order for good.
    fn order(&mut self, at: usize, vm: &Vm, order: Order) -> Option<String> {
        let (vm, term, order, operation) = (vm.id, vm.remote_term(), order.into(), self.new_id());
        let receive = RemoteCommand::Receive {
            project: project(),
            vm,
            term,
            order,
            operation,
            trial_image: None,
        };
        let refusal = self.send(1 - at, Command::Remote(receive)).err()?;
        (refusal.reason != Reason::VmBusy).then_some(refusal.message)
    }

    /// Takes the next step of a round. Returns its result once it has one.
    fn copy(
        &mut self,
        at: usize,
        vm: &Vm,
        checkpoint: Layer,
        there: Option<&PeerVm>,
    ) -> Option<Result<(), String>> {
        let (state, target) = (self.state(at), self.state(1 - at));
        let order = match there.filter(|it| it.term == vm.remote_term() && !it.is_active()) {
            None => {
                let name_there = |image| {
                    let Image { name: own, files, .. } = &*state.images[&image];
                    let is_taken =
                        target.image_in(&project(), own).is_some_and(|it| it.files != *files);
                    if is_taken { own_name(at, own) } else { own.clone() }
                };
                let mut images = [vm.image].into_iter().chain(vm.rebuilt_from);
                let is_missing = |id: &_| target.image_in(&project(), &name_there(*id)).is_none();
                if let Some(missing) = images.find(is_missing) {
                    let upload = ImageCommand::Create {
                        image: self.new_id(),
                        name: name_there(missing),
                        project: Some(project()),
                        files: state.images[&missing].files.clone(),
                        disk_mib: state.images[&missing].disk_mib,
                        origin: String::new(),
                        holder: Some(1),
                        os: Default::default(),
                    };
                    let refusal = self.send(1 - at, Command::Image(upload)).err();
                    return refusal.map(|it| Err(it.message));
                }
                let rebuilt_from =
                    vm.rebuilt_from.filter(|_| target.protocol_version > 6).map(name_there);
                let offer = state.offer(vm, &destination(at, 0), name_there(vm.image));
                Order::Offer(Offer { rebuilt_from, ..offer }.into())
            }
            Some(there) => {
                let row = state.snapshots_of(vm.id).find(|it| it.layer == checkpoint);
                if there
                    .snapshots
                    .contains(&state.snapshot_id(row.filter(|it| it.taken && there.is_idle)?))
                {
                    return Some(Ok(()));
                }
                let transfer = state.next_transfer(vm, checkpoint, &there.snapshots)?;
                match there.receiving.filter(|(id, _)| *id == transfer.snapshot.id) {
                    Some((snapshot, fence)) => Order::Commit { snapshot, fence },
                    None => transfer.begin(),
                }
            }
        };
        self.order(at, vm, order).map(Err)
    }

    pub(super) fn copy_to_other_site(&mut self, at: usize) {
        let state = self.state(at);
        for vm in state.vms.values() {
            let host = state
                .host_of(vm)
                .filter(|it| it.is_reachable() && self.sites[at].boots.contains_key(&it.id));
            let there = self.sites[1 - at].state.peer_vm(&project(), vm.id);
            if let Some(outgoing) =
                vm.outgoing().filter(|it| host.is_some() || !it.step.is_before_switch())
            {
                let report = self.migrate(at, vm, outgoing, there.as_ref());
                let (vm, operation) = (vm.id, outgoing.operation);
                let commands = report
                    .map(|report| Command::Remote(RemoteCommand::Report { vm, operation, report }));
                commands.into_iter().for_each(|command| self.try_send(at, command));
            }
            let to = destination(at, 0);
            let is_due = self.calls(at, 1 - at)
                && !state.providers[&to.provider].is_on_hold(&state)
                && !vm.deleting
                && (vm.replication().is_some_and(|it| it.problem.is_none()) || self.rng.one_in(2))
                && !state.awaits_standby(vm)
                && state.right_to_run(vm, &to, there.as_ref()) == Right::Kept;
            let sending = vm.replication().and_then(|it| it.sending).filter(|_| is_due);
            let (Some(checkpoint), Some(host)) = (sending, host) else { continue };
            let report = match self.copy(at, vm, checkpoint, there.as_ref()) {
                None => continue,
                Some(Ok(())) => CopyReport::Copied,
                Some(Err(reason)) => {
                    CopyReport::Refused(there.map(|it| it.term).unwrap_or_default(), reason)
                }
            };
            let (vm, term, lease) = (vm.id, vm.remote_term(), host.fence);
            self.try_send(at, Command::Standby(StandbyCommand::Report { vm, term, lease, report }));
        }
    }

    fn migrate(
        &mut self,
        at: usize,
        vm: &Vm,
        outgoing: &Outgoing,
        there: Option<&PeerVm>,
    ) -> Option<SourceReport> {
        let state = self.state(at);
        if !self.calls(at, 1 - at) {
            let is_late =
                outgoing.step.is_before_switch() && state.now_ms > outgoing.since_ms + 60_000;
            return is_late.then(|| SourceReport::Failed("no progress".to_owned()));
        }
        let successor = there.filter(|it| it.has_taken_over(vm.remote_term()));
        match outgoing.step {
            Step::Stop | Step::Stream => None,
            Step::Copy | Step::Final => {
                Some(match self.copy(at, vm, outgoing.checkpoint, there)? {
                    Ok(()) => SourceReport::Copied(outgoing.checkpoint),
                    Err(reason) => SourceReport::Failed(reason),
                })
            }
            Step::Activate if successor.is_some() => Some(SourceReport::Activated),
            Step::Activate => {
                let Some(row) =
                    state.snapshots_of(vm.id).find(|it| it.layer == outgoing.checkpoint)
                else {
                    return Some(SourceReport::Failed("the checkpoint is lost".to_owned()));
                };
                let (snapshot, start) = (state.snapshot_id(row), outgoing.has_stopped_guest);
                self.order(at, vm, Order::Activate { snapshot, start, keep_s: 60 })
                    .map(SourceReport::Failed)
            }
            Step::Keep(_) if !state.is_copy_expired(vm) => None,
            Step::Keep(_) => match successor.filter(|it| it.phase != Some(Phase::Deleting)) {
                Some(there) => there.has_disks().then_some(SourceReport::Expired),
                None => Some(SourceReport::Finished),
            },
            Step::Cancel => {
                self.order(at, vm, Order::Cancel);
                Some(SourceReport::Finished)
            }
        }
    }

    pub(super) fn send_plan(&mut self, at: usize) {
        let state = self.state(at);
        let Some(row) = state.standbys.get(&project()) else { return };
        let (Some(plan), Some(outbound)) = (state.plan(row), &row.outbound) else { return };
        let is_held =
            state.providers.get(&outbound.to.provider).is_none_or(|it| it.is_on_hold(&state));
        let (handed_over, revision) = (plan.handed_over.clone(), plan.revision);
        let mut result = match self.calls(at, 1 - at) && !is_held {
            true => {
                let receive = Command::Standby(StandbyCommand::Receive(project(), plan.into()));
                self.send(1 - at, receive).map(|_| handed_over).map_err(|it| it.message)
            }
            false => Err("it is not sent".to_owned()),
        };
        let has_response = self.calls(at, 1 - at) && !self.rng.one_in(10);
        if !has_response {
            result = Err("it does not respond".to_owned());
        }
        if result.is_ok() && row.lease().is_some_and(|it| it.unacknowledged.is_some()) {
            self.try_send(
                at,
                Command::Standby(StandbyCommand::Lease(
                    project(),
                    LeaseReport::Acknowledged(revision),
                )),
            );
        }
        let has_plan = result.is_ok();
        if result.as_ref().err() != outbound.problem.as_ref() || row.switchover().is_some() {
            self.try_send(at, Command::Standby(StandbyCommand::Sent(project(), result)));
        }
        if has_response {
            let other = self.state(1 - at);
            let there = state
                .vms_to_confirm(row)
                .filter_map(|vm| Some((vm.id, other.peer_vm(&project(), vm.id)?)));
            for command in
                state.follow_response(row, &there.collect(), has_plan, &mut || self.new_id())
            {
                self.try_send(at, command);
            }
        }
    }

    /// The fence of the lock that a source holds in a cluster.
    fn lock_of(&self, source: usize, at: usize) -> Option<Fence> {
        let key = (project(), Locks::name(cluster_id(source), &project()));
        self.sites[at].state.locks.get(&key).map(|it| it.holder.fence)
    }

    pub(super) fn renew_site_lease(&mut self, at: usize) {
        let state = self.state(at);
        let Some(lease) = state.standbys.get(&project()).and_then(|row| row.lease()) else {
            return;
        };
        let lock = || (project(), Locks::name(cluster_id(at), &project()));
        let mut reports = Vec::new();
        for (grantor, to) in [(Grantor::Standby, 1 - at), (Grantor::Witness, WITNESS)] {
            let fence = lease.claim.locks.at(grantor);
            if !self.calls(at, to) {
                continue;
            }
            if self.send(to, Command::Lock(LockCommand::Renew { lock: lock(), fence })).is_ok() {
                if fence == lease.locks.at(grantor) {
                    self.sites[at].deadline_ms = self.now_ms + TTL_MS * 9 / 10;
                }
            } else if self.is_up(at) {
                let (ticket, owner) = (self.new_id(), "source".to_owned());
                let acquire = LockCommand::Acquire {
                    lock: lock(),
                    ticket,
                    owner,
                    ttl_ms: TTL_MS,
                    wait_ms: 0,
                };
                self.try_send(to, Command::Lock(acquire));
                let provider = id(20 + to as u128);
                reports.extend(
                    self.lock_of(at, to)
                        .map(|it| LeaseReport::Acquired(provider, it, SITE_LEASE_S)),
                );
            }
        }
        let site = &self.sites[at];
        let is_new = |vm: &Vm| state.is_claimable(vm) && !lease.claim.vms.contains(&vm.id);
        for vm in state.vms.values().filter(|vm| is_new(vm) && self.now_ms < site.deadline_ms) {
            let host = state.host_of(vm).filter(|it| site.boots.contains_key(&it.id));
            reports.extend(host.map(|it| LeaseReport::Guarded(it.id, it.fence, vec![vm.id])));
        }
        if self.is_up(at) {
            let commands = reports
                .into_iter()
                .map(|it| Command::Standby(StandbyCommand::Lease(project(), it)));
            commands.for_each(|command| self.try_send(at, command));
        }
    }

    pub(super) fn enforce_site_lease(&mut self, at: usize) {
        let Site { state, guests, deadline_ms, .. } = &mut self.sites[at];
        let is_limited =
            |guest: &Guest| state.vms.get(&guest.vm).is_some_and(|vm| state.needs_site_lease(vm));
        guests.retain(|_, guest| self.now_ms < *deadline_ms || !is_limited(guest));
    }

    pub(super) fn ask_witness(&mut self, at: usize) {
        let state = self.state(at);
        let Some(row) = state.standbys.get(&project()).filter(|it| state.awaits_witness(it)) else {
            return;
        };
        let locks = row.inbound.as_ref().and_then(|it| it.plan.claim.as_ref()).unwrap().locks;
        if self.calls(at, WITNESS) && self.lock_of(1 - at, WITNESS) != Some(locks.witness) {
            self.try_send(
                at,
                Command::Standby(StandbyCommand::Witnessed(
                    project(),
                    WitnessReport::Expired(locks),
                )),
            );
        }
    }
}
