//! The loads of VM groups. They are in each node's memory and files, not in the replicated state.

use std::time::Duration;

use actors::{GroupLoads, Step};
use domain::{
    id::VmGroupId,
    limit::LOAD_MAX,
    rejected::Rejected,
    vm_group::{Target, VmGroup},
};
use planner::vm_group::needed;
use proto::{convert::invalid, v1};
use tonic::{Response, Status};

use crate::{
    api::{Api, Reply, errors, visible::CallerView},
    clock::wall_ms,
};

/// The longest wait for other reads of usage files.
const PERMIT_TIMEOUT: Duration = Duration::from_secs(10);
const HISTORY_DEFAULT_S: u64 = 86_400;

impl Api {
    pub(super) async fn post_load(
        &self,
        message: &v1::PostVmGroupLoadRequest,
    ) -> Result<(), Status> {
        // A post needs no quorum, unless the group is newer than this node's state.
        let group = match group_of_post(&self.store.latest()?, message) {
            Ok(group) => group,
            Err(_) => group_of_post(&self.view(None).await?, message).map_err(errors::rejected)?,
        };
        let Some(load) = message.load.filter(|load| (0.0..=LOAD_MAX as f64).contains(load)) else {
            let problem = format!("must be a number from 0 to {LOAD_MAX}");
            return Err(errors::rejected(invalid("load", problem)));
        };
        self.rate_limits.count_load(group)?;
        self.group_loads.post(group, load);
        Ok(())
    }

    /// Reads on a blocking thread, within the limit on concurrent reads of usage files.
    pub(super) async fn read_history(
        &self,
        group: VmGroup,
        since_seconds: u32,
    ) -> Reply<v1::VmGroupHistory> {
        let permit = self.usage_permits.clone().acquire_owned();
        let Ok(Ok(permit)) = tokio::time::timeout(PERMIT_TIMEOUT, permit).await else {
            return Err(errors::rate_limited("for usage on this node", PERMIT_TIMEOUT));
        };
        let loads = self.group_loads.clone();
        let result = tokio::task::spawn_blocking(move || {
            let _permit = permit;
            history(&loads, &group, since_seconds)
        });
        result
            .await
            .map_err(|_| Status::internal("reading failed unexpectedly"))?
            .map(Response::new)
    }
}

fn group_of_post(
    view: &CallerView,
    message: &v1::PostVmGroupLoadRequest,
) -> Result<VmGroupId, Rejected> {
    let VmGroup { id, name, rules, .. } =
        view.vm_group_for_load(&message.project, &message.vm_group)?;
    if matches!(rules.target, Some(Target::LoadMillis(_))) {
        return Ok(*id);
    }
    let problem =
        format!("VM group {name} follows no posted load; give it a target such as load=50");
    Err(invalid("load", problem))
}

fn history(
    loads: &GroupLoads,
    group: &VmGroup,
    since_seconds: u32,
) -> Result<v1::VmGroupHistory, Status> {
    let since = if since_seconds == 0 { HISTORY_DEFAULT_S } else { u64::from(since_seconds) };
    let step = Step::ALL.into_iter().find(|step| step.seconds() * step.slots() >= since);
    let step =
        step.ok_or_else(|| errors::rejected(invalid("since_seconds", "must be at most 30 days")))?;
    let until = wall_ms() / 1_000;
    let samples = loads.history(group, step, until.saturating_sub(since), until);
    let samples =
        samples.map_err(|error| Status::internal(format!("cannot read the history: {error}")))?;
    let sample = |at, load: Option<f32>, vms| {
        let needed = load.and_then(|load| needed(group, load)).map(|count| count as f32);
        v1::VmGroupSample { at, load, needed, vms }
    };
    let forecast = loads.forecast(group).into_iter();
    Ok(v1::VmGroupHistory {
        step_seconds: u32::try_from(step.seconds()).unwrap_or(u32::MAX),
        samples: samples.into_iter().map(|(at, it)| sample(at, it.peak, it.vms)).collect(),
        forecast: forecast.map(|it| sample(it.at_s, Some(it.load), it.vms as f32)).collect(),
        until,
    })
}
