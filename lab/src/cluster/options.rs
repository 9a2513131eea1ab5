//! Options for a lab's cluster.

use std::{net::SocketAddr, path::PathBuf};

use guard::InjectedBug;

/// The size and features of a lab's cluster.
#[derive(Clone, Debug)]
pub struct ClusterOptions {
    /// The number of nodes.
    pub nodes: usize,
    /// How many of them, the last ones, join as far nodes for the default project.
    pub far_nodes: usize,
    /// The kind of hosts.
    pub hosts: Hosts,
    /// The directory with the programs.
    pub programs: PathBuf,
    /// How each node keeps its data.
    pub storage: Storage,
    /// The log entries between two snapshots; `None` for the default of `storage`.
    pub snapshot_entries: Option<u64>,
    /// How real hosts are fenced. With any fencing, hosts in `Processes` can be rebooted as real ones can.
    pub fencing: Fencing,
    /// The bug to inject on purpose.
    pub bug: InjectedBug,
    /// The real host whose clock runs 10 % slow, for its node and its guard.
    pub slow_clock_host: Option<usize>,
    /// The real host that has the libvirt and QEMU of Debian 13.
    pub debian_13_host: Option<usize>,
    /// The space for disks that each real host claims to have, MiB. `None`: that of its file system.
    pub disk_mib: Option<u64>,
    /// Whether the wall clock of each node can be moved.
    pub movable_clocks: bool,
    /// The offset from the real time with which movable clocks begin, seconds.
    pub clock_offset_s: i64,
    /// Cluster settings that differ from their defaults.
    pub settings: Vec<(&'static str, u64)>,
    /// The nodes' timing.
    pub profile: Profile,
    /// Simulated hosts of each node besides its first.
    pub more_hosts: usize,
    /// Whether each node also has a real hypervisor (`r1`, `r2` …) beside its simulated host. These have no guards.
    pub with_hypervisors: bool,
    /// Whether each host runs `novacron-net`, and so has networks that span hosts. Only for `Real` and `Processes`.
    pub networks: bool,
    /// Whether real hosts also have the pool `ceph`, on a real Ceph.
    pub ceph: bool,
    /// The log level for JSON logs; `None` for text logs at `info`.
    pub json_log: Option<&'static str>,
    /// Where nodes export traces, if they do.
    pub traces: Option<Traces>,
    /// The binary of an earlier version, which each node runs until it is upgraded.
    pub previous_binary: Option<PathBuf>,
    /// Whether to prepare an extra node without a host, which can join and leave.
    pub extra_node: bool,
}

impl ClusterOptions {
    /// Returns the default options for `nodes` nodes, with the binaries in `programs`.
    #[must_use]
    pub fn new(nodes: usize, hosts: Hosts, programs: PathBuf) -> ClusterOptions {
        ClusterOptions {
            nodes,
            far_nodes: 0,
            hosts,
            programs,
            storage: Storage::default(),
            snapshot_entries: None,
            fencing: Fencing::default(),
            bug: InjectedBug::default(),
            slow_clock_host: None,
            debian_13_host: None,
            disk_mib: None,
            movable_clocks: false,
            clock_offset_s: 0,
            settings: Vec::new(),
            profile: Profile::default(),
            more_hosts: 0,
            with_hypervisors: false,
            networks: false,
            ceph: false,
            json_log: None,
            traces: None,
            previous_binary: None,
            extra_node: false,
        }
    }
}

/// Settings for exporting traces.
#[derive(Clone, Copy, Debug)]
pub struct Traces {
    /// The collector's address.
    pub collector: SocketAddr,
    /// The percentage of requests to trace; `None` for the default.
    pub percent: Option<u8>,
}

/// The timing and limits of nodes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Profile {
    /// Longer timeouts, for several nodes on one busy machine.
    #[default]
    Relaxed,
    /// The timing for separate machines. Also lifts the API's rate limit, and gives simulated hosts capacity for
    /// thousands of VMs.
    Normal,
}

/// The way in which the guests of unreachable hosts are ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Fencing {
    /// No fencing.
    #[default]
    None,
    /// Each real host has a guard, a process that kills its guests when the host's lease expires. It has no
    /// watchdog, so the cluster is set to trust it without one.
    Guards,
    /// Guards, each with a watchdog that cuts its host's power.
    Watchdogs,
    /// Guards without watchdogs, and fencing agents that cut the power of hosts.
    GuardsAndAgents,
}

/// The kind of a cluster's hosts. Each node has one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Hosts {
    /// Simulated; the nodes talk over loopback.
    Simulated,
    /// Simulated, each with an address of its own on a bridge, whose links can be cut.
    Bridged,
    /// Like `Bridged`, each with its own process for driver and guard. Guests survive node and driver.
    Processes,
    /// Real hypervisors, on the same bridge.
    Real,
}

/// How nodes keep their data.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Storage {
    /// In a directory of this machine.
    #[default]
    Directory,
    /// On a disk of its own whose power can be cut, with frequent snapshots.
    Disk,
}
