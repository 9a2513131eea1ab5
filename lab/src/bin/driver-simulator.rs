//! A simulated host as a separate process. It is both the host's driver and its guard, which kills guests when the
//! host's lease expires. It takes the same options as other drivers.
#![allow(clippy::print_stderr, reason = "stderr is the driver's log")]

use std::{net::SocketAddr, path::PathBuf, process::ExitCode, sync::Arc, time::Duration};

use anyhow::{Context, Result};
use clap::Parser;
use domain::{
    Fence,
    host::Capacity,
    id::{BootId, PoolId, VmId},
    name::Name,
};
use drivers::{
    Guard, protocol,
    simulator::{Options, Simulator, StateDirectories, sample_devices},
};
use guard::Request;
use rustix::fs::{FlockOperation, flock};
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader},
    net::{TcpListener, UnixListener, UnixStream},
    signal::unix::{SignalKind, signal},
};

/// Runs instances on one simulated host for a NovaCron node.
#[derive(Parser)]
#[command(version)]
struct Arguments {
    /// The Unix socket on which the node finds this driver.
    #[arg(long, value_name = "PATH")]
    socket: PathBuf,
    /// The directory for instances, which a power cut clears.
    #[arg(long, value_name = "DIRECTORY")]
    state: PathBuf,
    /// `simulator:DIRECTORY`: the directory for data that survives a power cut.
    #[arg(long, value_name = "URI")]
    uri: String,
    /// `simulator:ADDRESS:PORT`: the address for incoming migrations.
    #[arg(long, value_name = "URI")]
    migration_uri: String,
    /// The socket on which it also serves as the host's guard.
    #[arg(long, value_name = "PATH")]
    guard: PathBuf,
    /// Ignored; other drivers use it.
    #[arg(long)]
    virt_type: Option<String>,
    /// `NAME=DIRECTORY`. All hosts see the same pool under a name, and the directory is not used.
    #[arg(long = "pool")]
    pools: Vec<String>,
    /// With it the host has networks. Its guests have no devices to attach there.
    #[arg(long, value_name = "PATH")]
    network_socket: Option<PathBuf>,
}

/// The latency of a normal call, long enough to overlap with faults. A few calls are so slow that the calling node may
/// have lost the host's lease meanwhile.
const LATENCY_MS_MAX: u64 = 50;
const SLOW_PER_MILLE: u64 = 50;
/// More slow calls when the bug `IgnoresFence` is injected: only a call that outlives its lease reveals it.
const SLOW_WITHOUT_FENCES_PER_MILLE: u64 = 250;
const COPY_MS: u64 = 1_000;

/// The start of the log line with the number of crashed guests.
const CRASH_LOG_PREFIX: &str = "guests that crashed: ";

#[tokio::main]
async fn main() -> ExitCode {
    match run(Arguments::parse()).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{error:#}");
            ExitCode::FAILURE
        }
    }
}

async fn run(arguments: Arguments) -> Result<()> {
    std::fs::create_dir_all(&arguments.state)?;
    let lock = std::fs::File::create(arguments.state.join("lock"))?;
    flock(&lock, FlockOperation::NonBlockingLockExclusive).context("a driver runs already")?;
    let strip_scheme = |uri: &str| uri.strip_prefix("simulator:").map(str::to_owned);
    let durable = strip_scheme(&arguments.uri).context("--uri is for another driver")?.into();
    let address: SocketAddr = strip_scheme(&arguments.migration_uri)
        .context("--migration-uri is for another driver")?
        .parse()?;
    let boot = std::fs::read_to_string("/proc/sys/kernel/random/boot_id")?;
    let boot: BootId = boot.trim().parse()?;
    let defaults = Options::default();
    let options = Options {
        seed: u64::from(std::process::id()),
        latency_ms_max: LATENCY_MS_MAX,
        slow_per_mille: match guard::InjectedBug::IgnoresFence.is_active() {
            true => SLOW_WITHOUT_FENCES_PER_MILLE,
            false => SLOW_PER_MILLE,
        },
        migration_ms: COPY_MS,
        address: Some(address.to_string()),
        guard_socket: Some(arguments.guard.clone()),
        pools: arguments.pools.iter().map(|it| pool(it)).collect::<Result<_>>()?,
        has_networks: arguments.network_socket.is_some(),
        has_foreign_guest: true,
        devices: sample_devices(),
        // Enough for all the VMs that hours of a fault test leave behind.
        capacity: Capacity { cpu_millicores: 4_000_000, ..defaults.capacity },
        ..defaults
    };
    let directories = StateDirectories { volatile: arguments.state, durable };
    let host = Arc::new(Simulator::open(options, boot, directories)?);
    let migrations = TcpListener::bind(address).await?;
    let _ = std::fs::remove_file(&arguments.guard);
    let guard_listener = UnixListener::bind(&arguments.guard)?;
    tokio::select! {
        ended = protocol::serve(host.clone(), &arguments.socket) => ended?,
        ended = host.receive_guests(migrations) => ended?,
        ended = serve_guard(&host, guard_listener) => ended?,
        ended = crash_guests(&host) => ended?,
        () = enforce_leases(&host) => {}
    }
    Ok(())
}

/// Parses `NAME=DIRECTORY`. The pool's id is derived from its name.
fn pool(text: &str) -> Result<(Name, PoolId)> {
    let (name, _) = text.split_once('=').context("--pool needs NAME=DIRECTORY")?;
    let id = name.bytes().fold(0_u128, |id, byte| id.rotate_left(8) ^ u128::from(byte));
    Ok((Name::new(name)?, uuid::Uuid::from_u128(id).to_string().parse()?))
}

fn vm_ids(vms: &[String]) -> Vec<VmId> {
    vms.iter().filter_map(|vm| vm.parse().ok()).collect()
}

/// Ends guests whose lease has expired, as a guard does.
async fn enforce_leases(host: &Simulator) {
    loop {
        tokio::time::sleep(Duration::from_millis(100)).await;
        host.check_deadline();
    }
}

/// Crashes all guests on each SIGUSR1, and logs their number.
async fn crash_guests(host: &Simulator) -> std::io::Result<()> {
    let mut signals = signal(SignalKind::user_defined1())?;
    while signals.recv().await.is_some() {
        eprintln!("{CRASH_LOG_PREFIX}{}", host.crash_all());
    }
    Ok(())
}

/// Serves the guard's protocol.
async fn serve_guard(host: &Arc<Simulator>, listener: UnixListener) -> std::io::Result<()> {
    loop {
        let (stream, _) = listener.accept().await?;
        let host = host.clone();
        tokio::spawn(async move {
            // After an error or timeout, the client sees that it got no response.
            let _ = tokio::time::timeout(Duration::from_secs(1), respond(&host, stream)).await;
        });
    }
}

async fn respond(host: &Simulator, stream: UnixStream) -> std::io::Result<()> {
    let mut stream = BufReader::new(stream);
    let mut line = String::new();
    stream.read_line(&mut line).await?;
    let done = match line.trim_end().parse::<Request>() {
        Ok(Request::Ready) => Ok(String::new()),
        Ok(Request::RetainLimits(vms)) => {
            let retained = host.retain_limits(&vm_ids(&vms)).await;
            retained.map(|()| String::new()).map_err(|error| error.to_string())
        }
        Ok(Request::LimitVms(until, vms)) => {
            let limited = host.limit_vms(until, &vm_ids(&vms)).await;
            limited.map(|()| String::new()).map_err(|error| error.to_string())
        }
        Ok(Request::Hold(warrant)) => {
            let held = host.renew(warrant).await;
            held.map(|level| level.as_str().to_owned()).map_err(|error| error.to_string())
        }
        Ok(Request::MayExecute(lease, _)) => {
            let admitted = host.check_guard_allows(Fence::from_u64(lease));
            admitted.map(|()| String::new()).map_err(|error| error.to_string())
        }
        Ok(Request::KillAll) => {
            host.kill_all().await.map(|()| String::new()).map_err(|error| error.to_string())
        }
        Ok(Request::Dismiss(lease)) => {
            let dismissed = host.dismiss(lease).await;
            dismissed.map(|()| String::new()).map_err(|error| error.to_string())
        }
        Err(error) => Err(error),
    };
    let reply = match done {
        Ok(reply) => format!("ok {reply}"),
        Err(reason) => format!("no {}", reason.replace('\n', " ")),
    };
    stream.write_all(format!("{}\n", reply.trim_end()).as_bytes()).await
}
