//! The subnets and security groups that the provider's options choose. The driver only reads them.

use std::collections::BTreeMap;

use drivers::{DriverError, ErrorKind};
use serde::Deserialize;

use super::{Aws, query, response::List};

/// Part of the message for a zone without a subnet.
pub(super) const NO_SUBNET: &str = "has no subnet for machines";

/// The NIC of a new machine.
#[derive(Clone, Copy)]
pub(super) struct Nic<'a> {
    pub subnet: &'a str,
    /// Empty: the VPC's default group.
    pub security_groups: &'a [String],
    pub has_public_address: bool,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Subnets {
    subnet_set: List<Subnet>,
    next_token: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Subnet {
    subnet_id: String,
    availability_zone: String,
}

impl Aws {
    /// Returns the NIC for a machine in this zone. None if the options leave the network to EC2.
    pub(super) async fn nic(&self, zone: &str) -> Result<Option<Nic<'_>>, DriverError> {
        let Some(subnets) = self.subnets().await? else { return Ok(None) };
        let subnet = subnets.get(zone).ok_or_else(|| {
            let message = format!("{zone} {NO_SUBNET}; add one to the provider's option subnet");
            DriverError::new(ErrorKind::Capacity, message)
        })?;
        Ok(Some(Nic {
            subnet,
            security_groups: &self.options.security_groups,
            has_public_address: self.options.public_address,
        }))
    }

    /// Returns those of `zones` that have a subnet. Leaves it to `check_network` to report wrong options.
    pub(super) async fn usable_zones(
        &self,
        mut zones: Vec<String>,
    ) -> Result<Vec<String>, DriverError> {
        match self.subnets().await {
            Ok(Some(subnets)) => zones.retain(|zone| subnets.contains_key(zone)),
            Err(error) if !matches!(error.kind, ErrorKind::Permanent | ErrorKind::NotFound) => {
                return Err(error);
            }
            Ok(None) | Err(_) => {}
        }
        Ok(zones)
    }

    /// Checks that the options' subnets and groups exist, and that one of `zones` has a subnet.
    pub(super) async fn check_network(&self, zones: &[String]) -> Result<(), DriverError> {
        let Some(subnets) = self.subnets().await? else { return Ok(()) };
        if !self.options.security_groups.is_empty() {
            self.send(&query::security_groups(&self.options.security_groups)).await?;
        }
        if !zones.iter().any(|zone| subnets.contains_key(zone)) {
            let message = "no availability zone has a subnet; check the options network and subnet";
            return Err(DriverError::new(ErrorKind::Permanent, message));
        }
        Ok(())
    }

    async fn subnets(&self) -> Result<Option<&BTreeMap<String, String>>, DriverError> {
        let options = &self.options;
        let is_default = options.network.is_none()
            && options.subnets.is_empty()
            && options.security_groups.is_empty()
            && options.public_address;
        if is_default {
            return Ok(None);
        }
        self.subnets.get_or_try_init(|| self.list_subnets()).await.map(Some)
    }

    /// Refuses to choose between two subnets of a zone, since one may be public and the other private.
    async fn list_subnets(&self) -> Result<BTreeMap<String, String>, DriverError> {
        let mut found: Vec<Subnet> = Vec::new();
        let on_page = |page: Subnets| {
            found.extend(page.subnet_set.item);
            page.next_token
        };
        let query = query::subnets(&self.options.subnets, self.options.network.as_deref());
        self.for_each_page(&query, on_page).await?;
        let mut by_zone = BTreeMap::new();
        for Subnet { subnet_id: id, availability_zone: zone } in found {
            if let Some(other) = by_zone.insert(zone.clone(), id.clone()) {
                let message = format!(
                    "{other} and {id} are both in {zone}; name one for each zone in the option subnet"
                );
                return Err(DriverError::new(ErrorKind::Permanent, message));
            }
        }
        Ok(by_zone)
    }
}
