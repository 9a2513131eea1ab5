//! `novacron-net` connects the guests of one host. It makes the kernel match the plan that the node sends, and serves
//! DHCP and DNS from that plan.
//!
//! It needs neither the node nor a quorum. Its only state is the last plan: after a restart it reads the kernel and
//! changes what differs. Packets never pass through the process.

mod control;
mod kernel;
mod layout;
mod netlink;
mod netns;
mod nft;
mod program;
mod service;

use std::{
    fs::{DirBuilder, File},
    io::Write,
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
    process::ExitCode,
    time::{Duration, Instant},
};

use anyhow::{Context, Result};
use clap::Parser;
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use plumbing::{Durability, Replacement};

/// Connects the guests of one host to their networks.
#[derive(Parser)]
#[command(version)]
struct Options {
    /// The Unix socket to listen on, for the node and the driver. The last plan and the network
    /// namespaces are in a directory beside it. Use a directory in /run.
    #[arg(long, value_name = "PATH")]
    socket: PathBuf,
    /// The directory for the host's private key.
    #[arg(long, value_name = "DIRECTORY")]
    state: PathBuf,
    /// The UDP port of the tunnels to other hosts.
    #[arg(long, default_value_t = 4790, value_parser = clap::value_parser!(u16).range(1..))]
    port: u16,
    /// The file that names the DNS servers to which guests' queries are forwarded.
    #[arg(long, value_name = "PATH", default_value = "/etc/resolv.conf")]
    resolv_conf: PathBuf,
}

impl Options {
    /// The directory for everything that a reboot must remove.
    fn run_directory(&self) -> PathBuf {
        self.socket.with_extension("d")
    }
}

fn main() -> ExitCode {
    let Err(error) = run(Options::parse());
    log(&format!("{error:#}"));
    ExitCode::FAILURE
}

/// Standard error is the log: the unit's journal.
fn log(message: &str) {
    let _ = writeln!(std::io::stderr(), "novacron-net: {message}");
}

fn run(options: Options) -> Result<std::convert::Infallible> {
    let directory = options.run_directory();
    for path in [&directory, &options.state] {
        (DirBuilder::new().recursive(true).mode(0o700).create(path))
            .with_context(|| format!("cannot create {}", path.display()))?;
    }
    let _lock = lock(&directory)?;
    // Each namespace and each forwarded DNS query has sockets.
    let (_, highest) = getrlimit(Resource::RLIMIT_NOFILE)?;
    setrlimit(Resource::RLIMIT_NOFILE, highest, highest)?;
    let server = control::Server::listen(&options)?;
    server.serve(kernel::Kernel::open(options)?)
}

/// Waits briefly for the lock, because a child of a killed process shares it until the child calls `exec`.
fn lock(directory: &Path) -> Result<File> {
    const TIMEOUT: Duration = Duration::from_secs(3);
    const POLL_INTERVAL: Duration = Duration::from_millis(20);
    let (file, started) = (File::create(directory.join("lock"))?, Instant::now());
    while let Err(error) = file.try_lock() {
        if started.elapsed() > TIMEOUT {
            return Err(error)
                .context(format!("another novacron-net uses {}", directory.display()));
        }
        std::thread::sleep(POLL_INTERVAL);
    }
    Ok(file)
}

/// Replaces a file in one step. Only root can read it. With `sync`, a power cut cannot leave it empty.
fn write_atomically(path: &Path, content: &[u8], sync: bool) -> Result<()> {
    let durability = if sync { Durability::Content } else { Durability::Volatile };
    Replacement::new(path, durability)
        .temporary(path.with_extension("new"))
        .mode(0o600)
        .write(content)
        .with_context(|| format!("cannot write {}", path.display()))
}
