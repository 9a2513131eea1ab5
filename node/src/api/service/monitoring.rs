//! Resource usage of VMs and hosts. Each node stores its own samples; the node that gets a request queries the others.

use std::{collections::BTreeMap, time::Duration};

use actors::{Sample, SeriesSubject, Step};
use domain::{State, name::Name};
use futures_util::future::join_all;
use proto::{
    convert, v1,
    v1::{monitoring_client::MonitoringClient, monitoring_server::Monitoring},
};
use tonic::{Code, Request, Response, Status, metadata::MetadataMap};

use super::hosts::host;
use crate::{
    api::{Api, Reply, change::not_found, errors, relay, visible::CallerView},
    clock::wall_ms,
};

/// Timeout for another node. Its samples are omitted after that.
const PEER_TIMEOUT: Duration = Duration::from_secs(3);
/// Default length of the time window, seconds.
const WINDOW_DEFAULT_S: u64 = 3_600;

/// Sends a request to the other nodes concurrently. Returns their responses and the names of those that failed.
macro_rules! query {
    ($others:expr, $method:ident, $message:expr) => {{
        let forwarded = $others.into_iter().map(|(name, node)| {
            let message = $message.clone();
            async move {
                let response = node.client().call(message, async |channel, mut request| {
                    relay::mark(&mut request);
                    MonitoringClient::new(channel)
                        .max_decoding_message_size(client::MESSAGE_BYTES_MAX)
                        .$method(request)
                        .await
                });
                (name, response.await)
            }
        });
        parted(join_all(forwarded).await)
    }};
}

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

#[tonic::async_trait]
impl Monitoring for Api {
    async fn get_vm_metrics(&self, request: Request<v1::GetVmMetricsRequest>) -> Reply<v1::Series> {
        let (metadata, _, message) = request.into_parts();
        let view = self.monitoring_view(&metadata, message.freshness.as_ref()).await?;
        let id = view.vm(&message.project, &message.vm)?.id;
        let window = Window::from_request(message.since_seconds, message.step_seconds)?;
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
        let (metadata, _, message) = request.into_parts();
        let view = self.monitoring_view(&metadata, message.freshness.as_ref()).await?;
        let host = host(view.full_state()?, &message.host);
        let id = host.ok_or_else(|| errors::rejected(not_found("host", &message.host)))?.id;
        let window = Window::from_request(message.since_seconds, message.step_seconds)?;
        let local = self.local_samples(SeriesSubject::Host(id), window).await?;
        let others = self.peer_clients(&view, &metadata, PEER_TIMEOUT);
        let (others, unreachable) = query!(others, get_host_metrics, message);
        Ok(Response::new(window.series(local, others, unreachable)))
    }

    async fn list_vm_use(
        &self,
        request: Request<v1::ListUseRequest>,
    ) -> Reply<v1::ListUseResponse> {
        let (metadata, _, message) = request.into_parts();
        let view = self.monitoring_view(&metadata, message.freshness.as_ref()).await?;
        let project = match message.project.as_str() {
            // All projects, as in other lists.
            "" | "-" => None,
            text => Some(view.project(text)?),
        };
        let local = self.local_vm_usage(&view, project.as_ref());
        let others = self.peer_clients(&view, &metadata, PEER_TIMEOUT);
        let (others, unreachable) = query!(others, list_vm_use, message);
        Ok(Response::new(merge_usage(local, others, unreachable)))
    }

    async fn list_host_use(
        &self,
        request: Request<v1::ListUseRequest>,
    ) -> Reply<v1::ListUseResponse> {
        let (metadata, _, message) = request.into_parts();
        let view = self.monitoring_view(&metadata, message.freshness.as_ref()).await?;
        let local = self.local_host_usage(view.full_state()?);
        let others = self.peer_clients(&view, &metadata, PEER_TIMEOUT);
        let (others, unreachable) = query!(others, list_host_use, message);
        Ok(Response::new(merge_usage(local, others, unreachable)))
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
    fn from_request(since_s: u32, step_s: u32) -> Result<Window, Status> {
        let since_s = if since_s == 0 { WINDOW_DEFAULT_S } else { since_s.into() };
        let step = match step_s {
            0 => Step::covering(since_s),
            seconds => {
                let seconds = u64::from(seconds);
                let known = Step::ALL.into_iter().find(|step| step.seconds() == seconds);
                known.ok_or_else(|| {
                    errors::rejected(convert::invalid("step_seconds", "use 10, 60 or 600"))
                })?
            }
        };
        let to_s = wall_ms() / 1_000;
        Ok(Window { step, from_s: to_s.saturating_sub(since_s), to_s })
    }

    /// Merges the samples of all nodes, keeping one for each timestamp.
    fn series(
        self,
        local: Vec<(u64, Sample)>,
        others: Vec<v1::Series>,
        unreachable: Vec<String>,
    ) -> v1::Series {
        let others = others.into_iter().flat_map(|series| series.samples);
        let mut samples: BTreeMap<u64, v1::Sample> =
            others.map(|sample| (sample.at, sample)).collect();
        samples.extend(local.into_iter().map(|(at_s, found)| (at_s, sample(at_s, found))));
        v1::Series {
            step_seconds: u32::try_from(self.step.seconds()).unwrap_or(u32::MAX),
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
    }
}

fn merge_usage(
    local: Vec<v1::Use>,
    others: Vec<v1::ListUseResponse>,
    unreachable: Vec<String>,
) -> v1::ListUseResponse {
    let mut uses = local;
    uses.extend(others.into_iter().flat_map(|response| response.uses));
    uses.sort_by(|one, other| (&one.project, &one.name).cmp(&(&other.project, &other.name)));
    v1::ListUseResponse { uses, silent: unreachable }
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

    fn local_vm_usage(&self, view: &CallerView, project: Option<&Name>) -> Vec<v1::Use> {
        let newest = self.monitor.newest().into_iter();
        let uses = newest.filter_map(|(subject, (at_s, found))| {
            let SeriesSubject::Vm(id) = subject else { return None };
            let vm = view.vm_by_id(id).filter(|vm| project.is_none_or(|it| *it == vm.project))?;
            // After a migration the new host's node reports the VM; skip old local samples.
            let (host, _) = view.host(vm).filter(|(_, node)| *node == self.store.node())?;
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
