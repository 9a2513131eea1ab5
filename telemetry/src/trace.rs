//! Distributed tracing with OpenTelemetry.
//!
//! A [`Trace`] context travels in a request's `traceparent`, in the log entry and in the operation. So no span stays
//! open while an operation moves between nodes: each node exports its own spans when they end, and the collector joins
//! them.

use std::{
    borrow::Cow,
    collections::hash_map::RandomState,
    hash::BuildHasher,
    sync::{
        OnceLock,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, SystemTime},
};

use domain::trace::{Trace, TraceId};
use opentelemetry::{
    InstrumentationScope, KeyValue, TraceFlags,
    trace::{SpanContext, SpanKind, Status, TraceState},
};
use opentelemetry_otlp::{
    WithExportConfig, WithTonicConfig,
    tonic_types::transport::{Certificate, ClientTlsConfig},
};
use opentelemetry_sdk::{
    Resource,
    error::OTelSdkResult,
    trace::{
        BatchConfigBuilder, BatchSpanProcessor, SpanData, SpanEvents, SpanExporter, SpanLinks,
        SpanProcessor,
    },
};

use crate::{Counter, Label};

pub(crate) static SPANS: Counter<1> = Counter::new(
    "novacron_trace_spans_total",
    "Spans that were to go to the collector of traces.",
    [Label { name: "outcome", values: "`sent`, `failed`" }],
);

/// Spans that may wait for the collector; more are dropped.
const QUEUE_CAPACITY: usize = 8_192;
/// Interval between exports.
const EXPORT_INTERVAL: Duration = Duration::from_secs(1);
/// Timeout of an export.
const TIMEOUT: Duration = Duration::from_secs(10);

static EXPORTER: OnceLock<TraceExporter> = OnceLock::new();

struct TraceExporter {
    processor: BatchSpanProcessor,
    scope: InstrumentationScope,
    /// Sampling threshold: a trace is sampled if the low 56 bits of its id are below it.
    sample_below: u64,
}

/// The collector and sampling rate for traces.
#[derive(Clone, Debug)]
pub struct Options {
    /// The collector's gRPC address, `http://…` or `https://…`.
    pub endpoint: String,
    /// CA certificates for a collector with TLS, PEM.
    pub ca_pem: Option<String>,
    /// Percentage of requests to trace, 0 to 100, unless the caller has decided.
    pub sample_percent: f64,
    /// The node; none when several share a process.
    pub node: Option<String>,
    /// The program's version.
    pub version: &'static str,
}

/// Starts exporting spans. Needs a Tokio runtime, and works once in a process.
///
/// # Errors
/// If the address or certificates are invalid, or it was started before. An unreachable collector is no error.
pub fn start(options: Options) -> Result<(), String> {
    let mut exporter = opentelemetry_otlp::SpanExporter::builder()
        .with_tonic()
        .with_endpoint(&options.endpoint)
        .with_timeout(TIMEOUT);
    if options.endpoint.starts_with("https:") {
        let mut tls = ClientTlsConfig::new();
        if let Some(ca_pem) = options.ca_pem {
            tls = tls.ca_certificate(Certificate::from_pem(ca_pem));
        }
        exporter = exporter.with_tls_config(tls);
    }
    let exporter = exporter.build().map_err(|error| error.to_string())?;
    let batches = BatchConfigBuilder::default()
        .with_max_queue_size(QUEUE_CAPACITY)
        .with_scheduled_delay(EXPORT_INTERVAL);
    let mut processor = BatchSpanProcessor::builder(CountingExporter::new(exporter))
        .with_batch_config(batches.build())
        .build();
    let mut resource = Resource::builder_empty()
        .with_service_name("novacron")
        .with_attribute(KeyValue::new("service.version", options.version));
    if let Some(node) = options.node {
        resource = resource.with_attribute(KeyValue::new("service.instance.id", node));
    }
    processor.set_resource(&resource.build());
    let scope = InstrumentationScope::builder("novacron").build();
    let tracer =
        TraceExporter { processor, scope, sample_below: threshold(options.sample_percent) };
    EXPORTER.set(tracer).map_err(|_| "tracing has already been started".to_owned())
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    clippy::cast_precision_loss,
    reason = "the result is at most 2^56, and rounding is harmless"
)]
fn threshold(sample_percent: f64) -> u64 {
    (sample_percent.clamp(0.0, 100.0) / 100.0 * (1_u64 << 56) as f64) as u64
}

/// Flushes queued spans, blocking for 5 s at most.
pub fn stop() {
    if let Some(tracer) = EXPORTER.get() {
        // The process is exiting, so errors are ignored.
        let _ = tracer.processor.shutdown();
    }
}

tokio::task_local! {
    static CURRENT: Trace;
}

/// Returns the current task's trace context, if it has one.
#[must_use]
pub fn current() -> Option<Trace> {
    CURRENT.try_with(|trace| *trace).ok()
}

/// Runs `work` with `trace` as the [`current`] context.
pub async fn within<F: Future>(trace: Trace, work: F) -> F::Output {
    CURRENT.scope(trace, work).await
}

/// Returns the context for a request and its parent span's id. Without an incoming context it starts a trace, with
/// parent 0.
#[must_use]
pub fn enter(incoming: Option<Trace>) -> (Trace, u64) {
    incoming.map_or_else(
        || (start_trace(), 0),
        |parent| (Trace { span: random(), ..parent }, parent.span),
    )
}

/// Starts a trace. Sampling follows from its id, as usual in OpenTelemetry.
fn start_trace() -> Trace {
    let id = u128::from(random()) << 64 | u128::from(random());
    let low = u64::try_from(id & ((1 << 56) - 1)).unwrap_or(0);
    let sampled = EXPORTER.get().is_some_and(|tracer| low < tracer.sample_below);
    Trace { id: TraceId(id.max(1)), span: random(), sampled }
}

/// Returns a random number, never 0. Seeded by the kernel, so it also works with a frozen clock.
fn random() -> u64 {
    use std::cell::RefCell;
    thread_local! {
        static SOURCE: RefCell<fastrand::Rng> =
            RefCell::new(fastrand::Rng::with_seed(RandomState::new().hash_one(0)));
    }
    SOURCE.with_borrow_mut(|source| source.u64(1..))
}

/// A span, which is exported when dropped.
pub struct Span {
    context: Trace,
    parent: u64,
    kind: SpanKind,
    name: Cow<'static, str>,
    begun: SystemTime,
    ended: Option<SystemTime>,
    attributes: Vec<KeyValue>,
    status: Status,
}

impl Span {
    /// Starts a child of `parent`. `None` if the trace is not sampled or tracing is off.
    #[must_use]
    pub fn child_of(parent: Trace, name: impl Into<Cow<'static, str>>) -> Option<Span> {
        Span::at(Trace { span: random(), ..parent }, parent.span, name)
    }

    /// Starts a span with a given context. `parent` is 0 for a root span.
    #[must_use]
    pub fn at(context: Trace, parent: u64, name: impl Into<Cow<'static, str>>) -> Option<Span> {
        (context.sampled && EXPORTER.get().is_some()).then(|| Span {
            context,
            parent,
            kind: SpanKind::Internal,
            name: name.into(),
            begun: SystemTime::now(),
            ended: None,
            attributes: Vec::new(),
            status: Status::Unset,
        })
    }

    /// Returns its context, for child spans.
    #[must_use]
    pub fn context(&self) -> Trace {
        self.context
    }

    /// Marks it as a server span.
    #[must_use]
    pub fn server(mut self) -> Span {
        self.kind = SpanKind::Server;
        self
    }

    /// Sets its start and end, Unix milliseconds.
    #[must_use]
    pub fn between(mut self, begun_ms: u64, ended_ms: u64) -> Span {
        let time = |ms: u64| SystemTime::UNIX_EPOCH + Duration::from_millis(ms);
        (self.begun, self.ended) = (time(begun_ms), Some(time(ended_ms.max(begun_ms))));
        self
    }

    /// Adds an attribute.
    pub fn set_attribute(&mut self, name: &'static str, value: impl Into<String>) {
        self.attributes.push(KeyValue::new(name, value.into()));
    }

    /// Prevents its export.
    pub fn discard(&mut self) {
        self.context.sampled = false;
    }

    /// Sets its status to error.
    pub fn fail(&mut self, message: impl Into<Cow<'static, str>>) {
        self.status = Status::error(message);
    }
}

impl Drop for Span {
    fn drop(&mut self) {
        let Some(tracer) = EXPORTER.get().filter(|_| self.context.sampled) else { return };
        let ended = self.ended.unwrap_or_else(SystemTime::now).max(self.begun);
        tracer.processor.on_end(SpanData {
            span_context: SpanContext::new(
                self.context.id.0.into(),
                self.context.span.into(),
                TraceFlags::SAMPLED,
                false,
                TraceState::NONE,
            ),
            parent_span_id: self.parent.into(),
            parent_span_is_remote: false,
            span_kind: self.kind.clone(),
            name: std::mem::take(&mut self.name),
            start_time: self.begun,
            end_time: ended,
            attributes: std::mem::take(&mut self.attributes),
            dropped_attributes_count: 0,
            events: SpanEvents::default(),
            links: SpanLinks::default(),
            status: std::mem::replace(&mut self.status, Status::Unset),
            instrumentation_scope: tracer.scope.clone(),
        });
    }
}

/// An exporter that counts sent and failed spans, and logs once when exports begin to fail.
#[derive(Debug)]
struct CountingExporter {
    exporter: opentelemetry_otlp::SpanExporter,
    is_failing: AtomicBool,
}

impl CountingExporter {
    fn new(exporter: opentelemetry_otlp::SpanExporter) -> CountingExporter {
        CountingExporter { exporter, is_failing: AtomicBool::new(false) }
    }
}

impl SpanExporter for CountingExporter {
    async fn export(&self, batch: Vec<SpanData>) -> OTelSdkResult {
        let count = batch.len() as u64;
        let sent = self.exporter.export(batch).await;
        let outcome = if sent.is_ok() { "sent" } else { "failed" };
        SPANS.of([outcome]).increment(count);
        let was_failing = self.is_failing.swap(sent.is_err(), Ordering::Relaxed);
        if let (Err(error), false) = (&sent, was_failing) {
            tracing::warn!(%error, "cannot export traces to the collector; they are lost until it recovers");
        }
        sent
    }

    fn shutdown_with_timeout(&self, timeout: Duration) -> OTelSdkResult {
        self.exporter.shutdown_with_timeout(timeout)
    }

    fn set_resource(&mut self, resource: &Resource) {
        self.exporter.set_resource(resource);
    }
}
