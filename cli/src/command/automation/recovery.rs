//! Recoveries of a lost site from its backups, and their rehearsals.

mod prepare;
mod report;

use std::{
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use anyhow::{Result, bail, ensure};
use clap::{Args, Subcommand};
use client::v1::{self, recoveries_client::RecoveriesClient};
use indicatif::ProgressBar;

use crate::{
    Session, all_pages, call,
    command::sites::standby::read_checks,
    confirm::prompt,
    exit::Exit,
    output::{count, plain},
    when,
};

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// A command about recoveries.
#[derive(Clone, Debug)]
pub enum Action {
    /// `recovery start`, once the cluster runs.
    Start(Box<StartFlags>),
    /// Any other.
    Other(Verb),
}

impl Action {
    pub(crate) const fn restores_vms(&self) -> bool {
        matches!(self, Action::Start(_) | Action::Other(Verb::Rehearse { .. } | Verb::Cancel))
    }
}

/// The subcommands that need only a running cluster.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Restore copies of all VMs into private networks, check them, and remove them again.
    ///
    /// No running VM is changed. With --to it rents hosts for the copies, and returns them. It exits with an error if a
    /// VM has no backup or does not come up.
    #[command(
        after_help = "Example:\n  novacron recovery rehearse --store offsite --to aws --check tcp:22"
    )]
    Rehearse {
        /// The name of the store with the backups.
        #[arg(long, value_name = "NAME")]
        store: String,
        /// The other options.
        #[command(flatten)]
        flags: Box<Flags>,
    },
    /// Show the report of the last recovery or rehearsal.
    #[command(visible_alias = "get")]
    Report {
        /// Show the one with this number instead.
        number: Option<u32>,
    },
    /// List the last recoveries and rehearsals.
    List,
    /// End the running recovery or rehearsal early.
    ///
    /// A rehearsal removes its copies and its hosts. A recovery keeps its hosts, and finishes the restores that have begun.
    Cancel,
}

/// The options of both a recovery and a rehearsal.
#[derive(Args, Clone, Debug)]
pub struct Flags {
    /// Rent hosts at this provider, which is experimental. Default: the cluster's own hosts.
    #[arg(long, value_name = "PROVIDER[/REGION]")]
    to: Option<String>,
    /// Only the VMs of these projects. Default: all.
    #[arg(long = "for", value_name = "PROJECT", value_delimiter = ',')]
    projects: Vec<String>,
    /// Only show the VMs, the age of their data, and the price. It exits with an error if a VM would not come back.
    #[arg(long)]
    dry_run: bool,
    /// Rent only this type of machine. Default: the one that holds the VMs at the lowest price.
    #[arg(long, value_name = "TYPE", requires = "to", help_heading = "Rented hosts")]
    machine: Option<String>,
    /// An image of Debian that is mapped at the provider. Default: debian-12 or debian-13, as the node has.
    #[arg(long, value_name = "NAME", requires = "to", help_heading = "Rented hosts")]
    image: Option<String>,
    /// Rent them even where the `--where` or `--attested` of a VM excludes the place. That VM is left out, but every
    /// node has its user data.
    #[arg(long, requires = "to", help_heading = "Rented hosts")]
    ignore_places: bool,
    /// The check that all VMs or one must pass to be up: tcp:PORT, http:PORT/PATH or agent. Repeat it for other VMs.
    /// Without one, a guest only has to run.
    #[arg(long = "check", value_name = "[VM=]CHECK", help_heading = "Checks")]
    checks: Vec<String>,
    /// The time for each VM to come up, once it has its disks. Default: 10m.
    #[arg(long, value_name = "TIME", value_parser = when::seconds, help_heading = "Checks")]
    check_timeout: Option<u32>,
    /// The time after which it gives up. Default: 4h for a rehearsal, 2d for a recovery.
    #[arg(long, value_name = "TIME", value_parser = when::seconds, help_heading = "Checks")]
    within: Option<u32>,
}

/// The options of `recovery start` that do not depend on this machine.
#[derive(Args, Clone, Debug)]
pub struct StartFlags {
    /// The address of the store, as for `store create`. In a cluster that runs, its name will do.
    pub store: String,
    /// You have checked that all hosts of the lost site are off. If that is untrue, their VMs run twice. It covers the
    /// hosts from before the cluster was restored. Any other one needs `novacron host confirm-dead`.
    #[arg(long)]
    site_is_off: bool,
    /// The file with the key that `secret init` printed, or `-` for standard input.
    #[arg(long, value_name = "FILE")]
    recovery_key: Option<PathBuf>,
    /// Go on although the store has a later backup of the cluster, or backups of a drill. --backup implies this.
    #[arg(long)]
    pub ignore_newer_state: bool,
    #[command(flatten)]
    flags: Flags,
}

impl StartFlags {
    /// Whether hosts are rented.
    #[must_use]
    pub const fn rents_hosts(&self) -> bool {
        self.flags.to.is_some()
    }

    /// Checks the options before a cluster is restored.
    ///
    /// # Errors
    /// If one is missing or wrong.
    pub fn ensure_can_restore(&self) -> Result<()> {
        self.ensure_site_is_off()?;
        self.recovery_key()?;
        self.flags.options(&self.store, false).map(drop)
    }

    fn ensure_site_is_off(&self) -> Result<(), Exit> {
        let text = "check that all hosts of the lost site are off, and add --site-is-off; if one still runs, its VMs run \
                    twice. --dry-run only shows the plan";
        if self.site_is_off || self.flags.dry_run {
            Ok(())
        } else {
            Err(Exit::Usage(text.to_owned()))
        }
    }

    fn recovery_key(&self) -> Result<&Path, Exit> {
        let text = "give --recovery-key FILE, with the key that `novacron secret init` printed; the cluster cannot open its \
                    store without it";
        self.recovery_key.as_deref().ok_or_else(|| Exit::Usage(text.to_owned()))
    }
}

impl Flags {
    fn options(&self, store: &str, rehearsal: bool) -> Result<v1::RecoveryOptions> {
        if [self.check_timeout, self.within].contains(&Some(0)) {
            return Err(
                Exit::Usage("--check-timeout and --within must be above 0".to_owned()).into()
            );
        }

        let to = self.to.as_deref().unwrap_or_default();
        let (provider, region) = to.split_once('/').unwrap_or((to, ""));
        let (check, checks) = read_checks(self.checks.clone())?;
        Ok(v1::RecoveryOptions {
            rehearsal,
            store: store.to_owned(),
            projects: self.projects.clone(),
            provider: provider.to_owned(),
            region: region.to_owned(),
            machine: self.machine.clone().unwrap_or_default(),
            image: self.image.clone().unwrap_or_default(),
            ignore_places: self.ignore_places,
            check,
            checks,
            timeout_seconds: self.check_timeout.unwrap_or_default(),
            within_seconds: self.within.unwrap_or_default(),
            ignore_newer_state: false,
        })
    }
}

pub(crate) async fn run(session: &Session, action: Action) -> Result<()> {
    let verb = match action {
        Action::Start(start) => {
            let store = prepare::cluster(session, &start).await?;
            return begin(session, &start.flags, &store, Some(&start)).await;
        }
        Action::Other(verb) => verb,
    };

    match verb {
        Verb::Rehearse { store, flags } => begin(session, &flags, &store, None).await,
        Verb::Report { number: Some(number) } => {
            report::show(session, &get(session, number).await?)
        }
        Verb::Report { number: None } => {
            let none =
                || Exit::NotFound("the cluster has had no recovery and no rehearsal".to_owned());
            report::show(session, &list(session).await?.pop().ok_or_else(none)?)
        }
        Verb::List => session.output.rows(&list(session).await?, report::COLUMNS),
        Verb::Cancel => cancel(session).await,
    }
}

async fn get(session: &Session, number: u32) -> Result<v1::Recovery> {
    let request = v1::GetRecoveryRequest { number, freshness: session.freshness() };
    Ok(call!(session, RecoveriesClient, get_recovery, request).await?)
}

async fn list(session: &Session) -> Result<Vec<v1::Recovery>> {
    let request = v1::ListRecoveriesRequest::default();
    Ok(all_pages!(session, RecoveriesClient, list_recoveries, request, recoveries).0)
}

async fn running(session: &Session) -> Result<Option<v1::Recovery>> {
    Ok(list(session).await?.pop().filter(|row| row.result == "running"))
}

/// Without `start`, it is a rehearsal.
async fn begin(
    session: &Session,
    flags: &Flags,
    store: &str,
    start: Option<&StartFlags>,
) -> Result<()> {
    let mut options = flags.options(store, start.is_none())?;
    options.ignore_newer_state = start.is_some_and(|it| it.ignore_newer_state);
    let is_dry_run = flags.dry_run;

    // The command was interrupted, and is repeated.
    let is_same = |row: &v1::Recovery| {
        let has_projects = row
            .vms
            .iter()
            .all(|vm| options.projects.is_empty() || options.projects.contains(&vm.project));
        !is_dry_run
            && (row.kind == "rehearsal") == options.rehearsal
            && row.store == store
            && has_projects
    };
    if let Some(row) = running(session).await?.filter(is_same) {
        session.hint(&format!(
            "{} {} is running already, with the options that it began with",
            row.kind, row.number
        ));
        return finish(session, row.number).await;
    }

    let request = v1::PlanRecoveryRequest { options: Some(options.clone()) };
    let plan = call!(session, RecoveriesClient, plan_recovery, request).await?;
    let has_work = plan.vms.iter().any(|vm| vm.state == "waiting") || !plan.lost_hosts.is_empty();
    if !has_work {
        report::show_plan(session, &plan, true)?;
        ensure!(
            !options.rehearsal,
            "no VM has a backup in store {store}, so nothing was rehearsed"
        );
        if plan.vms.iter().all(|vm| vm.state != "failed") {
            session.hint("No VM is left that a backup can bring back. `novacron recovery list` shows earlier runs.");
        }
        return ensure_none_failed(&plan, is_dry_run);
    }

    if let Some(start) = start.filter(|_| !plan.lost_hosts.is_empty()) {
        start.ensure_site_is_off()?;
    }

    // The dry run finds what would refuse the hosts.
    let mut request = v1::StartRecoveryRequest {
        mutation: session.mutation(true).await?,
        site_is_off: !plan.lost_hosts.is_empty(),
        options: Some(options),
        price_max_micros_per_hour: Some(
            plan.machines.as_ref().map_or(0, |it| it.price_micros_per_hour),
        ),
    };
    report::show_plan(session, &plan, is_dry_run)?;
    call!(session, RecoveriesClient, start_recovery, request.clone()).await?;
    if is_dry_run {
        return ensure_none_failed(&plan, true);
    }

    let question = format!("Begin the {}?", plan.kind);
    ensure!(!session.confirm.is_interactive() || prompt(&question).await?, "nothing was begun");
    request.mutation = session.mutation(false).await?;
    let outcome = call!(session, RecoveriesClient, start_recovery, request).await?;
    session.client.record_revision(outcome.revision);

    let number = outcome.object.parse()?;
    if session.no_wait {
        return session.report(
            &format!("{} {number} begun; see `novacron recovery report`", plan.kind),
            outcome,
        );
    }
    finish(session, number).await
}

async fn finish(session: &Session, number: u32) -> Result<()> {
    let row = follow(session, number).await?;
    report::show(session, &row)?;

    ensure!(row.result != "cancelled", "the {} was cancelled", row.kind);
    ensure_none_failed(&row, false)
}

fn ensure_none_failed(row: &v1::Recovery, is_dry_run: bool) -> Result<()> {
    let failed = row.vms.iter().filter(|vm| vm.state == "failed").count();
    match failed {
        0 => Ok(()),
        _ if is_dry_run || row.kind == "rehearsal" => {
            bail!("{} would not come back", count(failed, "VM"))
        }
        _ => bail!(
            "{} did not come back; mend the causes, and run the command again",
            count(failed, "VM")
        ),
    }
}

/// Waits until it has ended, and shows its progress.
async fn follow(session: &Session, number: u32) -> Result<v1::Recovery> {
    let mut row = get(session, number).await?;
    let pending =
        format!("{} {number} goes on in the cluster; see `novacron recovery report`", row.kind);
    session.pending.add("recovery", pending.clone());

    let started = Instant::now();
    let bar = ProgressBar::new_spinner();
    bar.enable_steady_tick(Duration::from_millis(100));
    while row.step != "ended" && started.elapsed() < session.timeout {
        bar.set_message(plain(&report::progress(&row)));
        tokio::time::sleep(POLL_INTERVAL).await;
        row = get(session, number).await?;
    }
    bar.finish_and_clear();
    session.pending.remove("recovery");

    if row.step == "ended" { Ok(row) } else { Err(Exit::Timeout(pending).into()) }
}

async fn cancel(session: &Session) -> Result<()> {
    let none = || Exit::NotFound("no recovery and no rehearsal is running".to_owned());
    let v1::Recovery { number, kind, step, .. } = running(session).await?.ok_or_else(none)?;

    let request = v1::CancelRecoveryRequest { mutation: session.mutation(false).await?, number };
    let outcome = call!(session, RecoveriesClient, cancel_recovery, request).await?;
    session.client.record_revision(outcome.revision);

    if !session.no_wait
        && follow(session, number).await?.hosts.iter().any(|it| it.status != "ended")
    {
        session.hint("Its hosts are still billed; see `novacron host rentals`.");
    }
    let result = if step == "cleaning" { "had finished already" } else { "cancelled" };
    session.report(&format!("{kind} {number} {result}"), outcome)
}
