//! Updates the replicas of the VMs on this node's hosts, and stores those that other nodes send.

mod candidates;
mod send;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use domain::{
    State,
    envelope::Command,
    id::{HostId, VmId},
    instance::Role,
    limit,
    replica::{Replica, ReplicaCommand, ReplicaCopy},
    vm::Vm,
};

use crate::{
    context::{LocalHost, NodeContext},
    host::host_guard::host_if_leased,
    periodic::PeriodicTask,
    transfer::Jobs,
};
use candidates::Candidates;

/// The jobs that one host runs at a time, and the full copies among them, which can take hours.
const JOBS_MAX: usize = 10;
const FULL_COPIES_MAX: usize = 3;
const RETRY_DELAY_MAX: Duration = Duration::from_secs(30);

#[derive(Default)]
pub(crate) struct Replicas {
    jobs: Jobs<JobKey>,
    /// The running jobs that send whole disks.
    full_copies: Vec<JobKey>,
    candidates: Candidates,
}

/// The host that runs a job, its VM, and its kind.
type JobKey = (HostId, VmId, Job);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Job {
    /// Begins or continues an update of the replica on this host.
    Update(HostId),
    /// Reports that no host can take the replica.
    ReportNoHost,
    /// Sends the orphaned disks to the VM's new host.
    Rescue,
    /// Removes the unused replica with this number.
    Remove(u64),
    /// Removes the unused files of volumes, or makes them orphaned disks.
    ReleaseVolumes,
}

impl PeriodicTask for Replicas {
    const NAME: &str = "replicas";
    const EVERY: Duration = Duration::from_secs(2);
    // Only a cluster with replicas pays for a thread, in `run`.
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        let view = context.store.view();
        if view.state.replicas.is_empty() && !view.state.has_replica_policy() {
            return self.start(context, Vec::new()).await;
        }
        let is_driven = |host: &&Arc<LocalHost>| {
            !host.is_suspended() && host_if_leased(&context.store, &view.state, host).is_some()
        };
        let hosts: Vec<HostId> =
            context.hosts.iter().filter(is_driven).map(|host| host.id).collect();
        let mut candidates = std::mem::take(&mut self.candidates);
        let planned = tokio::task::spawn_blocking(move || {
            (plan(&view.state, &hosts, &mut candidates), candidates)
        });
        let step = context.problems.task(Self::NAME, "plan replicas");
        let Some(((jobs, changed), candidates)) = step.report(planned.await) else { return };
        self.candidates = candidates;
        self.start(context, jobs).await;
        if !changed.is_empty() {
            let command = Command::Replica(ReplicaCommand::ApplyPolicies(changed));
            let result = context.store.propose_as_node(command).await;
            context.problems.task(Self::NAME, "apply replica policies").report_proposal(result);
        }
    }
}

impl Replicas {
    /// Cancels the jobs that are not wanted, and starts those for which their host has capacity.
    async fn start(&mut self, context: &NodeContext, wanted: Vec<JobKey>) {
        let sorted: BTreeSet<JobKey> = wanted.iter().copied().collect();
        self.jobs.retain(RETRY_DELAY_MAX, |key| sorted.contains(key)).await;
        self.full_copies.retain(|key| self.jobs.count(|running| running == key) > 0);
        let state = &context.store.view().state;
        for key @ (id, vm, job) in wanted {
            let is_full_copy = matches!(job, Job::Update(to)
                if state.replicas.get(&vm).is_some_and(|row| row.needs_full_copy(state, to)));
            let on_host = |other: &JobKey| other.0 == id;
            let has_room = !is_full_copy
                || self.full_copies.iter().filter(|it| on_host(it)).count() < FULL_COPIES_MAX;
            let Some(host) = context.hosts.iter().find(|it| it.id == id && has_room).cloned()
            else {
                continue;
            };
            let sender = send::Sender {
                store: context.store.clone(),
                images: context.images.clone(),
                host,
                vm,
                problems: context.problems.clone(),
            };
            if self.jobs.start(key, (JOBS_MAX, on_host), |()| sender.run(job)) && is_full_copy {
                self.full_copies.push(key);
            }
        }
    }
}

/// Returns the jobs of these hosts, those for the oldest replicas first, and the VMs whose policy has changed.
fn plan(state: &State, hosts: &[HostId], candidates: &mut Candidates) -> (Vec<JobKey>, Vec<VmId>) {
    let (mut jobs, mut changed) = (Vec::new(), Vec::new());
    let mut first_copies: BTreeMap<HostId, usize> = BTreeMap::new();
    for (host, vm) in candidates.update(state, hosts) {
        changed.extend(state.has_replica_policy_changed(vm).then_some(vm.id));
        // Placing a replica compares all hosts, so place no more than can start.
        let is_first = state.replicas.get(&vm.id).is_some_and(|row| is_untried(row));
        let planned = first_copies.entry(host).or_default();
        if (!is_first || *planned < FULL_COPIES_MAX)
            && let Some(job) = update_job(state, vm)
        {
            *planned += usize::from(is_first && job != Job::ReportNoHost);
            jobs.push((host, vm.id, job));
        }
    }
    for host in hosts.iter().copied() {
        for row in state.replicas_on(host) {
            let unused = row.unused.iter().filter(|copy| copy.host == host);
            jobs.extend(
                unused.map(|ReplicaCopy { number, .. }| (host, row.vm, Job::Remove(*number))),
            );
            if row.unused_volumes.iter().any(|it| it.host == host) {
                jobs.push((host, row.vm, Job::ReleaseVolumes));
            }
            let has_orphan = row.rescue.as_ref().is_some_and(|it| it.host == host);
            if has_orphan && state.rescue_transfers(row.vm).is_some() {
                jobs.push((host, row.vm, Job::Rescue));
            }
        }
    }
    jobs.sort_by_cached_key(|(_, vm, _)| {
        state.replicas.get(vm).and_then(|row| Some(row.complete.as_ref()?.layer))
    });
    changed.truncate(limit::BATCH_MAX);
    (jobs, changed)
}

/// Whether the first copy has neither begun nor failed.
fn is_untried(row: &Replica) -> bool {
    row.complete.is_none() && row.update.is_none() && row.problem.is_none()
}

fn update_job(state: &State, vm: &Vm) -> Option<Job> {
    let row = state.replicas.get(&vm.id)?;
    let is_migrating = state.secondary_of(vm.id).is_some_and(|it| it.role == Role::Incoming);
    if vm.deleting
        || is_migrating
        || state.awaits_old_host(vm)
        || vm.copies.moving.is_some()
        || state.replica_obstacle(vm).is_some()
    {
        return None;
    }
    let Some(host) = planner::place::replica_host(state, vm) else {
        return (row.problem.as_deref() != Some(send::NO_HOST)).then_some(Job::ReportNoHost);
    };
    (row.update_for(state, host).is_some() || state.is_replica_due(vm, host))
        .then_some(Job::Update(host))
}
