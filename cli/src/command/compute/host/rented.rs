//! Rented hosts: `host rent`, `return`, `keep` and `rentals`.

use std::time::{Duration, Instant};

use anyhow::Result;
use clap::{Args, value_parser};
use client::v1::{self, rented_hosts_client::RentedHostsClient};
use indicatif::ProgressBar;

use crate::{
    FarOptions, Session, all_pages, call, change,
    confirm::Question,
    describe_far,
    exit::Exit,
    output::{Column, always_local_time, at, column, list, number, plain, wide},
    price,
    spec::parse_mib,
    when,
};

/// The default of `--timeout`. The cluster ends a setup earlier, and a drain can take long.
const TIMEOUT: Duration = Duration::from_secs(3_600);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The options of `host rent`.
#[derive(Args, Clone, Debug)]
pub struct RentFlags {
    /// The name or id of the provider.
    provider: String,
    /// The least number of virtual CPUs.
    #[arg(long, value_name = "N", value_parser = value_parser!(u32).range(1..))]
    vcpus: u32,
    /// The least memory: MiB, or with a unit as in 64G. The system keeps 1 GiB and 5 % of it.
    #[arg(long, value_name = "MIB", value_parser = parse_mib)]
    memory: u32,
    /// The disk for its system, its images and its VMs: MiB, or with a unit as in 500G.
    #[arg(long, value_name = "MIB", value_parser = parse_mib)]
    disk: u32,
    #[command(flatten)]
    work: FarOptions,
    /// When its return begins: a time from now such as 14d, or a date. After 30 minutes without VMs or replicas it begins anyway.
    #[arg(long, value_name = "TIME", value_parser = when::until)]
    until: Option<String>,
    /// The name of the host and of its node. Default: the provider's name and a number.
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// An image of Debian that is mapped at the provider. Default: debian-12 or debian-13, as the node has.
    #[arg(long, value_name = "NAME", help_heading = "Machine")]
    image: Option<String>,
    /// The region, if the provider has several.
    #[arg(long, value_name = "NAME", help_heading = "Machine")]
    region: Option<String>,
    /// Rent only in this zone, as the provider names it.
    #[arg(long, value_name = "NAME", help_heading = "Machine")]
    zone: Option<String>,
    /// Rent only this type of machine. Default: the cheapest that is large enough and can run guests.
    #[arg(long, value_name = "TYPE", help_heading = "Machine")]
    machine: Option<String>,
    /// The most that its machine may cost, such as 1.00/h. Default: a quarter more than the cheapest type.
    #[arg(long, value_name = "PRICE", value_parser = price::parse, help_heading = "Machine")]
    price_max: Option<u64>,
    /// Rent it even where the `--where` or `--attested` of a VM excludes the place. Every node has all user data.
    #[arg(long)]
    ignore_places: bool,
    /// Only show the machine and its price.
    #[arg(long)]
    dry_run: bool,
}

const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    column("STATUS", |row| at(row, "status")),
    column("ZONE", |row| at(row, "zone")),
    column("MACHINE", |row| at(row, "machine")),
    column("COST", |row| price::format_at(row, "priceMicrosPerHour")),
    column("VMS", |row| number(row, "vms")),
    column("FOR", |row| list(&row["far"], "projects")),
    column("RETURN", next_return),
    column("MESSAGE", |row| at(row, "message")),
    wide("UNTIL", |row| at(row, "until")),
    wide("IDLE UNTIL", |row| at(row, "idleUntil")),
    wide("PROVIDER", |row| at(row, "provider")),
    wide("RENTED", |row| at(row, "rentedAt")),
    wide("ENDED", |row| at(row, "endedAt")),
    wide("ID", |row| at(row, "id")),
];

/// When its return begins, unless an empty host gets a VM.
fn next_return(row: &serde_json::Value) -> String {
    let ends = ["until", "idleUntil"].into_iter().filter_map(|field| row[field].as_str());
    ends.filter(|end| !end.is_empty()).min().unwrap_or("-").to_owned()
}

async fn get(session: &Session, host: &str) -> Result<v1::RentedHost> {
    let request = v1::GetRentedHostRequest { host: host.to_owned(), freshness: None };
    Ok(call!(session, RentedHostsClient, get_rented_host, request).await?)
}

pub(super) async fn show_all(session: &Session) -> Result<()> {
    let request = v1::ListRentedHostsRequest::default();
    let (rows, _) =
        all_pages!(session, RentedHostsClient, list_rented_hosts, request, rented_hosts);
    session.output.rows(&rows, COLUMNS)
}

pub(super) async fn rent(session: &Session, flags: RentFlags) -> Result<()> {
    let mut request = v1::RentHostRequest {
        mutation: None,
        provider: flags.provider,
        name: flags.name.unwrap_or_default(),
        vcpus: flags.vcpus,
        memory_mib: flags.memory,
        disk_mib: flags.disk,
        image: flags.image.unwrap_or_default(),
        region: flags.region.unwrap_or_default(),
        zone: flags.zone.unwrap_or_default(),
        machine: flags.machine.unwrap_or_default(),
        price_max_micros_per_hour: flags.price_max.unwrap_or_default(),
        far: Some(flags.work.applied_to(v1::Far::default())),
        until: flags.until.unwrap_or_default(),
        ignore_places: flags.ignore_places,
    };

    if flags.dry_run {
        request.mutation = session.confirmed_mutation(true, 0).await?;
        let outcome = call!(session, RentedHostsClient, rent_host, request).await?;
        session.warn_of(&outcome);
        return session.report("the host can be rented; nothing was changed", &outcome);
    }

    let outcome =
        change!(session, RentedHostsClient, rent_host, request, Question::Ask("Rent it?")).await?;
    let Some(host) = follow(session, &outcome, &["installing"]).await? else { return Ok(()) };
    let name = &host.name;
    if host.status != "ready" {
        return Err(Exit::Stuck(format!(
            "host {name} is {}: {}",
            host.status,
            plain(&host.message)
        ))
        .into());
    }

    let far = host.far.clone().unwrap_or_default();
    session.report(&format!("host {name} is ready, {}", describe_far(&far)), &host)?;
    if far.projects.is_empty() {
        session.hint(&format!(
            "It gets no VMs until you run `novacron cluster mark-far {name} --for PROJECT`."
        ));
    }
    if !host.idle_until.is_empty() {
        session.hint(&format!(
            "If it stays empty, it is returned at {}.",
            always_local_time(&host.idle_until)
        ));
    }
    Ok(())
}

pub(super) async fn give_back(
    session: &Session,
    name: String,
    discard_disks: bool,
    dry_run: bool,
) -> Result<()> {
    let mut request = v1::ReturnHostRequest { mutation: None, host: name, discard_disks };
    if dry_run {
        request.mutation = session.confirmed_mutation(true, 0).await?;
        let outcome = call!(session, RentedHostsClient, return_host, request).await?;
        session.warn_of(&outcome);
        return session.report("its return can begin; nothing was changed", &outcome);
    }

    let question = if discard_disks { Question::Continue } else { Question::IfLosses };
    let outcome = change!(session, RentedHostsClient, return_host, request, question).await?;
    let Some(host) = follow(session, &outcome, &["returning", "deleting"]).await? else {
        return Ok(());
    };

    if host.status != "ended" {
        return Err(Exit::Stuck(format!("the return of host {} was cancelled", host.name)).into());
    }
    session.report(&format!("host {} returned", host.name), &host)?;
    if host.has_joined {
        session.hint("Its disk had the cluster's keys. If the provider may have a copy, run `novacron cluster rotate-ca`.");
    }
    Ok(())
}

pub(super) async fn keep(session: &Session, name: String, until: Option<String>) -> Result<()> {
    let request = v1::KeepHostRequest { mutation: None, host: name, until };
    let outcome = change!(session, RentedHostsClient, keep_host, request).await?;
    session.client.record_revision(outcome.revision);

    let host = get(session, &outcome.object).await?;
    let end = match host.until.as_str() {
        "" => "without an end".to_owned(),
        until => format!("until {}", always_local_time(until)),
    };
    session
        .finish(&format!("host {} is kept {end}, unless it stays empty", host.name), Some(outcome))
        .await
}

/// Waits while a rented host has one of these statuses, and shows what it waits for. `None` with `--async`.
async fn follow(
    session: &Session,
    outcome: &v1::Outcome,
    during: &[&str],
) -> Result<Option<v1::RentedHost>> {
    session.client.record_revision(outcome.revision);
    let mut host = get(session, &outcome.object).await?;
    let name = host.name.clone();

    let pending =
        format!("host {name} is {}; `novacron host rentals` shows the result", host.status);
    if session.no_wait {
        return session.report(&pending, outcome).map(|()| None);
    }
    session.pending.add(&name, pending);

    let timeout = if session.has_timeout { session.timeout } else { TIMEOUT };
    let started = Instant::now();
    let bar = ProgressBar::new_spinner();
    bar.enable_steady_tick(Duration::from_millis(100));
    while during.contains(&host.status.as_str()) && started.elapsed() < timeout {
        bar.set_message(format!("host {name}: {}", plain(&host.message)));
        tokio::time::sleep(POLL_INTERVAL).await;
        host = get(session, &outcome.object).await?;
    }
    bar.finish_and_clear();
    session.pending.remove(&name);

    if during.contains(&host.status.as_str()) {
        let text =
            format!("host {name} is still {}, and billed: {}", host.status, plain(&host.message));
        return Err(Exit::Timeout(text).into());
    }
    Ok(Some(host))
}

/// `provider update --trust-hosts`.
pub(crate) async fn trust(session: &Session, provider: String, hosts: bool) -> Result<()> {
    let what = format!(
        "provider {provider} is {} with hosts",
        if hosts { "trusted" } else { "no longer trusted" }
    );
    let question = if hosts { Question::Continue } else { Question::IfLosses };
    let request = v1::TrustProviderRequest { mutation: None, provider, hosts };
    let outcome = change!(session, RentedHostsClient, trust_provider, request, question).await?;
    session.finish(&what, Some(outcome)).await
}
