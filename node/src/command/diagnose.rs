//! `novacron config check`, `doctor` and `debug bundle`: read-only checks of a machine.

use std::path::{Path, PathBuf};

use anyhow::Result;
use clap::Subcommand;
use cli::Finding;
use novacron::{
    bundle,
    config::{Config, location},
    doctor,
};

use super::ConfigFile;

#[derive(Subcommand)]
pub(super) enum Debug {
    /// Write diagnostics to one file, without secrets.
    ///
    /// It has the output of `novacron doctor`, the configuration, the cluster's state, events, metrics and the journal,
    /// but no credentials, keys, passwords or user data. Review it before you send it.
    Bundle {
        #[command(flatten)]
        config: ConfigFile,
        /// The file to write, a tar archive packed with zstd. It must not exist yet.
        #[arg(long, value_name = "FILE", default_value = "novacron-bundle.tar.zst")]
        out: PathBuf,
    },
}

#[derive(Subcommand)]
pub(super) enum ConfigVerb {
    /// Check a configuration file, and show all problems at once.
    Check(ConfigFile),
}

pub(super) fn check(file: &ConfigFile) -> Result<()> {
    let file = file.find()?;
    for command in Config::read_for_setup(&file)?.unsplit_commands() {
        eprintln!(
            "warning: no shell splits {command:?}; write the program and each argument as a text of its own"
        );
    }
    println!("{} is valid", file.display());
    Ok(())
}

pub(super) async fn doctor(file: &ConfigFile, common: &cli::GlobalOptions) -> Result<()> {
    let client = common.client().map_err(|error| format!("{error:#}"));
    let findings = match file.find() {
        Ok(file) => doctor::check_all(&file, client).await,
        Err(why) => {
            let remedy = "nothing, unless this machine should be a node";
            let mut findings = vec![Finding::skipped("config", why.to_string(), remedy)];
            findings.extend(doctor::check_cluster(client).await);
            findings
        }
    };
    cli::report(&findings, common)
}

pub(super) async fn bundle(
    file: &ConfigFile,
    out: &Path,
    common: &cli::GlobalOptions,
) -> Result<()> {
    // A bundle is useful even without a configuration.
    let file = file.find().unwrap_or_else(|_| location::SYSTEM.into());
    let parts = bundle::collect(&file, common).await;
    bundle::write(&parts, out)?;
    for part in &parts {
        println!("{:>10}  {}", part.text.len(), part.name);
    }
    println!("{0} is written. Review it before you send it: tar --zstd -xf {0}", out.display());
    Ok(())
}
