//! One cloud migration, on the node that its disk agents reach.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use disk_agent::{Exit, Request, Segments};
use domain::{
    State,
    cloud_migration::{CloudMigration, CloudReport, Role, Step},
    id::OperationId,
};
use raft_store::{Consistency, Store};
use tokio::time::{Instant, sleep, timeout};

use super::{ask_for_script, from_guest, report, round::Cursor};
use crate::{
    context::{AgentError, DiskAgent, DiskAgents},
    jitter::with_jitter,
};

const POLL_INTERVAL: Duration = Duration::from_millis(250);
const RETRY_DELAY: Duration = Duration::from_secs(2);
const PING_INTERVAL: Duration = Duration::from_secs(10);
const SIDES: [Role; 2] = [Role::Source, Role::Target];

pub(super) struct Job {
    pub(super) store: Store,
    registry: Arc<DiskAgents>,
    pub(super) agents: BTreeMap<Role, DiskAgent>,
    /// See [`CloudMigration::job`]. It changes after a write whose outcome is unknown.
    pub(super) number: u64,
    /// The number under which it has last copied.
    copied_as: Option<u64>,
    pub(super) cursor: Cursor,
    /// The session of the source's agent, and the one that it has replaced.
    sources: [Option<u64>; 2],
    /// Whether a replaced session has returned. A guest that runs the script again ends its old agent first.
    has_two_sources: bool,
}

/// The result of an attempt. `Err` has the report about a setback.
pub(super) type Attempt = Result<Outcome, CloudReport>;

pub(super) enum Outcome {
    /// The next attempt follows at once.
    Advanced,
    /// It waits for the state to change, or for an agent.
    Idle,
    Report(CloudReport),
}

impl Job {
    pub(super) fn new(store: Store, registry: Arc<DiskAgents>) -> Job {
        let (agents, cursor) = (BTreeMap::new(), Cursor::default());
        Job {
            store,
            registry,
            agents,
            number: fastrand::u64(1..),
            copied_as: None,
            cursor,
            sources: [None; 2],
            has_two_sources: false,
        }
    }

    /// Runs until no agent is needed. Cancellation is safe at any point.
    pub(super) async fn run(mut self, id: OperationId) {
        let (mut views, mut pinged_at) = (self.store.views(), Instant::now());
        loop {
            views.mark_unchanged();
            let Ok(view) = self.store.read(Consistency::Linearizable).await else {
                sleep(RETRY_DELAY).await;
                continue;
            };
            self.take_agents(id);
            let Some(row) = view.state.cloud_migrations.get(&id) else { return };
            if !SIDES.iter().any(|role| row.needs_agent(*role)) {
                return;
            }
            self.agents.retain(|role, agent| {
                let is_other = *role == Role::Target
                    && row.receiver.is_some_and(|it| it != agent.hello.session);
                row.needs_agent(*role) && !is_other
            });
            if pinged_at.elapsed() > PING_INTERVAL {
                for role in SIDES {
                    let _ = self.call(row, role, Request::Ping).await;
                }
                pinged_at = Instant::now();
            }
            match self.attempt(&view.state, row).await {
                Ok(Outcome::Advanced) => {}
                Ok(Outcome::Idle) => {
                    _ = tokio::join!(
                        timeout(POLL_INTERVAL, views.changed()),
                        sleep(POLL_INTERVAL / 10)
                    )
                }
                Ok(Outcome::Report(result)) => report(&self.store, row, result).await,
                Err(setback) => {
                    report(&self.store, row, setback).await;
                    sleep(with_jitter(RETRY_DELAY * 3 / 4)).await;
                }
            }
        }
    }

    fn take_agents(&mut self, id: OperationId) {
        for role in SIDES {
            let Some(agent) = self.registry.waiting().remove(&(id, role)) else { continue };
            let (session, [current, replaced]) = (Some(agent.hello.session), self.sources);
            if role == Role::Source && session != current {
                self.has_two_sources |= session == replaced;
                self.sources = [session, current];
            }
            self.agents.insert(role, agent);
        }
    }

    /// Sends a request to an agent. The connection is closed after an error, or if the agent exits.
    pub(super) async fn call(
        &mut self,
        row: &CloudMigration,
        role: Role,
        request: Request,
    ) -> Result<Segments, CloudReport> {
        let mut agent = self.agents.remove(&role).ok_or_else(|| missing(row, role))?;
        let response = agent.call(&request).await.map_err(|error| match error {
            AgentError::Disconnected => missing(row, role),
            AgentError::Failed(reason) => CloudReport::Failed(format!(
                "a rented machine's disk has failed: {}",
                from_guest(&reason)
            )),
        })?;
        if !matches!(request, Request::Exit(_)) {
            self.agents.insert(role, agent);
        }
        Ok(response)
    }

    async fn attempt(&mut self, state: &State, row: &CloudMigration) -> Attempt {
        let source =
            self.agents.get(&Role::Source).map(|agent| (agent.disk(), agent.hello.is_halted));
        match (&row.step, source) {
            // The copy would mix their disks, and both would shut down.
            (step, _) if self.has_two_sources && step.is_before_boot() => Err(CloudReport::Failed(
                "the script runs in two machines; run it only in the VM's guest".to_owned(),
            )),
            (Step::Prepare, Some((disk, _))) => Ok(Outcome::Report(CloudReport::Prepared(disk))),
            (_, Some((disk, _))) if disk.size_bytes != row.disk.size_bytes => {
                Err(CloudReport::Failed("the guest's disk has changed its size".to_owned()))
            }
            (Step::Stop, Some((_, true))) => Ok(Outcome::Report(CloudReport::Halted)),
            (Step::Stop, Some(_)) => self
                .call(row, Role::Source, Request::Exit(Exit::ShutDown))
                .await
                .map(|_| Outcome::Idle),
            (Step::Final, Some((_, false))) => {
                Err(CloudReport::Failed("the guest has started again".to_owned()))
            }
            (Step::Connect | Step::Copy | Step::Final, _) => self.copy(state, row).await,
            (Step::Boot, _) => self.boot(row).await,
            _ => Ok(Outcome::Idle),
        }
    }

    async fn copy(&mut self, state: &State, row: &CloudMigration) -> Attempt {
        let is_idle = |vm| state.vms.get(&vm).is_some_and(|vm| state.idle_instance(vm).is_some());
        // An agent can connect before its provider has reported the machine.
        let exists = state.instance_of(row.target).is_some_and(|it| it.phase.has_disks());
        if !exists || row.options.to.rent().is_none() && !is_idle(row.target) {
            return Ok(Outcome::Idle);
        }
        if row.job == self.number {
            self.copied_as = Some(self.number);
            return self.continue_round(state, row).await;
        }
        if SIDES.iter().any(|role| row.needs_agent(*role) && !self.agents.contains_key(role)) {
            return Ok(Outcome::Idle);
        }
        if self.copied_as != Some(row.job) {
            // Another job has written the target, so its content is unknown.
            (self.cursor, self.number) = (Cursor::default(), fastrand::u64(1..));
            if row.step == Step::Final && row.is_from_cloud {
                return Err(CloudReport::Failed(
                    "the copying node has restarted during the last round".to_owned(),
                ));
            }
        }
        let receiver =
            self.agents.get(&Role::Target).map(|agent| (agent.hello.session, agent.disk()));
        Ok(Outcome::Report(CloudReport::Attached { previous: row.job, job: self.number, receiver }))
    }

    /// The agent exits only once the log has the commit, so that a lost report can be repeated.
    async fn boot(&mut self, row: &CloudMigration) -> Attempt {
        self.call(row, Role::Target, Request::Commit).await?;
        report(&self.store, row, CloudReport::Committed).await;
        let view = self.store.read(Consistency::Linearizable).await;
        let may_run = |it: &Arc<CloudMigration>| {
            it.step == Step::Check || matches!(it.step, Step::Keep(vm, _) if vm == row.source)
        };
        if view.is_ok_and(|view| view.state.cloud_migrations.get(&row.id).is_some_and(may_run)) {
            self.call(row, Role::Target, Request::Exit(Exit::Run)).await?;
        }
        Ok(Outcome::Idle)
    }
}

fn missing(row: &CloudMigration, role: Role) -> CloudReport {
    CloudReport::Waiting(match role == Role::Source && row.step == Step::Copy {
        true => format!("{} again if it has rebooted", ask_for_script(row)),
        false => format!("waiting for the rented machine to connect to {} again", row.options.via),
    })
}
