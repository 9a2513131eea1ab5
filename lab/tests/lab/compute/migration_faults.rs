//! Exactly one guest is left after any fault during a live migration.
//!
//! A trial migrates the guest `idle` or `busy` between two of three real hosts (index 0 is `h1`), with one `Case`: a
//! fault and its moment. The migration must complete or roll back. A `TickingGuest` prints consecutive numbers (ticks)
//! and writes them to a shared disk; `duplicate_evidence` is empty unless it ran twice at once.

use std::time::{Duration, Instant};

use client::{Client, v1};
use eventually::LIMIT;
use novacron_lab::{Cluster, Fencing, InjectedBug, Proxy};

use crate::{
    compute::migration_cases::{Case, MigrationNodes, When},
    harness::get,
    tally::{Failure, Tally},
    ticking_guest::{TickingGuest, can_run, get_operation, migrate, real_cluster},
};

/// The number of trials on one cluster with the same guests.
const TRIALS_PER_CLUSTER: usize = 40;
/// Slow enough for a fault to hit the copy, MiB/s.
const BANDWIDTH: u32 = 24;
/// The busy guest keeps rewriting 16 MiB.
const BUSY_CMDLINE: &str = "g.dirty=16";

/// The monitor commands for diagnosing a stalled guest.
const MONITOR_COMMANDS: [&str; 4] = ["info status", "info registers", "info lapic", "info pic"];

struct Trials {
    cluster: Cluster,
    client: Client,
    tally: Tally,
}

/// A failure with its diagnostics.
type TrialFailure = (Failure, String);

impl Trials {
    /// Runs one migration with one fault. Returns a summary of how it ended.
    async fn run(&mut self, guest: &mut TickingGuest, case: Case) -> Result<String, TrialFailure> {
        if !guest.keeps_ticking(&self.cluster, 3).await {
            return Err(self.classify_stall(guest, "no ticks before the migration".to_owned()));
        }
        let (moves_before, boots_before) = (moves(guest)?, guest.consoles.boots());
        let source = guest.host(&self.client).await;
        let target = (source + 1 + fastrand::usize(0..2)) % 3;
        let at = MigrationNodes {
            source,
            target,
            leader: self.cluster.leader().await.unwrap().unwrap_or(source),
        };
        let proxy = case
            .message()
            .map(|injection| self.cluster.inject_rpc_fault(target, injection).unwrap());
        let to = format!("h{}", target + 1);
        let operation = migrate(&self.client, &guest.name, &to, BANDWIDTH).await;
        let (seen, reached) = match case.when {
            When::Step(step, delay_ms) => {
                let mut seen = self.await_step(guest, &operation, step).await?;
                // Without a delay, inject at once: some steps are short.
                if delay_ms > 0 {
                    tokio::time::sleep(Duration::from_millis(delay_ms)).await;
                    seen = get_operation(&self.client, &operation).await.unwrap_or(seen);
                }
                (seen, true)
            }
            When::Switch | When::Message => {
                let proxy = proxy.as_ref().expect("the case needs a proxy");
                self.await_message(guest, &operation, proxy).await?
            }
        };
        let fault = case.fault;
        let injected =
            fault.inject(&mut self.cluster, &self.client, &guest.id, at, &operation).await;
        let hit_step = match case.when {
            When::Switch if reached => Some("switch"),
            When::Switch | When::Message | When::Step(..) => (!seen.done).then_some(&*seen.step),
        };
        self.tally.record_hit(fault, hit_step, injected.hit && reached);
        let ended = self.await_end(guest, case, (injected.killed_node, proxy), &operation).await?;
        self.tally.record_end(&ended.status);
        self.await_one_instance(guest, &operation).await?;
        if !guest.keeps_ticking(&self.cluster, 3).await {
            let diagnostics = self.diagnostics(guest, &operation).await;
            return Err(self.classify_stall(guest, diagnostics));
        }
        let evidence = guest.duplicate_evidence(&self.cluster);
        if !evidence.is_empty() {
            let diagnostics = self.diagnostics(guest, &operation).await;
            return Err((Failure::Duplicated, format!("{evidence:#?}\n{diagnostics}")));
        }
        if let Some(reason) = guest.ran_before_switch(&self.cluster, &ended, target) {
            return Err((Failure::Duplicated, reason));
        }
        let (moves, boots) = (moves(guest)? - moves_before, guest.consoles.boots() - boots_before);
        Ok(format!("{}, moves {moves}, boots {boots}: {}", ended.status, ended.message))
    }

    /// Classifies a guest that has stopped ticking.
    fn classify_stall(&self, guest: &mut TickingGuest, diagnostics: String) -> TrialFailure {
        match guest.diagnose(&self.cluster) {
            Ok(output) => (Failure::Corrupted, output),
            Err(reason) => (Failure::Lost, format!("{reason}\n{diagnostics}")),
        }
    }

    /// Waits for a migration to end. After the fault's duration, restarts a killed node, heals the links and removes
    /// the proxy.
    async fn await_end(
        &mut self,
        guest: &mut TickingGuest,
        case: Case,
        to_heal: (Option<usize>, Option<Proxy>),
        operation: &str,
    ) -> Result<v1::Operation, TrialFailure> {
        let (watching, mut to_heal) = (Instant::now(), Some(to_heal));
        loop {
            guest.consoles.open_new(&self.cluster, &guest.id);
            let processes = (0..3).map(|node| self.cluster.guest_pids_of(node, &guest.id).len());
            let processes: usize = processes.sum();
            // Two are normal during a migration: one on the source and one on the target.
            if processes > 2 {
                return Err((Failure::Duplicated, format!("{processes} processes of one guest")));
            }
            let seen = get_operation(&self.client, operation).await;
            let ended = seen.as_ref().is_some_and(|seen| seen.done);
            if (watching.elapsed() > case.duration() || ended)
                && let Some((node, proxy)) = to_heal.take()
            {
                drop(proxy);
                self.cluster.heal_partitions().unwrap();
                if let Some(node) = node {
                    self.cluster.start_node(node).unwrap();
                    self.cluster.await_ready(node).await.unwrap();
                }
            }
            if let Some(seen) = seen.clone().filter(|seen| seen.done) {
                return match &*seen.status {
                    "done" | "rolled_back" => Ok(seen),
                    _ => Err((Failure::Stuck, self.diagnostics(guest, operation).await)),
                };
            }
            if watching.elapsed() > LIMIT {
                let seen = seen.map(|seen| seen.status);
                let diagnostics = self.diagnostics(guest, operation).await;
                return Err((
                    Failure::Stuck,
                    format!("it was {seen:?} for {LIMIT:?}\n{diagnostics}"),
                ));
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    /// Waits until the proxy has injected its fault or the migration has ended. Returns the operation, and whether the
    /// fault was injected.
    async fn await_message(
        &self,
        guest: &TickingGuest,
        operation: &str,
        proxy: &Proxy,
    ) -> Result<(v1::Operation, bool), TrialFailure> {
        let started = Instant::now();
        loop {
            let reached = proxy.injected().unwrap().is_some();
            let seen = get_operation(&self.client, operation).await;
            if let Some(seen) = seen.filter(|seen| reached || seen.done) {
                return Ok((seen, reached));
            }
            if started.elapsed() > LIMIT {
                let diagnostics = self.diagnostics(guest, operation).await;
                let what = format!("no message and no end within {LIMIT:?}\n{diagnostics}");
                return Err((Failure::Stuck, what));
            }
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }

    /// Waits until a step has begun, even if it has ended again. Returns the operation.
    async fn await_step(
        &self,
        guest: &TickingGuest,
        operation: &str,
        step: &str,
    ) -> Result<v1::Operation, TrialFailure> {
        let started = Instant::now();
        while started.elapsed() < LIMIT {
            if let Some(seen) = get_operation(&self.client, operation).await
                && (seen.done || seen.steps.iter().any(|begun| begun.name == step))
            {
                return Ok(seen);
            }
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        let diagnostics = self.diagnostics(guest, operation).await;
        Err((Failure::Stuck, format!("the step {step} does not begin\n{diagnostics}")))
    }

    /// Waits until the guest runs, and only the VM's host has a process and files for it.
    async fn await_one_instance(
        &self,
        guest: &TickingGuest,
        operation: &str,
    ) -> Result<(), TrialFailure> {
        let started = Instant::now();
        loop {
            let vm = get(&self.client, &guest.name).await.unwrap();
            let host = vm.host.trim_start_matches('h').parse::<usize>().map_or(0, |n| n - 1);
            let count = |node| self.cluster.guest_pids_of(node, &guest.id).len();
            let guests: Vec<usize> = (0..3).map(count).collect();
            let files =
                |node| usize::from(self.cluster.instance_directory(node, &guest.id).exists());
            let instances: Vec<usize> = (0..3).map(files).collect();
            let only_on_host = |seen: &[usize]| seen.iter().sum::<usize>() == 1 && seen[host] == 1;
            if vm.phase == "running" && only_on_host(&guests) && only_on_host(&instances) {
                return Ok(());
            }
            if started.elapsed() > LIMIT {
                let what = format!("{vm:?}, {guests:?} guests, {instances:?} instances");
                let diagnostics = self.diagnostics(guest, operation).await;
                return Err((Failure::Lost, format!("{what}\n{diagnostics}")));
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    /// Collects diagnostics for a failed migration.
    async fn diagnostics(&self, guest: &TickingGuest, operation: &str) -> String {
        let mut text = format!("{:#?}\n", get_operation(&self.client, operation).await);
        text += &format!("{:#?}\n", self.cluster.execution_history(&guest.id));
        for node in 0..3 {
            let uri = self.cluster.libvirt_uri(node).unwrap();
            let ask = |command: &[&str]| {
                let mut virsh = self.cluster.host_command(node, "timeout");
                let output =
                    virsh.args(["10", "virsh", "-c", &uri]).args(command).output().unwrap();
                String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
            };
            text += &(ask(&["list", "--all"]) + &ask(&["domjobinfo", &guest.id]));
            // Ask twice: only a difference shows whether its CPU makes progress.
            for command in MONITOR_COMMANDS.repeat(2) {
                text += &ask(&["qemu-monitor-command", &guest.id, "--hmp", command]);
            }
            let log = self.cluster.log(node) + &self.cluster.driver_log(node);
            let last: Vec<&str> = log.lines().rev().take(40).collect();
            let last = last.into_iter().rev().collect::<Vec<_>>().join("\n");
            text += &format!("n{}:\n{last}\n", node + 1);
        }
        text
    }
}

fn moves(guest: &mut TickingGuest) -> Result<usize, TrialFailure> {
    guest.consoles.migrations().map_err(|reason| (Failure::Duplicated, reason))
}

/// Runs trials on a new cluster, alternating between an idle guest and one that writes memory. Stops at the first
/// failure. Returns the number of trials.
async fn run_segment(cases: &[Case], tally: Tally) -> (usize, Tally) {
    let cluster = real_cluster(Fencing::None, InjectedBug::Nothing).await;
    let client = cluster.client().unwrap();
    let disk = || vec![v1::Disk { size_mib: 32 }];
    let mut guests = [
        TickingGuest::create(&client, "idle", "", disk()).await,
        TickingGuest::create(&client, "busy", BUSY_CMDLINE, disk()).await,
    ];
    let mut trials = Trials { cluster, client, tally };
    let mut done = 0;
    for (turn, case) in cases.iter().enumerate() {
        let [one, other] = &mut guests;
        let (guest, bystander) = if turn % 2 == 0 { (one, other) } else { (other, one) };
        let started = Instant::now();
        done += 1;
        println!("{} guest: {case} …", guest.name);
        let mut ended = trials.run(guest, *case).await;
        bystander.consoles.open_new(&trials.cluster, &bystander.id);
        let evidence = bystander.duplicate_evidence(&trials.cluster);
        if ended.is_ok() && !evidence.is_empty() {
            ended = Err((Failure::Duplicated, format!("the other guest: {evidence:#?}")));
        }
        match ended {
            Ok(ended) => println!("  {ended} ({:.1?})", started.elapsed()),
            Err((mut failure, mut what)) => {
                if failure == Failure::Lost
                    && let Some(output) = guest.consoles.crash_message()
                {
                    (failure, what) = (Failure::Corrupted, output);
                }
                println!("  {failure:?}: {what}");
                trials.tally.record_failure(failure, format!("{case}: {what}"));
                break;
            }
        }
    }
    for node in 0..3 {
        let log = trials.cluster.log(node);
        assert!(!log.contains("panicked"), "{log}");
    }
    (done, trials.tally)
}

/// Injects faults at every moment of a migration. `MIGRATION_FAULTS=N` sets the number of cases, `SEED` their order,
/// and `MIGRATION_ONLY=Link` selects them by name.
#[tokio::test(flavor = "multi_thread")]
async fn exactly_one_guest_is_left_after_any_fault() {
    if !can_run("faults in migrations of real guests") {
        return;
    }
    let number = |name: &str, default: u64| {
        std::env::var(name).ok().and_then(|text| text.parse().ok()).unwrap_or(default)
    };
    let seed = novacron_lab::seed();
    println!("SEED={seed}");
    fastrand::seed(seed);
    let only = std::env::var("MIGRATION_ONLY").unwrap_or_default();
    let all = Case::all().into_iter().filter(|case| case.to_string().contains(&only));
    let mut all: Vec<Case> = all.collect();
    let count = usize::try_from(number("MIGRATION_FAULTS", 5)).unwrap();
    let mut cases = Vec::new();
    // Shuffle each round, so that each case meets both guests.
    while cases.len() < count && !all.is_empty() {
        fastrand::shuffle(&mut all);
        cases.extend(&all);
    }
    cases.truncate(count);
    let mut tally = Tally::default();
    let mut rest = &cases[..];
    while !rest.is_empty() {
        let done;
        (done, tally) = run_segment(&rest[..rest.len().min(TRIALS_PER_CLUSTER)], tally).await;
        rest = &rest[done..];
        println!("{tally}");
    }
    let failures = tally.failures();
    assert!(failures.is_empty(), "SEED={seed}: {failures:#?}");
}
