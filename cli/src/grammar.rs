//! One grammar for all nouns: they share their verbs, and the form of their switches.

use std::ffi::OsString;

use clap::Command;

/// Verbs that mean the same. `set` is no synonym of `create`, since it replaces what exists.
const SYNONYMS: [&[&str]; 4] =
    [&["create", "add"], &["delete", "remove", "revoke", "rm"], &["list", "ls"], &["get", "show"]];

/// The synonyms that the help and the completions show.
const VISIBLE: [&str; 3] = ["rm", "ls", "show"];

/// Gives the verbs of a noun, and of the nouns below it, their synonyms as aliases.
#[must_use]
pub fn add_synonyms(mut noun: Command) -> Command {
    // `cluster remove` removes a node, so `cluster delete` would mislead.
    if noun.get_name() == "cluster" || !noun.has_subcommands() {
        return noun;
    }

    for synonyms in SYNONYMS {
        let (known, missing): (Vec<&str>, Vec<&str>) =
            synonyms.iter().partition(|word| noun.find_subcommand(word).is_some());
        let Some(verb) = known.first().and_then(|word| noun.find_subcommand_mut(word)) else {
            continue;
        };

        // `mut_subcommand` would move the verb to the end of the help.
        for word in missing {
            let old = std::mem::take(verb);
            *verb = if VISIBLE.contains(&word) { old.visible_alias(word) } else { old.alias(word) };
        }
    }
    noun.mut_subcommands(add_synonyms)
}

/// Returns the arguments with each switch joined with its value. By itself, clap would either refuse `--tpm false` or
/// take the name in `--tpm web` for the value.
pub(crate) fn join_switches(
    program: &Command,
    arguments: impl IntoIterator<Item = OsString>,
) -> Vec<OsString> {
    let mut command = program;
    let mut joined = Vec::new();
    let mut rest = arguments.into_iter().peekable();

    while let Some(argument) = rest.next_if(|argument| argument != "--") {
        let word = argument.to_str().unwrap_or_default();
        command = command.find_subcommand(word).unwrap_or(command);

        if is_switch(command, word) {
            let value = rest.next_if(|next| next == "true" || next == "false");
            let value = value.unwrap_or_else(|| "true".into());
            joined.push(format!("{word}={}", value.display()).into());
        } else {
            joined.push(argument);
        }
    }

    joined.extend(rest);
    joined
}

/// Whether a word is an option that takes `true` or `false`.
fn is_switch(command: &Command, word: &str) -> bool {
    let Some(long) = word.strip_prefix("--") else { return false };
    let option = command.get_arguments().find(|option| option.get_long() == Some(long));
    option.and_then(|option| option.get_value_names()).is_some_and(|names| names == ["BOOL"])
}

#[cfg(test)]
mod tests {
    use clap::Subcommand;

    use super::*;

    fn program() -> Command {
        crate::Command::augment_subcommands(Command::new("novacron")).mut_subcommands(add_synonyms)
    }

    #[test]
    fn synonyms_lead_to_the_nouns_own_verb() {
        let program = program();
        for (line, expected) in [
            ("vm add", Some("create")),
            ("vm revoke", Some("delete")),
            ("host delete", Some("remove")),
            ("credential rm", Some("revoke")),
            ("context rm", Some("remove")),
            ("commitment create", Some("add")),
            ("address pool ls", Some("list")),
            ("advice show", Some("get")),
            ("backup-policy create", None),
            ("cluster delete", None),
            ("rm", None),
        ] {
            let verb = line.split(' ').try_fold(&program, Command::find_subcommand);
            assert_eq!(verb.map(Command::get_name), expected, "{line}");
        }
    }

    #[test]
    fn switches_take_only_true_and_false() {
        let program = program();
        for (line, expected) in [
            ("vm add --tpm web", "vm add --tpm=true web"),
            ("vm update --tpm false web", "vm update --tpm=false web"),
            ("vm update web --tpm=false true", "vm update web --tpm=false true"),
            ("vm update --tpm -- false --tpm", "vm update --tpm=true -- false --tpm"),
            ("vm ssh web --direct true", "vm ssh web --direct true"),
        ] {
            let joined = join_switches(&program, line.split(' ').map(OsString::from));
            assert_eq!(joined.join(" ".as_ref()), expected);
        }
    }
}
