//! The input for creating or starting an instance.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::Ipv4Addr,
    path::{Path, PathBuf},
    sync::Arc,
};

use domain::{
    Fence,
    disk::DesiredDisks,
    id::{Digest, PoolId, VmId},
    image::{FileKind, Image},
    name::Name,
    network::{NetworkNumber, Vlan},
    rental::Rental,
    vm::{BridgeName, Mac, Network, VmSpec},
};

use crate::{DriverError, ErrorKind};

/// Everything that a driver needs to create or start an instance.
#[derive(Clone, Debug)]
pub struct LaunchSpec {
    /// The VM's id, which also identifies its instance. A host has at most one instance of a VM.
    pub vm: VmId,
    /// The fencing token of this call. The driver refuses the call if it has seen a higher one for the instance.
    pub fence: Fence,
    /// Identifies the host lease under which the node decided on this call. If that lease has expired or been replaced
    /// by the time the call runs, the host's guard refuses to let the guest start.
    pub lease_fence: Fence,
    /// The VM's project, shown to admins on the hypervisor.
    pub project: Name,
    /// Whether the project is isolated. If so, `nat` means the project's own network from the guest's next start.
    pub isolated: bool,
    /// For a rented machine: the shell script that creates its NIC on a network, or makes it a host. It has a key.
    /// Otherwise empty.
    pub nic_script: String,
    /// The VM's name, shown to admins on the hypervisor.
    pub name: Name,
    /// The desired configuration.
    pub spec: Arc<VmSpec>,
    /// The generation of `spec`.
    pub generation: u32,
    /// The number of reboots so far, for a guest that comes from another host.
    pub reboots: u32,
    /// The image to boot from.
    pub image: Arc<Image>,
    /// The pool that holds the disks, if any.
    pub pool: Option<PoolId>,
    /// Whether the disks were already created at their location and written to. If so, they are never recreated.
    pub disks_created: bool,
    /// The desired state of the disks beyond the spec, such as snapshots and volumes.
    pub disks: DesiredDisks,
    /// The NICs' MAC addresses, in the order of the spec.
    pub macs: Vec<Mac>,
    /// The connections of VLANs and routed NICs, by the NIC's position. The spec implies the others: see
    /// [`LaunchSpec::connection`].
    pub connections: BTreeMap<u8, Connection>,
    /// Whether the VM gets a cloud-init seed even without user data or network config.
    pub always_seed: bool,
    /// The id by which the guest of a restored VM knows it, in place of `vm`.
    pub first_id: Option<VmId>,
    /// The rented machine, if the VM runs at a provider.
    pub rental: Option<Arc<Rental>>,
    /// Local paths of the image's files, which are read-only.
    pub image_paths: BTreeMap<Digest, PathBuf>,
    /// The read-only disk file of the image that a pending rebuild copies to the root disk, with its format.
    pub rebuild_from: Option<(PathBuf, FileKind)>,
    /// Only drivers with [`Capability::Hardware`](domain::host::Capability::Hardware) get another value than the default.
    pub hardware: Hardware,
}

/// The hardware of a guest that its spec does not determine.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Hardware {
    /// QEMU's machine type. Empty: the newest.
    pub machine_type: String,
    /// The features of the host's CPU that a guest with the baseline CPU must not have.
    pub hidden_features: BTreeSet<String>,
    /// A model for the baseline CPU that all hosts know. Empty: the host's own.
    pub cpu_model: String,
    /// The features to add to that model.
    pub cpu_features: BTreeSet<String>,
    /// A UUID that changes when the disks go back in time. Empty: the guest has none.
    pub generation_id: String,
    /// Whether this start boots from the first CD drive.
    pub boots_from_cdrom: bool,
    /// The read-only file in each CD drive. Only calls that create or change a guest have the paths.
    pub cdroms: Vec<Option<PathBuf>>,
    /// The read-only files that the further disks are copied from when they are created.
    pub fill_from: Vec<(PathBuf, FileKind)>,
    /// The VM gets only devices that are clean, or that this owner has used.
    pub device_owner: String,
    /// The vCPUs that a running guest must have at least. 0 for a guest without room.
    pub running_vcpus: u32,
    /// Likewise its memory, MiB.
    pub running_memory_mib: u32,
}

/// The connection of a NIC on its host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Connection {
    /// The host's own NAT.
    HostNat,
    /// A bridge, untagged.
    Bridge(BridgeName),
    /// A VLAN on a bridge.
    Vlan(Vlan),
    /// A device named by [`Mac::tap_name`], which `novacron-net` connects.
    Routed(RoutedNic),
}

/// A NIC on a network that spans hosts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RoutedNic {
    /// The MTU for a guest that starts now, bytes. A running guest keeps the one that it has.
    pub mtu: u16,
    /// The address that the guest gets by DHCP.
    pub ipv4: Ipv4Addr,
    /// The host can reach the address only if this is [`domain::network::SHARED`]. In another namespace, the same
    /// address may belong to another project's guest.
    pub namespace: NetworkNumber,
}

impl LaunchSpec {
    /// Returns the connection of a NIC.
    ///
    /// # Errors
    /// If the spec has no such NIC, or names a network for which the node sent no connection.
    pub fn connection(&self, nic: u8) -> Result<Connection, DriverError> {
        let network = self.spec.nics.get(usize::from(nic)).map(|nic| &nic.network);
        match (network, self.connections.get(&nic)) {
            (Some(_), Some(connection)) => Ok(connection.clone()),
            (Some(Network::Nat), None) => Ok(Connection::HostNat),
            (Some(Network::Bridge(name)), None) => Ok(Connection::Bridge(name.clone())),
            (Some(Network::Named(_)), None) | (None, _) => {
                let message = format!("the node sent no connection for NIC {nic}");
                Err(DriverError::new(ErrorKind::Protocol, message))
            }
        }
    }

    /// Lists the NICs on networks that span hosts, with their positions.
    pub fn routed_nics(&self) -> impl Iterator<Item = (u8, RoutedNic)> {
        self.connections.iter().filter_map(|(position, connection)| match connection {
            Connection::Routed(nic) => Some((*position, *nic)),
            Connection::HostNat | Connection::Bridge(_) | Connection::Vlan(_) => None,
        })
    }

    /// The MAC address of a NIC. Derived from the VM's id if `macs` has none.
    #[must_use]
    pub fn mac(&self, nic: u8) -> Mac {
        let given = self.macs.get(usize::from(nic)).copied();
        given.unwrap_or_else(|| Mac::legacy(self.vm, nic))
    }

    /// Finds the path of the image's file of one of these kinds, if it has one.
    ///
    /// # Errors
    /// If the file is missing on this host.
    pub fn image_file(
        &self,
        wanted: &[FileKind],
    ) -> Result<Option<(&Path, FileKind)>, DriverError> {
        let Some(image_file) =
            self.image.files.iter().find(|image_file| wanted.contains(&image_file.kind))
        else {
            return Ok(None);
        };
        let missing = || {
            let part = image_file.kind.as_str();
            let message =
                format!("the {part} file of image {} is missing on this host", self.image.name);
            DriverError::new(ErrorKind::NotFound, message)
        };
        let path = self.image_paths.get(&image_file.sha256).ok_or_else(missing)?;
        Ok(Some((path, image_file.kind)))
    }
}
