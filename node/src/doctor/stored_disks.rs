//! Checks for orphans, and for encrypted disks that would be lost with the cluster. Refused calls are ignored: a
//! project's credential may not use them.

use std::time::Duration;

use cli::Finding;
use client::{Client, Error, v1};
use v1::{
    orphans_client::OrphansClient, stores_client::StoresClient, vms_client::VmsClient,
    volumes_client::VolumesClient,
};

pub(super) async fn check(client: &Client) -> impl Iterator<Item = Finding> + use<> {
    let (orphans, encryption) = tokio::join!(check_orphans(client), check_encryption(client));
    orphans.into_iter().chain(encryption)
}

async fn check_orphans(client: &Client) -> Option<Finding> {
    const CHECK: &str = "disks.orphans";
    const TIMEOUT: Duration = Duration::from_secs(10);

    let client = client.clone().with_timeout(TIMEOUT);
    let call = client.call(v1::ListOrphanedDisksRequest {}, async |channel, request| {
        OrphansClient::new(channel).list_orphaned_disks(request).await
    });
    let orphans = match call.await {
        Ok(list) => list.orphans,
        Err(Error::Timeout(_)) => {
            return Some(Finding::skipped(
                CHECK,
                "the hosts did not list their disks in time",
                "run `novacron orphan list`",
            ));
        }
        Err(_) => return None,
    };

    let count = orphans.iter().filter(|orphan| !orphan.foreign).count();
    (count > 0).then(|| {
        let remedy = "see `novacron orphan list`, then `orphan adopt` or `orphan delete` each";
        Finding::warning(CHECK, format!("disks that no VM or volume uses: {count}"), remedy)
    })
}

async fn check_encryption(client: &Client) -> Option<Finding> {
    let call = client.call(v1::ListStoresRequest::default(), async |channel, request| {
        StoresClient::new(channel).list_stores(request).await
    });
    let is_backed_up = call.await.ok()?.stores.iter().any(|store| {
        store.cluster_backups
            && store
                .backups_of_clusters
                .iter()
                .any(|backup| backup.state == "complete" && !backup.foreign)
    });
    if is_backed_up || !has_encrypted_disks(client).await.ok()? {
        return None;
    }

    let found = "disks are encrypted, and no store has a daily backup of the cluster; the recovery key alone cannot open them";
    let remedy = "add a store with `novacron store create`, or keep a file from `novacron cluster backup` outside the cluster";
    Some(Finding::warning("disks.encryption", found, remedy))
}

async fn has_encrypted_disks(client: &Client) -> Result<bool, Error> {
    let first = |filter: &str| {
        Some(v1::Page { page_size: 1, filter: filter.to_owned(), ..Default::default() })
    };

    let request = v1::ListVmsRequest {
        project: "-".to_owned(),
        page: first("spec.encrypt=true"),
        ..Default::default()
    };
    let vms = client
        .call(request, async |channel, request| VmsClient::new(channel).list_vms(request).await);
    if !vms.await?.vms.is_empty() {
        return Ok(true);
    }

    let request = v1::ListVolumesRequest {
        project: "-".to_owned(),
        page: first("encrypt=true"),
        ..Default::default()
    };
    let volumes = client.call(request, async |channel, request| {
        VolumesClient::new(channel).list_volumes(request).await
    });
    Ok(!volumes.await?.volumes.is_empty())
}
