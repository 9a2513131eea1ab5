//! The capacity forecast. Every node records the cluster's allocation. Their histories are merged, so that a new node
//! gives the same forecast as the others.

use std::{collections::BTreeMap, io};

use actors::{Allocated, Monitor, SeriesSubject};
use domain::{State, host::Capacity, instance::Phase, setting::Key};
use planner::capacity::{self, DAY_S, DAYS_MIN, Totals, Trend, WhatIf, WhatIfError, machines};
use proto::{
    convert::invalid,
    v1::{self, forecasts_client::ForecastsClient},
};
use tonic::{Status, metadata::MetadataMap};

use super::{PEER_TIMEOUT, Window, host, next_day::point, query, saturating_u32};
use crate::api::{Api, change::not_found, errors, visible::CallerView};

const ADD_HOSTS_MAX: i32 = 10_000;
const ADD_VMS_MAX: u32 = 1_000_000;
/// How far the points reach, days.
const DAYS_AHEAD: u32 = 60;
const MONTH_DAYS: f32 = 30.0;

impl Api {
    pub(super) async fn capacity_forecast(
        &self,
        view: &CallerView,
        metadata: &MetadataMap,
        message: &v1::GetCapacityForecastRequest,
    ) -> Result<v1::CapacityForecast, Status> {
        let state = view.full_state()?;
        let what_if = read_what_if(state, message)?;
        let totals = capacity::totals(state, &what_if).map_err(refusal)?;
        let peers = || self.peer_clients(view, metadata, PEER_TIMEOUT);
        let unchanged = v1::GetCapacityForecastRequest::default();
        let ((uses, silent), (others, _)) = tokio::join!(
            async { query!(peers(), list_host_use, v1::ListUseRequest::default()) },
            async { query!(peers(), ForecastsClient => get_capacity_forecast, unchanged) },
        );
        let uses = uses.into_iter().flat_map(|it| it.uses).chain(self.local_host_usage(state));
        let uses = uses.filter_map(|row| Some((row.name, row.sample?))).collect();
        let rows = rows(state, &totals, &uses);
        let (monitor, window) = (self.monitor.clone(), Window::for_forecast());
        let work = move || -> io::Result<Vec<_>> {
            rows.into_iter().map(|row| row.forecast(&monitor, &others, window)).collect()
        };
        let resources = self.with_usage_permit(work).await?.map_err(|error| {
            Status::internal(format!("cannot read the history of allocations: {error}"))
        })?;
        let days = resources.first().map_or(0, |memory| memory.measured.len().saturating_sub(1));
        let missing_s = DAYS_MIN.saturating_sub(days) as u64 * DAY_S;
        Ok(v1::CapacityForecast {
            resources,
            at: window.to_s,
            history_days: saturating_u32(days as u64),
            available_at: if missing_s > 0 { window.to_s + missing_s } else { 0 },
            hosts: saturating_u32(totals.hosts as u64),
            reserve_hosts: what_if.reserve_hosts,
            like_host: totals.like.map(|name| name.to_string()).unwrap_or_default(),
            unplaceable_vms: totals.unplaceable_vms,
            silent,
        })
    }
}

fn read_what_if<'a>(
    state: &'a State,
    message: &v1::GetCapacityForecastRequest,
) -> Result<WhatIf<'a>, Status> {
    let at_most = |field, value: i64, max: i64| match value > max {
        true => Err(errors::rejected(invalid(field, format!("must be at most {max}")))),
        false => Ok(()),
    };
    at_most("add_hosts", message.add_hosts.into(), ADD_HOSTS_MAX.into())?;
    at_most("add_vms", message.add_vms.into(), ADD_VMS_MAX.into())?;
    let hosts =
        i64::from(saturating_u32(machines(state).count() as u64)) + i64::from(message.add_hosts);
    at_most("reserve_hosts", message.reserve_hosts.unwrap_or(0).into(), hosts.max(0))?;
    let mut what_if = WhatIf {
        add_hosts: message.add_hosts,
        like: None,
        add_vms: message.add_vms,
        vm_size: Capacity {
            cpu_millicores: u64::from(message.vm_vcpus) * 1_000,
            memory_mib: message.vm_memory_mib,
            disk_mib: message.vm_disk_mib,
        },
        reserve_hosts: message
            .reserve_hosts
            .unwrap_or(saturating_u32(state.setting(Key::FailoverReserve))),
    };
    if !message.like_host.is_empty() {
        let missing = || errors::rejected(not_found("host", &message.like_host));
        what_if.like = Some(host(state, &message.like_host).ok_or_else(missing)?);
    }
    Ok(what_if)
}

fn refusal(error: WhatIfError) -> Status {
    errors::rejected(match error {
        WhatIfError::NoHostToCopy => invalid("like_host", "name one of the cluster's own hosts"),
        WhatIfError::TooFewHosts(count) => {
            invalid("add_hosts", format!("at most {count} of these hosts can be removed"))
        }
        WhatIfError::NoVmToCopy => invalid(
            "add_vms",
            "no VM is on a host yet; give the CPUs and the memory of the added VMs",
        ),
    })
}

type Amount = fn(Allocated) -> f32;

/// One resource as it is now, and where its history is.
struct Row {
    current: v1::ResourceCapacity,
    subject: SeriesSubject,
    amount: Amount,
}

/// Returns the resources. `uses` has the newest sample of each host, by name.
fn rows(state: &State, totals: &Totals, uses: &BTreeMap<String, v1::Sample>) -> Vec<Row> {
    let [memory, cpus, disk]: [Amount; 3] =
        [|it| it.memory_bytes, |it| it.cpus, |it| it.disk_bytes];
    let busy = |used: fn(&v1::Sample) -> f32, size: Amount| {
        percent(machines(state).filter_map(|host| {
            // A simulated host has no samples while it is idle.
            let is_idle = || state.instances_on(host.id).all(|it| it.phase != Phase::Running);
            let sample = uses.get(host.name.as_str());
            let used = sample.map(used).or_else(|| is_idle().then_some(0.0))?;
            Some((used, size(host.machine()?.capacity.into())))
        }))
    };
    let disks = machines(state).filter_map(|host| host.space()?.disk);
    let disks =
        disks.map(|it| (it.size_mib.saturating_sub(it.free_mib) as f32, it.size_mib as f32));
    let of_hosts = [
        ("memory", memory, busy(|it| it.memory_bytes, memory)),
        ("cpus", cpus, busy(|it| it.cpus, cpus)),
        ("disk", disk, percent(disks)),
    ];
    let of_hosts = of_hosts.map(|(name, amount, busy_percent)| {
        let current = v1::ResourceCapacity {
            resource: name.to_owned(),
            capacity: amount(totals.capacity.into()),
            allocated: amount(totals.allocated.into()),
            busy_percent,
            ..Default::default()
        };
        Row { current, subject: SeriesSubject::Cluster, amount }
    });
    let bytes = |disk_mib| disk(Capacity { disk_mib, ..Capacity::default() }.into());
    let of_pools = state.pools().into_iter().filter_map(|pool| {
        let current = v1::ResourceCapacity {
            resource: "pool".to_owned(),
            pool: pool.name.to_string(),
            capacity: bytes(pool.allocatable_mib),
            allocated: bytes(pool.allocated_mib),
            busy_percent: Some(saturating_u32(pool.usage?.used_percent())),
            ..Default::default()
        };
        Some(Row { current, subject: SeriesSubject::Pool(pool.id), amount: disk })
    });
    of_hosts.into_iter().chain(of_pools).collect()
}

/// Adds up pairs of used amount and size; `None` without a size.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast saturates")]
fn percent(parts: impl Iterator<Item = (f32, f32)>) -> Option<u32> {
    let (used, size) = parts.fold((0.0, 0.0), |sum, part| (sum.0 + part.0, sum.1 + part.1));
    (size > 0.0).then(|| (100.0 * used / size).round() as u32)
}

impl Row {
    /// Adds the history and the trend. Blocks on file I/O.
    fn forecast(
        self,
        monitor: &Monitor,
        others: &[v1::CapacityForecast],
        window: Window,
    ) -> io::Result<v1::ResourceCapacity> {
        let Row { current: mut row, subject, amount } = self;
        let now_s = window.to_s;
        let local = monitor.read(subject, window.step, window.from_s, now_s)?;
        let mut samples: Vec<_> =
            local.into_iter().map(|(at_s, it)| (at_s, amount(it.into()))).collect();
        for other in others {
            let same = other
                .resources
                .iter()
                .filter(|it| it.resource == row.resource && it.pool == row.pool);
            // Each node counts days back from its own clock.
            let local_s = |at_s: u64| now_s.saturating_sub(other.at.saturating_sub(at_s));
            samples.extend(same.flat_map(|it| &it.measured).map(|it| (local_s(it.at), it.value)));
        }
        let peaks = capacity::daily_peaks(samples, now_s);
        let (trend, allocated) = (Trend::fit(&peaks), row.allocated);
        [row.earliest_days, row.full_in_days, row.latest_days] = match trend {
            // Such as the disks of hosts that use only pools.
            _ if row.capacity <= 0.0 && allocated <= 0.0 => [None; 3],
            Some(trend) => trend.days_until(allocated, row.capacity),
            None => [(allocated >= row.capacity).then_some(0); 3],
        };
        if let Some(trend) = trend {
            let ahead = |days| point(now_s + u64::from(days) * DAY_S, trend.point(allocated, days));
            row.points = (0..=DAYS_AHEAD).map(ahead).collect();
            row.growth_per_month = Some(trend.per_day * MONTH_DAYS);
        }
        row.measured =
            peaks.into_iter().map(|(at, value)| v1::MeasuredPoint { at, value }).collect();
        Ok(row)
    }
}
