//! `vm why` and `vm create --dry-run`: where a VM runs or would run, and why not elsewhere.

use anyhow::Result;
use client::v1::{self, vms_client::VmsClient};
use domain::rental::format_per_hour;

use crate::{
    Session, budget, call,
    exit::Exit,
    output::{Column, at, column, number, plain, wide},
    price,
    spec::place::has_rules,
};

const COLUMNS: &[Column] = &[
    column("HOST", |row| at(row, "host")),
    column("VM IS", |row| if row["here"] == true { "here" } else { "" }.to_owned()),
    column("FITS", |row| if row["fits"] == true { "yes" } else { "no" }.to_owned()),
    column("FREE", |row| {
        // A provider's zone has no capacity to take a share of.
        if row["rental"].is_object() {
            return "-".to_owned();
        }
        let ppm = number(row, "freePpm").parse::<u64>().unwrap_or(0);
        format!("{}.{} %", ppm / 10_000, ppm / 1_000 % 10)
    }),
    wide("MACHINE", |row| at(row, "rental.machine")),
    wide("PRICE", |row| price::format_at(row, "rental.priceMicrosPerHour")),
    wide("ORDINARY", |row| price::format_at(row, "rental.ordinaryPriceMicrosPerHour")),
    column("REASONS", |row| {
        let reasons = row["reasons"].as_array().into_iter().flatten();
        reasons.filter_map(|reason| reason.as_str()).collect::<Vec<_>>().join(", ")
    }),
    wide("A MONTH", |row| price::per_month_at(row, "costMicrosPerHour")),
    wide("COUNTRY", |row| at(row, "country")),
    wide("LATENCY", |row| {
        let Some(all) = row["latencyMs"].as_object() else { return "-".to_owned() };
        all.iter().map(|(location, ms)| format!("{location}={ms}ms")).collect::<Vec<_>>().join(",")
    }),
];

/// Returns the columns. Machines, prices and latencies are shown without `-o wide` if any host has them, and countries
/// if the VM also has a rule for places.
fn columns_of(hosts: &[v1::HostVerdict], is_restricted: bool) -> Vec<Column> {
    let is_shown = |column: &Column| {
        hosts.iter().any(|host| match column.header {
            "A MONTH" => host.rental.is_none() && host.cost_micros_per_hour.is_some(),
            "COUNTRY" => is_restricted && !host.country.is_empty(),
            "LATENCY" => !host.latency_ms.is_empty(),
            _ => host.rental.is_some(),
        })
    };
    COLUMNS.iter().map(|it| Column { wide: it.wide && !is_shown(it), ..*it }).collect()
}

fn show(session: &Session, hosts: &[v1::HostVerdict], is_restricted: bool) -> Result<()> {
    let mut columns = columns_of(hosts, is_restricted);
    if session.output.is_table() {
        // Reasons are long, so tables have them last. In CSV, scripts rely on their position.
        columns.sort_by_key(|column| column.header == "REASONS");
    }
    session.output.rows(hosts, &columns)
}

/// Explains the placement of an existing VM.
pub(super) async fn explain(
    session: &Session,
    project: String,
    vm: String,
    host: String,
) -> Result<()> {
    let request =
        v1::ExplainVmRequest { project: project.clone(), vm: vm.clone(), host, freshness: None };
    let response = call!(session, VmsClient, explain_vm, request).await?;
    if !response.message.is_empty() {
        eprintln!("{}", plain(&response.message));
    }
    // Name the best host only for a VM that has none yet.
    if !response.hosts.iter().any(|host| host.here)
        && let Some(choice) = choice(&response.hosts)
    {
        eprintln!("{choice}");
    }
    for used in response.budgets.iter().filter(|used| used.budget_micros.is_some()) {
        eprintln!("budget of {}: {}", budget::owner(used), budget::describe(used));
    }
    let is_restricted = response.hosts.iter().any(|host| !host.country.is_empty())
        && super::look_up(session, &project, &vm).await?.spec.as_ref().is_some_and(has_rules);
    show(session, &response.hosts, is_restricted)
}

/// Plans a new VM, or a clone of the snapshot `from`, without creating it.
pub(super) async fn plan(
    session: &Session,
    project: String,
    name: String,
    spec: v1::VmSpec,
    from: Option<(String, String)>,
) -> Result<Option<v1::PlannedVm>> {
    let from = from.map(|(vm, snapshot)| v1::SnapshotOfVm { vm, snapshot });
    let vm = v1::WantedVm { project, name, spec: Some(spec), from };
    let request = v1::PlanVmsRequest { vms: vec![vm], exact: true, ..Default::default() };
    Ok(call!(session, VmsClient, plan_vms, request).await?.vms.into_iter().next())
}

/// Explains the placement of a new VM without creating it.
pub(super) async fn dry_run(
    session: &Session,
    project: String,
    name: String,
    spec: v1::VmSpec,
    from: Option<(String, String)>,
) -> Result<()> {
    let is_restricted = has_rules(&spec);
    let Some(row) = plan(session, project, name, spec, from).await? else { return Ok(()) };
    match row.action.as_str() {
        "create" => {}
        "refused" => return Err(Exit::Usage(plain(&row.message)).into()),
        _ => {
            let text = format!("VM {} exists already; choose another name", row.name);
            return Err(Exit::Usage(text).into());
        }
    }

    session.warn_of_losses(&row.losses, 0);
    session.print_warnings(&row.warnings);
    match choice(&row.hosts) {
        Some(choice) => eprintln!("{choice}"),
        None if session.own_project.is_some() => {
            if !row.message.is_empty() {
                return Err(Exit::Stuck(plain(&row.message)).into());
            }
            eprintln!(
                "the VM can be created; where it would run is shown only to credentials for the whole cluster"
            );
            return Ok(());
        }
        None => {}
    }
    show(session, &row.hosts, is_restricted)?;
    if row.host.is_empty() { Err(Exit::Stuck(plain(&row.message)).into()) } else { Ok(()) }
}

/// Describes the best host and the runner-up, with their rentals; `None` if no host fits.
fn choice(hosts: &[v1::HostVerdict]) -> Option<String> {
    let mut suitable = hosts.iter().filter(|host| host.fits).map(|host| match &host.rental {
        None => host.host.clone(),
        Some(rental) => {
            let (machine, price) =
                (plain(&rental.machine), price::per_hour_and_month(rental.price_micros_per_hour));
            let rented =
                format!("{} on a rented {machine} of {} for {price}", host.host, rental.provider);
            match rental.ordinary_price_micros_per_hour {
                _ if !rental.spot => rented,
                0 => format!("{rented} as a spot machine"),
                on_demand => {
                    let on_demand = format_per_hour(on_demand);
                    format!("{rented} as a spot machine, which costs {on_demand} otherwise")
                }
            }
        }
    });
    let best = suitable.next()?;
    let second = suitable.next().map(|second| format!("; the runner-up is {second}"));
    Some(format!("the VM would run on {best}{}", second.unwrap_or_default()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prices_are_shown_where_a_machine_would_be_rented() {
        let check = |rental: Option<v1::Rental>, expected: &[&str]| {
            let own = v1::HostVerdict { country: "DE".to_owned(), ..Default::default() };
            let hosts = [own.clone(), v1::HostVerdict { rental, ..own }];
            let shown = columns_of(&hosts, false).into_iter().filter(|column| !column.wide);
            assert_eq!(shown.map(|column| column.header).collect::<Vec<_>>(), expected);
        };
        check(None, &["HOST", "VM IS", "FITS", "FREE", "REASONS"]);
        check(
            Some(v1::Rental::default()),
            &["HOST", "VM IS", "FITS", "FREE", "MACHINE", "PRICE", "ORDINARY", "REASONS"],
        );
    }

    #[test]
    fn the_choice_names_machine_price_and_runner_up() {
        const SPOT: &str = "m7i.spot";
        let candidate = |host: &str, fits: bool, machine: &str| v1::HostVerdict {
            host: host.to_owned(),
            fits,
            rental: (!machine.is_empty()).then(|| v1::Rental {
                provider: "aws".to_owned(),
                machine: machine.to_owned(),
                price_micros_per_hour: 100_000,
                spot: machine == SPOT,
                ordinary_price_micros_per_hour: if machine == SPOT { 300_000 } else { 0 },
            }),
            ..Default::default()
        };
        let rented = "z1 on a rented m7i.large of aws for 0.10/h (73.00/month)";
        let table = [
            (vec![], None),
            (vec![candidate("h1", false, "")], None),
            (vec![candidate("h1", true, ""), candidate("h2", false, "")], Some("h1".to_owned())),
            (
                vec![candidate("h1", true, ""), candidate("z1", true, "m7i.large")],
                Some(format!("h1; the runner-up is {rented}")),
            ),
            (vec![candidate("z1", true, "m7i.large")], Some(rented.to_owned())),
            (
                vec![candidate("z1", true, SPOT)],
                Some(format!(
                    "{} as a spot machine, which costs 0.30/h otherwise",
                    rented.replace("m7i.large", SPOT)
                )),
            ),
        ];
        for (hosts, expected) in table {
            let expected = expected.map(|text| format!("the VM would run on {text}"));
            assert_eq!(choice(&hosts), expected);
        }
    }
}
