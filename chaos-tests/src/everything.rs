//! The fault test with every feature at once: two sites and a witness, under all calls that change something.
//!
//! `everything/stories.txt` says what users do and what fails. The checks read the simulated hosts' records.

mod actor;
pub(crate) mod api;
mod copies;
mod hosts;
mod script;
mod sites;
mod way_out;

use std::{
    cell::{Cell, RefCell},
    collections::BTreeSet,
    fs::File,
    io::Write,
    path::{Path, PathBuf},
    process::ExitCode,
    time::Duration,
};

use anyhow::{Context, Result};
use clap::Args;
use futures_util::future::{LocalBoxFuture, try_join_all};
use guard::since_boot;

use actor::Actor;
use api::Calls;
use hosts::Consent;
use script::{Script, Story};
use sites::{SITES, Sites};

/// How often a story is repeated after the time is up, because one of its calls was never accepted.
const REPEATS_MAX: usize = 3;

/// The options of `chaos-tests everything`.
#[derive(Args)]
pub struct Everything {
    /// How long to inject faults. Stories with calls that were not accepted yet follow, and then the checks.
    #[arg(long, default_value_t = 60)]
    minutes: u32,
    /// The seed of all random choices; random by default.
    #[arg(long)]
    seed: Option<u64>,
    /// The program of the site `ber`, such as that of the previous release.
    #[arg(long, value_name = "NOVACRON")]
    ber: Option<PathBuf>,
    /// The program of the site `muc`.
    #[arg(long, value_name = "NOVACRON")]
    muc: Option<PathBuf>,
    /// Other stories than those of chaos-tests/src/everything/stories.txt.
    #[arg(long, value_name = "FILE")]
    stories: Option<PathBuf>,
    /// Where to keep the log of all steps, and the nodes' logs after a failure.
    #[arg(long, default_value = "target/chaos")]
    out: PathBuf,
}

/// All that the lanes of a run share.
struct Run<'a> {
    script: Script,
    calls: Calls,
    sites: Sites,
    consent: RefCell<Consent>,
    /// The names of the calls that were accepted.
    accepted: RefCell<BTreeSet<String>>,
    violations: RefCell<BTreeSet<String>>,
    /// The number of stories so far.
    stories: Cell<u64>,
    /// The time since the machine's boot, which the hosts' records use too.
    begun: Duration,
    log: File,
    report: &'a dyn Fn(&str),
}

impl Everything {
    /// Runs the test with the binaries in `programs`. It succeeds only without a violation.
    ///
    /// # Errors
    /// If the run was aborted: the clusters could not be set up, or a fault could not be injected.
    pub fn run(
        self,
        programs: PathBuf,
        report: &dyn Fn(&str),
    ) -> LocalBoxFuture<'_, Result<ExitCode>> {
        // Boxed, so that only this crate compiles it.
        Box::pin(async move { self.run_test(&programs, report).await })
    }

    async fn run_test(self, programs: &Path, report: &dyn Fn(&str)) -> Result<ExitCode> {
        lab::bridges_are_possible().map_err(anyhow::Error::msg)?;
        let seed = self.seed.unwrap_or_else(|| fastrand::u64(..));
        report(&format!("seed {seed}"));
        let out = self.out.join(format!("everything-{seed}"));
        std::fs::create_dir_all(&out)?;
        let text = self.stories.as_ref().map(std::fs::read_to_string).transpose()?;
        let calls = Calls::from_descriptors()?;
        let text = text.as_deref().unwrap_or(include_str!("everything/stories.txt"));
        let run = Run {
            script: Script::parse(text, &calls)?,
            calls,
            sites: Box::pin(Sites::start(programs, [&self.ber, &self.muc])).await?,
            consent: RefCell::default(),
            accepted: RefCell::default(),
            violations: RefCell::default(),
            stories: Cell::default(),
            begun: since_boot(),
            log: File::create(out.join("steps.log"))?,
            report,
        };
        let result = tokio::select! {
            result = Box::pin(run.phases(&self, seed)) => result,
            error = hosts::watch(&run) => error,
        };
        run.sites.panics().into_iter().for_each(|panic| run.violation(panic));
        let violations = run.violations.borrow().len();
        if result.is_err() || violations > 0 {
            run.sites.save_logs(&out)?;
            report(&format!("the logs are in {}", out.display()));
        }
        result?;
        let (stories, accepted) = (run.stories.get(), run.accepted.borrow().len());
        report(&format!(
            "seed {seed}: stories {stories}, kinds of calls {accepted}, violations {violations}"
        ));
        Ok(if violations == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE })
    }
}

impl Run<'_> {
    async fn phases(&self, options: &Everything, seed: u64) -> Result<()> {
        let mut admin = Actor::new(self, seed);
        admin.section("setup").await?;
        anyhow::ensure!(self.violations.borrow().is_empty(), "the setup has failed");
        self.announce("the faults begin");
        let end = since_boot() + Duration::from_secs(60) * options.minutes;
        let lanes: Vec<_> = self.script.lanes().map(|lane| (admin.fork(), lane)).collect();
        try_join_all(lanes.into_iter().map(|(actor, lane)| self.lane(actor, lane, end))).await?;
        // One long fault in another lane can outlast all repeats of a story.
        for story in self.script.lanes().flatten() {
            if self.missing_calls().any(|call| story.has_call(call)) {
                admin.fork().story(story).await?;
            }
        }

        self.announce("the faults have ended");
        admin.section("calm").await?;
        let vms = copies::await_current(self).await?;
        self.announce("the sites lose each other for ever");
        admin.section("silence").await?;
        // The remedies take the user's word that the other site is off.
        hosts::check_executions(self)?;
        let ways = SITES.iter().map(|site| way_out::find(admin.fork(), site, &vms));
        try_join_all(ways).await?;
        admin.section("end").await?;

        for call in self.missing_calls() {
            self.violation(format!("{call} was never accepted; add it to a story"));
        }
        Ok(())
    }

    /// The calls that must still be accepted once.
    fn missing_calls(&self) -> impl Iterator<Item = &str> {
        let required = self.calls.changes().filter(|call| !self.script.is_exempt(call));
        required.filter(|call| !self.accepted.borrow().contains(*call))
    }

    /// Runs a lane's stories one at a time, in shuffled rounds.
    async fn lane(&self, mut actor: Actor<'_>, stories: &[Story], end: Duration) -> Result<()> {
        let is_needed = |story: &&Story| {
            let accepted = self.accepted.borrow();
            let mut changes = self.calls.changes().filter(|call| story.has_call(call));
            changes.any(|call| !accepted.contains(call))
        };
        let mut deck: Vec<&Story> = Vec::new();
        while since_boot() < end {
            if deck.is_empty() {
                deck.extend(stories);
                actor.random.shuffle(&mut deck);
            }
            actor.fork().story(deck.pop().context("a lane has no stories")?).await?;
        }
        for _ in 0..REPEATS_MAX {
            for story in stories.iter().filter(is_needed) {
                actor.fork().story(story).await?;
            }
        }
        Ok(())
    }

    /// Converts a time since the machine's boot to seconds of the run.
    fn seconds(&self, time: Duration) -> f64 {
        time.saturating_sub(self.begun).as_secs_f64()
    }

    fn log(&self, text: &str) {
        let line = format!("{:7.1} {text}\n", self.seconds(since_boot()));
        // No check reads the log.
        let _ = (&self.log).write_all(line.as_bytes());
    }

    fn announce(&self, text: &str) {
        self.log(text);
        (self.report)(&format!("{:5.0} s  {text}", self.seconds(since_boot())));
    }

    fn violation(&self, text: String) {
        let line = format!("VIOLATION {text}");
        if self.violations.borrow_mut().insert(text) {
            self.announce(&line);
        }
    }
}
