//! Resource usage of VMs and hosts. Each node stores its own samples; the node that gets a request queries the others.

use std::{collections::BTreeMap, time::Duration};

use actors::{Measured, Sample, Step};
use domain::{State, name::Name};
use futures_util::future::join_all;
use proto::{
    convert, v1,
    v1::{monitoring_client::MonitoringClient, monitoring_server::Monitoring},
};
use tonic::{Code, Request, Response, Status, metadata::MetadataMap};

use super::hosts::host;
use crate::{
    api::{Api, Reply, change::not_found, errors, relay, visible::Visible},
    clock::wall_ms,
};

/// Timeout for another node. Its samples are omitted after that.
const PATIENCE: Duration = Duration::from_secs(3);
/// Default length of the time window, seconds.
const SINCE_S: u64 = 3_600;

/// Sends a request to the other nodes concurrently. Returns their responses and the names of those that failed.
macro_rules! ask {
    ($others:expr, $method:ident, $message:expr) => {{
        let asked = $others.into_iter().map(|(name, node)| {
            let message = $message.clone();
            async move {
                let answer = node.client().call(message, async |channel, mut request| {
                    relay::mark(&mut request);
                    MonitoringClient::new(channel)
                        .max_decoding_message_size(client::MESSAGE_BYTES_MAX)
                        .$method(request)
                        .await
                });
                (name, answer.await)
            }
        });
        parted(join_all(asked).await)
    }};
}

/// Splits results into responses and the names of nodes that failed.
fn parted<A>(asked: Vec<(String, Result<A, client::Error>)>) -> (Vec<A>, Vec<String>) {
    let (mut answers, mut silent) = (Vec::new(), Vec::new());
    for (name, answer) in asked {
        match answer {
            Ok(answer) => answers.push(answer),
            // The node does not know the object yet, so it has no samples.
            Err(client::Error::Refused(status)) if status.code() == Code::NotFound => {}
            Err(error) => {
                tracing::debug!(%name, %error, "cannot get usage samples from a node");
                silent.push(name);
            }
        }
    }
    (answers, silent)
}

#[tonic::async_trait]
impl Monitoring for Api {
    async fn get_vm_metrics(&self, request: Request<v1::GetVmMetricsRequest>) -> Reply<v1::Series> {
        let (metadata, _, message) = request.into_parts();
        let view = self.seen(&metadata, message.freshness.as_ref()).await?;
        let id = view.vm(&message.project, &message.vm)?.id;
        let window = Window::of(message.since_seconds, message.step_seconds)?;
        let own = self.measured(Measured::Vm(id), window).await?;
        // The VM may have run on any host.
        let others = self.neighbours(&view, &metadata, PATIENCE);
        let (others, silent) = ask!(others, get_vm_metrics, message);
        Ok(Response::new(window.series(own, others, silent)))
    }

    async fn get_host_metrics(
        &self,
        request: Request<v1::GetHostMetricsRequest>,
    ) -> Reply<v1::Series> {
        let (metadata, _, message) = request.into_parts();
        let view = self.seen(&metadata, message.freshness.as_ref()).await?;
        let host = host(view.whole()?, &message.host);
        let id = host.ok_or_else(|| errors::rejected(not_found("host", &message.host)))?.id;
        let window = Window::of(message.since_seconds, message.step_seconds)?;
        let own = self.measured(Measured::Host(id), window).await?;
        let others = self.neighbours(&view, &metadata, PATIENCE);
        let (others, silent) = ask!(others, get_host_metrics, message);
        Ok(Response::new(window.series(own, others, silent)))
    }

    async fn list_vm_use(
        &self,
        request: Request<v1::ListUseRequest>,
    ) -> Reply<v1::ListUseResponse> {
        let (metadata, _, message) = request.into_parts();
        let view = self.seen(&metadata, message.freshness.as_ref()).await?;
        let project = match message.project.as_str() {
            // All projects, as in other lists.
            "" | "-" => None,
            text => Some(view.project(text)?),
        };
        let own = self.vm_use(&view, project.as_ref());
        let others = self.neighbours(&view, &metadata, PATIENCE);
        let (others, silent) = ask!(others, list_vm_use, message);
        Ok(Response::new(together(own, others, silent)))
    }

    async fn list_host_use(
        &self,
        request: Request<v1::ListUseRequest>,
    ) -> Reply<v1::ListUseResponse> {
        let (metadata, _, message) = request.into_parts();
        let view = self.seen(&metadata, message.freshness.as_ref()).await?;
        let own = self.host_use(view.whole()?);
        let others = self.neighbours(&view, &metadata, PATIENCE);
        let (others, silent) = ask!(others, list_host_use, message);
        Ok(Response::new(together(own, others, silent)))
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
    fn of(since_s: u32, step_s: u32) -> Result<Window, Status> {
        let since_s = if since_s == 0 { SINCE_S } else { since_s.into() };
        let step = match step_s {
            0 => Step::reaching(since_s),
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
        own: Vec<(u64, Sample)>,
        others: Vec<v1::Series>,
        silent: Vec<String>,
    ) -> v1::Series {
        let others = others.into_iter().flat_map(|series| series.samples);
        let mut samples: BTreeMap<u64, v1::Sample> =
            others.map(|sample| (sample.at, sample)).collect();
        samples.extend(own.into_iter().map(|(at_s, found)| (at_s, sample(at_s, found))));
        v1::Series {
            step_seconds: u32::try_from(self.step.seconds()).unwrap_or(u32::MAX),
            samples: samples.into_values().collect(),
            silent,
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
        received_bytes_per_second: sample.received,
        sent_bytes_per_second: sample.sent,
    }
}

fn together(
    own: Vec<v1::Use>,
    others: Vec<v1::ListUseResponse>,
    silent: Vec<String>,
) -> v1::ListUseResponse {
    let mut uses = own;
    uses.extend(others.into_iter().flat_map(|answer| answer.uses));
    uses.sort_by(|one, other| (&one.project, &one.name).cmp(&(&other.project, &other.name)));
    v1::ListUseResponse { uses, silent }
}

impl Api {
    /// Returns the view for a request. A forwarded request uses the local state, since the first node has done the
    /// fresh read.
    async fn seen(
        &self,
        metadata: &MetadataMap,
        freshness: Option<&v1::Freshness>,
    ) -> Result<Visible, Status> {
        if relay::is_passed_on(metadata) {
            return self.gate.latest();
        }
        self.view(freshness).await
    }

    async fn measured(&self, of: Measured, window: Window) -> Result<Vec<(u64, Sample)>, Status> {
        let monitor = self.monitor.clone();
        let read = move || monitor.read(of, window.step, window.from_s, window.to_s);
        let read = tokio::task::spawn_blocking(read).await;
        let read = read.map_err(|error| Status::internal(error.to_string()))?;
        read.map_err(|error| Status::internal(format!("cannot read the usage samples: {error}")))
    }

    fn vm_use(&self, seen: &Visible, project: Option<&Name>) -> Vec<v1::Use> {
        let newest = self.monitor.newest().into_iter();
        let uses = newest.filter_map(|(of, (at_s, found))| {
            let Measured::Vm(id) = of else { return None };
            let vm = seen.vm_of(id).filter(|vm| project.is_none_or(|it| *it == vm.project))?;
            // After a migration the new host's node reports the VM; skip old local samples.
            let (host, _) = seen.host(vm).filter(|(_, node)| *node == self.gate.node())?;
            Some(v1::Use {
                project: vm.project.to_string(),
                name: vm.name.to_string(),
                host: host.to_string(),
                sample: Some(sample(at_s, found)),
            })
        });
        uses.collect()
    }

    fn host_use(&self, state: &State) -> Vec<v1::Use> {
        let newest = self.monitor.newest().into_iter();
        let uses = newest.filter_map(|(of, (at_s, found))| {
            let Measured::Host(id) = of else { return None };
            let name = state.hosts.get(&id)?.name.to_string();
            let sample = Some(sample(at_s, found));
            Some(v1::Use { name, sample, ..Default::default() })
        });
        uses.collect()
    }
}
