//! Reports the usage of this node's hosts and their VMs, as far as alert rules need it.

use std::{
    collections::{BTreeMap, VecDeque},
    time::Duration,
};

use domain::{
    State,
    alert::{AlertCommand, Reading, Signal, Subject},
    envelope::Command,
    host::Host,
    id::VmId,
    instance::Phase,
    vm::VmSpec,
};
use planner::rebalance::demand;

use crate::{
    context::NodeContext,
    monitor::{SeriesSubject, hardware_of},
    periodic::PeriodicTask,
    series::Sample,
};

/// The samples of one minute. CPU usage is their mean, so that a short pause does not resolve an alert.
const WINDOW: usize = 6;
const BYTES_PER_MIB: f64 = 1_048_576.0;

#[derive(Default)]
pub(crate) struct Readings {
    /// The last samples, oldest first.
    windows: BTreeMap<SeriesSubject, VecDeque<Sample>>,
    /// The use of each guest's fullest file system, percent.
    file_systems: BTreeMap<VmId, u32>,
}

impl PeriodicTask for Readings {
    const NAME: &str = "readings";
    const EVERY: Duration = Duration::from_secs(10);

    async fn run(&mut self, context: &NodeContext) {
        let newest = context.monitor.newest();
        self.file_systems = context.monitor.file_systems();
        self.windows.retain(|subject, _| newest.contains_key(subject));
        for (subject, (_, sample)) in newest {
            let window = self.windows.entry(subject).or_default();
            window.push_back(sample);
            if window.len() > WINDOW {
                window.pop_front();
            }
        }

        let view = context.store.view();
        let state = &view.state;
        for host in context.hosts.iter().filter_map(|local| state.hosts.get(&local.id)) {
            let Some(readings) = state.readings_to_report(host.id, self.measure(state, host))
            else {
                continue;
            };
            let command = Command::Alert(AlertCommand::Measured { host: host.id, readings });
            if let Err(error) = context.store.propose_as_node(command).await {
                tracing::debug!(host = %host.name, %error, "cannot report the host's usage");
                return;
            }
        }
    }
}

impl Readings {
    /// Returns the readings of a host and its guests. A subject without a sample keeps its last ones, so that a restart
    /// of this node resolves no alert.
    fn measure(&self, state: &State, host: &Host) -> Vec<Reading> {
        let mut measured = vec![(Subject::Host(host.id), self.of_host(state, host))];
        let instances = state.instances_on(host.id).chain(state.instances_behind(host.id));
        for instance in instances.filter(|instance| instance.phase == Phase::Running) {
            measured.push((Subject::Vm(instance.vm), self.of_vm(instance.vm, &instance.spec)));
        }

        let mut readings = Vec::new();
        for (subject, values) in measured {
            let Some(values) = values else {
                let known = state.readings_of(host.id).iter();
                readings.extend(known.filter(|reading| reading.subject == subject).cloned());
                continue;
            };
            for (signal, value) in values {
                readings.push(Reading { signal, subject: subject.clone(), value });
            }
        }
        readings
    }

    #[expect(clippy::cast_precision_loss, reason = "a percentage has three digits")]
    fn of_host(&self, state: &State, host: &Host) -> Option<Vec<(Signal, i64)>> {
        let hardware = hardware_of(host)?;
        let idle = VecDeque::from([Sample::default()]);
        // A simulated host without guests has no sample.
        let is_empty = host.driver.as_str() == "simulator"
            && state.instances_on(host.id).all(|instance| instance.phase != Phase::Running);
        let window =
            self.windows.get(&SeriesSubject::Host(host.id)).or(is_empty.then_some(&idle))?;

        let used_mib = f64::from(window.back()?.memory_bytes) / BYTES_PER_MIB;
        let cpus = hardware.cpu_millicores as f32 / 1_000.0;
        let busy = mean(window, &|it| it.cpus);
        let wanted = mean(window, &|it| demand(it.cpus, it.waiting_cpus, it.cpus / cpus));
        Some(vec![
            (Signal::HostCpuPercent, percent(busy, cpus.into())),
            (Signal::HostMemoryPercent, percent(used_mib, hardware.memory_mib as f64)),
            (Signal::HostCpuDemandPercent, unlimited_percent(wanted, cpus.into())),
            (Signal::HostCpuPressurePercent, percent(mean(window, &|it| it.cpu_pressure), 100.0)),
            (
                Signal::HostMemoryPressurePercent,
                percent(mean(window, &|it| it.memory_pressure), 100.0),
            ),
            (Signal::HostIoPressurePercent, percent(mean(window, &|it| it.io_pressure), 100.0)),
        ])
    }

    fn of_vm(&self, vm: VmId, spec: &VmSpec) -> Option<Vec<(Signal, i64)>> {
        let window = self.windows.get(&SeriesSubject::Vm(vm))?;
        let mut values = vec![
            (Signal::VmCpuPercent, percent(mean(window, &|it| it.cpus), spec.vcpus.into())),
            (
                Signal::VmCpuWaitingPercent,
                percent(mean(window, &|it| it.waiting_cpus), spec.vcpus.into()),
            ),
        ];

        let needed_mib = f64::from(window.back()?.memory_needed_bytes) / BYTES_PER_MIB;
        if needed_mib > 0.0 {
            values.push((Signal::VmMemoryPercent, percent(needed_mib, spec.memory_mib.into())));
        }
        if let Some(used) = self.file_systems.get(&vm) {
            values.push((Signal::VmFileSystemPercent, (*used).into()));
        }
        Some(values)
    }
}

#[expect(clippy::cast_precision_loss, reason = "a window has six samples")]
fn mean(window: &VecDeque<Sample>, value: &dyn Fn(&Sample) -> f32) -> f64 {
    window.iter().map(|sample| f64::from(value(sample))).sum::<f64>() / window.len() as f64
}

/// At most 100: QEMU's own threads count for the VM too.
fn percent(used: f64, total: f64) -> i64 {
    unlimited_percent(used, total).min(100)
}

#[expect(clippy::cast_possible_truncation, reason = "the cast saturates")]
fn unlimited_percent(used: f64, total: f64) -> i64 {
    (used / total * 100.0).round() as i64
}
