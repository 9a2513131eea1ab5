//! The work of standbys apart from copying. Each node renews site leases, and checks its guests in a run. The leader
//! sends plans and follows their responses, asks witnesses, begins rehearsals, and calls the user's program after a failover.

mod notify;
mod site_leases;
mod witness;

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use cloud::PeerError;
use domain::{
    Revision, State,
    envelope::Command,
    id::{OperationId, VmId},
    name::Name,
    standby::{LeaseReport, Notification, Plan, StandbyCommand},
};
use newtype_uuid::GenericUuid;
use raft_store::{Consistency, Store};
use tokio::time::Instant;

use crate::{
    context::{Clouds, NodeContext},
    guest_checks,
    periodic::PeriodicTask,
    remote::{self, Peers},
    task_set::TaskSet,
};

/// An unchanged plan is sent again after this time. The standby site uses it as a heartbeat.
const PLAN_INTERVAL: Duration = Duration::from_secs(10);
/// The same while a guest waits for the response.
const WAITING_INTERVAL: Duration = Duration::from_secs(2);

#[derive(Default)]
pub(crate) struct Standbys {
    checks: TaskSet<VmId, ()>,
    notifications: TaskSet<(Name, u32), ()>,
    sends: TaskSet<Name, ()>,
    rehearsals: TaskSet<Name, ()>,
    witnesses: TaskSet<Name, ()>,
    site_leases: site_leases::SiteLeases,
    /// By project: the last plan that was tried, without its revision, and when.
    tried: BTreeMap<Name, (Plan, Instant)>,
    peers: Peers,
}

impl PeriodicTask for Standbys {
    const NAME: &str = "standbys";
    const EVERY: Duration = Duration::from_secs(1);
    // It only starts tasks.
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        tokio::join!(self.checks.finished(), self.notifications.finished(), self.sends.finished());
        tokio::join!(self.rehearsals.finished(), self.witnesses.finished());
        let view = context.store.view();
        let state = &view.state;
        self.site_leases.start(context, &self.peers, state).await;

        let runs = state.standbys.values().filter_map(|row| row.current_run());
        let due = runs.flat_map(|run| run.due_checks()).collect();
        guest_checks::start(&mut self.checks, context, state, due, |vm, starts, problem| {
            Command::Standby(StandbyCommand::Checked { vm, starts, problem })
        });

        self.tried.retain(|project, _| state.outbound(project).is_some());
        if state.standbys.is_empty() || !context.store.status().is_leader {
            return self.notifications.retain(|_| false);
        }
        for row in state.standbys.values() {
            let mut ended = row.runs.iter().filter(|run| run.took_ms.is_some());
            if let Some(run) = ended.find(|run| run.notification == Notification::Pending) {
                let call = notify::call(context, state, row, run);
                self.notifications.spawn((row.project.clone(), run.number), call);
            }
            if state.is_wall_time_confirmed() && row.is_rehearsal_due(state) {
                let command = StandbyCommand::RehearseBySchedule(row.project.clone());
                let store = context.store.clone();
                let propose =
                    async move { remote::propose(&store, Command::Standby(command)).await };
                self.rehearsals.spawn(row.project.clone(), propose);
            }
            if let Some(ask) = witness::ask(context, &self.peers, state, row) {
                self.witnesses.spawn(row.project.clone(), ask);
            }
            if let (Some(plan), Some(clouds)) = (state.plan(row), &context.clouds) {
                let is_awaited = state.vms_to_confirm(row).any(|vm| state.awaits_standby(vm));
                let interval = if is_awaited { WAITING_INTERVAL } else { PLAN_INTERVAL };
                self.send_if_due(&context.store, clouds, plan, interval);
            }
        }
    }
}

impl Standbys {
    fn send_if_due(
        &mut self,
        store: &Store,
        clouds: &Arc<dyn Clouds>,
        plan: Plan,
        interval: Duration,
    ) {
        let (project, plan) = (&plan.source.1.clone(), Plan { revision: Revision::ZERO, ..plan });
        let is_known = |(old, at): &(Plan, Instant)| *old == plan && at.elapsed() < interval;
        if self.tried.get(project).is_some_and(is_known)
            || self.sends.keys().any(|it| it == project)
        {
            return;
        }
        self.tried.insert(project.clone(), (plan, Instant::now()));
        let (store, clouds, peers, name) =
            (store.clone(), clouds.clone(), self.peers.clone(), project.clone());
        self.sends.spawn(project.clone(), async move {
            // A former leader could hand over VMs that a user has since activated here.
            let Ok(view) = store.read(Consistency::Linearizable).await else { return };
            for command in send(&*clouds, &peers, &view.state, name).await.into_iter().flatten() {
                remote::propose(&store, command).await;
            }
        });
    }
}

/// Sends a project's plan, and asks for its VMs' takeovers. Returns the commands that follow.
async fn send(
    clouds: &dyn Clouds,
    peers: &Peers,
    state: &State,
    project: Name,
) -> Option<Vec<Command>> {
    let row = state.standbys.get(&project)?;
    let (plan, outbound) = (state.plan(row)?, row.outbound.as_ref()?);
    let peer = peers.connect(clouds, state, &outbound.to).await;
    // A restored cluster lacks its newest VMs, and its plan would let their copies expire.
    let held = state.providers.get(&outbound.to.provider).filter(|it| it.is_on_hold(state));
    let sent = match &peer {
        Ok(peer) if held.is_none() => peer.send_plan(&plan, false).await,
        Ok(_) => Ok(()),
        Err(error) => Err(error.clone()),
    };
    let has_plan = sent.is_ok() && held.is_none();
    let terms: Vec<_> = state.vms_to_confirm(row).map(|vm| (vm.id, vm.remote_term())).collect();
    // A site that has taken over may refuse the plan.
    let response = match (&peer, &sent) {
        (Ok(peer), Ok(()) | Err(PeerError::Refused(_))) => Some(peer.check_terms(&terms).await),
        (Err(_), _) | (_, Err(PeerError::Transient(_))) => None,
    };
    let error = sent.as_ref().err().or(response.as_ref().and_then(|it| it.as_ref().err()));
    let problem = match held {
        Some(it) => {
            Some(format!("provider {} is on hold; see `novacron provider confirm`", it.name))
        }
        None => error.map(|error| remote::describe(state, &outbound.to, error)),
    };

    let is_awaited = has_plan && row.lease().is_some_and(|it| it.unacknowledged.is_some());
    let acknowledged = is_awaited
        .then(|| StandbyCommand::Lease(project.clone(), LeaseReport::Acknowledged(plan.revision)));
    let is_news = problem != outbound.problem || row.switchover().is_some();
    let sent =
        is_news.then(|| StandbyCommand::Sent(project, problem.map_or(Ok(plan.handed_over), Err)));
    let mut commands: Vec<_> = acknowledged.into_iter().chain(sent).map(Command::Standby).collect();
    if let Some(Ok(there)) = response {
        let mut new_id = || OperationId::from_untyped_uuid(uuid::Uuid::now_v7());
        commands.extend(state.follow_response(row, &there, has_plan, &mut new_id));
    }
    Some(commands)
}
