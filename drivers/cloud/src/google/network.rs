//! The network, subnet and network tags that the provider's options choose. The driver only reads them.

use drivers::{DriverError, ErrorKind};
use serde_json::{Value, json};

use super::request::{self, Call};
use crate::Options;

/// The network settings of new machines.
pub(super) struct Network {
    /// Paths, relative to the project unless they begin with `projects/`.
    network: Option<String>,
    subnet: Option<String>,
    /// Firewall rules select machines by these.
    tags: Vec<String>,
    pub has_public_address: bool,
}

impl Network {
    pub(super) fn new(options: &Options, region: &str) -> Result<Network, DriverError> {
        let path = |option: &str, collection: &str, id: &String| {
            request::resource_path(collection, id).ok_or_else(|| {
                let message =
                    format!("option {option}: use a name, or projects/PROJECT/{collection}NAME");
                DriverError::new(ErrorKind::Permanent, message)
            })
        };
        let subnets = format!("regions/{region}/subnetworks/");
        let network = options.network.as_ref().map(|id| path("network", "global/networks/", id));
        let subnet = options.subnets.first().map(|id| path("subnet", &subnets, id));
        Ok(Network {
            network: network.transpose()?,
            subnet: subnet.transpose()?,
            tags: options.security_groups.clone(),
            has_public_address: options.public_address,
        })
    }

    /// Returns a request that fails if the subnet or network is missing. A user of a Shared VPC may read its subnets
    /// and not the network itself, so only the subnet is checked if there is one.
    pub(super) fn lookup(&self) -> Option<Call> {
        let subnet = self.subnet.as_ref().map(|path| Call::get("subnetworks.get", path));
        let call = subnet.or_else(|| Some(Call::get("networks.get", self.network.as_ref()?)))?;
        Some(call.with_query("fields", "name"))
    }

    /// Adds the settings to the body of `instances.insert`.
    pub(super) fn add_to(&self, instance: &mut Value) {
        let mut nic = json!({});
        match (&self.network, &self.subnet) {
            (Some(network), _) => nic["network"] = json!(network),
            (None, None) => nic["network"] = json!("global/networks/default"),
            // The subnet implies its network.
            (None, Some(_)) => {}
        }
        if let Some(subnet) = &self.subnet {
            nic["subnetwork"] = json!(subnet);
        }
        if self.has_public_address {
            nic["accessConfigs"] = json!([{ "type": "ONE_TO_ONE_NAT", "name": "External NAT" }]);
        }
        instance["networkInterfaces"] = json!([nic]);
        if !self.tags.is_empty() {
            instance["tags"] = json!({ "items": self.tags });
        }
    }
}
