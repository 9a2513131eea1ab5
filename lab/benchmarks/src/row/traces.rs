//! Row 14: the overhead of tracing at the default sampling rate, compared with a cluster without tracing.

use std::{net::SocketAddr, path::PathBuf};

use anyhow::{Result, ensure};
use opentelemetry_proto::tonic::collector::trace::v1::{
    ExportTraceServiceRequest, ExportTraceServiceResponse,
    trace_service_server::{TraceService, TraceServiceServer},
};
use tokio::net::TcpListener;
use tokio_stream::wrappers::TcpListenerStream;
use tonic::{Request, Response, Status};

use crate::{
    load::{LoadClients, LoadStats, run_closed_loop},
    novacron::NovaCron,
    results::{Results, Target},
    row::writes::{LockToggle, Writer},
    test_bed::RunConfig,
};

const CLIENTS: usize = 64;
/// Clients that share one connection.
const CLIENTS_PER_CONNECTION: usize = 8;

/// A collector that discards spans.
struct Sink;

#[tonic::async_trait]
impl TraceService for Sink {
    async fn export(
        &self,
        _: Request<ExportTraceServiceRequest>,
    ) -> Result<Response<ExportTraceServiceResponse>, Status> {
        Ok(Response::new(ExportTraceServiceResponse::default()))
    }
}

pub(crate) async fn measure(
    config: &RunConfig,
    programs: PathBuf,
    results: &mut Results,
) -> Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let collector: SocketAddr = listener.local_addr()?;
    let sink = tonic::transport::Server::builder()
        .add_service(TraceServiceServer::new(Sink))
        .serve_with_incoming(TcpListenerStream::new(listener));
    let sink = tokio::spawn(sink);
    let traced = NovaCron::start_traced(programs.clone(), collector).await?;
    traced.pause()?;
    let untraced = NovaCron::start(programs).await?;
    let (mut with, mut without): (Vec<LoadStats>, Vec<LoadStats>) = Default::default();
    // Alternate which cluster goes first.
    for round in 0..config.rounds * 2 {
        let (one, other) = if round % 2 == 0 { (&untraced, &traced) } else { (&traced, &untraced) };
        for cluster in [one, other] {
            let idle = if std::ptr::eq(cluster, one) { other } else { one };
            idle.pause()?;
            cluster.resume(config.settle_time).await?;
            let stats =
                run_closed_loop(lock_clients(cluster, round).await?, config.duration).await?;
            if std::ptr::eq(cluster, &traced) { with.push(stats) } else { without.push(stats) }
        }
    }
    sink.abort();
    ensure!(with.len() == without.len(), "a round is missing");
    let all = |figure: fn(&LoadStats) -> f64| {
        (with.iter().map(figure).collect(), without.iter().map(figure).collect())
    };
    let case = format!("lock, {CLIENTS} clients, 5 % of calls traced");
    results.add_with_baseline(
        14,
        &case,
        "per s",
        all(|stats| stats.per_s),
        "no traces",
        Target::TimesAtLeast(0.95),
    );
    results.add_with_baseline(
        14,
        &case,
        "ms, p50",
        all(|stats| stats.p50_ms),
        "no traces",
        Target::None,
    );
    results.add_with_baseline(
        14,
        &case,
        "ms, p99",
        all(|stats| stats.p99_ms),
        "no traces",
        Target::None,
    );
    Ok(())
}

async fn lock_clients(ours: &NovaCron, round: usize) -> Result<LoadClients> {
    let connections = ours.clients(CLIENTS.div_ceil(CLIENTS_PER_CONNECTION)).await?;
    let clients = connections.into_iter().cycle().take(CLIENTS).enumerate();
    let workers = clients.map(|(number, client)| {
        Box::new(LockToggle::named(Writer::unary(client), &format!("traces-{round}-{number}"))) as _
    });
    Ok(workers.collect())
}
