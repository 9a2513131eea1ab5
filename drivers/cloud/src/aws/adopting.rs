//! Adoption of existing EC2 instances. Only their tags change.

use async_trait::async_trait;
use drivers::DriverError;

use super::{Aws, answer::Reservations, query};
use crate::{Adopting, Cloud, Examined, Key};

#[async_trait]
impl Adopting for Aws {
    async fn examine(&self, id: &str) -> Result<Examined, DriverError> {
        let found: Reservations = self.ask(&query::instance(id)).await?;
        let mut all = found.reservation_set.item.into_iter().flat_map(|of| of.instances_set.item);
        Ok(all.next().map(|instance| instance.examined()).unwrap_or_default())
    }

    /// EC2 has no conditional write for tags.
    async fn mark(&self, id: &str, key: &Key) -> Result<(), DriverError> {
        let machine = self.machine(id).await?;
        if key.may_mark(&machine.name, machine.key)? {
            self.send(&query::tag(id, key)).await?;
        }
        Ok(())
    }
}
