//! One trace covers the creation of a rented VM, from the API call to the cloud's request id.
//!
//! `Lab::start(nodes, hosts, 0)` runs a cluster in this process, with simulated hosts and no driver failures. The
//! caller names the trace in a W3C `traceparent` header. Sampling is otherwise off.

use std::{
    net::Ipv4Addr,
    sync::{Arc, Mutex},
};

use axum::{Router, body::Bytes, http::StatusCode, routing::post};
use client::v1::{self, operations_client::OperationsClient};
use cloud::{Kind, Simulated};
use domain::trace::Trace;
use eventually::until;
use opentelemetry_proto::tonic::{
    collector::trace::v1::{
        ExportTraceServiceRequest, ExportTraceServiceResponse,
        trace_service_server::{TraceService, TraceServiceServer},
    },
    common::v1::any_value::Value,
    trace::v1::Span,
};
use tokio::net::TcpListener;
use tokio_stream::wrappers::TcpListenerStream;
use tonic::{Request, Response, Status};

use crate::{
    compute::clouds_failing::{REGION, add_providers, spec_at},
    harness::{Lab, create_vm, get_vm, spec, wait_done},
};

/// An arbitrary trace id.
const TRACE: u128 = 0x0af7_6519_16cd_43dd_8448_eb21_1c80_319c;
const PROVIDER: &str = "traced";

/// A `traceparent` header for `TRACE`, with this sampled flag.
fn traceparent(sampled: u8) -> String {
    format!("00-{TRACE:032x}-b7ad6b7169203331-{sampled:02x}")
}

/// An OTLP collector. It keeps only the spans of `TRACE`, because other tests run in this process.
#[derive(Clone, Default)]
struct Collector(Arc<Mutex<Vec<Span>>>);

#[tonic::async_trait]
impl TraceService for Collector {
    async fn export(
        &self,
        request: Request<ExportTraceServiceRequest>,
    ) -> Result<Response<ExportTraceServiceResponse>, Status> {
        let scopes = request.into_inner().resource_spans.into_iter().flat_map(|it| it.scope_spans);
        let spans = scopes.flat_map(|scope| scope.spans);
        let ours = spans.filter(|span| span.trace_id == TRACE.to_be_bytes());
        self.0.lock().unwrap().extend(ours);
        Ok(Response::new(ExportTraceServiceResponse::default()))
    }
}

impl Collector {
    /// Starts the collector and exports all spans of this process to it.
    async fn start() -> Collector {
        let collector = Collector::default();
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let options = telemetry::trace::Options {
            endpoint: format!("http://{}", listener.local_addr().unwrap()),
            ca_pem: None,
            sample_percent: 0.0,
            node: None,
            version: "test",
        };
        let serving = tonic::transport::Server::builder()
            .add_service(TraceServiceServer::new(collector.clone()))
            .serve_with_incoming(TcpListenerStream::new(listener));
        tokio::spawn(serving);
        telemetry::trace::start(options).unwrap();
        collector
    }

    /// The span names from the cloud request with this id up to the root.
    fn path(&self, request_id: &str) -> Vec<String> {
        let spans = self.0.lock().unwrap();
        let has_id = |span: &&Span| {
            let id = span.attributes.iter().find(|it| it.key == "novacron.provider_request_id");
            let id = id.and_then(|it| it.value.as_ref()?.value.as_ref());
            id == Some(&Value::StringValue(request_id.to_owned()))
        };
        let (mut path, mut next) = (Vec::new(), spans.iter().find(has_id));
        while let Some(span) = next {
            path.push(span.name.clone());
            next = spans.iter().find(|other| other.span_id == span.parent_span_id);
        }
        path
    }
}

/// Serves a simulated cloud that gives each request an id. Returns its URL, and a cell for the id of the create
/// request.
async fn serve_cloud() -> (String, Arc<Mutex<String>>) {
    let (cloud, create_request_id) = (Arc::new(Simulated::new(PROVIDER, REGION)), Arc::default());
    let recorded: Arc<Mutex<String>> = Arc::clone(&create_request_id);
    let handler = move |request: Bytes| async move {
        let id = uuid::Uuid::new_v4().to_string();
        if request.starts_with(br#"{"Create":"#) {
            recorded.lock().unwrap().clone_from(&id);
        }
        let (status, body) = cloud.reply(&request).await;
        (StatusCode::from_u16(status).unwrap(), [("x-correlation-id", id)], body)
    };
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
    let endpoint = format!("http://{}", listener.local_addr().unwrap());
    let router = Router::new().route(&format!("/{REGION}"), post(handler));
    tokio::spawn(async move { axum::serve(listener, router).await });
    (endpoint, create_request_id)
}

#[tokio::test(flavor = "multi_thread")]
async fn trace_links_the_api_call_to_the_cloud_request() {
    let collector = Collector::start().await;
    let (endpoint, create_request_id) = serve_cloud().await;
    let lab = Lab::start(1, 1, 0).await;
    let client = lab.client().with_traceparent(&traceparent(1));
    lab.create_image("tiny").await;
    add_providers(&lab.client(), &[(PROVIDER, endpoint)]).await;

    let created = create_vm(&client, "web", spec_at(PROVIDER)).await.unwrap();
    // Placement waits until the provider's prices are read.
    until("a zone", async || !get_vm(&client, "web").await.unwrap().host.is_empty()).await;
    assert_eq!(wait_done(&client, &created).await.status, "done");
    let request_id = create_request_id.lock().unwrap().clone();
    // Each span is the child of the next.
    let expected =
        ["cloud.Create", "driver.prepare", "step prepare", "operation create", "Vms/CreateVm"];
    let description = format!("{expected:?} of request {request_id:?}");
    until(&description, async || collector.path(&request_id) == expected).await;
    lab.cluster.stop().await;
    tokio::task::spawn_blocking(telemetry::trace::stop).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn trace_continues_in_a_peer_cluster() {
    let lab = Lab::start(1, 1, 0).await;
    let client = lab.client();
    lab.create_image("tiny").await;
    let created = create_vm(&client, "web", spec()).await.unwrap();
    assert_eq!(wait_done(&client, &created).await.status, "done");

    // Uses the cluster as the cloud of another one, and force-stops the VM within the trace.
    let access = serde_json::to_vec(&lab.cluster.access).unwrap();
    let credentials = cloud::read(Kind::NovaCron, &access, "").unwrap();
    let cloud =
        cloud::open(Kind::NovaCron, &credentials, "", "default", &cloud::Options::default())
            .unwrap();
    let parent = Trace::parse(&traceparent(0)).unwrap();
    telemetry::trace::within(parent, cloud.stop(&created.object, true)).await.unwrap();
    let operations = client.call(v1::ListOperationsRequest::default(), async |channel, request| {
        OperationsClient::new(channel).list_operations(request).await
    });
    let operations = operations.await.unwrap().operations;
    let ours = operations.iter().filter(|it| it.trace_id == parent.id.to_string());
    let ours: Vec<&str> = ours.map(|it| it.kind.as_str()).collect();
    // Only the operation that this call started has the trace id.
    assert_eq!(ours, ["kill"], "{operations:?}");
    lab.cluster.stop().await;
}
