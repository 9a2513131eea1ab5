//! Guests that QEMU has paused on its own.
//!
//! After an internal error of KVM, such as an instruction that it cannot emulate, QEMU refuses to resume the guest. The
//! guest then counts as crashed, so that its run policy applies.

use std::time::Duration;

use domain::{id::VmId, instance::EndReason};
use drivers::{DriverError, HaltReason, Observation};
use serde_json::{Value, json};
use virt::domain::Domain;

use crate::{
    host::{CallContext, LibvirtHost},
    libvirt::block_graph::qmp,
    record::Record,
};

impl LibvirtHost {
    /// Asks QEMU where libvirt's reason is not exact: whether a disk error means a full disk, and whether a pause without
    /// a reason is an internal error. No response within 2 s counts as no.
    pub(crate) async fn with_halt_reason(&self, observation: Observation) -> Observation {
        const TIMEOUT: Duration = Duration::from_secs(2);
        type Question = fn(&CallContext, VmId) -> Result<bool, DriverError>;
        let (question, yes, no): (Question, _, _) = match observation.halt_reason {
            Some(HaltReason::DiskError) => (
                |ctx, vm| ctx.libvirt().lacks_space(vm),
                HaltReason::NoSpace,
                Some(HaltReason::DiskError),
            ),
            Some(HaltReason::InternalError) => (
                |ctx, vm| Ok(has_internal_error(&ctx.libvirt().require_domain(vm)?)),
                HaltReason::InternalError,
                None,
            ),
            Some(HaltReason::NoSpace | HaltReason::Watchdog | HaltReason::Crashed) | None => {
                return observation;
            }
        };
        let vm = observation.vm;
        let response = self.query_qemu(vm, move |ctx| question(ctx, vm));
        let is_yes = tokio::time::timeout(TIMEOUT, response).await == Ok(Ok(true));
        Observation { halt_reason: if is_yes { Some(yes) } else { no }, ..observation }
    }
}

impl CallContext {
    /// Handles a guest that could not be resumed: ends it as crashed after an internal error, or else returns `error`.
    pub(crate) fn end_after_internal_error(
        &self,
        id: VmId,
        record: &mut Record,
        error: DriverError,
    ) -> Result<(), DriverError> {
        let Some(domain) = self.libvirt().find_domain(id)?.filter(has_internal_error) else {
            return Err(error);
        };
        tracing::warn!(vm = %id, "KVM has had an internal error, so the guest is ended as crashed; libvirt's log of the guest has the details");
        record.ended = Some(EndReason::Crashed);
        self.records.write(id, record)?;
        self.end_guest(id, Some(&domain), record)
    }
}

fn has_internal_error(domain: &Domain) -> bool {
    qmp::<Value>(domain, "query-status", &json!({}))
        .is_ok_and(|it| it["status"] == "internal-error")
}
