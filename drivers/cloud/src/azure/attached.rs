//! Resources attached to machines: NICs, public addresses and disks.

use std::{collections::BTreeMap, net::IpAddr};

use serde::{Deserialize, de::IgnoredAny};

use super::machine::Resource;
use crate::Machine;

/// All such resources of a resource group in one region.
pub(super) struct AttachedResources {
    pub(super) nics: Vec<Resource<Nic>>,
    pub(super) public: Vec<Resource<PublicIp>>,
    pub(super) disks: Vec<Resource<IgnoredAny>>,
}

/// The properties of a NIC that the driver reads.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Nic {
    virtual_machine: Option<Reference>,
    ip_configurations: Vec<Configuration>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Configuration {
    properties: Addresses,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Addresses {
    #[serde(rename = "privateIPAddress")]
    private: Option<IpAddr>,
    #[serde(rename = "publicIPAddress")]
    public: Option<Reference>,
}

#[derive(Deserialize)]
struct Reference {
    id: String,
}

/// The properties of a public address that the driver reads.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct PublicIp {
    #[serde(rename = "ipAddress")]
    address: Option<IpAddr>,
}

impl AttachedResources {
    /// Returns each resource as a leftover, in an order in which they can be deleted.
    pub(super) fn leftovers(&self) -> impl Iterator<Item = Machine> {
        let nics = self.nics.iter().map(Resource::to_leftover);
        let public = self.public.iter().map(Resource::to_leftover);
        nics.chain(public).chain(self.disks.iter().map(Resource::to_leftover))
    }

    /// The addresses of each machine, public ones first.
    pub(super) fn addresses(&self) -> BTreeMap<String, Vec<IpAddr>> {
        let public = self.public.iter();
        let public: BTreeMap<_, _> =
            public.filter_map(|it| Some((it.id(), it.properties.address?))).collect();
        let mut found: BTreeMap<String, Vec<IpAddr>> = BTreeMap::new();
        for nic in self.nics.iter().map(|it| &it.properties) {
            let Some(machine) = &nic.virtual_machine else { continue };
            let all = || nic.ip_configurations.iter().map(|it| &it.properties);
            let external =
                all().filter_map(|it| public.get(&it.public.as_ref()?.id.to_lowercase()));
            let ips = external.copied().chain(all().filter_map(|it| it.private));
            found.entry(machine.id.to_lowercase()).or_default().extend(ips);
        }
        found
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn public_addresses_come_first() {
        let nics: Vec<Resource<Nic>> = serde_json::from_value(json!([{
            "id": "/card",
            "properties": {
                "virtualMachine": { "id": "/VM" },
                "ipConfigurations": [{ "properties": { "privateIPAddress": "10.0.0.4", "publicIPAddress": { "id": "/IP" } } }],
            },
        }]))
        .unwrap();
        let public: Vec<Resource<PublicIp>> = serde_json::from_value(
            json!([{ "id": "/ip", "properties": { "ipAddress": "192.0.2.1" } }]),
        )
        .unwrap();
        let expected: Vec<IpAddr> = ["192.0.2.1", "10.0.0.4"].map(|it| it.parse().unwrap()).into();
        let all = AttachedResources { nics, public, disks: Vec::new() };
        assert_eq!(all.addresses(), BTreeMap::from([("/vm".to_owned(), expected)]));
    }
}
