//! Prepares an outgoing migration.

use domain::id::VmId;
use drivers::DriverError;
use virt::{domain::Domain, sys};

use crate::{
    context::Merges,
    disk::definition,
    host::CallContext,
    libvirt::{block_job, live},
    store::disk::Disk,
};

impl Merges<'_> {
    /// Cancels the VM's merges, which start over on the target. No new merge begins while the record says `sending`.
    pub(crate) fn cancel_merges_for_migration(
        &self,
        vm: VmId,
        domain: &Domain,
    ) -> Result<(), DriverError> {
        self.stop_merging(vm)?;
        if domain.is_active().map_err(|error| self.libvirt.failed(&error))? {
            for disk in live::disks(domain)?.iter().filter(|disk| disk.is_writable) {
                block_job::cancel_merge(domain, &disk.target)?;
            }
        }
        Ok(())
    }
}

impl CallContext {
    /// Starts a paused QEMU for a stopped instance, only to send its disks. The next start defines the rest again.
    pub(crate) fn start_for_offline_migration(&self, domain: &Domain) -> Result<(), DriverError> {
        let flags = sys::VIR_DOMAIN_XML_INACTIVE | sys::VIR_DOMAIN_XML_SECURE;
        let definition = domain.xml_desc(flags).map_err(|error| self.libvirt().failed(&error))?;
        let definition = definition::for_offline_migration(&definition)?;
        // Building the source gives libvirt its keys, which it forgets when it restarts.
        let written =
            |disk: &Disk| Ok(self.stores().source(self.stores().written(disk)?)?.path().clone());
        let newest = definition::with_top_layers(&definition, &written)?;
        let newest = definition::with_backing_chains(&newest, &|top| {
            self.stores().source(top.into())?.backing_xml(top)
        })?;
        self.libvirt()
            .connect()?
            .define_domain_xml(&newest)
            .map_err(|error| self.libvirt().failed(&error))?;
        let flags = sys::VIR_DOMAIN_START_PAUSED | sys::VIR_DOMAIN_START_FORCE_BOOT;
        domain.create_with_flags(flags).map_err(|error| self.libvirt().failed(&error))
    }
}
