//! The zones of a region.

use drivers::{DriverError, ErrorKind};
use serde::Deserialize;

use super::{Azure, SUBSCRIPTIONS_API};

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Location {
    name: String,
    #[serde(default)]
    availability_zone_mappings: Vec<Mapping>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Mapping {
    logical_zone: String,
}

impl Azure {
    /// Lists the zones, sorted; the region itself if it has none.
    pub(super) async fn zones(&self) -> Result<Vec<String>, DriverError> {
        let subscription = self.subscription().await?;
        let path = format!("{subscription}/locations?api-version={SUBSCRIPTIONS_API}");
        let locations: Vec<Location> = self.session.list("list-locations", path).await?;
        let here = locations.into_iter().find(|it| it.name == self.region).ok_or_else(|| {
            let reason =
                "region: the subscription has no such region; see `az account list-locations`";
            DriverError::new(ErrorKind::Permanent, reason)
        })?;
        let zones = here.availability_zone_mappings.iter();
        let mut zones: Vec<String> =
            zones.map(|zone| format!("{}-{}", self.region, zone.logical_zone)).collect();
        zones.sort_unstable();
        if zones.is_empty() {
            zones.push(self.region.clone());
        }
        Ok(zones)
    }

    /// Returns the zone under which machines without a zone are listed. Azure assigns none unless asked to.
    pub(super) async fn first_zone(&self) -> Result<&str, DriverError> {
        let zones = self.known_zones.get_or_try_init(|| self.zones()).await?;
        Ok(zones.first().map_or("", String::as_str))
    }
}
