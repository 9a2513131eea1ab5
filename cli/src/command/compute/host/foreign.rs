//! `host foreign`: VMs and machines on a host that the cluster does not manage.

use anyhow::Result;
use client::v1::{self, hosts_client::HostsClient};

use crate::{
    Session, call,
    output::{Column, at, column, wide},
    price,
};

const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    column("RUNNING", |row| if row["running"] == true { "yes" } else { "no" }.to_owned()),
    column("MACHINE", |row| at(row, "machine")),
    column("PRICE", |row| price::format_at(row, "priceMicrosPerHour")),
    column("UUID", |row| at(row, "uuid")),
    wide("CLUSTER", |row| at(row, "cluster")),
];

pub(super) async fn list(session: &Session, host: String) -> Result<()> {
    let request = v1::ListForeignVmsRequest { host };
    let foreign = call!(session, HostsClient, list_foreign_vms, request).await?;
    session.output.rows(&foreign.vms, COLUMNS)
}
