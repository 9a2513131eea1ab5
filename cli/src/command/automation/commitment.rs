//! Commitments: CPUs at a provider that are paid for whether or not they are used.

use anyhow::Result;
use clap::{Args, Subcommand};
use client::v1::{self, commitments_client::CommitmentsClient};

use crate::{
    Session, all_pages, change,
    output::{Column, at, column, number},
    when,
};

/// Subcommands for commitments.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Record a commitment that you have with a provider. Nothing is bought.
    ///
    /// It replaces an earlier one for the same family and region: enter the sum of their CPUs.
    #[command(
        visible_alias = "set",
        after_help = "Example:\n  novacron commitment add aws/eu-central-1/m7i --vcpus 64 --until 2027-06-30"
    )]
    Add {
        #[command(flatten)]
        target: Target,
        /// The virtual CPUs that it pays for.
        #[arg(long, value_name = "N")]
        vcpus: u32,
        /// Its end: the start of this day in UTC, or a time by RFC 3339.
        #[arg(long, value_name = "DATE", value_parser = when::date)]
        until: String,
    },
    /// List commitments, with the CPUs that are in use.
    List,
    /// Remove the record of a commitment. Your contract with the provider stays.
    Remove(Target),
}

/// The argument that names a commitment.
#[derive(Args, Clone, Debug)]
pub struct Target {
    /// The machines that it covers, such as aws/eu-central-1/m7i.
    #[arg(value_name = "PROVIDER/REGION/FAMILY", value_parser = parse_name)]
    name: [String; 3],
}

fn parse_name(text: &str) -> Result<[String; 3], String> {
    let parts: Vec<String> = text.split('/').map(str::to_owned).collect();
    let parts = <[String; 3]>::try_from(parts).ok().filter(|it| !it.iter().any(String::is_empty));
    parts.ok_or_else(|| "name provider, region and family, as in aws/eu-central-1/m7i".to_owned())
}

const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    column("VCPUS", |row| number(row, "vcpus")),
    column("USED", |row| number(row, "usedVcpus")),
    column("UNTIL", |row| at(row, "until")),
];

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    let (what, outcome) = match verb {
        Verb::List => return session.output.rows(&list_all(session).await?, COLUMNS),
        Verb::Add { target: Target { name }, vcpus, until } => {
            let joined = name.join("/");
            let what = match list_all(session).await?.iter().find(|old| old.name == joined) {
                Some(old) => format!("commitment {joined} of {} vCPUs replaced", old.vcpus),
                None => format!("commitment {joined} added"),
            };
            let [provider, region, family] = name;
            session
                .track(
                    "commitment",
                    &[("provider", &provider), ("region", &region), ("family", &family)],
                )
                .await;
            let request =
                v1::SetCommitmentRequest { mutation: None, provider, region, family, vcpus, until };
            (what, change!(session, CommitmentsClient, set_commitment, request).await?)
        }
        Verb::Remove(Target { name }) => {
            let what = format!("commitment {} removed", name.join("/"));
            let [provider, region, family] = name;
            let request = v1::DeleteCommitmentRequest { mutation: None, provider, region, family };
            (what, change!(session, CommitmentsClient, delete_commitment, request).await?)
        }
    };
    session.finish(&what, Some(outcome)).await
}

async fn list_all(session: &Session) -> Result<Vec<v1::Commitment>> {
    let request = v1::ListCommitmentsRequest::default();
    Ok(all_pages!(session, CommitmentsClient, list_commitments, request, commitments).0)
}
