//! Forecasts for VMs and hosts. The node that measures makes them on request, from the samples of all nodes. If it
//! cannot, the node that got the request does.

use std::time::Duration;

use actors::{Allocated, SeriesSubject, Step};
use domain::{host::Capacity, id::NodeId};
use planner::forecast::{HISTORY_S, STEP_S};
use proto::v1::{self, forecasts_client::ForecastsClient, forecasts_server::Forecasts};
use tonic::{Request, Response, Status, metadata::MetadataMap};

use super::{PEER_TIMEOUT, Window, history::READ_TIMEOUT, host, next_day, query};
use crate::{
    api::{
        Api, Reply,
        change::not_found,
        errors,
        relay::{self, PeerClient, forward},
        visible::CallerView,
    },
    clock::wall_ms,
};

/// Timeout for the node that measures, which may itself wait for another node.
const FORWARD_TIMEOUT: Duration = Duration::from_secs(PEER_TIMEOUT.as_secs() + 2);

impl Forecasts for Api {
    async fn get_vm_forecast(
        &self,
        request: Request<v1::GetVmForecastRequest>,
    ) -> Reply<v1::Forecast> {
        let (metadata, message) = (request.metadata().clone(), request.get_ref());
        let view = self.monitoring_view(&metadata, message.freshness.as_ref()).await?;
        let vm = view.vm(&message.project, &message.vm)?;
        if let Some((_, node)) = view.host(vm)
            && let Some(peer) = self.measuring_peer(&view, node, &metadata)
            && let Ok(response) = forward!(peer, ForecastsClient, get_vm_forecast, request)
        {
            return Ok(response);
        }
        let window = Window::for_forecast();
        let message = v1::GetVmMetricsRequest {
            project: vm.project.to_string(),
            vm: vm.id.to_string(),
            from: window.from_s,
            until: window.to_s,
            step_seconds: window.step_seconds(),
            ..Default::default()
        };
        // The VM may have run on any host. The other nodes only read their files, so this cannot loop.
        let others = self.peer_clients(&view, &credential_only(&metadata), PEER_TIMEOUT);
        let (others, silent) = query!(others, get_vm_metrics, message);
        let local = self.local_samples(SeriesSubject::Vm(vm.id), window).await?;
        self.forecast(window.series(local, others, silent), Capacity::for_spec(&vm.spec)).await
    }

    async fn get_host_forecast(
        &self,
        request: Request<v1::GetHostForecastRequest>,
    ) -> Reply<v1::Forecast> {
        let (metadata, message) = (request.metadata().clone(), request.get_ref());
        let view = self.monitoring_view(&metadata, message.freshness.as_ref()).await?;
        let host = host(view.full_state()?, &message.host);
        let host = host.ok_or_else(|| errors::rejected(not_found("host", &message.host)))?;
        if let Some(peer) = self.measuring_peer(&view, host.node, &metadata)
            && let Ok(response) = forward!(peer, ForecastsClient, get_host_forecast, request)
        {
            return Ok(response);
        }
        let window = Window::for_forecast();
        let message = v1::GetHostMetricsRequest {
            host: host.name.to_string(),
            from: window.from_s,
            until: window.to_s,
            step_seconds: window.step_seconds(),
            ..Default::default()
        };
        let others = self.peer_clients(&view, &credential_only(&metadata), PEER_TIMEOUT);
        let (others, silent) = query!(others, get_host_metrics, message);
        let local = self.local_samples(SeriesSubject::Host(host.id), window).await?;
        let size = host.machine().map(|machine| machine.capacity).unwrap_or_default();
        self.forecast(window.series(local, others, silent), size).await
    }

    async fn get_capacity_forecast(
        &self,
        request: Request<v1::GetCapacityForecastRequest>,
    ) -> Reply<v1::CapacityForecast> {
        let (metadata, _, message) = request.into_parts();
        let view = self.monitoring_view(&metadata, message.freshness.as_ref()).await?;
        Ok(Response::new(self.capacity_forecast(&view, &metadata, &message).await?))
    }
}

/// Drops the mark of a forwarded request, with which this node would ask no others.
fn credential_only(metadata: &MetadataMap) -> MetadataMap {
    let mut kept = MetadataMap::new();
    if let Some(credential) = metadata.get("authorization") {
        kept.insert("authorization", credential.clone());
    }
    kept
}

impl Window {
    /// Returns all of the history that a forecast uses.
    pub(super) fn for_forecast() -> Window {
        const { assert!(Step::Minutes10.seconds() == STEP_S) };
        let to_s = wall_ms() / 1_000;
        Window { step: Step::Minutes10, from_s: to_s.saturating_sub(HISTORY_S), to_s }
    }
}

impl Api {
    /// Returns a client for the node that measures, unless this node is to make the forecast.
    fn measuring_peer(
        &self,
        view: &CallerView,
        node: NodeId,
        metadata: &MetadataMap,
    ) -> Option<PeerClient> {
        if node == self.store.node() || relay::is_forwarded(metadata) {
            return None;
        }
        self.peer_client(view.node(node)?, metadata, FORWARD_TIMEOUT).ok()
    }

    async fn forecast(&self, series: v1::Series, size: Capacity) -> Reply<v1::Forecast> {
        let work = move || next_day::forecast(series, Allocated::from(size));
        Ok(Response::new(self.with_usage_permit(work).await?))
    }

    /// Runs `work` on a blocking thread. The permits limit how many run at once.
    pub(super) async fn with_usage_permit<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Status> {
        let permit = self.usage_permits.clone().acquire_owned();
        let Ok(Ok(permit)) = tokio::time::timeout(READ_TIMEOUT, permit).await else {
            return Err(errors::rate_limited("for usage and forecasts", READ_TIMEOUT));
        };
        let result = tokio::task::spawn_blocking(move || {
            let _permit = permit;
            work()
        });
        result.await.map_err(|error| Status::internal(error.to_string()))
    }
}
