//! A VM is created and migrated. Three nodes export their spans independently, and a collector can assemble one trace
//! for each operation.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write,
    sync::{Arc, Mutex},
    time::{Duration, Instant},
};

use eventually::LIMIT;
use novacron_lab::{COLLECTOR, ClusterOptions, Hosts, Traces};
use opentelemetry_proto::tonic::{
    collector::trace::v1::{
        ExportTraceServiceRequest, ExportTraceServiceResponse,
        trace_service_server::{TraceService, TraceServiceServer},
    },
    common::v1::{KeyValue, any_value},
    trace::v1::Span,
};
use tokio_stream::wrappers::TcpListenerStream;
use tonic::{Request, Response, Status};

use crate::harness::{await_phase, create_simulated_image, get, options, start};

/// A span and the node that exported it.
#[derive(Clone)]
struct NodeSpan {
    node: String,
    span: Span,
}

/// An OTLP collector that stores spans.
#[derive(Clone, Default)]
struct Collector(Arc<Mutex<Vec<NodeSpan>>>);

fn text(attributes: &[KeyValue], key: &str) -> Option<String> {
    let found = attributes.iter().find(|attribute| attribute.key == key)?;
    let Some(any_value::Value::StringValue(text)) = found.value.clone()?.value else { return None };
    Some(text)
}

#[tonic::async_trait]
impl TraceService for Collector {
    async fn export(
        &self,
        request: Request<ExportTraceServiceRequest>,
    ) -> Result<Response<ExportTraceServiceResponse>, Status> {
        let mut exported = self.0.lock().unwrap();
        for of_node in request.into_inner().resource_spans {
            let resource = of_node.resource.unwrap_or_default();
            assert_eq!(text(&resource.attributes, "service.name").as_deref(), Some("novacron"));
            let node = text(&resource.attributes, "service.instance.id").unwrap();
            let spans = of_node.scope_spans.into_iter().flat_map(|scope| scope.spans);
            exported.extend(spans.map(|span| NodeSpan { node: node.clone(), span }));
        }
        Ok(Response::new(ExportTraceServiceResponse::default()))
    }
}

impl Collector {
    /// Waits until a trace has the expected spans with their parents, from more than one node, and for at least 3 s.
    /// Returns its spans, even after a timeout.
    async fn trace(&self, id: &str, expected: &[(&str, &str)]) -> Vec<NodeSpan> {
        let begun = Instant::now();
        loop {
            let of_trace = |exported: &&NodeSpan| hex(&exported.span.trace_id) == id;
            let found: Vec<NodeSpan> =
                self.0.lock().unwrap().iter().filter(of_trace).cloned().collect();
            let has_parent =
                |(name, parent): &(&str, &str)| parent_of(&found, name) == Some(*parent);
            let is_complete = expected.iter().all(has_parent) && nodes(&found).len() > 1;
            let timeout = if is_complete { Duration::from_secs(3) } else { LIMIT };
            if begun.elapsed() > timeout {
                return found;
            }
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    }
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Formats a trace as a tree, with each span's node, start and duration.
fn format_tree(spans: &[NodeSpan]) -> String {
    let begun = spans.iter().map(|exported| exported.span.start_time_unix_nano).min().unwrap_or(0);
    let ids: BTreeSet<&[u8]> = spans.iter().map(|exported| &exported.span.span_id[..]).collect();
    let mut children_of: BTreeMap<&[u8], Vec<&NodeSpan>> = BTreeMap::new();
    for exported in spans {
        let parent = &exported.span.parent_span_id[..];
        children_of
            .entry(if ids.contains(parent) { parent } else { &[] })
            .or_default()
            .push(exported);
    }
    let mut out = String::new();
    write_subtree(&mut out, &children_of, &[], 0, begun);
    out
}

fn write_subtree(
    out: &mut String,
    children_of: &BTreeMap<&[u8], Vec<&NodeSpan>>,
    of: &[u8],
    depth: usize,
    begun: u64,
) {
    let mut children = children_of.get(of).cloned().unwrap_or_default();
    children.sort_by_key(|exported| exported.span.start_time_unix_nano);
    for NodeSpan { node, span } in children {
        let ms = |ns: u64| ns / 1_000_000;
        let (at, took) = (
            span.start_time_unix_nano - begun,
            span.end_time_unix_nano - span.start_time_unix_nano,
        );
        let name = format!("{:1$}{2}", "", 2 * depth, span.name);
        writeln!(out, "{name:<36} {node:<3} {:>6} ms {:>6} ms", ms(at), ms(took)).unwrap();
        write_subtree(out, children_of, &span.span_id, depth + 1, begun);
    }
}

/// Returns the name of a span's parent.
fn parent_of<'a>(spans: &'a [NodeSpan], name: &str) -> Option<&'a str> {
    let span = &spans.iter().find(|exported| exported.span.name == name)?.span;
    let parent = spans.iter().find(|exported| exported.span.span_id == span.parent_span_id)?;
    Some(&parent.span.name)
}

fn nodes(spans: &[NodeSpan]) -> BTreeSet<&str> {
    spans.iter().map(|exported| exported.node.as_str()).collect()
}

/// Checks the spans' parents, that several nodes exported spans, and that no span failed.
fn check_trace(spans: &[NodeSpan], expected: &[(&str, &str)]) {
    println!("{}", format_tree(spans));
    for (name, parent) in expected {
        assert_eq!(
            parent_of(spans, name),
            Some(*parent),
            "the parent of {name} in:\n{}",
            format_tree(spans)
        );
    }
    let nodes = nodes(spans);
    assert!(nodes.len() > 1, "only {nodes:?} exported spans:\n{}", format_tree(spans));
    // 2 is OTLP's status code for an error.
    let failed =
        |exported: &&NodeSpan| exported.span.status.as_ref().is_some_and(|status| status.code == 2);
    assert!(!spans.iter().any(|exported| failed(&exported)), "{}", format_tree(spans));
}

#[tokio::test(flavor = "multi_thread")]
async fn creation_and_migration_each_give_one_trace() {
    if !novacron_lab::isolate_test() {
        return;
    }
    if let Err(reason) = novacron_lab::bridges_are_possible() {
        panic!("{reason}");
    }
    let traces = Some(Traces { collector: COLLECTOR, percent: Some(100) });
    let cluster = start(ClusterOptions { traces, ..options(Hosts::Processes) }).await;
    let collector = Collector::default();
    let listener = cluster.collector().unwrap();
    listener.set_nonblocking(true).unwrap();
    let incoming = TcpListenerStream::new(tokio::net::TcpListener::from_std(listener).unwrap());
    let serving = tonic::transport::Server::builder()
        .add_service(TraceServiceServer::new(collector.clone()))
        .serve_with_incoming(incoming);
    let serving = tokio::spawn(serving);
    cluster.await_voters(3).await.unwrap();
    let client = cluster.client().unwrap();
    create_simulated_image(&client).await;
    let leader = cluster.leader().await.unwrap().unwrap();
    // Create the VM on a host whose node is not the leader.
    let host = |number: usize| format!("h{}", (leader + number) % 3 + 1);
    let elsewhere = [host(0), host(2)];
    for host in &elsewhere {
        cluster.novacron(0, &["host", "cordon", host]).unwrap();
    }
    cluster.novacron(0, &["vm", "create", "web", "--image", "none", "--memory", "256"]).unwrap();
    await_phase(&client, "web", "running").await;
    for host in &elsewhere {
        cluster.novacron(0, &["host", "uncordon", host]).unwrap();
    }
    let target = host(2);
    // A W3C trace context: version, trace id, parent span id, flags (sampled).
    let traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
    let migrate = ["vm", "migrate", "web", "--to", &target];
    cluster.novacron_traced(Some(traceparent), 0, &migrate).unwrap();
    assert_eq!(get(&client, "web").await.unwrap().host, target);

    let listed = cluster.novacron(0, &["operation", "list", "-o", "json"]).unwrap();
    let listed: serde_json::Value = serde_json::from_str(&listed).unwrap();
    let trace_of = |kind: &str| {
        let row = listed.as_array().unwrap().iter().find(|row| row["kind"] == kind);
        row.unwrap()["traceId"].as_str().unwrap().to_owned()
    };
    // Columns, here and below: a span's name, its parent's name.
    let expected = [
        ("raft.commit", "Vms/CreateVm"),
        ("operation create", "Vms/CreateVm"),
        ("step prepare", "operation create"),
        ("driver.prepare", "step prepare"),
        ("driver.start", "step start"),
        ("report", "step prepare"),
    ];
    check_trace(&collector.trace(&trace_of("create"), &expected).await, &expected);
    assert_eq!(trace_of("migrate"), "0af7651916cd43dd8448eb211c80319c", "the caller's trace id");
    let expected = [
        ("operation migrate", "Vms/MigrateVm"),
        ("step copy", "operation migrate"),
        ("driver.receive", "step prepare"),
        ("driver.send", "step copy"),
        ("driver.resume", "step validate"),
        ("driver.release", "step retire"),
    ];
    check_trace(&collector.trace(&trace_of("migrate"), &expected).await, &expected);
    serving.abort();
}
