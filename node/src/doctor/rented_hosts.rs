//! Checks rented hosts: returns that have not ended, and the keys that the disks of returned ones have had.

use cli::Finding;
use client::{Client, v1};
use jiff::Timestamp;
use raft_store::identity::authority_created_s;
use v1::{rented_hosts_client::RentedHostsClient, upkeep_client::UpkeepClient};

/// Finds nothing for a project's credential, which may not list rented hosts.
pub(super) async fn check(client: &Client) -> Vec<Finding> {
    let listed = client.call(v1::ListRentedHostsRequest::default(), async |channel, request| {
        RentedHostsClient::new(channel).list_rented_hosts(request).await
    });
    let hosts = listed.await.unwrap_or_default().rented_hosts;

    let returning = hosts.iter().filter(|host| host.status == "returning").map(|host| {
        let found = format!("host {} is still billed: {}", host.name, host.message);
        let remedy =
            format!("remove what keeps it, or run `novacron host keep {} --until TIME`", host.name);
        Finding::warning(&format!("rented-host.{}", host.name), found, remedy)
    });
    returning.chain(check_keys(client, &hosts).await).collect()
}

async fn check_keys(client: &Client, hosts: &[v1::RentedHost]) -> Option<Finding> {
    let ends = hosts.iter().filter(|host| host.has_joined);
    let ends = ends.filter_map(|host| Some((host.ended_at.parse::<Timestamp>().ok()?, &host.name)));
    let (ended, name) = ends.max()?;

    let authority = client.call(v1::GetAuthorityRequest::default(), async |channel, request| {
        UpkeepClient::new(channel).get_authority(request).await
    });
    let created_s = authority_created_s(&authority.await.ok()?.certificate).ok()?;

    let found = format!("the disk of the returned host {name} had the key of the present CA");
    let remedy =
        "run `novacron cluster rotate-ca`; add --compromised if somebody may have copied that disk";
    (created_s < ended.as_second()).then(|| Finding::warning("cluster.rented-keys", found, remedy))
}
