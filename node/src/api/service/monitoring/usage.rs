//! Resource usage of VMs and hosts. Each node stores its own samples; the node that gets a request queries the others.

mod capacity;
mod forecasts;
mod history;
mod next_day;
mod selection;

use std::{collections::BTreeMap, ops::Range, time::Duration};

use actors::{Sample, SeriesSubject, Step};
use domain::State;
use proto::{convert, v1, v1::monitoring_server::Monitoring};
use tonic::{Code, Request, Response, Status, metadata::MetadataMap};

use self::selection::{Ranking, VmSelector};
use crate::{
    api::{
        Api, Reply, change::not_found, errors, relay, service::compute::hosts::host,
        visible::CallerView,
    },
    clock::wall_ms,
};

/// Timeout for another node. Its samples are omitted after that.
const PEER_TIMEOUT: Duration = Duration::from_secs(3);
/// Default length of the time window, seconds.
const WINDOW_DEFAULT_S: u64 = 3_600;
/// How far `from` may be before the oldest sample of a step, seconds. A client's "an hour ago" is older than an hour
/// when it arrives.
const FROM_SLACK_S: u64 = 60;

/// Sends a request to the other nodes concurrently. Returns their responses and the names of those that failed.
macro_rules! query {
    ($others:expr, $method:ident, $message:expr) => {
        query!($others, v1::monitoring_client::MonitoringClient => $method, $message)
    };
    ($others:expr, $client:path => $method:ident, $message:expr) => {{
        let forwarded = $others.into_iter().map(|(name, node)| {
            let message = $message.clone();
            async move {
                let response = node.client().call(message, async |channel, mut request| {
                    $crate::api::relay::mark(&mut request);
                    <$client>::new(channel)
                        .max_decoding_message_size(client::MESSAGE_BYTES_MAX)
                        .$method(request)
                        .await
                });
                (name, response.await)
            }
        });
        $crate::api::service::monitoring::usage::parted(futures_util::future::join_all(forwarded).await)
    }};
}
use query;

/// Splits results into responses and the names of nodes that failed.
fn parted<A>(results: Vec<(String, Result<A, client::Error>)>) -> (Vec<A>, Vec<String>) {
    let (mut responses, mut unreachable) = (Vec::new(), Vec::new());
    for (name, response) in results {
        match response {
            Ok(response) => responses.push(response),
            // The node does not know the object yet, so it has no samples.
            Err(client::Error::Refused(status)) if status.code() == Code::NotFound => {}
            Err(error) => {
                tracing::debug!(%name, %error, "cannot get usage samples from a node");
                unreachable.push(name);
            }
        }
    }
    (responses, unreachable)
}

impl Monitoring for Api {
    async fn get_vm_metrics(&self, request: Request<v1::GetVmMetricsRequest>) -> Reply<v1::Series> {
        let (metadata, _, mut message) = request.into_parts();
        let view = self.monitoring_view(&metadata, message.freshness.as_ref()).await?;
        let id = view.vm(&message.project, &message.vm)?.id;
        let period = message.from..message.until;
        let window = Window::from_request(period, message.since_seconds, message.step_seconds)?;
        (message.from, message.until) = (window.from_s, window.to_s);
        message.step_seconds = window.step_seconds();
        let local = self.local_samples(SeriesSubject::Vm(id), window).await?;
        // The VM may have run on any host.
        let others = self.peer_clients(&view, &metadata, PEER_TIMEOUT);
        let (others, unreachable) = query!(others, get_vm_metrics, message);
        Ok(Response::new(window.series(local, others, unreachable)))
    }

    async fn get_host_metrics(
        &self,
        request: Request<v1::GetHostMetricsRequest>,
    ) -> Reply<v1::Series> {
        let (metadata, _, mut message) = request.into_parts();
        let view = self.monitoring_view(&metadata, message.freshness.as_ref()).await?;
        let host = host(view.full_state()?, &message.host);
        let id = host.ok_or_else(|| errors::rejected(not_found("host", &message.host)))?.id;
        let period = message.from..message.until;
        let window = Window::from_request(period, message.since_seconds, message.step_seconds)?;
        (message.from, message.until) = (window.from_s, window.to_s);
        message.step_seconds = window.step_seconds();
        let local = self.local_samples(SeriesSubject::Host(id), window).await?;
        let others = self.peer_clients(&view, &metadata, PEER_TIMEOUT);
        let (others, unreachable) = query!(others, get_host_metrics, message);
        Ok(Response::new(window.series(local, others, unreachable)))
    }

    async fn get_usage_history(
        &self,
        request: Request<v1::GetUsageHistoryRequest>,
    ) -> Reply<v1::UsageHistory> {
        let (metadata, _, message) = request.into_parts();
        let view = self.monitoring_view(&metadata, message.freshness.as_ref()).await?;
        Ok(Response::new(self.usage_history(&view, &metadata, message).await?))
    }

    async fn list_vm_use(
        &self,
        request: Request<v1::ListUseRequest>,
    ) -> Reply<v1::ListUseResponse> {
        let (metadata, _, message) = request.into_parts();
        let view = self.monitoring_view(&metadata, message.freshness.as_ref()).await?;
        let selector = VmSelector::read(&view, &message.project, &message.filter, &message.query)?;
        let ranking = Ranking::read(&message)?;
        let mut uses = self.local_vm_usage(&view);
        let others = self.peer_clients(&view, &metadata, PEER_TIMEOUT);
        let (others, silent) = query!(others, list_vm_use, message);
        uses.extend(others.into_iter().flat_map(|response| response.uses));
        uses.retain(|row| selector.matches_use(&view, row));
        Ok(Response::new(v1::ListUseResponse { uses: ranking.apply(uses), silent }))
    }

    async fn list_host_use(
        &self,
        request: Request<v1::ListUseRequest>,
    ) -> Reply<v1::ListUseResponse> {
        let (metadata, _, message) = request.into_parts();
        let view = self.monitoring_view(&metadata, message.freshness.as_ref()).await?;
        let ranking = Ranking::read(&message)?;
        let mut uses = self.local_host_usage(view.full_state()?);
        let others = self.peer_clients(&view, &metadata, PEER_TIMEOUT);
        let (others, silent) = query!(others, list_host_use, message);
        uses.extend(others.into_iter().flat_map(|response| response.uses));
        Ok(Response::new(v1::ListUseResponse { uses: ranking.apply(uses), silent }))
    }
}

/// A time range in Unix seconds, and the interval between samples.
#[derive(Clone, Copy)]
struct Window {
    step: Step,
    from_s: u64,
    to_s: u64,
}

impl Window {
    /// Reads a request's period, in which 0 leaves the start or the end to its default.
    fn from_request(period: Range<u64>, since_s: u32, step_s: u32) -> Result<Window, Status> {
        if period.end > 0 && period.start > period.end {
            return Err(errors::rejected(convert::invalid("from", "is after `until`")));
        }
        let now_s = wall_ms() / 1_000;
        let since_s = if since_s == 0 { WINDOW_DEFAULT_S } else { since_s.into() };
        let to_s = if period.end == 0 { now_s } else { period.end.min(now_s) };
        let (from_s, slack_s) = match period.start {
            0 => (to_s.saturating_sub(since_s), 0),
            start => (start.min(to_s), FROM_SLACK_S),
        };
        let step = match step_s {
            0 => Step::covering((now_s - from_s).saturating_sub(slack_s)),
            seconds => {
                let seconds = u64::from(seconds);
                let known = Step::ALL.into_iter().find(|step| step.seconds() == seconds);
                known.ok_or_else(|| {
                    errors::rejected(convert::invalid("step_seconds", "use 10, 60 or 600"))
                })?
            }
        };
        Ok(Window { step, from_s, to_s })
    }

    fn step_seconds(self) -> u32 {
        saturating_u32(self.step.seconds())
    }

    /// Merges the samples of all nodes, keeping one for each timestamp.
    fn series(
        self,
        local: Vec<(u64, Sample)>,
        others: Vec<v1::Series>,
        unreachable: Vec<String>,
    ) -> v1::Series {
        let period = self.from_s.saturating_sub(self.step.seconds() - 1)..=self.to_s;
        let others = others.into_iter().flat_map(|series| series.samples);
        let others = others.filter(|sample| period.contains(&sample.at));
        let mut samples: BTreeMap<u64, v1::Sample> =
            others.map(|sample| (sample.at, sample)).collect();
        samples.extend(local.into_iter().map(|(at_s, found)| (at_s, sample(at_s, found))));
        v1::Series {
            step_seconds: self.step_seconds(),
            samples: samples.into_values().collect(),
            silent: unreachable,
            until: self.to_s,
        }
    }
}

fn sample(at_s: u64, sample: Sample) -> v1::Sample {
    v1::Sample {
        at: at_s,
        cpus: sample.cpus,
        memory_bytes: sample.memory_bytes,
        disk_read_bytes_per_second: sample.disk_read,
        disk_written_bytes_per_second: sample.disk_written,
        received_bytes_per_second: sample.network_received,
        sent_bytes_per_second: sample.network_sent,
        waiting_cpus: sample.waiting_cpus,
        cpu_pressure_percent: sample.cpu_pressure,
        memory_pressure_percent: sample.memory_pressure,
        io_pressure_percent: sample.io_pressure,
    }
}

fn saturating_u32(number: u64) -> u32 {
    u32::try_from(number).unwrap_or(u32::MAX)
}

impl Api {
    /// Returns the view for a request. A forwarded request uses the local state, since the first node has done the
    /// fresh read.
    async fn monitoring_view(
        &self,
        metadata: &MetadataMap,
        freshness: Option<&v1::Freshness>,
    ) -> Result<CallerView, Status> {
        if relay::is_forwarded(metadata) {
            return self.store.latest();
        }
        self.view(freshness).await
    }

    /// Returns the other nodes' shares of a usage history, and the names of those that failed.
    async fn usage_history_of_peers(
        &self,
        view: &CallerView,
        metadata: &MetadataMap,
        message: &v1::GetUsageHistoryRequest,
    ) -> (Vec<v1::UsageHistory>, Vec<String>) {
        let others = self.peer_clients(view, metadata, history::READ_TIMEOUT + PEER_TIMEOUT);
        query!(others, get_usage_history, message)
    }

    async fn local_samples(
        &self,
        subject: SeriesSubject,
        window: Window,
    ) -> Result<Vec<(u64, Sample)>, Status> {
        let monitor = self.monitor.clone();
        let read = move || monitor.read(subject, window.step, window.from_s, window.to_s);
        let read = tokio::task::spawn_blocking(read).await;
        let read = read.map_err(|error| Status::internal(error.to_string()))?;
        read.map_err(|error| Status::internal(format!("cannot read the usage samples: {error}")))
    }

    fn local_vm_usage(&self, view: &CallerView) -> Vec<v1::Use> {
        let newest = self.monitor.newest().into_iter();
        let uses = newest.filter_map(|(subject, (at_s, found))| {
            let SeriesSubject::Vm(id) = subject else { return None };
            let vm = view.vm_by_id(id)?;
            // After a migration the new host's node reports the VM; skip old local samples.
            let measured_at = view.node_of_host(view.instance(vm)?.network_host()?);
            let (host, _) = view.host(vm).filter(|_| measured_at == Some(self.store.node()))?;
            Some(v1::Use {
                project: vm.project.to_string(),
                name: vm.name.to_string(),
                host: host.to_string(),
                sample: Some(sample(at_s, found)),
            })
        });
        uses.collect()
    }

    fn local_host_usage(&self, state: &State) -> Vec<v1::Use> {
        let newest = self.monitor.newest().into_iter();
        let uses = newest.filter_map(|(subject, (at_s, found))| {
            let SeriesSubject::Host(id) = subject else { return None };
            let name = state.hosts.get(&id)?.name.to_string();
            let sample = Some(sample(at_s, found));
            Some(v1::Use { name, sample, ..Default::default() })
        });
        uses.collect()
    }
}
