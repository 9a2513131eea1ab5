//! Many changes over one stream. Each behaves like the call of the same name, without its overhead.

use std::{
    collections::HashMap,
    pin::Pin,
    sync::{Arc, LazyLock},
    time::Duration,
};

use futures_util::{Stream, StreamExt};
use proto::{
    Method, v1,
    v1::{
        changes_server::Changes, locks_server::Locks, make_changes_request::Change,
        make_changes_response::Answer, vms_server::Vms,
    },
};
use tonic::{Request, Response, Status, Streaming, transport::server::TcpConnectInfo};

use crate::api::{
    Api, Reply, auth, errors,
    measure::{Asked, STREAM, Series},
};

/// Most changes of one stream that are in progress at once.
const AT_A_TIME: usize = 256;

#[tonic::async_trait]
impl Changes for Api {
    type MakeChangesStream =
        Pin<Box<dyn Stream<Item = Result<v1::MakeChangesResponse, Status>> + Send>>;

    async fn make_changes(
        &self,
        request: Request<Streaming<v1::MakeChangesRequest>>,
    ) -> Reply<Self::MakeChangesStream> {
        let caller = auth::caller()?;
        let connection = request.extensions().get::<TcpConnectInfo>();
        let address = connection.and_then(TcpConnectInfo::remote_addr).map(|it| it.ip());
        let place = Arc::new(self.streams.take(&caller)?);
        let (limits, asker) = (self.limits.clone(), caller.clone());
        // The rate limit applies backpressure: while one message waits, no more are read.
        let asked = request.into_inner().then(move |asked| {
            let (limits, asker) = (limits.clone(), asker.clone());
            async move {
                if let Some(address) = address {
                    limits.wait(&asker, address).await;
                }
                asked
            }
        });
        let api = self.clone();
        let answers = asked.map(move |asked| {
            let (api, caller, place) = (api.clone(), caller.clone(), place.clone());
            async move {
                let _place = place;
                let v1::MakeChangesRequest { id, change } = asked?;
                let answer = api.make_one(caller, change).await;
                let answer = answer.unwrap_or_else(|status| Answer::Refusal(refusal(&status)));
                Ok(v1::MakeChangesResponse { id, answer: Some(answer) })
            }
        });
        Ok(Response::new(Box::pin(answers.buffer_unordered(AT_A_TIME))))
    }
}

impl Api {
    /// Executes one change as the caller, with the same authorization and metrics as a call.
    async fn make_one(
        &self,
        caller: auth::Caller,
        change: Option<Change>,
    ) -> Result<Answer, Status> {
        let change = change.ok_or_else(|| {
            errors::rejected(proto::convert::invalid("change", "is required"))
        })?;
        let caller = self.gate.renewed(&caller)?;
        let method = method(&change);
        if let Some(call) = Method::named(method) {
            caller.may(call.needs)?;
        }
        let series = SERIES.get(method).cloned().unwrap_or_else(|| Series::new(STREAM, method));
        let (place, mut asked) = Asked::begin(series, None, None);
        let made = telemetry::trace::within(place, auth::scope(caller, self.make(change)));
        let made = made.await;
        asked.ends(made.as_ref().err().map(Status::code));
        made
    }

    async fn make(&self, change: Change) -> Result<Answer, Status> {
        let outcome = match change {
            Change::CreateVm(asked) => self.create_vm(Request::new(asked)).await,
            Change::UpdateVm(asked) => self.update_vm(Request::new(asked)).await,
            Change::DeleteVm(asked) => self.delete_vm(Request::new(asked)).await,
            Change::StartVm(asked) => self.start_vm(Request::new(asked)).await,
            Change::StopVm(asked) => self.stop_vm(Request::new(asked)).await,
            Change::RebootVm(asked) => self.reboot_vm(Request::new(asked)).await,
            Change::PauseVm(asked) => self.pause_vm(Request::new(asked)).await,
            Change::ResumeVm(asked) => self.resume_vm(Request::new(asked)).await,
            Change::MigrateVm(asked) => self.migrate_vm(Request::new(asked)).await,
            Change::RenewLock(asked) => self.renew_lock(Request::new(asked)).await,
            Change::ReleaseLock(asked) => self.release_lock(Request::new(asked)).await,
            Change::AcquireLock(asked) => {
                // Never wait here: that could block the release later in the stream. Boxed like the other calls,
                // because an unboxed future would enlarge the future of every change, which is moved before it starts.
                let acquired = Box::pin(self.acquire(Request::new(asked), Duration::ZERO));
                return Ok(Answer::Lock(acquired.await?));
            }
        };
        Ok(Answer::Outcome(outcome?.into_inner()))
    }
}

/// Metric series by method.
static SERIES: LazyLock<HashMap<&'static str, Arc<Series>>> =
    LazyLock::new(|| METHODS.iter().map(|method| (*method, Series::new(STREAM, method))).collect());

const METHODS: [&str; 12] = [
    "Vms/CreateVm",
    "Vms/UpdateVm",
    "Vms/DeleteVm",
    "Vms/StartVm",
    "Vms/StopVm",
    "Vms/RebootVm",
    "Vms/PauseVm",
    "Vms/ResumeVm",
    "Vms/MigrateVm",
    "Locks/AcquireLock",
    "Locks/RenewLock",
    "Locks/ReleaseLock",
];

/// Returns the name of the equivalent call.
fn method(change: &Change) -> &'static str {
    let [
        create,
        update,
        delete,
        start,
        stop,
        reboot,
        pause,
        resume,
        migrate,
        acquire,
        renew,
        release,
    ] = METHODS;
    match change {
        Change::CreateVm(_) => create,
        Change::UpdateVm(_) => update,
        Change::DeleteVm(_) => delete,
        Change::StartVm(_) => start,
        Change::StopVm(_) => stop,
        Change::RebootVm(_) => reboot,
        Change::PauseVm(_) => pause,
        Change::ResumeVm(_) => resume,
        Change::MigrateVm(_) => migrate,
        Change::AcquireLock(_) => acquire,
        Change::RenewLock(_) => renew,
        Change::ReleaseLock(_) => release,
    }
}

fn refusal(status: &Status) -> v1::Refusal {
    v1::Refusal {
        code: status.code().into(),
        message: status.message().to_owned(),
        details: status.details().to_vec(),
    }
}
