//! libvirt's flags and parameters for a migration.

use std::path::{Path, PathBuf};

use domain::operation::CopyPolicy;
use drivers::{DriverError, OutgoingMigration};
use virt::{
    domain::{Domain, MigrateParameters},
    sys,
};

use crate::{
    disk::definition::with_backing_chains,
    host::CallContext,
    libvirt::live::{self, host_of},
    migration::target_paths::TargetPaths,
    rate_limits::cpu_shares,
};

/// GnuTLS renews a session's key after about 32 GiB. Before 3.8.11 that can crash the process if another thread uses the
/// session, as QEMU's does on the main connection. With two or more, the memory takes connections of its own, each with
/// one thread.
fn safe_connections(wanted: u8, is_encrypted: bool) -> u8 {
    if is_encrypted { wanted.max(2) } else { wanted }
}

impl CallContext {
    pub(crate) fn migration_parameters(
        &self,
        outgoing: &OutgoingMigration,
        domain: &Domain,
    ) -> Result<(u32, MigrateParameters), DriverError> {
        let CopyPolicy { bandwidth_mib_s, auto_converge, connections, .. } = outgoing.policy;
        let address = &outgoing.target.address;
        let mut flags = sys::VIR_MIGRATE_LIVE
            | sys::VIR_MIGRATE_PEER2PEER
            | sys::VIR_MIGRATE_PAUSED
            | sys::VIR_MIGRATE_PERSIST_DEST
            | sys::VIR_MIGRATE_UNDEFINE_SOURCE
            | sys::VIR_MIGRATE_ABORT_ON_ERROR;
        if guard::InjectedBug::NoPause.is_active() {
            flags &= !sys::VIR_MIGRATE_PAUSED;
        }
        if auto_converge {
            flags |= sys::VIR_MIGRATE_AUTO_CONVERGE;
        }

        let is_encrypted = address.starts_with("qemu+tls:");
        let connections = safe_connections(connections, is_encrypted);
        if connections > 1 {
            flags |= sys::VIR_MIGRATE_PARALLEL;
        }
        if is_encrypted {
            flags |= sys::VIR_MIGRATE_TLS;
        }

        let writable = live::disks(domain)?.into_iter().filter(|disk| disk.is_writable);
        let (pooled, copied): (Vec<_>, Vec<_>) =
            writable.partition(|disk| self.files().is_pooled(&disk.file));
        let disks: Vec<String> = copied.into_iter().map(|disk| disk.target).collect();
        // The target already has each disk's image and frozen layers, so only the top layer is copied.
        if !disks.is_empty() {
            flags |= sys::VIR_MIGRATE_NON_SHARED_INC;
        }
        // libvirt recognises only some shared file systems. This is safe: the target is known to see the same pool, and
        // pooled disks are not cached.
        if outgoing.pooled || !pooled.is_empty() {
            flags |= sys::VIR_MIGRATE_UNSAFE;
        }
        let host = host_of(address);
        let live = domain.xml_desc(sys::VIR_DOMAIN_XML_MIGRATABLE | sys::VIR_DOMAIN_XML_SECURE);
        let live = live.map_err(|error| crate::libvirt::error::from_libvirt(&error))?;
        let live = cpu_shares::removed_from(&live)?;
        let target = TargetPaths::from_json(&outgoing.target.definition)?;
        target.check_bridges(&live::nics(domain)?)?;
        let attached = live::disks(domain)?;
        let backing = |there: &Path| {
            let here = attached.iter().find(|it| {
                target.target_disk_path(&it.file).is_some_and(|path| path.as_path() == Some(there))
            });
            here.map_or(Ok(String::new()), |disk| {
                let image_there =
                    |image: &Path| target.target_disk_path(&image.into()).map(PathBuf::from);
                self.stores().source(disk.file.clone())?.with_image(image_there).backing_xml(there)
            })
        };
        let definition = with_backing_chains(&target.apply(&live)?, &backing)?;
        let parameters = MigrateParameters {
            parallel_connections: (connections > 1).then_some(connections.into()),
            bandwidth: (bandwidth_mib_s > 0).then_some(u64::from(bandwidth_mib_s)),
            dest_xml: Some(definition.clone()),
            persist_xml: Some(definition),
            migrate_disks: disks,
            uri: host.map(|host| format!("tcp://{host}")),
            // With several connections, libvirt before 10.3 would expect an empty name in the certificate for the disks.
            tls_destination: host
                .filter(|_| is_encrypted)
                .map(|host| host.trim_matches(['[', ']']).to_owned()),
            ..MigrateParameters::default()
        };
        Ok((flags, parameters))
    }
}
