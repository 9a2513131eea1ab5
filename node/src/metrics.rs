//! The node's metrics, and the response to a scrape.

mod backups;
mod cost;
mod networks;
mod rented;
mod vm_groups;

use std::{
    collections::BTreeMap,
    path::Path,
    sync::Arc,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use actors::LocalHost;
use domain::{
    State,
    alert::{AlertState, Severity},
    host,
    operation::Class,
    vm::Phase,
};
use raft_store::Store;
use telemetry::{
    Counter, Gauge, Histogram, Label, MetricDesc, ObservableCounter, Recorder, SECONDS,
    UpDownCounter,
};

const PROTOCOL: Label = Label {
    name: "face",
    values: "`grpc`, `rest`; `stream` for a change sent over the stream `Changes/MakeChanges`",
};
const METHOD: Label = Label {
    name: "method",
    values: "the methods of docs/reference/api.md, such as `Vms/CreateVm`; other paths, such as `/metrics`; `other`",
};
const CLASS: Label = Label {
    name: "class",
    values: "`vm-operations`, `migrations`, `monitoring-alerts`, `cost-analysis`",
};
const HOST: Label = Label { name: "host", values: "the host's name" };
const RESOURCE: Label =
    Label { name: "resource", values: "`cpu_millicores`, `memory_bytes`, `disk_bytes`" };

pub(crate) static REQUESTS: Counter<3> = Counter::new(
    "novacron_api_requests_total",
    "API requests that have received a response.",
    [
        PROTOCOL,
        METHOD,
        Label {
            name: "code",
            values: "the gRPC status code, such as `OK` or `NOT_FOUND`; REST responses are mapped to the same codes",
        },
    ],
);
pub(crate) static REQUEST_SECONDS: Histogram<2> = Histogram::new(
    "novacron_api_request_duration_seconds",
    "Time from an API request to the headers of its response.",
    [PROTOCOL, METHOD],
    SECONDS,
);
pub(crate) static REQUESTS_IN_FLIGHT: UpDownCounter<1> = UpDownCounter::new(
    "novacron_api_requests_under_way",
    "API requests that are being processed.",
    [PROTOCOL],
);
pub(crate) static WATCHERS: UpDownCounter<0> =
    UpDownCounter::new("novacron_watchers", "Open watches.", []);
pub(crate) static WATCH_EVENTS: Counter<0> =
    Counter::new("novacron_watch_events_total", "Events sent to watches.", []);

static BUILD_INFO: Gauge<1> = Gauge::new(
    "novacron_build_info",
    "Always 1. The label has the version.",
    [Label { name: "version", values: "the program's version" }],
);
static PROCESS_START_TIME: Gauge<0> = Gauge::new(
    "novacron_process_start_time_seconds",
    "Start time of the process, as a Unix timestamp.",
    [],
);
static PROCESS_CPU: ObservableCounter<0> = ObservableCounter::new(
    "novacron_process_cpu_seconds_total",
    "CPU time used by the process, in whole seconds.",
    [],
);
static RESIDENT_MEMORY: Gauge<0> =
    Gauge::new("novacron_process_resident_memory_bytes", "Resident memory of the process.", []);
static OPEN_FILES: Gauge<0> =
    Gauge::new("novacron_process_open_files", "File descriptors that the process has open.", []);
static DISK_BYTES: Gauge<1> = Gauge::new(
    "novacron_disk_bytes",
    "Size and free space of the file system with the data directory, without blocks reserved for root.",
    [Label { name: "what", values: "`total`, `free`" }],
);
static DATA_BYTES: Gauge<1> = Gauge::new(
    "novacron_data_bytes",
    "Disk space used by each part of the data directory.",
    [Label {
        name: "part",
        values: "`log`, `snapshot`, `state`, `images`, `drivers`, which holds the disks of VMs unless the host has its own `state_directory`",
    }],
);
static CERTIFICATE_EXPIRY: Gauge<0> = Gauge::new(
    "novacron_certificate_expiry_timestamp_seconds",
    "Expiry of the node's certificate, as a Unix timestamp. It is renewed long before.",
    [],
);
static LEASE_TIME: Gauge<0> = Gauge::new(
    "novacron_lease_time_seconds",
    "The cluster's lease time. It does not advance while there is no leader.",
    [],
);
static VMS: Gauge<1> = Gauge::new(
    "novacron_vms",
    "VMs in the cluster.",
    [Label { name: "phase", values: "the VM's phase, one of 13" }],
);
static HOSTS: Gauge<1> = Gauge::new(
    "novacron_hosts",
    "Hosts in the cluster.",
    [Label { name: "status", values: "`ready`, `lost`, `unattended`, `asleep`" }],
);
static HOSTS_ASLEEP: Gauge<0> = Gauge::new("novacron_hosts_asleep", "Hosts that sleep.", []);
static HOST_UP: Gauge<3> = Gauge::new(
    "novacron_host_up",
    "1 if the host holds its lease, 0 if it is lost; absent while it sleeps. Zones of providers have `novacron_provider_zones_unattended`.",
    [
        HOST,
        Label { name: "driver", values: "the host's driver" },
        Label { name: "schedule", values: "`open`, `cordoned`, `draining`, `drained`" },
    ],
);
static HOST_ALLOCATABLE: Gauge<2> = Gauge::new(
    "novacron_host_allocatable",
    "Capacity of a host that can be allocated to VMs.",
    [HOST, RESOURCE],
);
static HOST_ALLOCATED: Gauge<2> = Gauge::new(
    "novacron_host_allocated",
    "Capacity of a host that is allocated to VMs.",
    [HOST, RESOURCE],
);
static CLOCK_SKEW: Gauge<1> = Gauge::new(
    "novacron_node_clock_skew_seconds",
    "How far a node's clock is ahead of the leader's, in steps of 0.25 s. Reported every 30 s.",
    [Label { name: "name", values: "the node's name" }],
);
static CANARY_FAILURES: Gauge<1> =
    Gauge::new("novacron_canary_failures", "Consecutive failed canaries on a host.", [HOST]);
static ALERTS: Gauge<2> = Gauge::new(
    "novacron_alerts",
    "Alerts raised by the cluster's own rules.",
    [
        Label { name: "state", values: "`pending`, `firing`" },
        Label { name: "severity", values: "`info`, `warning`, `critical`" },
    ],
);
static GUARD_REMAINING: Gauge<1> = Gauge::new(
    "novacron_host_guard_remaining_seconds",
    "Time until the guard ends the guests of a host of this node, unless the lease is renewed.",
    [HOST],
);
static OPERATIONS_QUEUED: Gauge<1> =
    Gauge::new("novacron_operations_queued", "Operations that are waiting for a worker.", [CLASS]);
static QUEUE_AGE: Gauge<1> = Gauge::new(
    "novacron_operations_queue_age_seconds",
    "How long the next operation in the queue has been waiting, in lease time.",
    [CLASS],
);
static WORKERS: Gauge<1> =
    Gauge::new("novacron_workers", "How many operations may run at once.", [CLASS]);
static WORKERS_BUSY: Gauge<1> =
    Gauge::new("novacron_workers_busy", "Operations that are running.", [CLASS]);
static OPERATIONS_OPEN: Gauge<0> =
    Gauge::new("novacron_operations_open", "Operations that have not ended.", []);
static OPERATIONS_STUCK: Gauge<0> = Gauge::new(
    "novacron_operations_stuck",
    "Operations that are stuck: a user must retry, resume or abandon them.",
    [],
);
static LOCKS: Gauge<0> = Gauge::new("novacron_locks_held", "Locks that are held.", []);
static IMAGES: Gauge<0> = Gauge::new("novacron_images", "Images in the cluster.", []);

/// The metrics of this crate.
static NODE_METRICS: &[MetricDesc] = &[
    REQUESTS.desc(),
    REQUEST_SECONDS.desc(),
    REQUESTS_IN_FLIGHT.desc(),
    WATCHERS.desc(),
    WATCH_EVENTS.desc(),
    BUILD_INFO.desc(),
    PROCESS_START_TIME.desc(),
    PROCESS_CPU.desc(),
    RESIDENT_MEMORY.desc(),
    OPEN_FILES.desc(),
    DISK_BYTES.desc(),
    DATA_BYTES.desc(),
    CERTIFICATE_EXPIRY.desc(),
    LEASE_TIME.desc(),
    VMS.desc(),
    HOSTS.desc(),
    HOSTS_ASLEEP.desc(),
    HOST_UP.desc(),
    HOST_ALLOCATABLE.desc(),
    HOST_ALLOCATED.desc(),
    GUARD_REMAINING.desc(),
    OPERATIONS_QUEUED.desc(),
    QUEUE_AGE.desc(),
    WORKERS.desc(),
    WORKERS_BUSY.desc(),
    OPERATIONS_OPEN.desc(),
    OPERATIONS_STUCK.desc(),
    LOCKS.desc(),
    IMAGES.desc(),
    CLOCK_SKEW.desc(),
    ALERTS.desc(),
    CANARY_FAILURES.desc(),
];

/// Returns the metrics of all crates in a node.
#[must_use]
pub fn inventory() -> &'static [&'static [MetricDesc]] {
    static ALL: std::sync::OnceLock<[&[MetricDesc]; 11]> = std::sync::OnceLock::new();
    ALL.get_or_init(|| {
        [
            NODE_METRICS,
            rented::INVENTORY,
            cost::INVENTORY,
            backups::INVENTORY,
            networks::INVENTORY,
            vm_groups::INVENTORY,
            raft_store::metrics::INVENTORY,
            actors::metrics::INVENTORY,
            drivers::metrics::INVENTORY,
            cloud::INVENTORY,
            telemetry::INVENTORY,
        ]
    })
}

/// The sources from which a scrape samples its gauges.
pub(crate) struct ScrapeSources {
    pub(crate) store: Store,
    pub(crate) hosts: Vec<Arc<LocalHost>>,
    pub(crate) files: Arc<crate::files::IdentityFiles>,
    pub(crate) directory: std::path::PathBuf,
}

/// Installs the recorder. Call it first: series that are looked up earlier record nothing.
pub(crate) fn start() -> Option<Recorder> {
    Recorder::start(inventory())
}

impl ScrapeSources {
    /// Renders all metrics in Prometheus' text format. Reads files, so call it on a blocking thread.
    pub(crate) fn render(&self) -> String {
        let Some(recorder) = start() else { return String::new() };
        recorder.read(|| {
            raft_store::metrics::sample(&self.store);
            let view = self.store.view();
            sample_cluster(&view.state);
            rented::sample(&view.state);
            cost::sample(&view.state);
            backups::sample(&view.state);
            networks::sample(&view.state, &self.hosts);
            vm_groups::sample(&view.state);
            for host in &self.hosts {
                if let Some(remaining) = host.guard_time_left() {
                    GUARD_REMAINING.set([host.name.to_string()], remaining);
                }
            }
            sample_disk(&self.directory);
            sample_process();
            BUILD_INFO.set([env!("CARGO_PKG_VERSION")], 1_u32);
            if let Ok((_, expiry_s)) = self.files.certificate_validity_s() {
                CERTIFICATE_EXPIRY.set::<&str>([], u64::try_from(expiry_s).unwrap_or_default());
            }
        })
    }
}

fn sample_cluster(state: &State) {
    let seconds = Duration::from_millis;
    LEASE_TIME.set::<&str>([], seconds(state.now_ms));
    let mut phases =
        Phase::ALL.map(|phase| (phase, 0_usize)).into_iter().collect::<BTreeMap<_, _>>();
    for vm in state.vms.values() {
        *phases.entry(state.phase(vm)).or_default() += 1;
    }
    for (phase, count) in phases {
        VMS.set([phase.as_str()], count);
    }
    for status in host::Status::ALL {
        let count = state.hosts.values().filter(|host| host.status == status).count();
        HOSTS.set([status.as_str()], count);
    }
    HOSTS_ASLEEP.set::<&str>([], state.hosts_not_awake().filter(|it| it.is_asleep()).count());
    // Skip cloud zones, which are stored as hosts: they are limited by cost and have no capacity.
    for host in state.hosts.values().filter(|host| host.zone().is_none() && !host.is_asleep()) {
        let name = host.name.as_str();
        let labels = [name, host.driver.as_str(), host.schedule.as_str()].map(str::to_owned);
        HOST_UP.set(labels, host.is_reachable());
        for (gauge, amount) in [
            (&HOST_ALLOCATABLE, host.allocatable()),
            (&HOST_ALLOCATED, state.allocated_on(host.id)),
        ] {
            let set = |resource: &str, value: u64| {
                gauge.set([name.to_owned(), resource.to_owned()], value);
            };
            set("cpu_millicores", amount.cpu_millicores);
            set("memory_bytes", amount.memory_mib << 20);
            set("disk_bytes", amount.disk_mib << 20);
        }
    }
    for class in Class::ALL {
        let labels = [class.as_str()];
        let next = state.waiting(class).next();
        let age_ms = next.map_or(0, |next| state.now_ms.saturating_sub(next.accepted_ms));
        OPERATIONS_QUEUED.set(labels, state.waiting_count(class));
        QUEUE_AGE.set(labels, seconds(age_ms));
        WORKERS.set(labels, state.workers(class));
        WORKERS_BUSY.set(labels, state.busy_workers(class));
    }
    OPERATIONS_OPEN.set::<&str>([], state.unfinished_operation_count());
    OPERATIONS_STUCK.set::<&str>([], state.stuck_operation_count());
    for node in state.nodes.values() {
        if let Some(condition) = state.condition_of(node.id) {
            let ahead = Duration::from_millis(condition.clock_skew_ms.unsigned_abs()).as_secs_f64();
            let ahead = if condition.clock_skew_ms < 0 { -ahead } else { ahead };
            CLOCK_SKEW.set([node.name.to_string()], ahead);
        }
    }
    for alert_state in [AlertState::Pending, AlertState::Firing] {
        for severity in Severity::ALL {
            let alerts = state.alerts.values();
            let alerts =
                alerts.filter(|alert| alert.state == alert_state && alert.severity == severity);
            ALERTS.set([alert_state.as_str(), severity.as_str()], alerts.count());
        }
    }
    for (host, canary) in &state.canaries {
        if let Some(host) = state.hosts.get(host) {
            CANARY_FAILURES.set([host.name.to_string()], u64::from(canary.failures));
        }
    }
    LOCKS.set::<&str>([], state.locks.len());
    IMAGES.set::<&str>([], state.images.len());
}

fn sample_disk(directory: &Path) {
    if let Some(file_system) = actors::FsUsage::of(directory) {
        DISK_BYTES.set(["total"], file_system.total_bytes);
        DISK_BYTES.set(["free"], file_system.free_bytes);
    }
    for part in ["log", "snapshot", "state", "images", "drivers"] {
        DATA_BYTES.set([part], bytes_in(&directory.join(part)));
    }
}

/// Returns the disk space that a directory's files occupy, recursively.
fn bytes_in(directory: &Path) -> u64 {
    use std::os::unix::fs::MetadataExt;
    let entries = std::fs::read_dir(directory).into_iter().flatten().flatten();
    let bytes = entries.filter_map(|entry| {
        let metadata = entry.metadata().ok()?;
        Some(if metadata.is_dir() { bytes_in(&entry.path()) } else { metadata.blocks() * 512 })
    });
    bytes.sum()
}

fn sample_process() {
    let clock = rustix::time::clock_gettime(rustix::time::ClockId::ProcessCPUTime);
    let used = Duration::try_from(clock).unwrap_or_default();
    PROCESS_CPU.set::<&str>([], used.as_secs());
    let statm = std::fs::read_to_string("/proc/self/statm").unwrap_or_default();
    let pages = statm.split(' ').nth(1).and_then(|pages| pages.parse::<u64>().ok());
    RESIDENT_MEMORY.set::<&str>([], pages.unwrap_or_default() * rustix::param::page_size() as u64);
    OPEN_FILES.set::<&str>([], std::fs::read_dir("/proc/self/fd").map_or(0, Iterator::count));
    if let Some(started_at) = start_time() {
        PROCESS_START_TIME.set::<&str>([], started_at);
    }
}

/// Returns this process's start time since the Unix epoch.
fn start_time() -> Option<Duration> {
    let stat = std::fs::read_to_string("/proc/self/stat").ok()?;
    // The process name, in parentheses, may contain spaces.
    let ticks: u64 = stat.rsplit_once(')')?.1.split_whitespace().nth(19)?.parse().ok()?;
    let since_boot = Duration::from_millis(ticks * 1_000 / rustix::param::clock_ticks_per_second());
    let boot = rustix::time::clock_gettime(rustix::time::ClockId::Boottime);
    let ago = Duration::try_from(boot).ok()?.checked_sub(since_boot)?;
    SystemTime::now().duration_since(UNIX_EPOCH).ok()?.checked_sub(ago)
}
