//! Advice on better sizes and places.

mod change;
pub(crate) mod policy;
mod savings;
mod show;

use std::time::{Duration, Instant};

use anyhow::Result;
use clap::{Args, Subcommand};
use client::v1::{self, advisor_client::AdvisorClient};

use crate::{Exit, Session, call};

/// The interval at which commands ask whether a plan or a change is complete.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The largest page of the API. A node computes the sums again for each page.
const PAGE_SIZE: u32 = 1_000;

/// Subcommands for advice.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// List what to change, what each change saves and disturbs, and the most that could be saved.
    ///
    /// The cluster calculates advice every hour, from today's prices and the usage of the last 30 days.
    #[command(
        after_help = "Examples:\n  novacron advice list\n  novacron advice list --all --project shop -o wide"
    )]
    List {
        #[command(flatten)]
        scope: Scope,
        /// Also advice that is dismissed, applied, undone or failed.
        #[arg(long)]
        all: bool,
    },
    /// Show one change, with its one-time cost, its migrations and the second best choice.
    #[command(visible_alias = "why")]
    Get {
        /// The number in `advice list`.
        #[arg(value_parser = parse_id)]
        id: u64,
    },
    /// Calculate the advice now, and list it.
    Refresh,
    /// Carry out changes, and wait until they are complete.
    ///
    /// It first says what guests will notice, and asks before a VM loses its disks.
    #[command(
        after_help = "Examples:\n  novacron advice apply 1 3\n  novacron advice apply 1 --when quiet-hour\n  novacron advice apply 2 --dry-run"
    )]
    Apply {
        #[command(flatten)]
        options: ChangeOptions,
        /// When VMs restart: now, in the hour in which each uses the least CPU, or in its project's window. Changes of
        /// hosts begin at once.
        #[arg(long, default_value = "now", value_parser = ["now", "quiet-hour", "window"])]
        when: String,
    },
    /// Decline changes that are proposed or scheduled. No policy applies them then.
    Dismiss(Ids),
    /// Reverse applied changes. Guests notice this as they did the change.
    Undo(ChangeOptions),
    /// Show what applied advice has saved, beside the cost of a used CPU hour in this month and the last.
    Savings(Scope),
}

/// The project option of lists.
#[derive(Args, Clone, Debug)]
pub struct Scope {
    /// Only the VMs of this project. Default: all that the credential may see.
    #[arg(short, long, env = "NOVACRON_PROJECT", value_name = "NAME")]
    project: Option<String>,
}

/// The advice that a command changes.
#[derive(Args, Clone, Debug)]
pub struct Ids {
    /// Numbers in `advice list`.
    #[arg(required = true, value_name = "ID", value_parser = parse_id)]
    ids: Vec<u64>,
}

/// The options of `advice apply` and `advice undo`.
#[derive(Args, Clone, Debug)]
pub struct ChangeOptions {
    #[command(flatten)]
    ids: Ids,
    /// Do not ask before a VM gets new disks. Without a terminal, such a change needs this option.
    #[arg(long)]
    lose_disks: bool,
    /// Only check the changes, and say what guests would notice.
    #[arg(long)]
    dry_run: bool,
}

impl Verb {
    /// Whether the command accepts several ids, so that its output is a list.
    pub(crate) const fn changes_many(&self) -> bool {
        matches!(self, Verb::Apply { .. } | Verb::Dismiss(_) | Verb::Undo(_))
    }
}

fn parse_id(text: &str) -> Result<u64, String> {
    let id = text.parse().ok().filter(|id| *id > 0);
    id.ok_or_else(|| "use a number from the column ID of `novacron advice list`".to_owned())
}

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    use change::Action;
    match verb {
        Verb::List { scope, all } => {
            show::list(session, scope.project.unwrap_or_default(), all).await
        }
        Verb::Get { id } => show::one(session, &get(session, id).await?),
        Verb::Refresh => refresh(session).await,
        Verb::Apply { options, when } => change::run(session, Action::Apply(&when), options).await,
        Verb::Undo(options) => change::run(session, Action::Undo, options).await,
        Verb::Dismiss(ids) => {
            let options = ChangeOptions { ids, lose_disks: false, dry_run: false };
            change::run(session, Action::Dismiss, options).await
        }
        Verb::Savings(scope) => savings::list(session, scope.project.unwrap_or_default()).await,
    }
}

async fn get(session: &Session, advice: u64) -> Result<v1::Advice> {
    let request = v1::GetAdviceRequest { advice, freshness: None };
    Ok(call!(session, AdvisorClient, get_advice, request).await?)
}

fn is_running(row: &v1::Advice) -> bool {
    matches!(row.status.as_str(), "applying" | "undoing")
}

fn page(page_size: u32, page_token: String) -> v1::Page {
    v1::Page { page_size, page_token, strict: true, ..Default::default() }
}

async fn refresh(session: &Session) -> Result<()> {
    let request = v1::RefreshAdviceRequest { mutation: session.mutation(false).await? };
    let outcome = call!(session, AdvisorClient, refresh_advice, request).await?;
    if session.no_wait {
        return session.finish("new advice requested", Some(outcome)).await;
    }
    let started = Instant::now();
    let request =
        v1::ListAdviceRequest { page: Some(page(1, String::new())), ..Default::default() };
    while call!(session, AdvisorClient, list_advice, request.clone()).await?.refreshing {
        if started.elapsed() >= session.timeout {
            let text = "the advice is not calculated yet; see `novacron advice list` later";
            return Err(Exit::Timeout(text.to_owned()).into());
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    show::list(session, String::new(), false).await
}
