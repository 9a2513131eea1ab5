//! Checks and prepares an outgoing migration.

use domain::disk::Layer;
use drivers::{DriverError, ErrorKind};
use virt::{domain::Domain, sys};

use crate::{
    disk::{
        definition,
        in_use::is_shared_with_clone,
        layer::{self, Disk},
        volume,
    },
    host::CallContext,
    libvirt::{block_job, live},
    record::Record,
};

impl CallContext {
    /// Fails if the VM has a local volume, or a local disk with several layers: only the top layer is copied, so the
    /// rest would be lost. Cancels merges of pooled disks, which start over on the target.
    pub(crate) fn check_migratable(&self, domain: &Domain) -> Result<(), DriverError> {
        let refused = |message: &str| Err(DriverError::new(ErrorKind::Conflict, message));
        let is_active = domain.is_active().map_err(|error| self.failed(&error))?;
        for disk in live::disks(domain)?.into_iter().filter(|disk| disk.is_writable) {
            if self.is_pooled(&disk.file) {
                if is_active {
                    block_job::cancel_merge(domain, &disk.target)?;
                }
            } else if volume::is_volume(&disk.file) {
                return refused(
                    "the VM has a volume that is stored on this host; detach the volume before the VM is migrated",
                );
            } else {
                let disk = Disk::from_first_file(layer::split_path(&disk.file).0);
                let stack = disk.stack()?;
                if stack.top() == Some(Layer::FIRST) {
                    continue;
                }
                // Layers that are shared with a clone are never merged.
                let is_shared = stack.layers().any(|layer| is_shared_with_clone(&disk.file(layer)));
                return refused(if is_shared {
                    "the VM's disks on this host share data with a clone, or with the VM that it was cloned from; move them \
                     to a pool with `novacron vm move-disks`, then migrate the VM"
                } else {
                    "the VM's disks on this host have snapshots, or one is being merged; delete the VM's snapshots, wait a \
                     few minutes, then migrate it"
                });
            }
        }
        Ok(())
    }

    /// Starts a paused QEMU for a stopped instance, only to send its disks.
    pub(crate) fn start_for_offline_migration(
        &self,
        domain: &Domain,
        record: &Record,
    ) -> Result<(), DriverError> {
        let flags = sys::VIR_DOMAIN_XML_INACTIVE | sys::VIR_DOMAIN_XML_SECURE;
        let definition = domain.xml_desc(flags).map_err(|error| self.failed(&error))?;
        self.create_named_networks(&definition, record)?;
        let newest = self.connect()?.define_domain_xml(&definition::with_top_layers(&definition)?);
        newest.map_err(|error| self.failed(&error))?;
        let flags = sys::VIR_DOMAIN_START_PAUSED | sys::VIR_DOMAIN_START_FORCE_BOOT;
        domain.create_with_flags(flags).map_err(|error| self.failed(&error))
    }
}
