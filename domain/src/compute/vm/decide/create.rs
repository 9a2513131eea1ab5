//! Creates VMs. Every new VM passes the same checks in the same order, wherever it comes from.

use std::{net::Ipv4Addr, sync::Arc};

use crate::{
    Draft, Feature, Revision,
    admission::{self, Admitted},
    disk::{CloneSource, Copies, Layer},
    id::{ImageId, OperationId, VmId},
    image::Image,
    limit,
    name::Name,
    network::{self, Previous},
    operation::{self, Kind},
    pool::ensure_pool_capacity_for_vm,
    project,
    reconcile::Effect,
    rejected::{Reason, Rejected, Violation},
    vm::{Desired, Failover, Mac, Nic, Restarts, Restored, Vm, VmSpec, hardware, mac},
    vm_group::Membership,
};

/// The request for a new VM.
pub(crate) struct NewVm<'a> {
    pub(crate) id: VmId,
    pub(crate) project: Name,
    pub(crate) name: Name,
    pub(crate) spec: Arc<VmSpec>,
    pub(crate) start: bool,
    pub(crate) operation: OperationId,
    pub(crate) origin: Origin<'a>,
}

/// The source of a new VM's disks and identity.
pub(crate) enum Origin<'a> {
    /// The image in its spec.
    Image,
    /// Nothing: its root disk begins empty.
    Empty,
    /// The image in its spec, and these images for the first further disks.
    Images(Vec<Name>),
    /// The template of a VM group.
    Member(Membership),
    /// Another VM's snapshot, which has this layer.
    Clone(&'a Vm, Layer),
    /// A guest that exists in this power state. A rented machine's MAC addresses are unknown.
    Adopted(Desired, Option<Vec<Mac>>),
    /// These images of another system in the VM's pool.
    Imported(Vec<String>),
    /// A deleted VM with the same id. The caller gives its disks back.
    Undeleted(&'a Vm),
    /// A backup.
    Backup(Predecessor<'a>),
    /// A VM in another cluster.
    Cluster(Predecessor<'a>),
    /// A VM of this cluster that migrates to or from a cloud.
    Cloud(&'a Vm),
}

/// The facts by which a guest knows the VM that a new one replaces.
pub(crate) struct Predecessor<'a> {
    pub(crate) first_id: Option<VmId>,
    pub(crate) first_name: Option<&'a Name>,
    pub(crate) seeded: bool,
    pub(crate) adopted: bool,
    pub(crate) macs: &'a [Mac],
    pub(crate) addresses: &'a [Ipv4Addr],
}

impl NewVm<'_> {
    /// Admits and stores the VM, and begins its operation.
    pub(crate) fn create(mut self, draft: &mut Draft) -> Result<Vm, Rejected> {
        // These specs come from elsewhere, so the user cannot add the flag.
        let is_copy = matches!(self.origin, Origin::Backup(_) | Origin::Cluster(_));
        if is_copy && draft.state().requires_encryption(&self.project) {
            Arc::make_mut(&mut self.spec).encrypt = true;
        }
        let has_predecessor =
            is_copy || matches!(self.origin, Origin::Clone(..) | Origin::Undeleted(_));
        if has_predecessor && !self.spec.cdroms.is_empty() {
            hardware::eject_missing(draft.state(), &self.project, Arc::make_mut(&mut self.spec));
        }
        let mut vm = self.row(draft, self.admit(draft)?);
        project::check_vm_quota(draft.state(), &vm)?;
        ensure_pool_capacity_for_vm(draft.state(), &vm)?;
        network::assign(draft, &mut vm, self.undeleted().map_or(Previous::None, Previous::Row))?;
        let is_restore = matches!(self.origin, Origin::Backup(_));
        let kind = if is_restore { Kind::RestoreBackup } else { Kind::Create };
        let opened = operation::open(draft, self.operation, kind, &vm)?;
        let vm = self.origin.complete(draft, Vm { operation: Some(self.operation), ..vm })?;
        draft.put(vm.clone());
        draft.add_effect(Effect::BeginOperation(Box::new(opened)));
        draft.reply_operation(self.operation);
        draft.reply_object("vm", self.id);
        Ok(vm)
    }

    fn undeleted(&self) -> Option<&Vm> {
        if let Origin::Undeleted(old) = self.origin { Some(old) } else { None }
    }

    /// Checks the name, the limits and the spec, and returns the image.
    fn admit(&self, draft: &Draft) -> Result<ImageId, Rejected> {
        let (NewVm { id, project, name, spec, .. }, state) = (self, draft.state());
        let offers = project::offers_for_caller(draft, project)?;
        if state.vm_named(project, name).is_some() {
            return Err(Rejected::name_taken_in(project, "VM", name));
        }
        // An adopted guest brings its id along.
        if state.deleted_vms.contains_key(id) && self.undeleted().is_none() {
            let message =
                format!("a deleted VM has the id {id}; undelete it, or purge it and try again");
            return Err(Rejected::new(Reason::NameTaken, message));
        }
        let share = state.has(Feature::ProjectShares).then_some(project);
        project::check_row_limit::<Vm>(draft, share, "VMs", limit::VMS_MAX)?;
        if !self.start && spec.rent.as_ref().is_some_and(|rent| rent.spot) {
            let message =
                "is set, and a spot machine cannot be stopped; start the VM when you create it";
            Rejected::check_violations(vec![Violation::new("spec.rent.spot", message)])?;
        }
        if spec.encrypt && matches!(self.origin, Origin::Adopted(..) | Origin::Imported(_)) {
            let message = "cannot be set for disks that exist; use `novacron vm move-disks --encrypt` afterwards";
            Rejected::check_violations(vec![Violation::new("spec.encrypt", message)])?;
        }
        if spec.failover == Failover::Rebuild && matches!(self.origin, Origin::Empty) {
            let message = "cannot be rebuild, because no image has the VM's data";
            Rejected::check_violations(vec![Violation::new("spec.failover", message)])?;
        }
        if self.undeleted().is_none() {
            state.check_encryption(project, "spec.encrypt", spec.encrypt)?;
        }
        if matches!(self.origin, Origin::Image | Origin::Empty | Origin::Images(_)) {
            state.check_not_retired(project, "spec", spec, &[])?;
        }
        // Disks that exist keep their image, even if another image has that name by now.
        let admitted = if let Origin::Clone(source, _) | Origin::Undeleted(source) = self.origin {
            Admitted::Image(source.image)
        } else {
            Admitted::Nothing
        };
        admission::admit(state, project, offers, spec, admitted)
    }

    /// Returns the row that the VM would have if it came from its image.
    fn row(&self, draft: &Draft, image: ImageId) -> Vm {
        let (state, spec) = (draft.state(), &self.spec);
        let seeded = state.has(Feature::StoredMacs);
        let macs = match self.undeleted() {
            Some(old) => mac::allocate_again(state, old, &spec.nics),
            None if seeded => mac::allocate(state, self.id, None, &spec.nics),
            None => Vec::new(),
        };
        let image_with_disk = state.images.get(&image).filter(|_| spec.uses_image_disk_size());
        let image_disk_mib = image_with_disk.map_or(0, |image| image.disk_mib);
        let desired = if self.start { Desired::Running } else { Desired::Stopped };
        Vm {
            id: self.id,
            project: self.project.clone(),
            name: self.name.clone(),
            spec: spec.clone(),
            generation: 1,
            image,
            image_disk_mib,
            desired,
            desired_since_ms: state.now_ms,
            reboots: 0,
            reset: false,
            deleting: false,
            retention: None,
            undeleted_on: None,
            restarts: Restarts::default(),
            operation: None,
            migration_failed_ms: 0,
            stopping_since_ms: 0,
            home: None,
            restart_if_shut_down_until_ms: 0,
            pool: None,
            disks_created: false,
            copies: Copies::default(),
            macs,
            addresses: Vec::new(),
            seeded,
            changes: 0,
            rollback: None,
            restore: None,
            origin: None,
            cloned: false,
            adopted: false,
            restored: Restored::default(),
            expiry_on_hold: false,
            first_name: None,
            rebuilt_from: None,
            pending_rebuild: None,
            group: None,
            schedule: None,
            remote: None,
            tunnel_keys: None,
            wake: None,
            placement_failure: None,
            created_wall_ms: draft.wall_ms(),
            revision: Revision::ZERO,
        }
    }
}

impl Origin<'static> {
    /// The origin of a VM that is created from nothing but its spec. Creates the image of an empty root disk.
    pub(crate) fn of_spec(draft: &mut Draft, project: &Name, spec: &VmSpec) -> Origin<'static> {
        if !hardware::has_empty_root(draft.state(), project, spec) {
            return Origin::Image;
        }
        if draft.state().image_in(project, &spec.image).is_none() {
            let origin = "no bytes: for VMs whose root disk begins empty".to_owned();
            draft.put(Image { origin, ..Image::new(hardware::EMPTY_IMAGE_ID, spec.image.clone()) });
        }
        Origin::Empty
    }
}

impl Origin<'_> {
    /// Returns an admitted VM with the fields that follow from its origin.
    fn complete(self, draft: &mut Draft, vm: Vm) -> Result<Vm, Rejected> {
        Ok(match self {
            Origin::Image | Origin::Undeleted(_) => vm,
            // No seed: the installed system would take it for the request to set itself up again.
            Origin::Empty => {
                Vm { adopted: true, restored: Restored::Flag(true), seeded: false, ..vm }
            }
            Origin::Images(fill_from) => Vm { copies: Copies { fill_from, ..vm.copies }, ..vm },
            Origin::Member(member) => Vm { group: Some(Box::new(member)), ..vm },
            Origin::Clone(source, to) => {
                let (layer, copy) = (Layer::for_revision(draft.revision()), source.copies.current);
                let origin =
                    Some(CloneSource { vm: source.id, to, layer, copy, key: source.disk_key() });
                // Use the pool that holds the snapshot; its name may mean another pool on other hosts.
                Vm { origin, pool: source.pool, adopted: !source.disk_origin().has_image(), ..vm }
            }
            // No seed: cloud-init would set the guest up again. No addresses: the guest stays on its host's NAT.
            Origin::Adopted(desired, macs) => {
                let macs = macs.unwrap_or(vm.macs);
                Vm { macs, addresses: Vec::new(), desired, adopted: true, seeded: false, ..vm }
            }
            // As after a restore, the driver creates the disks.
            Origin::Imported(imported) => Vm {
                copies: Copies { imported, ..vm.copies },
                adopted: true,
                restored: Restored::Flag(true),
                seeded: false,
                ..vm
            },
            Origin::Backup(old) | Origin::Cluster(old) => old.replace_by(draft, vm)?,
            Origin::Cloud(source) => Vm {
                first_name: Some(source.launch_name().clone()),
                restored: Restored::Flag(true),
                ..vm
            },
        })
    }
}

impl Predecessor<'_> {
    /// Gives a new VM the old one's addresses, if they are free. Guests bind their network configuration to MAC addresses.
    fn replace_by(self, draft: &mut Draft, vm: Vm) -> Result<Vm, Rejected> {
        let Predecessor { first_id, first_name, seeded, adopted, macs, addresses } = self;
        // The assignment below looks up the addresses of stored VMs, this one's too.
        draft.put(vm.clone());
        let is_free = |mac: &Mac| vm.macs.contains(mac) || !draft.state().has_mac(*mac);
        let is_wanted = |(nic, mac): (&Nic, &Mac)| nic.mac.is_none_or(|fixed| fixed == *mac);
        let keeps_macs = vm.spec.nics.len() == macs.len()
            && vm.spec.nics.iter().zip(macs).all(is_wanted)
            && macs.iter().all(is_free);
        let (macs, first_name) =
            (if keeps_macs { macs.to_vec() } else { vm.macs }, first_name.cloned());
        let restored =
            first_id.filter(|id| *id != vm.id).map_or(Restored::Flag(true), Restored::As);
        let mut vm = Vm { first_name, seeded, adopted, macs, restored, ..vm };
        network::assign(draft, &mut vm, Previous::Backup(addresses))?;
        // A count above 0 marks the disks as different from what the spec describes.
        Ok(Vm { changes: 1, ..vm })
    }
}
