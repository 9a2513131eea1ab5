//! Turns a complete spec into an update.

use domain::{
    Feature,
    envelope::Command,
    rejected::Rejected,
    vm::{SpecPatch, VmCommand, VmSpec},
};
use proto::{convert, v1};

use crate::api::{change::etag, visible::CallerView};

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
    let spec = view.read_spec(message.spec.clone())?;
    Ok(Command::Vm(VmCommand::Update {
        vm: view.vm(&message.project, &message.vm)?.id,
        patch: Box::new(patch(view, spec, message.exact)),
        etag: etag(message.etag),
    }))
}

/// Builds the patch that replaces a spec. See [`SpecPatch::keep_omitted`] for one that is not `exact`.
pub(super) fn patch(view: &CallerView, spec: VmSpec, exact: bool) -> SpecPatch {
    let keep_omitted = !exact && view.has(Feature::Costs);
    SpecPatch { full_spec: Some(Box::new(spec)), keep_omitted, ..SpecPatch::default() }
}
