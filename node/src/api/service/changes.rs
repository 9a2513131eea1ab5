//! Pipelines many changes over one gRPC stream. Each behaves like the unary call of the same name, without the cost of
//! a request.

use std::{
    collections::HashMap,
    sync::{Arc, LazyLock},
    time::Duration,
};

use domain::principal::Principal;
use futures_util::StreamExt;
use proto::{
    Method, v1,
    v1::{
        changes_server::Changes, locks_server::Locks, make_changes_request::Change,
        make_changes_response::Answer, vms_server::Vms,
    },
};
use tonic::{Code, Request, Response, Status, Streaming};

use crate::api::{
    Api, Reply, auth,
    call::Call,
    errors,
    measure::{MethodSeries, RequestTimer, STREAM, code_name},
};

/// Most changes of one stream that are in progress at once.
const IN_FLIGHT_MAX: usize = 256;

impl Changes for Api {
    async fn make_changes(
        &self,
        request: Request<Streaming<v1::MakeChangesRequest>>,
    ) -> Reply<proto::Messages<v1::MakeChangesResponse>> {
        let caller = auth::caller()?;
        let address = auth::client_address(request.extensions());
        let permit = Arc::new(self.change_stream_permits.acquire(&caller)?);
        let (limits, limited_caller) = (self.rate_limits.clone(), caller.clone());
        // The rate limit applies backpressure: while one message waits, no more are read.
        let incoming = request.into_inner().then(move |message| {
            let (limits, limited_caller) = (limits.clone(), limited_caller.clone());
            async move {
                limits.wait(&limited_caller, address).await;
                message
            }
        });
        let api = self.clone();
        let responses = incoming.map(move |message| {
            let (api, caller, permit) = (api.clone(), caller.clone(), permit.clone());
            async move {
                let _permit = permit;
                let v1::MakeChangesRequest { id, change } = message?;
                let call =
                    Call::new(change.as_ref().map_or("Changes/MakeChanges", method), address);
                if let Principal::Credential(id) = caller.principal {
                    call.facts().credential = Some(id);
                }
                let answer = call.scope(api.handle_change(caller, change)).await;
                let code = code_name(answer.as_ref().map_or_else(Status::code, |_| Code::Ok));
                let answer = api.recorder.finish(&call, code).await.and(answer);
                let answer = answer.unwrap_or_else(|status| Answer::Refusal(to_refusal(&status)));
                Ok(v1::MakeChangesResponse { id, answer: Some(answer) })
            }
        });
        Ok(Response::new(Box::pin(responses.buffer_unordered(IN_FLIGHT_MAX))))
    }
}

impl Api {
    /// Executes one change as the caller, with the same authorization and metrics as a call.
    async fn handle_change(
        &self,
        caller: auth::Caller,
        change: Option<Change>,
    ) -> Result<Answer, Status> {
        let change = change
            .ok_or_else(|| errors::rejected(proto::convert::invalid("change", "is required")))?;
        let caller = self.store.refresh_caller(&caller)?;
        let method = method(&change);
        if let Some(call) = Method::named(method) {
            caller.authorize(call.needs, call.action)?;
        }
        let series =
            SERIES.get(method).cloned().unwrap_or_else(|| MethodSeries::new(STREAM, method));
        let (context, mut timer) = RequestTimer::start(series, None, None);
        let result =
            telemetry::trace::within(context, auth::scope(caller, self.dispatch_change(change)));
        let result = result.await;
        timer.set_result(result.as_ref().err().map(Status::code));
        result
    }

    async fn dispatch_change(&self, change: Change) -> Result<Answer, Status> {
        let outcome = match change {
            Change::CreateVm(request) => self.create_vm(Request::new(request)).await,
            Change::UpdateVm(request) => self.update_vm(Request::new(request)).await,
            Change::DeleteVm(request) => self.delete_vm(Request::new(request)).await,
            Change::StartVm(request) => self.start_vm(Request::new(request)).await,
            Change::StopVm(request) => self.stop_vm(Request::new(request)).await,
            Change::RebootVm(request) => self.reboot_vm(Request::new(request)).await,
            Change::PauseVm(request) => self.pause_vm(Request::new(request)).await,
            Change::ResumeVm(request) => self.resume_vm(Request::new(request)).await,
            Change::MigrateVm(request) => self.migrate_vm(Request::new(request)).await,
            Change::RenewLock(request) => self.renew_lock(Request::new(request)).await,
            Change::ReleaseLock(request) => self.release_lock(Request::new(request)).await,
            Change::AcquireLock(request) => {
                // Never wait for the lock here: that could block its release later in the same stream. The future is
                // boxed like those of the other calls; unboxed, it would enlarge the future of every change, which is
                // moved before it starts.
                let acquired =
                    Box::pin(self.acquire_or_wait(Request::new(request), Duration::ZERO));
                return Ok(Answer::Lock(acquired.await?));
            }
        };
        Ok(Answer::Outcome(outcome?.into_inner()))
    }
}

/// Metric series by method.
static SERIES: LazyLock<HashMap<&'static str, Arc<MethodSeries>>> = LazyLock::new(|| {
    METHODS.iter().map(|method| (*method, MethodSeries::new(STREAM, method))).collect()
});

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

fn to_refusal(status: &Status) -> v1::Refusal {
    v1::Refusal {
        code: status.code().into(),
        message: status.message().to_owned(),
        details: status.details().to_vec(),
    }
}
