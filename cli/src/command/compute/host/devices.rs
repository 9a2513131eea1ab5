//! `host devices`.

use anyhow::Result;
use client::v1::{self, hosts_client::HostsClient};
use serde_json::Value;

use crate::{
    Session, call,
    output::{Column, at, column, list, wide},
};

const COLUMNS: &[Column] = &[
    column("ADDRESS", |row| at(row, "address")),
    column("ID", |row| at(row, "id")),
    column("DESCRIPTION", |row| at(row, "description")),
    column("KIND", |row| at(row, "kind")),
    column("STATE", state),
    wide("FUNCTIONS", |row| list(row, "functions")),
];

fn state(row: &Value) -> String {
    let has = |field: &str| row[field].is_string();
    match ["problem", "vm", "usedBy", "kind"].map(has) {
        [true, ..] => format!("unusable: {}", at(row, "problem")),
        [_, true, ..] => format!("VM {} has it", at(row, "vm")),
        [_, _, true, _] => format!("only for {} until it is cleaned", at(row, "usedBy")),
        [.., true] => "free".to_owned(),
        _ => format!("offer it with NAME = {{ {} = \"{}\" }}", at(row, "bus"), at(row, "id")),
    }
}

pub(super) async fn run(session: &Session, host: String, cleaned: Option<String>) -> Result<()> {
    if let Some(address) = cleaned {
        let what = format!("device {address} marked as cleaned");
        call!(
            session,
            HostsClient,
            mark_device_cleaned,
            v1::MarkDeviceCleanedRequest { host, address }
        )
        .await?;
        return session.finish(&what, None).await;
    }
    let found =
        call!(session, HostsClient, list_host_devices, v1::ListHostDevicesRequest { host }).await?;
    session.output.rows(&found.devices, COLUMNS)?;
    if found.devices.iter().any(|it| it.kind.is_empty() && it.problem.is_empty()) {
        session.hint("offers go under [host.devices] in the host's cluster.toml; restart its node afterwards");
    }
    Ok(())
}
