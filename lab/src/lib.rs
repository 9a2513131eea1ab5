//! Clusters of real processes on one machine. The demo, tests and fault tests all use this harness.
//!
//! A lab stops each process that it started by its pid, even after a panic. It keeps all files in its own directory, so
//! that several labs can run on one machine. As root, tests and fault runs also get namespaces of their own.

mod ceph;
mod cleanup;
mod cluster;
mod device_host;
mod disk;
mod driver;
mod fault;
mod guard;
mod guest;
mod host_process;
mod hypervisor;
mod isolation;
mod kept_logs;
mod net_process;
mod network;
mod node;
mod pki;
pub mod power;
mod programs;
mod qemu;
mod records;
mod root;
pub mod rpc;
mod san;
mod seed;
mod simulated_cloud;
mod watchdog;

pub use ::guard::InjectedBug;
pub use ceph::{Ceph, CephClient, is_possible as ceph_is_possible};
pub use cleanup::{clean_up, sweep};
pub use cluster::{
    COLLECTOR, Cluster,
    clients::{status, step_start_us},
    free_address,
    options::{ClusterOptions, Fencing, Hosts, Profile, Storage, Traces},
};
pub use device_host::DeviceHost;
pub use disk::{BlockedWrite, is_possible as disks_are_possible};
pub use driver::DriverHost;
pub use drivers::simulator::Execution;
pub use fault::{
    INJECTED_PANIC,
    cgroup::{Limit, LimitedProcess, is_possible as limits_are_possible},
    damage::BitFlip,
    packet_delay::{DelayStats, PacketDelay, is_possible as late_packets_are_possible},
    proxy::Proxy,
    syncs::{SyncFault, SyncFaultInjector, is_possible as tampered_syncs_are_possible},
    wall_clock::{WallClock, frozen_clock_env, is_possible as wall_clocks_are_possible},
};
pub use guest::{Guest, idle_kernel};
pub use hypervisor::is_possible;
pub use isolation::{isolate_test, needs_isolation, run_isolated};
pub use network::{Place, duplication_is_possible, is_possible as bridges_are_possible};
pub use programs::built_programs;
pub use records::{
    ExecutionRecord, HostRecords,
    execution_history::{ExecutionHistory, Interval},
    ledger::Ledger,
};
pub use san::{SanHost, is_possible as san_is_possible};
pub use seed::seed;
pub use simulated_cloud::{SimulatedCloud, VENDORS, Vendor, VendorRegion};
pub use watchdog::Watchdog;

/// The variables with which guestfish uses the appliance of `lab/guestfish`. It is emulated, like the labs' guests.
#[must_use]
pub fn guestfish_environment() -> [(&'static str, String); 2] {
    let appliance = concat!(env!("CARGO_MANIFEST_DIR"), "/../target/guestfish");
    [
        ("LIBGUESTFS_PATH", appliance.to_owned()),
        ("LIBGUESTFS_BACKEND_SETTINGS", "force_tcg".to_owned()),
    ]
}
