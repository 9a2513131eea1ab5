//! Runs migrations to and from clouds. The node that the disk agents reach copies the disk. The nodes of the two hosts
//! prepare the guest and check it.

mod job;
mod round;

use std::{sync::Arc, time::Duration};

use disk_agent::script;
use domain::{
    Feature,
    cloud_migration::{BootDisk, CloudCommand, CloudMigration, CloudReport, Step},
    envelope::Command,
    id::OperationId,
    limit,
};
use drivers::{
    guest_access::{AgentAction, AgentResult, RunCommand},
    health::CheckResult,
};
use raft_store::Store;

use crate::{
    context::{DiskAgents, LocalHost, NodeContext},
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
        let local_host = |vm| {
            let id = state.instance_of(vm)?.host;
            context
                .driven_hosts()
                .into_iter()
                .find(|host| host.id == id && host_if_leased(store, state, host).is_some())
        };
        let step = |is_check| if is_check { Step::Check } else { Step::Prepare };
        let is_wanted = |(id, is_check): &_| {
            state.cloud_migrations.get(id).is_some_and(|row| row.step == step(*is_check))
        };
        self.jobs.retain(RETRY_DELAY_MAX, is_wanted).await;
        let no_limit = (usize::MAX, |_: &_| true);
        for row in state.cloud_migrations.values() {
            if row.step == Step::Prepare
                && let Some(host) = local_host(row.source)
            {
                let script = script::prepare(DiskAgents::place(state, row));
                self.jobs.start((row.id, false), no_limit, |()| {
                    prepare(store.clone(), host, row.clone(), script)
                });
            }
            if row.step == Step::Check
                && let Some(host) = local_host(row.target)
            {
                self.jobs
                    .start((row.id, true), no_limit, |()| check(store.clone(), host, row.clone()));
            }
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
    host: Arc<LocalHost>,
    row: Arc<CloudMigration>,
    script: String,
) -> Result<(), ()> {
    let run = RunCommand {
        command: vec!["sh".to_owned()],
        stdin: script.into(),
        timeout_seconds: PREPARE_TIMEOUT_S,
    };
    let call =
        async { host.driver.guest_access()?.call_agent(row.source, AgentAction::Run(run)).await };
    let result = tokio::time::timeout(Duration::from_secs(PREPARE_TIMEOUT_S.into()), call).await;
    let Ok(Ok(AgentResult::Ran(output))) = result else {
        report(&store, &row, CloudReport::Waiting(ask_for_script(&row))).await;
        return Err(());
    };
    let disk = script::read_check(&String::from_utf8_lossy(&output.stdout));
    let result = match disk.filter(|_| output.exit_code == 0 && !output.timed_out) {
        Some((size_bytes, is_uefi, has_both)) => {
            let has_both_loaders = has_both && store.view().state.has(Feature::BootLoaders);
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

async fn check(store: Store, host: Arc<LocalHost>, row: Arc<CloudMigration>) -> Result<(), ()> {
    let Some(check) = &row.options.check else { return Ok(()) };
    let result = match with_timeout(host.driver.check_health(row.target, check)).await {
        Ok(CheckResult::Passed) => CloudReport::Healthy,
        Ok(CheckResult::Failed(problem)) => CloudReport::Waiting(problem),
        Err(error) => CloudReport::Waiting(error.message),
    };
    report(&store, &row, result).await;
    Ok(())
}
