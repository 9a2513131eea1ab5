//! Describes the VM that a foreign domain would become if it were adopted.

use domain::{
    id::VmId,
    vm::{Desired, Mac, VmSpec},
};

/// Name of the image of adopted VMs. It has no files, because their disks already exist.
pub const ADOPTED_IMAGE: &str = "adopted";

/// A foreign domain, described as a VM.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Adoptable {
    /// The domain's UUID, which becomes the VM's id.
    pub vm: VmId,
    /// The domain's name on the hypervisor.
    pub name: String,
    /// Whether the guest is running, paused or stopped.
    pub desired: Desired,
    /// The spec that would apply from the next start.
    pub spec: VmSpec,
    /// The NICs' MAC addresses, in the order of the spec.
    pub macs: Vec<Mac>,
    /// The disks' paths, in the order of the spec.
    pub disk_paths: Vec<String>,
    /// Messages that list the domain's settings which the VM would lose.
    pub lost_settings: Vec<String>,
    /// Reasons why the domain cannot be adopted, each with its remedy.
    pub obstacles: Vec<String>,
}
