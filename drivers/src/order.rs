//! The order to make or start an instance.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    sync::Arc,
};

use domain::{
    Fence,
    disk::Disks,
    id::{Digest, PoolId, VmId},
    image::{Image, Part},
    name::Name,
    rental::Rental,
    vm::{Mac, VmSpec},
};

use crate::{DriverError, ErrorKind};

/// All that is needed to make or start an instance.
#[derive(Clone, Debug)]
pub struct Order {
    /// The VM; its instance on the host goes by this id, and there is one at most.
    pub vm: VmId,
    /// The fence under which this is ordered.
    pub fence: Fence,
    /// The fence of the host's lease under which this was decided. A call that was under way for longer
    /// than the lease starts nothing.
    pub lease: Fence,
    /// The VM's project, for people who look at the hypervisor.
    pub project: Name,
    /// Whether the project is isolated: then `nat` means a network of its own, from the guest's next start on.
    pub isolated: bool,
    /// The VM's name, for the same.
    pub name: Name,
    /// What it is to be like.
    pub spec: Arc<VmSpec>,
    /// The generation of `spec`.
    pub generation: u32,
    /// Reboots the guest has had, when it comes from elsewhere.
    pub reboots: u32,
    /// What it boots from.
    pub image: Arc<Image>,
    /// The pool in which its disks lie, if they lie in one.
    pub pool: Option<PoolId>,
    /// Whether they were made where they are to lie, and written to: they are not made again.
    pub disks_made: bool,
    /// What is wanted of its disks beside the spec.
    pub disks: Disks,
    /// The hardware addresses of its cards, in their order.
    pub macs: Vec<Mac>,
    /// Whether it gets a seed for cloud-init however little that says.
    pub seeded: bool,
    /// The machine that is rented for it, if it is.
    pub rental: Option<Arc<Rental>>,
    /// Where the image's files lie on this machine. They are read and never written.
    pub files: BTreeMap<Digest, PathBuf>,
}

impl Order {
    /// The hardware address of a card. A node that is older than the addresses of the log tells none.
    #[must_use]
    pub fn mac(&self, card: u8) -> Mac {
        let given = self.macs.get(usize::from(card)).copied();
        given.unwrap_or_else(|| Mac::of_old(self.vm, card))
    }

    /// The image's file that is one of these parts, if it has one.
    ///
    /// # Errors
    /// When the file is not on this machine.
    pub fn file(&self, wanted: &[Part]) -> Result<Option<(&Path, Part)>, DriverError> {
        let Some(file) = self.image.files.iter().find(|file| wanted.contains(&file.part)) else {
            return Ok(None);
        };
        let missing = || {
            let part = file.part.as_str();
            let message =
                format!("the {part} file of image {} is missing on this host", self.image.name);
            DriverError::new(ErrorKind::NotFound, message)
        };
        let path = self.files.get(&file.sha256).ok_or_else(missing)?;
        Ok(Some((path, file.part)))
    }
}
