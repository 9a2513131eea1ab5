//! Events: what happened, when, and who asked for it.

mod description;

use anyhow::Result;
use clap::{Args, Subcommand};
use client::v1::{self, events_client::EventsClient};
use serde_json::Value;

use super::cluster;
use crate::{
    Session, call,
    output::{Column, Output, at, column, wide},
    when::{self, Since},
};

/// Subcommands for events.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Show the newest events.
    #[command(
        after_help = "Examples:\n  novacron event list -l vm=web --since 24h\n  novacron event list --kind host --since \"2026-12-19 14:00\"\n  novacron event list --by alice -f"
    )]
    List(List),
}

/// The options of `event list`.
#[derive(Args, Clone, Debug)]
pub struct List {
    /// Only events since a time, such as 24h, 2026-12-19 or "2026-12-19 14:00" (local time), or after a revision.
    #[arg(long, value_name = "TIME", value_parser = when::since)]
    since: Option<Since>,
    /// How many events to show, the newest ones; at most 1000.
    #[arg(long, default_value_t = 100, value_name = "COUNT")]
    limit: u32,
    /// Keep running, and show new events as they happen.
    #[arg(short, long, conflicts_with = "project")]
    follow: bool,
    #[command(flatten)]
    about: EventFilter,
}

/// Filters for events: by object, kind or author.
#[derive(Args, Clone, Debug, Default)]
struct EventFilter {
    /// Only events about one object, such as `vm=web` or `host=h1`.
    #[arg(short = 'l', long, value_name = "KIND=NAME", value_parser = object)]
    selector: Option<(String, String)>,
    /// Only events about these kinds of objects: vm, vm-group, host, image, network, firewall, operation …; repeat for more.
    #[arg(long, value_name = "KIND", value_delimiter = ',', value_parser = kind)]
    kind: Vec<String>,
    /// Only events that this credential or node caused: the name of a credential, or `node NAME`.
    #[arg(long, value_name = "NAME")]
    by: Option<String>,
    /// Only events about this project's objects.
    #[arg(short, long, value_name = "NAME")]
    project: Option<String>,
}

/// Normalizes a kind to the API's spelling.
fn kind(text: &str) -> Result<String, String> {
    Ok(text.trim().to_ascii_lowercase().replace(['-', '_'], " "))
}

fn object(text: &str) -> Result<(String, String), String> {
    match text.split_once('=') {
        Some((of, name)) if !of.is_empty() && !name.is_empty() => {
            Ok((kind(of)?, name.trim().to_owned()))
        }
        _ => Err("use KIND=NAME, as in vm=web".to_owned()),
    }
}

impl EventFilter {
    fn kinds(&self) -> Vec<String> {
        match &self.selector {
            Some((kind, _)) if self.kind.is_empty() => vec![kind.clone()],
            _ => self.kind.clone(),
        }
    }

    /// Whether a change matches the filter. Kind and name are checked here; the watch request filters only by author.
    fn matches(&self, change: &v1::Change) -> bool {
        let kinds = self.kinds();
        let name = self.selector.as_ref().map(|(_, name)| name);
        let is_kind =
            |kind: &String| change.kind == *kind || description::subject(change).0 == *kind;
        (kinds.is_empty() || kinds.iter().any(is_kind))
            && name.is_none_or(|name| description::subject(change).1 == *name)
    }
}

const COLUMNS: &[Column] = &[
    column("TIME", |row| at(row, "at")),
    column("KIND", |row| at(row, "kind")),
    column("NAME", |row| at(row, "name")),
    column("EVENT", |row| at(row, "event")),
    column("BY", |row| at(row, "by")),
    column("DETAILS", |row| at(row, "details")),
    wide("PROJECT", |row| at(row, "project")),
    wide("REVISION", |row| at(row, "revision")),
];

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    let Verb::List(List { since, limit, follow, about }) = verb;
    let omit_secrets = !session.output.shows_secrets();
    let mut request = v1::ListEventsRequest {
        limit,
        omit_secrets,
        kinds: about.kinds(),
        name: about.selector.as_ref().map(|(_, name)| name.clone()).unwrap_or_default(),
        by: about.by.clone().unwrap_or_default(),
        project: about.project.clone().unwrap_or_default(),
        ..Default::default()
    };
    match since {
        Some(Since::Time(time)) => request.since = time.to_string(),
        Some(Since::Revision(revision)) => {
            request.since_revision = with_current_epoch(session, revision).await?;
        }
        None => {}
    }
    let response = call!(session, EventsClient, list_events, request).await?;
    if !follow {
        return show(&session.output, &response.events, limit, |_| ());
    }
    // The header is printed with the first event.
    let mut output = session.output.streaming(true);
    if !response.events.is_empty() {
        show(&output, &response.events, limit, description::pad_cells)?;
        output = session.output.streaming(false);
    }
    let by = about.by.clone().unwrap_or_default();
    let request = v1::WatchRequest {
        since_revision: response.revision,
        by,
        omit_secrets,
        ..Default::default()
    };
    let mut watch = session.client.watch(request);
    loop {
        let mut event = watch.next().await?;
        event.changes.retain(|change| about.matches(change));
        // Some events have no table row, and appear only in structured output.
        let is_shown = output.is_structured() || !description::rows(&event).is_empty();
        if !event.changes.is_empty() && is_shown {
            show(&output, &[event], u32::MAX, description::pad_cells)?;
            output = session.output.streaming(false);
        }
    }
}

/// Prints the newest `limit` rows of the events. Structured formats get the events unchanged.
fn show(
    output: &Output,
    events: &[v1::Event],
    limit: u32,
    align: impl Fn(&mut Value),
) -> Result<()> {
    if output.is_structured() {
        return output.rows(events, COLUMNS);
    }
    let mut rows: Vec<Value> = events.iter().flat_map(description::rows).collect();
    rows.drain(..rows.len().saturating_sub(usize::try_from(limit)?));
    rows.iter_mut().for_each(align);
    output.rows(&rows, COLUMNS)
}

/// Adds the current epoch to a revision as tables show it. The API's revisions carry the epoch, which rises with each
/// restore or recovery, in their high 16 bits.
async fn with_current_epoch(session: &Session, revision: u64) -> Result<u64> {
    if revision == 0 || revision > description::REVISION_MASK {
        return Ok(revision);
    }
    Ok((cluster::stale_view(session).await?.revision & !description::REVISION_MASK) | revision)
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Flags {
        #[command(flatten)]
        about: EventFilter,
    }

    #[test]
    fn events_are_filtered_by_object_and_kind() {
        let change = |kind: &str, name: &str| v1::Change {
            kind: kind.to_owned(),
            name: name.to_owned(),
            ..Default::default()
        };
        let start = v1::Operation { vm: "web".to_owned(), ..Default::default() };
        let all = [
            change("vm", "web"),
            change("vm", "db"),
            v1::Change { operation: Some(start.into()), ..change("operation", "web") },
            change("host", "web"),
            change("alert rule", "disk"),
        ];
        let check = |flags: &[&str], expected: &[usize]| {
            let about = Flags::parse_from([&["events"], flags].concat()).about;
            let found = all.iter().enumerate().filter(|(_, change)| about.matches(change));
            let found: Vec<usize> = found.map(|(at, _)| at).collect();
            assert_eq!(found, expected, "{flags:?}");
        };
        check(&[], &[0, 1, 2, 3, 4]);
        check(&["-l", "vm=web"], &[0, 2]);
        check(&["-l", "host=web"], &[3]);
        check(&["--kind", "vm"], &[0, 1, 2]);
        check(&["--kind", "operation"], &[2]);
        check(&["--kind", "host,alert-rule"], &[3, 4]);
        check(&["-l", "vm=web", "--kind", "operation"], &[2]);
        for wrong in ["web", "=web", "vm="] {
            assert!(Flags::try_parse_from(["events", "-l", wrong]).is_err(), "{wrong}");
        }
    }
}
