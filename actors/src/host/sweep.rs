//! Compares the driver's instances with the state and reports the differences: guests that ended by themselves, changes
//! made outside the cluster, and orphans.

use std::{collections::BTreeMap, time::Duration};

use domain::{
    State,
    disk::Layer,
    envelope::Command,
    host::{Capability, HostCommand},
    id::VmId,
    instance::{Failure, Instance, ObservedState, Phase, Report, Role},
};
use drivers::{DriverError, Observation, Retry};
use raft_store::Store;
use raft_store::until_next_interval;
use tokio::time::Instant;

use super::{
    HostState,
    instance::with_timeout,
    machine_record,
    rented::operation_if_preempted,
    zone::{is_deleting, is_failed_launch},
};
use crate::context::{LocalHost, wall_ms};

/// Reports the pools that a host sees, if they differ from the state.
pub(crate) async fn report_pools(
    store: &Store,
    host: &LocalHost,
    state: &State,
) -> Result<(), String> {
    // Do not wait for a hanging file system.
    const TIMEOUT: Duration = Duration::from_secs(3);
    let Some(row) = state.hosts.get(&host.id) else { return Ok(()) };
    let pools = ask_within(TIMEOUT, host.driver.pools()).await?;
    if pools == *row.pools() {
        return Ok(());
    }

    let command = HostCommand::Pools { host: host.id, fence: row.fence, pools };
    if let Err(error) = store.propose_as_node(Command::Host(command)).await {
        tracing::debug!(host = %host.name, %error, "cannot report the host's pools");
    }
    Ok(())
}

impl HostState {
    pub(super) async fn sweep(&mut self, state: &State) {
        if Instant::now() < self.next_sweep {
            return;
        }
        self.next_sweep =
            Instant::now() + until_next_interval(self.sweep_interval(state), wall_ms());
        let is_zone = self.context.provider.is_some();
        if !is_zone {
            self.report_resources(state).await;
        }
        machine_record::expect_machines(&*self.context.host.driver, state, self.context.host.id);
        self.check_capabilities(state).await;

        let observed = with_timeout(self.context.host.driver.observe_all()).await;
        let observed = observed.inspect_err(|error| self.record_list_failure(error));
        let step = self.context.step("list the instances on the host");
        let Some(observed) = step.report(observed) else { return };

        let problems = &self.context.problems;
        problems.set_of_driver(&self.context.host, observed.problems);
        let mut inspect_errors = observed.errors;
        for (vm, error) in &inspect_errors {
            problems.vm(*vm, "inspect the VM's instance").failed(error, Retry::Soon);
        }

        let mut observed: BTreeMap<VmId, Observation> =
            observed.instances.into_iter().map(|seen| (seen.vm, seen)).collect();
        if is_zone {
            self.context.host.set_drive_failure(None);
            self.look_up_missing(state, &mut observed, &mut inspect_errors).await;
        }
        let present = observed.keys().chain(inspect_errors.keys()).copied().collect();
        if !is_zone && self.has_lost_disks(state, &present).await {
            let error = "they are missing; check that their file system is mounted";
            return self
                .context
                .step("find the disks of the host's VMs")
                .failed(&error, Retry::Soon);
        }
        let mut reports = tokio::task::JoinSet::new();
        for instance in state.instances_on(self.context.host.id) {
            let seen = observed.remove(&instance.vm);
            // A running action reports its instance itself.
            let is_busy = self.running_actions.contains_key(&instance.id);
            if is_busy || inspect_errors.contains_key(&instance.vm) {
                continue;
            }
            let (driver, seen) = (&*self.context.host.driver, seen.as_ref());
            if is_zone && (is_deleting(state, instance) || is_failed_launch(instance, seen)) {
                continue;
            }
            let is_outdated = seen.is_some() && machine_record::is_outdated(driver, instance);
            let is_proof = seen.is_some_and(|seen| {
                state.proves_user(instance, seen.observed, seen.applied_changes)
            });
            let due_report = || (is_outdated || is_proof).then(|| report_of(instance, seen));
            if let Some(report) = report_if_changed(instance, seen).or_else(due_report) {
                let preempted = operation_if_preempted(driver, instance, report.observed);
                let report = Report { preempted, ..report };
                let report = machine_record::add_machine(driver, instance, report);
                let reporter = self.context.reporter.clone();
                reports.spawn(async move { reporter.report(report).await });
            }
        }
        while let Some(reported) = reports.join_next().await {
            if let Ok(Err(error)) = reported {
                tracing::debug!(%error, "cannot report an instance's observed state");
            }
        }
        if is_zone {
            return self.collect_garbage(state).await;
        }
        let orphans: Vec<_> = observed.values().collect();
        self.reconcile_orphans(&orphans).await;
    }

    async fn report_resources(&mut self, state: &State) {
        let reported = report_pools(&self.context.store, &self.context.host, state).await;
        self.context.step("inspect the host's pools").report(reported);
        self.report_bridges(state).await;
        self.report_space(state).await;
        self.report_devices(state).await;
        self.send_tpm_keys(state).await;
    }

    /// Reports the host's bridges, if they differ from the state.
    async fn report_bridges(&self, state: &State) {
        const TIMEOUT: Duration = Duration::from_secs(3);
        let host = &self.context.host;
        let Some(row) = state.hosts.get(&host.id) else { return };
        let found = ask_within(TIMEOUT, host.driver.bridges()).await;
        let Some(found) = self.context.step("list the host's bridges").report(found) else {
            return;
        };
        let Some(command) = row.bridge_report(found) else { return };
        if let Err(error) = self.context.store.propose_as_node(Command::Host(command)).await {
            tracing::debug!(host = %host.name, %error, "cannot report the host's bridges");
        }
    }

    /// Reports the devices that the host offers, if they differ from the state.
    async fn report_devices(&self, state: &State) {
        let host = &self.context.host;
        let row = state.hosts.get(&host.id).filter(|row| row.supports(Capability::Hardware));
        let Some(row) = row else { return };
        let found = ask(host.driver.devices(false)).await;
        let Some(found) = self.context.step("list the host's devices").report(found) else {
            return;
        };
        let devices = drivers::device::stock(&found);
        if devices == *row.devices() {
            return;
        }
        let command = HostCommand::Devices { host: host.id, fence: row.fence, devices };
        if let Err(error) = self.context.store.propose_as_node(Command::Host(command)).await {
            tracing::debug!(host = %host.name, %error, "cannot report the host's devices");
        }
    }

    /// Gives the driver the keys with which it saves the state of TPMs, in case it has restarted.
    async fn send_tpm_keys(&self, state: &State) {
        let host = &self.context.host;
        let instances =
            state.instances_on(host.id).filter(|it| it.spec.tpm && it.spec.has_firmware_disk());
        let keys = instances.filter_map(|it| state.vms.get(&it.vm)?.disk_key()).collect();
        let sent = ask(host.driver.send_keys(keys)).await;
        self.context.step("send keys to the host's driver").report(sent);
    }

    /// Reports disk usage if it differs from the state. At most once a minute, to ignore short-lived changes.
    async fn report_space(&mut self, state: &State) {
        const TIMEOUT: Duration = Duration::from_secs(3);
        const MIN_INTERVAL: Duration = Duration::from_secs(60);
        let host = &self.context.host;
        let Some(row) = state.hosts.get(&host.id) else {
            return;
        };
        if Instant::now() < self.next_space_report {
            return;
        }
        let seen = ask_within(TIMEOUT, host.driver.space()).await;
        let Some(seen) = self.context.step("measure the host's disks").report(seen) else { return };
        // The kind of a pool can be reported only after the pool itself, so that report must not wait a minute.
        let has_new_pool =
            seen.states.keys().any(|id| row.pools().values().all(|known| known != id));
        let space = state.usage_to_report(row, seen);
        if space.is_empty() {
            return;
        }
        let command = HostCommand::Space { host: host.id, fence: row.fence, space };
        if let Err(error) = self.context.store.propose_as_node(Command::Host(command)).await {
            tracing::debug!(host = %host.name, %error, "cannot report the host's disk usage");
            return;
        }
        if !has_new_pool {
            self.next_space_report = Instant::now() + MIN_INTERVAL;
        }
    }
}

/// Limits a question about the driver's abilities to 5 s, because the host's actor waits for it.
pub(super) async fn ask<T>(
    call: impl Future<Output = Result<T, DriverError>>,
) -> Result<T, String> {
    ask_within(Duration::from_secs(5), call).await
}

async fn ask_within<T>(
    timeout: Duration,
    call: impl Future<Output = Result<T, DriverError>>,
) -> Result<T, String> {
    match tokio::time::timeout(timeout, call).await {
        Ok(result) => result.map_err(|error| error.to_string()),
        Err(_) => Err(format!("no answer in {timeout:?}")),
    }
}

/// Returns a report if the observation differs from the row.
pub(super) fn report_if_changed(row: &Instance, seen: Option<&Observation>) -> Option<Report> {
    // A retiring instance is reported only by its release.
    if row.role == Role::Retiring {
        return None;
    }
    let observed = seen.map_or(ObservedState::Absent, |seen| seen.observed);
    // A row that was restored from a backup is trusted only after a report, so report a running guest even if nothing
    // differs.
    let confirms = row.inherited && observed == ObservedState::Running;
    let same = row.phase.next(observed) == row.phase
        && !confirms
        && seen.is_none_or(|seen| {
            seen.reboots <= row.reboots
                && seen.starts <= row.starts
                && seen.applied_changes <= row.changes
        });
    // A reserved instance is absent until its own action creates it.
    let expected = row.phase == Phase::Reserved && observed == ObservedState::Absent;
    (!same && !expected).then(|| report_of(row, seen))
}

fn report_of(row: &Instance, seen: Option<&Observation>) -> Report {
    let observed = seen.map_or(ObservedState::Absent, |seen| seen.observed);
    Report {
        generation: seen.and_then(|seen| seen.generation),
        reboots: seen.map_or(0, |seen| seen.reboots),
        starts: seen.map_or(0, |seen| seen.starts),
        changes: seen.map_or(0, |seen| seen.applied_changes),
        frozen: seen.map_or(Layer::FIRST, |seen| seen.frozen_layer),
        failure: seen.and_then(Observation::halt_message).map(|message| Failure {
            permanent: false,
            message,
            refused: false,
        }),
        ..Report::new(row.id, row.fence, observed)
    }
}
