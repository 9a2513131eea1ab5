//! Creates and removes the `nat` networks. Each is created when a VM first needs it. A project's own network is removed
//! with its last VM on the host.

pub(crate) mod address;
pub(crate) mod bridges;
pub(crate) mod interface;
mod nat;
pub(crate) mod nics;
mod subnet;
pub(crate) mod taps;
pub(crate) mod vlan;

use drivers::{DriverError, LaunchSpec};
use virt::network::Network;

use crate::{context::Nics, libvirt::error::io, record::Record};
use nat::NetworkInfo;
use subnet::Subnet;

impl Nics<'_> {
    /// Records the VM's isolated project network, if any, so that it is not removed while the VM is here.
    pub(crate) fn record_network(
        &self,
        launch: &LaunchSpec,
        record: &mut Record,
    ) -> Result<(), DriverError> {
        let project_network = nat::name(launch).filter(|_| launch.isolated);
        if record.network != project_network {
            record.network = project_network;
            self.records.write(launch.vm, record)?;
        }
        Ok(())
    }

    /// Creates the network of a guest that is about to start.
    pub(crate) fn create_network(
        &self,
        launch: &LaunchSpec,
        record: &mut Record,
    ) -> Result<(), DriverError> {
        self.record_network(launch, record)?;
        nat::name(launch).map_or(Ok(()), |name| self.ensure_network(&name))
    }

    /// Creates the networks of an incoming guest. This includes the shared one, which the guest still uses if it was
    /// started before its project was isolated.
    pub(crate) fn create_incoming_networks(
        &self,
        launch: &LaunchSpec,
        record: &mut Record,
    ) -> Result<(), DriverError> {
        self.create_network(launch, record)?;
        record.network.as_ref().map_or(Ok(()), |_| self.ensure_network(nat::SHARED))
    }

    /// Ensures that a network exists and is active.
    fn ensure_network(&self, name: &str) -> Result<(), DriverError> {
        let network = self.lookup_or_define_network(name)?;
        let is_active = || network.is_active().map_err(|error| self.libvirt.failed(&error));
        if !is_active()?
            && let Err(error) = network.create()
            // A concurrent call may have started it.
            && !is_active()?
        {
            return Err(self.libvirt.failed(&error));
        }
        Ok(())
    }

    /// Looks up a network, or defines it. A defined network keeps its subnet across restarts.
    fn lookup_or_define_network(&self, name: &str) -> Result<Network, DriverError> {
        let _guard = self.network_lock.lock();
        let connect = self.libvirt.connect()?;
        let failed = |error| self.libvirt.failed(&error);
        let network = match connect.lookup_network_by_name(name) {
            Ok(network) => network,
            Err(_) => {
                let definition = nat::definition(name, &self.taken_subnets()?)?;
                connect.define_network_xml(&definition).map_err(failed)?
            }
        };
        // This also covers the networks of older releases, from their next start.
        let stored = network.xml_desc(virt::sys::VIR_NETWORK_XML_INACTIVE).map_err(failed)?;
        match nat::ignoring_client_ids(&stored) {
            Some(changed) => connect.define_network_xml(&changed).map_err(failed),
            None => Ok(network),
        }
    }

    /// The subnets of the host's routes and of all libvirt networks, including inactive ones.
    fn taken_subnets(&self) -> Result<Vec<Subnet>, DriverError> {
        let routes = std::fs::read_to_string("/proc/net/fib_trie");
        let mut taken = subnet::parse_routes(&routes.map_err(io("the host's routes"))?);
        for network in self.all_networks()? {
            // Skip a network that was removed meanwhile.
            taken.extend(self.network_info(&network).iter().flat_map(NetworkInfo::subnets));
        }
        Ok(taken)
    }

    fn all_networks(&self) -> Result<Vec<Network>, DriverError> {
        self.libvirt.connect()?.list_all_networks(0).map_err(|error| self.libvirt.failed(&error))
    }

    fn network_info(&self, network: &Network) -> Result<NetworkInfo, DriverError> {
        NetworkInfo::read(&network.xml_desc(0).map_err(|error| self.libvirt.failed(&error))?)
    }

    /// Removes the networks of projects without VMs on this host. Failures are left for the next call.
    pub(crate) fn remove_idle_networks(&self) {
        if let Err(error) = self.try_remove_idle_networks() {
            tracing::warn!(%error, "cannot remove unused project networks");
        }
    }

    fn try_remove_idle_networks(&self) -> Result<(), DriverError> {
        // No race: a call that needs a network records that before it checks whether the network exists.
        let _guard = self.network_lock.lock();
        let failed = |error| self.libvirt.failed(&error);
        let needed = self.records.networks()?;
        for network in self.all_networks()? {
            let name = network.name().map_err(failed)?;
            if !name.starts_with(nat::PROJECT_PREFIX)
                || needed.contains(&name)
                || self.network_info(&network)?.connections > 0
            {
                continue;
            }
            if network.is_active().map_err(failed)? {
                network.destroy().map_err(failed)?;
            }
            network.undefine().map_err(failed)?;
        }
        Ok(())
    }
}
