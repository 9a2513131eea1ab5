//! Samples the usage of this node's hosts and their VMs every 10 s, and the cluster's allocation every 10 minutes.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use domain::{
    State,
    id::{HostId, VmGroupId, VmId},
    instance::Phase,
};
use drivers::Retry;
use drivers::Usage;
use futures_util::{StreamExt, stream};

use crate::{
    context::{LocalHost, NodeContext, wall_ms},
    gate::TunnelledGuest,
    monitor::{SeriesSubject, machine_load},
    periodic::PeriodicTask,
    series::{self, Sample, Step},
};

#[derive(Default)]
pub(crate) struct Monitor {
    /// The previous counters, and when they were read.
    readings: BTreeMap<SeriesSubject, (Instant, Usage)>,
    /// Number of the last 10 s slot that was sampled.
    last_slot: u64,
    /// Number of the last ten minutes in which the allocation was recorded.
    last_allocation_step: u64,
    runs: u64,
}

impl PeriodicTask for Monitor {
    const NAME: &str = "monitor";
    const EVERY: Duration = Duration::from_secs(10);
    // The node flushes the history after this task has written its last samples.
    const STOPS_GRACEFULLY: bool = true;

    async fn run(&mut self, context: &NodeContext) {
        let at_s = wall_ms() / 1_000;
        let now = at_s / Step::Seconds10.seconds();
        if now == self.last_slot {
            return;
        }
        self.last_slot = now;
        let view = context.store.view();
        let readings = read_counters(&context.hosts, &view.state).await;
        let mut samples = BTreeMap::new();
        let mut next = BTreeMap::new();
        let mut file_systems = BTreeMap::new();
        for (subject, host, at, usage) in readings {
            if let SeriesSubject::Vm(vm) = subject
                && usage.file_system_percent > 0
            {
                file_systems.insert(vm, usage.file_system_percent);
            }
            if let Some((before, old)) = self.readings.get(&subject) {
                let sample = rates(*old, usage, at.duration_since(*before));
                samples.insert(subject, sample);
                // A simulated host's usage is the sum of its VMs' usage.
                if let Some(host) = host {
                    let total: &mut Sample = samples.entry(SeriesSubject::Host(host)).or_default();
                    *total = total.plus(sample);
                }
            }
            next.insert(subject, (at, usage));
        }
        self.readings = next;
        add_waits_of_machine(&context.hosts, &view.state, &mut samples);
        let (monitor, state) = (&context.monitor, &view.state);
        self.runs += 1;
        // Once an hour, but not at startup, when the node's state may still be incomplete.
        let is_sweep_due = self.runs.is_multiple_of(360);
        let allocation_step = at_s / Step::Minutes10.seconds();
        if self.runs > 1 && allocation_step != self.last_allocation_step {
            self.last_allocation_step = allocation_step;
            monitor.record_allocations(state, at_s);
        }
        for host in context.hosts.iter().filter_map(|local| state.hosts.get(&local.id)) {
            monitor.record_load(state, host, at_s, &samples);
        }
        monitor.record_file_systems(file_systems);
        monitor.record(at_s, samples);
        context
            .problems
            .task(Self::NAME, "write the usage history to disk")
            .report(monitor.write_batch());

        if is_sweep_due {
            let swept = series::sweep(&monitor.directory, |file| is_wanted(state, file));
            let step = context.problems.task(Self::NAME, "remove the usage history of deleted VMs");
            step.report_with(Retry::HOURLY, swept);
        }
    }
}

/// Adds the pressure and the waiting of their guests to the samples of real hosts. Blocks on file I/O.
fn add_waits_of_machine(
    hosts: &[std::sync::Arc<LocalHost>],
    state: &State,
    samples: &mut BTreeMap<SeriesSubject, Sample>,
) {
    let hosts = hosts.iter().filter_map(|local| state.hosts.get(&local.id));
    for host in hosts.filter(|host| host.driver.as_str() != "simulator") {
        let guests =
            state.instances_on(host.id).filter_map(|it| samples.get(&SeriesSubject::Vm(it.vm)));
        let waiting_cpus = guests.map(|sample| sample.waiting_cpus).fold(0.0, |sum, it| sum + it);

        if let Some(sample) = samples.get_mut(&SeriesSubject::Host(host.id)) {
            let [cpu_pressure, memory_pressure, io_pressure] =
                ["cpu", "memory", "io"].map(machine_load::pressure);
            *sample =
                Sample { waiting_cpus, cpu_pressure, memory_pressure, io_pressure, ..*sample };
        }
    }
}

/// Whether a file's subject still exists.
fn is_wanted(state: &State, file: &str) -> bool {
    match file.split_once('-') {
        Some(("vm", id)) => id.parse().is_ok_and(|id: VmId| state.vms.contains_key(&id)),
        Some(("host", id)) => id.parse().is_ok_and(|id: HostId| state.hosts.contains_key(&id)),
        Some(("group", id)) => {
            id.parse().is_ok_and(|id: VmGroupId| state.vm_groups.contains_key(&id))
        }
        // A pool may be unmounted for a while. Its file is removed after 30 days without a sample.
        Some(("pool", _)) => true,
        _ => file == "cluster",
    }
}

/// A reading: the subject, the simulated host to which it adds, the time, and the counters.
type Reading = (SeriesSubject, Option<HostId>, Instant, Usage);

/// Reads the counters of this machine and of all running guests.
async fn read_counters(hosts: &[std::sync::Arc<LocalHost>], state: &State) -> Vec<Reading> {
    /// Concurrent driver calls.
    const PARALLEL: usize = 16;
    /// Timeout of one call.
    const TIMEOUT: Duration = Duration::from_secs(5);
    /// Timeout of all calls together, so that the next run is not delayed.
    const TOTAL_TIMEOUT: Duration = Duration::from_secs(8);
    let end = tokio::time::Instant::now() + TOTAL_TIMEOUT;
    let machine = machine_load::usage();
    let mut readings = Vec::new();
    let mut guests = Vec::new();
    for local in hosts {
        let simulated =
            state.hosts.get(&local.id).is_none_or(|host| host.driver.as_str() == "simulator");
        if !simulated && let Some(usage) = machine {
            readings.push((SeriesSubject::Host(local.id), None, Instant::now(), usage));
        }
        let instances = state.instances_on(local.id).chain(state.instances_behind(local.id));
        for instance in instances.filter(|instance| instance.phase == Phase::Running) {
            let rented = TunnelledGuest::of(state, local, instance);
            let sum = (simulated && rented.is_none()).then_some(local.id);
            guests.push((local.clone(), instance.vm, sum, rented));
        }
    }
    let requests = stream::iter(guests).map(|(local, vm, host, rented)| async move {
        let usage = async {
            match rented {
                Some(guest) => guest.refresh().await,
                None => local.driver.usage(vm).await,
            }
        };
        let usage = tokio::time::timeout(TIMEOUT, usage).await.ok()?.ok()?;
        Some((SeriesSubject::Vm(vm), host, Instant::now(), usage))
    });
    let mut responses = requests.buffer_unordered(PARALLEL);
    while let Ok(Some(response)) = tokio::time::timeout_at(end, responses.next()).await {
        readings.extend(response);
    }
    readings
}

#[expect(
    clippy::cast_precision_loss,
    clippy::cast_possible_truncation,
    reason = "seven digits suffice"
)]
fn rates(old: Usage, new: Usage, elapsed: Duration) -> Sample {
    // A restarted guest's counters start from zero. A counter also drops when a disk or NIC is removed; its rate is
    // then 0.
    let old = if new.cpu_ns < old.cpu_ns { Usage::default() } else { old };
    let rate = |old: u64, new: u64| {
        let grown = new.saturating_sub(old);
        (grown as f64 / elapsed.as_secs_f64().max(0.001)) as f32
    };
    Sample {
        cpus: rate(old.cpu_ns, new.cpu_ns) / 1e9,
        memory_bytes: (new.memory_mib << 20) as f32,
        memory_needed_bytes: (new.memory_needed_mib << 20) as f32,
        disk_read: rate(old.disk_read_bytes, new.disk_read_bytes),
        disk_written: rate(old.disk_written_bytes, new.disk_written_bytes),
        network_received: rate(old.network_received_bytes, new.network_received_bytes),
        network_sent: rate(old.network_sent_bytes, new.network_sent_bytes),
        // Without a previous value, the waiting since the guest's start would count for this sample.
        waiting_cpus: if old.cpu_wait_ns == 0 {
            0.0
        } else {
            rate(old.cpu_wait_ns, new.cpu_wait_ns) / 1e9
        },
        ..Sample::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decreasing_counters_give_no_false_usage() {
        let old = Usage { cpu_ns: 5_000_000_000, network_sent_bytes: 1_000, ..Usage::default() };
        let elapsed = Duration::from_secs(10);
        for (new, cpus, sent, what) in [
            (
                Usage { cpu_ns: 15_000_000_000, network_sent_bytes: 3_000, ..old },
                1.0,
                200.0,
                "used",
            ),
            (
                Usage { cpu_ns: 15_000_000_000, network_sent_bytes: 10, ..old },
                1.0,
                0.0,
                "NIC removed",
            ),
            (Usage { cpu_ns: 1_000_000_000, network_sent_bytes: 10, ..old }, 0.1, 1.0, "restarted"),
        ] {
            let rates = rates(old, new, elapsed);
            assert_eq!((rates.cpus, rates.network_sent), (cpus, sent), "{what}");
        }
    }
}
