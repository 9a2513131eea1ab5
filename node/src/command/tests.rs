//! Tests over the whole tree of commands.

use std::collections::BTreeSet;

use clap::{
    Arg, ArgAction, Command, CommandFactory,
    error::{ContextKind, ContextValue, ErrorKind},
    value_parser,
};

use super::Cli;

#[test]
fn help_lists_each_command_once() {
    let rows = cli::TOPICS.iter().flat_map(|(_, rows)| *rows);
    let mut listed: Vec<_> = rows.flat_map(|(commands, _)| commands.split(", ")).collect();
    let program = Cli::command();
    let visible = program.get_subcommands().filter(|command| !command.is_hide_set());
    let mut commands: Vec<_> = visible.map(Command::get_name).collect();
    listed.sort_unstable();
    commands.sort_unstable();
    assert_eq!(listed, commands);
}

/// Returns each command without subcommands, with its whole name, such as `novacron vm create`.
fn leaves(command: &Command, name: &str) -> Vec<(String, Command)> {
    if !command.has_subcommands() {
        return vec![(name.to_owned(), command.clone())];
    }

    let verbs = command.get_subcommands();
    verbs.flat_map(|verb| leaves(verb, &format!("{name} {}", verb.get_name()))).collect()
}

fn takes_value(option: &Arg) -> bool {
    option.get_action().takes_values()
        && option.get_num_args().is_none_or(|range| range.takes_values())
}

/// The name of an argument in clap's errors.
fn name_of(argument: &Arg) -> String {
    let value_name = argument.get_value_names().and_then(|names| names.first());
    let positional = value_name.map_or_else(|| argument.get_id().to_string(), ToString::to_string);
    argument.get_long().map_or(positional, |long| format!("--{long}"))
}

/// Parses a command line with these optional arguments. Returns what clap misses, or `None` if they conflict.
fn missing(command: &mut Command, arguments: &[&Arg]) -> Option<BTreeSet<String>> {
    let is_required = |argument: &&Arg| argument.is_required_set() && !argument.is_last_set();
    let mut line = vec!["x".to_owned(); command.get_positionals().filter(is_required).count()];
    for argument in arguments {
        line.push(match argument.get_long() {
            Some(long) if takes_value(argument) => format!("--{long}=x"),
            Some(long) => format!("--{long}"),
            None => "x".to_owned(),
        });
    }

    let Err(error) = command.try_get_matches_from_mut(line) else { return Some(BTreeSet::new()) };
    match (error.kind(), error.get(ContextKind::InvalidArg)) {
        (ErrorKind::MissingRequiredArgument, Some(ContextValue::Strings(names))) => {
            Some(names.iter().cloned().collect())
        }
        _ => None,
    }
}

/// Finds the pairs of arguments with which clap no longer asks for what the first one requires.
fn waived_requirements(command: Command) -> Vec<String> {
    let accept_any = |argument: Arg| {
        let argument = argument.env(None);
        if takes_value(&argument) { argument.value_parser(value_parser!(String)) } else { argument }
    };
    let mut command = command.mut_args(accept_any).no_binary_name(true);
    let is_optional = |argument: &&Arg| !argument.is_required_set() && !argument.is_last_set();
    let arguments: Vec<Arg> = command.get_arguments().filter(is_optional).cloned().collect();
    let always_missing = missing(&mut command, &[]).unwrap();

    let mut waived = Vec::new();
    for first in &arguments {
        let required = &missing(&mut command, &[first]).unwrap_or_default() - &always_missing;
        for second in arguments.iter().filter(|_| !required.is_empty()) {
            let Some(still_missing) = missing(&mut command, &[first, second]) else { continue };
            for target in required.difference(&still_missing) {
                // A group is listed with all its arguments.
                let is_given = target
                    .split([' ', '<', '>', '|', '[', ']'])
                    .any(|word| word == name_of(second));
                if !is_given {
                    waived.push(format!(
                        "{} lacks {target} beside {}",
                        name_of(first),
                        name_of(second)
                    ));
                }
            }
        }
    }
    waived
}

/// clap drops `requires` if its target conflicts with an argument that is present. The option is then ignored.
#[test]
fn no_requirement_is_waived_by_a_conflict() {
    let flawed = Command::new("create")
        .arg(Arg::new("role").long("role"))
        .arg(Arg::new("only").long("only").action(ArgAction::SetTrue).conflicts_with("role"))
        .arg(Arg::new("label").long("label").requires("only"));
    assert_eq!(waived_requirements(flawed), ["--label lacks --only beside --role"]);

    let mut waived = Vec::new();
    for (name, command) in leaves(&Cli::command(), "novacron") {
        waived.extend(waived_requirements(command).iter().map(|pair| format!("{name}: {pair}")));
    }
    assert!(waived.is_empty(), "give these a conflict too: {waived:#?}");
}

/// Only the options with these value names have their bare numbers printed back.
#[test]
fn options_that_take_a_size_are_named_as_sizes() {
    let mut unnamed = Vec::new();
    for (name, command) in leaves(&Cli::command(), "novacron") {
        for option in command.get_arguments().filter(|option| takes_value(option)) {
            let alone = Arg::new("value").value_parser(option.get_value_parser().clone());
            let accepts = |value: &str| {
                Command::new("test")
                    .arg(alone.clone())
                    .try_get_matches_from(["test", value])
                    .is_ok()
            };
            let value_name = option.get_value_names().and_then(|names| names.first());

            let is_size = accepts("2G") && !accepts("2X");
            if is_size
                && !value_name.is_some_and(|name| ["MIB", "GIB", "SIZE"].contains(&name.as_str()))
            {
                unnamed.push(format!("{name} {}", name_of(option)));
            }
        }
    }
    assert!(unnamed.is_empty(), "{unnamed:#?}");
}

/// An option that `update` shares with `create` or `set` keeps its value when it is absent.
#[test]
fn help_of_updates_promises_no_defaults() {
    let mut untrue = Vec::new();
    for (name, command) in leaves(&Cli::command(), "novacron") {
        let options = command.get_arguments().filter(|option| option.get_env().is_none());
        for option in options.filter(|_| command.get_name() == "update") {
            let help = option.get_help().map(ToString::to_string).unwrap_or_default();
            if help.contains("Default:") && !help.contains("Default: that of the present") {
                untrue.push(format!("{name} {}", name_of(option)));
            }
        }
    }
    assert!(untrue.is_empty(), "{untrue:#?}");
}
