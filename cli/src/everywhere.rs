//! `--everywhere`: runs a list command in all contexts at once, and prints one list.

use std::{sync::Arc, time::Duration};

use anyhow::{Error, Result};
use clap::{Arg, ArgAction, ArgMatches, Args, FromArgMatches};
use futures_util::future::join_all;
use parking_lot::{Mutex, MutexGuard};
use serde_json::Value;

use crate::{
    Command, GlobalOptions, Session, command,
    exit::{Exit, exit_code},
    output::{Column, Format, Output, at, column, name, plain},
    report::{error_json, reason_in_brackets},
};

const ID: &str = "all_contexts";
/// The time for a cluster's whole list, unless the user sets `--timeout`.
const TIMEOUT: Duration = Duration::from_secs(3);
const NOT_FOUND: u8 = 4;

/// Adds the flag to every `list` of a cluster's objects. No other command has it, so no change can go to all clusters.
fn add_flag(command: clap::Command) -> clap::Command {
    match command.get_name() {
        "context" | "node" => command,
        "list" => {
            let ids = command.get_arguments().map(|it| it.get_id().clone());
            let endless: Vec<_> = ids.filter(|id| id == "watch" || id == "follow").collect();
            let flag = Arg::new(ID)
                .long("everywhere")
                .help("List the clusters of all contexts at once. Each has 3s to respond, or --timeout")
                .conflicts_with_all(endless);
            // clap copies a global argument to the program's matches. Without a default it is there only if it was typed.
            command.arg(
                flag.global(true).action(ArgAction::Set).num_args(0).default_missing_value("true"),
            )
        }
        _ => command.mut_subcommands(add_flag),
    }
}

/// Whether `--everywhere` was typed. A program must declare it after its subcommands, to which it adds the flag.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Everywhere(pub(crate) bool);

impl FromArgMatches for Everywhere {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Everywhere, clap::Error> {
        Ok(Everywhere(matches.ids().any(|id| id == ID)))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        Everywhere::from_arg_matches(matches).map(|new| *self = new)
    }
}

impl Args for Everywhere {
    fn augment_args(program: clap::Command) -> clap::Command {
        program.mut_subcommands(add_flag)
    }

    fn augment_args_for_update(program: clap::Command) -> clap::Command {
        Everywhere::augment_args(program)
    }
}

/// The output of a list command.
#[derive(Debug, Default)]
pub(crate) struct Listing {
    rows: Vec<Value>,
    columns: Vec<Column>,
    /// Lines for standard error.
    pub(crate) remarks: Vec<String>,
}

impl Listing {
    /// Adds rows. Commands show some columns only if a row needs them, so a column is shown if any list shows it.
    pub(crate) fn add(&mut self, rows: Vec<Value>, columns: &[Column]) {
        self.rows.extend(rows);
        for new in columns {
            match self.columns.iter_mut().find(|known| known.header == new.header) {
                Some(known) => known.wide &= new.wide,
                None => self.columns.push(*new),
            }
        }
    }
}

/// Receives the output of one cluster's command instead of the terminal.
#[derive(Clone, Debug, Default)]
pub(crate) struct Collector(Arc<Mutex<Listing>>);

impl Collector {
    pub(crate) fn listing(&self) -> MutexGuard<'_, Listing> {
        self.0.lock()
    }
}

/// Prints the rows of the clusters that respond. Fails if the list is incomplete.
pub(crate) async fn run(command: &Command, options: &GlobalOptions) -> Result<()> {
    let output = &options.output;
    if matches!(output.format, Format::Manifest | Format::Focus) {
        let text = "this format describes one cluster; use --context NAME instead of --everywhere";
        return Err(Exit::Usage(text.to_owned()).into());
    }
    let lists = options.contexts()?.into_iter();
    let lists =
        lists.map(|(cluster, options)| async move { (cluster, list(command, options).await) });
    let lists = join_all(lists).await;
    let has_list = lists.iter().any(|(_, result)| result.is_ok());
    let (mut all, mut errors) = (Listing::default(), Vec::new());
    all.columns.push(column("CLUSTER", |row| at(row, "cluster")));
    for (cluster, result) in lists {
        match result {
            Ok(Listing { mut rows, columns, remarks }) => {
                rows.iter_mut().for_each(|row| row["cluster"] = cluster.as_str().into());
                all.add(rows, &columns);
                all.remarks.extend(remarks.iter().map(|text| format!("cluster {cluster}: {text}")));
            }
            // A project or VM need not exist in every cluster.
            Err(error) if has_list && exit_code(&error) == NOT_FOUND => {}
            Err(error) => errors.push((cluster, error)),
        }
    }
    if has_list {
        print_listing(output, &all)?;
    }
    errors.iter().for_each(|(cluster, error)| print_error(output, cluster, error));
    // An unreachable cluster may have what the others lack.
    let code =
        errors.iter().map(|(_, error)| exit_code(error)).min_by_key(|code| *code == NOT_FOUND);
    code.map_or(Ok(()), |code| Err(Exit::Reported(code).into()))
}

async fn list(command: &Command, mut options: GlobalOptions) -> Result<Listing> {
    let (collector, timeout) = (Collector::default(), options.timeout.unwrap_or(TIMEOUT));
    options.output.collector = Some(collector.clone());
    let work = async {
        let session = Session::connect(options, crate::TIMEOUT).await?;
        command::dispatch(&session, command.clone()).await
    };
    let late = |_| {
        let seconds = timeout.as_secs_f32();
        Exit::Timeout(format!(
            "no response within {seconds} s; wait longer with --timeout, or try --stale"
        ))
    };
    tokio::time::timeout(timeout, Box::pin(work)).await.map_err(late)??;
    Ok(std::mem::take(&mut *collector.listing()))
}

fn print_listing(output: &Output, Listing { rows, columns, remarks }: &Listing) -> Result<()> {
    if output.format == Format::Name {
        // A bare name that is piped to another command would mean an object of the current cluster.
        rows.iter().for_each(|row| println!("{}/{}", at(row, "cluster"), name(row)));
    } else {
        output.rows(rows, columns)?;
    }
    remarks.iter().for_each(|text| output.remark(text));
    Ok(())
}

fn print_error(output: &Output, cluster: &str, error: &Error) {
    if output.is_structured() {
        let mut json = error_json(error);
        json["cluster"] = cluster.into();
        eprintln!("{json}");
    } else {
        let reason = plain(&format!("{error:#}{}", reason_in_brackets(error)));
        eprintln!("cluster {cluster} is missing from the list: {reason}");
    }
}
