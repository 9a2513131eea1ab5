//! The actor that runs the uploads, restores and boot tests of this node's hosts.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use domain::{
    Fence, State,
    id::{BackupId, HostId, OperationId, VmId},
    instance::Phase,
    name::Name,
};
use ractor::ActorProcessingErr;

use super::{JobContext, attempts::Tracker, boot_test, restore, upload};
use crate::{
    context::{LocalHost, NodeContext},
    host::host_guard,
    injected_panic,
    stepper::Stepper,
    task_set::TaskSet,
};

/// Least time between two passes, so that changes are batched.
const MIN_INTERVAL: Duration = Duration::from_millis(50);
/// The interval of passes while there are jobs. No event announces the deadline of a lease, or its renewal.
const LEASE_CHECK_INTERVAL: Duration = Duration::from_millis(250);

/// Identifies a job, with the name of its store. A job is cancelled when any part of this changes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum HostJob {
    Upload(OperationId, Name),
    /// The first part of a restore, if the node lacks the VM's image.
    Image(OperationId, Name),
    Restore(OperationId, Name, Fence),
    BootTest(BackupId, VmId),
}

pub(crate) struct HostJobs {
    node: Arc<NodeContext>,
    running: TaskSet<(HostId, HostJob), ()>,
}

impl HostJobs {
    pub(crate) fn new(node: Arc<NodeContext>) -> HostJobs {
        HostJobs { node, running: TaskSet::default() }
    }
}

impl Stepper for HostJobs {
    const NAME: &str = "backups";

    async fn step(&mut self) -> Result<Duration, ActorProcessingErr> {
        injected_panic::may_panic();
        self.running.finished().await;
        let mut views = self.node.store.views();
        let view = views.borrow().clone();
        let seen = view.change_marker();
        let mut wanted = BTreeMap::new();
        for host in &self.node.hosts {
            if host_guard::host_if_leased(&self.node.store, &view.state, host).is_some() {
                wanted.extend(jobs_of(&view.state, host.id).map(|job| ((host.id, job), host)));
            }
        }
        drop(view);
        let has_jobs = !wanted.is_empty();
        // A node that is cut off still sees its lease in its own state. It must stop before the VMs can fail over.
        wanted.retain(|_, host| host.has_certain_lease());
        self.running.retain(|key| wanted.contains_key(key));
        for (key, host) in wanted {
            let job = run(JobContext::of(&self.node), host.clone(), key.1.clone());
            self.running.spawn(key, job);
        }
        tokio::select! {
            _ = views.wait_for(|view| view.change_marker() != seen) => {}
            () = tokio::time::sleep(LEASE_CHECK_INTERVAL), if has_jobs => {}
        }
        Ok(MIN_INTERVAL)
    }
}

fn jobs_of(state: &State, host: HostId) -> impl Iterator<Item = HostJob> {
    let uploads = state.upload_tasks(host).into_iter();
    let restores = state.restore_tasks(host).into_iter().map(|task| match task.needs_image {
        true => HostJob::Image(task.restore.operation, task.restore.store),
        false => HostJob::Restore(task.restore.operation, task.restore.store, task.fence),
    });
    let tests = state.backups_under_test().filter_map(move |backup| {
        let (vm, _) = backup.test_vm()?;
        let instance = state.instance_of(vm).filter(|instance| instance.host == host)?;
        (instance.phase == Phase::Running).then_some(HostJob::BootTest(backup.id(), vm))
    });
    let uploads = uploads.map(|task| HostJob::Upload(task.upload.operation, task.upload.store));
    uploads.chain(restores).chain(tests)
}

async fn run(context: JobContext, host: Arc<LocalHost>, job: HostJob) {
    let (context, host, tracker) = (&context, &*host, &Tracker::default());
    match job {
        HostJob::Upload(operation, store) => {
            let attempt = || upload::upload(context, host, operation, tracker);
            context.attend("upload", operation, &store, tracker, attempt).await;
        }
        HostJob::Image(operation, store) => {
            let attempt = || restore::extract_image(context, host, operation, tracker);
            context.attend("image", operation, &store, tracker, attempt).await;
        }
        HostJob::Restore(operation, store, fence) => {
            let attempt = || restore::restore(context, host, operation, fence, tracker);
            context.attend("restore", operation, &store, tracker, attempt).await;
        }
        HostJob::BootTest(backup, vm) => boot_test::watch(context, host, backup, vm).await,
    }
}
