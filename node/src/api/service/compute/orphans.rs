//! Orphans on hosts and in pools. Only drivers know them, so each call asks the hosts.

mod adopt;
mod delete;
mod find;
mod list;

use proto::{
    v1,
    v1::{orphans_client::OrphansClient, orphans_server::Orphans},
};
use tonic::{Request, Response};

use super::hosts::find_host;
use crate::api::{
    Api, Reply,
    relay::{HostLocation, forward},
};

impl Orphans for Api {
    async fn list_orphaned_disks(
        &self,
        request: Request<v1::ListOrphanedDisksRequest>,
    ) -> Reply<v1::ListOrphanedDisksResponse> {
        list::list(self, request.metadata()).await.map(Response::new)
    }

    async fn adopt_orphaned_disk(&self, request: Request<v1::AdoptOrphanedDiskRequest>) -> Reply {
        let view = self.view(None).await?;
        let row = find_host(&view, &request.get_ref().host)?;
        match self.locate_host(&view, row.id, request.metadata())? {
            HostLocation::Local(host) => adopt::adopt(self, &host, request).await,
            HostLocation::Remote(node) => {
                let node = node.with_timeout(find::CALL_TIMEOUT);
                forward!(node, OrphansClient, adopt_orphaned_disk, request)
            }
        }
    }

    async fn delete_orphaned_disk(
        &self,
        request: Request<v1::DeleteOrphanedDiskRequest>,
    ) -> Reply<v1::DeleteOrphanedDiskResponse> {
        let view = self.view(None).await?;
        let row = find_host(&view, &request.get_ref().host)?;
        match self.locate_host(&view, row.id, request.metadata())? {
            HostLocation::Local(host) => {
                delete::delete(self, &host, request.get_ref()).await?;
                Ok(Response::new(v1::DeleteOrphanedDiskResponse {}))
            }
            HostLocation::Remote(node) => {
                let node = node.with_timeout(find::CALL_TIMEOUT);
                forward!(node, OrphansClient, delete_orphaned_disk, request)
            }
        }
    }
}
