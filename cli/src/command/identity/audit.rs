//! The audit trail.

pub(crate) mod verify;

use std::{
    fs::{DirBuilder, File},
    io::{BufWriter, Write as _},
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context, Result, ensure};
use clap::{Args, Subcommand};
use client::v1::{self, audit_client::AuditClient};
use domain::audit::{Chain, Record};
use jiff::Timestamp;
use serde_json::Value;

use crate::{
    Session, call,
    output::{Column, Format, at, column, count, plain, wide},
    when,
};

/// The file of an export that has the heads.
const HEADS_FILE: &str = "heads.json";

/// Subcommands for the audit trail.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// List the newest records.
    #[command(
        after_help = "Examples:\n  novacron audit list --call console --since 30d\n  novacron audit list --by alice --refused"
    )]
    List(Search),
    /// Write all chains into a new directory, each up to its head, as lines of JSON.
    Export {
        /// The directory.
        directory: PathBuf,
    },
    /// Show the newest record of each chain that the cluster's state knows.
    Heads,
    /// Check that no record of an export was changed, removed or added. It needs no cluster.
    Verify(verify::Options),
}

/// The records to list.
#[derive(Args, Clone, Debug)]
pub struct Search {
    /// Only those of this project.
    #[arg(short, long)]
    project: Option<String>,
    /// Only those of a credential, by its name or id, or of a user, by the subject.
    #[arg(long, value_name = "NAME")]
    by: Option<String>,
    /// Only those about an object, by its name or id.
    #[arg(long, value_name = "NAME")]
    object: Option<String>,
    /// Only those with this text in their call or detail, such as console or DeleteVm.
    #[arg(long, value_name = "TEXT")]
    call: Option<String>,
    /// Only those since a time, such as 24h or 2026-12-19.
    #[arg(long, value_name = "TIME", value_parser = since)]
    since: Option<Timestamp>,
    /// Only those up to a time.
    #[arg(long, value_name = "TIME", value_parser = when::moment)]
    until: Option<Timestamp>,
    /// Only refusals.
    #[arg(long)]
    refused: bool,
    /// The most records, up to 1000.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    limit: u32,
}

fn since(text: &str) -> Result<Timestamp, String> {
    if let Ok(when::Since::Time(time)) = when::since(text) { Ok(time) } else { when::moment(text) }
}

const COLUMNS: &[Column] = &[
    column("TIME", |row| at(row, "at")),
    column("BY", |row| at(row, "credential")),
    wide("PERSON", |row| at(row, "person")),
    column("ADDRESS", |row| at(row, "address")),
    column("CALL", |row| at(row, "call")),
    column("PROJECT", |row| at(row, "project")),
    column("OBJECT", |row| at(row, "object")),
    column("DETAIL", |row| at(row, "detail")),
    column("RESULT", |row| match row["repeats"].as_u64() {
        Some(repeats) => format!("{}, {repeats} more", at(row, "result")),
        None => at(row, "result"),
    }),
    wide("OBJECT-ID", |row| at(row, "objectId")),
    wide("CHAIN", |row| at(row, "chain")),
    wide("NUMBER", |row| at(row, "number")),
];

/// Formats a record's changes, such as `updated vm hr (spec.vcpus=1->2, spec.user_data)`.
fn show_changes(row: &Value) -> String {
    let record: v1::AuditRecord = serde_json::from_value(row.clone()).unwrap_or_default();
    let objects = record.changes.iter().map(|changed| {
        let fields = changed.fields.iter().map(|v1::AuditField { name, old, new }| {
            if old.is_empty() && new.is_empty() {
                name.clone()
            } else if old.is_empty() || changed.action == "deleted" {
                format!("{name}={old}{new}")
            } else {
                format!("{name}={old}->{new}")
            }
        });
        let fields = fields.collect::<Vec<_>>().join(", ");
        let object = format!("{} {} {}", changed.action, changed.kind, changed.name);
        let object = object.trim_end();
        if fields.is_empty() { object.to_owned() } else { format!("{object} ({fields})") }
    });

    let text = objects.collect::<Vec<_>>().join("; ");
    if text.is_empty() { "-".to_owned() } else { plain(&text) }
}

fn shorten_changes(row: &Value) -> String {
    const BYTES_MAX: usize = 80;
    let text = show_changes(row);
    if text.len() <= BYTES_MAX {
        text
    } else {
        domain::limit::truncate_to(&text, BYTES_MAX) + "..."
    }
}

const HEAD_COLUMNS: &[Column] = &[
    column("CHAIN", |row| at(row, "chain")),
    column("NODE", |row| at(row, "node")),
    column("NUMBER", |row| at(row, "number")),
    column("HASH", |row| at(row, "hash")),
    wide("ENDED", |row| at(row, "ended")),
    wide("MISSING", |row| at(row, "missing")),
];

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    match verb {
        Verb::List(search) => list(session, search).await,
        Verb::Export { directory } => export(session, &directory).await,
        Verb::Heads => session.output.rows(&heads(session).await?, HEAD_COLUMNS),
        Verb::Verify(options) => verify::run(&options, &session.output),
    }
}

async fn list(session: &Session, search: Search) -> Result<()> {
    let [since, until] =
        [search.since, search.until].map(|it| it.map(|it| it.to_string()).unwrap_or_default());
    let [project, by, object, call] =
        [search.project, search.by, search.object, search.call].map(Option::unwrap_or_default);
    let (refused, limit) = (search.refused, search.limit);
    let request =
        v1::ListAuditRecordsRequest { project, by, object, call, since, until, refused, limit };
    let response = call!(session, AuditClient, list_audit_records, request).await?;
    if !response.silent_nodes.is_empty() {
        eprintln!(
            "warning: the accesses through node {} are missing; it does not respond",
            response.silent_nodes.join(", ")
        );
    }
    for chain in &response.incomplete_chains {
        warn_of_incomplete(chain);
    }

    let changes =
        if session.output.format == Format::Table { shorten_changes } else { show_changes };
    session.output.rows(&response.records, &[COLUMNS, &[column("CHANGES", changes)]].concat())?;
    if response.records.len() == limit as usize {
        session
            .hint("There may be older records; see --until, --limit and `novacron audit export`.");
    }
    Ok(())
}

async fn heads(session: &Session) -> Result<Vec<v1::AuditHead>> {
    Ok(call!(session, AuditClient, list_audit_heads, v1::ListAuditHeadsRequest {}).await?.heads)
}

fn warn_of_incomplete(chain: &str) {
    eprintln!(
        "warning: no responding node has all audit records of {}, a chain of a removed node or from before a restore; \
         keep the former node's directory `audit`, an earlier export, or a receiver's copy",
        plain(chain)
    );
}

/// Whether the cluster lacks records of a chain.
fn is_incomplete(head: &v1::AuditHead) -> bool {
    // An export of 0.1.0 has no records of a removed node, and its head shows that only by the missing name.
    let is_unnamed = !head.ended && head.node.is_empty() && is_of_accesses(head);
    head.missing > 0 || is_unnamed
}

fn is_of_accesses(head: &v1::AuditHead) -> bool {
    head.chain.parse().is_ok_and(|chain: Chain| chain.node().is_some())
}

/// Warns of removed nodes whose accesses no other node has. The removal may have ended this client's own access.
pub(crate) async fn warn_of_lost_accesses(session: &Session) {
    let Ok(Ok(heads)) = tokio::time::timeout(Duration::from_secs(5), heads(session)).await else {
        return session.hint(
            "Keep its directory `audit` until `novacron audit list` runs without a warning.",
        );
    };
    for head in heads.iter().filter(|head| is_of_accesses(head) && is_incomplete(head)) {
        warn_of_incomplete(&head.chain);
    }
}

async fn export(session: &Session, directory: &Path) -> Result<()> {
    let heads = heads(session).await?;
    let created = DirBuilder::new().mode(0o700).create(directory);
    created
        .with_context(|| format!("cannot create {}; name a new directory", directory.display()))?;
    std::fs::write(directory.join(HEADS_FILE), serde_json::to_string_pretty(&heads)?)?;
    let (mut records, mut failures) = (0, Vec::new());
    for head in &heads {
        if is_incomplete(head) {
            warn_of_incomplete(&head.chain);
        }
        if head.ended && head.missing >= head.number {
            continue;
        }
        match export_chain(session, directory, head).await {
            Ok(count) => records += count,
            Err(error) => failures.push(format!("chain {}: {error:#}", head.chain)),
        }
    }
    ensure!(
        failures.is_empty(),
        "the export in {} is incomplete: {}",
        directory.display(),
        failures.join("; ")
    );
    let text = format!(
        "{} exported; check them with `novacron audit verify {}`",
        count(records, "record"),
        directory.display()
    );
    session.report(&text, serde_json::json!({ "directory": directory, "records": records }))
}

/// Writes a chain as its node has it, up to its head. Returns the number of lines.
async fn export_chain(session: &Session, directory: &Path, head: &v1::AuditHead) -> Result<usize> {
    let chain: Chain = head.chain.parse().map_err(anyhow::Error::msg)?;
    let mut file = BufWriter::new(File::create(directory.join(format!("{chain}.jsonl")))?);
    let (mut after, mut written) = (0, 0);
    while after < head.number {
        let (before, request) =
            (after, v1::ReadAuditChainRequest { chain: head.chain.clone(), after });
        for line in call!(session, AuditClient, read_audit_chain, request).await?.lines {
            after = after.max(Record::parse(&line).map_or(0, |record| record.number));
            if after <= head.number {
                writeln!(file, "{line}")?;
                written += 1;
            }
        }
        if after == before {
            break;
        }
    }
    file.into_inner()?.sync_all()?;
    Ok(written)
}
