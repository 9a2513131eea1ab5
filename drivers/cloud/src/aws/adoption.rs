//! Adoption of existing EC2 instances. Only their tags change.

use async_trait::async_trait;
use drivers::DriverError;

use super::{Aws, query, response::Reservations};
use crate::{Adoption, AdoptionInfo, Cloud, Key};

#[async_trait]
impl Adoption for Aws {
    async fn inspect(&self, id: &str) -> Result<AdoptionInfo, DriverError> {
        let found: Reservations = self.call(&query::instance(id)).await?;
        let mut all =
            found.reservation_set.item.into_iter().flat_map(|item| item.instances_set.item);
        Ok(all.next().map(|instance| instance.adoption_info()).unwrap_or_default())
    }

    /// EC2 has no conditional write for tags.
    async fn tag_machine(&self, id: &str, key: &Key) -> Result<(), DriverError> {
        let machine = self.machine(id).await?;
        if key.needs_tagging(&machine.name, machine.key)? {
            self.send(&query::tag(id, key)).await?;
        }
        Ok(())
    }
}
