//! Copies the CPU usage of rented VMs from their cloud's monitoring into this node's usage files. That can cost money,
//! so it is done hourly, and only for projects that ask for it. A VM that was made smaller is read every ten minutes.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use domain::{
    State,
    id::{HostId, InstanceId, VmId},
    instance::Phase,
};
use drivers::Retry;
use futures_util::future::join_all;

use crate::{
    context::{LocalHost, NodeContext},
    monitor::{downsized_vms, report_shortages},
    periodic::PeriodicTask,
    series::{Sample, Step},
};

const STEP_S: u64 = Step::Minutes10.seconds();
const HOUR_S: u64 = 3_600;
/// Clouds publish values late, so a reading repeats this much of the previous one.
const OVERLAP_S: u64 = 2 * STEP_S;
/// The limits of one reading; see [`drivers::Market::cpu_history`].
const PERIOD_MAX_S: u64 = 3 * HOUR_S;
const BATCH_MAX: usize = 100;
/// Timeout of a reading. The driver gives up earlier, with a better message.
const TIMEOUT: Duration = Duration::from_secs(70);

#[derive(Default)]
pub(crate) struct CloudUsage {
    /// The number of the last ten minutes in which nothing was left to read.
    step: u64,
    cursors: BTreeMap<VmId, Cursor>,
}

/// The progress for one machine. Times are Unix seconds.
#[derive(Clone, Copy)]
struct Cursor {
    zone: HostId,
    instance: InstanceId,
    /// Clouds report shares of this, so values from before a resize must not be read.
    vcpus: u32,
    is_downsized: bool,
    /// The start of the next reading.
    from_s: u64,
    tried_s: u64,
}

impl Cursor {
    const fn is_due(&self, now_s: u64) -> bool {
        let interval_s = if self.is_downsized { STEP_S } else { HOUR_S };
        self.tried_s / interval_s != now_s / interval_s && self.from_s < now_s
    }
}

impl PeriodicTask for CloudUsage {
    const NAME: &str = "cloud_usage";
    const EVERY: Duration = Duration::from_secs(10);
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        let state = context.store.view().state.clone();
        let now_s = state.last_wall_ms / 1_000;
        if now_s / STEP_S == self.step {
            return;
        }
        let mut zones: Vec<Arc<LocalHost>> = context.zones.all();
        zones.retain(|zone| {
            state.hosts.get(&zone.id).is_some_and(|it| it.node == context.store.node())
        });
        self.update_cursors(&state, &zones, now_s);
        let batches: Vec<_> = zones.iter().map(|zone| self.take_due(zone.id, now_s)).collect();
        if batches.iter().all(|batch| batch.len() < BATCH_MAX) {
            self.step = now_s / STEP_S;
        }
        let mut reads = Vec::new();
        for (zone, batch) in zones.iter().zip(batches) {
            reads.push(async move {
                let imported = import(context, zone, batch, now_s).await;
                let step = context.problems.host(zone, "read the CPU usage of rented VMs");
                let retry = Retry::After(Duration::from_secs(STEP_S));
                step.report_with(retry, imported).unwrap_or_default()
            });
        }
        let read = join_all(reads).await.concat();
        let next_s = (now_s - now_s % STEP_S).saturating_sub(OVERLAP_S);
        for vm in &read {
            self.cursors.entry(*vm).and_modify(|cursor| cursor.from_s = cursor.from_s.max(next_s));
        }
        report_shortages(context, read).await;
    }
}

impl CloudUsage {
    fn update_cursors(&mut self, state: &State, zones: &[Arc<LocalHost>], now_s: u64) {
        let downsized: BTreeMap<_, _> = downsized_vms(state).collect();
        let instances = zones.iter().flat_map(|zone| state.instances_on(zone.id));
        let cursors = instances.filter(|it| it.phase == Phase::Running).filter_map(|instance| {
            let advice = downsized.get(&instance.vm);
            let is_downsized = advice.is_some();
            if !is_downsized && !state.is_metered(state.vms.get(&instance.vm)?) {
                return None;
            }
            let (vm, zone, vcpus) = (instance.vm, instance.host, instance.current_rental()?.vcpus);
            let old = self.cursors.get(&vm).filter(|old| {
                (old.instance, old.vcpus) == (instance.id, vcpus) && old.from_s <= now_s
            });
            let sized_s = advice.map_or(now_s, |advice| advice.since_wall_ms / 1_000);
            let (from_s, tried_s) = old.map_or((sized_s, sized_s), |old| (old.from_s, old.tried_s));
            Some((vm, Cursor { zone, instance: instance.id, vcpus, is_downsized, from_s, tried_s }))
        });
        self.cursors = cursors.collect();
    }

    /// Returns a zone's next batch. VMs that were made smaller come first, and then those that have waited longest.
    fn take_due(&mut self, zone: HostId, now_s: u64) -> Vec<(VmId, Cursor)> {
        let due = self.cursors.iter_mut().filter(|(_, it)| it.zone == zone && it.is_due(now_s));
        let mut due: Vec<_> = due.collect();
        due.sort_by_key(|(_, cursor)| (!cursor.is_downsized, cursor.tried_s));
        let batch = due.into_iter().take(BATCH_MAX).map(|(vm, cursor)| {
            cursor.tried_s = now_s;
            (*vm, *cursor)
        });
        batch.collect()
    }
}

/// Reads and stores the usage of a batch. Returns the VMs for which the cloud had values.
async fn import(
    context: &NodeContext,
    zone: &LocalHost,
    batch: Vec<(VmId, Cursor)>,
    now_s: u64,
) -> Result<Vec<VmId>, String> {
    let from_s = batch.iter().map(|(_, cursor)| cursor.from_s).min();
    let Some((market, from_s)) = zone.driver.market().zip(from_s) else { return Ok(Vec::new()) };
    let vms: Vec<VmId> = batch.iter().map(|(vm, _)| *vm).collect();
    let read = market.cpu_history(&vms, from_s.max(now_s.saturating_sub(PERIOD_MAX_S))..now_s);
    let timed_out = |_| format!("no response within {TIMEOUT:?}");
    let histories = tokio::time::timeout(TIMEOUT, read).await.map_err(timed_out)?;
    let (histories, monitor) = (histories.map_err(|error| error.message)?, context.monitor.clone());
    let stored = tokio::task::spawn_blocking(move || {
        for (vm, cursor) in batch {
            let Some(history) = histories.get(&vm) else { continue };
            let samples = history.range(cursor.from_s..).map(|(at_s, permille)| {
                let cpus = *permille as f32 * cursor.vcpus as f32 / 1_000.0;
                (*at_s, Sample { cpus, ..Sample::default() })
            });
            monitor.import(vm, &samples.collect::<Vec<_>>()).map_err(|error| error.to_string())?;
        }
        Ok(histories.into_keys().collect())
    });
    stored.await.map_err(|error| error.to_string())?
}
