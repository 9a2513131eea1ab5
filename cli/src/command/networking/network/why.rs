//! `network why`: whether a connection reaches a VM.

use std::net::IpAddr;

use anyhow::{Result, bail};
use clap::Args;
use client::v1::{self, networks_client::NetworksClient};
use domain::network::Ports;

use super::{Project, split_name};
use crate::{
    Session, call,
    exit::{Exit, exit_code},
    output::{Column, at, column, plain},
};

/// The options of `network why`.
#[derive(Args, Clone, Debug)]
pub struct Why {
    /// The client: a VM, PROJECT/VM, or an IP address outside the cluster.
    from: String,
    /// The server: a VM or a VM group, with a port such as `db:5432` or `dns:53/udp`. Without a port, the question is
    /// about ping.
    #[arg(value_name = "TO[:PORT]", value_parser = server)]
    to: (String, String),
    /// Ask about a connection over IPv6.
    #[arg(long)]
    ipv6: bool,
    #[command(flatten)]
    project: Project,
}

/// Splits `VM[:PORT]`.
fn server(text: &str) -> Result<(String, String), String> {
    let (vm, port) = text.split_once(':').unwrap_or((text, "icmp"));
    if text.parse::<IpAddr>().is_ok() || vm.parse::<IpAddr>().is_ok() {
        return Err("name the server's VM instead of its address, as in db:5432".to_owned());
    }
    match port.parse::<Ports>() {
        Ok(ports) if ports.first == ports.last => Ok((vm.to_owned(), ports.to_string())),
        Ok(_) | Err(_) => Err("name one port, as in db:5432 or dns:53/udp".to_owned()),
    }
}

const COLUMNS: &[Column] = &[
    column("CHECK", |row| at(row, "subject")),
    column("ANSWER", |row| at(row, "answer")),
    column("REASON", |row| at(row, "reason")),
];

pub(super) async fn run(session: &Session, options: Why) -> Result<()> {
    let Why { from, to: (to, port), ipv6, project } = options;
    let default = project.resolve(session);
    let (project, vm) = split_name(&to, &default);
    let (from_project, from) = match from.parse::<IpAddr>() {
        Ok(_) => (String::new(), from),
        Err(_) => split_name(&from, &default),
    };
    let freshness = session.freshness();
    let request =
        v1::ExplainConnectionRequest { project, vm, from, from_project, port, ipv6, freshness };
    let found = call!(session, NetworksClient, explain_connection, request).await?;
    if session.output.is_table() {
        print!("{}", format(&found));
    } else if session.output.is_structured() {
        session.output.row(&found, &[])?;
    } else {
        session.output.rows(&found.checks, COLUMNS)?;
    }
    let verdict = verdict(&found);
    // A table has the sentence already.
    match verdict {
        Err(error) if session.output.is_table() => Err(Exit::Reported(exit_code(&error)).into()),
        verdict => verdict,
    }
}

/// A no has the exit code of `vm create --dry-run`, so that scripts can tell it from a failure.
fn verdict(found: &v1::ConnectionExplanation) -> Result<()> {
    match found.answer.as_str() {
        "yes" => Ok(()),
        "no" => Err(Exit::Stuck(plain(&found.sentence)).into()),
        _ => bail!("the answer is unknown: {}", plain(&found.sentence)),
    }
}

fn format(found: &v1::ConnectionExplanation) -> String {
    let width = |cell: fn(&v1::ConnectionCheck) -> &str| {
        found.checks.iter().map(|check| cell(check).len()).max().unwrap_or(0)
    };
    let (subjects, answers) = (width(|it| &it.subject), width(|it| &it.answer));
    let first = format!("{}: {}.", found.answer.to_uppercase(), found.sentence);
    let checks = found.checks.iter().map(|v1::ConnectionCheck { subject, answer, reason }| {
        format!("  {subject:subjects$}  {answer:answers$}  {reason}")
    });
    std::iter::once(first).chain(checks).map(|line| plain(&line) + "\n").collect()
}
