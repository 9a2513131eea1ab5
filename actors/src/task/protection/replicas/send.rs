//! One attempt at a job. Cancellation is safe, because the receiver tracks the progress.

use std::{sync::Arc, time::Duration};

use bytes::Bytes;
use domain::{
    State,
    disk::Layer,
    envelope::Command,
    id::{HostId, VmId},
    limit,
    replica::{ReplicaCommand, ReplicaCopy, Transfer, TransferFailure},
};
use drivers::{DriverError, ErrorKind, LaunchSpec, ReleaseRequest, Retry};
use raft_store::{Consistency, Store};
use tokio::time::Instant;

use super::Job;
use crate::{
    context::LocalHost,
    files::ImageFiles,
    host::with_timeout,
    problems::Problems,
    transfer::{
        replica::{Failure, Header, Response, interrupted, launch_with_image},
        time_for,
    },
};

pub(super) const NO_HOST: &str = "no other host can take the replica; it must be reachable and open, have the same \
                                  driver and enough free space, and meet the VM's placement rules";

/// The time in which the VM's host must begin the layer of an update.
const LAYER_TIMEOUT: Duration = Duration::from_millis(limit::DRIVER_CALL_MS_MAX);
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// An attempt fails once the receiver has asked for the same chunk this many times in a row.
const REPEATS_MAX: u32 = 3;

pub(super) struct Sender {
    pub(super) store: Store,
    pub(super) images: Arc<ImageFiles>,
    pub(super) host: Arc<LocalHost>,
    pub(super) vm: VmId,
    pub(super) problems: Arc<Problems>,
}

fn driver_failure(error: DriverError) -> Failure {
    let is_missing = error.kind == ErrorKind::NotFound;
    (
        if is_missing { TransferFailure::SenderLacksLayer } else { TransferFailure::Interrupted },
        error.message,
    )
}

impl Sender {
    /// Reports a failure before it returns it.
    pub(super) async fn run(self, job: Job) -> Result<(), ()> {
        let mut goal = None;
        let result = match job {
            Job::Update(to) => self.update(to, &mut goal).await,
            Job::ReportNoHost => Err(interrupted(NO_HOST)),
            Job::Rescue => self.rescue(&mut goal).await,
            Job::Remove(number) => self.remove(number).await,
            Job::ReleaseVolumes => self.release_volumes().await,
        };
        let Err((cause, message)) = result else { return Ok(()) };
        if cause == TransferFailure::Waiting {
            return Err(());
        }

        let (vm, message) = (self.vm, limit::truncate(&message));
        let Some(row) = self.store.view().state.replicas.get(&vm).cloned() else { return Err(()) };
        let known = match job {
            Job::Rescue => row.rescue.as_ref().and_then(|it| it.problem.as_ref()),
            Job::Update(_) | Job::ReportNoHost => row.problem.as_ref(),
            Job::Remove(_) | Job::ReleaseVolumes => {
                self.problems.vm(vm, "remove an unused replica").failed(&message, Retry::Soon);
                return Err(());
            }
        };
        let is_lasting =
            matches!(cause, TransferFailure::Interrupted | TransferFailure::ReceiverFull);
        if !is_lasting || known != Some(&message) {
            tracing::warn!(%vm, host = %self.host.name, error = message, "cannot replicate the VM's disks; retrying");
            // The next attempt repeats a report that fails.
            let _ = self.propose(ReplicaCommand::Failed { vm, goal, cause, message }).await;
        }
        Err(())
    }

    /// Proposes a command, and waits until this node has applied it.
    async fn propose(&self, command: ReplicaCommand) -> Result<(), Failure> {
        let outcome =
            self.store.propose_as_node(Command::Replica(command)).await.map_err(interrupted)?;
        self.store.read(Consistency::AtLeast(outcome.revision)).await.map(drop).map_err(interrupted)
    }

    async fn launch(&self, state: &State) -> Result<LaunchSpec, Failure> {
        launch_with_image(&self.store, &self.images, state, self.vm).await
    }

    fn driver(&self) -> Result<&dyn drivers::Transfers, Failure> {
        self.host.driver.transfers().map_err(driver_failure)
    }

    /// Sets `goal` once the update has begun.
    async fn update(&self, to: HostId, goal: &mut Option<Layer>) -> Result<(), Failure> {
        let view = self.store.view();
        if view
            .state
            .replicas
            .get(&self.vm)
            .and_then(|row| row.update_for(&view.state, to))
            .is_none()
        {
            let launch = self.launch(&view.state).await?;
            with_timeout(self.driver()?.check_layers(&launch)).await.map_err(driver_failure)?;
            self.propose(ReplicaCommand::Begin { vm: self.vm, host: to }).await?;
        }
        let mut deadline = Instant::now() + LAYER_TIMEOUT;
        loop {
            let state = &self.store.view().state;
            let instance = state.instance_of(self.vm).filter(|it| it.host == self.host.id);
            let Some((row, instance)) = state.replicas.get(&self.vm).zip(instance) else {
                return Ok(());
            };
            let Some(update) = row.update_for(state, to) else { return Ok(()) };
            *goal = Some(update.layer);
            if instance.changes >= update.change {
                return self.send_all(state, to, &row.transfers_to(state, to)).await;
            }
            if state.is_advancing(self.vm) {
                deadline = Instant::now() + LAYER_TIMEOUT;
            }
            if Instant::now() > deadline {
                let reason = instance.failure.as_deref().unwrap_or("it timed out");
                let message = format!("the VM's host has not begun a new layer: {reason}");
                return Err((TransferFailure::LayerNotBegun, message));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    async fn rescue(&self, goal: &mut Option<Layer>) -> Result<(), Failure> {
        let view = self.store.view();
        let Some((transfers, to)) = view.state.rescue_transfers(self.vm) else { return Ok(()) };
        *goal = transfers.first().map(|it| it.goal);
        self.send_all(&view.state, to, &transfers).await
    }

    async fn remove(&self, number: u64) -> Result<(), Failure> {
        with_timeout(self.driver()?.remove_replica(self.vm, number))
            .await
            .map_err(driver_failure)?;
        self.propose(ReplicaCommand::Removed(self.vm, ReplicaCopy { host: self.host.id, number }))
            .await
    }

    async fn release_volumes(&self) -> Result<(), Failure> {
        let (view, vm) = (self.store.view(), self.vm);
        let (state, row) = (&view.state, view.state.vms.get(&vm));
        let all = state.replicas.get(&vm).map(|it| it.unused_volumes.clone()).unwrap_or_default();
        for files in all.into_iter().filter(|it| it.host == self.host.id) {
            let volume = state.volumes.get(&files.volume);
            let volume = volume.map_or_else(|| files.volume.to_string(), |it| it.name.to_string());
            let request = ReleaseRequest {
                vm,
                project: row.map(|it| it.project.to_string()).unwrap_or_default(),
                name: row.map(|it| it.name.to_string()).unwrap_or_default(),
                reason: format!(
                    "a copy of volume {volume} that may have data which the volume lacks"
                ),
            };
            let copy = (files.volume, files.copy);
            let release = self.driver()?.release_volume(&request, copy, files.is_kept(state));
            with_timeout(release).await.map_err(driver_failure)?;
            self.propose(ReplicaCommand::Released(vm, files)).await?;
        }
        Ok(())
    }

    /// Runs the transfers of one update or rescue, and reports that it is complete.
    async fn send_all(
        &self,
        state: &State,
        to: HostId,
        transfers: &[Transfer],
    ) -> Result<(), Failure> {
        let (vm, launch, mut sent_bytes) = (self.vm, self.launch(state).await?, 0);
        let (Some(receiver), Some(instance), Some(last)) =
            (state.hosts.get(&to), state.instance_of(vm), transfers.last())
        else {
            return Ok(());
        };
        for transfer in transfers.iter().copied() {
            let header = Header { vm, to, transfer, revision: state.revision() };
            let (mut chunk, mut last_cursor, mut repeats) = (Bytes::new(), Vec::new(), 0);
            loop {
                let next_at = Instant::now() + self.time_for(chunk.len() as u64);
                sent_bytes += chunk.len() as u64;
                let response =
                    self.store.send_layer::<Response>(receiver.node, &header, chunk).await;
                let Some(cursor) = response.map_err(interrupted)?? else { break };
                repeats = if cursor == last_cursor { repeats + 1 } else { 1 };
                if repeats > REPEATS_MAX {
                    return Err(interrupted("the receiving driver does not accept the data"));
                }
                last_cursor.clone_from(&cursor);
                let read = self.driver()?.read_changes(&launch, transfer, cursor);
                chunk = with_timeout(read).await.map_err(driver_failure)?;
                tokio::time::sleep_until(next_at).await;
            }
        }
        self.propose(ReplicaCommand::Complete {
            vm,
            instance: instance.id,
            goal: last.goal,
            sent_bytes,
        })
        .await
    }

    /// The least time that the policy's present bandwidth allows for this much data.
    fn time_for(&self, bytes: u64) -> Duration {
        let state = &self.store.view().state;
        let policy = state.vms.get(&self.vm).and_then(|vm| state.replica_policy_of(vm));
        time_for(bytes, policy.map_or(0, |it| it.rules.bandwidth_mib_s))
    }
}
