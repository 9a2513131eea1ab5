//! Adoption of foreign machines in a simulated cloud.

use async_trait::async_trait;
use drivers::DriverError;

use super::Simulated;
use crate::{Adopting, Cloud, Examined, Key};

#[async_trait]
impl Adopting for Simulated {
    async fn examine(&self, id: &str) -> Result<Examined, DriverError> {
        self.machine(id).await.map(|_| Examined::default())
    }

    async fn mark(&self, id: &str, key: &Key) -> Result<(), DriverError> {
        self.change_one(id, |entry| {
            if key.may_mark(&entry.machine.name, entry.machine.key)? {
                entry.machine.key = Some(*key);
            }
            Ok(())
        })
    }
}
