//! Renews site leases, and passes their deadlines to the guards of this node's hosts.
//!
//! Each node renews the locks itself, so its guests survive an election or a lost quorum. Only the leader acquires them.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use cloud::PeerError;
use domain::{
    Fence, State,
    envelope::Command,
    id::{HostId, VmId},
    name::Name,
    standby::{Grantor, LeaseReport, Locks, Standby, StandbyCommand},
    vm::Vm,
};
use guard::since_boot;
use raft_store::{Consistency, Store};
use tokio::time::{sleep, timeout};

use crate::{
    context::{Clouds, LocalHost, NodeContext},
    jitter::with_jitter,
    remote::{self, Peers},
    task_set::TaskSet,
};

const RENEWALS_PER_TTL: u32 = 12;
/// The delay after a guard has failed to remove deadlines.
const RELEASE_RETRY_DELAY: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(super) struct SiteLeases {
    /// Each returns the new deadline, and a report.
    renewals: TaskSet<(Name, Grantor), Renewed>,
    reports: TaskSet<(Name, Grantor), ()>,
    /// Each returns whether the guard has no deadlines from before this node's start.
    guards: TaskSet<HostId, bool>,
    guarded_reports: TaskSet<(HostId, Name), ()>,
    /// The next renewal of each lock, and each project's deadline, as time since boot.
    due: BTreeMap<(Name, Grantor), Duration>,
    deadlines: BTreeMap<Name, Duration>,
    is_guard_clean: BTreeMap<HostId, bool>,
}

type Renewed = (Option<Duration>, Option<LeaseReport>);

/// The VMs of a host whose guests need a deadline.
fn limited_vms(state: &State, host: HostId) -> impl Iterator<Item = &Arc<Vm>> {
    let leased = state.standbys.values().filter(|row| row.lease().is_some());
    let vms = leased.flat_map(|row| state.vms_in(&row.project));
    vms.filter(move |vm| state.instance_on(vm.id, host).is_some())
        .filter(|vm| state.needs_site_lease(vm) || state.is_claimable(vm))
}

async fn report(store: Store, project: Name, report: LeaseReport) {
    remote::propose(&store, Command::Standby(StandbyCommand::Lease(project, report))).await;
}

impl SiteLeases {
    /// Starts the work that is due. It waits for nothing, so that no stalled call delays another renewal.
    pub(super) async fn start(&mut self, context: &NodeContext, peers: &Peers, state: &State) {
        let Some(clouds) = &context.clouds else {
            return;
        };
        self.collect(&context.store, state).await;
        for row in state.standbys.values() {
            let Some(lease) = row.lease() else { continue };
            let (is_leader, now) = (context.store.status().is_leader, since_boot());
            let mut vms = context.hosts.iter().flat_map(|host| limited_vms(state, host.id));
            if !is_leader && !vms.any(|vm| vm.project == row.project) {
                continue;
            }
            let interval = Duration::from_secs(lease.claim.ttl_s.into()) / RENEWALS_PER_TTL;
            for grantor in Grantor::ALL {
                let key = (row.project.clone(), grantor);
                if self.due.get(&key).is_none_or(|due| now >= *due) {
                    let interval = interval.min(Duration::from_secs(10));
                    self.due.insert(key.clone(), now + with_jitter(interval * 3 / 4));
                    let (clouds, peers, state, row) =
                        (clouds.clone(), peers.clone(), state.clone(), row.clone());
                    let renewal = Renewal { clouds, peers, state, row, grantor, is_leader };
                    self.renewals.spawn(key, async { renewal.run().await.unwrap_or_default() });
                }
            }
        }
        for host in context.hosts.iter().filter(|host| host.guard.is_some()) {
            let is_clean = self.is_guard_clean.get(&host.id) == Some(&true);
            if !is_clean || !self.deadlines.is_empty() || !host.vm_deadlines.borrow().is_empty() {
                self.update_guard(&context.store, state, host, is_clean);
            }
        }
    }

    async fn collect(&mut self, store: &Store, state: &State) {
        tokio::join!(self.reports.finished(), self.guarded_reports.finished());
        self.is_guard_clean.extend(self.guards.finished().await);
        for (key, (deadline, result)) in self.renewals.finished().await {
            if let Some(deadline) = deadline {
                let known = self.deadlines.entry(key.0.clone()).or_default();
                *known = deadline.max(*known);
            }
            if let Some(result) = result {
                self.reports.spawn(key.clone(), report(store.clone(), key.0, result));
            }
        }
        let is_leased =
            |project: &Name| state.standbys.get(project).is_some_and(|row| row.lease().is_some());
        self.deadlines.retain(|project, _| is_leased(project));
        self.due.retain(|(project, _), _| is_leased(project));
        self.renewals.retain(|(project, _)| is_leased(project));
    }

    fn update_guard(
        &mut self,
        store: &Store,
        state: &State,
        host: &Arc<LocalHost>,
        is_clean: bool,
    ) {
        let (accepted, now) = (host.vm_deadlines.borrow().clone(), since_boot());
        let mut extensions = BTreeMap::<_, Vec<_>>::new();
        let mut unclaimed = BTreeMap::<_, Vec<_>>::new();
        for vm in limited_vms(state, host.id) {
            let deadline = self.deadlines.get(&vm.project).filter(|it| **it > now);
            if let Some(deadline) = deadline.filter(|it| Some(*it) > accepted.get(&vm.id)) {
                extensions.entry(*deadline).or_default().push(vm.id);
            }
            let lease = state.standbys.get(&vm.project).and_then(|row| row.lease());
            let is_new =
                state.is_claimable(vm) && lease.is_some_and(|it| !it.claim.vms.contains(&vm.id));
            // A running update may be removing the deadline.
            if is_new
                && accepted.contains_key(&vm.id)
                && self.guards.keys().all(|id| *id != host.id)
            {
                unclaimed.entry(vm.project.clone()).or_default().push(vm.id);
            }
        }
        let fence = state.hosts.get(&host.id).map_or(Fence::ZERO, |row| row.fence);
        for (project, vms) in unclaimed {
            let guarded =
                report(store.clone(), project.clone(), LeaseReport::Guarded(host.id, fence, vms));
            self.guarded_reports.spawn((host.id, project), guarded);
        }
        let wanted: Vec<_> = limited_vms(state, host.id).map(|vm| vm.id).collect();
        let has_spare = !is_clean || accepted.keys().any(|vm| !wanted.contains(vm));
        let (store, host) = (store.clone(), host.clone());
        self.guards.spawn(host.id, async move {
            for (until, vms) in extensions {
                extend(&host, until, &vms).await;
            }
            let is_released = !has_spare || release_spare(&store, &host).await.is_some();
            if !is_released && wanted.is_empty() {
                sleep(RELEASE_RETRY_DELAY).await;
            }
            is_released
        });
    }
}

async fn extend(host: &LocalHost, until: Duration, vms: &[VmId]) {
    let Some(guard) = &host.guard else { return };
    match guard.limit_vms(until, vms).await {
        Ok(()) => {
            host.vm_deadlines.send_modify(|all| all.extend(vms.iter().map(|vm| (*vm, until))))
        }
        Err(error) => {
            tracing::debug!(host = %host.name, %error, "cannot pass a site lease to the guard")
        }
    }
}

/// Removes the deadlines that are no longer needed. A stale state could lack a VM that still needs one.
async fn release_spare(store: &Store, host: &LocalHost) -> Option<()> {
    let read = timeout(Duration::from_secs(1), store.read(Consistency::Linearizable));
    let view = read.await.ok()?.ok()?;
    let vms: Vec<_> = limited_vms(&view.state, host.id).map(|vm| vm.id).collect();
    host.vm_deadlines.send_modify(|all| all.retain(|vm, _| vms.contains(vm)));
    host.guard.as_ref()?.retain_limits(&vms).await.ok()
}

/// One attempt to renew one lock.
struct Renewal {
    clouds: Arc<dyn Clouds>,
    peers: Peers,
    state: State,
    row: Arc<Standby>,
    grantor: Grantor,
    is_leader: bool,
}

impl Renewal {
    async fn run(self) -> Option<Renewed> {
        let (lease, site) = (self.row.lease()?, self.row.grantor(self.grantor)?);
        let (cluster, project) = (self.state.cluster.as_ref()?, &self.row.project);
        let (name, fence) = (Locks::name(cluster.id, project), lease.claim.locks.at(self.grantor));
        let (ttl_s, requested_at) = (lease.claim.ttl_s, since_boot());
        let ttl = Duration::from_secs(ttl_s.into());
        let attempt = async {
            let peer = self.peers.connect_to(&*self.clouds, &self.state, site).await?;
            if fence > Fence::ZERO && peer.renew_lock(&name, fence).await? {
                let is_known = fence == lease.locks.at(self.grantor);
                return Ok((is_known.then(|| guard::deadline(requested_at, ttl)), None));
            }
            if !self.is_leader {
                return Ok((None, None));
            }
            let owner = format!("the site lease of project {project} in cluster {}", cluster.name);
            let fence = peer.acquire_lock(&name, &owner, ttl_s).await?;
            Ok((None, Some(LeaseReport::Acquired(site.0, fence, ttl_s))))
        };
        let timed_out = |_| Err(PeerError::Transient("it does not respond".to_owned()));
        let result = timeout(ttl / 4, attempt).await.unwrap_or_else(timed_out);
        let problem = result.as_ref().err().map(remote::describe_witness);
        let has_changed = problem.is_some() != lease.problem.is_some();
        let is_reported = has_changed && self.is_leader && self.grantor == Grantor::Witness;
        let (deadline, report) = result.unwrap_or_default();
        Some((deadline, report.or(is_reported.then_some(LeaseReport::Problem(problem)))))
    }
}
