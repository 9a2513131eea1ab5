//! Chooses the next steps of a running maintenance.

use domain::{
    State,
    maintenance::{Maintenance, MaintenanceCommand, Next, Step, Turn},
    node::Node,
    operation::Status,
    vm::Desired,
};

use super::{STALE_REPLICAS, Voters, failure_domain, machine_obstacle, plan_turn, problems};
use crate::place::plan_return;

/// How long an obstacle may last before it stops the maintenance, ms. The last turn's machine may still be settling.
const OBSTACLE_MS: u64 = 60_000;

/// Something that the leader must do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Propose this.
    Propose(MaintenanceCommand),
    /// Give the leadership to another voter, because its own machine is next.
    HandOver,
}

/// Returns what is due now.
#[must_use]
pub fn next_actions(state: &State, voters: &Voters) -> Vec<Action> {
    let Some(row) = state.running_maintenance() else { return Vec::new() };
    let active = || row.turns.iter().filter(|turn| turn.is_active());
    let pending = row.turns.iter().find(|turn| turn.step == Step::Pending);
    let pending =
        pending.filter(|next| active().all(|other| may_overlap(state, row, voters, other, next)));
    let pending = pending.filter(|_| active().count() < row.options.at_once.max(1) as usize);
    let actions = active().chain(pending).filter_map(|turn| {
        let next = match state.nodes.get(&turn.node) {
            Some(node) => Run { state, row, voters, turn, node }.next()?,
            None => Next::Fail("the node was removed; cancel the maintenance".to_owned()),
        };
        let is_leaving = (turn.step, &next) == (Step::Draining, &Next::Continue);
        if is_leaving && voters.leader == Some(turn.node) && voters.all.len() > 1 {
            return Some(Action::HandOver);
        }
        Some(Action::Propose(turn.command(next)))
    });
    actions.collect()
}

/// Whether `next` may begin during `other`. That one's VMs must have left, so that the free capacity is known.
fn may_overlap(
    state: &State,
    row: &Maintenance,
    voters: &Voters,
    other: &Turn,
    next: &Turn,
) -> bool {
    let domain = |turn: &Turn| failure_domain(state, &row.options, turn.node);
    other.step > Step::Draining
        && domain(other) == domain(next)
        && [other, next].iter().all(|turn| !voters.all.contains(&turn.node))
}

/// One turn, with all that decides about it.
struct Run<'a> {
    state: &'a State,
    row: &'a Maintenance,
    voters: &'a Voters,
    turn: &'a Turn,
    node: &'a Node,
}

impl Run<'_> {
    fn next(&self) -> Option<Next> {
        match self.turn.step {
            Step::Pending => self.begin(),
            Step::Waking => self.wake(),
            // The node ends these steps.
            Step::Inspecting | Step::Running | Step::Checking => self.wait(&self.turn.message),
            Step::Draining => self.drain(),
            // A replica may need this host, which is still cordoned.
            Step::Recovering => self.recover(&[STALE_REPLICAS]),
            Step::Testing => self.test(),
            Step::Returning => self.bring_back(),
            Step::Done => None,
        }
    }

    fn has_lasted(&self, ms: u64) -> bool {
        self.state.now_ms >= self.turn.since_ms.saturating_add(ms)
    }

    fn show(&self, message: &str) -> Option<Next> {
        (self.turn.message != domain::limit::truncate(message))
            .then(|| Next::Wait(message.to_owned()))
    }

    /// Waits until the step's time is up.
    fn wait(&self, message: &str) -> Option<Next> {
        let timeout_ms = self.row.options.step_timeout_ms;
        if !self.has_lasted(timeout_ms) {
            return self.show(message);
        }
        let message = if message.is_empty() { "the node has not reported" } else { message };
        Some(Next::Fail(format!("the step did not end within {} s: {message}", timeout_ms / 1_000)))
    }

    fn begin(&self) -> Option<Next> {
        let (state, options) = (self.state, &self.row.options);
        let edge = options.hours.as_ref().and_then(|hours| hours.last_edge(state.last_wall_ms));
        if edge.is_some_and(|edge| !edge.on) {
            return self.show("it waits for the next hours of maintenance");
        }
        let Some(obstacle) = plan_turn(state, options, self.voters, self.node).obstacle else {
            return Some(Next::Begin(problems(state)));
        };
        self.show(&obstacle)
            .or_else(|| self.has_lasted(OBSTACLE_MS).then_some(Next::Fail(obstacle)))
    }

    fn wake(&self) -> Option<Next> {
        let asleep = self.state.machines_of(self.node.id).find(|host| !host.is_reachable());
        let Some(host) = asleep else { return Some(Next::Continue) };
        let failure = host.power().failure.as_ref();
        let failure = failure.map(|it| Next::Fail(format!("host {}: {it}", host.name)));
        failure.or_else(|| self.wait(&format!("it waits for host {}", host.name)))
    }

    fn drain(&self) -> Option<Next> {
        let (state, options) = (self.state, &self.row.options);
        let plan = plan_turn(state, options, self.voters, self.node);
        let is_up = |id: &_| {
            state
                .vms
                .get(id)
                .is_some_and(|vm| matches!(vm.desired, Desired::Running | Desired::Paused))
        };
        let to_stop: Vec<_> = plan.pinned.iter().map(|(vm, _)| *vm).filter(is_up).collect();
        let leaving = plan.leaving;
        if leaving > 0 {
            let drains =
                state.machines_of(self.node.id).filter_map(|it| state.operations.get(&it.drain?));
            let stuck = drains.filter(|drain| drain.status == Status::Stuck);
            let failure = stuck
                .map(|drain| Next::Fail(format!("the drain is stuck: {}", drain.message)))
                .next();
            return failure
                .or_else(|| self.show(&format!("VMs that have not left yet: {leaving}")));
        }
        if let Some(obstacle) = machine_obstacle(state, options, self.voters, self.node) {
            return self.wait(&obstacle);
        }
        let has_guest =
            |(vm, _): &(_, _)| state.instance_of(*vm).is_some_and(|it| it.phase.is_in_memory());
        match plan.obstacle {
            Some(obstacle) if self.has_lasted(OBSTACLE_MS) => Some(Next::Fail(obstacle)),
            Some(obstacle) => self.show(&obstacle),
            // These stop last, so that they are down no longer than their machine.
            None if !to_stop.is_empty() => Some(Next::Stop(to_stop)),
            None if plan.vms.iter().any(has_guest) => self.wait("it waits for guests to shut down"),
            None => Some(Next::Continue),
        }
    }

    /// Waits until no problem is worse than before the turn, except for those that are `ignored`.
    fn recover(&self, ignored: &[&str]) -> Option<Next> {
        let before = |what: &String| self.turn.problems.get(what).copied().unwrap_or_default();
        let worse = problems(self.state)
            .into_iter()
            .find(|(what, count)| *count > before(what) && !ignored.contains(&what.as_str()));
        let Some((what, count)) = worse else { return Some(Next::Continue) };
        self.wait(&format!("{what}: {count}, and {} before", before(&what)))
    }

    fn test(&self) -> Option<Next> {
        for host in self.state.machines_of(self.node.id) {
            let Some(canary) = self.state.canaries.get(&host.id) else { continue };
            match &canary.failure {
                Some(failure) if canary.begun_ms >= self.turn.since_ms => {
                    return Some(Next::Fail(format!(
                        "the canary on host {} failed: {failure}",
                        host.name
                    )));
                }
                _ if canary.vm.is_some() => return self.wait("it waits for a canary"),
                _ => {}
            }
        }
        Some(Next::Continue)
    }

    fn bring_back(&self) -> Option<Next> {
        let state = self.state;
        let Some(operations) = &self.turn.returns else {
            let hosts = state.machines_of(self.node.id);
            return Some(Next::Return(hosts.flat_map(|host| plan_return(state, host)).collect()));
        };
        let operations = || operations.iter().filter_map(|id| state.operations.get(id));
        // A VM that does not migrate back still runs. One that does not start has failed.
        if let Some(start) = operations().find(|it| it.vm().is_some() && it.status == Status::Stuck)
        {
            return Some(Next::Fail(format!("operation {} is stuck: {}", start.id, start.message)));
        }
        if !self.turn.stopped.is_empty() && !self.has_lasted(self.row.options.step_timeout_ms) {
            return Some(Next::Return(Vec::new()));
        }
        if !self.turn.stopped.is_empty() {
            return self.wait("a stopped VM is busy");
        }
        // Migrations have their own deadlines.
        if operations().any(|operation| !operation.status.is_final()) {
            return self.show("it waits for the VMs to come back");
        }
        self.recover(&[])
    }
}
