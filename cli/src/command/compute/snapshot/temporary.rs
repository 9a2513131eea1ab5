//! A snapshot that a command takes for its own work.

use anyhow::Result;
use client::v1::{self, snapshots_client::SnapshotsClient};
use jiff::Timestamp;

use crate::{Session, call};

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
        let taken = call!(session, SnapshotsClient, create_snapshot, request).await?;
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
        let outcome = call!(session, SnapshotsClient, delete_snapshot, request).await?;
        wait(session, &format!("snapshot {} deleted", self.name), &outcome).await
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
