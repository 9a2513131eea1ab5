//! Standby copies give up whatever their originals have released. The source has given it to the offered VM, and may
//! never update the older copy again.

use std::sync::Arc;

use super::{Offer, offer::set_spec, passive::drop_volumes};
use crate::{
    Draft, State,
    id::VmId,
    name::Name,
    reconcile::Effect,
    rejected::Rejected,
    vm::{Vm, VmSpec},
    volume::Volume,
};

/// Frees the offered name, ports, addresses and volumes. Returns whether the source must repeat the offer.
pub(super) fn make_room(
    draft: &mut Draft,
    (project, id): (&Name, VmId),
    offer: &Offer,
) -> Result<bool, Rejected> {
    let is_copy = |vm: &&Arc<Vm>| {
        vm.incoming().is_some_and(|it| it.is_standby)
            && vm.passive().is_some_and(|it| it.peer == offer.cluster)
            && vm.isolation().is_none()
            && !vm.deleting
    };
    for vm in draft.state().vms_in(project).filter(is_copy).cloned().collect::<Vec<_>>() {
        rename_volumes(draft, &vm, offer);
        if vm.id == id {
            continue;
        }
        if vm.name == offer.name {
            let name = old_name(&vm.name, |name| draft.state().vm_named(project, name).is_some());
            draft.put(Vm { name, first_name: Some(vm.launch_name().clone()), ..Vm::clone(&vm) });
            return Ok(true);
        }
        if let Some(spec) = without_clashes(draft.state(), &vm, &offer.spec) {
            let updated = set_spec(draft, &vm, spec)?;
            draft.put(Vm { remote: vm.remote.clone(), ..updated });
            return Ok(true);
        }
        if drop_volumes(draft, &vm, |row| offer.volumes.iter().any(|it| it.id == row.id)) {
            draft.add_effect(Effect::Reconfigure(vm.id, None));
            return Ok(true);
        }
    }
    Ok(false)
}

fn old_name(name: &Name, is_taken: impl Fn(&Name) -> bool) -> Name {
    Name::unused(&format!("{name}-old"), is_taken)
}

fn rename_volumes(draft: &mut Draft, vm: &Vm, offer: &Offer) {
    let clashes =
        |row: &&Arc<Volume>| offer.volumes.iter().any(|it| it.name == row.name && it.id != row.id);
    for row in draft.state().volumes_of(vm.id).filter(clashes).cloned().collect::<Vec<_>>() {
        let is_taken = |name: &Name| draft.state().volume_named(&row.project, name).is_some();
        let name = old_name(&row.name, is_taken);
        draft.put(Volume { name, ..Volume::clone(&row) });
    }
}

/// Returns the spec of a copy without the ports that `wanted` publishes, and without the NICs whose addresses it demands.
/// `None`: it has none of these.
fn without_clashes(state: &State, vm: &Vm, wanted: &VmSpec) -> Option<VmSpec> {
    if wanted.publish.is_empty()
        && wanted.nics.iter().all(|it| it.address.is_none() && it.mac.is_none())
    {
        return None;
    }
    let mut spec = VmSpec::clone(&vm.spec);
    spec.publish.retain(|own| {
        wanted.publish.iter().all(|it| (it.protocol, it.port) != (own.protocol, own.port))
    });
    let mut macs = vm.nic_macs().into_iter();
    spec.nics.retain(|own| {
        let mac = macs.next();
        let has = |ip| vm.addresses.iter().any(|it| it.ipv4 == ip);
        !wanted.nics.iter().any(|it| {
            it.mac.is_some() && it.mac == mac
                || it.network == own.network && it.address.is_some_and(has)
        })
    });
    if spec.nics.is_empty() {
        spec.publish.clear();
    }
    (spec != *vm.spec && state.idle_instance(vm).is_some()).then_some(spec)
}
