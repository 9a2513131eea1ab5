//! Observes all instances, foreign domains and the inventory of the host.

use std::collections::{BTreeMap, BTreeSet};

use domain::{host::Capacity, id::VmId, instance::ObservedState, name::Name};
use drivers::{
    DriverError, ErrorKind, FOREIGN_MAX, ForeignVm, HostObservation, Inventory, Observation,
};
use newtype_uuid::GenericUuid;
use virt::domain::Domain;

use crate::{
    disk::disk_space,
    host::CallContext,
    libvirt::{
        error::{from_libvirt, io},
        event,
        observe::DomainState,
    },
    record::{HoldReason, Record},
};

impl CallContext {
    pub(crate) fn observation(&self, id: VmId) -> Result<Observation, DriverError> {
        let mut record = self.records.read(id)?.unwrap_or_default();
        let state = self.inspect_details(id, &mut record)?;
        Ok(to_observation(id, &record, &state))
    }

    /// Observes every instance that has a domain or files, and lists those whose QEMU must be ended or woken. An error
    /// affects only its own instance. Never waits for an instance's lock or for QEMU.
    pub(crate) fn observe_all(&self) -> Result<(HostObservation, Vec<VmId>), DriverError> {
        self.listen()?;
        // List files before domains: a new instance gets its files first, and a released one loses them last.
        let mut ids = self.ids_with_files()?;
        let mut domains = self.domains()?;
        domains.retain(|id, domain| self.is_managed(*id, domain));
        ids.extend(domains.keys().copied());
        let (mut all, mut needy) = (HostObservation::default(), Vec::new());
        for id in &ids {
            match self.observe_nonblocking(*id, domains.get(id), &mut needy) {
                Ok(state)
                    if state.observed != ObservedState::Absent
                        || self.files().directory(*id).exists() =>
                {
                    all.instances.push(state);
                }
                Ok(_) => {}
                Err(error) => drop(all.errors.insert(*id, error)),
            }
        }
        self.delete_idle_records(&ids);
        Ok((all, needy))
    }

    fn observe_nonblocking(
        &self,
        id: VmId,
        domain: Option<&Domain>,
        needy: &mut Vec<VmId>,
    ) -> Result<Observation, DriverError> {
        if let Some(departure) = self.departure(id) {
            return Ok(departure);
        }
        let instance_lock = self.locks.try_take(id);
        let mut record = self.records.read(id)?.unwrap_or_default();
        // A stream may have ended the guest without having recorded why. That must not look like a crash.
        if instance_lock.is_none() && record.held == Some(HoldReason::Stream) {
            return Ok(to_observation(
                id,
                &record,
                &DomainState::without_domain(ObservedState::Running),
            ));
        }
        let found = if domain.is_none() { self.libvirt().find_domain(id)? } else { None };
        let state = self.domain_state(id, domain.or(found.as_ref()), &record)?;
        if instance_lock.is_some() {
            self.record_state(id, &mut record, &state)?;
            if state.has_leftover_qemu || state.is_asleep {
                needy.push(id);
            }
        }
        self.check_process_ended(&state, &record)?;
        Ok(to_observation(id, &record, &state))
    }

    /// The instances that have files here.
    fn ids_with_files(&self) -> Result<BTreeSet<VmId>, DriverError> {
        let files = std::fs::read_dir(&self.instances_dir).map_err(io("the directory of VMs"))?;
        let mut ids = BTreeSet::new();
        for file in files {
            let name = file.map_err(io("the directory of VMs"))?.file_name();
            ids.extend(name.to_str().and_then(|name| name.parse::<VmId>().ok()));
        }
        Ok(ids)
    }

    /// All domains that libvirt knows.
    pub(crate) fn domains(&self) -> Result<BTreeMap<VmId, Domain>, DriverError> {
        let domains = self
            .libvirt()
            .connect()?
            .list_all_domains(0)
            .map_err(|error| self.libvirt().failed(&error))?;
        let with_id = |domain: Domain| -> Result<_, virt::error::Error> {
            Ok((VmId::from_untyped_uuid(domain.uuid()?), domain))
        };
        domains
            .into_iter()
            .map(with_id)
            .collect::<Result<_, _>>()
            .map_err(|error| from_libvirt(&error))
    }

    /// Deletes the records of instances that were removed long ago.
    fn delete_idle_records(&self, existing: &BTreeSet<VmId>) {
        let expired = self.idle_records.lock().sweep(&self.records, existing);
        for id in expired {
            if let Some(_lock) = self.locks.try_take(id)
                && !self.files().directory(id).exists()
                && self.files().is_retained(id) == Ok(false)
            {
                self.records.delete(id);
            }
        }
    }

    /// Whether a domain is an instance and has a record.
    fn is_managed(&self, id: VmId, domain: &Domain) -> bool {
        self.records.has(id) && self.libvirt().is_instance(id, domain)
    }

    fn foreign_domains(&self) -> Result<Vec<Domain>, DriverError> {
        let mut domains = self.domains()?;
        domains.retain(|id, domain| !self.is_managed(*id, domain));
        Ok(domains.into_values().collect())
    }

    pub(crate) fn foreign(&self) -> Result<Vec<ForeignVm>, DriverError> {
        let to_foreign = |domain: Domain| -> Result<ForeignVm, virt::error::Error> {
            let (name, uuid) = (domain.name()?, domain.uuid_string()?);
            Ok(ForeignVm { name, uuid, running: domain.is_active()?, ..ForeignVm::default() })
        };
        // Skip a domain that has disappeared meanwhile.
        let domains = self.foreign_domains()?.into_iter().take(FOREIGN_MAX);
        Ok(domains.filter_map(|domain| to_foreign(domain).ok()).collect())
    }

    pub(crate) fn inventory(&self) -> Result<Inventory, DriverError> {
        let connect = self.libvirt().connect()?;
        let node = connect.node_info().map_err(|error| from_libvirt(&error))?;
        let foreign_count = u32::try_from(self.foreign_domains()?.len()).unwrap_or(u32::MAX);
        let boot = event::boot_id().map_err(crate::libvirt::error::io("the machine's boot id"))?;
        Ok(Inventory {
            kind: Name::new("libvirt").expect("the literal is a name"),
            capacity: Capacity {
                cpu_millicores: u64::from(node.cpus) * 1_000,
                memory_mib: node.memory / 1_024,
                disk_mib: disk_space::file_system_space(&self.instances_dir)?.size_mib,
            },
            boot_id: boot.parse().map_err(|_| {
                DriverError::new(ErrorKind::Protocol, "the machine's boot id is not a UUID")
            })?,
            foreign_count,
            guard_socket: self.guard_socket.clone(),
            ownership: self.files().ownership()?,
        })
    }
}

pub(crate) fn to_observation(id: VmId, record: &Record, state: &DomainState) -> Observation {
    Observation {
        vm: id,
        fence: record.fence,
        observed: state.observed,
        generation: record.generation,
        reboots: record.reboots,
        starts: record.starts.saturating_sub(u32::from(state.is_unfinished_start(record))),
        applied_changes: record.changes,
        frozen_layer: record.frozen,
        halt_reason: state.halt_reason,
    }
}
