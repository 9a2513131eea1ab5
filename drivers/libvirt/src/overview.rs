//! Observes all instances, foreign domains and the inventory of the host.

use std::collections::{BTreeMap, BTreeSet};

use domain::{host::Capacity, id::VmId, instance::Observed, name::Name};
use drivers::{DriverError, ErrorKind, FOREIGN_MAX, Foreign, Inventory, Observation, Overview};
use newtype_uuid::GenericUuid;
use virt::domain::Domain;

use crate::{
    disk::disk_space,
    host::{Inner, lock},
    libvirt::{
        error::{io, libvirt},
        event,
        observe::Seen,
    },
    record::Record,
};

impl Inner {
    pub(crate) fn observation(&self, id: VmId) -> Result<Observation, DriverError> {
        let mut record = self.records.read(id)?.unwrap_or_default();
        let seen = self.examine(id, &mut record)?;
        Ok(told(id, &record, &seen))
    }

    /// Observes every instance that has a domain or files, and lists those whose leftover QEMU must be ended. An error
    /// affects only its own instance. Never waits for an instance's lock or for QEMU.
    pub(crate) fn observe_all(&self) -> Result<(Overview, Vec<VmId>), DriverError> {
        self.listen()?;
        // List files before domains: a new instance gets its files first, and a released one loses them last.
        let mut ids = self.with_files()?;
        let mut domains = self.domains()?;
        domains.retain(|id, domain| self.has_taken(*id, domain));
        ids.extend(domains.keys().copied());
        let (mut all, mut standing) = (Overview::default(), Vec::new());
        for id in &ids {
            match self.glimpse(*id, domains.get(id), &mut standing) {
                Ok(seen) if seen.observed != Observed::Absent || self.directory(*id).exists() => {
                    all.instances.push(seen);
                }
                Ok(_) => {}
                Err(error) => drop(all.unseen.insert(*id, error)),
            }
        }
        self.forget_idle_records(&ids);
        Ok((all, standing))
    }

    fn glimpse(
        &self,
        id: VmId,
        domain: Option<&Domain>,
        standing: &mut Vec<VmId>,
    ) -> Result<Observation, DriverError> {
        let turn = self.turns.try_take(id);
        let mut record = self.records.read(id)?.unwrap_or_default();
        let found = if domain.is_none() { self.find(id)? } else { None };
        let seen = self.see(id, domain.or(found.as_ref()), &record)?;
        if turn.is_some() {
            self.note(id, &mut record, &seen)?;
            if seen.left_standing {
                standing.push(id);
            }
        }
        self.believe(&seen, &record)?;
        Ok(told(id, &record, &seen))
    }

    /// The instances that have files here.
    fn with_files(&self) -> Result<BTreeSet<VmId>, DriverError> {
        let files = std::fs::read_dir(&self.instances).map_err(io("the directory of VMs"))?;
        let mut ids = BTreeSet::new();
        for file in files {
            let name = file.map_err(io("the directory of VMs"))?.file_name();
            ids.extend(name.to_str().and_then(|name| name.parse::<VmId>().ok()));
        }
        Ok(ids)
    }

    /// All domains that libvirt knows.
    pub(crate) fn domains(&self) -> Result<BTreeMap<VmId, Domain>, DriverError> {
        let domains = self.connect()?.list_all_domains(0).map_err(|error| self.failed(&error))?;
        let named = |domain: Domain| -> Result<_, virt::error::Error> {
            Ok((VmId::from_untyped_uuid(domain.uuid()?), domain))
        };
        domains.into_iter().map(named).collect::<Result<_, _>>().map_err(|error| libvirt(&error))
    }

    /// Deletes the records of instances that were removed long ago.
    fn forget_idle_records(&self, there: &BTreeSet<VmId>) {
        let forgotten = lock(&self.idle).round(&self.records, there);
        for id in forgotten {
            if let Some(_turn) = self.turns.try_take(id)
                && !self.directory(id).exists()
            {
                self.records.forget(id);
            }
        }
    }

    /// Whether a domain is an instance and has a record.
    fn has_taken(&self, id: VmId, domain: &Domain) -> bool {
        self.records.has(id) && self.is_ours(id, domain)
    }

    fn foreign_domains(&self) -> Result<Vec<Domain>, DriverError> {
        let mut domains = self.domains()?;
        domains.retain(|id, domain| !self.has_taken(*id, domain));
        Ok(domains.into_values().collect())
    }

    pub(crate) fn foreign(&self) -> Result<Vec<Foreign>, DriverError> {
        let told = |domain: Domain| -> Result<Foreign, virt::error::Error> {
            let (name, uuid) = (domain.name()?, domain.uuid_string()?);
            Ok(Foreign { name, uuid, running: domain.is_active()?, ..Foreign::default() })
        };
        // Skip a domain that has disappeared meanwhile.
        let domains = self.foreign_domains()?.into_iter().take(FOREIGN_MAX);
        Ok(domains.filter_map(|domain| told(domain).ok()).collect())
    }

    pub(crate) fn inventory(&self) -> Result<Inventory, DriverError> {
        let connect = self.connect()?;
        let node = connect.node_info().map_err(|error| libvirt(&error))?;
        let foreign = u32::try_from(self.foreign_domains()?.len()).unwrap_or(u32::MAX);
        let boot = event::boot_id().map_err(crate::libvirt::error::io("the machine's boot id"))?;
        Ok(Inventory {
            kind: Name::new("libvirt").expect("the literal is a name"),
            capacity: Capacity {
                cpu_millicores: u64::from(node.cpus) * 1_000,
                memory_mib: node.memory / 1_024,
                disk_mib: disk_space::of(&self.instances)?.size_mib,
            },
            boot: boot.parse().map_err(|_| {
                DriverError::new(ErrorKind::Protocol, "the machine's boot id is not a UUID")
            })?,
            foreign,
            guard: self.guard.clone(),
            ownership: self.ownership()?,
        })
    }
}

fn told(id: VmId, record: &Record, seen: &Seen) -> Observation {
    Observation {
        vm: id,
        fence: record.fence,
        observed: seen.observed,
        generation: record.generation,
        reboots: record.reboots,
        starts: record.starts,
        changes: record.changes,
        frozen: record.frozen,
        halted: seen.halted,
    }
}
