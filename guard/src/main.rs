//! The guard of one host: kills the host's guests when the host cannot renew its lease.
//!
//! No other process can: a stopped node fences nothing, and libvirt keeps guests running without node or driver. The
//! guard is a child of neither and uses no network and no libvirt. Once it has a deadline, it enforces it without any
//! other process.

mod guests;
mod record;
mod trial;
mod watchdog;

use std::{
    io::{BufRead, BufReader, Write},
    os::unix::net::{UnixListener, UnixStream},
    path::{Path, PathBuf},
    process::ExitCode,
    sync::{
        Arc, Mutex, OnceLock, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use anyhow::{Context, Result, bail, ensure};
use clap::Parser;
use guard::{Level, PATIENCE, Request, Warrant, deadline, may_pet, since_boot};
use guests::{Ending, Guests};
use record::{Held, Record};
use rustix::{
    mm::{MlockAllFlags, mlockall},
    process::Signal,
};
use trial::{VICTIM, pose, try_out};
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
    /// A watchdog device that no other program uses, such as /dev/watchdog. It resets the machine if the
    /// guard hangs or cannot kill a guest. Without it, these failures are not covered.
    #[arg(long, value_name = "DEVICE")]
    watchdog: Option<PathBuf>,
}

/// Interval between checks of the deadline and scans for guests to kill.
const LOOK_EVERY: Duration = Duration::from_millis(100);

fn main() -> ExitCode {
    if std::env::args().nth(1).as_deref() == Some(VICTIM) {
        return pose();
    }
    match run(&Options::parse()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            say(&format!("{error:#}"));
            ExitCode::FAILURE
        }
    }
}

/// Standard error is the log: the unit's journal.
#[allow(clippy::print_stderr, reason = "the guard avoids a logger, which could block it")]
fn say(what: &str) {
    eprintln!("novacron-guard: {what}");
}

fn run(options: &Options) -> Result<()> {
    // Lock the pages, so that the guard need not be paged in when the machine is out of memory.
    if let Err(error) = mlockall(MlockAllFlags::CURRENT | MlockAllFlags::FUTURE) {
        say(&format!("cannot lock its memory ({error}); set LimitMEMLOCK=infinity in the unit"));
    }
    std::fs::create_dir_all(&options.instances)
        .with_context(|| format!("cannot create {}", options.instances.display()))?;
    let instances = options.instances.canonicalize()?;
    let guests = Guests::of(instances.clone());
    let record = Record::open(&options.socket.with_extension("state"))?;
    let held = record.read().context("cannot read the recorded lease")?;
    let (watchdog, ending) = (OnceLock::new(), Arc::new(AtomicBool::new(false)));
    signal_hook::flag::register(Signal::TERM.as_raw(), ending.clone())?;
    let guard = Guard { record, held: Mutex::new(held), guests, watchdog, ending };
    std::thread::scope(|scope| {
        // Start this first: a restarted guard must enforce its deadline even if the rest fails.
        scope.spawn(|| guard.watch());
        let listener = loop {
            match guard.listen(options, &instances) {
                Ok(listener) => break listener,
                Err(error) => say(&format!("{error:#}")),
            }
            if guard.held().is_none() {
                // There is no lease yet, so the cluster does not rely on this guard.
                std::process::exit(1);
            }
            std::thread::sleep(PATIENCE);
        };
        for stream in listener.incoming().flatten() {
            if let Err(error) = guard.answer(&stream) {
                say(&format!("cannot respond to a request: {error}"));
            }
        }
    });
    Ok(())
}

/// Replaces the socket of an earlier guard. A socket's path exists before it accepts connections, so this listens on a
/// temporary path and then renames it.
fn listen_at(socket: &Path) -> std::io::Result<UnixListener> {
    let unready = socket.with_extension("new");
    let _ = std::fs::remove_file(&unready);
    let listener = UnixListener::bind(&unready)?;
    std::fs::rename(&unready, socket)?;
    Ok(listener)
}

struct Guard {
    record: Record,
    /// `None` before the first lease since boot; until then the cluster does not know of this guard.
    held: Mutex<Option<Held>>,
    guests: Guests,
    /// Set once the watchdog is armed.
    watchdog: OnceLock<Watchdog>,
    /// Set by SIGTERM.
    ending: Arc<AtomicBool>,
}

impl Guard {
    fn held(&self) -> Option<Held> {
        *self.held.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs the self-test, arms the watchdog and opens the socket.
    fn listen(&self, options: &Options, instances: &Path) -> Result<UnixListener> {
        try_out(&self.guests, instances)?;
        if let (Some(device), None) = (&options.watchdog, self.watchdog.get()) {
            let watchdog = Watchdog::open(device)?;
            say(&match watchdog.outlives_us() {
                true => {
                    format!("{} resets the machine if this guard hangs", device.display())
                }
                false => format!(
                    "{} stops when this guard is killed, so it is not relied on; the guard still ends guests",
                    device.display()
                ),
            });
            let _ = self.watchdog.set(watchdog);
        }
        let listener = listen_at(&options.socket)
            .with_context(|| format!("cannot listen on {}", options.socket.display()))?;
        say(&format!("guarding {}", instances.display()));
        Ok(listener)
    }

    /// Kills guests once the deadline has passed, and keeps scanning to catch guests that were still starting.
    fn watch(&self) {
        let (mut over, mut endings) = (false, Vec::<Ending>::new());
        loop {
            std::thread::sleep(LOOK_EVERY);
            if self.ending.load(Ordering::SeqCst) {
                self.leave();
            }
            let (held, now) = (self.held(), since_boot());
            let Some(held) = held.filter(|held| held.over || now >= held.until) else {
                if over {
                    say("the lease was renewed");
                }
                over = false;
                if held.is_none_or(|held| !held.watched || may_pet(held.until, now)) {
                    self.pet();
                }
                continue;
            };
            // Kill before logging.
            let killed = self.guests.kill(held.over);
            if !over {
                say("the lease was not renewed in time: ending the guests");
            }
            over = true;
            if !killed.is_empty() {
                say(&format!("ended {} guests", killed.len()));
            }
            endings.extend(killed);
            endings.retain(|ending| !ending.is_over());
            // All guests have exited, and none starts without permission. Until then the watchdog runs down and resets
            // the machine.
            if endings.is_empty() {
                self.pet();
            }
        }
    }

    fn pet(&self) {
        let Some(Err(error)) = self.watchdog.get().map(Watchdog::pet) else { return };
        say(&format!("cannot reset the watchdog's timer: {error}"));
    }

    /// Exits. The watchdog stays armed while there is a guest to fence; restarting the guard in time prevents the
    /// reset.
    fn leave(&self) -> ! {
        if self.held().is_none_or(|held| !self.guests.has_any(held.over)) {
            let disarmed = self.watchdog.get().map(Watchdog::disarm);
            if let Some(Err(error)) = disarmed {
                say(&format!("cannot disarm the watchdog: {error}"));
            }
        } else if self.watchdog.get().is_some() {
            say("guests are running: without a guard the watchdog resets the machine soon");
        }
        std::process::exit(0)
    }

    fn answer(&self, stream: &UnixStream) -> Result<()> {
        stream.set_read_timeout(Some(PATIENCE))?;
        stream.set_write_timeout(Some(PATIENCE))?;
        let mut line = String::new();
        BufReader::new(stream).read_line(&mut line)?;
        let said = match line.parse().map_err(anyhow::Error::msg).and_then(|asked| self.take(asked))
        {
            Ok(said) => format!("{}\n", format!("ok {said}").trim_end()),
            Err(why) => format!("no {why}\n"),
        };
        let mut stream = stream;
        stream.write_all(said.as_bytes())?;
        Ok(())
    }

    /// Handles a request and returns the text that follows `ok`.
    fn take(&self, request: Request) -> Result<&'static str> {
        // Requests are handled one at a time, so a copy stays current. Holding the lock would block `watch`.
        let now = self.held().unwrap_or_default();
        let next = match request {
            Request::Ready => return Ok(""),
            Request::May(lease, _)
                if now.over || since_boot() >= now.until || lease != now.lease =>
            {
                bail!("the host's lease has expired, or a new one was granted since")
            }
            Request::May(_, vm) => {
                ensure!(self.guests.has_one(&vm), "the guest is not in the guard's directory");
                // Checked last, so that a guard that stops after this check sees the guest and leaves the watchdog
                // armed.
                ensure!(!self.ending.load(Ordering::SeqCst), "the guard is stopping");
                return Ok("");
            }
            Request::Hold(warrant) if warrant.lease < now.lease => {
                bail!("the host was given a new lease since")
            }
            Request::Hold(Warrant { lease, asked, ttl }) => {
                let until = deadline(asked, ttl);
                // Renewals of one lease may come in any order.
                let until = if lease == now.lease { until.max(now.until) } else { until };
                let watched = self.level(ttl) == Level::Watchdog;
                Held { lease, until, over: false, watched }
            }
            Request::End => Held { over: true, ..now },
            Request::Dismiss(lease) if lease < now.lease => {
                bail!("the host was given a new lease since")
            }
            Request::Dismiss(_) => return self.forget(),
        };
        // Write the record first. Only a renewal may fail to be written: a restarted guard then kills guests earlier,
        // which is safe.
        if let Err(error) = self.record.write(next) {
            let renews = next.lease == now.lease && next.lease > 0 && !next.over && !now.over;
            ensure!(renews, "cannot record the lease: {error}");
            say(&format!("cannot record the renewed lease: {error}"));
        }
        *self.held.lock().unwrap_or_else(PoisonError::into_inner) = Some(next);
        Ok(if next.watched { Level::Watchdog } else { Level::Guard }.as_str())
    }

    /// Returns to the state before the first lease since boot.
    fn forget(&self) -> Result<&'static str> {
        self.record.clear().context("cannot remove the recorded lease")?;
        *self.held.lock().unwrap_or_else(PoisonError::into_inner) = None;
        say("this guard is no longer in use: guests are left alone");
        Ok("")
    }

    fn level(&self, ttl: Duration) -> Level {
        let watchdog = self.watchdog.get().filter(|watchdog| watchdog.outlives_us());
        watchdog.map_or(Level::Guard, |_| Level::with_watchdog(ttl))
    }
}
