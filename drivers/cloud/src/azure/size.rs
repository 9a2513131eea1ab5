//! Converts Azure's machine types to offers.

use domain::region::Offer;
use serde::Deserialize;

use crate::price_list::parse_micros;

/// A resource SKU, as Azure lists it.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Sku {
    pub(super) name: String,
    resource_type: String,
    #[serde(default)]
    capabilities: Vec<Capability>,
    #[serde(default)]
    restrictions: Vec<Restriction>,
}

#[derive(Deserialize)]
struct Capability {
    name: String,
    value: String,
}

#[derive(Deserialize)]
struct Restriction {
    #[serde(default, rename = "type")]
    kind: String,
}

impl Sku {
    /// Returns the offer, unless the subscription cannot use the type or it lacks one of the two Hyper-V generations.
    pub(super) fn offer(
        &self,
        price_micros_per_hour: u64,
        spot_price_micros_per_hour: u64,
    ) -> Option<Offer> {
        let find = |name: &str| self.capabilities.iter().find(|it| it.name == name);
        let find = |name: &str| find(name).map(|it| it.value.as_str());
        let is_restricted = self.restrictions.iter().any(|it| it.kind == "Location");
        if self.resource_type != "virtualMachines" || is_restricted {
            return None;
        }
        let memory_micro_gib = parse_micros(find("MemoryGB")?)?;
        find("HyperVGenerations").filter(|it| it.contains("V1") && it.contains("V2"))?;
        Some(Offer {
            price_micros_per_hour,
            machine_type: self.name.clone(),
            vcpus: find("vCPUsAvailable").or_else(|| find("vCPUs"))?.parse().ok()?,
            memory_mib: (memory_micro_gib.checked_mul(1024)? / 1_000_000).try_into().ok()?,
            shared_cpu: self.name.starts_with("Standard_B"),
            arm: find("CpuArchitectureType") == Some("Arm64"),
            spot_price_micros_per_hour,
            disk_mib: 0,
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn size_is_offered_if_unrestricted_and_both_generations_boot() {
        let check = |name: &str, generations: &str, restriction: &str, expected: bool| {
            let capability = |name: &str, value: &str| json!({ "name": name, "value": value });
            let sku: Sku = serde_json::from_value(json!({
                "name": name, "resourceType": "virtualMachines",
                "capabilities": [
                    capability("vCPUs", "2"), capability("MemoryGB", "3.5"),
                    capability("HyperVGenerations", generations), capability("CpuArchitectureType", "x64"),
                ],
                "restrictions": [{ "type": restriction, "reasonCode": "NotAvailableForSubscription" }],
            }))
            .unwrap();
            let offer = sku.offer(7, 3);
            assert_eq!(offer.is_some(), expected, "{name} {generations} {restriction}");
            let actual = offer.map(|it| (it.vcpus, it.memory_mib, it.shared_cpu, it.arm));
            assert_eq!(actual, expected.then_some((2, 3584, name.contains("_B"), false)));
        };
        check("Standard_D2as_v5", "V1,V2", "Zone", true);
        check("Standard_B2as_v2", "V1,V2", "Zone", true);
        check("Standard_D2as_v5", "V1,V2", "Location", false);
        check("Standard_D2as_v6", "V2", "Zone", false);
    }
}
