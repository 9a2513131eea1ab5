//! The Hyper-V generation of an image. Machines of `V1` boot by BIOS, and those of `V2` by UEFI.

use drivers::DriverError;
use serde_json::Value;

use super::{Azure, COMPUTE_API};

const GALLERIES_API: &str = "2024-03-03";

impl Azure {
    /// Takes any reference with which a machine can be created.
    pub(super) async fn generation(&self, image: &str) -> Result<Option<String>, DriverError> {
        let location = format!(
            "{}/providers/Microsoft.Compute/locations/{}",
            self.subscription().await?,
            self.region
        );
        let path = if let [publisher, offer, sku, version] =
            image.split(':').collect::<Vec<_>>()[..]
        {
            let versions = format!(
                "{location}/publishers/{publisher}/artifacttypes/vmimage/offers/{offer}/skus/{sku}/versions"
            );
            let Some(version) = self.version(&versions, version).await? else { return Ok(None) };
            format!("{versions}/{version}?api-version={COMPUTE_API}")
        } else {
            // In a gallery, the definition has the generation of all its versions.
            let lower = image.to_ascii_lowercase();
            let definition = &image[..lower.rfind("/versions/").unwrap_or(image.len())];
            let scope = if lower.starts_with("/subscriptions/") { "" } else { &location };
            let api = if lower.contains("galleries/") { GALLERIES_API } else { COMPUTE_API };
            format!("{scope}{definition}?api-version={api}")
        };
        let found: Value = self.session.get("get-image", path).await?;
        Ok(found["properties"]["hyperVGeneration"].as_str().map(str::to_owned))
    }

    /// Resolves `latest`, which only the request for a machine accepts.
    async fn version(&self, versions: &str, wanted: &str) -> Result<Option<String>, DriverError> {
        if !wanted.eq_ignore_ascii_case("latest") {
            return Ok(Some(wanted.to_owned()));
        }
        let path = format!("{versions}?api-version={COMPUTE_API}&$top=1&$orderby=name%20desc");
        let newest: Value = self.session.get("list-images", path).await?;
        Ok(newest[0]["name"].as_str().map(str::to_owned))
    }
}
