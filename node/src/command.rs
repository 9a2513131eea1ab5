//! Definition and dispatch of the `novacron` commands.

mod access_file;
mod dashboard;
mod dev;
mod diagnose;
mod fetch_backup;
mod manual;
mod membership;
mod node;
mod notify;
mod program;
mod recovery;
mod resident;
mod run;
mod service;
mod setup;
mod shutdown;

use std::path::PathBuf;

use anyhow::Result;
use clap::{Parser, Subcommand};

use dashboard::Dashboard;
use dev::Dev;
use diagnose::{ConfigVerb, Debug};
use membership::{Init, Join};
use node::Node;
use novacron::config::location;

/// One control plane for virtual machines on your own hosts and in clouds.
#[derive(Parser)]
#[command(
    version,
    mut_subcommands(cli::add_synonyms),
    after_help = "Exit codes: 0 done, 1 error, 2 wrong usage, 3 no host can run the VM or its operation is stuck (for \
`network why`: no; for `run`: the data directory is damaged), 4 not found, 5 conflict, 6 not allowed, 7 timeout, 130 Ctrl-C."
)]
pub(crate) struct Cli {
    #[command(subcommand)]
    command: Command,
    #[command(flatten)]
    common: cli::GlobalOptions,
}

#[derive(Subcommand)]
enum Command {
    #[command(flatten)]
    Operate(cli::Command),
    /// Open the dashboard in your browser.
    ///
    /// It forwards the browser's requests to the cluster until you stop it. If a node fails, it switches to the next
    /// one.
    Dashboard(Dashboard),
    /// Try a whole cluster on this machine, with simulated hosts.
    Dev(Dev),
    /// Create a cluster, with this machine as its first node.
    ///
    /// On a machine without a configuration file, it writes /etc/novacron/cluster.toml. If the systemd service is
    /// installed, it also starts the node. If it was interrupted, run it again: it does what is missing.
    Init(Init),
    /// Add this machine to a cluster, as a node.
    ///
    /// `novacron token create` prints the join command for a new machine. On a machine without a configuration file,
    /// `join` writes one and starts the node, as `init` does. The machine gets an admin credential of its own, which
    /// ends when its node is removed.
    Join(Join),
    /// Bring the VMs of a lost site back from its backups, and rehearse that.
    #[command(subcommand)]
    Recovery(recovery::Verb),
    /// Run this machine's node in the foreground.
    Run(ConfigFile),
    /// Reset or recover this machine's node, fetch a backup for it, and prepare its pools and hosts.
    #[command(subcommand)]
    Node(Node),
    /// Check the configuration file.
    #[command(subcommand)]
    Config(ConfigVerb),
    /// Check this machine and the cluster, and show how to fix problems.
    ///
    /// It checks the disk, ports, certificate, hypervisor, guard, clock and votes, and changes nothing. It works before
    /// the machine is a node, too. The exit code is 1 if a check fails.
    Doctor(ConfigFile),
    /// Collect diagnostics for a support request.
    #[command(subcommand)]
    Debug(Debug),
    /// Read or search the manual. It needs no cluster.
    ///
    /// Every node also serves the manual at /docs/, as does `novacron dashboard`.
    #[command(visible_alias = "docs")]
    Manual(manual::Manual),
    /// Show the versions of this program and of the cluster.
    Version,
    /// Print a completion script for your shell, as in `source <(novacron completion bash)`.
    Completion {
        /// The shell.
        shell: clap_complete::Shell,
    },
    /// Write the manual pages of all commands.
    Man {
        /// The directory to write them to.
        directory: PathBuf,
    },
}

#[derive(clap::Args)]
struct ConfigFile {
    /// The configuration file. Default: cluster.toml in the working directory, then /etc/novacron/cluster.toml.
    #[arg(short, long, env = "NOVACRON_CONFIG", value_name = "FILE")]
    config: Option<PathBuf>,
}

impl ConfigFile {
    /// Returns the given path, or searches the default locations.
    fn find(&self) -> Result<PathBuf> {
        Ok(self.config.clone().map_or_else(location::find, Ok)?)
    }
}

/// Runs the command.
///
/// # Errors
/// If the command fails.
pub(crate) async fn dispatch(cli: Cli) -> Result<()> {
    match cli.command {
        Command::Run(file) => run::run(&file).await,
        Command::Init(options) => membership::init(options).await,
        Command::Join(options) => membership::join(options).await,
        Command::Recovery(verb) => recovery::run(verb, cli.common).await,
        Command::Dashboard(options) => dashboard::run(options, &cli.common).await,
        Command::Dev(options) => dev::run(options, &cli.common).await,
        Command::Node(verb) => node::run(verb, cli.common).await,
        Command::Config(ConfigVerb::Check(file)) => diagnose::check(&file),
        Command::Doctor(file) => diagnose::doctor(&file, &cli.common).await,
        Command::Debug(Debug::Bundle { config, out }) => {
            diagnose::bundle(&config, &out, &cli.common).await
        }
        Command::Manual(options) => manual::run(&options),
        Command::Version => program::version(cli.common).await,
        Command::Completion { shell } => program::print_completion(shell),
        Command::Man { directory } => program::write_manual(&directory),
        Command::Operate(command) => match command.shutdown_seconds() {
            Some(within_seconds) => shutdown::run(within_seconds, cli.common).await,
            None => cli::run(command, cli.common).await,
        },
    }
}

#[cfg(test)]
mod tests;
