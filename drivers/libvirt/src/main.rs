//! The libvirt driver: runs instances on one host, for the node on the same machine.
//!
//! All calls on an instance are serialised here. Each is checked against the highest fence seen for that instance,
//! which is on disk before libvirt is called. A call can outlive its caller and even this process, so a late call must
//! find the fence already raised.

mod adopt;
mod background;
mod calls;
mod context;
mod disk;
mod guest;
mod host;
mod host_shutdown;
mod inspect;
mod instance;
mod instance_locks;
mod kernel_limits;
mod libvirt;
mod migration;
mod network;
mod overview;
mod problems;
mod progress;
mod rate_limits;
mod reconfigure;
mod record;
mod store;
mod transfer;

use std::{path::PathBuf, process::ExitCode, sync::Arc};

use anyhow::{Context, Result};
use clap::Parser;
use rustix::fs::{FlockOperation, flock};

use host::LibvirtHost;
use libvirt::event;
use store::pools;

const SYSTEM_LIBVIRT: &str = "qemu:///system";

/// Runs instances on one host through libvirt, for a NovaCron node on the same machine.
#[derive(Parser)]
#[command(version)]
struct Options {
    /// The Unix socket to listen on, for the node.
    #[arg(long, value_name = "PATH")]
    socket: PathBuf,
    /// The directory for disks, consoles, images and the fence record. Keep the path short: the paths of
    /// QEMU's sockets in it are limited to 107 characters.
    #[arg(long, value_name = "DIRECTORY")]
    state: PathBuf,
    /// The libvirt connection.
    #[arg(long, value_name = "URI", default_value = SYSTEM_LIBVIRT)]
    uri: String,
    /// The accelerator: `kvm`, or `qemu` for emulation. It is not detected, because KVM can be unusable
    /// even if /dev/kvm opens.
    #[arg(long, value_name = "TYPE", default_value = "kvm", value_parser = ["kvm", "qemu"])]
    virt_type: String,
    /// The URI at which other hosts reach this libvirt for live migration. `qemu+tls://h1/system` is
    /// encrypted, `qemu+tcp://h1/system` is not. Without it, no guest can migrate to this host.
    #[arg(long, value_name = "URI")]
    migration_uri: Option<String>,
    /// A pool with its mount point, `rbd:POOL?user=NAME` for Ceph, or `lvm:GROUP`; repeat for more.
    /// `novacron node make-pool` prepares a pool.
    #[arg(long = "pool", value_name = "NAME=LOCATION", value_parser = pools::parse)]
    pools: Vec<(domain::name::Name, drivers::pool::Location)>,
    /// The socket of the host's guard. Guests then run only with the guard's permission.
    #[arg(long, value_name = "PATH")]
    guard: Option<PathBuf>,
    /// The socket of the host's `novacron-net`. Without it, guests cannot use networks that span hosts, or VLANs.
    #[arg(long, value_name = "PATH")]
    network_socket: Option<PathBuf>,
    /// The directory in which libvirt keeps the state of TPMs, if that is not the usual one for the URI.
    #[arg(long, value_name = "DIRECTORY", env = "NOVACRON_TPM_STATE")]
    tpm_state: Option<PathBuf>,
    /// The directory in which libvirt keeps the log of each domain.
    #[arg(long, value_name = "DIRECTORY", env = "NOVACRON_DOMAIN_LOGS")]
    #[arg(default_value = "/var/log/libvirt/qemu")]
    domain_logs: PathBuf,
    /// A kind of devices that guests may get, with its entry of `[host.devices]` as JSON; repeat for more.
    #[arg(long = "device", value_name = "KIND=JSON", value_parser = guest::devices::parse_offer)]
    devices: Vec<(domain::name::Name, drivers::device::Offer)>,
    /// Extend this pool over its whole LUN, and exit. `novacron node grow-pool` runs this beside the host's driver.
    #[arg(long, value_name = "lvm:GROUP", hide = true)]
    grow_pool: Option<drivers::pool::lvm::VolumeGroup>,
}

fn main() -> ExitCode {
    // No colours: the log goes to a file.
    let log = tracing_subscriber::fmt().with_writer(std::io::stderr).with_target(false);
    log.with_ansi(false).init();
    match run(Options::parse()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            tracing::error!("{error:#}");
            ExitCode::FAILURE
        }
    }
}

fn run(options: Options) -> Result<()> {
    if let Some(group) = options.grow_pool {
        return store::lvm::grow_pool(group, &options.state);
    }

    // The node disables transparent huge pages, and child processes inherit that. Enable them again for a session
    // libvirtd and its guests.
    if let Err(error) = rustix::thread::disable_transparent_huge_pages(false) {
        tracing::warn!(%error, "cannot enable transparent huge pages for guests");
    }
    transfer::reuse_buffers();
    std::fs::create_dir_all(&options.state)
        .with_context(|| format!("cannot create {}", options.state.display()))?;
    let lock = std::fs::File::create(options.state.join("lock"))?;
    flock(&lock, FlockOperation::NonBlockingLockExclusive).map_err(|_| {
        anyhow::anyhow!(
            "another driver already uses {}; each host has only one driver",
            options.state.display()
        )
    })?;
    // Any other libvirt is a user's own, or is on another machine.
    if options.uri == SYSTEM_LIBVIRT {
        kernel_limits::raise();
    }
    event::start_event_loop()?;
    let host = Arc::new(LibvirtHost::open(&options)?);
    host.listen()?;
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        // Each call into libvirt holds one of these for as long as it takes.
        .max_blocking_threads(host.host.limits.total())
        .enable_all()
        .build()?;
    let cleanup_host = LibvirtHost::clone(&host);
    // Remove unused project networks: an earlier driver process may have died before it did.
    runtime.spawn(async move {
        cleanup_host
            .run_read_only(|ctx| {
                ctx.nics().remove_idle_networks();
                Ok(())
            })
            .await
    });
    runtime.spawn(LibvirtHost::clone(&host).run_background_tasks());
    runtime.spawn(LibvirtHost::clone(&host).record_running_guests());
    runtime.spawn(LibvirtHost::clone(&host).receive_layers());
    runtime.spawn(LibvirtHost::clone(&host).save_tpms());
    runtime.spawn(LibvirtHost::clone(&host).replug_usb_devices());
    let cleaning = host.host.clone();
    std::thread::spawn(move || cleaning.clean_devices());
    if options.network_socket.is_some() {
        runtime.spawn(LibvirtHost::clone(&host).connect_taps_of_new_processes());
    }
    tracing::info!(uri = options.uri, "the driver is ready");
    runtime.block_on(drivers::protocol::serve(host, &options.socket))?;
    Ok(())
}
