//! Settings of the cluster.

use anyhow::Result;
use clap::Subcommand;
use client::v1::{self, settings_client::SettingsClient};
use serde_json::Value;

use crate::{
    Session, call, change,
    exit::Exit,
    output::{Column, at, column, number, wide},
    unit::{format_mib, format_ms, parse_mib, time_ms, whole},
};

/// Subcommands for settings.
#[derive(Clone, Debug, Subcommand)]
pub enum SettingVerb {
    /// List settings. `-o wide` explains each.
    List,
    /// Change a setting.
    #[command(after_help = "Example:\n  novacron setting set host-lease-ttl-ms 20s")]
    Set {
        /// The name of the setting.
        name: String,
        /// The new value. Times and sizes take a unit, as in 20s or 1G; without one, that in the name applies.
        /// A switch takes `on` or `off`.
        value: String,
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

/// The columns of tables on a terminal, with units. Scripts get bare numbers.
const TABLE_COLUMNS: &[Column] = &[
    COLUMNS[0],
    column("VALUE", |row| with_unit(row, "value")),
    column("DEFAULT", |row| with_unit(row, "defaultValue")),
    column("BOUNDS", |row| format!("{} to {}", with_unit(row, "min"), with_unit(row, "max"))),
    COLUMNS[4],
];

/// The unit of a setting that is 0 or 1.
const SWITCH: &str = "switch";

/// Returns the unit in a setting's name; empty for a count. So a setting of a newer cluster has its unit too.
fn unit(name: &str) -> &str {
    if ["network-encryption", "failover-by-default"].contains(&name) {
        return SWITCH;
    }
    name.split('-').find(|word| ["ms", "mib", "percent"].contains(word)).unwrap_or_default()
}

fn with_unit(row: &Value, field: &str) -> String {
    let value = number(row, field).parse().unwrap_or(0);
    match unit(&at(row, "name")) {
        SWITCH => if value == 0 { "off" } else { "on" }.to_owned(),
        "ms" => format_ms(value),
        "mib" => format_mib(value),
        "percent" => format!("{value}%"),
        _ => value.to_string(),
    }
}

fn parse_value(name: &str, text: &str) -> Result<u64, Exit> {
    let (value, remedy) = match unit(name) {
        "ms" => (time_ms(text, 1), "milliseconds, or a time such as 20s"),
        "mib" => (parse_mib(text).ok().map(u64::from), "MiB, or a size such as 1G"),
        "percent" => (whole(text.trim_end_matches('%'), 1), "a whole percentage"),
        SWITCH if text == "on" => (Some(1), ""),
        SWITCH if text == "off" => (Some(0), ""),
        SWITCH => (whole(text, 1), "on or off"),
        _ => (whole(text, 1), "a whole number"),
    };
    value.ok_or_else(|| Exit::Usage(format!("{text:?} is not a value for {name}; use {remedy}")))
}

pub(crate) async fn run(session: &Session, verb: SettingVerb) -> Result<()> {
    let (setting, value) = match verb {
        SettingVerb::List => {
            let request = v1::ListSettingsRequest { freshness: session.freshness() };
            let response = call!(session, SettingsClient, list_settings, request).await?;
            let columns = if session.output.is_terminal_table() { TABLE_COLUMNS } else { COLUMNS };
            return session.output.rows(&response.settings, columns);
        }
        SettingVerb::Set { name, value } => {
            let value = parse_value(&name, &value)?;
            (name, Some(value))
        }
        SettingVerb::Reset { name } => (name, None),
    };
    let done = if value.is_some() { "changed" } else { "reset" };
    let what = format!("setting {setting} {done}");
    session.track("setting", &[("name", &setting)]).await;
    let request = v1::SetSettingRequest { mutation: None, setting, value };
    let outcome = change!(session, SettingsClient, set_setting, request).await?;
    session.finish(&what, Some(outcome)).await
}
