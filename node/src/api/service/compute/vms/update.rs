//! Turns a complete spec into an update.

use domain::{
    codec,
    envelope::Command,
    id::Digest,
    rejected::{Reason, Rejected},
    vm::{SpecPatch, VmCommand, VmSpec},
};
use proto::{convert, v1};

use crate::api::{change::etag, cloud_init, visible::CallerView};

/// A digest of the spec. It is never 0, and fits into a number of JSON.
fn spec_etag(spec: &VmSpec) -> u64 {
    let digest = Digest::fast_hash(&[&codec::encode(spec)]);
    digest.as_bytes()[..6].iter().fold(1, |etag, byte| (etag << 8) | u64::from(*byte))
}

/// Adds the `spec_etag`, unless a part of the spec is hidden: the caller could test guesses of it.
pub(super) fn with_spec_etag(shown: v1::Vm, spec: &VmSpec) -> v1::Vm {
    v1::Vm { spec_etag: if shown.hidden.is_empty() { spec_etag(spec) } else { 0 }, ..shown }
}

/// Gives an update with a `spec_etag` a mask. It is then proposed with the etag of the row that was compared, and built
/// again if that row changes.
pub(super) fn mask_for_spec_etag(message: &mut v1::UpdateVmRequest) {
    if message.spec_etag != 0 && message.update_mask.is_empty() {
        "spec,exact".clone_into(&mut message.update_mask);
    }
}

/// Returns the update that changes nothing.
pub(super) fn unchanged(
    message: &v1::UpdateVmRequest,
    view: &CallerView,
) -> Result<v1::UpdateVmRequest, Rejected> {
    let vm = view.vm(&message.project, &message.vm)?;
    let (spec, etag) = (Some(convert::vm::spec(&vm.spec)), vm.revision.as_u64());
    Ok(v1::UpdateVmRequest { spec, etag, exact: true, ..Default::default() })
}

/// Builds the command for `UpdateVm`.
pub(super) fn command(
    message: &v1::UpdateVmRequest,
    view: &CallerView,
) -> Result<Command, Rejected> {
    let (vm, mut spec) = (view.vm(&message.project, &message.vm), message.spec.clone());
    if let (Ok(vm), Some(spec)) = (&vm, &mut spec) {
        convert::vm::keep_hardware(spec, &vm.spec);
    }
    let (spec, vm) = (view.read_spec(spec)?, vm?);
    if message.spec_etag != 0 && message.spec_etag != spec_etag(&vm.spec) {
        let message =
            format!("the spec of VM {} has changed since you read it; read it again", vm.name);
        return Err(Rejected::new(Reason::EtagMismatch, message));
    }

    // The state machine refuses any change of the data, with the remedy.
    if spec.user_data == vm.spec.user_data && spec.network_config == vm.spec.network_config {
        cloud_init::check(&spec, Some(&vm.spec))?;
    }
    Ok(Command::Vm(VmCommand::Update {
        vm: vm.id,
        patch: Box::new(patch(spec, message.exact)),
        etag: etag(message.etag),
    }))
}

/// Builds the patch that replaces a spec. See [`SpecPatch::keep_omitted`] for one that is not `exact`.
pub(super) fn patch(spec: VmSpec, exact: bool) -> SpecPatch {
    SpecPatch { full_spec: Some(Box::new(spec)), keep_omitted: !exact, ..SpecPatch::default() }
}
