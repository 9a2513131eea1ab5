//! The layout of `--help`: one list of the commands by topic, and the global options on a page of their own.

use std::fmt::Write;

use clap::{Arg, ArgAction, Command};

/// All commands of `novacron`, by topic. A row has related commands and their purpose.
pub const TOPICS: &[(&str, &[(&str, &str)])] = &[
    (
        "First steps",
        &[
            ("dev, manual", "Try a simulated cluster, and read the manual"),
            ("init, join", "Create a cluster, or add this machine to one"),
            ("dashboard, top", "Watch the cluster in a browser or a terminal"),
        ],
    ),
    (
        "VMs",
        &[
            ("vm, vm-group", "Run VMs, or as many as a load needs"),
            ("image, volume, snapshot", "Manage their disks"),
            ("network, firewall, address", "Connect them"),
            ("apply, plan, delete", "Describe them in a manifest"),
            ("terraform, api", "Use them from Terraform, or from scripts"),
        ],
    ),
    (
        "Backups",
        &[
            ("backup, backup-policy, store", "Back up and restore VMs"),
            ("replica, standby", "Keep copies on other hosts, or in another cluster"),
            ("recovery, orphan", "Bring back a lost site, or unused disks"),
        ],
    ),
    (
        "Hosts and clouds",
        &[
            ("host, pool, migration-policy", "Maintain own hosts and their storage"),
            ("provider", "Rent machines in clouds"),
            ("territory, location", "Restrict where VMs may run"),
        ],
    ),
    (
        "Costs",
        &[
            ("cost, price, commitment", "Read bills, and enter prices"),
            ("advice", "Find better sizes and places for VMs"),
        ],
    ),
    (
        "Monitoring",
        &[
            ("event, operation, audit", "See what happened, and what is running"),
            ("alert, alert-rule, silence", "Raise and mute alerts"),
            ("receiver, doctor, debug", "Send alerts, find problems, and report them"),
        ],
    ),
    (
        "Access",
        &[
            ("login, logout, context", "Sign in, and choose a cluster"),
            ("project, member", "Keep teams apart, and give them roles"),
            ("credential, issuer", "Admit programs and identity providers"),
        ],
    ),
    (
        "The cluster",
        &[
            ("cluster, setting, token", "Manage its nodes and settings"),
            ("secret, lock", "Manage its key for secrets, and locks"),
            ("run, node, config", "Run and repair this machine's node"),
        ],
    ),
    ("This program", &[("version, completion, man", "Show its version, and set up your shell")]),
];

const FOOTER: &str = "Global options, such as -o json: novacron help options";

/// Lays out the help of all commands. Manual pages and completions use the program as it is declared.
pub(crate) fn lay_out(program: Command) -> Command {
    let heading = *program.get_styles().get_header();
    let literal = *program.get_styles().get_literal();
    let mut list = String::new();
    for (topic, rows) in TOPICS {
        _ = writeln!(list, "\n{heading}{topic}:{heading:#}");
        for (commands, purpose) in *rows {
            _ = writeln!(list, "  {literal}{commands:<30}{literal:#}{purpose}");
        }
    }
    let hide_global = |option: Arg| {
        let is_global = option.is_global_set();
        option.hide(is_global)
    };
    program
        .mut_args(hide_global)
        .disable_help_flag(true)
        .arg(help_flag().global(true).hide(true))
        .mut_subcommands(add_footer)
        .help_template(format!(
            "{{about}}\n\n{{usage-heading}} {{usage}}\n{list}\n\
             The options of a command: novacron vm create --help\n\
             Global options, such as -o json, and exit codes: novacron help options\n"
        ))
}

/// Returns the command whose help is `novacron help options`.
pub(crate) fn global_options(program: &Command) -> Command {
    let options = program.get_arguments().filter(|option| option.is_global_set()).cloned();
    Command::new("novacron")
        .version(env!("CARGO_PKG_VERSION"))
        .args(options)
        .after_help(program.get_after_help().cloned().unwrap_or_default())
        .help_template("Options of all commands:\n{options}{after-help}")
}

/// Removes the sentences with one of these beginnings from the help of an option that several commands share.
pub(crate) fn without_sentences(option: Arg, beginnings: &[&str]) -> Arg {
    // This runs at each start, and `to_string` would take long to look for styles.
    let Some(help) = option.get_help().map(|help| help.ansi().to_string()) else { return option };
    let is_kept = |sentence: &&str| !beginnings.iter().any(|start| sentence.starts_with(start));
    let kept: Vec<&str> = help.split(". ").filter(is_kept).collect();
    option.help(kept.join(". "))
}

/// Adapts an option's help to a command in which absent options keep their values.
pub(crate) fn without_default(option: Arg) -> Arg {
    // The option that selects the project reads a variable, and has its default in every command.
    if option.get_env().is_some() { option } else { without_sentences(option, &["Default:"]) }
}

fn help_flag() -> Arg {
    Arg::new("help").short('h').long("help").action(ArgAction::Help)
}

fn add_footer(command: Command) -> Command {
    let footer = match command.get_after_help() {
        Some(own) => format!("{own}\n\n{FOOTER}"),
        None => FOOTER.to_owned(),
    };
    command.after_help(footer).mut_subcommands(add_footer)
}
