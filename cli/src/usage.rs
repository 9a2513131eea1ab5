//! Parses the command line, and corrects the parts of clap's errors that mislead.

use std::{error::Error as _, ffi::OsString, num::ParseIntError};

use clap::{
    Arg, ArgMatches, Command, Error, Parser,
    builder::StyledStr,
    error::{ContextKind, ContextValue, ErrorKind},
    parser::ValueSource,
};

use crate::{bare_size, grammar, help};

/// Nouns with verbs that other tools have for them, and the commands to use instead.
const OTHER_VERBS: &[(&str, &[&str], &str)] = &[
    ("novacron", &["status"], "cluster status"),
    ("vm", &["edit", "set", "resize"], "vm update NAME"),
    ("vm", &["snapshot", "snapshots"], "snapshot create VM"),
    ("vm", &["backup"], "backup create VM"),
    ("vm", &["copy"], "vm clone NAME NEW_NAME"),
    ("vm", &["move"], "vm migrate NAME"),
    ("vm", &["launch", "new"], "vm create NAME"),
    ("vm", &["destroy"], "vm delete NAME"),
    ("vm", &["shutdown"], "vm stop NAME"),
    ("snapshot", &["rollback", "restore", "revert"], "vm rollback VM SNAPSHOT"),
    ("volume", &["update", "set", "grow"], "volume resize NAME --size SIZE"),
    ("volume", &["attach"], "vm attach VM VOLUME"),
    ("volume", &["detach"], "vm detach VM VOLUME"),
    ("host", &["create", "add"], "token create"),
];

/// The options without a default whose absence means all.
const NARROWING: [&str; 3] = ["project", "rule", "of"];

/// Parses the program's arguments. On an error or `--help` it prints the text and exits.
#[must_use]
pub fn parse<P: Parser>() -> P {
    let mut program = P::command();
    let arguments = grammar::join_switches(&program, std::env::args_os());
    if arguments.get(1..).is_some_and(|typed| typed == ["help", "options"]) {
        let page = help::global_options(&program);
        _ = page.try_get_matches_from(["novacron", "--help"]).map_err(|help| help.exit());
    }

    let exit = |error: Error| -> ! { improve(error, P::command(), &arguments).exit() };
    let matches = program.try_get_matches_from_mut(&arguments).unwrap_or_else(|error| exit(error));
    if let Some(message) = empty_scope(&program, &matches) {
        program.error(ErrorKind::InvalidValue, message).exit();
    }
    let parsed =
        P::from_arg_matches(&matches).unwrap_or_else(|error| exit(error.format(&mut program)));

    bare_size::print_back(&program, &matches);
    parsed
}

/// Describes an empty project, or another empty name whose absence means all. An unset variable makes those.
fn empty_scope(command: &Command, matches: &ArgMatches) -> Option<String> {
    if let Some((name, matches)) = matches.subcommand() {
        return empty_scope(command.find_subcommand(name)?, matches);
    }

    let narrows = |option: &&Arg| {
        let is_name =
            option.get_value_names().is_some_and(|names| names == ["NAME"] || names == ["HOST"]);
        (is_name && option.get_default_values() == [""])
            || NARROWING.contains(&option.get_id().as_str())
    };
    command.get_arguments().filter(narrows).find_map(|option| {
        let id = option.get_id().as_str();
        matches.get_raw(id)?.find(|value| value.is_empty())?;

        let source = match matches.value_source(id)? {
            ValueSource::CommandLine => format!("--{}", option.get_long()?),
            ValueSource::EnvVariable => option.get_env()?.display().to_string(),
            ValueSource::DefaultValue | _ => return None,
        };
        Some(format!("{source} is empty; give it a value, or leave it out"))
    })
}

fn improve(error: Error, command: Command, arguments: &[OsString]) -> Error {
    // The layout takes time, so it is not part of the first attempt.
    let command = help::lay_out(command);
    if !error.use_stderr() {
        return command.try_get_matches_from(arguments).err().unwrap_or(error);
    }
    // clap counts an option from the environment as typed: it lists it in the usage, and prints no help for a command
    // without arguments.
    let typed = without_environment(command.clone()).try_get_matches_from(arguments).err();
    let is_same = |typed: &Error| {
        typed.kind() == error.kind()
            || typed.kind() == ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand
    };
    let mut error = typed.filter(is_same).unwrap_or(error);
    let text = |kind| error.get(kind).map(ToString::to_string).unwrap_or_default();
    let (verb, usage) = (text(ContextKind::InvalidSubcommand), text(ContextKind::Usage));
    let mut tips = match error.remove(ContextKind::Suggested) {
        Some(ContextValue::StyledStrs(tips)) => tips,
        _ => Vec::new(),
    };
    // Only the arguments of another program can begin with a dash.
    let runs_program =
        arguments.iter().any(|it| ["ssh", "exec", "run"].iter().any(|verb| it == verb));
    tips.retain(|tip| runs_program || !tip.to_string().starts_with("to pass"));
    if let Some(instead) = other_command(&command, &usage, &verb) {
        error.remove(ContextKind::SuggestedSubcommand);
        tips.push(StyledStr::from(format!("use 'novacron {instead}'")));
    }
    if error.source().is_some_and(|source| source.is::<ParseIntError>()) {
        tips.push(StyledStr::from("use a whole number, without a unit"));
    }
    if !tips.is_empty() {
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(tips));
    }
    error
}

/// Returns the command to use for a verb that the noun in `usage` lacks.
fn other_command(program: &Command, usage: &str, verb: &str) -> Option<String> {
    let noun = usage.split_whitespace().find_map(|word| program.find_subcommand(word));
    let noun = noun.unwrap_or(program);
    let name = noun.get_name();

    if let Some((.., instead)) =
        OTHER_VERBS.iter().find(|(it, verbs, _)| *it == name && verbs.contains(&verb))
    {
        return Some((*instead).to_owned());
    }
    let is_set =
        ["create", "add", "update"].contains(&verb) && noun.find_subcommand("set").is_some();
    is_set.then(|| format!("{name} set"))
}

fn without_environment(command: Command) -> Command {
    command.mut_args(|argument| argument.env(None)).mut_subcommands(without_environment)
}
