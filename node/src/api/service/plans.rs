//! Dry runs of several calls (docs/adr/0079-the-cluster-plans-and-tools-print.md). The usual handlers serve them, on a
//! copy of the state that each change advances.

use std::{
    convert::Infallible,
    sync::{Arc, LazyLock},
};

use domain::{limit, rejected::Rejected};
use futures_util::FutureExt;
use prost::{Message, bytes::Bytes};
use prost_reflect::{DescriptorPool, DynamicMessage, MethodDescriptor, ReflectMessage, Value};
use proto::{AnyApi, Method, convert, v1, v1::plans_server::Plans};
use tonic::{Request, Response, Status, client::Grpc};
use tonic_types::StatusExt;

use crate::api::{Api, BODY_BYTES_MAX, Reply, auth, call, errors, visible::CallerView};

const CALLS_MAX: usize = 1_000;
/// The most rows that a plan changes. It bounds the work, since one call can change a thousand VMs.
const ROWS_MAX: usize = 50_000;

#[expect(clippy::expect_used, reason = "the build has encoded them")]
static DESCRIPTORS: LazyLock<DescriptorPool> = LazyLock::new(|| {
    DescriptorPool::decode(proto::DESCRIPTORS).expect("the descriptors are valid")
});

/// A call that cannot change anything.
struct DryCall {
    method: MethodDescriptor,
    request: DynamicMessage,
}

impl Plans for Api {
    async fn plan_changes(
        &self,
        request: Request<v1::PlanChangesRequest>,
    ) -> Reply<v1::PlanChangesResponse> {
        let calls = read_calls(&request.get_ref().calls).map_err(errors::rejected)?;

        let creations: Vec<_> =
            (0..calls.len()).filter(|index| calls[*index].method.name() == "CreateVm").collect();

        let store = self.store.with_copy(self.view(None).await?);
        let api: Arc<dyn AnyApi> = Arc::new(Api { store: store.clone(), ..self.clone() });

        let mut results = Vec::new();
        let mut rows = 0;
        for dry_call in calls {
            // A batch reads every VM, even if it selects none.
            let least_rows =
                if dry_call.method.name() == "ActOnVms" { limit::BATCH_MAX } else { 0 };
            let before = store.latest()?;

            let result = call::within_plan(dry_call.make(api.clone())).await;
            let result = result.unwrap_or_else(|status| refused(&status));
            results.push(v1::PlannedResult { unfinished: store.finish_operations(), ..result });

            rows += store.latest()?.changes_since(&before).max(least_rows);
            if rows > ROWS_MAX {
                let problem = format!("change more than {ROWS_MAX} rows together; split them");
                return Err(errors::rejected(convert::invalid("calls", problem)));
            }

            // Nothing in a plan waits, so other requests would get no turn.
            tokio::task::yield_now().await;
        }

        warn_of_unplaceable_vms(&store.latest()?, &creations, &mut results);
        Ok(Response::new(v1::PlanChangesResponse { results }))
    }
}

/// Places the new VMs, all at once. `creations` are the positions of their calls.
fn warn_of_unplaceable_vms(
    view: &CallerView,
    creations: &[usize],
    results: &mut [v1::PlannedResult],
) {
    if creations.is_empty() {
        return;
    }

    let mut warnings = view.unplaceable();
    for index in creations {
        if let Some(outcome) = &mut results[*index].outcome {
            outcome.warnings.extend(warnings.remove(&outcome.object).map(v1::Warning::from));
        }
    }
}

fn read_calls(calls: &[v1::PlannedCall]) -> Result<Vec<DryCall>, Rejected> {
    if calls.len() > CALLS_MAX {
        return Err(convert::invalid("calls", format!("must be at most {CALLS_MAX}")));
    }
    calls.iter().enumerate().map(|(index, call)| DryCall::read(call, index)).collect()
}

impl DryCall {
    fn read(call: &v1::PlannedCall, index: usize) -> Result<DryCall, Rejected> {
        let mut methods = DESCRIPTORS.services().filter_map(|service| {
            service.methods().find(|method| method.name() == call.method && can_be_planned(method))
        });
        let method = methods.next().ok_or_else(|| {
            let remedy = "must name a change or the read of an object, such as DeleteVm or GetVm";
            convert::invalid(&format!("calls[{index}].method"), remedy)
        })?;

        let mut json = serde_json::Deserializer::from_str(&call.request);
        let mut request =
            DynamicMessage::deserialize(method.input(), &mut json).map_err(|error| {
                let problem = format!("is no {} in JSON: {error}", method.input().name());
                convert::invalid(&format!("calls[{index}].request"), problem)
            })?;

        // Handlers that do work outside of the state, such as creating a repository, look at this.
        if let Some(Value::Message(mutation)) = request.get_field_by_name_mut("mutation") {
            mutation.clear();
            mutation.set_field_by_name("validate_only", Value::Bool(true));
        }
        Ok(DryCall { method, request })
    }

    async fn make(self, api: Arc<dyn AnyApi>) -> Result<v1::PlannedResult, Status> {
        let name = format!("{}/{}", self.method.parent_service().name(), self.method.name());
        let rule = Method::named(&name).ok_or_else(|| Status::unimplemented(name.clone()))?;
        auth::caller()?.authorize(rule.needs, rule.action)?;

        let service = tower::service_fn(move |request| {
            proto::serve(api.clone(), request, BODY_BYTES_MAX).map(Ok::<_, Infallible>)
        });
        let path = format!("/novacron.v1.{name}").parse().map_err(internal)?;
        let request = Request::new(Bytes::from(self.request.encode_to_vec()));
        let response = Grpc::new(service).unary(request, path, proto::BytesCodec).await?;
        let response = DynamicMessage::decode(self.method.output(), response.into_inner());

        to_result(response.map_err(internal)?)
    }
}

/// Whether a call has a dry run that responds with an outcome, or reads an object.
fn can_be_planned(method: &MethodDescriptor) -> bool {
    let output = method.output();
    let has_outcome = output.name() == "Outcome" || output.get_field_by_name("outcome").is_some();
    let is_change = method.input().get_field_by_name("mutation").is_some() && has_outcome;
    let is_read = declared(&output.options(), "resource", "get")
        .is_some_and(|get| get.as_str() == Some(method.name()));

    is_change || is_read
}

/// Returns a field of an option of field.proto, if the option is set.
fn declared(options: &DynamicMessage, option: &str, field: &str) -> Option<Value> {
    let extension = DESCRIPTORS.get_extension_by_name(&format!("novacron.{option}"))?;
    if !options.has_extension(&extension) {
        return None;
    }
    Some(options.get_extension(&extension).as_message()?.get_field_by_name(field)?.into_owned())
}

fn to_result(mut response: DynamicMessage) -> Result<v1::PlannedResult, Status> {
    if let Some(Value::Message(outcome)) = response.take_field_by_name("outcome") {
        response = outcome;
    }
    if response.descriptor().name() == "Outcome" {
        let outcome = response.transcode_to().map_err(internal)?;
        return Ok(v1::PlannedResult { outcome: Some(outcome), ..Default::default() });
    }

    clear_secrets(&mut response);
    let object = serde_json::to_string(&response).map_err(internal)?;
    Ok(v1::PlannedResult { object, ..Default::default() })
}

/// Clears the fields with the option `secret`. No list or map has any.
fn clear_secrets(message: &mut DynamicMessage) {
    for field in message.descriptor().fields() {
        if declared(&field.options(), "input", "secret") == Some(Value::Bool(true)) {
            message.clear_field(&field);
        } else if message.has_field(&field)
            && let Value::Message(nested) = message.get_field_mut(&field)
        {
            clear_secrets(nested);
        }
    }
}

fn refused(status: &Status) -> v1::PlannedResult {
    let refusal = v1::PlannedRefusal {
        code: status.code().into(),
        reason: status.get_details_error_info().map(|info| info.reason).unwrap_or_default(),
        message: status.message().to_owned(),
        details: status.details().to_vec(),
    };
    v1::PlannedResult { refusal: Some(refusal), ..Default::default() }
}

fn internal(error: impl ToString) -> Status {
    Status::internal(error.to_string())
}
