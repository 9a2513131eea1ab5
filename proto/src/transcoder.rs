//! Connects the generated REST routes to the handlers.

use std::{pin::Pin, sync::Arc};

use http::HeaderMap;
use rest_over_grpc::{
    codegen_helpers::{grpc_status_details, map_stream_status},
    handling::{Code, Context, ResponseStream, Status},
    transcoding::{Transcode, TranscodeResponse},
};
use tonic::{Extensions, Request, metadata::MetadataMap};

use crate::grpc::{AnyApi, Messages, Pending};

include!(concat!(env!("OUT_DIR"), "/rest_routes.rs"));

/// Serves every call that has an HTTP annotation. It does not authenticate.
pub struct Transcoder(Routes);

impl Transcoder {
    /// Sends the calls to `api`.
    #[must_use]
    pub fn new(api: Arc<dyn AnyApi>) -> Transcoder {
        Transcoder(routes(&Bridge(api)))
    }

    /// Returns a boxed future, so that the routes are compiled in this crate.
    fn serve<'a>(
        &'a self,
        verb: &'a str,
        target: &'a str,
        headers: HeaderMap,
        body: &'a [u8],
    ) -> Pin<Box<dyn Future<Output = Option<TranscodeResponse>> + Send + 'a>> {
        Box::pin(self.0.try_transcode(verb, target, headers, body))
    }
}

impl Transcode for Transcoder {
    async fn try_transcode(
        &self,
        verb: &str,
        target: &str,
        headers: HeaderMap,
        body: &[u8],
    ) -> Option<TranscodeResponse> {
        self.serve(verb, target, headers, body).await
    }
}

#[derive(Clone)]
struct Bridge(Arc<dyn AnyApi>);

fn request<Q>(message: Q, context: &mut Context) -> Request<Q> {
    let metadata = MetadataMap::from_headers(context.take_request_headers());
    Request::from_parts(metadata, Extensions::default(), message)
}

async fn unary<A>(call: Pending<'_, A>, context: &mut Context) -> Result<A, Status> {
    match call.await {
        Ok(response) => {
            let (metadata, message, _) = response.into_parts();
            context.merge_response_headers(metadata.into_headers());
            Ok(message)
        }
        Err(status) => {
            context.merge_response_headers(status.metadata().clone().into_headers());
            Err(to_rest(status))
        }
    }
}

async fn server_streaming<A: Send + 'static>(
    call: Pending<'_, Messages<A>>,
    context: &mut Context,
) -> Result<ResponseStream<A>, Status> {
    Ok(Box::pin(map_stream_status(unary(call, context).await?, to_rest)))
}

fn to_rest(status: tonic::Status) -> Status {
    let code = Code::from_i32(status.code().into()).unwrap_or(Code::Unknown);
    let converted = Status::new(code, status.message());
    match status.details() {
        [] => converted,
        details => converted.with_detail(grpc_status_details(details)),
    }
}
