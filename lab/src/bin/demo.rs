//! `make demo`: a three-node cluster on this machine, shown step by step.
#![allow(clippy::print_stdout, clippy::print_stderr, reason = "the demo prints its steps")]

use std::{
    io::Write,
    path::{Path, PathBuf},
    process::{Command, ExitCode, Stdio},
    time::{Duration, Instant},
};

use anyhow::{Context, Result, bail};
use clap::{Parser, builder::FalseyValueParser};
use client::{
    Client,
    v1::{self, vms_client::VmsClient},
};
use novacron_lab::{Cluster, ClusterOptions, Fencing, Guest, Hosts, clean_up, is_possible, sweep};

/// How long a guest may take to boot without acceleration, on a busy machine.
const BOOT_TIMEOUT: Duration = Duration::from_secs(180);
const VMS: [&str; 3] = ["web-1", "web-2", "db-1"];

/// Runs three nodes on this machine, each with its own hypervisor. Real VMs boot, stop, start and are deleted,
/// two reach each other across hosts, and the leader is killed. `make demo` builds it and installs what it needs.
#[derive(Parser)]
struct Arguments {
    /// Simulated hosts, which need no hypervisor
    #[arg(long, env = "SIM", value_parser = FalseyValueParser::new())]
    simulated: bool,
    /// Exit at the end, and fail if this machine cannot run real VMs
    #[arg(long, env = "ONCE", value_parser = FalseyValueParser::new())]
    once: bool,
    /// Only clean up after the demos and tests that crashed
    #[arg(long)]
    down: bool,
    /// Clean up only the lab in this directory
    #[arg(requires = "down")]
    lab: Option<PathBuf>,
}

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    if arguments.down {
        let ended = arguments.lab.as_deref().map_or_else(sweep, clean_up);
        println!("ended {ended} processes that a demo had left behind");
        return ExitCode::SUCCESS;
    }
    let runtime = match tokio::runtime::Builder::new_multi_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => {
            eprintln!("cannot start: {error}");
            return ExitCode::FAILURE;
        }
    };
    match runtime.block_on(demo_until_interrupted(&arguments)) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("\nthe demo failed: {error:#}");
            ExitCode::FAILURE
        }
    }
}

/// Prints each step with its duration.
struct StepPrinter(Instant);

impl StepPrinter {
    fn done(&mut self, what: &str) {
        println!("  {:>6.1} s  {what}", self.0.elapsed().as_secs_f64());
        self.0 = Instant::now();
    }
}

/// Runs the demo. Ctrl-C drops the cluster at any moment, which stops all its processes.
async fn demo_until_interrupted(arguments: &Arguments) -> Result<()> {
    tokio::select! {
        ended = demo(arguments) => ended,
        interrupted = tokio::signal::ctrl_c() => {
            println!("\nending everything …");
            Ok(interrupted?)
        }
    }
}

async fn demo(&Arguments { simulated, once, .. }: &Arguments) -> Result<()> {
    let real = match is_possible() {
        Ok(()) => !simulated,
        Err(reason) if simulated => {
            println!("simulated hosts, as asked ({reason})");
            false
        }
        Err(reason) if once => bail!("no real VMs: {reason}"),
        Err(reason) => {
            println!("NO REAL VMS: {reason}\nContinuing with simulated hosts.");
            false
        }
    };
    let programs = std::env::current_exe()?.parent().context("no directory")?.to_owned();
    let begun = Instant::now();
    let mut steps = StepPrinter(begun);
    println!("A NovaCron cluster of three nodes on this machine:\n");
    let guest = real.then(|| Guest::build(&programs)).transpose()?;
    if real {
        steps.done("the guest's kernel and initrd are built");
    }
    let mut step_begun = Instant::now();
    let hosts = if real { Hosts::Real } else { Hosts::Simulated };
    let options = ClusterOptions {
        fencing: Fencing::Watchdogs,
        networks: real,
        ..ClusterOptions::new(3, hosts, programs.clone())
    };
    let started = Cluster::start(options, |step| {
        println!("  {:>6.1} s  … {step}", step_begun.elapsed().as_secs_f64());
        step_begun = Instant::now();
    });
    let mut cluster = started.await?;
    let hosts = if real { "a hypervisor" } else { "a simulated host" };
    steps.done(&format!("three nodes run, each with {hosts}, over mutual TLS"));
    let client = cluster.client()?;

    match &guest {
        Some(guest) => guest.import(&cluster, "tiny")?,
        None => drop(cluster.novacron(0, &["image", "create", "tiny"])?),
    }
    steps.done("the image `tiny` is imported");
    let mut operations = Vec::new();
    for name in VMS {
        operations.push(create_vm(&client, name).await?);
    }
    for operation in operations {
        await_operation(&client, &operation).await?;
    }
    steps.done("three VMs run");
    if real {
        for name in VMS {
            let vm = get_vm(&client, name).await?;
            await_console(&client, name, &format!("GUEST-UP id={}", vm.id)).await?;
        }
        steps.done("each guest has booted and printed its id on its serial console");
    }
    println!("\n{}", cluster.novacron(0, &["vm", "list", "-o", "wide"])?);

    steps.0 = Instant::now();
    cluster.novacron(0, &["vm", "stop", "web-1"])?;
    steps.done("web-1 was asked to shut down, and did");
    cluster.novacron(0, &["vm", "start", "web-1"])?;
    steps.done("web-1 runs again");
    cluster.novacron(0, &["vm", "delete", "db-1"])?;
    steps.done("db-1 is deleted");

    if real {
        ping_across_hosts(&cluster, &client, &programs).await?;
        steps.done("a guest on h1 has pinged one on h2, over the network `lab`");
    }

    cluster.await_voters(3).await?;
    steps.done("all three nodes vote: any one may be lost");
    let leader = cluster.leader().await?.context("there is no leader")?;
    let before = all_guests(&cluster);
    cluster.kill(leader)?;
    println!("            the leader, n{}, is killed", leader + 1);
    steps.0 = Instant::now();
    let survivor = (leader + 1) % 3;
    let client = cluster.client()?;
    let vm = v1::VmSpec { host: format!("h{}", survivor + 1), ..spec() };
    let operation = create_vm_with(&client, "after", vm).await?;
    await_operation(&client, &operation).await?;
    steps.done("another node leads, and a new VM runs");
    if real {
        let after = all_guests(&cluster);
        if !before.iter().all(|pid| after.contains(pid)) {
            bail!("a guest was lost with the leader");
        }
        println!("            no guest was affected: {} keep running", before.len());
    }
    cluster.start_node(leader)?;
    cluster.await_ready(leader).await?;
    steps.done("the killed node is back and has caught up");
    println!("\nAll of it took {:.0} s.", begun.elapsed().as_secs_f64());
    if once {
        return Ok(());
    }
    print_next_steps(&cluster, &programs);
    std::future::pending().await
}

async fn ping_across_hosts(cluster: &Cluster, client: &Client, programs: &Path) -> Result<()> {
    cluster.novacron(0, &["network", "create", "lab"])?;
    for (name, host) in [("left", "h1"), ("right", "h2")] {
        let nics = vec![v1::Nic { network: "lab".to_owned(), ..Default::default() }];
        let (host, cmdline) = (host.to_owned(), "g.dhcp=1 g.tick=0".to_owned());
        let operation =
            create_vm_with(client, name, v1::VmSpec { nics, host, cmdline, ..spec() }).await?;
        await_operation(client, &operation).await?;
    }
    let address = get_vm(client, "right")
        .await?
        .addresses
        .into_iter()
        .next()
        .context("right has no address")?;
    let begun = Instant::now();
    while begun.elapsed() < BOOT_TIMEOUT {
        let mut console = Command::new(programs.join("novacron"));
        console.args(["vm", "console", "left"]).env("NOVACRON_ACCESS", cluster.access_file());
        let mut console =
            console.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn()?;
        writeln!(
            console.stdin.take().context("the console has no input")?,
            "ping -c 1 -W 1 {address}"
        )?;
        if String::from_utf8_lossy(&console.wait_with_output()?.stdout)
            .contains("1 packets received")
        {
            return Ok(());
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    bail!("left did not reach right within {BOOT_TIMEOUT:?}")
}

fn print_next_steps(cluster: &Cluster, programs: &Path) {
    println!("\nThe cluster stays up. The API, gRPC and REST over TLS:");
    for endpoint in &cluster.access.endpoints {
        println!("  https://{endpoint}");
    }
    println!(
        "The admin credential is in {}. Try, in another terminal:",
        cluster.access_file().display()
    );
    println!("  export NOVACRON_ACCESS={}", cluster.access_file().display());
    println!("  export PATH={}:$PATH", programs.display());
    println!("  novacron cluster status");
    println!("  novacron vm create mine --image tiny --memory 96 --nic none");
    println!("  novacron vm logs mine -f");
    println!("  novacron event list -f");
    println!("Ctrl-C ends everything and leaves nothing behind.");
}

fn spec() -> v1::VmSpec {
    v1::VmSpec { vcpus: 1, memory_mib: 96, image: "tiny".to_owned(), ..Default::default() }
}

async fn create_vm(client: &Client, name: &str) -> Result<String> {
    create_vm_with(client, name, spec()).await
}

async fn create_vm_with(client: &Client, name: &str, spec: v1::VmSpec) -> Result<String> {
    let request = v1::CreateVmRequest {
        mutation: client.new_mutation().await?,
        name: name.to_owned(),
        spec: Some(spec),
        ..Default::default()
    };
    let call = client
        .call(request, async |channel, request| VmsClient::new(channel).create_vm(request).await);
    Ok(call.await?.operation)
}

async fn await_operation(client: &Client, operation: &str) -> Result<()> {
    let ended = client.wait(operation, BOOT_TIMEOUT, |_| ()).await?;
    if ended.status != "done" {
        bail!("{} of {} is {}: {}", ended.kind, ended.vm, ended.status, ended.message);
    }
    Ok(())
}

async fn get_vm(client: &Client, name: &str) -> Result<v1::Vm> {
    let request = v1::GetVmRequest { vm: name.to_owned(), ..Default::default() };
    let call = client
        .call(request, async |channel, request| VmsClient::new(channel).get_vm(request).await);
    Ok(call.await?)
}

async fn await_console(client: &Client, name: &str, text: &str) -> Result<()> {
    let begun = Instant::now();
    while begun.elapsed() < BOOT_TIMEOUT {
        let request = v1::GetConsoleLogRequest {
            vm: name.to_owned(),
            bytes_max: 1 << 20,
            ..Default::default()
        };
        let log = client.call(request, async |channel, request| {
            VmsClient::new(channel).get_console_log(request).await
        });
        if log.await?.text.contains(text) {
            return Ok(());
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    bail!("{name} did not print {text:?} within {BOOT_TIMEOUT:?}")
}

fn all_guests(cluster: &Cluster) -> Vec<i32> {
    (0..3).flat_map(|node| cluster.guest_pids(node)).collect()
}
