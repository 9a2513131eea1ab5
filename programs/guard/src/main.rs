//! The guard of one host: kills the host's guests when the host cannot renew its lease, so that the cluster can safely
//! start them elsewhere.
//!
//! No other process can do that: the node may have stopped, and libvirt keeps guests running without node or driver.
//! The guard is a child of neither and uses no network and no libvirt. Once it has a deadline, it enforces it without
//! any other process.

mod guests;
mod process;
mod record;
mod rule;
mod self_test;
mod vm_deadlines;
mod watchdog;

use std::{
    io::{BufRead, BufReader, Write},
    os::unix::net::{UnixListener, UnixStream},
    path::{Path, PathBuf},
    process::ExitCode,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use anyhow::{Context, Result, bail, ensure};
use clap::Parser;
use guard::{FencingLevel, Renewal, Request, TIMEOUT, deadline, since_boot};
use guests::{Guest, Guests};
use parking_lot::Mutex;
use record::{HeldLease, LeaseFile};
use rule::{Rule, Standing};
use rustix::{
    mm::{MlockAllFlags, mlockall},
    process::{Resource, Rlimit, Signal, getrlimit, setrlimit},
};
use self_test::{DUMMY_ARGUMENT, run_dummy_guest, run_self_test};
use vm_deadlines::VmDeadlines;
use watchdog::Watchdog;

/// Ends the guests of one host when the host cannot renew its lease.
#[derive(Parser)]
#[command(version)]
struct Options {
    /// The Unix socket to listen on, for the node and the driver. The guard stores the last lease in a
    /// file beside it. Use a directory in /run.
    #[arg(long, value_name = "PATH")]
    socket: PathBuf,
    /// The directory with the host's instances: `bodies` in the state directory of its driver.
    #[arg(long = "bodies", value_name = "DIRECTORY")]
    instances: PathBuf,
    /// Use the kernel's `softdog` if it is loaded. It resets the machine if the guard hangs or cannot kill a
    /// guest. Without it, the cluster does not by default start this host's VMs elsewhere.
    #[arg(long)]
    softdog: bool,
    /// A further watchdog device that no other program uses, such as the hardware's /dev/watchdog. It also
    /// resets a machine whose kernel hangs, but only `softdog` is known to keep its time.
    #[arg(long, value_name = "DEVICE")]
    watchdog: Option<PathBuf>,
}

/// Interval between checks of the deadline and scans for guests to kill.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

fn main() -> ExitCode {
    if std::env::args().nth(1).as_deref() == Some(DUMMY_ARGUMENT) {
        return run_dummy_guest();
    }
    match run(&Options::parse()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            log(&format!("{error:#}"));
            ExitCode::FAILURE
        }
    }
}

/// Standard error is the log: the unit's journal.
#[allow(clippy::print_stderr, reason = "the guard avoids a logger, which could block it")]
fn log(what: &str) {
    eprintln!("novacron-guard: {what}");
}

fn run(options: &Options) -> Result<()> {
    // Lock the pages, so that the guard need not be paged in when the machine is out of memory.
    if let Err(error) = mlockall(MlockAllFlags::CURRENT | MlockAllFlags::FUTURE) {
        log(&format!("cannot lock its memory ({error}); set LimitMEMLOCK=infinity in the unit"));
    }

    // Each guest takes a file descriptor.
    let files = getrlimit(Resource::Nofile);
    let _ = setrlimit(Resource::Nofile, Rlimit { current: files.maximum, ..files });

    std::fs::create_dir_all(&options.instances)
        .with_context(|| format!("cannot create {}", options.instances.display()))?;
    let instances = options.instances.canonicalize()?;
    let guests = Guests::of(instances.clone());
    let record = LeaseFile::open(&options.socket.with_extension("state"))?;
    let held = record.read().context("cannot read the recorded lease")?;
    let stopping = Arc::new(AtomicBool::new(false));
    signal_hook::flag::register(Signal::TERM.as_raw(), stopping.clone())?;
    let vms = VmDeadlines::open(options.socket.with_extension("vms"))
        .context("cannot read the VMs' deadlines")?;
    let guard =
        Guard { record, vms, held: Mutex::new(held), guests, watchdogs: OnceLock::new(), stopping };
    std::thread::scope(|scope| {
        // Start this first: a restarted guard must enforce its deadline even if the rest fails.
        scope.spawn(|| guard.enforce_deadline());
        let listener = loop {
            match guard.listen(options, &instances) {
                Ok(listener) => break listener,
                Err(error) => log(&format!("{error:#}")),
            }
            if guard.held().is_none() {
                // There is no lease yet, so the cluster does not rely on this guard.
                std::process::exit(1);
            }
            std::thread::sleep(TIMEOUT);
        };
        for stream in listener.incoming().flatten() {
            if let Err(error) = guard.respond(&stream) {
                log(&format!("cannot respond to a request: {error}"));
            }
        }
    });
    Ok(())
}

/// Replaces the socket of an earlier guard. A socket's path exists before it accepts connections, so this listens on a
/// temporary path and then renames it.
fn listen_at(socket: &Path) -> std::io::Result<UnixListener> {
    let temporary = socket.with_extension("new");
    let _ = std::fs::remove_file(&temporary);
    let listener = UnixListener::bind(&temporary)?;
    std::fs::rename(&temporary, socket)?;
    Ok(listener)
}

/// Opens the device that the options name, and `softdog` unless that is it. The guard works without the latter.
fn arm_watchdogs(options: &Options) -> Result<Vec<Watchdog>> {
    let open = |device: &Path| {
        let watchdog = Watchdog::open(device)?;
        let effect = if watchdog.is_proof() {
            "resets the machine if this guard hangs"
        } else {
            "is fed, but not relied on: it may fire late, or stop when this guard is killed"
        };
        log(&format!("{} {effect}", device.display()));
        anyhow::Ok(watchdog)
    };

    let mut watchdogs = Vec::from_iter(options.watchdog.as_deref().map(open).transpose()?);
    if options.softdog && !watchdogs.iter().any(Watchdog::is_proof) {
        let device = watchdog::find_softdog().context("the module softdog is not loaded");
        match device.and_then(|device| open(&device)) {
            Ok(softdog) => watchdogs.push(softdog),
            Err(error) => log(&format!("has no watchdog that counts as proof: {error:#}")),
        }
    }
    Ok(watchdogs)
}

struct Guard {
    record: LeaseFile,
    /// `None` before the first lease since boot; until then the cluster does not know of this guard.
    held: Mutex<Option<HeldLease>>,
    vms: VmDeadlines,
    guests: Guests,
    /// Set once the watchdogs are armed.
    watchdogs: OnceLock<Vec<Watchdog>>,
    /// Set by SIGTERM.
    stopping: Arc<AtomicBool>,
}

impl Guard {
    fn held(&self) -> Option<HeldLease> {
        *self.held.lock()
    }

    /// Runs the self-test, arms the watchdog and opens the socket.
    fn listen(&self, options: &Options, instances: &Path) -> Result<UnixListener> {
        run_self_test(&self.guests, instances)?;
        if self.watchdogs.get().is_none() {
            let _ = self.watchdogs.set(arm_watchdogs(options)?);
        }
        let listener = listen_at(&options.socket)
            .with_context(|| format!("cannot listen on {}", options.socket.display()))?;
        log(&format!("guarding {}", instances.display()));
        Ok(listener)
    }

    fn rule(&self) -> Rule {
        Rule { held: self.held(), now: since_boot(), head_start: Duration::ZERO }
    }

    fn standing(&self, rule: Rule, guest: &Guest) -> Standing {
        rule.standing(guest.spared, self.vms.of(&guest.id))
    }

    /// Returns the worst standing of a guest that has not exited.
    fn worst_standing(&self, rule: Rule) -> Standing {
        let all = self.guests.tracked();
        let standings = all.iter().map(|tracked| self.standing(rule, &tracked.guest));
        standings.max().unwrap_or(Standing::Current)
    }

    /// Kills the guests whose leases have expired, and feeds the watchdog unless a guest depends on its reset.
    fn enforce_deadline(&self) {
        // In this order, so that a guest that begins to exit meanwhile is not missed.
        self.guests.scan();
        self.guests.scan_exiting();

        let mut was_expired = false;
        let mut head_start = Duration::ZERO;
        loop {
            std::thread::sleep(POLL_INTERVAL);
            if self.stopping.load(Ordering::SeqCst) {
                self.exit();
            }

            // It must not shrink while the guests free their memory.
            head_start = match self.rule().standing(false, None) {
                Standing::Current => Duration::ZERO,
                Standing::Late => head_start.max(self.head_start()),
                Standing::Expired => head_start,
            };
            let rule = Rule { head_start, ..self.rule() };
            let killed = self.kill_expired(rule);

            // Read the clock again: a scan can take long.
            if self.worst_standing(self.rule()) == Standing::Current {
                self.pet();
            }

            // Log last, since that can block.
            let is_expired = rule.standing(false, None) == Standing::Expired;
            match (was_expired, is_expired) {
                (false, true) => log("the lease was not renewed in time: ending the guests"),
                (true, false) => log("the lease was renewed"),
                (false, false) | (true, true) => {}
            }
            if killed > 0 {
                let cause = if is_expired { "" } else { "a site lease was not renewed in time: " };
                log(&format!("{cause}ended {killed} guests"));
            }
            was_expired = is_expired;
        }
    }

    /// Returns the number of newly killed guests.
    fn kill_expired(&self, rule: Rule) -> usize {
        if rule.standing(false, self.vms.earliest()) == Standing::Current {
            return 0;
        }

        // Kill before the scan, which can be slow. It finds guests that have not asked for permission yet.
        let is_expired = |guest: &Guest| {
            let rule = Rule { head_start: rule.head_start, ..self.rule() };
            self.standing(rule, guest) == Standing::Expired
        };
        let killed = self.guests.kill(is_expired);
        self.guests.scan();
        killed + self.guests.kill(is_expired)
    }

    fn head_start(&self) -> Duration {
        let all = self.guests.tracked();
        let protected = all.iter().filter(|tracked| !tracked.guest.spared);
        let guests_mib: Vec<_> = protected.map(|tracked| tracked.process.resident_mib()).collect();
        let cpus = rustix::thread::sched_getaffinity(None).map_or(1, |cpus| cpus.count());
        rule::head_start(&guests_mib, process::small_pages_mib(), cpus.into())
    }

    /// Decides whether a VM's paused guest may run under the host's current lease.
    fn admit(&self, vm: &str) -> Result<()> {
        let of_site = self.rule().standing(true, self.vms.of(vm));
        ensure!(of_site == Standing::Current, "the VM's site lease has expired");

        // Checked after the leases, so that this refusal proves them.
        self.guests.scan();
        let mut found = self.guests.tracked();
        found.retain(|tracked| tracked.guest.id == vm);
        ensure!(!found.is_empty(), guard::NO_GUEST);

        // Read the clock after the guest is tracked. Earlier feeds were then in time for it, and later ones consider it.
        let rule = self.rule();
        ensure!(
            found.iter().all(|tracked| self.standing(rule, &tracked.guest) == Standing::Current),
            "the host's lease is overdue; the guest can start once it is renewed"
        );

        // Checked last, so that a guard that stops after this check sees the guest and leaves the watchdog armed.
        ensure!(!self.stopping.load(Ordering::SeqCst), "the guard is stopping");
        Ok(())
    }

    fn watchdogs(&self) -> &[Watchdog] {
        self.watchdogs.get().map_or(&[], Vec::as_slice)
    }

    fn pet(&self) {
        // `softdog` is last in the list. Its feed must follow the check at once, and a BMC can take seconds.
        for watchdog in self.watchdogs().iter().rev() {
            if let Err(error) = watchdog.pet() {
                log(&format!("cannot reset the watchdog's timer: {error}"));
            }
        }
    }

    /// Exits. The watchdog stays armed while there is a guest to fence; restarting the guard in time prevents the
    /// reset.
    fn exit(&self) -> ! {
        self.guests.scan();
        let without_renewals = Rule { now: Duration::MAX, ..self.rule() };

        if self.worst_standing(without_renewals) == Standing::Current {
            for watchdog in self.watchdogs() {
                if let Err(error) = watchdog.disarm() {
                    log(&format!("cannot disarm the watchdog: {error}"));
                }
            }
        } else if !self.watchdogs().is_empty() {
            log("guests are running: without a guard the watchdog resets the machine soon");
        }
        std::process::exit(0)
    }

    fn respond(&self, stream: &UnixStream) -> Result<()> {
        stream.set_read_timeout(Some(TIMEOUT))?;
        stream.set_write_timeout(Some(TIMEOUT))?;
        let mut line = String::new();
        BufReader::new(stream).read_line(&mut line)?;
        let response =
            match line.parse().map_err(anyhow::Error::msg).and_then(|request| self.handle(request))
            {
                Ok(response) => format!("{}\n", format!("ok {response}").trim_end()),
                Err(reason) => format!("no {reason}\n"),
            };
        let mut stream = stream;
        stream.write_all(response.as_bytes())?;
        Ok(())
    }

    /// Handles a request and returns the text that follows `ok`.
    fn handle(&self, request: Request) -> Result<&'static str> {
        // Requests are handled one at a time, so a copy stays current. Holding the lock would block `enforce_deadline`.
        let current = self.held().unwrap_or_default();
        let next = match request {
            Request::Ready => return Ok(""),
            Request::MayExecute(lease, _)
                if current.kill_all || since_boot() >= current.until || lease != current.lease =>
            {
                bail!("the host's lease has expired, or a new one was granted since")
            }
            Request::MayExecute(_, vm) => return self.admit(&vm).map(|()| ""),
            Request::Hold(renewal) if renewal.lease < current.lease => {
                bail!("the host was given a new lease since")
            }
            Request::Hold(Renewal { lease, requested_at, ttl }) => {
                let until = deadline(requested_at, ttl);
                // Renewals of one lease may come in any order.
                let until = if lease == current.lease { until.max(current.until) } else { until };
                let has_watchdog = self.level(ttl) == FencingLevel::Watchdog;
                HeldLease { lease, until, kill_all: false, has_watchdog }
            }
            Request::KillAll => HeldLease { kill_all: true, ..current },
            Request::Dismiss(lease) if lease < current.lease => {
                bail!("the host was given a new lease since")
            }
            Request::Dismiss(_) => return self.dismiss(),
            Request::LimitVms(until, vms) => {
                return Ok(self.vms.extend(vms, until).map(|()| "")?);
            }
            Request::RetainLimits(vms) => return Ok(self.vms.retain(&vms).map(|()| "")?),
        };
        // Write the record first. Only a renewal may fail to be written: a restarted guard then kills guests earlier,
        // which is safe.
        if let Err(error) = self.record.write(next) {
            let renews = next.lease == current.lease
                && next.lease > 0
                && !next.kill_all
                && !current.kill_all;
            ensure!(renews, "cannot record the lease: {error}");
            log(&format!("cannot record the renewed lease: {error}"));
        }
        *self.held.lock() = Some(next);
        Ok(if next.has_watchdog { FencingLevel::Watchdog } else { FencingLevel::Guard }.as_str())
    }

    /// Returns to the state before the first lease since boot.
    fn dismiss(&self) -> Result<&'static str> {
        self.vms.retain(&[]).context("cannot remove the VMs' deadlines")?;
        self.record.clear().context("cannot remove the recorded lease")?;
        *self.held.lock() = None;
        log("this guard is no longer in use: guests are left alone");
        Ok("")
    }

    fn level(&self, ttl: Duration) -> FencingLevel {
        if self.watchdogs().iter().any(Watchdog::is_proof) {
            FencingLevel::with_watchdog(ttl)
        } else {
            FencingLevel::Guard
        }
    }
}
