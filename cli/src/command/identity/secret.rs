//! The key that encrypts secrets, and its recovery key.

use std::{
    io::Write,
    path::{Path, PathBuf},
};

use anyhow::{Context, Result, ensure};
use clap::Subcommand;
use client::v1::{self, secrets_client::SecretsClient, upkeep_client::UpkeepClient};

use crate::{
    Session, call,
    output::{Column, Format, at, column, number},
    text::read_text,
};

/// Subcommands for the key that encrypts secrets.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Create the key that encrypts secrets, and print its recovery key. Needed once, before the first secret.
    ///
    /// Keep the recovery key outside of the cluster: without it the secrets in a backup cannot be used.
    Init,
    /// Show whether secrets can be used, and the version of their key.
    Status,
    /// Replace the key, re-encrypt all secrets, and print the new recovery key.
    ///
    /// This also works if you have lost the recovery key. Older backups still need the old one.
    Rotate {
        /// Give up all secrets, if the cluster was restored from a backup and the recovery key is lost. Enter them
        /// again afterwards.
        #[arg(long)]
        discard_secrets: bool,
    },
    /// Make secrets usable after the cluster was restored from a backup. At other times, check a recovery key.
    Unlock {
        /// The file with the recovery key, or `-` for standard input.
        #[arg(long, value_name = "FILE")]
        recovery_key: PathBuf,
    },
}

const LOST: &str =
    "the key was created, but its recovery key is lost; run `novacron secret rotate` for another";

const COLUMNS: &[Column] = &[
    column("STATUS", |row| at(row, "status")),
    column("KEY", |row| number(row, "version")),
    column("CREATED", |row| at(row, "createdAt")),
    column("SECRETS", |row| number(row, "secrets")),
];

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    match verb {
        Verb::Init => create_key(session, 0, false).await,
        Verb::Status => session.output.row(&data_key(session).await?, COLUMNS),
        Verb::Rotate { discard_secrets } => {
            let key = data_key(session).await?;
            ensure!(key.version > 0, "there is no key to replace yet; run `novacron secret init`");
            create_key(session, key.version, discard_secrets).await
        }
        Verb::Unlock { recovery_key } => {
            let outcome = unlock(session, &recovery_key).await?;
            session
                .finish("the recovery key is right, and secrets can be used", Some(outcome))
                .await
        }
    }
}

/// Unlocks the secrets with the recovery key in a file.
pub(crate) async fn unlock(session: &Session, file: &Path) -> Result<v1::Outcome> {
    let recovery_key = read_recovery_key(file)?;
    let mutation = session.client.new_mutation().await?;

    let request = v1::UnlockSecretsRequest { mutation, recovery_key };
    Ok(call!(session, SecretsClient, unlock_secrets, request).await?)
}

/// Replaces the data key, if the cluster has one.
pub(crate) async fn rotate_if_any(session: &Session) -> Result<()> {
    match data_key(session).await?.version {
        0 => Ok(()),
        version => create_key(session, version, false).await,
    }
}

pub(crate) async fn data_key(session: &Session) -> Result<v1::DataKey> {
    let request = v1::GetDataKeyRequest::default();
    Ok(call!(session, SecretsClient, get_data_key, request).await?)
}

async fn create_key(session: &Session, replaces: u32, discard_secrets: bool) -> Result<()> {
    let mutation = session.client.new_mutation().await?;
    let request = v1::CreateDataKeyRequest { mutation, replaces, discard_secrets };
    let response = match call!(session, SecretsClient, create_data_key, request).await {
        Err(error @ client::Error::Unreachable(_)) => Err(error).context(
            "the key may have been created, and its recovery key lost; if `novacron secret status` shows a new key, run \
             `novacron secret rotate`",
        )?,
        response => response?,
    };
    ensure!(!response.recovery_key.is_empty(), LOST);
    print_recovery_key(session.output.format, &response).context(LOST)?;
    if !session.output.is_structured() {
        eprintln!(
            "This is the recovery key of data key {}. It is shown only once: keep it outside of the cluster, and apart from \
             its backups. Without it the secrets in them cannot be used.",
            replaces + 1
        );
    }
    if replaces > 0 {
        session.hint("Older backups still need the old recovery key. Make a new backup with `novacron cluster backup`.");
    }

    confirm_shown(session, replaces + 1).await
}

/// Whether standard output is `/dev/null`, which Rust also puts in the place of a closed one.
pub(crate) fn is_output_discarded() -> bool {
    std::fs::canonicalize("/dev/stdout").is_ok_and(|path| path == Path::new("/dev/null"))
}

/// Tells a rotation after a theft that the recovery key was printed. Until then it waits for another data key.
async fn confirm_shown(session: &Session, shown_data_key: u32) -> Result<()> {
    // The new key is in use, so a failure to ask about a theft must not fail the command.
    let request = v1::GetAuthorityRequest::default();
    let authority = call!(session, UpkeepClient, get_authority, request).await;
    if !authority.is_ok_and(|authority| authority.compromised) || is_output_discarded() {
        return Ok(());
    }

    let request = v1::ConfirmAuthorityRequest { shown_data_key, ..Default::default() };
    let confirmed = call!(session, UpkeepClient, confirm_authority, request).await;
    confirmed.context("keep the recovery key, and run `novacron cluster rotate-ca --finish`")?;
    Ok(())
}

/// Prints the recovery key, or fails. With `println!`, a closed pipe would end the command successfully.
fn print_recovery_key(format: Format, response: &v1::CreateDataKeyResponse) -> Result<()> {
    let value = serde_json::to_value(response)?;
    let text = match format {
        Format::Json => format!("{value:#}"),
        Format::Ndjson => value.to_string(),
        Format::Yaml => serde_saphyr::to_string(&value)?,
        Format::Table
        | Format::Wide
        | Format::Csv
        | Format::Name
        | Format::Manifest
        | Format::Focus => response.recovery_key.clone(),
    };
    Ok(writeln!(std::io::stdout(), "{}", text.trim_end())?)
}

/// Reads the recovery key from a file or standard input. It is never an argument, since all local users can read those.
fn read_recovery_key(path: &Path) -> Result<String> {
    if path.as_os_str() != "-" {
        return read_text(path).with_context(|| format!("cannot read {}", path.display()));
    }
    let mut text = String::new();
    std::io::stdin().read_line(&mut text).context("cannot read standard input")?;
    Ok(text)
}
