//! `provider check`: proves a provider's driver with one rented VM.
//!
//! The VM is an ordinary one with an end. So all limits apply, and the cluster deletes it if this command is killed.

mod guest;
mod nesting;
mod plan;
mod redact;
mod report;
mod trial;

use std::{path::PathBuf, time::Duration};

use anyhow::{Result, bail, ensure};
use clap::Args;
use tokio::time::Instant;

use crate::{
    Exit, Session,
    command::compute::vm::Project,
    confirm,
    output::{Format, count},
    signals::Signals,
    when,
};
use plan::Plan;
use report::{Report, Step};
use trial::Trial;

/// The time after which the cluster deletes the VM.
const LIFETIME: Duration = Duration::from_secs(30 * 60);

/// The options of `provider check`.
#[derive(Args, Clone, Debug)]
pub struct Check {
    /// The name or id of the provider.
    name: String,
    /// The image to boot. It needs cloud-init.
    #[arg(long, value_name = "IMAGE")]
    image: String,
    #[command(flatten)]
    project: Project,
    /// The region to check. Default: the one with the cheapest machine.
    #[arg(long, value_name = "NAME")]
    region: Option<String>,
    /// The type of machine to begin with. Default: the cheapest with 1 GiB of memory.
    #[arg(long, value_name = "TYPE")]
    machine: Option<String>,
    /// Put the VM on this network of the project, and check its tunnel.
    #[arg(long, value_name = "NETWORK")]
    nic: Option<String>,
    /// Use a machine that `host rent` would take, and check that KVM runs in it. It does not join the cluster.
    #[arg(long)]
    host: bool,
    /// How long the guest may take to answer after each boot.
    #[arg(long, value_name = "TIME", default_value = "5m", value_parser = when::duration)]
    boot_timeout: Duration,
    /// Only run the checks that are free, and show the highest cost.
    #[arg(long)]
    dry_run: bool,
    /// Also write the results to this file as JSON, without secrets, account ids, machine ids and addresses.
    #[arg(long, value_name = "FILE")]
    report: Option<PathBuf>,
    /// Do not ask before renting. Required without a terminal.
    #[arg(short, long)]
    yes: bool,
}

pub(super) async fn run(session: &Session, options: Check) -> Result<()> {
    if options.nic.as_deref() == Some("nat") {
        bail!(Exit::Usage(
            "--nic: a rented machine has no tunnel to `nat`; name a network of the project"
                .to_owned()
        ));
    }
    if session.no_wait {
        bail!(Exit::Usage("the check waits for each step; leave out --async".to_owned()));
    }
    if matches!(session.output.format, Format::Manifest | Format::Focus) {
        bail!(Exit::Usage("the check does not have this format; use -o json".to_owned()));
    }

    let provider = super::get(session, options.name.clone()).await?;
    if options.host && !domain::rental::has_nesting(&provider.kind) {
        bail!(Exit::Usage(format!(
            "--host: no hosts can be rented at a provider of the kind {}",
            provider.kind
        )));
    }
    let mut report = Report::new(&provider, options.host);
    let plan = plan::check(session, &options, provider, &mut report).await?;

    // A file that cannot be written must fail the command while it is free.
    report.write(options.report.as_deref())?;

    let ended = match plan {
        Some(plan) => rent(session, &options, &plan, &mut report).await,
        None => Ok(()),
    };
    report.skip_rest("an earlier check failed");

    let written = report.write(options.report.as_deref());
    report.print(session)?;
    ended?;
    written?;

    let failures = report.failure_count();
    ensure!(failures == 0, "{} failed", count(failures, "check"));
    Ok(())
}

/// Runs the checks that cost money, if the user agrees.
async fn rent(session: &Session, options: &Check, plan: &Plan, report: &mut Report) -> Result<()> {
    let must_ask = !(options.yes || session.confirm.yes || options.dry_run);
    if !session.output.is_structured() || (must_ask && confirm::has_terminal()) {
        eprintln!("{}", plan.describe());
    }

    if options.dry_run {
        report.skip_rest("a dry run rents nothing");
        return Ok(());
    }
    if must_ask && let Err(error) = ask(plan).await {
        report.skip_rest("nothing was rented");
        return Err(error);
    }

    // Until here Ctrl-C ends the program at once, since nothing is rented.
    let mut signals = Signals::catch()?;
    let mut trial = Trial::new(session, plan, options.boot_timeout);

    // No signal cancels this request, or the deletion could arrive before it.
    let started = Instant::now();
    let mut is_interrupted = false;
    match trial.request_vm().await {
        Ok(()) => tokio::select! {
            biased;
            () = signals.next() => is_interrupted = true,
            () = trial.run_steps(report) => {}
        },
        Err(failure) => report.record(Step::Create, started, failure),
    }

    if is_interrupted && !session.output.is_structured() {
        eprintln!("\ndeleting VM {}; press Ctrl-C again to leave that to the cluster", plan.name);
    }
    tokio::select! {
        biased;
        () = trial.clean_up(report) => {}
        () = signals.next() => is_interrupted = true,
    }
    if !is_interrupted {
        return Ok(());
    }

    report.skip_rest("the check was interrupted");
    let fate = match trial.may_exist() {
        true => "may still exist; the cluster tries to delete it at its end at the latest",
        false => "is deleted",
    };
    bail!(Exit::Interrupted(format!("the check was interrupted; VM {} {fate}", plan.name)))
}

/// Fails unless the user agrees. Other commands take a missing terminal for a yes, but they spend no money unasked.
async fn ask(plan: &Plan) -> Result<()> {
    if !confirm::has_terminal() {
        let cost = plan.format_cost_max();
        bail!(Exit::Usage(format!("the check costs up to {cost}; add --yes to agree")));
    }

    ensure!(confirm::prompt("Rent the machine?").await?, "nothing was rented");
    Ok(())
}
