//! A snapshot that a command takes for its own work.

use std::time::Duration;

use anyhow::Result;
use client::v1::{self, snapshots_client::SnapshotsClient};
use jiff::Timestamp;

use crate::Session;

/// The longest wait for another operation of the VM. One Terraform run may take a snapshot and an image of it at once.
const BUSY_TIMEOUT: Duration = Duration::from_mins(1);

/// Names a snapshot that exists only during [`Temporary::with`].
#[derive(Clone)]
pub(crate) struct Temporary {
    pub(crate) project: String,
    pub(crate) vm: String,
    pub(crate) name: String,
}

impl Temporary {
    pub(crate) fn new(project: &str, vm: &str, purpose: &str) -> Temporary {
        let name = format!("{purpose}-{}", Timestamp::now().as_millisecond());
        Temporary { project: project.to_owned(), vm: vm.to_owned(), name }
    }

    /// Takes the snapshot, does the work, and deletes the snapshot, also after a failure.
    pub(crate) async fn with<T>(
        &self,
        session: &Session,
        work: impl Future<Output = Result<T>>,
    ) -> Result<T> {
        let Temporary { project, vm, name } = self.clone();
        let leftover = format!(
            "snapshot {name} of VM {vm} may be left: `novacron snapshot delete {vm} {name} -p {project}` deletes it"
        );
        let mutation = session.client.new_mutation().await?;
        let request = v1::CreateSnapshotRequest {
            mutation,
            project,
            vm,
            name,
            must_freeze: false,
            with_memory: false,
        };
        let taken =
            session.client.call_when_idle(request, BUSY_TIMEOUT, async |channel, request| {
                SnapshotsClient::new(channel).create_snapshot(request).await
            });
        let taken = taken.await?;

        session.pending.add(&self.name, leftover.clone());
        let done = match wait(session, &format!("snapshot of VM {} taken", self.vm), &taken).await {
            Ok(()) => work.await,
            Err(error) => Err(error),
        };
        // The cluster refuses this while a clone still needs the snapshot.
        if let Err(error) = self.delete(session).await {
            eprintln!("warning: {error:#}\n{leftover}");
        }
        session.pending.remove(&self.name);
        done
    }

    async fn delete(&self, session: &Session) -> Result<()> {
        let (Temporary { project, vm, name }, mutation) =
            (self.clone(), session.client.new_mutation().await?);
        let request =
            v1::SnapshotRequest { mutation, project, vm, snapshot: name, discard_memory: false };
        let deleted =
            session.client.call_when_idle(request, BUSY_TIMEOUT, async |channel, request| {
                SnapshotsClient::new(channel).delete_snapshot(request).await
            });
        wait(session, &format!("snapshot {} deleted", self.name), &deleted.await?).await
    }
}

/// Waits for an intermediate step, whose success is not printed.
async fn wait(session: &Session, what: &str, outcome: &v1::Outcome) -> Result<()> {
    session.client.record_revision(outcome.revision);
    if !outcome.operation.is_empty() {
        session.watch_operation(what, &outcome.operation).await?;
    }
    Ok(())
}
