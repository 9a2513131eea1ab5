//! Standbys of projects in other clusters.

mod run;

use anyhow::Result;
use clap::{Args, Subcommand};
use client::v1::{self, standbys_client::StandbysClient};
use serde_json::Value;

use crate::{
    Session, all_pages, call, change,
    command::compute::vm::remote::RemoteFlags,
    confirm::{Confirm, Question},
    existing,
    exit::Exit,
    manifest::{self, dialect::Export},
    output::{Column, Format, at, column, list, plain, wide, yes_no},
    spec::set as set_given,
    unit::parse_bandwidth,
    when,
};

/// Subcommands for standbys.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Keep copies of a project's VMs in another cluster. An existing standby keeps the options that are not given.
    ///
    /// VMs with the label `no-standby` are left out. There they start in the order of `--failover-after`.
    #[command(after_help = "Examples:
  novacron standby set shop --to muc --rpo 5m --rto 15m --map-network lan=lan-muc
  novacron standby set shop --to muc --check tcp:22 --check db=tcp:5432 --rehearse \"sun 3-5\"")]
    Set(Box<Spec>),
    /// List standbys.
    List,
    /// Show a standby, and the age of each copy.
    Get(Target),
    /// At the standby site: start the copies in private networks, check them, and discard what they wrote.
    ///
    /// It exits with an error if the report has findings. The copies are not updated meanwhile.
    Rehearse(Target),
    /// At the standby site: show the report of the last rehearsal or failover.
    Report {
        #[command(flatten)]
        target: Target,
        /// Show the one with this number instead.
        #[arg(long, value_name = "N")]
        number: Option<u32>,
    },
    /// At the source: move the project to its standby site without losing anything. The guests reboot.
    Switchover(Asking),
    /// At the standby site: start the project after its site was lost. The writes since the last copy are lost.
    Failover {
        #[command(flatten)]
        asking: Asking,
        /// Confirm that all hosts of the source cluster are off. Otherwise the VMs run twice.
        #[arg(long, required = true)]
        source_is_off: bool,
        /// Fail over even if the source cluster was running within the last 15 seconds.
        #[arg(long)]
        force: bool,
    },
    /// End a rehearsal, or roll back a switchover.
    Cancel(Target),
    /// At the source: let guests start although the standby site does not respond.
    Confirm(Asking),
    /// Stop copying, and forget the reports. Run it at both sites. Passive copies stay until you delete them.
    Delete(Asking),
}

impl Verb {
    /// Whether it waits for all VMs of a project.
    pub(crate) const fn starts_vms(&self) -> bool {
        matches!(self, Verb::Rehearse(_) | Verb::Switchover(_) | Verb::Failover { .. })
    }
}

/// The project of a standby.
#[derive(Args, Clone, Debug)]
pub struct Target {
    /// The name of the project.
    project: String,
}

/// The project of a standby, for a command that asks first.
#[derive(Args, Clone, Debug)]
pub struct Asking {
    /// The name of the project.
    project: String,
    #[command(flatten)]
    confirm: Confirm,
}

/// The options of `standby set`.
#[derive(Args, Clone, Debug)]
#[command(mut_arg("keep", |keep| crate::help::without_sentences(keep, &["It applies to clouds"])))]
pub struct Spec {
    /// The name of the project.
    project: String,
    /// The standby site: a provider of the kind `novacron`, and its project if it has several.
    #[arg(long, value_name = "PROVIDER[/PROJECT]")]
    to: String,
    /// A third cluster, which both sites have as a provider. With it the standby site fails over by itself, and guests
    /// end here if their host reaches neither of the two. Empty for none.
    #[arg(long, value_name = "PROVIDER[/PROJECT]")]
    witness: Option<String>,
    /// The time for which this site must be unreachable before the standby site fails over. Default: 1m.
    #[arg(long, value_name = "TIME", requires = "witness", value_parser = when::seconds)]
    lease: Option<u32>,
    /// The recovery point objective: the greatest age of a copy. Copies are updated twice as often. Default: 15m.
    #[arg(long, value_name = "TIME", value_parser = when::seconds)]
    rpo: Option<u32>,
    /// The recovery time objective: the time from a failover until the last VM is up. Default: 30m.
    #[arg(long, value_name = "TIME", value_parser = when::seconds)]
    rto: Option<u32>,
    /// The check that all VMs or one must pass to be up: tcp:PORT, http:PORT/PATH or agent. Repeat it for other
    /// VMs. Without one, a guest only has to run.
    #[arg(long = "check", value_name = "[VM=]CHECK")]
    checks: Vec<String>,
    /// The timeout for each VM to come up. Default: 5m.
    #[arg(long, value_name = "TIME", value_parser = when::seconds)]
    check_timeout: Option<u32>,
    /// Rehearse once in each of these windows, such as "sun 3-5". Empty for never.
    #[arg(long, value_name = "TIMES")]
    rehearse: Option<String>,
    /// The time zone of --rehearse, such as Europe/Berlin. Default: UTC.
    #[arg(long, value_name = "ZONE", requires = "rehearse")]
    time_zone: Option<String>,
    /// The bandwidth limit for each VM per second: MiB, or with a unit as in 1G. Default: none.
    #[arg(long, value_name = "MIB", value_parser = parse_bandwidth)]
    bandwidth: Option<u32>,
    /// Only check that both clusters would accept the standby.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    remote: RemoteFlags,
}

const COLUMNS: &[Column] = &[
    column("PROJECT", |row| at(row, "project")),
    column("STATE", |row| at(row, "state")),
    column("TO", |row| at(&row["outbound"], "cluster")),
    column("FROM", |row| at(&row["inbound"], "cluster")),
    column("VMS", |row| copies(row).count().to_string()),
    column("OLDEST COPY", |row| {
        let ages = copies(row).filter_map(|copy| at(copy, "ageSeconds").parse().ok());
        ages.max().map_or_else(|| "-".to_owned(), duration)
    }),
    column("RPO", |row| seconds(&main_side(row)["spec"], "rpoSeconds")),
    column("RTO", |row| seconds(&main_side(row)["spec"], "rtoSeconds")),
    wide("WITNESS", |row| at(&main_side(row)["spec"], "witness")),
    wide("REHEARSALS", |row| at(&main_side(row)["spec"], "rehearsals")),
    wide("HEARD", |row| at(&row["inbound"], "heardAt")),
    column("REASON", |row| at(row, "message")),
];

const COPY_COLUMNS: &[Column] = &[
    column("VM", |row| at(row, "vm")),
    column("AGE", |row| seconds(row, "ageSeconds")),
    column("OVERDUE", |row| yes_no(row, "overdue")),
    column("AFTER", |row| list(row, "after")),
    column("CHECK", |row| at(row, "check")),
    column("REASON", |row| at(row, "message")),
];

/// The direction in which the project's VMs are copied now.
fn main_side(row: &Value) -> &Value {
    let (outbound, inbound) = (&row["outbound"], &row["inbound"]);
    if inbound["copies"][0].is_object() || outbound.is_null() { inbound } else { outbound }
}

fn copies(row: &Value) -> impl Iterator<Item = &Value> {
    ["outbound", "inbound"].into_iter().filter_map(|side| row[side]["copies"].as_array()).flatten()
}

/// Formats a duration, to the minute if it is long.
/// Splits the values of `--check` into the check of all VMs, and those of single ones.
pub(crate) fn read_checks<Map: FromIterator<(String, String)>>(
    texts: Vec<String>,
) -> Result<(String, Map)> {
    let twice =
        |vms: &str| Exit::Usage(format!("--check: a VM has only one check; give one for {vms}"));
    let mut all = String::new();
    let mut by_name = std::collections::BTreeMap::new();

    for text in texts {
        // The path of an HTTP check may have a `=` too.
        match text.split_once('=').filter(|(vm, _)| !vm.contains(':')) {
            Some((vm, check)) => {
                if by_name
                    .insert(vm.to_owned(), check.to_owned())
                    .is_some_and(|other| other != check)
                {
                    return Err(twice(&format!("VM {vm}")).into());
                }
            }
            None if all.is_empty() || all == text => all = text,
            None => return Err(twice("all VMs").into()),
        }
    }
    Ok((all, by_name.into_iter().collect()))
}

pub(crate) fn duration(seconds: u32) -> String {
    match seconds {
        0 => "0s".to_owned(),
        1..600 => when::format_seconds(seconds),
        _ => when::format_seconds(seconds - seconds % 60),
    }
}

fn seconds(row: &Value, field: &str) -> String {
    at(row, field).parse().map_or_else(|_| "-".to_owned(), duration)
}

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    match verb {
        Verb::Set(spec) => set(session, *spec).await,
        Verb::List => {
            let request = v1::ListStandbysRequest::default();
            let (rows, _) = all_pages!(session, StandbysClient, list_standbys, request, standbys);
            if session.output.format == Format::Manifest {
                return print_manifest(&rows);
            }
            if session.output.format == Format::Name {
                rows.iter().for_each(|row| println!("{}", plain(&row.project)));
                return Ok(());
            }
            session.output.rows(&rows, COLUMNS)
        }
        Verb::Get(Target { project }) => show(session, &project).await,
        Verb::Rehearse(Target { project }) => run::rehearse(session, project).await,
        Verb::Report { target, number } => run::report(session, &target.project, number).await,
        Verb::Switchover(asking) => run::switch_over(session, asking).await,
        Verb::Failover { asking, force, .. } => run::fail_over(session, asking, force).await,
        Verb::Cancel(Target { project }) => {
            let done = format!("run of project {project} cancelled");
            let request = v1::CancelStandbyRequest { mutation: None, project };
            let outcome = change!(session, StandbysClient, cancel_standby, request).await?;
            session.finish(&done, Some(outcome)).await
        }
        Verb::Confirm(Asking { project, .. }) => {
            eprintln!(
                "warning: if the standby site has taken over, or does so before it hears from this one, the VMs will run twice"
            );
            let done = format!("project {project} confirmed");
            let request = v1::ConfirmStandbyRequest { mutation: None, project };
            let outcome =
                change!(session, StandbysClient, confirm_standby, request, Question::Continue)
                    .await?;
            session.finish(&done, Some(outcome)).await
        }
        Verb::Delete(Asking { project, .. }) => {
            let mut question = Question::IfLosses;
            if get(session, &project).await?.outbound.is_some() {
                eprintln!(
                    "warning: guests will start here without asking whether the standby site has taken over"
                );
                question = Question::Continue;
            }
            let done = format!("standby of project {project} deleted");
            let request = v1::DeleteStandbyRequest { mutation: None, project };
            let outcome =
                change!(session, StandbysClient, delete_standby, request, question).await?;
            session.finish(&done, Some(outcome)).await
        }
    }
}

async fn get(session: &Session, project: &str) -> Result<v1::Standby> {
    let request = v1::GetStandbyRequest { project: project.to_owned(), freshness: None };
    Ok(call!(session, StandbysClient, get_standby, request).await?)
}

/// Leaves out the standbys for which this cluster only receives copies.
fn print_manifest(standbys: &[v1::Standby]) -> Result<()> {
    let exports = standbys.iter().filter_map(|standby| {
        let spec = standby.outbound.as_ref()?.spec.as_ref()?;
        Some(Export { kind: "standby", name: &standby.project, project: &standby.project, spec })
    });
    print!("{}", manifest::documents(exports)?);
    Ok(())
}

async fn show(session: &Session, project: &str) -> Result<()> {
    let standby = get(session, project).await?;
    if session.output.format == Format::Manifest {
        return print_manifest(&[standby]);
    }
    session.output.row(&standby, COLUMNS)?;
    for side in standby.outbound.iter().chain(&standby.inbound) {
        session.output.details(&side.copies, COPY_COLUMNS)?;
        if !side.rolled_back.is_empty() {
            session
                .output
                .note(&format!("The last switchover was rolled back: {}", side.rolled_back));
        }
    }
    session.output.details(&standby.runs, run::COLUMNS)
}

async fn set(session: &Session, options: Spec) -> Result<()> {
    if [options.rpo, options.rto, options.check_timeout].contains(&Some(0)) {
        return Err(
            Exit::Usage("--rpo, --rto and --check-timeout must be above 0".to_owned()).into()
        );
    }

    let request = v1::GetStandbyRequest { project: options.project.clone(), freshness: None };
    let old = existing(call!(session, StandbysClient, get_standby, request).await)?;
    let old = old.and_then(|standby| standby.outbound?.spec);
    let mut spec = old.unwrap_or_else(|| v1::StandbySpec {
        rpo_seconds: 15 * 60,
        rto_seconds: 30 * 60,
        timeout_seconds: 5 * 60,
        ..Default::default()
    });

    spec.to = options.to;
    set_given(&mut spec.witness, options.witness);
    set_given(&mut spec.lease_seconds, options.lease.or(spec.witness.is_empty().then_some(0)));
    set_given(&mut spec.bandwidth_mib_per_second, options.bandwidth);
    set_given(&mut spec.rpo_seconds, options.rpo);
    set_given(&mut spec.rto_seconds, options.rto);
    set_given(&mut spec.timeout_seconds, options.check_timeout);
    set_given(&mut spec.rehearsals, options.rehearse);
    set_given(
        &mut spec.time_zone,
        options.time_zone.or(spec.rehearsals.is_empty().then(String::new)),
    );
    options.remote.apply_to(&mut spec.remote);
    if !options.checks.is_empty() {
        (spec.check, spec.checks) = read_checks(options.checks)?;
    }

    let project = options.project;
    let mut request = v1::SetStandbyRequest {
        mutation: None,
        project: project.clone(),
        spec: Some(spec.clone()),
    };
    session.track("standby", &[("project", &project)]).await;
    if options.dry_run {
        request.mutation = session.mutation(true).await?;
        let outcome = call!(session, StandbysClient, set_standby, request.clone()).await?;
        session.warn_of(&outcome);
        session.report(&format!("standby of project {project} would be accepted"), outcome)?;
        session.print_planned_differences(&request).await;
        return Ok(());
    }

    let outcome = change!(session, StandbysClient, set_standby, request).await?;
    session.finish(&format!("standby of project {project} set"), Some(outcome)).await?;
    let copies = get(session, &project).await?.outbound.unwrap_or_default().copies;
    for vm in spec.checks.keys().filter(|vm| copies.iter().all(|copy| copy.vm != **vm)) {
        session.hint(&format!("--check names VM {vm}, which the standby does not have"));
    }
    if copies.iter().any(|copy| copy.check.is_empty()) {
        session.hint("VMs without a --check count as up even if their guests do not boot");
    }
    session.hint(&format!("follow the copies with `novacron standby get {project}`"));
    Ok(())
}
