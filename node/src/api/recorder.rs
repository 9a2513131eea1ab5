//! Records accesses, and refusals that do not reach the log, in this node's chain. A record is synced before the
//! response. Its repetitions are only counted, and written once a minute.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use anyhow::{Context, Result};
use domain::{audit::Record, limit::truncate_to, vm::Vm};
use parking_lot::{Mutex, MutexGuard};
use raft_store::Store;
use tonic::{Code, Status};

use super::{
    call::{self, Call},
    errors,
};
use crate::clock::wall_ms;

/// The longest wait for the disk.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The most different accesses in a minute whose repetitions are counted. Others are written each time.
const ACCESSES_MAX: usize = 10_000;
/// The most different refusals in a minute. Others lose their caller and object, so that a flood cannot fill the trail.
const REFUSALS_MAX: usize = 100;
const DETAIL_BYTES_MAX: usize = 512;

/// The writer of this node's chain of accesses.
pub(crate) struct Recorder {
    store: Store,
    minute: Mutex<Minute>,
    /// Only one thread waits for a disk that hangs.
    writer: Arc<tokio::sync::Mutex<()>>,
}

/// The records of this minute, without their times.
#[derive(Default)]
struct Minute {
    repeats: BTreeMap<Record, u32>,
    refusals: usize,
}

impl Recorder {
    pub(crate) fn new(store: Store) -> Recorder {
        Recorder { store, minute: Mutex::default(), writer: Arc::default() }
    }

    fn minute(&self) -> MutexGuard<'_, Minute> {
        self.minute.lock()
    }

    /// Begins the record of a call. Also returns whether its caller has emergency access.
    fn begin(&self, call: &Call, result: &str) -> (Record, bool) {
        let (view, facts) = (self.store.view(), call.facts().clone());
        let [project, object] =
            [facts.project, facts.object].map(|it| it.map(|it| it.to_string()).unwrap_or_default());
        let (name, address, result) =
            (call.name.to_owned(), call.address.to_string(), result.to_owned());
        let mut record =
            Record { call: name, address, project, object, result, ..Record::default() };
        let credential = facts.credential.and_then(|id| view.state.credentials.get(&id));
        credential.inspect(|it| record.set_caller(it));
        record.resolve_object(&view.state);
        (record, credential.is_some_and(|credential| credential.emergency.is_some()))
    }

    /// Records that the current call accesses a VM, or the cluster.
    ///
    /// # Errors
    /// If that cannot be recorded, unless the caller has emergency access.
    pub(super) async fn access(&self, vm: Option<&Vm>, detail: &str) -> Result<(), Status> {
        let Some(call) = call::current() else {
            return Err(Status::internal("the access belongs to no call"));
        };
        self.access_in(&call, detail, |record| {
            let Some(vm) = vm else { return };
            (record.project, record.object, record.object_id) =
                (vm.project.to_string(), vm.name.to_string(), vm.id.to_string());
        })
        .await
    }

    async fn access_in(
        &self,
        call: &Call,
        detail: &str,
        name_object: impl FnOnce(&mut Record),
    ) -> Result<(), Status> {
        let (mut record, is_emergency) = self.begin(call, Record::OK);
        record.detail = truncate_to(detail, DETAIL_BYTES_MAX);
        name_object(&mut record);
        if record.requested_id == record.object_id {
            record.requested_id.clear();
        }

        let Err(error) = self.record(record).await else { return Ok(()) };
        let error = format!("{error:#}");
        tracing::error!(%error, "cannot record an access in the audit trail");
        let message = "the node cannot record this access in its audit trail; free some space on its data disk";
        if is_emergency {
            Ok(())
        } else {
            Err(errors::status(Code::Unavailable, message, "AUDIT_FAILED"))
        }
    }

    /// Records the end of a call if it was refused, or shows user data. `code` is the name of its gRPC code.
    ///
    /// # Errors
    /// If the response must not be sent, because it cannot be recorded.
    pub(super) async fn finish(&self, call: &Call, code: &str) -> Result<(), Status> {
        let is_refused = {
            let facts = call.facts();
            let is_denied = matches!(code, "UNAUTHENTICATED" | "PERMISSION_DENIED");
            code != Record::OK && !facts.is_in_log && (is_denied || facts.is_change)
        };

        if code == Record::OK {
            self.record_user_data(call).await?;
        }
        if is_refused {
            let result = call.facts().refusal.map_or(code, |reason| reason.code());
            let (record, _) = self.begin(call, result);
            // The call is refused anyway.
            let _ = Box::pin(self.record(self.limit_refusals(record))).await;
        }
        Ok(())
    }

    /// Records the reads of user data that a call has noted so far.
    ///
    /// # Errors
    /// If that cannot be recorded. The response must then have no user data.
    pub(super) async fn record_user_data(&self, call: &Call) -> Result<(), Status> {
        let projects = std::mem::take(&mut call.facts().user_data_of);
        for project in projects {
            let name_project = |record: &mut Record| {
                if !project.is_empty() {
                    record.project = project;
                }
            };
            // Boxed, so that other calls do not carry this future.
            Box::pin(self.access_in(call, "user data", name_project)).await?;
        }
        Ok(())
    }

    fn limit_refusals(&self, record: Record) -> Record {
        let mut minute = self.minute();
        let is_new = !minute.repeats.contains_key(&record);
        minute.refusals += usize::from(is_new);
        if !is_new || minute.refusals <= REFUSALS_MAX {
            return record;
        }
        Record {
            result: record.result,
            detail: "too many refusals to list".to_owned(),
            ..Record::default()
        }
    }

    async fn record(&self, record: Record) -> Result<()> {
        if let Some(repeats) = self.minute().repeats.get_mut(&record) {
            *repeats = repeats.saturating_add(1);
            return Ok(());
        }
        self.write(vec![record.clone()]).await?;
        let mut minute = self.minute();
        if minute.repeats.len() < ACCESSES_MAX || record.result != Record::OK {
            minute.repeats.entry(record).or_default();
        }
        Ok(())
    }

    /// Writes how often this minute's records were repeated, and begins the next minute.
    pub(crate) async fn record_repeats(&self) -> Result<()> {
        let counts = std::mem::take(&mut *self.minute()).repeats.into_iter();
        let repeated = counts.filter(|(_, repeats)| *repeats > 0);
        let records: Vec<Record> =
            repeated.map(|(record, repeats)| Record { repeats, ..record }).collect();
        if records.is_empty() { Ok(()) } else { self.write(records).await }
    }

    async fn write(&self, records: Vec<Record>) -> Result<()> {
        let written = async {
            let turn = self.writer.clone().lock_owned().await;
            let (at, revision) = (Record::time(wall_ms()), self.store.view().revision().as_u64());
            let records =
                records.into_iter().map(|it| Record { at: at.clone(), revision, ..it }).collect();
            let chain = self.store.view().state.access_chain(self.store.node());
            let trail = self.store.trail().clone();
            tokio::task::spawn_blocking(move || (turn, trail.record_accesses(chain, records)).1)
                .await
        };
        Ok(tokio::time::timeout(TIMEOUT, written)
            .await
            .context("the disk does not respond")???)
    }
}
