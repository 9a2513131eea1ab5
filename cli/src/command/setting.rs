//! Settings of the cluster.

use anyhow::Result;
use clap::Subcommand;
use client::v1::{self, settings_client::SettingsClient};

use crate::{
    Session, call,
    output::{Column, at, column, number, wide},
};

/// Subcommands for settings.
#[derive(Clone, Debug, Subcommand)]
pub enum SettingVerb {
    /// List settings. `-o wide` explains each.
    #[command(visible_alias = "ls")]
    List,
    /// Change a setting.
    Set {
        /// The name of the setting.
        name: String,
        /// The new value.
        value: u64,
    },
    /// Reset a setting to its default.
    Reset {
        /// The name of the setting.
        name: String,
    },
}

const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    column("VALUE", |row| number(row, "value")),
    column("DEFAULT", |row| number(row, "defaultValue")),
    column("BOUNDS", |row| format!("{} to {}", number(row, "min"), number(row, "max"))),
    wide("MEANING", |row| at(row, "meaning")),
];

pub(crate) async fn run(session: &Session, verb: SettingVerb) -> Result<()> {
    let (setting, value) = match verb {
        SettingVerb::List => {
            let request = v1::ListSettingsRequest::default();
            let response = call!(session, SettingsClient<_>, list_settings, request).await?;
            return session.output.rows(&response.settings, COLUMNS);
        }
        SettingVerb::Set { name, value } => (name, Some(value)),
        SettingVerb::Reset { name } => (name, None),
    };
    let done = if value.is_some() { "changed" } else { "reset" };
    let what = format!("setting {setting} {done}");
    let mutation = session.client.new_mutation().await?;
    let request = v1::SetSettingRequest { mutation, setting, value };
    let outcome = call!(session, SettingsClient<_>, set_setting, request).await?;
    session.finish(&what, Some(outcome)).await
}
