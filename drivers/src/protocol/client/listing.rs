//! The client's calls that list disks.

use async_trait::async_trait;
use domain::{
    disk::{DiskFiles, DiskOwner},
    id::PoolId,
    name::Name,
    orphan::FoundCopy,
};
use proto::driver as pb;

use super::RemoteDriver;
use crate::{
    DriverError, ListedCopy, Listing,
    protocol::{
        from_status,
        listing::{read_inspected, read_listed, write_listed, write_pool},
        storage::write_files,
    },
};

#[async_trait]
impl Listing for RemoteDriver {
    async fn list_copies(
        &self,
        pool: Option<&(Name, PoolId)>,
    ) -> Result<Vec<ListedCopy>, DriverError> {
        call!(self.list_copies(write_pool(pool)))?.copies.into_iter().map(read_listed).collect()
    }

    async fn inspect_copy(&self, copy: &ListedCopy) -> Result<FoundCopy, DriverError> {
        read_inspected(copy.files.clone(), call!(self.inspect_copy(write_listed(copy)))?)
    }

    async fn assign_copy(&self, copy: &ListedCopy, owner: DiskOwner) -> Result<(), DriverError> {
        let request = pb::AssignCopyRequest {
            from: Some(write_listed(copy)),
            to: Some(write_files(&DiskFiles { owner, ..copy.files.clone() })),
        };
        call!(self.assign_copy(request)).map(drop)
    }
}
