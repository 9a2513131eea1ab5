//! Parses the command line, and corrects the parts of clap's errors that mislead.

use std::{error::Error as _, ffi::OsString, num::ParseIntError};

use clap::{
    Command, Error, Parser,
    builder::StyledStr,
    error::{ContextKind, ContextValue, ErrorKind},
};

use crate::{bare_size, help};

/// Verbs that other tools have for VMs, and the commands to use instead.
const VM_VERBS: &[(&[&str], &str)] = &[
    (&["edit", "set", "resize"], "vm update NAME"),
    (&["snapshot", "snapshots"], "snapshot create VM"),
    (&["backup"], "backup create VM"),
    (&["copy"], "vm clone NAME NEW_NAME"),
    (&["move"], "vm migrate NAME"),
    (&["launch", "new"], "vm create NAME"),
    (&["destroy", "remove"], "vm delete NAME"),
    (&["shutdown"], "vm stop NAME"),
];

/// Parses the program's arguments. On an error or `--help` it prints the text and exits.
#[must_use]
pub fn parse<P: Parser>() -> P {
    let arguments: Vec<OsString> = std::env::args_os().collect();
    if arguments.get(1..).is_some_and(|typed| typed == ["help", "options"]) {
        let page = help::global_options(&P::command());
        _ = page.try_get_matches_from(["novacron", "--help"]).map_err(|help| help.exit());
    }

    let exit = |error: Error| -> ! { improve(error, P::command(), &arguments).exit() };
    let mut program = P::command();
    let matches = program.try_get_matches_from_mut(&arguments).unwrap_or_else(|error| exit(error));
    let parsed =
        P::from_arg_matches(&matches).unwrap_or_else(|error| exit(error.format(&mut program)));

    bare_size::print_back(&program, &matches);
    parsed
}

fn improve(error: Error, command: Command, arguments: &[OsString]) -> Error {
    // The layout takes time, so it is not part of the first attempt.
    let command = help::lay_out(command);
    if !error.use_stderr() {
        return command.try_get_matches_from(arguments).err().unwrap_or(error);
    }
    // clap counts an option from the environment as typed: it lists it in the usage, and prints no help for a command
    // without arguments.
    let typed = without_environment(command).try_get_matches_from(arguments).err();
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
    if let Some((_, instead)) = VM_VERBS.iter().find(|(verbs, _)| verbs.contains(&verb.as_str()))
        && usage.contains(" vm ")
    {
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

fn without_environment(command: Command) -> Command {
    command.mut_args(|argument| argument.env(None)).mut_subcommands(without_environment)
}
