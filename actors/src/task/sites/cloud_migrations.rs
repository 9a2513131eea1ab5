//! Runs migrations to and from clouds. The node that the disk agents reach copies the disk. The nodes of the two hosts
//! prepare the guest and check it.

mod job;
mod round;
mod simulated;

use std::{sync::Arc, time::Duration};

use disk_agent::script;
use domain::{
    State,
    cloud_migration::{BootDisk, CloudCommand, CloudMigration, CloudReport, Step},
    envelope::Command,
    id::{OperationId, VmId},
    limit,
};
use drivers::{
    DriverError,
    guest_access::{AgentAction, AgentResult, RunCommand},
    health::{CheckResult, HealthCheck},
};
use raft_store::Store;

use crate::{
    context::{LocalHost, NodeContext},
    gate::TunnelledGuest,
    host::{host_guard::host_if_leased, with_timeout},
    periodic::PeriodicTask,
    remote,
    task_set::TaskSet,
    transfer::Jobs,
};

/// The time for preparing a guest, which may have to rebuild its initrd.
const PREPARE_TIMEOUT_S: u32 = 900;
const RETRY_DELAY_MAX: Duration = Duration::from_secs(10);

#[derive(Default)]
pub(crate) struct CloudMigrations {
    /// One for each migration whose disk agent calls this node.
    copies: TaskSet<OperationId, ()>,
    /// The preparations and the checks of guests. The second part of the key is true for a check.
    jobs: Jobs<(OperationId, bool)>,
}

impl PeriodicTask for CloudMigrations {
    const NAME: &str = "cloud_migrations";
    const EVERY: Duration = Duration::from_secs(1);
    // It only starts tasks.
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        self.copies.finished().await;
        let (store, agents) = (&context.store, &context.disk_agents);
        for (id, _) in agents.waiting().keys() {
            self.copies.spawn(*id, job::Job::new(store.clone(), agents.clone()).run(*id));
        }
        let state = &store.view().state;
        let step = |is_check| if is_check { Step::Check } else { Step::Prepare };
        let is_wanted = |(id, is_check): &_| {
            state.cloud_migrations.get(id).is_some_and(|row| row.step == step(*is_check))
        };
        self.jobs.retain(RETRY_DELAY_MAX, is_wanted).await;
        let no_limit = (usize::MAX, |_: &_| true);
        for row in state.cloud_migrations.values() {
            if row.step == Step::Check {
                if let Some(guest) = Guest::of(context, state, row.target) {
                    self.jobs.start((row.id, true), no_limit, |()| {
                        check(store.clone(), guest, row.clone())
                    });
                }
                continue;
            }

            let Some(guest) = Guest::of(context, state, row.source) else { continue };
            if simulated::has_no_disks(state, row) {
                if let Some(result) = simulated::next_report(state, row) {
                    report(store, row, result).await;
                }
            } else if row.step == Step::Prepare {
                self.jobs.start((row.id, false), no_limit, |()| {
                    let script = agents.preparation(state, row, &*context.secrets);
                    prepare(store.clone(), guest, row.clone(), script)
                });
            }
        }
    }
}

/// The way from this node to a VM's guest.
enum Guest {
    Driver(Arc<LocalHost>, VmId),
    Tunnel(TunnelledGuest),
}

impl Guest {
    /// `None` unless this node drives the VM's gate, or else its host.
    fn of(context: &NodeContext, state: &State, vm: VmId) -> Option<Guest> {
        let instance = state.instance_of(vm)?;
        let id = instance.network_host()?;
        let mut hosts = context.driven_hosts().into_iter();
        let host = hosts
            .find(|host| host.id == id && host_if_leased(&context.store, state, host).is_some())?;

        let tunnelled = TunnelledGuest::of(state, &host, instance);
        Some(tunnelled.map_or(Guest::Driver(host, vm), Guest::Tunnel))
    }

    async fn run(&self, command: RunCommand) -> Result<AgentResult, DriverError> {
        let action = AgentAction::Run(command);
        match self {
            Guest::Driver(host, vm) => host.driver.guest_access()?.call_agent(*vm, action).await,
            Guest::Tunnel(guest) => guest.call_agent(action).await,
        }
    }

    async fn check_health(&self, check: &HealthCheck) -> Result<CheckResult, DriverError> {
        match self {
            Guest::Driver(host, vm) => host.driver.check_health(*vm, check).await,
            Guest::Tunnel(guest) => guest.check_health(check).await,
        }
    }
}

/// Proposes a report, unless the step has ended or the log has the same message.
async fn report(store: &Store, row: &CloudMigration, report: CloudReport) {
    let view = store.view();
    let shown = view.state.operations.get(&row.id).map(|it| &it.message);
    let is_known =
        matches!(&report, CloudReport::Waiting(text) if Some(&limit::truncate(text)) == shown);
    if !is_known && view.state.cloud_migrations.get(&row.id).is_some_and(|now| now.step == row.step)
    {
        remote::propose(store, Command::CloudMigration(CloudCommand::Report(row.id, report))).await;
    }
}

fn ask_for_script(CloudMigration { name, project, .. }: &CloudMigration) -> String {
    format!(
        "waiting for the guest; run `novacron vm migration-script {name} -p {project} | ssh USER@GUEST sudo sh`"
    )
}

/// Returns the last line of a guest's text, short and safe to print.
fn from_guest(text: &str) -> String {
    limit::truncate_to(text.trim().lines().last().unwrap_or_default(), 300)
        .replace(char::is_control, " ")
}

/// Runs the script through the guest's agent, or asks the user to run it.
async fn prepare(
    store: Store,
    guest: Guest,
    row: Arc<CloudMigration>,
    script: Result<String, String>,
) -> Result<(), ()> {
    let script = match script {
        Ok(script) => script,
        Err(reason) => {
            report(&store, &row, CloudReport::Waiting(reason)).await;
            return Err(());
        }
    };

    let run = RunCommand {
        command: vec!["sh".to_owned()],
        stdin: script.into(),
        timeout_seconds: PREPARE_TIMEOUT_S,
    };
    let result =
        tokio::time::timeout(Duration::from_secs(PREPARE_TIMEOUT_S.into()), guest.run(run)).await;
    let Ok(Ok(AgentResult::Ran(output))) = result else {
        report(&store, &row, CloudReport::Waiting(ask_for_script(&row))).await;
        return Err(());
    };
    let disk = script::read_check(&String::from_utf8_lossy(&output.stdout));
    let result = match disk.filter(|_| output.exit_code == 0 && !output.timed_out) {
        Some((size_bytes, is_uefi, has_both_loaders)) => {
            CloudReport::Prepared(BootDisk { size_bytes, is_uefi, has_both_loaders })
        }
        None => CloudReport::Failed(format!(
            "the guest cannot migrate: {}",
            from_guest(&String::from_utf8_lossy(&output.stderr))
        )),
    };
    report(&store, &row, result).await;
    Ok(())
}

async fn check(store: Store, guest: Guest, row: Arc<CloudMigration>) -> Result<(), ()> {
    let Some(check) = &row.options.check else { return Ok(()) };
    let result = match with_timeout(guest.check_health(check)).await {
        Ok(CheckResult::Passed) => CloudReport::Healthy,
        Ok(CheckResult::Failed(problem)) => CloudReport::Waiting(problem),
        Err(error) => CloudReport::Waiting(error.message),
    };
    report(&store, &row, result).await;
    Ok(())
}
