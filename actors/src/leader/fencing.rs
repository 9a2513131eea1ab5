//! Powers off unreachable hosts with fencing agents, when VMs are waiting to fail over.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use domain::{
    State,
    envelope::Command,
    host::{Evidence, Host, HostCommand, Status},
    id::{HostId, VmId},
    rented_host::RentedHostCommand,
    setting::Key,
    vm::Desired,
};
use raft_store::{Consistency, Store};
use tokio::{task::JoinHandle, time::Instant};

use crate::{
    context::{FencingAgent, NodeContext},
    power_program,
    problems::Problems,
};

/// First and longest delay before a failed agent is run again.
const RETRY_MIN: Duration = Duration::from_secs(2);
const RETRY_MAX: Duration = Duration::from_secs(60);
/// A host whose lease was not renewed for this long counts as unreachable, ms.
const UNREACHABLE_AFTER_MS: u64 = 1_500;

/// The unreachable hosts, and the last run of each one's agent.
#[derive(Default)]
pub(super) struct FencingRunner {
    /// Since when this leader itself has seen each host unreachable. The state may describe an outage that is long
    /// over, as after a cold start of the cluster.
    unreachable_since: BTreeMap<HostId, Instant>,
    last_run: BTreeMap<HostId, AgentRun>,
}

/// The means of powering a host off.
enum Agent {
    Program(FencingAgent),
    /// The provider of a rented host, whose machine is this VM.
    Provider(VmId),
}

struct AgentRun {
    handle: JoinHandle<()>,
    retries: u32,
    started_at: Instant,
}

impl FencingRunner {
    /// Starts the agents of the hosts that need fencing, without waiting for them.
    pub(super) fn start_due_agents(&mut self, context: &NodeContext) {
        let store = &context.store;
        let (view, followers) = (store.view(), store.status().followers);
        for (host, agent) in agents(&view.state, &context.fencing_agents) {
            // If the host's node responds, the machine is not off, whatever delays its lease.
            let responds = followers
                .get(&host.node)
                .and_then(|follower| follower.last_contact_ms)
                .is_some_and(|silent_ms| silent_ms < UNREACHABLE_AFTER_MS);
            let is_local = context.hosts.iter().any(|local| local.id == host.id);
            if responds || is_local || !needs_fencing(&view.state, host) {
                self.unreachable_since.remove(&host.id);
                self.last_run.remove(&host.id);
                continue;
            }
            let is_far = view.state.is_far(host.node);
            let setting = if is_far { Key::FarFencingAfterMs } else { Key::FencingAfterMs };
            let timeout_ms = view.state.setting(setting) - UNREACHABLE_AFTER_MS;
            let timeout = Duration::from_millis(timeout_ms);
            let since = *self.unreachable_since.entry(host.id).or_insert_with(Instant::now);
            if since.elapsed() < timeout {
                continue;
            }
            let retries = match self.last_run.get(&host.id) {
                Some(last_run)
                    if !last_run.handle.is_finished()
                        || last_run.started_at.elapsed() < retry_delay(last_run.retries) =>
                {
                    continue;
                }
                Some(last_run) => last_run.retries.saturating_add(1),
                None => 0,
            };
            let handle = tokio::spawn(fence(
                store.clone(),
                context.problems.clone(),
                agent,
                Host::clone(host),
            ));
            self.last_run.insert(host.id, AgentRun { handle, retries, started_at: Instant::now() });
        }
    }
}

/// The hosts that have an agent.
fn agents<'a>(
    state: &'a State,
    configured: &'a [FencingAgent],
) -> impl Iterator<Item = (&'a Arc<Host>, Agent)> {
    let programs = configured
        .iter()
        .filter_map(|agent| Some((state.host_named(&agent.host)?, Agent::Program(agent.clone()))));
    let providers = state
        .rented_hosts
        .values()
        .filter_map(|row| Some((state.host_in(row)?, Agent::Provider(row.vm))));
    programs.chain(providers)
}

fn retry_delay(retries: u32) -> Duration {
    (RETRY_MIN * 2_u32.saturating_pow(retries.min(8))).min(RETRY_MAX)
}

/// Whether a host is unreachable and a VM is waiting to fail over from it. False if its node announced a planned stop,
/// or if it has had no lease in this epoch, in which case an admin must decide.
fn needs_fencing(state: &State, host: &Host) -> bool {
    let unreachable = match (host.status, state.leases.get(&host.id)) {
        (Status::Lost, _) => true,
        (Status::Ready, Some(lease)) => {
            state.now_ms > lease.at_ms + UNREACHABLE_AFTER_MS
                && lease.absent_until_ms(state.now_ms).is_none()
        }
        (Status::Ready, None) | (Status::Unattended | Status::Asleep, _) => false,
    };
    let is_stronger_than_guard = |evidence: Evidence| evidence > Evidence::Guard;
    unreachable
        && host.fence.epoch() == state.epoch
        && !host.fencing_evidence().is_some_and(is_stronger_than_guard)
        && state.instances_on(host.id).any(|instance| {
            let wants_failover = state.vms.get(&instance.vm).is_some_and(|vm| {
                vm.spec.failover.is_enabled()
                    && matches!(vm.desired, Desired::Running | Desired::Paused)
            });
            let active =
                state.instance_of(instance.vm).is_some_and(|active| active.id == instance.id);
            wants_failover
                && active
                && !host.fencing_evidence().is_some_and(|evidence| evidence.covers(instance))
        })
}

/// Runs one agent, if the host still needs it. The caller retries failures.
async fn fence(store: Store, problems: Arc<Problems>, agent: Agent, host: Host) {
    // A leader that was paused and deposed meanwhile must not power off a healthy host.
    let newest = match store.read(Consistency::Linearizable).await {
        Ok(newest) => newest,
        Err(error) => {
            tracing::debug!(%error, "cannot read the newest state");
            return;
        }
    };
    let current_row = newest.state.hosts.get(&host.id).filter(|row| row.fence == host.fence);
    if !current_row.is_some_and(|row| needs_fencing(&newest.state, row)) {
        return;
    }

    match agent {
        Agent::Program(agent) => run_program(&store, &problems, &agent, &host).await,
        Agent::Provider(vm)
            if newest.state.vms.get(&vm).is_some_and(|it| it.desired != Desired::Killed) =>
        {
            tracing::warn!(host = %host.name, "the rented host is unreachable; asking its provider to stop it");
            let command =
                Command::RentedHost(RentedHostCommand::PowerOff { vm, fence: host.fence });
            if let Err(error) = store.propose_as_node(command).await {
                tracing::debug!(host = %host.name, %error, "cannot request the stop of a rented host; retrying");
            }
        }
        Agent::Provider(_) => {}
    }
}

/// Runs a fencing agent, and reports to the cluster when the host is off.
async fn run_program(store: &Store, problems: &Problems, agent: &FencingAgent, host: &Host) {
    let Some(boot) = host.boot() else { return };
    tracing::warn!(host = %host.name, program = %agent.program.display(), "the host is unreachable; powering it off with its fencing agent");

    let result =
        power_program::run(&agent.host, &agent.program, &agent.arguments, agent.timeout).await;
    let step =
        problems.task("fencing", &format!("power host {} off with its fencing agent", host.name));
    if step.report(result).is_none() {
        return;
    }

    let command = HostCommand::PoweredOff { host: host.id, boot, fence: host.fence };
    match store.propose_as_node(Command::Host(command)).await {
        Ok(_) => tracing::warn!(host = %host.name, "the host was powered off"),
        Err(error) => {
            tracing::warn!(host = %host.name, %error, "the host was powered off, but the cluster could not record it; retrying");
        }
    }
}
