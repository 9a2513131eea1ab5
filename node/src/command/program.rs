//! `novacron version`, `completion` and `man`.

use std::path::Path;

use anyhow::Result;
use clap::CommandFactory;

use super::Cli;

pub(super) async fn version(common: cli::GlobalOptions) -> Result<()> {
    println!(
        "novacron {} (protocol {})",
        env!("CARGO_PKG_VERSION"),
        domain::cluster::PROTOCOL_VERSION
    );
    match common.cluster_version().await {
        Ok(version) => {
            println!("cluster  {} (protocol {})", version.version, version.protocol_version)
        }
        Err(error) => println!("cluster  unknown: {error:#}"),
    }
    Ok(())
}

pub(super) fn print_completion(shell: clap_complete::Shell) -> Result<()> {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut Cli::command(), "novacron", &mut script);
    print!("{}{}", String::from_utf8(script)?, cli::name_completion(&shell.to_string()));
    Ok(())
}

pub(super) fn write_manual(directory: &Path) -> Result<()> {
    std::fs::create_dir_all(directory)?;
    Ok(clap_mangen::generate_to(Cli::command().disable_help_subcommand(true), directory)?)
}
